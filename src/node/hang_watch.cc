#include "node/hang_watch.h"

#include "resp/session.h"

namespace distkv::node {

namespace {

constexpr Duration kWatchDiskEvery = 250ms;
// A new leader normally gets its permission within this time.
constexpr Duration kHomeWaitsAfter = 2s;
constexpr Duration kCutOffAfter = 6s;  // An election of the directory takes less than this.
static_assert(kCutOffAfter < control::kDirectoryPermission);

bool leads_a_waiting_home(Running& running) {
    const directory::State& state = running.directory.state();
    return std::ranges::any_of(running.host.groups(), [&](GroupId group) {
        const directory::Branch* const branch = state.find(group);
        const multiraft::GroupView* const here = running.host.find(group);
        return branch != nullptr && branch->is_home() && here != nullptr && here->is_leader() &&
               state.find(branch->keyspace)->state == directory::KeyspaceState::kLive &&
               (!running.partitions.replicas.lead_now(group) ||
                !running.partitions.standbys.has_permission(group));
    });
}

bool leads_active(Running& running, bool (*is_so)(const partition::Record&)) {
    return std::ranges::any_of(running.host.groups(), [&](GroupId group) {
        const auto* const machine = running.store.find(group);
        return machine != nullptr && machine->now().state.rules().has_peers &&
               running.host.find(group)->is_leader() && is_so(machine->now());
    });
}

struct PermissionWatch {
    Running& running;
    MonoTime permitted_at = running.world.mono_now();
    MonoTime renews_since = permitted_at;  // A cluster of one region needs no permission.

    void look() {
        using enum control::Condition;
        const MonoTime now = running.world.mono_now();
        running.probes.set_condition(kOutdated,
                                     leads_active(running, [](const partition::Record& its) {
                                         return its.peering.is_outdated;
                                     }));
        running.probes.set_condition(kRegionsDiffer, running.replicator.anti_entropy().has_alarm());
        running.probes.set_condition(kDamageStays, running.auditor.unmended() > 0);
        running.probes.set_condition(
            kFutureStamps, std::ranges::any_of(running.host.groups(), [&](GroupId group) {
                const partition::Leading* const led = running.partitions.replicas.last_led(group);
                return led != nullptr && now < led->active.refuses_stamps_until;
            }));
        const bool merges = leads_active(running, [](const partition::Record& its) {
            return its.state.sealed || its.peering.is_busy() || !its.has_copy();
        });
        permitted_at = merges || leads_a_waiting_home(running) ? permitted_at : now;
        running.probes.set_condition(kHomeWaits, now - permitted_at >= kHomeWaitsAfter);

        // A node that has missed a change of a setting cannot serve the partitions that it leads.
        // So even in a cluster of one region, it counts as cut off if other nodes know a newer
        // directory and it does not hear the directory's leader.
        const directory::State& copy = running.directory.state();
        const NodeId leader = running.probes.leader_of(control::kDirectoryGroup);
        const bool misses_changes = leader != NodeId{} && running.probes.lacks_changes(copy) &&
                                    running.host.is_silent(world::control_address(leader));
        renews_since = copy.cluster().regions.size() > 1 || misses_changes ? renews_since : now;
        running.probes.set_condition(
            kCutOff, now - renews_since >= kCutOffAfter &&
                         !running.directory.copy().was_current_since(now - kCutOffAfter));
    }
};

// Once RocksDB has run out of space, it takes no writes until it has been resumed. It can hang in
// that attempt, and a quota can deny it space that the disk has. The log may work all the while, so
// the node would go on leading partitions whose entries it cannot apply.
struct StoreWatch {
    Running& running;
    MonoTime worked_at = running.world.mono_now();

    Duration stopped_for() {
        // An empty batch changes nothing, and only an engine that has stopped refuses it. A full
        // disk is a condition of its own, in which the node still listens to the others.
        if (running.store.engine().apply(storage::Batch()) ||
            running.probes.reports(running.world.node(), control::Condition::kDiskLow)) {
            worked_at = running.world.mono_now();
        }
        return running.world.mono_now() - worked_at;
    }
};

}  // namespace

Task<void> watch_for_hangs(Running& running, world::Switchboard& switchboard) {
    PermissionWatch permission{running};
    StoreWatch store{running};
    bool was_removed = false;
    for (bool hung = false;; co_await running.world.sleep_aligned(kWatchDiskEvery)) {
        permission.look();
        // A connection looks up its keyspace only once, so it would never get the error that the
        // node has been removed. Closing it makes the client connect again.
        if (running.probes.is_removed() && !std::exchange(was_removed, true)) {
            for (const auto& [id, session] : running.service.sessions().by_id) {
                session->client().hang_up();
            }
        }
        const Duration waited = std::max(
            {running.clock.writing_for(), running.host.log().writing_for(), store.stopped_for()});
        const bool hangs = waited >= kDiskHangsAfter && !MUTANT(node_ignores_hanging_disk);
        running.probes.set_condition(control::Condition::kDiskHangs, hangs);
        switchboard.set_deaf(
            hangs || running.probes.reports(running.world.node(), control::Condition::kDiskHangs));
        if (hangs == std::exchange(hung, hangs)) {
            continue;
        }
        if (hangs) {
            running.world.log().error("disk_hangs", {{"waited_ms", waited / 1ms}});
        } else {
            running.world.log().info("disk_writes_again", {});
        }
    }
}

}  // namespace distkv::node
