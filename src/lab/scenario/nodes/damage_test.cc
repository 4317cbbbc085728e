// What becomes of a partition when most of its replicas have the same damage. A snapshot that could
// not be checked can cause that (decision 14).
#include <gtest/gtest.h>

#include "admin/status/cluster_status.h"
#include "crdt/merge.h"
#include "partition/machine/sum.h"
#include "scenario/nodes/three_nodes_test.h"
#include "storage/version_key.h"

namespace distkv::scenario::test {
namespace {

constexpr GroupId kDamagedGroup{2};

// Plants a key that no entry of the log has written.
Task<void> plant_a_key(node::Running& running) {
    const partition::GroupState& state = running.store.find(kDamagedGroup)->now().state;
    const crdt::Cell cell{.dot = {{1}, {{1}, 1}}, .kind = crdt::Kind::kValue, .value = "rot"};
    storage::Batch batch;
    batch.put(storage::version_key({state.space(), state.slots.from, "rot"}, {}, cell.dot),
              crdt::encode_cell(cell));
    EXPECT_TRUE(running.store.engine().apply(batch));
    co_return;
}

struct AfterDamage {
    std::uint64_t sound = 0;
    std::uint64_t replaced = 0;
    std::uint64_t undecided = 0;
    std::size_t complaints = 0;  // In the log.
    std::string status;          // What all nodes say, one after the other.
    std::string metrics;
};

AfterDamage damage(const std::vector<std::uint64_t>& nodes) {
    AfterDamage after;
    ThreeNodes planet(1, 120s);
    planet.configure = [](node::AssemblyOptions& options) { options.audit_every = 5s; };
    planet.planet().stage().diary = [&after](std::string_view line) {
        after.complaints += line.contains("replica_differs") ? 1 : 0;
    };
    for (const std::uint64_t node : nodes) {
        planet.act(15s, node, plant_a_key);
    }
    for (std::uint64_t node = 1; node <= kServers; ++node) {
        planet.act(60s, node, [&after, node](node::Running& running) -> Task<void> {
            after.status +=
                admin::verdict_on(admin::gather_status(running.directory.state(), running.probes))
                    .text;
            const admin::HttpQuestion metrics{.method = "GET", .target = "/metrics"};
            after.metrics += (co_await ask_http(running.world, node, metrics, 1s)).body;
            after.replaced += running.auditor.counts().replaced;
            after.undecided += running.auditor.counts().undecided;
            const partition::Record record = running.store.find(kDamagedGroup)->now();
            const auto rows = running.store.engine().snapshot();
            const auto sum =
                co_await partition::sum_up(running.store, record.state, *rows, world::Share::kHalf);
            after.sound += std::cmp_equal(sum.value().keys, record.counts.keys) ? 1 : 0;
        });
    }
    planet.play();
    return after;
}

TEST(Damage, OneSoundReplicaMendsTheOtherTwo) {
    const AfterDamage after = damage({1, 2});
    EXPECT_EQ(after.sound, 3);
    EXPECT_EQ(after.replaced, 2);
    EXPECT_FALSE(after.status.contains("damaged")) << after.status;
    EXPECT_FALSE(after.metrics.contains("distkv_damaged_partitions 1"));
}

TEST(Damage, OfAllReplicasIsReportedAndNoneIsGivenUp) {
    const AfterDamage after = damage({1, 2, 3});
    EXPECT_EQ(after.sound, 0);
    EXPECT_EQ(after.replaced, 0);
    EXPECT_GT(after.undecided, 0);
    EXPECT_GE(after.complaints, 3);
    EXPECT_FALSE(after.status.contains("Healthy")) << after.status;
    EXPECT_TRUE(after.status.contains("A replica is damaged")) << after.status;
    EXPECT_TRUE(after.metrics.contains("distkv_damaged_partitions 1"));
}

}  // namespace
}  // namespace distkv::scenario::test
