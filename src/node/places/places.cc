#include "node/places/places.h"

#include "admin/keyspaces/new_keyspace.h"
#include "admin/keyspaces/prefix_search.h"
#include "directory/pins.h"
#include "world/deadline.h"
#include "world/scope.h"

namespace distkv::node {

namespace {

constexpr Duration kLookAtPlacesEvery = std::chrono::milliseconds(250);
constexpr Duration kSaveLedgerEvery = std::chrono::seconds(5);

bool has_ledger(const Running& node) {
    return node.world.is_first_reactor() &&
           std::ranges::any_of(node.directory.state().contents().keyspaces,
                               [](const auto& at) { return !at.second.pins.empty(); });
}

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
        co_await admin::await_standbys(
            node.world, node.directory.state(), node.probes, name,
            time::Budget::starting(node.world.mono_now(), time::kDefaultTimeout));
    }
    const directory::OpenChild command{child, has_key && !MUTANT(child_opens_without_a_search)};
    static_cast<void>(CO_TRY(co_await node.directory.submit(
        command, time::Budget::starting(node.world.mono_now(), time::kDefaultTimeout))));
    node.world.log().info(has_key ? "prefix_has_keys" : "prefix_opened", {{"keyspace", child}});
    co_return Result<void>();
}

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

    // That node is inside the pin of the parent.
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
            static_cast<void>(co_await node_.directory.catch_up(
                time::Budget::starting(node_.world.mono_now(), time::kDefaultTimeout)));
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
