// Every server writes a ledger (support/ledger.h) while regions die, and reads it back in the end.
// The checks are:
//
//  - No acknowledged write is lost until a failover admits a loss.
//  - After that, only writes within the admitted span and the published lag may be missing.
//  - If the failover says that it has cut the keyspace, all writes above the cut are missing.
//  - In the end every partition has a home and standbys again, if the living regions allow it.

#include "workloads/support/ledger.h"
#include "workloads/workload.h"

namespace distkv::workloads {

using directory::Acknowledge;

namespace {

constexpr Duration kReadBackBefore = 5s;  // Before the end of the run.
constexpr Duration kJoinedWithin = 10s;   // A branch that takes longer is no longer a standby.
constexpr std::size_t kWritesAtOnce = 8;  // Per node.

class Durability final : public Workload {
public:
    using Workload::Workload;

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("ledger", keep_ledger(running));
    }

    void check() override {
        Hlc kept_until = time::kHlcMax;
        // Only the last cut is checked. A later failover may bring back what a cut removed, if it
        // is lossy too, or if the new home fell silent before the other branches had joined it.
        directory::Failover last;
        for (const auto& [name, failover] : bed_.facts.failovers) {
            kept_until =
                failover.lossy > 0 ? std::min(kept_until, failover.kept_until) : kept_until;
            const Hlc joined = last.finished.ahead_by(kJoinedWithin + 1ms * failover.silent_ms);
            last = failover.lossy > 0 || failover.decided < joined ? failover : last;
        }
        bed_.violate(ledger_.check(kept_until));
        // No list can name a write that only an overwritten disk had.
        bed_.violate(ledger_.check_orphans(bed_.is_all_healed() && !bed_.facts.disk_was_restored));
        if (bed_.has_lost_writes() && last.is_cut && last.is_finished()) {
            bed_.violate(ledger_.check_cut(last));
        }
        orphans_ = ledger_.orphans();
        for (const Ledger::Write& write : ledger_.writes()) {
            read_back_ += write.at_the_end ? 1 : 0;
            lost_ += write.acknowledged && write.at_the_end == "" ? 1 : 0;
        }
    }

    void check_settled(const node::Running& leader) override {
        const directory::State& state = leader.directory.state();
        const auto lives = [&](GroupId branch) {
            return state.find(branch) != nullptr && !bed_.is_lost(*state.find(branch));
        };
        for (const GroupId group : state.branches_in(kDefaultKeyspace)) {
            const directory::Branch& home = *state.find(group);
            const bool has_standby = std::ranges::any_of(home.standbys.confirmed, lives);
            if (bed_.is_lost(home)) {
                const auto leads = [group](const auto& at) {
                    return at.second->partitions.standbys.has_permission(group);
                };
                if (has_standby && std::ranges::none_of(bed_.reactors, leads)) {
                    bed_.miss(
                        fmt::format("group {} is lost, but its standby has not taken over", group));
                }
            } else if (!has_standby && bed_.facts.protection.acknowledge != Acknowledge::kAsync) {
                if (std::ranges::any_of(state.followers_of(group), lives)) {
                    bed_.miss(fmt::format("group {} has no standby", group));
                }
            } else if (std::ranges::any_of(ledger_.writes(), [&](const Ledger::Write& write) {
                           return !write.at_the_end &&
                                  state.branch_of(kDefaultKeyspace, write.slot) == group;
                       })) {
                bed_.miss(fmt::format("group {} answers no strong reads", group));
            }
        }
    }

private:
    Task<void> keep_ledger(node::Running& running) {
        world::Scope writes(running.world.scheduler());
        while (!bed_.is_quiet()) {
            if (writes.size() < kWritesAtOnce) {
                writes.spawn("write", ledger_.write(running));
            }
            ledger_.note_lags(running);
            co_await running.world.sleep_for(
                up_to(running.world.rng(), 200ms * bed_.layout.servers));
        }
        co_await running.world.sleep_for(bed_.time_until(run_.length - kReadBackBefore));
        writes.spawn("orphans", ledger_.read_orphans(running));
        co_await ledger_.read_back(running);
        co_await writes.join();
    }

    Ledger ledger_{kDefaultKeyspace, [this] { return bed_.now().count(); }};
    std::uint64_t& read_back_ = bed_.counter("writes read back");
    std::uint64_t& lost_ = bed_.counter("writes lost");  // Acknowledged, and missing.
    std::uint64_t& orphans_ = bed_.counter("orphans listed");
};

}  // namespace

std::unique_ptr<Workload> make_durability(Testbed& bed) {
    return std::make_unique<Durability>(bed);
}

}  // namespace distkv::workloads
