// Patterns, as Redis has them: * ? [abc] [^a-z] \x.
#pragma once

#include "base/prelude.h"

namespace distkv::base {

// A pattern to match with many texts. Clients choose both, so the time must grow with the sum of
// their lengths, and not with the product. Backtracking is fastest for usual patterns, and
// allocates nothing. If it takes too many steps, the pattern is compiled to an automaton, once.
class Glob {
public:
    // A *piece* of a pattern matches one byte. For each byte of a text, the automaton takes a step
    // for every 64 pieces between one star and the next, so their number needs a bound.
    static constexpr std::size_t kPiecesAfterStarMax = 1024;

    // For a pattern that a client has sent. kInvalid: it exceeds that bound.
    static Result<Glob> parse(ByteView pattern);
    // For a pattern that was accepted earlier, or for short texts. The pattern is never copied.
    explicit Glob(ByteView pattern) : pattern_(pattern) {}

    [[nodiscard]] ByteView pattern() const { return pattern_; }
    [[nodiscard]] bool matches(ByteView text) const;

private:
    void compile(std::size_t pieces) const;
    [[nodiscard]] bool run_automaton(ByteView text, std::size_t pieces) const;

    ByteView pattern_;
    mutable std::optional<std::size_t> pieces_;  // Counted when backtracking first gives up.
    // Bit i stands for piece i. `fits_` has a row as long as `stars_` for each value of a byte.
    mutable std::vector<std::uint64_t> stars_;  // A star comes before the piece.
    mutable std::vector<std::uint64_t> fits_;
};

// For a single text. Each call may read the whole pattern.
bool matches(ByteView pattern, ByteView text);

}  // namespace distkv::base
