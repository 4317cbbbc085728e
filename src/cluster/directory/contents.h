// What the whole cluster agrees on, as plain data: who belongs to it, which keyspaces there are,
// and which replicas their partitions have. check.h says what always holds.
//
// A replica has two attributes. The directory decides what is *wanted* of it. The group's own log
// decides its *role*, which the group's leader reports. Wanted goes from voter to gone. It goes
// back only while the replica still votes, and so before any node may destroy it (may_stay_on() in
// branch.h). No replica id is ever reused, in any group:
//
//                  PlaceReplica, ReplicaLost       PlaceReplica, Remove, ...      ReplicaGone
//     (no such id) ───────────────────────► voter ───────────────────────► gone ──────────► erased
//
// So even in an old copy of the directory, the id of a gone replica can only mean that same
// replica. duty.h (nodes) and next_change.h (leaders) have the rules for acting on a copy.
//
// A keyspace with regions has its partitions in each of them. Such a *branch* is a group of its
// own, with replicas in its region only; one takes the writes, the home, the others follow it.
#pragma once

#include "directory/policy.h"
#include "model/entry_header.h"
#include "model/feature_level.h"
#include "model/key_name.h"
#include "model/origin.h"
#include "model/shared_settings.h"
#include "raft/membership.h"
#include "time/hlc.h"

namespace distkv::directory {

using base::ClusterId;
using model::RegionId;
using raft::ReplicaId;

inline constexpr GroupId kDirectoryGroup{1};

inline constexpr NodeId kNoNode{};

// ---- Bounds -------------------------------------------------------------------------------------

// Every node is a member of the directory's own group. The spare places in that group are for
// leaving replicas whose successors have already joined.
inline constexpr std::size_t kNodesMax = 500;
static_assert(kNodesMax + 4 <= raft::kMembersMax && 2 * kNodesMax <= base::limits::kPeersMax);

// A cluster with more nodes is *large*: they no longer all watch each other (decision 74). That
// needs feature level 2.
inline constexpr std::size_t kSmallClusterMax = raft::kSmallGroupMax;

constexpr std::size_t nodes_max_at(std::uint64_t feature_level) {
    return feature_level >= model::kFeatureLevel2 ? kNodesMax : kSmallClusterMax;
}

// The most removed members that are remembered, so that a returning node learns of its removal.
inline constexpr std::size_t kTombstonesMax = 256;

// Over the whole cluster: a node may have to hold a replica of each, beside the directory.
inline constexpr std::size_t kPartitionsMax = base::limits::kGroupsMax - 1;

inline constexpr std::size_t kReplicationFactorMax = 7;

// Per partition, including the replicas that are joining or leaving.
inline constexpr std::size_t kReplicasMax = 16;
static_assert(kReplicasMax >= 2 * kReplicationFactorMax, "all of them may be on the move");
static_assert(kReplicasMax <= raft::kSmallGroupMax, "a group can have them all");

// Five, plus new voters that join before the old ones have left.
inline constexpr std::size_t kDirectoryVotersMax = 7;

// How many ChangeSettings ids are remembered to detect retries. Retries last only a few seconds.
inline constexpr std::size_t kSettingsCommandsMax = 256;

// How many decisions are remembered (rejoin.cc).
inline constexpr std::size_t kDecisionsMax = 256;

inline constexpr std::size_t kRegionsMax = 16;
inline constexpr std::size_t kNameBytesMax = 64;
inline constexpr std::size_t kEndpointBytesMax = 255;
inline constexpr std::uint64_t kWeightMax = 10'000;

// ---- The cluster --------------------------------------------------------------------------------

struct Region {
    std::string name;
    // The incarnation of the region as a writer (model/origin.h). A region that has lost its
    // writes, or was cut off for too long, comes back as another writer.
    std::uint64_t incarnation = 1;
    std::string at;  // "50.11,8.68"; empty: where the gazetteer (geo/geography.h) has its name.

    bool operator==(const Region&) const = default;
};

// How the cluster treats a node that stays silent (control/reconcile/healing.h).
struct Healing {
    std::uint64_t after_s = 600;
    bool is_paused = false;

    bool operator==(const Healing&) const = default;
};
inline constexpr std::uint64_t kHealAfterSecondsMax = std::uint64_t{30} * 24 * 3600;

struct Cluster {
    ClusterId id;  // 0: the cluster is not bootstrapped yet.
    std::string name;
    std::uint64_t feature_level = 0;  // The formats that may be written (model/feature_level.h).
    Hlc created;
    std::map<RegionId, Region> regions;

    // The next id of each kind. They only grow.
    NodeId next_node{1};
    GroupId next_group{2};
    ReplicaId next_replica{1};
    KeyspaceId next_keyspace{1};

