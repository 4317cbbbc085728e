// Answers the operations of api/orphans.h.
#include "admin/api/orphans.h"

#include "admin/routes/routes.h"
#include "admin/status/held_keys.h"
#include "http/caller.h"
#include "model/hidden.h"
#include "orphans/resolve.h"

namespace distkv::admin {

namespace {

// Returns the key, or for a hidden key the name that the client has given it.
ByteView name_of_key(const orphans::Orphan& one) {
    return model::is_hidden(one.key) ? model::name_in(one.key) : one.key;
}

OrphanInfo orphan_info(const directory::State& state, const orphans::Listed& one) {
    constexpr const char* kWrites[] = {"set",   "delete", "increment", "expire",
                                       "flush", "gap",    "elements"};
    constexpr const char* kStates[] = {"open", "resolving", "applied", "discarded"};
    OrphanInfo info{
        .id = one.id(),
        .write = kWrites[std::to_underlying(one.kind)],
        .time = time::to_string(one.write.at.physical()),
        .cutoff = time::to_string(one.write.cutoff.physical()),
        .client = one.client.name.empty() ? std::nullopt : std::optional(one.client.name),
        .acknowledged = one.never_acknowledged ? "never" : "maybe",
        .retried = one.unsure ? "maybe" : "no",
        .state = kStates[std::to_underlying(one.state)],
        .note = one.note};
    if (const directory::Keyspace* const keyspace = state.find(one.keyspace)) {
        info.keyspace = keyspace->name;
    }
    if (const auto hidden = model::hidden_kind(one.key)) {
        using enum model::Hidden;
        info.write = hidden == kIdempotency ? "idempotency"
                     : hidden == kLock      ? "lock"
                     : hidden == kStock     ? "stock"
                     : hidden == kSequence  ? "sequence"
                     : hidden == kSaga      ? "saga"
                     : hidden == kCounter   ? "bcounter"
                                            : "reservation";
    }
    if (one.has_key()) {
        show_bytes(name_of_key(one), info.key, info.key_base64);
    } else {
        info.first_slot = one.slot.value;
    }
    if (one.kind == orphans::Kind::kSet || !one.value.empty()) {
        show_bytes(one.value, info.value, info.value_base64);
        info.value_bytes = one.value_bytes;
    }
    if (one.kind == orphans::Kind::kIncrement) {
        info.by.emplace(one.has_request() ? std::optional(one.by) : std::nullopt);
    }
    if (one.lifetime.kind == model::Lifetime::Kind::kUntil) {
        info.expires_ms = one.lifetime.ms;
    }
    if (one.has_request()) {
        info.request = id_text(one.write.request);
    }
    if (one.part != orphans::Part::kNone) {
        constexpr const char* kParts[] = {"", "decided", "finished", "prepared"};
        info.transaction = id_text(one.transaction);
        info.part = kParts[std::to_underlying(one.part)];
    }
    return info;
}

// Sorts the parts of each transaction together, at the position of its latest part.
void join_transactions(std::vector<orphans::Listed>& oldest_first) {
    std::map<partition::AttemptId, Hlc> latest;
    for (const orphans::Listed& one : oldest_first) {
        latest[one.transaction] = one.write.at;
    }
    std::ranges::sort(oldest_first, {}, [&latest](const orphans::Listed& one) {
        const bool is_alone = one.part == orphans::Part::kNone;
        return std::tuple(is_alone ? one.write.at : latest.at(one.transaction), one.transaction,
                          one.write.at, one.slot, ByteView(one.key), one.number, one.kind);
    });
}

// Returns the list of the named keyspace, or all lists.
Task<Result<std::vector<orphans::List>>> lists_of(const Parts& parts,
                                                  const std::optional<std::string>& keyspace) {
    CO_TRY(co_await parts.directory.catch_up(parts.orphans.budget()));
    std::vector<orphans::List> lists = orphans::List::all(parts.orphans);
    if (keyspace) {
        const auto id = CO_TRY(find_keyspace(parts.state(), *keyspace));
        CO_TRY(parts.coordinator.border().check_here(id));
        std::erase_if(lists, [id](const orphans::List& list) { return list.keyspace() != id; });
    }
    co_return lists;
}

Task<Result<OrphanList>> list_orphans(const Parts& parts, const ListOrphans& request, Call& call) {
    const std::vector<orphans::List> lists = CO_TRY(co_await lists_of(parts, request.keyspace));
    OrphanList shown;
    for (const auto& [id, list] : parts.state().contents().keyspaces) {
        const auto listed = request.keyspace ? std::nullopt : orphans::listed_by(list);
        const directory::Keyspace* const its = listed ? parts.state().find(*listed) : nullptr;
        if (its != nullptr && std::ranges::count(lists, id, &orphans::List::own_keyspace) == 0) {
            shown.left_out.push_back(its->name);
        }
    }
    for (const orphans::List& list : lists) {
        std::vector<orphans::Listed> all = CO_TRY(co_await list.read());
        join_transactions(all);
        for (orphans::Listed& one : all) {
            const directory::Keyspace* const its = parts.state().find(one.keyspace);
            const bool is_hidden =
                one.has_key() &&
                !call.turn.caller->may_see(access::kKeyspaceAdmin, its == nullptr ? "" : its->name,
                                           name_of_key(one));
            if (is_hidden || (request.id && *request.id != one.id()) ||
                (request.transaction && *request.transaction != id_text(one.transaction))) {
                continue;
            }
            if (request.id) {
                one.value = CO_TRY(co_await list.whole_value(one));
            }
            ++(one.is_resolved() ? shown.resolved : shown.open);
            if (shown.orphans.size() < request.limit &&
                (request.state == OrphanFilter::kAll || !one.is_resolved())) {
                shown.orphans.push_back(orphan_info(parts.state(), one));
            }
        }
    }
    co_return shown;
}

Result<orphans::Order> order_for(const ResolveOrphans& request) {
    // In the order of directory::OrphanRule, where the first is kReview.
    constexpr std::string_view kRules[] = {"discard", "newest", "first-write", "sum",
                                           "minimum", "union",  "saga"};
    orphans::Order order{.id = request.id.value_or(""), .from = request.from};
    if (order.id.empty() != request.keyspace.has_value()) {
        return fail(Errc::kInvalid, "give either the id of one orphan or a keyspace");
    }
    if (request.rule) {
        const auto rule = read_choice(*request.rule, kRules);
        if (!rule) {
            return fail(Errc::kInvalid, "rule: " + rule.error().detail);
        }
        order.discards = *rule == 0;
        order.rule = order.discards ? std::nullopt
                                    : std::optional(static_cast<directory::OrphanRule>(*rule));
    }
    return order;
}

Task<Result<ResolvedOrphans>> resolve_orphans(const Parts& parts, const ResolveOrphans& request,
                                              Call& call) {
    constexpr Duration kResolveFor = std::chrono::seconds(4);  // Then the answer has `next`.
    // Resolving may write any key, so the caller needs the right to write all of them.
    CO_TRY(call.authorize(ResolveOrphans(request).fields(), access::KeyUse::kReadWrite));
    orphans::Order order = CO_TRY(order_for(request));
    order.lasts = kResolveFor;
    const std::vector<orphans::List> lists = CO_TRY(co_await lists_of(parts, request.keyspace));
    orphans::Resolved done;
    const auto has_found = [&done] { return done.applied + done.discarded + done.open > 0; };
    for (auto list = lists.begin(); list != lists.end() && !has_found(); ++list) {
        const auto some = co_await orphans::resolve(parts.orphans, *list, order);
        if (!some) {
            co_return call.fail(
                http::Problem::kUnknownOutcome,
                "some orphans may be resolved, and it is safe to retry: " + some.error().detail);
        }
        done = *some;
    }
    if (!has_found() && !order.id.empty()) {
        co_return fail(Errc::kInvalid,
                       "no open orphan has that id; distkv orphans list shows ids and states");
    }
    co_return ResolvedOrphans{done.applied, done.discarded, done.open, done.next};
}

}  // namespace

Routes orphan_routes(const Parts& parts) {
    return {route(kListOrphans, parts, list_orphans),
            route(kResolveOrphans, parts, resolve_orphans)};
}

}  // namespace distkv::admin
