// Decides when and where to move the home of a keyspace that *follows the sun*: one whose home
// moves by a daily schedule, or towards the region that writes most (decision 53).
//
// The chooser does no I/O. The leader of the directory passes it an observation about once a
// second. Its history is not replicated, so a new leader starts with a new chooser.
#pragma once

#include "directory/contents.h"
#include "time/instant.h"

namespace distkv::node {

struct SunObservation {
    MonoTime now;
    Hlc wall;
    // Regions that have a fresh copy of every partition, and could become the home.
    std::set<model::RegionId> keeping_up = {};
    std::map<model::RegionId, std::uint64_t> writes_per_s = {};  // By where they come from.
    std::map<std::pair<model::RegionId, model::RegionId>, std::uint64_t> round_trips_us = {};
};

class HomeChooser {
public:
    // A move by load must save this share of the mean round trip of a write.
    static constexpr std::uint64_t kSavesPercent = 30;
    // Two moves by load are at least this multiple of the keyspace's patience apart. By default
    // that is an hour.
    static constexpr std::uint64_t kRestsFor = 12;

    // Returns the region that should get the home now.
    std::optional<model::RegionId> look(const directory::Keyspace& keyspace,
                                        const SunObservation& seen);

private:
    struct Spell {  // An unbroken period in which a region has kept up.
        MonoTime since;
        MonoTime last;
    };

    SunObservation with_recent_writes(SunObservation seen, Duration span);

    std::deque<std::pair<MonoTime, std::map<model::RegionId, std::uint64_t>>> writes_;
    std::map<model::RegionId, Spell> keeping_up_;
    model::RegionId better_;  // The region that should be the home; 0: none.
    MonoTime better_since_{};
};

}  // namespace distkv::node
