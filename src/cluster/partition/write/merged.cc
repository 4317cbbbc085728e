// The entries of an active branch. active/merger.h says when each is written.
#include "model/hidden.h"
#include "partition/write/evaluation.h"
#include "partition/write/writes.h"

namespace distkv::partition {

namespace {

// Counts the new rows of the conflict log. Its element "~" only says which rows were dropped.
std::uint64_t losers_in(const storage::ChangeSet& changes) {
    std::uint64_t losers = 0;
    for (const storage::KeyChange& change : changes.keys) {
        if (model::hidden_kind(change.name.key) == model::Hidden::kConflicts) {
            losers += std::ranges::count_if(change.effects, [](const crdt::Effect& each) {
                return each.field.tag == crdt::Tag::kStreamPart && each.field.element != "~" &&
                       each.cell.kind == crdt::Kind::kValue &&
                       each.cell.dot.origin == model::kLocalOrigin;
            });
        }
    }
    return losers;
}

}  // namespace

// The reaper has no id. It must not undo an EXPIRE that another region has made in time, so it goes
// by the time that all peers have closed.
void Writes::begin_active(Evaluation& evaluation, Leading& leading, const model::Request& request,
                          time::Hlc first) {
    const GroupState& state = evaluation.state();
    time::Hlc now = leading.promises.expired_until();
    if (request.id.sequence == 0) {
        now = leading.active.proposed.is_busy() || leading.active.proposed.is_outdated
                  ? time::Hlc{}
                  : std::min(now, leading.active.news.closed_by_all(state));
    }
    // In the middle of a backlog, the rows of a counter do not add up.
    evaluation.workspace().branch().treasury =
        leading.active.proposed.is_busy() ? nullptr : &leading.active.treasury;
    if (request.id.sequence == 0) {
        leading.active.treasury.is_fenced = leading.active.news.is_fenced(state);
        leading.active.treasury.leaves = state.is_paused;
        evaluation.workspace().branch().may_be_dropped = [this,
                                                          &state](const model::Origin& origin) {
            return replicas_.options().may_be_dropped(state, origin);
        };
    }
    evaluation.workspace().branch().marks_lives =
        replicas_.options().feature_level() >= model::kFeatureLevel2;
    evaluation.workspace().begin(now, {first, leading.active.writer}, leading.writes.seen_);
}

// No key expires here: a merge must do the same whenever it happens.
base::Result<Attempt> Writes::try_merged(base::GroupId id, time::Hlc above, const MakeMerged& make,
                                         const model::VersionVector& dependencies,
                                         const model::RegionStamps& causes) {
    const LocalReplica here = TRY(replicas_.here(id));
    Leading& leading = *TRY(replicas_.lead(id, here));
    const GroupState& state = here.machine.now().state;
    if (!state.is_active()) {
        return base::fail(base::Errc::kRetry, "the partition is not active any more");
    }
    // A new epoch ends the tenure, which knows the pending entries.
    if (leading.proposals.state() && leading.proposals.state()->epoch != state.epoch) {
        return Attempt{AwaitApplied{{leading.proposals.state_index(), leading.tenure.term}}};
    }
    time::Hlc first;
    if (auto waits = TRY(stamp_step(leading, here, above, first))) {
        return *std::move(waits);
    }
    Evaluation evaluation(store_, state, &leading.writes.overlay_);
    commands::Workspace& keys = evaluation.workspace();
    keys.begin({}, {first, model::kLocalOrigin});
    Entry entry{.header = {.origin = model::kLocalOrigin,
                           .epoch = state.epoch,
                           .dependencies = dependencies,
                           .causes = causes},
                .what = Merged()};
    auto& merged = std::get<Merged>(entry.what);
    const base::Result<void> made = make(keys, merged);
    if (!evaluation.is_complete()) {
        return evaluation.needs();
    }
    TRY(made);
    if (const std::int64_t added = keys.branch().renewals_added; added != 0) {
        merged.peering = merged.peering.value_or(leading.active.proposed);
        CHECK(added > 0 || std::cmp_less_equal(-added, merged.peering->renewals));
        merged.peering->renewals += added;
    }
    merged.outcome.set = TRY(keys.finish()).changes;
    merged.outcome.adds = evaluation.adds();
    entry.header.hlc = keys.writer().dot.hlc;
    const std::uint64_t losers = losers_in(merged.outcome.set);
    const std::uint64_t index = TRY(append(id, leading, entry, {}));
    conflicts_[state.keyspace] += losers;
    leading.writes.seen_.raise(merged.write);
    leading.writes.seen_.join(merged.adds_to_seen);
    leading.active.littered.join(merged.adds_to_seen);  // A backlog's cells came before their dots.
    if (merged.peering) {
        leading.active.proposed = *merged.peering;
    }
    note_pending(leading, index, evaluation);
    return Attempt{PendingWrite{.at = {index, leading.tenure.term}}};
}

world::Task<base::Result<void>> Writes::write_merged(base::GroupId id, MakeMerged make) {
    for (int n = 0; n < kAttemptsMax; ++n) {
        Attempt attempt = CO_TRY(try_merged(id, {}, make));
        if (const auto* const pending = std::get_if<PendingWrite>(&attempt.result)) {
            co_return co_await host_.outcome(id, pending->at);
        }
        CO_TRY(co_await replicas_.wait(id, attempt, {}));
    }
    co_return base::fail(base::Errc::kRetry, "the keys left the cache before they were written");
}

}  // namespace distkv::partition
