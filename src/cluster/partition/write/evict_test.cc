// A partition with a memory limit, at its leader.
#include "partition/leader_test.h"

namespace distkv::partition {
namespace {

using namespace test;
using model::Eviction;

constexpr std::uint64_t kKeyBytes = 100;  // With its value.
constexpr std::uint64_t kFit = 1000;

const KeyCounts& counts_of(const Leader& leader) {
    return leader.store.find(kGroup)->now().counts;
}

Task<void> set_limit(Leader& leader, model::MemoryLimit limit) {
    GroupState state = leader.store.find(kGroup)->now().state;
    state.limit = limit;
    EXPECT_TRUE(co_await leader.partitions.writes.configure(kGroup, state));
}

// Returns the error, or "".
Task<std::string> write(Leader& leader, std::string line) {
    const auto reply = co_await run(leader.partitions, request_of({op_of(line)}));
    co_return reply ? "" : reply.error().detail;
}

// Returns how many of the keys `prefix`0, `prefix`1 ... were refused.
Task<int> fill(Leader& leader, std::string prefix, int keys, std::string options = "") {
    int refused = 0;
    for (int i = 0; i < keys; ++i) {
        const std::string key = prefix + std::to_string(i);
        const std::string error = co_await write(
            leader, "SET " + key + " " + std::string(kKeyBytes - key.size(), 'v') + options);
        EXPECT_TRUE(error.empty() || error.starts_with("OOM command not allowed")) << error;
        refused += error.empty() ? 0 : 1;
    }
    co_return refused;
}

// Reads those keys. Returns how many are there.
Task<int> found(Leader& leader, std::string prefix, int keys) {
    int there = 0;
    for (int i = 0; i < keys; ++i) {
        const Reply reply = co_await serve_op(leader, {prefix + std::to_string(i), Get{}});
        there += first_answer<MaybeBytes>(reply) ? 1 : 0;
    }
    co_return there;
}

void on_a_cache(Eviction by, const std::function<Task<void>(Leader&)>& story,
                memory_engine::MemoryEngineOptions engine = {}) {
    const auto with_limit = [&](Leader& leader) -> Task<void> {
        co_await set_limit(leader, {kFit * kKeyBytes, by});
        world::Scope scope(leader.world.scheduler());
        scope.spawn("reap", leader.partitions.upkeep.reap());
        scope.spawn("trim", leader.partitions.upkeep.trim());
        co_await story(leader);
    };
    on_a_leader(with_limit, engine);
}

// Writes keys without expiry first. Other keys lose their expiry after they were sampled. Returns
// how many keys of both kinds are evicted.
int lost_without_expiry(Eviction by) {
    int lost = -1;
    on_a_cache(by, [&](Leader& leader) -> Task<void> {
        EXPECT_EQ(co_await fill(leader, "firm", 500), 0);
        EXPECT_EQ(co_await fill(leader, "freed", 510, " EX 9000"), 0);
        const int freed = co_await found(leader, "freed", 510);
        for (int i = 0; i < 510; ++i) {
            EXPECT_EQ(co_await write(leader, "PERSIST freed" + std::to_string(i)), "");
        }
        EXPECT_EQ(co_await fill(leader, "brief", 300, " EX 9000"), 0);
        static_cast<void>(co_await fill(leader, "late", 100));
        lost = 500 - co_await found(leader, "firm", 500);
        lost += freed - co_await found(leader, "freed", 510);
    });
    return lost;
}

TEST(Eviction, WithoutAPolicyNoKeyIsLost) {
    on_a_cache(Eviction::kNone, [](Leader& leader) -> Task<void> {
        EXPECT_EQ(co_await fill(leader, "k", 1100, " EX 9000"), 99);
        co_await leader.world.sleep_for(10s);
        EXPECT_EQ(co_await found(leader, "k", 1100), 1001);
        EXPECT_EQ(co_await write(leader, "EXPIRE k0 8000"), "");
        EXPECT_EQ(co_await write(leader, "DEL k0"), "");
        EXPECT_EQ(co_await fill(leader, "more", 2), 1);
        EXPECT_EQ(counts_of(leader).evicted, 0);
    });
}

TEST(Eviction, WithoutALimitAPolicyDoesNothing) {
    on_a_cache(Eviction::kAllkeysLru, [](Leader& leader) -> Task<void> {
        co_await set_limit(leader, {0, Eviction::kAllkeysLru});
        EXPECT_EQ(co_await fill(leader, "k", 1100), 0);
        co_await leader.world.sleep_for(10s);
        EXPECT_EQ(co_await found(leader, "k", 1100), 1100);
    });
}

TEST(Eviction, VolatilePoliciesSpareKeysWithoutExpiry) {
    for (const Eviction by : {Eviction::kVolatileLru, Eviction::kVolatileLfu,
                              Eviction::kVolatileRandom, Eviction::kVolatileTtl}) {
        EXPECT_EQ(lost_without_expiry(by), 0) << name_of(by);
    }
}

TEST(Eviction, AChangeToAVolatilePolicySparesWhatWasSampled) {
    on_a_cache(Eviction::kAllkeysLru, [](Leader& leader) -> Task<void> {
        EXPECT_EQ(co_await fill(leader, "firm", 1010), 0);
        co_await set_limit(leader, {kFit * kKeyBytes, Eviction::kVolatileLru});
        const int before = co_await found(leader, "firm", 1010);
        EXPECT_EQ(co_await fill(leader, "brief", 100, " EX 9000"), 0);
        EXPECT_GT(co_await fill(leader, "late", 100), 50);
        EXPECT_EQ(co_await found(leader, "firm", 1010), before);
    });
}

TEST(Eviction, LruKeepsWhatIsRead) {
    on_a_cache(Eviction::kAllkeysLru, [](Leader& leader) -> Task<void> {
        EXPECT_EQ(co_await fill(leader, "hot", 200), 0);
        for (int round = 0; round < 10; ++round) {
            EXPECT_EQ(co_await fill(leader, std::to_string(round) + "-", 300), 0);
            EXPECT_EQ(co_await found(leader, "hot", 200), 200) << round;
        }
        EXPECT_EQ(co_await found(leader, "9-", 300), 300);
        EXPECT_EQ(counts_of(leader).keys + counts_of(leader).evicted, 3200);
    });
}

TEST(Eviction, LfuKeepsWhatWasReadOftenThroughAFlood) {
    on_a_cache(Eviction::kAllkeysLfu, [](Leader& leader) -> Task<void> {
        EXPECT_EQ(co_await fill(leader, "hot", 200), 0);
        for (int round = 0; round < 20; ++round) {
            EXPECT_EQ(co_await found(leader, "hot", 200), 200);
        }
        EXPECT_EQ(co_await fill(leader, "flood", 3000), 0);
        EXPECT_EQ(co_await found(leader, "hot", 200), 200);
    });
}

TEST(Eviction, TtlTakesWhatEndsSoonest) {
    on_a_cache(Eviction::kVolatileTtl, [](Leader& leader) -> Task<void> {
        EXPECT_EQ(co_await fill(leader, "long", 300, " EX 9000"), 0);
        EXPECT_EQ(co_await fill(leader, "short", 2000, " EX 900"), 0);
        EXPECT_EQ(co_await found(leader, "long", 300), 300);
    });
}

TEST(Eviction, ManyWritersDoNotOutrunItEvenIfKeysAreOnTheDisk) {
    const auto story = [](Leader& leader) -> Task<void> {
        co_await set_limit(leader, {30 * kKeyBytes, Eviction::kAllkeysRandom});
        const auto writer = [&](int number) -> Task<void> {
            for (int i = 0; i < 10; ++i) {
                EXPECT_EQ(co_await fill(leader, std::to_string((number * 10) + i) + "-", 1), 0);
                EXPECT_LE(counts_of(leader).size(), 31 * kKeyBytes);
            }
        };
        world::Scope all(leader.world.scheduler());
        for (int number = 0; number < 50; ++number) {
            all.spawn("writer", writer(number));
        }
        co_await all.join();
        EXPECT_EQ(counts_of(leader).keys + counts_of(leader).evicted, 500);
    };
    on_a_cache(Eviction::kAllkeysRandom, story, {.would_block_ppm = 100'000});
}

TEST(Eviction, WritesGoOnWhileAPartitionShrinks) {
    on_a_leader([](Leader& leader) -> Task<void> {
        EXPECT_EQ(co_await fill(leader, "old", 1000), 0);
        co_await set_limit(leader, {100 * kKeyBytes, Eviction::kAllkeysLru});
        EXPECT_EQ(co_await fill(leader, "new", 10), 0);
        EXPECT_GT(counts_of(leader).keys, 800);
        EXPECT_EQ(co_await fill(leader, "more", 1000), 0);
        EXPECT_LE(counts_of(leader).keys, 101);
    });
}

TEST(Eviction, ALoweredLimitTakesCollectionsTooWhileNobodyWrites) {
    on_a_cache(Eviction::kAllkeysLru, [](Leader& leader) -> Task<void> {
        for (int i = 0; i < 900; ++i) {
            const std::string field = " f" + std::to_string(i) + " " + std::string(90, 'v');
            EXPECT_EQ(co_await write(leader, "HSET h" + std::to_string(i / 300) + field), "");
        }
        co_await set_limit(leader, {400 * kKeyBytes, Eviction::kAllkeysLru});
        co_await leader.world.sleep_for(10s);
        EXPECT_EQ(counts_of(leader), (KeyCounts{.keys = 1, .bytes = 2 + (300 * 94), .evicted = 2}));
    });
}

#if DISTKV_MUTANTS
TEST(EvictionMutants, AKeyGoesThatHasLostItsExpiry) {
    const base::PlantedBug bug("partition_evicts_as_sampled");
    EXPECT_GT(lost_without_expiry(Eviction::kVolatileLru), 0);
}
#endif

TEST(Eviction, ObjectFreqTellsTheCountAndDoesNotRaiseIt) {
    on_a_cache(Eviction::kAllkeysLfu, [](Leader& leader) -> Task<void> {
        EXPECT_EQ(co_await fill(leader, "key", 2), 0);
        EXPECT_EQ(co_await found(leader, "key", 1), 1);
        for (const auto& [key, count] :
             {std::pair("key0", ":2\r\n"), {"key1", ":1\r\n"}, {"key1", ":1\r\n"}}) {
            const model::Op op{key, model::Call{.words = {"OBJECT", "FREQ", key}}};
            EXPECT_EQ(first_answer<MaybeBytes>(co_await serve_op(leader, op)), count);
        }
    });
}

}  // namespace
}  // namespace distkv::partition
