// What a node does as the leader of groups.

#include "control/reconcile/reconciler.h"
#include "directory/branch.h"
#include "directory/next_change.h"
#include "directory/splits.h"
#include "world/deadline.h"

namespace distkv::control {

using raft::ReplicaId;

namespace {

constexpr Duration kLeadTimeout = 5s;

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

std::vector<model::Origin> origins_of_peers(const directory::State& state, GroupId group) {
    std::vector<model::Origin> peers;
    for (const GroupId peer : state.peers_of(group)) {
        peers.push_back(directory::origin_of(peer, *state.find(peer)));
    }
    std::ranges::sort(peers);
    return peers;
}

void add_primary_settings(const directory::Keyspace& keyspace, const directory::Branch& branch,
                          partition::GroupState& state) {
    state.commit_wait = keyspace.commit_wait;
    state.follows = branch.follows;
    state.has_branches = keyspace.regions.size() > 1;
    state.is_global = keyspace.is_global() && keyspace.regions.empty();
    state.versions_behind = state.has_branches ? keyspace.versions_behind : 0;
    state.has_standbys = !branch.standbys.wanted.empty();
    state.needs_standby = state.has_branches && keyspace.needs_standby();
    state.standbys_version = branch.standbys.version;
    state.standbys = branch.standbys.wanted;
    state.was_active = branch.mode_changes > 0;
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

const multiraft::GroupView* Reconciler::led(GroupId group, std::uint64_t term) const {
    const multiraft::GroupView* here = host_.find(group);
    const bool leads = here != nullptr && here->is_leader() && here->core.term() == term;
    return leads ? here : nullptr;
}

void Reconciler::reconcile_led_groups() {
    for (const GroupId group : host_.groups()) {
        const multiraft::GroupView* here = host_.find(group);
        if (here == nullptr || !here->is_leader()) {
            continue;
        }
        LedGroup& led_group = led_groups_[group];
        if (!led_group.busy) {
            led_group.busy = true;
            tasks_.spawn("reconcile", reconcile(group));
        }
    }
}

Task<void> Reconciler::reconcile(GroupId group) {
    const multiraft::GroupView* here = host_.find(group);
    if (here != nullptr && here->is_leader()) {
        const std::uint64_t term = here->core.term();
        const Result<void> led = co_await world::with_deadline(
            world_.scheduler(), world_.mono_now() + kLeadTimeout, lead(group, term));
        if (!led) {
            world_.log().debug("reconcile_failed",
                               {{"group", group}, {"why", to_string(led.error())}});
        }
    }
    CHECK(led_groups_[group].busy);
    led_groups_[group].busy = false;
}

// Decides only from a copy of the directory that was read since this replica became leader.
Task<Result<void>> Reconciler::lead(GroupId group, std::uint64_t term) {
    const multiraft::GroupView* here = led(group, term);
    if (here == nullptr) {
        co_return Result<void>();
    }
    const std::uint64_t life = here->life;
    LedGroup& led_group = led_groups_[group];
    CHECK(led_group.busy, "one task at a time acts for a group");
    if (led_group.term != term || led_group.life != life) {
        led_group.term = term;
        led_group.life = life;
        led_group.read_in_life = 0;
        led_group.has_logged_outdated = false;
        led_group.has_reported_loss = false;
        led_group.membership = here->core.membership();
    }
    if (here->core.membership() != led_group.membership) {
        led_group.membership = here->core.membership();
        world_.log().info("members_changed",
                          {{"group", group}, {"now", to_string(here->core.membership())}});
    }
    // Any voter may lead, so this alone needs no fresh copy. A node that can get none must do it
    // first, or it would lead for ever without serving.
    const bool is_unfit = gets_no_fresh_copy(probes_) || clock_.is_ahead();
    if (is_unfit && CO_TRY(co_await hand_to_better(group))) {
        co_return Result<void>();
    }
    if (led_group.read_in_life != client_.copy().life()) {
        const std::uint64_t copy = client_.copy().life();
        CO_TRY(co_await client_.catch_up());
        if (led(group, term) == nullptr) {
            co_return Result<void>();
        }
        led_group.read_in_life = copy;
    }
    if (group == kDirectoryGroup) {
        co_return co_await lead_directory(term);
    }
    co_return co_await lead_partition(group, term);
}

Task<Result<void>> Reconciler::lead_partition(GroupId group, std::uint64_t term) {
    CHECK(group != kDirectoryGroup);
    CHECK(led_groups_[group].term == term);
    CHECK(led_groups_[group].read_in_life != 0, "the directory was read in this term");
    if (const multiraft::GroupView* const leader = led(group, term);
        leader != nullptr && has_forgotten_voters(client_.state(), *leader)) {
        co_return fail(Errc::kRetry, "the group has voters that this replica forgot");
    }
    if (lacks_inheritance(group)) {
        CO_TRY(co_await resign(group, term));
    } else {
        CO_TRY(co_await report_lost_inheritance(group));
        CO_TRY(co_await configure(group));
    }
    CO_TRY(co_await reconcile_home(group, term));
    const multiraft::GroupView* here = led(group, term);
    if (here == nullptr) {
        co_return Result<void>();
    }
    // A lead ends by plan in two ways: by a handover, or by a change that removes the leader, after
    // which Raft hands over by itself. Both come after this one wait.
    if (successor_of(*here) != raft::kNobody || removes_itself(client_.state(), *here)) {
        co_await partitions_.replicas.wind_down({group});
        const bool still_leads = led(group, term) != nullptr;
        if (still_leads && CO_TRY(co_await hand_to_better(group))) {
            co_return Result<void>();
        }
    }
    here = led(group, term);
    if (here == nullptr) {
        co_return Result<void>();
    }
    CO_TRY(co_await change(group, next_change_of(client_.state(), *here)));
    co_return co_await report(group, term);
}

Task<Result<void>> Reconciler::lead_directory(std::uint64_t term) {
    CHECK(led_groups_[kDirectoryGroup].term == term);
    CHECK(led_groups_[kDirectoryGroup].read_in_life != 0, "the directory was read in this term");
    const multiraft::GroupView* here = led(kDirectoryGroup, term);
    if (here == nullptr || !client_.state().exists()) {
        co_return Result<void>();
    }
    if (CO_TRY(co_await hand_to_better(kDirectoryGroup))) {
        co_return Result<void>();
    }
    co_return co_await change(kDirectoryGroup,
                              directory::next_directory_change(
                                  client_.state(), here->core.membership(),
                                  [&here](ReplicaId id) { return here->core.has_caught_up(id); }));
}

Task<Result<void>> Reconciler::configure(GroupId group) {
    const directory::Branch* branch = client_.state().find(group);
    const partition::StoreMachine* machine = store_.find(group);
    if (branch == nullptr || machine == nullptr) {
        co_return Result<void>();
    }
    const directory::Keyspace& keyspace = *client_.state().find(branch->keyspace);
    const partition::GroupState& now = machine->now().state;
    const bool is_known = now.is_decided() && now.epoch >= branch->epoch;
    // A keyspace that is being dropped names no peers any more.
    const auto peers = keyspace.state == directory::KeyspaceState::kLive
                           ? origins_of_peers(client_.state(), group)
                           : now.peers;
    const bool is_paused = branch->rules().has_peers && client_.state().is_paused(*branch);
    const std::uint64_t policy_version = client_.state().policy_version_of(*branch);
    const bool has_twins = !client_.state().twins_of(group).empty();
    if (is_known && now.peers == peers && now.is_paused == is_paused &&
        now.has_twins == has_twins && now.policy_version >= policy_version &&
        (now.sealed || !branch->is_sealed) && now.standbys_version >= branch->standbys.version) {
        co_return Result<void>();
    }
    if (branch->cut != Hlc{} && !now.is_home()) {
        CO_TRY(partitions_.follower.check_cut(group, branch->cut));
    }
    partition::GroupState next{
        .keyspace = branch->keyspace,
        .policy_version = policy_version,
        .lineage = group.value,
        .epoch = branch->epoch,
        .slots = branch->slots,
        .sealed = (is_known && now.sealed) || branch->is_sealed ||
                  branch->deposed != directory::Deposed::kNo,
        .own_space = now.is_decided() ? now.own_space : model::space_of(group),
        .history_ms = keyspace.history_ms,
        .after = branch->after,
        .home_since = now.home_since,
        .limit = keyspace.limit,
        .journal_ms = keyspace.journal_ms,
        .access = keyspace.access,
        .prefixes = client_.state().prefixes_of(keyspace),
        .has_twins = has_twins};
    if (next.limit.is_set()) {
        const std::uint64_t shares = model::kSlots / directory::width_of(branch->slots);
        next.limit.bytes = std::max<std::uint64_t>(1, next.limit.bytes / shares);
    }
    if (branch->rules().has_peers) {
        next.origin = directory::origin_of(group, *branch);
        next.peers = peers;
        next.is_paused = is_paused;
        next.merge = keyspace.merge;
        next.has_idempotency = keyspace.has_regional_idempotency;
        next.is_founder = now.rules().has_peers ? now.is_founder
                          : now.is_decided()    ? machine->now().seen.newest() == branch->inherits
                                                : branch->is_home() && branch->epoch == 1;
    } else {
        add_primary_settings(keyspace, *branch, next);
    }
    CO_TRY(co_await partitions_.writes.configure(group, next));
    partitions_.upkeep.count_soon();
    co_return Result<void>();
}

Task<Result<void>> Reconciler::change(GroupId group, std::optional<raft::Change> next) {
    if (!next) {
        co_return Result<void>();
    }
    static_cast<void>(CO_TRY(co_await host_.change(group, *std::move(next))));
    co_return Result<void>();
}

// Reports what the directory does not know yet. The change is taken from the copy before the
// leadership is confirmed, the membership is read after it.
Task<Result<void>> Reconciler::report(GroupId group, std::uint64_t term) {
    const directory::Branch* branch = client_.state().find(group);
    if (branch == nullptr || led(group, term) == nullptr) {
        co_return Result<void>();
    }
    const std::uint64_t change = branch->change;
    if (branch->reported_change >= change &&
        directory::has_roles(*branch, directory::roles_of(host_.find(group)->core.membership()))) {
        co_return Result<void>();
    }
    static_cast<void>(CO_TRY(co_await host_.read(group, multiraft::ReadKind::kReadIndex)));
    const multiraft::GroupView* here = led(group, term);
    branch = client_.state().find(group);
    if (here == nullptr || branch == nullptr) {
        co_return Result<void>();
    }
    directory::ReportMembers report{.group = group,
                                    .index = here->core.membership_index(),
                                    .change = change,
                                    .roles = directory::roles_of(here->core.membership())};
    // An earlier leader that had cut its log may have reported a later index for this membership.
    if (directory::has_roles(*branch, report.roles)) {
        report.index = std::max(report.index, branch->reported_index);
    }
    static_cast<void>(CO_TRY(co_await submit(std::move(report))));
    co_return Result<void>();
}

// A successor must be a voter that is up and has caught up. Its clock must be right, to stamp.
bool Reconciler::may_take_over(const multiraft::GroupView& group, ReplicaId id) const {
    const auto at = client_.addresses().address_of(group.id, id);
    return group.core.membership().is_voter(id) && group.core.has_caught_up(id) && at &&
           probes_.is_up(at->node) && !probes_.clocks().off().contains(at->node);
}

bool Reconciler::may_lead(NodeId node) const {
    const directory::Member* member = client_.state().find(node);
    return member != nullptr && member->state == directory::MemberState::kServing &&
           !probes_.conditions_of(node).bar_leading();
}

Leadership Reconciler::leadership(const multiraft::GroupView& group) const {
    const directory::State& state = client_.state();
    std::set<ReplicaId> wanted;
    const bool damaged = is_damaged(partitions_.replicas, group);
    Leadership now{.preferred = raft::kNobody,
                   .clock_is_right = !probes_.clocks().off().contains(world_.node()),
                   .damaged = damaged,
                   .lot = damaged ? world_.rng().next() : 0};
    if (group.id == kDirectoryGroup) {
        for (const auto& [node, member] : state.contents().members) {
            if (member.directory_voter && may_lead(node)) {
                wanted.insert(member.directory_replica);
                if (probes_.is_up(node) && reaches_more(probes_, node)) {
                    now.preferred = member.directory_replica;
                }
            }
        }
    } else if (const auto* partition = state.find(group.id)) {
        for (const auto& [id, replica] : partition->replicas) {
            if (replica.is_wanted() && may_lead(replica.node)) {
                wanted.insert(id);
            }
        }
        // Mere balance waits for a large request, which would lose its locks and begin again.
        const bool waits = wanted.contains(group.replica) &&
                           !state.find(partition->keyspace)->is_global() &&
                           has_long_attempt(partitions_.replicas, group.id);
        now.preferred = waits ? raft::kNobody : partition->preferred_leader;
        const auto self = partition->replicas.find(group.replica);
        now.awaits_successor = self != partition->replicas.end() && !self->second.lost &&
                               may_lead(world_.node()) && directory::is_adding(*partition);
    }
    now.stays = wanted.contains(group.replica);
    // A full node takes no write, and its copy may be too old to tell who stays. So any voter that
    // is well is better, even one that leaves.
    const bool is_full = probes_.reports(world_.node(), Condition::kDiskFull);
    for (const raft::Member& voter : group.core.membership().voters) {
        if (voter.id == group.replica) {
            continue;
        }
        Voter other{.id = voter.id,
                    .stays = wanted.contains(voter.id),
                    .can = may_take_over(group, voter.id)};
        if (other.can) {
            const world::Address at = *client_.addresses().address_of(group.id, voter.id);
            other.away = host_.round_trip(at);
            other.stays = other.stays || (is_full && !probes_.conditions_of(at.node).bar_leading());
        }
        now.others.push_back(other);
    }
    return now;
}

ReplicaId Reconciler::successor_of(const multiraft::GroupView& group) {
    return group.core.membership().is_joint() ? raft::kNobody : better_leader(leadership(group));
}

// Returns whether a transfer to another leader has begun.
Task<Result<bool>> Reconciler::hand_to_better(GroupId group) {
    const multiraft::GroupView& here = *host_.find(group);
    CHECK(here.is_leader());
    const ReplicaId better = successor_of(here);
    if (better == raft::kNobody) {
        co_return false;
    }
    CHECK(better != here.replica);
    CHECK(here.core.membership().is_voter(better));
    const directory::Branch* branch = client_.state().find(group);
    if (is_damaged(partitions_.replicas, here) && branch != nullptr &&
        branch->preferred_leader == here.replica) {
        // Clear the preference, or this replica would be made leader again at once.
        static_cast<void>(CO_TRY(
            co_await submit(directory::PreferLeader{.group = group, .replica = raft::kNobody})));
    }
    CO_TRY(co_await host_.transfer(group, better));
    co_return true;
}

}  // namespace distkv::control
