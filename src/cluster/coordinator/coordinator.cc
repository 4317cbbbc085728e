#include "coordinator/coordinator.h"

#include "commands/scripts.h"
#include "commands/table.h"
#include "coordinator/retrying_call.h"
#include "directory/region_names.h"
#include "model/slot.h"
#include "time/text.h"

namespace distkv::coordinator {

using model::Op;
using model::Reply;
using model::Request;

namespace {

// No round trip between regions takes light longer than this.
constexpr Duration kAroundTheWorld = std::chrono::milliseconds(201);

// Refuses at once a deadline that not even light could meet.
Result<void> check_deadline(const Coordinator::Parts& parts, GroupId group, const Request& request,
                            Duration left) {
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
    const auto needed =
        std::chrono::duration_cast<Duration>(2 * way.value_or(Duration()) * parts.distance_share);
    if (needed == Duration::zero() || needed <= left) {
        return {};
    }
    return fail(Errc::kInvalid,
                "the deadline cannot be met: {} is left, and light needs {} for a round trip "
                "to {}; allow more time{}",
                time::to_text(left), time::to_text(needed), there.name,
                request.writes() ? "" : ", or use a level that a nearby region can serve");
}

// The past of a prefix does not move between a parent and its child. A partition cannot tell that,
// and would answer that the key did not exist. directory/contents.h notes the drops.
Result<void> check_past_of_prefixes(const directory::State& directory, const Request& request) {
    const Hlc as_of = request.context.as_of.value();
    const auto refuse = [as_of](Hlc since, std::string_view what) {
        return fail(Errc::kInvalid,
                    "the history of this prefix begins at {}, when a child was {}; {} is too old",
                    since.physical(), what, as_of.physical());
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
        const Hlc dropped = TRY(time::parse_hlc(note->second));
        const auto has_prefix = [&](ByteView key) {
            return key.starts_with(ByteView(note->first).substr(notes.size()));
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

Coordinator::Coordinator(Parts parts)
    : parts_(std::move(parts)),
      polls_(parts_.world, parts_.calls, parts_.partitions.recency, [this](GroupId group) {
          return world::replica_address(parts_.directory(), group, router_.leader_of(group));
      }) {
    parts_.calls.serve(peer::Service::kPartitions, [this](peer::Call& call, Bytes question) {
        return serve(call, std::move(question));
    });
}

// Answers a question from another node's coordinator.
Task<Result<Bytes>> Coordinator::serve(peer::Call& call, Bytes bytes) {
    model::Explanation how;
    Question question = CO_TRY(decode_question(bytes, &how));
    const GroupId group = question.group;
    CO_TRY(parts_.calls.will_carry(call, about(group, question.asked)));
    const MonoTime began = parts_.world.pass_began();
    Result<Answered> answer = co_await ask_here(parts_.partitions, group, question.asked);
    auto* const reply = answer ? std::get_if<model::Reply>(&*answer) : nullptr;
    if (reply != nullptr && explanation_of(question.asked) != nullptr) {
        explain_serving(parts_.world, group, began, how);
        co_return encode(Answer(Explained{std::move(how), std::move(*reply)}));
    }
    if (answer) {
        co_return encode(std::visit([](auto& each) { return Answer(std::move(each)); }, *answer));
    }
    if (answer.error().code == Errc::kRedirect) {
        co_return encode(Answer(Elsewhere{router_.leader_of(group), answer.error().detail}));
    }
    co_return std::unexpected(std::move(answer).error());
}

std::optional<GroupId> Coordinator::led_here(KeyspaceId keyspace, SlotId slot) const {
    const auto home = parts_.directory().branch_of(keyspace, slot);
    const multiraft::GroupView* const group = home ? parts_.host.find(*home) : nullptr;
    return group != nullptr && group->leads ? home : std::nullopt;
}

model::RegionId Coordinator::active_region(KeyspaceId keyspace) const {
    const Result<Route> first =
        router_.route_write({.keyspace = keyspace, .passes_closed = true}, {});
    return first ? first->region : model::RegionId{};
}

// ---- Single questions, and the checks before a first attempt

// Scripts are strictly serializable, and that must not depend on whether their keys share a
// partition. So the default level, `session`, does not weaken one that only reads. The other levels
// do, because a client or an operator has asked for a nearby copy by choosing them.
bool Coordinator::has_strong_script(const model::Context& context, std::span<const Op> ops) const {
    return context.level == model::Level::kSession &&
           context.on_partition != model::OnPartition::kAvailable &&
           std::ranges::any_of(ops, commands::is_script) &&
           router_.route(context.keyspace, model::slot_of(ops.front().key))
                   .value_or(Route())
                   .rules()
                   .strongest_level == model::Level::kStrong;
}

Result<void> Coordinator::prepare(Request& request, SlotId slot, bool writes, MonoTime now) {
    model::Context& context = request.context;
    TRY(model::check(request));
    if (context.as_of) {
        TRY(check_past_of_prefixes(parts_.directory(), request));
    }
    // Only the leaders of homes take part in transactions.
    if (writes || !request.watched.empty() || has_strong_script(context, request.ops)) {
        consistency::make_strong(context);
    } else if (router_.spans_partitions(request, slot)) {
        const consistency::Need need = consistency::need_of(context);
        const bool would_not_wait =
            need.takes_anything() || context.on_partition == model::OnPartition::kAvailable;
        if (would_not_wait &&
            router_.is_out_of_reach(TRY(router_.route_write(context, slot)).group)) {
            return fail(
                Errc::kRetry,
                "only the home can combine keys of several partitions, and it is out of reach; "
                "give them one {hash tag}, or use MGET at the level prefix");
        }
        if (!need.is_snapshot) {
            consistency::make_strong(context);
        }
    }
    if (request.id.sequence != 0) {
        return {};  // It may have happened, and must not be refused as if it had not.
    }
    ++counts_.requests;
    for (const Op& op : request.ops) {
        if (heat_.samples()) {
            add_heat(context.keyspace, op);
        }
    }
    const Duration left = context.budget.left(now);
    return left >= kAroundTheWorld
               ? Result<void>()
               : check_deadline(parts_, TRY(router_.route_write(context, slot)).group, request,
                                left);
}

Task<Result<Answered>> Coordinator::ask(Destination to, Asked asked, time::Budget budget) {
    Result<Answered> answer;
    RetryingCalls calls(*this, 1,
                        [&](std::size_t, Result<Answered>&& its) { answer = std::move(its); });
    std::shared_ptr<Trip> trip = channels_.new_trip();
    trip->asked = std::move(asked);
    if (const auto* const once = std::get_if<OnceAt>(&to)) {
        calls.submit_to(once->node, once->group, std::move(trip), budget);
    } else {
        calls.submit(std::move(trip), std::get<SlotId>(to), budget);
    }
    co_await calls.join();
    co_return answer;
}

Task<Result<Reply>> Coordinator::execute(Request request) {
    const std::optional<SlotId> slot = request.slot();
    if (!slot) {
        co_return fail(Errc::kInvalid, "a request needs at least one operation");
    }
    const time::Budget budget = request.context.budget;
    co_return answer_to<Request>(co_await ask(*slot, std::move(request), budget));
}

void Coordinator::add_heat(KeyspaceId keyspace, const Op& op) {
    const directory::State& directory = parts_.directory();
    for (const ByteView key : commands::keys_named_by(op)) {
        if (const auto group = directory.branch_of(keyspace, model::slot_of(key))) {
            heat_.add({keyspace, directory.find(*group)->slots.from}, key, model::writes(op.action),
                      parts_.world.mono_now());
        }
    }
}

Task<Result<model::PastPage>> Coordinator::versions(const model::Context& context, Bytes key,
                                                    Hlc until, std::uint64_t versions_max) {
    if (model::is_hidden(key)) {
        co_return model::reserved_key();
    }
    const SlotId slot = model::slot_of(key);
    model::PastQuery query{.keyspace = context.keyspace,
                           .policy_version = 0,
                           .key = std::move(key),
                           .until = until,
                           .versions_max = versions_max};
    co_return answer_to<model::PastQuery>(co_await ask(slot, std::move(query), context.budget));
}

Task<Result<model::JournalPage>> Coordinator::read_journal(model::JournalQuery query) {
    CHECK(query.context.level == model::Level::kPrefix);
    co_return answer_to<model::JournalQuery>(co_await ask(query.slot, query, query.context.budget));
}

Task<Result<partition::TxnReply>> Coordinator::ask_partition(partition::TxnCall call,
                                                             time::Budget budget) {
    const SlotId slot = call.slot;
    co_return answer_to<partition::TxnCall>(co_await ask(slot, std::move(call), budget));
}

model::ProposalId Coordinator::id_of(Hlc stamp) const {
    CHECK(stamp != Hlc{});  // A sequence of 0 means that a request has no id.
    return {.coordinator =
                model::ProposalId::coordinator_at(parts_.world.node(), parts_.world.reactor()),
            .incarnation = parts_.clock.incarnation(),
            .sequence = stamp.word};
}

// The nearby branch is asked twice, because its first node may answer only that another one leads.
Task<Result<model::EventPage>> Coordinator::listen(model::EventQuery query) {
    const model::Context context{.keyspace = query.keyspace};
    Result<Answered> answer;
    for (const bool is_nearby : {true, true, false}) {
        const Route home = CO_TRY(router_.route_write(context, query.slot));
        const Route where = is_nearby ? router_.nearby(context, query.slot, home) : home;
        query.policy_version = where.policy_version;
        answer =
            co_await ask(OnceAt{router_.likely_leader(where.group), where.group}, query,
                         time::Budget::starting(parts_.world.mono_now(), time::kDefaultTimeout));
        if (answer) {
            break;
        }
    }
    co_return answer_to<model::EventQuery>(std::move(answer));
}

std::optional<model::ValueView> Coordinator::get_now(const model::Context& context, SlotId slot,
                                                     ByteView key) {
    const Result<Route> where = router_.route_read(context, slot);
    if (!where || model::is_hidden(key) ||
        (where->rules().has_peers && (context.level == model::Level::kCausal ||
                                      !sessions_.seen_elsewhere(context, *where).empty()))) {
        return std::nullopt;
    }
    const auto value = parts_.partitions.reads.get_now(
        where->group, where->policy_version, where->epoch_for(context), context, slot, key);
    if (value && (where->rules().has_peers || context.level == model::Level::kCausal)) {
        sessions_.add_region(
            context, *where,
            parts_.partitions.replicas.store().find(where->group)->now().seen.newest());
    }
    if (value) {
        ++counts_.requests;
        ++counts_.local;
        if (heat_.samples()) {
            add_heat(context.keyspace, {Bytes(key), model::Get{}});
        }
    }
    return value;
}

}  // namespace distkv::coordinator
