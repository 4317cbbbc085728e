// Splits a typed command into words, by the rules of redis-cli. Blanks separate words. "..."
// quotes, with the escapes \xHH \n \r \t \b \a and \ before anything else. '...' quotes, with the
// escape \'. A blank must follow a closing quote.
#pragma once

#include "base/prelude.h"

namespace distkv::wire {

class InlineWords {
public:
    // Words are unquoted in place: `line` is overwritten, and the words are views of it.
    explicit InlineWords(std::span<char> line) : line_(line) {}

    enum class Found : std::uint8_t { kWord, kEnd, kUnbalancedQuotes };
    Found next(ByteView& word);

private:
    bool take_quoted(char quote);
    void take_escaped();
    [[nodiscard]] bool at_blank() const;

    std::span<char> line_;
    std::size_t read_ = 0;
    std::size_t written_ = 0;
};

}  // namespace distkv::wire
