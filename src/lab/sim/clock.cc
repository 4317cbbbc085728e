#include "sim/clock.h"

namespace distkv::sim {
namespace {

constexpr std::int64_t kBillion = 1'000'000'000;
constexpr std::int64_t kNever = INT64_MAX / 2;  // A timer that far away fires in no run.
__extension__ using Wide = __int128;

}  // namespace

Duration Clock::oscillator(TrueTime at) const {
    const std::int64_t elapsed = at.time_since_epoch().count();
    const auto gained = static_cast<std::int64_t>(Wide{elapsed} * options_.drift_ppb / kBillion);
    return Duration(elapsed + gained);
}

MonoTime Clock::mono(TrueTime at) const {
    return MonoTime(options_.mono_at_start + oscillator(at));
}

WallTime Clock::wall(TrueTime at) const {
    return frozen_at_ ? *frozen_at_ : true_wall(TrueTime{}) + oscillator(at) + offset_;
}

TrueTime Clock::when_mono(MonoTime reading) const {
    const std::int64_t wanted = (reading.time_since_epoch() - options_.mono_at_start).count();
    const Wide reached = Wide{wanted} * kBillion / (kBillion + options_.drift_ppb);
    if (reached > kNever) {
        return TrueTime(Duration(kNever));
    }
    auto guess = static_cast<std::int64_t>(reached);
    while (oscillator(TrueTime(Duration(guess))).count() < wanted) {
        ++guess;  // The division above is off by a nanosecond or two at most.
    }
    return TrueTime(Duration(guess));
}

void Clock::jump(Duration by) {
    if (frozen_at_) {
        *frozen_at_ += by;
    } else {
        offset_ += by;
    }
}

void Clock::freeze(TrueTime at) {
    if (!frozen_at_) {
        frozen_at_ = wall(at);
    }
}

void Clock::thaw(TrueTime at) {
    if (frozen_at_) {
        offset_ = *frozen_at_ - true_wall(TrueTime{}) - oscillator(at);
        frozen_at_.reset();
    }
}

void Clock::correct(TrueTime at) {
    thaw(at);
    jump(-error(at));
}

void Clock::reboot(TrueTime at) {
    options_.mono_at_start = -oscillator(at);
}

}  // namespace distkv::sim
