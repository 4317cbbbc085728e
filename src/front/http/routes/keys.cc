#include "commands/plan.h"
#include "http/caller.h"
#include "http/context.h"
#include "http/problem.h"
#include "http/routes/past.h"
#include "http/routes/routes.h"

namespace distkv::http {

using wire::Json;

namespace {

constexpr std::size_t kNameSegment = 2;  // /v1/keyspaces/{name}/keys
constexpr std::size_t kKeysUsual = 100;
constexpr std::size_t kKeysMax = 1000;

Result<service::ScanFrom> page_in(const wire::HttpTarget& target, service::Consistency& said) {
    said = TRY(http_consistency(target));
    const auto after = TRY(http_number(target, "after", {}));
    const auto limit = TRY(http_number(target, "limit", {.min = 1, .max = kKeysMax}));
    return service::ScanFrom{
        .cursor = after.value_or(0), .keys_max = limit.value_or(kKeysUsual), .may_leave_out = true};
}

Task<OrProblem<HttpReply>> tell(service::Service& service, const HttpTurn& turn) {
    service::Consistency said;
    service::ScanFrom from = CO_TRY(page_in(turn.target, said));
    HttpContext context =
        CO_TRY(http_context(service, turn, turn.target.segments.at(kNameSegment), {"scan"}));
    CO_TRY(http_read_level(turn, said, context));
    const model::Context asked = context;  // A page need not be as recent as the one before.
    const std::size_t wanted = from.keys_max;
    Json::Array keys;
    Json::Array left_out;
    // A page from the cluster may be empty without being the last, or have only hidden keys.
    const MonoTime due = turn.budget.deadline() - turn.budget.left(service.world().mono_now()) / 2;
    do {
        from.keys_max = wanted - keys.size();
        const auto page = co_await service.cluster().scans().scan(asked, from);
        if (!page) {
            co_return http_failure(service, context, page.error(), false);
        }
        note_seen(context, page->at);
        for (const service::ScannedKey& each : page->keys) {
            if (!turn.caller->may_see("scan", context.keyspace_name, each.key)) {
                continue;
            }
            Json::Object key;
            add_bytes(key, "key", each.key);
            key.emplace_back("type", commands::type_name(each.type));
            if (std::string home = service.cluster().topology().home_of(asked.keyspace, each.key);
                !home.empty()) {
                key.emplace_back("home", std::move(home));
            }
            keys.emplace_back(std::move(key));
        }
        left_out.insert(left_out.end(), page->left_out.begin(), page->left_out.end());
        from.cursor = page->next;
    } while (from.cursor != 0 && keys.size() < wanted && service.world().mono_now() < due);
    Json::Object answer{{"keys", std::move(keys)},
                        {"next", from.cursor == 0 ? Json() : Json(std::to_string(from.cursor))}};
    if (!left_out.empty()) {
        answer.emplace_back("left_out", std::move(left_out));
    }
    HttpReply reply = http_json(Json(std::move(answer)).line() + '\n');
    add_session(reply, service, context);
    co_return reply;
}

}  // namespace

HttpRoute keys_route(service::Service& service) {
    return {.method = "GET",
            .path = "/v1/keyspaces/{name}/keys",
            .what =
                "Lists the keys of a keyspace in pages of about 100, or ?limit=; ?after= takes the "
                "previous page's `next`.",
            .answer = [&service](const HttpTurn& turn) { return or_problem(tell(service, turn)); },
            .permission = Permission::kUser,
            .name = "listKeys",
            .query = {"after", "limit", "level", "max_staleness", "max_versions", "on_lag",
                      "on_partition"},
            .headers = context_headers(),
            .answers = {{200, {"KeyPage"}, {"X-DistKV-Session"}}}};
}

}  // namespace distkv::http
