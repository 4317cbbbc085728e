// What the whole cluster agrees on, as plain data: who belongs to it, which keyspaces there are,
// and which replicas their partitions have. state.h changes it; check.h says what always holds.
//
// Of a replica two things are known: what is *wanted* of it, which the directory decides, and the
// *role* that it has, which the group's own log decides and the group's leader reports. Wanted goes
// from voter to gone and never back, and no replica id is ever given twice, for no group:
//
//                   Place, ReplicaLost             Place, Remove, ...          ReplicaGone
//     (no such id) ───────────────────► voter ─────────────────────► gone ───────────────► erased
//
// so whatever an old copy of the directory says about a replica that is gone, the id in it can only
// mean that same dead replica. What remains to be done by whoever acts on a copy stands in duty.h
// (nodes) and next_change.h (leaders of groups).
//
// A keyspace with regions has its partitions in each of them. Such a *branch* is a group of its
// own, with replicas in its region only; one takes the writes, the home, the others follow it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/id.h"
#include "base/limits.h"
#include "directory/protection.h"
#include "model/entry_header.h"
#include "model/feature_level.h"
#include "model/key_name.h"
#include "model/level.h"
#include "model/memory_limit.h"
#include "model/origin.h"
#include "model/shared_settings.h"
#include "raft/membership.h"
#include "time/hlc.h"

namespace distkv::directory {

using base::ClusterId;
using base::GroupId;
using base::NodeId;
using model::KeyspaceId;
using model::RegionId;
using raft::ReplicaId;

inline constexpr GroupId kDirectoryGroup{1};

inline constexpr NodeId kNoNode{};

// ---- Bounds -------------------------------------------------------------------------------------

// Every node is a member of the directory's own group. The rest of that group's room is for
// replicas that are on their way out while their successors are already in.
inline constexpr std::size_t kNodesMax = raft::kMembersMax - 4;

// Removed members that are remembered, so that a node that comes back hears that it was removed.
inline constexpr std::size_t kTombstonesMax = 256;

// Of the whole cluster: a node may have to hold a replica of each, beside the directory.
inline constexpr std::size_t kPartitionsMax = base::limits::kGroupsMax - 1;

inline constexpr std::size_t kReplicationFactorMax = 7;

// Of one partition, with those that are on their way in or out.
inline constexpr std::size_t kReplicasMax = 16;
static_assert(kReplicasMax >= 2 * kReplicationFactorMax, "all of them may be on the move");
static_assert(kReplicasMax <= raft::kMembersMax, "a group can have them all");

// Five, and those that come while others have not gone yet.
inline constexpr std::size_t kDirectoryVotersMax = 7;

// Changes of shared settings whose repetition is recognised. One is repeated for a few seconds.
inline constexpr std::size_t kSettingsCommandsMax = 256;

inline constexpr std::size_t kRegionsMax = 16;
inline constexpr std::size_t kNameBytesMax = 64;
inline constexpr std::size_t kEndpointBytesMax = 255;
inline constexpr std::uint64_t kWeightMax = 10'000;

// ---- The cluster --------------------------------------------------------------------------------

using SecretHash = std::array<std::uint8_t, 32>;

struct Region {
    std::string name;
    // Of those who write there (model/origin.h): a region that has lost what it wrote, or was cut
    // off for too long, comes back as another writer.
    std::uint64_t incarnation = 1;
    std::string at;  // "50.11,8.68"; empty: where the gazetteer (time/geography.h) has its name.

    bool operator==(const Region&) const = default;
};

struct Cluster {
    ClusterId id;  // 0: there is none yet.
    std::string name;
    std::uint64_t feature_level = 0;  // Of formats that may be written (model/feature_level.h).
    time::Hlc created;
    SecretHash join_secret{};
    std::map<RegionId, Region> regions;

    // The next of each to be given. They only grow.
    NodeId next_node{1};
    GroupId next_group{2};
    ReplicaId next_replica{1};
    KeyspaceId next_keyspace{1};

    std::uint64_t revision = 0;  // Of commands that changed something.

    bool operator==(const Cluster&) const = default;
};

// ---- Members ------------------------------------------------------------------------------------

// Drawn at random by whoever makes a data directory. A node with another one is another node: it
// has none of the promises that the first one has made.
using Incarnation = model::WideId<struct IncarnationTag>;

struct Endpoints {  // "host:port". All but the first may be empty: not served.
    std::string peer;
    std::string resp;
    std::string http;
    std::string cluster;  // RESP for clients that choose the node they ask.

    bool operator==(const Endpoints&) const = default;
};

// What a node says about itself.
struct MemberInfo {
    Endpoints endpoints;
    std::string rack;  // Empty: nobody said.
    std::uint64_t weight = 100;
    std::string software;
    std::uint64_t feature_level = 0;  // The highest that its software knows.

