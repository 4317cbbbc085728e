// The commands on ranges of a sorted set. A range of scores or of names is first turned into ranks,
// with two look-ups in the index. So counts and offsets take logarithmic time.
#include <cstdlib>
#include <limits>

#include "commands/families.h"
#include "commands/sorted_sets/scores.h"

namespace distkv::commands {

using wire::RespArguments;
using namespace flag;

namespace {

enum class By : std::uint8_t { kRank, kScore, kName };

constexpr double kInfinity = std::numeric_limits<double>::infinity();

// A place between members, where a range begins or ends.
struct Cut {
    std::optional<End> end;  // Set for a cut before or after all members.
    double score = 0;  // Otherwise the cut is before the first member with at least this score.
    Bytes name;        // For BYLEX: before the first member with at least this name.
};

// Redis is lax here: it takes blanks, an empty word for 0, and numbers that are out of range.
Result<Cut> cut_at_score(ByteView word, End side) {
    const bool excluded = word.starts_with('(');
    const std::string text(word.substr(excluded ? 1 : 0));
    char* end = nullptr;
    const double score = std::strtod(text.c_str(), &end);
    if (*end != '\0' || std::isnan(score)) {
        return refuse("ERR min or max is not a float");
    }
    if (excluded == (side == End::kLast)) {
        return Cut{.score = score};
    }
    return score == kInfinity ? Cut{.end = End::kLast}
                              : Cut{.score = std::nextafter(score, kInfinity)};
}

Result<Cut> cut_at_name(ByteView word, End side) {
    if (word == "-" || word == "+") {
        return Cut{.end = word == "-" ? End::kFirst : End::kLast};
    }
    const bool excluded = word.starts_with('(');
    if (!excluded && !word.starts_with('[')) {
        return refuse("ERR min or max not valid string range item");
    }
    Cut cut{.name = Bytes(word.substr(1))};
    if (excluded != (side == End::kLast)) {
        cut.name += '\0';
    }
    return cut;
}

// A cut at a name is looked for among the members with the lowest score.
Result<std::uint64_t> rank_of(Collection& set, By by, const Cut& cut) {
    if (cut.end || set.empty()) {
        return cut.end == End::kLast ? set.size() : 0;
    }
    const double score = by == By::kName ? TRY(set.elements(0, 1)).front().score : cut.score;
    return set.rank(score_prefix(score) + cut.name);
}

End side_of(const Cut& cut, ByteView name) {
    return (cut.end ? cut.end == End::kLast : name < cut.name) ? End::kFirst : End::kLast;
}

// Counts the members from that end of the ranks up to the first one that is beyond the cut.
Result<std::uint64_t> count_up_to(const Cut& cut, Collection& set, Ranks ranks, End from) {
    if (cut.end) {
        return cut.end == from ? 0 : ranks.count;
    }
    std::uint64_t count = 0;
    for (Walk walk(set, ranks, from); !walk.is_over();) {
        for (const Item& member : TRY(walk.next_page())) {
            if (side_of(cut, member.element) != from) {
                return count;
            }
            ++count;
        }
    }
    return count;
}

// The index sorts by score first, so it cannot find a name if scores differ. This function then
// walks, as Redis does in a small sorted set: from the first member within the near bound, for as
// long as members are within the far bound.
Result<Ranks> walk_between(const Cut& low, const Cut& high, Collection& set, End from) {
    Ranks rest{.count = set.size()};
    rest.take(from, TRY(count_up_to(from == End::kFirst ? low : high, set, rest, from)));
    return rest.take(from, TRY(count_up_to(from == End::kFirst ? high : low, set, rest, from)));
}

struct Selection {
    Collection set;
    Ranks ranks;
};

// Reads "key from to", where `from` is the bound at that end.
Result<Selection> select(Invocation& call, RespArguments words, By by, End from = End::kFirst) {
    if (by == By::kRank) {
        const Indexes indexes = TRY(Indexes::in(words[1], words[2]));
        const Collection set = TRY(kSortedSet.open(call, words[0]));
        Ranks ranks = indexes.among(set.size());
        if (from == End::kLast) {
            ranks.from = set.size() - ranks.from - ranks.count;
        }
        return Selection{set, ranks};
    }
    const auto cut_at = by == By::kScore ? cut_at_score : cut_at_name;
    const Cut low = TRY(cut_at(words[from == End::kFirst ? 1 : 2], End::kFirst));
    const Cut high = TRY(cut_at(words[from == End::kFirst ? 2 : 1], End::kLast));
    Collection set = TRY(kSortedSet.open(call, words[0]));
    if (by == By::kName && !set.empty()) {
        const Item lowest = TRY(set.elements(0, 1)).front();
        const Item highest = TRY(set.elements(set.size() - 1, 1)).front();
        if (side_of(low, highest.element) == End::kFirst ||
            side_of(high, lowest.element) == End::kLast) {
            return Selection{set, {}};
        }
        if (lowest.score != highest.score) {
            return Selection{set, TRY(walk_between(low, high, set, from))};
        }
    }
    const std::uint64_t first = TRY(rank_of(set, by, low));
    const std::uint64_t end = TRY(rank_of(set, by, high));
    return Selection{set, {.from = first, .count = std::max(first, end) - first}};
}

struct RangeQuery {
    std::optional<By> by;  // These two stay unset while an option may still set them.
    std::optional<End> from;
    bool stores = false;
    bool with_scores = false;
    std::int64_t offset = 0;
    std::int64_t count = -1;
};

Result<void> read_options(RespArguments words, RangeQuery& query) {
    for (std::size_t i = 0; i < words.size(); ++i) {
        if (!query.stores && says(words[i], "WITHSCORES")) {
            query.with_scores = true;
        } else if (says(words[i], "LIMIT") && i + 2 < words.size()) {
            query.offset = TRY(integer_in(words[++i]));
            query.count = TRY(integer_in(words[++i]));
        } else if (!query.from && says(words[i], "REV")) {
            query.from = End::kLast;
        } else if (!query.by && says(words[i], "BYSCORE")) {
            query.by = By::kScore;
        } else if (!query.by && says(words[i], "BYLEX")) {
            query.by = By::kName;
        } else {
            return refuse(kSyntaxError);
        }
    }
    return {};
}

Result<void> answer(Invocation& call, RangeQuery query) {
    const RespArguments words = call.words.subspan(query.stores ? 2 : 1);
    TRY(read_options(words.subspan(3), query));
    const By by = query.by.value_or(By::kRank);
    const End from = query.from.value_or(End::kFirst);
    if (by == By::kRank && query.count != -1) {
        return refuse(
            "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or "
            "BYLEX");
    }
    if (by == By::kName && query.with_scores) {
        return refuse("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
    }
    auto [set, ranks] = TRY(select(call, words, by, from));
    if (by != By::kRank) {  // A negative offset skips all members, and a negative count takes all.
        ranks.take(from, static_cast<std::uint64_t>(query.offset));
        ranks = ranks.take(from, static_cast<std::uint64_t>(query.count));
    }
    const std::vector<Item> members = TRY(read_from(from, set, ranks));
    if (query.stores) {
        return store_members(call, call.words[1], members, "zrangestore");
    }
    say_members(call.out, members, query.with_scores ? Scores::kPairsInResp3 : Scores::kNone);
    return {};
}

Result<void> zrange(Invocation& call) {
    return answer(call, {});
}

Result<void> zrangestore(Invocation& call) {
    return answer(call, {.stores = true});
}

template <By kBy, End kFrom>
Result<void> zrange_by(Invocation& call) {
    return answer(call, {.by = kBy, .from = kFrom});
}

template <By kBy>
Result<void> zcount(Invocation& call) {
    const Ranks ranks = TRY(select(call, call.words.subspan(1), kBy)).ranks;
    call.out.integer(static_cast<std::int64_t>(ranks.count));
    return {};
}

template <By kBy>
Result<void> zremrange(Invocation& call) {
    const Ranks ranks = TRY(select(call, call.words.subspan(1), kBy)).ranks;
    if (ranks.count > 0) {
        TRY(kSortedSet.remove(call, call.words[1], ranks));
        TRY(kSortedSet.notify_of_removal(call, lower_case(call.words[0]), call.words[1]));
    }
    call.out.integer(static_cast<std::int64_t>(ranks.count));
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kSortedSetRangeCommands = {
    {"zcount", 4, kReadonly | kFast, kOneKey, "sorted-set", "2.0.0",
     "Counts the members between two scores.", zcount<By::kScore>},
    {"zlexcount", 4, kReadonly | kFast, kOneKey, "sorted-set", "2.8.9",
     "Counts the members in a lexicographical range.", zcount<By::kName>},
    {"zrange", -4, kReadonly, kOneKey, "sorted-set", "1.2.0",
     "Returns the members in a range of ranks, scores or member names.", zrange},
    {"zrangebylex", -4, kReadonly, kOneKey, "sorted-set", "2.8.9",
     "As ZRANGE with BYLEX.", zrange_by<By::kName, End::kFirst>},
    {"zrangebyscore", -4, kReadonly, kOneKey, "sorted-set", "1.0.5",
     "As ZRANGE with BYSCORE.", zrange_by<By::kScore, End::kFirst>},
    {"zrangestore", -5, kWrite | kDenyOom, kTwoKeys, "sorted-set", "6.2.0",
     "Stores the result of ZRANGE.", zrangestore},
    {"zremrangebylex", 4, kWrite, kOneKey, "sorted-set", "2.8.9",
     "Removes the members in a lexicographical range.", zremrange<By::kName>},
    {"zremrangebyrank", 4, kWrite, kOneKey, "sorted-set", "2.0.0",
     "Removes the members between two ranks.", zremrange<By::kRank>},
    {"zremrangebyscore", 4, kWrite, kOneKey, "sorted-set", "1.2.0",
     "Removes the members between two scores.", zremrange<By::kScore>},
    {"zrevrange", -4, kReadonly, kOneKey, "sorted-set", "1.2.0",
     "As ZRANGE with REV.", zrange_by<By::kRank, End::kLast>},
    {"zrevrangebylex", -4, kReadonly, kOneKey, "sorted-set", "2.8.9",
     "As ZRANGE with BYLEX and REV.", zrange_by<By::kName, End::kLast>},
    {"zrevrangebyscore", -4, kReadonly, kOneKey, "sorted-set", "2.2.0",
     "As ZRANGE with BYSCORE and REV.", zrange_by<By::kScore, End::kLast>},
};
// clang-format on

}  // namespace distkv::commands
