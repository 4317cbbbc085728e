#include "partition/write/proposer.h"

#include "commands/active/counters.h"
#include "commands/coordination/guard.h"
#include "model/hidden.h"
#include "partition/replica/evaluation.h"

namespace distkv::partition {

using model::Reply;
using model::Request;

namespace {

// A request joins a bundle only up to this size, so that messages and replication batches keep
// their bounds.
constexpr std::size_t kBundleBytesMax = std::size_t{64} << 10;

// A session may move a group's stamps this far ahead of the clock. A write that needs more waits.
constexpr Duration kStampedAheadMax = std::chrono::seconds(2);

// A short command such as SETRANGE can make a large entry, which limits.in_flight never sees. So
// the leaders of a reactor together hold only a few of those. The coordinator tries again.
constexpr std::size_t kLargeEntryBytes = std::size_t{1} << 20;
Result<void> check_large_entries(const Store& store, const multiraft::Host& host,
                                 std::size_t bytes_max) {
    std::size_t bytes = 0;
    for (const auto& [id, machine] : store.machines()) {
        const multiraft::GroupView* const group = host.find(id);
        if (group != nullptr && group->is_leader() &&
            group->core.log().bytes_in_memory() > kLargeEntryBytes) {
            bytes += group->core.log().bytes_in_memory();
        }
    }
    if (bytes > bytes_max) {
        return fail(Errc::kRetry,
                    "overloaded: other large writes fill the memory for them (memory.limit)");
    }
    return {};
}

// Returns the fields of an outcome that its view lacks. Most requests in one region have none.
Changes hints_of(const GroupState& state, const Request& request, Span span,
                 commands::Written& written) {
    Changes changes;
    const bool spans_regions = state.reaches_other_regions();
    if (!spans_regions && span.empty() && written.messages.empty() && !written.labels) {
        return changes;
    }
    Outcome& outcome = changes.outcomes.emplace_back();
    outcome.span = span;
    outcome.messages = std::move(written.messages);
    outcome.labels = std::move(written.labels);
    outcome.cause = state.journal_ms > 0 ? request.context.seen : Hlc{};
    Hints& hints = outcome.hints;
    if (spans_regions) {
        for (const auto& [place, by, sum] : written.increments) {
            hints.increments.push_back({.place = place, .by = by, .sum = sum});
        }
        hints.is_pipeline =
            request.is_pipeline && std::ranges::none_of(request.ops, model::is_wide);
    }
    if (state.has_branches) {
        hints.summaries = std::move(written.summaries);
        hints.skips_standbys = request.context.write_level == model::WriteLevel::kQuorum;
        hints.is_strong = request.context.write_level == model::WriteLevel::kStrong;
    }
    if (state.has_branches || state.is_global) {
        hints.is_guarded = std::ranges::any_of(request.ops, commands::is_guarded);
    }
    return changes;
}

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

// States what active/merger.h promises of every Merged entry. The merger has refused a peer's
// message that would break any of this.
void check_merge(const Leading& leading, const Merged& merged, const model::VersionVector& needs) {
    const Peering& before = leading.active.proposed;
    const Peering& after = merged.peering ? *merged.peering : before;
    CHECK(leading.writes.seen().covers(needs), "a write is merged after its causes");
    if (merged.write != model::Dot{}) {
        CHECK(!leading.writes.seen().covers(merged.write), "a write is merged once");
        CHECK(!before.is_busy(), "no write is merged in the middle of a backlog");
        CHECK(!before.is_outdated, "an outdated branch takes no writes");
    }
    CHECK(merged.adds_to_seen.empty() || (before.is_busy() && !after.is_busy()));
    CHECK(after.collected.covers(before.collected), "what was collected never returns");
    CHECK(after.is_outdated || !before.is_outdated, "an outdated branch never serves again");
    CHECK(after.backlog.kept <= after.backlog.first, "no piece is removed before it is merged");
    CHECK(after.backlog.first <= after.backlog.end, "every replica can decode the entry");
}

}  // namespace

bool follows_true_time(const GroupState& state, const Request& request) {
    return state.commit_wait && request.id.sequence != 0;
}

TryResult pending_write(const Leading& leading, const GroupState& state, const Request& request,
                        std::uint64_t index, Reply&& reply) {
    return {PendingWrite{.reply = std::move(reply),
                         .at = {index, leading.tenure.term},
                         .life = leading.tenure.life,
                         .epoch = leading.tenure.epoch,
                         .awaits_true_time = follows_true_time(state, request)}};
}

// ---- Stamps

// Returns the stamp above which the leader's next write will be.
Hlc Proposer::stamped_until(const Leading& leading, const LocalReplica& here) {
    return std::max(
        {here.group.core.stamp_floor(), leading.writes.newest(), leading.promises.floor()});
}

Hlc Proposer::floor_for_locks(const Leading& leading, const LocalReplica& here) {
    // A sleeping group is closed up to the clock, and its leader does not note that.
    return std::max(
        {stamped_until(leading, here), leading.promises.expired_until(), clock_.last()});
}

// A client's write is stamped above all that the client has seen, in other partitions too. So a
// session that sees this write also sees those earlier ones, wherever it reads. A token may be
// forged, so the limit counts from this node's clock, which no session moves.
Result<void> Proposer::stamp_above(Leading& leading, const LocalReplica& here, Hlc seen) {
    if (seen <= stamped_until(leading, here) || MUTANT(partition_ignores_what_writers_saw)) {
        return {};
    }
    const Hlc now = std::max(Hlc::at(clock_.stamping_wall()), clock_.last());
    if (seen <= now.ahead_by(kStampedAheadMax)) {
        leading.promises.raise_floor(seen);
        return {};
    }
    const bool is_soon = seen <= now.ahead_by(time::SkewLimits{}.refusal);
    return fail(
        is_soon ? Errc::kRetry : Errc::kInvalid,
        fmt::format("the write needs a timestamp after {}, which its session has seen, but the "
                    "clock of node {} shows {}; wait until then, or begin a new session",
                    to_string(seen.physical()), to_string(world_.node()),
                    to_string(now.physical())));
}

// Takes `count` stamps from `first` on. They are above everything stamped or read here before. They
// are not below expired_until(), the time of the evaluation, so a key found expired stays so. They
// need no ceiling: a later leader either has the entry and begins above it, or the entry was never
// seen. If the group is ahead of the clock, the clock does not follow, because it would pull all
// other groups along.
Result<std::optional<TryResult>> Proposer::take_stamps(Leading& leading, const LocalReplica& here,
                                                       std::size_t count, Hlc& first) {
    if (times) {
        times->stamping = world_.mono_now();
    }
    const Hlc above = MUTANT(partition_stamps_go_back) ? Hlc{} : stamped_until(leading, here);
    const time::ClockReading now = now_ ? *now_ : clock_.read_clocks();
    now_ = is_in_batch_ ? std::optional(now) : std::nullopt;
    const auto stamp = clock_.stamp_at(clock_.time_at(now));
    if (!stamp && stamp.error().code == Errc::kRetry) {
        return TryResult{AwaitClock{}};
    }
    if (!is_in_batch_ || !std::exchange(has_expiry_time_, true)) {
        leading.promises.raise_expired_until(replicas_.expiry_time(leading, now));
    }
    // Another node's step may name any stamp. Near the last one, the next would wrap around to 0.
    if (std::max(above, leading.promises.expired_until()).ahead_by(1s) == time::kHlcMax) {
        return fail(Errc::kInvalid, "a timestamp has reached the year 2112; check the clocks");
    }
    first = std::max(TRY(stamp), Hlc{above.word + 1});
    if (!MUTANT(partition_gone_keys_return)) {
        first = std::max(first, leading.promises.expired_until());
    }
    // The past is read as of the end of a microsecond. Stay in one, so no read sees half a request.
    if (first.counter() + count > Hlc::kCounterMax + 1) {
        first = Hlc{first.end_of_micro().word + 1};
    }
    if (times) {
        times->evaluating = world_.mono_now();
    }
    return std::nullopt;
}

// Unlike a session, a step of a transaction may move the stamps ahead by any amount. It must lie
// above the step before it, or a cut could keep the later step and drop the earlier one.
Result<std::optional<TryResult>> Proposer::stamp_step(Leading& leading, const LocalReplica& here,
                                                      Hlc above, Hlc& at) {
    leading.promises.raise_floor(above);
    return take_stamps(leading, here, 1, at);
}

// ---- Appending

// Where other groups follow the log, each write names the one before it. A branch can then tell
// whether entries continue what it has, and whether its log has all its orphans.
model::EntryHeader Proposer::header_of(const Leading& leading, const GroupState& state,
                                       Hlc at) const {
    CHECK(state.is_home(), "only a home makes writes");
    CHECK(!state.sealed || MUTANT(partition_ignores_the_seal), "no write follows a seal");
    const bool spans_regions =
        state.has_branches || (state.is_global && !MUTANT(partition_lets_join_a_lone_log));
    const bool begins_tenure = spans_regions && !leading.writes.has_begun_tenure_ &&
                               options_.feature_level() >= model::kFeatureLevel2;
    return {.feature_level = begins_tenure ? model::kFeatureLevel2 : 1U,
            .hlc = at,
            .origin = state.rules().has_peers ? leading.active.writer : state.origin,
            .epoch = state.epoch,
            .policy_version = state.policy_version,
            .dependencies = spans_regions || state.has_twins || state.rules().has_peers
                                ? leading.writes.seen_
                                : model::VersionVector(),
            .begins_tenure = begins_tenure};
}

// Returns the index of the entry, which the request shares with the others of this pass. From now
// on the request counts as pending.
Result<std::uint64_t> Proposer::append(GroupId id, Leading& leading, Entry& entry,
                                       const model::ProposalId& request,
                                       std::span<OutcomeView> views) {
    CHECK(entry.header.hlc > leading.writes.newest() || MUTANT(partition_stamps_go_back),
          "stamps ascend along the log");
    CHECK(entry.header.epoch == leading.tenure.epoch);
    // A new epoch begins a new tenure, which would know nothing of an entry behind it.
    CHECK(!leading.proposals.state() || leading.proposals.state()->epoch == leading.tenure.epoch);
    // What readers were told stays true: the past is closed, and expired keys do not return.
    CHECK(entry.header.hlc > leading.promises.floor() || MUTANT(partition_stamps_go_back));
    CHECK(entry.header.hlc >= leading.promises.expired_until() ||
          MUTANT(partition_gone_keys_return));
    encoded_.clear();
    encoded_.raw(kBundleHead);
    encoded_.nested([&] { encode(entry, encoded_, views); },
                    views.empty() ? 0 : views[0].set.size());
    const ByteView body = encoded_.view();
    if (body.size() > kRequestEntryBytesMax) {
        TRY(leave_out_long_replies(id, leading, entry, views));
        return append(id, leading, entry, request, views);
    }
    if (body.size() > kLargeEntryBytes) {
        TRY(check_large_entries(store_, host_, options_.large_entries_bytes_max));
    }
    WritesInFlight::Bundle& bundle = leading.writes.bundle_;
    if (bundle.bytes + body.size() <= kBundleBytesMax &&
        host_.extend(id, bundle.at, body.substr(kBundleHead.size()))) {
        world_.mark(world::Mark::kEntryShared);
        bundle.bytes += body.size();
    } else {
        bundle = {TRY(host_.append(id, raft::Body(Bytes(body)))), body.size()};
    }
    const raft::Position at = bundle.at;
    CHECK(at.term == leading.tenure.term);

    leading.writes.seen_.raise({entry.header.hlc, entry.header.origin});
    leading.writes.has_begun_tenure_ |= entry.header.begins_tenure;
    leading.writes.note_request(at.index, request);
    leading.proposals.note_data(at.index);
    return at.index;
}

Bytes Proposer::answer_to_log(GroupId id, const Leading& leading, const model::ProposalId& request,
                              const model::Reply& reply, bool has_changes) {
    Bytes answer = model::encode(reply);
    if (LongReplies::is_long(answer) &&
        (!has_changes || options_.feature_level() < model::kFeatureLevel2)) {
        store_.long_replies().keep(id, leading.tenure, request, std::exchange(answer, {}));
    }
    return answer;
}

// Shortens an entry that is too large. Fails if it has no long reply.
Result<void> Proposer::leave_out_long_replies(GroupId id, const Leading& leading, Entry& entry,
                                              std::span<OutcomeView> views) {
    bool is_shorter = false;
    const auto shorten = [&](auto& one) {
        if (LongReplies::is_long(one.answer)) {
            store_.long_replies().keep(id, leading.tenure, one.request,
                                       Bytes(std::exchange(one.answer, {})));
            is_shorter = true;
        }
    };
    std::ranges::for_each(views, shorten);
    if (auto* const changes = std::get_if<Changes>(&entry.what)) {
        std::ranges::for_each(changes->outcomes, shorten);
    }
    return is_shorter ? Result<void>() : commands::too_many_changes();
}

// Makes the changes of an entry that was appended known to the writes after it.
void Proposer::note_pending(GroupId id, Leading& leading, const storage::LogPlace& at,
                            Evaluation& evaluation) {
    for (auto& [name, key] : evaluation.workspace().keys()) {
        if (!key.changed) {
            continue;
        }
        CHECK(evaluation.state().holds(key.name.slot), "a group writes only keys of its slots");
        leading.reaping.note_expiry(key.reap_at_ms());
        leading.active.note_changed(key, leading.writes.seen_);
        if (key.is_gone()) {
            leading.writes.gone_.add(name, key.written);
            leading.writes.removed_.add(name, leading.writes.newest());
        }
        store_.pool().put_pending(id, at, storage::PartName::of(key.name), key.core);
        for (const auto& [its, part] : key.parts) {
            if (part.changed && crdt::has_element(its.tag)) {
                store_.pool().put_pending(id, at,
                                          storage::PartName::of(key.name, its.tag, its.element),
                                          part.cells, !part.may_lack_strays);
            }
        }
    }
}

void Proposer::note_written(Leading& leading, const Record& record, Evaluation& evaluation) {
    CHECK(leading.proposals.last_index() > record.mark.at.index, "the write is counted once");
    leading.cache.note_applied(record.mark.at.index);
    leading.cache.note_appended(leading.proposals.last_index(), evaluation.adds());
    replicas_.note_read(leading, record, evaluation);
}

// ---- The entries of requests and of transactions

// A request that changed nothing is answered at once if a read would be: it depends on no pending
// write and on no expiry that a later leader may not know of, and this node is certainly the
// leader. Otherwise it goes into the log like any other.
Result<TryResult> Proposer::finish(GroupId id, Leading& leading, const Request& request,
                                   Evaluation& evaluation, Reply&& reply) {
    commands::Written written = TRY(evaluation.workspace().finish());
    const Hlc first = reply.at;
    reply.at = evaluation.workspace().writer().dot.hlc;
    const Record& record = store_.find(id)->now();
    // A request that changed nothing still needs an entry if another attempt at it may exist. That
    // attempt may yet arrive, and must find this answer remembered. Or it has changed something at
    // a former home, and must not count as an orphan there. A pipeline that has ended early needs
    // an entry too: its client sends the rest under a new id, so no other attempt may run that
    // rest.
    const bool may_be_retry = (request.is_pipeline && reply.answers.size() < request.ops.size()) ||
                              request.is_repeated ||
                              Retries::began_before(request.id, record.reigns.last());
    // A strong write makes the state that it has found firm (Cuts), and that takes an entry.
    const bool is_strong = request.context.write_level == model::WriteLevel::kStrong;
    const bool has_changes = evaluation.workspace().has_changes();
    if (!has_changes && !evaluation.rests_on_pending() && !may_be_retry && !is_strong &&
        evaluation.gone_since() <= host_.find(id)->core.ceiling() && host_.lease_index(id)) {
        reply.at = record.seen.newest();  // It leaves no stamp of its own.
        return pending_write(leading, evaluation.state(), request, 0, std::move(reply));
    }
    expired_ += written.expired;
    CHECK(!leading.writes.pending_clear(record.mark.at.index), "no write rests on cleared keys");
    const Bytes answer = answer_to_log(id, leading, request.id, reply, has_changes);
    OutcomeView view{.request = request.id,
                     .needs_from = request.needs_from,
                     .client = {request.context.client.name, request.context.client.region},
                     .answer = answer,
                     .adds = evaluation.adds(),
                     .set = written.changes};
    Entry entry{.header = header_of(leading, evaluation.state(), reply.at),
                .what = hints_of(record.state, request, span_of(first, reply.at), written)};
    if (record.state.rules().has_peers) {
        entry.header.causes = request.context.elsewhere;
    }
    const std::uint64_t index = TRY(append(id, leading, entry, request.id, {&view, 1}));
    if (evaluation.state().limit.is_set()) {
        note_written(leading, record, evaluation);
    }
    note_pending(id, leading, {leading.tenure.term, index, reply.at}, evaluation);
    return pending_write(leading, evaluation.state(), request, index, std::move(reply));
}

// A Clear or a split would pull the keys from under a transaction. So it takes the loose locks,
// bars new ones, and waits for the others.
std::optional<TryResult> Proposer::end_transactions(GroupId id, Leading& leading,
                                                    const Record& record) {
    constexpr Duration kBarredFor = std::chrono::milliseconds(250);
    std::optional<TryResult> waits;
    const auto& holders = leading.locks.holders();
    for (auto next = holders.begin(); next != holders.end();) {
        const Locks::Holder& holder = (next++)->second;
        if (!holder.is_firm) {
            replicas_.unlock(id, leading, holder.attempt);
        } else {
            waits = TryResult{AwaitLock{holder.keys.empty() ? "" : holder.keys.front()}};
        }
    }
    if (const auto& intents = record.transactions.intents(); !intents.empty()) {
        waits = TryResult{AwaitLock{intents.begin()->second.first_key()}};
    }
    CHECK(waits || !LocalReplicas::has_locks(leading, record), "no transaction is left");
    leading.locks.barred_until = waits ? world_.mono_now() + kBarredFor : MonoTime{};
    return waits;
}

// All pending entries come before the Clear, and nothing is evaluated until it is applied. So the
// leader need not know which keys will exist by then.
Result<TryResult> Proposer::clear(GroupId id, Leading& leading, const LocalReplica& here,
                                  const Request& request) {
    CHECK(request.clears.has_value());
    CHECK(leading.writes.clear_index_ <= here.machine.now().mark.at.index, "one Clear at a time");
    CHECK(!leading.writes.index_of(request.id), "the retry of a Clear waits for its first attempt");
    if (auto waits = end_transactions(id, leading, here.machine.now())) {
        return *std::move(waits);
    }
    Reply reply;
    if (auto first = TRY(take_stamps(leading, here, 1, reply.at))) {
        return *std::move(first);
    }
    const GroupState state = leading.proposals.state().value_or(here.machine.now().state);
    Entry entry{.header = header_of(leading, state, reply.at),
                .what = Clear{.needs_from = request.needs_from, .answer = encode_answer(reply)}};
    entry.header.proposal = request.id;
    // A watcher must notice that a key has existed and is gone. All keys that the Clear removes
    // were written by now, so that is their bound. If there are none, the Clear changes nothing
    // that a watcher could notice.
    if (here.machine.now().counts.keys > 0 ||
        leading.proposals.last_index() > here.machine.now().mark.at.index) {
        leading.writes.gone_.add_all(leading.writes.newest());
    }
    leading.writes.removed_.add_all(reply.at);
    leading.writes.clear_index_ = TRY(append(id, leading, entry, request.id));
    return pending_write(leading, state, request, leading.writes.clear_index_, std::move(reply));
}

// The pool gets no pending versions of its keys: they stay locked until the entry is applied.
Result<PendingWrite> Proposer::append_step(GroupId id, Leading& leading, const AttemptId& attempt,
                                           Hlc at, std::vector<Outcome> outcomes,
                                           const WrittenKeys& written) {
    CHECK(!leading.proposals.state(), "a step goes by the applied state of the group");
    CHECK(!leading.writes.index_of(attempt), "a step sees what the step before it has done");
    CHECK(!outcomes.empty(), "every replica can decode the entry");
    const Record& record = store_.find(id)->now();
    Entry entry{.header = header_of(leading, record.state, at),
                .what = Changes{std::move(outcomes)}};
    const std::uint64_t index = TRY(append(id, leading, entry, attempt));
    for (const Outcome& outcome : std::get<Changes>(entry.what).outcomes) {
        leading.writes.note_request(index, outcome.request);
        outcome.raise_by_finish(leading.writes.seen_);
        if (record.state.limit.is_set()) {
            leading.cache.note_applied(record.mark.at.index);
            leading.cache.note_appended(index, outcome.adds);
        }
    }
    leading.reaping.note_expiry(written.reap_at_ms);
    for (const WrittenKeys::Key& key : written.all) {
        if (key.is_gone) {
            leading.writes.gone_.add(key.name, at);
            leading.writes.removed_.add(key.name, at);
        }
    }
    return PendingWrite{.reply = {.at = at},
                        .at = {index, leading.tenure.term},
                        .life = leading.tenure.life,
                        .epoch = leading.tenure.epoch};
}

Result<raft::Position> Proposer::append_refusals(GroupId id, Leading& leading,
                                                 const LocalReplica& here,
                                                 const std::set<model::ProposalId>& requests) {
    CHECK(!requests.empty(), "every replica can decode the entry");
    Hlc stamp;
    if (TRY(take_stamps(leading, here, 1, stamp))) {
        return fail(Errc::kRetry, "the clock of the home's leader cannot issue timestamps");
    }
    Entry entry{.header = header_of(leading, here.machine.now().state, stamp), .what = Changes()};
    const Bytes refusal = encode_answer(fail(Errc::kOrphaned, "the write is listed as an orphan"));
    for (const model::ProposalId& request : requests) {
        CHECK(!leading.writes.index_of(request), "a pending request is no orphan");
        std::get<Changes>(entry.what).outcomes.push_back({.request = request, .answer = refusal});
    }
    const raft::Position at{TRY(append(id, leading, entry, {})), leading.tenure.term};
    for (const model::ProposalId& request : requests) {
        leading.writes.note_request(at.index, request);
    }
    return at;
}

// ---- The entries of an active branch. active/merger.h says when each is written.

// A request without an id is the reaper's. It must not delete a key that another region has renewed
// in time, so for it keys expire only by the time up to which this branch has all writes of its
// peers.
void Proposer::begin_active(Evaluation& evaluation, Leading& leading, const model::Request& request,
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
            return options_.may_be_dropped(state, origin);
        };
    }
    evaluation.workspace().branch().marks_lives = options_.feature_level() >= model::kFeatureLevel2;
    evaluation.workspace().branch().expired_until = leading.promises.expired_until();
    evaluation.workspace().begin(now, {first, leading.active.writer}, leading.writes.seen_);
}

// No key expires here: a merge must do the same whenever it happens.
Result<TryResult> Proposer::try_merged(GroupId id, Hlc above, const MakeMerged& make,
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
    check_merge(leading, merged, dependencies);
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

Task<Result<void>> Proposer::write_merged(GroupId id, MakeMerged make) {
    for (Tries tries(replicas_, id);;) {
        TryResult tried = CO_TRY(try_merged(id, {}, make));
        if (const auto* const pending = std::get_if<PendingWrite>(&tried.result)) {
            co_return co_await host_.outcome(id, pending->at);
        }
        CO_TRY(co_await tries.wait(tried));
    }
}

}  // namespace distkv::partition
