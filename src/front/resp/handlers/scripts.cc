// EVAL, EVALSHA, FCALL and SCRIPT. This node finds the code, and sends it to the partition.

#include "commands/scripts.h"

#include "base/crc32c.h"
#include "resp/answer.h"
#include "resp/handlers/handlers.h"

namespace distkv::resp::answer {
namespace {

constexpr ByteView kNoSuchScript = "NOSCRIPT No matching script. Please use EVAL.";
constexpr std::size_t kShaBytes = 40;

// Returns a script that has only its keys and arguments.
Result<lua::Script> keys_and_arguments(wire::RespArguments words) {
    const std::int64_t count = TRY(integer_in(words[2]));
    const wire::RespArguments rest = words.subspan(3);
    if (count < 0) {
        return refuse("ERR Number of keys can't be negative");
    }
    if (std::cmp_greater(count, rest.size())) {
        return refuse("ERR Number of keys can't be greater than number of args");
    }
    return lua::Script{.keys = rest.first(count), .arguments = rest.subspan(count)};
}

bool mentions_channels(ByteView text) {
    constexpr ByteView kWords[] = {"publish", "PUBLISH", "Publish", "pubsub", "PUBSUB", "PubSub"};
    return std::ranges::any_of(kWords, [text](ByteView word) { return text.contains(word); });
}

// A script that publishes needs this node's subscriber counts for its replies. They are sent only
// if the script mentions channels, so that other scripts do not pay for them.
std::vector<model::Audience> audiences_for(const Turn& turn, const lua::Script& script) {
    const Channels& channels = turn.service.channels();
    if (!keyspace_of(turn) || !channels.has_subscribers(*turn.client.keyspace) ||
        !(mentions_channels(script.code) ||
          std::ranges::any_of(script.arguments, mentions_channels))) {
        return {};
    }
    return channels.audiences(*turn.client.keyspace, turn.words.subspan(3));
}

// Code that declares no flags may be run by the _RO commands, and fails if it writes.
Result<void> plan_script(const Turn& turn, const lua::Script& script,
                         std::optional<unsigned> declared, Plan& plan) {
    const bool only_reads = (turn.command.flags & flag::kReadonly) != 0;
    const unsigned flags = declared.value_or(only_reads ? lua::kNoWrites : 0);
    if (only_reads && (flags & lua::kNoWrites) == 0) {
        return refuse("ERR Can not execute a script with write flag using *_ro command.");
    }
    plan.ops.push_back(commands::call_of(script, flags, turn.client.version));
    auto& call = std::get<model::Call>(plan.ops.back().action);
    call.audiences = audiences_for(turn, script);
    // The script's SELECT needs the name of the selected database. It travels as an audience
    // without clients, which changes no count. A node of release 1.0 accepts that, but would reject
    // a new field.
    call.audiences.push_back({.name = Bytes(commands::kSelectedDatabase) + turn.client.database});
    call.rights = turn.client.permit.for_scripts();
    plan.say = commands::say::encoded;
    return {};
}

Result<void> plan_known(const Turn& turn, lua::Script script, const KnownScript* known,
                        Plan& plan) {
    if (known == nullptr) {
        return refuse(kNoSuchScript);
    }
    script.sha = known->sha;
    script.code = known->code;
    return plan_script(turn, script, known->flags, plan);
}

const KnownScript* find_script(const Turn& turn, ByteView sha) {
    return sha.size() == kShaBytes ? turn.service.scripts().find(lower_case(sha)) : nullptr;
}

Result<const KnownScript*> load_script(const Turn& turn, ByteView code) {
    ScriptCache& scripts = turn.service.scripts();
    const std::uint64_t loads = scripts.loads();
    const KnownScript* const known = TRY(scripts.load(code, turn.service.interpreter()));
    // SCRIPT LOAD always tells the other reactors, since they may have evicted a script that this
    // one still has.
    if (scripts.loads() != loads || is_subcommand(turn.command)) {
        turn.service.tell_all(
            turn.client, [script = *known](RespService& there) { there.scripts().add(script); });
    }
    return known;
}

}  // namespace

Result<void> eval(const Turn& turn, Plan& plan) {
    const lua::Script script = TRY(keys_and_arguments(turn.words));
    return plan_known(turn, script, TRY(load_script(turn, turn.words[1])), plan);
}

Result<void> evalsha(const Turn& turn, Plan& plan) {
    if (turn.words[1].size() != kShaBytes) {
        return refuse(kNoSuchScript);
    }
    const lua::Script script = TRY(keys_and_arguments(turn.words));
    return plan_known(turn, script, find_script(turn, turn.words[1]), plan);
}

Result<void> fcall(const Turn& turn, Plan& plan) {
    const auto found = turn.service.libraries().find_function(turn.words[1]);
    if (!found) {
        return refuse("ERR Function not found");
    }
    if (!integer_in(turn.words[2])) {
        return refuse("ERR Bad number of keys provided");
    }
    lua::Script script = TRY(keys_and_arguments(turn.words));
    script.sha = found->library->sha;
    script.code = found->library->code;
    script.function = found->function->name;
    return plan_script(turn, script, found->function->flags, plan);
}

void script_load(Turn& turn) {
    const auto known = load_script(turn, turn.words[2]);
    known ? turn.out.bulk((*known)->sha) : turn.out.error(known.error().detail);
}

void script_exists(Turn& turn) {
    turn.out.array(turn.words.size() - 2);
    for (const ByteView sha : turn.words.subspan(2)) {
        turn.out.integer(find_script(turn, sha) != nullptr ? 1 : 0);
    }
}

void script_flush(Turn& turn) {
    const ByteView how = turn.words.size() == 2 ? "SYNC" : turn.words[2];
    if (turn.words.size() > 3 || !(says(how, "SYNC") || says(how, "ASYNC"))) {
        turn.out.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        return;
    }
    turn.service.tell_all(turn.client, [](RespService& there) { there.scripts() = {}; });
    turn.out.simple("OK");
}

// There is never a script to kill: a node answers no client while one runs.
void script_kill(Turn& turn) {
    turn.out.error("NOTBUSY No scripts in execution right now.");
}

// FUNCTION and its subcommands. The answer of FUNCTION DUMP is:
//
//     version 1; for each library, bytes of its code; fixed32 CRC-32C of all that

using model::SettingChange;

namespace {

constexpr std::uint8_t kDumpVersion = 1;

using Changes = std::vector<SettingChange>;
// Reads the words, and decides how they change the existing libraries.
using Decide = Result<Changes> (*)(Turn& turn);

std::string setting_of(ByteView library) {
    return std::string(kLibrarySetting) + std::string(library);
}

Changes removal_of_all(const model::SharedSettings& settings) {
    Changes changes;
    for (const auto& [name, text] : settings.texts) {
        if (name.starts_with(kLibrarySetting)) {
            changes.push_back({.name = name});
        }
    }
    return changes;
}

// `others` stay, unless they are replaced. No two libraries may have the same function.
Result<void> add_libraries(Turn& turn, std::span<const ByteView> codes, const Libraries& others,
                           bool replaces, Changes& changes) {
    std::set<std::string> names;
    for (const ByteView code : codes) {
        const std::string name = TRY(name_of_library(code));
        if (!replaces && others.all().contains(name)) {
            const char* const quote = says(turn.words[1], "LOAD") ? "'" : "";
            return refuse("ERR Library " + (quote + name + quote) + " already exists");
        }
        names.insert(name);
    }
    for (const ByteView code : codes) {
        const Library library = TRY(examine_library(code, turn.service.interpreter()));
        for (const lua::Function& function : library.functions) {
            const auto other = others.find_function(function.name);
            if (other && !names.contains(other->library->name)) {
                return refuse("ERR Function " + function.name + " already exists");
            }
        }
        changes.push_back(
            {.name = setting_of(library.name),
             .text = library.code,
             .only = replaces ? SettingChange::Only::kAlways : SettingChange::Only::kIfAbsent});
    }
    return {};
}

Result<Changes> decide_load(Turn& turn) {
    const auto options = turn.words.subspan(2, turn.words.size() - 3);
    for (const ByteView option : options) {
        if (!says(option, "REPLACE")) {
            return refuse("ERR Unknown option given: " + std::string(option.substr(0, 128)));
        }
    }
    Changes changes;
    TRY(add_libraries(turn, turn.words.last(1), turn.service.libraries(), !options.empty(),
                      changes));
    return changes;
}

Result<Changes> decide_delete(Turn& turn) {
    const std::string name = setting_of(turn.words[2]);
    if (!turn.service.cluster().settings().texts.contains(name)) {
        return refuse("ERR Library not found");
    }
    return Changes{{.name = name}};
}

Result<Changes> decide_flush(Turn& turn) {
    if (turn.words.size() > 3) {
        return wrong_subcommand_words(turn.words);
    }
    if (turn.words.size() == 3 && !says(turn.words[2], "SYNC") && !says(turn.words[2], "ASYNC")) {
        return refuse("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
    }
    return removal_of_all(turn.service.cluster().settings());
}

Result<std::vector<ByteView>> codes_in_dump(ByteView dump) {
    const ByteView body = dump.substr(0, dump.size() - std::min<std::size_t>(dump.size(), 4));
    if (TRY(base::Decoder(dump.substr(body.size())).fixed<std::uint32_t>()) != base::crc32c(body)) {
        return refuse("the checksum is wrong");
    }
    base::Decoder in(body);
    static_cast<void>(TRY(in.version(kDumpVersion)));
    std::vector<ByteView> codes;
    while (!in.rest().empty() && codes.size() < model::kSharedSettingsMax) {
        codes.push_back(TRY(in.bytes(kScriptBytesMax)));
    }
    TRY(in.finish());
    return codes;
}

Result<Changes> decide_restore(Turn& turn) {
    if (turn.words.size() > 4) {
        return wrong_subcommand_words(turn.words);
    }
    const ByteView policy = turn.words.size() == 4 ? turn.words[3] : "APPEND";
    const bool flushes = says(policy, "FLUSH");
    if (!flushes && !says(policy, "APPEND") && !says(policy, "REPLACE")) {
        return refuse(
            "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
    }
    const auto codes = codes_in_dump(turn.words[2]);
    if (!codes) {
        return refuse("ERR DUMP payload version or checksum are wrong");
    }
    Changes changes = flushes ? removal_of_all(turn.service.cluster().settings()) : Changes();
    const Libraries none;
    TRY(add_libraries(turn, *codes, flushes ? none : turn.service.libraries(),
                      !says(policy, "APPEND"), changes));
    return changes;
}

// Calls `decide` on up-to-date settings. Returns false if it has answered with an error.
Task<bool> change_libraries(Turn& turn, Decide decide) {
    service::Cluster& cluster = turn.service.cluster();
    const time::Budget budget = turn.service.budget();
    if (const auto fresh = co_await cluster.change_settings({}, budget); !fresh) {
        turn.out.error(error_text(fresh.error(), false));
        co_return false;
    }
    Result<Changes> changes = decide(turn);
    if (!changes) {
        turn.out.error(changes.error().detail);
        co_return false;
    }
    const auto done = co_await cluster.change_settings(*std::move(changes), budget);
    if (!done) {
        turn.out.error(error_text(done.error(), true));
        co_return false;
    }
    co_await turn.service.await_other_nodes(budget);  // The next FCALL may go to any of them.
    co_return true;
}

Task<void> change_and_say_ok(Turn& turn, Decide decide) {
    if (co_await change_libraries(turn, decide)) {
        turn.out.simple("OK");
    }
}

void write_function(const lua::Function& function, wire::RespWriter& out) {
    out.map(3);
    say_values(out, "name", function.name, "description", function.description, "flags");
    out.set(std::popcount(function.flags));
    for (const ByteView name : lua::kFlagNames) {
        if ((function.flags & lua::flag_named(name)) != 0) {
            out.simple(name);
        }
    }
}

void write_library(const Library& library, bool with_code, wire::RespWriter& out) {
    out.map(with_code ? 4 : 3);
    say_values(out, "library_name", library.name, "engine", "LUA", "functions");
    out.array(library.functions.size());
    for (const lua::Function& function : library.functions) {
        write_function(function, out);
    }
    if (with_code) {
        say_values(out, "library_code", library.code);
    }
}

}  // namespace

Task<void> function_load(Turn& turn) {
    if (co_await change_libraries(turn, decide_load)) {
        turn.out.bulk(*name_of_library(turn.words.back()));
    }
}

Task<void> function_delete(Turn& turn) {
    return change_and_say_ok(turn, decide_delete);
}

Task<void> function_flush(Turn& turn) {
    return change_and_say_ok(turn, decide_flush);
}

Task<void> function_restore(Turn& turn) {
    return change_and_say_ok(turn, decide_restore);
}

void function_dump(Turn& turn) {
    base::Encoder dump;
    dump.fixed(kDumpVersion);
    for (const auto& [name, library] : turn.service.libraries().all()) {
        dump.bytes(library.code);
    }
    dump.fixed(base::crc32c(dump.view()));
    turn.out.bulk(dump.view());
}

Result<void> function_list(Turn& turn) {
    bool with_code = false;
    std::optional<std::string> pattern;
    for (std::size_t i = 2; i < turn.words.size(); ++i) {
        if (!with_code && says(turn.words[i], "WITHCODE")) {
            with_code = true;
        } else if (pattern || !says(turn.words[i], "LIBRARYNAME")) {
            return refuse("ERR Unknown argument " + std::string(turn.words[i].substr(0, 128)));
        } else if (++i == turn.words.size()) {
            return refuse("ERR library name argument was not given");
        } else {
            pattern = lower_case(turn.words[i]);
        }
    }
    const auto glob = TRY(base::Glob::parse(pattern ? ByteView(*pattern) : "*"));
    std::vector<const Library*> listed;
    for (const auto& [name, library] : turn.service.libraries().all()) {
        if (glob.matches(lower_case(name))) {
            listed.push_back(&library);
        }
    }
    turn.out.array(listed.size());
    for (const Library* library : listed) {
        write_library(*library, with_code, turn.out);
    }
    return {};
}

void function_stats(Turn& turn) {
    const auto& libraries = turn.service.libraries().all();
    std::int64_t functions = 0;
    for (const auto& [name, library] : libraries) {
        functions += std::ssize(library.functions);
    }
    wire::RespWriter& out = turn.out;
    out.map(2);
    out.bulk("running_script");
    out.null();
    out.bulk("engines");
    out.map(1);
    out.bulk("LUA");
    say_map(out, "libraries_count", libraries.size(), "functions_count", functions);
}

}  // namespace distkv::resp::answer
