#include "node/places/places.h"

#include "admin/keyspaces/new_keyspace.h"
#include "directory/branch.h"
#include "directory/pins.h"
#include "model/slot.h"
#include "node/places/home_chooser.h"
#include "world/deadline.h"
#include "world/scope.h"

namespace distkv::node {

using model::RegionId;

namespace {

constexpr Duration kLookAtPlacesEvery = std::chrono::milliseconds(250);
constexpr Duration kSaveLedgerEvery = std::chrono::seconds(5);

bool has_ledger(const Running& node) {
    return node.world.is_first_reactor() &&
           std::ranges::any_of(node.directory.state().contents().keyspaces,
                               [](const auto& at) { return !at.second.pins.empty(); });
}

// Opens a new child keyspace, unless its parent already has a key with the child's prefix. The
// child would hide that key.
Task<Result<void>> open_child(Running& node, KeyspaceId child) {
    const directory::Keyspace* const found = node.directory.state().find(child);
    if (found == nullptr) {
        co_return Result<void>();
    }
    const std::string name = found->name;
    const bool has_key = CO_TRY(
        co_await admin::has_key_with(node.world, node.coordinator, found->parent, found->prefix));
    // Clients of the parent reach the child as soon as it opens. They have not waited for its
    // creation, and expect their writes to be as safe as those before.
    if (!has_key) {
        co_await admin::await_standbys(node.world, node.directory.state(), node.probes, name,
                                       node.world.budget(time::kDefaultTimeout));
    }
    const directory::OpenChild command{child, has_key && !MUTANT(child_opens_without_a_search)};
    static_cast<void>(
        CO_TRY(co_await node.directory.submit(command, node.world.budget(time::kDefaultTimeout))));
    node.world.log().info(has_key ? "prefix_has_keys" : "prefix_opened", {{"keyspace", child}});
    co_return Result<void>();
}

// ---- Confirming a pin
//
// When a pin becomes narrower, each node confirms that it obeys it, also after a crash. The steps
// depend on whether the node is inside the new pin (decision 51):
//
//     inside    replicas have logged the policy ──► directory flushed ─────────────► ConfirmPin
//     outside   replicas are gone ──► directory flushed ──► store, log rewritten ──► ConfirmPin

constexpr Duration kLookAtDiskEvery = std::chrono::milliseconds(50);

bool has_logged(const Running& node, KeyspaceId keyspace, std::uint64_t policy_version) {
    return std::ranges::all_of(node.store.machines(), [&](const auto& at) {
        const partition::GroupState& state = at.second->now().state;
        const directory::Branch* const branch = node.directory.state().find(at.first);
        return state.keyspace != keyspace || branch == nullptr ||
               directory::has_lost_majority(*branch) ||
               state.policy_version >= policy_version + branch->own_versions();
    });
}

// Returns whether this reactor may still hold data of the keyspace. It asks the log, which also
// knows replicas that are lost or half destroyed. A group that the directory no longer lists may
// have belonged to any keyspace, so it counts too.
bool may_have_replica(const Running& node, KeyspaceId keyspace) {
    const directory::State& state = node.directory.state();
    const auto is_of_it = [&](GroupId group) {
        const directory::Branch* const branch = state.find(group);
        return group != directory::kDirectoryGroup &&
               (branch == nullptr || branch->keyspace == keyspace ||
                state.find(branch->keyspace)->source == keyspace);
    };
    return std::ranges::any_of(node.host.log().groups(), is_of_it) ||
           std::ranges::any_of(state.branches_on(node.world.node()), is_of_it);
}

// The rows and records of a destroyed replica stay in the files until those are rewritten.
Task<Result<void>> rewrite_disk(Running& node, KeyspaceId keyspace) {
    node.world.log().info("rewriting_disk_for_pin", {{"keyspace", keyspace}});
    static_cast<void>(CO_TRY(
        co_await node.served.scans().flush({.keyspace = keyspace, .level = model::Level::kNone})));
    // Entries of the slow log do not name their keyspace, so all are dropped.
    node.service.statistics().slow.entries.clear();
    CO_TRY(co_await node.store.engine().flush());
    CO_TRY(co_await node.store.engine().compact({}));
    node.host.renew_log();
    while (node.host.log().is_renewing()) {
        co_await node.world.sleep_for(kLookAtDiskEvery);
    }
    co_return Result<void>();
}

// Makes this node's copy of the directory durable. Otherwise the node could restart with an older
// copy that lacks the pin, although it has confirmed it.
Task<Result<void>> flush_directory(Running& node) {
    const multiraft::GroupView* const group = node.host.find(directory::kDirectoryGroup);
    const std::uint64_t applied = group == nullptr ? UINT64_MAX : group->applied.at.index;
    const auto budget = node.world.budget(time::kDefaultTimeout);
    node.host.flush_soon(directory::kDirectoryGroup);
    while (node.host.flushed(directory::kDirectoryGroup) < applied) {
        if (budget.spent(node.world.mono_now())) {
            co_return fail(Errc::kRetry, "the cluster's metadata is not flushed");
        }
        co_await node.world.sleep_for(kLookAtDiskEvery);
    }
    co_return Result<void>();
}

Task<Result<void>> confirm_pin(Running& node, KeyspaceId keyspace) {
    const directory::Keyspace* const found = node.directory.state().find(keyspace);
    if (found == nullptr || found->pins.empty()) {
        co_return Result<void>();
    }
    const std::uint64_t version = found->pins.back().policy_version;
    const bool is_inside = node.coordinator.border().admits(node.world.node(), keyspace);
    const auto is_ready = [=](Running& there) {
        return is_inside ? has_logged(there, keyspace, version)
                         : !may_have_replica(there, keyspace);
    };
    if (co_await node.reactors.ask_all(is_ready) != std::vector(node.world.reactor_count(), true)) {
        co_return fail(Errc::kRetry, "a replica here is not ready");
    }
    CO_TRY(co_await flush_directory(node));
    if (!is_inside && !MUTANT(node_confirms_a_pin_uncleaned)) {
        const auto rewrite = [=](Running& there) { return rewrite_disk(there, keyspace); };
        for (base::ReactorId each; each.value < node.world.reactor_count(); ++each.value) {
            CO_TRY(co_await node.reactors.ask(each, rewrite));
        }
    }
    const directory::ConfirmPin command{keyspace, version, node.world.node(),
                                        Hlc::at(node.clock.stamping_wall())};
    static_cast<void>(
        CO_TRY(co_await node.directory.submit(command, node.world.budget(time::kDefaultTimeout))));
    co_return Result<void>();
}

// ---- Following the sun

constexpr Duration kLookAtSunEvery = std::chrono::seconds(1);
constexpr std::uint64_t kKeepsUpWithinUs = 5'000'000;

bool follows_sun(const directory::Keyspace& keyspace) {
    return keyspace.state == directory::KeyspaceState::kLive && keyspace.sun.is_set() &&
           !keyspace.sun.is_paused;
}

bool keeps_up(const Running& node, KeyspaceId id, RegionId region,
              const admin::RegionReports& reports) {
    const directory::State& state = node.directory.state();
    const auto is_fresh = [&](GroupId group) {
        return std::ranges::any_of(reports, [group](const auto& at) {
            const auto found = at.second.branches.find(group);
            return found != at.second.branches.end() && found->second.is_whole &&
                   found->second.age_us.value_or(UINT64_MAX) < kKeepsUpWithinUs;
        });
    };
    const auto has_voter_there = [&](const directory::Branch& branch) {
        return std::ranges::any_of(branch.replicas, [&](const auto& at) {
            const directory::Replica& replica = at.second;
            return replica.role == directory::Role::kVoter && reports.contains(replica.node) &&
                   state.find(replica.node)->region == region &&
                   !node.probes.conditions_of(replica.node).bar_leading();
        });
    };
    const std::vector<GroupId> groups =
        state.branches_in(id, state.find(id)->regions.empty() ? RegionId{} : region);
    return !groups.empty() && std::ranges::all_of(groups, [&](GroupId group) {
        const directory::Branch& branch = *state.find(group);
        return has_voter_there(branch) && !state.is_paused(branch) &&
               (branch.is_home() || is_fresh(group));
    });
}

SunObservation daylight_of(const Running& node, KeyspaceId id, const admin::RegionReports& reports,
                           const admin::HotList& heat) {
    const directory::State& state = node.directory.state();
    const auto region_of = [&state](NodeId one) {
        return state.find(one) == nullptr ? RegionId{} : state.find(one)->region;
    };
    SunObservation seen{node.world.mono_now(), Hlc::at(node.clock.stamping_wall())};
    for (const RegionId region : state.find(id)->places()) {
        if (keeps_up(node, id, region, reports)) {
            seen.keeping_up.insert(region);
        }
    }
    for (const auto& [from, report] : reports) {
        for (const auto& [to, us] : report.round_trips_us) {
            const RegionId one = region_of(from);
            const RegionId other = region_of(to);
            std::uint64_t& least =
                seen.round_trips_us.emplace(std::minmax(one, other), us).first->second;
            least = std::min(least, us);
        }
    }
    for (const admin::HotSpot& spot : heat.partitions) {
        const auto home = state.branch_of(id, {spot.first_slot});
        // A partition that a tag places does not move with the home, so its writes do not count.
        if (spot.keyspace == state.find(id)->name && home && !spot.via.empty() &&
            !std::ranges::any_of(state.find(id)->tags, [&](const auto& tag) {
                return state.branch_of(id, model::slot_of(tag.first)) == home;
            })) {
            seen.writes_per_s[region_of(spot.via.front())] += spot.writes_per_s;
        }
    }
    return seen;
}

// Gathers the observations for each HomeChooser, and submits the moves that it chooses. It runs
// while this node leads the directory and a keyspace follows the sun.
Task<void> follow_sun(Running& node, admin::RegionWatch& watch) {
    const directory::State& state = node.directory.state();
    const auto all = std::views::values(state.contents().keyspaces);
    const auto budget = [&node] { return node.world.budget(kLookAtSunEvery); };
    std::map<KeyspaceId, HomeChooser> choosers;
    std::map<KeyspaceId, RegionId> announced;  // By dry runs.
    for (; node.directory.leads_in_term() != 0 && std::ranges::any_of(all, follows_sun);
         co_await node.world.sleep_for(kLookAtSunEvery)) {
        const admin::RegionReports reports = co_await watch.ask_all(budget());
        admin::HotList heat;
        if (std::ranges::any_of(all, [](const auto& one) { return one.sun.follows_load; })) {
            heat = co_await watch.ask_for_heat(budget());
        }
        std::vector<directory::FollowSun> moves;
        for (const auto& [id, keyspace] : state.contents().keyspaces) {
            if (!follows_sun(keyspace) || keyspace.places().empty()) {
                continue;
            }
            const SunObservation seen = daylight_of(node, id, reports, heat);
            const RegionId to = choosers[id].look(keyspace, seen).value_or(RegionId{});
            const bool is_news = std::exchange(announced[id], to) != to;
            if (to != RegionId{} && is_news) {
                node.world.log().info(
                    keyspace.sun.is_dry_run ? "sun_would_move" : "sun_moves",
                    {{"keyspace", keyspace.name}, {"to", directory::list_of(state, {to})}});
            }
            if (to != RegionId{} && !keyspace.sun.is_dry_run) {
                moves.push_back({id, keyspace.policy_version, keyspace.sun_moved, to, seen.wall});
            }
        }
        for (const directory::FollowSun& move : moves) {
            // If this fails, the next round retries.
            static_cast<void>(co_await node.directory.submit(move, budget()));
        }
    }
}

// ---- Starting these tasks

class PlaceKeeper {
public:
    PlaceKeeper(Running& node, admin::RegionWatch& watch) : node_(node), watch_(watch) {}

