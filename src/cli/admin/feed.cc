// `distkv feed`: follows the changes of a keyspace.
#include "service/feed.h"

#include "cli/admin/verbs.h"
#include "cli/text/format.h"
#include "wire/http/http_target.h"

namespace distkv::cli {

using wire::Json;

namespace {

constexpr int kUnavailable = 503;

struct FeedOptions {
    std::optional<std::string> keyspace;
    std::string from = "now";
    std::string match = "*";
    std::uint64_t limit = UINT64_MAX;
};

// Returns the member, or its twin in base64; else an empty text.
std::string feed_text(const Json& object, const std::string& name) {
    if (const Json* const found = object.find(name)) {
        return found->text() != nullptr ? printable(*found->text()) : printable(found->line());
    }
    const Json* const binary = object.find(name + "_base64");
    return binary == nullptr ? "" : "base64:" + printable(binary->line());
}

std::string line_of_change(const Json& change) {
    std::string line = fmt::format("{}  {:7}  {}{}  {}", feed_text(change, "time"),
                                   feed_text(change, "event"), feed_text(change, "key"),
                                   feed_text(change, "slots"), feed_text(change, "value"));
    const Json* const elements = change.find("elements");
    if (elements != nullptr && elements->items() != nullptr) {
        for (const Json& element : *elements->items()) {
            line += fmt::format("{}{}{} ", element.find("removed") != nullptr ? "-" : "+",
                                feed_text(element, "name"), feed_text(element, "values"));
        }
    }
    return line.substr(0, line.find_last_not_of(' ') + 1);
}

Task<Result<void>> follow_feed(const AdminClient& client, const FeedOptions& options,
                               const Output& output) {
    const std::string keyspace = CO_TRY(co_await keyspace_or_own(client, options.keyspace));
    std::string from = options.from;
    for (std::uint64_t left = options.limit; left > 0 && output.out.good();) {
        admin::HttpQuestion question{.endpoint = client.at(), .target = "/v1/feeds"};
        wire::append_path_segment(question.target, keyspace);
        wire::append_query_parameter(question.target, "from", from);
        wire::append_query_parameter(question.target, "match", options.match);
        // The node must answer well before this program gives up.
        question.target += fmt::format("&wait_ms={}&limit={}", service::kFeedWaitMsMax / 5,
                                       std::min<std::uint64_t>(left, service::kFeedCountMax));
        const auto said = co_await client.send(std::move(question));
        if (said && said->status == kUnavailable) {
            output.err << "Waiting: " << printable(said->problem()) << std::endl;
            co_await client.world().sleep_for(std::chrono::seconds(1));
            continue;
        }
        const Json page = said ? wire::parse_json(said->body).value_or(Json()) : Json();
        const Json* const changes = page.find("changes");
        if (changes == nullptr || changes->items() == nullptr) {
            output.err << (from == options.from ? "" : "It has stopped at " + from + "\n");
            co_return fail(Errc::kInvalid, CO_TRY(said).problem());
        }
        for (const Json& change : *changes->items()) {
            output.out << (output.json ? change.line() : line_of_change(change)) << "\n";
        }
        output.out.flush();
        left -= std::min<std::uint64_t>(left, changes->items()->size());
        from = feed_text(page, "cursor");
    }
    output.err << "To go on: --from " << from << "\n";
    co_return Result<void>();
}

}  // namespace

void add_feed_verb(AdminVerbs& verbs) {
    auto& options = verbs.no_family<FeedOptions>(
        "It prints each change of a key, causes first, until you end it. The keyspace needs a "
        "journal. With --json each line has a cursor, from which a later run can go on.",
        R"(Try:
  distkv keyspace set default journal=1h
  distkv feed
  distkv feed --keyspace shop --from -10m --match 'order:*' --json)");
    verbs
        .add("feed", "Follow the changes of a keyspace (change data capture)", options, follow_feed)
        .option({"--keyspace", "NAME"}, options.keyspace, kKeyspaceHelp)
        .option({"--from", "WHEN"}, options.from, "now, snapshot, a moment like -10m, or a cursor")
        .option({"--match", "PATTERN"}, options.match, "Only keys that match, like 'user:*'")
        .option({"--limit", "N"}, options.limit, "End after this many changes");
}

}  // namespace distkv::cli
