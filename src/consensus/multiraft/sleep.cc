#include "multiraft/sleep.h"

#include "multiraft/group.h"

namespace distkv::multiraft {

using world::Address;

namespace {

constexpr std::uint64_t kRenewEvery = 8;  // Timeouts are recomputed every so many pulses.
constexpr int kChangeDivisor = 10;        // Groups hear only of changes of a tenth of election_min.

// Longer round trips are ignored: the answer may be to a pulse of an earlier boot.
constexpr Duration kRoundTripMax = 60s;

// This many pulses fit into the shortest election timeout.
constexpr int kPulsesPerElection = 4;

constexpr int kSilentAfter = 2 * kPulsesPerElection;

// Where pulses are slow, a host cannot count as silent before it was sent this many. They cover
// the longest round trip on earth.
constexpr std::uint64_t kFirstPulses = 2 * std::uint64_t{kSilentAfter};

constexpr Duration kNeighbourKeptFor = 10s;  // After its last pulse, if it gets none.

bool is_new(const Neighbour& there) {
    return there.pulses - there.pulses_before <= kFirstPulses;
}

}  // namespace

Sleep::Sleep(Context& host, Loop& loop)
    : host_(host), loop_(loop), first_pulse_(host.world.rng().next() >> 1U) {}

// ---- timeouts

// A follower's timeouts grow with its distance from the leader, so the nearest one succeeds a dead
// leader. They also cover the round trip to the nearest answering voters that are enough to commit.
// Other voters and learners do not lengthen them.
time::Timeouts Sleep::timeouts_of(const Group& group) {
    const raft::Membership& members = group.core.membership();
    time::Timeouts longest = time::suggest_timeouts({});
    const auto cover = [&longest](const time::Timeouts& there) {
        longest = there.election_min > longest.election_min ? there : longest;
    };
    // A new replica knows the leader before it knows the membership.
    const raft::ReplicaId leader = group.core.leader();
    if (leader != raft::kNobody && leader != group.replica) {
        if (const auto at = host_.services.address_of(group.id, leader)) {
            cover(neighbour(*at).timeouts);
        }
    }
    std::vector<std::pair<time::Timeouts, raft::ReplicaId>> answering;
    for (const raft::ReplicaId id :
         members.is_large() ? members.all_voters() : members.everyone()) {
        const auto where = host_.services.address_of(group.id, id);
        if (id == group.replica || !where) {
            continue;
        }
        const Neighbour& there = neighbour(*where);  // From now on it is sent pulses.
        if (members.is_voter(id) && !there.silent) {
            answering.emplace_back(there.timeouts, id);
        }
    }
    std::ranges::sort(answering, {}, [](const auto& each) {
        return std::pair(each.first.election_min, each.second);
    });
    std::set<raft::ReplicaId> asked = {group.replica};
    for (const auto& [timeouts, id] : answering) {
        if (members.can_commit([&asked](raft::ReplicaId one) { return asked.contains(one); })) {
            break;
        }
        asked.insert(id);
        cover(timeouts);
    }
    // Reads keep this group awake all the time. Its followers hear of commits at once, so they need
    // heartbeats only as a sleeping group needs pulses: four for each election timeout, not ten.
    if (group.id == host_.options.urgent_group) {
        longest.heartbeat = longest.heartbeat * 5 / 2;
    }
    return longest;
}

void Sleep::renew_timeouts(Group& group) {
    const time::Timeouts timeouts = timeouts_of(group);
    if (timeouts != group.timeouts) {
        group.timeouts = timeouts;
        group.core.set_timeouts(timeouts);
    }
}

// ---- pulses

void Sleep::send_pulse(Address to, Neighbour& there) {
    ++there.pulses;
    const Duration lease = host_.options.raft.leases ? there.timeouts.election_min : Duration{};
    host_.outboxes.add(to, Pulse{.number = first_pulse_ + there.pulses,
                                 .sent_at = host_.world.mono_now(),
                                 .lease = lease,
                                 .digest = there.led.digest(),
                                 .closed = host_.services.close_time()});
}

void Sleep::take(Address from, Pulse& item) {
    Neighbour& there = neighbour(from);
    there.heard = host_.world.mono_now();
    const Duration lease =
        host_.options.raft.leases ? std::min(item.lease, host_.options.raft.lease_max) : Duration{};
    there.promised_until = std::max(there.promised_until, there.heard + lease);
    PulseAnswer answer{.number = item.number,
                       .sent_at = item.sent_at,
                       .lease = lease,
                       .matches = item.digest == there.followed.digest(),
                       .asleep = {}};
    if (answer.matches) {
        there.closed = std::max(there.closed, item.closed);
        there.closed_at = there.heard;
    } else {
        const auto& sleepers = there.followed.sleepers();
        answer.asleep.assign(sleepers.begin(), sleepers.end());
    }
    host_.outboxes.send_now(from, answer);
}

void Sleep::take(Address from, PulseAnswer& item) {
    const auto found = neighbours_.find(from);
    const Duration rtt = host_.world.mono_now() - item.sent_at;
    if (found == neighbours_.end() || rtt < Duration{} || rtt > kRoundTripMax ||
        item.number <= first_pulse_ || item.number > first_pulse_ + found->second.pulses) {
        return;
    }
    Neighbour& there = found->second;
    there.answered = host_.world.mono_now();
    there.round_trips.add(rtt);
    if (item.number % kRenewEvery == 0) {
        renew_timeouts(there);
    }
    if (!item.matches) {
        compare_lists(from, there, item);
        return;
    }
    there.missing.clear();
    if (item.sent_at > there.vouched_sent_at) {
        there.vouched_sent_at = item.sent_at;
        there.vouched_lease = item.lease;
    }
}

// Round trips always vary a little. The groups, perhaps a thousand, hear only of large changes.
void Sleep::renew_timeouts(Neighbour& there) {
    const time::Timeouts renewed = timeouts_for(there.distance, there.round_trips);
    const Duration change = std::chrono::abs(renewed.election_min - there.timeouts.election_min);
    if (change * kChangeDivisor < there.timeouts.election_min) {
        return;
    }
    there.timeouts = renewed;
    renew_all_timeouts();
}

void Sleep::renew_all_timeouts() {
    for (const auto& [id, group] : host_.groups) {
        renew_timeouts(*group);
    }
}

// Handles an answer whose digest did not match: the two ends disagree about which groups sleep.
void Sleep::compare_lists(Address from, Neighbour& there, const PulseAnswer& answer) {
    Rouse rouse;
    const std::set<Sleeper> listed(answer.asleep.begin(), answer.asleep.end());
    for (const Sleeper& sleeper : listed) {
        if (!there.led.sleepers().contains(sleeper)) {
            rouse.groups.push_back(sleeper.group);
            continue;
        }
        Group& group = group_of(sleeper);
        there.missing.erase(sleeper.group);
        if (group.sleep.since >= answer.sent_at) {
            continue;
        }
        for (const Peer& member : group.sleep.peers) {
            if (member.at == from) {
                group.core.step(host_.world.mono_now(), raft::PeerContact{.peer = member.replica,
                                                                          .sent_at = answer.sent_at,
                                                                          .lease = answer.lease});
            }
        }
    }
    std::vector<Group*> missing_twice;
    for (const Sleeper& sleeper : there.led.sleepers()) {
        Group& group = group_of(sleeper);
        if (listed.contains(sleeper) || group.sleep.since >= answer.sent_at) {
            continue;
        }
        const auto [since, first_time] = there.missing.try_emplace(sleeper.group, answer.number);
        if (!first_time && since->second != answer.number) {
            missing_twice.push_back(&group);
        }
    }
    for (Group* group : missing_twice) {
        there.missing.erase(group->id);
        host_.world.mark(world::Mark::kGroupWokenByList);
        wake(*group);
    }
    if (!rouse.groups.empty()) {
        host_.outboxes.send_now(from, rouse);
    }
}

void Sleep::take(Address from, Rouse& item) {
    for (const GroupId id : item.groups) {
        Group* group = host_.find(id);
        if (group != nullptr && group->sleep.is_listed && !group->sleep.leads &&
            group->sleep.peers.front().at == from) {
            wake(*group);
        }
    }
}

// Wakes the groups that rely on a host that has been silent for an election timeout, beside the
// pause between slow pulses. That is the timeout for this host's distance. A group's own may just
// have grown to cover a farther voter, and a follower would wait for it twice, asleep and awake.
void Sleep::wake_if_silent(Neighbour& there) {
    const MonoTime now = host_.world.mono_now() - (watched_ ? kSlowPulse : 0ms);
    const auto silent_since = [&](const std::set<Sleeper>& sleepers, MonoTime heard) {
        std::vector<Group*> alone;
        if (now - heard <= there.timeouts.election_min) {
            return alone;  // The usual case, which must not walk a thousand groups.
        }
        for (const Sleeper& sleeper : sleepers) {
            Group* group = &group_of(sleeper);
            if (now - std::max(heard, group->sleep.since) > there.timeouts.election_min) {
                alone.push_back(group);
            }
        }
        return alone;
    };
    for (Group* group : silent_since(there.led.sleepers(), there.answered)) {
        host_.world.mark(world::Mark::kGroupWokenBySilence);
        wake(*group);
    }
    for (Group* group : silent_since(there.followed.sleepers(), there.heard)) {
        host_.world.mark(world::Mark::kGroupWokenBySilence);
        wake(*group);
    }
}

// A leader falls asleep with everything committed, and its sleeping followers have all entries. It
// stamps nothing more up to its closed stamp, and no later leader stamps up to its ceiling.
Hlc Sleep::closed(const Group& group) const {
    if (!group.sleep.is_listed || group.sleep.leads || group.sleep.peers.empty() ||
        group.applied.at.index < group.core.log().last_index()) {
        return {};
    }
    const Neighbour& there = neighbours_.at(group.sleep.peers.front().at);
    if (MUTANT(multiraft_closes_beyond_ceiling)) {
        return there.closed;
    }
    return there.closed_at > group.sleep.since ? std::min(there.closed, group.core.slept_ceiling())
                                               : Hlc{};
}

// ---- one group

void Sleep::add(Group& group) {
    keep_awake(group);
    choose_again_ = {};
    group.timeouts = timeouts_of(group);
    group.core.set_timeouts(group.timeouts);
}

void Sleep::keep_awake(Group& group) const {
    group.sleep.last_used_at = host_.world.pass_began();
}

Group& Sleep::group_of(Sleeper sleeper) const {
    Group* const group = host_.find(sleeper.group);
    CHECK(group != nullptr && group->sleep.is_listed);
    return *group;
}

void Sleep::after_step(Group& group) {
    // An awake core makes its own promises, so the host stops making them in its name.
    if (!group.core.is_asleep()) {
        unlist(group);
    }
    // The leader's address may become known later than its id.
    const raft::ReplicaId leader = group.core.leader();
    const TimedFor& before = group.sleep.timed_for;
    const bool is_known = leader == raft::kNobody || leader == group.replica ||
                          (before.leader == leader && before.is_leader_found) ||
                          host_.services.address_of(group.id, leader);
    const TimedFor timed_for{leader, is_known, group.core.membership_index()};
    if (timed_for != std::exchange(group.sleep.timed_for, timed_for)) {
        renew_timeouts(group);
    }
}

void Sleep::after_tick(Group& group) {
    const MonoTime now = host_.world.mono_now();
    if (now - group.sleep.last_used_at < host_.options.sleep_after || !group.core.can_sleep() ||
        group.applied.at.index < group.core.commit()) {
        return;
    }
    for (const raft::ReplicaId id : group.core.membership().everyone()) {
        const auto where = host_.services.address_of(group.id, id);
        if (id == group.replica) {
            continue;
        }
        if (!where || now - neighbour(*where).answered > group.timeouts.election_min) {
            return;  // It would be woken at once.
        }
    }
    loop_.step(group, raft::Sleep{});
}

// The core may have fallen asleep, or woken up.
void Sleep::after_pass(Group& group) {
    const bool stayed = group.core.is_asleep() && group.sleep.is_listed &&
                        group.sleep.term == group.core.term() &&
                        group.sleep.leads == group.is_leader();
    if (stayed || (!group.sleep.is_listed && !group.core.is_asleep())) {
        return;
    }
    unlist(group);
    if (group.core.is_asleep()) {
        list(group);
    }
}

void Sleep::unlist(Group& group) {
    if (!group.sleep.is_listed) {
        return;
    }
    for (const Peer& other : group.sleep.peers) {
        Neighbour& there = neighbour(other.at);
        (group.sleep.leads ? there.led : there.followed).leave({group.id, group.sleep.term});
    }
    group.sleep.is_listed = false;
    --listed_;
}

void Sleep::list(Group& group) {
    CHECK(!group.sleep.is_listed);
    group.sleep.is_listed = true;
    ++listed_;
    host_.world.mark(world::Mark::kGroupSlept);
    group.sleep.since = host_.world.mono_now();
    group.sleep.term = group.core.term();
    group.sleep.leads = group.is_leader();
    group.sleep.peers.clear();
    const std::vector<raft::ReplicaId> others =
        group.sleep.leads ? group.core.membership().everyone()
                          : std::vector<raft::ReplicaId>{group.core.leader()};
    for (const raft::ReplicaId id : others) {
        const auto where = host_.services.address_of(group.id, id);
        const bool is_new =
            where && std::ranges::none_of(group.sleep.peers,
                                          [&](const auto& other) { return other.at == *where; });
        if (id == group.replica || !is_new) {
            continue;
        }
        group.sleep.peers.push_back({*where, id});
        Neighbour& there = neighbour(*where);
        (group.sleep.leads ? there.led : there.followed).enter({group.id, group.sleep.term});
        there.wanted = std::max(there.wanted, Pulses::kSlow);
    }
    if (!group.sleep.leads && group.sleep.peers.empty()) {
        wake(group);  // The leader's address is unknown, so its silence would go unnoticed.
    }
}

void Sleep::wake(Group& group) {
    loop_.step(group, raft::Wake{});
}

// A contact counts only if it came after the core fell asleep, and if its digest covered the group.
void Sleep::update_core(Group& group) {
    if (!group.sleep.is_listed || !group.core.is_asleep()) {
        return;
    }
    const MonoTime now = host_.world.mono_now();
    for (const Peer& other : group.sleep.peers) {
        const Neighbour& there = neighbour(other.at);
        if (group.sleep.leads && there.vouched_sent_at > group.sleep.since) {
            group.core.step(now, raft::PeerContact{.peer = other.replica,
                                                   .sent_at = there.vouched_sent_at,
                                                   .lease = there.vouched_lease});
        }
        if (!group.sleep.leads && there.heard >= group.sleep.since) {
            group.core.step(now, raft::LeaderContact{.heard_at = there.heard,
                                                     .lease = there.promised_until - there.heard});
        }
    }
}

// ---- Pulses
//
// Which hosts get pulses and how often, and what the answers say about the links to them.

const Neighbour* Sleep::find(Address address) const {
    const auto found = neighbours_.find(address);
    return found == neighbours_.end() || found->second.wanted == Pulses::kNone ? nullptr
                                                                               : &found->second;
}

Neighbour& Sleep::neighbour(Address address) {
    const auto [found, is_added] = neighbours_.try_emplace(address);
    Neighbour& there = found->second;
    if (is_added) {
        there.distance = host_.services.distance_to(address);
        there.timeouts = time::suggest_timeouts(there.distance);
        there.pulse_every = there.timeouts.election_min / kPulsesPerElection;
        there.pulsed = host_.world.mono_now() - there.pulse_every;
        there.wanted = watched_ ? Pulses::kNone : Pulses::kFast;
    }
    return there;
}

void Sleep::spare_pulses(std::optional<std::vector<Address>> watched) {
    if (watched == watched_) {
        return;
    }
    watched_ = std::move(watched);
    choose_again_ = {};
    if (!watched_) {
        for (auto& [address, there] : neighbours_) {
            there.wanted = Pulses::kFast;
        }
        renew_all_timeouts();
    }
}

// A large group needs pulses only to its voters, and fast ones only among them.
void Sleep::choose_neighbours() {
    const MonoTime now = host_.world.mono_now();
    choose_again_ = now + kSlowPulse;
    for (auto& [address, there] : neighbours_) {
        there.wanted = there.led.empty() && there.followed.empty() ? Pulses::kNone : Pulses::kSlow;
    }
    for (const Address address : *watched_) {
        neighbour(address).wanted = Pulses::kSlow;
    }
    for (const auto& [id, group] : host_.groups) {
        const raft::Membership& members = group->core.membership();
        const bool is_calm =
            group->core.is_asleep() || (members.is_large() && !members.is_voter(group->replica));
        std::vector<raft::ReplicaId> others =
            members.is_large() ? members.all_voters() : members.everyone();
        others.push_back(group->core.leader());
        for (const raft::ReplicaId other : others) {
            const bool is_other = other != group->replica && other != raft::kNobody;
            if (const auto at = is_other ? host_.services.address_of(id, other) : std::nullopt) {
                Pulses& wanted = neighbour(*at).wanted;
                wanted = std::max(wanted, is_calm ? Pulses::kSlow : Pulses::kFast);
            }
        }
    }
    std::erase_if(neighbours_, [now](const auto& at) {
        return at.second.wanted == Pulses::kNone && now - at.second.heard > kNeighbourKeptFor;
    });
}

Duration Sleep::pulse_interval() const {
    Duration shortest = time::suggest_timeouts({}).election_min / kPulsesPerElection;
    for (const auto& [address, there] : neighbours_) {
        shortest = std::min(shortest, there.pulse_every);
    }
    return shortest;
}

// Slow pulses turn fast while round trips are measured, and while an answer is late. So one lost
// frame makes no host silent.
bool Sleep::is_due(const Neighbour& there) const {
    const MonoTime now = host_.world.mono_now();
    const bool is_late =
        there.answered < there.awaited_since && now - there.awaited_since > there.timeouts.rtt_p99;
    const bool is_fast = there.wanted == Pulses::kFast || is_new(there) ||
                         (!there.silent && (is_late || !there.round_trips.is_full()));
    return now - there.pulsed >= (is_fast ? there.pulse_every : kSlowPulse);
}

void Sleep::pulse() {
    if (watched_ && host_.world.mono_now() >= choose_again_) {
        choose_neighbours();
    }
    const Duration interval = pulse_interval();
    for (auto& [address, there] : neighbours_) {
        const MonoTime now = host_.world.mono_now();
        if (there.wanted == Pulses::kNone) {
            there.silent = true;
            there.pulses_before = there.pulses;
            there.answered = there.awaited_since = {};
            continue;
        }
        if (is_due(there)) {
            if (watched_ && there.answered >= there.awaited_since) {
                there.awaited_since = now;
            }
            there.pulsed = now - now.time_since_epoch() % interval;  // When it was due.
            send_pulse(address, there);
        }
        // The pause between pulses does not count as silence. But only an answer ends a silence.
        const MonoTime quiet_since = there.silent || !watched_              ? there.answered
                                     : there.answered < there.awaited_since ? there.awaited_since
                                                                            : now;
        // Allow for a lost frame, which the network resends after a little over a round trip.
        const bool silent =
            now - quiet_since > kSilentAfter * there.pulse_every + there.timeouts.rtt_p99;
        if (silent != std::exchange(there.silent, silent)) {
            there.round_trips.forget();  // Samples from before a silence may no longer hold.
            there.timeouts = timeouts_for(there.distance, there.round_trips);
            renew_all_timeouts();
            if (silent) {
                host_.services.fell_silent(address);
            }
        }
        wake_if_silent(there);
    }
    host_.outboxes.flush();
}

Link Sleep::link_to(Address address, bool measures) const {
    if (const auto borrowed = borrowed_.find(address); borrowed != borrowed_.end()) {
        return borrowed->second;
    }
    const Neighbour* there = find(address);
    const bool is_assumed = watched_ && (there == nullptr || is_new(*there));
    if (const auto other = is_assumed ? host_.services.as_far_as(address) : std::nullopt) {
        there = find(*other);
    }
    if (there == nullptr) {
        return {.is_assumed = is_assumed};
    }
    const bool is_silent = there->silent && !is_assumed;
    const auto measured = measures ? there->round_trips.measured() : std::nullopt;
    return {.is_silent = is_silent,
            .needs_detour = is_silent && there->pulses > std::uint64_t{kSilentAfter},
            .round_trip = there->timeouts.rtt_p99,
            .measured = measured ? std::optional(measured->p50) : std::nullopt,
            .is_assumed = is_assumed};
}

void Sleep::borrow_links(std::map<Address, Link> links) {
    for (const auto& [address, before] : std::exchange(borrowed_, std::move(links))) {
        if (!before.is_silent && link_to(address).is_silent) {
            host_.services.fell_silent(address);
        }
    }
}

// A network fault cuts off whole machines, so the link to a first reactor stands for all others.
std::optional<Address> Sleep::detour_to(Address silent, const Host::MayRelay& may_relay) {
    if (!link_to(world::control_address(silent.node)).needs_detour) {
        return std::nullopt;
    }
    std::vector<Address> heard;
    const auto consider = [&](const auto& all) {
        for (const auto& [address, there] : all) {
            const Link link = link_to(address);
            if (address.reactor == world::kFirstReactor && !link.is_silent && !link.is_assumed &&
                may_relay(address)) {
                heard.push_back(address);
            }
        }
    };
    borrowed_.empty() ? consider(neighbours_) : consider(borrowed_);
    return heard.empty() ? std::nullopt
                         : std::optional(heard[host_.world.rng().below(heard.size())]);
}

}  // namespace distkv::multiraft
