// Sorted sets. A member's score is the last writer's value plus what was added to it. Adding a
// member wins over a concurrent removal of it; a removal takes away the increments that it saw.
// Sums of scores are exact as far as doubles are.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "crdt/writer.h"

namespace distkv::crdt {

struct ScoredMember {
    base::Bytes member;
    double score = 0;

    bool operator==(const ScoredMember&) const = default;
};

// The value of a cell that sets a score.
base::Bytes encode_score(double score);
double decode_score(base::ByteView bytes);
// Returns what was set plus what was added; nullopt if the member does not show.
std::optional<double> score_in(const KeyState& state, base::ByteView member, const Header& header);

// Reply: how many members are new. Fails with kInvalid if a score is NaN.
base::Result<Outcome<std::uint64_t>> sorted_set_add(const KeyState& state,
                                                    std::span<const ScoredMember> members,
                                                    const Writer& writer);

// Reply: the new score. The increment must be finite, because amounts are subtracted later.
base::Result<Outcome<double>> sorted_set_increment(const KeyState& state, base::ByteView member,
                                                   double by, const Writer& writer);

base::Result<Outcome<std::uint64_t>> sorted_set_remove(const KeyState& state,
                                                       std::span<const base::Bytes> members,
                                                       const Writer& writer);

base::Result<std::optional<double>> sorted_set_score(const KeyState& state, base::ByteView member,
                                                     time::Hlc now);
base::Result<std::uint64_t> sorted_set_size(const KeyState& state, time::Hlc now);

// Scores ascending, members of one score in order. They need the whole key.
struct ScoreRange {  // Both ends included.
    double low = 0;
    double high = 0;
};
struct RankRange {  // Both ends included; below zero: from the end.
    std::int64_t first = 0;
    std::int64_t last = -1;
};
base::Result<std::vector<ScoredMember>> sorted_set_by_score(const KeyState& state, ScoreRange range,
                                                            time::Hlc now);
base::Result<std::vector<ScoredMember>> sorted_set_by_rank(const KeyState& state, RankRange range,
                                                           time::Hlc now);

}  // namespace distkv::crdt
