#include "service/copies.h"

#include "base/fields.h"
#include "http/caller.h"
#include "http/problem.h"
#include "http/query.h"
#include "http/routes/routes.h"
#include "service/feed.h"

namespace distkv::http {

using access::KeyUse;
using service::Service;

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
    co_return http_json("{}\n");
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
    co_return http_json("{}\n");
}

Task<Result<HttpReply>> tell_fill_cursor(Service& service, const HttpTurn& /*turn*/,
                                         model::Context context) {
    Result<commands::FillCursor> cursor = co_await service::fill_cursor(service.cluster(), context);
    CO_TRY(cursor);
    const wire::Json json =
        wire::Json::Object{{"run", cursor->run}, {"position", cursor->position}};
    co_return http_json(json.line() + '\n');
}

Task<Result<HttpReply>> empty_for_fill(Service& service, const HttpTurn& turn,
                                       model::Context context) {
    turn.caller->note_act(turn.request);
    static_cast<void>(CO_TRY(co_await service.cluster().scans().flush(std::move(context))));
    co_return http_json("{}\n");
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

// A copy has every key, so only who manages the keyspace and may use all keys gets through.
HttpRoute copy_route(Service& service, CopyAnswer answer, HttpRoute route) {
    const KeyUse use =
        route.method == "GET" || answer == tell_named ? KeyUse::kRead : KeyUse::kReadWrite;
    route.answer = [&service, answer](const HttpTurn& turn) {
        return answer_for_copy(service, turn, answer);
    };
    route.permission = Permission::kUser;
    route.refuse = [use](const HttpTurn& turn) -> std::optional<HttpReply> {
        const Result<void> allowed = turn.caller->check_keyspace(turn.target.segments.at(2), use);
        return allowed ? std::nullopt
                       : std::optional(http_problem(Problem::kForbidden, allowed.error().detail));
    };
    return route;
}

}  // namespace

std::vector<HttpRoute> copies_routes(Service& service) {
    return {copy_route(service, tell_copy,
                       {.method = "GET",
                        .path = "/v1/copies/{keyspace}",
                        .what = "Returns a page of all keys and their changes, for a backup or an "
                                "export.",
                        .name = "readCopy",
                        .query = {"from", "wait_ms"},
                        .answers = {{200, {"Bytes"}}}}),
            copy_route(service, tell_named,
                       {.method = "POST",
                        .path = "/v1/copies/{keyspace}/keys",
                        .what = "Returns the named keys, for an export or a comparison.",
                        .body_bytes_max = service::kCopyBytesMax,
                        .name = "readNamedKeys",
                        .body = "Bytes",
                        .answers = {{200, {"Bytes"}}}}),
            copy_route(service, take_note,
                       {.method = "PUT",
                        .path = "/v1/copies/{keyspace}/notes/{note}",
                        .what = "Stores a note of an import, which clients do not see.",
                        .body_bytes_max = std::size_t{16} << 10,
                        .name = "putFillNote",
                        .body = "Bytes",
                        .answers = {{200, {"Empty"}}}}),
            copy_route(service, take_fill,
                       {.method = "POST",
                        .path = "/v1/copies/{keyspace}",
                        .what = "Applies a batch of a restore or an import, exactly once.",
                        .body_bytes_max = service::kCopyBytesMax,
                        .name = "fillKeyspace",
                        .body = "Bytes",
                        .answers = {{200, {"Empty"}}}}),
            copy_route(service, empty_for_fill,
                       {.method = "DELETE",
                        .path = "/v1/copies/{keyspace}",
                        .what = "Removes all keys from a keyspace with access=closed.",
                        .name = "emptyKeyspace",
                        .answers = {{200, {"Empty"}}}}),
            copy_route(service, tell_fill_cursor,
                       {.method = "GET",
                        .path = "/v1/copies/{keyspace}/cursor",
                        .what = "Tells how far a restore or an import has come.",
                        .name = "getFillCursor",
                        .answers = {{200, {"FillCursor"}}}})};
}

}  // namespace distkv::http
