// The table `redis`.
#include <charconv>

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

}  // namespace distkv::lua
