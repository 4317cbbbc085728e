// What one host knows about another one: how far away it is, and which groups sleep between the
// two. Pure.
//
//     here                                          there
//     leads groups that sleep  ── pulse, digest ──►  compares with those that sleep under us
//     vouched_until            ◄── same / list ────  promises not to vote for others meanwhile
#pragma once

#include "multiraft/frame.h"
#include "time/timeouts.h"

namespace distkv::multiraft {

// The sleeping groups on one side of a pair of hosts, and their digest.
class SleepingGroups {
public:
    void enter(Sleeper sleeper);
    void leave(Sleeper sleeper);

    [[nodiscard]] std::uint64_t digest() const { return digest_; }
    [[nodiscard]] const std::set<Sleeper>& sleepers() const { return sleepers_; }
    [[nodiscard]] bool empty() const { return sleepers_.empty(); }

private:
    std::set<Sleeper> sleepers_;
    std::uint64_t digest_ = 0;
};

// The last few round trips, and the shortest one, which indicates the distance.
class RoundTrips {
public:
    void add(Duration rtt);
    // Drops the samples. shortest() keeps its value until there are a few new ones.
    void forget() { last_.clear(); }
    [[nodiscard]] bool empty() const { return last_.empty(); }
    [[nodiscard]] bool is_full() const;
    // Returns nullopt until there are a few samples.
    [[nodiscard]] std::optional<time::MeasuredRtt> measured() const;
    // Returns 0 until there are a few samples.
    [[nodiscard]] Duration shortest() const { return shortest_; }

private:
    std::deque<Duration> last_;
    Duration shortest_{};
};

// Derives timeouts from the distance, and from the measurements as far as they are plausible. A
// link many times slower than its length is faulty; waiting for it would slow every failover.
time::Timeouts timeouts_for(time::Span distance, const RoundTrips& round_trips);

// How often a neighbour gets pulses. In a small cluster all get fast ones.
enum class Pulses : std::uint8_t { kNone, kSlow, kFast };

struct Neighbour {
    time::Span distance;
    Duration pulse_every{};  // Derived from the distance alone.
    time::Timeouts timeouts;
    RoundTrips round_trips;
    bool silent = true;        // It answers no pulses, so it cannot be asked for votes.
    std::uint64_t pulses = 0;  // The number of pulses sent.
    MonoTime pulsed{};         // When the last one was due.
    Pulses wanted = Pulses::kFast;
    std::uint64_t pulses_before = 0;  // `pulses` when none were wanted last.
    MonoTime awaited_since{};         // Where pulses pause: when the first unanswered one was sent.

    // The sleeping groups that are led here and have a member there. The newest pulse whose digest
    // matched vouches for all groups that slept when it was sent.
    SleepingGroups led;
    MonoTime vouched_sent_at{};
    Duration vouched_lease{};
    MonoTime answered{};                       // When its last answer arrived.
    std::map<GroupId, std::uint64_t> missing;  // Groups not asleep there, and since which pulse.

    // The groups that sleep here under a leader there. The last pulse counts for all of them.
    SleepingGroups followed;
    MonoTime heard{};
    MonoTime promised_until{};  // Only grows: a later promise never shortens an earlier one.
    // The closed stamp of the newest pulse whose digest matched, and when that pulse arrived.
    Hlc closed;
    MonoTime closed_at{};
};

}  // namespace distkv::multiraft
