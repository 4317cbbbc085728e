#include "consistency/freshness.h"

namespace distkv::consistency {

namespace {

// A write that the client has just made at the home is already on its way.
constexpr Duration kAwaitWritesFor = 50ms;
// The safe time follows a round trip to the standby later.
constexpr Duration kAwaitSafeTimeFor = 250ms;
// A replica that has not heard from its home for this long will not catch up soon.
constexpr Duration kHopelessAge = 1s;

constexpr std::size_t kPointsMax = 256;

// A later point can stand for an earlier one: it only takes effect later.
void enqueue(std::deque<SafeTime::Point>& points, const SafeTime::Point& point) {
    if (points.empty() || (points.back().newest < point.newest && points.size() < kPointsMax)) {
        points.push_back(point);
        return;
    }
    SafeTime::Point& last = points.back();
    last = {.settled = std::max(last.settled, point.settled),
            .newest = std::max(last.newest, point.newest),
            .current_at = std::max(last.current_at, point.current_at)};
}

}  // namespace

Freshness Freshness::older_by(Duration time) const {
    Freshness older = *this;
    older.age += std::min(time, kAnyAge - age);
    older.safe_age += std::min(time, kAnyAge - safe_age);
    return older;
}

Duration patience_for(Verdict verdict, const Freshness& fresh) {
    if (verdict == Verdict::kLacksSafeTime && fresh.age < kHopelessAge) {
        return kAwaitSafeTimeFor;
    }
    return verdict == Verdict::kLacksWrites ? kAwaitWritesFor : 0ms;
}

Error refusal_for(Verdict verdict, const Freshness& fresh) {
    CHECK(verdict != Verdict::kAnswer);
    constexpr Errc kElsewhere = Errc::kRedirect;
    if (verdict == Verdict::kLacksWrites) {
        return {kElsewhere, "this replica has not caught up with the session"};
    }
    if (verdict == Verdict::kLacksSafeTime) {
        return {kElsewhere, "this replica has no snapshot that is recent enough for the session"};
    }
    if (verdict == Verdict::kLacksVersions) {
        return {kElsewhere, fresh.versions == kAnyVersions
                                ? "this replica does not know how many writes it lacks; that needs "
                                  "the keyspace setting versions_behind, and a link to the home"
                                : fmt::format("this replica may lack {} writes", fresh.versions)};
    }
    return {kElsewhere, fresh.age == kAnyAge
                            ? "the staleness of this replica is unknown"
                            : fmt::format("this replica may be {} ms stale", fresh.age / 1ms)};
}

void SafeTime::add(const Point& point) {
    enqueue(unacknowledged_, point);
}

void SafeTime::advance(Hlc acknowledged) {
    for (; !unacknowledged_.empty() && unacknowledged_.front().newest <= acknowledged;
         unacknowledged_.pop_front()) {
        safe_ = std::max(safe_, unacknowledged_.front().settled);
        enqueue(ahead_, unacknowledged_.front());
    }
    for (; !ahead_.empty() && ahead_.front().newest <= safe_; ahead_.pop_front()) {
        current_at_ = std::max(current_at_, ahead_.front().current_at);
    }
}

}  // namespace distkv::consistency
