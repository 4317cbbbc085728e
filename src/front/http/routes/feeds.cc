
#include "base/glob.h"
#include "commands/copies/pieces.h"
#include "commands/plan.h"
#include "http/caller.h"
#include "http/context.h"
#include "http/problem.h"
#include "http/routes/routes.h"
#include "service/feed.h"
#include "wire/base64.h"
#include "wire/json.h"

namespace distkv::http {

using service::Feed;
using wire::Json;

namespace schema {

struct ChangedElement {
    static Fields fields() {
        return {may_have("name"),
                may_have("name_base64"),
                may_have<bool>("removed"),
                may_have<int>("expires_ms"),
                may_have<std::vector<std::string>>("values"),
                may_have<std::vector<std::string>>("values_base64")};
    }
};

struct Change {
    static Fields fields() {
        return {
            has("time"),
            has("event", "As in keyspace notifications: set expire."),
            may_have("key"),
            may_have("key_base64", kInBase64),
            may_have<std::vector<int>>(
                "slots", "Instead of key: the first and the last slot that FLUSHDB has emptied."),
            may_have("type"),
            may_have<bool>("whole", "The key holds nothing else."),
            may_have("value"),
            may_have("value_base64", kInBase64),
            may_have<std::vector<ChangedElement>>("elements"),
            may_have<int>("expires_ms"),
            may_have("client"),
            has("cursor", "Goes on after this change.")};
    }
};

struct FeedPage {
    static Fields fields() {
        return {
            has<std::vector<Change>>("changes"),
            may_have("mark",
                     "No change at or below it will follow. Absent until a snapshot is complete."),
            has("cursor", "The from of the next page.")};
    }
};

}  // namespace schema

namespace {

constexpr ByteView kEventStream = "text/event-stream";
constexpr Duration kMarkEvery = std::chrono::seconds(1);

Json json_of_changed(const commands::ShownElement& element) {
    Json::Object json;
    add_bytes(json, "name", element.name);
    const bool is_text = std::ranges::all_of(element.values, wire::is_text);
    Json::Array values;
    for (const Bytes& value : element.values) {
        values.emplace_back(is_text ? value : wire::to_base64(value));
    }
    if (element.is_removed) {
        json.emplace_back("removed", true);
    } else {
        json.emplace_back(is_text ? "values" : "values_base64", std::move(values));
    }
    if (element.expires_ms != 0) {
        json.emplace_back("expires_ms", element.expires_ms);
    }
    return json;
}

Json json_of_item(const Feed::Item& item) {
    const model::Change& change = item.change;
    Json::Object json{{"time", to_string(change.at)}, {"event", change.event}};
    if (change.is_flush()) {
        json.emplace_back("slots", Json::Array{change.slot.value, change.flushed_until.value - 1});
    } else {
        add_bytes(json, "key", change.key);
        json.emplace_back("type", Bytes(commands::type_name(change.type)));
        json.emplace_back("whole", change.is_whole);
    }
    if (const model::MaybeBytes text = commands::shown_text(change)) {
        add_bytes(json, "value", *text);
    }
    if (!change.elements.empty()) {
        Json::Array elements;
        std::ranges::transform(commands::shown_elements(change), std::back_inserter(elements),
                               json_of_changed);
        json.emplace_back("elements", std::move(elements));
    }
    if (change.expires_ms) {
        json.emplace_back("expires_ms", *change.expires_ms);
    }
    if (!change.client.empty() && wire::is_text(change.client)) {
        json.emplace_back("client", change.client);
    }
    json.emplace_back("cursor", item.after.text());
    return json;
}

Bytes server_event(ByteView name, const service::FeedCursor& cursor, const Json& data) {
    return fmt::format("event: {}\nid: {}\ndata: {}\n\n", name, cursor.text(), data.line());
}

// Returns nullopt if the feed cannot go on. The client then connects again, and hears why.
std::optional<Bytes> events_of(const Feed& feed, const Result<std::vector<Feed::Item>>& items) {
    const Json mark = Json::Object{{"time", to_string(feed.cursor().passed())}};
    if (!items && model::is_lost_in_failover(items.error())) {
        return server_event("lost", feed.cursor(), mark);
    }
    if (!items) {
        const bool passes = items.error().code == Errc::kRetry;
        return passes ? ": " + Json(items.error().detail).line() + "\n\n" : std::optional<Bytes>();
    }
    Bytes events;
    for (const Feed::Item& item : *items) {
        events += server_event("change", item.after, json_of_item(item));
    }
    return events + (feed.cursor().mark() ? server_event("mark", feed.cursor(), mark)
                                          : "id: " + feed.cursor().text() + "\n\n");
}

Task<std::optional<Bytes>> more_events(World& world, Feed& feed) {
    const auto items = co_await feed.next(service::kFeedCountMax, kMarkEvery);
    if (!items) {
        co_await world.sleep_for(kMarkEvery);
    }
    co_return events_of(feed, items);
}

HttpReply feed_page(const Feed& feed, const std::vector<Feed::Item>& items) {
    Json::Array changes;
    std::ranges::transform(items, std::back_inserter(changes), json_of_item);
    Json::Object page{{"changes", std::move(changes)}};
    if (const auto mark = feed.cursor().mark()) {
        page.emplace_back("mark", to_string(*mark));
    }
    page.emplace_back("cursor", feed.cursor().text());
    return http_json(std::move(page));
}

// After a loss, the feed has gone back to where its client must go on.
HttpReply feed_failure(const Feed& feed, const Error& error) {
    if (!model::is_lost_in_failover(error)) {
        return http_problem(error, false);
    }
    return http_problem(Problem::kLostInFailover, error.detail, {{"cursor", feed.cursor().text()}});
}

Task<Result<HttpReply>> begin_feed(service::Service& service, const HttpTurn& turn,
                                   const HttpContext& context) {
    const std::uint64_t rights_version = turn.caller->login().rights_version();
    const auto limit = CO_TRY(http_number(turn.target, "limit", {1, service::kFeedCountMax}));
    const auto wait = CO_TRY(http_number(turn.target, "wait_ms", {0, service::kFeedWaitMsMax}));
    const auto text = std::make_shared<const Bytes>(turn.target.find("match").value_or("*"));
    const base::Glob pattern = CO_TRY(base::Glob::parse(*text));
    auto shows = [&caller = *turn.caller, name = context.keyspace_name, text,
                  pattern](ByteView key) {
        return pattern.matches(key) && caller.may_see("feed", name, key);
    };
    const model::Context of_feed{.keyspace = context.keyspace,
                                 .seen = context.seen,
                                 .client = context.client,
                                 .reply_bytes_max = turn.caller->login().reply_bytes_max()};
    const auto feed = std::make_shared<Feed>(
        service.world(), service.cluster(),
        Feed::Options{.context = of_feed, .shows = std::move(shows), .pattern = *text});
    const auto& fields = turn.request.fields;
    const ByteView from = wire::find_field(fields, "Last-Event-ID")
                              .value_or(turn.target.find("from").value_or("now"));
    if (const Result<void> opened = co_await feed->open(from); !opened) {
        co_return feed_failure(*feed, opened.error());
    }
    const bool streams = wire::find_field(fields, "Accept").value_or("").contains(kEventStream);
    // A router forwards only complete answers. Behind one, the stream ends after each batch, and
    // the client reconnects.
    const bool is_routed = wire::find_field(fields, "Via").value_or("").contains("distkv");
    const Duration patience = !streams    ? std::chrono::milliseconds(wait.value_or(0))
                              : is_routed ? kMarkEvery
                                          : Duration::zero();
    const auto items = co_await feed->next(limit.value_or(service::kFeedCountUsual), patience);
    // If the keyspace was renamed meanwhile, the user has no rights under the old name. The feed
    // has then hidden changes, and its cursor has moved past them, so the page must not be sent.
    if (!turn.caller->login().check_same(rights_version)) {
        co_return fail(Errc::kRetry, "the rights of the user have changed; ask again");
    }
    const std::optional<Bytes> events = streams ? events_of(*feed, items) : std::nullopt;
    if (!events) {
        co_return items ? feed_page(*feed, *items) : feed_failure(*feed, items.error());
    }
    HttpReply reply{.fields = {{"Content-Type", Bytes(kEventStream)}}, .body = *events};
    if (is_routed) {
        reply.body += "retry: 50\n\n";
    } else {
        reply.more = [&service, feed] { return more_events(service.world(), *feed); };
    }
    co_return reply;
}

Task<OrProblem<HttpReply>> tell_feed(service::Service& service, const HttpTurn& turn) {
    const HttpContext context =
        CO_TRY(http_context(service, turn, turn.target.segments.at(2), {"feed"}));
    co_return CO_TRY(co_await begin_feed(service, turn, context));
}

}  // namespace

HttpRoute feeds_route(service::Service& service) {
    return {{"readFeed", "GET", "/v1/feeds/{keyspace}", Permission::kUser,
             "Lists the changes of a keyspace after ?from=, for change data capture. With Accept: "
             "text/event-stream it follows them."},
            {parameters({"from match limit wait_ms X-Region X-DistKV-Session Last-Event-ID"})},
            {{200, {schema_of<schema::FeedPage>, media(kEventStream)}}},
            [&service](const HttpTurn& turn) { return or_problem(tell_feed(service, turn)); }};
}

}  // namespace distkv::http
