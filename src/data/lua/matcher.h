// Lua's patterns (manual 5.4.1). Lua's own matcher can take exponential time and overflow the C
// stack, and cannot be interrupted. This one counts its steps as work. Private to the module.
#pragma once

#include "lua/state.h"

namespace distkv::lua {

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

}  // namespace distkv::lua
