// TRACE key [SINCE moment] [LIMIT n]
#include "resp/answer.h"
#include "resp/handlers/handlers.h"

namespace distkv::resp::answer {

using wire::Json;

namespace {

void say_json(const Json& value, wire::RespWriter& out) {
    if (const Json::Object* const members = value.members()) {
        out.map(members->size());
        for (const auto& [name, member] : *members) {
            out.bulk(name);
            say_json(member, out);
        }
    } else if (const Json::Array* const items = value.items()) {
        out.array(items->size());
        for (const Json& item : *items) {
            say_json(item, out);
        }
    } else if (value.text() != nullptr) {
        out.bulk(*value.text());
    } else if (const auto number = value.yes() ? std::uint64_t{*value.yes()} : value.number()) {
        out.integer(static_cast<std::int64_t>(*number));
    } else {
        out.null();
    }
}

}  // namespace

Task<Result<void>> trace(Turn& turn) {
    service::TraceQuery query{CO_TRY(keyspace_of(turn)), Bytes(turn.words[1])};
    for (auto rest = turn.words.subspan(2); !rest.empty(); rest = rest.subspan(2)) {
        const std::int64_t number = rest.size() > 1 ? integer_in(rest[1]).value_or(0) : 0;
        if (says(rest[0], "SINCE") && rest.size() > 1) {
            query.since = rest[1];
        } else if (says(rest[0], "LIMIT") && number > 0) {
            query.limit = static_cast<std::uint64_t>(number);
        } else {
            co_return refuse("ERR use TRACE key [SINCE moment] [LIMIT n]");
        }
    }
    say_json(CO_TRY(co_await turn.service.trace(std::move(query))), turn.out);
    co_return Result<void>();
}

}  // namespace distkv::resp::answer
