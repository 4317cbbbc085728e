// Executes clients' operations on keys.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/format.h"
#include "commands/scripts.h"
#include "commands/table.h"
#include "coordinator/coordinator.h"
#include "coordinator/outstanding.h"
#include "directory/places/freed_prefixes.h"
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
    const directory::Branch* const home = directory.find(group);
    const auto& regions = directory.cluster().regions;
    const bool needs_home = request.writes() || consistency::need_of(request.context).needs_home();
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
    return base::fail(
        Errc::kInvalid,
        fmt::format("the deadline cannot be met: {} is left, and light needs {} for a round trip "
                    "to {}; allow more time{}",
                    time::to_text(left), time::to_text(needed), there.name,
                    request.writes() ? "" : ", or use a level that a nearby region can serve"));
}

// The past of a prefix does not move between a parent and its child. A partition cannot tell that,
// and would answer that the key did not exist. directory/places/freed_prefixes.h notes the drops.
Result<void> check_past_of_prefixes(const directory::State& directory, const Request& request) {
    const time::Hlc as_of = request.context.as_of.value();
    const auto refuse = [as_of](time::Hlc since, std::string_view what) {
        return base::fail(
            Errc::kInvalid,
            fmt::format(
                "the history of this prefix begins at {}, when a child was {}; {} is too old",
                since.physical(), what, as_of.physical()));
    };
    if (const directory::Keyspace* const keyspace = directory.find(request.context.keyspace);
        keyspace != nullptr && !keyspace->prefix.empty() && as_of < keyspace->created) {
        return refuse(keyspace->created, "created");
    }
    const std::string notes =
        fmt::format("{}{}:", directory::kFreedPrefix, request.context.keyspace.value);
    const auto& texts = directory.contents().settings.texts;
    for (auto note = texts.lower_bound(notes);
         note != texts.end() && note->first.starts_with(notes); ++note) {
        const time::Hlc dropped = TRY(time::parse_hlc(note->second));
        const auto has_prefix = [&](base::ByteView key) {
            return key.starts_with(base::ByteView(note->first).substr(notes.size()));
        };
        for (const Op& op : request.ops) {
            if (as_of < dropped && std::ranges::any_of(commands::keys_named_by(op), has_prefix)) {
                return refuse(dropped, "dropped");
            }
        }
    }
    return {};
}

}  // namespace

// Scripts are strictly serializable, and that must not depend on whether their keys share a
// partition. So the default level, `session`, does not weaken one that only reads. The other levels
// do, because a client or an operator has asked for a nearby copy by choosing them.
bool Coordinator::has_strong_script(const model::Context& context, std::span<const Op> ops) const {
    return context.level == model::Level::kSession &&
           context.on_partition != model::OnPartition::kAvailable &&
           std::ranges::any_of(ops, commands::is_script) &&
           route(context.keyspace, model::slot_of(ops.front().key))
                   .value_or(Route())
                   .rules()
                   .strongest_level == model::Level::kStrong;
}

