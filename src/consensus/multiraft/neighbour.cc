#include "multiraft/neighbour.h"

namespace distkv::multiraft {

namespace {

// Few, so that a slow phase a second ago is forgotten.
constexpr std::size_t kRoundTripsKept = 16;
constexpr std::size_t kRoundTripsMin = 8;

// A round trip above this multiple of what the distance suggests is implausible. One below
// kPlausibleMin is always plausible. One above kPlausibleMax never is: no route on earth takes that
// much time.
constexpr int kPlausibleFactor = 4;
constexpr Duration kPlausibleMin = std::chrono::milliseconds(100);
constexpr Duration kPlausibleMax = std::chrono::seconds(1);

// Spreads every bit of its input over all bits of its output (a multiply and xor-shift mix), so
// that sums of few groups do not cancel out.
std::uint64_t mixed(std::uint64_t x) {
    for (const std::uint64_t odd : {0x9e3779b97f4a7c15U, 0xd6e8feb86659fd93U}) {
        x ^= x >> 32;
        x *= odd;
    }
    return x ^ (x >> 29);
}

std::uint64_t digest_of(Sleeper sleeper) {
    return mixed(mixed(sleeper.group.value) + sleeper.term);
}

}  // namespace

void SleepingGroups::enter(Sleeper sleeper) {
    CHECK(sleepers_.insert(sleeper).second);
    digest_ ^= digest_of(sleeper);
}

void SleepingGroups::leave(Sleeper sleeper) {
    CHECK(sleepers_.erase(sleeper) == 1);
    digest_ ^= digest_of(sleeper);
}

void RoundTrips::add(Duration rtt) {
    last_.push_back(rtt);
    if (last_.size() > kRoundTripsKept) {
        last_.pop_front();
    }
    if (last_.size() == kRoundTripsMin) {
        shortest_ = std::ranges::min(last_);
    } else {
        shortest_ = std::min(shortest_, rtt);
    }
}

bool RoundTrips::is_full() const {
    return last_.size() == kRoundTripsKept;
}

std::optional<time::MeasuredRtt> RoundTrips::measured() const {
    if (last_.size() < kRoundTripsMin) {
        return std::nullopt;
    }
    std::vector<Duration> sorted(last_.begin(), last_.end());
    std::ranges::sort(sorted);
    return time::MeasuredRtt{.p50 = sorted[sorted.size() / 2],
                             .p99 = sorted[sorted.size() * 99 / 100]};
}

time::Timeouts timeouts_for(time::Span distance, const RoundTrips& round_trips) {
    const Duration shortest = std::min(round_trips.shortest(), kPlausibleMax);
    distance.route_one_way = std::max(distance.route_one_way, shortest / 2);
    const Duration most = std::clamp(kPlausibleFactor * time::suggest_timeouts(distance).rtt_p99,
                                     kPlausibleMin, kPlausibleMax);
    distance.measured = round_trips.measured();
    if (distance.measured) {
        distance.measured->p50 = std::min(distance.measured->p50, most);
        distance.measured->p99 = std::min(distance.measured->p99, most);
    }
    return time::suggest_timeouts(distance);
}

}  // namespace distkv::multiraft
