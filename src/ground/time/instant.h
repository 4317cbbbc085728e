// Points in time and the distance between them. The two kinds of clock are different types, because
// mixing them is the classic mistake: a monotonic reading says nothing about the date, and a wall
// reading may go back.
#pragma once

#include "base/prelude.h"

namespace distkv::time {

using Duration = std::chrono::nanoseconds;

// Tags only: they have no now(). Clocks come in through World.
struct MonoTag {};
struct WallTag {};

// Since some moment before this process started; never goes back; its rate may be off by the
// declared drift.
using MonoTime = std::chrono::time_point<MonoTag, Duration>;

// Since 1970-01-01 UTC as this machine believes; may jump both ways, drift and freeze.
using WallTime = std::chrono::time_point<WallTag, Duration>;

constexpr std::int64_t to_micros(Duration d) {
    return std::chrono::duration_cast<std::chrono::microseconds>(d).count();
}
constexpr double to_millis(Duration d) {
    return std::chrono::duration<double, std::milli>(d).count();
}
constexpr double to_seconds(Duration d) {
    return std::chrono::duration<double>(d).count();
}

}  // namespace distkv::time

// All modules write these without their namespace.
namespace distkv {
using time::Duration;
using time::MonoTime;
using time::WallTime;
}  // namespace distkv
