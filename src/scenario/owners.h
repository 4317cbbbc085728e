// Clients who each own the keys of a hash tag, and use every type, scripts and transactions on
// them. Only the owner writes there, so each reply must be the model's (type_model.h). An owner
// has connections to two nodes, in any regions, and carries its session from one to the other.
//
// A write with an unknown outcome may still happen at any later time. So the owner leaves those
// keys and takes another tag. In the end it reads all its tags in several regions: each must show
// the state before that write or after it, and never the former once the latter was seen.
#pragma once

#include <deque>
#include <span>

#include "scenario/type_model.h"

namespace distkv::scenario {

class Owners {
public:
    explicit Owners(Applications& all) : all_(all) {}

    // One owner for each machine.
    world::Task<void> own(world::World& world);

private:
    struct Property {
        std::string tag;
        std::deque<TypeModel> possible;  // Oldest first; several while an outcome is unknown.
        Words tokens;                    // Together they cover all that the owner has seen.
    };

    world::Task<void> write(world::World& world, std::span<RespClient> clients, Property& property);
    world::Task<void> send(RespClient& client, std::vector<Words> commands, Property& property,
                           std::vector<std::string>& answers, std::size_t& refused);
    world::Task<bool> read(RespClient& client, Property& property, std::vector<Words> reads);
    world::Task<void> inspect(world::World& world, Property& property);

    Applications& all_;
    std::map<base::NodeId, std::deque<Property>> properties_;
};

}  // namespace distkv::scenario
