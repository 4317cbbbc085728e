// FUNCTION and its subcommands. The answer of FUNCTION DUMP is:
//
//     version 1; for each library, bytes of its code; fixed32 CRC-32C of all that
#include <bit>

#include "base/codec.h"
#include "base/crc32c.h"
#include "resp/error_text.h"
#include "resp/handlers/handlers.h"
#include "resp/words.h"

namespace distkv::resp::answer {

using model::SettingChange;

namespace {

constexpr std::uint8_t kDumpVersion = 1;

using Changes = std::vector<SettingChange>;
// Reads the words, and decides how they change the existing libraries.
using Decide = Result<Changes> (*)(Turn& turn);

std::string setting_of(ByteView library) {
    return std::string(kLibrarySetting) + std::string(library);
}

std::unexpected<Error> too_many_words(const Turn& turn) {
    return refuse("ERR unknown subcommand or wrong number of arguments for " +
                  in_quotes(turn.words[1]) + ". Try FUNCTION HELP.");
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
        return too_many_words(turn);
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
        return too_many_words(turn);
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
