// The conformance suite that every engine must pass. It compares random operations with a model,
// which is a sorted map.
//
// A run is a series of lives. Each life opens the store and finds the mark (a batch's index). The
// store must hold exactly the batches up to that mark. The life then runs random operations until
// it ends or is killed. Each reopening counts as a new life.
//
// A batch is a function of (seed, index, life). So a judge in another process can compute it, and a
// lost batch is never applied again unchanged.
#pragma once

#include <gtest/gtest.h>

#include "base/rng.h"
#include "storage/engine.h"
#include "world/world.h"

namespace distkv::storage::conformance {

// Opens the stores of one engine implementation.
class Stores {
public:
    Stores() = default;
    virtual ~Stores() = default;
    Stores(const Stores&) = delete;
    Stores& operator=(const Stores&) = delete;

    // Opens the store with that name, or creates it.
    virtual Task<Result<std::unique_ptr<Engine>>> open(World& world, std::string name) = 0;
};

using Entries = std::map<Bytes, Bytes>;
using Counts = std::map<std::string, std::uint64_t>;

// The mark's key lies amid the others, so that range deletes hit it too.
inline const Bytes kMark = "m";

Bytes random_key(base::Rng& rng);
Range random_range_of_key(base::Rng& rng);  // Within the rows of one key or element.

void apply_to(Entries& entries, const Batch& batch);

// The expected state of one store. It outlives crashes.
struct Ledger {
    std::uint64_t seed = 0;
    std::size_t large_values_every = 0;  // One batch in so many has a value of 16 MiB; 0: none.
    bool faults = false;                 // The disk may fail, and so may a flush.
    bool undisturbed = false;            // Only the engine itself flushes.

    std::uint64_t life = 0;            // Counts how often the store was opened.
    std::vector<std::uint64_t> lives;  // In which life batch i + 1 was made.
    std::uint64_t floor = 0;           // Up to here batches were acknowledged as durable.
    std::vector<std::string> problems;
    Counts done;  // How often each operation happened.

    // Reports to a judge in another process. Called before each batch, and when the floor rises.
    std::function<void(const Ledger&)> tell = [](const Ledger&) {};
    // Called after the last step of a life, while the engine is still open.
    std::function<void()> after_last_step = [] {};

    // Returns batch `index`, counted from 1, without its mark.
    [[nodiscard]] Batch batch(std::uint64_t index) const;
    [[nodiscard]] Entries entries_after(std::uint64_t index) const;
    void problem(std::string what);
};

// Runs one life of `steps` operations.
Task<void> live(World& world, Stores& stores, Ledger& ledger, std::size_t steps);

// Calls `run`, which returns a ledger, with each seed until one has a problem. Returns how often
// each operation happened in all of them.
Counts run_seeds(std::uint64_t first, std::uint64_t seeds, const auto& run) {
    Counts sum;
    for (std::uint64_t seed = first; seed < first + seeds && !testing::Test::HasFailure(); ++seed) {
        const auto ledger = run(seed);
        EXPECT_TRUE(ledger.problems.empty()) << ledger.problems.front();
        for (const auto& [what, times] : ledger.done) {
            sum[what] += times;
        }
    }
    return sum;
}

}  // namespace distkv::storage::conformance
