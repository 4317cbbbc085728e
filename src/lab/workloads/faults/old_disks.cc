// The disks of a region hang, for a while or for good, or go back to a backup. This file checks:
//
//  - Status is not healthy for long while a client of that node cannot write, and is healthy once
//    nothing is broken.
//  - A node whose disk hangs for good says so.
//
// cluster_disasters.cc checks that an old disk loses nothing, and that no other disk is called old.
#include "node/cluster_status.h"
#include "node/health_checks.h"
#include "scenario/cluster_planet.h"

namespace distkv::scenario {

using base::NodeId;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kHangMax = 30s;
constexpr time::Duration kBackupAgeMax = 10s;
constexpr time::Duration kRestoredWithin = 5s;  // Around the time that a failover takes.
constexpr time::Duration kOldDiskMendedIn = 20s;
constexpr time::Duration kHealthLiesAfter = 15s;

time::Duration span_up_to(base::Rng& rng, time::Duration longest) {
    return time::Duration(rng.between(0, longest.count()));
}

node::Verdict verdict_of(const node::Running& running) {
    return node::judge(node::look(running.directory.state(), running.probes));
}

}  // namespace

// Returns false if it leaves the victims to another kind of disaster.
bool ClusterPlanet::hang_disks(const std::set<NodeId>& victims, bool may_last) {
    if (disks_rng_.below(6) != 0) {
        return false;
    }
    const bool lasts = may_last && disks_rng_.below(4) == 0;
    const time::Duration left = run_.length * 4 / 5 - time::Duration(now());
    const time::Duration length =
        lasts ? run_.length : span_up_to(disks_rng_, std::min(kHangMax, left));
    tell(victims, "have disks that hang for " + std::to_string(length / 1ms) + " ms");
    for (const NodeId node : victims) {
        if (!dead_.contains(node)) {  // A short hang must not end one that lasts.
            planet_->node(node).disk().hang_for(length);
        }
        if (lasts) {
            dead_.insert(node);
        }
    }
    ++counts_.hung_disks;
    return true;
}

// An old disk forgets its votes, which Raft survives only while the other replicas are well. So it
// comes in calm weather, and before the other disasters.
void ClusterPlanet::plan_old_disks() {
    if (!run_.random_disasters || run_.seed % 3 != 0 || run_.seed % 5 == 0 || run_.seed % 5 == 4) {
        return;
    }
    const time::Duration backs_up = run_.length / 6 + span_up_to(disks_rng_, kBackupAgeMax);
    const time::Duration age = 1s + span_up_to(disks_rng_, kBackupAgeMax);
    spared_until_ = backs_up + age + kOldDiskMendedIn;
    planet_->stage().events.schedule_in(backs_up, [this, age] { back_up(age); });
}

// Backs up the disks of the home's region or of any other, or one of them. Restores them later.
void ClusterPlanet::back_up(time::Duration age) {
    const directory::State& state = *newest_directory();
    const std::vector<directory::RegionId>& regions = state.find(model::KeyspaceId{1})->regions;
    const directory::RegionId region =
        regions.at(disks_rng_.below(3) == 0 ? disks_rng_.below(regions.size()) : 0);
    const bool one_only = disks_rng_.below(4) == 0;
    const time::Duration down = span_up_to(disks_rng_, kRestoredWithin);
    for (const auto& [id, member] : state.contents().members) {
        if (member.region != region) {
            continue;
        }
        sim::Node& node = planet_->node(id);
        const sim::DiskImage::Backup backup = node.disk().back_up();
        planet_->stage().events.schedule_in(age, [this, &node, backup, age, down] {
            tell({node.id()}, "go back to a backup of " + std::to_string(age / 1ms) + " ms ago");
            black_out({node.id()}, down);
            node.disk().restore(backup);
            highest_stamps_.erase(node.id());
            committed_.clear();  // Its logs will use the lost positions again.
            ++counts_.old_disks;
        });
        if (one_only) {
            return;
        }
    }
}

// Writes key after key, each until it succeeds, and reads this node's status meanwhile.
Task<void> ClusterPlanet::watch_health(node::Running& running) {
    world::World& world = running.world;
    std::int64_t excused_at = now();
    for (std::uint64_t key = 0; !is_quiet(); co_await world.sleep_for(500ms)) {
        const auto written = co_await running.coordinator.execute(
            {.context = {.keyspace = {1}, .budget = time::Budget::starting(world.mono_now(), 2s)},
             .ops = {{"health" + std::to_string(key % 8), model::Increment{1}}}});
        key += written ? 1 : 0;
        // Bad weather can keep any write from finishing in time, with every node up.
        const bool is_calm = is_calm_run(run_) || planet_->nemesis().healed();
        if (written || !is_calm || !verdict_of(running).healthy) {
            excused_at = now();
        } else if (now() - excused_at > kHealthLiesAfter.count()) {
            violate("the status of node " + to_string(world.node()) +
                    " is healthy, and its clients cannot write: " + written.error().detail);
        }
    }
}

void ClusterPlanet::judge_health() {
    for (const auto& [node, running] : up_) {
        const node::Verdict verdict = verdict_of(*running);
        if (dead_.contains(node) && node::disk_trouble(running->probes).empty()) {
            violate("the disk of node " + to_string(node) +
                    " hangs, and /health is silent about it");
        } else if (dead_.empty() && !verdict.healthy) {
            miss("node " + to_string(node) + " says: " + verdict.text);
        }
    }
}

}  // namespace distkv::scenario
