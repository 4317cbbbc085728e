#include "control/reconcile/led_group.h"

#include "directory/branch.h"
#include "directory/splits.h"

namespace distkv::control {

namespace {

std::vector<model::Origin> origins_of_peers(const directory::State& state, GroupId group) {
    std::vector<model::Origin> peers;
    for (const GroupId peer : state.peers_of(group)) {
        peers.push_back(directory::origin_of(peer, *state.find(peer)));
    }
    std::ranges::sort(peers);
    return peers;
}

void add_primary_settings(const directory::Keyspace& keyspace, const directory::Branch& branch,
                          partition::GroupState& state) {
    state.commit_wait = keyspace.commit_wait;
    state.follows = branch.follows;
    state.has_branches = keyspace.regions.size() > 1;
    state.is_global = keyspace.is_global() && keyspace.regions.empty();
    state.versions_behind = state.has_branches ? keyspace.versions_behind : 0;
    state.has_standbys = !branch.standbys.wanted.empty();
    state.needs_standby = state.has_branches && keyspace.needs_standby();
    state.standbys_version = branch.standbys.version;
    state.standbys = branch.standbys.wanted;
    state.was_active = branch.mode_changes > 0;
}

}  // namespace

const multiraft::GroupView* LedGroup::as_leader() const {
    const multiraft::GroupView* const here = host.find(id);
    return here != nullptr && here->is_leader() && here->core.term() == term ? here : nullptr;
}

const partition::GroupState* LedGroup::home_state() const {
    const bool is_home = branch() != nullptr && machine() != nullptr && as_leader() != nullptr &&
                         branch()->is_home() && machine()->now().state.epoch == branch()->epoch;
    return is_home ? &machine()->now().state : nullptr;
}

bool LedGroup::is_level(GroupId follower) const {
    const auto progress = progress_of(follower);
    return progress && progress->taken >= progress->committed;
}

bool LedGroup::keeps_up(GroupId follower) const {
    const auto progress = progress_of(follower);
    return progress && progress->caught_up && progress->lag <= kKeepsUpWithin;
}

Task<Result<void>> configure_if_led(LedGroup& led) {
    if (led.as_leader() == nullptr) {
        co_return Result<void>();
    }
    co_return co_await configure(led);
}

Task<Result<void>> configure(LedGroup& led) {
    const directory::Branch* branch = led.branch();
    const partition::StoreMachine* machine = led.machine();
    if (branch == nullptr || machine == nullptr) {
        co_return Result<void>();
    }
    const directory::Keyspace& keyspace = *led.directory().find(branch->keyspace);
    const partition::GroupState& now = machine->now().state;
    const bool is_known = now.is_decided() && now.epoch >= branch->epoch;
    // A keyspace that is being dropped names no peers any more.
    const auto peers = keyspace.state == directory::KeyspaceState::kLive
                           ? origins_of_peers(led.directory(), led.id)
                           : now.peers;
    const bool is_paused = branch->rules().has_peers && led.directory().is_paused(*branch);
    const std::uint64_t policy_version = led.directory().policy_version_of(*branch);
    const bool has_twins = !led.directory().twins_of(led.id).empty();
    if (is_known && now.peers == peers && now.is_paused == is_paused &&
        now.has_twins == has_twins && now.policy_version >= policy_version &&
        (now.sealed || !branch->is_sealed) && now.standbys_version >= branch->standbys.version) {
        co_return Result<void>();
    }
    if (branch->cut != Hlc{} && !now.is_home()) {
        CO_TRY(led.partitions.follower.check_cut(led.id, branch->cut));
    }
    partition::GroupState next{
        .keyspace = branch->keyspace,
        .policy_version = policy_version,
        .lineage = led.id.value,
        .epoch = branch->epoch,
        .slots = branch->slots,
        .sealed = (is_known && now.sealed) || branch->is_sealed ||
                  branch->deposed != directory::Deposed::kNo,
        .own_space = now.is_decided() ? now.own_space : model::space_of(led.id),
        .history_ms = keyspace.history_ms,
        .after = branch->after,
        .home_since = now.home_since,
        .limit = keyspace.limit,
        .journal_ms = keyspace.journal_ms,
        .access = keyspace.access,
        .prefixes = led.directory().prefixes_of(keyspace),
        .has_twins = has_twins};
    if (next.limit.is_set()) {
        const std::uint64_t shares = model::kSlots / directory::width_of(branch->slots);
        next.limit.bytes = std::max<std::uint64_t>(1, next.limit.bytes / shares);
    }
    if (branch->rules().has_peers) {
        next.origin = directory::origin_of(led.id, *branch);
        next.peers = peers;
        next.is_paused = is_paused;
        next.merge = keyspace.merge;
        next.has_idempotency = keyspace.has_regional_idempotency;
        next.is_founder = now.rules().has_peers ? now.is_founder
                          : now.is_decided()    ? machine->now().seen.newest() == branch->inherits
                                                : branch->is_home() && branch->epoch == 1;
    } else {
        add_primary_settings(keyspace, *branch, next);
    }
    CO_TRY(co_await led.partitions.writes.configure(led.id, next));
    led.partitions.upkeep.count_soon();
    co_return Result<void>();
}

}  // namespace distkv::control
