// string.find, match, gmatch and gsub, on a matcher that counts its work.

#include <cctype>
#include <cstring>

#include "lua/state.h"

namespace distkv::lua {

// Lua's patterns (manual 5.4.1). Lua's own matcher can take exponential time and overflow the C
// stack, and cannot be interrupted. This one counts its steps as work. Private to the module.

namespace {

class Matcher {
public:
    // As in Lua 5.1, the pattern ends at its first zero byte.
    Matcher(lua_State* lua, ByteView text, const char* pattern)
        : lua_(lua), run_(state_of(lua).run), text_(text), pattern_(pattern) {}

    // Whether a match begins at that offset, which is at most the size of the text.
    bool matches_at(std::size_t offset);

    // These describe the last match.
    [[nodiscard]] std::size_t end() const { return end_; }
    [[nodiscard]] ByteView matched() const { return text_.substr(begin_, end_ - begin_); }
    [[nodiscard]] int captures() const { return count_; }
    // If the pattern has no captures, the first one is the whole match.
    void push_capture(int index);
    int push_captures();

private:
    struct Capture {
        enum Kind : std::uint8_t { kOpen, kClosed, kPosition } kind;
        std::size_t begin;
        std::size_t end;
    };
    // One byte, a class or a set.
    struct Item {
        const char* begin;
        const char* end;
    };

    // These match all the rest of the pattern.
    bool match(std::size_t at, const char* rest);
    bool match_items(std::size_t at, const char* rest);
    bool match_repeated(std::size_t at, Item item);
    bool open_capture(std::size_t at, const char* rest);
    bool close_capture(std::size_t at, const char* rest);

    // These match one item, and move past it.
    bool take_special(std::size_t& at, const char*& rest);
    bool take_balanced(std::size_t& at, char opening, char closing);

    Item item_at(const char* rest);
    bool accepts(Item item, char byte);
    bool accepts_at(Item item, std::size_t at) {
        return at < text_.size() && accepts(item, text_[at]);
    }

