// Runs the conformance suite on RocksDB. Crashes are real: the writing process is killed at a
// seeded operation, or in the middle of a seeded file write. Another process then checks what is
// left. A seed fixes the operations and the place of the crash, but not the schedule of RocksDB's
// threads.
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <new>

#include <gtest/gtest.h>

#include "base/seeds_test.h"
#include "os/child.h"
#include "rocks_engine/rocks_stores_test.h"
#include "storage/versions_model_test.h"

namespace distkv::rocks_engine {
namespace {

using storage::conformance::Ledger;
using storage::conformance::run_seeds;

template <class AnyLedger>
AnyLedger run(AnyLedger ledger, std::size_t steps, int lives, const TemporaryDirectory& root = {}) {
    RocksStores stores(root.path(), ledger.seed);
    on_one_node([&](World& world) -> Task<void> {
        for (int i = 0; i < lives && ledger.problems.empty(); ++i) {
            co_await live(world, stores, ledger, steps);
        }
    });
    return ledger;
}

TEST(RocksConformance, RandomOperationsMatchTheModel) {
    auto done = run_seeds(0, base::seeds_here(40), [](std::uint64_t seed) {
        return run(Ledger{.seed = seed}, 300, 2, TemporaryDirectory(seed == 1));
    });
    for (const char* what : {"applied", "got", "get would block", "cursor would block", "compared",
                             "walks", "flushed", "compacted", "batches lost"}) {
        EXPECT_GT(done[what], 3U) << what;
    }
}

// Adjacent values exceed the cache. This once made every second seed hang.
TEST(RocksConformance, TheLargestValues) {
    run_seeds(0, base::seeds_here(12), [](std::uint64_t seed) {
        return run(Ledger{.seed = seed, .large_values_every = 10}, 60, 2);
    });
}

// Tests the versioned store on RocksDB. It is sometimes reopened without a flush, and so falls back
// to what RocksDB had flushed by itself.
TEST(VersionsOnRocks, MatchTheModel) {
    auto done = run_seeds(0, base::seeds_here(60), [](std::uint64_t seed) {
        namespace versions = storage::versions;
        return run(versions::Ledger{.seed = seed, .plan = versions::make_plan(seed, 400)}, 1200, 1);
    });
    for (const char* what :
         {"applied", "arrivals lost", "would block", "pasts checked", "scans", "sums checked"}) {
        EXPECT_GT(done[what], 5U) << what;
    }
}

// ---- crashes

// The writer's reports to the judge, in shared memory.
struct Told {
    static constexpr std::size_t kBatchesMax = 1 << 16;
    std::atomic<std::uint64_t> applied = 0;
    std::atomic<std::uint64_t> floor = 0;
    std::atomic<std::uint32_t> lives[kBatchesMax] = {};
};

// Runs in a child process, and does not return.
void write_until_killed(std::uint64_t seed, const std::string& root, Told& told) {
    base::Rng rng = base::Rng(seed).fork("crash");
    const bool in_a_write = rng.chance(600'000);
    const std::size_t steps = in_a_write ? 100'000 : 1 + rng.below(150);
    std::atomic<std::int64_t> bytes_left =
        in_a_write ? rng.between(0, 60'000) : std::int64_t{1} << 40;
    // Kills this process when so many bytes have been appended to files.
    const auto env = env_with({.append = [&](rocksdb::FSWritableFile& file, rocksdb::Slice data) {
        const std::int64_t left = bytes_left.fetch_sub(static_cast<std::int64_t>(data.size()));
        if (left >= 0 && std::cmp_less(left, data.size())) {
            static_cast<void>(
                file.Append({data.data(), static_cast<std::size_t>(left)}, {}, nullptr));
            kill(getpid(), SIGKILL);
        }
        return true;
    }});
    RocksStores stores(root, seed, env.get());
    // A requested flush ends between two of our batches. RocksDB's own flush may end anywhere.
    Ledger ledger{.seed = seed, .undisturbed = in_a_write && rng.chance(700'000)};
    ledger.tell = [&told](const Ledger& now) {
        CHECK(now.lives.size() < Told::kBatchesMax);
        told.lives[now.lives.size() - 1] = static_cast<std::uint32_t>(now.lives.back());
        told.applied = now.lives.size();
        told.floor = now.floor;
    };
    ledger.after_last_step = [] { kill(getpid(), SIGKILL); };
    on_one_node([&](World& world) -> Task<void> {
        co_await storage::conformance::live(world, stores, ledger, steps);
    });
    std::printf("%s\n", ledger.problems.empty() ? "the writer was not killed"
                                                : ledger.problems.front().c_str());
    std::fflush(stdout);
    _exit(1);
}

// Runs in a child process, and does not return.
void judge(std::uint64_t seed, const TemporaryDirectory& root, const Told& told) {
    Ledger ledger{.seed = seed, .life = 1'000'000, .floor = told.floor};
    for (std::uint64_t i = 0; i < told.applied; ++i) {
        ledger.lives.push_back(told.lives[i]);
    }
    ledger = run(std::move(ledger), 20, 1, root);
    if (!ledger.problems.empty()) {
        std::printf("%s\n", ledger.problems.front().c_str());
        std::fflush(stdout);
    }
    _exit(ledger.problems.empty() ? 0 : 1);
}

template <class Work>
int in_a_child(Work work) {
    const pid_t child = fork();
    if (child == 0) {
        work();
        _exit(2);
    }
    int status = 0;
    waitpid(child, &status, 0);
    return status;
}

bool crash_once(std::uint64_t seed) {
    void* memory =
        mmap(nullptr, sizeof(Told), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    Told& told = *new (memory) Told;
    const TemporaryDirectory directory;
    const int killed = in_a_child([&] { write_until_killed(seed, directory.path(), told); });
    bool well = WIFSIGNALED(killed) && WTERMSIG(killed) == SIGKILL;
    if (well) {
        const int judged = in_a_child([&] { judge(seed, directory, told); });
        well = WIFEXITED(judged) && WEXITSTATUS(judged) == 0;
    }
    if (!well) {
        std::printf("seed %llu failed\n", static_cast<unsigned long long>(seed));
    }
    munmap(memory, sizeof(Told));
    return well;
}

constexpr const char* kRole = "DISTKV_ROCKS_CRASHES";

// RocksDB's threads do not survive a fork. So this test starts itself again, with the number of
// seeds in the environment. The fresh process forks before it has any threads. It must not inherit
// a shard, or it would run no test.
Result<std::string> run_crashes(std::uint64_t seeds, const std::string& bug) {
    return os::run_program(
        {.words = {"/usr/bin/env", "-u", "GTEST_OUTPUT", "-u", "GTEST_TOTAL_SHARDS", "-u",
                   "GTEST_SHARD_INDEX", std::string(kRole) + "=" + std::to_string(seeds),
                   "DISTKV_MUTANT=" + bug, std::filesystem::read_symlink("/proc/self/exe").string(),
                   "--gtest_filter=RocksConformance.CrashesGoBackToAFlushedPrefix"},
         .limit = 500s,
         .output_bytes_max = 100'000});
}

TEST(RocksConformance, CrashesGoBackToAFlushedPrefix) {
    const char* role = std::getenv(kRole);
    if (role == nullptr) {
        const auto ended = run_crashes(base::seeds_here(500), "");
        EXPECT_TRUE(ended.has_value()) << ended.error().detail;
        return;
    }
    for (int seed = 0; seed < std::atoi(role); ++seed) {
        ASSERT_TRUE(crash_once(static_cast<std::uint64_t>(seed)));
    }
}

#if DISTKV_MUTANTS

// A mark outside its batch shows only if RocksDB flushes between the two, which no seed controls.
// The same suite catches that bug on the memory engine.
TEST(RocksConformance, CatchesPlantedBugs) {
    for (const char* bug : {"engine_loses_range", "engine_filters_too_much"}) {
        EXPECT_FALSE(run_crashes(20, bug).has_value()) << bug;
    }
}

#endif

}  // namespace
}  // namespace distkv::rocks_engine
