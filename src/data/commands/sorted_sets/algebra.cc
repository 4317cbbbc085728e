// Unions, intersections and differences of sorted sets. A plain set counts as one whose scores are
// all 1.

#include "commands/families.h"
#include "commands/sorted_sets/scores.h"

namespace distkv::commands {

using crdt::Type;
using wire::RespArguments;
using namespace flag;

namespace {

enum class Operation : std::uint8_t { kUnion, kIntersection, kDifference };
enum class Outcome : std::uint8_t { kMembers, kStored, kCount };
enum class Aggregate : std::uint8_t { kSum, kMin, kMax };

double zero_if_nan(double score) {
    return std::isnan(score) ? 0 : score;
}

struct Input {
    Collection set;
    bool is_plain = false;
    std::size_t place = 0;  // Among the keys of the command.
    double weight = 1;

    [[nodiscard]] double weighed(double score) const { return weight * (is_plain ? 1 : score); }

    Result<std::optional<double>> score(ByteView member) {
        if (is_plain) {
            return TRY(set.get(member)) ? std::optional(1.0) : std::nullopt;
        }
        return set.score(member);
    }
};

struct AlgebraQuery {
    Operation operation;
    Outcome outcome;
    std::vector<Input> inputs = {};
    Aggregate aggregate = Aggregate::kSum;
    bool with_scores = false;
    std::uint64_t limit = 0;  // 0: none.

