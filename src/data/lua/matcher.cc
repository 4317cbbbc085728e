#include "lua/matcher.h"

#include <cctype>

namespace distkv::lua {

namespace {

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

}  // namespace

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

}  // namespace distkv::lua
