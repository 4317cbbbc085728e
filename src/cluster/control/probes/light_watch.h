// Checks other nodes' answers against the speed of light. The time from sending (by their wall
// clock) to arrival (by ours) cannot be shorter than light needs between the regions. If it is, a
// clock is wrong. If even the round trip is too fast, no clock error can explain it: then the
// region is not where its name says, and nothing follows for clocks.
//
// By policy, a node refuses the writes that such a sender passes on. It never refuses Raft,
// replication or probes: data must stay protected, and the repaired clock must be seen.
#pragma once

#include "directory/state.h"
#include "geo/light.h"
#include "world/world.h"

namespace distkv::control {

// Returns how long light in fibre takes from one node to the other; zero if that is not known, or
// if both are in one region.
Duration light_floor(const directory::State& directory, NodeId one, NodeId other);

class LightWatch {
public:
    explicit LightWatch(World& world) : world_(world) {}

    struct Answer {
        NodeId from;
        WallTime sent;         // By their wall clock; may be a little early.
        Duration round_trip;   // Since the question left, by our oscillator.
        Duration light_floor;  // Zero: nothing is checked.
    };
    // Checks an answer that just arrived. `off`: nodes with wrong clocks. Logs each problem once.
    void take(const Answer& answer, const std::set<NodeId>& off);

    [[nodiscard]] const std::map<NodeId, geo::LightCounts>& counts() const {
        return monitor_.counts();
    }
    // Returns the nodes that are nearer than their region allows.
    [[nodiscard]] const std::set<NodeId>& misplaced() const { return misplaced_; }

    void set_refuses(bool refuses) { refuses_ = refuses; }
    // Returns the nodes whose writes the policy refuses now.
    [[nodiscard]] const std::set<NodeId>& refused() const { return refused_; }
    void set_refused(std::set<NodeId> nodes) { refused_ = std::move(nodes); }
    // Fails with kRetry for such a node, and counts that.
    Result<void> admit_write(NodeId from);
    [[nodiscard]] std::uint64_t refusals() const { return refusals_; }
    // Ends the refusal of a node that is gone.
    void forget(NodeId node) { refused_.erase(node); }

private:
    World& world_;
    geo::LightMonitor monitor_{geo::LightPolicy::kReject};  // kReject's error says why.
    std::set<NodeId> misplaced_;
    std::set<NodeId> too_early_;  // Nodes whose last answer certainly came too early.
    bool refuses_ = false;
    std::set<NodeId> refused_;
    std::uint64_t refusals_ = 0;
};

}  // namespace distkv::control
