// The commands that read the history of keys: FEED, TRACE and CONFLICTS.
#include "commands/copies/pieces.h"
#include "commands/plan.h"
#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "service/conflict_search.h"
#include "service/feed.h"
#include "time/text.h"

namespace distkv::resp::answer {

namespace {

// FEED FROM now|snapshot|moment|cursor [MATCH pattern] [SLOTS first last] [COUNT n] [BLOCK ms]

constexpr ByteView kFeedSyntax =
    "ERR syntax error; use FEED FROM now|snapshot|moment|cursor [MATCH pattern] [SLOTS first last] "
    "[COUNT n] [BLOCK ms]";

struct FeedWords {
    base::Glob pattern{"*"};
    model::SlotRange slots = {{0}, {model::kSlots}};
    std::uint64_t count = service::kFeedCountUsual;
    std::uint64_t block_ms = 0;
};

Result<std::uint64_t> feed_number(ByteView name, ByteView word, std::uint64_t min,
                                  std::uint64_t max) {
    const auto number = integer_in(word);
    if (!number || std::cmp_less(*number, min) || std::cmp_greater(*number, max)) {
        return refuse("ERR {} takes a number from {} to {}", name, min, max);
    }
    return static_cast<std::uint64_t>(*number);
}

Result<FeedWords> feed_words(wire::RespArguments words) {
    if (!says(words[1], "FROM")) {
        return refuse(kFeedSyntax);
    }
    FeedWords feed;
    for (auto rest = words.subspan(3); !rest.empty(); rest = rest.subspan(2)) {
        const ByteView name = rest.size() > 1 ? rest[0] : "";
        if (says(name, "MATCH")) {
            feed.pattern = TRY(base::Glob::parse(rest[1]));
        } else if (says(name, "COUNT")) {
            feed.count = TRY(feed_number("COUNT", rest[1], 1, service::kFeedCountMax));
        } else if (says(name, "BLOCK")) {
            feed.block_ms = TRY(feed_number("BLOCK", rest[1], 1, service::kFeedWaitMsMax));
        } else if (says(name, "SLOTS") && rest.size() > 2) {
            const std::uint64_t first = TRY(feed_number("SLOTS", rest[1], 0, model::kSlots - 1));
            const std::uint64_t last = TRY(feed_number("SLOTS", rest[2], first, model::kSlots - 1));
            feed.slots = {{first}, {last + 1}};
            rest = rest.subspan(1);
        } else {
            return refuse(kFeedSyntax);
        }
    }
    return feed;
}

void say_changed(const commands::ShownElement& element, wire::RespWriter& out) {
    out.array(element.expires_ms == 0 ? 2 : 3);
    out.bulk(element.name);
    element.is_removed ? out.null() : out.array(element.values.size());
    for (const Bytes& value : element.values) {
        out.bulk(value);
    }
    if (element.expires_ms != 0) {
        out.integer(static_cast<std::int64_t>(element.expires_ms));
    }
}

void say_change(const model::Change& change, wire::RespWriter& out) {
    out.map(change.is_flush() ? 3 : 9);
    say_values(out, "time", to_string(change.at), "event", change.event);
    if (change.is_flush()) {
        out.bulk("slots");
        say_array(out, change.slot.value, change.flushed_until.value - 1);
        return;
    }
    say_values(out, "key", change.key, "type", commands::type_name(change.type));
    say_values(out, "whole", change.is_whole, "value", commands::shown_text(change), "elements");
    const std::vector<commands::ShownElement> elements = commands::shown_elements(change);
    out.array(elements.size());
    for (const commands::ShownElement& element : elements) {
        say_changed(element, out);
    }
    say_values(out, "expires_ms", change.expires_ms, "client", change.client);
}

Task<Result<void>> say_feed(Turn& turn) {
    const FeedWords words = CO_TRY(feed_words(turn.words));
    const auto shows = [&](ByteView key) {
        return words.pattern.matches(key) &&
               turn.client.may_see(turn.command, turn.client.keyspace_name(), key);
    };
    service::Feed feed(turn.service.world(), turn.service.cluster(),
                       {.context = CO_TRY(context_of(turn)),
                        .shows = shows,
                        .pattern = Bytes(words.pattern.pattern()),
                        .slots = words.slots});
    const ByteView from = turn.words[2];
    const ByteView start = says(from, "NOW") ? "now" : says(from, "SNAPSHOT") ? "snapshot" : from;
    CO_TRY(co_await feed.open(start));
    const auto items =
        CO_TRY(co_await feed.next(words.count, std::chrono::milliseconds(words.block_ms)));
    turn.out.map(3);
    const auto mark = feed.cursor().mark();
    say_values(turn.out, "cursor", feed.cursor().text(), "mark");
    mark ? turn.out.bulk(to_string(*mark)) : turn.out.null();
    turn.out.bulk("changes");
    turn.out.array(items.size());
    for (const service::Feed::Item& item : items) {
        say_change(item.change, turn.out);
        turn.client.seen = std::max(turn.client.seen, item.change.at);
    }
    co_return Result<void>();
}

using wire::Json;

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

void say_report(const std::vector<service::Divergence>& groups, wire::RespWriter& out) {
    out.array(groups.size());
    for (const service::Divergence& group : groups) {
        say_map(out, "key", group.last.key, "rule", group.last.rule_name(), "since",
                to_string(group.first), "losers", group.losers);
    }
}

}  // namespace

// A LOST error here is about the feed's cursor, not about the connection's session. So it bypasses
// say_failure(), which would record the session's own loss as reported.
Task<void> feed(Turn& turn) {
    if (const Result<void> said = co_await say_feed(turn); !said) {
        turn.out.error(error_text(said.error(), false));
    }
}

// TRACE key [SINCE moment] [LIMIT n]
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

// CONFLICTS LIST|REPORT [KEY key] [SINCE moment] [FROM id]: the log of the client's region.
Task<Result<void>> conflicts_list(Turn& turn) {
    std::optional<ByteView> key;
    service::ConflictSearch search{[&](const commands::Conflict& row) {
        return key.value_or(row.key) == row.key &&
               turn.client.may_see(turn.command, turn.client.keyspace_name(), row.key);
    }};
    search.is_report = says(turn.words[1], "REPORT");
    for (auto rest = turn.words.subspan(2); !rest.empty(); rest = rest.subspan(2)) {
        const ByteView name = rest.size() > 1 ? rest[0] : "";
        if (says(name, "KEY")) {
            key = rest[1];
        } else if (says(name, "FROM")) {
            search.from = std::max(search.from, std::string(rest[1].substr(0, 64)));
        } else if (says(name, "SINCE")) {
            const Hlc since = CO_TRY(time::parse_past(rest[1], turn.service.world().wall_now()));
            search.from = std::max(search.from, commands::first_conflict_id(since));
        } else {
            co_return refuse(
                "ERR syntax error; use CONFLICTS LIST [KEY key] [SINCE moment] [FROM id]");
        }
    }
    const model::Context context = CO_TRY(context_of(turn));
    CO_TRY(co_await search.add_region(turn.service.cluster(), context));
    turn.out.array(2);
    turn.out.bulk(search.next.empty() ? "0" : search.next);
    if (search.is_report) {
        say_report(search.report(), turn.out);
        co_return Result<void>();
    }
    turn.out.array(search.found.size());
    for (const auto& [id, row] : search.found) {
        say_map(turn.out, "id", row.id(), "key", row.key, "element", row.element, "rule",
                row.rule_name(), "loser", row.loser.value, "loser_vector", row.loser.vector(),
                "winner", row.winner.value, "winner_vector", row.winner.vector());
    }
    co_return Result<void>();
}

}  // namespace distkv::resp::answer