    // Returns whether any keyspace may need this node before the directory changes.
    bool look() {
        const directory::State& state = node_.directory.state();
        bool is_needed = false;
        for (const auto& [id, keyspace] : state.contents().keyspaces) {
            if (keyspace.state != directory::KeyspaceState::kLive) {
                continue;
            }
            const bool must_confirm =
                node_.world.is_first_reactor() &&
                std::ranges::binary_search(keyspace.unconfirmed, node_.world.node());
            is_needed = is_needed || must_confirm || keyspace.is_opening || follows_sun(keyspace);
            if (must_confirm) {
                start(id, confirm_pin);
            } else if (keyspace.is_opening && leads_first_partition(keyspace.parent)) {
                start(id, open_child);
            }
            if (follows_sun(keyspace) && node_.directory.leads_in_term() != 0 &&
                !std::exchange(has_sun_, true)) {
                tasks_.spawn("sun", run_sun());
            }
        }
        return is_needed;
    }

private:
    using Step = Task<Result<void>> (*)(Running&, KeyspaceId);

    // That leader searches the parent for keys, because it is certain to be inside the parent's
    // pin.
    [[nodiscard]] bool leads_first_partition(KeyspaceId keyspace) const {
        const auto first = node_.directory.state().branch_of(keyspace, {});
        const multiraft::GroupView* const here = first ? node_.host.find(*first) : nullptr;
        return here != nullptr && here->is_leader();
    }

