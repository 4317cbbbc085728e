// Upgrades the nodes to a new program, which knows the made-up feature level.
//
//   node 1       old ── new ── old ─────────────────── new
//   node 2, ...  old ──────────────── new, one by one
//
// In every run, it checks that no node receives what its program cannot read.

#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

constexpr Duration kUpgradePoll = 200ms;
constexpr Duration kUpgradeDowntime = 1s;
constexpr Duration kUpgradeTimeout = 5s;

class Upgrade final : public Workload {
public:
    explicit Upgrade(Testbed& bed) : Workload(bed) {
        bed.on.failure.emplace_back([this](NodeId node, const Error& error) {
            if (error.detail.contains("too old for this cluster")) {
                bed_.violate(
                    fmt::format("node {} received what it cannot read: {}", node, error.detail));
            }
        });
        if (!run_.upgrades) {
            return;
        }
        const Duration turn = run_.length / 30;
        const Duration founded = 6 * turn;
        bed.after(founded, [this, turn] {
            // The others keep the level low, so node 1 can roll back.
            if (bed_.joined.size() >= 3) {
                install(NodeId{1}, true);
                bed_.after(turn, [this] { install(NodeId{1}, false); });
            }
        });
        for (std::uint64_t node = 2; node <= bed.layout.servers; ++node) {
            bed.after(founded + node * turn, [this, node] { upgrade({node}); });
        }
        bed.after(founded + (bed.layout.servers + 1) * turn, [this] { install(NodeId{1}, true); });
    }

    void configure(NodeId node, node::AssemblyOptions& options) override {
        if (is_upgraded_[node]) {
            options.enrolment.info.feature_level = model::kFeatureLevelMadeUp;
            if (options.enrolment.founds) {
                options.enrolment.founds->feature_level = model::kFeatureLevelMadeUp;
            }
        }
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        if (run_.upgrades) {
            tasks.spawn("new feature", use_new_feature(running));
        }
    }

    void check_settled(const node::Running& leader) override {
        const std::uint64_t level = leader.directory.state().cluster().feature_level;
        if (run_.upgrades && level != model::kFeatureLevelMadeUp) {
            bed_.miss(fmt::format("the feature level is still {}", level));
        }
        if (run_.upgrades && !has_rehearsed_) {
            bed_.miss("no command of the new feature level was accepted");
        }
    }

private:
    // Waits while any node believes that node 1 still runs the new program. Otherwise the feature
    // level would be raised.
    void upgrade(NodeId node) {
        const bool must_wait =
            !is_upgraded_[NodeId{1}] && std::ranges::any_of(bed_.up, [](const auto& at) {
                const directory::Member* first = at.second->directory.state().find(NodeId{1});
                return first != nullptr && first->info.feature_level == model::kFeatureLevelMadeUp;
            });
        if (must_wait) {
            bed_.after(1s, [this, node] { upgrade(node); });
        } else {
            install(node, true);
        }
    }

    void install(NodeId node, bool is_new) {
        is_upgraded_[node] = is_new;
        bed_.restart(node, kUpgradeDowntime);
    }

    // Keeps submitting, from the start, a command that the old program cannot read.
    Task<void> use_new_feature(node::Running& running) {
        while (!has_rehearsed_) {
            co_await running.world.sleep_for(kUpgradePoll);
            const auto done = co_await running.directory.submit(
                directory::Rehearse{.is_new = true},
                time::Budget::starting(running.world.mono_now(), kUpgradeTimeout));
            has_rehearsed_ = has_rehearsed_ || done.has_value();
        }
    }

    std::map<NodeId, bool> is_upgraded_;
    bool has_rehearsed_ = false;
};

}  // namespace

std::unique_ptr<Workload> make_upgrade(Testbed& bed) {
    return std::make_unique<Upgrade>(bed);
}

}  // namespace distkv::workloads
