// Checks the clocks of whole nodes against the true time, which only the simulator knows.
//
// After every event:
//   - A node's hybrid clock never goes back, even across a restart.
//   - No group is stamped far ahead of the true time, so a wrong clock does not spread.
//   - Nor does a node stamp ahead while no other has confirmed its time.
// At the end, for each pair of nodes that the healing has repaired:
//   - Each has measured the other's clock, and the bounds contain the true offset. In a large
//     cluster that holds for the nodes on each other's panel.
//   - Neither calls a clock wrong that is right.
//   - No answer seemed faster than light if both clocks were always right.
//
// If wrong clocks have taken an active partition ahead, or any in a mixed run, the wait for its
// stamps is skipped by setting all clocks forward (decision 64).

#include "time/text.h"
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

// No stamp may be further ahead of the true time, however often nodes restart and leaders change.
// This allows for a clock that counts as correct, and for a leader that starts above the ceiling of
// a node with such a clock.
constexpr Duration kAheadMax = 2s;

constexpr Duration kRightWithin = 100ms;  // Well within what nodes accept as right.
constexpr Duration kHeardWithin = 2s;     // Several rounds of probes.

class Clocks final : public Workload {
public:
    explicit Clocks(Testbed& bed) : Workload(bed) {
        bed.on.event.emplace_back([this](node::Running& running) {
            note_comparison(running);
            note_lag(running);
            check_monotonic(running);
            check_lone_start(running);
        });
        bed.on.home_leader.emplace_back(
            [this](node::Running& running, GroupId group, const partition::Record& record) {
                check_not_ahead(running.world.node(), group, record.seen.newest());
            });
        bed.on.disk_restored.emplace_back([this](NodeId node) { highest_stamps_.erase(node); });
        if (run_.is_mixed && run_.nodes == 1) {
            bed.after(bed.planet.heals_at().time_since_epoch(), [this] { skip_to_the_stamps(); });
        }
    }

    // Offsets are checked only at the end: asking for one makes a node read its clocks, which would
    // change the run.
    void check() override {
        for (const auto& [node, running] : bed_.up) {
            for (const auto& [peer, light] : running->probes.light().counts()) {
                faster_than_light_ += light.proven;
            }
            const directory::State& state = *bed_.newest_directory();
            const auto panel = control::panel_of(state, {}, node);
            for (const NodeId peer : bed_.joined) {
                if (peer != node && bed_.up.contains(peer) && is_healed_member(state, node) &&
                    is_healed_member(state, peer)) {
                    if (!panel || std::ranges::binary_search(panel->members, peer)) {
                        check_offset(*running, peer);
                    }
                    check_blame(*running, peer);
                }
            }
        }
    }

private:
    // Two nodes of a region are a majority of its groups. If they start and hear only each other,
    // and both clocks are wrong, they cannot know the time (docs/limits.md).
    void note_comparison(node::Running& running) {
        const NodeId node = running.world.node();
        const auto has_heard = [&](NodeId good) {
            return good == node || running.probes.clocks().offset_of(good).has_value();
        };
        if (run_.branches && (running.clock.asks() || running.clock.lags())) {
            asking_.insert(node);
        } else if (asking_.erase(node) > 0 && !running.probes.clocks().off().empty() &&
                   std::ranges::none_of(bed_.layout.good_clocks, has_heard) &&
                   !std::exchange(bed_.facts.clocks_misled, true)) {
            bed_.after(bed_.time_until(bed_.planet.heals_at().time_since_epoch()),
                       [this] { skip_to_the_stamps(); });
        }
    }

    // Regions merge such writes only when their time has come, which may take an hour. This runs
    // until the end, because a late fault may set a clock back, or make another partition active.
    void skip_to_the_stamps() {
        const sim::TrueTime now = bed_.planet.stage().now();
        const auto skip_to = [&](Hlc stamp) {
            const Duration ahead = stamp.physical() - sim::true_wall(now);
            if (ahead > skipped_ + kAheadMax) {
                skipped_ = ahead + kAheadMax;
                ++bed_.counter("waits for stamps skipped");
            }
        };
        for (const auto& [address, running] : bed_.reactors) {
            for (const auto& [group, machine] : running->store.machines()) {
                if (run_.is_mixed || machine->now().state.rules().has_peers) {
                    skip_to(machine->now().seen.newest());
                }
            }
            if (run_.is_mixed) {
                skip_to(running->clock.last());  // Such a node is given no replicas meanwhile.
            }
        }
        for (NodeId node{1}; skipped_ > 0s && node.value <= bed_.layout.servers; ++node.value) {
            if (const Duration off = skipped_ - clock_error(node);
                std::chrono::abs(off) > kRightWithin) {
                bed_.planet.node(node).clock().jump(off);
            }
        }
        bed_.after(100ms, [this] { skip_to_the_stamps(); });
    }

