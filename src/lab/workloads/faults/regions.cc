// An operator spreads the default keyspace over the regions, and then moves its home around. In the
// end every partition must have a branch in every region.
#include <iterator>

#include "workloads/workload.h"

namespace distkv::workloads {

using directory::Acknowledge;

namespace {

constexpr Duration kRegionsPoll = 200ms;
constexpr Duration kRegionsTimeout = 5s;

// Without disasters the keyspace is async, so no home fails over.
std::optional<directory::Command> next_setting(const directory::Keyspace& keyspace,
                                               bool disasters) {
    constexpr directory::Protection kAsync{.acknowledge = Acknowledge::kAsync};
    if (!disasters && keyspace.protection != kAsync) {
        return directory::set_policy(kDefaultKeyspace, keyspace, &directory::Policy::protection,
                                     kAsync);
    }
    if (!keyspace.regions.empty() && keyspace.level != model::Level::kSession) {
        return directory::set_policy(kDefaultKeyspace, keyspace, &directory::Policy::level,
                                     model::Level::kSession);
    }
    return std::nullopt;
}

class Regions final : public Workload {
public:
    using Workload::Workload;

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("regions", spread(running));
    }

    void check_settled(const node::Running& leader) override {
        const directory::State& state = leader.directory.state();
        if ((run_.disasters && !bed_.dead().empty()) || state.find(kDefaultKeyspace)->is_global()) {
            return;
        }
        const std::size_t homes = state.branches_in(kDefaultKeyspace).size();
        for (const std::string_view name : run_.regions) {
            const auto region = state.region_named(name);
            if (!region || state.branches_in(kDefaultKeyspace, *region).size() != homes) {
                bed_.miss(fmt::format("not all partitions have a branch in {}", name));
            }
        }
    }

private:
    // Names some regions of the keyspace, and later all, unless it has spread there by itself. It
    // waits until those regions have a node.
    Task<void> spread(node::Running& running) {
        base::Rng rng = bed_.rng.fork("regions");
        const Duration begins = run_.disasters ? 0ns : up_to(rng, run_.length / 10);
        const Duration grows = run_.disasters ? 0ns : begins + up_to(rng, run_.length / 5);
        const std::size_t at_first = 2 + rng.below(run_.regions.size() - 1);
        Duration moves = grows + up_to(rng, run_.length / 3);
        const bool may_move =
            !run_.disasters || (run_.random_disasters && running.world.node() == NodeId{2});
        for (;; co_await running.world.sleep_for(kRegionsPoll)) {
            const directory::State& state = running.directory.state();
            const directory::Keyspace* keyspace = state.find(kDefaultKeyspace);
            if (keyspace == nullptr || keyspace->is_global()) {
                continue;
            }
            if (auto setting = next_setting(*keyspace, run_.disasters)) {
                co_await submit(running, *std::move(setting), kRegionsTimeout);
                continue;
            }
            if (bed_.now() < begins) {
                continue;
            }
            const std::size_t wanted = bed_.now() > grows ? run_.regions.size() : at_first;
            directory::SetRegions set{.keyspace = kDefaultKeyspace,
                                      .expected_version = keyspace->policy_version};
            if (keyspace->regions.size() < wanted) {
                for (std::size_t i = 0; i < wanted; ++i) {
                    if (const auto region = state.region_named(run_.regions[i])) {
                        set.regions.push_back(*region);
                    }
                }
                if (set.regions.size() == wanted) {
                    co_await submit(running, std::move(set), kRegionsTimeout);
                }
            } else if (may_move && bed_.now() > moves && bed_.now() < run_.length * 3 / 5) {
                // The home moves from region to region, as often as time allows.
                moves = bed_.now() + 1s + up_to(rng, run_.length / 5 - 1s);
                set.regions = keyspace->regions;
                if (!run_.disasters && run_.seed % 3 == 0 && rng.below(3) == 0) {
                    set.regions.pop_back();  // A far region leaves, and is added again above.
                } else {
                    std::ranges::rotate(set.regions, std::next(set.regions.begin()));
                }
                co_await submit(running, std::move(set), kRegionsTimeout);
            }
        }
    }
};

}  // namespace

std::unique_ptr<Workload> make_regions(Testbed& bed) {
    return std::make_unique<Regions>(bed);
}

}  // namespace distkv::workloads
