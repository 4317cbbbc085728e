// string.find, match, gmatch and gsub, on a matcher that counts its work.
#include <cstring>

#include "lua/matcher.h"

namespace distkv::lua {

namespace {

// The third argument counts from 1, or backwards from the end.
std::size_t offset_argument(lua_State* lua, ByteView text) {
    const auto size = static_cast<lua_Integer>(text.size());
    const lua_Integer given = luaL_optinteger(lua, 3, 1);
    return std::clamp<lua_Integer>(given < 0 ? size + given : given - 1, 0, size);
}

int push_nil(lua_State* lua) {
    lua_pushnil(lua);
    return 1;
}

int push_range(lua_State* lua, std::size_t begin, std::size_t size) {
    lua_pushinteger(lua, static_cast<lua_Integer>(begin) + 1);
    lua_pushinteger(lua, static_cast<lua_Integer>(begin + size));
    return 2;
}

// memmem takes linear time.
int find_plain(lua_State* lua, ByteView text, ByteView wanted) {
    const std::size_t from = offset_argument(lua, text);
    const auto* const found = static_cast<const char*>(
        ::memmem(text.data() + from, text.size() - from, wanted.data(), wanted.size()));
    const std::size_t at = found == nullptr ? text.size() : found - text.data();
    spend(lua, (at - from) / 8);
    return found == nullptr ? push_nil(lua) : push_range(lua, at, wanted.size());
}

template <bool kIsFind>
int search(lua_State* lua) {
    const ByteView text = text_argument(lua, 1);
    const ByteView pattern = text_argument(lua, 2);
    const char* const first = lua_tostring(lua, 2);
    spend(lua, pattern.size() / 4);
    if (kIsFind && (lua_toboolean(lua, 4) != 0 || std::strpbrk(first, "^$*+?.([%-") == nullptr)) {
        return find_plain(lua, text, pattern);
    }
    const bool is_anchored = *first == '^';
    Matcher matcher(lua, text, first + (is_anchored ? 1 : 0));
    std::size_t at = offset_argument(lua, text);
    for (; !matcher.matches_at(at); ++at) {
        if (is_anchored || at == text.size()) {
            return push_nil(lua);
        }
    }
    if (!kIsFind) {
        return matcher.push_captures();
    }
    const int results = push_range(lua, at, matcher.matched().size());
    return results + (matcher.captures() > 0 ? matcher.push_captures() : 0);
}

// Upvalues: the text, the pattern, the offset.
int next_match(lua_State* lua) {
    const ByteView text = text_at(lua, lua_upvalueindex(1));
    Matcher matcher(lua, text, lua_tostring(lua, lua_upvalueindex(2)));
    for (std::size_t at = lua_tointeger(lua, lua_upvalueindex(3)); at <= text.size(); ++at) {
        if (matcher.matches_at(at)) {
            lua_pushinteger(lua, static_cast<lua_Integer>(std::max(matcher.end(), at + 1)));
            lua_replace(lua, lua_upvalueindex(3));
            return matcher.push_captures();
        }
    }
    return 0;
}

int all_matches(lua_State* lua) {
    luaL_checkstring(lua, 1);
    luaL_checkstring(lua, 2);
    lua_settop(lua, 2);
    lua_pushinteger(lua, 0);
    lua_pushcclosure(lua, next_match, 3);
    return 1;
}

void add_text(luaL_Buffer& out, ByteView text) {
    spend(out.L, 1 + (text.size() / 4));
    luaL_addlstring(&out, text.data(), text.size());
}

void add_template(luaL_Buffer& out, Matcher& matcher, ByteView form) {
    spend(out.L, form.size());
    for (std::size_t i = 0; i < form.size(); ++i) {
        const bool is_escaped = form[i] == '%';
        const char each = !is_escaped ? form[i] : ++i < form.size() ? form[i] : '\0';
        if (is_escaped && each == '0') {
            add_text(out, matcher.matched());
        } else if (is_escaped && each >= '1' && each <= '9') {
            matcher.push_capture(each - '1');
            luaL_addvalue(&out);
        } else {
            luaL_addchar(&out, each);
        }
    }
}

void add_replacement(lua_State* lua, luaL_Buffer& out, Matcher& matcher) {
    if (lua_isstring(lua, 3) != 0) {
        add_template(out, matcher, text_at(lua, 3));
        return;
    }
    if (lua_istable(lua, 3)) {
        matcher.push_capture(0);
        lua_gettable(lua, 3);
    } else {
        lua_pushvalue(lua, 3);
        lua_call(lua, matcher.push_captures(), 1);
    }
    if (lua_toboolean(lua, -1) == 0) {
        lua_pop(lua, 1);
        add_text(out, matcher.matched());
    } else if (lua_isstring(lua, -1) != 0) {
        luaL_addvalue(&out);
    } else {
        luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
    }
}

int replace(lua_State* lua) {
    const ByteView text = text_argument(lua, 1);
    const char* const pattern = luaL_checkstring(lua, 2);
    const int most = luaL_optint(lua, 4, INT_MAX);
    luaL_argcheck(lua, lua_isstring(lua, 3) || lua_istable(lua, 3) || lua_isfunction(lua, 3), 3,
                  "string/function/table expected");
    const bool is_anchored = *pattern == '^';
    Matcher matcher(lua, text, pattern + (is_anchored ? 1 : 0));
    luaL_Buffer out;
    luaL_buffinit(lua, &out);
    int count = 0;
    std::size_t copied = 0;
    for (std::size_t at = 0; count < most && at <= (is_anchored ? 0 : text.size()); ++at) {
        if (matcher.matches_at(at)) {
            ++count;
            add_text(out, text.substr(copied, at - copied));
            add_replacement(lua, out, matcher);
            copied = matcher.end();
            at = std::max(copied, at + 1) - 1;
        }
    }
    add_text(out, text.substr(copied));
    luaL_pushresult(&out);
    lua_pushinteger(lua, count);
    return 2;
}

}  // namespace

void add_patterns(lua_State* lua) {
    constexpr luaL_Reg kFunctions[] = {{"find", search<true>},  {"match", search<false>},
                                       {"gmatch", all_matches}, {"gfind", all_matches},
                                       {"gsub", replace},       {}};
    luaL_register(lua, nullptr, kFunctions);
}

}  // namespace distkv::lua
