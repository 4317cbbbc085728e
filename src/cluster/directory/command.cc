#include "directory/command.h"

#include "directory/fields.h"

namespace distkv::directory {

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
        "note event"};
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

}  // namespace distkv::directory
