// A node confirms a narrower pin (decision 51):
//
//     inside    replicas have logged the policy ──► directory flushed ─────────────► ConfirmPin
//     outside   replicas are gone ──► directory flushed ──► store, log rewritten ──► ConfirmPin

#include "directory/branch.h"
#include "node/places/places.h"

namespace distkv::node {

namespace {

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

// The log also knows replicas that are lost or half destroyed. A group that the directory has
// forgotten may have been of any keyspace.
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
    node.service.statistics().slow.entries.clear();  // They do not say which keyspace they are of.
    CO_TRY(co_await node.store.engine().flush());
    CO_TRY(co_await node.store.engine().compact({}));
    node.host.renew_log();
    while (node.host.log().is_renewing()) {
        co_await node.world.sleep_for(kLookAtDiskEvery);
    }
    co_return Result<void>();
}

// After a restart the node would go by an older copy of the directory, which lacks the pin.
Task<Result<void>> flush_directory(Running& node) {
    const multiraft::GroupView* const group = node.host.find(directory::kDirectoryGroup);
    const std::uint64_t applied = group == nullptr ? UINT64_MAX : group->applied.at.index;
    const auto budget = time::Budget::starting(node.world.mono_now(), time::kDefaultTimeout);
    node.host.flush_soon(directory::kDirectoryGroup);
    while (node.host.flushed(directory::kDirectoryGroup) < applied) {
        if (budget.spent(node.world.mono_now())) {
            co_return fail(Errc::kRetry, "the cluster's metadata is not flushed");
        }
        co_await node.world.sleep_for(kLookAtDiskEvery);
    }
    co_return Result<void>();
}

}  // namespace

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
    static_cast<void>(CO_TRY(co_await node.directory.submit(
        command, time::Budget::starting(node.world.mono_now(), time::kDefaultTimeout))));
    co_return Result<void>();
}

}  // namespace distkv::node
