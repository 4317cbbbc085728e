// Operations on all keys of a keyspace.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "commands/copies/pieces.h"
#include "coordinator/clear.h"
#include "coordinator/coordinator.h"
#include "world/scope.h"
#include "world/signal.h"

namespace distkv::coordinator {

using model::ScanPage;
using model::ScanPlace;
using model::SlotId;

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
    return std::min<std::uint64_t>(kSharedPagesBytes / partitions, model::kScanBytesMax);
}

}  // namespace

Result<std::vector<model::SlotRange>> Coordinator::partitions_of(model::KeyspaceId keyspace) const {
    std::vector<model::SlotRange> partitions;
    for (const base::GroupId group : parts_.directory().branches_in(keyspace)) {
        partitions.push_back(parts_.directory().find(group)->slots);
    }
    if (partitions.empty()) {
        return std::unexpected(route(keyspace, {}).error());
    }
    std::ranges::sort(partitions, {}, &model::SlotRange::from);
    return partitions;
}

Task<Result<ScanPage>> Coordinator::scan_partition(model::Scan scan) {
    const SlotId slot = scan.from.slot();
    const time::Budget budget = scan.context.budget;
    co_return answer_to<model::Scan>(co_await ask(slot, std::move(scan), budget));
}

// Asks at all places at once, and joins the pages in order, while each reaches the end of its
// partition. It waits only for those that it needs.
Task<Result<ScanPage>> Coordinator::scan_side_by_side(model::Scan first,
                                                      std::vector<ScanPlace> starts) {
    const std::uint64_t keys_min = first.keys_min;
    std::vector<std::optional<Result<ScanPage>>> pages(starts.size());
    world::Signal answered(parts_.world.scheduler());
    const auto ask = [&](std::size_t i) -> Task<void> {
        model::Scan scan = first;
        scan.from = starts[i];
        if (i > 0) {
            scan.is_in_advance = scan.is_by_position && !scan.hidden;
            scan.keys_min = std::min(
                keys_min, scan.is_in_advance ? (2 * keys_min / i) + kKeysBeyondGuess
                                             : (2 * keys_min / starts.size()) + kKeysBeyondShare);
            scan.bytes_max = bytes_for_each(starts.size());
        }
        pages[i] = co_await scan_partition(std::move(scan));
        answered.wake_all();
    };
    world::Scope asking(parts_.world.scheduler());
    for (std::size_t i = 0; i < starts.size(); ++i) {
        asking.spawn("scan", ask(i));
    }
    ScanPage all;
    for (std::size_t i = 0; i < starts.size() && !all.next; ++i) {
        if (all.keys.size() >= keys_min) {
            all.next = starts[i];
            break;
        }
        while (!pages[i]) {
            co_await answered.wait();
        }
        ScanPage page = CO_TRY(*std::move(pages[i]));
        if (page.next == starts[i]) {  // The guess was wrong: the keys are spread unevenly.
            model::Scan rest = first;
            rest.from = starts[i];
            rest.keys_min -= all.keys.size();
            rest.bytes_max = bytes_for_each(starts.size());
            page = CO_TRY(co_await scan_partition(std::move(rest)));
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
        co_return base::fail(Errc::kInvalid, "invalid cursor");
    }
    std::vector<ScanPlace> later;
    for (const model::SlotRange slots : CO_TRY(partitions_of(scan.context.keyspace))) {
        if (ScanPlace::at(slots.from) >= from) {
            later.push_back(ScanPlace::at(slots.from));
        }
    }
    if (!later.empty() && later.front() == from) {
        co_return co_await scan_side_by_side(std::move(scan), std::move(later));
    }
    ScanPage page = CO_TRY(co_await scan_partition(std::move(scan)));
    if (!page.next && !later.empty()) {
        page.next = later.front();
    }
    co_return page;
}

Task<Result<ScanPage>> Coordinator::scan_around(model::Context context, SlotId from,
                                                std::uint64_t keys_min) {
    std::vector<ScanPlace> starts;
    for (const model::SlotRange slots : CO_TRY(partitions_of(context.keyspace))) {
        starts.push_back(ScanPlace::at(slots.from));
    }
    std::ranges::rotate(starts, std::ranges::upper_bound(starts, ScanPlace::at(from)));
    starts.insert(starts.begin(), ScanPlace::at(from));
    model::Scan scan{.context = std::move(context), .keys_min = keys_min};
    ScanPage page = CO_TRY(co_await scan_side_by_side(std::move(scan), std::move(starts)));
    page.next.reset();
    co_return page;
}

Task<Result<time::Hlc>> Coordinator::walk_keys(model::Context context, TakeKey take) {
    model::Scan first{.context = context, .keys_min = model::kScanKeysMax};
    first.bytes_max = bytes_for_each(CO_TRY(partitions_of(context.keyspace)).size());
    time::Hlc at;
    const auto walk = [&](model::SlotRange slots) -> Task<Result<void>> {
        model::Scan scan = first;
        for (std::optional<ScanPlace> next = ScanPlace::at(slots.from); next;) {
            scan.from = *next;
            ScanPage page = CO_TRY(co_await scan_partition(scan));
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
    model::KeyspaceId keyspace, const std::function<Task<Result<void>>(model::SlotRange)>& act) {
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

Task<Result<std::uint64_t>> Coordinator::count_keys_of(base::GroupId group, time::Budget budget) {
    const directory::Branch* const branch = parts_.directory().find(group);
    if (branch == nullptr) {
        co_return base::fail(Errc::kNotFound, "there is no partition " + to_string(group));
    }
    const model::Scan scan{.context = {.keyspace = branch->keyspace},
                           .policy_version = parts_.directory().policy_version_of(*branch),
                           .from = ScanPlace::at(branch->slots.from),
                           .keys_min = 0};
    Result<Answered> page = co_await ask(OnceAt{likely_leader(group), group}, scan, budget);
    co_return CO_TRY(answer_to<model::Scan>(std::move(page))).keys_there;
}

Task<Result<model::KeyCount>> Coordinator::count_keys(model::Context context) {
    model::KeyCount count;
    context.passes_closed = true;  // Operators watch a restore.
    const auto add = [&](model::SlotRange slots) -> Task<Result<void>> {
        model::Scan scan{.context = context, .from = ScanPlace::at(slots.from)};
        const ScanPage page = CO_TRY(co_await scan_partition(std::move(scan)));
        count.keys += page.keys_there;
        count.usage.expiring += page.usage.expiring;
        count.usage.bytes += page.usage.bytes;
        count.usage.evicted += page.usage.evicted;
        count.at = std::max(count.at, page.at);
        co_return Result<void>();
    };
    CO_TRY(co_await in_each_partition(context.keyspace, add));
    co_return count;
}

// Deletes keys one by one. So an active partition loses only what this region has seen. A primary
// one loses its hidden keys too, except its escrow counters.
Task<Result<void>> Coordinator::remove_all(model::Context context, SlotId from, time::Hlc& last) {
    constexpr std::uint64_t kRemovedAtOnce = 100;
    const bool is_primary = CO_TRY(route(context.keyspace, from)).rules().has_home;
    consistency::make_strong(context);
    for (std::optional next = ScanPlace::at(from); next;) {
        model::Scan scan{.context = context,
                         .from = *next,
                         .keys_min = kRemovedAtOnce,
                         .is_for_copy = is_primary};
        ScanPage page = CO_TRY(co_await scan_partition(std::move(scan)));
        model::Request request{.context = context};
        for (model::ScannedKey& each : page.keys) {
            if (!is_primary) {
                request.ops.push_back({std::move(each.key), model::Remove{}});
            } else if (model::hidden_kind(each.key) != model::Hidden::kCounter) {
                request.ops.push_back(commands::remove_whole(each.key));
            }
        }
        if (!request.ops.empty()) {
            const time::Hlc at = CO_TRY(co_await execute(std::move(request))).at;
            last = std::max(last, at);
        }
        next = page.next;
    }
    co_return Result<void>();
}

Task<Result<time::Hlc>> Coordinator::clear(model::Context context) {
    time::Hlc last;
    // A cursor that stayed would tell a later restore that its keys are there already. It goes
    // first, so no region sees an empty partition that still has it.
    const auto clear_by_keys = [&](model::SlotRange slots) -> Task<Result<void>> {
        model::Request request{.context = context, .ops = {commands::remove_fill_cursor(slots)}};
        consistency::make_strong(request.context);
        static_cast<void>(CO_TRY(co_await execute(std::move(request))));
        co_return co_await remove_all(context, slots.from, last);
    };
    const auto clear_one = [&](model::SlotRange slots) -> Task<Result<void>> {
        if (CO_TRY(route(context.keyspace, slots.from)).rules().merges) {
            if (context.passes_closed) {
                co_return consistency::needs_primary("a fill that begins again");
            }
            co_return co_await clear_by_keys(slots);
        }
        model::Request request{.context = context, .watched = {}, .ops = {}, .clears = slots.from};
        const Result<model::Reply> reply = co_await execute(std::move(request));
        if (!reply && reply.error().detail == kMayHaveCounters) {
            co_return co_await clear_by_keys(slots);
        }
        last = std::max(last, CO_TRY(reply).at);
        co_return Result<void>();
    };
    const Result<void> all = co_await in_each_partition(context.keyspace, clear_one);
    if (!all && last != time::Hlc{}) {
        co_return base::fail(Errc::kUnknown, "some keys were deleted; " + all.error().detail);
    }
    CO_TRY(all);
    co_return last;
}

}  // namespace distkv::coordinator
