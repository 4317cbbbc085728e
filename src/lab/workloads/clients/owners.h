// Clients that each own the keys of one hash tag. They use all types, scripts and transactions.
// Only the owner writes these keys, so each reply must equal the model's (type_model.h). An owner
// is connected to two nodes, in any regions, and carries its session from one to the other.
//
// A write with an unknown outcome may still happen at any later time. So the owner abandons those
// keys and takes another tag. In the end it reads all its tags in several regions. Each read must
// show the state before or after that write. Once one has shown the later state, all must.
#pragma once

#include <deque>
#include <span>

#include "workloads/support/type_model.h"

namespace distkv::scenario {

class Owners {
public:
    explicit Owners(Applications& all) : all_(all) {}

    // Runs this machine's owner.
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
