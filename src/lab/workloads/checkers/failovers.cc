// Records the failovers for the other workloads, and checks after every event:
//
//  - A home has lost its permission before its successor begins.
//  - No home is deposed for an old disk unless a disk has gone back to a backup.

#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

class Failovers final : public Workload {
public:
    explicit Failovers(Testbed& bed) : Workload(bed) {
        bed.on.event.emplace_back(
            [this](node::Running& running) { note_failovers(running.directory.state()); });
        bed.on.home_leader.emplace_back(
            [this](node::Running& running, GroupId group, const partition::Record& record) {
                check_one_home(running, group, record.state);
            });
    }

    void check() override {
        if (!run_.disasters) {
            return;
        }
        std::uint64_t& moved = bed_.counter("failovers");
        std::uint64_t& lossy = bed_.counter("lossy failovers");
        std::uint64_t& cuts = bed_.counter("cuts");
        std::uint64_t& outdated = bed_.counter("outdated homes");
        for (const auto& [name, failover] : bed_.facts.failovers) {
            moved += failover.to != failover.from ? 1 : 0;
            lossy += failover.lossy > 0 ? 1 : 0;
            cuts += failover.lossy > 0 && failover.is_cut ? 1 : 0;
            outdated += failover.cause == directory::FailoverCause::kOldDisk ? 1 : 0;
        }
    }

private:
    void note_failovers(const directory::State& state) {
        if (state.revision() <= revision_seen_) {
            return;
        }
        revision_seen_ = state.revision();
        for (const directory::Failover& failover : state.find(kDefaultKeyspace)->failovers) {
            bed_.facts.failovers[{failover.id, failover.from}] = failover;
        }
        for (const auto& [id, keyspace] : state.contents().keyspaces) {
            for (const directory::Failover& failover : keyspace.failovers) {
                const Duration began = began_.emplace(failover.id, bed_.now()).first->second;
                if (failover.lossy > 0) {
                    bed_.facts.first_loss_at = std::min(bed_.facts.first_loss_at, began);
                }
            }
            if (std::ranges::count(keyspace.failovers, directory::FailoverCause::kOldDisk,
                                   &directory::Failover::cause) > 0 &&
                !bed_.facts.disk_was_restored) {
                bed_.violate(
                    "a branch contradicts its home, but no disk was restored from a backup");
            }
        }
    }

    void check_one_home(node::Running& running, GroupId group, const partition::GroupState& state) {
        if (!state.is_decided()) {
            return;
        }
        auto& [epoch, latest] = homes_[{state.keyspace, state.slots.from}];
        if (state.epoch > epoch) {
            epoch = state.epoch;
            latest = group;
        }
        if (latest != group && running.host.is_current(group) &&
            running.partitions.standbys.has_permission(group)) {
            bed_.violate(fmt::format(
                "two homes: group {} on node {} still has permission, but group {} has taken over",
                group, running.world.node(), latest));
        }
    }

    // The latest epoch of each partition, and its home.
    std::map<std::pair<KeyspaceId, SlotId>, std::pair<std::uint64_t, GroupId>> homes_;
    std::map<std::uint64_t, Duration> began_;  // By the id of a failover.
    std::uint64_t revision_seen_ = 0;
};

}  // namespace

std::unique_ptr<Workload> make_failovers(Testbed& bed) {
    return std::make_unique<Failovers>(bed);
}

}  // namespace distkv::workloads
