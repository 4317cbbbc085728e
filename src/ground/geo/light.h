// What the speed of light says about clocks and causes.
//
// The monitor: a message stamped by the sender's wall cannot arrive, by our wall, sooner than light
// needs for the distance, unless one of the two clocks is wrong. Within both epsilons that proves
// nothing; beyond them it proves that a clock is outside its epsilon.
//
// The cone: an event can have influenced another only if light had the time to go from one to the
// other (in fibre: that is how our messages travel).
#pragma once

#include "geo/geography.h"
#include "time/interval.h"

namespace distkv::geo {

enum class LightPolicy : std::uint8_t { kCount, kReject };

struct LightCounts {
    std::uint64_t checked = 0;
    std::uint64_t early = 0;     // Sooner than light, perhaps within the epsilons.
    std::uint64_t proven = 0;    // Sooner than light beyond both epsilons: a clock is wrong.
    std::uint64_t rejected = 0;  // Proven arrivals that the policy rejected.
    Duration earliest_by{0};     // The largest amount by which one was too early.
};

struct Arrival {
    NodeId from;
    WallTime sent;      // By the sender's wall.
    WallTime received;  // By ours.
    Duration floor;     // light_floor of the distance.
    // The sum of both clocks' error bounds. Duration::max() if either has no bound, and then
    // nothing is ever proven.
    Duration epsilons;
};

class LightMonitor {
public:
    explicit LightMonitor(LightPolicy policy = LightPolicy::kCount) : policy_(policy) {}

    // Fails with kInvalid, naming the sender, if the message is to be rejected.
    Result<void> check(const Arrival& arrival);

    [[nodiscard]] const std::map<NodeId, LightCounts>& counts() const { return counts_; }

private:
    LightPolicy policy_;
    std::map<NodeId, LightCounts> counts_;
};

struct Event {
    Coordinates place;
    time::Interval when;
};

enum class Cone : std::uint8_t {
    kTimelike,   // Light had the time: the earlier may have influenced the later.
    kSpacelike,  // Light had too little time: neither can have influenced the other.
    kUnknown,    // The uncertainty of the times is too large to say.
};

std::string_view name_of(Cone cone);

struct ConeVerdict {
    Cone cone = Cone::kUnknown;
    // Which event came first, when timelike: -1 the first, 1 the second, 0 not known.
    int first = 0;
    double distance_metres = 0;
    Duration light{0};      // Travel time of light in fibre.
    Duration apart_min{0};  // The least and the most time that can lie between the events.
    Duration apart_max{0};
    std::string arithmetic;  // The calculation, as a sentence.
};

ConeVerdict light_cone(const Event& a, const Event& b);

}  // namespace distkv::geo
