// Clients that move from region to region and take their session along. They increment counters,
// and read them at every level and in the recent past. history/levels.h checks what they saw
// against the promise of each level.
//
// Where homes fail, others keep a tally that only they increment, and wait through failovers. A
// tally may go back only after its session has heard LOST.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "history/levels.h"
#include "workloads/support/resp_client.h"

namespace distkv::scenario {

class Travellers {
public:
    struct Options {
        std::vector<std::string> endpoints;  // In all regions.
        std::function<std::int64_t()> now;   // True time in nanoseconds, the same for all.
        std::function<bool()> is_quiet;      // Clients send nothing while this returns true.
        bool homes_fail = false;  // Then a failover may take back what eventual reads have shown.
    };
    explicit Travellers(Options options) : options_(std::move(options)) {}

    // Runs one traveller until the task is cancelled.
    world::Task<void> travel(world::World& world);

    // Keeps one tally until the task is cancelled, with writes at that level.
    world::Task<void> keep_tally(world::World& world, std::string write_level);

    // `is_lossy`: a failover has admitted that protected writes may be lost.
    [[nodiscard]] std::vector<std::string> judge_tallies(bool is_lossy) const;
    [[nodiscard]] std::size_t losses_told() const { return losses_told_; }

    [[nodiscard]] std::size_t answers() const { return answers_; }
    [[nodiscard]] std::vector<std::string> judge() const { return history::judge_levels(visits_); }

private:
    struct Traveller {
        world::World& world;
        RespClient connection;
        std::uint64_t session = 0;
        std::string token = {};  // From the last answer.
    };

    world::Task<void> go_on_elsewhere(Traveller& traveller);
    world::Task<void> count(Traveller& traveller);
    world::Task<void> read(Traveller& traveller);
    world::Task<void> look_around(Traveller& traveller);
    struct Answer {
        wire::RespValue value;
        std::optional<std::int64_t> age;  // The maximal age that the answer claims.
    };
    // Returns nullopt for an error or a missing answer.
    world::Task<std::optional<Answer>> ask(Traveller& traveller, std::vector<std::string> words);

    Options options_;
    std::vector<history::Visit> visits_;
    std::uint64_t sessions_ = 0;
    std::size_t answers_ = 0;
    std::uint64_t tallies_ = 0;
    std::vector<std::string> untold_;
    std::size_t losses_told_ = 0;
    bool protected_was_told_ = false;
};

}  // namespace distkv::scenario
