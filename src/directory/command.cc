#include "directory/command.h"

#include <array>

#include "base/check.h"
#include "directory/fields.h"

namespace distkv::directory {
namespace {

template <class Fields, Like<Bootstrap> T>
void fields(Fields& f, T& command) {
    f.id(command.cluster);
    f.text(command.name, kNameBytesMax);
    f.stamp(command.created);
    f.raw(command.join_secret);
    f.number(command.feature_level);
    f.text(command.region, kNameBytesMax);
    f.raw(command.incarnation.bytes);
    fields(f, command.info);
    f.number(command.partitions);
    f.number(command.replication_factor);
}

template <class Fields, Like<SetFeatureLevel> T>
void fields(Fields& f, T& command) {
    f.number(command.level);
}

template <class Fields, Like<ChangeSettings> T>
void fields(Fields& f, T& command) {
    using Only = model::SettingChange::Only;
    f.number(command.id);
    // One command may remove all settings, and set as many.
    f.list(command.changes, 2 * model::kSharedSettingsMax, [](auto& f, auto& change) {
        kSharedText(f, change.name);
        f.maybe(change.text, kSharedText);
        f.choice(change.only, Only::kAlways, Only::kIfPresent);
    });
}

template <class Fields, Like<Join> T>
void fields(Fields& f, T& command) {
    f.raw(command.incarnation.bytes);
    f.text(command.region, kNameBytesMax);
    fields(f, command.info);
    f.stamp(command.said);
}

template <class Fields, Like<UpdateMember> T>
void fields(Fields& f, T& command) {
    f.id(command.node);
    f.raw(command.incarnation.bytes);
    fields(f, command.info);
    f.stamp(command.said);
}

template <class Fields, class T>
    requires Like<T, Activate> || Like<T, Drain> || Like<T, Undrain>
void fields(Fields& f, T& command) {
    f.id(command.node);
}

template <class Fields, Like<Remove> T>
void fields(Fields& f, T& command) {
    f.id(command.node);
    f.flag(command.forced);
}

template <class Fields, Like<SetDirectoryVoter> T>
void fields(Fields& f, T& command) {
    f.id(command.node);
    f.flag(command.voter);
}

// The nodes of each partition.
template <class Fields, Like<std::vector<std::vector<NodeId>>> T>
void fields(Fields& f, T& placement) {
    f.list(placement, kPartitionsMax,
           [](auto& f, auto& nodes) { f.list(nodes, kReplicationFactorMax, kEachId); });
}

template <class Fields, Like<CreateKeyspace> T>
void fields(Fields& f, T& command) {
    f.text(command.name, kNameBytesMax);
    f.number(command.replication_factor);
    f.stamp(command.created);
    fields(f, command.placement);
    f.since(2, command.history_ms, 0, kNumber);
    f.since(2, command.regions, {},
            [](auto& f, auto& regions) { f.list(regions, kRegionsMax, kEachId); });
    f.since(2, command.level, model::Level::kStrong, kLevel);
    f.since(2, command.protection, {}, kProtection);
    f.since(2, command.limit, {}, kLimit);
}

template <class Fields, Like<DropKeyspace> T>
void fields(Fields& f, T& command) {
    f.id(command.keyspace);
}

template <class Fields, Like<SetPolicy> T>
void fields(Fields& f, T& command) {
    f.id(command.keyspace);
    f.number(command.expected_version);
    f.number(command.replication_factor);
}

template <class Fields, Like<SetHistory> T>
void fields(Fields& f, T& command) {
    f.id(command.keyspace);
    f.number(command.expected_version);
    f.number(command.history_ms);
}

template <class Fields, Like<SetRegions> T>
void fields(Fields& f, T& command) {
    f.id(command.keyspace);
    f.number(command.expected_version);
    f.list(command.regions, kRegionsMax, kEachId);
}

template <class Fields, Like<SetLevel> T>
void fields(Fields& f, T& command) {
    f.id(command.keyspace);
    f.number(command.expected_version);
    kLevel(f, command.level);
}

template <class Fields, Like<OpenBranches> T>
void fields(Fields& f, T& command) {
    f.id(command.keyspace);
    f.id(command.region);
    fields(f, command.placement);
}

template <class Fields, Like<AddRegion> T>
void fields(Fields& f, T& command) {
    f.text(command.name, kNameBytesMax);
    f.text(command.at, kNameBytesMax);
}

template <class Fields, Like<PauseRegion> T>
void fields(Fields& f, T& command) {
    f.id(command.keyspace);
    f.id(command.region);
    f.flag(command.paused);
}

template <class Fields, Like<MoveHome> T>
void fields(Fields& f, T& command) {
    f.id(command.group);
    f.id(command.to);
    f.number(command.epoch);
    f.stamp(command.after);
    f.stamp(command.at);
    f.list(command.level, kRegionsMax, kEachId);
    f.flag(command.lossy);
    f.stamp(command.kept_until);
    f.flag(command.cuts);
}

template <class Fields, Like<SetStandbys> T>
void fields(Fields& f, T& command) {
    f.id(command.group);
    f.number(command.epoch);
    f.number(command.version);
    f.list(command.confirms, kRegionsMax, kEachId);
    f.list(command.wanted, kRegionsMax, kEachId);
}

template <class Fields, Like<SetProtection> T>
void fields(Fields& f, T& command) {
    f.id(command.keyspace);
    f.number(command.expected_version);
    kProtection(f, command.protection);
}

template <class Fields, Like<SetLimit> T>
void fields(Fields& f, T& command) {
    f.id(command.keyspace);
    f.number(command.expected_version);
    kLimit(f, command.limit);
}

template <class Fields, Like<FailOver> T>
void fields(Fields& f, T& command) {
    f.choice(command.cause, FailoverCause::kSilence, FailoverCause::kPlanned);
    f.table(command.homes, kPartitionsMax, kNumber);
    f.id(command.to);
    f.stamp(command.at);
    f.number(command.silent_ms);
}

template <class Fields, Like<GiveUpCut> T>
void fields(Fields& f, T& command) {
    f.id(command.keyspace);
    f.stamp(command.cut);
}

template <class Fields, Like<Place> T>
void fields(Fields& f, T& command) {
    f.id(command.group);
    f.number(command.expected_change);
    f.id(command.add);
    f.id(command.remove);
}

template <class Fields, Like<PreferLeader> T>
void fields(Fields& f, T& command) {
    f.id(command.group);
    f.id(command.replica);
}

template <class Fields, Like<ReportMembers> T>
void fields(Fields& f, T& command) {
    f.id(command.group);
    f.number(command.index);
    f.number(command.change);
    f.table(command.roles, raft::kMembersMax,
            [](auto& f, auto& role) { f.choice(role, Role::kLearner, Role::kOutgoing); });
}

template <class Fields, class T>
    requires Like<T, ReplicaGone> || Like<T, ReplicaLost>
void fields(Fields& f, T& command) {
    f.id(command.group);
    f.id(command.replica);
    f.id(command.node);
}

// Returns a command of that kind with default fields.
template <std::size_t Kind = 0>
Command make(std::size_t kind) {
    if constexpr (Kind + 1 < std::variant_size_v<Command>) {
        if (kind != Kind) {
            return make<Kind + 1>(kind);
        }
    }
    return Command(std::in_place_index<Kind>);
}

}  // namespace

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
        "set directory voter",
        "create keyspace",
        "drop keyspace",
        "set policy",
        "place",
        "prefer leader",
        "report members",
        "replica gone",
        "replica lost",
        "set history",
        "set regions",
        "open branches",
        "set level",
        "add region",
        "pause region",
        "move home",
        "set standbys",
        "set protection",
        "fail over",
        "give up cut",
        "change settings",
        "set limit"};
    return kNames[command.index()];
}

