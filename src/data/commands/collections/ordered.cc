#include "commands/collections/ordered.h"

#include "commands/words.h"

namespace distkv::commands {

using wire::RespArguments;

Ranks Ranks::take(End end, std::uint64_t most) {
    const std::uint64_t taken = std::min(most, count);
    count -= taken;
    return {.from = end == End::kFirst ? std::exchange(from, from + taken) : from + count,
            .count = taken};
}

Result<Indexes> Indexes::in(ByteView first, ByteView last) {
    return Indexes{.first = TRY(integer_in(first)), .last = TRY(integer_in(last))};
}

Ranks Indexes::among(std::uint64_t size) const {
    const auto all = static_cast<std::int64_t>(size);
    const std::int64_t low = std::max<std::int64_t>(first < 0 ? first + all : first, 0);
    const std::int64_t high = std::min(last < 0 ? last + all : last, all - 1);
    if (low > high) {
        return {};
    }
    return {.from = static_cast<std::uint64_t>(low),
            .count = static_cast<std::uint64_t>(high - low + 1)};
}

Result<std::vector<Item>> read_from(End end, Collection& collection, Ranks ranks) {
    std::vector<Item> items = TRY(collection.items(ranks.from, ranks.count));
    if (end == End::kLast) {
        std::ranges::reverse(items);
    }
    return items;
}

Result<std::vector<Item>> Walk::next_page() {
    constexpr std::uint64_t kPageSizeMax = 4096;
    const Ranks page = rest_.take(from_, page_size_);
    page_size_ = std::min(2 * page_size_, kPageSizeMax);
    return read_from(from_, collection_, page);
}

Result<std::uint64_t> count_in(ByteView word, std::int64_t least, ByteView error) {
    const Result<std::int64_t> count = integer_in(word);
    if (!count || *count < least) {
        return refuse(error);
    }
    return static_cast<std::uint64_t>(*count);
}

std::uint64_t magnitude_of(std::int64_t number) {
    const auto bits = static_cast<std::uint64_t>(number);
    return number < 0 ? 0 - bits : bits;
}

Result<Collection> Ordered::open(Invocation& call, ByteView key) const {
    return Collection::open(call.keys, key, type);
}

Result<End> Ordered::end_in(ByteView word) const {
    return choice_in<End>(word, {ends[0], ends[1]});
}

Result<void> Ordered::notify_of_removal(Invocation& call, ByteView event, ByteView key) const {
    call.keys.notify(event_kind, event, key);
    if (TRY(open(call, key)).empty()) {
        call.keys.notify('g', "del", key);
    }
    return {};
}

Result<void> Ordered::remove(Invocation& call, ByteView key, Ranks ranks) const {
    Collection collection = TRY(open(call, key));
    if (ranks.count > 0 && ranks.count == collection.size()) {
        static_cast<void>(TRY(call.keys.act(key, model::Remove{})));
        return {};
    }
    return collection.remove_ranks(ranks.from, TRY(collection.elements(ranks.from, ranks.count)));
}

Result<Popped> Ordered::pop(Invocation& call, RespArguments keys, End end,
                            std::uint64_t count) const {
    for (const ByteView key : keys) {
        if (TRY(waits_on(call, key, type))) {
            continue;
        }
        Collection collection = TRY(open(call, key));
        const Ranks ranks = Ranks{.count = collection.size()}.take(end, count);
        if (ranks.count == 0) {
            continue;
        }
        Popped popped{.key = key, .items = TRY(read_from(end, collection, ranks))};
        TRY(collection.remove_ranks(ranks.from, popped.items));
        TRY(notify_of_removal(call, pop_events[std::to_underlying(end)], key));
        return popped;
    }
    return Popped{};
}

Result<Popped> Ordered::pop_or_wait(Invocation& call, End end) const {
    const Wait wait = TRY(wait_of_seconds(call.words.back()));
    Popped popped = TRY(pop(call, call.words.subspan(1, call.words.size() - 2), end, 1));
    if (popped.items.empty()) {
        call.wait = wait;
        call.out.null_array();
    }
    return popped;
}

Result<Popped> Ordered::pop_many(Invocation& call, bool blocks) const {
    const RespArguments words = call.words.subspan(blocks ? 2 : 1);
    const std::uint64_t keys = TRY(count_in(words[0], 1, "ERR numkeys should be greater than 0"));
    if (keys >= words.size() - 1) {
        return refuse(kSyntaxError);
    }
    const End end = TRY(end_in(words[keys + 1]));
    RespArguments options = words.subspan(keys + 2);
    std::uint64_t count = 1;
    if (options.size() >= 2 && says(options[0], "COUNT")) {
        count = TRY(count_in(options[1], 1, "ERR count should be greater than 0"));
        options = options.subspan(2);
    }
    if (!options.empty()) {
        return refuse(kSyntaxError);
    }
    std::optional<Wait> wait;
    if (blocks) {
        wait = TRY(wait_of_seconds(call.words[1]));
    }
    Popped popped = TRY(pop(call, words.subspan(1, keys), end, count));
    if (popped.items.empty()) {
        call.wait = wait;
        call.out.null_array();
    }
    return popped;
}

}  // namespace distkv::commands
