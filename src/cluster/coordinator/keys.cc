// Operations on all keys of a keyspace.

#include "commands/copies/pieces.h"
#include "coordinator/coordinator.h"
#include "coordinator/outstanding.h"
#include "coordinator/trip.h"
#include "world/deadline.h"
#include "world/scope.h"
#include "world/signal.h"

namespace distkv::coordinator {

using model::ScanPage;
using model::ScanPlace;

namespace {

// The pages of partitions that are asked side by side share this many bytes.
constexpr std::uint64_t kSharedPagesBytes = 4 * model::kScanBytesMax;
// A partition after the first is asked for twice its share of the page, and this many keys more.
// So a keyspace that fits into the page nearly always comes whole, and a large one wastes little.
constexpr std::uint64_t kKeysBeyondShare = 16;
// In a client's scan, partition i has about i times its own keys before it. It reads them in
// advance only if they are at most twice what would fill the page that way, and this many more.
constexpr std::uint64_t kKeysBeyondGuess = 2;

std::uint64_t bytes_for_each(std::size_t partitions) {
    CHECK(partitions > 0);
    return std::min<std::uint64_t>(kSharedPagesBytes / partitions, model::kScanBytesMax);
}

void add_to(model::Usage& sum, const model::Usage& more) {
    sum.expiring += more.expiring;
    sum.bytes += more.bytes;
    sum.evicted += more.evicted;
}

}  // namespace

Result<std::vector<model::SlotRange>> Coordinator::partitions_of(KeyspaceId keyspace) const {
    std::vector<model::SlotRange> partitions;
    for (const GroupId group : parts_.directory().branches_in(keyspace)) {
        partitions.push_back(parts_.directory().find(group)->slots);
    }
    if (partitions.empty()) {
        return std::unexpected(router_.route(keyspace, {}).error());
    }
    std::ranges::sort(partitions, {}, &model::SlotRange::from);
    return partitions;
}

Result<model::SlotRange> Coordinator::slots_at(KeyspaceId keyspace, SlotId slot) const {
    return parts_.directory().find(TRY(router_.route(keyspace, slot)).group)->slots;
}

// Returns a page of the slots below `until`, which were one partition when the caller listed them.
// It has no `next` only if it reaches there, and a mere count covers all of them.
Task<Result<ScanPage>> Coordinator::scan_until(model::Scan scan, SlotId until) {
    const KeyspaceId keyspace = scan.context.keyspace;
    for (ScanPage all;;) {
        const SlotId slot = scan.from.slot();
        const model::SlotRange slots = CO_TRY(slots_at(keyspace, slot));
        if (scan.keys_min == 0 && (slots.from < slot || slots.until > until)) {
            co_return fail(Errc::kRetry, "this node is reading the cluster's metadata again");
        }
        ScanPage page =
            CO_TRY(answer_to<model::Scan>(co_await ask(slot, scan, scan.context.budget)));
        if (CO_TRY(slots_at(keyspace, slot)) != slots) {
            continue;
        }
        page.keys_there += all.keys_there;
        add_to(page.usage, all.usage);
        page.at = std::max(page.at, all.at);
        if (page.next || slots.until >= until || MUTANT(coordinator_skips_the_upper_half)) {
            co_return page;
        }
        scan.from = ScanPlace::at(slots.until);
        if (!page.keys.empty()) {
            page.next = scan.from;
            co_return page;
        }
        all = std::move(page);
    }
}

// Asks at all places at once, and joins the pages in order, while each reaches the end of its
// partition. It waits only for those that it needs.
Task<Result<ScanPage>> Coordinator::scan_side_by_side(model::Scan first,
                                                      std::vector<Stretch> parts) {
    const std::uint64_t keys_min = first.keys_min;
    std::vector<std::optional<Result<ScanPage>>> pages(parts.size());
    world::Signal answered(parts_.world.scheduler());
    const auto ask = [&](std::size_t i) -> Task<void> {
        model::Scan scan = first;
        scan.from = parts[i].from;
        if (i > 0) {
            scan.is_in_advance = scan.is_by_position && !scan.hidden;
            scan.keys_min = std::min(
                keys_min, scan.is_in_advance ? (2 * keys_min / i) + kKeysBeyondGuess
                                             : (2 * keys_min / parts.size()) + kKeysBeyondShare);
            scan.bytes_max = bytes_for_each(parts.size());
        }
        pages[i] = co_await scan_until(std::move(scan), parts[i].until);
        answered.wake_all();
    };
    world::Scope asking(parts_.world.scheduler());
    for (std::size_t i = 0; i < parts.size(); ++i) {
        asking.spawn("scan", ask(i));
    }
    ScanPage all;
    for (std::size_t i = 0; i < parts.size() && !all.next; ++i) {
        if (all.keys.size() >= keys_min) {
            all.next = parts[i].from;
            break;
        }
        while (!pages[i]) {
            co_await answered.wait();
        }
        ScanPage page = CO_TRY(*std::move(pages[i]));
        if (page.next == parts[i].from) {  // The guess was wrong: the keys are spread unevenly.
            model::Scan rest = first;
            rest.from = parts[i].from;
            rest.keys_min -= all.keys.size();
            rest.bytes_max = bytes_for_each(parts.size());
            page = CO_TRY(co_await scan_until(std::move(rest), parts[i].until));
        }
        std::ranges::move(page.keys, std::back_inserter(all.keys));
        all.at = std::max(all.at, page.at);
        all.next = page.next;
    }
    co_return all;
}

Task<Result<ScanPage>> Coordinator::scan(model::Context context, ScanPlace from,
                                         std::uint64_t keys_min,
                                         std::optional<model::Hidden> hidden, bool is_for_copy) {
    return scan({.context = std::move(context),
                 .from = from,
                 .keys_min = keys_min,
                 .hidden = hidden,
                 .is_for_copy = is_for_copy});
}

// A cursor within a partition shows that keys are many. Then that partition is asked alone.
Task<Result<ScanPage>> Coordinator::scan(model::Scan scan) {
    CHECK(scan.keys_min > 0);  // So a scan always advances.
    const ScanPlace from = scan.from;
    if (from.slot().value >= model::kSlots) {
        co_return fail(Errc::kInvalid, "invalid cursor");
    }
    std::vector<Stretch> later;
    const auto partitions = CO_TRY(partitions_of(scan.context.keyspace));
    for (const model::SlotRange slots : partitions) {
        if (ScanPlace::at(slots.from) >= from) {
            later.push_back({ScanPlace::at(slots.from), slots.until});
        }
    }
    if (!later.empty() && later.front().from == from) {
        co_return co_await scan_side_by_side(std::move(scan), std::move(later));
    }
    const SlotId until = later.empty() ? SlotId{model::kSlots} : later.front().from.slot();
    ScanPage page = CO_TRY(co_await scan_until(std::move(scan), until));
    if (!page.next && !later.empty()) {
        page.next = later.front().from;
    }
    co_return page;
}

Task<Result<ScanPage>> Coordinator::scan_around(model::Context context, SlotId from,
                                                std::uint64_t keys_min) {
    std::vector<Stretch> parts;
    const auto partitions = CO_TRY(partitions_of(context.keyspace));
    for (const model::SlotRange slots : partitions) {
        parts.push_back({ScanPlace::at(slots.from), slots.until});
    }
    std::ranges::rotate(parts,
                        std::ranges::upper_bound(parts, ScanPlace::at(from), {}, &Stretch::from));
    parts.insert(parts.begin(), {ScanPlace::at(from), parts.back().until});
    model::Scan scan{.context = std::move(context), .keys_min = keys_min};
    ScanPage page = CO_TRY(co_await scan_side_by_side(std::move(scan), std::move(parts)));
    page.next.reset();
    co_return page;
}

Task<Result<Hlc>> Coordinator::walk_keys(model::Context context, TakeKey take) {
    model::Scan first{.context = context, .keys_min = model::kScanKeysMax};
    first.bytes_max = bytes_for_each(CO_TRY(partitions_of(context.keyspace)).size());
    Hlc at;
    const auto walk = [&](model::SlotRange slots) -> Task<Result<void>> {
        model::Scan scan = first;
        for (std::optional<ScanPlace> next = ScanPlace::at(slots.from); next;) {
            scan.from = *next;
            ScanPage page = CO_TRY(co_await scan_until(scan, slots.until));
            for (model::ScannedKey& each : page.keys) {
                CO_TRY(take(std::move(each.key)));
            }
            at = std::max(at, page.at);
            next = page.next;
        }
        co_return Result<void>();
    };
    CO_TRY(co_await in_each_partition(context.keyspace, walk));
    co_return at;
}

// Runs `act` on all partitions at once, waits for all, and returns the first error; kUnknown wins.
Task<Result<void>> Coordinator::in_each_partition(
    KeyspaceId keyspace, const std::function<Task<Result<void>>(model::SlotRange)>& act) {
    const std::vector<model::SlotRange> partitions = CO_TRY(partitions_of(keyspace));
    Result<void> outcome;
    const auto one = [&](model::SlotRange slots) -> Task<void> {
        Result<void> done = co_await act(slots);
        if (!done && (outcome || done.error().code == Errc::kUnknown)) {
            outcome = std::move(done);
        }
    };
    world::Scope all(parts_.world.scheduler());
    for (const model::SlotRange slots : partitions) {
        all.spawn("partition", one(slots));
    }
    co_await all.join();
    co_return outcome;
}

Task<Result<std::uint64_t>> Coordinator::count_keys_of(GroupId group, time::Budget budget) {
    const directory::Branch* const branch = parts_.directory().find(group);
    if (branch == nullptr) {
        co_return fail(Errc::kNotFound, "there is no partition " + to_string(group));
    }
    const model::Scan scan{.context = {.keyspace = branch->keyspace},
                           .policy_version = parts_.directory().policy_version_of(*branch),
                           .from = ScanPlace::at(branch->slots.from),
                           .keys_min = 0};
    Result<Answered> page = co_await ask(OnceAt{router_.likely_leader(group), group}, scan, budget);
    co_return CO_TRY(answer_to<model::Scan>(std::move(page))).keys_there;
}

Task<Result<model::KeyCount>> Coordinator::count_keys(model::Context context) {
    model::KeyCount count;
    context.passes_closed = true;  // Operators watch a restore.
    const auto add = [&](model::SlotRange slots) -> Task<Result<void>> {
        model::Scan scan{.context = context, .from = ScanPlace::at(slots.from)};
        const ScanPage page = CO_TRY(co_await scan_until(std::move(scan), slots.until));
        count.keys += page.keys_there;
        add_to(count.usage, page.usage);
        count.at = std::max(count.at, page.at);
        co_return Result<void>();
    };
    CO_TRY(co_await in_each_partition(context.keyspace, add));
    co_return count;
}

// Deletes keys one by one. So an active partition loses only what this region has seen. A primary
// one loses its hidden keys too, except its escrow counters; an active one only idempotency keys.
Task<Result<void>> Coordinator::remove_all(model::Context context, model::SlotRange slots,
                                           Hlc& last) {
    constexpr std::uint64_t kRemovedAtOnce = 100;
    const bool is_primary = CO_TRY(router_.route(context.keyspace, slots.from)).rules().has_home;
    consistency::make_strong(context);
    for (std::optional next = ScanPlace::at(slots.from); next;) {
        model::Scan scan{
            .context = context, .from = *next, .keys_min = kRemovedAtOnce, .is_for_copy = true};
        ScanPage page = CO_TRY(co_await scan_until(std::move(scan), slots.until));
        model::Request request{.context = context};
        for (model::ScannedKey& each : page.keys) {
            const auto hidden = model::hidden_kind(each.key);
            if (!is_primary && !hidden) {
                request.ops.push_back({std::move(each.key), model::Remove{}});
            } else if (is_primary ? hidden != model::Hidden::kCounter
                                  : hidden == model::Hidden::kIdempotency) {
                request.ops.push_back(commands::remove_whole(each.key));
            }
        }
        if (!request.ops.empty()) {
            const Hlc at = CO_TRY(co_await execute(std::move(request))).at;
            last = std::max(last, at);
        }
        next = page.next;
    }
    co_return Result<void>();
}

// Clears the slots in `left`, which shrinks as it goes. If the partition splits meanwhile, the
// request is also sent to the upper half, under the same id. If it had run before the split, both
// halves remember that id, so it does not run again and remove later writes.
Task<Result<void>> Coordinator::clear_partition(model::Context context, model::SlotRange& left,
                                                Hlc& last) {
    const Result<Hlc> stamp = co_await world::with_deadline(
        parts_.world.scheduler(), context.budget.deadline(), parts_.clock.stamp());
    if (!stamp) {
        co_return fail(Errc::kRetry,
                       "this node's clock cannot issue timestamps; its disk may be stuck");
    }
    Outstanding outstanding(outstanding_, stamp->word);
    while (left.from < left.until) {
        model::Request request{.context = context, .id = id_of(*stamp), .clears = left.from};
        outstanding.add(request);
        const Hlc at = CO_TRY(co_await execute(std::move(request))).at;
        last = std::max(last, at);
        left.from = CO_TRY(slots_at(context.keyspace, left.from)).until;
    }
    co_return Result<void>();
}

Task<Result<Hlc>> Coordinator::clear(model::Context context) {
    Hlc last;
    // A restore or an import leaves a cursor that says how far it has come. If that stayed, a later
    // restore would take the deleted keys for present. It is removed first, so that no region sees
    // an empty partition that still has it.
    const auto clear_by_keys = [&](model::SlotRange slots) -> Task<Result<void>> {
        model::Request request{.context = context, .ops = {commands::remove_fill_cursor(slots)}};
        consistency::make_strong(request.context);
        static_cast<void>(CO_TRY(co_await execute(std::move(request))));
        co_return co_await remove_all(context, slots, last);
    };
    const auto clear_one = [&](model::SlotRange slots) -> Task<Result<void>> {
        if (CO_TRY(router_.route(context.keyspace, slots.from)).rules().merges) {
            if (context.passes_closed) {
                co_return consistency::needs_primary("a fill that begins again");
            }
            co_return co_await clear_by_keys(slots);
        }
        const Result<void> cleared = co_await clear_partition(context, slots, last);
        if (!cleared && cleared.error().detail == kMayHaveCounters) {
            co_return co_await clear_by_keys(slots);
        }
        co_return cleared;
    };
    const Result<void> all = co_await in_each_partition(context.keyspace, clear_one);
    if (!all && last != Hlc{}) {
        co_return fail(Errc::kUnknown, "some keys were deleted; " + all.error().detail);
    }
    CO_TRY(all);
    co_return last;
}

}  // namespace distkv::coordinator
