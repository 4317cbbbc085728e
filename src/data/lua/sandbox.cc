// The globals that a script sees. It can change none of them, and reaches nothing outside.
#include <cstdlib>

extern "C" {
#include <lua5.1/lua-bitop.h>
}

#include "lua/state.h"

namespace distkv::lua {

namespace {

// ---- Tables that can only be read. A script gets an empty table that looks into the real one.

int refuse_write(lua_State* lua) {
    return luaL_error(lua, "Attempt to modify a readonly table");
}

int refuse_missing_global(lua_State* lua) {
    return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'",
                      luaL_checkstring(lua, 2));
}

// In its place, getmetatable() returns an empty table that refuses writes.
void hide_metatable(lua_State* lua) {
    lua_newtable(lua);
    lua_pushcfunction(lua, refuse_write);
    put_in_table(lua, "__newindex");
    lua_pushboolean(lua, 0);
    lua_setfield(lua, -2, "__metatable");
    lua_setmetatable(lua, -2);
    lua_setfield(lua, -2, "__metatable");
}

// Replaces the table on top.
void make_read_only(lua_State* lua) {
    put_in_table(lua, "__index");
    lua_pushcfunction(lua, refuse_write);
    lua_setfield(lua, -2, "__newindex");
    hide_metatable(lua);
    lua_newtable(lua);
    lua_insert(lua, -2);
    lua_setmetatable(lua, -2);
}

// Guards functions that bypass metatables when they write.
int write_raw(lua_State* lua) {
    if (luaL_getmetafield(lua, 1, "__newindex") != 0) {
        if (lua_tocfunction(lua, -1) == refuse_write) {
            return raise_error(lua, "ERR Attempt to modify a readonly table");
        }
        lua_pop(lua, 1);
    }
    return call_guarded(lua);
}

// ---- Functions whose work grows with their arguments

// Converts as Lua's own libraries do.
std::int64_t int_or(lua_State* lua, int index, std::int64_t otherwise) {
    return lua_isnumber(lua, index) != 0 ? static_cast<int>(lua_tointeger(lua, index)) : otherwise;
}

std::int64_t length_of_table(lua_State* lua) {
    luaL_checktype(lua, 1, LUA_TTABLE);
    return static_cast<int>(lua_objlen(lua, 1));
}

template <std::size_t kBytesPerWork, std::uint64_t kWorkPerArgument = 1>
int pay_for_results(lua_State* lua) {
    const std::uint64_t arguments = lua_gettop(lua);
    const int results = call_guarded(lua);
    const std::size_t bytes = lua_type(lua, -1) == LUA_TSTRING ? lua_objlen(lua, -1) : 0;
    spend(lua, (arguments * kWorkPerArgument) + results + (bytes / kBytesPerWork));
    return results;
}

int repeat(lua_State* lua) {
    const std::uint64_t times = std::max<std::int64_t>(int_or(lua, 2, 0), 0);
    spend(lua, times * (text_argument(lua, 1).size() + 2) / 4);
    return call_guarded(lua);
}

int concatenate(lua_State* lua) {
    const std::int64_t length = length_of_table(lua);
    spend(lua, 2 * std::abs(int_or(lua, 4, length) - int_or(lua, 3, 1)));
    return pay_for_results<8>(lua);
}

int insert(lua_State* lua) {
    if (lua_gettop(lua) == 3) {
        spend(lua, std::max<std::int64_t>(length_of_table(lua) - int_or(lua, 2, 0), 0));
    }
    return write_raw(lua);
}

int remove_item(lua_State* lua) {
    const std::int64_t length = length_of_table(lua);
    spend(lua, std::max<std::int64_t>(length - int_or(lua, 2, length), 0));
    return call_guarded(lua);
}

int is_less(lua_State* lua) {
    lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
    return 1;
}

// Calls are counted, so each comparison becomes one.
int sort(lua_State* lua) {
    if (lua_gettop(lua) >= 1 && lua_isnoneornil(lua, 2)) {
        lua_settop(lua, 1);
        lua_pushcfunction(lua, is_less);
    }
    return call_guarded(lua);
}

// Guards against an overflow of the count in Lua 5.1.5.
int unpack_table(lua_State* lua) {
    const std::int64_t count = int_or(lua, 3, length_of_table(lua)) - int_or(lua, 2, 1);
    if (count > LUAI_MAXCSTACK) {
        return luaL_error(lua, "too many results to unpack");
    }
    return pay_for_results<32>(lua);
}

// Lua BitOp 1.0.2 writes outside its buffer if it is asked for -2^31 digits.
int to_hex(lua_State* lua) {
    if (lua_isnumber(lua, 2) != 0) {
        const double digits = lua_tonumber(lua, 2);
        lua_pushnumber(lua, std::isnan(digits) ? 8 : std::clamp(digits, -8.0, 8.0));
        lua_replace(lua, 2);
    }
    return call_guarded(lua);
}

// ---- Our replacements for functions of Lua

// Scripts expect the text of a command's error, not its table.
int protected_call(lua_State* lua) {
    luaL_checkany(lua, 1);
    const bool has_failed = lua_pcall(lua, lua_gettop(lua) - 1, LUA_MULTRET, 0) != 0;
    if (has_failed && lua_istable(lua, -1) && push_field(lua, "err", LUA_TSTRING)) {
        lua_remove(lua, -2);
    }
    luaL_checkstack(lua, 1, "too many results");
    lua_pushboolean(lua, has_failed ? 0 : 1);
    lua_insert(lua, 1);
    return lua_gettop(lua);
}

int load_string(lua_State* lua) {
    const ByteView code = text_argument(lua, 1);
    if (compile(lua, code, luaL_optstring(lua, 2, lua_tostring(lua, 1)))) {
        return 1;
    }
    lua_pushnil(lua);
    lua_insert(lua, -2);
    return 2;
}

// No code of the script may run while Lua parses: the parser of 5.1.5 is not safe against that.
int load_pieces(lua_State* lua) {
    lua_settop(lua, 2);
    push(lua, "");
    for (;;) {
        lua_pushvalue(lua, 1);
        lua_call(lua, 0, 1);
        if (text_at(lua, -1).empty()) {
            break;
        }
        lua_concat(lua, 2);
    }
    lua_pop(lua, 1);
    lua_replace(lua, 1);
    return load_string(lua);
}

// Hides the collector: it and its counts outlive a run.
int say_zero(lua_State* lua) {
    lua_pushinteger(lua, 0);
    return 1;
}

int draw(lua_State* lua) {
    Run& run = state_of(lua).run;
    if (run.reduction != nullptr) {
        return luaL_error(lua, "a reducer draws no numbers; put them into the event instead");
    }
    base::Rng& rng = run.rng ? *run.rng : run.rng.emplace(run.script->seed);
    const int given = lua_gettop(lua);
    if (given > 2) {
        return luaL_error(lua, "wrong number of arguments");
    }
    if (given == 0) {
        lua_pushnumber(lua, rng.unit());
        return 1;
    }
    const int low = given == 2 ? luaL_checkint(lua, 1) : 1;
    const int high = luaL_checkint(lua, given);
    luaL_argcheck(lua, low <= high, given, "interval is empty");
    lua_pushinteger(lua, rng.between(low, high));
    return 1;
}

int seed(lua_State* lua) {
    state_of(lua).run.rng.emplace(luaL_checkinteger(lua, 1));
    return 0;
}

// It is all that `os` has, as in Redis. It goes by the script's instructions, because COMMIT runs
// a script again, and that must give the same result. Its work would not do: that includes
// allocations, which depend on the scripts that ran before.
int read_clock(lua_State* lua) {
    const State& state = state_of(lua);
    if (state.run.reduction != nullptr) {
        return luaL_error(lua, "a reducer reads no clock; use the time of the event instead");
    }
    constexpr double kInstructionsOfSecond = 1e8;
    lua_pushnumber(lua, static_cast<double>(state.run.instructions) / kInstructionsOfSecond);
    return 1;
}

// ---- Opening

// Leaves the library on top.
void open(lua_State* lua, lua_CFunction opener) {
    lua_pushcfunction(lua, opener);
    lua_call(lua, 0, 1);
}

void open_base(lua_State* lua) {
    lua_pushcfunction(lua, luaopen_base);
    lua_call(lua, 0, 2);
    set_library(lua, "coroutine");
    for (const char* name : {"dofile", "loadfile", "print", "getfenv", "setfenv", "newproxy"}) {
        lua_pushnil(lua);
        lua_setfield(lua, -2, name);
    }
    constexpr luaL_Reg kOwn[] = {{"pcall", protected_call}, {"loadstring", load_string},
                                 {"load", load_pieces},     {"collectgarbage", say_zero},
                                 {"gcinfo", say_zero},      {}};
    luaL_register(lua, nullptr, kOwn);
    guard(lua, "rawset", write_raw);
    guard(lua, "setmetatable", write_raw);
    guard(lua, "unpack", unpack_table);
    guard(lua, "tostring", pay_for_results<32, 20>);
    lua_pop(lua, 1);
}

void open_string(lua_State* lua) {
    open(lua, luaopen_string);
    add_patterns(lua);
    for (const char* name : {"byte", "char", "dump", "lower", "reverse", "upper"}) {
        guard(lua, name, pay_for_results<4>);
    }
    guard(lua, "format", pay_for_results<4, 20>);
    guard(lua, "sub", pay_for_results<32>);
    guard(lua, "rep", repeat);
    set_library(lua, "string");
    push(lua, "");
    lua_getmetatable(lua, -1);
    hide_metatable(lua);
    lua_pop(lua, 2);
}

void open_others(lua_State* lua) {
    open(lua, luaopen_table);
    guard(lua, "concat", concatenate);
    guard(lua, "insert", insert);
    guard(lua, "remove", remove_item);
    guard(lua, "sort", sort);
    set_library(lua, "table");
    open(lua, luaopen_math);
    constexpr luaL_Reg kOwn[] = {{"random", draw}, {"randomseed", seed}, {}};
    luaL_register(lua, nullptr, kOwn);
    set_library(lua, "math");
    open(lua, luaopen_bit);
    guard(lua, "tohex", to_hex);
    set_library(lua, "bit");
    lua_pushcfunction(lua, read_clock);
    put_in_table(lua, "clock");
    set_library(lua, "os");
    constexpr luaL_Reg kOurs[] = {{"redis", push_redis},
                                  {"cjson", push_json},
                                  {"cmsgpack", push_msgpack},
                                  {"struct", push_struct}};
    for (const auto& [name, opener] : kOurs) {
        open(lua, opener);
        set_library(lua, name);
    }
    lua_getglobal(lua, "redis");
    lua_setglobal(lua, "server");  // Valkey's name for it.
}

// The first piece is a blank, so Lua never takes the code for a binary chunk.
struct Pieces {
    ByteView left;
    bool has_begun = false;
};

const char* next_piece(lua_State* lua, void* from, std::size_t* size) {
    constexpr std::size_t kPieceBytes = 256;
    Pieces& pieces = *static_cast<Pieces*>(from);
    ByteView piece = " ";
    if (std::exchange(pieces.has_begun, true)) {
        piece = pieces.left.substr(0, kPieceBytes);
        pieces.left.remove_prefix(piece.size());
    }
    spend(lua, 2 * piece.size());
    *size = piece.size();
    return piece.data();
}

}  // namespace

