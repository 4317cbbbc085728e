// Which hosts get pulses and how often, and what the answers say about the links to them.

#include "multiraft/group.h"

namespace distkv::multiraft {

using world::Address;

namespace {

// This many pulses fit into the shortest election timeout.
constexpr int kPulsesPerElection = 4;

constexpr int kSilentAfter = 2 * kPulsesPerElection;

// Where pulses are spared, a host is not judged before it has had so many. They cover the longest
// round trip on earth.
constexpr std::uint64_t kFirstPulses = 2 * std::uint64_t{kSilentAfter};

constexpr Duration kNeighbourKeptFor = 10s;  // After its last pulse, if it gets none.

bool is_new(const Neighbour& there) {
    return there.pulses - there.pulses_before <= kFirstPulses;
}

}  // namespace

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
        // A pause between pulses is no silence, but only an answer ends one.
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

// Links are cut between machines, so their first reactors stand for them.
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
