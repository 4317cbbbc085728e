// Decides when the sun moves the home of one keyspace (decision 53). It is pure: the leader of the
// directory tells it what it sees, about once a second. A new leader begins with a new one.
#pragma once

#include "directory/contents.h"
#include "time/instant.h"

namespace distkv::node {

struct SunObservation {
    MonoTime now;
    Hlc wall;
    std::set<model::RegionId> keeping_up = {};  // These have all partitions, and can write.
    std::map<model::RegionId, std::uint64_t> writes_per_s = {};  // By where they come from.
    std::map<std::pair<model::RegionId, model::RegionId>, std::uint64_t> round_trips_us = {};
};

class HomeChooser {
public:
    // A move by load must save this share of the mean round trip of a write.
    static constexpr std::uint64_t kSavesPercent = 30;
    // Two moves by load are this many times the patience apart: by default an hour.
    static constexpr std::uint64_t kRestsFor = 12;

    // Returns the region that should get the home now.
    std::optional<model::RegionId> look(const directory::Keyspace& keyspace,
                                        const SunObservation& seen);

private:
    struct Spell {  // Something has been so from `since` until `last`.
        MonoTime since;
        MonoTime last;
    };

    SunObservation with_recent_writes(SunObservation seen, Duration span);

    std::deque<std::pair<MonoTime, std::map<model::RegionId, std::uint64_t>>> writes_;
    std::map<model::RegionId, Spell> keeping_up_;
    model::RegionId better_;  // Than the home, by load; 0: none.
    MonoTime better_since_{};
};

}  // namespace distkv::node
