// Lets clients use a keyspace and its children as one keyspace. A child holds the keys that begin
// with its prefix, and has its own placement (decision 52).
#pragma once

#include "coordinator/coordinator.h"
#include "service/cluster.h"

namespace distkv::node {

Result<KeyspaceId> holder_of(const directory::State& state, KeyspaceId keyspace,
                             std::span<const model::Op> ops,
                             std::span<const model::Watched> watched = {});

// Implements the functions of service/cluster.h that have the same names, over the context's
// keyspace and all its children. A context with `passes_closed` addresses only the keyspace itself.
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
    // A cursor is the word of a model::ScanPlace, with the number of the child in some of its bits.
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
    // Returns the first member of the family whose number is at least `number`. Callers iterate
    // this way because the directory may change while they wait. The parent comes first: once it
    // has answered, this node knows all its children.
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