    lua_State* lua_;
    Run& run_;
    ByteView text_;
    const char* pattern_;
    std::size_t begin_ = 0;
    std::size_t end_ = 0;
    int depth_ = 0;
    int count_ = 0;
    std::array<Capture, LUA_MAXCAPTURES> captures_{};
};

// `name` is what follows a %. The program never leaves the locale "C".
bool is_in_class(unsigned char name, unsigned char byte) {
    const auto unless_capital = [name](int is_in) { return (is_in != 0) == (name >= 'a'); };
    switch (std::tolower(name)) {
            // clang-format off: a table is read by its columns.
        case 'a': return unless_capital(std::isalpha(byte));
        case 'c': return unless_capital(std::iscntrl(byte));
        case 'd': return unless_capital(std::isdigit(byte));
        case 'l': return unless_capital(std::islower(byte));
        case 'p': return unless_capital(std::ispunct(byte));
        case 's': return unless_capital(std::isspace(byte));
        case 'u': return unless_capital(std::isupper(byte));
        case 'w': return unless_capital(std::isalnum(byte));
        case 'x': return unless_capital(std::isxdigit(byte));
        case 'z': return unless_capital(byte == 0 ? 1 : 0);
        default:  return name == byte;
            // clang-format on
    }
}

// `set` is what stands between the brackets.
bool is_in_set(ByteView set, unsigned char byte) {
    const bool is_inverted = set.starts_with('^');
    for (std::size_t i = is_inverted ? 1 : 0; i < set.size(); ++i) {
        const unsigned char first = set[i];
        bool is_in = first == byte;
        if (first == '%') {
            is_in = is_in_class(++i < set.size() ? set[i] : ']', byte);
        } else if (i + 2 < set.size() && set[i + 1] == '-') {
            i += 2;
            is_in = first <= byte && byte <= static_cast<unsigned char>(set[i]);
        }
        if (is_in) {
            return !is_inverted;
        }
    }
    return is_inverted;
}

bool is_special(const char* rest) {
    return rest[0] == '%' &&
           (rest[1] == 'b' || rest[1] == 'f' || (rest[1] >= '0' && rest[1] <= '9'));
}

bool Matcher::matches_at(std::size_t offset) {
    begin_ = offset;
    count_ = 0;
    return match(offset, pattern_);
}

Matcher::Item Matcher::item_at(const char* rest) {
    if (rest[0] == '%' && rest[1] == 0) {
        luaL_error(lua_, "malformed pattern (ends with '%%')");
    }
    if (rest[0] != '[') {
        return {rest, rest + (rest[0] == '%' ? 2 : 1)};
    }
    const char* const first = rest + (rest[1] == '^' ? 2 : 1);
    const char* last = first;
    while (last == first || *last != ']') {
        if (*last == 0) {
            luaL_error(lua_, "malformed pattern (missing ']')");
        }
        last += last[0] == '%' && last[1] != 0 ? 2 : 1;
    }
    spend(lua_, run_, (last - first) / 4);
    return {rest, last + 1};
}

bool Matcher::accepts(Item item, char byte) {
    spend(lua_, run_, 1 + ((item.end - item.begin) / 8));
    switch (*item.begin) {
        case '.':
            return true;
        case '%':
            return is_in_class(item.begin[1], byte);
        case '[':
            return is_in_set({item.begin + 1, item.end - 1}, byte);
        default:
            return *item.begin == byte;
    }
}

bool Matcher::match(std::size_t at, const char* rest) {
    if (++depth_ > kDepthMax) {
        luaL_error(lua_, "pattern too complex");
    }
    spend(lua_, run_, 1);
    const bool has_matched = match_items(at, rest);
    --depth_;
    return has_matched;
}

bool Matcher::match_items(std::size_t at, const char* rest) {
    while (*rest != 0) {
        if (*rest == '(' || *rest == ')') {
            return *rest == '(' ? open_capture(at, rest + 1) : close_capture(at, rest + 1);
        }
        if (rest[0] == '$' && rest[1] == 0) {
            end_ = at;
            return at == text_.size();
        }
        if (is_special(rest)) {
            if (!take_special(at, rest)) {
                return false;
            }
            continue;
        }
        const Item item = item_at(rest);
        if (*item.end == '?' || *item.end == '*' || *item.end == '+' || *item.end == '-') {
            return match_repeated(at, item);
        }
        if (!accepts_at(item, at++)) {
            return false;
        }
        rest = item.end;
    }
    end_ = at;
    return true;
}

bool Matcher::match_repeated(std::size_t at, Item item) {
    const char how = *item.end;
    const char* const rest = item.end + 1;
    if (how == '-') {
        while (!match(at, rest)) {
            if (!accepts_at(item, at++)) {
                return false;
            }
        }
        return true;
    }
    const std::size_t least = how == '+' ? 1 : 0;
    const std::size_t most = how == '?' ? 1 : text_.size();
    std::size_t times = 0;
    while (times < most && accepts_at(item, at + times)) {
        ++times;
    }
    for (++times; times-- > least;) {
        if (match(at + times, rest)) {
            return true;
        }
    }
    return false;
}

bool Matcher::open_capture(std::size_t at, const char* rest) {
    if (count_ == LUA_MAXCAPTURES) {
        luaL_error(lua_, "too many captures");
    }
    const bool is_position = *rest == ')';
    captures_[count_++] = {is_position ? Capture::kPosition : Capture::kOpen, at, at};
    const bool has_matched = match(at, rest + (is_position ? 1 : 0));
    count_ -= has_matched ? 0 : 1;
    return has_matched;
}

bool Matcher::close_capture(std::size_t at, const char* rest) {
    for (int i = count_ - 1; i >= 0; --i) {
        if (Capture& capture = captures_[i]; capture.kind == Capture::kOpen) {
            capture = {Capture::kClosed, capture.begin, at};
            const bool has_matched = match(at, rest);
            capture.kind = has_matched ? Capture::kClosed : Capture::kOpen;
            return has_matched;
        }
    }
    return luaL_error(lua_, "invalid pattern capture") != 0;
}

// %bxy, %f[set] or %1.
bool Matcher::take_special(std::size_t& at, const char*& rest) {
    const char name = rest[1];
    rest += 2;
    if (name == 'b') {
        if (rest[0] == 0 || rest[1] == 0) {
            luaL_error(lua_, "unbalanced pattern");
        }
        rest += 2;
        return take_balanced(at, rest[-2], rest[-1]);
    }
    if (name == 'f') {
        if (*rest != '[') {
            luaL_error(lua_, "missing '[' after '%%f' in pattern");
        }
        const Item set = item_at(rest);
        rest = set.end;
        return !accepts(set, at == 0 ? '\0' : text_[at - 1]) &&
               accepts(set, at == text_.size() ? '\0' : text_[at]);
    }
    const int index = name - '1';
    if (index < 0 || index >= count_ || captures_[index].kind == Capture::kOpen) {
        luaL_error(lua_, "invalid capture index");
    }
    const auto [kind, begin, end] = captures_[index];
    spend(lua_, run_, 1 + ((end - begin) / 32));
    const bool is_again = text_.substr(at).starts_with(text_.substr(begin, end - begin));
    at += end - begin;
    return is_again && kind == Capture::kClosed;
}

bool Matcher::take_balanced(std::size_t& at, char opening, char closing) {
    if (at == text_.size() || text_[at] != opening) {
        return false;
    }
    std::size_t open = 1;
    for (++at; at < text_.size() && open > 0; ++at) {
        spend(lua_, run_, 1);
        if (text_[at] == closing) {
            --open;
        } else if (text_[at] == opening) {
            ++open;
        }
    }
    return open == 0;
}

void Matcher::push_capture(int index) {
    if (index >= std::max(count_, 1)) {
        luaL_error(lua_, "invalid capture index");
    }
    const auto [kind, begin, end] =
        count_ == 0 ? Capture{Capture::kClosed, begin_, end_} : captures_[index];
    if (kind == Capture::kOpen) {
        luaL_error(lua_, "unfinished capture");
    }
    spend(lua_, run_, 2 + ((end - begin) / 32));
    if (kind == Capture::kPosition) {
        lua_pushinteger(lua_, static_cast<lua_Integer>(begin) + 1);
    } else {
        push(lua_, text_.substr(begin, end - begin));
    }
}

int Matcher::push_captures() {
    const int count = std::max(count_, 1);
    luaL_checkstack(lua_, count, "too many captures");
    for (int i = 0; i < count; ++i) {
        push_capture(i);
    }
    return count;
}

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
