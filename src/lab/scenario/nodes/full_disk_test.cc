// Tests that a node without a free block does not keep the lead of a partition. Its copy of the
// directory stands still, but it can win elections: a real log has room in the file that it writes.
#include "directory/branch.h"
#include "scenario/regions/globe_test.h"

namespace distkv::scenario::test {
namespace {

// Takes no batch while `stalls` is set, as RocksDB after a flush that found no room.
class StallingEngine : public storage::Engine {
public:
    using Snapshot = storage::Snapshot;
    using Range = storage::Range;

    StallingEngine(std::unique_ptr<Engine> below, const bool& stalls)
        : below_(std::move(below)), stalls_(stalls) {}

    Result<storage::Sequence> apply(const storage::Batch& batch) override {
        return stalls_ ? fail(Errc::kRetry, "writes are stalled") : below_->apply(batch);
    }

    Result<storage::Lookup> get(ByteView key, const Snapshot* at) override {
        return below_->get(key, at);
    }
    Result<storage::First> first(ByteView from, ByteView until) override {
        return below_->first(from, until);
    }
    Result<std::unique_ptr<storage::Cursor>> cursor(Range range, const Snapshot* at) override {
        return below_->cursor(std::move(range), at);
    }
    std::unique_ptr<Snapshot> snapshot() override { return below_->snapshot(); }
    Task<Result<void>> prefetch(std::vector<Bytes> keys, const Snapshot* at) override {
        return below_->prefetch(std::move(keys), at);
    }
    Task<Result<void>> prefetch_ranges(std::vector<Range> ranges, std::size_t bytes_max,
                                       const Snapshot* at) override {
        return below_->prefetch_ranges(std::move(ranges), bytes_max, at);
    }
    Task<Result<void>> flush() override { return below_->flush(); }
    [[nodiscard]] storage::Sequence durable() const override { return below_->durable(); }
    Task<Result<void>> compact(Range range) override { return below_->compact(std::move(range)); }
    [[nodiscard]] storage::EngineStats stats() const override { return below_->stats(); }
    Task<Result<std::uint64_t>> disk_bytes(Range range) override {
        return below_->disk_bytes(std::move(range));
    }

private:
    std::unique_ptr<Engine> below_;
    const bool& stalls_;
};

Task<Result<std::unique_ptr<storage::Engine>>> open_stalling(
    Task<Result<std::unique_ptr<storage::Engine>>> opening, const bool& stalls) {
    auto below = CO_TRY(co_await std::move(opening));
    co_return std::make_unique<StallingEngine>(std::move(below), stalls);
}

// Three nodes in one region. The story is told beside the node whose disk fills up.
class FullThird : public ThreeNodes {
public:
    static constexpr std::uint64_t kFull = 3;

    FullThird() : ThreeNodes(1, 120s, Regions(3, three_continents().front()), true) {
        keep_defaults();
    }
    void tell(const std::function<Task<void>(Globetrotter&)>& story) {
        act(13s, kFull, [&](node::Running& running) -> Task<void> {
            Globetrotter here{running};
            co_await here.settle();
            co_await story(here);
        });
        play();
    }
    void fill() { spawn(kFull, stay_full(*running(kFull))); }

    // A leader that is removed from its group does this too, and knows nothing of disks.
    Task<void> hand_to_full(GroupId group) {
        const multiraft::GroupView& there = *running(kFull)->host.find(group);
        for (std::uint64_t node = 1; node < kFull; ++node) {
            if (multiraft::Host& host = running(node)->host; host.find(group)->is_leader()) {
                spawn(node, transfer(host, group, there.replica));
            }
        }
        for (int i = 0; i < 1000 && !there.is_leader(); ++i) {
            co_await running(kFull)->world.sleep_for(100us);
        }
        EXPECT_TRUE(there.is_leader());
    }

private:
    static Task<void> transfer(multiraft::Host& host, GroupId group, raft::ReplicaId to) {
        EXPECT_TRUE(co_await host.transfer(group, to));
    }

