// Whole regions die, are cut off and return, while an operator changes who must acknowledge writes.
// This file checks:
//
//  - A home has lost its permission before its successor begins.
//  - All other checkers hold until a failover admits a loss.
//  - After that, only writes within the admitted span and the published lag may be missing.
//  - A session hears LOST before it finds one of its writes missing.
//  - If the failover says that it has cut the keyspace, all writes above the cut are missing.
//  - In the end every partition has a home and standbys again, if the living regions allow it.
#include <algorithm>

#include "directory/branch.h"
#include "scenario/cluster_planet.h"

namespace distkv::scenario {

using base::GroupId;
using base::NodeId;
using directory::Acknowledge;
using directory::FailoverRule;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr model::KeyspaceId kStruck{1};
constexpr time::Duration kDisasterMax = 16s;    // Longer than the slowest failover.
constexpr time::Duration kReadBackBefore = 5s;  // Before the end of the run.
constexpr time::Duration kJoinedWithin = 10s;  // A branch that takes longer is no longer a standby.
constexpr std::size_t kWritesAtOnce = 8;       // Per node.

time::Duration up_to(base::Rng& rng, time::Duration longest) {
    return time::Duration(rng.between(0, longest.count()));
}

}  // namespace

// Returns null while no node runs.
const directory::State* ClusterPlanet::newest_directory() const {
    const auto newest = std::ranges::max_element(
        up_, {}, [](const auto& at) { return at.second->directory.state().revision(); });
    return newest == up_.end() ? nullptr : &newest->second->directory.state();
}

// ---- Disasters

void ClusterPlanet::plan_disasters() {
    constexpr Acknowledge kInTurn[] = {Acknowledge::kSemiSync, Acknowledge::kSync,
                                       Acknowledge::kSemiSync, Acknowledge::kAsync};
    protection_.acknowledge = kInTurn[run_.seed / 2 % std::size(kInTurn)];
    const bool may_lose = protection_.acknowledge == Acknowledge::kAsync || rng_.below(6) == 0;
    protection_.failover = may_lose ? FailoverRule::kAlways : FailoverRule::kLossless;
    protection_.fails_back = rng_.below(2) == 0;
    if (run_.seed / 8 % 2 == 1) {
        protection_.orphans = directory::OrphanRule::kSum;
    }
    plan_old_disks();
    for (time::Duration at = std::max(run_.length / 8, spared_until_);
         run_.random_disasters && at < run_.length * 2 / 3; at += up_to(rng_, kDisasterMax)) {
        planet_->stage().events.schedule_in(at, [this] { strike(); });
    }
}

void ClusterPlanet::strike() {
    const directory::State* const state = newest_directory();
    if (state == nullptr || enrolled_.size() < run_.nodes || state->find(kStruck) == nullptr ||
        state->find(kStruck)->regions.empty()) {
        return;
    }
    const std::vector<GroupId> homes = state->branches_in(kStruck);
    const directory::Branch& home = *state->find(homes[rng_.below(homes.size())]);
    const std::vector<directory::RegionId>& regions = state->find(kStruck)->regions;
    const directory::RegionId any = regions[rng_.below(regions.size())];
    // A branch that has been rebuilt may still be named as a standby.
    const directory::Branch* const wanted =
        home.standbys.wanted.empty() ? nullptr : state->find(home.standbys.wanted.front());
    const directory::RegionId standby = wanted == nullptr ? any : wanted->region;
    if (rng_.below(4) == 0) {
        protection_.standby = any;
    } else if (rng_.below(10) == 0) {
        protection_.acknowledge = static_cast<Acknowledge>(rng_.below(3));
    }
    const std::set<directory::RegionId> choices[] = {
        {home.region}, {home.region}, {home.region},         {home.region},
        {standby},     {any},         {home.region, standby}};
    const std::set<directory::RegionId>& struck = choices[rng_.below(std::size(choices))];
    std::set<NodeId> victims;
    int votes_to_spare = 0;
    for (const auto& [node, member] : state->contents().members) {
        if (struck.contains(member.region)) {
            victims.insert(node);
        }
        votes_to_spare += !member.directory_voter ? 0 : struck.contains(member.region) ? -1 : 1;
    }
    ++counts_.disasters;
    if (strike_in_turn(victims)) {
        return;
    }
    const bool may_last = dead_.empty() && votes_to_spare > 0 && empty_disks() == 0;
    if (may_last && rng_.below(16) == 0) {
        tell(victims, "are lost for ever");
        std::ranges::for_each(victims, [this](NodeId node) { bury(node); });
    } else if (hang_disks(victims, may_last)) {
        return;
    } else if (rng_.below(5) < 2) {
        black_out(victims, up_to(rng_, kDisasterMax));
    } else {
        cut_off(victims, up_to(rng_, kDisasterMax));
    }
}

