// Lets clients see a keyspace and its children as one (decision 52).
#pragma once

#include "coordinator/coordinator.h"
#include "service/cluster.h"

namespace distkv::node {

// As State::holder_of(), for all keys that a request names. kInvalid: they have several holders.
Result<KeyspaceId> holder_of(const directory::State& state, KeyspaceId keyspace,
                             std::span<const model::Op> ops,
                             std::span<const model::Watched> watched = {});

// Does what the functions of service/cluster.h with these names say, for the context's keyspace and
// its children. A context that passes a closed keyspace is for that one alone.
class Families {
public:
    Families(World& world, coordinator::Coordinator& coordinator, const directory::State& state)
        : world_(world), coordinator_(coordinator), state_(state) {}

    [[nodiscard]] bool has_children(KeyspaceId keyspace, const model::Context& context) const {
        const directory::Keyspace* const found = state_.find(keyspace);
        return found != nullptr && !found->children.empty() && !context.passes_closed;
    }

    using Outcomes = std::vector<Result<model::Done>>;
    Task<Outcomes> run_each(model::Context context, std::span<const model::Op> ops);
    // Its cursors are the words of places, with the number of a child.
    Task<Result<service::ScanPage>> scan(model::Context context, service::ScanFrom from,
                                         bool is_by_position);
    Task<Result<Hlc>> walk_keys(model::Context context, service::Scans::TakeKey take);
    Task<Result<model::KeyCount>> count_keys(model::Context context);
    Task<Result<Hlc>> flush(model::Context context);

private:
    struct Member {
        std::uint64_t number = 0;  // 0: the parent.
        KeyspaceId keyspace;
    };
    // Returns the first member whose number is at least that. The directory may change between two
    // calls. The parent comes first, so its answer has told this node of all children.
    [[nodiscard]] std::optional<Member> member_from(const model::Context& context,
                                                    std::uint64_t number) const;
    Task<Result<service::ScanPage>> scan_anywhere(model::Context context, std::size_t keys_max);
    Task<void> run_part(model::Context context, std::span<const model::Op> ops,
                        std::vector<std::size_t> places, Outcomes& done);

    World& world_;
    coordinator::Coordinator& coordinator_;
    const directory::State& state_;
};

}  // namespace distkv::node
