// Executes clients' operations on keys.
#include <algorithm>
#include <utility>

#include "coordinator/coordinator.h"
#include "coordinator/number.h"
#include "directory/region_names.h"
#include "model/slot.h"
#include "time/duration_text.h"
#include "world/deadline.h"

namespace distkv::coordinator {

using base::Errc;
using base::GroupId;
using base::Result;
using model::Op;
using model::Reply;
using model::Request;
using world::Task;

namespace {

// No round trip between regions takes light longer than this.
constexpr time::Duration kAroundTheWorld = std::chrono::milliseconds(201);

// Refuses at once a deadline that not even light could meet.
Result<void> check_deadline(const Coordinator::Parts& parts, GroupId group, const Request& request,
                            time::Duration left) {
    const directory::State& directory = parts.directory();
    const directory::Member* const here = directory.find(parts.world.node());
    const directory::Partition* const home = directory.find(group);
    const auto& regions = directory.cluster().regions;
    const bool needs_home = request.writes() || request.context.level == model::Level::kStrong;
    if (!needs_home || here == nullptr || home == nullptr || here->region == home->region ||
        !regions.contains(home->region)) {
        return {};
    }
    const directory::Region& there = regions.at(home->region);
    const auto way = directory::light_floor(regions.at(here->region), there);
    const auto needed = std::chrono::duration_cast<time::Duration>(
        2 * way.value_or(time::Duration()) * parts.distance_share);
    if (needed == time::Duration::zero() || needed <= left) {
        return {};
    }
    return base::fail(Errc::kInvalid,
                      "the deadline cannot be met: " + time::to_text(left) +
                          " are left, and light needs " + time::to_text(needed) + " to " +
                          there.name + " and back; more time would be right" +
                          (request.writes() ? "" : ", or a level that a region nearby can answer"));
}

}  // namespace

Task<Result<Reply>> Coordinator::execute(model::Context context, std::vector<Op> ops,
                                         std::vector<model::Watched> watched) {
    Request request{.context = std::move(context),
                    .watched = std::move(watched),
                    .ops = std::move(ops),
                    .clears = {}};
    const model::SlotId slot =
        CO_TRY(common_slot(request.context.keyspace, request.ops, request.watched));
    co_return co_await execute_there(slot, std::move(request));
}

Task<Result<Reply>> Coordinator::execute_once(Request request) {
    CO_TRY(model::check(request));
    const model::SlotId slot =
        CO_TRY(common_slot(request.context.keyspace, request.ops, request.watched));
    const time::Budget budget = request.context.budget;
    co_return std::get<Reply>(CO_TRY(co_await keep_trying(slot, std::move(request), budget)));
}

Result<void> Coordinator::check_has_level_2() const {
    return has_level_2()
               ? Result<void>()
               : base::fail(Errc::kInvalid,
                            "the past can be read once all nodes run a program of feature level 2; "
                            "distkv cluster status says which do not");
}

Task<Result<model::PastPage>> Coordinator::versions(const model::Context& context, base::Bytes key,
                                                    time::Hlc until, std::uint64_t versions_max) {
    CO_TRY(check_has_level_2());
    const model::SlotId slot = model::slot_of(key);
    model::PastQuery query{.keyspace = context.keyspace,
                           .policy_version = 0,
                           .key = std::move(key),
                           .until = until,
                           .versions_max = versions_max};
    co_return std::get<model::PastPage>(
        CO_TRY(co_await keep_trying(slot, std::move(query), context.budget)));
}

Task<Result<Reply>> Coordinator::execute_there(model::SlotId slot, Request request) {
    ++counts_.requests;
    CO_TRY(model::check(request));
    const time::Duration left = request.context.budget.left(parts_.world.mono_now());
    if (left < kAroundTheWorld) {
        const GroupId home = CO_TRY(route(request.context.keyspace, slot)).group;
        CO_TRY(check_deadline(parts_, home, request, left));
    }
    if (request.context.as_of) {
        CO_TRY(check_has_level_2());
    }
    if (!has_level_2() && request.has_call()) {
        co_return base::fail(Errc::kRetry,
                             "this command works once all nodes run a program of feature level 2; "
                             "distkv cluster status says which do not");
    }
    if (request.writes()) {
        co_return co_await execute_named(slot, std::move(request));
    }
    const time::Budget budget = request.context.budget;
    co_return std::get<Reply>(CO_TRY(co_await keep_trying(slot, std::move(request), budget)));
}

model::ProposalId Coordinator::id_of(time::Hlc stamp) const {
    return {.coordinator = parts_.world.node().value,
            .incarnation = parts_.clock.incarnation(),
            .sequence = stamp.word};
}

// Gives the request an id, so that it takes effect once, however often it is tried. The session
// level makes the leader stamp it above all that the client has seen.
Task<Result<Reply>> Coordinator::execute_named(model::SlotId slot, Request request) {
    const time::Budget budget = request.context.budget;
    request.context.level = model::Level::kSession;
    const auto stamp = co_await world::with_deadline(parts_.world.scheduler(), budget.deadline(),
                                                     parts_.clock.stamp());
    if (!stamp) {
        co_return base::fail(Errc::kRetry, "the clock of this node stands still");
    }
    const Number number(outstanding_, stamp->word);
    request.id = id_of(*stamp);
    request.needs_from = number.lowest();
    co_return std::get<Reply>(CO_TRY(co_await keep_trying(slot, std::move(request), budget)));
}

std::optional<Result<Reply>> Coordinator::execute_now(const model::Context& context,
                                                      std::span<const Op> ops) {
    const Result<model::SlotId> slot = common_slot(context.keyspace, ops, {});
    if (!slot) {
        return std::unexpected(slot.error());
    }
    if (std::ranges::any_of(ops, [](const Op& op) { return model::writes(op.action); })) {
        return std::nullopt;
    }
    const bool nearby = context.level != model::Level::kStrong && !context.as_of;
    const Result<Route> where =
        nearby ? route_nearby(context, *slot) : route(context.keyspace, *slot);
    if (!where) {
        return std::unexpected(where.error());
    }
    asked_now_.context = context;
    asked_now_.policy_version = where->policy_version;
    asked_now_.ops.assign(ops.begin(), ops.end());
    auto reply = parts_.partitions.read_now(where->group, asked_now_);
    if (reply && !*reply) {
        return std::nullopt;  // The slow path may still succeed.
    }
    if (reply) {
        certify(context, parts_.world.node(), **reply);
    }
    counts_.requests += reply ? 1 : 0;
    counts_.local += reply ? 1 : 0;
    return reply;
}

std::optional<model::ValueView> Coordinator::get_now(const model::Context& context,
                                                     model::SlotId slot, base::ByteView key) {
    const Result<Route> where = context.level == model::Level::kStrong
                                    ? route(context.keyspace, slot)
                                    : route_nearby(context, slot);
    if (!where) {
        return std::nullopt;
    }
    const auto value =
        parts_.partitions.get_now(where->group, where->policy_version, context, slot, key);
    counts_.requests += value ? 1 : 0;
    counts_.local += value ? 1 : 0;
    return value;
}

}  // namespace distkv::coordinator
