// What `distkv cluster recover` hears from the survivors, and what it decides (decision 26). Pure.
#pragma once

#include "directory/recover.h"
#include "node/joining/identity.h"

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

// The file `recovery` holds a CRC-32C (4 bytes), then the last recovery that the node has taken.
//
//     save_recovery() ──► the node ends ──► finish_recovery(): new directory, then new identity
//
// It is pending while the identity names the former cluster, so a crash only repeats the work. The
// file stays, because other survivors may still need the same recovery.

Task<Result<void>> save_recovery(World& world, Recovery recovery);
Task<Result<std::optional<Recovery>>> load_recovery(World& world);

// Call it at each start of a member, before run(). Returns the identity to run with.
Task<Result<Identity>> finish_recovery(World& world, Identity identity);

}  // namespace distkv::node
