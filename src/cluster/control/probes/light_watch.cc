#include "control/probes/light_watch.h"

#include "directory/region_names.h"
#include "time/offset.h"
#include "time/text.h"

namespace distkv::control {

namespace {

// The most by which two clocks that count as right can differ.
constexpr Duration kApart = time::SkewLimits{}.lease;

std::string whose(const std::set<NodeId>& off, NodeId here, NodeId there) {
    return off.contains(there)  ? "the clock of node " + to_string(there) + " is off"
           : off.contains(here) ? "the clock of this node is off"
                                : "one of the two clocks is off";
}

}  // namespace

Duration light_floor(const directory::State& directory, NodeId one, NodeId other) {
    const directory::Member* const here = directory.find(one);
    const directory::Member* const there = directory.find(other);
    if (here == nullptr || there == nullptr || here->region == there->region) {
        return {};
    }
    const auto& regions = directory.cluster().regions;
    return directory::light_floor(regions.at(here->region), regions.at(there->region))
        .value_or(Duration());
}

void LightWatch::take(const Answer& answer, const std::set<NodeId>& off) {
    refused_.erase(answer.from);
    if (answer.light_floor <= Duration::zero()) {
        return;
    }
    if (answer.round_trip < 2 * answer.light_floor) {
        if (misplaced_.insert(answer.from).second) {
            world_.log().info("region_misplaced",
                              {{"node", answer.from},
                               {"round_trip", time::to_text(answer.round_trip)},
                               {"light_needs", time::to_text(2 * answer.light_floor)}});
        }
        return;
    }
    misplaced_.erase(answer.from);
    const auto checked = monitor_.check({.from = answer.from,
                                         .sent = answer.sent,
                                         .received = world_.wall_now(),
                                         .floor = answer.light_floor,
                                         .epsilons = kApart});
    // If our own clock lags, all far nodes seem early. So the majority must blame the sender.
    if (refuses_ && !checked && off.contains(answer.from)) {
        refused_.insert(answer.from);
    }
    if (checked) {
        too_early_.erase(answer.from);
    } else if (too_early_.insert(answer.from).second) {
        world_.log().warn("faster_than_light", {{"node", answer.from},
                                                {"why", checked.error().detail},
                                                {"so", whose(off, world_.node(), answer.from)}});
    }
}

Result<void> LightWatch::admit_write(NodeId from) {
    if (!refused_.contains(from)) {
        return {};
    }
    ++refusals_;
    return fail(Errc::kRetry,
                "messages of node " + to_string(from) +
                    " come faster than light, and clock.refuse_faster_than_light refuses "
                    "its writes; repair its clock, or use another node");
}

}  // namespace distkv::control
