#include "partition/leading.h"

namespace distkv::partition {

void Proposals::note_state(const GroupState& state, std::uint64_t index) {
    CHECK(state.is_decided());
    CHECK(index > std::max(state_index_, last_index_));
    state_ = state;
    state_index_ = index;
}

// The retries of a request without an id cannot be recognised.
void WritesInFlight::note_request(std::uint64_t index, const model::ProposalId& id) {
    const Request last = requests_.empty() ? Request() : requests_.back();
    CHECK(last.index <= index);
    if (id.sequence != 0) {
        requests_.push_back({id, index, std::max(id.sequence, last.sequence_max)});
    }
}

// Requests are numbered by clocks, so the search for a new one ends after a few steps.
std::optional<std::uint64_t> WritesInFlight::index_of(const model::ProposalId& id) const {
    for (auto each = requests_.rbegin();
         id.sequence != 0 && each != requests_.rend() && each->sequence_max >= id.sequence;
         ++each) {
        if (each->id == id) {
            return each->index;
        }
    }
    return std::nullopt;
}

void Following::inherit(const Following& before) {
    permitted_at_ = before.permitted_at_;
    heard_at_ = before.heard_at_;
    is_verified_ = before.is_verified_;
}

consistency::Freshness Leading::freshness(MonoTime now) const {
    const std::optional<MonoTime> current_at = following.current_at();
    return {.age = current_at ? now - *current_at : consistency::kAnyAge,
            .closed = promises.closed(),
            .acknowledged = acknowledgements.until(),
            .safe = safe_time.safe(),
            .safe_age = safe_time.age(now)};
}

}  // namespace distkv::partition
