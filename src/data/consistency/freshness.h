// What a replica knows about how recent it is, and whether that meets a need.
#pragma once

#include "consistency/need.h"

namespace distkv::consistency {

struct Freshness {
    // The replica has each write that was acknowledged this long ago. kAnyAge: not known.
    Duration age = kAnyAge;
    Hlc closed = {};        // It has each entry that will ever be stamped up to this.
    Hlc acknowledged = {};  // The standbys have the entries up to this.
    // No further row will appear up to this stamp, and the standbys have them all. 0: not known.
    // Invariant: safe <= closed. A transaction's rows are stamped before the entries that add them.
    Hlc safe = {};
    Duration safe_age = kAnyAge;  // As `age`, for a snapshot at the safe time.
    // It lacks at most this many acknowledged writes. Only the leader of a branch knows that.
    std::uint64_t versions = kAnyVersions;

    [[nodiscard]] Freshness older_by(Duration time) const;
    bool operator==(const Freshness&) const = default;
};

enum class Verdict : std::uint8_t {
    kAnswer,
    kLacksWrites,
    kLacksSafeTime,
    kTooOld,
    kLacksVersions
};

inline Verdict judge(const Need& need, const Freshness& fresh) {
    if (fresh.closed < need.closed_min) {
        return Verdict::kLacksWrites;
    }
    if (fresh.safe < need.safe_min || (need.is_snapshot && fresh.safe == Hlc{})) {
        return Verdict::kLacksSafeTime;
    }
    if (fresh.versions > need.versions_max) {
        return Verdict::kLacksVersions;
    }
    return fresh.age <= need.age_max ? Verdict::kAnswer : Verdict::kTooOld;
}

// Returns how long a read should wait for the replica to catch up. Then it gets the refusal.
Duration patience_for(Verdict verdict, const Freshness& fresh);
Error refusal_for(Verdict verdict, const Freshness& fresh);

// The safe time of one partition, as the leader of one of its branches works it out.
class SafeTime {
public:
    // All rows that will ever be stamped up to `settled` are in the entries up to `newest`.
    struct Point {
        Hlc settled;
        Hlc newest;
        std::optional<MonoTime> current_at;  // The home had no further entry then.
    };
    void add(const Point& point);
    // The standbys have the entries up to that stamp.
    void advance(Hlc acknowledged);

    [[nodiscard]] Hlc safe() const { return safe_; }
    [[nodiscard]] Duration age(MonoTime now) const {
        return current_at_ ? now - *current_at_ : kAnyAge;
    }

private:
    // A point passes through both. Invariant: in each, `newest` ascends.
    std::deque<Point> unacknowledged_;
    std::deque<Point> ahead_;  // Their entries go beyond the safe time.
    Hlc safe_;                 // Never decreases.
    std::optional<MonoTime> current_at_;
};

}  // namespace distkv::consistency
