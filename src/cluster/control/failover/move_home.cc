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
#include "control/reconcile/reconciler.h"
#include "directory/global.h"
#include "model/feature_level.h"

namespace distkv::control {

using partition::GroupState;

namespace {

constexpr Duration kNearlyAll = 1s;        // A branch that lags more does not become the home.
constexpr Duration kHandOver = 2s;         // The longest that a handover blocks writes.
constexpr Duration kNextStandbys = 500ms;  // The wait for the receipts of the next standbys.
// Any other branch needs no copy if the last replication batch reaches it before the news of the move does.
// Both travel equally far, so this head start need not grow with the distance.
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

}  // namespace

// Returns null unless the group is led here, and it and the directory agree that it is the home.
const GroupState* Reconciler::home_state(GroupId group, std::uint64_t term) const {
    const directory::Branch* const branch = client_.state().find(group);
    const partition::StoreMachine* const machine = store_.find(group);
    const bool is_home = branch != nullptr && machine != nullptr && led(group, term) != nullptr &&
                         branch->is_home() && machine->now().state.epoch == branch->epoch;
    return is_home ? &machine->now().state : nullptr;
}

// A home decides nothing from a log that its branches may contradict.
Task<Result<void>> Reconciler::reconcile_home(GroupId group, std::uint64_t term) {
    switch (partitions_.standbys.history_of(group)) {
        case partition::History::kOutdated:
            co_return co_await resign(group, term);
        case partition::History::kAgreed:
            if (const directory::Branch* const branch = client_.state().find(group);
                branch != nullptr && branch->is_sealed) {
                co_return co_await change_mode(group, term);
            }
            CO_TRY(co_await split(group, term));
            CO_TRY(co_await move_home(group, term));
            CO_TRY(co_await seal_for_new_mode(group, term));
            co_return co_await reconcile_standbys(group, term);
        case partition::History::kComparing:
            co_return Result<void>();
    }
    std::unreachable();
}

// Whether the branch was chosen as the next home, and has lost writes since then. If it began a
// reign, the other branches would take those writes for orphans.
bool Reconciler::lacks_inheritance(GroupId group) const {
    const directory::State& state = client_.state();
    const directory::Branch* const branch = state.find(group);
    const partition::StoreMachine* const machine = store_.find(group);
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
                   return probes_.silence_of(at.second.node) >= kFailoverSilence;
               });
    };
    return !std::ranges::all_of(state.followers_of(group), is_given_up);
}

// A home goes on without its inheritance if no other branch is left that could take over. Sessions,
// feeds and the operator learn of that loss from the directory, so it comes before any new write.
Task<Result<void>> Reconciler::report_lost_inheritance(GroupId group) {
    const auto kept_until = [&] {
        const directory::Branch* const branch = client_.state().find(group);
        const partition::StoreMachine* const machine = store_.find(group);
        return branch != nullptr && machine != nullptr ? whole_until(*branch, machine->now())
                                                       : std::nullopt;
    };
    if (!kept_until() || led_groups_[group].has_reported_loss ||
        client_.state().cluster().feature_level < model::kFeatureLevel2) {
        co_return Result<void>();
    }
    // A new leader may lack only what it has not applied yet.
    static_cast<void>(CO_TRY(co_await host_.read(group, multiraft::ReadKind::kReadIndex)));
    if (const std::optional<Hlc> last = kept_until()) {
        const Hlc kept = std::min(*last, agrees_until(client_.state(), group, *last, *last));
        // It may have gone on from an old disk before, and taken writes until a moment ago.
        const Hlc now = Hlc::at(clock_.stamping_wall());
        directory::FailOver report{.cause = directory::FailoverCause::kOldDisk,
                                   .homes = {{group, 0}},
                                   .to = client_.state().find(group)->region,
                                   .at = now,
                                   .forgotten_from = {kept.word + 1},
                                   .forgotten_until = now};
        static_cast<void>(CO_TRY(co_await submit(std::move(report))));
        led_groups_[group].has_reported_loss = true;
    }
    co_return Result<void>();
}

