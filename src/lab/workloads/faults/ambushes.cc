// Strikes between the steps of a commit, which random faults seldom do. It waits until a home's
// leader has just taken some step. Then that node crashes or is cut off. In a run with disasters it
// may be the node's whole region.

#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

constexpr Duration kAmbushPauseMax = 3s;
constexpr Duration kNodeAmbushMax = 4s;     // Longer than a lock or a call to an owner lasts.
constexpr Duration kRegionAmbushMax = 14s;  // Longer than most failovers take.

enum class CommitStep : std::uint8_t { kLocked, kAppended, kPrepared, kDecided };
constexpr std::string_view kCommitSteps[] = {"a lock", "an appended step", "an intent",
                                             "a decision"};

bool has_just_taken(CommitStep step, const partition::Locks& locks,
                    const partition::Record& record) {
    const auto is_latest = [&](const auto& at) { return at.second.at == record.seen.newest(); };
    switch (step) {
        case CommitStep::kLocked:
            return !locks.empty() && locks.logged_bytes() == 0;
        case CommitStep::kAppended:
            return locks.logged_bytes() > 0;
        case CommitStep::kPrepared:
            return std::ranges::any_of(record.transactions.intents(), is_latest);
        case CommitStep::kDecided:
            return std::ranges::any_of(record.transactions.decisions(), is_latest);
    }
    std::unreachable();
}

class Ambushes final : public Workload {
public:
    explicit Ambushes(Testbed& bed) : Workload(bed) {
        lie_in_wait(
            std::max(run_.length / (run_.disasters ? 8 : 16), bed.facts.disasters_begin_at));
        bed.on.home_leader.emplace_back(
            [this](node::Running& running, GroupId group, const partition::Record& record) {
                if (bed_.now() < from_ || bed_.now() > until_) {
                    return;
                }
                const partition::Leading* leading = running.partitions.replicas.last_led(group);
                if (leading != nullptr && has_just_taken(step_, leading->locks, record)) {
                    strike(running.world.node());
                }
            });
    }

private:
    void lie_in_wait(Duration from) {
        from_ = from + up_to(rng_, kAmbushPauseMax);
        step_ = static_cast<CommitStep>(rng_.below(std::size(kCommitSteps)));
    }

    void strike(NodeId leader) {
        const bool takes_region = run_.disasters && rng_.below(2) == 0;
        std::set<NodeId> victims;
        for (const auto& [node, region] : bed_.layout.regions) {
            if (node == leader || (takes_region && region == bed_.layout.regions.at(leader))) {
                victims.insert(node);
            }
        }
        // It must not start a machine that the healing has left broken.
        const Duration length = std::min(
            up_to(rng_, takes_region ? kRegionAmbushMax : kNodeAmbushMax), until_ - bed_.now());
        const bool crashes = rng_.below(2) == 0;
        bed_.log_disaster(
            victims, fmt::format("{} for {} ms, after {}", crashes ? "are down" : "are cut off",
                                 length / 1ms, kCommitSteps[std::to_underlying(step_)]));
        if (crashes) {
            for (const NodeId node : victims) {
                bed_.after({}, [this, node, length] { bed_.restart(node, length); });
            }
        } else {
            bed_.cut_off(victims, length);
        }
        ++ambushes_;
        lie_in_wait(bed_.now() + length);
    }

    base::Rng rng_ = bed_.rng.fork("ambushes");
    const Duration until_ = bed_.planet.heals_at().time_since_epoch() - 1ms;
    Duration from_{};
    CommitStep step_ = CommitStep::kLocked;
    std::uint64_t& ambushes_ = bed_.counter("ambushes");
};

}  // namespace

std::unique_ptr<Workload> make_ambushes(Testbed& bed) {
    return std::make_unique<Ambushes>(bed);
}

}  // namespace distkv::workloads
