#include "control/probes/peer_clocks.h"

#include "directory/contents.h"
#include "time/offset.h"
#include "time/text.h"

namespace distkv::control {

namespace {

// A clock this close to true time is right. So two right clocks stay within the lease limit.
constexpr Duration kGood = time::SkewLimits{}.lease / 2;

constexpr Duration kRefusal = time::SkewLimits{}.refusal;

constexpr Duration kNoFloor{};  // The distance between nodes is not known here.

}  // namespace

ClockFacts facts_of(clock::DurableClock& clock) {
    const time::ClockReading reading = clock.read_clocks();
    return {.incarnation = clock.incarnation(),
            .reading = reading,
            .goes_by = clock.time_at(reading) - reading.wall,
            .standing = clock.lags() ? time::Standing::kAsks : clock.standing()};
}

bool settles_the_time(GroupId group, const raft::Membership& members, raft::ReplicaId own,
                      const std::function<bool(raft::ReplicaId)>& is_heard) {
    if (members.is_quorum([&](raft::ReplicaId id) { return id == own; })) {
        return group == directory::kDirectoryGroup;
    }
    return members.is_voter(own) &&
           members.is_quorum([&](raft::ReplicaId id) { return id == own || is_heard(id); });
}

void PeerClocks::take(NodeId node, MonoTime sent, const ClockFacts& facts) {
    CHECK(node != world_.node(), "a clock does not confirm itself");
    Known& known = known_[node];
    if (facts.incarnation != known.incarnation) {
        // The start that is known answered after this probe had left, so it may be the later one.
        if (known.incarnation != 0 && sent < known.heard_at) {
            world_.mark(world::Mark::kStaleIncarnation);
            return;
        }
        known = Known{.incarnation = facts.incarnation, .bounds = time::OffsetBounds()};
    }
    const MonoTime now = clock_.read_clocks().mono;
    known.bounds.heard(facts.reading, now, kNoFloor);
    known.bounds.echoed(sent, facts.reading, now, kNoFloor);
    known.heard_at = now;
    known.goes_by = facts.goes_by;
    known.standing = facts.standing;
}

std::optional<time::OffsetInterval> PeerClocks::offset_of(NodeId node) const {
    const auto found = known_.find(node);
    return found == known_.end() ? std::nullopt : found->second.bounds.at(clock_.read_clocks());
}

std::optional<Duration> PeerClocks::own_error() const {
    if (!off_.contains(world_.node())) {
        return std::nullopt;
    }
    return std::chrono::round<std::chrono::milliseconds>(-facts_of(clock_).goes_by);
}

Hlc PeerClocks::latest_from(NodeId node) const {
    if (!off_.contains(node) || MUTANT(skew_guard_off)) {
        return time::kHlcMax;
    }
    return Hlc::at(clock_.stamping_wall()).ahead_by(kRefusal);
}

void PeerClocks::judge(const ClockRound& round) {
    const ClockFacts own = facts_of(clock_);
    std::vector<time::ToldClock> told{
        {.node = world_.node(), .wall = {}, .goes_by = own.goes_by, .standing = own.standing}};
    for (const NodeId node : round.others) {
        if (const auto wall = offset_of(node)) {
            const Known& known = known_.at(node);
            told.push_back({node, *wall, known.goes_by, known.standing});
        }
    }
    CHECK(told.size() <= round.clocks);
    const time::Hearing hearing{.clocks = round.clocks,
                                .good = kGood,
                                .all_heard = !round.patient || told.size() == round.clocks,
                                .decides = round.decides};
    if (const auto agreed = time::agree_on_time(told, hearing)) {
        go_by(*agreed, told.front());
        name(*agreed, told, round.off_by_hearsay);
    } else if (hearing.all_heard && (round.decides || round.serves_alone)) {
        go_without_majority(told);
    }
}

// A time that lags loses conflicts, which are logged. Stamps that ran ahead cannot be taken back.
// So the wall needs a witness (decision 61).
void PeerClocks::go_without_majority(const std::vector<time::ToldClock>& told) {
    const auto shows_our_time = [](const time::ToldClock& other) {
        return other.wall.widened(2 * kGood).contains({});
    };
    if (clock_.is_wall_measured() || std::any_of(told.begin() + 1, told.end(), shows_our_time) ||
        MUTANT(clock_lone_start_is_believed)) {
        clock_.go_by_wall(time::Standing::kAlone);
    } else if (clock_.asks()) {
        clock_.go_on_alone();
        world_.log().warn("time_is_unconfirmed", {{"behind_wall", time::to_text(clock_.lag())}});
    }
}

// The wall may have jumped since the verdict, so the monotonic clock carries its time over.
void PeerClocks::follow(const Verdict& verdict) {
    known_ = verdict.known;
    off_ = verdict.off;
    const ClockFacts& first = verdict.own;
    if (verdict.lags) {
        clock_.go_on_alone();
    }
    if (first.standing == time::Standing::kAsks) {
        return;
    }
    const time::ClockReading now = clock_.read_clocks();
    const Duration jumped = (now.wall - first.reading.wall) - (now.mono - first.reading.mono);
    if (first.goes_by == Duration{} && std::chrono::abs(jumped) < kGood) {
        clock_.go_by_wall(first.standing);
    } else {
        clock_.use_cluster_time(first.standing, jumped - first.goes_by);
    }
}

void PeerClocks::go_by(const time::AgreedTime& agreed, const time::ToldClock& own) {
    CHECK(own.node == world_.node());
    const bool wall_is_right = agreed.where.meets(own.wall.widened(kGood));
    if (wall_is_right || MUTANT(clock_never_corrected)) {
        clock_.go_by_wall(agreed.standing, -agreed.middle());
        return;
    }
    // Keep a correction that already agrees, or all nodes would chase each other's errors.
    const bool agrees = !clock_.asks() && agreed.where.contains(own.goes_by);
    clock_.use_cluster_time(agreed.standing, -(agrees ? own.goes_by : agreed.middle()));
}

void PeerClocks::name(const time::AgreedTime& agreed, const std::vector<time::ToldClock>& told,
                      std::set<NodeId> off) {
    for (const time::ToldClock& clock : told) {
        if (agreed.where.meets(clock.wall.widened(kGood))) {
            continue;
        }
        off.insert(clock.node);
        if (!off_.contains(clock.node)) {
            world_.mark(world::Mark::kClockNamed);
            const auto ahead =
                std::chrono::round<std::chrono::milliseconds>(clock.wall.low - agreed.middle());
            world_.log().warn(clock.node == world_.node() ? "own_clock_is_off" : "clock_is_off",
                              {{"node", clock.node}, {"ahead", time::to_text(ahead)}});
        }
    }
    for (const NodeId node : off_) {
        if (!off.contains(node)) {
            world_.log().info("clock_is_right_again", {{"node", node}});
        }
    }
    off_ = std::move(off);
}

}  // namespace distkv::control
