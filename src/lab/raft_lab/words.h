// Parses one line of the lab's language, word by word. Each error says what was expected.
#pragma once

#include "raft/membership.h"

namespace distkv::raft_lab {

// Ids have one digit, so that a trace stays readable. Real groups gain nothing from more than seven
// voters.
inline constexpr std::uint64_t kIdMax = 9;
inline constexpr std::size_t kCoresMax = 7;

// Returns the error "WHAT; expected RIGHT".
std::unexpected<Error> wrong(const std::string& what, const std::string& right);

// Quotes the text, shortens it and replaces control bytes.
std::string in_quotes(std::string_view text);
std::string printable(std::string_view text);

// Returns the candidate closest to a misspelt word, or an empty text if none is close.
std::string_view nearest(std::string_view word, std::span<const std::string_view> candidates);

struct Range {
    std::uint64_t min = 0;
    std::uint64_t max = UINT64_MAX;
};
Result<std::uint64_t> parse_number(std::string_view word, Range range);

// "n1" or "1".
Result<raft::ReplicaId> parse_id(std::string_view word);

// ID[@REGION][^PRIORITY]: "3", "3@2" in region 2, "3^5" with priority 5.
Result<raft::Member> parse_member(std::string_view word);

// A sender and a receiver, such as "n1->n2" or "n1->*". kNobody matches every core.
struct Path {
    raft::ReplicaId from;
    raft::ReplicaId to;

    [[nodiscard]] bool covers(raft::ReplicaId a, raft::ReplicaId b) const {
        return (from == raft::kNobody || from == a) && (to == raft::kNobody || to == b);
    }
};
Result<Path> parse_path(std::string_view word);

std::string name_of(raft::ReplicaId id);  // "n1"

class Words {
public:
    explicit Words(std::string_view line) : rest_(line) { skip(); }

    [[nodiscard]] bool done() const { return rest_.empty(); }
    [[nodiscard]] std::string_view peek() const { return rest_.substr(0, end_of_word()); }
    std::string_view next();
    bool take(std::string_view word);  // Consumes the next word if it is `word`.
    std::string_view rest();           // Consumes the rest of the line, and trims it.

    // These parse the next word. If the line has ended, the error asks for `what`.
    Result<std::uint64_t> number(std::string_view what, Range range);
    Result<raft::ReplicaId> id();
    Result<Path> path();
    // Returns `otherwise` if the line has ended.
    Result<std::uint64_t> number_or(std::uint64_t otherwise, Range range);
    Result<void> end() const;

private:
    [[nodiscard]] std::size_t end_of_word() const;
    void skip();

    std::string_view rest_;
};

}  // namespace distkv::raft_lab