    std::uint64_t revision = 0;  // Counts the commands that changed something.
    Healing healing = {};

    bool operator==(const Cluster&) const = default;
};

// ---- Members ------------------------------------------------------------------------------------

// A random id, drawn when a data directory is created. A node with a different one is another node:
// it knows none of the promises that the first one made.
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
    std::string rack;  // Empty if not configured.
    std::uint64_t weight = 100;
    std::string software;
    std::uint64_t feature_level = 0;  // The highest that its software knows.
    std::uint64_t reactors = 1;       // New replicas go to these. It may still run more.

    bool operator==(const MemberInfo&) const = default;
};

//     Join ──► joining ──StartServing──► serving ◄──Undrain/Drain──► draining
//                 └────────────────────────┴──Remove──► removed ◄───────┘
enum class MemberState : std::uint8_t {
    kJoining = 0,   // Follows the directory, but holds no data.
    kServing = 1,   // May be given replicas. Operators see it as "active".
    kDraining = 2,  // Gets no new replicas, and its replicas move away.
    kRemoved = 3,   // A tombstone.
};

struct Member {
    Incarnation incarnation;
    RegionId region;
    MemberInfo info;
    MemberState state = MemberState::kJoining;
    Hlc said;                      // When the node reported `info`.
    ReplicaId directory_replica;   // Its replica of the directory; kNobody when removed.
    bool directory_voter = false;  // Wanted as a voter of the directory; else as a learner.
    // It has stopped, because it knows decisions that the directory has forgotten (rejoin.cc).
    bool knows_more = false;
    // It has been silent for Healing::after_s. It gets no replicas, and loses its own if it can.
    bool is_dead = false;

    [[nodiscard]] bool is_removed() const { return state == MemberState::kRemoved; }
    bool operator==(const Member&) const = default;
};

// ---- Keyspaces ----------------------------------------------------------------------------------

inline constexpr std::string_view kDefaultKeyspace = "default";

enum class KeyspaceState : std::uint8_t {
    kLive = 0,
    kDropping = 1,  // The keyspace is erased together with its last replica.
};

// A region has left an active keyspace, or was rebuilt, and may have had writes that others lack.
struct Drop {
    RegionId region;
    Hlc kept_until;  // Each other region has all that its logs had up to this stamp.
    std::uint64_t revision = 0;
    GroupId next_group = {};  // Groups from this one on were made later. It is 0 below level 2.

    bool operator==(const Drop&) const = default;
};
inline constexpr std::size_t kDropsMax = kRegionsMax;  // A keyspace remembers the latest ones.

// A pin that a keyspace has, or has had.
struct PinRecord {
    Pin pin;
    std::uint64_t policy_version = 0;  // The first that had it.
    Hlc holds_since = {};              // When the last node confirmed it; 0: not yet, or not known.

    bool operator==(const PinRecord&) const = default;
};
inline constexpr std::size_t kPinRecordsMax = 16;  // A keyspace remembers the latest ones.

enum class SplitCause : std::uint8_t {
    kNone = 0,
    kOperator = 1,
    kMachines = 2,  // Reactors would stay without a partition.
    kLoad = 3,
    kSize = 4,
};

// Why the leader of a home has given up a split, or has not asked for one in spite of a cause.
enum class SplitTrouble : std::uint8_t {
    kNone = 0,
    kSilence = 1,       // A twin has not answered.
    kLowDisk = 2,       // The copy, or the log that is kept for it, might fill a disk.
    kUnevenHalves = 3,  // One half would be above its share of the memory limit.
    kTransactions = 4,  // An intent has stayed for too long.
    kLag = 5,           // A branch or a twin has not got the last writes in time.
    kCrossing = 6,      // Many writes would become transactions.
    kOneHalf = 7,       // Nearly all of its load or its size is in one half.
    kAllBusy = 8,       // No reactor of the region could take a half.
};

