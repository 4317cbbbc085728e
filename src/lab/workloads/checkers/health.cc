// Checks what nodes say about their health:
//
//  - Status is not healthy for long while a client of that node cannot write, and is healthy once
//    nothing is broken. A restore may still be under way then.
//  - A node whose disk hangs for good says so.
//  - Status names stamps that are ahead. Only clocks that no right one has checked may leave any.
#include "admin/routes/health_checks.h"
#include "admin/status/cluster_status.h"
#include "workloads/support/merged_keyspace.h"
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

constexpr Duration kHealthLiesAfter = 15s;
constexpr Duration kHealthEvery = 500ms;
constexpr std::string_view kStampsAhead = "A wrong clock has left timestamps ahead";

admin::Verdict verdict_of(const node::Running& running) {
    return admin::verdict_on(admin::gather_status(running.directory.state(), running.probes));
}

class Health final : public Workload {
public:
    using Workload::Workload;

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("health", watch(running, directory::kDefaultKeyspace, bed_.quiet_from()));
        if (run_.active) {
            tasks.spawn("health", watch(running, kMergedKeyspace, merges_end_at(run_)));
        }
    }

    void check_settled(const node::Running& /*leader*/) override {
        const bool may_be_ahead = run_.nodes == 1 || bed_.facts.clocks_misled;
        for (const auto& [node, running] : bed_.up) {
            if (node == bed_.layout.leaver) {
                continue;
            }
            const admin::Verdict verdict = verdict_of(*running);
            if (bed_.dead().contains(node) && admin::disk_trouble(running->probes).empty()) {
                bed_.violate(
                    fmt::format("the disk of node {} hangs, but /health does not say so", node));
            } else if (bed_.is_all_healed() && has_stamps_ahead() &&
                       !verdict.text.contains(kStampsAhead)) {
                bed_.violate(
                    fmt::format("stamps are ahead, but node {} says: {}", node, verdict.text));
            } else if (bed_.is_all_healed() && !verdict.healthy &&
                       !(may_be_ahead && verdict.text.starts_with(kStampsAhead)) &&
                       !verdict.text.starts_with("Keyspace 'restored' takes no writes")) {
                bed_.miss(fmt::format("node {} is not healthy: {}", node, verdict.text));
            }
        }
    }

private:
    [[nodiscard]] bool has_stamps_ahead() const {
        return std::ranges::any_of(bed_.reactors, [](const auto& at) {
            node::Running& running = *at.second;
            Hlc newest = running.clock.last();
            for (const auto& [group, machine] : running.store.machines()) {
                if (running.directory.state().find(group) != nullptr) {
                    newest = std::max(newest, machine->now().seen.newest());
                }
            }
            return newest.physical() > running.clock.stamping_wall() + 2 * clock::kAheadFrom;
        });
    }

    // The failures of one client since its last successful write.
    struct Outage {
        std::string last_error;
        Duration called_healthy{};
    };

    // Writes key after key, each until it succeeds.
    Task<void> watch(node::Running& running, std::string_view name, Duration until) {
        World& world = running.world;
        std::optional<Outage> outage;
        world::Scope judging(world.scheduler());
        judging.spawn("status", judge_status(running, name, outage));
        for (std::uint64_t key = 0; bed_.now() <= until; co_await world.sleep_for(kHealthEvery)) {
            const auto keyspace = running.directory.state().keyspace_named(name);
            if (!keyspace) {
                outage.reset();
                continue;
            }
            const auto written = co_await running.coordinator.execute(
                {.context = {.keyspace = *keyspace,
                             .budget = time::Budget::starting(world.mono_now(), 2s)},
                 .ops = {{"health" + std::to_string(key % 8), model::Increment{1}}}});
            key += written ? 1 : 0;
            // Bad weather can keep any write from finishing in time, with every node up.
            const bool is_calm = is_calm_run(run_) || bed_.planet.nemesis().healed();
            if (written || !is_calm) {
                outage.reset();
            } else {
                (outage ? *outage : outage.emplace()).last_error = written.error().detail;
            }
        }
    }

    // Adds up how long status is healthy during an outage. It has its own pace: a look after each
    // failed write could fall into every gap of a row of short crashes.
    Task<void> judge_status(const node::Running& running, std::string_view name,
                            std::optional<Outage>& outage) {
        for (;; co_await running.world.sleep_for(kHealthEvery)) {
            if (!outage || !verdict_of(running).healthy) {
                continue;
            }
            outage->called_healthy += kHealthEvery;
            if (outage->called_healthy > kHealthLiesAfter) {
                bed_.violate(
                    fmt::format("node {} reports healthy, but its clients cannot write to {}: {}",
                                running.world.node(), name, outage->last_error));
            }
        }
    }
};

}  // namespace

std::unique_ptr<Workload> make_health(Testbed& bed) {
    return std::make_unique<Health>(bed);
}

}  // namespace distkv::workloads
