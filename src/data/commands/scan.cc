#include "commands/scan.h"

#include "commands/collections/collection.h"
#include "commands/collections/index.h"
#include "commands/replies.h"
#include "commands/words.h"
#include "model/scan.h"

namespace distkv::commands {

namespace {

constexpr std::uint64_t kCountByDefault = 10;  // As Redis.
// Matching a pattern takes at most the product of both lengths in steps. This many steps are
// charged as one element.
constexpr std::uint64_t kMatchStepsOfElement = 4096;

struct Page {
    std::vector<Item> items;
    std::uint64_t next = 0;
};

Result<std::uint64_t> rank_at_cursor(Collection& collection, std::uint64_t cursor) {
    if (cursor > UINT32_MAX) {
        return collection.size();
    }
    return collection.rank(hash_prefix(static_cast<std::uint32_t>(cursor)));
}

Result<Page> only_page(Collection& collection, crdt::Type type) {
    Page page{.items = TRY(collection.items(0, collection.size()))};
    if (type == crdt::Type::kAddWinsSet) {
        Members members;
        for (Item& item : page.items) {
            members.push_back(std::move(item.element));
        }
        sort_if_integers(members);
        for (std::size_t i = 0; i < members.size(); ++i) {
            page.items[i].element = std::move(members[i]);
        }
    }
    return page;
}

Result<Page> page_at(Collection& collection, std::uint64_t cursor, const ScanOptions& options) {
    const std::uint64_t from = TRY(rank_at_cursor(collection, cursor));
    std::uint64_t end = from + options.count.value_or(kCountByDefault);
    std::uint64_t next = 0;
    if (end < collection.size()) {
        const std::vector<Item> last = TRY(collection.elements(end - 1, 1));
        next = std::uint64_t{hash_of_element(last.front().element)} + 1;
        end = TRY(rank_at_cursor(collection, next));
    }
    return Page{.items = TRY(collection.items(from, end - from)),
                .next = end < collection.size() ? next : 0};
}

Result<Page> page_of_leaves(Invocation& call, Collection& set, std::uint64_t cursor,
                            const ScanOptions& options) {
    Index index(call.keys, *TRY(call.keys.open(call.words[1])), crdt::Type::kSortedSet);
    const Index::Node& first = *TRY(index.read(cursor));
    const bool goes_on = first.height() == 0 && !first.empty();
    const std::uint64_t from = goes_on ? TRY(set.rank(first.sort_key(0))) : 0;
    const std::uint64_t least =
        std::min(from + options.count.value_or(kCountByDefault), set.size());
    const std::uint64_t end = TRY(index.leaf_at(least - 1)).end;
    const std::uint64_t next = end < set.size() ? TRY(index.leaf_at(end)).number : 0;
    return Page{.items = TRY(set.items(from, end - from)), .next = next};
}

// A scan answers scores as strings, also in RESP3.
void say_score_as_string(wire::RespWriter& out, double score) {
    const wire::RespVersion version = out.version();
    out.set_version(wire::RespVersion::k2);
    out.real(score);
    out.set_version(version);
}

Result<void> keep_matching(Workspace& keys, const base::Glob& pattern, std::vector<Item>& items) {
    std::uint64_t bytes = 0;
    for (const Item& item : items) {
        bytes += item.element.size() + 1;
    }
    TRY(keys.count_walked(elements_to_match(pattern, bytes)));
    std::erase_if(items, [&](const Item& item) { return !pattern.matches(item.element); });
    return {};
}

}  // namespace

std::uint64_t elements_to_match(const base::Glob& pattern, std::uint64_t bytes) {
    return bytes * pattern.pattern().size() / kMatchStepsOfElement;
}

Result<std::uint64_t> cursor_in(ByteView word) {
    const auto cursor = base::to_number<std::uint64_t>(word);
    if (!cursor) {
        return refuse("ERR invalid cursor");
    }
    return *cursor;
}

Result<ScanOptions> scan_options_in(wire::RespArguments words, crdt::Type scanned) {
    ScanOptions options;
    for (std::size_t i = 0; i < words.size(); ++i) {
        const bool has_value = i + 1 < words.size();
        if (has_value && says(words[i], "COUNT")) {
            const std::int64_t count = TRY(integer_in(words[++i]));
            if (count < 1) {
                return refuse(kSyntaxError);
            }
            options.count =
                std::min(static_cast<std::size_t>(count), base::limits::kCommandElementsMax);
        } else if (has_value && says(words[i], "MATCH")) {
            options.pattern = TRY(base::Glob::parse(words[++i]));
        } else if (has_value && scanned == crdt::Type::kNone && says(words[i], "TYPE")) {
            options.type = lower_case(words[++i]);
        } else if ((scanned == crdt::Type::kMap && says(words[i], "NOVALUES")) ||
                   (scanned == crdt::Type::kSortedSet && says(words[i], "NOSCORES"))) {
            options.only_names = true;
        } else {
            return refuse(kSyntaxError);
        }
    }
    return options;
}

Result<void> scan_collection(Invocation& call, crdt::Type type) {
    const std::uint64_t cursor = TRY(cursor_in(call.words[2]));
    Collection collection = TRY(Collection::open(call.keys, call.words[1], type));
    const bool is_sorted = type == crdt::Type::kSortedSet;
    ScanOptions options;
    Page page;
    if (!collection.empty()) {  // Redis ignores the options if the key is missing.
        options = TRY(scan_options_in(call.words.subspan(3), type));
        if (!collection.is_small() && cursor >> (is_sorted ? model::kCursorBits : 32) != 0) {
            return refuse("ERR invalid cursor");
        }
        page = TRY(collection.is_small() ? only_page(collection, type)
                   : is_sorted           ? page_of_leaves(call, collection, cursor, options)
                                         : page_at(collection, cursor, options));
        page.items = collection.without_expired(std::move(page.items));
        if (options.pattern) {
            TRY(keep_matching(call.keys, *options.pattern, page.items));
        }
    }
    const bool with_values = type == crdt::Type::kMap && !options.only_names;
    const bool with_scores = is_sorted && !options.only_names;
    call.out.array(2);
    call.out.bulk(std::to_string(page.next));
    call.out.array(page.items.size() * (with_values || with_scores ? 2 : 1));
    for (const Item& item : page.items) {
        TRY(say_bulk(call.out, item.element));
        if (with_values) {
            TRY(say_bulk(call.out, item.value));
        } else if (with_scores) {
            say_score_as_string(call.out, item.score);
        }
    }
    return {};
}

}  // namespace distkv::commands
