// The commands that change the directory. Each is one entry of its group's log; state.h applies it.
// A proposer may get no answer and retry, so each command may come twice, late, or out of date.
#pragma once

#include "directory/contents.h"

namespace distkv::directory {

// ---- The cluster --------------------------------------------------------------------------------

// For Bootstrap::partitions: the default keyspace gets partitions=auto. It needs feature level 2.
inline constexpr std::uint64_t kAutoPartitions = 0;
// A keyspace that cannot split gets this many, unless its creator names a number.
inline constexpr std::uint64_t kFixedPartitionsDefault = 64;

// The very first command: creates the first member, and the default keyspace entirely on it.
struct Bootstrap {
    ClusterId cluster;
    std::string name;
    Hlc created;
    std::uint64_t feature_level = 0;
    std::string region;
    Incarnation incarnation;
    MemberInfo info;
    std::uint64_t partitions = 1;
    std::uint64_t replication_factor = 1;
    // The first users and secrets. They come with the cluster, so it is never open by accident.
    std::vector<model::SettingChange> settings = {};
    bool operator==(const Bootstrap&) const = default;
};
// The level never exceeds what the oldest software of a member knows, and never goes back.
struct SetFeatureLevel {
    std::uint64_t level = 0;
    bool operator==(const SetFeatureLevel&) const = default;
};
// As model::SharedSettings::change(). `id` is random, and identifies a retry.
struct ChangeSettings {
    std::uint64_t id = 0;
    std::vector<model::SettingChange> changes;
    bool operator==(const ChangeSettings&) const = default;
};

// Adds an event that no other command implies. Nothing acts on events, so this does not count as a
// change, and the revision stays. Needs feature level 2.
struct NoteEvent {
    Event event;
    bool operator==(const NoteEvent&) const = default;
};

// ---- Members ------------------------------------------------------------------------------------

// The join secret is already checked. Answers the node's id, always the same for one incarnation.
struct Join {
    Incarnation incarnation;
    std::string region;
    MemberInfo info;
    Hlc said;
    bool operator==(const Join&) const = default;
};
// Sent after a restart. It changes nothing unless `said` is newer than the known info.
struct UpdateMember {
    NodeId node;
    Incarnation incarnation;
    MemberInfo info;
    Hlc said;
    bool operator==(const UpdateMember&) const = default;
};
struct StartServing {
    NodeId node;
    bool operator==(const StartServing&) const = default;
};
struct Drain {
    NodeId node;
    bool operator==(const Drain&) const = default;
};
struct Undrain {
    NodeId node;
    bool operator==(const Undrain&) const = default;
};
// Allowed only if the node has no replicas, or if forced: the node is dead, and so are its
// replicas. A removed node can never come back.
struct Remove {
    NodeId node;
    bool forced = false;
    bool operator==(const Remove&) const = default;
};
// A node tells what its replica of the directory had, before it gives that up because the others
// have gone on without it (rejoin.cc). Answers the node, or kNoNode if it must stop instead.
struct Rejoin {
    NodeId node;
    std::uint64_t revision = 0;
    std::map<GroupId, std::uint64_t> epochs;  // Of the homes.
    std::uint64_t last_decision = 0;          // Never 0, so the command needs feature level 2.

