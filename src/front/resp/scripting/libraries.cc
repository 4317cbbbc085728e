#include "resp/scripting/libraries.h"

#include "resp/scripting/script_cache.h"
#include "resp/words.h"
#include "wire/crypto.h"

namespace distkv::resp {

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