void ClusterPlanet::tell(const std::set<NodeId>& nodes, const std::string& what) const {
    std::string line = std::to_string(now() / 1'000'000) + " ms disaster: nodes";
    for (const NodeId node : nodes) {
        line += " " + to_string(node);
    }
    if (run_.story) {
        run_.story(line + " " + what);
    }
}

void ClusterPlanet::black_out(const std::set<NodeId>& victims, time::Duration length) {
    tell(victims, "have no power for " + std::to_string(length / 1ms) + " ms");
    for (const NodeId id : victims) {
        sim::Node& node = planet_->node(id);
        if (node.up()) {
            node.crash();
        }
        planet_->stage().events.schedule_in(length, [&node] {
            if (!node.up()) {
                node.start();
            }
        });
    }
}

// Clients still reach both sides.
void ClusterPlanet::cut_off(const std::set<NodeId>& victims, time::Duration length) {
    const std::uint64_t how = rng_.below(4);
    const bool sends = how == 0;
    const bool hears = how == 1;
    tell(victims, std::string(sends   ? "hear nothing"
                              : hears ? "are not heard"
                                      : "are cut off") +
                      " for " + std::to_string(length / 1ms) + " ms");
    for (const NodeId from : enrolled_) {
        for (const NodeId to : enrolled_) {
            if (victims.contains(from) != victims.contains(to) &&
                !(victims.contains(from) ? sends : hears)) {
                planet_->fabric().cut(from, to);
                planet_->stage().events.schedule_in(
                    length, [this, from, to] { planet_->fabric().mend(from, to); });
            }
        }
    }
}

// Keeps the keyspace's policy equal to `protection_`. Now and then it orders a failover although
// the home is alive, as a mistaken operator would.
Task<void> ClusterPlanet::protect(node::Running& running) {
    for (;; co_await running.world.sleep_for(500ms)) {
        const directory::State& state = running.directory.state();
        const directory::Keyspace* const keyspace = state.find(kStruck);
        if (keyspace == nullptr || running.directory.leads_in_term() == 0) {
            continue;
        }
        const time::Budget budget = time::Budget::starting(running.world.mono_now(), 3s);
        if (keyspace->protection != protection_) {
            static_cast<void>(co_await running.directory.submit(
                directory::SetProtection{kStruck, keyspace->policy_version, protection_}, budget));
        } else if (run_.random_disasters && now() > spared_until_.count() &&
                   now() < (run_.length * 3 / 5).count() && running.world.rng().below(60) == 0) {
            directory::FailOver hasty{.at = time::Hlc::at(running.clock.stamping_wall())};
            for (const GroupId home : state.branches_in(kStruck)) {
                hasty.homes[home] = state.find(home)->epoch;
            }
            static_cast<void>(co_await running.directory.submit(std::move(hasty), budget));
        }
    }
}

Task<void> ClusterPlanet::keep_ledger(node::Running& running) {
    world::Scope writes(running.world.scheduler());
    while (!is_quiet()) {
        if (writes.size() < kWritesAtOnce) {
            writes.spawn("write", ledger_.write(running));
        }
        ledger_.note_lags(running);
        co_await running.world.sleep_for(up_to(running.world.rng(), 200ms * servers()));
    }
    co_await running.world.sleep_for(
        std::max<time::Duration>(0ns, run_.length - kReadBackBefore - time::Duration(now())));
    writes.spawn("orphans", ledger_.read_orphans(running));
    co_await ledger_.read_back(running);
    co_await writes.join();
}

// ---- Checks

void ClusterPlanet::look_at_home(node::Running& running, GroupId group,
                                 const partition::GroupState& state) {
    if (!state.is_decided()) {
        return;
    }
    auto& [epoch, latest] = homes_[{state.keyspace, state.slots.from}];
    if (state.epoch > epoch) {
        epoch = state.epoch;
        latest = group;
    }
    if (latest != group && running.host.is_current(group) &&
        running.partitions.standbys.has_permission(group)) {
        violate("two homes: group " + to_string(group) + " on node " +
                to_string(running.world.node()) + " still has permission, and group " +
                to_string(latest) + " has taken over");
    }
}

