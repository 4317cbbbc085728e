// Operations on all keys of a keyspace.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "coordinator/coordinator.h"
#include "world/scope.h"

namespace distkv::coordinator {

using base::Errc;
using base::Result;
using model::ScanPage;
using model::ScanPlace;
using model::SlotId;
using world::Task;

Task<Result<ScanPage>> Coordinator::scan(model::KeyspaceId keyspace, ScanPlace from,
                                         std::uint64_t keys_min, time::Budget budget) {
    if (from.slot().value >= model::kSlots) {
        co_return base::fail(Errc::kInvalid, "no walk through keys comes to that place");
    }
    const Route where = CO_TRY(route(keyspace, from.slot()));
    const SlotId until = parts_.directory().find(where.group)->slots.until;
    CHECK(from.slot() < until);  // So a scan always advances.
    auto page = std::get<ScanPage>(CO_TRY(co_await keep_trying(
        from.slot(),
        model::Scan{.keyspace = keyspace, .policy_version = 0, .from = from, .keys_min = keys_min},
        budget)));
    if (!page.next && until.value < model::kSlots) {
        page.next = ScanPlace::at(until);
    }
    co_return page;
}

// Runs `act` on all partitions at once, waits for all, and returns the first error; kUnknown wins.
Task<Result<void>> Coordinator::in_each_partition(
    model::KeyspaceId keyspace, const std::function<Task<Result<void>>(model::SlotRange)>& act) {
    std::vector<model::SlotRange> partitions;
    for (const base::GroupId group : parts_.directory().branches_in(keyspace)) {
        partitions.push_back(parts_.directory().find(group)->slots);
    }
    if (partitions.empty()) {
        co_return base::fail(Errc::kNotFound, "there is no keyspace " + to_string(keyspace));
    }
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
    const model::Scan scan{
        .keyspace = branch->keyspace,
        .policy_version = parts_.directory().find(branch->keyspace)->policy_version,
        .from = ScanPlace::at(branch->slots.from),
        .keys_min = 0};
    co_return std::get<ScanPage>(
        CO_TRY(co_await attempt(likely_leader(group), group, scan, budget)))
        .keys_there;
}

Task<Result<model::KeyCount>> Coordinator::count_keys(model::KeyspaceId keyspace,
                                                      time::Budget budget) {
    model::KeyCount count;
    const auto add = [&](model::SlotRange slots) -> Task<Result<void>> {
        const ScanPage page = CO_TRY(co_await scan(keyspace, ScanPlace::at(slots.from), 0, budget));
        count.keys += page.keys_there;
        count.usage.expiring += page.usage.expiring;
        count.usage.bytes += page.usage.bytes;
        count.usage.evicted += page.usage.evicted;
        count.at = std::max(count.at, page.at);
        co_return Result<void>();
    };
    CO_TRY(co_await in_each_partition(keyspace, add));
    co_return count;
}

Task<Result<time::Hlc>> Coordinator::clear(model::Context context) {
    time::Hlc last;
    bool any = false;
    const auto clear_one = [&](model::SlotRange slots) -> Task<Result<void>> {
        model::Request request{.context = context, .watched = {}, .ops = {}, .clears = slots.from};
        const auto reply = CO_TRY(co_await execute(std::move(request)));
        last = std::max(last, reply.at);
        any = true;
        co_return Result<void>();
    };
    const Result<void> all = co_await in_each_partition(context.keyspace, clear_one);
    if (!all && any) {
        co_return base::fail(Errc::kUnknown, "some keys have gone; " + all.error().detail);
    }
    CO_TRY(all);
    co_return last;
}

}  // namespace distkv::coordinator
