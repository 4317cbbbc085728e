// The table `redis`.

#include <cctype>

#include "lua/state.h"
#include "wire/crypto.h"

namespace distkv::lua {
namespace {

constexpr std::uint64_t kWorkOfCommand = 150;
constexpr std::uint64_t kWorkOfWord = 30;

int push_error(lua_State* lua, ByteView text) {
    push(lua, text);
    put_in_table(lua, "err");
    return 1;
}

// Turns a number into text. Lua's own conversion keeps only 14 digits.
void spell_number(lua_State* lua, int index) {
    char digits[32];
    const auto written = std::to_chars(std::begin(digits), std::end(digits),
                                       lua_tonumber(lua, index), std::chars_format::general, 17);
    push(lua, {digits, written.ptr});
    lua_replace(lua, index);
}

// Fills run.words. Returns what is wrong with the arguments; empty if nothing is.
ByteView take_words(lua_State* lua, Run& run) {
    if (run.is_registering) {
        return "ERR commands cannot be called while a library is loaded";
    }
    run.words.clear();
    for (int i = 1; i <= lua_gettop(lua); ++i) {
        if (lua_type(lua, i) == LUA_TNUMBER) {
            spell_number(lua, i);
        } else if (lua_type(lua, i) != LUA_TSTRING) {
            return "ERR Lua redis lib command arguments must be strings or integers";
        }
        run.words.push_back(text_at(lua, i));
        spend(lua, run, kWorkOfWord + (run.words.back().size() / 16));
    }
    return run.words.empty() ? "ERR Please specify at least one argument for this redis lib call"
                             : "";
}

// It calls no Lua, so it may have locals with destructors.
void run_words(Run& run) {
    run.scratch.clear();
    if (auto ran = run.commands->run(run.words, run.version, run.scratch); !ran) {
        note_stop(run, std::move(ran).error());
    }
}

template <bool kRaises>
int call_command(lua_State* lua) {
    Run& run = state_of(lua).run;
    if (kRaises && run.is_registering) {  // Redis gives a library a table without this function.
        return luaL_error(lua, "Script attempted to access nonexistent global variable 'call'");
    }
    if (const ByteView wrong = take_words(lua, run); !wrong.empty()) {
        return kRaises ? raise_error(lua, wrong) : push_error(lua, wrong);
    }
    run_words(run);
    spend(lua, run, kWorkOfCommand + (run.scratch.size() / 16));
    ByteView reply = run.scratch;
    push_reply(lua, reply);
    return kRaises && run.scratch.starts_with('-') ? lua_error(lua) : 1;
}

int check_command(lua_State* lua) {
    Run& run = state_of(lua).run;
    if (const ByteView wrong = take_words(lua, run); !wrong.empty()) {
        return raise_error(lua, wrong);
    }
    if (!run.commands->knows(run.words)) {
        return raise_error(lua, "ERR Invalid command passed to redis.acl_check_cmd()");
    }
    lua_pushboolean(lua, run.commands->allows(run.words) ? 1 : 0);
    return 1;
}

template <bool kIsError>
int make_reply(lua_State* lua) {
    if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) {
        return push_error(lua, "ERR wrong number or type of arguments");
    }
    if (kIsError) {
        ByteView text = text_at(lua, 1);
        text.remove_prefix(text.starts_with('-') ? 1 : 0);
        push(lua, text.contains(' ') ? "" : "ERR ");
        push(lua, text);
        lua_concat(lua, 2);
    }
    put_in_table(lua, kIsError ? "err" : "ok");
    return 1;
}

int sha1_hex(lua_State* lua) {
    if (lua_gettop(lua) != 1) {
        return raise_error(lua, "ERR wrong number of arguments");
    }
    Run& run = state_of(lua).run;
    const ByteView text = text_at(lua, 1);
    spend(lua, run, 100 + (text.size() / 4));
    run.scratch = wire::sha1_hex(text);
    push(lua, run.scratch);
    return 1;
}

int set_version(lua_State* lua) {
    if (lua_gettop(lua) != 1) {
        return raise_error(lua, "ERR redis.setresp() requires one argument.");
    }
    const std::int64_t version = whole(lua_tonumber(lua, 1));
    if (version != 2 && version != 3) {
        return raise_error(lua, "ERR RESP version must be 2 or 3.");
    }
    state_of(lua).run.version = static_cast<wire::RespVersion>(version);
    return 0;
}

bool is_0_to_3(lua_State* lua) {
    const std::int64_t number = whole(lua_tonumber(lua, 1));
    return number >= 0 && number <= 3;
}

// The message is dropped: a script may be run several times, and holds the user's data.
int log_message(lua_State* lua) {
    if (lua_gettop(lua) < 2) {
        return raise_error(lua, "ERR redis.log() requires two arguments or more.");
    }
    if (lua_isnumber(lua, 1) == 0) {
        return raise_error(lua, "ERR First argument must be a number (log level).");
    }
    return is_0_to_3(lua) ? 0 : raise_error(lua, "ERR Invalid debug level.");
}

// All effects are replicated, whatever the script asks for.
int set_replication(lua_State* lua) {
    if (lua_gettop(lua) != 1) {
        return raise_error(lua, "ERR redis.set_repl() requires two arguments.");
    }
    return is_0_to_3(lua) ? 0
                          : raise_error(lua,
                                        "ERR Invalid replication flags. Use REPL_AOF, "
                                        "REPL_REPLICA, REPL_ALL or REPL_NONE.");
}

int say_true(lua_State* lua) {
    lua_pushboolean(lua, 1);
    return 1;
}

// Only Redis's debugger gives redis.breakpoint and redis.debug an effect.
int say_false(lua_State* lua) {
    lua_pushboolean(lua, 0);
    return 1;
}

int say_nothing(lua_State* /*lua*/) {
    return 0;
}

}  // namespace