// Has a home deposed that lacks what its branches have. The directory's leader picks the successor.
Task<Result<void>> Reconciler::resign(GroupId group, std::uint64_t term) {
    // The branches of a former leader are ahead of it too, so make sure that this one leads.
    static_cast<void>(CO_TRY(co_await host_.read(group, multiraft::ReadKind::kReadIndex)));
    // A replica that has just started may have lacked only what it has applied during that wait.
    const bool is_contradicted =
        home_state(group, term) != nullptr &&
        partitions_.standbys.history_of(group) == partition::History::kOutdated;
    if (!is_contradicted && !lacks_inheritance(group)) {
        co_return Result<void>();
    }
    const directory::Branch& home = *client_.state().find(group);
    if (!std::exchange(led_groups_[group].has_logged_outdated, true)) {
        world_.log().error(
            "home_is_outdated",
            {{"keyspace", client_.state().find(home.keyspace)->name},
             {"group", group},
             {"why",
              "this home was started on an older copy of its disk, and lacks writes that another "
              "region has; that region takes over, and this one is resynchronised"}});
    }
    // A home that was deposed for its silence would wait for a standby that it may not have.
    const bool waits_in_vain =
        home.deposed == directory::Deposed::kLossless && home.standbys.confirmed.empty();
    if (home.deposed == directory::Deposed::kNo || waits_in_vain) {
        directory::FailOver depose{.cause = directory::FailoverCause::kOldDisk,
                                   .homes = {{group, home.epoch}},
                                   .at = Hlc::at(clock_.stamping_wall())};
        static_cast<void>(CO_TRY(co_await submit(std::move(depose))));
    }
    co_return Result<void>();
}

// Returns the branch that should take over from the home; nullopt if the home should stay.
std::optional<GroupId> Reconciler::next_home(GroupId group) const {
    const directory::State& state = client_.state();
    CHECK(state.find(group) != nullptr);
    const directory::Branch& home = *state.find(group);
    std::vector<GroupId> branches;
    if (home.deposed != directory::Deposed::kNo && !probes_.can_write(home)) {
        branches.assign(state.followers_of(group).begin(), state.followers_of(group).end());
        sort_as_standbys(state, group, branches);
    }
    if (const auto wanted = state.home_wanted(group)) {
        branches.insert(branches.begin(), *wanted);
    }
    const auto next = std::ranges::find_if(branches, [&](GroupId branch) {
        const directory::Branch& its = *state.find(branch);
        return probes_.can_write(its) && !state.is_paused(its) && !probes_.runs_ahead(its);
    });
    return next == branches.end() ? std::nullopt : std::optional(*next);
}

