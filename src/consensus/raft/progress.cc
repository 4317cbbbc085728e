#include "raft/progress.h"

#include <iterator>

namespace distkv::raft {

void Progress::sent(std::uint64_t last, std::size_t bytes, MonoTime now) {
    inflight_.push_back({last, bytes, now});
    inflight_bytes_ += bytes;
}

void Progress::acked(std::uint64_t index) {
    while (!inflight_.empty() && inflight_.front().last <= index) {
        inflight_bytes_ -= inflight_.front().bytes;
        inflight_.pop_front();
    }
}

std::optional<std::uint64_t> Progress::sent_before(MonoTime at) const {
    const auto after = std::ranges::lower_bound(inflight_, at, {}, &Sent::at);
    return after == inflight_.begin() ? std::nullopt : std::optional(std::prev(after)->last);
}

void Progress::to_probe(std::uint64_t next_index) {
    pace = Pace::kProbe;
    next = next_index;
    fetching = 0;
    snapshot_index = 0;
    inflight_.clear();
    inflight_bytes_ = 0;
}

void Progress::to_replicate() {
    if (inflight_.empty() || next > match + 1) {
        to_probe(match + 1);
    } else {
        next = inflight_.back().last + 1;
    }
    pace = Pace::kReplicate;
}

void Progress::to_snapshot(std::uint64_t index) {
    to_probe(match + 1);
    pace = Pace::kSnapshot;
    snapshot_index = index;
}

}  // namespace distkv::raft
