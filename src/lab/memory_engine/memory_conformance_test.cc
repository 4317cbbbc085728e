// Runs the conformance suite on the memory engine, on a simulated machine that crashes.
#include <gtest/gtest.h>

#include "base/seeds_test.h"
#include "memory_engine/memory_engine.h"
#include "sim/planet.h"
#include "storage/engine_conformance_test.h"
#include "storage/versions_model_test.h"
#include "write_buffer/buffered_engine.h"

namespace distkv::memory_engine {
namespace {

using storage::conformance::Ledger;
using storage::conformance::run_seeds;

class MemoryStores : public storage::conformance::Stores {
public:
    MemoryStores(std::uint64_t seed, bool late) {
        base::Rng rng = base::Rng(seed).fork("options");
        options_.would_block_ppm = rng.chance(500'000) ? 200'000 : 0;
        options_.stall_ppm = rng.chance(500'000) ? 50'000 : 0;
        options_.journal_bytes_min = std::size_t{1} << rng.between(8, 16);
        if (late) {
            const std::size_t bytes = std::size_t{1} << rng.between(8, 16);
            late_ = {.write_bytes = bytes, .bytes_max = 4 * bytes};
        }
    }

    Task<Result<std::unique_ptr<Engine>>> open(World& world, std::string name) override {
        MemoryEngineOptions options = options_;
        options.directory = std::move(name);
        auto engine = CO_TRY(co_await MemoryEngine::open(world, std::move(options)));
        if (late_) {
            co_return write_buffer::add_write_buffer(world, std::move(engine), *late_);
        }
        co_return std::move(engine);
    }

private:
    MemoryEngineOptions options_;
    std::optional<write_buffer::BufferOptions> late_;
};

// Crashes the one node soon after each of its starts, half of the time in the middle of a write.
class Crasher {
public:
    Crasher(sim::Planet& planet, std::uint64_t seed, int crashes)
        : planet_(planet), rng_(base::Rng(seed).fork("crashes")), left_(crashes) {}

    void next() {
        if (left_-- <= 0) {
            return;
        }
        const auto delay = Duration(static_cast<std::int64_t>(rng_.below(8'000'000)));
        const bool in_a_write = rng_.chance(500'000);
        planet_.stage().events.schedule_in(delay, [this, in_a_write] {
            if (in_a_write) {
                node().disk().on_next_write([this] { strike_in(1us); });
            } else {
                strike_in(0us);
            }
        });
    }

private:
    [[nodiscard]] sim::Node& node() { return planet_.node({1}); }

    void strike_in(Duration delay) {
        planet_.stage().events.schedule_in(delay, [this] {
            node().crash();
            node().start();
            next();
        });
    }

    sim::Planet& planet_;
    base::Rng rng_;
    int left_;
};

struct Troubles {
    int crashes = 0;
    bool disk_fails = false;  // Writes and syncs fail now and then.
    std::size_t steps = 300;
    bool late = false;  // Puts the late-writing engine in front.
};

// Runs each life until it crashes. The life after the last crash runs for a while.
template <class AnyLedger>
AnyLedger run(AnyLedger ledger, const Troubles& troubles) {
    const std::uint64_t seed = ledger.seed;
    MemoryStores stores(seed, troubles.late);
    sim::Weather weather = sim::Weather::calm();
    if (troubles.disk_fails) {
        weather.disk_write_error_ppm = 100'000;
        weather.on[static_cast<std::size_t>(sim::Fault::kDiskWriteError)] = true;
    }
    // Small sectors, so that a write is often torn between two batches.
    weather.sector_bytes = std::size_t{1} << base::Rng(seed).fork("sectors").between(5, 9);
    int lives_left = troubles.crashes;
    sim::Planet planet({.seed = seed,
                        .sites = {{"here", {0, 0}}},
                        .length = 1000s,
                        .weather = weather,
                        .reactors_per_node = 1},
                       [&](World& world) -> Task<void> {
                           const std::size_t steps =
                               lives_left-- > 0 ? std::size_t{1} << 30 : troubles.steps;
                           co_await live(world, stores, ledger, steps);
                           co_await world.sleep_for(1h);
                       });
    Crasher crasher(planet, seed, troubles.crashes);
    crasher.next();
    planet.run([&] { return !ledger.problems.empty(); });
    return ledger;
}

TEST(MemoryEngineConformance, RandomOperationsMatchTheModel) {
    auto done = run_seeds(0, base::seeds_here(100), [](std::uint64_t seed) {
        return run(Ledger{.seed = seed}, {.steps = 600});
    });
    for (const char* what :
         {"applied", "stalled", "got", "get would block", "cursor would block", "compared", "walks",
          "flushed", "compacted", "batches lost", "nothing lost"}) {
        EXPECT_GT(done[what], base::seeds_here(20)) << what;
    }
}

TEST(MemoryEngineConformance, CrashesGoBackToAFlushedPrefix) {
    auto done = run_seeds(1000, base::seeds_here(500), [](std::uint64_t seed) {
        Ledger ledger = run(Ledger{.seed = seed}, {.crashes = 3, .steps = 100});
        EXPECT_GE(ledger.done["opened"], 3U);
        return ledger;
    });
    EXPECT_GT(done["batches lost"], base::seeds_here(300));
    EXPECT_GT(done["nothing lost"], base::seeds_here(100));
}

// Writes and syncs fail now and then, and the power fails too.
TEST(MemoryEngineConformance, ADiskThatFailsCostsNothingAcknowledged) {
    auto done = run_seeds(2000, base::seeds_here(200), [](std::uint64_t seed) {
        return run(Ledger{.seed = seed, .faults = true},
                   {.crashes = 3, .disk_fails = true, .steps = 100});
    });
    EXPECT_GT(done["flush failed"], base::seeds_here(200));
    EXPECT_GT(done["flushed"], base::seeds_here(200));
}

TEST(MemoryEngineConformance, TheLargestValues) {
    const Ledger ledger =
        run(Ledger{.seed = 7, .large_values_every = 10}, {.crashes = 1, .steps = 60});
    ASSERT_TRUE(ledger.problems.empty()) << ledger.problems.front();
}

TEST(BufferedEngineConformance, MatchesTheModelThroughCrashesAndAFailingDisk) {
    auto done = run_seeds(3000, base::seeds_here(400), [](std::uint64_t seed) {
        const bool fails = seed % 3 == 0;
        return run(Ledger{.seed = seed, .faults = fails},
                   {.crashes = static_cast<int>(seed % 4), .disk_fails = fails, .late = true});
    });
    for (const char* what :
         {"stalled", "get would block", "first would block", "cursor would block", "walks",
          "flushed", "flush failed", "compacted", "batches lost", "nothing lost"}) {
        EXPECT_GT(done[what], base::seeds_here(50)) << what;
    }
}

// ---- the versioned store on this engine

storage::versions::Ledger versions(std::uint64_t seed, bool late = false) {
    storage::versions::Ledger ledger{.seed = seed, .plan = storage::versions::make_plan(seed, 150)};
    return run(std::move(ledger), {.crashes = seed % 3 == 0 ? 0 : 2, .steps = 250, .late = late});
}

TEST(VersionsInMemory, MatchTheModelAndSurviveCrashes) {
    auto done = run_seeds(0, base::seeds_here(500),
                          [](std::uint64_t seed) { return versions(seed, seed % 2 == 1); });
    for (const char* what :
         {"applied", "arrivals lost", "would block", "flushed", "keys checked", "pool checked",
          "pasts checked", "scans", "histories checked", "sums checked"}) {
        EXPECT_GT(done[what], base::seeds_here(300)) << what;
    }
}

#if DISTKV_MUTANTS

// Returns whether the checker of any seed catches the bug.
bool is_caught(std::string_view bug, bool late = false) {
    const base::PlantedBug planted(bug);
    for (std::uint64_t seed = 1000; seed < 1500; ++seed) {
        if (!run(Ledger{.seed = seed}, {.crashes = 3, .steps = 100, .late = late})
                 .problems.empty()) {
            return true;
        }
    }
    return false;
}

TEST(MemoryEngineConformance, CatchesPlantedBugs) {
    EXPECT_TRUE(is_caught("engine_skips_sync"));
    EXPECT_TRUE(is_caught("engine_loses_range"));
}

TEST(BufferedEngineConformance, CatchesPlantedBugs) {
    EXPECT_TRUE(is_caught("engine_flush_forgets_the_buffer", true));
    EXPECT_TRUE(is_caught("engine_drops_a_refused_buffer", true));
    EXPECT_TRUE(is_caught("engine_reads_past_the_buffer", true));
}

TEST(VersionsInMemory, CatchAPlantedBug) {
    const base::PlantedBug planted("crdt_last_arrival_wins");
    std::uint64_t seed = 0;
    while (seed < 500 && versions(seed).problems.empty()) {
        ++seed;
    }
    EXPECT_LT(seed, 500U);
    std::printf("caught by seed %llu\n", static_cast<unsigned long long>(seed));
}

#endif

}  // namespace
}  // namespace distkv::memory_engine
