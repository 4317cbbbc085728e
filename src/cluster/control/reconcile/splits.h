// When the directory's leader begins the splits that keyspaces want (directory/splits.h).
// The leader of each home takes them from there (failover/split.cc).
#pragma once

#include "control/probes/probes.h"

namespace distkv::control {

// Tells an operator why a keyspace splits, and what holds that up. Returns nullopt if it
// has all the partitions that it wants.
[[nodiscard]] std::optional<std::string> progress_of_splits(const directory::State& state,
                                                            const Probes& probes, KeyspaceId id);

// For a keyspace that grows by itself and wants no split now: why not. Else nullopt.
[[nodiscard]] std::optional<std::string> why_no_split(const directory::State& state, KeyspaceId id);

// Each try copies the partition, and may hold up its writes. So the pauses between tries double. A
// new leader of the directory begins with short ones again.
class SplitSchedule {
public:
    std::vector<directory::BeginSplit> due(const directory::State& state, const Probes& probes,
                                           MonoTime now);

private:
    struct Tries {
        int count = 0;
        MonoTime again{};
    };
    // By the home and its version. A new policy may have removed what held the split up.
    std::map<std::pair<GroupId, std::uint64_t>, Tries> tries_;
};

}  // namespace distkv::control
