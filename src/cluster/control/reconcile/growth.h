// Finds the partitions that should split by themselves, among those whose home is led on this
// reactor (decision 76). It only asks the directory; splits.h has what follows.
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
#include "partition/partitions.h"

namespace distkv::control {

struct SplitThresholds {
    std::uint64_t large_bytes = std::uint64_t{4} << 30;  // Of live keys and values.
    std::uint64_t busy_percent = 70;                     // Of a reactor.
};

class GrowthWatch {
public:
    GrowthWatch(World& world, partition::Partitions& partitions, DirectoryClient& client,
                const Probes& probes, SplitThresholds thresholds)
        : world_(world),
          partitions_(partitions),
          client_(client),
          probes_(probes),
          thresholds_(thresholds) {}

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

    World& world_;
    partition::Partitions& partitions_;
    DirectoryClient& client_;
    const Probes& probes_;
    SplitThresholds thresholds_;
    std::map<GroupId, Watched> watched_;
};

}  // namespace distkv::control