    bool operator==(const MemberInfo&) const = default;
};

//     Join ──► joining ──Activate──► active ◄──Undrain/Drain──► draining
//                 └────────────────────┴──Remove──► removed ◄──────┘
enum class MemberState : std::uint8_t {
    kJoining = 0,   // Hears everything, holds nothing.
    kActive = 1,    // May be given replicas.
    kDraining = 2,  // Is given none, and what it has shall move.
    kRemoved = 3,   // A tombstone.
};

struct Member {
    Incarnation incarnation;
    RegionId region;
    MemberInfo info;
    MemberState state = MemberState::kJoining;
    time::Hlc said;                // When it said `info`.
    ReplicaId directory_replica;   // In the directory's group; kNobody when removed.
    bool directory_voter = false;  // Wanted as one; else a learner.

    [[nodiscard]] bool is_removed() const { return state == MemberState::kRemoved; }
    bool operator==(const Member&) const = default;
};

// ---- Keyspaces ----------------------------------------------------------------------------------

inline constexpr std::string_view kDefaultKeyspace = "default";

enum class KeyspaceState : std::uint8_t {
    kActive = 0,
    kDropping = 1,  // Is erased together with its last replica.
};

// Of a history that is never cut.
inline constexpr std::uint64_t kForEver = UINT64_MAX;

struct Keyspace {
    std::string name;
    std::uint64_t partitions = 1;  // A power of two.
    std::uint64_t replication_factor = 1;
    std::uint64_t policy_version = 1;
    time::Hlc created;
    KeyspaceState state = KeyspaceState::kActive;
    std::uint64_t history_ms = 0;  // How long what was replaced is kept. 0: a few seconds.
    // Where it has branches; the home is in the first, or on its way there. Empty: it has none, and
    // its replicas stand anywhere.
    std::vector<RegionId> regions;
    model::Level level = model::Level::kStrong;  // Of reads that name none.
    // Those to which nothing is sent for now; ascending.
    std::vector<RegionId> paused;
    Protection protection;
    std::vector<Failover> failovers;  // Oldest first.
    model::MemoryLimit limit = {};    // Each partition has an equal share.

    bool operator==(const Keyspace&) const = default;
};

// ---- Partitions ---------------------------------------------------------------------------------

// Witnesses will be wanted one day: 3 is kept for them.
enum class Wanted : std::uint8_t { kVoter = 1, kGone = 2 };

// What the group's own membership says. A joint membership has voters of two kinds more.
enum class Role : std::uint8_t {
    kNone = 0,
    kLearner = 1,
    kVoter = 2,
    kIncoming = 3,  // A voter after the joint membership, and not before.
    kOutgoing = 4,  // Before, and not after.
};

struct Replica {
    NodeId node;
    Wanted wanted = Wanted::kVoter;
    std::uint64_t since = 1;  // The change that made `wanted` what it is.
    Role role = Role::kNone;
    bool lost = false;       // Its node is dead, or it may have forgotten what it promised.
    bool destroyed = false;  // Its node says so. Erased when the group knows it no longer, too.

    [[nodiscard]] bool is_wanted() const { return wanted == Wanted::kVoter; }
    bool operator==(const Replica&) const = default;
};

struct Partition {
    KeyspaceId keyspace;
    model::SlotRange slots;
    std::uint64_t epoch = 1;            // Grows when the home moves; the same in all branches.
    std::uint64_t change = 1;           // Counts what was decided about its replicas.
    std::uint64_t reported_change = 0;  // What the leader knew who reported last; 0: none has.
    std::uint64_t reported_index = 0;   // The membership's, in the group's log; 0: its first.
    std::map<ReplicaId, Replica> replicas;
    std::vector<ReplicaId> initial;  // The voters that the group was founded with; ascending.
    ReplicaId preferred_leader;      // A hint. kNobody: whoever.
    RegionId region;                 // Where all its replicas shall stand; 0: anywhere.
    GroupId follows;                 // Whose log it takes over; 0: it takes writes itself.
    // Only a home has these.
    time::Hlc after;  // It stamps above this: former homes have stamped or promised so much.
    time::Hlc cut;    // Before it becomes the home, it takes back the writes above this; 0: none.
    Standbys standbys;
    Deposed deposed = Deposed::kNo;

    [[nodiscard]] bool is_home() const { return follows == GroupId{}; }
    bool operator==(const Partition&) const = default;
};

struct Contents {
    Cluster cluster;
    std::map<NodeId, Member> members;
    std::map<KeyspaceId, Keyspace> keyspaces;
    std::map<GroupId, Partition> partitions;
    model::SharedSettings settings;
    std::vector<std::uint64_t> settings_changed_by;  // Ids of the last commands, oldest first.

    bool operator==(const Contents&) const = default;

    //     byte    feature level of the format: the cluster's
    //     then fields as encode_contents.cc lists them
    [[nodiscard]] base::Bytes encode() const;

    // Also refuses whatever check() complains about. kInvalid: it is above `level_known`.
    static base::Result<Contents> decode(base::ByteView bytes,
                                         std::uint64_t level_known = model::kFeatureLevelKnown);
};

}  // namespace distkv::directory
