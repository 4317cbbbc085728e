// Asks the nodes whether their replicas do what the directory says.

#include "admin/status/region_watch.h"

namespace distkv::admin {

namespace {

// Whether the replica's log has the settings, the home and the pause that the directory names.
bool has_settings(const directory::State& directory, const directory::Branch& branch,
                  const partition::GroupState& state) {
    return state.policy_version >= directory.policy_version_of(branch) &&
           state.epoch >= branch.epoch &&
           state.is_paused == (branch.rules().has_peers && directory.is_paused(branch));
}

}  // namespace

bool RegionWatch::leads_ready(GroupId group, const AskReadiness& asked) const {
    const directory::State& directory = parts_.copy.state();
    const directory::Branch& branch = *directory.find(group);
    const directory::Keyspace& keyspace = *directory.find(branch.keyspace);
    const partition::Record& record = parts_.store.find(group)->now();
    if (directory.is_paused(branch)) {
        return true;  // A paused region is meant to go stale, or to serve no clients.
    }
    if (branch.is_sole_home()) {
        const directory::Member* const here = directory.find(parts_.world.node());
        return record.state.is_home() && !record.state.sealed && here != nullptr &&
               (!keyspace.is_global() || here->region == keyspace.span().front());
    }
    if (!record.has_copy() || (branch.rules().has_peers && record.state.sealed)) {
        return false;
    }
    if (keyspace.regions.size() == 1) {
        return true;  // It is active, and has no peer that it could lag behind.
    }
    const auto age = parts_.partitions.replicas.age_of(group);
    if (!age || (asked.age_ms_max &&
                 std::cmp_greater(*age / std::chrono::milliseconds(1), *asked.age_ms_max))) {
        return false;
    }
    // A bound by versions holds only once the home has promised it to this branch.
    return keyspace.versions_behind == 0 ||
           parts_.partitions.replicas.last_led(group)->following.versions_behind(
               parts_.world.mono_now()) <= keyspace.versions_behind;
}

Readiness RegionWatch::own_readiness(const AskReadiness& asked) const {
    const directory::State& directory = parts_.copy.state();
    Readiness own;
    for (const GroupId group : parts_.host.groups()) {
        const directory::Branch* const branch = directory.find(group);
        const partition::StoreMachine* const machine = parts_.store.find(group);
        if (branch == nullptr || machine == nullptr) {
            continue;
        }
        if (!has_settings(directory, *branch, machine->now().state)) {
            own.outdated.push_back(group);
        } else if (parts_.host.find(group)->is_leader() && leads_ready(group, asked)) {
            own.ready.push_back(group);
        }
    }
    return own;
}

Task<Readiness> RegionWatch::node_readiness(AskReadiness asked) {
    co_await await_revision(asked.revision);
    const auto work = [asked](RegionWatch& there) { return there.own_readiness(asked); };
    Readiness all;
    const auto each = co_await reactors_.ask_all(work);
    for (const Readiness& one : each) {
        all.ready.append_range(one.ready);
        all.outdated.append_range(one.outdated);
    }
    co_return all;
}

}  // namespace distkv::admin
