// What a home's leader decides and promises, besides writes.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "partition/write/writes.h"

namespace distkv::partition {

using base::Errc;
using base::GroupId;
using base::Result;
using world::Task;

// Writes the entry even if the state is unchanged, to be certain that the state is committed.
Task<Result<void>> Writes::configure(GroupId id, GroupState state) {
    const LocalReplica replica = CO_TRY(replicas_.here(id));
    Leading* leading = CO_TRY(replicas_.lead(id, replica));
    CO_TRY(leading->proposals.state().value_or(replica.machine.now().state).check_next(state));
    const raft::Position at = CO_TRY(replicas_.append_control(id, Configure{state}));
    CHECK(at.term == leading->tenure.term);
    leading->proposals.note_state(state, at.index);
    Result<void> decided = co_await host_.outcome(id, at);
    standbys_.wake_answers(id);
    co_return decided;
}

Result<time::Hlc> Writes::promised(GroupId id) {
    const Leading& leading = *TRY(replicas_.lead_now(id));
    const Record& record = store_.find(id)->now();
    if (!record.state.sealed) {
        return base::fail(Errc::kRetry, "the group is not sealed");
    }
    const raft::Core& core = host_.find(id)->core;
    return std::max({core.stamp_floor(), core.ceiling(), record.seen.newest(),
                     leading.promises.floor(), leading.promises.expired_until()});
}

// Stamps ascend along the log, and the next leader begins above the ceiling.
time::Hlc Writes::close(GroupId id) {
    const Result<Leading*> found = replicas_.lead_now(id);
    if (!found) {
        return {};
    }
    Leading& leading = **found;
    const Record& record = store_.find(id)->now();
    CHECK(record.state.is_home(), "only the home closes time");
    if (leading.proposals.last_index() > record.mark.at.index &&
        !MUTANT(partition_closes_too_early)) {
        return record.seen.newest();
    }
    const raft::Core& core = host_.find(id)->core;
    const time::Hlc now = time::Hlc::at(clock_.stamping_wall());
    replicas_.renew_ceiling(id, leading, core.ceiling(), now);
    const time::Hlc closed = std::max(record.seen.newest(), std::min(now, core.ceiling()));
    leading.promises.raise_floor(closed);
    leading.promises.raise_closed(closed);
    return closed;
}

}  // namespace distkv::partition
