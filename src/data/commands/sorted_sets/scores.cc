#include "commands/sorted_sets/scores.h"

#include <cerrno>
#include <cstdlib>

#include "commands/keys/whole_value.h"
#include "commands/words.h"

namespace distkv::commands {

namespace {

bool allows(const Adding& how, std::optional<double> old, double score) {
    if (!old) {
        return !how.only_old;
    }
    return !how.only_new && !(how.only_greater && score <= *old) &&
           !(how.only_less && score >= *old);
}

Result<void> increment(Invocation& call, const Adding& how, Collection& set, const Item& by) {
    const std::optional<double> old = TRY(set.score(by.element));
    const double sum = old ? *old + by.score : by.score;
    if (!allows(how, old, sum)) {
        call.out.null();
        return {};
    }
    if (std::isnan(sum)) {
        return refuse("ERR resulting score is not a number (NaN)");
    }
    if (old != sum) {
        TRY(set.add_score(by.element, by.score));
        call.keys.notify('z', "zincr", call.words[1]);
    }
    call.out.real(sum);
    return {};
}

}  // namespace

// Not parse_real(): rounding to a long double first would change the last bit of some scores.
Result<double> double_in(ByteView word, ByteView error) {
    const std::string text(word);
    char* end = nullptr;
    errno = 0;
    const double number = std::strtod(text.c_str(), &end);
    const bool out_of_range = errno == ERANGE && (number == 0 || std::isinf(number));
    if (text.empty() || text.front() <= ' ' || end != text.c_str() + text.size() || out_of_range ||
        std::isnan(number)) {
        return refuse(error);
    }
    return number;
}

Result<void> add_members(Invocation& call, const Adding& how, std::span<const Item> members) {
    Collection set = TRY(kSortedSet.open(call, call.words[1]));
    if (how.increments) {
        return increment(call, how, set, members.front());
    }
    for (const Item& member : members) {
        set.want(member.element);
    }
    std::int64_t added = 0;
    std::int64_t changed = 0;
    for (const Item& member : members) {
        const std::optional<double> old = TRY(set.score(member.element));
        if (old != member.score && allows(how, old, member.score)) {
            added += TRY(set.put_score(member.element, member.score)) ? 1 : 0;
            ++changed;
        }
    }
    if (changed > 0) {
        call.keys.notify('z', "zadd", call.words[1]);
    }
    call.out.integer(how.counts_changed ? changed : added);
    return {};
}

Result<void> store_members(Invocation& call, ByteView key, std::span<const Item> members,
                           ByteView event) {
    const WholeValue result{.type = kSortedSet.type, .items = {members.begin(), members.end()}};
    return store_result(call, key, result, 'z', event);
}

void say_members(wire::RespWriter& out, std::span<const Item> members, Scores scores) {
    const bool in_pairs = scores == Scores::kPairs || (scores == Scores::kPairsInResp3 &&
                                                       out.version() == wire::RespVersion::k3);
    out.array(members.size() * (scores == Scores::kNone || in_pairs ? 1 : 2));
    for (const Item& member : members) {
        if (in_pairs) {
            out.array(2);
        }
        out.bulk(member.element);
        if (scores != Scores::kNone) {
            out.real(member.score);
        }
    }
}

}  // namespace distkv::commands
