#include "commands/collections/index.h"

#include "commands/collections/sweep.h"

namespace distkv::commands {

using crdt::Tag;

namespace {

// Each change writes a node of every level, so nodes are small.
constexpr std::size_t kNodeBytes = 512;
constexpr std::size_t kSplitFrom = 6;  // Entries.
// Range reads visit many leaves, so a leaf with few, long sort keys may grow beyond kNodeBytes. A
// leaf that is filled by appending seldom changes again, and may have twice as many.
constexpr std::size_t kFewSortKeys = 8;
constexpr std::size_t kLeafOfFewBytes = 2048;

bool is_large(const Index::Node& node, std::size_t few) {
    std::size_t bytes = 0;
    for (std::size_t at = 0; at < node.size(); ++at) {
        bytes += node.sort_key(at).size() + (node.height() == 0 ? 1 : 5);
    }
    const bool has_few = node.height() == 0 && node.size() <= few;
    return bytes > (has_few ? kLeafOfFewBytes : kNodeBytes) && node.size() >= kSplitFrom;
}

// Returns the shortest text that is above `left` and not above `right`.
ByteView separator(ByteView left, ByteView right) {
    return {right.begin(), std::ranges::mismatch(left, right).in2 + 1};
}

// Returns what the parent will have for a node that begins with this entry.
ByteView separator_at(const Index::Node& node, std::size_t at) {
    return node.height() > 0 ? node.sort_key(at)
                             : separator(node.sort_key(at - 1), node.sort_key(at));
}

// Returns a place near the middle with a short separator. Short ones keep the tree low.
std::size_t place_to_split(const Index::Node& node) {
    const std::size_t middle = node.size() / 2;
    std::size_t best = middle;
    for (std::size_t at = middle - (middle / 3); at <= middle + (middle / 3); ++at) {
        if (2 * separator_at(node, at).size() < separator_at(node, best).size()) {
            best = at;
        }
    }
    return best;
}

std::unexpected<Error> broken_index() {
    return fail(Errc::kCorrupt, "the index of a collection does not match its elements");
}

}  // namespace

// Nodes are read without the key's header, which would hide those of a deleted collection. A sweep
// must still walk them.
Result<Part*> Index::load(std::uint64_t number) {
    Part& part = *TRY(keys_.part(key_, Tag::kIndex, Node::name_of(type_, number)));
    if (!part.node) {
        const crdt::Effect* const cell = crdt::winner(part.cells.all(), crdt::kNoHeader);
        part.node =
            std::make_unique<Node>(cell == nullptr ? Node() : TRY(Node::of(cell->cell.value)));
    }
    return &part;
}

// The cached pointer is stale if write_nodes() has taken the part's node.
Result<Part*> Index::load(std::uint64_t number, KnownNode& known) {
    if (known.part == nullptr || known.number != number || known.type != type_ ||
        !known.part->node) {
        known = {TRY(load(number)), number, type_};
    }
    return known.part;
}

Result<Index::Node*> Index::read(std::uint64_t number) {
    return TRY(load(number))->node.get();
}

Result<Index::Node> Index::take(std::uint64_t number) {
    Part& part = *TRY(load(number));
    TRY(note_change({{{&part, 0}}}));
    return std::exchange(*part.node, Node());
}

Result<void> Index::put_new(std::uint64_t number, Node node) {
    Part& part = *TRY(keys_.part(key_, Tag::kIndex, Node::name_of(type_, number), true));
    part.node = std::make_unique<Node>(std::move(node));
    return note_change({{{&part, 0}}});
}

Result<std::uint64_t> Index::set_root_aside(std::uint64_t after) {
    Node root = TRY(take(kRoot));
    const std::uint64_t number = std::max(after, std::exchange(root.last_number, 0)) + 1;
    TRY(put_new(number, std::move(root)));
    return number;
}

// Marks the nodes as changed. Their bytes are counted once, when write_nodes() encodes them.
Result<void> Index::note_change(std::span<const Level> way) {
    for (const Level& level : way) {
        level.part->is_node_changed = true;
    }
    return keys_.count_written(key_, 0);
}

// Nodes have the greatest tag, so their parts are the last of the key.
Result<void> Index::write_nodes(Workspace& keys, OpenKey& key) {
    const crdt::Writer writer = keys.derived_writer(key);
    for (auto each = key.parts.rbegin(); each != key.parts.rend() && each->first.tag == Tag::kIndex;
         ++each) {
        auto& [name, part] = *each;
        if (std::exchange(part.is_node_changed, false)) {
            const std::unique_ptr<Node> node = std::move(part.node);
            TRY(keys.spend(2));
            TRY(keys.write(key, part,
                           node->empty()
                               ? crdt::remove_value(part.cells, name.tag, name.element, writer)
                               : crdt::set_value(part.cells, name.tag, name.element, writer,
                                                 std::move(*node).take())));
        }
    }
    return {};
}

Result<Part*> Index::load_child(Part& parent, std::size_t at) {
    Part* const child = TRY(load(parent.node->child(at), parent.last_child));
    if (child->node->empty() || child->node->height() + 1 != parent.node->height()) {
        return broken_index();
    }
    return child;
}

// Returns the way to the place where the sort key is, or would be.
Result<Index::Way> Index::descend(ByteView sort_key, Room& room) {
    Part* part = TRY(load(kRoot, key_.root));
    for (std::size_t depth = 0;; ++depth) {
        const Node& node = *part->node;
        room[depth] = {part, node.search(sort_key)};
        if (node.height() == 0 || node.empty()) {
            return Way(room).first(depth + 1);
        }
        part = TRY(load_child(*part, room[depth].at));
    }
}

Result<Index::Way> Index::descend_to_rank(std::uint64_t rank, Room& room) {
    Part* part = TRY(load(kRoot, key_.root));
    for (std::size_t depth = 0;; ++depth) {
        const Node& node = *part->node;
        std::size_t at = node.height() == 0 ? rank : 0;
        for (; node.height() > 0 && at < node.size() && node.count(at) <= rank; ++at) {
            rank -= node.count(at);
        }
        if (at >= node.size()) {
            return broken_index();
        }
        room[depth] = {part, at};
        if (node.height() == 0) {
            return Way(room).first(depth + 1);
        }
        part = TRY(load_child(*part, at));
    }
}

Result<Index::Node::Entry> Index::add_node(Node node, Node& root) {
    if (root.last_number == 0) {
        root.last_number = TRY(last_number_of_debris(key_));
    }
    const Node::Entry entry{.child = ++root.last_number, .count = node.count_before(node.size())};
    TRY(put_new(entry.child, std::move(node)));
    return entry;
}

Result<bool> Index::insert(ByteView sort_key) {
    Room room;
    const Way way = TRY(descend(sort_key, room));
    if (const auto& [leaf, at] = way.back();
        at < leaf->node->size() && leaf->node->sort_key(at) == sort_key) {
        return false;
    }
    // When appending, as to a stream, a node is split at its end, so that the nodes left behind are
    // full.
    const bool is_last = std::ranges::all_of(way, [](const Level& level) {
        return level.at + (level.part->node->height() > 0 ? 1 : 0) == level.part->node->size();
    });
    const bool has_ranges = type_ != crdt::Type::kMap && type_ != crdt::Type::kAddWinsSet;
    const std::size_t few = has_ranges ? kFewSortKeys * (is_last ? 2 : 1) : 0;
    Node& root = *way.front().part->node;
    std::optional<Node::Entry> added = Node::Entry{.sort_key = sort_key};
    Bytes between;  // The separator of the last split.
    TRY(note_change(way));
    for (auto level = way.rbegin(); level != way.rend(); ++level) {
        auto& [part, at] = *level;
        Node& node = *part->node;
        if (node.height() > 0) {
            node.set_count(at, node.count(at) + 1 - (added ? added->count : 0));
            ++at;
        }
        if (!added) {
            continue;
        }
        node.insert(at, *std::exchange(added, {}));
        if (is_large(node, few)) {
            const std::size_t place = is_last ? node.size() - 1 : place_to_split(node);
            between = separator_at(node, place);
            added = TRY(add_node(node.split_off(place), root));
            added->sort_key = between;
        }
    }
    if (added) {
        Node above(root.height() + 1);
        above.insert(0, TRY(add_node(root.split_off(0), root)));
        above.insert(1, *added);
        above.last_number = root.last_number;
        root = std::move(above);
    }
    return true;
}

Result<void> Index::erase(ByteView sort_key) {
    Room room;
    const Way way = TRY(descend(sort_key, room));
    if (const auto& [leaf, at] = way.back();
        at == leaf->node->size() || leaf->node->sort_key(at) != sort_key) {
        return broken_index();
    }
    return erase_from_leaf(way, 1);
}

Result<void> Index::erase_range(std::uint64_t from, std::uint64_t count) {
    for (Room room; count > 0;) {
        TRY(keys_.spend(1));
        const Way way = TRY(descend_to_rank(from, room));
        const auto& [leaf, at] = way.back();
        const std::uint64_t its = std::min<std::uint64_t>(count, leaf->node->size() - at);
        TRY(erase_from_leaf(way, its));
        count -= its;
    }
    return {};
}

Result<void> Index::erase_from_leaf(Way way, std::uint64_t count) {
    TRY(note_change(way));
    for (const auto& [part, at] : way) {
        Node& node = *part->node;
        if (node.height() > 0 && node.count(at) > count) {
            node.set_count(at, node.count(at) - count);
        } else {
            for (std::size_t end = at + (node.height() > 0 ? 1 : count); end > at;) {
                node.erase(--end);
            }
        }
        if (node.empty()) {
            node = Node();
        }
    }
    // An only child takes the place of the root.
    for (Node& root = *way.front().part->node; root.height() > 0 && root.size() == 1;) {
        static_cast<void>(TRY(load_child(*way.front().part, 0)));
        Node child = TRY(take(root.child(0)));
        child.last_number = root.last_number;
        root = std::move(child);
    }
    return {};
}

Result<std::uint64_t> Index::size() {
    const Node& root = *TRY(load(kRoot, key_.root))->node;
    return root.count_before(root.size());
}

Result<std::uint64_t> Index::rank(ByteView sort_key) {
    std::uint64_t lower = 0;
    Room room;
    for (const auto& [part, at] : TRY(descend(sort_key, room))) {
        lower += part->node->count_before(at);
    }
    return lower;
}

Result<Index::Leaf> Index::leaf_at(std::uint64_t rank) {
    Room room;
    const Way way = TRY(descend_to_rank(rank, room));
    const auto& [leaf, at] = way.back();
    const Level* const parent = way.size() > 1 ? &way[way.size() - 2] : nullptr;
    return Leaf{.number = parent == nullptr ? kRoot : parent->part->node->child(parent->at),
                .end = rank - at + leaf->node->size(),
                .sort_key = leaf->node->sort_key(at)};
}

// Continues past a node that is not in memory, so that all of them are brought in together.
Result<void> Index::collect(Part& part, std::uint64_t from, std::uint64_t count,
                            std::vector<ByteView>& found) {
    const Node& node = *part.node;
    for (std::size_t at = 0; at < node.size() && count > 0; ++at) {
        if (from >= node.count(at)) {
            from -= node.count(at);
            continue;
        }
        const std::uint64_t its = std::min(count, node.count(at) - from);
        if (node.height() == 0) {
            found.push_back(node.sort_key(at));
        } else if (const Result<Part*> child = load_child(part, at)) {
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
    TRY(collect(*TRY(load(kRoot, key_.root)), from, count, found));
    TRY(keys_.check_unspoiled());
    if (found.size() != count) {
        return broken_index();
    }
    return found;
}

}  // namespace distkv::commands