void open_sandbox(lua_State* lua) {
    lua_pushvalue(lua, LUA_GLOBALSINDEX);
    lua_rawseti(lua, LUA_REGISTRYINDEX, kGlobals);
    open_base(lua);
    open_string(lua);
    open_others(lua);
    lua_pushvalue(lua, LUA_GLOBALSINDEX);
    set_library(lua, "_G");
    lua_getglobal(lua, "_G");
    lua_pushcfunction(lua, refuse_missing_global);
    put_in_table(lua, "__index");
    lua_setmetatable(lua, LUA_GLOBALSINDEX);
    lua_replace(lua, LUA_GLOBALSINDEX);
}

void set_library(lua_State* lua, const char* name) {
    make_read_only(lua);
    lua_rawgeti(lua, LUA_REGISTRYINDEX, kGlobals);
    lua_insert(lua, -2);
    lua_setfield(lua, -2, name);
    lua_pop(lua, 1);
}

// The guarded function runs in the frame of its guard, so its errors name the script's line. It
// finds its upvalue, if it has one, where it expects it.
void guard(lua_State* lua, const char* name, lua_CFunction guard) {
    lua_getfield(lua, -1, name);
    if (lua_getupvalue(lua, -1, 1) == nullptr) {
        lua_pushnil(lua);
    }
    lua_insert(lua, -2);
    lua_pushcclosure(lua, guard, 2);
    lua_setfield(lua, -2, name);
}

int call_guarded(lua_State* lua) {
    return lua_tocfunction(lua, lua_upvalueindex(2))(lua);
}

bool compile(lua_State* lua, ByteView code, const char* name) {
    lua_pushstring(lua, name);  // The parser does not protect it from the collector.
    Pieces pieces{code};
    const bool is_right = lua_load(lua, next_piece, &pieces, name) == 0;
    lua_remove(lua, -2);
    return is_right;
}

}  // namespace distkv::lua
