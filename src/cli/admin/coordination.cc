// `distkv idempotency|lock|reservation|id|saga|stream|index ...`: each verb sends a call of
// gateway/coordination_calls.h, and takes its arguments from there.

#include "cli/admin/verbs.h"
#include "cli/text/format.h"
#include "commands/words.h"
#include "gateway/coordination_calls.h"
#include "time/hlc.h"
#include "wire/base64.h"
#include "wire/http/http_target.h"
#include "wire/json.h"
#include "wire/resp/resp_request.h"

namespace distkv::cli {

using gateway::CoordinationCall;
using gateway::is_integer_argument;
using wire::Json;

namespace {

using CallLocation = CoordinationCall::Argument::Location;

struct CallVerb {
    const char* name;
    std::string_view call;
    const char* one_line;
    std::string_view text;
    std::string_view example;
    std::string_view sentence = {};    // "{}" is the answer's only member. Empty: print all.
    std::string_view without_id = {};  // The call that is sent if the id is left out.
};

struct CallOptions {
    std::optional<std::string> keyspace;
    std::map<std::string_view, std::optional<std::string>> given;
    std::vector<std::string> words;  // The steps of a saga, or events.
    std::uint64_t limit = 1000;
    std::map<std::string, std::optional<std::string>> headers;
};

const CoordinationCall& call_named(std::string_view name) {
    const auto calls = gateway::coordination_calls();
    const auto found = std::ranges::find(calls, name, &CoordinationCall::name);
    CHECK(found != calls.end(), name);
    return *found;
}

// ---- From the command line to a request

Json word_json(std::string_view word) {
    return wire::is_text(word) ? Json(word)
                               : Json(Json::Object{{"$base64", wire::to_base64(word)}});
}

// Each text is a command. One that begins with UNDO compensates the step before it.
Result<Json> saga_steps_json(const std::vector<std::string>& texts) {
    using enum wire::InlineWords::Found;
    std::vector<Json::Object> steps;
    for (const std::string& text : texts) {
        std::string line = text;
        wire::InlineWords splitter(line);
        Json::Array words;
        std::string_view word;
        auto found = splitter.next(word);
        const bool undoes = found == kWord && commands::upper_case(word) == "UNDO";
        for (found = undoes ? splitter.next(word) : found; found == kWord;
             found = splitter.next(word)) {
            words.push_back(word_json(word));
        }
        if (found != kEnd || words.empty()) {
            return fail(Errc::kInvalid,
                        in_quotes(text) + " is no command; write one like 'INCRBY bob 5'");
        }
        if (undoes && (steps.empty() || steps.back().size() > 1)) {
            return fail(Errc::kInvalid,
                        in_quotes(text) + " follows no step; put one UNDO behind its step");
        }
        (undoes ? steps.back() : steps.emplace_back())
            .emplace_back(undoes ? "undo" : "command", std::move(words));
    }
    return Json(Json::Array(steps.begin(), steps.end()));
}

Result<Json> events_json(const std::vector<std::string>& words) {
    if (words.size() % 3 != 0) {
        return fail(Errc::kInvalid, "each event needs three words: its id, type and data");
    }
    Json::Array events;
    for (std::size_t i = 0; i < words.size(); i += 3) {
        events.emplace_back(Json::Object{{"id", word_json(words[i])},
                                         {"type", word_json(words[i + 1])},
                                         {"data", word_json(words[i + 2])}});
    }
    return Json(std::move(events));
}

Result<Json> argument_json(std::string_view name, const std::string& text) {
    using namespace std::chrono;
    if (name.starts_with("ttl")) {
        const Duration unit = name == "ttl" ? seconds(1) : milliseconds(1);
        const Duration span = TRY(parse_span(text, {unit, days(365)}));
        return Json(std::int64_t{(span + unit - Duration(1)) / unit});
    }
    if (!is_integer_argument(name)) {
        return word_json(text);
    }
    const bool is_negative = name == "add" && text.starts_with('-');
    const auto size = static_cast<std::int64_t>(
        TRY(parse_whole(text.substr(is_negative ? 1 : 0), {.max = INT64_MAX})));
    return Json(is_negative ? -size : size);
}

Result<admin::HttpQuestion> call_question(const CoordinationCall& call,
                                          const CallOptions& options) {
    // The node gives up before this program does, so that it can say what has happened.
    admin::HttpQuestion question{
        .method = std::string(call.method), .target = "", .fields = {{"X-DistKV-Timeout", "9s"}}};
    for (const auto& [name, value] : options.headers) {
        if (value && printable(*value) != *value) {
            return fail(Errc::kInvalid, in_quotes(*value) + " must be printable text");
        }
        if (value) {
            question.fields.push_back({name, *value});
        }
    }
    const wire::HttpTarget path = *wire::parse_http_target(call.path);
    for (const std::string_view segment : path.segments) {
        wire::append_path_segment(question.target,
                                  segment == "{keyspace}" ? options.keyspace.value_or("")
                                  : segment.starts_with('{')
                                      ? *options.given.at(segment.substr(1, segment.size() - 2))
                                      : segment);
    }
    if (call.method == "GET") {
        wire::append_query_parameter(question.target, "level", "strong");
    }
    Json::Object body;
    for (const CoordinationCall::Argument& each : call.arguments()) {
        const auto given = options.given.find(each.name);
        if (each.name == "steps") {
            body.emplace_back(each.name, TRY(saga_steps_json(options.words)));
        } else if (each.name == "events") {
            body.emplace_back(each.name, TRY(events_json(options.words)));
        } else if (each.location == CallLocation::kIfMatch) {
            if (const std::string& version = *given->second; !commands::says(version, "ANY")) {
                const auto number = TRY(parse_whole(version, {.max = INT64_MAX}));
                question.fields.push_back({"If-Match", fmt::format("\"{}\"", number)});
            }
        } else if (given != options.given.end() && given->second) {
            Json value = TRY(argument_json(each.name, *given->second));
            if (each.location == CallLocation::kQuery) {
                wire::append_query_parameter(question.target, each.name, *given->second);
            } else if (each.location == CallLocation::kBody) {
                body.emplace_back(each.name, std::move(value));
            }
        }
    }
    question.is_json = !body.empty();
    question.body = body.empty() ? "" : Json(std::move(body)).line();
    return question;
}

const CoordinationCall& call_for(const CallVerb& verb, const CallOptions& options) {
    return call_named(verb.without_id.empty() || options.given.at("id") ? verb.call
                                                                        : verb.without_id);
}

// ---- From the answer to the terminal

Task<Result<Json>> send_call(const AdminClient& client, admin::HttpQuestion question) {
    const bool writes = question.method != "GET";
    question.endpoint = client.at();
    const Result<admin::HttpCallResult> said = co_await client.send(std::move(question));
    if (!said || said->status >= 300) {
        const std::string why = said ? said->problem() : said.error().detail;
        const bool is_unknown = !said && said.error().code == Errc::kUnknown;
        co_return fail(Errc::kInvalid,
                       writes && is_unknown ? why + "; it may have taken effect" : why);
    }
    const Result<Json> json = wire::parse_json(said->status == 204 ? "{}" : said->body);
    co_return json && json->members() != nullptr
        ? json
        : fail(Errc::kInvalid, client.url() + " does not answer as a node of DistKV does");
}

// Returns the title and the text of a member: "expires_in_ms" becomes "expires in" and "29.9s".
std::pair<std::string, std::string> member_text(std::string name, const Json& value) {
    std::string text = shown(value);
    if (name.ends_with("_ms") && value.number()) {
        name.resize(name.size() - 3);
        const std::chrono::milliseconds span(*value.number());
        text = name == "at" ? time::to_string(WallTime(span)) : short_text(span);
    }
    std::ranges::replace(name, '_', ' ');
    return {printable(name), text.empty() ? "-" : text};
}

// The first item gives the columns.
void print_items(const Json::Array& items, std::string_view keyspace, const Output& output) {
    if (items.empty() || items.front().members() == nullptr) {
        output.out << "There are none in keyspace " << printable(keyspace) << ".\n";
        return;
    }
    const Json::Object& first = *items.front().members();
    std::vector<Column> columns;
    for (const auto& [name, value] : first) {
        columns.push_back(
            {member_text(name, value).first, value.number() ? Align::kRight : Align::kLeft});
    }
    Table table(std::move(columns));
    for (const Json& item : items) {
        std::vector<Cell> cells;
        for (const auto& [name, any] : first) {
            cells.emplace_back(
                member_text(name, item.find(name) ? *item.find(name) : Json()).second);
        }
        table.row(std::move(cells));
    }
    table.print(output);
}

void print_answer(const CallVerb& verb, const Json& answer, std::string_view keyspace,
                  const Output& output) {
    const Json::Object& members = *answer.members();
    if (output.json) {
        output.out << answer.line() << "\n";
    } else if (!verb.sentence.empty()) {
        output.out << fmt::format(fmt::runtime(verb.sentence),
                                  members.empty() ? "" : shown(members.front().second))
                   << "\n";
    } else {
        for (const auto& [name, value] : members) {
            if (name == "replies") {  // Those of a saga's steps are values, and make no table.
                output.out << "replies: " << value.line() << "\n";
            } else if (value.items() != nullptr) {
                print_items(*value.items(), keyspace, output);
            } else if (name != "truncated") {
                const auto [title, text] = member_text(name, value);
                output.out << title << ": " << text << "\n";
            }
        }
    }
}

// Follows the cursor. Pages may repeat an item, and come in no order.
Task<Result<Json>> list_all(const AdminClient& client, admin::HttpQuestion first,
                            std::uint64_t limit) {
    std::map<std::string, Json> by_name;
    std::string cursor = "0";
    do {
        admin::HttpQuestion question = first;
        wire::append_query_parameter(question.target, "after", cursor);
        const Json page = CO_TRY(co_await send_call(client, std::move(question)));
        const Json* const items = page.find("items");
        if (items == nullptr || items->items() == nullptr || page.find("next") == nullptr) {
            co_return fail(Errc::kInvalid, client.url() + " has answered with no list");
        }
        for (const Json& item : *items->items()) {
            by_name[admin::plain_text(item.find("name") ? *item.find("name") : item)] = item;
        }
        cursor = admin::plain_text(*page.find("next"));
    } while (!cursor.empty() && by_name.size() <= limit);
    Json::Array items;
    for (auto each = by_name.begin(); each != by_name.end() && items.size() < limit; ++each) {
        items.push_back(std::move(each->second));
    }
    co_return Json(
        Json::Object{{"items", std::move(items)}, {"truncated", by_name.size() > limit}});
}

// A script must be able to tell an audit that fails, or a saga that is not done, by the exit code.
Result<void> verdict_of(const CoordinationCall& call, const Json& answer) {
    const auto member = [&answer](const char* name) {
        return answer.find(name) == nullptr ? "" : shown(*answer.find(name));
    };
    if (call.name == "auditStock" && member("ok") != "true") {
        return fail(Errc::kCorrupt, "the units of the stock do not add up");
    }
    if (call.name == "runSaga" && member("state") != "done") {
        return fail(Errc::kInvalid, "the saga is not done, but " + member("state"));
    }
    return {};
}

Task<Result<void>> run_call_verb(const AdminClient& client, const CallVerb& verb,
                                 CallOptions options, const Output& output) {
    options.keyspace = CO_TRY(co_await keyspace_or_own(client, options.keyspace));
    const CoordinationCall& call = call_for(verb, options);
    admin::HttpQuestion question = CO_TRY(call_question(call, options));
    Task<Result<Json>> asking = call.lists() ? list_all(client, std::move(question), options.limit)
                                             : send_call(client, std::move(question));
    const Json answer = CO_TRY(co_await std::move(asking));
    print_answer(verb, answer, *options.keyspace, output);
    if (call.lists() && !output.json && *answer.find("truncated")->yes()) {
        output.out << "There are more; raise --limit, or choose some with --match.\n";
    }
    co_return verdict_of(call, answer);
}

// ---- The verbs

// The arguments that a call requires become positional arguments, in the order of its Redis
// command. The optional ones become options.
void add_call_verb(AdminVerbs& verbs, CallOptions& options, const CallVerb& verb) {
    const CoordinationCall& call = call_named(verb.call);
    Verb added = verbs.add(verb.name, verb.one_line,
                           [verb, &options](const AdminClient& client, const Output& output) {
                               return run_call_verb(client, verb, options, output);
                           });
    for (const CoordinationCall::Argument& each : call.arguments()) {
        if (each.name == "steps") {
            added.required({"steps", "COMMAND"}, options.words,
                           "A step, or UNDO and its compensation");
        } else if (each.name == "events") {
            added.required({"events", "ID TYPE DATA"}, options.words, "Three words for each event");
        } else if (each.location == CallLocation::kIfMatch) {
            added.required({"version", "N"}, options.given[each.name],
                           "The version that the stream must have: 0 if it is new, or any");
        } else if (each.name == "count" && call.lists()) {
            added.option({"--limit", "N"}, options.limit, "At most this many (default 1000)",
                         {.min = 1});
        } else if (!each.name.empty() && each.name != "after") {
            const std::string name(each.name.substr(0, each.name.find("_ms")));
            const std::string type = name == "ttl"                    ? "TIME"
                                     : is_integer_argument(each.name) ? "N"
                                                                      : commands::upper_case(name);
            const bool is_option = each.is_optional || !each.otherwise.empty();
            added.option({(is_option ? "--" : "") + name, type}, options.given[each.name],
                         gateway::call_argument(each.name).help.data());
            if (!is_option && (name != "id" || verb.without_id.empty())) {
                added.required();
            }
        }
    }
    if (call.takes_guards()) {
        added
            .option({"--idempotent", "KEY"}, options.headers["Idempotency-Key"],
                    "A repeat with this key changes nothing, and gets the first answer")
            .option({"--fence", "'LOCK TOKEN'"}, options.headers["X-DistKV-Fence"],
                    "Only while that token holds that lock");
    }
    added.option({"--keyspace", "NAME"}, options.keyspace, kKeyspaceHelp)
        .check([verb, &options]() -> Result<void> {
            static_cast<void>(TRY(call_question(call_for(verb, options), options)));
            return {};
        })
        .help(verb.text, {verb.example});
}

void add_call_family(AdminVerbs& verbs, const char* name, const char* one_line,
                     std::string_view text, std::initializer_list<CallVerb> all) {
    std::string examples = "Try:";
    for (const CallVerb& verb : all) {
        examples += fmt::format("\n  distkv {} {}{}{}", name, verb.name,
                                verb.example.empty() ? "" : " ", verb.example);
    }
    auto& options = verbs.family<CallOptions>(name, one_line, text, std::move(examples));
    for (const CallVerb& verb : all) {
        add_call_verb(verbs, options, verb);
    }
}

}  // namespace

void add_idempotency_verbs(AdminVerbs& verbs) {
    add_call_family(
        verbs, "idempotency", "Show idempotency keys, and their repeats",
        "A write with an idempotency key takes effect once, however often it is sent. Give the key "
        "with the prefix IDEMPOTENT, or the header Idempotency-Key.",
        {{"list", "listIdempotencyKeys", "List the keys that are remembered",
          "A repeat got the stored reply. A refused request had the same key and another body.",
          "--match 'order:*'"},
         {"show", "getIdempotencyKey", "Show one key",
          "The exit code is 1 if no write has had that key, or it has expired.", "order:17"}});
}

void add_lock_verbs(AdminVerbs& verbs) {
    add_call_family(
        verbs, "lock", "Take, release and show locks with fencing tokens",
        "A lock has one holder, until it is released or its time is up. A write that carries the "
        "lock's token takes effect only while that token holds the lock.",
        {{"acquire", "acquireLock", "Take a lock, and print its token",
          "It does not wait: the exit code is 1 if another holds the lock.",
          "report 30s --holder worker-1", "{}"},
         {"renew", "renewLock", "Give a lock that you hold a new lifetime",
          "The time counts from now. The exit code is 1 if the token is stale.",
          "report 30s \"$token\"", "{}"},
         {"release", "releaseLock", "Release a lock that you hold",
          "The exit code is 1 if the token is stale; the lock is left as it is.",
          "report \"$token\"", "Released."},
         {"list", "listLocks", "List the locks that are held",
          "These are the locks of applications. distkv txn list shows those of transactions.", ""},
         {"show", "getLock", "Show who holds a lock", "The exit code is 1 if nobody does.",
          "report"}});
}

void add_reservation_verbs(AdminVerbs& verbs) {
    add_call_family(
        verbs, "reservation", "Reserve and sell units of a stock, never too many",
        "Each unit of a stock is free, held by a reservation, or sold. A reservation that is not "
        "committed in time frees its units.",
        {{"stock", "addStock", "Add units to a stock, or take free ones away",
          "The first call makes the stock.", "seats 100", "{} free."},
         {"reserve", "reserve", "Hold units for a while",
          "The same id again changes nothing. The exit code is 1 if too few units are free.",
          "seats order:17 2 --ttl 10m", "Reserved; {} free."},
         {"commit", "commitReservation", "Sell the units of a reservation",
          "The exit code is 1 if it has expired, or was cancelled.", "seats order:17",
          "Committed."},
         {"cancel", "cancelReservation", "Free the units of a reservation",
          "The exit code is 1 if they are sold already.", "seats order:17", "Cancelled."},
         {"list", "listStocks", "List the stocks", "Free, held and sold add up to the total.", ""},
         {"show",
          "getReservation",
          "Show a stock, or one of its reservations",
          "Without an id, it shows the stock.",
          "seats order:17",
          {},
          "getStock"},
         {"audit", "auditStock", "Check that the units of a stock add up",
          "It counts the reservations. The exit code is 1 if the stock says otherwise.", "seats"},
         {"failures", "listStockFailures", "List the reservations that have failed",
          "The newest comes first.", "seats --count 5"}});
}

void add_id_verbs(AdminVerbs& verbs) {
    add_call_family(
        verbs, "id", "Make unique ids, and numbers of sequences",
        "No two calls get the same id, or the same number of a sequence, at whichever nodes.",
        {{"new", "newId", "Print a unique id", "The node makes it without asking another.", "",
          "{}"},
         {"next", "nextNumber", "Print a number of a sequence",
          "Each node leases a block of numbers. So they have gaps, and two nodes give them out of "
          "order.",
          "invoices", "{}"},
         {"list", "listSequences", "List the sequences", "The first number makes a sequence.", ""},
         {"show", "getSequence", "Show how far a sequence has come",
          "Nodes have leased the numbers up to there. Some may be unused.", "invoices"}});
}

void add_saga_verbs(AdminVerbs& verbs) {
    add_call_family(
        verbs, "saga", "Run and show sagas: steps with compensations",
        "Each step of a saga commits by itself, exactly once. If one fails, the compensations of "
        "the earlier steps run in reverse. The cluster carries on if the client or a node dies.",
        {{"run", "runSaga", "Run a saga, and wait some seconds for its end",
          "Quote each command. The exit code is 0 only if the saga is done. The same saga again "
          "runs nothing twice, so repeat it to wait longer.",
          "trip:7 'DECR seats' 'UNDO INCR seats' 'RPUSH tickets ann'"},
         {"list", "listSagas", "List the sagas",
          "A saga is running, done, compensating, compensated or abandoned.", "--match 'trip:*'"},
         {"show", "getSaga", "Show how far a saga has come",
          "The error is that of the step that has failed.", "trip:7"},
         {"abandon", "abandonSaga", "End a saga where it stands",
          "This is for a compensation that can never succeed. No further step or compensation "
          "runs, so mend the keys by hand.",
          "trip:7"}});
}

void add_stream_verbs(AdminVerbs& verbs) {
    add_call_family(
        verbs, "stream", "Append events to a stream, read them, and fold them into a state",
        "An event stream only grows. Each event has a version, and an id that its client chooses. "
        "A reducer is a function of FUNCTION LOAD that makes the next state of a state and an "
        "event.",
        {{"append", "appendEvents", "Append events, and print the new version",
          "The exit code is 1 if the stream is at another version. The same events again change "
          "nothing, so repeat an append whose outcome is unknown.",
          "acct:1 0 pay-1 deposited 100", "{}"},
         {"read", "readEvents", "Show events, the oldest first",
          "It shows 100 unless you give a count, and fewer if they are large.",
          "acct:1 --from 5 --count 10"},
         {"state", "getStreamState", "Fold the events with a reducer, and show the state",
          "The state is JSON. Its version is that of the last event in it.",
          "acct:1 balance --moment -10m"}});
    add_stream_archive_verbs(verbs);
}

void add_index_query_verb(AdminVerbs& verbs) {
    add_call_verb(verbs, verbs.more_options<CallOptions>(),
                  {"query", "queryIndex", "Show the keys whose term lies in a range",
                   "Numbers come before texts. --keyspace names the source of the index.",
                   "by_age --keyspace shop --min 18 --max 65"});
}

}  // namespace distkv::cli
