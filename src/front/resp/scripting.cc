#include "resp/scripting.h"

#include "resp/command.h"
#include "wire/crypto.h"
#include "wire/resp/resp_request.h"

namespace distkv::resp {
namespace {

constexpr std::size_t kRecentBytesMax = 16 * kScriptBytesMax;
constexpr std::size_t kBesideCodeBytes = 256;

// "#!lua flags=no-writes,allow-oom"
Result<unsigned> flags_of_shebang(ByteView code) {
    const std::vector<Bytes> words = words_of_first_line(code);
    if (words.empty()) {
        return refuse(code.contains('\n') ? "ERR Invalid engine in script shebang"
                                          : "ERR Invalid script shebang");
    }
    if (words[0] != "#!lua") {
        return refuse("ERR Unexpected engine in script shebang: " + words[0]);
    }
    constexpr ByteView kOption = "flags=";
    unsigned flags = 0;
    for (const Bytes& word : std::span(words).subspan(1)) {
        if (!word.starts_with(kOption)) {
            return refuse("ERR Unknown lua shebang option: " + word);
        }
        for (std::size_t at = kOption.size(); at < word.size();) {
            const Bytes name = word.substr(at, word.find(',', at) - at);
            if (lua::flag_named(name) == 0) {
                return refuse("ERR Unexpected flag in script shebang: " + name);
            }
            flags |= lua::flag_named(name);
            at += name.size() + 1;
        }
    }
    return flags;
}

}  // namespace

std::vector<Bytes> words_of_first_line(ByteView code) {
    using Found = wire::InlineWords::Found;
    Bytes line(code.contains('\n') ? code.substr(0, code.find('\n')) : "");
    wire::InlineWords splitter(line);
    std::vector<Bytes> words;
    for (ByteView word;;) {
        const Found found = splitter.next(word);
        if (found != Found::kWord) {
            return found == Found::kEnd ? words : std::vector<Bytes>();
        }
        words.emplace_back(word);
    }
}

std::size_t ScriptCache::code_bytes() const {
    std::size_t bytes = 0;
    for (const Scripts* const scripts : {&recent_, &older_}) {
        for (const auto& [sha, script] : *scripts) {
            bytes += script.code.size();
        }
    }
    return bytes;
}

const KnownScript* ScriptCache::find(ByteView sha) {
    if (const auto found = recent_.find(sha); found != recent_.end()) {
        return &found->second;
    }
    const auto found = older_.find(sha);
    return found == older_.end() ? nullptr : keep(std::move(older_.extract(found).mapped()));
}

Result<const KnownScript*> ScriptCache::load(ByteView code, lua::Interpreter& interpreter) {
    if (code.size() > kScriptBytesMax) {
        return refuse("ERR a script has at most " + std::to_string(kScriptBytesMax) + " bytes");
    }
    // A client that sends the code each time mostly sends the same. Comparing costs less than
    // hashing.
    if (const KnownScript* const last = find(last_loaded_); last != nullptr && last->code == code) {
        return last;
    }
    KnownScript script{.sha = wire::sha1_hex(code)};
    last_loaded_ = script.sha;
    if (const KnownScript* const known = find(script.sha)) {
        return known;
    }
    if (code.starts_with("#!")) {
        script.flags = TRY(flags_of_shebang(code));
    }
    TRY(interpreter.check(code));
    script.code = code;
    ++loads_;
    return keep(std::move(script));
}

const KnownScript* ScriptCache::keep(KnownScript script) {
    if (recent_bytes_ >= kRecentBytesMax) {
        older_ = std::exchange(recent_, {});
        recent_bytes_ = 0;
    }
    recent_bytes_ += kBesideCodeBytes + script.code.size();
    KnownScript& place = recent_[script.sha];
    place = std::move(script);
    return &place;
}

Result<std::string> name_of_library(ByteView code) {
    if (code.size() > kScriptBytesMax) {
        return refuse("ERR a library has at most " + std::to_string(kScriptBytesMax) + " bytes");
    }
    if (!code.starts_with("#!")) {
        return refuse("ERR Missing library metadata");
    }
    const std::vector<Bytes> words = words_of_first_line(code);
    if (words.empty()) {
        return refuse("ERR Invalid library metadata");
    }
    constexpr ByteView kOption = "NAME=";
    std::optional<std::string> name;
    for (const Bytes& word : std::span(words).subspan(1)) {
        if (!says(word.substr(0, kOption.size()), kOption)) {
            return refuse("ERR Invalid metadata value given: " + word);
        }
        if (std::exchange(name, word.substr(kOption.size()))) {
            return refuse("ERR Invalid metadata value, name argument was given multiple times");
        }
    }
    if (!name) {
        return refuse("ERR Library name was not given");
    }
    TRY(lua::check_name(*name));
    if (!says(words[0], "#!LUA")) {
        return refuse("ERR Engine '" + words[0].substr(2) + "' not found");
    }
    return *name;
}

Result<Library> examine_library(ByteView code, lua::Interpreter& interpreter) {
    Library library{
        .name = TRY(name_of_library(code)), .code = Bytes(code), .sha = wire::sha1_hex(code)};
    library.functions = TRY(interpreter.functions_of(code));
    if (library.functions.empty()) {
        return refuse("ERR No functions registered");
    }
    return library;
}

void Libraries::follow(const model::SharedSettings& settings, lua::Interpreter& interpreter,
                       World& world) {
    constexpr Duration kPauseMax = std::chrono::minutes(10);
    const auto is_due = [&](const auto& one) { return one.second.until <= world.mono_now(); };
    if (std::exchange(version_, settings.version) == settings.version &&
        std::ranges::none_of(parked_, is_due)) {
        return;
    }
    std::map<std::string, Library> before = std::exchange(libraries_, {});
    std::map<std::string, Parked> were_parked = std::exchange(parked_, {});
    functions_.clear();
    for (const auto& [setting, code] : settings.texts) {
        if (!setting.starts_with(kLibrarySetting)) {
            continue;
        }
        const std::string name = setting.substr(kLibrarySetting.size());
        Parked parked = were_parked[name].code == code ? std::move(were_parked[name]) : Parked();
        if (!parked.code.empty() && world.mono_now() < parked.until) {
            parked_[name] = std::move(parked);
            continue;
        }
        Result<Library> examined = std::move(before[name]);
        if (examined->code != code) {
            examined = examine_library(code, interpreter);
        }
        if (!examined) {
            parked_[name] = {code, std::min(2 * parked.pause, kPauseMax),
                             world.mono_now() + parked.pause};
            continue;
        }
        const Library& library = libraries_[name] = *std::move(examined);
        for (const lua::Function& function : library.functions) {
            functions_.try_emplace(lower_case(function.name), &library, &function);
        }
    }
}

std::optional<Libraries::Found> Libraries::find_function(ByteView name) const {
    const auto found = functions_.find(lower_case(name));
    return found == functions_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace distkv::resp
