// What a node does as the leader of groups.

#include "control/reconcile/hand_over.h"
#include "control/reconcile/led_group.h"
#include "directory/branch.h"
#include "directory/next_change.h"

namespace distkv::control {

using raft::ReplicaId;

namespace {

// Whether `other` would be a better leader of the directory than this node, because it reaches a
// node that is cut off. It must hear more nodes in all, or the two could swap for ever.
bool reaches_more(const Probes& probes, NodeId other) {
    const AddressGossip::Last* const last = probes.gossip().last_of(other);
    const auto is_cut_off = [&](NodeId node) { return probes.reports(node, Condition::kCutOff); };
    return last != nullptr && std::ranges::any_of(last->news.hears, is_cut_off) &&
           last->news.hears.size() > probes.hears().size();
}

// Whether this node's copy of the directory stands still. A full disk refuses the directory's
// entries, but may still store a vote, so its node can win an election.
bool gets_no_fresh_copy(const Probes& probes) {
    return probes.reports(probes.here(), Condition::kCutOff) ||
           probes.reports(probes.here(), Condition::kDiskFull);
}

// A leader finds that out when it saves its state, or counts its keys after a split.
bool is_damaged(partition::LocalReplicas& replicas, const multiraft::GroupView& group) {
    const partition::Leading* const leading = replicas.last_led(group.id);
    return group.damaged ||
           (leading != nullptr && leading->is_damaged && leading->tenure.term == group.core.term());
}

bool has_long_attempt(partition::LocalReplicas& replicas, GroupId group) {
    const partition::Leading* const leading = replicas.last_led(group);
    return leading != nullptr && std::ranges::any_of(leading->locks.holders(), [&](const auto& at) {
               return !at.second.has_lapsed(replicas.world().mono_now()) &&
                      at.second.age.ahead_by(std::chrono::seconds(1)) <
                          Hlc::at(replicas.clock().stamping_wall());
           });
}

std::optional<raft::Change> next_change_of(const directory::State& state,
                                           const multiraft::GroupView& leader) {
    return directory::next_change(
        state, leader.id, leader.core.membership(),
        [&leader](ReplicaId id) { return leader.core.has_caught_up(id); });
}

bool removes_itself(const directory::State& state, const multiraft::GroupView& leader) {
    const std::optional<raft::Change> next = next_change_of(state, leader);
    return next && std::ranges::contains(next->remove, leader.replica);
}

// A successor must be a voter that is up and has caught up. Its clock must be right, to stamp.
bool may_take_over(const Parts& parts, const multiraft::GroupView& group, ReplicaId id) {
    const auto at = parts.client.addresses().address_of(group.id, id);
    return group.core.membership().is_voter(id) && group.core.has_caught_up(id) && at &&
           parts.probes.is_up(at->node) && !parts.probes.clocks().off().contains(at->node);
}

// Whether the node is serving, and reports no Condition that bars it.
bool may_lead(const Parts& parts, NodeId node) {
    const directory::Member* member = parts.client.state().find(node);
    return member != nullptr && member->state == directory::MemberState::kServing &&
           !parts.probes.conditions_of(node).bar_leading();
}

Leadership leadership(const Parts& parts, const multiraft::GroupView& group) {
    const directory::State& state = parts.client.state();
    std::set<ReplicaId> wanted;
    const bool damaged = is_damaged(parts.partitions.replicas, group);
    Leadership now{.preferred = raft::kNobody,
                   .clock_is_right = !parts.probes.clocks().off().contains(parts.world.node()),
                   .damaged = damaged,
                   .lot = damaged ? parts.world.rng().next() : 0};
    if (group.id == kDirectoryGroup) {
        for (const auto& [node, member] : state.contents().members) {
            if (member.directory_voter && may_lead(parts, node)) {
                wanted.insert(member.directory_replica);
                if (parts.probes.is_up(node) && reaches_more(parts.probes, node)) {
                    now.preferred = member.directory_replica;
                }
            }
        }
    } else if (const auto* partition = state.find(group.id)) {
        for (const auto& [id, replica] : partition->replicas) {
            if (replica.is_wanted() && may_lead(parts, replica.node)) {
                wanted.insert(id);
            }
        }
        // Mere balance waits for a large request, which would lose its locks and begin again.
        const bool waits = wanted.contains(group.replica) &&
                           !state.find(partition->keyspace)->is_global() &&
                           has_long_attempt(parts.partitions.replicas, group.id);
        now.preferred = waits ? raft::kNobody : partition->preferred_leader;
        const auto self = partition->replicas.find(group.replica);
        now.awaits_successor = self != partition->replicas.end() && !self->second.lost &&
                               may_lead(parts, parts.world.node()) &&
                               directory::is_adding(*partition);
    }
    now.stays = wanted.contains(group.replica);
    // A full node takes no write, and its copy may be too old to tell who stays. So any voter that
    // is well is better, even one that leaves.
    const bool is_full = parts.probes.reports(parts.world.node(), Condition::kDiskFull);
    for (const raft::Member& voter : group.core.membership().voters) {
        if (voter.id == group.replica) {
            continue;
        }
        Voter other{.id = voter.id,
                    .stays = wanted.contains(voter.id),
                    .can = may_take_over(parts, group, voter.id)};
        if (other.can) {
            const world::Address at = *parts.client.addresses().address_of(group.id, voter.id);
            other.away = parts.host.round_trip(at);
            other.stays =
                other.stays || (is_full && !parts.probes.conditions_of(at.node).bar_leading());
        }
        now.others.push_back(other);
    }
    return now;
}

ReplicaId next_leader(const Parts& parts, const multiraft::GroupView& group) {
    return group.core.membership().is_joint() ? raft::kNobody
                                              : better_leader(leadership(parts, group));
}

// Returns whether a transfer to another leader has begun.
Task<Result<bool>> hand_to_better(LedGroup& led) {
    const multiraft::GroupView& here = *led.host.find(led.id);
    CHECK(here.is_leader());
    const ReplicaId better = next_leader(led, here);
    if (better == raft::kNobody) {
        co_return false;
    }
    CHECK(better != here.replica);
    CHECK(here.core.membership().is_voter(better));
    const directory::Branch* branch = led.branch();
    if (is_damaged(led.partitions.replicas, here) && branch != nullptr &&
        branch->preferred_leader == here.replica) {
        // Clear the preference, or this replica would be made leader again at once.
        CO_TRY(co_await led.submit(
            directory::PreferLeader{.group = led.id, .replica = raft::kNobody}));
    }
    CO_TRY(co_await led.host.transfer(led.id, better));
    co_return true;
}

Task<Result<void>> change(LedGroup& led, std::optional<raft::Change> next) {
    if (!next) {
        co_return Result<void>();
    }
    static_cast<void>(CO_TRY(co_await led.host.change(led.id, *std::move(next))));
    co_return Result<void>();
}

// Reports what the directory does not know yet. The change is taken from the copy before the
// leadership is confirmed, the membership is read after it.
Task<Result<void>> report(LedGroup& led) {
    const directory::Branch* branch = led.branch();
    if (branch == nullptr || led.as_leader() == nullptr) {
        co_return Result<void>();
    }
    const std::uint64_t change = branch->change;
    if (branch->reported_change >= change &&
        directory::has_roles(*branch,
                             directory::roles_of(led.host.find(led.id)->core.membership()))) {
        co_return Result<void>();
    }
    static_cast<void>(CO_TRY(co_await led.host.read(led.id, multiraft::ReadKind::kReadIndex)));
    const multiraft::GroupView* here = led.as_leader();
    branch = led.branch();
    if (here == nullptr || branch == nullptr) {
        co_return Result<void>();
    }
    directory::ReportMembers report{.group = led.id,
                                    .index = here->core.membership_index(),
                                    .change = change,
                                    .roles = directory::roles_of(here->core.membership())};
    // An earlier leader that had cut its log may have reported a later index for this membership.
    if (directory::has_roles(*branch, report.roles)) {
        report.index = std::max(report.index, branch->reported_index);
    }
    co_return co_await led.submit(std::move(report));
}

Task<Result<void>> lead_partition(LedGroup& led) {
    CHECK(led.id != kDirectoryGroup);
    CHECK(led.read_in_life != 0, "the directory was read in this term");
    if (const multiraft::GroupView* const leader = led.as_leader();
        leader != nullptr && has_forgotten_voters(led.directory(), *leader)) {
        co_return fail(Errc::kRetry, "the group has voters that this replica forgot");
    }
    if (lacks_inheritance(led)) {
        CO_TRY(co_await resign(led));
    } else {
        CO_TRY(co_await report_lost_inheritance(led));
        CO_TRY(co_await configure(led));
    }
    CO_TRY(co_await reconcile_home(led));
    const multiraft::GroupView* here = led.as_leader();
    if (here == nullptr) {
        co_return Result<void>();
    }
    // A lead ends by plan in two ways: by a handover, or by a change that removes the leader, after
    // which Raft hands over by itself. Both come after this one wait.
    if (next_leader(led, *here) != raft::kNobody || removes_itself(led.directory(), *here)) {
        co_await led.partitions.replicas.wind_down({led.id});
        const bool still_leads = led.as_leader() != nullptr;
        if (still_leads && CO_TRY(co_await hand_to_better(led))) {
            co_return Result<void>();
        }
    }
    here = led.as_leader();
    if (here == nullptr) {
        co_return Result<void>();
    }
    CO_TRY(co_await change(led, next_change_of(led.directory(), *here)));
    co_return co_await report(led);
}

Task<Result<void>> lead_directory(LedGroup& led) {
    CHECK(led.read_in_life != 0, "the directory was read in this term");
    const multiraft::GroupView* here = led.as_leader();
    if (here == nullptr || !led.directory().exists()) {
        co_return Result<void>();
    }
    if (CO_TRY(co_await hand_to_better(led))) {
        co_return Result<void>();
    }
    co_return co_await change(led,
                              directory::next_directory_change(
                                  led.directory(), here->core.membership(),
                                  [&here](ReplicaId id) { return here->core.has_caught_up(id); }));
}

}  // namespace

bool has_forgotten_voters(const directory::State& state, const multiraft::GroupView& here) {
    const directory::Branch* const branch = state.find(here.id);
    return branch != nullptr && here.core.decides_alone() &&
           here.core.membership_index() < branch->reported_index &&
           std::ranges::any_of(
               branch->replicas,
               [&here](const auto& at) {
                   return at.first != here.replica && at.second.votes() && at.second.is_wanted();
               });
}

// Decides only from a copy of the directory that was read since this replica became leader.
Task<Result<void>> lead(LedGroup& led, std::uint64_t term) {
    const multiraft::GroupView* here = led.host.find(led.id);
    if (here == nullptr || !here->is_leader() || here->core.term() != term) {
        co_return Result<void>();
    }
    const std::uint64_t life = here->life;
    CHECK(led.busy, "one task at a time acts for a group");
    if (led.term != term || led.life != life) {
        led.term = term;
        led.life = life;
        led.read_in_life = 0;
        led.has_logged_outdated = false;
        led.has_reported_loss = false;
        led.membership = here->core.membership();
    }
    if (here->core.membership() != led.membership) {
        led.membership = here->core.membership();
        led.world.log().info("members_changed",
                             {{"group", led.id}, {"now", to_string(here->core.membership())}});
    }
    // Any voter may lead, so this alone needs no fresh copy. A node that can get none must do it
    // first, or it would lead for ever without serving.
    const bool is_unfit = gets_no_fresh_copy(led.probes) || led.clock.is_ahead();
    if (is_unfit && CO_TRY(co_await hand_to_better(led))) {
        co_return Result<void>();
    }
    if (led.read_in_life != led.client.copy().life()) {
        const std::uint64_t copy = led.client.copy().life();
        CO_TRY(co_await led.client.catch_up());
        if (led.as_leader() == nullptr) {
            co_return Result<void>();
        }
        led.read_in_life = copy;
    }
    if (led.id == kDirectoryGroup) {
        co_return co_await lead_directory(led);
    }
    co_return co_await lead_partition(led);
}

}  // namespace distkv::control