struct Keyspace : Policy {
    std::string name;
    std::uint64_t partitions = 1;      // A power of two, unless it grows (splits.h).
    std::uint64_t policy_version = 1;  // Grows when its policy or its regions change.
    Hlc created;
    KeyspaceState state = KeyspaceState::kLive;
    // The regions in which it has branches. The home is in the first, or is moving there. If empty,
    // the keyspace has no branches: it is global, or its replicas may be anywhere.
    std::vector<RegionId> regions;
    // The regions to which streaming is paused; ascending.
    std::vector<RegionId> paused;
    std::vector<Failover> failovers;  // Oldest first.
    // No user has named its regions, so it gets a branch in each region that appears (spread.h).
    bool spreads = true;
    std::vector<Drop> drops = {};          // Oldest first.
    std::uint64_t changing = 0;            // The partitions that do not have the policy's mode yet.
    bool was_active = false;               // The policy has been active, and then primary.
    std::vector<PinRecord> pins = {};      // Oldest first. The last one has the policy's pin.
    std::vector<NodeId> unconfirmed = {};  // They may still break the pin (pins.h).
    Hlc sun_moved = {};                    // When the sun last moved the home.
    std::map<std::uint64_t, KeyspaceId> children = {};  // By their number in a scan, from 1.
    bool is_opening = false;  // A child serves no client until its parent has been searched.
    std::map<SplitCause, std::uint64_t> splits = {};  // How many each cause has made.
    bool was_audited = false;  // Its audit has been turned off, at feature level 2.
    // The last one, unless a split came after it.
    SplitTrouble split_trouble = SplitTrouble::kNone;
    // Its name before the last rename, until another keyspace takes that. A node that has missed
    // the rename still serves this keyspace under it.
    std::string former_name = {};
    // The name under which it was created, once it has been renamed. A late retry of the creation
    // still has that name, and must not make a second keyspace.
    std::string first_name = {};
    // The first slots of the partitions whose regions differed when they were last compared.
    std::set<SlotId> differing = {};
    // The losses of those that `failovers` no longer has, as one. A cursor may be that old. Only
    // its fields about losses are set, and only from feature level 2 on.
    Failover older_failovers = {};

    // Whether any partition is active, and whether any is not.
    [[nodiscard]] bool has_active() const {
        return mode() == Mode::kActive ? changing < partitions : changing > 0;
    }
    [[nodiscard]] bool has_primary() const {
        return mode() == Mode::kActive ? changing > 0 : changing < partitions;
    }
    // Returns the mode to ask about what needs all partitions. It is active from the moment that
    // the policy is, until the last partition has become primary.
    [[nodiscard]] Mode strictest_mode() const { return changing > 0 ? Mode::kActive : mode(); }
    [[nodiscard]] const model::ModeRules& strictest_rules() const {
        return rules_of(strictest_mode());
    }
    // Whether its partitions may have cells of several origins, and a log of conflicts.
    [[nodiscard]] bool may_have_conflicts() const { return rules().merges || was_active; }

    // Returns the regions that hold its data, in any mode.
    [[nodiscard]] const std::vector<RegionId>& places() const {
        return regions.empty() ? span() : regions;
    }

    Policy& policy() { return *this; }
    [[nodiscard]] const Policy& policy() const { return *this; }
    bool operator==(const Keyspace&) const = default;
};

// ---- Partitions ---------------------------------------------------------------------------------

enum class Wanted : std::uint8_t { kVoter = 1, kGone = 2 };

// A replica's role in the group's own membership. The last two occur in joint memberships only.
enum class Role : std::uint8_t {
    kNone = 0,
    kLearner = 1,
    kVoter = 2,
    kIncoming = 3,  // A voter after the joint membership, and not before.
    kOutgoing = 4,  // A voter before the joint membership, and not after.
};

struct Replica {
    NodeId node;
    Wanted wanted = Wanted::kVoter;
    std::uint64_t since = 1;  // The change that made `wanted` what it is.
    Role role = Role::kNone;
    bool lost = false;             // Its node is dead, or it may have forgotten what it promised.
    bool destroyed = false;        // Reported by its node. Erased once it has left the group, too.
    base::ReactorId reactor = {};  // It never changes.

    [[nodiscard]] bool is_wanted() const { return wanted == Wanted::kVoter; }
    [[nodiscard]] bool votes() const { return role != Role::kNone && role != Role::kLearner; }
    bool operator==(const Replica&) const = default;
};

// The Raft group that holds a partition in one region.
struct Branch {
    KeyspaceId keyspace;
    model::SlotRange slots;
    std::uint64_t epoch = 1;            // Grows when the home moves; the same in all branches.
    std::uint64_t change = 1;           // Counts the decisions about its replicas.
    std::uint64_t reported_change = 0;  // The `change` in the leader's last report; 0: no report.
    std::uint64_t reported_index = 0;   // The log index of the reported membership; 0: the first.
    std::map<ReplicaId, Replica> replicas;
    std::vector<ReplicaId> initial;  // The voters that the group was founded with; ascending.
    ReplicaId preferred_leader;      // A hint. kNobody: no preference.
    RegionId region;                 // The region for all its replicas; 0: several.
    GroupId follows;                 // The home that it follows; 0: it is the home.
    // The mode of its partition; the same in all branches. It is never global: such a partition is
    // a primary one whose voters have spread (global.h).
    Mode mode = Mode::kPrimary;
    std::uint64_t mode_changes = 0;  // The same in all branches, too.
    bool is_sealed = false;          // It must not write in this epoch: the mode is changing.
    std::uint64_t splits = 0;        // How often its slots were halved; the same in all branches.
    SplitCause wants_split = SplitCause::kNone;  // By AskForSplit; the same in all branches.
    // If its partition began as an upper half: the last write that both halves have in common.
    Hlc split_at = {};
    // Not 0 only for a twin (splits.h): the version of the policy under which it was made.
    std::uint64_t twin_since = 0;
    // Only a home has these, but a change of mode gives all branches `after` and `inherits`.
    Hlc after;  // It stamps above this: former homes have stamped or promised up to here.
    Hlc cut;    // Before it becomes the home, it takes back the writes above this; 0: none.
    // The last write that it had when it was chosen. Without that, it does not become the home.
    Hlc inherits;
    Standbys standbys;
    Deposed deposed = Deposed::kNo;

