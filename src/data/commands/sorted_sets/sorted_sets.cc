// The commands on sorted sets that name members, pop them or pick them.
#include "commands/collections/collection.h"
#include "commands/families.h"
#include "commands/scan.h"
#include "commands/sorted_sets/scores.h"

namespace distkv::commands {

using wire::RespArguments;
using namespace flag;

namespace {

// Returns whether the word is an option of ZADD.
bool take_option(ByteView word, Adding& how) {
    constexpr std::pair<ByteView, bool Adding::*> kOptions[] = {
        {"NX", &Adding::only_new},  {"XX", &Adding::only_old},       {"GT", &Adding::only_greater},
        {"LT", &Adding::only_less}, {"CH", &Adding::counts_changed}, {"INCR", &Adding::increments}};
    for (const auto& [name, option] : kOptions) {
        if (says(word, name)) {
            how.*option = true;
            return true;
        }
    }
    return false;
}

template <bool kIncrements>
Result<void> zadd(Invocation& call) {
    Adding how{.increments = kIncrements};
    RespArguments rest = call.words.subspan(2);
    while (!rest.empty() && take_option(rest[0], how)) {
        rest = rest.subspan(1);
    }
    if (rest.empty() || rest.size() % 2 != 0) {
        return refuse(kSyntaxError);
    }
    if (how.only_new && how.only_old) {
        return refuse("ERR XX and NX options at the same time are not compatible");
    }
    if (int{how.only_new} + int{how.only_greater} + int{how.only_less} > 1) {
        return refuse("ERR GT, LT, and/or NX options at the same time are not compatible");
    }
    if (how.increments && rest.size() > 2) {
        return refuse("ERR INCR option supports a single increment-element pair");
    }
    std::vector<Item> members;
    for (; !rest.empty(); rest = rest.subspan(2)) {
        const double score = TRY(double_in(rest[0]));
        members.push_back({.element = Bytes(rest[1]), .score = score});
    }
    return add_members(call, how, members);
}

Result<void> zrem(Invocation& call) {
    Collection set = TRY(kSortedSet.open(call, call.words[1]));
    call.out.integer(TRY(set.remove_each(call.words.subspan(2), 'z', "zrem")));
    return {};
}

Result<void> zcard(Invocation& call) {
    call.out.integer(static_cast<std::int64_t>(TRY(kSortedSet.open(call, call.words[1])).size()));
    return {};
}

Result<void> zscore(Invocation& call) {
    Collection set = TRY(kSortedSet.open(call, call.words[1]));
    for (const ByteView member : call.words.subspan(3)) {
        set.want(member);
    }
    for (const ByteView member : call.words.subspan(2)) {
        const std::optional<double> score = TRY(set.score(member));
        score ? call.out.real(*score) : call.out.null();
    }
    return {};
}

Result<void> zmscore(Invocation& call) {
    call.out.array(call.words.size() - 2);
    return zscore(call);
}

template <End kFrom>
Result<void> zrank(Invocation& call) {
    const bool with_score = call.words.size() == 4 && says(call.words[3], "WITHSCORE");
    if (call.words.size() > 3 && !with_score) {
        return refuse(kSyntaxError);
    }
    Collection set = TRY(kSortedSet.open(call, call.words[1]));
    const std::optional<double> score = TRY(set.score(call.words[2]));
    if (!score) {
        with_score ? call.out.null_array() : call.out.null();
        return {};
    }
    const std::uint64_t rank = TRY(set.rank(score_prefix(*score).append(call.words[2])));
    if (with_score) {
        call.out.array(2);
    }
    call.out.integer(
        static_cast<std::int64_t>(kFrom == End::kFirst ? rank : set.size() - 1 - rank));
    if (with_score) {
        call.out.real(*score);
    }
    return {};
}

// ---- Popping

template <End kEnd>
Result<void> zpop(Invocation& call) {
    if (call.words.size() > 3) {
        return refuse(kSyntaxError);
    }
    const bool has_count = call.words.size() == 3;
    const std::uint64_t count = has_count ? TRY(count_in(call.words[2], 0, kNotPositive)) : 1;
    const Popped popped = TRY(kSortedSet.pop(call, call.words.subspan(1, 1), kEnd, count));
    say_members(call.out, popped.items, has_count ? Scores::kPairsInResp3 : Scores::kFlat);
    return {};
}

template <End kEnd>
Result<void> bzpop(Invocation& call) {
    const Popped popped = TRY(kSortedSet.pop_or_wait(call, kEnd));
    if (!popped.items.empty()) {
        call.out.array(3);
        call.out.bulk(popped.key);
        call.out.bulk(popped.items[0].element);
        call.out.real(popped.items[0].score);
    }
    return {};
}

template <bool kBlocks>
Result<void> zmpop(Invocation& call) {
    const Popped popped = TRY(kSortedSet.pop_many(call, kBlocks));
    if (!popped.items.empty()) {
        call.out.array(2);
        call.out.bulk(popped.key);
        say_members(call.out, popped.items, Scores::kPairs);
    }
    return {};
}

// ---- Picking

Result<void> zrandmember(Invocation& call) {
    if (call.words.size() == 2) {
        return say_one_pick(call, kSortedSet.type);
    }
    const std::int64_t count = TRY(pick_count_in(call.words[2]));
    const bool with_scores = call.words.size() == 4 && says(call.words[3], "WITHSCORES");
    if (call.words.size() > 3 && !with_scores) {
        return refuse(kSyntaxError);
    }
    if (with_scores && std::abs(count) > INT64_MAX / 2) {
        return refuse("ERR value is out of range");
    }
    Collection set = TRY(kSortedSet.open(call, call.words[1]));
    std::vector<Item> members;
    for (Bytes& member : TRY(pick(call, kSortedSet.type, count))) {
        if (with_scores) {
            set.want(member);
        }
        members.push_back({.element = std::move(member)});
    }
    for (Item& member : members) {
        member.score = with_scores ? TRY(set.score(member.element)).value_or(0) : 0;
    }
    say_members(call.out, members, with_scores ? Scores::kPairsInResp3 : Scores::kNone);
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kSortedSetCommands = {
    {"bzmpop", -5, kWrite | kBlocking, {.find = keys_counted_by_second}, "sorted-set", "7.0.0",
     "As ZMPOP, but blocks until there is a member.", zmpop<true>},
    {"bzpopmax", -3, kWrite | kFast | kBlocking, kKeysThenTimeout, "sorted-set", "5.0.0",
     "Pops the member with the highest score; blocks until there is one.", bzpop<End::kLast>},
    {"bzpopmin", -3, kWrite | kFast | kBlocking, kKeysThenTimeout, "sorted-set", "5.0.0",
     "Pops the member with the lowest score; blocks until there is one.", bzpop<End::kFirst>},
    {"zadd", -4, kWrite | kDenyOom | kFast, kOneKey, "sorted-set", "1.2.0",
     "Sets the scores of members; returns how many are new.", zadd<false>},
    {"zcard", 2, kReadonly | kFast, kOneKey, "sorted-set", "1.2.0",
     "Counts the members of a sorted set.", zcard},
    {"zincrby", 4, kWrite | kDenyOom | kFast, kOneKey, "sorted-set", "1.2.0",
     "Increments the score of a member; returns the new score.", zadd<true>},
    {"zmpop", -4, kWrite, {.find = keys_counted_by_first}, "sorted-set", "7.0.0",
     "Pops members from the first non-empty sorted set.", zmpop<false>},
    {"zmscore", -3, kReadonly | kFast, kOneKey, "sorted-set", "6.2.0",
     "Returns the scores of members.", zmscore},
    {"zpopmax", -2, kWrite | kFast, kOneKey, "sorted-set", "5.0.0",
     "Pops the members with the highest scores.", zpop<End::kLast>},
    {"zpopmin", -2, kWrite | kFast, kOneKey, "sorted-set", "5.0.0",
     "Pops the members with the lowest scores.", zpop<End::kFirst>},
    {"zrandmember", -2, kReadonly, kOneKey, "sorted-set", "6.2.0",
     "Returns random members of a sorted set.", zrandmember},
    {"zrank", -3, kReadonly | kFast, kOneKey, "sorted-set", "2.0.0",
     "Returns the rank of a member, from the lowest.", zrank<End::kFirst>},
    {"zrem", -3, kWrite | kFast, kOneKey, "sorted-set", "1.2.0",
     "Removes members of a sorted set; returns how many existed.", zrem},
    {"zrevrank", -3, kReadonly | kFast, kOneKey, "sorted-set", "2.0.0",
     "Returns the rank of a member, from the highest.", zrank<End::kLast>},
    {"zscan", -3, kReadonly, kOneKey, "sorted-set", "2.8.0",
     "Iterates over the members of a sorted set.", scan_of<kSortedSet.type>},
    {"zscore", 3, kReadonly | kFast, kOneKey, "sorted-set", "1.2.0",
     "Returns the score of a member.", zscore},
};
// clang-format on

}  // namespace distkv::commands
