// Lua CJSON. It allocates outside of Lua and counts no work, so a script pays before it begins.

extern "C" {
#include <lua5.1/lua-cjson.h>
}

#include "lua/state.h"

namespace distkv::lua {

namespace {

// Also bounds the holes that an array may have for each of its items.
constexpr int kSettingMax = kDepthMax;

// Pops a value, and pays for encoding it. A table that is reached on many paths counts each time.
void pay_for_value(lua_State* lua, Run& run, int depth) {
    constexpr std::uint64_t kWorkOfValue = 20;
    const bool is_text = lua_type(lua, -1) == LUA_TSTRING;
    spend(lua, run, kWorkOfValue + (is_text ? lua_objlen(lua, -1) : 0));
    if (lua_istable(lua, -1)) {
        if (depth > kDepthMax) {
            luaL_error(lua, "Cannot serialise, excessive nesting (%d)", depth);
        }
        luaL_checkstack(lua, 3, "nested too deeply");
        std::int64_t items = 0;
        std::int64_t last = 0;
        for (lua_pushnil(lua); lua_next(lua, -2) != 0; ++items) {
            if (lua_type(lua, -2) == LUA_TNUMBER) {
                last = std::max(last, whole(lua_tonumber(lua, -2)));
            } else if (lua_type(lua, -2) == LUA_TSTRING) {
                spend(lua, run, lua_objlen(lua, -2));
            }
            pay_for_value(lua, run, depth + 1);
        }
        spend(lua, run, last <= items * kSettingMax ? 2 * last : 0);
    }
    lua_pop(lua, 1);
}

int encode(lua_State* lua) {
    if (lua_gettop(lua) == 1) {
        lua_pushvalue(lua, 1);
        pay_for_value(lua, state_of(lua).run, 1);
    }
    return call_guarded(lua);
}

// The decoder loses its buffer if an allocation fails.
int decode(lua_State* lua) {
    constexpr std::size_t kValueBytes = 80;
    const ByteView text = text_at(lua, 1);
    const std::size_t values = std::ranges::count_if(
        text, [](char each) { return each == ',' || each == '[' || each == '{'; });
    spend(lua, (text.size() / 2) + (4 * values));
    check_room(lua, text.size() + ((values + 1) * kValueBytes));
    return call_guarded(lua);
}

int change_setting(lua_State* lua) {
    for (int i = 1; i <= lua_gettop(lua); ++i) {
        const double number = lua_isnumber(lua, i) != 0 ? lua_tonumber(lua, i) : 1;
        luaL_argcheck(lua, number >= 1 && number <= kSettingMax, i, "must be from 1 to 1000");
    }
    state_of(lua).json_has_settings = true;
    return call_guarded(lua);
}

// The encoder would lose a buffer that it does not keep, if an allocation fails.
int keep_buffer(lua_State* lua) {
    lua_pushboolean(lua, 1);
    return 1;
}

}  // namespace

int push_json(lua_State* lua) {
    luaopen_cjson(lua);
    guard(lua, "encode", encode);
    guard(lua, "decode", decode);
    for (const char* name :
         {"decode_invalid_numbers", "decode_max_depth", "encode_invalid_numbers",
          "encode_max_depth", "encode_number_precision", "encode_sparse_array"}) {
        guard(lua, name, change_setting);
    }
    constexpr luaL_Reg kOwn[] = {{"new", push_json}, {"encode_keep_buffer", keep_buffer}, {}};
    luaL_register(lua, nullptr, kOwn);
    return 1;
}

}  // namespace distkv::lua
