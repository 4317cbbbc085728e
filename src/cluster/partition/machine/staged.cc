#include "partition/machine/staged.h"

#include "base/overloaded.h"
#include "partition/machine/journal.h"

namespace distkv::partition {

namespace {

constexpr Duration kEmptyPast = std::chrono::minutes(10);
constexpr std::size_t kPoolAppliesBytesMax = std::size_t{256} << 10;

// Removes what a request has written. What it replaced is still there, and shows again.
Result<void> undo(const Outcome& outcome, storage::Batch& batch) {
    auto summary = outcome.hints.summaries.rbegin();
    for (const storage::KeyChange& change : std::views::reverse(outcome.set.keys)) {
        for (const crdt::Effect& effect : change.effects) {
            batch.remove(storage::version_key(change.name, effect.field, effect.cell.dot));
        }
        if (!change.summary) {
            continue;
        }
        if (summary == outcome.hints.summaries.rend()) {
            return fail(Errc::kCorrupt, "a write lacks the summary that it replaced");
        }
        const Bytes row = storage::summary_key(change.name);
        *summary == crdt::Summary{} ? batch.remove(row)
                                    : batch.put(row, crdt::encode_summary(*summary));
        ++summary;
    }
    return {};
}

// Returns the step that restores what this one of the outcome has changed.
TxnStep inverse_of(TxnStep step, const Outcome& outcome) {
    if (auto* const intent = std::get_if<Intent>(&step.what); intent && step.commits()) {
        Outcome changes = outcome;
        changes.steps.clear();
        changes.decided_at = {};
        intent->changes = encode(changes);
    }
    step.removes = !step.removes;
    return step;
}

}  // namespace

void Staged::settle(const multiraft::Mark& after, Record& record) {
    if (has_passed(after.at, record.rows_until)) {
        record.rows_until = {};
    }
    if (copied) {
        record.remembered = std::move(copied->remembered);
        record.retries = std::move(copied->retries);
        record.transactions = std::move(copied->transactions);
        record.tenures = std::move(copied->tenures);
    }
    for (const auto& [at, step] : steps) {
        record.transactions.apply(step, at);
    }
    for (const Span& span : spans) {
        record.spans.add(span);
    }
    for (const Tenures::Start& start : starts) {
        record.tenures.go_on(start);
    }
    const Reigns& in_force = reigns ? *reigns : record.reigns;
    for (Done& one : done) {
        if (one.is_taken_back) {
            record.retries.remove(one.id);
            record.remembered.remove(one.id);
            continue;
        }
        if (!is_failure(one.answer)) {
            record.retries.add(one.id, in_force.at(one.at));
        }
        record.remembered.add(one.id, one.needs_from, one.at, std::move(one.answer));
    }
    record.seen = seen;
    record.cuts = cuts;
    record.causes.join(causes);
    if (peering) {
        record.peering = *peering;
    }
    if (reigns) {
        record.reigns = *reigns;
    }
    if (state) {
        record.state = *state;
        record.causes = record.state.rules().has_peers ? record.causes : model::RegionStamps();
    }
    record.followed = followed.value_or(record.followed);
    record.copying = copying.value_or(record.copying);
    record.counts = counts;
    record.mark = after;
}

void Staged::note_past(Past& past) const {
    for (const Set& set : sets) {
        past.note(set.at, changes_of(set), set.epoch, set.is_transacted);
    }
}

Result<void> Stager::add(const raft::Entry& entry) {
    if (entry.kind != raft::EntryKind::kNormal) {
        return {};
    }
    const std::vector<ByteView> bundled = TRY(unbundle(entry.body.view()));
    staged_.position = entry.position();
    staged_.changes.reserve(bundled.size());
    for (Skimmed one; const ByteView bytes : bundled) {
        TRY(read_and_keep(bytes, one));
        TRY(stage(one, entry.index));
    }
    // The planted bug swaps only answers of the same shape. Any other swap would trip a CHECK
    // before a checker could see it.
    const auto shape_of = [](const auto& done) {
        const Result<model::Reply> reply = decode_answer(done.answer);
        return std::pair(done.answer.size(), reply ? reply->answers.size() : 0);
    };
    if (MUTANT(partition_answers_the_neighbour) && bundled.size() > 1 &&
        shape_of(staged_.done.back()) == shape_of(*std::prev(staged_.done.end(), 2))) {
        std::swap(staged_.done.back().answer, std::prev(staged_.done.end(), 2)->answer);
    }
    return {};
}

// Reads an entry that is to take effect, and adds it to the journal.
Result<void> Stager::read_and_keep(ByteView bytes, Skimmed& into) {
    TRY(skim_entry(bytes, into));
    if (const GroupState& state = latest_state(); state.journal_ms > 0) {
        add_to_journal(rows_.id(state), staged_.seen.newest(), into.entry, bytes, staged_.batch);
    }
    return {};
}

// Stages an entry of this group's own log. stage_followed() does it for those of the home's log.
Result<void> Stager::stage(Skimmed& one, std::uint64_t index) {
    const base::Overloaded by_kind{
        [&](Changes& changes) { return stage(changes.outcomes, one); },
        [&](Clear& clear) { return stage(std::move(clear), one.entry); },
        [&](const Configure& configure) { return stage(configure, index); },
        [&](const Joined& joined) { return stage(joined); },
        [&](const Recounted& recounted) { return stage(recounted); },
        [&](Followed& followed) {
            return stage(staged_.received.emplace_front(std::move(followed)));
        },
        [&](Copied& copied) { return stage(std::move(copied)); },
        [&](const TakenBack& back) { return stage(back, index); },
        [&](Merged& merged) {
            staged_.seen.raise(merged.write);
            staged_.seen.join(merged.adds_to_seen);
            if (merged.peering) {
                staged_.peering = std::move(merged.peering);
            }
            return stage(std::span(&merged.outcome, 1), one);
        },
        [&](const Closed& closed) {
            staged_.cuts.firm = staged_.cuts.firm_at(closed.until);
            staged_.cuts.last_closed = closed.is_last ? closed.until : Hlc{};
            return Result<void>();
        },
        [&](const Audit&) {
            staged_.audits = true;
            return Result<void>();
        }};
    return std::visit(by_kind, one.entry.what);
}

// `outcomes` has what the views lack, if the entry has any of that.
Result<void> Stager::stage(std::span<Outcome> outcomes, const Skimmed& one) {
    const Entry& entry = one.entry;
    // A snapshot that began shortly before the first write must find the partition empty.
    if (staged_.past_from.value_or(past_kept_from_) == Hlc{}) {
        const Hlc before = Hlc::at(entry.header.hlc.physical() - kEmptyPast);
        begin_past_at(staged_.seen.empty() ? std::max(before, Hlc{1}) : entry.header.hlc);
    }
    staged_.note_stamp(entry.header);
    const GroupState& state = latest_state();
    for (std::size_t i = 0; i < one.views.size(); ++i) {
        const OutcomeView& view = one.views[i];
        Staged::Set& set = staged_.sets.emplace_back(
            Staged::Set{.at = entry.header.hlc,
                        .space = state.space(),
                        .in = staged_.position,
                        .first_change = staged_.changes.size(),
                        .epoch = state.is_home() ? std::nullopt : std::optional(entry.header.epoch),
                        .writer = view.client.name,
                        .is_transacted = !outcomes.empty() && outcomes[i].commits()});
        TRY(storage::split_change_set(view.set, staged_.changes));
        set.end_change = staged_.changes.size();
        const std::span changes = staged_.changes_of(set);
        const bool is_folded =
            set.is_transacted && storage::add_folded(staged_.batch, set.space, view.set, changes);
        set.is_large = is_folded || (set.is_transacted && view.set.size() > kPoolAppliesBytesMax);
        if (!is_folded) {
            for (const storage::EncodedChange& change : changes) {
                TRY(storage::add_to(&staged_.batch, set.space, change));
            }
        }
        staged_.counts += view.adds;
        if (!staged_.counts.is_possible()) {
            return fail(Errc::kCorrupt, "an entry removes more keys than exist");
        }
        Bytes answer(view.answer);
        if (LongReplies::is_long(answer) && !is_failure(answer)) {
            answer = long_replies_.keep_logged(group_, view.request, std::move(answer));
        }
        staged_.done.emplace_back(view.request, view.needs_from, set.at, std::move(answer));
    }
    for (Outcome& outcome : outcomes) {
        outcome.raise_by_finish(staged_.seen);
        for (TxnStep& step : outcome.steps) {
            staged_.steps.emplace_back(entry.header.hlc, std::move(step));
        }
        if (!outcome.span.empty()) {
            staged_.spans.push_back(outcome.span);
        }
        for (model::Event& message : outcome.messages) {
            staged_.messages.emplace_back(entry.header.hlc, std::move(message));
        }
    }
    return {};
}

// Removes the keys and their past. The journal goes on.
Result<void> Stager::stage(Clear clear, const Entry& entry) {
    staged_.note_stamp(entry.header);
    GroupState without_journal = latest_state();
    without_journal.journal_ms = 0;
    remove_rows(rows_.all_of(without_journal), staged_.batch);
    staged_.sets.clear();
    staged_.clears = true;
    staged_.counts = {.evicted = staged_.counts.evicted};
    if (!without_journal.is_counted()) {
        edit_state().uncounted->since = staged_.position.index;
    }
    begin_past_at(entry.header.hlc);
    staged_.done.push_back({.id = entry.header.proposal,
                            .needs_from = clear.needs_from,
                            .at = entry.header.hlc,
                            .answer = std::move(clear.answer)});
    return {};
}

void Stager::begin_past_at(Hlc stamp) {
    rows_.put_past_from(stamp, latest_state(), staged_.batch);
    staged_.past_from = stamp;
}

// ---- Changes of the group's state

// Checks the state again: the proposer could not know what would be decided in the meantime.
Result<void> Stager::stage(const Configure& configure, std::uint64_t index) {
    const GroupState now = latest_state();
    if (!now.check_next(configure.state)) {
        return {};
    }
    if (now.is_home() && now.is_decided() && !configure.state.is_home()) {
        // A position in its own log keeps the former home readable (Record::is_whole), and
        // continues no other group's log. So it must join the new home, or take a copy.
        staged_.followed = Record::Cursor{group_, index};
        staged_.cuts.firm = staged_.seen.newest();
        staged_.cuts.last_closed = {};
    }
    // A position from an earlier reign of the new home means nothing: if that home has been on an
    // older copy of its disk meanwhile, it uses the position again.
    const GroupId source = staged_.followed.value_or(now_.followed).source;
    if (!configure.state.is_home() && configure.state.follows != now.follows &&
        configure.state.follows == source) {
        staged_.followed = Record::Cursor{group_, index};
    }
    if (now.journal_ms > 0 && configure.state.journal_ms == 0) {
        remove_rows({storage::journal_rows(rows_.id(now)),
                     storage::journal_rows(rows_.id(rows_.with_spare_space(now)))},
                    staged_.batch);
    }
    staged_.state = configure.state;
    staged_.state->home_since = now.home_since;
    staged_.state->uncounted = now.uncounted;
    if (now.is_decided() && now.slots != configure.state.slots) {
        stage_split(now);
    }
    if (!configure.state.is_home()) {
        staged_.state->has_standbys = now.has_standbys;
    }
    const bool changes_mode =
        now.is_decided() && now.rules().has_peers != configure.state.rules().has_peers;
    if (changes_mode) {
        stage_new_mode(now);
    }
    if (now.is_decided() && (!now.is_home() || changes_mode) && configure.state.is_sole_home()) {
        CHECK(configure.state.epoch > now.epoch, "a reign begins with a new epoch");
        staged_.state->home_since = index;
        staged_.reigns = staged_.reigns.value_or(now_.reigns);
        staged_.reigns->add({.epoch = configure.state.epoch,
                             .inherited = staged_.seen.newest(),
                             .above = configure.state.after});
    }
    // A write of a home without branches does not name the write before it. A branch would take
    // that for another history. So no later branch may join this log at its start: it gets a copy.
    if (!configure.state.has_branches && !MUTANT(partition_lets_join_a_lone_log)) {
        staged_.state->home_since = 0;
    }
    return {};
}

// A split, as one group sees it (directory/splits.h has the steps). A *twin* has copied the whole
// partition and followed its log, and now the old group and the twin each log a state with half of
// the slots. Each drops the rows of the other half later (Recounted).
//
// No write is lost, and no key has two homes. The home seals itself once no transaction is left,
// and asks the directory to decide the split only when every twin and branch has its last write.
// Only a new epoch lifts a seal, and the decision names the old one, so a split that the home has
// given up cannot take effect later. A group can only give up slots, and only in a new epoch
// (GroupState::check_next). Both halves stamp above all that the whole has promised, and both have
// its remembered answers, so a retry is recognised on either side.
//
// A feed neither loses nor repeats a change. Both halves keep the journal of the whole, and a page
// leaves out the slots of the other half (JournalWalk::page). So each earlier change of a key is
// served by exactly one of them, under its old stamp. A feed's cursor names no partition, and thus
// stays valid. An earlier flush is served by both, by each for its own slots. The feed orders a
// flush by its last slot, so a cursor that has passed the whole has passed both parts (Feed::take).
//
// The remaining danger is a page that the lower half has served while the feed took it for the
// whole. So after each round of pages the feed lists the partitions again, and if they have
// changed, it discards those pages and asks both halves (service/feed.cc).
//
// The writes so far become firm here, because a cut would take each of them back in both halves,
// and list it twice.
void Stager::stage_split(const GroupState& before) {
    CHECK(staged_.state->epoch > before.epoch, "slots change only with a new epoch");
    CHECK(before.holds(staged_.state->slots.from), "a group only gives up slots");
    CHECK(staged_.state->slots.until <= before.slots.until, "a group only gives up slots");
    CHECK(staged_.state->space() == before.space(), "each half keeps the rows that it has");
    staged_.state->uncounted = {before.stored_slots(), staged_.position.index};
    staged_.cuts.firm = std::max(staged_.cuts.firm, staged_.seen.newest());
    if (staged_.copying.value_or(now_.copying).next_piece > 0) {
        remove_rows(rows_.all_of(rows_.with_spare_space(before)), staged_.batch);
        staged_.copying = Record::Copying{};
    }
}

// The group may have missed several splits, and so have other slots on both sides.
Result<void> Stager::stage(const Recounted& recounted) {
    GroupState state = latest_state();
    const auto uncounted = std::exchange(state.uncounted, std::nullopt);
    if (!uncounted || uncounted->since != recounted.since) {
        return {};
    }
    CHECK(uncounted->slots.from <= state.slots.from, "a group stores all its slots");
    CHECK(state.slots.until <= uncounted->slots.until, "a group stores all its slots");
    for (const model::SlotRange gone : {model::SlotRange{uncounted->slots.from, state.slots.from},
                                        {state.slots.until, uncounted->slots.until}}) {
        if (gone.from < gone.until) {
            remove_rows({storage::slots(state.space(), gone)}, staged_.batch);
        }
    }
    staged_.state = std::move(state);
    staged_.counts -= recounted.surplus;
    return staged_.counts.is_possible()
               ? Result<void>()
               : fail(Errc::kCorrupt, "an entry removes more keys than exist");
}

// Changes between one home and several. All branches are sealed and have the same writes by now.
// What describes the history of the former mode means nothing in the new one, and is reset
// (decision 42).
void Stager::stage_new_mode(const GroupState& before) {
    const GroupState& next = staged_.state.value();
    CHECK(next.epoch > before.epoch, "the mode changes only with a new epoch");
    CHECK(next.space() == before.space(), "the new mode goes on with the same rows");
    staged_.reigns = Reigns();
    staged_.starts.emplace_back();  // No tenure is left.
    staged_.peering = Peering();
    // Each active region has stamps of its own, so no cursor may go on from the other mode.
    if (next.journal_ms > 0 && !staged_.seen.empty()) {
        fence_journal(rows_.id(next), staged_.seen.newest(), staged_.batch);
    }
    if (next.rules().has_peers) {
        staged_.peering->collected = shared_part(staged_.seen);
        staged_.peering->is_outdated = !next.is_founder;
        staged_.followed = Record::Cursor{};
        // Its writes name no causes, and may rest on any earlier one in an active partition.
        staged_.causes.raise(next.origin.region, staged_.seen.newest());
        for (const model::Origin& peer : next.peers) {
            staged_.causes.raise(peer.region, staged_.seen.newest());
        }
        return;
    }
    // Merges have added versions with old stamps, so the past before this moment cannot be read as
    // the history of one home.
    begin_past_at(std::max(staged_.seen.newest(), Hlc{1}));
    // All branches have the same writes, but each has built its own indexes, so none may apply the
    // home's log to its rows. Each therefore ends at a different stamp, which keeps it from joining
    // that log, and it takes a copy instead. The home's stamp is the greatest, so no branch seems
    // to have orphans.
    if (next.is_home() || (before.sealed && next.after != Hlc{})) {
        const std::uint64_t place =
            next.is_home() ? kHomeAboveChangeOfMode : before.origin.region.value;
        staged_.seen.raise({{next.after.word + place}, next.origin});
    }
    staged_.cuts = {.firm = staged_.seen.newest()};
}

// ---- What a branch takes from the one that it follows: log entries, or a full copy

Result<void> Stager::stage(const Joined& joined) {
    if (latest_state().follows == joined.source &&
        staged_.reigns.value_or(now_.reigns).may_join(staged_.seen.newest(), joined.reigns)) {
        staged_.followed = Record::Cursor{joined.source, joined.since};
        staged_.reigns = joined.reigns;
        staged_.cuts.firm = std::max(staged_.cuts.firm, staged_.seen.newest());
        edit_state().has_standbys = joined.has_standbys;
    }
    return {};
}

// Checks the position: two leaders may have proposed the same entries, or one may have missed some.
Result<void> Stager::stage(const Followed& followed) {
    const Record::Cursor stands = staged_.followed.value_or(now_.followed);
    const bool continues = stands == Record::Cursor{followed.source, followed.after} ||
                           (stands.index < followed.after && MUTANT(partition_follows_over_gaps));
    if (latest_state().follows != followed.source || followed.after == 0 || !continues) {
        return {};
    }
    for (Skimmed one; const ByteView bytes : TRY(followed.unbundled())) {
        TRY(read_and_keep(bytes, one));
        TRY(stage_followed(one));
    }
    CHECK(followed.until > stands.index, "a branch only moves forward in its home's log");
    staged_.followed = Record::Cursor{followed.source, followed.until};
    const Record::Copying copying = staged_.copying.value_or(now_.copying);
    if (copying.next_piece > 0 && copying.as_of.index <= followed.until) {
        remove_rows(rows_.all_of(rows_.with_spare_space(latest_state())), staged_.batch);
        staged_.copying = Record::Copying{};  // The copy is no longer needed.
    }
    return {};
}

// Stages an entry of the home's log.
Result<void> Stager::stage_followed(Skimmed& one) {
    Entry& entry = one.entry;
    const Hlc at = entry.header.hlc;
    staged_.cuts.firm =
        entry.is_firm() ? std::max(staged_.cuts.firm, at) : staged_.cuts.firm_at(at);
    const base::Overloaded by_kind{
        [&](Changes& changes) { return stage(changes.outcomes, one); },
        [&](Clear& clear) { return stage(std::move(clear), entry); },
        [&](const Configure& home) {
            edit_state().has_standbys = home.state.has_standbys;
            // A branch on an old disk can learn of its split before it gets the writes that came
            // earlier. Those become firm here, for the reason that stage_split() gives.
            if (!staged_.state->is_counted()) {
                staged_.cuts.firm = std::max(staged_.cuts.firm, staged_.seen.newest());
            }
            return Result<void>();
        },
        // These concern only the branch that committed them.
        [](const base::OneOf<Audit, Joined, Followed, Copied, TakenBack, Closed, Merged,
                             Recounted> auto&) { return Result<void>(); }};
    return std::visit(by_kind, entry.what);
}

Result<void> Stager::stage(Copied copied) {
    const GroupState state = latest_state();
    const Record::Cursor stands = staged_.followed.value_or(now_.followed);
    const Record::Copying under_way = staged_.copying.value_or(now_.copying);
    const Record::Cursor as_of{copied.source, copied.index};
    const bool is_outdated = stands.source == copied.source && stands.index >= copied.index;
    if (state.follows != copied.source || is_outdated ||
        (copied.number > 0 && under_way != Record::Copying{as_of, copied.attempt, copied.number})) {
        return {};
    }
    const GroupState beside = rows_.with_spare_space(state);
    CHECK(beside.own_space != state.own_space, "a copy never overwrites the rows that are read");
    if (copied.number == 0) {
        remove_rows(rows_.all_of(beside), staged_.batch);  // Left by an interrupted copy.
        staged_.needs_record = true;
    }
    for (Copied::Row& row : copied.rows) {
        if (row.of != Copied::Row::Of::kJournal || state.journal_ms > 0) {
            staged_.batch.put(TRY(rows_.name_of(row, beside)), std::move(row.value));
        }
    }
    staged_.copying = Record::Copying{as_of, copied.attempt, copied.number + 1};
    return copied.record.empty() ? Result<void>() : stage_last(copied);
}

// Ends a copy: removes the rows that were there, and makes the copied ones those of the partition.
Result<void> Stager::stage_last(const Copied& copied) {
    CHECK(staged_.copying.has_value());
    CHECK(staged_.copying->next_piece == copied.number + 1, "every piece is staged");
    CHECK(latest_state().follows == copied.source, "only its own home replaces a branch's rows");
    Record& record = staged_.copied.emplace(TRY(decode_record(copied.record)));
    const GroupState state = latest_state();
    remove_rows(rows_.all_of(state), staged_.batch);
    staged_.state = rows_.with_spare_space(state);
    staged_.state->has_standbys = record.state.has_standbys;
    staged_.state->uncounted.reset();  // A home sends no copy before it has counted.
    staged_.followed = staged_.copying->as_of;
    staged_.copying = Record::Copying{};
    staged_.clears = true;
    staged_.sets.clear();
    staged_.counts = record.counts;
    staged_.seen = std::move(record.seen);
    staged_.cuts = {.firm = staged_.seen.newest(), .made = std::move(record.cuts.made)};
    staged_.reigns = std::move(record.reigns);
    staged_.starts.clear();
    staged_.done.clear();
    staged_.steps.clear();
    std::ranges::copy(record.spans.all, std::back_inserter(staged_.spans));
    staged_.past_from = copied.past_from;
    if (copied.past_from != Hlc{}) {
        rows_.put_past_from(copied.past_from, *staged_.state, staged_.batch);
    }
    return {};
}

// ---- Taking writes back, for a cut (regions/follower.cc has the argument)

// Afterwards the branch is as if it had never received these writes. It follows no log any more.
Result<void> Stager::stage(const TakenBack& back, std::uint64_t index) {
    const GroupState& state = latest_state();
    for (const Bytes& bytes : back.entries) {
        const Entry entry = TRY(decode_entry(bytes, state.space()));
        const model::EntryHeader& header = entry.header;
        if (state.is_home() || header.hlc != staged_.seen.newest() ||
            header.hlc <= staged_.cuts.firm || entry.is_firm()) {
            break;
        }
        for (const Outcome& outcome : std::views::reverse(std::get<Changes>(entry.what).outcomes)) {
            TRY(undo(outcome, staged_.batch));
            staged_.counts -= outcome.adds;
            staged_.done.push_back({.id = outcome.request, .is_taken_back = true});
            for (const TxnStep& step : std::views::reverse(outcome.steps)) {
                staged_.steps.emplace_back(Hlc{}, inverse_of(step, outcome));
            }
        }
        if (state.journal_ms > 0) {
            remove_from_journal(rows_.id(state), entry, staged_.batch);
        }
        staged_.seen = header.dependencies;
        staged_.starts.push_back({.inherited = staged_.seen.newest()});
        staged_.cuts.made[header.epoch] = staged_.seen.newest();
        staged_.followed = Record::Cursor{group_, index};
        staged_.takes_back = true;
        staged_.needs_record = true;
    }
    return {};
}

}  // namespace distkv::partition
