#include "service/event_watch.h"

#include "consistency/need.h"
#include "world/deadline.h"

namespace distkv::service {

namespace {

// An unwanted loop runs this much longer, since clients that block usually come back soon.
constexpr Duration kLinger = 10s;
constexpr Duration kListenAgainAfter = 50ms;
constexpr Duration kChangesUnheardMax = 3s;
constexpr Duration kMessagesUnheardMax = 15s;  // Partitions keep messages no longer.

}  // namespace

EventWatch::EventWatch(World& world, Cluster& cluster, model::Topic topic, Listener& listener)
    : world_(world),
      cluster_(cluster),
      topic_(topic),
      listener_(listener),
      begun_(world.scheduler()),
      loops_(world.scheduler()) {}

std::vector<EventWatch::Source> EventWatch::sources_of(KeyspaceId keyspace) const {
    std::vector<Source> sources{{keyspace, keyspace}};
    for (const KeyspaceId child : cluster_.topology().children(keyspace)) {
        sources.push_back({keyspace, child});
    }
    return sources;
}

const EventWatch::Partition* EventWatch::loop_of(Source source, SlotId slot) const {
    const auto found = partitions_.upper_bound({source, slot});
    const bool runs = found != partitions_.end() && found->first.first == source &&
                      found->second.slots.from <= slot;
    return runs ? &found->second : nullptr;
}

// Starts a loop unless one covers the slots already. A loop from before a split covers both halves.
void EventWatch::start(Source source, model::SlotRange slots) {
    const Partition* const running = loop_of(source, slots.from);
    slots = running != nullptr ? running->slots : slots;
    const auto [place, is_new] =
        partitions_.try_emplace({source, slots.until}, Partition{.slots = slots});
    place->second.asked_at = world_.mono_now();
    if (is_new) {
        loops_.spawn("listen", run(source, place->second));
    }
}

// Divides a loop whose partition has split. Both halves have all events from before the split, and
// cannot tell whose keys they concern. So this loop takes them all from the lower half, and the new
// loop for the upper half begins after them. Returns false while those events are still
// outstanding.
bool EventWatch::follow_splits(Source source, Partition& partition, bool has_heard_all) {
    while (const auto split_at = cluster_.topology().split_at(source.member, partition.slots)) {
        const bool has_begun = partition.heard != Hlc{};
        if (has_begun && std::min(partition.heard, partition.passed_on) < *split_at &&
            !has_heard_all) {
            return false;
        }
        const auto [from, until] = partition.slots;
        auto lower = partitions_.extract({source, until});
        lower.key().second = partition.slots.until = {(from.value + until.value) / 2};
        partitions_.insert(std::move(lower));
        const Hlc common = has_begun ? std::max(*split_at, Hlc{1}) : Hlc{};
        Partition& upper = partitions_[{source, until}] = {.slots = {partition.slots.until, until},
                                                           .heard = common,
                                                           .passed_on = common,
                                                           .asked_at = partition.asked_at,
                                                           .eager_until = partition.eager_until};
        loops_.spawn("listen", run(source, upper));
    }
    return true;
}

// A child may be created while its parent is listened to.
void EventWatch::start_children(KeyspaceId keyspace, model::SlotRange slots) {
    for (const KeyspaceId child : cluster_.topology().children(keyspace)) {
        for (const model::SlotRange its : cluster_.topology().partitions(child)) {
            if (its.from < slots.until && slots.from < its.until &&
                loop_of({keyspace, child}, its.from) == nullptr) {
                start({keyspace, child}, its);
            }
        }
    }
}

void EventWatch::listen(KeyspaceId keyspace) {
    for (const Source source : sources_of(keyspace)) {
        for (const model::SlotRange slots : cluster_.topology().partitions(source.member)) {
            start(source, slots);
        }
    }
}

void EventWatch::listen(KeyspaceId keyspace, SlotId slot) {
    for (const Source source : sources_of(keyspace)) {
        if (heard(source, slot) != Hlc{}) {
            partitions_.upper_bound({source, slot})->second.asked_at = world_.mono_now();
            continue;
        }
        for (const model::SlotRange slots : cluster_.topology().partitions(source.member)) {
            if (slots.from <= slot && slot < slots.until) {
                start(source, slots);
            }
        }
    }
}

Hlc EventWatch::heard(Source source, SlotId slot) const {
    const Partition* const running = loop_of(source, slot);
    return running != nullptr ? running->heard : Hlc{};
}

Hlc EventWatch::last_heard(KeyspaceId keyspace, SlotId slot) const {
    Hlc newest;
    for (const Source source : sources_of(keyspace)) {
        newest = std::max(newest, heard(source, slot));
    }
    return newest;
}

void EventWatch::catch_up(model::Context& context, SlotId slot) const {
    consistency::catch_up(context, last_heard(context.keyspace, slot));
}

Duration EventWatch::age(KeyspaceId keyspace) {
    Duration oldest{};
    for (const Source source : sources_of(keyspace)) {
        oldest = std::max(oldest, age(source));
    }
    return oldest;
}

Duration EventWatch::age(Source source) {
    const MonoTime now = world_.mono_now();
    Duration oldest{};
    SlotId covered;
    for (auto each = partitions_.lower_bound({source, {}});
         each != partitions_.end() && each->first.first == source; ++each) {
        Partition& partition = each->second;
        partition.eager_until = now + kLinger;
        if (partition.complete && partition.slots.from <= covered) {
            covered = partition.slots.until;
            oldest = std::max(oldest, now - partition.complete->time);
        }
    }
    return covered.value == model::kSlots ? oldest : consistency::kAnyAge;
}

// A transaction is acknowledged while its intents are still open, and their events come later. So a
// report counts as complete only when the transactions up to its stamp have finished.
void EventWatch::Partition::take(const model::Coverage& coverage, MonoTime sent_at) {
    const Heard now{sent_at - std::chrono::microseconds(coverage.age_us), coverage.newest};
    if (now.stamp <= coverage.finished || MUTANT(listener_ignores_intents)) {
        complete = now;
        unfinished.reset();
    } else if (!unfinished) {
        unfinished = now;
    } else if (unfinished->stamp <= coverage.finished) {
        complete = std::exchange(unfinished, now);
    }
}

Task<Result<void>> EventWatch::wait_until_begun(std::vector<KeyspaceId> keyspaces) {
    const auto is_beginning = [&keyspaces](const auto& each) {
        return each.second.heard == Hlc{} &&
               std::ranges::count(keyspaces, each.first.first.keyspace) > 0;
    };
    for (;; co_await begun_.wait()) {
        for (const KeyspaceId keyspace : keyspaces) {
            listen(keyspace);
        }
        if (std::ranges::none_of(partitions_, is_beginning)) {
            co_return Result<void>();
        }
    }
}

Task<Result<void>> EventWatch::begun(std::vector<KeyspaceId> keyspaces, time::Budget budget) {
    for (const KeyspaceId keyspace : keyspaces) {
        CO_TRY(cluster_.topology().check_is_here(keyspace));
    }
    const auto done = co_await world::with_deadline(world_.scheduler(), budget.deadline(),
                                                    wait_until_begun(std::move(keyspaces)));
    co_return done ? done : fail(Errc::kRetry, "timed out subscribing to a partition's events");
}

Task<void> EventWatch::run(Source source, Partition& partition) {
    const auto [keyspace, member] = source;
    const bool is_changes = topic_ == model::Topic::kChanges;
    std::uint64_t epoch = 0;
    bool was_at_home = false;
    MonoTime answered_at = world_.mono_now();
    while (listener_.wants(keyspace) || world_.mono_now() - partition.asked_at < kLinger) {
        if (member == keyspace) {
            start_children(keyspace, partition.slots);
        }
        const bool is_behind_split = !follow_splits(source, partition);
        const MonoTime sent_at = world_.mono_now();
        const Result<model::EventPage> page =
            co_await cluster_.scans().listen({.keyspace = member,
                                              .slot = partition.slots.from,
                                              .topic = topic_,
                                              .after = partition.heard,
                                              .is_eager = sent_at < partition.eager_until});
        if (!page && (cluster_.topology().partitions(member).empty() ||
                      !cluster_.topology().check_is_here(member))) {
            listener_.miss(keyspace, partition.slots);
            break;
        }
        if (!page) {
            const Duration patience = is_changes ? kChangesUnheardMax : kMessagesUnheardMax;
            if (world_.mono_now() - answered_at > patience &&
                !MUTANT(listener_is_not_told_of_gaps)) {
                answered_at = world_.mono_now();
                listener_.miss(keyspace, partition.slots);
            }
            co_await world_.sleep_for(kListenAgainAfter);
            continue;
        }
        answered_at = world_.mono_now();
        // A home on an old copy of its disk may lack events from before its split, which then never
        // come.
        const bool has_heard_all = is_behind_split && page->is_from_home && page->coverage;
        follow_splits(source, partition);
        const bool begins = std::exchange(partition.heard, page->until) == Hlc{};
        // Another branch may have shown the client writes that it has since taken back. So a change
        // of the home counts as a gap.
        const bool has_moved = epoch != page->epoch || (was_at_home && !page->is_from_home);
        if (is_changes && epoch < page->epoch && page->coverage) {
            // The last changes may be lost, and the new home may stamp below them.
            partition.heard = std::max(page->coverage->newest, Hlc{1});
            partition.unfinished.reset();
        }
        epoch = page->epoch;
        was_at_home = page->is_from_home;
        if (is_changes ? page->has_gap || has_moved : page->has_gap && !begins) {
            listener_.miss(keyspace, partition.slots);
        }
        co_await pass_on(source, partition, *page);
        if (follow_splits(source, partition, has_heard_all) && page->coverage) {
            partition.take(*page->coverage, sent_at);
        }
        if (begins) {
            begun_.wake_all();
        }
    }
    const std::size_t ended = partitions_.erase({source, partition.slots.until});
    CHECK(ended == 1, "each partition has one loop");
    begun_.wake_all();
    passed_on_.wake_all();
}

// Hands the events to the listener. A message waits for the previous one of its publisher. A
// failover may have lost that one, so after a timeout the wait is reported as a gap.
Task<void> EventWatch::pass_on(Source source, Partition& partition, const model::EventPage& page) {
    const MonoTime due = world_.mono_now() + kMessagesUnheardMax;
    bool has_gap = false;
    for (const model::Event& event : page.events) {
        // All events with a lower stamp than the awaited message have been passed on. Recording
        // that prevents a deadlock: of two partitions that wait for each other, one can always go
        // on.
        if (event.previous.at > partition.passed_on) {
            partition.passed_on = event.previous.at;
            follow_splits(source, partition);  // The previous message may be the upper half's.
            passed_on_.wake_all();
        }
        const bool must_wait = !has_gap && is_owed(source, event.previous);
        if (must_wait && !co_await world::with_deadline(world_.scheduler(), due,
                                                        wait_while_owed(source, event.previous))) {
            has_gap = true;
            listener_.miss(source.keyspace, partition.slots);
        }
        listener_.hear(source.keyspace, event);
    }
    listener_.end_page();
    partition.passed_on = std::max(partition.passed_on, page.until);
    passed_on_.wake_all();
}

// Whether a loop has yet to deliver that message. One that has not begun never will, since it
// starts with what happens after its first answer.
bool EventWatch::is_owed(Source source, model::MessagePlace message) const {
    const Partition* const loop = loop_of(source, message.slot);
    return loop != nullptr && loop->heard != Hlc{} && loop->passed_on < message.at;
}

Task<Result<void>> EventWatch::wait_while_owed(Source source, model::MessagePlace message) {
    while (is_owed(source, message)) {
        co_await passed_on_.wait();
    }
    co_return Result<void>();
}

}  // namespace distkv::service
