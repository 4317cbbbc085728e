#include "service/copies.h"

#include "http/caller.h"
#include "http/context.h"
#include "http/problem.h"
#include "http/routes/routes.h"
#include "service/feed.h"

namespace distkv::http {

using access::KeyUse;
using service::Service;

namespace schema {

struct FillCursor {
    std::uint64_t run = 0;
    std::uint64_t position = 0;
    Fields fields() { return {{"run", run}, {"position", position}}; }
};

}  // namespace schema

namespace {

Task<Result<HttpReply>> tell_copy(Service& service, const HttpTurn& turn, model::Context context) {
    const auto wait = CO_TRY(http_number(turn.target, "wait_ms", {0, service::kFeedWaitMsMax}));
    context.reply_bytes_max = turn.caller->login().reply_bytes_max();
    const service::CopyPage page =
        CO_TRY(co_await service::read_copy(service.world(), service.cluster(), std::move(context),
                                           Bytes(turn.target.find("from").value_or("snapshot")),
                                           std::chrono::milliseconds(wait.value_or(0))));
    co_return HttpReply{.fields = {{"Content-Type", "application/octet-stream"}},
                        .body = base::to_bytes(page, base::ByType{})};
}

Task<Result<HttpReply>> tell_named(Service& service, const HttpTurn& turn, model::Context context) {
    auto named = base::from_bytes<service::NamedKeys>(turn.request.body, {}, base::ByType{});
    if (!named) {
        co_return http_problem(Problem::kMalformed,
                               "the body names no keys: " + named.error().detail);
    }
    const service::CopyPage page = CO_TRY(
        co_await service::read_named(service.cluster(), std::move(context), *std::move(named)));
    co_return HttpReply{.fields = {{"Content-Type", "application/octet-stream"}},
                        .body = base::to_bytes(page, base::ByType{})};
}

Task<Result<HttpReply>> take_note(Service& service, const HttpTurn& turn, model::Context context) {
    CO_TRY(co_await service::put_note(service.cluster(), std::move(context),
                                      Bytes(turn.target.segments.at(4)), Bytes(turn.request.body)));
    co_return http_json(wire::Json::Object());
}

Task<Result<HttpReply>> take_fill(Service& service, const HttpTurn& turn, model::Context context) {
    auto batch = base::from_bytes<commands::Fill>(turn.request.body, {}, base::ByType{});
    if (!batch) {
        co_return http_problem(Problem::kMalformed, "the body is no fill: " + batch.error().detail);
    }
    const Result<void> filled =
        co_await service::fill(service.world(), service.cluster(), context, *std::move(batch));
    if (!filled && filled.error().code == Errc::kRetry) {
        co_return fail(Errc::kUnknown, filled.error().detail);  // A part may be done.
    }
    CO_TRY(filled);
    co_return http_json(wire::Json::Object());
}

Task<Result<HttpReply>> tell_fill_cursor(Service& service, const HttpTurn& /*turn*/,
                                         model::Context context) {
    const auto cursor = CO_TRY(co_await service::fill_cursor(service.cluster(), context));
    co_return http_json(to_json(schema::FillCursor{cursor.run, cursor.position}));
}

Task<Result<HttpReply>> empty_for_fill(Service& service, const HttpTurn& turn,
                                       model::Context context) {
    turn.caller->note_act(turn.request);
    static_cast<void>(CO_TRY(co_await service.cluster().scans().flush(std::move(context))));
    co_return http_json(wire::Json::Object());
}

using CopyAnswer = Task<Result<HttpReply>> (*)(Service&, const HttpTurn&, model::Context);

Task<HttpReply> answer_for_copy(Service& service, const HttpTurn& turn, CopyAnswer answer) {
    const bool writes = turn.request.method != "GET" && answer != tell_named;
    const auto keyspace = service.cluster().topology().find_keyspace(turn.target.segments.at(2));
    if (!keyspace) {
        co_return http_problem(keyspace.error(), false);
    }
    const auto journal = service.cluster().topology().journal_of(keyspace->id);
    const model::Context context{
        .keyspace = keyspace->id,
        .level = journal ? rules_of(journal->mode).strongest_level : model::Level::kStrong,
        .passes_closed = true,
        .budget = turn.budget};
    Result<HttpReply> reply = co_await answer(service, turn, context);
    if (!reply && model::is_lost_in_failover(reply.error())) {
        co_return http_problem(Problem::kLostInFailover, reply.error().detail);
    }
    co_return reply ? *std::move(reply) : http_problem(reply.error(), writes);
}

// A copy has every key, so the caller must manage the keyspace and be allowed to use all its keys.
HttpRoute copy_route(Service& service, CopyAnswer how, const Endpoint& endpoint, Takes takes,
                     Schema gives) {
    const KeyUse use =
        endpoint.method == "GET" || how == tell_named ? KeyUse::kRead : KeyUse::kReadWrite;
    HttpRoute route(
        endpoint, std::move(takes), {{200, {std::move(gives)}}},
        [&service, how](const HttpTurn& turn) { return answer_for_copy(service, turn, how); });
    route.refuse = [use](const HttpTurn& turn) -> std::optional<HttpReply> {
        const Result<void> allowed = turn.caller->check_keyspace(turn.target.segments.at(2), use);
        return allowed ? std::nullopt
                       : std::optional(http_problem(Problem::kForbidden, allowed.error().detail));
    };
    return route;
}

}  // namespace

std::vector<HttpRoute> copies_routes(Service& service) {
    using enum Permission;
    const Schema bytes = schema_of<schema::Octets>;
    const Schema empty = schema_of<schema::Empty>;
    return {copy_route(service, tell_copy,
                       {"readCopy", "GET", "/v1/copies/{keyspace}", kUser,
                        "Returns a page of all keys and their changes, for a backup or an export."},
                       {parameters({"from wait_ms"})}, bytes),
            copy_route(service, tell_named,
                       {"readNamedKeys", "POST", "/v1/copies/{keyspace}/keys", kUser,
                        "Returns the named keys, for an export or a comparison.", "",
                        service::kCopyBytesMax},
                       {.body = bytes}, bytes),
            copy_route(service, take_note,
                       {"putFillNote", "PUT", "/v1/copies/{keyspace}/notes/{note}", kUser,
                        "Stores a note of an import, which clients do not see."},
                       {.body = bytes}, empty),
            copy_route(service, take_fill,
                       {"fillKeyspace", "POST", "/v1/copies/{keyspace}", kUser,
                        "Applies a batch of a restore or an import, exactly once.", "",
                        service::kCopyBytesMax},
                       {.body = bytes}, empty),
            copy_route(service, empty_for_fill,
                       {"emptyKeyspace", "DELETE", "/v1/copies/{keyspace}", kUser,
                        "Removes all keys from a keyspace with access=closed."},
                       {}, empty),
            copy_route(service, tell_fill_cursor,
                       {"getFillCursor", "GET", "/v1/copies/{keyspace}/cursor", kUser,
                        "Tells how far a restore or an import has come."},
                       {}, schema_of<schema::FillCursor>)};
}

}  // namespace distkv::http
