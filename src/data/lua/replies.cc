// Replies of commands become Lua values, and the value of a script becomes a reply.

#include "lua/state.h"

namespace distkv::lua {

namespace {

constexpr std::uint64_t kWorkOfReply = 6;

template <class Number>
Number number_in(ByteView line) {
    Number number = 0;
    std::from_chars(line.data(), line.data() + line.size(), number);
    return number;
}

void push_items(lua_State* lua, char type, int count, ByteView& encoded) {
    luaL_checkstack(lua, 4, "the reply is nested too deeply");
    lua_createtable(lua, type == '*' ? count : 0, type == '*' ? 0 : count);
    for (int i = 1; i <= count; ++i) {
        push_reply(lua, encoded);
        if (type == '*') {
            lua_rawseti(lua, -2, i);
            continue;
        }
        type == '%' ? push_reply(lua, encoded) : lua_pushboolean(lua, 1);
        lua_rawset(lua, -3);
    }
    if (type != '*') {
        put_in_table(lua, type == '%' ? "map" : "set");
    }
}

// ---- Writing. Tables are read past their metatables, so no code of the script runs.

ByteView up_to_zero(ByteView text) {
    return text.substr(0, text.find('\0'));
}

void write_pairs(lua_State* lua, Run& run, int depth, bool is_map) {
    std::size_t count = 0;
    for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) {
        ++count;
    }
    spend(lua, run, count);
    is_map ? run.out->map(count) : run.out->set(count);
    for (lua_pushnil(lua); lua_next(lua, -2) != 0;) {
        lua_pushvalue(lua, -2);
        write_reply(lua, run, depth + 1);
        is_map ? write_reply(lua, run, depth + 1) : lua_pop(lua, 1);
    }
}

// The array ends before the first nil.
void write_array(lua_State* lua, Run& run, int depth) {
    int count = 0;
    for (lua_rawgeti(lua, -1, 1); !lua_isnil(lua, -1); lua_rawgeti(lua, -1, count + 1)) {
        lua_pop(lua, 1);
        ++count;
    }
    lua_pop(lua, 1);
    spend(lua, run, count);
    run.out->array(count);
    for (int i = 1; i <= count; ++i) {
        lua_rawgeti(lua, -1, i);
        write_reply(lua, run, depth + 1);
    }
}

bool write_verbatim(lua_State* lua, Run& run) {
    const int top = lua_gettop(lua);
    if (push_field(lua, "verbatim_string", LUA_TTABLE) && push_field(lua, "format", LUA_TSTRING)) {
        run.scratch = up_to_zero(text_at(lua, -1).substr(0, 3));
        run.scratch.resize(3, ' ');
        lua_pop(lua, 1);
        if (push_field(lua, "string", LUA_TSTRING)) {
            run.out->verbatim(run.scratch, text_at(lua, -1));
            return true;
        }
    }
    lua_settop(lua, top);
    return false;
}

// It may leave values on the stack.
void write_table(lua_State* lua, Run& run, int depth) {
    spend(lua, run, 4 * kWorkOfReply);
    if (depth >= kDepthMax || lua_checkstack(lua, 5) == 0) {
        run.out->error("ERR reached lua stack limit");
    } else if (push_field(lua, "err", LUA_TSTRING)) {
        const ByteView text = up_to_zero(text_at(lua, -1));
        run.out->error(text.substr(0, text.find_last_not_of("\r\n") + 1));
    } else if (push_field(lua, "ok", LUA_TSTRING)) {
        run.out->simple(up_to_zero(text_at(lua, -1)));
    } else if (push_field(lua, "double", LUA_TNUMBER)) {
        run.out->real(lua_tonumber(lua, -1));
    } else if (push_field(lua, "big_number", LUA_TSTRING)) {
        run.scratch = text_at(lua, -1);
        std::ranges::replace_if(
            run.scratch, [](char each) { return each == '\r' || each == '\n'; }, ' ');
        run.out->big_number(run.scratch);
    } else if (write_verbatim(lua, run)) {
        return;
    } else if (push_field(lua, "map", LUA_TTABLE)) {
        write_pairs(lua, run, depth, true);
    } else if (push_field(lua, "set", LUA_TTABLE)) {
        write_pairs(lua, run, depth, false);
    } else {
        write_array(lua, run, depth);
    }
}

void check_length(Run& run) {
    if (run.out->bytes() > base::limits::kValueBytesMax) {
        note_stop(run, {Errc::kInvalid,
                        "ERR the script's reply is too long; its writes were rolled back"});
    }
}

}  // namespace

void put_in_table(lua_State* lua, const char* name) {
    lua_createtable(lua, 0, 1);
    lua_insert(lua, -2);
    lua_setfield(lua, -2, name);
}

// Our own commands have written the reply, so it is complete and valid.
void push_reply(lua_State* lua, ByteView& encoded) {
    spend(lua, kWorkOfReply);
    const char type = encoded[0];
    const ByteView line = encoded.substr(1, encoded.find('\r') - 1);
    encoded.remove_prefix(1 + line.size() + 2);
    const auto number = number_in<std::int64_t>(line);
    if (type == '+' || type == '-') {
        push(lua, line);
        put_in_table(lua, type == '+' ? "ok" : "err");
    } else if (type == ':') {
        lua_pushnumber(lua, static_cast<double>(number));
    } else if (type == ',') {
        lua_pushnumber(lua, number_in<double>(line));
        put_in_table(lua, "double");
    } else if (type == '_') {
        lua_pushnil(lua);
    } else if (type == '#' || number < 0) {
        lua_pushboolean(lua, line == "t" ? 1 : 0);
    } else if (type == '=') {  // Three letters, a colon, and the text.
        push(lua, encoded.substr(0, 3));
        put_in_table(lua, "format");
        push(lua, encoded.substr(4, number - 4));
        lua_setfield(lua, -2, "string");
        put_in_table(lua, "verbatim_string");
        encoded.remove_prefix(number + 2);
    } else if (type == '$') {
        push(lua, encoded.substr(0, number));
        encoded.remove_prefix(number + 2);
    } else if (type == '*' || type == '%' || type == '~') {
        push_items(lua, type, static_cast<int>(number), encoded);
    } else {
        luaL_error(lua, "scripts cannot read a reply of the type '%c'", type);
    }
}

void write_reply(lua_State* lua, Run& run, int depth) {
    const int below = lua_gettop(lua) - 1;
    const int type = lua_type(lua, -1);
    if (type == LUA_TSTRING) {
        run.out->bulk(text_at(lua, -1));
    } else if (type == LUA_TNUMBER) {
        run.out->integer(whole(lua_tonumber(lua, -1)));
    } else if (type == LUA_TTABLE) {
        write_table(lua, run, depth);
    } else if (type == LUA_TBOOLEAN && run.version == wire::RespVersion::k3) {
        run.out->boolean(lua_toboolean(lua, -1) != 0);
    } else if (type == LUA_TBOOLEAN && lua_toboolean(lua, -1) != 0) {
        run.out->integer(1);
    } else {
        run.out->null();
    }
    lua_settop(lua, below);
    check_length(run);
    spend(lua, run, kWorkOfReply);
}

}  // namespace distkv::lua
