// How far the clocks of other nodes are from ours, measured by every hail, and what follows from
// it: what time this node goes by, and whose clock people should look at.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "clock/durable_clock.h"
#include "control/question.h"
#include "raft/membership.h"
#include "time/agreed_time.h"

namespace distkv::control {

// What this node tells others of its clock.
ClockFacts facts_of(clock::DurableClock& clock);

// Returns true if this group lets a starting node choose a time without the silent nodes. A group
// whose majority has been heard must be able to go on. The only voter of a partition has compared
// its clock with no other, so it does not count, even if it has learners.
bool settles_the_time(base::GroupId group, const raft::Membership& members, raft::ReplicaId own,
                      const std::function<bool(raft::ReplicaId)>& is_heard);

struct ClockRound {
    std::vector<base::NodeId> others;
    std::size_t clocks = 1;  // That there are, ours included; of some not even the name is known.
    bool patient = false;    // Those that were not heard may still answer.
    bool decides = false;    // Those that were heard may go on without the rest.
};

class PeerClocks {
public:
    PeerClocks(world::World& world, clock::DurableClock& clock) : world_(world), clock_(clock) {}

    // A hail that left at that moment came back with this.
    void take(base::NodeId node, time::MonoTime sent, const ClockFacts& facts);

    // Compares our clock with those of these nodes, and has it go by what comes out.
    void judge(const ClockRound& round);

    // (Its wall) - (our wall); nothing: not measured.
    [[nodiscard]] std::optional<time::OffsetInterval> offset_of(base::NodeId node) const;

    // Whose wall is off by more than the lease limit from the time that this node goes by; may hold
    // this node.
    [[nodiscard]] const std::set<base::NodeId>& off() const { return off_; }

    // Our wall minus the time that we go by, for people; while our wall is off.
    [[nodiscard]] std::optional<time::Duration> own_error() const;

    // A stamp of that node which is later shows that its clock is off. Where that is right, its
    // stamps may be ahead all the same: of a time when it knew no better.
    [[nodiscard]] time::Hlc latest_from(base::NodeId node) const;

    // This node has started, and does not know yet what time it is.
    [[nodiscard]] bool asks() const { return clock_.asks(); }

private:
    struct Known {
        std::uint64_t incarnation = 0;
        time::OffsetBounds bounds;
        time::Duration goes_by{};
        time::Standing standing = time::Standing::kAsks;
    };

    void go_by(const time::AgreedTime& agreed, const time::ToldClock& own);
    void name(const time::AgreedTime& agreed, const std::vector<time::ToldClock>& told);

    world::World& world_;
    clock::DurableClock& clock_;
    std::map<base::NodeId, Known> known_;
    std::set<base::NodeId> off_;
};

}  // namespace distkv::control
