// SORT and SORT_RO.

#include "commands/families.h"
#include "commands/keys/whole_value.h"
#include "commands/step.h"

namespace distkv::commands {

using crdt::Type;
using model::MaybeBytes;
using wire::RespArguments;

namespace {

using namespace flag;

// ---- The words

struct SortOptions {
    bool descends = false;
    bool by_text = false;
    bool keeps_order = false;  // A pattern of BY has no star.
    std::int64_t offset = 0;
    std::int64_t count = -1;  // Negative: all.
    std::optional<ByteView> by;
    std::vector<ByteView> gets;
    RespArguments store;  // One word, or none.
};

Result<SortOptions> sort_options_in(RespArguments words) {
    SortOptions options;
    for (std::size_t i = 2; i < words.size(); ++i) {
        const std::size_t left = words.size() - i - 1;
        if (says(words[i], "ASC") || says(words[i], "DESC")) {
            options.descends = says(words[i], "DESC");
        } else if (says(words[i], "ALPHA")) {
            options.by_text = true;
        } else if (says(words[i], "LIMIT") && left >= 2) {
            options.offset = TRY(integer_in(words[++i]));
            options.count = TRY(integer_in(words[++i]));
        } else if (says(words[i], "STORE") && left >= 1 && says(words[0], "SORT")) {
            options.store = words.subspan(++i, 1);
        } else if (says(words[i], "BY") && left >= 1) {
            options.by = words[++i];
            options.keeps_order = options.keeps_order || !options.by->contains('*');
        } else if (says(words[i], "GET") && left >= 1) {
            options.gets.push_back(words[++i]);
        } else {
            return refuse(kSyntaxError);
        }
    }
    return options;
}

struct Window {
    std::uint64_t from = 0;
    std::uint64_t count = 0;
};

Window window_of(const SortOptions& options, std::uint64_t size) {
    const std::uint64_t from =
        std::min<std::uint64_t>(std::max<std::int64_t>(options.offset, 0), size);
    const std::uint64_t most = options.count < 0 ? size : static_cast<std::uint64_t>(options.count);
    return {from, std::min(most, size - from)};
}

// ---- Patterns

// Finds what patterns name for elements: "#" the element itself, "weight:*" a string, "user:*->age"
// a field of a hash. What is missing or has another type is nullopt.
class Lookups {
public:
    explicit Lookups(Workspace& keys) : keys_(keys) {}

    // The values of one element stand together.
    Result<std::vector<MaybeBytes>> find(std::span<const ByteView> patterns,
                                         std::span<const Bytes> elements) {
        std::vector<MaybeBytes> values;
        if (!std::ranges::equal(patterns, std::array{ByteView("#")})) {
            TRY(keys_.count_walked(patterns.size() * elements.size()));
        }
        for (const Bytes& element : elements) {
            for (const ByteView pattern : patterns) {
                // A key that is not in memory spoils the workspace. Go on, so that all such keys
                // load together.
                values.push_back(find(pattern, element).value_or(std::nullopt));
                bytes_ += pattern.size() + element.size() + values.back().value_or("").size();
                if (bytes_ > base::limits::kRespRequestBytesMax) {
                    return refuse("ERR the BY and GET patterns of SORT read too many bytes");
                }
            }
        }
        TRY(keys_.check_unspoiled());
        return values;
    }

private:
    Result<MaybeBytes> find(ByteView pattern, const Bytes& element) {
        const std::size_t star = pattern.find('*');
        if (star == ByteView::npos) {
            return pattern == "#" ? element : MaybeBytes();
        }
        const ByteView behind = pattern.substr(star + 1);
        const std::size_t arrow = behind.find("->");
        const Bytes key = Bytes(pattern.substr(0, star)) + element;
        if (arrow == ByteView::npos || arrow + 2 == behind.size()) {
            return string_of(keys_, key + Bytes(behind));
        }
        return TRY(Collection::open(keys_, key + Bytes(behind.substr(0, arrow)), Type::kMap))
            .get(behind.substr(arrow + 2));
    }