Task<Result<void>> Reconciler::reconcile_standbys(GroupId group, std::uint64_t term) {
    const directory::State& directory = client_.state();
    const GroupState* const now = home_state(group, term);
    if (now == nullptr || now->sealed || !now->rules().has_home) {
        co_return Result<void>();
    }
    const directory::Branch& home = *directory.find(group);
    directory::Acknowledge acknowledge = directory.find(home.keyspace)->protection.acknowledge;
    if (directory::has_outliers(directory,
                                home)) {  // Even an async home keeps them until it has one.
        acknowledge = std::max(acknowledge, directory::Acknowledge::kSemiSync);
    }
    if (now->standbys_version != home.standbys.version ||
        (acknowledge == directory::Acknowledge::kAsync && !now->has_standbys)) {
        co_return Result<void>();
    }
    LedGroup& led_group = led_groups_[group];
    const std::pair standbys(now->epoch, now->standbys_version);
    if (std::exchange(led_group.standbys, standbys) != standbys) {
        led_group.standbys_index = store_.find(group)->now().mark.at.index;
    }
    std::vector branches(directory.followers_of(group).begin(),
                         directory.followers_of(group).end());
    sort_as_standbys(directory, group, branches);
    directory::SetStandbys next{
        .group = group, .epoch = now->epoch, .version = now->standbys_version};
    std::vector<Candidate> followers;
    for (const GroupId branch : branches) {
        // A branch with a full disk seems to keep up until the next write, which it would block.
        const directory::Branch& its = *directory.find(branch);
        Candidate& one = followers.emplace_back(
            Candidate{.group = branch,
                      .progress = place_of_(branch).value_or(partition::Progress{}),
                      .is_wanted = std::ranges::binary_search(home.standbys.wanted, branch),
                      .is_confirmed = std::ranges::binary_search(home.standbys.confirmed, branch),
                      .is_paused = cannot_stand_by(directory, its) || !probes_.can_write(its) ||
                                   probes_.runs_ahead(its)});
        if (one.is_wanted && !one.is_confirmed &&
            (one.progress.taken >= led_group.standbys_index ||
             MUTANT(control_confirms_too_early))) {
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
        CO_TRY(co_await partitions_.writes.configure(group, narrowed));
    }
    static_cast<void>(CO_TRY(co_await submit(next)));
    world_.log().debug(
        "standbys_changed",
        {{"group", group}, {"wanted", next.wanted.size()}, {"confirms", next.confirms.size()}});
    co_return Result<void>();
}

Task<Result<void>> Reconciler::move_home(GroupId group, std::uint64_t term) {
    if (home_state(group, term) == nullptr) {
        co_return Result<void>();
    }
    const GroupState now = *home_state(group, term);
    const auto to = next_home(group);
    if (!now.sealed) {
        const auto place = to ? place_of_(*to) : std::nullopt;
        if (!place || !place->caught_up || place->lag > kNearlyAll ||
            world_.mono_now() < led_groups_[group].move_again) {
            co_return Result<void>();
        }
        // Only the directory can lift a seal, so check that it is reachable and still wants this.
        // Far clients already wait for the move, so a recent answer spares them that round trip.
        if (!client_.is_fresh() ||
            !client_.copy().was_current_since(world_.mono_now() - kRecentAnswer)) {
            CO_TRY(co_await client_.catch_up());
        }
        // The handover takes a round trip for the last receipt, about one for the directory's
        // commit, and half of one for the news. Far clients wait already, so that time is not
        // waited for twice.
        const auto trip = host_.measured_round_trip(world::control_address(probes_.leader_of(*to)));
        co_await partitions_.replicas.wind_down({group}, trip.value_or(0s) * 5 / 2);
        if (home_state(group, term) == nullptr || *home_state(group, term) != now ||
            client_.state().find(group) == nullptr || client_.state().home_wanted(group) != to) {
            co_return Result<void>();
        }
        GroupState sealed = now;
        sealed.sealed = true;
        CO_TRY(co_await partitions_.writes.configure(group, sealed));
    }
    const Result<void> moved = co_await hand_home_over(group, to.value_or(group), term);
    if (!moved) {
        led_groups_[group].move_again = world_.mono_now() + kMoveAgainAfter;
        co_return moved;
    }
    // The new home writes only once its standby follows it, so do not wait for the next round.
    if (led(group, term) == nullptr) {
        co_return moved;
    }
    co_return co_await configure(group);
}

// If the target does not catch up in time, the group hands over to itself, and stays the home.
Task<Result<void>> Reconciler::hand_home_over(GroupId group, GroupId to, std::uint64_t term) {
    const MonoTime began = world_.mono_now();
    const auto has_all = [this](GroupId branch) {
        const auto place = place_of_(branch);
        return place && place->taken >= place->committed;
    };
    for (;; co_await world_.sleep_for(kLook)) {
        if (home_state(group, term) == nullptr) {
            co_return Result<void>();
        }
        const Duration waited = world_.mono_now() - began;
        if (waited > kHandOver || client_.state().find(to) == nullptr) {
            to = group;
        }
        if (to == group || MUTANT(control_moves_a_home_too_early)) {
            break;
        }
        const std::vector<GroupId> awaited = waited > kOthers
                                                 ? next_standbys(client_.state(), group, to)
                                                 : client_.state().others_of(group);
        if (has_all(to) && (waited > kNextStandbys || std::ranges::all_of(awaited, has_all))) {
            break;
        }
    }
    const std::uint64_t epoch = home_state(group, term)->epoch;
    const bool stays = to == group;
    directory::MoveHome moves{.group = group,
                              .to = to,
                              .epoch = epoch,
                              .after = CO_TRY(partitions_.writes.promised(group)),
                              .at = Hlc::at(clock_.stamping_wall())};
    CHECK(home_state(group, term)->sealed, "a home stops writing before it hands over");
    CHECK(stays || has_all(to) || MUTANT(control_moves_a_home_too_early),
          "a handover loses no write");
    if (!stays) {
        moves.level = {group};
        moves.inherits = has_all(to) ? store_.find(group)->now().seen.newest() : Hlc{};
        std::ranges::copy_if(client_.state().followers_of(group), std::back_inserter(moves.level),
                             [&](GroupId branch) { return branch != to && has_all(branch); });
        sort_as_standbys(client_.state(), to, moves.level);
    }
    static_cast<void>(CO_TRY(co_await submit(moves)));
    world_.log().info(stays ? "home_stays" : "home_moved",
                      {{"group", group}, {"to", to}, {"epoch", epoch}});
    co_return stays ? fail(Errc::kRetry, "the home could not move") : Result<void>();
}

}  // namespace distkv::control
