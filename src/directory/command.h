// What changes the directory. Each is one entry of its group's log; state.h applies it. Whoever
// proposes one may hear nothing and ask again, so each may come twice, late, or out of date.
#pragma once

#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "directory/contents.h"

namespace distkv::directory {

// ---- The cluster --------------------------------------------------------------------------------

// The first command of all: makes the first member and the default keyspace, all of it there.
struct Bootstrap {
    ClusterId cluster;
    std::string name;
    time::Hlc created;
    SecretHash join_secret{};
    std::uint64_t feature_level = 0;
    std::string region;
    Incarnation incarnation;
    MemberInfo info;
    std::uint64_t partitions = 1;
    std::uint64_t replication_factor = 1;
    bool operator==(const Bootstrap&) const = default;
};
// Never above what the oldest software of a member knows, and never back.
struct SetFeatureLevel {
    std::uint64_t level = 0;
    bool operator==(const SetFeatureLevel&) const = default;
};
// As model::SharedSettings::change(). `id` is drawn at random; it tells a repetition.
struct ChangeSettings {
    std::uint64_t id = 0;
    std::vector<model::SettingChange> changes;
    bool operator==(const ChangeSettings&) const = default;
};

// ---- Members ------------------------------------------------------------------------------------

// The secret has been compared. Answers the node's id; to the same incarnation always the same one.
struct Join {
    Incarnation incarnation;
    std::string region;
    MemberInfo info;
    time::Hlc said;
    bool operator==(const Join&) const = default;
};
// After a restart. What was said earlier than what is known changes nothing.
struct UpdateMember {
    NodeId node;
    Incarnation incarnation;
    MemberInfo info;
    time::Hlc said;
    bool operator==(const UpdateMember&) const = default;
};
struct Activate {
    NodeId node;
    bool operator==(const Activate&) const = default;
};
struct Drain {
    NodeId node;
    bool operator==(const Drain&) const = default;
};
struct Undrain {
    NodeId node;
    bool operator==(const Undrain&) const = default;
};
// Only when no replica is on it, or forced: it is dead, and so are its replicas. Never to be said
// of a node that may come back: it could not.
struct Remove {
    NodeId node;
    bool forced = false;
    bool operator==(const Remove&) const = default;
};
struct SetDirectoryVoter {
    NodeId node;
    bool voter = false;
    bool operator==(const SetDirectoryVoter&) const = default;
};

// ---- Keyspaces ----------------------------------------------------------------------------------

// `placement` has the nodes of each partition's first voters, partitions in the order of their
// slots. `created` tells a repetition from another who wants the same name. `regions`: as in
// SetRegions; the placement is in the first of them.
struct CreateKeyspace {
    std::string name;
    std::uint64_t replication_factor = 1;
    time::Hlc created;
    std::vector<std::vector<NodeId>> placement;
    std::uint64_t history_ms = 0;
    std::vector<RegionId> regions = {};
    model::Level level = model::Level::kStrong;
    Protection protection = {};
    model::MemoryLimit limit = {};
    bool operator==(const CreateKeyspace&) const = default;
};
struct DropKeyspace {
    KeyspaceId keyspace;
    bool operator==(const DropKeyspace&) const = default;
};
// Answers the new policy version.
struct SetPolicy {
    KeyspaceId keyspace;
    std::uint64_t expected_version = 0;
    std::uint64_t replication_factor = 1;
    bool operator==(const SetPolicy&) const = default;
};

// Answers the new policy version, too.
struct SetHistory {
    KeyspaceId keyspace;
    std::uint64_t expected_version = 0;
    std::uint64_t history_ms = 0;
    bool operator==(const SetHistory&) const = default;
};

// Where it shall have branches. What it has already stays; its home moves to the first of the list.
// Answers the new policy version, too.
struct SetRegions {
    KeyspaceId keyspace;
    std::uint64_t expected_version = 0;
    std::vector<RegionId> regions;
    bool operator==(const SetRegions&) const = default;
};

// Sets the level of reads that name none. kBounded is refused: it needs an age, which only reads
// say. Answers the new policy version, too.
struct SetLevel {
    KeyspaceId keyspace;
    std::uint64_t expected_version = 0;
    model::Level level = model::Level::kStrong;
    bool operator==(const SetLevel&) const = default;
};

// Founds the branches of a keyspace in one of its regions: `placement` has the nodes of each one's
// first voters, in the order of their slots. Where they are already, nothing happens.
struct OpenBranches {
    KeyspaceId keyspace;
    RegionId region;
    std::vector<std::vector<NodeId>> placement;
    bool operator==(const OpenBranches&) const = default;
};

// A region, before a node names it or after; or another place for one.
struct AddRegion {
    std::string name;
    std::string at;  // As in Region.
    bool operator==(const AddRegion&) const = default;
};

// Whether the branches of a keyspace in a region are sent what its home commits. What was not sent
// meanwhile is sent afterwards.
struct PauseRegion {
    KeyspaceId keyspace;
    RegionId region;
    bool paused = false;
    bool operator==(const PauseRegion&) const = default;
};

// Answers the new policy version, too.
struct SetProtection {
    KeyspaceId keyspace;
    std::uint64_t expected_version = 0;
    Protection protection;
    bool operator==(const SetProtection&) const = default;
};

// Answers the new policy version, too.
struct SetLimit {
    KeyspaceId keyspace;
    std::uint64_t expected_version = 0;
    model::MemoryLimit limit;
    bool operator==(const SetLimit&) const = default;
};

// ---- Homes --------------------------------------------------------------------------------------

// The home of that epoch acknowledges nothing more: it is sealed, or its permission has run out.
// `to` becomes the home, and the other branches follow it. `to` may be the group itself.
struct MoveHome {
    GroupId group;
    GroupId to;
    std::uint64_t epoch = 0;
    time::Hlc after;  // As in Partition.
    time::Hlc at;
    // Other branches that have the same as `to`, the best standby first.
    std::vector<GroupId> level = {};
    bool lossy = false;    // `to` may lack acknowledged writes,
    time::Hlc kept_until;  // but none up to this stamp.
    bool cuts = false;     // `to` takes back what it has above that stamp.
    bool operator==(const MoveHome&) const = default;
};

// From a home's leader. The branches in `confirms` have the entry of the home's log that holds the
// standbys of `version`.
struct SetStandbys {
    GroupId group;
    std::uint64_t epoch = 0;
    std::uint64_t version = 0;
    std::vector<GroupId> confirms;
    std::vector<GroupId> wanted;
    bool operator==(const SetStandbys&) const = default;
};

// Begins to move homes out of their region. Each is named with its epoch, and is left out if that
// has changed, or if it has no other branch.
struct FailOver {
    FailoverCause cause = FailoverCause::kSilence;
    std::map<GroupId, std::uint64_t> homes;
    RegionId to;  // Only of a planned one.
    time::Hlc at;
    std::uint64_t silent_ms = 0;
    bool operator==(const FailOver&) const = default;
};

// A successor keeps its writes above this cut, because it cannot take them back.
struct GiveUpCut {
    KeyspaceId keyspace;
    time::Hlc cut;
    bool operator==(const GiveUpCut&) const = default;
};

// ---- Replicas -----------------------------------------------------------------------------------

// Adds a replica on a node (kNoNode: none), or takes one away (kNobody: none), or both. Answers the
// new replica and the number of the change.
struct Place {
    GroupId group;
    std::uint64_t expected_change = 0;
    NodeId add;
    ReplicaId remove;
    bool operator==(const Place&) const = default;
};
struct PreferLeader {
    GroupId group;
    ReplicaId replica;  // kNobody: whoever.
    bool operator==(const PreferLeader&) const = default;
};
// What the group's log has decided, by its leader, who knew of the partition's changes up to
// `change` (next_change.h has the rule).
struct ReportMembers {
    GroupId group;
    std::uint64_t index = 0;
    std::uint64_t change = 0;
    std::map<ReplicaId, Role> roles;
    bool operator==(const ReportMembers&) const = default;
};
// Its node has destroyed it.
struct ReplicaGone {
    GroupId group;
    ReplicaId replica;
    NodeId node;
    bool operator==(const ReplicaGone&) const = default;
};
// Its node has lost it, or it may have forgotten promises. Answers its successor on the same node,
// or kNobody: there is none.
//
// What keeps the rest safe: the lost one never answers again, so it is missing from every quorum of
// the present membership like a dead one; it leaves only by a change that such a quorum agrees to.
// Hence a successor is given only as long as the others are a quorum. Otherwise the partition has
// lost its majority (partition.h), nothing of it is destroyed, and people decide.
struct ReplicaLost {
    GroupId group;  // Also the directory's own.
    ReplicaId replica;
    NodeId node;
    bool operator==(const ReplicaLost&) const = default;
};

// Their order is their number on the wire: new ones go to the end.
using Command =
    std::variant<Bootstrap, SetFeatureLevel, Join, UpdateMember, Activate, Drain, Undrain, Remove,
                 SetDirectoryVoter, CreateKeyspace, DropKeyspace, SetPolicy, Place, PreferLeader,
                 ReportMembers, ReplicaGone, ReplicaLost, SetHistory, SetRegions, OpenBranches,
                 SetLevel, AddRegion, PauseRegion, MoveHome, SetStandbys, SetProtection, FailOver,
                 GiveUpCut, ChangeSettings, SetLimit>;

std::string_view name_of(const Command& command);  // "join": for people.

// The lowest at which everybody can read it. Below that it must not be written: a member that
// cannot read its log ends.
std::uint64_t feature_level_of(const Command& command);

//     byte    feature level of the format: feature_level_of()
//     byte    which, from 1
//     then its fields in order: numbers and ids as varints, texts with a length, stamps 8 bytes,
//     flags and choices a byte, lists with a count
base::Bytes encode(const Command& command);

// kInvalid: it is above `level_known`.
base::Result<Command> decode_command(base::ByteView bytes,
                                     std::uint64_t level_known = model::kFeatureLevelKnown);

struct Answer {
    bool changed = false;  // The directory is another than before.
    NodeId node;           // Bootstrap, Join.
    KeyspaceId keyspace;   // Bootstrap, CreateKeyspace.
    ReplicaId replica;     // Place, ReplicaLost.
    // SetPolicy, SetHistory, SetRegions, SetLevel: the version. Place, ReplicaLost: the change.
    std::uint64_t number = 0;

    bool operator==(const Answer&) const = default;
};

}  // namespace distkv::directory
