#include "service/copies.h"

#include "commands/copies/pieces.h"
#include "model/hidden.h"
#include "model/slot.h"
#include "service/feed.h"
#include "world/scope.h"

namespace distkv::service {

using commands::Fill;

namespace {

// Keys may be large, and their sizes are not known in advance, so few are read at once.
constexpr std::size_t kNamedAtOnce = 32;
constexpr std::size_t kNamedPageBytes = std::size_t{1} << 20;
constexpr std::uint8_t kTypeOfNote = 1;  // A string.
constexpr std::size_t kCopyPageChanges = 8192;
constexpr Duration kFillTimeout = std::chrono::seconds(10);
// A partition gets this much in one request, unless a single step is larger.
constexpr std::size_t kQueueBytesMax = std::size_t{128} << 10;
constexpr std::size_t kBesideWordBytes = 32;

// The steps that wait to be sent to one partition.
struct StepQueue {
    model::SlotRange slots;
    Bytes name;
    std::vector<Fill> parts = {};  // One for each request.
    std::size_t bytes = 0;         // Of the last part.
    bool is_joined = false;        // A step of the batch has keys both here and elsewhere.
};

// The steps that wait to run as one transaction. Each part has consecutive steps of one queue, and
// moves the cursor of that queue. So no step runs twice if a later batch groups them differently.
struct Joint {
    std::vector<std::pair<const StepQueue*, Fill>> parts;
    std::size_t bytes = 0;
};

Fill part_after(const Fill& part) {
    return {part.run, part.until, part.until};
}

auto& queue_of(auto& queues, ByteView key) {
    return *std::ranges::upper_bound(queues, model::slot_of(key), {},
                                     [](const auto& queue) { return queue.slots.until; });
}

Result<void> check_no_view(Cluster& cluster, KeyspaceId keyspace) {
    return cluster.topology().view_of(keyspace).empty()
               ? Result<void>()
               : fail(Errc::kInvalid,
                      "the keyspace is a view, which only its source fills; choose another");
}

// Marks the queues of a step that has keys in several, and returns whether it has.
bool join_queues(std::vector<StepQueue>& queues, std::span<const ByteView> keys) {
    StepQueue& first = queue_of(queues, keys.front());
    bool spans = false;
    for (const ByteView key : keys.subspan(1)) {
        if (StepQueue& other = queue_of(queues, key); &other != &first) {
            spans = first.is_joined = other.is_joined = true;
        }
    }
    return spans;
}

void add_to_queue(StepQueue& queue, Fill::Step step, std::size_t bytes) {
    if (queue.bytes > 0 && queue.bytes + bytes > kQueueBytesMax) {
        queue.parts.push_back(part_after(queue.parts.back()));
        queue.bytes = 0;
    }
    queue.bytes += bytes;
    queue.parts.back().until = step.position;
    queue.parts.back().steps.push_back(std::move(step));
}

// The queue must have no steps that wait. Its next part begins after this step.
void add_to_joint(Joint& joint, StepQueue& queue, Fill::Step step, std::size_t bytes) {
    if (joint.parts.empty() || joint.parts.back().first != &queue) {
        joint.parts.emplace_back(&queue, queue.parts.back());
    }
    Fill& part = joint.parts.back().second;
    joint.bytes += bytes;
    part.until = step.position;
    part.steps.push_back(std::move(step));
    queue.parts = {part_after(part)};
}

Task<Result<void>> run_fills(Cluster& cluster, model::Context context, std::vector<model::Op> ops) {
    CO_TRY(check_no_view(cluster, context.keyspace));
    const model::Reply reply =
        CO_TRY(co_await cluster.keys().run(std::move(context), std::move(ops), {}));
    for (const model::OpReply& each : reply.answers) {
        if (const auto* const error = std::get_if<Error>(&each.answer)) {
            co_return std::unexpected(*error);
        }
    }
    co_return Result<void>();
}

Task<Result<void>> send_part(Cluster& cluster, model::Context context, ByteView name,
                             const Fill& part) {
    std::vector<model::Op> ops;
    ops.push_back(CO_TRY(commands::fill_partition(name, part)));
    co_return co_await run_fills(cluster, std::move(context), std::move(ops));
}

Task<Result<void>> send_joint(World& world, Cluster& cluster, model::Context context, Joint joint) {
    std::vector<model::Op> ops;
    for (const auto& [queue, part] : joint.parts) {
        ops.push_back(CO_TRY(commands::fill_partition(queue->name, part)));
    }
    context.budget = time::Budget::starting(world.mono_now(), kFillTimeout);
    if (ops.empty()) {
        co_return Result<void>();
    }
    co_return co_await run_fills(cluster, context, std::move(ops));
}

// Sends all parts without waiting for answers, so that the leader works while its disks sync. A
// part that overtakes an earlier one finds a gap before it and does nothing; it is then sent again.
Task<Result<void>> send_queue(World& world, Cluster& cluster, model::Context context,
                              StepQueue& queue) {
    std::vector<Result<void>> sent(queue.parts.size());
    const auto send = [&](std::size_t i) -> Task<void> {
        context.budget = time::Budget::starting(world.mono_now(), kFillTimeout);
        sent[i] = co_await send_part(cluster, context, queue.name, queue.parts[i]);
    };
    world::Scope calls(world.scheduler());
    for (std::size_t i = 0; i < sent.size(); ++i) {
        calls.spawn("fill_part", send(i));
        co_await world.yield();
    }
    co_await calls.join();
    for (std::size_t i = 0; i < sent.size(); ++i) {
        if (i > 0 && !sent[i]) {
            co_await send(i);
        }
        CO_TRY(sent[i]);
    }
    queue.parts = {part_after(queue.parts.back())};
    queue.bytes = 0;
    co_return Result<void>();
}

// Sends all queues that have steps or an advanced position, concurrently.
Task<Result<void>> send_queues(World& world, Cluster& cluster, model::Context context,
                               std::vector<StepQueue>& queues) {
    Result<void> outcome;
    const auto send = [&](StepQueue& queue) -> Task<void> {
        const Result<void> sent = co_await send_queue(world, cluster, context, queue);
        outcome = outcome ? sent : outcome;
    };
    world::Scope calls(world.scheduler());
    for (StepQueue& queue : queues) {
        if (queue.parts.front().from < queue.parts.back().until) {
            calls.spawn("fill", send(queue));
        }
    }
    co_await calls.join();
    co_return outcome;
}

}  // namespace

Task<Result<CopyPage>> read_copy(World& world, Cluster& cluster, model::Context context, Bytes from,
                                 Duration patience) {
    CopyPage page{.now = cluster.now()};
    Feed feed(world, cluster, {.context = std::move(context), .is_copy = true});
    CO_TRY(co_await feed.open(from));
    auto items = CO_TRY(co_await feed.next(kCopyPageChanges, patience));
    for (Feed::Item& item : items) {
        page.changes.push_back(std::move(item.change));
    }
    const FeedCursor& cursor = feed.cursor();
    page.cursor = cursor.text();
    page.mark = cursor.mark();
    page.scanned_slots = cursor.scan ? cursor.scan->place.slot().value : model::kSlots;
    page.has_journal = cursor.has_journal;
    co_return page;
}

Task<Result<CopyPage>> read_named(Cluster& cluster, model::Context context, NamedKeys named) {
    CopyPage page;
    if (named.keys.empty()) {
        page.now = CO_TRY(co_await cluster.scans().count_keys(context)).at;
    }
    std::size_t bytes = 0;
    const auto is_full = [&] { return bytes >= kNamedPageBytes || !page.cursor.empty(); };
    for (std::size_t first = 0; first < named.keys.size() && !is_full(); first += kNamedAtOnce) {
        std::vector<model::Op> ops;
        for (std::size_t i = first; i < std::min(first + kNamedAtOnce, named.keys.size()); ++i) {
            ops.push_back(commands::read_piece(named.keys[i], i == 0 ? named.from : Bytes()));
        }
        const auto read = co_await cluster.keys().run_each(context, ops);
        for (std::size_t i = 0; i < read.size() && !is_full(); ++i) {
            const Bytes& key = named.keys[first + i];
            commands::Piece piece =
                CO_TRY(co_await piece_of_read(cluster, context, key, read[i], page.now));
            page.changes.push_back(
                std::move(piece.change).value_or(model::Change{.key = key, .is_whole = true}));
            bytes += page.changes.back().bytes();
            page.cursor = std::move(piece.next);
        }
    }
    page.now = std::max(page.now, cluster.now());
    co_return page;
}

Bytes key_of_note(ByteView name) {
    return model::hidden_key(model::Hidden::kCursor, "{" + Bytes(name) + "}note");
}

// Each note is a fill with a cursor of its own. Its position is the time, so the latest text stays.
Task<Result<void>> put_note(Cluster& cluster, model::Context context, Bytes name, Bytes text) {
    const std::uint64_t now = cluster.now().word;
    const model::Change note{
        .key = key_of_note(name), .type = kTypeOfNote, .is_whole = true, .value = std::move(text)};
    const Fill part{.run = 1, .until = now, .steps = {{now, commands::write_piece(note)}}};
    co_return co_await send_part(cluster, std::move(context), "{" + name + "}", part);
}

Result<std::vector<NamedPartition>> named_partitions(Cluster& cluster, KeyspaceId keyspace) {
    std::vector<NamedPartition> all;
    for (const model::SlotRange slots : cluster.topology().partitions(keyspace)) {
        all.push_back({slots});
    }
    if (all.empty()) {
        return fail(Errc::kNotFound, "the keyspace has been dropped");
    }
    for (std::size_t number = 0, named = 0; named < all.size(); ++number) {
        if (NamedPartition& one = queue_of(all, std::to_string(number)); one.name.empty()) {
            one.name = std::to_string(number);
            ++named;
        }
    }
    return all;
}

// A step with keys in several partitions needs a transaction, and must keep its place among the
// steps of each. So all steps of those partitions run in their order, many in one transaction. A
// node of release 1.0 accepts only one part in a request, so below feature level 2 such a step runs
// alone.
Task<Result<void>> fill(World& world, Cluster& cluster, model::Context context, Fill batch) {
    context.passes_closed = true;
    std::vector<StepQueue> queues;
    auto partitions = CO_TRY(named_partitions(cluster, context.keyspace));
    for (auto& [slots, name] : partitions) {
        queues.push_back({slots, std::move(name), {{batch.run, batch.from, batch.from}}});
    }
    std::vector<std::pair<StepQueue*, bool>>
        queues_of_steps;  // With whether the step spans several.
    for (const Fill::Step& step : batch.steps) {
        const std::vector<ByteView> keys = CO_TRY(commands::keys_of(step));
        queues_of_steps.emplace_back(&queue_of(queues, keys.front()), join_queues(queues, keys));
    }
    const bool joins = cluster.facts().feature_level >= model::kFeatureLevel2;
    Joint joint;
    for (std::size_t i = 0; i < batch.steps.size(); ++i) {
        const auto [queue, spans] = queues_of_steps[i];
        std::size_t bytes = 0;
        for (const Bytes& word : batch.steps[i].words) {
            bytes += kBesideWordBytes + word.size();
        }
        if (joins && queue->is_joined) {
            if (joint.bytes + bytes > kQueueBytesMax) {
                CO_TRY(co_await send_joint(world, cluster, context, std::exchange(joint, {})));
            }
            add_to_joint(joint, *queue, std::move(batch.steps[i]), bytes);
            continue;
        }
        if (spans) {
            CO_TRY(co_await send_queues(world, cluster, context, queues));
        }
        add_to_queue(*queue, std::move(batch.steps[i]), bytes);
        if (spans) {
            CO_TRY(co_await send_queues(world, cluster, context, queues));
        }
    }
    CO_TRY(co_await send_joint(world, cluster, context, std::move(joint)));
    for (StepQueue& queue : queues) {
        queue.parts.back().until = batch.until;
    }
    co_return co_await send_queues(world, cluster, context, queues);
}

Task<Result<commands::FillCursor>> fill_cursor(Cluster& cluster, model::Context context) {
    context.passes_closed = true;
    CO_TRY(check_no_view(cluster, context.keyspace));
    std::vector<model::Op> ops;
    const auto partitions = CO_TRY(named_partitions(cluster, context.keyspace));
    for (const NamedPartition& queue : partitions) {
        ops.push_back(commands::read_fill_cursor(queue.name));
    }
    commands::FillCursor all{.position = UINT64_MAX};
    const auto results = co_await cluster.keys().run_each(std::move(context), ops);
    for (const Result<model::Done>& done : results) {
        const auto one = CO_TRY(commands::fill_cursor_in(CO_TRY(done).reply));
        all = {std::max(all.run, one.run), std::min(all.position, one.position)};
    }
    co_return all;
}

}  // namespace distkv::service
