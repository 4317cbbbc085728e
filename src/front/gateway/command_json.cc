#include "gateway/command_json.h"

#include "http/fields.h"
#include "http/problem.h"
#include "wire/base64.h"
#include "wire/json.h"

namespace distkv::gateway {

using http::Problem;
using wire::Json;
using wire::RespValue;

namespace {

// An object whose only member has one of these names is no map.
constexpr const char* kBinaryTag = "$base64";
constexpr const char* kPairsTag = "$pairs";
constexpr const char* kErrorTag = "$error";

// Any other code of an error is kCommandFailed.
constexpr std::pair<ByteView, Problem> kProblemOfCode[] = {
    {"UNKNOWN ", Problem::kUnknownOutcome},
    {"TRYAGAIN ", Problem::kNothingHappened},
    {"LAGGING ", Problem::kLagging},
    {"LOST ", Problem::kLostInFailover},
    {"OOM ", Problem::kNoRoom},
    {"WRONGTYPE ", Problem::kWrongType},
    {"NOPERM ", Problem::kForbidden},
    {"ERR ACL failure in script: ", Problem::kForbidden},
    {"CONFLICT ", Problem::kConflict},
    {"FENCED ", Problem::kFenced},
    {"MISMATCH ", Problem::kMismatch},
    {"WRONGVERSION ", Problem::kConditionFailed},
    {"SOLDOUT ", Problem::kSoldOut},
    {"EXPIRED ", Problem::kExpired},
    {"NOTFOUND ", Problem::kNoSuchName},
    {"SIBLINGS ", Problem::kSiblings},
};

std::optional<Bytes> bytes_in_word(const Json& word) {
    if (word.text() != nullptr) {
        return *word.text();
    }
    if (word.members() != nullptr) {
        const Json* const binary = word.find(kBinaryTag);
        return word.members()->size() == 1 && binary != nullptr && binary->text() != nullptr
                   ? wire::from_base64(*binary->text())
                   : std::nullopt;
    }
    const Bytes text = word.line();
    return ByteView("-0123456789").contains(text.front()) ? std::optional(text) : std::nullopt;
}

Json problem_json(ByteView error) {
    return *wire::parse_json(command_problem(error).body);
}

Json text_json(ByteView bytes) {
    return wire::is_text(bytes) ? Json(bytes)
                                : Json(Json::Object{{kBinaryTag, wire::to_base64(bytes)}});
}

// A map becomes a JSON object if its keys are distinct texts that cannot be mistaken for a tag.
// Otherwise it becomes a list of pairs.
Json map_json(const std::vector<RespValue>& items) {
    std::set<ByteView> names{kBinaryTag, kPairsTag, kErrorTag};
    bool is_object = true;
    for (std::size_t i = 0; i < items.size() && is_object; i += 2) {
        const RespValue& key = items[i];
        is_object = (key.kind == RespValue::Kind::kBulk || key.kind == RespValue::Kind::kSimple) &&
                    wire::is_text(key.text) && names.insert(key.text).second;
    }
    Json::Object members;
    Json::Array pairs;
    for (std::size_t i = 0; i < items.size(); i += 2) {
        if (is_object) {
            members.emplace_back(items[i].text, reply_json(items[i + 1]));
        } else {
            pairs.emplace_back(Json::Array{reply_json(items[i]), reply_json(items[i + 1])});
        }
    }
    if (!is_object) {
        members.emplace_back(kPairsTag, std::move(pairs));
    }
    return members;
}

bool is_error(const RespValue& reply) {
    return reply.kind == RespValue::Kind::kError;
}

// An initializer list would copy the value, which may be large.
Json object_of(const char* name, Json value) {
    Json::Object members;
    members.emplace_back(name, std::move(value));
    return members;
}

}  // namespace

Result<Bytes> word_in(const Json& word, const std::string& where) {
    if (std::optional<Bytes> bytes = bytes_in_word(word)) {
        return *std::move(bytes);
    }
    return fail(Errc::kInvalid,
                fmt::format(R"({} must be a string, a number, or bytes like {{"{}":"/w=="}})",
                            where, kBinaryTag));
}

Result<std::vector<Bytes>> words_in(const Json& command, const std::string& where) {
    if (command.items() == nullptr || command.items()->empty()) {
        return fail(Errc::kInvalid, where + R"( must be a list like ["GET","greeting"])");
    }
    std::vector<Bytes> words;
    for (const Json& each : *command.items()) {
        Bytes word = TRY(word_in(each, fmt::format("{}[{}]", where, words.size())));
        words.push_back(std::move(word));
    }
    return words;
}

Json reply_json(const RespValue& reply) {
    // Most parsers of JSON would round a greater integer in silence (RFC 7493 2.2).
    constexpr std::int64_t kExactMax = (std::int64_t{1} << 53) - 1;
    using enum RespValue::Kind;
    switch (reply.kind) {
        case kNull:
            return {};
        case kBoolean:
            return reply.integer != 0;
        case kInteger:
            return reply.integer >= -kExactMax && reply.integer <= kExactMax
                       ? Json(reply.integer)
                       : Json(std::to_string(reply.integer));
        case kReal:
            return std::isfinite(reply.real) ? Json(reply.real)
                                             : Json(fmt::format("{}", reply.real));
        case kSimple:
        case kBulk:
        case kBigNumber:
            return text_json(reply.text);
        case kVerbatim:
            return text_json(ByteView(reply.text).substr(reply.text.find(':') + 1));
        case kError:
            return Json::Object{{kErrorTag, problem_json(reply.text)}};
        case kMap:
            return map_json(reply.items);
        case kArray:
        case kSet:
        case kPush:
            break;
    }
    Json::Array items;
    std::ranges::transform(reply.items, std::back_inserter(items), reply_json);
    return items;
}

Result<CommandBatch> parse_batch(ByteView body) {
    const Json json = TRY(wire::parse_json(body));
    TRY(http::check_members(json, {"command", "commands", "atomic"}));
    const Json* const one = json.find("command");
    const Json* const several = json.find("commands");
    const Json* const atomic = json.find("atomic");
    if ((one == nullptr) == (several == nullptr)) {
        return fail(Errc::kInvalid, R"(the body needs either command or commands; )"
                                    R"(for example: {"command":["GET","greeting"]})");
    }
    if (atomic != nullptr && !atomic->yes()) {
        return fail(Errc::kInvalid, "atomic must be true or false");
    }
    if (one != nullptr) {
        if (atomic != nullptr && *atomic->yes()) {
            return fail(Errc::kInvalid, "atomic needs commands instead of command");
        }
        auto words = TRY(words_in(*one, "command"));
        return CommandBatch{.commands = {std::move(words)}, .is_single = true};
    }
    const Json::Array* const all = several->items();
    if (all == nullptr || all->empty() || all->size() > CommandBatch::kCommandsMax) {
        return fail(Errc::kInvalid, "commands must be a list of 1 to {} commands",
                    CommandBatch::kCommandsMax);
    }
    CommandBatch batch{.is_atomic = atomic != nullptr && *atomic->yes()};
    for (const Json& each : *all) {
        auto words = TRY(words_in(each, fmt::format("commands[{}]", batch.commands.size())));
        batch.commands.push_back(std::move(words));
    }
    return batch;
}

void CommandBatch::guard_with(std::span<const ByteView> words) {
    std::vector<Bytes>& command = is_single ? commands.front() : exec;
    command.insert(command.begin(), words.begin(), words.end());
    is_atomic = is_atomic || (!is_single && !words.empty());
}

http::HttpReply command_problem(ByteView error) {
    const auto* const found = std::ranges::find_if(
        kProblemOfCode, [error](const auto& each) { return error.starts_with(each.first); });
    return http::http_problem(
        found == std::end(kProblemOfCode) ? Problem::kCommandFailed : found->second, error);
}

http::HttpReply batch_answer(const CommandBatch& batch, const std::vector<RespValue>& replies) {
    // In a transaction, the first error says why EXEC was aborted.
    if (const auto failed = std::ranges::find_if(replies, is_error);
        failed != replies.end() && (batch.is_single || batch.is_atomic)) {
        return command_problem(failed->text);
    }
    if (batch.is_single) {
        return http::http_json(object_of("result", reply_json(replies.front())));
    }
    Json::Array results;
    for (const RespValue& each : batch.is_atomic ? replies.back().items : replies) {
        results.push_back(is_error(each) ? object_of("error", problem_json(each.text))
                                         : object_of("result", reply_json(each)));
    }
    return http::http_json(object_of("results", std::move(results)));
}

namespace schema {

using http::schema_of;
using http::titled;

struct Binary {
    static Fields fields() { return {has(kBinaryTag)}; }
};

Json Name::schema() {
    return titled("Name", http::either_schema(schema_of<std::string>(), schema_of<Binary>()));
}

Json Command::schema() {
    const Json::Array kinds{schema_of<std::string>(), schema_of<double>(), schema_of<Binary>()};
    return Json::Object{{"title", "Command"},
                        {"type", "array"},
                        {"minItems", std::uint64_t{1}},
                        {"description", "The name of a command, then its arguments."},
                        {"items", titled("Word", Json::Object{{"anyOf", kinds}})}};
}

Json Reply::schema() {
    const Json itself = Json::Object{{"$ref", "#/components/schemas/Reply"}};
    const Json map = Json::Object{{"type", "object"}, {"additionalProperties", itself}};
    const Json::Array kinds{http::type_schema("null"),
                            schema_of<bool>(),
                            schema_of<double>(),
                            schema_of<std::string>(),
                            schema_of<Binary>(),
                            http::list_schema(itself),
                            map};
    return titled("Reply", Json::Object{{"anyOf", kinds}});
}

Fields CommandRequest::fields() {
    return {may_have<Command>("command"),
            between(may_have<std::vector<Command>>(
                        "commands", "Instead of command: several, which run in order."),
                    1, CommandBatch::kCommandsMax),
            may_have<bool>("atomic", "The commands run between MULTI and EXEC.")};
}

struct CommandOutcome {
    static Fields fields() {
        return {may_have<Reply>("result"), may_have<http::schema::Problem>("error")};
    }
};

Fields CommandAnswer::fields() {
    return {may_have<Reply>("result", "For command."),
            may_have<std::vector<CommandOutcome>>("results",
                                                  "For commands: a result or an error for each.")};
}

}  // namespace schema

}  // namespace distkv::gateway
