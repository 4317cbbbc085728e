// What `distkv cluster recover` hears from the survivors, and what it decides (decision 26). Pure.
#pragma once

#include "directory/recover.h"

namespace distkv::node {

inline constexpr const char* kRecoveryPath = "/v1/cluster/recovery";
inline constexpr std::size_t kRecoveryBytesMax = std::size_t{16} << 20;

// The end of a log of the directory. Ordered as Raft ranks logs.
struct LogEnd {
    std::uint64_t term = 0;
    std::uint64_t index = 0;
    auto operator<=>(const LogEnd&) const = default;
};

// Turns the survivors of a cluster into a cluster with another id.
//
//     byte version, varint from, varint term, varint index, bytes directory
struct Recovery {
    base::ClusterId from;
    LogEnd end;  // The end of the log that `directory` was made from.
    directory::Contents directory;

    [[nodiscard]] bool keeps(NodeId node) const;
    bool operator==(const Recovery&) const = default;
};
Bytes encode(const Recovery& recovery);
Result<Recovery> decode_recovery(ByteView bytes);

// What one node has left of the directory.
//
//     byte version, varint node, varint term, varint index, bytes members, bytes directory,
//     bytes recovery (empty: none), then `hears` and `whole`, each as a count and varints;
//     in version 2 a count, and the group and the two slots of each in `logged`
struct SurvivorState {
    NodeId node;
    LogEnd end;
    raft::Membership members;
    directory::Contents directory;  // After its whole log, committed or not.
    std::optional<Recovery> taken;  // The last recovery that the node has taken.
    std::set<NodeId> hears;
    std::set<GroupId> whole;             // Its replicas that are not known to wait for a copy.
    directory::LoggedSlots logged = {};  // Its replicas that have split, unknown to `directory`.

    bool operator==(const SurvivorState&) const = default;
};
Bytes encode(const SurvivorState& survivor);
Result<SurvivorState> decode_survivor_state(ByteView bytes);

// `survivors` are all nodes that answer; the first one names the cluster. Returns the recovery
// that only some of them have finished, else a new one with that id. An error says why a recovery
// must not happen.
Result<Recovery> plan_recovery(std::vector<SurvivorState> survivors, base::ClusterId id, Hlc now);

// Refuses a recovery that is not meant for this node as it is now.
Result<void> check_recovery(const Recovery& recovery, const SurvivorState& here);

}  // namespace distkv::node
