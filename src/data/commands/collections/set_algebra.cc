#include "commands/collections/set_algebra.h"

#include "commands/collections/collection.h"
#include "crdt/elements.h"

namespace distkv::commands {

namespace {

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

}  // namespace

Result<Members> union_of(Workspace& keys, wire::RespArguments names) {
    std::vector<Collection> sets = TRY(open_sets(keys, names));
    std::set<Bytes> all;
    for (Collection& set : sets) {
        const Members members = TRY(members_of(set, 0, set.size()));
        all.insert(members.begin(), members.end());
    }
    return Members(all.begin(), all.end());
}

Result<Members> difference_of(Workspace& keys, wire::RespArguments names) {
    std::vector<Collection> sets = TRY(open_sets(keys, names));
    return sift(keys, TRY(members_of(sets.front(), 0, sets.front().size())), Keep::kInNone,
                std::span(sets).subspan(1));
}

Result<Members> intersection_of(Workspace& keys, wire::RespArguments names) {
    return part_of_intersection(keys, names, UINT64_MAX);
}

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

void sort_if_integers(Members& members) {
    if (members.size() > kSmallElementsMax) {
        return;
    }
    std::vector<std::int64_t> numbers;
    for (const Bytes& member : members) {
        const std::optional<std::int64_t> number = crdt::parse_integer(member);
        if (!number) {
            return;
        }
        numbers.push_back(*number);
    }
    std::ranges::sort(numbers);
    std::ranges::transform(numbers, members.begin(),
                           [](auto each) { return std::to_string(each); });
}

}  // namespace distkv::commands
