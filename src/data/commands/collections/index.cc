#include "commands/collections/index.h"

#include <algorithm>

#include "base/fields.h"
#include "base/limits.h"
#include "commands/collections/sweep.h"

namespace distkv::commands {

using base::Bytes;
using base::ByteView;
using base::Result;
using crdt::Tag;

namespace {

// Each change writes a node of every level, so nodes are small.
constexpr std::size_t kNodeBytes = 512;
constexpr std::size_t kSplitFrom = 6;  // Entries.
// A range reads many leaves, so a leaf of long sort keys may grow larger. One that is filled from
// its end seldom changes again, and may have twice as many.
constexpr std::size_t kFewSortKeys = 8;
constexpr std::size_t kLeafOfFewBytes = 2048;

bool is_large(const Index::Node& node, std::size_t few) {
    std::size_t bytes = 0;
    for (const Index::Entry& entry : node.entries) {
        bytes += entry.sort_key.size() + (node.height == 0 ? 1 : 5);
    }
    const bool has_few = node.height == 0 && node.entries.size() <= few;
    return bytes > (has_few ? kLeafOfFewBytes : kNodeBytes) && node.entries.size() >= kSplitFrom;
}

std::uint64_t count_of(std::span<const Index::Entry> entries) {
    std::uint64_t count = 0;
    for (const Index::Entry& entry : entries) {
        count += entry.count;
    }
    return count;
}

// Returns the shortest text that is above `left` and not above `right`.
ByteView separator(ByteView left, ByteView right) {
    return {right.begin(), std::ranges::mismatch(left, right).in2 + 1};
}

// Returns what the parent will have for a node that begins with this entry.
ByteView separator_at(const Index::Node& node, std::size_t at) {
    const ByteView first = node.entries[at].sort_key;
    return node.height > 0 ? first : separator(node.entries[at - 1].sort_key, first);
}

// Returns a place near the middle with a short separator. Short ones keep the tree low.
std::size_t place_to_split(const Index::Node& node) {
    const std::size_t middle = node.entries.size() / 2;
    std::size_t best = middle;
    for (std::size_t at = middle - (middle / 3); at <= middle + (middle / 3); ++at) {
        if (2 * separator_at(node, at).size() < separator_at(node, best).size()) {
            best = at;
        }
    }
    return best;
}

Bytes node_name(crdt::Type type, std::uint64_t number) {
    base::Encoder out;
    out.varint(number);
    out.fixed(static_cast<std::uint8_t>(type));
    return std::move(out).take();
}

std::unexpected<base::Error> broken_index() {
    return base::fail(base::Errc::kCorrupt,
                      "the index of a collection does not match its elements");
}

}  // namespace

void fields(auto& f, base::Like<Index::Node> auto& node) {
    f.version(1);
    f(node.height, node.last_number);
    if constexpr (!std::is_const_v<std::remove_reference_t<decltype(node)>>) {
        node.entries.reserve(kNodeBytes / 16);
    }
    f.until_end(node.entries, [&node](auto& f, auto& entry) {
        f.bytes(entry.sort_key, base::limits::kValueBytesMax);
        if (node.height > 0) {
            f(entry.child, entry.count);
        }
    });
}

// The header hides no node: a sweep reads those of deleted collections.
Result<Index::Node*> Index::read(std::uint64_t number) {
    if (const auto found = key_.nodes.find({type_, number}); found != key_.nodes.end()) {
        return &found->second;
    }
    const Part& part = *TRY(keys_.part(key_, Tag::kIndex, node_name(type_, number)));
    const crdt::Effect* const cell = crdt::winner(part.cells.all(), {});
    Node node = cell == nullptr ? Node() : TRY(base::from_bytes<Node>(cell->cell.value));
    return &(key_.nodes[{type_, number}] = std::move(node));
}

Result<Index::Node> Index::take(std::uint64_t number) {
    Node& node = *TRY(read(number));
    TRY(note_change(node));
    return std::exchange(node, {.changed = true});
}

Result<std::uint64_t> Index::set_root_aside(std::uint64_t after) {
    Node root = TRY(take(kRoot));
    const std::uint64_t number = std::max(after, std::exchange(root.last_number, 0)) + 1;
    key_.nodes[{type_, number}] = std::move(root);
    return number;
}

// Its bytes count only when it is written.
Result<void> Index::note_change(Node& node) {
    TRY(keys_.count_written(key_, 0));
    node.changed = true;
    return {};
}

// A node may point into the cell of another, so all are encoded before any is written.
Result<void> Index::write_nodes(Workspace& keys, OpenKey& key) {
    std::vector<std::pair<Bytes, Bytes>> changed;
    for (const auto& [id, node] : key.nodes) {
        if (node.changed) {
            TRY(keys.spend(2));
            base::Encoder out(node.entries.empty() ? 0 : kNodeBytes + kNodeBytes / 4);
            if (!node.entries.empty()) {
                base::write_fields(out, node);
            }
            changed.emplace_back(node_name(id.first, id.second), std::move(out).take());
        }
    }
    key.nodes.clear();
    for (auto& [name, bytes] : changed) {
        Part& part = *TRY(keys.part(key, Tag::kIndex, name, true));  // It is new, or was read.
        const crdt::Writer writer = keys.derived_writer(key);
        TRY(keys.write(key, part,
                       bytes.empty() ? crdt::remove_value(part.cells, Tag::kIndex, name, writer)
                                     : crdt::set_value(part.cells, Tag::kIndex, name, writer,
                                                       std::move(bytes))));
    }
    return {};
}

Result<Index::Node*> Index::read_child(const Node& parent, std::size_t at) {
    Node* const child = TRY(read(parent.entries[at].child));
    if (child->entries.empty() || child->height + 1 != parent.height) {
        return broken_index();
    }
    return child;
}

// Returns the way from the root to the place in a leaf where the sort key is, or would be.
Result<std::vector<Index::Level>> Index::descend(ByteView sort_key) {
    std::vector<Level> way;
    way.reserve(6);
    way.push_back({*TRY(read(kRoot))});
    for (;;) {
        auto& [node, at] = way.back();
        const std::span<const Entry> entries = node.entries;
        if (node.height == 0 || entries.empty()) {
            at =
                std::ranges::lower_bound(entries, sort_key, {}, &Entry::sort_key) - entries.begin();
            return way;
        }
        const auto later = entries.subspan(1);
        at = std::ranges::upper_bound(later, sort_key, {}, &Entry::sort_key) - later.begin();
        way.push_back({*TRY(read_child(node, at))});
    }
}

Result<Index::Entry> Index::add_node(Node node, Node& root) {
    if (root.last_number == 0) {
        root.last_number = TRY(last_number_of_debris(key_));
    }
    const std::uint64_t number = ++root.last_number;
    Node& added = key_.nodes[{type_, number}] = std::move(node);
    TRY(note_change(added));
    return Entry{.child = number, .count = count_of(added.entries)};
}

Result<bool> Index::insert(ByteView sort_key) {
    std::vector<Level> way = TRY(descend(sort_key));
    const Level& leaf = way.back();
    if (leaf.at < leaf.node.entries.size() && leaf.node.entries[leaf.at].sort_key == sort_key) {
        return false;
    }
    // What is added at the end, as to a stream, leaves full nodes behind.
    const bool is_last = std::ranges::all_of(way, [](const Level& level) {
        return level.at + (level.node.height > 0 ? 1 : 0) == level.node.entries.size();
    });
    const bool has_ranges = type_ != crdt::Type::kMap && type_ != crdt::Type::kAddWinsSet;
    const std::size_t few = has_ranges ? kFewSortKeys * (is_last ? 2 : 1) : 0;
    Node& root = way.front().node;
    std::optional<Entry> added = Entry{.sort_key = key_.sort_keys.emplace_front(sort_key)};
    for (auto level = way.rbegin(); level != way.rend(); ++level) {
        auto& [node, at] = *level;
        TRY(note_change(node));
        std::vector<Entry>& entries = node.entries;
        if (node.height > 0) {
            entries[at++].count += 1 - (added ? added->count : 0);
        }
        if (!added) {
            continue;
        }
        entries.insert(entries.begin() + static_cast<std::ptrdiff_t>(at),
                       *std::exchange(added, {}));
        if (!is_large(node, few)) {
            continue;
        }
        const std::size_t place = is_last ? entries.size() - 1 : place_to_split(node);
        const auto middle = entries.begin() + static_cast<std::ptrdiff_t>(place);
        added = TRY(add_node({.height = node.height, .entries = {middle, entries.end()}}, root));
        added->sort_key = separator_at(node, place);
        entries.erase(middle, entries.end());
    }
    if (added) {
        const Entry left = TRY(add_node({.height = root.height, .entries = root.entries}, root));
        root.entries = {left, *added};
        ++root.height;
    }
    return true;
}

Result<void> Index::erase(ByteView sort_key) {
    std::vector<Level> way = TRY(descend(sort_key));
    const Level& leaf = way.back();
    if (leaf.at == leaf.node.entries.size() || leaf.node.entries[leaf.at].sort_key != sort_key) {
        return broken_index();
    }
    for (auto& [node, at] : way) {
        TRY(note_change(node));
        if (--node.entries[at].count == 0) {
            node.entries.erase(node.entries.begin() + static_cast<std::ptrdiff_t>(at));
        }
        if (node.entries.empty()) {
            node = {.changed = true};
        }
    }
    // An only child takes the place of the root.
    for (Node& root = way.front().node; root.height > 0 && root.entries.size() == 1;) {
        static_cast<void>(TRY(read_child(root, 0)));
        root.entries = TRY(take(root.entries.front().child)).entries;
        --root.height;
    }
    return {};
}

Result<std::uint64_t> Index::size() {
    return count_of(TRY(read(kRoot))->entries);
}

Result<std::uint64_t> Index::rank(ByteView sort_key) {
    const std::vector<Level> way = TRY(descend(sort_key));
    std::uint64_t lower = 0;
    for (const Level& level : way) {
        lower += count_of(std::span(level.node.entries).first(level.at));
    }
    return lower;
}

Result<Index::Leaf> Index::leaf_at(std::uint64_t rank) {
    Leaf leaf;
    const Node* node = TRY(read(kRoot));
    for (std::size_t at = 0; node->height > 0;) {
        if (at == node->entries.size()) {
            return broken_index();
        }
        if (leaf.end + node->entries[at].count <= rank) {
            leaf.end += node->entries[at++].count;
            continue;
        }
        leaf.number = node->entries[at].child;
        node = TRY(read_child(*node, std::exchange(at, 0)));
    }
    leaf.end += node->entries.size();
    return leaf;
}

// Continues past a node that is not in memory, so that all of them are brought in together.
Result<void> Index::collect(const Node& node, std::uint64_t from, std::uint64_t count,
                            std::vector<ByteView>& found) {
    for (std::size_t at = 0; at < node.entries.size() && count > 0; ++at) {
        const Entry& entry = node.entries[at];
        if (from >= entry.count) {
            from -= entry.count;
            continue;
        }
        const std::uint64_t its = std::min(count, entry.count - from);
        if (node.height == 0) {
            found.push_back(entry.sort_key);
        } else if (const Result<Node*> child = read_child(node, at)) {
            TRY(collect(**child, from, its, found));
        }
        from = 0;
        count -= its;
    }
    return {};
}

Result<std::vector<ByteView>> Index::range(std::uint64_t from, std::uint64_t count) {
    std::vector<ByteView> found;
    found.reserve(count);
    TRY(collect(*TRY(read(kRoot)), from, count, found));
    TRY(keys_.check_unspoiled());
    if (found.size() != count) {
        return broken_index();
    }
    return found;
}

}  // namespace distkv::commands