int raise_error(lua_State* lua, ByteView text) {
    push_error(lua, text);
    return lua_error(lua);
}

int push_redis(lua_State* lua) {
    constexpr luaL_Reg kFunctions[] = {{"call", call_command<true>},
                                       {"pcall", call_command<false>},
                                       {"acl_check_cmd", check_command},
                                       {"error_reply", make_reply<true>},
                                       {"status_reply", make_reply<false>},
                                       {"sha1hex", sha1_hex},
                                       {"setresp", set_version},
                                       {"log", log_message},
                                       {"set_repl", set_replication},
                                       {"replicate_commands", say_true},
                                       {"breakpoint", say_false},
                                       {"debug", say_nothing},
                                       {}};
    constexpr std::pair<const char*, int> kNumbers[] = {
        {"LOG_DEBUG", 0},    {"LOG_VERBOSE", 1},
        {"LOG_NOTICE", 2},   {"LOG_WARNING", 3},
        {"REPL_NONE", 0},    {"REPL_AOF", 1},
        {"REPL_REPLICA", 2}, {"REPL_SLAVE", 2},
        {"REPL_ALL", 3},     {"REDIS_VERSION_NUM", 0x070200}};
    lua_newtable(lua);
    luaL_register(lua, nullptr, kFunctions);
    add_register_function(lua);
    for (const auto& [name, number] : kNumbers) {
        lua_pushinteger(lua, number);
        lua_setfield(lua, -2, name);
    }
    push(lua, "7.2.0");  // As INFO says.
    lua_setfield(lua, -2, "REDIS_VERSION");
    return 1;
}

// redis.register_function, which the top level of a library calls.

