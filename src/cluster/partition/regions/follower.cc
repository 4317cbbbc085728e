#include "partition/regions/follower.h"

#include "base/overloaded.h"

namespace distkv::partition {

namespace {

// Returns the position in the log of `source`; 0 if there is no whole state from it here.
std::uint64_t taken_from(GroupId source, const Record& record) {
    return record.followed.source == source ? record.followed.index : 0;
}

// Whether the entry brought another branch's data into the log that it is from.
bool is_second_hand(const Entry& entry) {
    const base::Overloaded by_kind{
        [](const base::OneOf<Followed, Copied, Merged> auto&) { return true; },
        [](const base::OneOf<Changes, Clear, Configure, Audit, Joined, Closed, TakenBack,
                             Recounted> auto&) { return false; }};
    return std::visit(by_kind, entry.what);
}

// What a home has sent in the epoch before its split may reach beyond that. A branch that took it
// would seem up to date, while it missed the writes of the other half.
Result<void> check_has_all_slots(const GroupState& home, const GroupState& own) {
    return home.holds(own.slots.from) && home.slots.until >= own.slots.until
               ? Result<void>()
               : fail(Errc::kRetry, "the home has split, and this group has not yet");
}

// Refuses entries that no replica could apply: unreadable, or written while the source was no home.
// Each write names the one before it. Returns the stamp of the last, or nullopt if they do not
// continue the write `newest`.
Result<std::optional<Hlc>> check_entries(const Followed& next, const GroupState& own, Hlc newest) {
    for (Skimmed one; const ByteView bytes : TRY(next.unbundled())) {
        TRY(skim_entry(bytes, one));
        std::vector<storage::EncodedChange> changes;
        for (const OutcomeView& view : one.views) {
            TRY(storage::split_change_set(view.set, changes));
        }
        for (const storage::EncodedChange& change : changes) {
            TRY(storage::add_to(nullptr, own.space(), change));
        }
        const Entry& entry = one.entry;
        if (is_second_hand(entry)) {
            return fail(Errc::kRetry, "group {} was not the home when it committed these entries",
                        next.source);
        }
        if (const auto* const home = std::get_if<Configure>(&entry.what)) {
            TRY(check_has_all_slots(home->state, own));
        }
        if (entry.header.hlc != Hlc{} &&
            std::exchange(newest, entry.header.hlc) != entry.header.dependencies.newest()) {
            return std::nullopt;
        }
    }
    return newest;
}

constexpr Duration kHomeSilentAfter = std::chrono::seconds(1);
constexpr std::size_t kTakenBackBytes = std::size_t{1} << 20;  // Per entry, or one larger write.

}  // namespace

// This fences a deposed home. The proposed state counts as well as the applied one: an entry of the
// old home that was appended behind it would be applied after the branch had reported its last
// write to the failover.
Result<Leading*> Follower::lead_follower(GroupId id, GroupId source, std::uint64_t epoch) {
    Leading* const leading = TRY(replicas_.lead_now(id));
    CHECK(leading->tenure.epoch == store_.find(id)->now().state.epoch);
    const auto follows = [&](const GroupState& state) {
        return !state.is_home() && state.follows == source &&
               (state.epoch == epoch || MUTANT(partition_follows_old_epochs));
    };
    if (!follows(store_.find(id)->now().state) ||
        (leading->proposals.state() && !follows(*leading->proposals.state()))) {
        return fail(Errc::kRetry, "the group does not follow group {} in epoch {}",
                    to_string(source), epoch);
    }
    return leading;
}

void Follower::take_news(GroupId id, Leading& leading, const HomeStatus& told) {
    CHECK(leading.tenure.epoch == told.epoch || MUTANT(partition_follows_old_epochs));
    Following& following = leading.following;
    following.current_at_ = std::max(following.current_at_, told.current_at);
    following.is_verified_ = following.is_verified_ || (told.asks_permission && told.current_at);
    if (told.versions_behind > 0 && told.current_at) {
        following.promised_ = told.versions_behind;
        following.promised_until_ = *told.current_at + consistency::kPromiseLasts;
    }
    leading.promises.raise_closed(told.closed);
    standbys_.take_acknowledged(id, leading, told.acknowledged);
    const Record& record = store_.find(id)->now();
    CHECK(record.is_whole() || MUTANT(partition_takes_a_part_for_all), "news needs the data");
    leading.safe_time.add({told.settled, record.seen.newest(), told.current_at});
    leading.safe_time.advance(record.state.has_standbys ? leading.acknowledgements.until()
                                                        : time::kHlcMax);
    followed_.wake_all();
}

// After a failover, the leader of this branch must say how long ago it last permitted the old home
// to answer. So a leader gives permission only while it is sure that it leads: its lease holds, or
// it commits an entry. A later leader then knows that all permissions were given before it began.
Task<Result<BranchStatus>> Follower::follow(GroupId id, Followed next, HomeStatus told) {
    const GroupId source = next.source;
    const std::uint64_t until = next.until;
    Leading* leading = CO_TRY(lead_follower(id, source, told.epoch));
    const Record* record = &store_.find(id)->now();
    if (told.asks_permission) {
        leading->following.permitted_at_ = world_.mono_now();
    }
    const Following::Appended last = leading->following.appended_;
    const bool is_pending = last.index > record->mark.at.index;
    std::uint64_t expects = is_pending ? last.until : taken_from(source, *record);
    const bool continues =
        next.after == expects || (next.after > expects && MUTANT(partition_follows_over_gaps));
    const bool appends = continues && until > next.after;
    if (appends || told.closed > leading->promises.closed()) {
        leading->following.heard_at_ = world_.mono_now();
    }
    if (appends) {
        const auto before = is_pending ? last.newest : record->seen.newest();
        const std::optional<Hlc> newest = CO_TRY(check_entries(next, record->state, before));
        if (!newest) {
            co_return BranchStatus{.differs = true};
        }
        const raft::Position at = CO_TRY(replicas_.append_control(id, std::move(next)));
        CHECK(at.index > last.index);
        CHECK(at.term == leading->tenure.term, "the pending position is that of this leader");
        expects = until;
        leading->following.appended_ = {.index = at.index, .until = until, .newest = *newest};
        leading->proposals.note_data(at.index);
        CO_TRY(co_await host_.outcome(id, at));
        leading = CO_TRY(lead_follower(id, source, told.epoch));
        record = &store_.find(id)->now();
    }
    const std::uint64_t taken = taken_from(source, *record);
    if (until > 0 && (taken >= until || MUTANT(partition_takes_a_part_for_all))) {
        take_news(id, *leading, told);
    }
    co_return BranchStatus{.taken = taken,
                           .expects = expects,
                           .newest = record->seen.newest(),
                           .permits = told.asks_permission && (appends || host_.is_current(id)),
                           .reign = record->tip().reign};
}

Task<Result<void>> Follower::join(GroupId id, std::uint64_t epoch, Joined home) {
    Leading* const leading = CO_TRY(lead_follower(id, home.source, epoch));
    const Record& record = store_.find(id)->now();
    // This branch has writes of the present reign. They are not orphans of a failover: the home
    // itself has made them, and has lost them with its disk. The receipt will show it that.
    if (taken_from(home.source, record) > 0 && record.seen.newest() > home.reigns.last().above) {
        co_return Result<void>();
    }
    // This branch has a later reign, so the home or the directory has forgotten it. The receipt
    // lets the home find out which (replication/history.h). If the home resigns, this branch keeps
    // its writes. Otherwise it gets a copy, and lists them then.
    if (record.tip().reign > home.reigns.last().epoch) {
        co_return Result<void>();
    }
    if (!record.reigns.may_join(record.seen.newest(), home.reigns)) {
        co_return check_listed(*leading, record, home.reigns);
    }
    const raft::Position at = CO_TRY(replicas_.append_control(id, std::move(home)));
    leading->proposals.note_data(at.index);
    co_return co_await host_.outcome(id, at);
}

Result<Survivor> Follower::survivor(GroupId id, bool may_be_empty) {
    const Leading& leading = *TRY(replicas_.lead_now(id));
    const Record& record = store_.find(id)->now();
    if (!record.state.is_decided() || (!record.is_whole() && !may_be_empty)) {
        return fail(Errc::kRetry, "this region has not finished its initial sync");
    }
    const Hlc told = std::max(leading.promises.closed(), record.cuts.last_closed);
    CHECK(leading.following.permitted_at_ <= world_.mono_now());
    CHECK(leading.following.heard_at_ <= world_.mono_now());
    return Survivor{.epoch = record.state.epoch,
                    .tip = record.tip(),
                    .closed = std::max(told, record.seen.newest()),
                    .silence = replicas_.age_of(id).value_or(Duration::max()),
                    .permitted = world_.mono_now() - leading.following.permitted_at_,
                    .unheard = world_.mono_now() - leading.following.heard_at_,
                    .firm = std::min(record.cuts.firm_at(told), record.seen.newest()),
                    .closed_by_home = told != Hlc{},
                    .is_verified = leading.following.is_verified_};
}

Task<Result<void>> Follower::take_copy(GroupId id, std::uint64_t epoch, Copied piece) {
    Leading* const leading = CO_TRY(lead_follower(id, piece.source, epoch));
    CO_TRY(store_.find(id)->check(piece));
    leading->following.heard_at_ = world_.mono_now();
    const Record::Cursor as_of{piece.source, piece.index};
    const Record::Copying after{as_of, piece.attempt, piece.number + 1};
    const bool is_last = !piece.record.empty();
    if (is_last) {
        const Record home = CO_TRY(decode_record(piece.record));
        const Record& own = store_.find(id)->now();
        CO_TRY(check_has_all_slots(home.state, own.state));
        const auto fork = own.tenures.fork(own.reigns.cutoff(own.seen.newest(), home.reigns),
                                           home.tenures, home.seen.newest());
        // A copy that arrives late also lacks writes of this branch. But the state machine ignores
        // it, so that is no loss.
        const Result<void> is_listed =
            fork && taken_from(piece.source, own) < piece.index
                ? check_listed(*leading, {.tip = own.tip(), .cutoff = *fork, .is_forgotten = true})
                : check_listed(*leading, own, home.reigns);
        CO_TRY(is_listed);
    }
    const raft::Position at = CO_TRY(replicas_.append_control(id, std::move(piece)));
    leading->proposals.note_data(at.index);
    CO_TRY(co_await host_.outcome(id, at));
    const Record& now = CO_TRY(replicas_.here(id)).machine.now();
    const bool taken = is_last ? now.followed == as_of : now.copying == after;
    co_return taken ? Result<void>()
                    : fail(Errc::kRetry, "the piece does not continue the current copy");
}

// ---- Lost writes. A new leader lists everything again, which changes nothing.

Result<void> Follower::check_listed(Leading& leading, const Record& record, const Reigns& home) {
    // If this branch has a later reign than its home, no failover has ended that reign: the
    // directory has forgotten it.
    const Loss loss{.tip = record.tip(),
                    .cutoff = record.reigns.cutoff(record.seen.newest(), home),
                    .is_forgotten = record.tip().reign > home.last().epoch};
    // A copy may have shown forgotten writes, which reach further back than the reigns show.
    const std::optional<Loss> known = leading.following.loss_;
    const bool is_covered =
        known && known->is_forgotten && known->tip == loss.tip && known->cutoff <= loss.cutoff;
    return check_listed(leading, is_covered ? *known : loss);
}

Result<void> Follower::check_listed(Leading& leading, const Loss& loss) {
    if (loss.cutoff >= loss.tip.newest || leading.following.listed_ == loss ||
        MUTANT(partition_copies_before_listing)) {
        return {};
    }
    leading.following.loss_ = loss;
    return fail(Errc::kRetry, "this region's copy has not listed its lost writes yet");
}

std::optional<Loss> Follower::unlisted(GroupId id) {
    const Leading* const known = replicas_.last_led(id);
    if (known == nullptr || known->following.loss_ == known->following.listed_) {
        return std::nullopt;
    }
    const Result<Leading*> leading = replicas_.lead_now(id);
    return leading ? (*leading)->following.loss_ : std::nullopt;
}

void Follower::note_listed(GroupId id, const Loss& loss) {
    if (unlisted(id) == loss) {
        replicas_.last_led(id)->following.listed_ = loss;
    }
}

// ---- The cut
//
// The logs of different partitions reach another region at different speeds. If each successor of a
// failover with loss simply kept what it has, an order could survive although the payment before it
// is lost. So all partitions of the keyspace go back to one stamp, the *cut*: the least closed time
// of their successors (control/failover/succession.cc).
//
// That leaves a state which once existed. A branch has every write of its home up to its closed
// time, so nothing at or below the cut is missing. A write is stamped above all that its session
// has seen, in any partition (Proposer::stamp_above), so no write that stays rests on one that
// goes.
//
// A successor first lists its writes above the cut as orphans, and check_cut() keeps it from
// becoming the home until it has none left. take_back() finds them by reading the branch's log
// backwards: each write names the one before it, so a gap would be noticed. It logs them as
// TakenBack entries, and every replica undoes them, newest first. A write only adds rows, so
// removing those makes the replaced versions show again; the entry has what is needed to restore
// summaries, counts, answers and intents. The replaced versions are still there, because a branch
// trims only up to its *firm* stamp, which is replicated and trails the closed time (Cuts). A write
// at or below that stamp is never taken back. The state machine checks this again when it applies
// the entry, so a late or repeated entry does no harm.
//
// If a write above the cut is firm, or the log no longer has it, take_back() fails with kNotFound.
// The successor then gives up the cut, and the report of the failover says so (decision 27).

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
    // The cut may take back the decisions of transactions that are prepared here, and the old home
    // may have no lost write that names them. So this branch lists its intents first.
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
