#include "partition/leading.h"

#include "base/check.h"

namespace distkv::partition {

void Proposals::note_state(const GroupState& state, std::uint64_t index) {
    CHECK(state.is_decided());
    CHECK(index > std::max(state_index_, last_index_));
    state_ = state;
    state_index_ = index;
}

void Following::inherit(const Following& before) {
    permitted_at_ = before.permitted_at_;
    heard_at_ = before.heard_at_;
    is_verified_ = before.is_verified_;
}

consistency::Freshness Leading::freshness(time::MonoTime now) const {
    const std::optional<time::MonoTime> current_at = following.current_at();
    return {.age = current_at ? now - *current_at : consistency::kAnyAge,
            .closed = promises.closed(),
            .acknowledged = acknowledgements.until(),
            .safe = safe_time.safe(),
            .safe_age = safe_time.age(now)};
}

}  // namespace distkv::partition
