// How the leaders of a partition change its mode (decision 42):
//
//     home's leader ── all branches keep up ──────────► directory: SealPartition
//     each branch that writes ── sealed ── sends what is left
//     home's leader ── all have the same writes ──────► directory: ChangeMode
//     any sealed leader ── that takes too long ───────► directory: MoveHome, to the same home
//
// Only the directory lifts a seal, so no branch opens while another one gives up.

#include "control/reconcile/led_group.h"
#include "directory/branch.h"

namespace distkv::control {

namespace {

constexpr Duration kPromisesPassWithin = 700ms;
constexpr Duration kSealedForMode = 2s;
constexpr Duration kHomeGivesUpFirst = 500ms;
constexpr Duration kLookAtBranches = 10ms;
constexpr Duration kChangeModeAgainAfter = 10s;

bool is_nearly_level(LedGroup& led) {
    const directory::State& directory = led.directory();
    const partition::Record& record = led.machine()->now();
    const directory::Keyspace& keyspace = *directory.find(record.state.keyspace);
    if (directory.others_of(led.id).size() + 1 != keyspace.regions.size() ||
        !keyspace.paused.empty()) {
        return false;
    }
    if (record.state.rules().has_peers) {
        const auto leading = led.partitions.replicas.lead_now(led.id);
        return leading && record.peering.is_whole(record.state) && !record.peering.is_outdated &&
               record.peering.backlog.kept == record.peering.backlog.end &&
               record.peering.renewals == 0 && (*leading)->active.news.is_fenced(record.state) &&
               led.partitions.replicas.age_of(led.id).value_or(Duration::max()) <= kKeepsUpWithin;
    }
    // The coordinators begin no more transactions, and a sealed home could not end any.
    return record.transactions.bytes() == 0 &&
           std::ranges::all_of(directory.followers_of(led.id),
                               [&](GroupId branch) { return led.keeps_up(branch); });
}

// For the leader of a sealed home. Returns nullopt until all branches have the same writes.
std::optional<directory::ChangeMode> new_mode_of(LedGroup& led) {
    const auto promised = led.partitions.writes.promised(led.id);
    if (!promised) {
        return std::nullopt;
    }
    const partition::Record& record = led.machine()->now();
    const partition::ActiveLead& lead = led.partitions.replicas.last_led(led.id)->active;
    directory::ChangeMode next{.group = led.id,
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
    for (const GroupId branch : led.directory().followers_of(led.id)) {
        is_level = is_level && led.is_level(branch);
        next.level.push_back(branch);
    }
    return is_level || MUTANT(control_changes_the_mode_too_early) ? std::optional(next)
                                                                  : std::nullopt;
}

}  // namespace

Task<Result<void>> seal_for_new_mode(LedGroup& led) {
    const partition::GroupState* const now = led.home_state();
    if (now == nullptr || now->sealed ||
        now->rules().has_peers == led.directory().find(now->keyspace)->rules().has_peers ||
        led.now() < led.move_again || !is_nearly_level(led)) {
        co_return Result<void>();
    }
    led.move_again = led.now() + kChangeModeAgainAfter;
    const directory::SealPartition seal{led.id, now->epoch};
    co_await led.partitions.replicas.wind_down({led.id});
    CO_TRY(co_await led.submit(seal));
    CO_TRY(co_await configure(led));
    co_return co_await change_mode(led);
}

Task<Result<void>> change_mode(LedGroup& led) {
    const MonoTime began = led.now();
    for (;; co_await led.world.sleep_for(kLookAtBranches)) {
        const directory::Branch* const branch = led.branch();
        if (led.as_leader() == nullptr || branch == nullptr) {
            co_return Result<void>();
        }
        if (!branch->is_sealed) {
            break;
        }
        if (auto next = led.home_state() != nullptr ? new_mode_of(led) : std::nullopt;
            next && branch->mode != led.directory().find(branch->keyspace)->branch_mode()) {
            // Only the home has wound down. Its peers have promised time up to their own seals.
            if (branch->rules().has_peers && led.now() - began < kPromisesPassWithin &&
                next->after.physical() > led.clock.stamping_wall() + kLookAtBranches) {
                continue;
            }
            CO_TRY(co_await led.submit(*std::move(next)));
            led.move_again = {};
            led.world.log().info("mode_changed", {{"group", led.id}});
            break;
        }
        if (led.now() - began > kSealedForMode + (branch->is_home() ? 0s : kHomeGivesUpFirst)) {
            const GroupId home = branch->is_home() ? led.id : branch->follows;
            led.world.log().info("mode_stays", {{"group", led.id}, {"why", "a region lags"}});
            CO_TRY(co_await led.submit(
                directory::MoveHome{.group = home, .to = home, .epoch = branch->epoch}));
            break;
        }
    }
    // Clients wait, so do not wait for the next round.
    if (led.as_leader() == nullptr || lacks_inheritance(led)) {
        co_return Result<void>();
    }
    co_return co_await configure(led);
}

}  // namespace distkv::control
