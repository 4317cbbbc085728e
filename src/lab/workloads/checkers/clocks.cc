// Checks the clocks of whole nodes against the true time, which only the simulator knows.
//
// After every event:
//   - A node's hybrid clock never goes back, even across a restart.
//   - No group is stamped far ahead of the true time, so a wrong clock does not spread.
// At the end, for each pair of nodes that the healing has repaired:
//   - Each has measured the other's clock, and the bounds contain the true offset.
//   - Neither calls a clock wrong that is right.
//   - No answer seemed faster than light if both clocks were always right.
#include <algorithm>

#include "base/limits.h"
#include "scenario/cluster_planet.h"
#include "time/duration_text.h"

namespace distkv::scenario {

using base::GroupId;
using base::NodeId;
using namespace std::chrono_literals;

namespace {

// No stamp may be further ahead of the true time, however often nodes restart and leaders change.
// This allows for a clock that counts as correct, and for a leader that starts above the ceiling of
// a node with such a clock.
constexpr time::Duration kAheadMax = 2s;

constexpr time::Duration kRightWithin = 100ms;  // Well within what nodes accept as right.
constexpr time::Duration kHeardWithin = 2s;     // Several rounds of probes.

}  // namespace

// A single node has no peer to compare with, so its clock may be wrong.
std::set<NodeId> ClusterPlanet::good_clocks() const {
    std::set<NodeId> good;
    for (std::uint64_t node = 1; keeps_time() && node <= servers(); ++node) {
        if (node % 2 == 0 || node == 1 || node > run_.nodes) {
            good.insert(NodeId{node});
        }
    }
    return good;
}

// Two nodes of a region are a majority of its groups. If they start and hear only each other, and
// both clocks are wrong, they cannot know the time (docs/limits.md).
void ClusterPlanet::look_at_clock(node::Running& running) {
    const NodeId node = running.world.node();
    if (run_.branches && running.clock.asks()) {
        asking_.insert(node);
    } else if (asking_.erase(node) > 0 && !running.probes.clocks().off().empty()) {
        misled_ = misled_ || std::ranges::none_of(good_clocks(), [&](NodeId good) {
                      return good == node || running.probes.clocks().offset_of(good).has_value();
                  });
    }
}

void ClusterPlanet::look_at_stamps(NodeId node, GroupId group, time::Hlc last) {
    const time::Duration ahead = last.physical() - sim::true_wall(planet_->stage().now());
    if (keeps_time() && !misled_ && ahead > kAheadMax) {
        violate("group " + to_string(group) + ": node " + to_string(node) + " stamped " +
                time::to_text(ahead) + " ahead of the true time");
    }
}

void ClusterPlanet::look_at_last_stamp(const node::Running& running) {
    const NodeId node = running.world.node();
    const time::Hlc last = running.clock.last();
    time::Hlc& highest = highest_stamps_[node];
    if (last < highest) {
        violate("the clock of node " + to_string(node) + " went back from " + to_string(highest) +
                " to " + to_string(last));
    } else if (last != running.clock.floor()) {  // Else it has not stamped yet.
        highest = last;
    }
}

// This runs only at the end: asking for an offset makes a node read its clocks, which would change
// the run.
void ClusterPlanet::judge_clocks() {
    const auto is_healed_member = [this](NodeId node) {
        const directory::Member* const member = newest_directory()->find(node);
        return member != nullptr && member->state == directory::MemberState::kActive &&
               !dead_.contains(node) && !planet_->nemesis().broken_for_ever().contains(node);
    };
    for (const auto& [node, running] : up_) {
        for (const auto& [peer, light] : running->probes.light().counts()) {
            counts_.sooner_than_light += light.proven;
        }
        for (const NodeId peer : enrolled_) {
            if (peer != node && up_.contains(peer) && is_healed_member(node) &&
                is_healed_member(peer)) {
                judge_offset(*running, peer);
                judge_accusations(*running, peer);
            }
        }
    }
}

time::Duration ClusterPlanet::clock_error(NodeId node) const {
    return planet_->node(node).clock().error(planet_->stage().now());
}

void ClusterPlanet::judge_offset(const node::Running& running, NodeId peer) {
    const NodeId node = running.world.node();
    const auto offset = running.probes.clocks().offset_of(peer);
    const time::Duration truth = clock_error(peer) - clock_error(node);
    // Tiny outboxes stay after the healing, and may drop any number of probes in a row. The bounds
    // must hold once a probe has been answered since the clocks were last set.
    const bool drops_probes =
        planet_->stage().weather.outbox_bytes_max < base::limits::kPeerOutboxBytesMax;
    const time::Duration heard_within =
        drops_probes ? planet_->stage().now() - planet_->heals_at() - kHeardWithin : kHeardWithin;
    if (!offset || running.probes.silence_of(peer) > heard_within) {
        miss("node " + to_string(node) + " does not measure the clock of node " + to_string(peer) +
             ", which last answered " + time::to_text(running.probes.silence_of(peer)) + " ago");
    } else if (!offset->contains(truth)) {
        violate("node " + to_string(node) + " bounds the clock of node " + to_string(peer) +
                " to " + time::to_text(offset->low) + " .. " + time::to_text(offset->high) +
                " from its own; the true offset is " + time::to_text(truth));
    }
}

void ClusterPlanet::judge_accusations(const node::Running& running, NodeId peer) {
    const NodeId node = running.world.node();
    if (std::chrono::abs(clock_error(node)) > kRightWithin ||
        std::chrono::abs(clock_error(peer)) > kRightWithin) {
        return;
    }
    // While some nodes are missing, a wrong time that was once agreed on may stay.
    const bool all_are_back =
        planet_->nemesis().broken_for_ever().empty() && (!run_.disasters || dead_.empty());
    if (all_are_back && running.probes.clocks().off().contains(peer)) {
        violate("node " + to_string(node) + " calls the right clock of node " + to_string(peer) +
                " wrong");
    }
    const auto& light = running.probes.light().counts();
    if (good_clocks().contains(node) && good_clocks().contains(peer) && light.contains(peer) &&
        light.at(peer).proven > 0) {
        violate("node " + to_string(node) + " says that an answer of node " + to_string(peer) +
                " was faster than light, but both clocks were always right");
    }
}

}  // namespace distkv::scenario
