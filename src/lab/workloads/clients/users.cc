// Clients use registers, counters, pairs of keys and keys that expire. support/kv_history.h says
// what is checked.

#include "workloads/support/kv_users.h"
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

constexpr std::uint64_t kUsersPerMachine = 4;

class Users final : public Workload {
public:
    explicit Users(Testbed& bed) : Workload(bed) {
        bed.on.home_leader.emplace_back(
            [this](node::Running& running, GroupId, const partition::Record&) {
                if (running.clock.lags()) {
                    lag_ = {.until = bed_.now().count(), .by = bed_.facts.lag_max.count()};
                }
            });
    }

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < (run_.transactions ? 1 : kUsersPerMachine); ++i) {
            tasks.spawn("client", users_.be_client(world, world.node().value * 100 + i));
        }
    }

    void check() override {
        if (bed_.has_lost_writes()) {
            return;
        }
        // `skew` covers the distance between two clocks that count as correct, plus how far a new
        // leader may start ahead of its own clock. A single node cannot detect a wrong clock.
        const bool erred = bed_.planet.stage().walls_erred();
        const std::int64_t skew = Duration(erred ? 1500ms : 800ms).count();
        const auto verdict =
            users_.history().check(bed_.knew_the_time() ? std::optional(skew) : std::nullopt, lag_);
        bed_.violate(verdict.violations);
        checked_ = verdict.checked;
        undecided_ = verdict.undecided;
    }

    // A lost home may wait for an operator. For the default keyspace, durability.cc checks that it
    // does so only if it must. Another database has the default rule, so any standby takes over.
    void check_settled(const node::Running& leader) override {
        const directory::State& state = leader.directory.state();
        const auto used =
            state.keyspace_named(fmt::format("db{}", run_.database)).value_or(kDefaultKeyspace);
        const auto is_lost = [&](GroupId group) { return bed_.is_lost(*state.find(group)); };
        const auto waits = [&](GroupId home) {
            return is_lost(home) &&
                   (used == kDefaultKeyspace ||
                    std::ranges::all_of(state.find(home)->standbys.confirmed, is_lost));
        };
        if (after_healing_ == 0 && !std::ranges::all_of(state.branches_in(used), waits)) {
            bed_.miss("no request was answered after the healing");
        }
    }

private:
    void note_answer() {
        ++acknowledged_;
        after_healing_ += bed_.planet.stage().now() > bed_.planet.heals_at() ? 1 : 0;
    }

    // A node closes its connections when it is removed, and a request may be on its way just then.
    void note_cut_off(const std::string& endpoint) {
        const NodeId leaver = bed_.layout.leaver;
        const auto running = bed_.reactors.find(world::control_address(leaver));
        if (running != bed_.reactors.end() && running->second->probes.is_removed() &&
            endpoint == bed_.layout.endpoints.at(leaver.value - 1)) {
            ++bed_.counter("cut off by a removal");
        }
    }

    KvHistory::Lag lag_{};
    std::uint64_t& acknowledged_ = bed_.counter("acknowledged");
    std::uint64_t& after_healing_ = bed_.counter("after the healing");
    std::uint64_t& checked_ = bed_.counter("operations checked");
    std::uint64_t& undecided_ = bed_.counter("keys undecided");
    KvUsers users_{{.endpoints = bed_.layout.endpoints,
                    .database = run_.database,
                    .now = [this] { return bed_.now().count(); },
                    .is_quiet = [this] { return bed_.is_quiet(); },
                    .answered = [this] { note_answer(); },
                    .ended = [this] { bed_.report.operations = users_.operations(); },
                    .cut_off = [this](const std::string& endpoint) { note_cut_off(endpoint); },
                    .looks_nearby = run_.branches,
                    .homes_fail = run_.disasters,
                    .pipelines_increments = run_.applications}};
};

}  // namespace

std::unique_ptr<Workload> make_users(Testbed& bed) {
    return std::make_unique<Users>(bed);
}

}  // namespace distkv::workloads
