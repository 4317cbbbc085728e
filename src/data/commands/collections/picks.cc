#include "commands/collections/picks.h"

#include "commands/collections/collection.h"
#include "commands/collections/index.h"
#include "commands/replies.h"
#include "commands/words.h"

namespace distkv::commands {

namespace {

struct Draw {
    std::uint64_t count;
    std::uint64_t among;
};

// Floyd's sampling: one draw for each rank, however many are taken already. Its order is not
// random, so the ranks are shuffled as they come.
std::vector<std::uint64_t> different_ranks(base::Rng& rng, Draw draw) {
    std::set<std::uint64_t> taken;
    std::vector<std::uint64_t> ranks;
    for (std::uint64_t top = draw.among - draw.count; top < draw.among; ++top) {
        const std::uint64_t drawn = rng.below(top + 1);
        ranks.push_back(taken.contains(drawn) ? top : drawn);
        taken.insert(ranks.back());
        std::swap(ranks.back(), ranks[rng.below(ranks.size())]);
    }
    return ranks;
}

std::vector<std::uint64_t> any_ranks(base::Rng& rng, Draw draw) {
    std::vector<std::uint64_t> ranks(draw.count);
    std::ranges::generate(ranks, [&] { return rng.below(draw.among); });
    return ranks;
}

}  // namespace

Result<std::int64_t> pick_count_in(ByteView word) {
    const std::int64_t count = TRY(integer_in(word));
    if (count == INT64_MIN) {
        return refuse(fmt::format("ERR value is out of range, value must between {} and {}",
                                  -INT64_MAX, INT64_MAX));
    }
    return count;
}

Result<std::vector<Bytes>> pick(Invocation& call, crdt::Type type, std::int64_t count) {
    Workspace& keys = call.keys;
    Collection collection = TRY(Collection::open(keys, call.words[1], type));
    std::vector<Bytes> picked;
    if (collection.empty()) {
        return picked;
    }
    // For each expired field, how many living ones come before it.
    std::vector<std::uint64_t> gaps = TRY(collection.ranks_of_expired());
    for (std::size_t i = 0; i < gaps.size(); ++i) {
        gaps[i] -= i;
    }
    const std::uint64_t living = collection.size() - gaps.size();
    const auto asked = static_cast<std::uint64_t>(std::abs(count));
    const std::uint64_t wanted = count < 0 ? asked : std::min(asked, living);
    TRY(keys.count_walked(wanted));
    Index index(keys, *TRY(keys.open(call.words[1])), type);
    std::size_t bytes = 0;
    for (const std::uint64_t rank : (count < 0 ? any_ranks : different_ranks)(
             keys.rng(), {.count = wanted, .among = living})) {
        // A missing node spoils the workspace. Continue, so that the others are brought in with it.
        const auto sort_keys =
            index.range(rank + (std::ranges::upper_bound(gaps, rank) - gaps.begin()), 1);
        if (sort_keys) {
            bytes += picked.emplace_back(element_of(type, sort_keys->front())).size();
        } else {
            static_cast<void>(keys.spoil(sort_keys.error()));
        }
        if (bytes > base::limits::kValueBytesMax) {
            return refuse("ERR the reply is too long");
        }
    }
    TRY(keys.check_unspoiled());
    return picked;
}

Result<void> say_one_pick(Invocation& call, crdt::Type type) {
    const std::vector<Bytes> picked = TRY(pick(call, type, 1));
    return say_bulk_or_null(call.out, picked.empty() ? model::MaybeBytes() : picked.front());
}

}  // namespace distkv::commands