    // `more` is NaN where an infinity has the weight 0.
    [[nodiscard]] double combined(double score, double more) const {
        return aggregate == Aggregate::kSum   ? zero_if_nan(score + more)
               : aggregate == Aggregate::kMin ? std::min(score, more)
                                              : std::max(score, more);
    }
};

// ---- Words

Result<void> read_algebra_options(RespArguments words, AlgebraQuery& query) {
    const bool counts = query.outcome == Outcome::kCount;
    const bool combines = query.operation != Operation::kDifference && !counts;
    for (std::size_t i = 0; i < words.size(); ++i) {
        const std::size_t left = words.size() - i - 1;
        if (combines && says(words[i], "WEIGHTS") && left >= query.inputs.size()) {
            for (Input& input : query.inputs) {
                input.weight = TRY(double_in(words[++i], "ERR weight value is not a float"));
            }
        } else if (combines && says(words[i], "AGGREGATE") && left > 0) {
            query.aggregate = TRY(choice_in<Aggregate>(words[++i], {"SUM", "MIN", "MAX"}));
        } else if (query.outcome == Outcome::kMembers && says(words[i], "WITHSCORES")) {
            query.with_scores = true;
        } else if (counts && says(words[i], "LIMIT") && left > 0) {
            query.limit = TRY(count_in(words[++i], 0, "ERR LIMIT can't be negative"));
        } else {
            return refuse(kSyntaxError);
        }
    }
    return {};
}

Result<void> read_words(Invocation& call, AlgebraQuery& query) {
    const RespArguments words = call.words.subspan(query.outcome == Outcome::kStored ? 2 : 1);
    const std::int64_t keys = TRY(integer_in(words[0]));
    if (keys < 1) {
        return refuse("ERR at least 1 input key is needed for '{}' command",
                      lower_case(call.words[0]));
    }
    if (keys >= std::ssize(words)) {
        return refuse(kSyntaxError);
    }
    for (const ByteView key : words.subspan(1, keys)) {
        const bool is_plain = TRY(call.keys.type_of(key)) == Type::kAddWinsSet;
        const Type type = is_plain ? Type::kAddWinsSet : Type::kSortedSet;
        query.inputs.push_back(
            {TRY(Collection::open(call.keys, key, type)), is_plain, query.inputs.size()});
    }
    return read_algebra_options(words.subspan(1 + keys), query);
}

// ---- Combining

Result<std::vector<Item>> unite(AlgebraQuery& query) {
    std::map<Bytes, double> scores;
    for (Input& input : query.inputs) {
        for (Item& member : TRY(input.set.elements(0, input.set.size()))) {
            const double score = zero_if_nan(input.weighed(member.score));
            const auto [place, is_new] = scores.try_emplace(std::move(member.element), score);
            place->second = is_new ? score : query.combined(place->second, score);
        }
    }
    std::vector<Item> members;
    members.reserve(scores.size());
    for (const auto& [member, score] : scores) {
        members.push_back({.element = member, .score = score});
    }
    return members;
}

// Keeps the members that `other` has, or for a difference those that it has not.
Result<std::vector<Item>> sift_items(const AlgebraQuery& query, Input& other,
                                     std::vector<Item> members) {
    for (const Item& member : members) {
        other.set.want(member.element);
    }
    std::vector<Item> kept;
    for (Item& member : members) {
        const std::optional<double> score = TRY(other.score(member.element));
        if (score) {
            member.score = query.combined(member.score, other.weighed(*score));
        }
        if (score.has_value() == (query.operation == Operation::kIntersection)) {
            kept.push_back(std::move(member));
        }
    }
    return kept;
}

// Walks the first input, and looks its members up in the others.
Result<std::vector<Item>> sift_first(Workspace& keys, AlgebraQuery& query) {
    const Input& first = query.inputs.front();
    const std::uint64_t most = query.limit == 0 ? first.set.size() : query.limit;
    std::vector<Item> found;
    for (Walk walk(first.set, {.count = first.set.size()});
         !walk.is_over() && found.size() < most;) {
        std::vector<Item> page = TRY(walk.next_page());
        for (Item& member : page) {
            member.score = zero_if_nan(first.weighed(member.score));
        }
        for (std::size_t i = 1; i < query.inputs.size() && !page.empty(); ++i) {
            TRY(keys.count_walked(page.size()));
            page = TRY(sift_items(query, query.inputs[i], std::move(page)));
        }
        std::ranges::move(page, std::back_inserter(found));
    }
    found.resize(std::min<std::uint64_t>(found.size(), most));
    return found;
}

Result<void> answer_algebra(Invocation& call, AlgebraQuery query) {
    TRY(read_words(call, query));
    if (query.operation != Operation::kDifference) {
        // Redis adds in this order too, so the sums are rounded alike.
        std::ranges::sort(query.inputs, {},
                          [](const Input& each) { return std::pair(each.set.size(), each.place); });
    }
    std::vector<Item> members =
        TRY(query.operation == Operation::kUnion ? unite(query) : sift_first(call.keys, query));
    if (query.outcome == Outcome::kCount) {
        call.out.integer(std::ssize(members));
        return {};
    }
    std::ranges::sort(members, {},
                      [](const Item& each) { return std::tie(each.score, each.element); });
    if (query.outcome == Outcome::kStored) {
        return store_members(call, call.words[1], members, lower_case(call.words[0]));
    }
    say_members(call.out, members, query.with_scores ? Scores::kPairsInResp3 : Scores::kNone);
    return {};
}

template <Operation kOperation, Outcome kOutcome>
Result<void> combine(Invocation& call) {
    return answer_algebra(call, {.operation = kOperation, .outcome = kOutcome});
}

constexpr KeyWords kInputs{.find = keys_counted_by_first};
constexpr KeyWords kKeyThenInputs{.first = 1, .last = 1, .step = 1, .find = keys_counted_by_second};

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kSortedSetAlgebraCommands = {
    {"zdiff", -3, kReadonly, kInputs, "sorted-set", "6.2.0",
     "Returns the members of the first sorted set that are in none of the others.",
     combine<Operation::kDifference, Outcome::kMembers>},
    {"zdiffstore", -4, kWrite | kDenyOom, kKeyThenInputs, "sorted-set", "6.2.0",
     "Stores the result of ZDIFF.", combine<Operation::kDifference, Outcome::kStored>},
    {"zinter", -3, kReadonly, kInputs, "sorted-set", "6.2.0",
     "Returns the members that are in all the sorted sets.",
     combine<Operation::kIntersection, Outcome::kMembers>},
    {"zintercard", -3, kReadonly, kInputs, "sorted-set", "7.0.0",
     "Counts the result of ZINTER.", combine<Operation::kIntersection, Outcome::kCount>},
    {"zinterstore", -4, kWrite | kDenyOom, kKeyThenInputs, "sorted-set", "2.0.0",
     "Stores the result of ZINTER.", combine<Operation::kIntersection, Outcome::kStored>},
    {"zunion", -3, kReadonly, kInputs, "sorted-set", "6.2.0",
     "Returns the members that are in any of the sorted sets.",
     combine<Operation::kUnion, Outcome::kMembers>},
    {"zunionstore", -4, kWrite | kDenyOom, kKeyThenInputs, "sorted-set", "2.0.0",
     "Stores the result of ZUNION.", combine<Operation::kUnion, Outcome::kStored>},
};
// clang-format on

}  // namespace distkv::commands