namespace {

constexpr ByteView kBadName =
    "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least "
    "one character long";

// Where the arguments stand on the stack, once they are sorted. The table is the first.
enum Slot : std::uint8_t { kName = 2, kCallback, kDescription, kFlags };

bool is_name(ByteView name) {
    return !name.empty() && std::ranges::all_of(name, [](unsigned char each) {
        return std::isalnum(each) != 0 || each == '_';
    });
}

void require(lua_State* lua, bool is_right, ByteView otherwise) {
    if (!is_right) {
        raise_error(lua, otherwise);
    }
}

// Pops the value on top into the slot that its key names.
void sort_argument(lua_State* lua) {
    const ByteView key = lua_type(lua, -2) == LUA_TSTRING ? text_at(lua, -2) : "";
    const bool is_text = lua_isstring(lua, -1) != 0;
    if (key == "function_name") {
        require(lua, is_text,
                "ERR function_name argument given to redis.register_function must be a string");
        lua_replace(lua, kName);
    } else if (key == "callback") {
        require(lua, lua_isfunction(lua, -1),
                "ERR callback argument given to redis.register_function must be a function");
        lua_replace(lua, kCallback);
    } else if (key == "description") {
        require(lua, is_text,
                "ERR description argument given to redis.register_function must be a string");
        lua_replace(lua, kDescription);
    } else {
        require(lua, key == "flags", "ERR unknown argument given to redis.register_function");
        require(lua, lua_istable(lua, -1),
                "ERR flags argument to redis.register_function must be a table representing "
                "function flags");
        lua_replace(lua, kFlags);
    }
}

void sort_arguments(lua_State* lua) {
    if (lua_gettop(lua) == 2) {
        require(lua, lua_isstring(lua, 1) != 0,
                "ERR first argument to redis.register_function must be a string");
        require(lua, lua_isfunction(lua, 2),
                "ERR second argument to redis.register_function must be a function");
        lua_pushnil(lua);
        lua_insert(lua, 1);
        lua_settop(lua, kFlags);
        return;
    }
    require(lua, lua_gettop(lua) == 1, "ERR wrong number of arguments to redis.register_function");
    require(lua, lua_istable(lua, 1),
            "ERR calling redis.register_function with a single argument is only applicable to Lua "
            "table (representing named arguments).");
    lua_settop(lua, kFlags);
    for (lua_pushnil(lua); lua_next(lua, 1) != 0;) {
        sort_argument(lua);
    }
    require(lua, !lua_isnil(lua, kName),
            "ERR redis.register_function must get a function name argument");
    require(lua, !lua_isnil(lua, kCallback),
            "ERR redis.register_function must get a callback argument");
}

unsigned flags_argument(lua_State* lua) {
    unsigned flags = 0;
    for (std::size_t i = lua_objlen(lua, kFlags); i > 0; --i) {
        spend(lua, 4);
        lua_rawgeti(lua, kFlags, static_cast<int>(i));
        const unsigned flag = flag_named(text_at(lua, -1));
        require(lua, flag != 0, "ERR unknown flag given");
        flags |= flag;
        lua_pop(lua, 1);
    }
    return flags;
}

int register_function(lua_State* lua) {
    Run& run = state_of(lua).run;
    require(lua, run.is_registering,
            "ERR redis.register_function can only be called on FUNCTION LOAD command");
    sort_arguments(lua);
    const unsigned flags = flags_argument(lua);
    const ByteView name = text_at(lua, kName);
    const ByteView description = text_at(lua, kDescription);
    spend(lua, run, 40 + name.size() + description.size());
    require(lua, is_name(name), kBadName);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, kRegistered);
    require(lua, !push_field(lua, name, LUA_TFUNCTION),
            "ERR Function already exists in the library");
    lua_pushvalue(lua, kName);
    lua_pushvalue(lua, kCallback);
    lua_rawset(lua, -3);
    run.functions.push_back({.name = Bytes(name), .flags = flags});
    if (!lua_isnil(lua, kDescription)) {
        run.functions.back().description = description;
    }
    return 0;
}

}  // namespace

unsigned flag_named(ByteView name) {
    const auto* const found = std::ranges::find(kFlagNames, name);
    return found == kFlagNames.end() ? 0 : 1U << (found - kFlagNames.begin());
}

Result<void> check_name(ByteView name) {
    return is_name(name) ? Result<void>() : fail(Errc::kInvalid, std::string(kBadName));
}

void add_register_function(lua_State* lua) {
    lua_pushcfunction(lua, register_function);
    lua_setfield(lua, -2, "register_function");
}

}  // namespace distkv::lua
