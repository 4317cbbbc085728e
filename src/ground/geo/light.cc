#include "geo/light.h"

#include <cstdlib>

#include "time/text.h"

namespace distkv::geo {
namespace {

std::string kilometres(double metres) {
    return std::to_string(static_cast<std::int64_t>(metres / 1000)) + " km";
}

std::string arithmetic_of(const ConeVerdict& verdict) {
    std::string text = kilometres(verdict.distance_metres) + " need light " +
                       time::to_text(verdict.light) + "; the events lie " +
                       time::to_text(verdict.apart_min);
    if (verdict.apart_max != verdict.apart_min) {
        text += " to " + time::to_text(verdict.apart_max);
    }
    switch (verdict.cone) {
        case Cone::kTimelike:
            return text +
                   " apart: light had the time, so the earlier can have influenced the later";
        case Cone::kSpacelike:
            return text + " apart: too close in time, so neither can have influenced the other";
        case Cone::kUnknown:
            break;
    }
    return text + " apart: the times are too uncertain to say";
}

}  // namespace

Result<void> LightMonitor::check(const Arrival& arrival) {
    LightCounts& counts = counts_[arrival.from];
    ++counts.checked;
    const Duration apparent = distance(arrival.sent, arrival.received);
    const Duration early_by = time::saturating_sub(arrival.floor, apparent);
    if (early_by <= Duration::zero()) {
        return {};
    }
    ++counts.early;
    counts.earliest_by = std::max(counts.earliest_by, early_by);
    if (early_by <= arrival.epsilons) {
        return {};
    }
    ++counts.proven;
    if (policy_ == LightPolicy::kCount) {
        return {};
    }
    ++counts.rejected;
    return fail(Errc::kInvalid,

                "a message from node {} took {} by the clocks; light needs {}. It is {} too early, "
                "more than both clocks' errors ({}) explain: one of the two clocks is wrong",
                base::to_string(arrival.from), time::to_text(apparent),
                time::to_text(arrival.floor), time::to_text(early_by),
                time::to_text(arrival.epsilons));
}

std::string_view name_of(Cone cone) {
    switch (cone) {
        case Cone::kTimelike:
            return "timelike";
        case Cone::kSpacelike:
            return "spacelike";
        case Cone::kUnknown:
            return "unknown";
    }
    return "?";
}

ConeVerdict light_cone(const Event& a, const Event& b) {
    ConeVerdict verdict;
    verdict.distance_metres = geodesic_metres(a.place, b.place);
    verdict.light = light_floor(verdict.distance_metres);
    // From a to b, with sign.
    const Duration least = distance(a.when.latest, b.when.earliest);
    const Duration most = distance(a.when.earliest, b.when.latest);
    const auto magnitude = [](Duration d) {
        return d < Duration::zero() ? time::saturating_sub(Duration::zero(), d) : d;
    };
    verdict.apart_max = std::max(magnitude(least), magnitude(most));
    const bool order_known = least > Duration::zero() || most < Duration::zero();
    verdict.apart_min =
        order_known ? std::min(magnitude(least), magnitude(most)) : Duration::zero();
    if (order_known) {
        verdict.first = least > Duration::zero() ? -1 : 1;
    }
    if (verdict.apart_min >= verdict.light && (order_known || verdict.light == Duration::zero())) {
        verdict.cone = Cone::kTimelike;
    } else if (verdict.apart_max < verdict.light) {
        verdict.cone = Cone::kSpacelike;
    }
    verdict.arithmetic = arithmetic_of(verdict);
    return verdict;
}

}  // namespace distkv::geo
