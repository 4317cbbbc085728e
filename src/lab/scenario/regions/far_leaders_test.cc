// Three nodes share the branches in a region far from the home. When a branch gets a new leader,
// the home must learn of it and send its stream there.

#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

constexpr Duration kChange = 25s;
constexpr Duration kLook = 5ms;

class FarRegion : public ThreeNodes {
public:
    explicit FarRegion(std::uint64_t seed)
        : ThreeNodes(seed, kChange + 8s, {"us-east", "asia-pac", "asia-pac", "asia-pac"}, true) {
        at(kChange, [this](ThreeNodes&) { begin(); });
        for (Duration later = kLook; later < 7s; later += kLook) {
            at(kChange + later, [this, later](ThreeNodes&) { look(later); });
        }
    }

    // Returns the longest time from a change of a branch's leader until it heard from the home.
    [[nodiscard]] Duration longest() const { return waiting_.empty() ? longest_ : 7s; }
    [[nodiscard]] std::size_t changes() const { return changes_; }

    // Returns the leader of each branch in the far region.
    std::map<GroupId, std::uint64_t> leaders() {
        std::map<GroupId, std::uint64_t> leaders;
        for (const std::uint64_t node : {2, 3, 4}) {
            const node::Running* const there = running(node);
            for (const GroupId group : there ? there->host.groups() : std::vector<GroupId>()) {
                const auto* const machine = there->store.find(group);
                if (machine != nullptr && !machine->now().state.is_home() &&
                    there->host.find(group)->is_leader()) {
                    leaders[group] = node;
                }
            }
        }
        return leaders;
    }

private:
    void begin() { before_ = leaders(); }
    void look(Duration now) {
        for (const auto& [group, node] : leaders()) {
            if (std::exchange(before_[group], node) != node) {
                waiting_[group] = now;
                ++changes_;
            }
            if (waiting_.contains(group) &&
                running(node)->partitions.replicas.freshness_of(group)) {
                longest_ = std::max(longest_, now - waiting_[group]);
                waiting_.erase(group);
            }
        }
    }

    std::map<GroupId, std::uint64_t> before_;
    std::map<GroupId, Duration> waiting_;  // Since when.
    std::size_t changes_ = 0;
    Duration longest_{0};
};

// Stops a node that leads branches. Returns the sum of the longest waits over a few seeds.
Duration waited() {
    Duration sum{0};
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        FarRegion planet(seed);
        planet.at(kChange + 1ms, [&](ThreeNodes& its) {
            its.planet().node({planet.leaders().begin()->second}).stop();
        });
        planet.run();
        EXPECT_GT(planet.changes(), 0U) << "seed " << seed;
        EXPECT_LE(planet.longest() / 1ms, 1000) << "seed " << seed;
        sum += planet.longest();
    }
    return sum;
}

TEST(FarLeaders, HearFromTheHomeSoon) {
    EXPECT_LE(waited() / 1ms, 3000);
}

#if DISTKV_MUTANTS
TEST(FarLeadersMutants, AHomeThatDoesNotHeedWhoLeadsIsSlower) {
    const Duration heeded = waited();
    const base::PlantedBug bug("replication_asks_who_led_before");
    EXPECT_GT(waited(), heeded);
}
#endif

}  // namespace
}  // namespace distkv::scenario::test
