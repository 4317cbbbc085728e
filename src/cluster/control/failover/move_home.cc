// What the leader of a home does about the other regions: it chooses its standbys, and it hands the
// home over when the keyspace wants it elsewhere. A handover loses no writes:
//
//     old home   ── sealed: no more writes ──► sends what is left ──► directory: MoveHome
//     new home   ── takes writes, above all stamps of the old one
//     the others ── follow the new home; a branch that lacked something gets a copy first
//
// A deposed home that returns before it has a successor is sealed, and takes the same way. The
// directory and the group's log say which step comes next, so the next leader goes on from there.

#include "control/failover/standbys.h"
#include "control/failover/succession.h"
#include "control/reconcile/led_group.h"
#include "directory/global.h"
#include "model/feature_level.h"

namespace distkv::control {

using partition::GroupState;

namespace {

constexpr Duration kHandOver = 2s;         // The longest that a handover blocks writes.
constexpr Duration kNextStandbys = 500ms;  // The wait for the receipts of the next standbys.
// Any other branch needs no copy if the last replication batch reaches it before the news of the
// move does. Both travel equally far, so this head start need not grow with the distance.
constexpr Duration kOthers = 150ms;
constexpr Duration kLook = 5ms;
constexpr Duration kRecentAnswer = 1s;  // Of the directory.
constexpr Duration kMoveAgainAfter = 10s;

// A branch whose voters have not all moved to its region yet may die together with the home.
bool cannot_stand_by(const directory::State& state, const directory::Branch& branch) {
    return state.is_paused(branch) || std::ranges::any_of(branch.replicas, [&](const auto& at) {
               const directory::Member* const member = state.find(at.second.node);
               return at.second.role == directory::Role::kVoter && member != nullptr &&
                      !member->is_removed() && member->region != branch.region;
           });
}

// Returns the branches that should stand by once the home has moved, except the old home.
std::vector<GroupId> next_standbys(const directory::State& state, GroupId home, GroupId to) {
    std::vector<GroupId> all = state.others_of(home);
    std::ranges::replace(all, to, home);
    sort_as_standbys(state, to, all);
    const auto acknowledge = state.find(state.find(home)->keyspace)->protection.acknowledge;
    if (acknowledge != directory::Acknowledge::kSync) {
        all.resize(acknowledge == directory::Acknowledge::kAsync ? 0 : 1);
    }
    std::erase(all, home);
    return all;
}

// Whether a branch that does not reign yet has all that it is to keep. A cut takes back the last
// writes of its inheritance, and the record notes where that has ended.
bool has_inheritance(const directory::Branch& branch, const partition::Record& record) {
    const Hlc newest = record.seen.newest();
    const auto ends_here = [newest](const auto& cut) { return cut.second == newest; };
    return newest >= branch.inherits ||
           (branch.cut != Hlc{} &&
            (newest >= branch.cut || std::ranges::any_of(record.cuts.made, ends_here)));
}

// If the branch was chosen as the home and has lost writes since, returns up to where it has all.
std::optional<Hlc> whole_until(const directory::Branch& branch, const partition::Record& record) {
    const GroupState& now = record.state;
    // An old disk may show an earlier reign of the same branch, from before the home moved away and
    // back, or the mode changed. That reign has inherited less than the directory says. It ceases
    // to be an earlier one when the group takes the directory's `after`, and goes on with the loss.
    const bool is_old_reign =
        now.after < branch.after && record.reigns.last().inherited < branch.inherits;
    if (!branch.rules().has_home ||
        (now.is_sole_home() ? !is_old_reign : has_inheritance(branch, record))) {
        return std::nullopt;
    }
    // An earlier reign may have taken new writes since its start on that disk.
    const auto& tenures = record.tenures.all;
    const auto since_start =
        std::ranges::upper_bound(tenures, branch.inherits, {}, &partition::Tenures::Start::first);
    const Hlc last = since_start == tenures.end() ? record.seen.newest() : since_start->inherited;
    return last <= branch.inherits ? last : record.reigns.last().inherited;
}

// Returns the branch that should take over from the home; nullopt if the home should stay.
std::optional<GroupId> next_home(LedGroup& led) {
    const directory::State& state = led.directory();
    CHECK(state.find(led.id) != nullptr);
    const directory::Branch& home = *state.find(led.id);
    std::vector<GroupId> branches;
    if (home.deposed != directory::Deposed::kNo && !led.probes.can_write(home)) {
        branches.assign_range(state.followers_of(led.id));
        sort_as_standbys(state, led.id, branches);
    }
    if (const auto wanted = state.home_wanted(led.id)) {
        branches.insert(branches.begin(), *wanted);
    }
    const auto next = std::ranges::find_if(branches, [&](GroupId branch) {
        const directory::Branch& its = *state.find(branch);
        return led.probes.can_write(its) && !state.is_paused(its) && !led.probes.runs_ahead(its);
    });
    return next == branches.end() ? std::nullopt : std::optional(*next);
}

// If the target does not catch up in time, the group hands over to itself, and stays the home.
Task<Result<void>> hand_home_over(LedGroup& led, GroupId to) {
    const MonoTime began = led.now();
    const auto has_all = [&](GroupId branch) { return led.is_level(branch); };
    for (;; co_await led.world.sleep_for(kLook)) {
        if (led.home_state() == nullptr) {
            co_return Result<void>();
        }
        const Duration waited = led.now() - began;
        if (waited > kHandOver || led.directory().find(to) == nullptr) {
            to = led.id;
        }
        if (to == led.id || MUTANT(control_moves_a_home_too_early)) {
            break;
        }
        const std::vector<GroupId> awaited = waited > kOthers
                                                 ? next_standbys(led.directory(), led.id, to)
                                                 : led.directory().others_of(led.id);
        if (has_all(to) && (waited > kNextStandbys || std::ranges::all_of(awaited, has_all))) {
            break;
        }
    }
    const std::uint64_t epoch = led.home_state()->epoch;
    const bool stays = to == led.id;
    directory::MoveHome moves{.group = led.id,
                              .to = to,
                              .epoch = epoch,
                              .after = CO_TRY(led.partitions.writes.promised(led.id)),
                              .at = Hlc::at(led.clock.stamping_wall())};
    CHECK(led.home_state()->sealed, "a home stops writing before it hands over");
    CHECK(stays || has_all(to) || MUTANT(control_moves_a_home_too_early),
          "a handover loses no write");
    if (!stays) {
        moves.level = {led.id};
        moves.inherits = has_all(to) ? led.machine()->now().seen.newest() : Hlc{};
        std::ranges::copy_if(led.directory().followers_of(led.id), std::back_inserter(moves.level),
                             [&](GroupId branch) { return branch != to && has_all(branch); });
        sort_as_standbys(led.directory(), to, moves.level);
    }
    CO_TRY(co_await led.submit(moves));
    led.world.log().info(stays ? "home_stays" : "home_moved",
                         {{"group", led.id}, {"to", to}, {"epoch", epoch}});
    co_return stays ? fail(Errc::kRetry, "the home could not move") : Result<void>();
}

Task<Result<void>> move_home(LedGroup& led) {
    if (led.home_state() == nullptr) {
        co_return Result<void>();
    }
    const GroupState now = *led.home_state();
    const auto to = next_home(led);
    if (!now.sealed) {
        if (!to || !led.keeps_up(*to) || led.now() < led.move_again) {
            co_return Result<void>();
        }
        // Only the directory can lift a seal, so check that it is reachable and still wants this.
        // Far clients already wait for the move, so a recent answer spares them that round trip.
        if (!led.client.is_fresh() ||
            !led.client.copy().was_current_since(led.now() - kRecentAnswer)) {
            CO_TRY(co_await led.client.catch_up());
        }
        // The handover takes a round trip for the last receipt, about one for the directory's
        // commit, and half of one for the news. Far clients wait already, so that time is not
        // waited for twice.
        const auto trip =
            led.host.measured_round_trip(world::control_address(led.probes.leader_of(*to)));
        co_await led.partitions.replicas.wind_down({led.id}, trip.value_or(0s) * 5 / 2);
        if (led.home_state() == nullptr || *led.home_state() != now || led.branch() == nullptr ||
            led.directory().home_wanted(led.id) != to) {
            co_return Result<void>();
        }
        GroupState sealed = now;
        sealed.sealed = true;
        CO_TRY(co_await led.partitions.writes.configure(led.id, sealed));
    }
    const Result<void> moved = co_await hand_home_over(led, to.value_or(led.id));
    if (!moved) {
        led.move_again = led.now() + kMoveAgainAfter;
        co_return moved;
    }
    // The new home writes only once its standby follows it, so do not wait for the next round.
    co_return co_await configure_if_led(led);
}

Task<Result<void>> reconcile_standbys(LedGroup& led) {
    const directory::State& directory = led.directory();
    const GroupState* const now = led.home_state();
    if (now == nullptr || now->sealed || !now->rules().has_home) {
        co_return Result<void>();
    }
    const directory::Branch& home = *directory.find(led.id);
    directory::Acknowledge acknowledge = directory.find(home.keyspace)->protection.acknowledge;
    // Even an async home keeps its voters in other regions until it has a standby.
    if (directory::has_outliers(directory, home)) {
        acknowledge = std::max(acknowledge, directory::Acknowledge::kSemiSync);
    }
    if (now->standbys_version != home.standbys.version ||
        (acknowledge == directory::Acknowledge::kAsync && !now->has_standbys)) {
        co_return Result<void>();
    }
    const std::pair standbys(now->epoch, now->standbys_version);
    if (std::exchange(led.standbys, standbys) != standbys) {
        led.standbys_index = led.machine()->now().mark.at.index;
    }
    std::vector branches(std::from_range, directory.followers_of(led.id));
    sort_as_standbys(directory, led.id, branches);
    directory::SetStandbys next{
        .group = led.id, .epoch = now->epoch, .version = now->standbys_version};
    std::vector<Candidate> followers;
    for (const GroupId branch : branches) {
        // A branch with a full disk seems to keep up until the next write, which it would block.
        const directory::Branch& its = *directory.find(branch);
        Candidate& one = followers.emplace_back(
            Candidate{.group = branch,
                      .progress = led.progress_of(branch).value_or(partition::Progress{}),
                      .is_wanted = std::ranges::binary_search(home.standbys.wanted, branch),
                      .is_confirmed = std::ranges::binary_search(home.standbys.confirmed, branch),
                      .is_paused = cannot_stand_by(directory, its) || !led.probes.can_write(its) ||
                                   led.probes.runs_ahead(its)});
        if (one.is_wanted && !one.is_confirmed &&
            (one.progress.taken >= led.standbys_index || MUTANT(control_confirms_too_early))) {
            one.is_confirmed = true;
            next.confirms.push_back(branch);
        }
    }
    next.wanted = choose_standbys(acknowledge, followers);
    if (next.wanted.empty() && directory.find(home.keyspace)->needs_standby()) {
        co_return Result<void>();  // Writes wait for the one that it has.
    }
    CHECK(std::ranges::is_sorted(next.wanted), "standbys are found by binary search");
    if (next.wanted == home.standbys.wanted && next.confirms.empty()) {
        co_return Result<void>();
    }
    if (MUTANT(control_narrows_at_home_first)) {
        GroupState narrowed = *now;
        narrowed.standbys = next.wanted;
        CO_TRY(co_await led.partitions.writes.configure(led.id, narrowed));
    }
    CO_TRY(co_await led.submit(next));
    led.world.log().debug(
        "standbys_changed",
        {{"group", led.id}, {"wanted", next.wanted.size()}, {"confirms", next.confirms.size()}});
    co_return Result<void>();
}

}  // namespace

// A home decides nothing from a log that its branches may contradict.
Task<Result<void>> reconcile_home(LedGroup& led) {
    switch (led.partitions.standbys.history_of(led.id)) {
        case partition::History::kOutdated:
            co_return co_await resign(led);
        case partition::History::kAgreed:
            if (const directory::Branch* const branch = led.branch();
                branch != nullptr && branch->is_sealed) {
                co_return co_await change_mode(led);
            }
            CO_TRY(co_await split(led));
            CO_TRY(co_await move_home(led));
            CO_TRY(co_await seal_for_new_mode(led));
            co_return co_await reconcile_standbys(led);
        case partition::History::kComparing:
            co_return Result<void>();
    }
    std::unreachable();
}

// Whether the branch was chosen as the next home, and has lost writes since then. If it began a
// reign, the other branches would take those writes for orphans.
bool lacks_inheritance(LedGroup& led) {
    const directory::State& state = led.directory();
    const directory::Branch* const branch = state.find(led.id);
    const partition::StoreMachine* const machine = led.machine();
    if (branch == nullptr || machine == nullptr || !branch->rules().has_home) {
        return false;
    }
    const GroupState& now = machine->now().state;
    // It was sealed when the mode changed. On an older disk it may have made newer writes since.
    const bool lacks_seal = !now.rules().has_home && !now.sealed && branch->is_home();
    if (!lacks_seal && !whole_until(*branch, machine->now())) {
        return false;
    }
    const auto is_given_up = [&](GroupId other) {
        return state.may_lose(*branch) &&
               std::ranges::all_of(state.find(other)->replicas, [&](const auto& at) {
                   return led.probes.silence_of(at.second.node) >= kFailoverSilence;
               });
    };
    return !std::ranges::all_of(state.followers_of(led.id), is_given_up);
}

// A home goes on without its inheritance if no other branch is left that could take over. Sessions,
// feeds and the operator learn of that loss from the directory, so it comes before any new write.
Task<Result<void>> report_lost_inheritance(LedGroup& led) {
    const auto kept_until = [&] {
        const directory::Branch* const branch = led.branch();
        const partition::StoreMachine* const machine = led.machine();
        return branch != nullptr && machine != nullptr ? whole_until(*branch, machine->now())
                                                       : std::nullopt;
    };
    if (!kept_until() || led.has_reported_loss ||
        led.directory().cluster().feature_level < model::kFeatureLevel2) {
        co_return Result<void>();
    }
    // A new leader may lack only what it has not applied yet.
    static_cast<void>(CO_TRY(co_await led.host.read(led.id, multiraft::ReadKind::kReadIndex)));
    if (const std::optional<Hlc> last = kept_until()) {
        const Hlc kept = std::min(*last, agrees_until(led.directory(), led.id, *last, *last));
        // It may have gone on from an old disk before, and taken writes until a moment ago.
        const Hlc now = Hlc::at(led.clock.stamping_wall());
        directory::FailOver report{.cause = directory::FailoverCause::kOldDisk,
                                   .homes = {{led.id, 0}},
                                   .to = led.branch()->region,
                                   .at = now,
                                   .forgotten_from = {kept.word + 1},
                                   .forgotten_until = now};
        CO_TRY(co_await led.submit(std::move(report)));
        led.has_reported_loss = true;
    }
    co_return Result<void>();
}

// Has a home deposed that lacks what its branches have. The directory's leader picks the successor.
Task<Result<void>> resign(LedGroup& led) {
    // The branches of a former leader are ahead of it too, so make sure that this one leads.
    static_cast<void>(CO_TRY(co_await led.host.read(led.id, multiraft::ReadKind::kReadIndex)));
    // A replica that has just started may have lacked only what it has applied during that wait.
    const bool is_contradicted =
        led.home_state() != nullptr &&
        led.partitions.standbys.history_of(led.id) == partition::History::kOutdated;
    if (!is_contradicted && !lacks_inheritance(led)) {
        co_return Result<void>();
    }
    const directory::Branch& home = *led.branch();
    if (!std::exchange(led.has_logged_outdated, true)) {
        led.world.log().error(
            "home_is_outdated",
            {{"keyspace", led.directory().find(home.keyspace)->name},
             {"group", led.id},
             {"why",
              "this home was started on an older copy of its disk, and lacks writes that another "
              "region has; that region takes over, and this one is resynchronised"}});
    }
    // A home that was deposed for its silence would wait for a standby that it may not have.
    const bool waits_in_vain =
        home.deposed == directory::Deposed::kLossless && home.standbys.confirmed.empty();
    if (home.deposed == directory::Deposed::kNo || waits_in_vain) {
        directory::FailOver depose{.cause = directory::FailoverCause::kOldDisk,
                                   .homes = {{led.id, home.epoch}},
                                   .at = Hlc::at(led.clock.stamping_wall())};
        CO_TRY(co_await led.submit(std::move(depose)));
    }
    co_return Result<void>();
}

}  // namespace distkv::control
