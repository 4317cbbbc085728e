// Sleeping groups, and the pulses by which whole hosts vouch for each other.
//
//     awake ── leader: nothing to do for sleep_after, all members' hosts heard ──► asleep
//       ▲                                                                            │
//       └── something is asked or comes; a host is silent; the lists do not agree ◄──┘
//
// A pulse is one heartbeat for all sleeping groups. If the two ends disagree about which groups
// sleep (a message was lost, a replica woke), the followers' end lists its own. The leaders' end
// takes listed groups as vouched for, wakes those missing twice, and rouses the extra ones.
#include <algorithm>
#include <utility>

#include "base/mutant.h"
#include "shard/host.h"

namespace distkv::shard {

using world::Address;
using world::Task;

namespace {

// This many pulses fit into the shortest election timeout.
constexpr int kPulsesPerElection = 4;

constexpr std::uint64_t kRenewEvery = 8;  // Timeouts are recomputed every so many pulses.
constexpr int kSilentAfter = 2 * kPulsesPerElection;
constexpr int kWorthTelling = 10;  // Groups hear only of changes of a tenth of election_min.

// Longer round trips are ignored: the answer may be to a pulse of an earlier boot.
constexpr time::Duration kRoundTripMax = 60s;

}  // namespace

Neighbour& Host::neighbour(Address address) {
    const auto [found, is_new] = neighbours_.try_emplace(address);
    Neighbour& there = found->second;
    if (is_new) {
        there.distance = services_.distance_to(address);
        there.timeouts = time::suggest_timeouts(there.distance);
        there.pulse_every = there.timeouts.election_min / kPulsesPerElection;
    }
    return there;
}

// A follower's timeouts grow with its distance from the leader, so the nearest one succeeds a dead
// leader. They also cover the round trip to the nearest answering voters that are enough to commit.
// Other voters and learners do not lengthen them.
time::Timeouts Host::timeouts_of(const Group& group) {
    const raft::Membership& members = group.core.membership();
    time::Timeouts longest = time::suggest_timeouts({});
    const auto heed = [&longest](const time::Timeouts& there) {
        longest = there.election_min > longest.election_min ? there : longest;
    };
    // A new replica knows the leader before it knows the membership.
    const raft::ReplicaId leader = group.core.leader();
    if (leader != raft::kNobody && leader != group.replica) {
        if (const auto at = services_.address_of(group.id, leader)) {
            heed(neighbour(*at).timeouts);
        }
    }
    std::vector<std::pair<time::Timeouts, raft::ReplicaId>> answering;
    for (const raft::ReplicaId id : members.everyone()) {
        const auto where = services_.address_of(group.id, id);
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
        heed(timeouts);
    }
    return longest;
}

void Host::renew_timeouts(Group& group) {
    const time::Timeouts timeouts = timeouts_of(group);
    if (timeouts != group.timeouts) {
        group.timeouts = timeouts;
        group.core.set_timeouts(timeouts);
    }
}

// ---- pulses

Task<void> Host::pulse_loop() {
    for (;;) {
        time::Duration shortest = time::suggest_timeouts({}).election_min / kPulsesPerElection;
        for (auto& [address, there] : neighbours_) {
            shortest = std::min(shortest, there.pulse_every);
        }
        co_await world_.sleep_for(shortest);
        heed_damage();
        tell_elections();
        for (auto& [address, there] : neighbours_) {
            const time::MonoTime now = world_.mono_now();
            if (now >= there.pulse_due) {
                there.pulse_due = now + there.pulse_every;
                send_pulse(address, there);
            }
            // Allow for a lost frame, which the network resends after a little over a round trip.
            const bool silent =
                now - there.answered > kSilentAfter * there.pulse_every + there.timeouts.rtt_p99;
            if (silent != std::exchange(there.silent, silent)) {
                there.round_trips.forget();  // Samples from before a silence may no longer hold.
                there.timeouts = timeouts_for(there.distance, there.round_trips);
                renew_timeouts();
                if (silent) {
                    services_.fell_silent(address);
                }
            }
            heed_silence(there);
        }
        flush_outboxes();
    }
}

void Host::send_pulse(Address to, Neighbour& there) {
    ++there.pulses;
    const std::uint64_t digest = there.led.digest();
    send(to, Pulse{.number = first_pulse_ + there.pulses,
                   .sent_at = world_.mono_now(),
                   .lease = options_.raft.leases ? there.timeouts.election_min : time::Duration{},
                   .digest = digest,
                   .closed = services_.close_time()});
}

void Host::take(Address from, Pulse& item) {
    Neighbour& there = neighbour(from);
    there.heard = world_.mono_now();
    const time::Duration lease =
        options_.raft.leases ? std::min(item.lease, options_.raft.lease_max) : time::Duration{};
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
    send(from, answer);
    flush(from, outbox(from, 0));
}

void Host::take(Address from, PulseAnswer& item) {
    const auto found = neighbours_.find(from);
    const time::Duration rtt = world_.mono_now() - item.sent_at;
    if (found == neighbours_.end() || rtt < time::Duration{} || rtt > kRoundTripMax ||
        item.number <= first_pulse_ || item.number > first_pulse_ + found->second.pulses) {
        return;
    }
    Neighbour& there = found->second;
    there.answered = world_.mono_now();
    there.round_trips.add(rtt);
    if (item.number % kRenewEvery == 0) {
        renew_timeouts(there);
    }
    if (!item.matches) {
        take_list(from, there, item);
        return;
    }
    there.missing.clear();
    if (item.sent_at > there.vouched_sent_at) {
        there.vouched_sent_at = item.sent_at;
        there.vouched_lease = item.lease;
    }
}

// Round trips always vary a little. The groups, perhaps a thousand, hear only of large changes.
void Host::renew_timeouts(Neighbour& there) {
    const time::Timeouts renewed = timeouts_for(there.distance, there.round_trips);
    const time::Duration change =
        std::chrono::abs(renewed.election_min - there.timeouts.election_min);
    if (change * kWorthTelling < there.timeouts.election_min) {
        return;
    }
    there.timeouts = renewed;
    renew_timeouts();
}

void Host::renew_timeouts() {
    for (const auto& [id, group] : groups_) {
        renew_timeouts(*group);
    }
}

// Handles an answer whose digest did not match: the two ends disagree about which groups sleep.
void Host::take_list(Address from, Neighbour& there, const PulseAnswer& answer) {
    Rouse rouse;
    const std::set<Sleeper> listed(answer.asleep.begin(), answer.asleep.end());
    for (const Sleeper& sleeper : listed) {
        if (!there.led.sleepers().contains(sleeper)) {
            rouse.groups.push_back(sleeper.group);
            continue;
        }
        Group& group = *at(sleeper.group);
        there.missing.erase(sleeper.group);
        if (group.asleep_since >= answer.sent_at) {
            continue;
        }
        for (const SleepingPeer& member : group.sleeping_peers) {
            if (member.at == from) {
                group.core.step(world_.mono_now(), raft::PeerContact{.peer = member.replica,
                                                                     .sent_at = answer.sent_at,
                                                                     .lease = answer.lease});
            }
        }
    }
    std::vector<Group*> missing_twice;
    for (const Sleeper& sleeper : there.led.sleepers()) {
        Group& group = *at(sleeper.group);
        if (listed.contains(sleeper) || group.asleep_since >= answer.sent_at) {
            continue;
        }
        const auto [since, first_time] = there.missing.try_emplace(sleeper.group, answer.number);
        if (!first_time && since->second != answer.number) {
            missing_twice.push_back(&group);
        }
    }
    for (Group* group : missing_twice) {
        there.missing.erase(group->id);
        world_.mark(world::Mark::kGroupWokenByList);
        wake(*group);
    }
    if (!rouse.groups.empty()) {
        send(from, rouse);
        flush(from, outbox(from, 0));
    }
}

void Host::take(Address from, Rouse& item) {
    for (const GroupId id : item.groups) {
        Group* group = at(id);
        if (group != nullptr && group->asleep && !group->asleep_leads &&
            group->sleeping_peers.front().at == from) {
            wake(*group);
        }
    }
}

bool Host::is_silent(Address there) const {
    const auto found = neighbours_.find(there);
    return found != neighbours_.end() && found->second.silent;
}

time::Duration Host::round_trip(Address to) const {
    const auto found = neighbours_.find(to);
    return found == neighbours_.end() ? time::Duration{} : found->second.timeouts.rtt_p99;
}

std::optional<time::Duration> Host::measured_round_trip(Address to) const {
    const auto found = neighbours_.find(to);
    const auto measured =
        found == neighbours_.end() ? std::nullopt : found->second.round_trips.measured();
    return measured ? std::optional(measured->p50) : std::nullopt;
}

std::optional<Address> Host::detour_to(Address silent) {
    const auto found = neighbours_.find(silent);
    if (found == neighbours_.end() || found->second.pulses <= std::uint64_t{kSilentAfter} ||
        !found->second.silent) {
        return std::nullopt;
    }
    std::vector<Address> heard;
    for (const auto& [address, there] : neighbours_) {
        if (address != silent && !there.silent) {
            heard.push_back(address);
        }
    }
    return heard.empty() ? std::nullopt : std::optional(heard[world_.rng().below(heard.size())]);
}

// Wakes the groups that rely on a host that has been silent for an election timeout.
void Host::heed_silence(Neighbour& there) {
    const time::MonoTime now = world_.mono_now();
    const auto silent_since = [&](const std::set<Sleeper>& sleepers, time::MonoTime heard) {
        std::vector<Group*> alone;
        if (now - heard <= there.timeouts.election_min) {
            return alone;  // The usual case, which must not walk a thousand groups.
        }
        for (const Sleeper& sleeper : sleepers) {
            Group* group = at(sleeper.group);
            if (now - std::max(heard, group->asleep_since) > group->timeouts.election_min) {
                alone.push_back(group);
            }
        }
        return alone;
    };
    for (Group* group : silent_since(there.led.sleepers(), there.answered)) {
        world_.mark(world::Mark::kGroupWokenBySilence);
        wake(*group);
    }
    for (Group* group : silent_since(there.followed.sleepers(), there.heard)) {
        world_.mark(world::Mark::kGroupWokenBySilence);
        wake(*group);
    }
}

// A leader falls asleep with everything committed, and its sleeping followers have all entries. It
// stamps nothing more up to its closed stamp, and no later leader stamps up to its ceiling.
time::Hlc Host::closed(GroupId id) const {
    const Group* group = find(id);
    if (group == nullptr || !group->asleep || group->asleep_leads ||
        group->sleeping_peers.empty() || group->applied.at.index < group->core.log().last_index()) {
        return {};
    }
    const Neighbour& there = neighbours_.at(group->sleeping_peers.front().at);
    if (MUTANT(shard_closes_beyond_ceiling)) {
        return there.closed;
    }
    return there.closed_at > group->asleep_since
               ? std::min(there.closed, group->core.slept_ceiling())
               : time::Hlc{};
}

// ---- one group

void Host::maybe_sleep(Group& group) {
    const time::MonoTime now = world_.mono_now();
    if (now - group.active_at < options_.sleep_after || !group.core.can_sleep() ||
        group.applied.at.index < group.core.commit()) {
        return;
    }
    for (const raft::ReplicaId id : group.core.membership().everyone()) {
        const auto where = services_.address_of(group.id, id);
        if (id == group.replica) {
            continue;
        }
        if (!where || now - neighbour(*where).answered > group.timeouts.election_min) {
            return;  // It would be woken at once.
        }
    }
    step(group, raft::Sleep{});
}

// After each pass: the core may have fallen asleep, or woken up.
void Host::note_sleep(Group& group) {
    const bool stayed = group.core.is_asleep() && group.asleep &&
                        group.asleep_term == group.core.term() &&
                        group.asleep_leads == (group.core.role() == raft::Role::kLeader);
    if (stayed || (!group.asleep && !group.core.is_asleep())) {
        return;
    }
    unlist_sleeper(group);
    if (group.core.is_asleep()) {
        fall_asleep(group);
    }
}

void Host::unlist_sleeper(Group& group) {
    if (!group.asleep) {
        return;
    }
    for (const SleepingPeer& other : group.sleeping_peers) {
        Neighbour& there = neighbour(other.at);
        (group.asleep_leads ? there.led : there.followed).leave({group.id, group.asleep_term});
    }
    group.asleep = false;
    --sleeping_;
}

void Host::fall_asleep(Group& group) {
    group.asleep = true;
    ++sleeping_;
    world_.mark(world::Mark::kGroupSlept);
    group.asleep_since = world_.mono_now();
    group.asleep_term = group.core.term();
    group.asleep_leads = group.core.role() == raft::Role::kLeader;
    group.sleeping_peers.clear();
    const std::vector<raft::ReplicaId> others =
        group.asleep_leads ? group.core.membership().everyone()
                           : std::vector<raft::ReplicaId>{group.core.leader()};
    for (const raft::ReplicaId id : others) {
        const auto where = services_.address_of(group.id, id);
        const bool is_new =
            where && std::ranges::none_of(group.sleeping_peers,
                                          [&](const auto& other) { return other.at == *where; });
        if (id == group.replica || !is_new) {
            continue;
        }
        group.sleeping_peers.push_back({*where, id});
        Neighbour& there = neighbour(*where);
        (group.asleep_leads ? there.led : there.followed).enter({group.id, group.asleep_term});
    }
    if (!group.asleep_leads && group.sleeping_peers.empty()) {
        wake(group);  // The leader's address is unknown, so its silence would go unnoticed.
    }
}

void Host::wake(Group& group) {
    step(group, raft::Wake{});
}

// Tells a sleeping core what the node has heard and promised in its name, before any other input.
// Only contacts count that came after it fell asleep and that covered this group.
void Host::tell_contacts(Group& group) {
    if (!group.asleep || !group.core.is_asleep()) {
        return;
    }
    const time::MonoTime now = world_.mono_now();
    for (const SleepingPeer& other : group.sleeping_peers) {
        const Neighbour& there = neighbour(other.at);
        if (group.asleep_leads && there.vouched_sent_at > group.asleep_since) {
            group.core.step(now, raft::PeerContact{.peer = other.replica,
                                                   .sent_at = there.vouched_sent_at,
                                                   .lease = there.vouched_lease});
        }
        if (!group.asleep_leads && there.heard >= group.asleep_since) {
            group.core.step(now, raft::LeaderContact{.heard_at = there.heard,
                                                     .lease = there.promised_until - there.heard});
        }
    }
}

}  // namespace distkv::shard
