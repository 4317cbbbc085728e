// The disks of a region go back to a backup. clients/durability.cc checks that this loses nothing.
//
// An old disk forgets its votes, which Raft survives only while the other replicas are well. So it
// comes in calm weather, and before the other disasters.
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

constexpr Duration kBackupAgeMax = 10s;
constexpr Duration kRestoredWithin = 5s;  // Around the time that a failover takes.
constexpr Duration kOldDiskRepairedIn = 20s;

class OldDisks final : public Workload {
public:
    explicit OldDisks(Testbed& bed) : Workload(bed) {
        if (!run_.random_disasters || run_.seed % 3 != 0 || run_.seed % 5 == 0 ||
            run_.seed % 5 == 4) {
            return;
        }
        const Duration backs_up = run_.length / 6 + up_to(bed.disks_rng, kBackupAgeMax);
        const Duration age = 1s + up_to(bed.disks_rng, kBackupAgeMax);
        bed.facts.disasters_begin_at = backs_up + age + kOldDiskRepairedIn;
        bed.after(backs_up, [this, age] { back_up(age); });
    }

private:
    // Backs up the disks of the home's region or of any other, or one of them. Restores them later.
    void back_up(Duration age) {
        base::Rng& rng = bed_.disks_rng;
        const directory::State& state = *bed_.newest_directory();
        const std::vector<directory::RegionId>& regions = state.find(kDefaultKeyspace)->places();
        const directory::RegionId region =
            regions.at(rng.below(3) == 0 ? rng.below(regions.size()) : 0);
        const bool one_only = rng.below(4) == 0;
        const Duration downtime = up_to(rng, kRestoredWithin);
        for (const auto& [id, member] : state.contents().members) {
            if (member.region != region) {
                continue;
            }
            sim::Node& node = bed_.planet.node(id);
            bed_.after(age, [this, &node, backup = node.disk().back_up(), age, downtime] {
                bed_.log_disaster({node.id()},
                                  fmt::format("restart in {} ms from a backup of {} ms ago",
                                              downtime / 1ms, age / 1ms));
                bed_.restart(node.id(), downtime);
                node.disk().restore(backup);
                ++restored_;
                bed_.facts.disk_was_restored = true;
                for (const auto& watcher : bed_.on.disk_restored) {
                    watcher(node.id());
                }
            });
            if (one_only) {
                return;
            }
        }
    }

    std::uint64_t& restored_ = bed_.counter("disks restored");
};

}  // namespace

std::unique_ptr<Workload> make_old_disks(Testbed& bed) {
    return std::make_unique<OldDisks>(bed);
}

}  // namespace distkv::workloads
