// How the leaders of a partition change its mode (decision 42):
//
//     home's leader ── all branches keep up ──────────► directory: SealPartition
//     each branch that writes ── sealed ── sends what is left
//     home's leader ── all have the same writes ──────► directory: ChangeMode
//     any sealed leader ── that takes too long ───────► directory: MoveHome, to the same home
//
// Only the directory lifts a seal, so no branch opens while another one gives up.

#include "control/reconcile/reconciler.h"
#include "directory/branch.h"

namespace distkv::control {

namespace {

constexpr Duration kNearlyLevel = 1s;  // No partition is sealed while a branch lags more.
constexpr Duration kPromisesPassWithin = 700ms;
constexpr Duration kSealedForMode = 2s;
constexpr Duration kHomeGivesUpFirst = 500ms;
constexpr Duration kLookAtBranches = 10ms;
constexpr Duration kChangeModeAgainAfter = 10s;

}  // namespace

bool Reconciler::is_nearly_level(GroupId group) {
    const directory::State& directory = client_.state();
    const partition::Record& record = store_.find(group)->now();
    const directory::Keyspace& keyspace = *directory.find(record.state.keyspace);
    if (directory.others_of(group).size() + 1 != keyspace.regions.size() ||
        !keyspace.paused.empty()) {
        return false;
    }
    if (record.state.rules().has_peers) {
        const auto leading = partitions_.replicas.lead_now(group);
        return leading && record.peering.is_whole(record.state) && !record.peering.is_outdated &&
               record.peering.backlog.kept == record.peering.backlog.end &&
               record.peering.renewals == 0 && (*leading)->active.news.is_fenced(record.state) &&
               partitions_.replicas.age_of(group).value_or(Duration::max()) <= kNearlyLevel;
    }
    // The coordinators begin no more transactions, and a sealed home could not end any.
    return record.transactions.bytes() == 0 &&
           std::ranges::all_of(directory.followers_of(group), [this](GroupId branch) {
               const auto place = place_of_(branch);
               return place && place->caught_up && place->lag <= kNearlyLevel;
           });
}

Task<Result<void>> Reconciler::seal_for_new_mode(GroupId group, std::uint64_t term) {
    const partition::GroupState* const now = home_state(group, term);
    if (now == nullptr || now->sealed ||
        now->rules().has_peers == client_.state().find(now->keyspace)->rules().has_peers ||
        world_.mono_now() < led_groups_[group].move_again || !is_nearly_level(group)) {
        co_return Result<void>();
    }
    led_groups_[group].move_again = world_.mono_now() + kChangeModeAgainAfter;
    const directory::SealPartition seal{group, now->epoch};
    co_await partitions_.replicas.wind_down({group});
    static_cast<void>(CO_TRY(co_await submit(seal)));
    CO_TRY(co_await configure(group));
    co_return co_await change_mode(group, term);
}

// For the leader of a sealed home. Returns nullopt until all branches have the same writes.
std::optional<directory::ChangeMode> Reconciler::new_mode_of(GroupId group) {
    const auto promised = partitions_.writes.promised(group);
    if (!promised) {
        return std::nullopt;
    }
    const partition::Record& record = store_.find(group)->now();
    const partition::ActiveLead& lead = partitions_.replicas.last_led(group)->active;
    directory::ChangeMode next{.group = group,
                               .epoch = record.state.epoch,
                               .after = *promised,
                               .inherits = record.seen.newest()};
    bool is_level = record.transactions.bytes() == 0;
    if (record.state.rules().has_peers) {
        const auto by_peers = lead.news.sealed_with(record.state, record.seen);
        is_level = by_peers && !lead.proposed.needs_draining() && !lead.proposed.is_outdated &&
                   lead.proposed.renewals == 0;
        next.after = std::max(next.after, by_peers.value_or(Hlc{}));
        std::ranges::transform(record.state.peers, std::back_inserter(next.level),
                               directory::group_of);
        std::ranges::sort(next.level);
    }
    for (const GroupId branch : client_.state().followers_of(group)) {
        const auto place = place_of_(branch);
        is_level = is_level && place && place->taken >= place->committed;
        next.level.push_back(branch);
    }
    return is_level || MUTANT(control_changes_the_mode_too_early) ? std::optional(next)
                                                                  : std::nullopt;
}

Task<Result<void>> Reconciler::change_mode(GroupId group, std::uint64_t term) {
    const MonoTime began = world_.mono_now();
    for (;; co_await world_.sleep_for(kLookAtBranches)) {
        const directory::Branch* const branch = client_.state().find(group);
        if (led(group, term) == nullptr || branch == nullptr) {
            co_return Result<void>();
        }
        if (!branch->is_sealed) {
            break;
        }
        if (auto next = home_state(group, term) != nullptr ? new_mode_of(group) : std::nullopt;
            next && branch->mode != client_.state().find(branch->keyspace)->branch_mode()) {
            // Only the home has wound down. Its peers have promised time up to their own seals.
            if (branch->rules().has_peers && world_.mono_now() - began < kPromisesPassWithin &&
                next->after.physical() > clock_.stamping_wall() + kLookAtBranches) {
                continue;
            }
            static_cast<void>(CO_TRY(co_await submit(*std::move(next))));
            led_groups_[group].move_again = {};
            world_.log().info("mode_changed", {{"group", group}});
            break;
        }
        if (world_.mono_now() - began >
            kSealedForMode + (branch->is_home() ? 0s : kHomeGivesUpFirst)) {
            const GroupId home = branch->is_home() ? group : branch->follows;
            world_.log().info("mode_stays", {{"group", group}, {"why", "a region lags"}});
            static_cast<void>(CO_TRY(co_await submit(
                directory::MoveHome{.group = home, .to = home, .epoch = branch->epoch})));
            break;
        }
    }
    // Clients wait, so do not wait for the next round.
    if (led(group, term) == nullptr || lacks_inheritance(group)) {
        co_return Result<void>();
    }
    co_return co_await configure(group);
}

}  // namespace distkv::control
