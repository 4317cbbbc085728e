
#include "directory/check.h"
#include "directory/contents.h"
#include "directory/fields.h"

namespace distkv::directory {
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
