// The commands on lists. An element is named by its position. Each command that inserts begins a
// run of positions with its own stamp, so no position is made twice.
#include "commands/collections/ordered.h"
#include "commands/families.h"
#include "crdt/position.h"

namespace distkv::commands {

using crdt::Position;
using wire::RespArguments;
using namespace flag;

namespace {

constexpr Ordered kList{.type = crdt::Type::kList,
                        .event_kind = 'l',
                        .ends = {"LEFT", "RIGHT"},
                        .pop_events = {"lpop", "rpop"}};
constexpr End kLeft = End::kFirst;
constexpr End kRight = End::kLast;

void write_values(wire::RespWriter& out, const std::vector<Item>& items) {
    out.array(items.size());
    for (const Item& item : items) {
        out.bulk(item.value);
    }
}

// ---- Inserting

// Returns a position for a new element that will have that rank.
Result<Position> position_for(Invocation& call, Collection& list, std::uint64_t rank) {
    Position left;
    Position right;
    if (rank > 0) {
        left = TRY(crdt::decode_position(TRY(list.element_at(rank - 1))));
    }
    if (rank < list.size()) {
        right = TRY(crdt::decode_position(TRY(list.element_at(rank))));
    }
    return crdt::position_between(rank > 0 ? &left : nullptr, rank < list.size() ? &right : nullptr,
                                  call.keys.writer().dot);
}

Result<void> push_values(Invocation& call, ByteView key, End end, RespArguments values) {
    Collection list = TRY(kList.open(call, key));
    Position position = TRY(position_for(call, list, end == kLeft ? 0 : list.size()));
    for (const ByteView value : values) {
        TRY(list.put_fresh(crdt::encode_position(position), value));
        position.steps.back().index += end == kLeft ? -1 : 1;
    }
    call.keys.notify('l', end == kLeft ? "lpush" : "rpush", key);
    return {};
}

template <End kEnd, bool kMakesList>
Result<void> push(Invocation& call) {
    const Collection list = TRY(kList.open(call, call.words[1]));
    if (kMakesList || !list.empty()) {
        TRY(push_values(call, call.words[1], kEnd, call.words.subspan(2)));
    }
    call.out.integer(static_cast<std::int64_t>(list.size()));
    return {};
}

// ---- Popping and moving

template <End kEnd>
Result<void> pop(Invocation& call) {
    if (call.words.size() > 3) {
        return wrong_arity(call.words[0]);
    }
    const bool has_count = call.words.size() == 3;
    const std::uint64_t count = has_count ? TRY(count_in(call.words[2], 0, kNotPositive)) : 1;
    if (TRY(kList.open(call, call.words[1])).empty()) {
        has_count ? call.out.null_array() : call.out.null();
        return {};
    }
    const Popped popped = TRY(kList.pop(call, call.words.subspan(1, 1), kEnd, count));
    has_count ? write_values(call.out, popped.items) : call.out.bulk(popped.items[0].value);
    return {};
}

template <End kEnd>
Result<void> blocking_pop(Invocation& call) {
    const Popped popped = TRY(kList.pop_or_wait(call, kEnd));
    if (!popped.items.empty()) {
        say_array(call.out, popped.key, popped.items[0].value);
    }
    return {};
}

template <bool kBlocks>
Result<void> lmpop(Invocation& call) {
    const Popped popped = TRY(kList.pop_many(call, kBlocks));
    if (!popped.items.empty()) {
        call.out.array(2);
        call.out.bulk(popped.key);
        write_values(call.out, popped.items);
    }
    return {};
}

// Pushes before it pops, so that rotating a list of one element does not delete the key and its
// expiry.
Result<void> move_value(Invocation& call, End from, End to, bool blocks) {
    std::optional<Wait> wait;
    if (blocks) {
        wait = TRY(wait_of_seconds(call.words.back()));
    }
    if (TRY(waits_on(call, call.words[1], kList.type)) ||
        TRY(kList.open(call, call.words[1])).empty()) {
        call.wait = wait;
        blocks ? call.out.null_array() : call.out.null();
        return {};
    }
    Collection source = TRY(kList.open(call, call.words[1]));
    const std::vector<Item> moved = TRY(source.items(from == kLeft ? 0 : source.size() - 1, 1));
    const ByteView value = moved[0].value;
    TRY(push_values(call, call.words[2], to, {&value, 1}));
    static_cast<void>(TRY(source.remove(moved[0].element)));
    call.out.bulk(value);
    return kList.notify_of_removal(call, from == kLeft ? "lpop" : "rpop", call.words[1]);
}

template <bool kBlocks>
Result<void> lmove(Invocation& call) {
    const End from = TRY(kList.end_in(call.words[3]));
    return move_value(call, from, TRY(kList.end_in(call.words[4])), kBlocks);
}

template <bool kBlocks>
Result<void> rpoplpush(Invocation& call) {
    return move_value(call, kRight, kLeft, kBlocks);
}

// ---- By index

Result<void> llen(Invocation& call) {
    call.out.integer(static_cast<std::int64_t>(TRY(kList.open(call, call.words[1])).size()));
    return {};
}

Result<void> lrange(Invocation& call) {
    const Indexes indexes = TRY(Indexes::in(call.words[2], call.words[3]));
    Collection list = TRY(kList.open(call, call.words[1]));
    write_values(call.out, TRY(read_from(kLeft, list, indexes.among(list.size()))));
    return {};
}

// Returns the element at that index, or none.
Result<std::vector<Item>> item_at(Collection& list, ByteView index) {
    return read_from(kLeft, list, TRY(Indexes::in(index, index)).among(list.size()));
}

Result<void> lindex(Invocation& call) {
    Collection list = TRY(kList.open(call, call.words[1]));
    const auto found = list.empty() ? std::vector<Item>() : TRY(item_at(list, call.words[2]));
    found.empty() ? call.out.null() : call.out.bulk(found[0].value);
    return {};
}

Result<void> lset(Invocation& call) {
    Collection list = TRY(kList.open(call, call.words[1]));
    if (list.empty()) {
        return refuse("ERR no such key");
    }
    const std::vector<Item> found = TRY(item_at(list, call.words[2]));
    if (found.empty()) {
        return refuse("ERR index out of range");
    }
    static_cast<void>(TRY(list.put(found[0].element, call.words[3])));
    call.keys.notify('l', "lset", call.words[1]);
    call.out.simple("OK");
    return {};
}

Result<void> ltrim(Invocation& call) {
    const ByteView key = call.words[1];
    const Indexes indexes = TRY(Indexes::in(call.words[2], call.words[3]));
    if (const std::uint64_t size = TRY(kList.open(call, key)).size(); size > 0) {
        const Ranks kept = indexes.among(size);
        const std::uint64_t end = kept.from + kept.count;
        TRY(kList.remove(call, key, {.from = end, .count = size - end}));
        TRY(kList.remove(call, key, {.count = kept.from}));
        TRY(kList.notify_of_removal(call, "ltrim", key));
    }
    call.out.simple("OK");
    return {};
}

// ---- By value

struct ListSearch {
    ByteView value;
    End from = kLeft;
    std::uint64_t skipped = 0;      // Matches that do not count.
    std::uint64_t matches_max = 1;  // 0: all.
    std::uint64_t walked_max = 0;   // 0: all.
};

struct ListMatch {
    std::uint64_t rank = 0;
    Bytes element;
};

Result<std::vector<ListMatch>> find_in_list(Collection& list, ListSearch search) {
    Ranks ranks{.count = list.size()};
    if (search.walked_max > 0) {
        ranks = ranks.take(search.from, search.walked_max);
    }
    std::vector<ListMatch> found;
    for (Walk walk(list, ranks, search.from); !walk.is_over();) {
        for (Item& item : TRY(walk.next_page())) {
            const std::uint64_t rank = ranks.take(search.from, 1).from;
            if (item.value != search.value) {
                continue;
            }
            if (search.skipped > 0) {
                --search.skipped;
                continue;
            }
            found.push_back({.rank = rank, .element = std::move(item.element)});
            if (found.size() == search.matches_max) {
                return found;
            }
        }
    }
    return found;
}

Result<void> lpos(Invocation& call) {
    ListSearch search{.value = call.words[2]};
    bool has_count = false;
    for (RespArguments rest = call.words.subspan(3); !rest.empty(); rest = rest.subspan(2)) {
        const ByteView option = rest.size() >= 2 ? rest[0] : ByteView();
        if (says(option, "RANK")) {
            const std::int64_t rank = TRY(integer_in(rest[1]));
            if (rank == 0) {
                return refuse(
                    "ERR RANK can't be zero: use 1 to start from the first match, 2 from the "
                    "second ... or use negative to start from the end of the list");
            }
            search.from = rank < 0 ? kRight : kLeft;
            search.skipped = magnitude_of(rank) - 1;
        } else if (says(option, "COUNT")) {
            search.matches_max = TRY(count_in(rest[1], 0, "ERR COUNT can't be negative"));
            has_count = true;
        } else if (says(option, "MAXLEN")) {
            search.walked_max = TRY(count_in(rest[1], 0, "ERR MAXLEN can't be negative"));
        } else {
            return refuse(kSyntaxError);
        }
    }
    Collection list = TRY(kList.open(call, call.words[1]));
    const std::vector<ListMatch> found = TRY(find_in_list(list, search));
    if (has_count) {
        call.out.array(found.size());
    } else if (found.empty()) {
        call.out.null();
    }
    for (const ListMatch& match : found) {
        call.out.integer(static_cast<std::int64_t>(match.rank));
    }
    return {};
}

Result<void> lrem(Invocation& call) {
    const std::int64_t count = TRY(integer_in(call.words[2]));
    Collection list = TRY(kList.open(call, call.words[1]));
    const std::vector<ListMatch> found =
        TRY(find_in_list(list, {.value = call.words[3],
                                .from = count < 0 ? kRight : kLeft,
                                .matches_max = magnitude_of(count)}));
    for (const ListMatch& match : found) {
        static_cast<void>(TRY(list.remove(match.element)));
    }
    call.out.integer(std::ssize(found));
    return found.empty() ? Result<void>() : kList.notify_of_removal(call, "lrem", call.words[1]);
}

Result<void> linsert(Invocation& call) {
    const bool after = says(call.words[2], "AFTER");
    if (!after && !says(call.words[2], "BEFORE")) {
        return refuse(kSyntaxError);
    }
    Collection list = TRY(kList.open(call, call.words[1]));
    const std::vector<ListMatch> pivot = TRY(find_in_list(list, {.value = call.words[3]}));
    if (pivot.empty()) {
        call.out.integer(list.empty() ? 0 : -1);
        return {};
    }
    const Bytes element =
        crdt::encode_position(TRY(position_for(call, list, pivot[0].rank + (after ? 1 : 0))));
    if (element.size() > base::limits::kListPositionBytesMax) {
        return refuse("ERR too many insertions nested at this position of the list");
    }
    TRY(list.put_fresh(element, call.words[4]));
    call.keys.notify('l', "linsert", call.words[1]);
    call.out.integer(static_cast<std::int64_t>(list.size()));
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kListCommands = {
    {"blmove", 6, kWrite | kDenyOom | kBlocking, kTwoKeys, "list", "6.2.0",
     "As LMOVE, but blocks until there is an element.", lmove<true>},
    {"blmpop", -5, kWrite | kBlocking, {.find = keys_counted_by_second}, "list", "7.0.0",
     "As LMPOP, but blocks until there is an element.", lmpop<true>},
    {"blpop", -3, kWrite | kBlocking, kKeysThenTimeout, "list", "2.0.0",
     "Pops the first element of one of the lists; blocks until there is one.", blocking_pop<kLeft>},
    {"brpop", -3, kWrite | kBlocking, kKeysThenTimeout, "list", "2.0.0",
     "Pops the last element of one of the lists; blocks until there is one.", blocking_pop<kRight>},
    {"brpoplpush", 4, kWrite | kDenyOom | kBlocking, kTwoKeys, "list", "2.2.0",
     "As RPOPLPUSH, but blocks until there is an element.", rpoplpush<true>},
    {"lindex", 3, kReadonly, kOneKey, "list", "1.0.0",
     "Returns the element at an index.", lindex},
    {"linsert", 5, kWrite | kDenyOom, kOneKey, "list", "2.2.0",
     "Inserts an element before or after another.", linsert},
    {"llen", 2, kReadonly | kFast, kOneKey, "list", "1.0.0",
     "Returns the length of a list.", llen},
    {"lmove", 5, kWrite | kDenyOom, kTwoKeys, "list", "6.2.0",
     "Moves an element from an end of one list to an end of another.", lmove<false>},
    {"lmpop", -4, kWrite, {.find = keys_counted_by_first}, "list", "7.0.0",
     "Pops elements from the first non-empty list.", lmpop<false>},
    {"lpop", -2, kWrite | kFast, kOneKey, "list", "1.0.0",
     "Pops the first elements of a list.", pop<kLeft>},
    {"lpos", -3, kReadonly, kOneKey, "list", "6.0.6",
     "Returns the indexes of matching elements.", lpos},
    {"lpush", -3, kWrite | kDenyOom | kFast, kOneKey, "list", "1.0.0",
     "Prepends elements to a list; returns its length.", push<kLeft, true>},
    {"lpushx", -3, kWrite | kDenyOom | kFast, kOneKey, "list", "2.2.0",
     "As LPUSH, but only if the list exists.", push<kLeft, false>},
    {"lrange", 4, kReadonly, kOneKey, "list", "1.0.0",
     "Returns the elements between two indexes.", lrange},
    {"lrem", 4, kWrite, kOneKey, "list", "1.0.0",
     "Removes matching elements; returns how many.", lrem},
    {"lset", 4, kWrite | kDenyOom, kOneKey, "list", "1.0.0",
     "Sets the element at an index.", lset},
    {"ltrim", 4, kWrite, kOneKey, "list", "1.0.0",
     "Keeps only the elements between two indexes.", ltrim},
    {"rpop", -2, kWrite | kFast, kOneKey, "list", "1.0.0",
     "Pops the last elements of a list.", pop<kRight>},
    {"rpoplpush", 3, kWrite | kDenyOom, kTwoKeys, "list", "1.2.0",
     "Moves the last element of one list to the front of another.", rpoplpush<false>},
    {"rpush", -3, kWrite | kDenyOom | kFast, kOneKey, "list", "1.0.0",
     "Appends elements to a list; returns its length.", push<kRight, true>},
    {"rpushx", -3, kWrite | kDenyOom | kFast, kOneKey, "list", "2.2.0",
     "As RPUSH, but only if the list exists.", push<kRight, false>},
};
// clang-format on

}  // namespace distkv::commands
