// The commands on sets. A set is an add-wins set: a removal takes only the additions that it saw.
#include "commands/collections/collection.h"
#include "commands/families.h"
#include "commands/keys/whole_value.h"
#include "commands/scan.h"

namespace distkv::commands {

using namespace flag;

namespace {

constexpr crdt::Type kSet = crdt::Type::kAddWinsSet;

Result<Collection> open_set(Invocation& call) {
    return Collection::open(call.keys, call.words[1], kSet);
}

// ---- Writing

// A member that exists already is written again, so that this addition wins over a concurrent
// removal in another region.
Result<std::int64_t> add_members(Workspace& keys, ByteView key, wire::RespArguments members) {
    Collection set = TRY(Collection::open(keys, key, kSet));
    std::int64_t added = 0;
    for (const ByteView member : members) {
        added += TRY(set.put(member)) ? 1 : 0;
    }
    if (added > 0) {
        keys.notify('s', "sadd", key);
    }
    return added;
}

Result<void> sadd(Invocation& call) {
    call.out.integer(TRY(add_members(call.keys, call.words[1], call.words.subspan(2))));
    return {};
}

Result<void> srem(Invocation& call) {
    call.out.integer(TRY(TRY(open_set(call)).remove_each(call.words.subspan(2), 's', "srem")));
    return {};
}

Result<void> smove(Invocation& call) {
    Collection from = TRY(open_set(call));
    if (!from.empty()) {
        static_cast<void>(TRY(Collection::open(call.keys, call.words[2], kSet)));
    }
    const bool is_member = TRY(from.get(call.words[3])).has_value();
    if (is_member && call.words[1] != call.words[2]) {
        static_cast<void>(TRY(TRY(open_set(call)).remove_each(call.words.subspan(3), 's', "srem")));
        static_cast<void>(TRY(add_members(call.keys, call.words[2], call.words.subspan(3))));
    }
    call.out.integer(is_member ? 1 : 0);
    return {};
}

Result<void> spop(Invocation& call) {
    if (call.words.size() > 3) {
        return refuse(kSyntaxError);
    }
    const bool has_count = call.words.size() == 3;
    const std::int64_t count = has_count ? integer_in(call.words[2]).value_or(-1) : 1;
    if (count < 0) {
        return refuse("ERR value is out of range, must be positive");
    }
    const std::vector<Bytes> members = TRY(pick(call, kSet, count));
    if (has_count) {
        call.out.set(members.size());
    } else if (members.empty()) {
        call.out.null();
    }
    TRY(say_bulks(call.out, members));
    const std::vector<ByteView> popped(members.begin(), members.end());
    static_cast<void>(TRY(TRY(open_set(call)).remove_each(popped, 's', "spop")));
    return {};
}

// ---- Reading

Result<void> scard(Invocation& call) {
    call.out.integer(static_cast<std::int64_t>(TRY(open_set(call)).size()));
    return {};
}

Result<void> sismember(Invocation& call) {
    Collection set = TRY(open_set(call));
    const wire::RespArguments members = call.words.subspan(2);
    for (const ByteView member : members) {
        set.want(member);
    }
    for (const ByteView member : members) {
        call.out.integer(TRY(set.get(member)) ? 1 : 0);
    }
    return {};
}

Result<void> smismember(Invocation& call) {
    call.out.array(call.words.size() - 2);
    return sismember(call);
}

Result<void> srandmember(Invocation& call) {
    if (call.words.size() > 3) {
        return refuse(kSyntaxError);
    }
    if (call.words.size() == 2) {
        return say_one_pick(call, kSet);
    }
    const std::vector<Bytes> members = TRY(pick(call, kSet, TRY(pick_count_in(call.words[2]))));
    call.out.array(members.size());
    return say_bulks(call.out, members);
}

// ---- Algebra. The sets are named by their keys, and a missing key is an empty set.

Result<std::vector<Collection>> open_sets(Workspace& keys, wire::RespArguments names) {
    std::vector<Collection> sets;
    for (const ByteView name : names) {
        sets.push_back(TRY(Collection::open(keys, name, crdt::Type::kAddWinsSet)));
    }
    return sets;
}

Result<Members> members_of(Collection& set, std::uint64_t from, std::uint64_t count) {
    Members members;
    std::vector<Item> items = TRY(set.elements(from, count));
    members.reserve(items.size());
    for (Item& item : items) {
        members.push_back(std::move(item.element));
    }
    return members;
}

enum class Keep : std::uint8_t { kInAll, kInNone };

Result<Members> sift(Workspace& keys, Members members, Keep keep, std::span<Collection> others) {
    for (Collection& other : others) {
        TRY(keys.count_walked(members.size()));
        for (const Bytes& member : members) {
            other.want(member);
        }
        Members kept;
        for (Bytes& member : members) {
            if (TRY(other.get(member)).has_value() == (keep == Keep::kInAll)) {
                kept.push_back(std::move(member));
            }
        }
        members = std::move(kept);
    }
    return members;
}

Result<Members> union_of(Workspace& keys, wire::RespArguments names) {
    std::vector<Collection> sets = TRY(open_sets(keys, names));
    std::set<Bytes> all;
    for (Collection& set : sets) {
        const Members members = TRY(members_of(set, 0, set.size()));
        all.insert(members.begin(), members.end());
    }
    return Members(all.begin(), all.end());
}

// Walks the first set, and looks its members up in the others.
Result<Members> difference_of(Workspace& keys, wire::RespArguments names) {
    std::vector<Collection> sets = TRY(open_sets(keys, names));
    return sift(keys, TRY(members_of(sets.front(), 0, sets.front().size())), Keep::kInNone,
                std::span(sets).subspan(1));
}

// Walks the smallest set, and looks its members up in the others, until it has found `most`.
// The batches double, so that a walk through keys on disk restarts only a few times.
Result<Members> part_of_intersection(Workspace& keys, wire::RespArguments names,
                                     std::uint64_t most) {
    std::vector<Collection> sets = TRY(open_sets(keys, names));
    std::ranges::iter_swap(sets.begin(), std::ranges::min_element(sets, {}, &Collection::size));
    Members found;
    for (std::uint64_t from = 0; from < sets.front().size() && found.size() < most;) {
        Members batch = TRY(members_of(sets.front(), from, std::max(from, most)));
        from += batch.size();
        batch = TRY(sift(keys, std::move(batch), Keep::kInAll, std::span(sets).subspan(1)));
        std::ranges::move(batch, std::back_inserter(found));
    }
    found.resize(std::min<std::uint64_t>(found.size(), most));
    return found;
}

Result<Members> intersection_of(Workspace& keys, wire::RespArguments names) {
    return part_of_intersection(keys, names, UINT64_MAX);
}

template <auto kCombine>
Result<void> say_combined(Invocation& call) {
    Members members = TRY(kCombine(call.keys, call.words.subspan(1)));
    sort_if_integers(members);
    call.out.set(members.size());
    return say_bulks(call.out, members);
}

template <auto kCombine>
Result<void> store_combined(Invocation& call) {
    WholeValue result{.type = kSet};
    for (Bytes& member : TRY(kCombine(call.keys, call.words.subspan(2)))) {
        result.items.push_back({.element = std::move(member)});
    }
    return store_result(call, call.words[1], result, 's', lower_case(call.words[0]));
}

Result<void> sintercard(Invocation& call) {
    if (integer_in(call.words[1]).value_or(0) < 1) {
        return refuse("ERR numkeys should be greater than 0");
    }
    const wire::RespArguments names = keys_counted_by_first(call.words);
    if (names.empty()) {
        return refuse("ERR Number of keys can't be greater than number of args");
    }
    std::int64_t limit = 0;
    for (std::size_t i = 2 + names.size(); i < call.words.size(); i += 2) {
        if (!says(call.words[i], "LIMIT") || i + 1 == call.words.size()) {
            return refuse(kSyntaxError);
        }
        limit = integer_in(call.words[i + 1]).value_or(-1);
        if (limit < 0) {
            return refuse("ERR LIMIT can't be negative");
        }
    }
    const auto most = static_cast<std::uint64_t>(limit == 0 ? INT64_MAX : limit);
    call.out.integer(std::ssize(TRY(part_of_intersection(call.keys, names, most))));
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kSetCommands = {
    {"sadd", -3, kWrite | kDenyOom | kFast, kOneKey, "set", "1.0.0",
     "Adds members to a set; returns how many are new.", sadd},
    {"scard", 2, kReadonly | kFast, kOneKey, "set", "1.0.0",
     "Counts the members of a set.", scard},
    {"sdiff", -2, kReadonly, kManyKeys, "set", "1.0.0",
     "Returns the members of the first set that are in none of the others.",
     say_combined<difference_of>},
    {"sdiffstore", -3, kWrite | kDenyOom, kManyKeys, "set", "1.0.0",
     "Stores the result of SDIFF.", store_combined<difference_of>},
    {"sinter", -2, kReadonly, kManyKeys, "set", "1.0.0",
     "Returns the members that are in all of the sets.", say_combined<intersection_of>},
    {"sintercard", -3, kReadonly, {.find = keys_counted_by_first}, "set", "7.0.0",
     "Counts the result of SINTER, up to a limit.", sintercard},
    {"sinterstore", -3, kWrite | kDenyOom, kManyKeys, "set", "1.0.0",
     "Stores the result of SINTER.", store_combined<intersection_of>},
    {"sismember", 3, kReadonly | kFast, kOneKey, "set", "1.0.0",
     "Returns whether a set has a member.", sismember},
    {"smembers", 2, kReadonly, kOneKey, "set", "1.0.0",
     "Returns all members of a set.", say_combined<intersection_of>},
    {"smismember", -3, kReadonly | kFast, kOneKey, "set", "6.2.0",
     "Returns which of several members a set has.", smismember},
    {"smove", 4, kWrite | kFast, kTwoKeys, "set", "1.0.0",
     "Moves a member from one set to another.", smove},
    {"spop", -2, kWrite | kFast, kOneKey, "set", "1.0.0",
     "Removes random members of a set and returns them.", spop},
    {"srandmember", -2, kReadonly, kOneKey, "set", "1.0.0",
     "Returns random members of a set.", srandmember},
    {"srem", -3, kWrite | kFast, kOneKey, "set", "1.0.0",
     "Removes members of a set; returns how many existed.", srem},
    {"sscan", -3, kReadonly, kOneKey, "set", "2.8.0",
     "Iterates over the members of a set.", scan_of<kSet>},
    {"sunion", -2, kReadonly, kManyKeys, "set", "1.0.0",
     "Returns the members that are in any of the sets.", say_combined<union_of>},
    {"sunionstore", -3, kWrite | kDenyOom, kManyKeys, "set", "1.0.0",
     "Stores the result of SUNION.", store_combined<union_of>},
};
// clang-format on

}  // namespace distkv::commands
