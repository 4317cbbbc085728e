// redis.register_function, which the top level of a library calls.
#include <cctype>

#include "lua/state.h"

namespace distkv::lua {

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
