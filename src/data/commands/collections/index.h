// The order of a collection's elements: a B+tree of sort keys whose inner nodes count what is below
// them. Each node is a cell of the key, so ranks and ranges take a few point reads, and never step
// over removed elements. See docs/decisions/0029-collections.md.
//
// A node is split when it is large, and removed when it is empty. The element of its cell is its
// number as a varint, then the byte of its type. The root is number 0.
#pragma once

#include "commands/workspace.h"

namespace distkv::commands {

class Index {
public:
    using Node = NodeBytes;
    static constexpr std::uint64_t kRoot = 0;

    // Concurrent writes may give a key several types at once, so each has its own nodes.
    Index(Workspace& keys, OpenKey& key, crdt::Type type) : keys_(keys), key_(key), type_(type) {}

    // Returns false if it was there already.
    Result<bool> insert(ByteView sort_key);
    Result<void> erase(ByteView sort_key);
    // Erases the sort keys of these ranks, which must exist. It descends once for each leaf.
    Result<void> erase_range(std::uint64_t from, std::uint64_t count);

    Result<std::uint64_t> size();
    // Returns how many sort keys are lower.
    Result<std::uint64_t> rank(ByteView sort_key);
    // Returns the sort keys of these ranks, which must exist. They are valid until the index
    // changes.
    Result<std::vector<ByteView>> range(std::uint64_t from, std::uint64_t count);

    struct Leaf {
        std::uint64_t number = kRoot;
        std::uint64_t end = 0;  // The rank after its last sort key.
        ByteView sort_key;      // Of the rank that was asked for. Valid until the index changes.
    };
    // Returns the leaf that holds this rank, which must exist.
    Result<Leaf> leaf_at(std::uint64_t rank);

    // A node without entries is one that does not exist. take() also removes it.
    Result<Node*> read(std::uint64_t number);
    Result<Node> take(std::uint64_t number);

    // Empties the tree by moving its root to a new number above `after`. Returns that number.
    Result<std::uint64_t> set_root_aside(std::uint64_t after);

    // Writes the cells of the key's changed nodes.
    static Result<void> write_nodes(Workspace& keys, OpenKey& key);

private:
    struct Level {
        Part* part;
        std::size_t at;
    };
    // A Way is the path from the root to a position in a leaf. Its levels are stored in the
    // caller's Room, which is left uninitialised for speed. 256 levels suffice, because a height is
    // one byte.
    using Way = std::span<Level>;
    using Room = std::array<Level, 256>;

    Result<void> note_change(std::span<const Level> way);
    Result<Part*> load(std::uint64_t number);
    Result<Part*> load(std::uint64_t number, KnownNode& known);
    Result<void> put_new(std::uint64_t number, Node node);
    Result<Way> descend(ByteView sort_key, Room& room);
    Result<Way> descend_to_rank(std::uint64_t rank, Room& room);
    Result<void> erase_from_leaf(Way way, std::uint64_t count);
    Result<Part*> load_child(Part& parent, std::size_t at);
    Result<Node::Entry> add_node(Node node, Node& root);
    Result<void> collect(Part& part, std::uint64_t from, std::uint64_t count,
                         std::vector<ByteView>& found);

    Workspace& keys_;
    OpenKey& key_;
    crdt::Type type_;
};

}  // namespace distkv::commands
