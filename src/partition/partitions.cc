#include "partition/partitions.h"

#include <string>
#include <utility>

#include "base/mutant.h"
#include "model/slot.h"
#include "partition/attempt.h"

namespace distkv::partition {

using base::Errc;
using base::GroupId;
using base::Result;
using model::Reply;
using model::Request;
using world::Task;

namespace {

std::unexpected<base::Error> moved(const std::string& why) {
    return base::fail(Errc::kRedirect, why);
}

}  // namespace

Partitions::Partitions(world::World& world, shard::Host& host, Store& store,
                       clock::DurableClock& clock, PartitionOptions options)
    : world_(world),
      host_(host),
      store_(store),
      clock_(clock),
      options_(std::move(options)),
      followed_(world.scheduler()) {
    store_.feature_level = options_.feature_level;
}

Task<Result<Reply>> Partitions::execute(GroupId group, const Request& request) {
    if (request.context.as_of) {
        return read_past(group, request);
    }
    return request.writes() ? write_acknowledged(group, request) : read(group, request);
}

Result<Partitions::Here> Partitions::here(GroupId id) const {
    const shard::GroupView* group = host_.find(id);
    const StoreMachine* machine = store_.find(id);
    if (group == nullptr || machine == nullptr) {
        return moved("group " + to_string(id) + " has no replica here");
    }
    if (group->loading || group->reopening) {
        return base::fail(Errc::kRetry, "the replica is receiving its state");
    }
    return Here{*group, *machine};
}

// What an earlier leader has proposed must have been applied before anything is built on it.
Result<Partitions::Leading*> Partitions::lead(GroupId id, const Here& here) {
    const raft::Core& core = here.group.core;
    if (core.role() != raft::Role::kLeader) {
        leading_.erase(id);
        return moved(core.leader() == raft::kNobody
                         ? "no leader of group " + to_string(id) + " is known at present"
                         : "replica " + to_string(core.leader()) + " leads");
    }
    if (here.group.applied.at.term != core.term() && !MUTANT(partition_leads_too_early)) {
        return base::fail(Errc::kRetry, "the leader is new, and has not applied everything yet");
    }
    if (clock_.asks()) {
        return base::fail(Errc::kRetry, "this node has not compared its clock with others yet");
    }
    Leading& leading = leading_[id];
    const GroupState& state = here.machine.now().state;
    if (leading.life != here.group.life || leading.term != core.term() ||
        leading.epoch != state.epoch) {
        const bool leads_on = leading.life == here.group.life && leading.term == core.term();
        const Leading before = std::exchange(leading, Leading{});
        leading.life = here.group.life;
        leading.term = core.term();
        leading.epoch = state.epoch;
        leading.seen = here.machine.now().seen;
        if (!MUTANT(partition_forgets_former_promises)) {
            leading.past_read = state.after;
        }
        if (leads_on) {  // Same leader, new epoch: its promises still hold.
            leading.past_read = std::max(leading.past_read, before.past_read);
            leading.looked = before.looked;
            leading.closed = before.closed;
            leading.acknowledged = before.acknowledged;
        }
        leading.permitted_at = leads_on ? before.permitted_at : world_.mono_now();
        leading.heard_at = leads_on ? before.heard_at : world_.mono_now();
        leading.gone = LastWrites(leading.seen.newest());
        // Capped: stamps may have run far ahead, but the times at which keys were read cannot.
        leading.lived_by =
            std::min(std::max({core.stamp_floor(), leading.seen.newest(), state.after}),
                     time::Hlc::at(clock_.stamping_wall()).ahead_by(options_.looks_ahead_max));
        leading.lived_at = world_.mono_now();
    }
    const std::uint64_t applied = here.machine.now().mark.at.index;
    leading.overlay.applied(applied);
    if (leading.state_index <= applied) {
        leading.state_proposed.reset();
    }
    return &leading;
}

Result<void> Partitions::check_route(const GroupState& state, model::KeyspaceId keyspace,
                                     std::uint64_t policy_version) {
    if (!state.is_decided()) {
        return base::fail(Errc::kRetry, "the group does not know yet what it holds");
    }
    if (state.keyspace != keyspace) {
        return moved("the group holds keyspace " + to_string(state.keyspace));
    }
    if (state.policy_version != policy_version) {
        return moved("the policy has version " + std::to_string(state.policy_version) + ", not " +
                     std::to_string(policy_version));
    }
    return {};
}

Result<void> Partitions::check_open(const GroupState& state) {
    return state.sealed && !MUTANT(partition_ignores_the_seal)
               ? base::fail(Errc::kRetry, "the home of the partition is moving")
               : Result<void>();
}

Result<void> Partitions::check_takes_writes(const GroupState& state) {
    return state.is_home() ? check_open(state)
                           : moved("the group follows group " + to_string(state.follows));
}

Result<void> Partitions::check_slot(const GroupState& state, model::SlotId slot) {
    return state.holds(slot) ? Result<void>()
                             : moved("slot " + to_string(slot) + " is not in this group");
}

Result<void> Partitions::check_route(const GroupState& state, const Request& request) {
    TRY(check_route(state, request.context.keyspace, request.policy_version));
    const bool needs_home = request.context.level == model::Level::kStrong || request.context.as_of;
    if (request.writes() || needs_home) {
        TRY(check_takes_writes(state));
    }
    for (const model::Op& op : request.ops) {
        TRY(check_slot(state, model::slot_of(op.key)));
    }
    for (const model::Watched& watched : request.watched) {
        TRY(check_slot(state, model::slot_of(watched.key)));
    }
    return request.clears ? check_slot(state, *request.clears) : Result<void>();
}

std::uint64_t Partitions::requests_of(GroupId id) const {
    const Leading* const found = leading_.find(id);
    return found == nullptr ? 0 : found->requests;
}

// Writes the entry even if the state is unchanged, to be certain that the state is committed.
Task<Result<void>> Partitions::configure(GroupId id, GroupState state) {
    const Here replica = CO_TRY(here(id));
    Leading* leading = CO_TRY(lead(id, replica));
    CO_TRY(leading->state_proposed.value_or(replica.machine.now().state).check_next(state));
    Entry entry{.header = {.feature_level = options_.feature_level()}, .what = Configure{state}};
    const raft::Position at = CO_TRY(host_.append(id, raft::Body(encode(entry))));
    leading->state_proposed = state;
    leading->state_index = at.index;
    Result<void> decided = co_await host_.outcome(id, at);
    wake_answers(id);
    co_return decided;
}

}  // namespace distkv::partition