void ClusterPlanet::look_at_failovers(const directory::State& state) {
    if (state.revision() > revision_seen_) {
        revision_seen_ = state.revision();
        for (const directory::Failover& failover : state.find(kStruck)->failovers) {
            failovers_[{failover.id, failover.from}] = failover;
            if (failover.cause == directory::FailoverCause::kOldDisk && counts_.old_disks == 0) {
                violate("a branch contradicts its home, and no disk went back in time");
            }
        }
    }
}

void ClusterPlanet::judge_ledger() {
    time::Hlc kept_until = time::kHlcMax;
    for (const auto& [name, failover] : failovers_) {
        counts_.failovers += failover.to != failover.from ? 1 : 0;
        counts_.outdated_homes += failover.cause == directory::FailoverCause::kOldDisk ? 1 : 0;
        if (failover.lossy > 0) {
            ++counts_.lossy_failovers;
            kept_until = std::min(kept_until, failover.kept_until);
            counts_.cuts += failover.is_cut ? 1 : 0;
        }
    }
    std::ranges::move(ledger_.judge(kept_until), std::back_inserter(violations_));
    std::ranges::move(travellers_.judge_tallies(counts_.lossy_failovers > 0),
                      std::back_inserter(violations_));
    counts_.losses_told = travellers_.losses_told();
    // No list can name a write that only an overwritten disk had.
    const bool all_are_back = run_.disasters && dead_.empty() && counts_.old_disks == 0 &&
                              planet_->nemesis().broken_for_ever().empty();
    std::ranges::move(ledger_.judge_orphans(all_are_back), std::back_inserter(violations_));
    counts_.orphans = ledger_.orphans();
    for (const Ledger::Write& write : ledger_.writes()) {
        counts_.writes_read_back += write.at_the_end ? 1 : 0;
        counts_.writes_lost += write.acknowledged && write.at_the_end == "" ? 1 : 0;
    }
}

// Judges only the last cut. A later failover may bring back what a cut removed, if it is lossy too,
// or if the new home fell silent before the other branches had joined it.
void ClusterPlanet::judge_cut() {
    directory::Failover last;
    for (const auto& [name, failover] : failovers_) {
        const time::Hlc joined = last.finished.ahead_by(kJoinedWithin + 1ms * failover.silent_ms);
        last = failover.lossy > 0 || failover.decided < joined ? failover : last;
    }
    if (last.is_cut && last.is_finished()) {
        std::ranges::move(ledger_.judge_cut(last), std::back_inserter(violations_));
    }
}

// A region may die before all replicas have moved to where they belong.
bool ClusterPlanet::is_lost(const directory::Branch& branch) const {
    return run_.disasters && std::ranges::any_of(dead_, [&](NodeId node) {
               return directory::holds_any(branch, node) ||
                      (!are_disks_replaced() &&
                       newest_directory()->find(node)->region == branch.region);
           });
}

void ClusterPlanet::judge_protection(const directory::State& state) {
    for (const GroupId group : state.branches_in(kStruck)) {
        const directory::Branch& home = *state.find(group);
        const auto lives = [&](GroupId branch) {
            return state.find(branch) != nullptr && !is_lost(*state.find(branch));
        };
        const bool has_standby = std::ranges::any_of(home.standbys.confirmed, lives);
        const std::string name = "group " + to_string(group);
        if (is_lost(home)) {
            const auto leads = [group](const auto& at) {
                return at.second->partitions.standbys.has_permission(group);
            };
            if (has_standby && std::ranges::none_of(up_, leads)) {
                miss(name + " is lost, and its standby has not taken over");
            }
        } else if (!has_standby && protection_.acknowledge != Acknowledge::kAsync) {
            if (std::ranges::any_of(state.followers_of(group), lives)) {
                miss(name + " has no standby");
            }
        } else if (std::ranges::any_of(ledger_.writes(), [&](const Ledger::Write& write) {
                       return !write.at_the_end && state.branch_of(kStruck, write.slot) == group;
                   })) {
            miss(name + " answers no strong reads");
        }
    }
}

}  // namespace distkv::scenario
