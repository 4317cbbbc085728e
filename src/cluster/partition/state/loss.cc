#include "partition/state/loss.h"

#include "partition/state/entry.h"
#include "time/offset.h"

namespace distkv::partition {

namespace {

std::optional<Fate> remembered_fate(const LostWrite& write, const Record& home) {
    const auto answer = home.remembered.find(write.request);
    if (!answer) {
        return std::nullopt;
    }
    return *answer && !is_failure(**answer) ? Fate::kPresent : Fate::kLost;
}

}  // namespace

Fate fate_of(const LostWrite& write, const Record& home) {
    if (home.reigns.at(write.at).epoch == write.reign || home.retries.has(write.request)) {
        return Fate::kPresent;
    }
    if (write.reign == kForgottenReign && write.request.sequence > 0) {
        return remembered_fate(write, home).value_or(Fate::kUnsure);
    }
    const std::vector<Reign>& reigns = home.reigns.all();
    const auto next = std::ranges::upper_bound(reigns, write.reign, {}, &Reign::epoch);
    if (write.request.sequence == 0 || next == reigns.end()) {
        return Fate::kUnsure;
    }
    // A second failover may bring back writes that the first one lost. The write in question may be
    // a repair of one of those, or a retry.
    const bool revived = next->inherited > write.cutoff;
    if (revived && write.request.incarnation == kRepairIncarnation) {
        return Fate::kUnsure;
    }
    if (const auto fate = remembered_fate(write, home)) {
        return *fate;
    }
    const Hlc revived_until = next->inherited.ahead_by(time::SkewLimits{}.refusal);
    if (revived && Hlc{write.request.sequence} <= revived_until) {
        return Fate::kUnsure;
    }
    const auto covers = [&](const Reign& in) { return home.retries.covers(write.request, in); };
    return std::all_of(next, reigns.end(), covers) ? Fate::kLost : Fate::kUnsure;
}

}  // namespace distkv::partition