// A write gets an id, so that it takes effect once, however often it is tried.
Task<Result<Reply>> Coordinator::execute(Request request) {
    const std::optional<model::SlotId> first = request.slot();
    if (!first) {
        co_return base::fail(Errc::kInvalid, "a request needs at least one operation");
    }
    const model::SlotId slot = *first;
    CO_TRY(model::check(request));
    if (request.context.as_of) {
        CO_TRY(check_past_of_prefixes(parts_.directory(), request));
    }
    // Only the leaders of homes take part in transactions.
    if (request.writes() || !request.watched.empty() ||
        has_strong_script(request.context, request.ops)) {
        consistency::make_strong(request.context);
    } else if (spans_partitions(request, slot)) {
        const consistency::Need need = consistency::need_of(request.context);
        const bool would_not_wait =
            need.takes_anything() || request.context.on_partition == model::OnPartition::kAvailable;
        if (would_not_wait && is_out_of_reach(CO_TRY(route_write(request.context, slot)).group)) {
            co_return base::fail(
                Errc::kRetry,
                "only the home can combine keys of several partitions, and it is out of reach; "
                "give them one {hash tag}, or use MGET at the level prefix");
        }
        if (!need.is_snapshot) {
            consistency::make_strong(request.context);
        }
    }
    const time::Budget budget = request.context.budget;
    const bool is_new = request.id.sequence == 0;
    if (is_new) {  // Otherwise it may have happened, and must not be refused as if it had not.
        count_request(request.context.keyspace, request.ops);
        CO_TRY(check_feasible(slot, request));
    }
    std::optional<Outstanding> outstanding;
    if (is_new && request.writes()) {
        const auto stamp = co_await world::with_deadline(parts_.world.scheduler(),
                                                         budget.deadline(), parts_.clock.stamp());
        if (!stamp) {
            co_return base::fail(
                Errc::kRetry, "this node's clock cannot issue timestamps; its disk may be stuck");
        }
        request.id = id_of(*stamp);
        request.needs_from = outstanding.emplace(outstanding_, stamp->word).lowest();
    }
    // A read may become a transaction too. With an id it keeps its age, and its retries join it.
    const auto is_call = [](const Op& op) {
        return std::holds_alternative<model::Call>(op.action);
    };
    if (request.id.sequence == 0 &&
        (request.ops.size() > 1 || std::ranges::any_of(request.ops, is_call))) {
        if (const Result<time::Hlc> stamp = parts_.clock.stamp_now()) {
            request.id = id_of(*stamp);
        }
    }
    co_return answer_to<Request>(co_await (request.context.explanation != nullptr
                                               ? explain_trying(slot, std::move(request))
                                               : keep_trying(slot, std::move(request), budget)));
}

// Other parts of the client's request may run meanwhile, so this one collects its own steps.
Task<Result<Answered>> Coordinator::explain_trying(model::SlotId slot, Request request) {
    model::Explanation part;
    model::Explanation& whole = *std::exchange(request.context.explanation, &part);
    const time::Budget budget = request.context.budget;
    Result<Answered> answer = co_await keep_trying(slot, std::move(request), budget);
    whole.add_part(std::move(part));
    co_return answer;
}

void Coordinator::add_heat(model::KeyspaceId keyspace, const Op& op) {
    const directory::State& directory = parts_.directory();
    for (const base::ByteView key : commands::keys_named_by(op)) {
        if (const auto group = directory.branch_of(keyspace, model::slot_of(key))) {
            heat_.add({keyspace, directory.find(*group)->slots.from}, key, model::writes(op.action),
                      parts_.world.mono_now());
        }
    }
}

Result<void> Coordinator::check_feasible(model::SlotId slot, const Request& request) const {
    const time::Duration left = request.context.budget.left(parts_.world.mono_now());
    if (left < kAroundTheWorld) {
        const GroupId home = TRY(route_write(request.context, slot)).group;
        TRY(check_deadline(parts_, home, request, left));
    }
    return {};
}

Task<Result<model::PastPage>> Coordinator::versions(const model::Context& context, base::Bytes key,
                                                    time::Hlc until, std::uint64_t versions_max) {
    if (model::is_hidden(key)) {
        co_return model::reserved_key();
    }
    const model::SlotId slot = model::slot_of(key);
    model::PastQuery query{.keyspace = context.keyspace,
                           .policy_version = 0,
                           .key = std::move(key),
                           .until = until,
                           .versions_max = versions_max};
    co_return answer_to<model::PastQuery>(
        co_await keep_trying(slot, std::move(query), context.budget));
}

Task<Result<model::JournalPage>> Coordinator::read_journal(model::JournalQuery query) {
    CHECK(query.context.level == model::Level::kPrefix);
    co_return answer_to<model::JournalQuery>(
        co_await keep_trying(query.slot, query, query.context.budget));
}

