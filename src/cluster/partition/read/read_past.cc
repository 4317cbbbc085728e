// Reads of the past, and snapshots. The state as of a moment never changes once it has been read.

#include "commands/evaluate.h"
#include "commands/request.h"
#include "model/slot.h"
#include "partition/read/past_keys.h"
#include "partition/read/reads.h"
#include "partition/replica/route.h"
#include "partition/state/spans.h"
#include "storage/scan.h"

namespace distkv::partition {

using model::PastPage;
using model::PastQuery;
using model::Reply;
using model::Request;

// Stamps may be ahead of the clock, and their writes exist all the same. So "now" is never before
// the newest stamp. BEGIN takes the end of the tick of its node's last stamp.
Task<Result<Hlc>> Reads::close_past(GroupId id, Hlc as_of) {
    static_cast<void>(CO_TRY(co_await host_.read(id, multiraft::ReadKind::kLease)));
    const Hlc newest = CO_TRY(replicas_.here(id)).machine.now().seen.newest();
    const Hlc now = std::max(Hlc::at(clock_.stamping_wall()), newest).end_of_micro();
    as_of = as_of == Hlc{} ? now : as_of.end_of_micro();
    if (as_of > end_of_tick(std::max(now, clock_.last()))) {
        co_return fail(Errc::kInvalid, "{} is in the future; the time is {}", as_of.physical(),
                       now.physical());
    }
    Leading* leading = CO_TRY(replicas_.lead_now(id));
    if (as_of > host_.find(id)->core.ceiling()) {
        TryResult ceiling{AwaitCeiling{as_of}};
        CO_TRY(co_await replicas_.wait(id, ceiling, {}));
        leading = CO_TRY(replicas_.lead_now(id));
        if (as_of > host_.find(id)->core.ceiling()) {
            co_return fail(Errc::kRetry, "the leader has changed");
        }
    }
    CO_TRY(standbys_.check_permission(id, CO_TRY(replicas_.here(id))));
    if (MUTANT(partition_past_stays_open)) {
        co_return as_of;
    }
    CHECK(as_of <= host_.find(id)->core.ceiling(), "the next leader stamps above it");
    leading->promises.raise_floor(as_of);
    if (leading->proposals.last_index() > store_.find(id)->now().mark.at.index) {
        CO_TRY(co_await host_.outcome(id, {leading->proposals.last_index(), leading->tenure.term}));
    }
    CO_TRY(co_await standbys_.await_standbys(id, as_of));
    if (CO_TRY(replicas_.here(id)).machine.now().state.commit_wait) {
        CO_TRY(co_await replicas_.commit_wait().await(as_of));
    }
    co_return as_of;
}

Task<Result<Reply>> Reads::read_closed(GroupId id, const Request& request) {
    CHECK(request.context.as_of.has_value());
    Hlc as_of = request.context.as_of->end_of_micro();
    for (Tries tries(replicas_, id);;) {
        const Hlc moment = CO_TRY(replicas_.here(id)).machine.now().spans.moment_for(as_of);
        if (moment != as_of) {
            as_of = CO_TRY(co_await close_past(id, moment));
            continue;
        }
        TryResult tried = CO_TRY(try_read_past(id, request, as_of));
        if (auto* answered = std::get_if<Answered>(&tried.result)) {
            // A transaction's entry is later than its rows, and a failover might still lose it.
            if (const Hlc at = answered->reply.transacted; at > answered->reply.at) {
                CO_TRY(co_await standbys_.await_standbys(id, at));
            }
            co_return std::move(answered->reply);
        }
        if (std::holds_alternative<NeedsDriver>(tried.result)) {
            co_return CO_TRY(co_await replicas_.drive(id, request, {})).value();
        }
        CO_TRY(co_await tries.wait(tried));
    }
}

// A transaction may yet put rows into the closed past, if it locked their key before it was closed.
std::optional<TryResult> Reads::find_lock_as_of(GroupId id, const Record& record, ByteView key,
                                                Hlc as_of) {
    const Intent* const intent = record.transactions.intent_on(key);
    const Result<Leading*> leading = replicas_.lead_now(id);
    const Locks::Holder* const holder = leading && replicas_.writer_of(id, **leading, record, key)
                                            ? (*leading)->locks.writer_of(key)
                                            : nullptr;
    const bool waits =
        holder != nullptr ? holder->floor < as_of : intent != nullptr && intent->first <= as_of;
    return waits ? std::optional(TryResult{AwaitLock{Bytes(key)}}) : std::nullopt;
}

Result<TryResult> Reads::try_read_past(GroupId id, const Request& request, Hlc as_of) {
    const LocalReplica replica = TRY(replicas_.here(id));
    const Record& record = replica.machine.now();
    TRY(check_route(record.state, request));
    TRY(check_reign(record.reigns, request.epoch));
    TRY(replica.machine.check_past(as_of));
    const Leading& leading = *TRY(replicas_.lead(id, replica));
    PastKeys source(store_, replica.machine, leading.writes.removed(), as_of);
    commands::Workspace keys(source);
    keys.begin(as_of);
    Reply reply{.answers = {}, .at = as_of};
    Result<void> ran = commands::evaluate(keys, request.ops, as_of.word, reply);
    if (!source.is_complete()) {
        return source.needs();
    }
    TRY(std::move(ran));
    for (const auto& [key, open] : keys.keys()) {
        if (auto waits = find_lock_as_of(id, record, key, as_of)) {
            return *std::move(waits);
        }
        reply.transacted = std::max(reply.transacted, replica.machine.last_transacted(key));
    }
    CHECK(model::fits(reply, request));
    return TryResult{Answered{std::move(reply)}};
}

// Nothing up to the safe time is locked or unacknowledged, so any replica reads it without waiting.
Result<TryResult> Reads::try_snapshot(GroupId id, const LocalReplica& here, const Request& request,
                                      const Basis& basis, std::uint64_t seed) {
    const Record& record = here.machine.now();
    const bool is_chosen = request.context.moment != Hlc{};
    const Hlc moment = is_chosen ? request.context.moment : basis.fresh.safe;
    if (judge(basis.need, basis.fresh) != consistency::Verdict::kAnswer ||
        !here.machine.check_past(moment)) {
        if (basis.way == Way::kLease) {
            return TryResult{NeedsDriver{}};
        }
        return fail(Errc::kRedirect, "this replica's history begins after the snapshot");
    }
    CHECK(moment <= basis.fresh.safe);
    PastKeys source(store_, here.machine, here.machine.written(), moment);
    commands::Workspace keys(source);
    keys.begin(moment);
    Reply reply{.age_us = is_chosen ? std::nullopt : admission_.age_us_of(id, here, basis),
                .holds_until = moment};
    Result<void> ran = commands::evaluate(keys, request, seed, reply);
    if (!source.is_complete()) {
        return source.needs();
    }
    TRY(std::move(ran));
    // The session takes the earliest moment that fits, so that its next read seldom waits.
    reply.at = reply.transacted = source.same_since();
    if (basis.leading != nullptr && record.state.limit.is_set()) {
        for (const auto& [key, open] : keys.keys()) {
            replicas_.note_read(*basis.leading, record, key);
        }
    }
    const bool waits = record.state.commit_wait && reply.at > replicas_.commit_wait().passed();
    return waits ? TryResult{HeldBack{std::move(reply)}} : TryResult{Answered{std::move(reply)}};
}

// The home can go beyond its safe time. It closes the past, and waits only for the locks on these
// keys. Its driver fetches those of other partitions.
Task<Result<Reply>> Reads::snapshot_at_home(GroupId id, Request request) {
    model::Context& context = request.context;
    const Hlc least = consistency::need_of(context).safe_min;
    Result<Reply> reply;
    // The first moment may lose its history, to a FLUSHDB for example.
    for (int n = 0; n < 2; ++n) {
        const Hlc newest = CO_TRY(replicas_.here(id)).machine.now().seen.newest();
        const Hlc now = std::max(Hlc::at(clock_.stamping_wall()), newest);
        if (least > end_of_tick(std::max(now, clock_.last()))) {
            co_return fail(Errc::kRetry, "the session is ahead of the home's clock");
        }
        const Hlc moment =
            context.moment != Hlc{} ? context.moment : end_of_tick(std::max(now, least));
        context.as_of = moment;
        reply = co_await read(id, request);
        if (reply) {
            reply->at = reply->transacted = reply->holds_until = moment;
        }
        if (reply || reply.error().code != Errc::kInvalid) {
            break;
        }
    }
    co_return reply;
}

// ---- Versions

// Lists the versions that a key has had, as clients saw it, at the leader.

namespace {

constexpr storage::PageLimit kVersionsAtOnce{.items = 1000, .looked_at = 1000};

}  // namespace

// Returns when any cell of the key was written, newest first: at most `most` moments, and the one
// before. Writes within one microsecond or span belong to one request, and count as one moment.
Task<Result<std::vector<Hlc>>> Reads::moments_of(GroupId id, const model::KeyName& name, Hlc until,
                                                 std::size_t most) {
    std::set<Hlc> moments;
    Bytes from;
    for (bool ended = false; !ended;) {
        const LocalReplica replica = CO_TRY(replicas_.here(id));
        const Hlc kept_from = replica.machine.past_kept_from();
        auto rows = CO_TRY(storage::history(store_.engine(), name, from, kVersionsAtOnce, nullptr));
        for (const crdt::Effect& row : rows.items) {
            if (const Hlc at = replica.machine.now().spans.moment_for(row.cell.dot.hlc);
                at <= until) {
                moments.insert(at);
            }
        }
        // Before `kept_from` only the last moment counts: it gave the key its oldest kept state.
        const auto kept = moments.upper_bound(kept_from);
        if (kept != moments.begin()) {
            moments.erase(moments.begin(), std::prev(kept));
        }
        while (moments.size() > most + 1) {
            moments.erase(moments.begin());
        }
        if (!rows.missing.from.empty()) {
            CO_TRY(co_await store_.load_rows({std::move(rows.missing)}));
        }
        co_await world_.yield();
        ended = !rows.next;
        from = std::move(rows.next).value_or(Bytes());
    }
    co_return std::vector<Hlc>(moments.rbegin(), moments.rend());
}

Task<Result<PastPage>> Reads::versions(GroupId id, PastQuery query) {
    const Hlc until = CO_TRY(co_await close_past(id, query.until));
    const GroupState state = CO_TRY(replicas_.here(id)).machine.now().state;
    CO_TRY(check_route(state, query.keyspace, query.policy_version));
    const SlotId slot = model::slot_of(query.key);
    CO_TRY(check_slot(state, slot));
    const auto moments = CO_TRY(
        co_await moments_of(id, {state.space(), slot, query.key}, until, query.versions_max));
    PastPage page;
    std::size_t bytes = 0;
    for (const Hlc at : moments) {
        CHECK(at <= until, "only the closed past is read");
        page.kept_from = CO_TRY(replicas_.here(id)).machine.past_kept_from();
        page.goes_on =
            page.versions.size() == query.versions_max || bytes > base::limits::kValueBytesMax;
        if (page.goes_on) {
            break;
        }
        model::Request read{.context = {.keyspace = query.keyspace, .client = {}},
                            .policy_version = query.policy_version,
                            .watched = {},
                            .ops = {{query.key, model::Look{}}, {query.key, model::Get{}}},
                            .clears = {}};
        read.context.as_of = std::max(at, page.kept_from);
        const model::Reply seen = CO_TRY(co_await read_closed(id, read));
        model::PastVersion version{.at = seen.answers.at(0).version.hlc, .info = {}, .value = {}};
        version.at = version.at == Hlc{} ? at : version.at;
        version.info = std::get<model::KeyInfo>(seen.answers.at(0).answer);
        if (const auto* value = std::get_if<model::MaybeBytes>(&seen.answers.at(1).answer)) {
            version.value = *value;
            bytes += *value ? (*value)->size() : 0;
        }
        page.versions.push_back(std::move(version));
        co_await world_.yield();
    }
    co_return page;
}

}  // namespace distkv::partition
