// Finds the partitions that should split by themselves, among those whose home is led on this
// reactor (decision 76). It only asks the directory; SplitSchedule does what follows.
//
//     cause      a keyspace with `auto` becomes sharded if     a sharded partition splits if
//     load       its partition is hot                          it is hot
//     machines   it is large, and some node has no replica     (directory/splits.h)
//     size       it is large, and takes a quarter of its disk  it is large
//
// A split makes a write to two slots a transaction, which costs up to three times as much. So a
// keyspace with `auto` whose clients often write that way stays whole, unless its size forces it.
// Nothing here is stored: a new leader counts afresh.
#pragma once

#include "control/probes/probes.h"

namespace distkv::control {

struct SplitThresholds {
    std::uint64_t large_bytes = std::uint64_t{4} << 30;  // Of live keys and values.
    std::uint64_t busy_percent = 70;                     // Of a reactor.
};

class GrowthWatch {
public:
    GrowthWatch(const Parts& parts, SplitThresholds thresholds)
        : parts_(parts), thresholds_(thresholds) {}

    // Runs until it is cancelled.
    Task<void> run();

private:
    using Sample = partition::Traffic::Sample;
    struct Watched {
        int hot_seconds = 0;  // In a row.
        Sample while_hot;
        int seconds = 0;
        Sample this_minute;
        MonoTime whole_until{};
        MonoTime ask_again{};
        bool has_complained = false;  // The keyspace's SplitTrouble is its own.
    };

    void take_samples(bool is_busy);
    Task<Result<void>> look_at(GroupId group);
    Task<Result<directory::AskForSplit>> judge(GroupId group, Watched watched);
    [[nodiscard]] bool has_idle_reactor(GroupId group) const;

    Parts parts_;
    World& world_ = parts_.world;
    DirectoryClient& client_ = parts_.client;
    SplitThresholds thresholds_;
    std::map<GroupId, Watched> watched_;
};

// ---- When a split begins
//
// When the directory's leader begins the splits that keyspaces want (directory/splits.h).
// The leader of each home takes them from there (failover/split.cc).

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
