// Serves the changes of a partition: recent events to listeners, and pages of the journal to feeds.

#include "partition/machine/journal.h"
#include "partition/read/reads.h"
#include "partition/replica/route.h"
#include "world/deadline.h"

namespace distkv::partition {

namespace {

constexpr Duration kListenFor = 500ms;  // Less than a coordinator waits for an attempt.
constexpr Duration kListenEagerlyFor = 100ms;
constexpr Duration kChangesWantedFor = 5s;
constexpr Duration kListenedAgeMax = 2s;  // Listeners leave an older branch for the home.

Task<Result<void>> wait_for_event(RecentEvents& events, Hlc after) {
    while (!events.has_gap(after) && events.next(after) == Hlc{}) {
        co_await events.added().wait();
    }
    co_return Result<void>();
}

// A home had its lease and permission after the query arrived.
std::optional<model::Coverage> coverage_of(const Record& record, const Leading& leading,
                                           MonoTime arrived) {
    const auto current_at = record.state.is_home()
                                ? leading.active.news.current_at(record.state, arrived)
                                : leading.following.current_at();
    if (!current_at) {
        return std::nullopt;
    }
    const auto age =
        std::chrono::ceil<std::chrono::microseconds>(arrived - std::min(arrived, *current_at));
    model::Coverage coverage{static_cast<std::uint64_t>(age.count()), record.seen.newest(),
                             record.seen.newest()};
    for (const auto& [attempt, intent] : record.transactions.intents()) {
        coverage.finished = std::min(coverage.finished, Hlc{intent.at.word - 1});
    }
    return coverage;
}

constexpr Duration kFeedLagMax = std::chrono::seconds(2);  // Then a feed asks the home.

storage::Range rows_after(Hlc after, const StoreMachine& machine) {
    const GroupId id = machine.rows_id(machine.now().state);
    return {storage::journal_key(id, {Hlc{after.word + 1}}), storage::journal_rows(id).until};
}

// Returns what must come from the disk; nullopt once the walk has a page.
Result<std::optional<storage::Range>> walk_journal(storage::Engine& engine, storage::Range rows,
                                                   JournalWalk& walk) {
    using enum storage::Cursor::SeekResult;
    const auto cursor = TRY(engine.cursor(rows, nullptr));
    auto place = TRY(cursor->seek(rows.from));
    for (; place == kAtKey; place = TRY(cursor->next())) {
        if (!TRY(walk.take(cursor->key(), cursor->value()))) {
            return std::nullopt;
        }
        rows.from.assign(cursor->key()).push_back('\0');
    }
    if (place == kWouldBlock) {
        return walk.cut_short() ? std::nullopt : std::optional(std::move(rows));
    }
    TRY(walk.take_end());
    return std::nullopt;
}

}  // namespace

void Reads::forget_old_events() {
    const MonoTime now = world_.mono_now();
    for (auto& [group, events] : store_.events()) {
        events.messages.forget_old(now);
        events.changes.forget_old(now);
        if (events.changes_asked && now - *events.changes_asked > kChangesWantedFor) {
            events.changes_asked.reset();
        }
    }
}

// An empty page must mean that nothing happened, so only a leader known to be recent answers.
Task<Result<void>> Reads::check_recent(GroupId id, const model::EventQuery& query) {
    static_cast<void>(CO_TRY(co_await host_.read(id, multiraft::ReadKind::kLease)));
    const LocalReplica replica = CO_TRY(replicas_.here(id));
    const Record& record = replica.machine.now();
    CO_TRY(check_route(record.state, query.keyspace, query.policy_version));
    CO_TRY(check_slot(record.state, query.slot));
    if (record.state.is_home()) {
        co_return standbys_.check_permission(id, replica);
    }
    if (!record.is_whole() || replicas_.age_of(id).value_or(Duration::max()) > kListenedAgeMax) {
        co_return fail(Errc::kRedirect, "this region's replica lags");
    }
    co_return Result<void>();
}

// Like a read, it shows no message that the standbys lack. Changes do not wait for them, because
// a write may be acknowledged without them.
Task<Result<model::EventPage>> Reads::listen(GroupId id, model::EventQuery query) {
    const MonoTime arrived = world_.mono_now();
    const MonoTime due = arrived + (query.is_eager ? kListenEagerlyFor : kListenFor);
    CO_TRY(co_await check_recent(id, query));
    const Tenure tenure = CO_TRY(replicas_.lead_now(id))->tenure;
    GroupEvents& all = store_.events_of(id);
    const bool is_changes = query.topic == model::Topic::kChanges;
    RecentEvents& events = is_changes ? all.changes : all.messages;
    all.stands_at(CO_TRY(replicas_.here(id)).machine.now().seen.newest());
    if (is_changes && !std::exchange(all.changes_asked, world_.mono_now())) {
        events.forget_until(all.newest);
    }
    bool has_event = false;
    if (query.after != Hlc{}) {
        has_event = (co_await world::with_deadline(world_.scheduler(), due,
                                                   wait_for_event(events, query.after)))
                        .has_value();
    }
    if (has_event && !is_changes && CO_TRY(replicas_.here(id)).machine.now().state.has_standbys) {
        static_cast<void>(co_await world::with_deadline(
            world_.scheduler(), due, standbys_.await_standbys(id, events.next(query.after))));
    }
    Leading& leading = *CO_TRY(replicas_.lead_now(id));
    const Record& record = store_.find(id)->now();
    all.stands_at(record.seen.newest());
    model::EventPage page = events.page(
        query.after, record.state.has_standbys && !is_changes
                         ? std::min(StandbyGate::acknowledged(leading, record), all.newest)
                         : all.newest);
    if (!is_changes && !record.state.is_home() && page.has_gap && query.after != Hlc{}) {
        co_return fail(Errc::kRedirect, "this region lacks messages that the home may have");
    }
    if (page.until >= all.newest && leading.tenure == tenure) {
        page.coverage = coverage_of(record, leading, arrived);
    }
    page.epoch = record.state.epoch;
    page.is_from_home = record.state.is_home();
    if (record.state.commit_wait && !page.events.empty()) {
        CO_TRY(co_await replicas_.commit_wait().await(page.until));
    }
    co_return page;
}

// ---- The journal

// Pages of the journal. They end at the safe time, so they are admitted as snapshots are.

Task<Result<model::JournalPage>> Reads::read_journal(GroupId id, model::JournalQuery query) {
    const Way way =
        admission_.way_for(id, CO_TRY(replicas_.here(id)), consistency::need_of(query.context));
    CO_TRY(co_await admission_.prepare(id, query.context, way));
    for (Tries tries(replicas_, id);;) {
        model::JournalPage page;
        TryResult tried = CO_TRY(try_journal(id, query, way, page));
        if (tries.failed() == 0 && way == Way::kLease && page.until == Hlc{}) {
            tried = {AwaitCeiling{Hlc::at(clock_.stamping_wall())}};  // It was idle.
        }
        if (std::holds_alternative<Scanned>(tried.result)) {
            counts_.journal_changes += page.changes.size();
            if (store_.find(id)->now().state.commit_wait && !page.changes.empty()) {
                CO_TRY(co_await replicas_.commit_wait().await(page.changes.back().at));
            }
            co_return page;
        }
        CO_TRY(co_await tries.wait(tried));
    }
}

Result<TryResult> Reads::try_journal(GroupId id, const model::JournalQuery& query, Way way,
                                     model::JournalPage& page) {
    const LocalReplica replica = TRY(replicas_.here(id));
    const Record& record = replica.machine.now();
    TRY(check_route(record.state, query.context.keyspace, query.policy_version));
    TRY(check_slot(record.state, query.slot));
    if (record.state.journal_ms == 0) {
        return fail(Errc::kRetry, "the partition has not begun its journal yet");
    }
    if (way == Way::kLease) {
        TRY(standbys_.check_permission(id, replica));
    }
    Basis basis{consistency::need_of(query.context), way};
    TRY(admission_.admit(id, replica, MUTANT(feed_ignores_the_epoch) ? 0 : query.epoch, basis));
    TRY(admission_.admit_as_peer(record, basis,
                                 query.context));  // So each backlog in the journal has ended.
    page.newest = record.seen.newest();
    page.until = std::max(basis.fresh.safe,
                          MUTANT(journal_passes_the_safe_time) ? basis.fresh.closed : Hlc{});
    if (page.until <= query.after && way != Way::kLease && basis.fresh.safe_age > kFeedLagMax) {
        return fail(Errc::kRedirect, "this replica lags");
    }
    const bool names_entries = record.state.rules().merges;
    if (page.until < query.after || (page.until == query.after && !names_entries)) {
        return TryResult{Scanned{}};
    }
    JournalWalk walk(query, record.state.slots, page);
    auto missing = walk_journal(store_.engine(), rows_after(query.after, replica.machine), walk);
    if (!missing && missing.error().code == Errc::kNotFound) {  // The home may have more.
        missing.error().code = record.state.is_home() ? Errc::kInvalid : Errc::kRedirect;
    }
    if (std::optional<storage::Range> rows = TRY(std::move(missing))) {
        return TryResult{NeedsRows{{*std::move(rows)}}};
    }
    page = std::move(walk).page();
    page.entries.resize(names_entries ? page.entries.size() : 0);
    return TryResult{Scanned{}};
}

// A query beyond all stamps is admitted like any other, and tells the safe time.
Task<Result<OwnPage>> Reads::read_own_journal(GroupId id, model::JournalQuery query) {
    model::JournalQuery beyond = query;
    beyond.after = time::kHlcMax;
    for (Tries tries(replicas_, id);;) {
        const model::JournalPage safe = CO_TRY(co_await read_journal(id, beyond));
        if (safe.until <= query.after) {
            co_return OwnPage{safe};
        }
        const StoreMachine& machine = CO_TRY(replicas_.here(id)).machine;
        JournalWalk walk(query, machine.now().state.slots, safe);
        const auto missing = walk_journal(store_.engine(), rows_after(query.after, machine), walk);
        if (!missing && !walk.cut_short()) {
            co_return OwnPage{{.until = walk.lacks_until(), .has_more = true}, true};
        }
        if (!missing || !*missing) {
            co_return OwnPage{std::move(walk).page()};
        }
        TryResult tried{NeedsRows{{**missing}}};
        CO_TRY(co_await tries.wait(tried));
    }
}

}  // namespace distkv::partition