    [[nodiscard]] const model::ModeRules& rules() const { return rules_of(mode); }
    // Among peers, the "home" only stands for its partition, and the others do not follow it.
    [[nodiscard]] bool is_home() const { return follows == GroupId{}; }
    // Whether it takes all writes of its partition, or gets them all from the branch that does.
    [[nodiscard]] bool is_sole_home() const { return is_home() && rules().has_home; }
    [[nodiscard]] bool is_follower() const { return !is_home() && rules().has_home; }
    [[nodiscard]] bool is_twin() const { return twin_since != 0; }
    // What its partition adds to the policy's version (State::policy_version_of).
    [[nodiscard]] std::uint64_t own_versions() const { return mode_changes + splits; }
    bool operator==(const Branch&) const = default;
};

// ---- Events -------------------------------------------------------------------------------------

enum class EventKind : std::uint8_t {
    kFailover = 0,
    kSplit = 1,
    kNode = 2,  // A node has joined, or has started again.
    kHealth =
        3,  // A node has fallen silent or has trouble with its disk or clock, or is well again.
    kChange = 4,  // A user has changed something.
};

// Something that operators may want to look up later (apply/commands.cc).
struct Event {
    Hlc at;
    EventKind kind = EventKind::kChange;
    std::string text;
    NodeId node = {};       // The node that it is about, if any.
    std::string user = {};  // Empty if the cluster has acted by itself.

    bool operator==(const Event&) const = default;
};
inline constexpr std::size_t kEventsMax = 100;      // Of each kind, so none pushes out another.
inline constexpr std::size_t kEventBytesMax = 300;  // Of its text, and of its user.

struct Contents {
    Cluster cluster;
    std::map<NodeId, Member> members;
    std::map<KeyspaceId, Keyspace> keyspaces;
    std::map<GroupId, Branch> branches;
    model::SharedSettings settings;
    std::vector<std::uint64_t> settings_changed_by;  // Ids of the last commands, oldest first.
    std::vector<std::uint64_t> decisions = {};       // Digests of the last ones, oldest first.
    std::vector<Event> events = {};                  // In the order in which they were noted.

    bool operator==(const Contents&) const = default;

    //     byte    feature level of the format: the cluster's
    //     then fields as encode.cc lists them
    [[nodiscard]] Bytes encode() const;

    // Also refuses contents that fail check(). kInvalid: their level is above `level_known`.
    static Result<Contents> decode(ByteView bytes,
                                   std::uint64_t level_known = model::kFeatureLevelKnown);
};

// ---- Weights
//
// A node of weight 0 may vote in the directory, but never has a replica of a partition.

inline bool holds_no_data(const Member& member) {
    return member.info.weight == 0;
}

inline bool takes_replicas(const Member& member) {
    return member.state == MemberState::kServing && !holds_no_data(member);
}

// ---- Views
//
// A view is a keyspace whose policy says what fills it (docs/decisions/0048-views.md). A rebuild
// fills a second keyspace, the *successor*. ReplaceView then changes both names at once:
//
//     old        totals          ──►  _view.old.7     It is dropped soon after.
//     successor  _view.next.7    ──►  totals
//
// Names are unique, so a view has at most one successor.

// The directory is written whole, and each view has its code in it. Successors count too.
inline constexpr std::size_t kViewsMax = 64;

inline constexpr std::string_view kViewPrefix = "_view.";  // No client selects such a keyspace.

inline std::string name_of_successor(KeyspaceId view) {
    return std::string(kViewPrefix) + "next." + to_string(view);
}

inline std::string name_when_replaced(KeyspaceId view) {
    return std::string(kViewPrefix) + "old." + to_string(view);
}

// ---- The past of a prefix
//
// A dropped child takes the past of its prefix along. A shared setting notes when that was, so that
// coordinator/coordinator.cc can refuse to read an earlier moment in the parent:
//
//     freed-prefix:<id of the parent>:<prefix>    the stamp of the drop, as text

inline constexpr std::string_view kFreedPrefix = "freed-prefix:";

}  // namespace distkv::directory