    static Rejoin of(NodeId node, const Contents& known);
    bool operator==(const Rejoin&) const = default;
};
// Changes nothing. With `is_new` it needs the made-up feature level, as the commands of a later
// release will need theirs.
struct Rehearse {
    bool is_new = false;
    bool operator==(const Rehearse&) const = default;
};
// Names all nodes that shall vote. A draining node is allowed: it may still vote in the group.
struct SetDirectoryVoters {
    std::vector<NodeId> nodes;
    bool operator==(const SetDirectoryVoters&) const = default;
};

// Changes what it names of Cluster::healing. Needs feature level 2.
struct SetHealing {
    std::optional<std::uint64_t> after_s = {};
    std::optional<bool> is_paused = {};
    bool operator==(const SetHealing&) const = default;
};
// Sets Member::is_dead. Needs feature level 2.
struct SetDead {
    NodeId node;
    bool is_dead = false;
    bool operator==(const SetDead&) const = default;
};

// ---- Keyspaces ----------------------------------------------------------------------------------

// `placement` has the nodes of each partition's first voters, partitions in slot order. `created`
// tells a retry from another request for the same name. `regions` is as in SetRegions; the
// placement is in the first of them. A global keyspace has none, and each first node leads.
struct CreateKeyspace {
    std::string name;
    Policy policy;
    Hlc created;
    std::vector<std::vector<NodeId>> placement;
    std::vector<RegionId> regions = {};
    bool spreads = false;  // As in Keyspace. One without regions always does.
    bool operator==(const CreateKeyspace&) const = default;
};
struct DropKeyspace {
    KeyspaceId keyspace;
    bool operator==(const DropKeyspace&) const = default;
};
// Replaces the whole policy. Answers the new policy version.
struct SetPolicy {
    KeyspaceId keyspace;
    std::uint64_t expected_version = 0;
    Policy policy;
    bool operator==(const SetPolicy&) const = default;
};

// Gives a keyspace another name, and makes the changes that let its users' rights follow. Those
// were worked out from that version of the settings. Needs feature level 2.
struct RenameKeyspace {
    KeyspaceId keyspace;
    std::string from;
    std::string to;
    std::uint64_t settings_version = 0;
    std::vector<model::SettingChange> users = {};
    bool operator==(const RenameKeyspace&) const = default;
};

// A rebuilt view takes the name of the one before it (contents.h).
struct ReplaceView {
    KeyspaceId old;
    KeyspaceId rebuilt;
    bool operator==(const ReplaceView&) const = default;
};

// Returns the command that changes one setting, and keeps the others as `keyspace` has them.
template <class T>
SetPolicy set_policy(KeyspaceId id, const Keyspace& keyspace, T Policy::* setting,
                     std::type_identity_t<T> value) {
    SetPolicy command{id, keyspace.policy_version, keyspace.policy()};
    command.policy.*setting = value;
    return command;
}

// Sets the regions in which a keyspace has branches. Existing branches in these regions stay, and
// the home moves to the first. Answers the new policy version.
//
// A keyspace that becomes global takes only an empty list, which is its last step.
//
// Without `spreads`, an operator has named them, and nothing else changes. With it, a keyspace that
// had no regions also gets the default level, unless its level is named.
struct SetRegions {
    KeyspaceId keyspace;
    std::uint64_t expected_version = 0;
    std::vector<RegionId> regions;
    bool spreads = false;  // As in Keyspace.
    // Drop::kept_until of the regions that leave; 0 unless it is named. kHlcMax: it is drained.
    std::map<RegionId, Hlc> kept_until = {};
    bool pauses_sun = false;  // An operator has named the home.
    bool operator==(const SetRegions&) const = default;
};

// Founds the branches of a keyspace in one of its regions: `placement` has the nodes of each one's
// first voters, in slot order. If the branches exist, it replaces only those that need rebuilding
// (State::needs_rebuilding()).
struct OpenBranches {
    KeyspaceId keyspace;
    RegionId region;
    std::vector<std::vector<NodeId>> placement;
    bool operator==(const OpenBranches&) const = default;
};

// Adds a region, or changes the location of an existing one.
struct AddRegion {
    std::string name;
    std::string at;  // As in Region.
    bool operator==(const AddRegion&) const = default;
};

// Pauses or resumes the stream from a keyspace's home to its branches in a region. After a pause
// the branches get what they missed.
struct PauseRegion {
    KeyspaceId keyspace;
    RegionId region;
    bool paused = false;
    bool operator==(const PauseRegion&) const = default;
};

// The node keeps the pin of that policy version from now on, also after a crash (pins.h).
struct ConfirmPin {
    KeyspaceId keyspace;
    std::uint64_t policy_version = 0;
    NodeId node;
    Hlc at;
    bool operator==(const ConfirmPin&) const = default;
};

// Each partition of the parent has logged that it refuses the child's prefix, and was searched
// after that. The child opens, or is dropped if a key was found. Only the first answer counts.
struct OpenChild {
    KeyspaceId keyspace;
    bool found_key = false;
    bool operator==(const OpenChild&) const = default;
};

// ---- Homes --------------------------------------------------------------------------------------

// The home of that epoch acknowledges nothing more: it is sealed, or its permission has run out.
// `to` becomes the home, and the other branches follow it. `to` may be the group itself.
struct MoveHome {
    GroupId group;
    GroupId to;
    std::uint64_t epoch = 0;
    Hlc after;  // As in Partition.
    Hlc at;
    // Other branches that have the same writes as `to`, the best standby first.
    std::vector<GroupId> level = {};
    bool lossy = false;  // `to` may lack acknowledged writes,
    Hlc kept_until;      // but none up to this stamp.
    bool cuts = false;   // `to` takes back what it has above that stamp.
    // The home has not handed over, so `to` may lack writes at the level quorum above that stamp.
    bool is_takeover = false;
    bool is_unverified = false;  // As in Failover.
    Hlc inherits = {};           // As in Branch.
    bool operator==(const MoveHome&) const = default;
};

// Sent by a home's leader. The branches in `confirms` have the entry of the home's log that holds
// the standbys of `version`.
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
//
// With `forgotten_from`, nothing moves. It records that these homes have gone on without writes
// that an old disk lacked, and that the region `to` has found.
struct FailOver {
    FailoverCause cause = FailoverCause::kSilence;
    std::map<GroupId, std::uint64_t> homes;
    RegionId to;  // Set only for a planned failover, and for forgotten writes.
    Hlc at;
    std::uint64_t silent_ms = 0;
    Hlc forgotten_from = {};   // No earlier write is lost. Needs feature level 2.
    Hlc forgotten_until = {};  // Nor is any later one.
    bool operator==(const FailOver&) const = default;
};

// Makes `to` the first region, unless the policy has changed or the sun has moved it meanwhile.
struct FollowSun {
    KeyspaceId keyspace;
    std::uint64_t expected_version = 0;
    Hlc last_move;  // As in Keyspace::sun_moved.
    RegionId to;
    Hlc at;
    bool operator==(const FollowSun&) const = default;
};

// The result of comparing the regions of the partition that begins at this slot. Needs level 2.
struct NoteComparison {
    KeyspaceId keyspace;
    SlotId slot;
    bool differs = false;
    bool operator==(const NoteComparison&) const = default;
};

// A successor keeps its writes above this cut, because it cannot take them back.
struct GiveUpCut {
    KeyspaceId keyspace;
    Hlc cut;
    bool operator==(const GiveUpCut&) const = default;
};

// ---- Modes --------------------------------------------------------------------------------------

// Stops the writes of a partition that lacks its keyspace's mode, until its next epoch. MoveHome to
// the home itself gives the change up.
struct SealPartition {
    GroupId group;  // The home.
    std::uint64_t epoch = 0;
    bool operator==(const SealPartition&) const = default;
};

// Opens a sealed partition in its keyspace's mode. All its branches have the same writes.
struct ChangeMode {
    GroupId group;  // The home.
    std::uint64_t epoch = 0;
    std::vector<GroupId> level;  // All its other branches.
    Hlc after;                   // No branch has stamped or promised anything above this.
    Hlc inherits;                // The home's last stamp.
    bool operator==(const ChangeMode&) const = default;
};

// ---- Splits -------------------------------------------------------------------------------------

// The leader of a home has found a cause to split it, and a keyspace with `auto` becomes sharded.
// Without a cause, it only tells operators what holds the split back, or that nothing does any
// more.
struct AskForSplit {
    GroupId group;
    std::uint64_t epoch = 0;  // Never 0. That is how the commands of splits need feature level 2.
    SplitCause cause = SplitCause::kNone;
    SplitTrouble but = SplitTrouble::kNone;
    bool operator==(const AskForSplit&) const = default;
};

// Gives each branch of the home's partition a twin (splits.h).
struct BeginSplit {
    GroupId group;
    std::uint64_t epoch = 0;
    bool operator==(const BeginSplit&) const = default;
};

// The home is sealed, has no intents, and all its branches and twins have its whole log. The twins
// become the partition of the upper slots.
struct Split {
    GroupId group;
    std::uint64_t epoch = 0;
    std::vector<GroupId> twins;  // Ascending. Those of a later try may not have that log.
    Hlc after;                   // The home has stamped or promised nothing above this.
    Hlc split_at;                // Its last write.
    bool operator==(const Split&) const = default;
};

// Drops the twins. It begins a new epoch, so the home may write again, and no Split can follow.
struct GiveUpSplit {
    GroupId group;
    std::uint64_t epoch = 0;
    SplitTrouble why = SplitTrouble::kLag;
    bool operator==(const GiveUpSplit&) const = default;
};

// ---- Replicas -----------------------------------------------------------------------------------

// Adds a replica on a node (kNoNode: none), or removes one (kNobody: none), or both. Answers the
// new replica and the number of the change.
struct PlaceReplica {
    GroupId group;
    std::uint64_t expected_change = 0;
    NodeId add;
    ReplicaId remove;
    bool operator==(const PlaceReplica&) const = default;
};
// Names the nodes of all voters, for a group that reaches over regions (global.h). It changes to
// them in one step. Answers the number of the change.
struct PlaceAll {
    GroupId group;
    std::uint64_t expected_change = 0;
    std::vector<NodeId> nodes;
    bool operator==(const PlaceAll&) const = default;
};
struct PreferLeader {
    GroupId group;
    ReplicaId replica;  // kNobody: no preference.
    bool operator==(const PreferLeader&) const = default;
};
// A group's leader reports the membership that its log has decided. The leader knew the partition's
// changes up to `change` (next_change.h has the rule).
struct ReportMembers {
    GroupId group;
    std::uint64_t index = 0;
    std::uint64_t change = 0;
    std::map<ReplicaId, Role> roles;
    bool operator==(const ReportMembers&) const = default;
};
// A node reports that it has destroyed the replica.
struct ReplicaGone {
    GroupId group;
    ReplicaId replica;
    NodeId node;
    bool operator==(const ReplicaGone&) const = default;
};
// A node reports that the replica is lost, or may have forgotten promises. Answers its successor on
// the same node, or kNobody if there is none.
//
// This is safe because the lost replica never answers again. Like a dead one, it is missing from
// every quorum of the present membership, and leaves only by a change that such a quorum agrees to.
// So it gets a successor only while the others are a quorum. Otherwise the partition has lost its
// majority (branch.h), none of its replicas is destroyed, and an operator decides.
struct ReplicaLost {
    GroupId group;  // May be the directory's own group.
    ReplicaId replica;
    NodeId node;
    bool operator==(const ReplicaLost&) const = default;
};

// A command's position here is its number on the wire: add new ones at the end.
using Command =
    std::variant<Bootstrap, SetFeatureLevel, Join, UpdateMember, StartServing, Drain, Undrain,
                 Remove, Rehearse, CreateKeyspace, DropKeyspace, SetPolicy, PlaceReplica,
                 PreferLeader, ReportMembers, ReplicaGone, ReplicaLost, SetRegions, OpenBranches,
                 AddRegion, PauseRegion, MoveHome, SetStandbys, FailOver, GiveUpCut, ChangeSettings,
                 SetDirectoryVoters, SealPartition, ChangeMode, ReplaceView, PlaceAll, ConfirmPin,
                 OpenChild, FollowSun, Rejoin, BeginSplit, Split, GiveUpSplit, AskForSplit,
                 SetHealing, SetDead, RenameKeyspace, NoteEvent, NoteComparison>;

std::string_view name_of(const Command& command);  // For messages, such as "join".

// Returns the lowest feature level at which all members can read the command. It must not be
// written below that level: a member that cannot read its log stops.
std::uint64_t feature_level_of(const Command& command);

//     byte    feature level of the format: feature_level_of()
//     byte    which, from 1
//     then its fields in order: numbers and ids as varints, texts with a length, stamps 8 bytes,
//     flags and choices a byte, lists with a count
Bytes encode(const Command& command);

// kInvalid: the command's level is above `level_known`.
Result<Command> decode_command(ByteView bytes,
                               std::uint64_t level_known = model::kFeatureLevelMadeUp);

struct Answer {
    bool changed = false;  // The command changed the directory.
    NodeId node;           // Bootstrap, Join, Rejoin.
    KeyspaceId keyspace;   // Bootstrap, CreateKeyspace.
    ReplicaId replica;     // PlaceReplica, ReplicaLost.
    // SetPolicy, SetRegions: the version. PlaceReplica, ReplicaLost: the change.
    std::uint64_t number = 0;

    bool operator==(const Answer&) const = default;
};

}  // namespace distkv::directory
