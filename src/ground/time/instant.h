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

// Saturating arithmetic for untrusted clock readings: a peer may send any 64-bit number, and a
// signed overflow would be undefined. Sums stop at the ends of the range instead.

constexpr std::int64_t saturating_add(std::int64_t a, std::int64_t b) {
    std::int64_t sum = 0;
    if (__builtin_add_overflow(a, b, &sum)) {
        return b > 0 ? INT64_MAX : INT64_MIN;
    }
    return sum;
}

constexpr std::int64_t saturating_sub(std::int64_t a, std::int64_t b) {
    std::int64_t difference = 0;
    if (__builtin_sub_overflow(a, b, &difference)) {
        return b < 0 ? INT64_MAX : INT64_MIN;
    }
    return difference;
}

constexpr Duration saturating_add(Duration a, Duration b) {
    return Duration(saturating_add(a.count(), b.count()));
}
constexpr Duration saturating_sub(Duration a, Duration b) {
    return Duration(saturating_sub(a.count(), b.count()));
}

// `d` >= 0 times `factor` >= 0, rounded up.
inline Duration scaled(Duration d, double factor) {
    const double product = std::ceil(static_cast<double>(d.count()) * factor);
    constexpr double kLimit = 0x1p63;
    return product < kLimit ? Duration(static_cast<std::int64_t>(product)) : Duration::max();
}

template <class Tag>
using Point = std::chrono::time_point<Tag, Duration>;

template <class Tag>
constexpr Point<Tag> shifted(Point<Tag> at, Duration by) {
    return Point<Tag>(saturating_add(at.time_since_epoch(), by));
}
template <class Tag>
constexpr Duration distance(Point<Tag> from, Point<Tag> to) {
    return saturating_sub(to.time_since_epoch(), from.time_since_epoch());
}

}  // namespace distkv::time

// All modules write these without their namespace.
namespace distkv {
using time::Duration;
using time::MonoTime;
using time::WallTime;
}  // namespace distkv