    void start(KeyspaceId id, Step step) {
        if (busy_.insert(id).second) {
            tasks_.spawn("place", run(id, step));
        }
    }

    Task<void> run(KeyspaceId id, Step step) {
        if (const Result<void> done = co_await step(node_, id); !done) {
            node_.world.log().debug("place_delayed", {{"keyspace", id}, {"why", done.error()}});
        } else {  // The directory here may not show the result yet.
            static_cast<void>(
                co_await node_.directory.catch_up(node_.world.budget(time::kDefaultTimeout)));
        }
        busy_.erase(id);
    }

    Task<void> run_sun() {
        co_await follow_sun(node_, watch_);
        has_sun_ = false;
    }

    Running& node_;
    admin::RegionWatch& watch_;
    std::set<KeyspaceId> busy_;
    bool has_sun_ = false;
    world::Scope tasks_{node_.world.scheduler()};  // Last, so its tasks end before the rest.
};

}  // namespace

Task<void> keep_places(Running& node, admin::RegionWatch& watch) {
    for (PlaceKeeper keeper(node, watch);;) {
        if (keeper.look()) {
            co_await node.world.sleep_aligned(kLookAtPlacesEvery);
        } else {
            co_await node.directory.copy().changed();
        }
    }
}

Task<void> save_ledger(Running& node, admin::RegionWatch& watch, MonoTime due) {
    if (has_ledger(node)) {
        const auto saved =
            co_await world::with_deadline(node.world.scheduler(), due, watch.save_ledger());
        if (!saved) {
            node.world.log().warn("ledger_not_saved", {{"why", saved.error()}});
        }
    }
}

Task<void> keep_ledger(Running& node, admin::RegionWatch& watch) {
    while (!has_ledger(node)) {
        co_await node.directory.copy().changed();
    }
    for (;; co_await node.world.sleep_for(kSaveLedgerEvery)) {
        co_await save_ledger(node, watch, node.world.mono_now() + time::kDefaultTimeout);
    }
}

void write_places(const Running& node, metrics::MetricsText& text) {
    using metrics::Kind;
    const directory::State& state = node.directory.state();
    text.family("distkv_pinning_nodes", Kind::kPeak,
                "Nodes that have not confirmed the pin of a keyspace yet.");
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        if (keyspace.pin.is_set() && keyspace.state == directory::KeyspaceState::kLive) {
            text.sample({{"keyspace", keyspace.name}},
                        directory::unconfirmed_nodes(state, keyspace).size());
        }
    }
    std::map<std::pair<std::string, std::string>, peer::Traffic> sums;
    for (const auto& [way, traffic] : node.coordinator.border().ledger()) {
        if (const auto& [id, service, region] = way; state.find(id) != nullptr) {
            peer::Traffic& sum = sums[{state.find(id)->name, directory::list_of(state, {region})}];
            sum.sent_bytes += traffic.sent_bytes + traffic.received_bytes;
            sum.refused += traffic.refused;
        }
    }
    text.family("distkv_pinned_bytes_total", Kind::kCounter,
                "Bytes of this node's calls to a region that carried a pinned keyspace.");
    for (const auto& [of, sum] : sums) {
        text.sample({{"keyspace", of.first}, {"region", of.second}}, sum.sent_bytes);
    }
    text.family("distkv_pinned_refusals_total", Kind::kCounter,
                "Requests and calls that were refused because a region is outside a pin.");
    for (const auto& [of, sum] : sums) {
        text.sample({{"keyspace", of.first}, {"region", of.second}}, sum.refused);
    }
    text.family("distkv_sun_moved_timestamp_seconds", Kind::kPeak,
                "When the sun last moved the home of a keyspace, in seconds since 1970; 0: never.");
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        if (follows_sun(keyspace)) {
            text.sample({{"keyspace", keyspace.name}}, keyspace.sun_moved.micros() / 1'000'000);
        }
    }
}

}  // namespace distkv::node
