#include <algorithm>

#include "directory/check.h"
#include "directory/contents.h"
#include "directory/fields.h"

namespace distkv::directory {
namespace {

// Every node that may read the contents knows the cluster's level.
std::uint64_t format_of(const Cluster& cluster) {
    return std::clamp<std::uint64_t>(cluster.feature_level, 1, model::kFeatureLevelKnown);
}

template <class Fields, Like<Region> T>
void fields(Fields& f, T& region) {
    f.text(region.name, kNameBytesMax);
    f.since(2, region.incarnation, 1, kNumber);
    f.since(2, region.at, {}, [](auto& f, auto& at) { f.text(at, kNameBytesMax); });
}

template <class Fields, Like<Cluster> T>
void fields(Fields& f, T& cluster) {
    f.id(cluster.id);
    f.text(cluster.name, kNameBytesMax);
    f.number(cluster.feature_level);
    f.stamp(cluster.created);
    f.raw(cluster.join_secret);
    f.table(cluster.regions, kRegionsMax, [](auto& f, auto& region) { fields(f, region); });
    f.id(cluster.next_node);
    f.id(cluster.next_group);
    f.id(cluster.next_replica);
    f.id(cluster.next_keyspace);
    f.number(cluster.revision);
}

template <class Fields, Like<Member> T>
void fields(Fields& f, T& member) {
    f.raw(member.incarnation.bytes);
    f.id(member.region);
    fields(f, member.info);
    f.choice(member.state, MemberState::kJoining, MemberState::kRemoved);
    f.stamp(member.said);
    f.id(member.directory_replica);
    f.flag(member.directory_voter);
}

template <class Fields, Like<Failover> T>
void fields(Fields& f, T& failover) {
    f.number(failover.id);
    f.choice(failover.cause, FailoverCause::kSilence, FailoverCause::kPlanned);
    f.id(failover.from);
    f.id(failover.to);
    f.number(failover.silent_ms);
    f.stamp(failover.decided);
    f.stamp(failover.finished);
    f.number(failover.partitions);
    f.number(failover.settled);
    f.number(failover.lossy);
    f.stamp(failover.kept_until);
    f.flag(failover.is_cut);
}

template <class Fields, Like<Keyspace> T>
void fields(Fields& f, T& keyspace) {
    f.text(keyspace.name, kNameBytesMax);
    f.number(keyspace.partitions);
    f.number(keyspace.replication_factor);
    f.number(keyspace.policy_version);
    f.stamp(keyspace.created);
    f.choice(keyspace.state, KeyspaceState::kActive, KeyspaceState::kDropping);
    f.since(2, keyspace.history_ms, 0, kNumber);
    f.since(2, keyspace.regions, {},
            [](auto& f, auto& regions) { f.list(regions, kRegionsMax, kEachId); });
    f.since(2, keyspace.level, model::Level::kStrong, kLevel);
    f.since(2, keyspace.paused, {},
            [](auto& f, auto& regions) { f.list(regions, kRegionsMax, kEachId); });
    f.since(2, keyspace.protection, {}, kProtection);
    f.since(2, keyspace.failovers, {}, [](auto& f, auto& failovers) {
        f.list(failovers, kFailoversMax, [](auto& f, auto& one) { fields(f, one); });
    });
    f.since(2, keyspace.limit, {}, kLimit);
}

template <class Fields, Like<Replica> T>
void fields(Fields& f, T& replica) {
    f.id(replica.node);
    f.choice(replica.wanted, Wanted::kVoter, Wanted::kGone);
    f.number(replica.since);
    f.choice(replica.role, Role::kNone, Role::kOutgoing);
    f.flag(replica.lost);
    f.flag(replica.destroyed);
}

template <class Fields, Like<Standbys> T>
void fields(Fields& f, T& standbys) {
    f.number(standbys.version);
    f.list(standbys.wanted, kRegionsMax, kEachId);
    f.list(standbys.confirmed, kRegionsMax, kEachId);
}

template <class Fields, Like<Partition> T>
void fields(Fields& f, T& partition) {
    f.id(partition.keyspace);
    f.id(partition.slots.from);
    f.id(partition.slots.until);
    f.number(partition.epoch);
    f.number(partition.change);
    f.number(partition.reported_change);
    f.number(partition.reported_index);
    f.table(partition.replicas, kReplicasMax, [](auto& f, auto& replica) { fields(f, replica); });
    f.list(partition.initial, kReplicationFactorMax, kEachId);
    f.id(partition.preferred_leader);
    f.since(2, partition.region, {}, kEachId);
    f.since(2, partition.follows, {}, kEachId);
    f.since(2, partition.after.word, 0, kNumber);
    f.since(2, partition.cut.word, 0, kNumber);
    f.since(2, partition.standbys, {}, [](auto& f, auto& standbys) { fields(f, standbys); });
    f.since(2, partition.deposed, Deposed::kNo,
            [](auto& f, auto& deposed) { f.choice(deposed, Deposed::kNo, Deposed::kAtAnyCost); });
}

template <class Fields, Like<Contents> T>
void fields(Fields& f, T& contents) {
    const auto each = [](auto& f, auto& value) { fields(f, value); };
    fields(f, contents.cluster);
    f.table(contents.members, kNodesMax + kTombstonesMax, each);
    f.table(contents.keyspaces, kPartitionsMax, each);
    f.table(contents.partitions, kPartitionsMax, each);
    f.since(2, contents.settings, {}, [](auto& f, auto& settings) {
        f.table(settings.texts, model::kSharedSettingsMax, kSharedText, kSharedText);
        f.number(settings.version);
    });
    f.since(2, contents.settings_changed_by, {},
            [](auto& f, auto& ids) { f.list(ids, kSettingsCommandsMax, kNumber); });
}

}  // namespace

base::Bytes Contents::encode() const {
    ToBytes f(format_of(cluster));
    fields(f, *this);
    return std::move(f.out()).take();
}

base::Result<Contents> Contents::decode(base::ByteView bytes, std::uint64_t level_known) {
    FromBytes f(bytes);
    const std::uint64_t format = TRY(f.begin(level_known));
    Contents contents;
    fields(f, contents);
    TRY(f.finish());
    if (format != format_of(contents.cluster)) {
        return base::fail(base::Errc::kCorrupt, "a directory at feature level " +
                                                    std::to_string(contents.cluster.feature_level) +
                                                    " is written in the format of level " +
                                                    std::to_string(format));
    }
    const std::vector<std::string> wrong = check(contents);
    if (!wrong.empty()) {
        return base::fail(base::Errc::kCorrupt, "a directory in which " + wrong.front());
    }
    return contents;
}

}  // namespace distkv::directory