    Workspace& keys_;
    std::size_t bytes_ = 0;
};

// ---- Sorting

// Reads it as Redis does here: blanks may lead, a zero byte ends it, and an empty text is 0.
Result<double> weight_in(ByteView text) {
    text = text.substr(0, text.find('\0'));
    if (text.empty()) {
        return 0;
    }
    text.remove_prefix(std::min(text.find_first_not_of(" \t\n\v\f\r"), text.size()));
    const std::optional<long double> real = parse_real(text);
    if (!real || std::fpclassify(*real) != std::fpclassify(static_cast<double>(*real))) {
        return refuse("ERR One or more scores can't be converted into double");
    }
    return static_cast<double>(*real);
}

Result<std::vector<Bytes>> elements_of(Collection& collection, Type type, Window window) {
    std::vector<Bytes> elements;
    for (Item& item : TRY(collection.items(window.from, window.count))) {
        elements.push_back(std::move(type == Type::kList ? item.value : item.element));
    }
    return elements;
}

// Elements of equal weight are in the order of their own bytes.
Result<void> put_in_order(std::vector<Bytes>& elements, const SortOptions& options,
                          Lookups& lookups) {
    std::vector<MaybeBytes> weights =
        TRY(lookups.find(std::array{options.by.value_or("#")}, elements));
    std::vector<std::tuple<double, MaybeBytes, Bytes>> rows;
    for (std::size_t i = 0; i < elements.size(); ++i) {
        if (options.by_text) {
            rows.emplace_back(0, std::move(weights[i]), std::move(elements[i]));
        } else {
            const double weight = TRY(weight_in(weights[i].value_or("")));
            rows.emplace_back(weight, std::nullopt, std::move(elements[i]));
        }
    }
    std::ranges::sort(rows);
    for (std::size_t i = 0; i < rows.size(); ++i) {
        elements[i] = std::move(std::get<Bytes>(rows[i]));
    }
    return {};
}

// Returns the elements that LIMIT asks for. Only a real sort reads the others.
Result<std::vector<Bytes>> sorted_elements(Invocation& call, SortOptions options,
                                           Lookups& lookups) {
    const Type type = TRY(call.keys.type_of(call.words[1]));
    if (type == Type::kNone) {
        return std::vector<Bytes>();
    }
    if (type != Type::kList && type != Type::kAddWinsSet && type != Type::kSortedSet) {
        return refuse(kWrongType);
    }
    if (options.keeps_order && type == Type::kAddWinsSet && !options.store.empty()) {
        options.keeps_order = false;  // A set has no order to keep, and Redis stores it sorted.
        options.by_text = true;
        options.by.reset();
    }
    Collection collection = TRY(Collection::open(call.keys, call.words[1], type));
    Window window = window_of(options, collection.size());
    if (options.descends) {
        window.from = collection.size() - window.from - window.count;
    }
    std::vector<Bytes> elements = TRY(
        elements_of(collection, type, options.keeps_order ? window : Window{0, collection.size()}));
    if (!options.keeps_order) {
        TRY(put_in_order(elements, options, lookups));
        elements.erase(elements.begin(),
                       elements.begin() + static_cast<std::ptrdiff_t>(window.from));
        elements.resize(window.count);
    }
    if (options.descends) {
        std::ranges::reverse(elements);
    }
    return elements;
}

RespArguments key_stored_by_sort(RespArguments words) {
    const Result<SortOptions> options = sort_options_in(words);
    return options ? options->store : RespArguments();
}

Result<void> sort(Invocation& call) {
    SortOptions options = TRY(sort_options_in(call.words));
    if (options.gets.empty()) {
        options.gets = {"#"};
    }
    Lookups lookups(call.keys);
    const std::vector<Bytes> elements = TRY(sorted_elements(call, options, lookups));
    std::vector<MaybeBytes> values = TRY(lookups.find(options.gets, elements));
    if (options.store.empty()) {
        call.out.array(values.size());
        for (const MaybeBytes& value : values) {
            TRY(say_bulk_or_null(call.out, value));
        }
        return {};
    }
    WholeValue list{.type = Type::kList};
    for (MaybeBytes& value : values) {
        list.items.push_back({.value = std::move(value).value_or("")});
    }
    return store_result(call, options.store.front(), list, 'l', "sortstore");
}

constexpr KeyWords kKeysOfSort{.first = 1, .last = 1, .step = 1, .find = key_stored_by_sort};

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kSortCommands = {
    {"sort", -2, kWrite | kDenyOom | kAnyKeys, kKeysOfSort, "generic", "1.0.0",
     "Sorts a list, set or sorted set; can store the result as a list.", sort},
    {"sort_ro", -2, kReadonly | kAnyKeys, kOneKey, "generic", "7.0.0",
     "The same as SORT, without STORE.", sort},
};
// clang-format on

}  // namespace distkv::commands
