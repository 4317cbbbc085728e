// The offsets of other nodes' clocks from ours, measured by every probe. They decide what time this
// node goes by, and which clocks an operator should check.
#pragma once

#include "clock/durable_clock.h"
#include "control/question.h"
#include "raft/membership.h"
#include "time/agreed_time.h"

namespace distkv::control {

// What this node tells others of its clock. One that lags still asks, so no other adopts its time.
ClockFacts facts_of(clock::DurableClock& clock);

// Returns true if this group lets a starting node choose a time without the silent nodes. A group
// whose majority has been heard must be able to go on. The only voter of a partition has compared
// its clock with no other, so it does not count, even if it has learners.
bool settles_the_time(GroupId group, const raft::Membership& members, raft::ReplicaId own,
                      const std::function<bool(raft::ReplicaId)>& is_heard);

struct ClockRound {
    std::vector<NodeId> others;
    std::size_t clocks = 1;     // All clocks, including ours and those of nodes not yet known.
    bool patient = false;       // Nodes that were not heard may still answer.
    bool decides = false;       // The nodes that were heard may go on without the rest.
    bool serves_alone = false;  // This node must take writes even if it hears no other.
    std::set<NodeId> off_by_hearsay = {};  // Not among `others`.
};

class PeerClocks {
public:
    PeerClocks(World& world, clock::DurableClock& clock) : world_(world), clock_(clock) {}

    struct Known {
        std::uint64_t incarnation = 0;
        time::OffsetBounds bounds;
        MonoTime heard_at{};  // Our clock, at its last answer.
        Duration goes_by{};
        time::Standing standing = time::Standing::kAsks;
    };

    // Only the first reactor judges. The others follow its verdict.
    struct Verdict {
        ClockFacts own;
        std::map<NodeId, Known> known;
        std::set<NodeId> off;
        bool lags = false;
    };
    [[nodiscard]] Verdict verdict() const {
        return {facts_of(clock_), known_, off_, clock_.lags()};
    }
    void follow(const Verdict& verdict);

    // Takes the answer to a probe that was sent at `sent`.
    void take(NodeId node, MonoTime sent, const ClockFacts& facts);

    void forget(NodeId node) { known_.erase(node); }

    // Compares our clock with those of these nodes, and makes it go by the result.
    void judge(const ClockRound& round);

    // Returns (its wall) - (our wall); nullopt if that is not measured.
    [[nodiscard]] std::optional<time::OffsetInterval> offset_of(NodeId node) const;

    // Returns the nodes whose wall clock is off by more than the lease limit from the time that
    // this node goes by. It may include this node.
    [[nodiscard]] const std::set<NodeId>& off() const { return off_; }

    // Returns our wall minus the time that we go by, for display; nullopt unless our wall is off.
    [[nodiscard]] std::optional<Duration> own_error() const;

    // Returns the latest stamp to accept from a node whose clock is off. There is no limit if its
    // clock is right: its stamps may still be ahead, from a time when it was wrong.
    [[nodiscard]] Hlc latest_from(NodeId node) const;

    // Whether this node has just started, and does not know the time yet.
    [[nodiscard]] bool asks() const { return clock_.asks(); }

private:
    void go_without_majority(const std::vector<time::ToldClock>& told);
    void go_by(const time::AgreedTime& agreed, const time::ToldClock& own);
    void name(const time::AgreedTime& agreed, const std::vector<time::ToldClock>& told,
              std::set<NodeId> off);

    World& world_;
    clock::DurableClock& clock_;
    std::map<NodeId, Known> known_;
    std::set<NodeId> off_;
};

}  // namespace distkv::control
