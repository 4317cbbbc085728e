// An operator changes a keyspace from any mode to any other, as the admin API would, also before
// the last change has ended. In the end it must be primary, with all its keys. In half of the runs
// its home first moves while it is empty.

#include "directory/global.h"
#include "workloads/support/depositing.h"

namespace distkv::workloads {

using directory::Mode;

namespace {

constexpr std::string_view kWanderers = "wanderers";

directory::Policy first_step(const directory::Keyspace& keyspace, Mode goal) {
    directory::Policy policy = keyspace.policy();
    policy.set_mode(directory::Primary{goal});
    const bool is_direct = goal != Mode::kPrimary && keyspace.wanted_mode() == Mode::kPrimary &&
                           !keyspace.has_active();
    return is_direct ? directory::at_its_goal(policy, keyspace.regions) : policy;
}

class Wanderers final : public Depositing {
public:
    explicit Wanderers(Testbed& bed) : Depositing(bed, std::string(kWanderers)) {
        stays_empty_ = run_.seed % 2 == 1;
    }

    void check_settled(const node::Running& leader) override {
        const directory::State& state = leader.directory.state();
        const auto id = state.keyspace_named(kWanderers);
        if (id && bed_.dead().empty() && directory::changing_partitions(state, *id) > 0) {
            bed_.miss("not all wanderers have the mode of their keyspace");
        }
    }

private:
    [[nodiscard]] std::string prefix() const override { return "w"; }
    // An active keyspace loses the last writes of a region that dies.
    [[nodiscard]] bool may_have_lost() const override { return !bed_.dead().empty(); }

    Task<void> operate(node::Running& running, KeyspaceId id) override {
        const directory::State& state = running.directory.state();
        const directory::Keyspace& keyspace = *state.find(id);
        if (stays_empty_) {
            co_return co_await move_home(running, id);
        }
        const bool has_arrived = directory::changing_partitions(state, id) == 0;
        const std::string_view wanted = rules_of(keyspace.wanted_mode()).name;
        if (has_arrived && std::exchange(reached_, wanted) != wanted) {
            ++bed_.counter(fmt::format("keyspaces that became {}", reached_));
        }
        if (is_late() ? keyspace.wanted_mode() == Mode::kPrimary
                      : running.world.rng().below(has_arrived ? 2 : 10) != 0) {
            co_return;
        }
        const auto goal = static_cast<Mode>(is_late() ? 0 : running.world.rng().below(3));
        co_await submit(
            running, directory::SetPolicy{id, keyspace.policy_version, first_step(keyspace, goal)},
            3s);
    }

    Task<void> move_home(node::Running& running, KeyspaceId id) {
        const directory::State& state = running.directory.state();
        const directory::Keyspace& keyspace = *state.find(id);
        stays_empty_ = !is_late() && std::ranges::any_of(state.branches_in(id), [&](auto home) {
            return state.find(home)->epoch == 1;
        });
        if (stays_empty_ && keyspace.regions.front() == state.region_named(run_.regions[0])) {
            std::vector regions = keyspace.regions;
            std::swap(regions[0], regions[1]);
            co_await submit(running, directory::SetRegions{id, keyspace.policy_version, regions},
                            3s);
        }
    }

    std::string_view reached_ = "primary";
};

}  // namespace

std::unique_ptr<Workload> make_wanderers(Testbed& bed) {
    return std::make_unique<Wanderers>(bed);
}

}  // namespace distkv::workloads
