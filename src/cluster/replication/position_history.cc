#include "replication/position_history.h"

namespace distkv::replication {

void PositionHistory::add(const Step& step) {
    constexpr std::size_t kStepsMax = 512;
    CHECK(steps_.empty() || steps_.back().at <= step.at);
    if (!steps_.empty() && steps_.back().newest == step.newest) {
        steps_.pop_back();
    }
    steps_.push_back(step);
    if (steps_.size() < kStepsMax) {
        return;
    }
    // The gap after a step may grow to an eighth of its age.
    std::size_t kept = 1;
    for (std::size_t i = 1; i + 1 < steps_.size(); ++i) {
        const MonoTime next = steps_[i + 1].at;
        if (next - steps_[kept - 1].at > (step.at - next) / 8) {
            steps_[kept++] = steps_[i];
        }
    }
    steps_.resize(kept);
    steps_.push_back(step);
}

std::optional<PositionHistory::Step> PositionHistory::before(Hlc stamp) const {
    const auto later = std::ranges::upper_bound(steps_, stamp, {}, &Step::newest);
    return later == steps_.begin() ? std::nullopt : std::optional(*std::prev(later));
}

}  // namespace distkv::replication
