// What a home's leader decides and promises, besides writes.

#include "partition/write/writes.h"

namespace distkv::partition {

// Writes the entry even if the state is unchanged, to be certain that the state is committed.
Task<Result<void>> Writes::configure(GroupId id, GroupState state) {
    const LocalReplica replica = CO_TRY(replicas_.here(id));
    Leading* leading = CO_TRY(replicas_.lead(id, replica));
    CO_TRY(leading->proposals.state().value_or(replica.machine.now().state).check_next(state));
    if (const GroupState& now = replica.machine.now().state;
        now.is_home() && now.versions_behind > 0 && now.versions_behind != state.versions_behind &&
        !leading->backlog.retire(world_.mono_now())) {
        co_return fail(Errc::kRetry, "a region still relies on the former versions_behind");
    }
    const raft::Position at = CO_TRY(replicas_.append_control(id, Configure{state}));
    CHECK(at.term == leading->tenure.term);
    leading->proposals.note_state(state, at.index);
    Result<void> decided = co_await host_.outcome(id, at);
    standbys_.wake_answers(id);
    co_return decided;
}

bool Writes::make_way_for_split(GroupId id) {
    const Result<Leading*> leading = replicas_.lead_now(id);
    return leading && !end_transactions(id, **leading, store_.find(id)->now());
}

Result<Hlc> Writes::promised(GroupId id) {
    const Leading& leading = *TRY(replicas_.lead_now(id));
    const Record& record = store_.find(id)->now();
    if (!record.state.sealed) {
        return fail(Errc::kRetry, "the group is not sealed");
    }
    const raft::Core& core = host_.find(id)->core;
    return std::max({core.stamp_floor(), core.ceiling(), record.seen.newest(),
                     leading.promises.floor(), leading.promises.expired_until()});
}

}  // namespace distkv::partition
