#include "base/glob.h"

#include <bitset>

namespace distkv::base {

namespace {

constexpr std::size_t kByteValues = 256;
constexpr std::size_t kPiecesInWord = 64;

// Removes the first piece of a pattern that begins with no star, and gives `range` each range of
// bytes that it names. Returns true if the piece matches all other bytes instead.
bool take_piece(ByteView& pattern, const auto& range) {
    const auto next = [&pattern] {
        const auto byte = static_cast<unsigned char>(pattern.front());
        pattern.remove_prefix(1);
        return byte;
    };
    unsigned char byte = next();
    if (byte == '?') {
        return true;
    }
    if (byte != '[') {
        byte = byte == '\\' && !pattern.empty() ? next() : byte;
        range(byte, byte);
        return false;
    }
    const bool is_inverted = pattern.starts_with('^');
    pattern.remove_prefix(is_inverted ? 1 : 0);
    while (!pattern.empty()) {  // Without a ']' the class goes to the end, as in Redis.
        unsigned char last = byte = next();
        if (byte == ']') {
            break;
        }
        if (byte == '\\' && !pattern.empty()) {
            last = byte = next();
        } else if (pattern.size() >= 2 && pattern.front() == '-') {
            next();
            last = next();
        }
        range(std::min(byte, last), std::max(byte, last));
    }
    return is_inverted;
}

struct PieceCount {
    std::size_t all = 0;
    std::size_t after_star_max = 0;
};

PieceCount count_pieces(ByteView pattern) {
    PieceCount count;
    for (std::optional<std::size_t> star; !pattern.empty();) {
        if (pattern.front() == '*') {
            pattern.remove_prefix(1);
            star = count.all;
        } else {
            take_piece(pattern, [](unsigned char, unsigned char) {});
            ++count.all;
            count.after_star_max = std::max(count.after_star_max, star ? count.all - *star : 0);
        }
    }
    return count;
}

// A star first matches nothing, and one byte more each time the rest does not fit. Only the last
// star needs backtracking: it can take whatever an earlier one could. Returns nullopt once it has
// read many more bytes of the pattern than the text has.
std::optional<bool> backtrack(ByteView pattern, ByteView text) {
    std::optional<std::pair<ByteView, ByteView>> star;
    for (std::ptrdiff_t steps = 256 + (8 * std::ssize(text)); steps > 0;) {
        if (pattern.starts_with('*')) {
            pattern.remove_prefix(1);
            star = {pattern, text};
            --steps;
            continue;
        }
        if (text.empty() || (star && star->first.empty())) {
            return pattern.empty();
        }
        if (!pattern.empty()) {
            const auto byte = static_cast<unsigned char>(text.front());
            bool is_named = false;
            const bool is_inverted = take_piece(pattern, [&](unsigned char from, unsigned char to) {
                is_named = is_named || (from <= byte && byte <= to);
                --steps;
            });
            if (--steps <= 0) {
                break;
            }
            if (is_named != is_inverted) {
                text.remove_prefix(1);
                continue;
            }
        }
        if (!star) {
            return false;
        }
        star->second.remove_prefix(1);
        std::tie(pattern, text) = *star;
    }
    return std::nullopt;
}

}  // namespace

Result<Glob> Glob::parse(ByteView pattern) {
    if (count_pieces(pattern).after_star_max > kPiecesAfterStarMax) {
        return fail(Errc::kInvalid, "ERR the pattern is too long; at most " +
                                        std::to_string(kPiecesAfterStarMax) +
                                        " bytes, classes and question marks may follow each star");
    }
    return Glob(pattern);
}

bool Glob::matches(ByteView text) const {
    if (!pieces_) {
        if (const std::optional<bool> fits = backtrack(pattern_, text)) {
            return *fits;
        }
        pieces_ = count_pieces(pattern_).all;
    }
    const std::size_t pieces = *pieces_;
    if (pieces > text.size()) {
        return false;  // So the length of a text also bounds the memory of the automaton.
    }
    if (stars_.empty()) {
        compile(pieces);
    }
    return run_automaton(text, pieces);
}

void Glob::compile(std::size_t pieces) const {
    const std::size_t words = (pieces / kPiecesInWord) + 1;
    stars_.resize(words);
    fits_.resize(kByteValues * words);
    const auto all = ~std::bitset<kByteValues>();
    ByteView rest = pattern_;
    for (std::size_t piece = 0; !rest.empty();) {
        const std::size_t word = piece / kPiecesInWord;
        const std::uint64_t bit = std::uint64_t{1} << (piece % kPiecesInWord);
        if (rest.front() == '*') {
            rest.remove_prefix(1);
            stars_[word] |= bit;
            continue;
        }
        std::bitset<kByteValues> named;
        const bool is_inverted = take_piece(rest, [&](unsigned char from, unsigned char to) {
            from == to ? named.set(from) : named |= all >> (kByteValues - 1 - (to - from)) << from;
        });
        for (std::size_t byte = 0; byte < kByteValues; ++byte) {
            fits_[(byte * words) + word] |= named[byte] != is_inverted ? bit : 0;
        }
        ++piece;
    }
}

// This is Shift-And (Baeza-Yates and Gonnet, 1992): bit i of the state says that the first i pieces
// match the text so far. Only the words from the last star that was reached need to be updated.
bool Glob::run_automaton(ByteView text, std::size_t pieces) const {
    std::vector<std::uint64_t> state(stars_.size());
    state[0] = 1;
    std::size_t first = 0;
    std::size_t last = 0;
    for (const char byte : text) {
        const std::size_t row = static_cast<unsigned char>(byte) * stars_.size();
        std::uint64_t carry = 0;
        for (std::size_t i = first; i <= last; ++i) {
            const std::uint64_t moves = state[i] & fits_[row + i];
            const std::uint64_t stays = state[i] & stars_[i];
            state[i] = moves << 1 | carry | stays;
            carry = moves >> (kPiecesInWord - 1);
            first = stays != 0 ? i : first;
        }
        if (carry != 0) {
            state[++last] = carry;
        }
        first += state[first] == 0 ? 1 : 0;
        if (first > last) {
            return false;
        }
    }
    return (state.back() >> (pieces % kPiecesInWord)) != 0;
}

bool matches(ByteView pattern, ByteView text) {
    return Glob(pattern).matches(text);
}

}  // namespace distkv::base
