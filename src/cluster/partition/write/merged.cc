// The entries of an active branch. active/merger.h says when each is written.
#include "commands/active/counters.h"
#include "model/hidden.h"
#include "partition/write/evaluation.h"
#include "partition/write/writes.h"

namespace distkv::partition {

namespace {

// Counts the new rows of the conflict log. Its element "~" only says which rows were dropped.
Result<std::uint64_t> losers_in(ByteView set) {
    std::vector<storage::EncodedChange> changes;
    TRY(storage::split_change_set(set, changes));
    std::uint64_t losers = 0;
    for (const storage::EncodedChange& change : changes) {
        const bool is_log = model::hidden_kind(change.key) == model::Hidden::kConflicts;
        for (storage::RowReader rows(change.cells); is_log && rows.has_more();) {
            const bool is_value = crdt::plain_value(TRY(rows.next_cell())).has_value();
            const auto& [field, dot] = rows.name();
            losers += is_value && field.tag == crdt::Tag::kStreamPart && field.element != "~" &&
                              dot.origin == model::kLocalOrigin
                          ? 1
                          : 0;
        }
    }
    return losers;
}

}  // namespace

// The reaper has no id. It must not undo an EXPIRE that another region has made in time, so it goes
// by the time that all peers have closed.
void Writes::begin_active(Evaluation& evaluation, Leading& leading, const model::Request& request,
                          Hlc first) {
    const GroupState& state = evaluation.state();
    Hlc now = leading.promises.expired_until();
    if (request.id.sequence == 0) {
        now = leading.active.proposed.is_busy() || leading.active.proposed.is_outdated
                  ? Hlc{}
                  : std::min(now, leading.active.news.closed_by_all(state));
    }
    // In the middle of a backlog, the rows of a counter do not add up.
    evaluation.workspace().branch().escrow =
        leading.active.proposed.is_busy() ? nullptr : &leading.active.escrow;
    // Other writes do not need the fence, and should not pay for it.
    leading.active.escrow.is_fenced =
        (request.id.sequence == 0 || std::ranges::any_of(request.ops, commands::releases_frozen)) &&
        leading.active.news.is_fenced(state);
    if (request.id.sequence == 0) {
        leading.active.escrow.leaves = state.is_paused;
        evaluation.workspace().branch().may_be_dropped = [this,
                                                          &state](const model::Origin& origin) {
            return replicas_.options().may_be_dropped(state, origin);
        };
    }
    evaluation.workspace().branch().marks_lives =
        replicas_.options().feature_level() >= model::kFeatureLevel2;
    evaluation.workspace().branch().expired_until = leading.promises.expired_until();
    evaluation.workspace().begin(now, {first, leading.active.writer}, leading.writes.seen_);
}

// No key expires here: a merge must do the same whenever it happens.
Result<TryResult> Writes::try_merged(GroupId id, Hlc above, const MakeMerged& make,
                                     const model::VersionVector& dependencies,
                                     const model::RegionStamps& causes) {
    const LocalReplica here = TRY(replicas_.here(id));
    Leading& leading = *TRY(replicas_.lead(id, here));
    const GroupState& state = here.machine.now().state;
    if (!state.rules().merges) {
        return fail(Errc::kRetry, "the partition is not active any more");
    }
    // A new epoch ends the tenure, which knows the pending entries.
    if (leading.proposals.state() && leading.proposals.state()->epoch != state.epoch) {
        return TryResult{AwaitApplied{{leading.proposals.state_index(), leading.tenure.term}}};
    }
    Hlc first;
    if (auto waits = TRY(stamp_step(leading, here, above, first))) {
        return *std::move(waits);
    }
    Evaluation evaluation(store_, state, id);
    commands::Workspace& keys = evaluation.workspace();
    keys.begin({}, {first, model::kLocalOrigin});
    keys.branch().expired_until = leading.promises.expired_until();
    Entry entry{.header = {.origin = model::kLocalOrigin,
                           .epoch = state.epoch,
                           .dependencies = dependencies,
                           .causes = causes},
                .what = Merged()};
    auto& merged = std::get<Merged>(entry.what);
    const Result<void> made = make(keys, merged);
    if (!evaluation.is_complete()) {
        return evaluation.needs();
    }
    TRY(made);
    if (const std::int64_t added = keys.branch().renewals_added; added != 0) {
        merged.peering = merged.peering.value_or(leading.active.proposed);
        CHECK(added > 0 || std::cmp_less_equal(-added, merged.peering->renewals));
        merged.peering->renewals += added;
    }
    commands::Written written = TRY(keys.finish());
    merged.outcome.encoded_set = std::move(written.changes);
    merged.outcome.labels = std::move(written.labels);
    merged.outcome.adds = evaluation.adds();
    entry.header.hlc = keys.writer().dot.hlc;
    const std::uint64_t index = TRY(append(id, leading, entry, {}));
    conflicts_[state.keyspace] += losers_in(merged.outcome.encoded_set).value();
    leading.writes.seen_.raise(merged.write);
    leading.writes.seen_.join(merged.adds_to_seen);
    leading.active.littered.join(merged.adds_to_seen);  // A backlog's cells came before their dots.
    if (merged.peering) {
        leading.active.proposed = *merged.peering;
    }
    note_pending(id, leading, {leading.tenure.term, index, entry.header.hlc}, evaluation);
    return TryResult{PendingWrite{.at = {index, leading.tenure.term}}};
}

Task<Result<void>> Writes::write_merged(GroupId id, MakeMerged make) {
    for (Tries tries(replicas_, id);;) {
        TryResult tried = CO_TRY(try_merged(id, {}, make));
        if (const auto* const pending = std::get_if<PendingWrite>(&tried.result)) {
            co_return co_await host_.outcome(id, pending->at);
        }
        CO_TRY(co_await tries.wait(tried));
    }
}

}  // namespace distkv::partition
