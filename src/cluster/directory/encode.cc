// The bytes of commands and of the contents, as lists of fields (base/fields.h).
//
// The version byte of both is the feature level of the format (model/feature_level.h). A field
// added later is wrapped in `f.since(level, ...)`. Below that level it is not written, and decodes
// as the value that was implied before the field existed.

#include "directory/check.h"
#include "directory/command.h"
#include "model/feature_level.h"

namespace distkv::directory {

using base::Like;

// Returns the level of the format of `bytes`. `known` is the highest readable level.
inline Result<std::uint8_t> format_level(ByteView bytes, std::uint64_t known) {
    const auto level = TRY(base::Decoder(bytes).fixed<std::uint8_t>());
    if (level == 0) {
        return fail(Errc::kCorrupt, "no format is of feature level 0");
    }
    if (level > known) {
        return fail(Errc::kInvalid, "it needs feature level " + std::to_string(level) +
                                        ", and this program knows " + std::to_string(known) +
                                        ": it is too old for this cluster");
    }
    return level;
}

inline constexpr base::BytesUpTo kSharedText{model::kSharedBytesMax};
inline constexpr auto kRegions = [](auto& f, auto& regions) {
    f.list(regions, kRegionsMax, "region");
};

void fields(auto& f, Like<MemberInfo> auto& info) {
    f.bytes(info.endpoints.peer, kEndpointBytesMax);
    f.bytes(info.endpoints.resp, kEndpointBytesMax);
    f.bytes(info.endpoints.http, kEndpointBytesMax);
    f.bytes(info.endpoints.cluster, kEndpointBytesMax);
    f.bytes(info.rack, kNameBytesMax);
    f(info.weight);
    f.bytes(info.software, kNameBytesMax);
    f(info.feature_level, info.reactors);
}

void fields(auto& f, Like<Event> auto& event) {
    f(event.at, event.node);
    f.choice(event.kind, EventKind::kFailover, EventKind::kChange);
    f.bytes(event.text, kEventBytesMax);
    f.bytes(event.user, kEventBytesMax);
}

inline constexpr auto kSplitCause = [](auto& f, auto& cause) {
    f.choice(cause, SplitCause::kNone, SplitCause::kSize);
};

// ---- Commands

constexpr auto kSettingChanges = [](auto& f, auto& changes) {
    using Only = model::SettingChange::Only;
    // One command may remove all settings, and set as many.
    f.list(changes, 2 * model::kSharedSettingsMax, "change", [](auto& f, auto& change) {
        kSharedText(f, change.name);
        f.maybe(change.text, "text", kSharedText);
        f.choice(change.only, Only::kAlways, Only::kIfUnchanged);
        if (change.only == Only::kIfUnchanged) {
            kSharedText(f, change.before);
        }
    });
};

void fields(auto& f, Like<Bootstrap> auto& command) {
    f(command.cluster);
    f.bytes(command.name, kNameBytesMax);
    f(command.created, command.feature_level);
    f.bytes(command.region, kNameBytesMax);
    f(command.incarnation.bytes, command.info, command.partitions, command.replication_factor);
    kSettingChanges(f, command.settings);
}

void fields(auto& f, Like<SetFeatureLevel> auto& command) {
    f(command.level);
}

void fields(auto& f, Like<ChangeSettings> auto& command) {
    f(command.id);
    kSettingChanges(f, command.changes);
}

void fields(auto& f, Like<Join> auto& command) {
    f(command.incarnation.bytes);
    f.bytes(command.region, kNameBytesMax);
    f(command.info, command.said);
}

void fields(auto& f, Like<UpdateMember> auto& command) {
    f(command.node, command.incarnation.bytes, command.info, command.said);
}

template <class T>
    requires Like<T, StartServing> || Like<T, Drain> || Like<T, Undrain>
void fields(auto& f, T& command) {
    f(command.node);
}

void fields(auto& f, Like<Remove> auto& command) {
    f(command.node, command.forced);
}

void fields(auto& f, Like<Rehearse> auto& command) {
    f.since(model::kFeatureLevelMadeUp, command.is_new, false);
}

void fields(auto& f, Like<SetDirectoryVoters> auto& command) {
    f.list(command.nodes, kNodesMax, "node");
}

// The nodes of each partition.
void placement_fields(auto& f, auto& placement) {
    f.list(placement, kPartitionsMax, "partition",
           [](auto& f, auto& nodes) { f.list(nodes, kReplicationFactorMax, "node"); });
}

void fields(auto& f, Like<CreateKeyspace> auto& command) {
    f.bytes(command.name, kNameBytesMax);
    f(command.policy, command.created);
    placement_fields(f, command.placement);
    kRegions(f, command.regions);
    f(command.spreads);
}

void fields(auto& f, Like<DropKeyspace> auto& command) {
    f(command.keyspace);
}

void fields(auto& f, Like<ReplaceView> auto& command) {
    f(command.old, command.rebuilt);
}

void fields(auto& f, Like<SetPolicy> auto& command) {
    f(command.keyspace, command.expected_version, command.policy);
}

void fields(auto& f, Like<SetRegions> auto& command) {
    f(command.keyspace, command.expected_version);
    f.list(command.regions, kRegionsMax, "region");
    f.bits(command.spreads, command.pauses_sun);
    if (f.goes_on(!command.kept_until.empty())) {
        f.table(command.kept_until, kRegionsMax, "region");
        f.check(!command.kept_until.empty(), "the command ends with no timestamps of regions");
    }
}

void fields(auto& f, Like<OpenBranches> auto& command) {
    f(command.keyspace, command.region);
    placement_fields(f, command.placement);
}

void fields(auto& f, Like<AddRegion> auto& command) {
    f.bytes(command.name, kNameBytesMax);
    f.bytes(command.at, kNameBytesMax);
}

void fields(auto& f, Like<PauseRegion> auto& command) {
    f(command.keyspace, command.region, command.paused);
}

void fields(auto& f, Like<ConfirmPin> auto& command) {
    f(command.keyspace, command.policy_version, command.node, command.at);
}

void fields(auto& f, Like<OpenChild> auto& command) {
    f(command.keyspace, command.found_key);
}

void fields(auto& f, Like<FollowSun> auto& command) {
    f(command.keyspace, command.expected_version, command.last_move, command.to, command.at);
}

void fields(auto& f, Like<MoveHome> auto& command) {
    f(command.group, command.to, command.epoch, command.after, command.at);
    f.list(command.level, kRegionsMax, "branch");
    f(command.lossy, command.kept_until);
    f.bits(command.cuts, command.is_takeover, command.is_unverified);
    f(command.inherits);
}

void fields(auto& f, Like<SetStandbys> auto& command) {
    f(command.group, command.epoch, command.version);
    f.list(command.confirms, kRegionsMax, "branch");
    f.list(command.wanted, kRegionsMax, "branch");
}

void fields(auto& f, Like<FailOver> auto& command) {
    f.choice(command.cause, FailoverCause::kSilence, FailoverCause::kCannotWrite);
    f.table(command.homes, kPartitionsMax, "home");
    f(command.to, command.at, command.silent_ms);
    f.since(model::kFeatureLevel2, command.forgotten_from, Hlc{});
    f.since(model::kFeatureLevel2, command.forgotten_until, Hlc{});
}

void fields(auto& f, Like<Rejoin> auto& command) {
    f(command.node, command.revision);
    f.table(command.epochs, kPartitionsMax, "home");
    f.since(model::kFeatureLevel2, command.last_decision, 0);
    f.check(command.last_decision != 0, "it names no decision");
}

// For a command that release 1.0 does not know, whatever its fields are. It takes no bytes.
void needs_level_2(auto& f) {
    bool is_new = true;
    f.since(model::kFeatureLevel2, is_new, false, [](auto& /*f*/, auto& /*is_new*/) {});
}

void fields(auto& f, Like<SetHealing> auto& command) {
    needs_level_2(f);
    f.maybe(command.after_s, "seconds");
    f.maybe(command.is_paused, "pause");
}

void fields(auto& f, Like<SetDead> auto& command) {
    needs_level_2(f);
    f(command.node, command.is_dead);
}

void fields(auto& f, Like<NoteComparison> auto& command) {
    needs_level_2(f);
    f(command.keyspace, command.slot, command.differs);
}

void fields(auto& f, Like<RenameKeyspace> auto& command) {
    needs_level_2(f);
    f(command.keyspace);
    f.bytes(command.from, kNameBytesMax);
    f.bytes(command.to, kNameBytesMax);
    f(command.settings_version);
    kSettingChanges(f, command.users);
}

void fields(auto& f, Like<NoteEvent> auto& command) {
    needs_level_2(f);
    f(command.event);
}

void fields(auto& f, Like<GiveUpCut> auto& command) {
    f(command.keyspace, command.cut);
}

void fields(auto& f, Like<SealPartition> auto& command) {
    f(command.group, command.epoch);
}

void fields(auto& f, Like<ChangeMode> auto& command) {
    f(command.group, command.epoch);
    f.list(command.level, kRegionsMax, "branch");
    f(command.after.word, command.inherits.word);
}

void home_of_split(auto& f, auto& command) {
    needs_level_2(f);
    f(command.group, command.epoch);
}

void fields(auto& f, Like<AskForSplit> auto& command) {
    home_of_split(f, command);
    kSplitCause(f, command.cause);
    f.choice(command.but, SplitTrouble::kNone, SplitTrouble::kAllBusy);
}

void fields(auto& f, Like<BeginSplit> auto& command) {
    home_of_split(f, command);
}

void fields(auto& f, Like<Split> auto& command) {
    home_of_split(f, command);
    f.list(command.twins, kRegionsMax, "twin");
    f(command.after.word, command.split_at.word);
}

void fields(auto& f, Like<GiveUpSplit> auto& command) {
    home_of_split(f, command);
    f.choice(command.why, SplitTrouble::kSilence, SplitTrouble::kLag);
}

void fields(auto& f, Like<PlaceReplica> auto& command) {
    f(command.group, command.expected_change, command.add, command.remove);
}

void fields(auto& f, Like<PlaceAll> auto& command) {
    f(command.group, command.expected_change);
    f.list(command.nodes, kReplicationFactorMax, "node");
}

void fields(auto& f, Like<PreferLeader> auto& command) {
    f(command.group, command.replica);
}

void fields(auto& f, Like<ReportMembers> auto& command) {
    f(command.group, command.index, command.change);
    f.table(command.roles, raft::kVotersMax, "replica",
            [](auto& f, auto& role) { f.choice(role, Role::kLearner, Role::kOutgoing); });
}

template <class T>
    requires Like<T, ReplicaGone> || Like<T, ReplicaLost>
void fields(auto& f, T& command) {
    f(command.group, command.replica, command.node);
}

void fields(auto& f, Like<Command> auto& command, std::uint64_t level) {
    f.version(static_cast<std::uint8_t>(level));
    f.variant(command, 1, "kind of command");
}

std::string_view name_of(const Command& command) {
    static constexpr std::array<std::string_view, std::variant_size_v<Command>> kNames = {
        "bootstrap",
        "set feature level",
        "join",
        "update member",
        "activate",
        "drain",
        "undrain",
        "remove",
        "rehearse",
        "create keyspace",
        "drop keyspace",
        "set policy",
        "place",
        "prefer leader",
        "report members",
        "replica gone",
        "replica lost",
        "set regions",
        "open copies in regions",
        "add region",
        "pause region",
        "move home",
        "set standbys",
        "fail over",
        "give up cut",
        "change settings",
        "set directory voters",
        "seal partition",
        "change mode",
        "replace view",
        "place all",
        "confirm pin",
        "open child",
        "follow sun",
        "rejoin",
        "begin split",
        "split",
        "give up split",
        "ask for split",
        "set healing",
        "set dead",
        "rename keyspace",
        "note event",
        "note comparison"};
    return kNames[command.index()];
}

std::uint64_t feature_level_of(const Command& command) {
    base::Encoder unused;
    base::ToBytes f(unused);
    fields(f, command, model::kFeatureLevelKnown);
    return f.version_needed();
}

Bytes encode(const Command& command) {
    return base::to_bytes(command, base::fields_with(feature_level_of(command)));
}

Result<Command> decode_command(ByteView bytes, std::uint64_t level_known) {
    const std::uint64_t format = TRY(format_level(bytes, level_known));
    Command command = TRY(base::from_bytes<Command>(bytes, {}, base::fields_with(format)));
    if (format != feature_level_of(command)) {
        return fail(Errc::kCorrupt, "'{}' is not written in the format of level {}",
                    name_of(command), format);
    }
    return command;
}

// ---- Contents

namespace {

// Every node that may read the contents knows the cluster's level.
std::uint64_t format_of(const Cluster& cluster) {
    return std::clamp<std::uint64_t>(cluster.feature_level, 1, model::kFeatureLevelKnown);
}

}  // namespace

void fields(auto& f, Like<Region> auto& region) {
    f.bytes(region.name, kNameBytesMax);
    f(region.incarnation);
    f.bytes(region.at, kNameBytesMax);
}

void fields(auto& f, Like<Cluster> auto& cluster) {
    f(cluster.id);
    f.bytes(cluster.name, kNameBytesMax);
    f(cluster.feature_level, cluster.created);
    f.table(cluster.regions, kRegionsMax, "region");
    f(cluster.next_node, cluster.next_group, cluster.next_replica, cluster.next_keyspace);
    f(cluster.revision);
    f.since(model::kFeatureLevel2, cluster.healing, Healing{}, [](auto& f, auto& healing) {
        f(healing.after_s, healing.is_paused);
        f.check(healing.after_s <= kHealAfterSecondsMax, "healing waits too long");
    });
}

void fields(auto& f, Like<Member> auto& member) {
    f(member.incarnation.bytes, member.region, member.info);
    f.choice(member.state, MemberState::kJoining, MemberState::kRemoved);
    f(member.said, member.directory_replica, member.directory_voter);
    f.since(model::kFeatureLevel2, member.knows_more, false);
    f.since(model::kFeatureLevel2, member.is_dead, false);
}

void fields(auto& f, Like<Failover> auto& failover) {
    f(failover.id);
    f.choice(failover.cause, FailoverCause::kSilence, FailoverCause::kCannotWrite);
    f(failover.from, failover.to, failover.silent_ms, failover.decided, failover.finished);
    f(failover.partitions, failover.settled, failover.lossy, failover.kept_until);
    f.bits(failover.is_cut, failover.is_unverified);
    f.maybe(failover.quorum_kept_until, "quorum kept until");
    f(failover.loss_revision);
}

void fields(auto& f, Like<Keyspace> auto& keyspace) {
    f.bytes(keyspace.name, kNameBytesMax);
    f(keyspace.partitions, keyspace.policy(), keyspace.policy_version, keyspace.created);
    f.choice(keyspace.state, KeyspaceState::kLive, KeyspaceState::kDropping);
    kRegions(f, keyspace.regions);
    kRegions(f, keyspace.paused);
    f.list(keyspace.failovers, kFailoversMax, "failover");
    bool has_drops = !keyspace.drops.empty();
    const auto needs_places = [&keyspace] {
        return !keyspace.pins.empty() || keyspace.sun_moved != Hlc{} || !keyspace.children.empty();
    };
    bool has_places = needs_places();
    f.bits(keyspace.spreads, has_drops, keyspace.was_active, has_places, keyspace.is_opening);
    f(keyspace.changing);
    if (has_drops) {
        f.list(keyspace.drops, kDropsMax, "drop", [](auto& f, auto& drop) {
            f(drop.region, drop.kept_until, drop.revision);
            f.since(model::kFeatureLevel2, drop.next_group, GroupId{});
        });
        f.check(!keyspace.drops.empty(), "drops are announced, and none follow");
    }
    if (has_places) {
        f.list(keyspace.pins, kPinRecordsMax, "pin",
               [](auto& f, auto& one) { f(one.pin, one.policy_version, one.holds_since); });
        f.list(keyspace.unconfirmed, kNodesMax, "node");
        f(keyspace.sun_moved);
        f.table(keyspace.children, model::kChildrenMax, "child");
        f.check(needs_places(), "places are announced, and none follow");
    }
    f.since(model::kFeatureLevel2, keyspace.splits, {}, [](auto& f, auto& all) {
        f.table(all, std::to_underlying(SplitCause::kSize), "cause", base::ByType{}, kSplitCause);
    });
    f.since(model::kFeatureLevel2, keyspace.split_trouble, SplitTrouble::kNone,
            [](auto& f, auto& why) { f.choice(why, SplitTrouble::kNone, SplitTrouble::kAllBusy); });
    f.since(model::kFeatureLevel2, keyspace.was_audited, false);
    f.since(model::kFeatureLevel2, keyspace.former_name, {}, base::BytesUpTo{kNameBytesMax});
    f.since(model::kFeatureLevel2, keyspace.first_name, {}, base::BytesUpTo{kNameBytesMax});
    f.since(model::kFeatureLevel2, keyspace.differing, {},
            [](auto& f, auto& slots) { f.set(slots, kPartitionsMax, "slot"); });
    f.since(model::kFeatureLevel2, keyspace.older_failovers, {});
}

void fields(auto& f, Like<Replica> auto& replica) {
    f(replica.node, replica.reactor);
    f.choice(replica.wanted, Wanted::kVoter, Wanted::kGone);
    f(replica.since);
    f.choice(replica.role, Role::kNone, Role::kOutgoing);
    f(replica.lost, replica.destroyed);
}

void fields(auto& f, Like<Standbys> auto& standbys) {
    f(standbys.version);
    f.list(standbys.wanted, kRegionsMax, "standby");
    f.list(standbys.confirmed, kRegionsMax, "standby");
}

void fields(auto& f, Like<Branch> auto& partition) {
    f(partition.keyspace, partition.slots.from, partition.slots.until, partition.epoch);
    f(partition.change, partition.reported_change, partition.reported_index);
    f.table(partition.replicas, kReplicasMax, "replica");
    f.list(partition.initial, kReplicationFactorMax, "replica");
    f(partition.preferred_leader);
    f(partition.region, partition.follows, partition.after.word, partition.cut.word);
    f(partition.inherits.word, partition.standbys);
    f.choice(partition.deposed, Deposed::kNo, Deposed::kAtAnyCost);
    bool active = partition.mode == Mode::kActive;
    f.bits(active, partition.is_sealed);
    f.derive(partition.mode, active ? Mode::kActive : Mode::kPrimary);
    f(partition.mode_changes);
    f.since(model::kFeatureLevel2, partition.splits, 0);
    f.since(model::kFeatureLevel2, partition.wants_split, SplitCause::kNone, kSplitCause);
    f.since(model::kFeatureLevel2, partition.split_at.word, 0);
    f.since(model::kFeatureLevel2, partition.twin_since, 0);
}

void fields(auto& f, Like<Contents> auto& contents, std::uint64_t level) {
    f.version(static_cast<std::uint8_t>(level));
    f(contents.cluster);
    f.table(contents.members, kNodesMax + kTombstonesMax, "member");
    f.table(contents.keyspaces, kPartitionsMax, "keyspace");
    f.table(contents.branches, kPartitionsMax, "partition");
    f.table(contents.settings.texts, 2 * model::kSharedSettingsMax, "setting", kSharedText,
            kSharedText);
    f(contents.settings.version);
    f.list(contents.settings_changed_by, kSettingsCommandsMax, "command");
    f.since(model::kFeatureLevel2, contents.decisions, {},
            [](auto& f, auto& all) { f.list(all, kDecisionsMax, "decision"); });
    f.since(model::kFeatureLevel2, contents.events, {}, [](auto& f, auto& all) {
        f.list(all, kEventsMax * (std::to_underlying(EventKind::kChange) + 1U), "event");
    });
}

Bytes Contents::encode() const {
    return base::to_bytes(*this, base::fields_with(format_of(cluster)));
}

Result<Contents> Contents::decode(ByteView bytes, std::uint64_t level_known) {
    const std::uint64_t format = TRY(format_level(bytes, level_known));
    Contents contents = TRY(base::from_bytes<Contents>(bytes, {}, base::fields_with(format)));
    if (format != format_of(contents.cluster)) {
        return fail(Errc::kCorrupt,
                    "a directory at feature level {} is written in the format of level {}",
                    contents.cluster.feature_level, format);
    }
    const std::vector<std::string> wrong = check(contents);
    if (!wrong.empty()) {
        return fail(Errc::kCorrupt, "a directory in which " + wrong.front());
    }
    return contents;
}

}  // namespace distkv::directory
