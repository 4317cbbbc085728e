#include "base/glob.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

namespace distkv::base {

namespace {

// Whether the first piece of a pattern matches one byte, and how long that piece is.
struct Piece {
    bool fits = false;
    std::size_t length = 1;
};

// `pattern` begins with '['. Without a ']' the class goes to the end, as in Redis.
Piece class_at(ByteView pattern, unsigned char byte) {
    std::size_t at = 1;
    const bool inverted = at < pattern.size() && pattern[at] == '^';
    at += inverted ? 1 : 0;
    bool found = false;
    while (at < pattern.size() && pattern[at] != ']') {
        if (pattern[at] == '\\' && at + 1 < pattern.size()) {
            ++at;
            found = found || static_cast<unsigned char>(pattern[at]) == byte;
        } else if (at + 2 < pattern.size() && pattern[at + 1] == '-') {
            auto from = static_cast<unsigned char>(pattern[at]);
            auto to = static_cast<unsigned char>(pattern[at + 2]);
            if (from > to) {
                std::swap(from, to);
            }
            found = found || (byte >= from && byte <= to);
            at += 2;
        } else {
            found = found || static_cast<unsigned char>(pattern[at]) == byte;
        }
        ++at;
    }
    return {.fits = found != inverted, .length = std::min(at + 1, pattern.size())};
}

Piece piece_at(ByteView pattern, char byte) {
    switch (pattern.front()) {
        case '?':
            return {.fits = true};
        case '[':
            return class_at(pattern, static_cast<unsigned char>(byte));
        case '\\':
            if (pattern.size() > 1) {
                return {.fits = pattern[1] == byte, .length = 2};
            }
            break;
        default:
            break;
    }
    return {.fits = pattern.front() == byte};
}

}  // namespace

// A star first matches nothing, and one byte more each time the rest does not fit. Only the last
// star needs backtracking: it can take whatever an earlier one could.
bool matches(ByteView pattern, ByteView text) {
    std::optional<std::pair<ByteView, ByteView>> star;
    for (;;) {
        if (!pattern.empty() && pattern.front() == '*') {
            pattern.remove_prefix(1);
            star = {pattern, text};
            continue;
        }
        if (text.empty() && pattern.empty()) {
            return true;
        }
        if (!text.empty() && !pattern.empty()) {
            const Piece piece = piece_at(pattern, text.front());
            if (piece.fits) {
                pattern.remove_prefix(piece.length);
                text.remove_prefix(1);
                continue;
            }
        }
        if (!star || star->second.empty()) {
            return false;
        }
        star->second.remove_prefix(1);
        std::tie(pattern, text) = *star;
    }
}

}  // namespace distkv::base