Task<Result<partition::TxnReply>> Coordinator::ask_partition(partition::TxnCall call,
                                                             time::Budget budget) {
    const model::SlotId slot = call.slot;
    co_return answer_to<partition::TxnCall>(co_await keep_trying(slot, std::move(call), budget));
}

model::ProposalId Coordinator::id_of(time::Hlc stamp) const {
    CHECK(stamp != time::Hlc{});  // A sequence of 0 means that a request has no id.
    return {.coordinator =
                model::ProposalId::coordinator_at(parts_.world.node(), parts_.world.reactor()),
            .incarnation = parts_.clock.incarnation(),
            .sequence = stamp.word};
}

std::optional<Result<Reply>> Coordinator::read_now(const model::Context& context,
                                                   std::span<const Op> ops) {
    const auto is_slow = [](const Op& op) {
        return model::writes(op.action) || model::is_hidden(op.key);
    };
    if (ops.empty() || std::ranges::any_of(ops, is_slow) || has_strong_script(context, ops)) {
        return std::nullopt;
    }
    const Result<Route> where = route_read(context, model::slot_of(ops.front().key));
    if (!where) {
        return std::unexpected(where.error());
    }
    if (parts_.host.find(where->group) == nullptr) {
        return std::nullopt;
    }
    asked_now_.context = context;
    prepare_for_active(asked_now_.context, *where);
    asked_now_.policy_version = where->policy_version;
    asked_now_.epoch = where->epoch_for(context);
    asked_now_.ops.assign(ops.begin(), ops.end());
    auto reply = context.explanation == nullptr
                     ? parts_.partitions.reads.read_now(where->group, asked_now_)
                     : explain_read_now(*where);
    if (reply && !*reply) {
        return std::nullopt;  // The slow path may still succeed.
    }
    if (reply) {
        certify(asked_now_, where->group, parts_.world.node(), **reply);
        add_snapshot(context, **reply);
        add_region(asked_now_.context, *where, (*reply)->at, (*reply)->vector);
        count_request(context.keyspace, ops);
        ++counts_.local;
    }
    return reply;
}

// A read that has to wait after all leaves no steps here.
std::optional<Result<Reply>> Coordinator::explain_read_now(const Route& where) {
    model::Explanation part;
    model::Explanation& whole = *std::exchange(asked_now_.context.explanation, &part);
    const time::MonoTime began = parts_.world.mono_now();
    auto reply = parts_.partitions.reads.read_now(where.group, asked_now_);
    asked_now_.context.explanation = nullptr;
    if (reply && *reply) {
        part.enclose(0, {.node = parts_.world.node(),
                         .group = where.group,
                         .span = model::Span::of(began, parts_.world.mono_now()),
                         .at = (*reply)->at,
                         .asked = parts_.world.node(),
                         .choice = choice_for(consistency::need_of(asked_now_.context), where.mode),
                         .age_us = (*reply)->age_us});
        whole.add_part(std::move(part));
    }
    return reply;
}

std::optional<model::ValueView> Coordinator::get_now(const model::Context& context,
                                                     model::SlotId slot, base::ByteView key) {
    const Result<Route> where = route_read(context, slot);
    if (!where || model::is_hidden(key) ||
        (where->rules().has_peers &&
         (context.level == model::Level::kCausal || !seen_elsewhere(context, *where).empty()))) {
        return std::nullopt;
    }
    const auto value = parts_.partitions.reads.get_now(
        where->group, where->policy_version, where->epoch_for(context), context, slot, key);
    if (value && (where->rules().has_peers || context.level == model::Level::kCausal)) {
        add_region(context, *where,
                   parts_.partitions.replicas.store().find(where->group)->now().seen.newest());
    }
    if (value) {
        ++counts_.requests;
        ++counts_.local;
        if (heat_.samples()) {
            add_heat(context.keyspace, {base::Bytes(key), model::Get{}});
        }
    }
    return value;
}

}  // namespace distkv::coordinator
