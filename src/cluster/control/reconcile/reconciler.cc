#include "control/reconcile/reconciler.h"

#include "directory/branch.h"
#include "world/deadline.h"

namespace distkv::control {

using directory::Duty;

namespace {

constexpr Duration kReconcileEvery = 250ms;
constexpr Duration kLeadTimeout = 5s;

// A node on an older disk may lack a reactor. The first one then reports its replicas as lost.
std::vector<Duty> duties_here(const directory::State& state, const World& world) {
    std::vector<Duty> here;
    for (Duty duty : directory::duties_of(state, world.node())) {
        const base::ReactorId reactor = state.find(duty.group)->replicas.at(duty.replica).reactor;
        if (reactor == world.reactor()) {
            here.push_back(duty);
        } else if (world.is_first_reactor() && reactor.value >= world.reactor_count() &&
                   state.find(world.node())->info.reactors <= world.reactor_count()) {
            duty.task = duty.task == directory::Task::kDestroy ? duty.task : directory::Task::kKeep;
            here.push_back(duty);
        }
    }
    return here;
}

// Among several replicas, one that only lags is brought up to date by a leader. So it waits while
// there is one, or a node is down. It also waits for the home, in case a copy is needed.
bool lacks_leader_though_all_are_up(const Probes& probes, GroupId group,
                                    const directory::Branch& branch) {
    return probes.leader_of(group) == NodeId{} && probes.leader_of(branch.follows) != NodeId{} &&
           std::ranges::all_of(branch.replicas,
                               [&](const auto& at) { return probes.is_up(at.second.node); });
}

// Whether this replica was to become the only voter, and has forgotten that change. The outgoing
// voters may have learned that they are out. They then never stand for election, and refuse their
// votes to its shorter log. They are not destroyed either, because only a leader can report that.
bool has_forgotten_its_succession(const directory::Branch& branch,
                                  const multiraft::GroupView& here) {
    const auto is_as_expected = [&here](const auto& at) {
        return at.second.role ==
               (at.first == here.replica ? directory::Role::kVoter : directory::Role::kOutgoing);
    };
    return branch.replicas.size() > 1 && std::ranges::all_of(branch.replicas, is_as_expected) &&
           here.core.log().last_index() < branch.reported_index;
}

// Old disks may take a group's replicas back to a time when the group had other voters. Those are
// destroyed, so the group cannot elect a leader. A branch that follows a home can be copied anew.
bool is_stranded(const directory::State& state, const Probes& probes, const Duty& duty,
                 const multiraft::GroupView& here) {
    const directory::Branch* const branch = state.find(duty.group);
    if (branch == nullptr || !branch->is_follower() || !branch->replicas.contains(duty.replica) ||
        branch->replicas.at(duty.replica).lost ||
        (branch->replicas.size() > 1 &&
         !lacks_leader_though_all_are_up(probes, duty.group, *branch)) ||
        duty.task == directory::Task::kDestroy || here.replica != duty.replica) {
        return false;
    }
    if (has_forgotten_its_succession(*branch, here)) {
        return true;
    }
    const auto may_exist = [&](raft::ReplicaId id) { return !may_destroy(state, duty.group, id); };
    const raft::Membership& members = here.core.membership();
    // A change that is not committed in this log would need those voters too.
    const auto change = here.core.log().change_above(here.core.membership_index());
    return !members.voters.empty() && !members.is_quorum(may_exist) &&
           (!change || *change > here.core.commit());
}

}  // namespace

bool may_have_orphans(const directory::State& directory, GroupId group,
                      const partition::GroupState& state) {
    if (group == kDirectoryGroup || group >= directory.cluster().next_group ||
        directory.find(group) != nullptr) {
        return false;
    }
    const directory::Keyspace* const keyspace = directory.find(state.keyspace);
    return !state.is_decided() ||
           (keyspace != nullptr && keyspace->state == directory::KeyspaceState::kLive &&
            (keyspace->may_have_conflicts() || state.rules().has_peers));
}

Task<void> Reconciler::run() {
    const auto changed = [this]() -> Task<Result<void>> {
        co_await client_.copy().changed();
        co_return Result<void>();
    };
    const auto pause = [&]() -> Task<void> {
        static_cast<void>(co_await world::with_deadline(
            world_.scheduler(), world_.next_multiple(kReconcileEvery), changed()));
    };
    // A duty may wait for as long as the disk is full, and just then the groups need other leaders.
    const auto keep_doing_duties = [&]() -> Task<void> {
        for (;; co_await pause()) {
            co_await do_duties();
        }
    };
    world::Scope duties(world_.scheduler());
    duties.spawn("duties", keep_doing_duties());
    for (;; co_await pause()) {
        client_.addresses().learn_from_copy();
        reconcile_led_groups();
    }
}

// ---- The groups that are led here

LedGroup& Reconciler::led_group(GroupId group) {
    return led_groups_.try_emplace(group, LedGroup{parts_, progress_of_, group}).first->second;
}

void Reconciler::reconcile_led_groups() {
    for (const GroupId group : host_.groups()) {
        const multiraft::GroupView* here = host_.find(group);
        if (here != nullptr && here->is_leader() && !std::exchange(led_group(group).busy, true)) {
            tasks_.spawn("reconcile", reconcile(led_group(group)));
        }
    }
}

Task<void> Reconciler::reconcile(LedGroup& led) {
    const multiraft::GroupView* here = host_.find(led.id);
    if (here != nullptr && here->is_leader()) {
        const std::uint64_t term = here->core.term();
        const Result<void> done = co_await world::with_deadline(
            world_.scheduler(), world_.mono_now() + kLeadTimeout, lead(led, term));
        if (!done) {
            world_.log().debug("reconcile_failed",
                               {{"group", led.id}, {"why", to_string(done.error())}});
        }
    }
    CHECK(led.busy);
    led.busy = false;
}

// ---- Duties

Task<Result<void>> Reconciler::report_lost(GroupId group, raft::ReplicaId replica) {
    return client_.submit_within(kReconcileTimeout,
                                 directory::ReplicaLost{group, replica, world_.node()});
}

Task<void> Reconciler::do_duties() {
    if (!client_.is_fresh()) {
        static_cast<void>(co_await world::with_deadline(
            world_.scheduler(), world_.mono_now() + kReconcileTimeout, client_.catch_up()));
    }
    // Read together with the duties: the copy may become fresh while an older list is processed.
    const bool fresh = client_.is_fresh() || MUTANT(control_creates_from_a_stale_copy);
    for (const Duty& duty : duties_here(client_.state(), world_)) {
        // A stale copy is trusted only about a replica that is here under the same id.
        const multiraft::GroupView* here = host_.find(duty.group);
        if (!fresh && (here == nullptr || here->replica != duty.replica)) {
            continue;
        }
        const Result<void> done = co_await fulfil(duty);
        if (!done) {
            world_.log().debug("duty_failed",
                               {{"group", duty.group}, {"why", to_string(done.error())}});
        }
        reconcile_led_groups();
    }
    const std::vector<multiraft::LostReplica> lost = host_.lost();
    for (const multiraft::LostReplica& one : lost) {
        static_cast<void>(co_await report_lost(one.group));
    }
    co_await sweep();
}

bool Reconciler::is_lost(GroupId group) const {
    return std::ranges::any_of(host_.lost(),
                               [group](const auto& lost) { return lost.group == group; });
}

// Nothing else creates or destroys replicas that the directory names, so what was to be created
// when the duties were listed has not been destroyed since.
Task<Result<void>> Reconciler::fulfil(Duty duty) {
    if (const multiraft::GroupView* const here = host_.find(duty.group);
        here != nullptr && client_.is_fresh() &&
        is_stranded(client_.state(), parts_.probes, duty, *here)) {
        co_return co_await report_lost(duty.group, duty.replica);
    }
    switch (duty.task) {
        case directory::Task::kFound:
        case directory::Task::kJoin:
            co_return co_await create(duty);
        case directory::Task::kDestroy:
            co_return co_await destroy(duty);
        case directory::Task::kKeep:
            break;
    }
    const GroupId group = duty.group;
    if (host_.find(group) != nullptr || is_lost(group)) {
        co_return Result<void>();
    }
    co_return co_await report_lost(duty.group, duty.replica);
}

Task<Result<void>> Reconciler::create(Duty duty) {
    CHECK(duty.task == directory::Task::kFound || duty.task == directory::Task::kJoin);
    CHECK(duty.replica != raft::kNobody);
    const GroupId group = duty.group;
    const directory::Branch* branch = client_.state().find(duty.group);
    if (host_.find(group) != nullptr || is_lost(group) || branch == nullptr) {
        co_return Result<void>();
    }
    // A sole founder has led, if anyone has reported. No other branch could show what it has lost.
    if (duty.task == directory::Task::kFound && branch->initial.size() == 1 &&
        branch->reported_change > 0 && branch->is_home() &&
        client_.state().others_of(group).empty()) {
        if (!std::exchange(led_group(group).has_logged_outdated, true)) {
            world_.log().error(
                "only_replica_is_missing",
                {{"group", group},
                 {"why", "the log lacks it: put the log's files back, or restore the keyspace"}});
        }
        co_return Result<void>();
    }
    const raft::Membership membership = duty.task == directory::Task::kFound
                                            ? directory::founding_membership(*branch)
                                            : raft::Membership{};
    CO_TRY(
        co_await host_.create({.group = group, .replica = duty.replica, .membership = membership}));
    watch_.created(group, duty.replica);
    world_.log().info("replica_created", {{"group", group}, {"replica", duty.replica}});
    co_return Result<void>();
}

Task<Result<void>> Reconciler::destroy(Duty duty) {
    CHECK(duty.task == directory::Task::kDestroy);
    CHECK(duty.group != kDirectoryGroup);
    const GroupId group = duty.group;
    const multiraft::GroupView* here = host_.find(group);
    // A replica without an id (lost, or half destroyed) is this node's oldest of the group: its
    // successor is not created before it has gone.
    if (here == nullptr || here->replica == duty.replica) {
        const Result<void> destroyed = co_await host_.destroy(group);
        if (!destroyed && destroyed.error().code != Errc::kNotFound) {
            co_return destroyed;
        }
        world_.log().info("replica_destroyed", {{"group", group}, {"replica", duty.replica}});
    }
    watch_.destroyed(group, duty.replica);
    const directory::ReplicaGone gone{group, duty.replica, world_.node()};
    co_return co_await client_.submit_within(kReconcileTimeout, gone);
}

// The host cannot tell which replica was lost. It is this node's oldest that is not destroyed,
// because younger ones are created only after it has gone.
Task<Result<void>> Reconciler::report_lost(GroupId group) {
    if (!client_.is_fresh() || group == kDirectoryGroup) {
        co_return Result<void>();
    }
    const directory::Branch* branch = client_.state().find(group);
    const auto is_here = [this](const auto& at) {
        return at.second.node == world_.node() && at.second.reactor == world_.reactor();
    };
    if (branch == nullptr || std::ranges::none_of(branch->replicas, is_here)) {
        co_return co_await host_.destroy(group);  // The directory has erased it.
    }
    for (const auto& [id, replica] : branch->replicas) {
        if (replica.node != world_.node() || replica.reactor != world_.reactor() ||
            replica.destroyed) {
            continue;
        }
        if (!replica.lost) {
            CO_TRY(co_await report_lost(group, id));
        }
        break;
    }
    co_return Result<void>();
}

// Destroys replicas that are no longer needed, but appear in no duty.
Task<void> Reconciler::sweep() {
    for (const GroupId group : host_.leftovers()) {
        static_cast<void>(co_await host_.destroy(group));
    }
    for (const GroupId group : host_.groups()) {
        const multiraft::GroupView* here = host_.find(group);
        const partition::StoreMachine* const machine =
            parts_.partitions.replicas.store().find(group);
        if (here != nullptr && directory::may_destroy(client_.state(), group, here->replica) &&
            (machine == nullptr ||
             !may_have_orphans(client_.state(), group, machine->now().state))) {
            CHECK(group != kDirectoryGroup);
            const raft::ReplicaId replica = here->replica;
            if (co_await host_.destroy(group)) {
                watch_.destroyed(group, replica);
            }
        }
    }
}

}  // namespace distkv::control