    // A simulated disk that is full refuses votes too. So this sets the condition instead, anew
    // after each look of the node at its disk.
    static Task<void> stay_full(node::Running& running) {
        running.room.set_reserve(std::uint64_t{4} << 40U);
        while (!running.room.is_short()) {
            co_await running.world.sleep_for(100us);
        }
        for (;; co_await running.world.sleep_for(100us)) {
            running.probes.set_condition(control::Condition::kDiskFull, true);
        }
    }
};

TEST(FullDisk, ALeaderThatCannotReadTheDirectoryHandsOver) {
    FullThird planet;
    planet.tell([&](Globetrotter& here) -> Task<void> {
        // No client writes to it, so the full node's log stays good enough to be elected.
        EXPECT_EQ(co_await here.create(R"("name":"idle")"), "OK");
        co_await here.settle();
        planet.fill();
        co_await here.node.world.sleep_for(2s);
        planet.ask_at(0s, 1,
                      {.method = "POST",
                       .target = "/v1/keyspaces",
                       .body = R"({"name":"new"})",
                       .is_json = true});
        co_await here.node.world.sleep_for(3s);
        EXPECT_TRUE(planet.running(1)->directory.state().keyspace_named("new"));
        EXPECT_FALSE(here.state().keyspace_named("new"));

        for (const GroupId group : here.state().branches_in(*here.state().keyspace_named("idle"))) {
            co_await planet.hand_to_full(group);
        }
        EXPECT_FALSE(planet.verdict_at(1).healthy);
        co_await here.node.world.sleep_for(1s);
        EXPECT_EQ(planet.led_by(FullThird::kFull), 0U);
        EXPECT_EQ(co_await here.at(1, "SELECT idle,MSET a 1 b 2 c 3 d 4"), "OK");
    });
}

// The full node would not learn of it if the drains were taken back.
TEST(FullDisk, ALeaderHandsOverEvenToANodeThatDrains) {
    FullThird planet;
    planet.tell([&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.call("POST", "/v1/cluster/nodes/1/drain", ""), "OK");
        EXPECT_EQ(co_await here.call("POST", "/v1/cluster/nodes/2/drain", ""), "OK");
        co_await here.node.world.sleep_for(5s);
        EXPECT_EQ(planet.busiest(), FullThird::kFull);
        planet.fill();
        co_await here.node.world.sleep_for(2s);
        EXPECT_EQ(planet.led_by(FullThird::kFull), 0U);
        EXPECT_EQ(co_await here.at(1, "MSET a 1 b 2 c 3 d 4"), "OK");
    });
}

TEST(FullDisk, AReplicaThatCannotBeDestroyedDelaysNoHandOver) {
    bool stalls = false;
    FullThird planet;
    planet.configure = [&stalls](node::AssemblyOptions& options) {
        options.open_engine = [&stalls, open = options.open_engine](World& world) {
            return world.node().value == FullThird::kFull ? open_stalling(open(world), stalls)
                                                          : open(world);
        };
    };
    planet.tell([&](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.create(R"("name":"old")"), "OK");
        co_await here.settle();
        EXPECT_EQ(co_await here.at(1, "SELECT old,MSET a 1 b 2 c 3 d 4"), "OK");
        stalls = true;
        EXPECT_EQ(co_await here.call("DELETE", "/v1/keyspaces/old", ""), "OK");
        co_await here.node.world.sleep_for(3s);
        EXPECT_FALSE(here.node.store.being_removed().empty());
        EXPECT_GT(planet.led_by(FullThird::kFull), 0U);
        planet.fill();
        co_await here.node.world.sleep_for(2s);
        EXPECT_EQ(planet.led_by(FullThird::kFull), 0U);
        EXPECT_EQ(co_await here.at(1, "MSET a 1 b 2 c 3 d 4"), "OK");
    });
}

}  // namespace
}  // namespace distkv::scenario::test
