#include "partition/regions/cut.h"

#include <ranges>

#include "base/fields.h"
#include "partition/machine/journal.h"
#include "partition/machine/staged.h"
#include "partition/regions/follower.h"

namespace distkv::partition {

namespace {

constexpr Duration kHomeSilentAfter = std::chrono::seconds(1);
constexpr std::size_t kTakenBackBytes = std::size_t{1} << 20;  // Per entry, or one larger write.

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

Hlc Cuts::firm_at(Hlc closed) const {
    return std::max(firm, Hlc::at(closed.physical() - kCutReach));
}

bool Cuts::took_back(std::uint64_t epoch, Hlc at) const {
    return std::any_of(made.lower_bound(epoch), made.end(),
                       [at](const auto& cut) { return at > cut.second; });
}

void fields(auto& f, base::Like<Cuts> auto& cuts) {
    f(cuts.firm.word, cuts.last_closed.word);
    f.table(cuts.made, base::kUnbounded, "cut", [](auto& f, auto& at) { f(at.word); });
}

void Cuts::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<Cuts> Cuts::decode(base::Decoder& in) {
    return base::read_fields<Cuts>(in);
}

// ---- At every replica

// Afterwards the branch is as if it had never received these writes. It follows no log any more.
Result<void> StoreMachine::stage(const TakenBack& back, std::uint64_t index, Staged& staged) const {
    const GroupState& state = staged.state ? *staged.state : now_.state;
    for (const Bytes& bytes : back.entries) {
        const Entry entry = TRY(decode_entry(bytes, state.space()));
        const model::EntryHeader& header = entry.header;
        if (state.is_home() || header.hlc != staged.seen.newest() ||
            header.hlc <= staged.cuts.firm || entry.is_firm()) {
            break;
        }
        for (const Outcome& outcome : std::views::reverse(std::get<Changes>(entry.what).outcomes)) {
            TRY(undo(outcome, staged.batch));
            staged.counts -= outcome.adds;
            staged.done.push_back({.id = outcome.request, .is_taken_back = true});
            for (const TxnStep& step : std::views::reverse(outcome.steps)) {
                staged.steps.emplace_back(Hlc{}, inverse_of(step, outcome));
            }
        }
        if (state.journal_ms > 0) {
            remove_from_journal(rows_id(state), entry, staged.batch);
        }
        staged.seen = header.dependencies;
        staged.starts.push_back({.inherited = staged.seen.newest()});
        staged.cuts.made[header.epoch] = staged.seen.newest();
        staged.followed = Record::Cursor{group_, index};
        staged.takes_back = true;
        staged.needs_record = true;
    }
    return {};
}

// ---- At the leader of a branch

// Closed time goes into the log only when the home falls silent, and when it makes the last write
// firm. So a branch that gets no writes makes no entries.
Result<void> Follower::note_closed(GroupId id) {
    const Record& record = TRY(replicas_.here(id)).machine.now();
    if (record.state.is_home()) {
        return {};
    }
    Leading& leading = *TRY(replicas_.lead_now(id));
    const Hlc newest = record.seen.newest();
    const Closed closed{
        .until = std::max(leading.promises.closed(), record.cuts.last_closed),
        .is_last = replicas_.age_of(id).value_or(kHomeSilentAfter) >= kHomeSilentAfter};
    const bool is_news = record.cuts.last_closed != (closed.is_last ? closed.until : Hlc{}) ||
                         (record.cuts.firm < newest && record.cuts.firm_at(closed.until) >= newest);
    if (is_news && !leading.proposals.state() &&
        leading.following.closed_index_ <= record.mark.at.index) {
        leading.following.closed_index_ = TRY(replicas_.append_control(id, closed)).index;
    }
    return {};
}

Result<void> Follower::check_cut(GroupId id, Hlc cut) {
    CHECK(cut != Hlc{}, "a rollback to the time zero would take back everything");
    Leading& leading = *TRY(replicas_.lead_now(id));
    const Record& record = store_.find(id)->now();
    if (leading.proposals.last_index() > record.mark.at.index) {
        return fail(Errc::kRetry, "this region's copy is still applying its log");
    }
    const Loss loss{record.tip(), cut};
    // The cut may take back their decisions, and the old home may have no loss that names them.
    if (!record.transactions.intents().empty() && leading.following.listed_ != loss) {
        leading.following.loss_ = loss;
        return fail(Errc::kRetry,
                    "this region's copy has not listed its prepared transactions yet");
    }
    return MUTANT(partition_skips_the_cut) ? Result<void>() : check_listed(leading, loss);
}

// Reads the log backwards from `index`, and updates `index`. Each write names the one before it.
Task<Result<TakenBack>> Follower::latest_writes(GroupId id, Loss& loss, std::uint64_t& index) {
    CHECK(loss.tip.newest > loss.cutoff);
    TakenBack back;
    for (std::size_t bytes = 0; index > 0; --index) {
        const auto entries = CO_TRY(co_await host_.committed(id, index - 1, 1));
        if (entries.empty()) {
            continue;
        }
        const Record& record = CO_TRY(replicas_.here(id)).machine.now();
        const Followed followed = CO_TRY(followed_in(entries.front())).value_or(Followed());
        const std::vector<ByteView> writes = CO_TRY(followed.unbundled());
        for (const ByteView write : std::views::reverse(writes)) {
            base::Decoder in(write);
            const auto header = model::EntryHeader::decode(in);
            if (!header || header->hlc != loss.tip.newest) {
                continue;
            }
            if (header->hlc <= record.cuts.firm) {
                co_return fail(Errc::kNotFound,
                               "a write after the point of the rollback cannot be taken back");
            }
            bytes += write.size();
            if (bytes > kTakenBackBytes && !back.entries.empty()) {
                co_return back;
            }
            loss.tip.newest = header->dependencies.newest();
            back.entries.emplace_back(write);
            if (loss.tip.newest <= loss.cutoff) {
                co_return back;
            }
        }
    }
    co_return fail(Errc::kNotFound, "the log does not have the latest writes");
}

Task<Result<void>> Follower::take_back(GroupId id, Loss& loss) {
    const Record& began = CO_TRY(replicas_.here(id)).machine.now();
    if (began.cuts.firm >= loss.tip.newest) {
        co_return fail(Errc::kNotFound, "the latest write is firm");
    }
    const std::uint64_t epoch = began.state.epoch;
    for (std::uint64_t index = began.mark.at.index; loss.tip.newest > loss.cutoff;) {
        Loss next = loss;
        TakenBack back = CO_TRY(co_await latest_writes(id, next, index));
        CHECK(!back.entries.empty());
        Leading& leading = *CO_TRY(replicas_.lead_now(id));
        if (leading.proposals.state() || leading.tenure.epoch != epoch ||
            !leading.following.loss_ || leading.following.loss_->cutoff != loss.cutoff ||
            store_.find(id)->now().tip() != loss.tip) {
            co_return fail(Errc::kRetry, "this region's copy changed during the rollback");
        }
        const raft::Position at = CO_TRY(replicas_.append_control(id, std::move(back)));
        leading.proposals.note_data(at.index);
        leading.following.current_at_.reset();
        leading.promises.cut_closed(loss.cutoff);  // No session finds more here.
        CO_TRY(co_await host_.outcome(id, at));
        Leading& still = *CO_TRY(replicas_.lead_now(id));
        if (still.tenure.epoch != epoch || store_.find(id)->now().tip() != next.tip) {
            co_return fail(Errc::kRetry, "this region's copy changed during the rollback");
        }
        still.following.loss_ = loss = next;
    }
    co_return Result<void>();
}

}  // namespace distkv::partition
