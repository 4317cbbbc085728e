// A user's own scenario: keyspaces, loads and timed faults. The program reads it from a file.
#pragma once

#include "play/stage.h"

namespace distkv::play {

class Director;

// What some clients do. Each reads or raises a counter, pauses, and begins again.
struct Habits {
    std::vector<std::string> regions = {};  // Empty: all.
    std::uint64_t clients = 2;              // In each of them.
    std::uint64_t write_percent = 20;
    std::string level = "session";                    // Of reads.
    Duration age_max = {};                            // For the level bounded.
    Duration pause = std::chrono::milliseconds(200);  // On average.
};

struct OwnScenario {
    struct Load {
        Habits habits;
        std::optional<Duration> wait_max;  // A client may go this long without an answer.
    };
    struct Keyspace {
        std::string name;
        std::vector<std::string> settings;  // "acknowledge=async"
        std::vector<Load> loads = {};
    };
    Duration length{};
    bool shapes_planet = false;  // The file gives round trips, or the number of nodes.
    std::vector<Keyspace> keyspaces;
    std::multimap<Duration, Fault> faults;  // By the time since the load began.
};

Task<Result<void>> play_own(Director& director, OwnScenario own);

}  // namespace distkv::play