    void note_lag(const node::Running& running) {
        if (running.clock.lags()) {
            const time::ClockReading reading{running.world.mono_now(), running.world.wall_now()};
            const Duration lag = std::max(reading.wall, sim::true_wall(bed_.planet.stage().now())) -
                                 running.clock.time_at(reading);
            bed_.facts.lag_max = std::max(bed_.facts.lag_max, lag);
            bed_.facts.lagged_until = bed_.now();
        }
    }

    void check_lone_start(const node::Running& running) {
        const Hlc last = running.clock.last();
        const Duration ahead = last.physical() - sim::true_wall(bed_.planet.stage().now());
        if (run_.nodes > 1 && !bed_.facts.clocks_misled && ahead > kAheadMax &&
            running.clock.standing() == time::Standing::kAlone && last != running.clock.floor()) {
            bed_.violate(fmt::format("node {} stamped {} ahead of the true time while it was alone",
                                     running.world.node(), time::to_text(ahead)));
        }
    }

    void check_monotonic(const node::Running& running) {
        const NodeId node = running.world.node();
        const Hlc last = running.clock.last();
        Hlc& highest = highest_stamps_[node];
        if (last < highest) {
            bed_.violate(
                fmt::format("the clock of node {} went back from {} to {}", node, highest, last));
        } else if (last != running.clock.floor()) {  // Else it has not stamped yet.
            highest = last;
        }
    }

    void check_not_ahead(NodeId node, GroupId group, Hlc last) {
        const Duration ahead = last.physical() - sim::true_wall(bed_.planet.stage().now());
        if (run_.nodes > 1 && !bed_.facts.clocks_misled && ahead > kAheadMax) {
            bed_.violate(fmt::format("group {}: node {} stamped {} ahead of the true time", group,
                                     node, time::to_text(ahead)));
        }
    }

    void check_offset(const node::Running& running, NodeId peer) {
        const NodeId node = running.world.node();
        const auto offset = running.probes.clocks().offset_of(peer);
        const Duration truth = clock_error(peer) - clock_error(node);
        // Tiny outboxes stay after the healing, and may drop any number of probes in a row. The
        // bounds must hold once a probe has been answered since the clocks were last set.
        const sim::Stage& stage = bed_.planet.stage();
        const bool drops_probes =
            stage.weather.outbox_bytes_max < base::limits::kPeerOutboxBytesMax;
        const Duration heard_within =
            drops_probes ? stage.now() - bed_.planet.heals_at() - kHeardWithin : kHeardWithin;
        if (!offset || running.probes.silence_of(peer) > heard_within) {
            bed_.miss(fmt::format(
                "node {} does not measure the clock of node {}, which last answered {} ago", node,
                peer, time::to_text(running.probes.silence_of(peer))));
        } else if (!offset->contains(truth)) {
            bed_.violate(fmt::format(
                "node {} bounds the clock offset of node {} to {} .. {}; the true offset is {}",
                node, peer, time::to_text(offset->low), time::to_text(offset->high),
                time::to_text(truth)));
        }
    }

    void check_blame(const node::Running& running, NodeId peer) {
        const NodeId node = running.world.node();
        if (std::chrono::abs(clock_error(node)) > kRightWithin ||
            std::chrono::abs(clock_error(peer)) > kRightWithin) {
            return;
        }
        // While some nodes are missing, a wrong time that was once agreed on may stay.
        if (bed_.is_all_healed() && running.probes.clocks().off().contains(peer)) {
            bed_.violate(
                fmt::format("node {} reports the correct clock of node {} as off", node, peer));
        }
        const auto& light = running.probes.light().counts();
        const std::set<NodeId>& good = bed_.layout.good_clocks;
        if (good.contains(node) && good.contains(peer) && light.contains(peer) &&
            light.at(peer).proven > 0) {
            bed_.violate(
                fmt::format("node {} reports an answer of node {} as faster than light, "
                            "but both clocks were always correct",
                            node, peer));
        }
    }

    [[nodiscard]] bool is_healed_member(const directory::State& state, NodeId node) const {
        const directory::Member* const member = state.find(node);
        return member != nullptr && member->state == directory::MemberState::kServing &&
               !bed_.dead().contains(node);
    }

    [[nodiscard]] Duration clock_error(NodeId node) const {
        return bed_.planet.node(node).clock().error(bed_.planet.stage().now());
    }

    Duration& skipped_ = bed_.facts.time_skipped;
    std::set<NodeId> asking_;               // Nodes that have not compared their clocks yet.
    std::map<NodeId, Hlc> highest_stamps_;  // Of each node, across restarts.
    std::uint64_t& faster_than_light_ = bed_.counter("faster than light");
};

}  // namespace

std::unique_ptr<Workload> make_clocks(Testbed& bed) {
    return std::make_unique<Clocks>(bed);
}

}  // namespace distkv::workloads
