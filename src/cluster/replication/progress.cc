// What follows from how far each branch has come: the log that a home keeps, and what it reports.

#include "replication/replicator.h"

namespace distkv::replication {

void Replicator::keep_logs() {
    struct Needed {
        std::uint64_t kept = UINT64_MAX;
        std::uint64_t pinned = UINT64_MAX;
    };
    std::map<GroupId, Needed> needed;
    for (const auto& [follower, target] : targets_) {
        Needed& from = needed[target.source];
        const std::uint64_t taken = target.taken.value_or(0);
        from.kept = std::min(from.kept, taken);
        // A twin that fell behind the log of a busy home would be copied for ever. If it is silent,
        // or the disk gets low, the split is given up (control/failover/split.cc).
        if (target.copies || target.pinned_lag_max > 0 || target.is_twin) {
            from.pinned = std::min(from.pinned, taken);
        }
    }
    for (const auto& [source, from] : needed) {
        CHECK(from.kept <= from.pinned);
        parts_.host.keep_log(source, from.kept);
        parts_.host.pin_log(source, from.pinned);
    }
}

std::optional<partition::Progress> Replicator::progress_of(GroupId follower) const {
    const auto found = targets_.find(follower);
    const multiraft::GroupView* const source =
        found == targets_.end() ? nullptr : parts_.host.find(found->second.source);
    if (source == nullptr) {
        return std::nullopt;
    }
    const Target& target = found->second;
    return partition::Progress{.taken = target.has,
                               .committed = source->applied.at.index,
                               .lag = parts_.world.mono_now() - target.current_at,
                               .caught_up = target.caught_up,
                               .closed = target.closed,
                               .silence = target.copies && target.leader != NodeId{}
                                              ? 0s
                                              : parts_.world.mono_now() - target.heard_at};
}

std::optional<partition::Progress> Replicator::progress_of(GroupId follower, Hlc cut) const {
    std::optional<partition::Progress> progress = progress_of(follower);
    if (!progress || progress->closed <= cut) {
        return progress;
    }
    const auto history = histories_.find(targets_.at(follower).source);
    const auto step = history == histories_.end() ? std::nullopt : history->second.before(cut);
    if (!step) {
        return std::nullopt;
    }
    progress->taken = std::min(progress->taken, std::optional(step->index));
    progress->lag = std::max(progress->lag, parts_.world.mono_now() - step->at);
    return progress;
}

}  // namespace distkv::replication
