// Applies what a branch takes from the one that it follows: log entries, or a full copy.

#include "base/overloaded.h"
#include "partition/machine/journal.h"
#include "partition/machine/staged.h"

namespace distkv::partition {

// Checks the state again: the proposer could not know what would be decided in the meantime.
Result<void> StoreMachine::stage(const Configure& configure, std::uint64_t index,
                                 Staged& staged) const {
    const GroupState now = staged.state.value_or(now_.state);
    if (!now.check_next(configure.state)) {
        return {};
    }
    if (now.is_home() && now.is_decided() && !configure.state.is_home()) {
        staged.followed = Record::Cursor{group_, index};  // It shows what it has until it follows.
        staged.cuts.firm = staged.seen.newest();
        staged.cuts.last_closed = {};
    }
    // A position from an earlier reign of the new home means nothing: if that home has been on an
    // older copy of its disk meanwhile, it uses the position again.
    const GroupId source = staged.followed.value_or(now_.followed).source;
    if (!configure.state.is_home() && configure.state.follows != now.follows &&
        configure.state.follows == source) {
        staged.followed = Record::Cursor{group_, index};
    }
    if (now.journal_ms > 0 && configure.state.journal_ms == 0) {
        remove({storage::journal_rows(rows_id(now)),
                storage::journal_rows(rows_id(with_spare_space(now)))},
               staged.batch);
    }
    staged.state = configure.state;
    staged.state->home_since = now.home_since;
    staged.state->uncounted = now.uncounted;
    if (now.is_decided() && now.slots != configure.state.slots) {
        stage_split(now, staged);
    }
    if (!configure.state.is_home()) {
        staged.state->has_standbys = now.has_standbys;
    }
    const bool changes_mode =
        now.is_decided() && now.rules().has_peers != configure.state.rules().has_peers;
    if (changes_mode) {
        stage_new_mode(now, staged);
    }
    if (now.is_decided() && (!now.is_home() || changes_mode) && configure.state.is_sole_home()) {
        CHECK(configure.state.epoch > now.epoch, "a reign begins with a new epoch");
        staged.state->home_since = index;
        staged.reigns = staged.reigns.value_or(now_.reigns);
        staged.reigns->add({.epoch = configure.state.epoch,
                            .inherited = staged.seen.newest(),
                            .above = configure.state.after});
    }
    // A write of a home without branches does not name the write before it. A branch would take
    // that for another history. So no later branch may join this log at its start: it gets a copy.
    if (!configure.state.has_branches && !MUTANT(partition_lets_join_a_lone_log)) {
        staged.state->home_since = 0;
    }
    return {};
}

// The writes so far become firm, because a cut would take each of them back in both halves, and
// list it twice. The journal stays whole, and its readers leave out other slots.
void StoreMachine::stage_split(const GroupState& before, Staged& staged) const {
    staged.state->uncounted = {before.stored_slots(), staged.position.index};
    staged.cuts.firm = std::max(staged.cuts.firm, staged.seen.newest());
    if (staged.copying.value_or(now_.copying).next_piece > 0) {
        remove(rows_of(with_spare_space(before)), staged.batch);
        staged.copying = Record::Copying{};
    }
}

// The group may have missed several splits, and so have other slots on both sides.
Result<void> StoreMachine::stage(const Recounted& recounted, Staged& staged) const {
    GroupState state = staged.state.value_or(now_.state);
    const auto uncounted = std::exchange(state.uncounted, std::nullopt);
    if (!uncounted || uncounted->since != recounted.since) {
        return {};
    }
    for (const model::SlotRange gone : {model::SlotRange{uncounted->slots.from, state.slots.from},
                                        {state.slots.until, uncounted->slots.until}}) {
        if (gone.from < gone.until) {
            remove({storage::slots(state.space(), gone)}, staged.batch);
        }
    }
    staged.state = std::move(state);
    staged.counts -= recounted.surplus;
    return staged.counts.is_possible()
               ? Result<void>()
               : fail(Errc::kCorrupt, "an entry removes more keys than exist");
}

// Decision 42 has the reasons.
void StoreMachine::stage_new_mode(const GroupState& before, Staged& staged) const {
    const GroupState& next = staged.state.value();
    staged.reigns = Reigns();
    staged.starts.emplace_back();  // No tenure is left.
    staged.peering = Peering();
    // Each active region has stamps of its own, so no cursor may go on from the other mode.
    if (next.journal_ms > 0 && !staged.seen.empty()) {
        fence_journal(rows_id(next), staged.seen.newest(), staged.batch);
    }
    if (next.rules().has_peers) {
        staged.peering->collected = shared_part(staged.seen);
        staged.peering->is_outdated = !next.is_founder;
        staged.followed = Record::Cursor{};
        // Its writes name no causes, and may rest on any earlier one in an active partition.
        staged.causes.raise(next.origin.region, staged.seen.newest());
        for (const model::Origin& peer : next.peers) {
            staged.causes.raise(peer.region, staged.seen.newest());
        }
        return;
    }
    // Merges have changed what lies before.
    begin_past_at(std::max(staged.seen.newest(), Hlc{1}), staged);
    // All branches have the same writes, but indexes of their own. So each ends at another stamp,
    // and takes a copy instead of joining a log. The home's is the greatest, so none has orphans.
    if (next.is_home() || (before.sealed && next.after != Hlc{})) {
        const std::uint64_t place =
            next.is_home() ? kHomeAboveChangeOfMode : before.origin.region.value;
        staged.seen.raise({{next.after.word + place}, next.origin});
    }
    staged.cuts = {.firm = staged.seen.newest()};
}

Result<void> StoreMachine::stage(const Joined& joined, Staged& staged) const {
    if (staged.state.value_or(now_.state).follows == joined.source &&
        staged.reigns.value_or(now_.reigns).may_join(staged.seen.newest(), joined.reigns)) {
        staged.followed = Record::Cursor{joined.source, joined.since};
        staged.reigns = joined.reigns;
        staged.cuts.firm = std::max(staged.cuts.firm, staged.seen.newest());
        staged.state = staged.state.value_or(now_.state);
        staged.state->has_standbys = joined.has_standbys;
    }
    return {};
}

// Checks the position: two leaders may have proposed the same entries, or one may have missed some.
Result<void> StoreMachine::stage(const Followed& followed, Staged& staged) const {
    const Record::Cursor stands = staged.followed.value_or(now_.followed);
    const bool continues = stands == Record::Cursor{followed.source, followed.after} ||
                           (stands.index < followed.after && MUTANT(partition_follows_over_gaps));
    if (staged.state.value_or(now_.state).follows != followed.source || followed.after == 0 ||
        !continues) {
        return {};
    }
    for (Skimmed one; const ByteView bytes : TRY(followed.unbundled())) {
        TRY(read_and_keep(bytes, one, staged));
        TRY(stage_followed(one, staged));
    }
    staged.followed = Record::Cursor{followed.source, followed.until};
    const Record::Copying copying = staged.copying.value_or(now_.copying);
    if (copying.next_piece > 0 && copying.as_of.index <= followed.until) {
        remove(rows_of(with_spare_space(staged.state.value_or(now_.state))), staged.batch);
        staged.copying = Record::Copying{};  // The copy is no longer needed.
    }
    return {};
}

// Stages an entry of the home's log.
Result<void> StoreMachine::stage_followed(Skimmed& one, Staged& staged) const {
    Entry& entry = one.entry;
    const Hlc at = entry.header.hlc;
    staged.cuts.firm = entry.is_firm() ? std::max(staged.cuts.firm, at) : staged.cuts.firm_at(at);
    const base::Overloaded by_kind{
        [&](Changes& changes) { return stage(changes.outcomes, one, staged); },
        [&](Clear& clear) { return stage(std::move(clear), entry, staged); },
        [&](const Configure& home) {
            staged.state = staged.state.value_or(now_.state);
            staged.state->has_standbys = home.state.has_standbys;
            if (!staged.state->is_counted()) {  // On an old disk it has split before it got these.
                staged.cuts.firm = std::max(staged.cuts.firm, staged.seen.newest());
            }
            return Result<void>();
        },
        // These concern only the branch that committed them.
        [](const base::OneOf<Audit, Joined, Followed, Copied, TakenBack, Closed, Merged,
                             Recounted> auto&) { return Result<void>(); }};
    return std::visit(by_kind, entry.what);
}

Result<void> StoreMachine::check(const Copied& copied) const {
    const GroupState beside = with_spare_space(now_.state);
    for (const Copied::Row& row : copied.rows) {
        static_cast<void>(TRY(name_of(row, beside)));
    }
    if (!copied.record.empty()) {
        static_cast<void>(TRY(decode_record(copied.record)));
    }
    return {};
}

// Returns the state with the spare space, where a copy is built while reads use the current one.
GroupState StoreMachine::with_spare_space(GroupState state) const {
    const bool first_is_free = state.own_space != model::space_of(group_);
    state.own_space = first_is_free ? model::space_of(group_) : model::second_space_of(group_);
    return state;
}

Result<void> StoreMachine::stage(Copied copied, Staged& staged) const {
    const GroupState state = staged.state.value_or(now_.state);
    const Record::Cursor stands = staged.followed.value_or(now_.followed);
    const Record::Copying under_way = staged.copying.value_or(now_.copying);
    const Record::Cursor as_of{copied.source, copied.index};
    const bool is_outdated = stands.source == copied.source && stands.index >= copied.index;
    if (state.follows != copied.source || is_outdated ||
        (copied.number > 0 && under_way != Record::Copying{as_of, copied.attempt, copied.number})) {
        return {};
    }
    const GroupState beside = with_spare_space(state);
    CHECK(beside.own_space != state.own_space, "a copy never overwrites the rows that are read");
    if (copied.number == 0) {
        remove(rows_of(beside), staged.batch);  // Left by an interrupted copy.
        staged.needs_record = true;
    }
    for (Copied::Row& row : copied.rows) {
        if (row.of != Copied::Row::Of::kJournal || state.journal_ms > 0) {
            staged.batch.put(TRY(name_of(row, beside)), std::move(row.value));
        }
    }
    staged.copying = Record::Copying{as_of, copied.attempt, copied.number + 1};
    return copied.record.empty() ? Result<void>() : stage_last(copied, staged);
}

// Ends a copy: removes the rows that were there, and makes the copied ones those of the partition.
Result<void> StoreMachine::stage_last(const Copied& copied, Staged& staged) const {
    CHECK(staged.copying.has_value());
    CHECK(staged.copying->next_piece == copied.number + 1, "every piece is staged");
    Record& record = staged.copied.emplace(TRY(decode_record(copied.record)));
    const GroupState state = staged.state.value_or(now_.state);
    remove(rows_of(state), staged.batch);
    staged.state = with_spare_space(state);
    staged.state->has_standbys = record.state.has_standbys;
    staged.state->uncounted.reset();  // A home sends no copy before it has counted.
    staged.followed = staged.copying->as_of;
    staged.copying = Record::Copying{};
    staged.clears = true;
    staged.sets.clear();
    staged.counts = record.counts;
    staged.seen = std::move(record.seen);
    staged.cuts = {.firm = staged.seen.newest(), .made = std::move(record.cuts.made)};
    staged.reigns = std::move(record.reigns);
    staged.starts.clear();
    staged.done.clear();
    staged.steps.clear();
    std::ranges::copy(record.spans.all, std::back_inserter(staged.spans));
    staged.past_from = copied.past_from;
    if (copied.past_from != Hlc{}) {
        put_past_from(copied.past_from, *staged.state, staged.batch);
    }
    return {};
}

storage::Range StoreMachine::rows_of(const GroupState& state, Copied::Row::Of kind) const {
    using enum Copied::Row::Of;
    return kind == kKeys   ? storage::slots(state.space(), state.slots)
           : kind == kPast ? storage::past_rows(rows_id(state))
                           : storage::journal_rows(rows_id(state));
}

Result<Bytes> StoreMachine::name_of(const Copied::Row& row, const GroupState& state) const {
    const storage::Range rows = rows_of(state, row.of);
    constexpr std::size_t kSpaceBytes = 4;
    const std::size_t shared = row.of == Copied::Row::Of::kKeys ? kSpaceBytes : rows.from.size();
    Bytes name = rows.from.substr(0, shared) + row.name;
    if (name < rows.from || name >= rows.until) {
        return fail(Errc::kCorrupt, "a copy has rows of another partition");
    }
    return name;
}

}  // namespace distkv::partition
