#include "node/orphan_routes.h"

#include <algorithm>
#include <utility>

#include "crdt/counted.h"
#include "http/problem.h"
#include "http/routes/past.h"
#include "node/cluster_change.h"
#include "orphans/resolve.h"

namespace distkv::node {

using base::Errc;
using base::fail;
using base::Result;
using http::HttpReply;
using http::HttpTurn;
using orphans::List;
using orphans::Listed;
using wire::Json;
using world::Task;

namespace {

constexpr time::Duration kResolveFor = std::chrono::seconds(4);  // Then the answer has "next".

Json orphan_json(const directory::State& state, const Listed& one) {
    constexpr const char* kWrites[] = {"set",   "delete", "increment", "expire",
                                       "flush", "gap",    "elements"};
    constexpr const char* kStates[] = {"open", "resolving", "applied", "discarded"};
    const directory::Keyspace* const keyspace = state.find(one.keyspace);
    Json::Object json{{"id", one.id()},
                      {"keyspace", keyspace == nullptr ? Json() : Json(keyspace->name)},
                      {"write", kWrites[std::to_underlying(one.kind)]}};
    if (one.has_key()) {
        http::add_bytes(json, "key", one.key);
    } else {
        json.emplace_back("first_slot", one.slot.value);
    }
    if (one.kind == orphans::Kind::kSet || !one.value.empty()) {
        http::add_bytes(json, "value", one.value);
        json.emplace_back("value_bytes", one.value_bytes);
    }
    if (one.kind == orphans::Kind::kIncrement) {
        json.emplace_back("by", one.has_request() ? Json(one.by) : Json());
    }
    if (one.lifetime.kind == model::Lifetime::Kind::kUntil) {
        json.emplace_back("expires_ms", one.lifetime.ms);
    }
    const model::ProposalId& id = one.write.request;
    const std::string request = std::to_string(id.coordinator) + "-" +
                                std::to_string(id.incarnation) + "-" + std::to_string(id.sequence);
    json.insert(json.end(), {{"time", time::to_string(one.write.at.physical())},
                             {"cutoff", time::to_string(one.write.cutoff.physical())},
                             {"client", one.client.name.empty() ? Json() : Json(one.client.name)},
                             {"request", one.has_request() ? Json(request) : Json()},
                             {"acknowledged", one.never_acknowledged ? "never" : "maybe"},
                             {"retried", one.unsure ? "maybe" : "no"},
                             {"state", kStates[std::to_underlying(one.state)]},
                             {"note", one.note}});
    return json;
}

// Returns the list of the named keyspace, or all lists.
Task<Result<std::vector<List>>> lists_named(const orphans::Parts& parts, const Json& asked) {
    CO_TRY(co_await parts.directory.catch_up(parts.budget()));
    std::vector<List> lists = List::all(parts);
    if (asked.find("keyspace") != nullptr) {
        const std::string name = CO_TRY(text_in(asked, "keyspace"));
        const auto id = CO_TRY(find_keyspace(parts.directory.state(), name));
        std::erase_if(lists, [id](const List& list) { return list.keyspace() != id; });
    }
    co_return lists;
}

Task<Result<Json>> list_orphans(const orphans::Parts& parts, const wire::HttpTarget& target) {
    Json::Object query;
    for (const auto& [name, value] : target.query) {
        query.emplace_back(name, value);
    }
    const Json asked(std::move(query));
    CO_TRY(check_names(asked, {"keyspace", "id", "state", "limit"}));
    const auto id = target.find("id");
    const auto limit = crdt::parse_integer(target.find("limit").value_or("1000"));
    const base::ByteView state = target.find("state").value_or("all");
    if (limit.value_or(-1) < 0) {
        co_return fail(Errc::kInvalid, "limit: a whole number is needed, like 100");
    }
    if (state != "all" && state != "open") {
        co_return fail(Errc::kInvalid, "state: 'open' or 'all' is needed");
    }
    Json::Array shown;
    std::uint64_t open = 0;
    std::uint64_t resolved = 0;
    const std::vector<List> lists = CO_TRY(co_await lists_named(parts, asked));
    for (const List& list : lists) {
        std::vector<Listed> all = CO_TRY(co_await list.read());
        for (Listed& one : all) {
            if (id && *id != one.id()) {
                continue;
            }
            if (id) {
                one.value = CO_TRY(co_await list.whole_value(one));
            }
            ++(one.is_resolved() ? resolved : open);
            if (std::ssize(shown) < *limit && (state == "all" || !one.is_resolved())) {
                shown.push_back(orphan_json(parts.directory.state(), one));
            }
        }
    }
    co_return Json::Object{{"open", open}, {"resolved", resolved}, {"orphans", std::move(shown)}};
}

Result<orphans::Order> order_in(const Json& body) {
    TRY(check_names(body, {"keyspace", "id", "rule", "from"}));
    orphans::Order order{.from = TRY(number_in(body, "from", 0))};
    if (body.find("id") != nullptr) {
        order.id = TRY(text_in(body, "id"));
    }
    if (order.id.empty() == (body.find("keyspace") == nullptr)) {
        return fail(Errc::kInvalid, "either the id of one orphan or a keyspace is needed");
    }
    if (body.find("rule") == nullptr) {
        return order;
    }
    using directory::OrphanRule;
    const std::map<std::string, OrphanRule> rules{{"newest", OrphanRule::kNewest},
                                                  {"first-write", OrphanRule::kFirstWrite},
                                                  {"sum", OrphanRule::kSum},
                                                  {"minimum", OrphanRule::kMinimum},
                                                  {"union", OrphanRule::kUnion}};
    const std::string name = TRY(text_in(body, "rule"));
    order.discards = name == "discard";
    if (rules.contains(name)) {
        order.rule = rules.at(name);
    } else if (!order.discards) {
        return fail(Errc::kInvalid,
                    "rule: newest, first-write, sum, minimum, union or discard is needed");
    }
    return order;
}

Task<Result<Json>> resolve_orphans(const orphans::Parts& parts, base::ByteView text) {
    const Json body = CO_TRY(wire::parse_json(text));
    orphans::Order order = CO_TRY(order_in(body));
    order.until = parts.world.mono_now() + kResolveFor;
    const std::vector<List> lists = CO_TRY(co_await lists_named(parts, body));
    orphans::Resolved done;
    bool found = false;
    for (auto list = lists.begin(); list != lists.end() && !found; ++list) {
        const auto some = co_await orphans::resolve(parts, *list, order);
        if (!some) {
            co_return fail(Errc::kUnknown,
                           "some orphans may be resolved, and it is safe to ask "
                           "again: " +
                               some.error().detail);
        }
        done = *some;
        found = done.applied + done.discarded + done.open > 0;
    }
    if (!found && !order.id.empty()) {
        co_return fail(Errc::kInvalid,
                       "no open orphan has that id; distkv orphans list shows ids and states");
    }
    co_return Json::Object{{"applied", done.applied},
                           {"discarded", done.discarded},
                           {"open", done.open},
                           {"next", done.next ? Json(*done.next) : Json()}};
}

Task<HttpReply> reply_with(Task<Result<Json>> task, bool writes) {
    const Result<Json> json = co_await std::move(task);
    co_return json ? http::http_json(json->line() + "\n")
                   : http::http_problem(json.error(), writes);
}

}  // namespace

std::vector<http::HttpRoute> orphan_routes(const orphans::Parts& parts) {
    return {{.method = "GET",
             .path = "/v1/orphans",
             .what = "Lists the writes that failovers have lost, and what has become of them.",
             .answer =
                 [parts](const HttpTurn& turn) {
                     return reply_with(list_orphans(parts, turn.target), false);
                 },
             .query = {{"keyspace", "default"},
                       {"state", "open"},
                       {"limit", "100"},
                       {"id", "3f9a1c0b7d2e4a65c810"}}},
            {.method = "POST",
             .path = "/v1/orphans/resolve",
             .what = "Resolves the orphans of a keyspace, or the one with an id, by a rule.",
             .answer =
                 [parts](const HttpTurn& turn) {
                     return reply_with(resolve_orphans(parts, turn.request.body), true);
                 },
             .body_bytes_max = kChangeBytesMax,
             .json = R"({"keyspace":"default","rule":"sum"})"}};
}

}  // namespace distkv::node
