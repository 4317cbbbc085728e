// Recovers a cluster whose directory has lost its majority (decision 26). `distkv cluster recover`
// collects a SurvivorState from each node that answers, makes a Recovery of them, and sends that to
// each survivor, which saves it and restarts.
#pragma once

#include "directory/recover.h"
#include "http/route.h"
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

// `survivors` are the states of all nodes that answer; the first one determines the cluster. If an
// earlier recovery has reached only some of them, it is returned, so that it can be finished.
// Otherwise the result is a new recovery, which gives the cluster the id `id`. An error says why
// the cluster must not be recovered.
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

// Returns the routes that `distkv cluster recover` calls. For `start_again`, see AssemblyOptions.
struct Running;
std::vector<http::HttpRoute> recovery_routes(Running& running, std::function<void()> start_again);

}  // namespace distkv::node