std::uint64_t feature_level_of(const Command& command) {
    ToBytes f(model::kFeatureLevelKnown);
    std::visit([&f](const auto& which) { fields(f, which); }, command);
    const bool is_new = command.index() >= Command(SetHistory{}).index();
    return std::max<std::uint64_t>(f.level_needed(), is_new ? 2 : 1);
}

base::Bytes encode(const Command& command) {
    ToBytes f(feature_level_of(command));
    f.out().fixed(static_cast<std::uint8_t>(command.index() + 1));
    std::visit([&f](const auto& which) { fields(f, which); }, command);
    return std::move(f.out()).take();
}

base::Result<Command> decode_command(base::ByteView bytes, std::uint64_t level_known) {
    FromBytes f(bytes);
    const std::uint64_t format = TRY(f.begin(level_known));
    const auto kind = TRY(f.in().fixed<std::uint8_t>());
    if (kind < 1 || kind > std::variant_size_v<Command>) {
        return base::fail(base::Errc::kCorrupt, "a command of the directory of kind " +
                                                    std::to_string(kind) + " is not known");
    }
    Command command = make(kind - 1U);
    std::visit([&f](auto& which) { fields(f, which); }, command);
    TRY(f.finish());
    if (format != feature_level_of(command)) {
        return base::fail(base::Errc::kCorrupt, "'" + std::string(name_of(command)) +
                                                    "' is not written in the format of level " +
                                                    std::to_string(format));
    }
    return command;
}

}  // namespace distkv::directory
