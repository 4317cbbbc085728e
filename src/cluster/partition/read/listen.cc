// Events: replicas keep them as entries are applied, and the leader serves them to listeners.

#include "partition/machine/staged.h"
#include "partition/read/reads.h"
#include "partition/route.h"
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

}  // namespace

void StoreMachine::note_events(Staged& staged) {
    const Hlc newest = staged.seen.newest();
    events_.stands_at(now_.seen.newest());
    if (staged.copied || staged.takes_back) {
        events_.stands_at(newest);
        return;
    }
    events_.newest = newest;
    if (staged.messages.empty() && !events_.changes_asked) {
        return;
    }
    const MonoTime now = store_.world().mono_now();
    for (auto& [at, message] : staged.messages) {
        events_.messages.add(at, now, std::move(message));
    }
    if (!events_.changes_asked) {
        return;
    }
    if (staged.clears) {
        events_.changes.forget_until(newest);
        return;
    }
    for (const Staged::Set& set : staged.sets) {
        std::optional<ByteView> last;
        for (const storage::EncodedChange& change : staged.changes_of(set)) {
            if (std::exchange(last, change.key) != change.key && !model::is_hidden(change.key)) {
                events_.changes.add(set.at, now,
                                    {.name = Bytes(change.key), .text = Bytes(set.writer)});
            }
        }
    }
}

// Notes the keys of transactions, and wakes the requests that wait for them.
void StoreMachine::note_steps(const Staged& staged) {
    for (const Staged::Set& set : staged.sets) {
        for (const storage::EncodedChange& change : staged.changes_of(set)) {
            if (set.is_transacted) {
                transacted_.add(change.key, set.at);
                store_.key_waits().wake(group_, change.key);
            }
        }
    }
    for (const auto& [at, step] : staged.steps) {
        if (const auto* const intent = std::get_if<Intent>(&step.what); intent && step.removes) {
            for (const WrittenKeys::Key& key : intent->keys.all) {
                store_.key_waits().wake(group_, key.name);
            }
        }
    }
}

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

}  // namespace distkv::partition
