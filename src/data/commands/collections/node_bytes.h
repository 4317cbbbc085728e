// A node of an index (index.h), which is searched and changed in its encoding. A command changes
// one entry of about fifty, so decoding and encoding all of them would be most of its work.
//
//     byte    version, 1
//     byte    height; 0: a leaf
//     varint  of the root: the last number that was given to a node; else 0
//     of each entry: bytes sort key; unless in a leaf: varint child, varint sort keys below it
#pragma once

#include "crdt/field.h"

namespace distkv::commands {

class NodeBytes {
public:
    struct Entry {
        ByteView sort_key;  // For a child: a lower bound of its keys, except for the first child.
        std::uint64_t child = 0;
        std::uint64_t count = 1;
    };

    explicit NodeBytes(std::uint8_t height = 0) : height_(height) {}
    static Result<NodeBytes> of(Bytes encoded);
    [[nodiscard]] Bytes take() &&;
    // Returns the element of a node's cell.
    static Bytes name_of(crdt::Type type, std::uint64_t number);

    [[nodiscard]] std::uint8_t height() const { return height_; }
    [[nodiscard]] std::size_t size() const { return extents_.size(); }
    [[nodiscard]] bool empty() const { return extents_.empty(); }

    // A sort key is valid until the node changes or moves.
    [[nodiscard]] ByteView sort_key(std::size_t at) const { return sort_key(extents_[at]); }
    [[nodiscard]] std::uint64_t child(std::size_t at) const;
    [[nodiscard]] std::uint64_t count(std::size_t at) const { return extents_[at].count; }
    [[nodiscard]] std::uint64_t count_before(std::size_t at) const;
    // Returns the place in a leaf where the sort key is or would be, or the child that covers it.
    [[nodiscard]] std::size_t search(ByteView sought) const;

    void insert(std::size_t at, const Entry& entry);  // It must not be a view of this node.
    void erase(std::size_t at);
    void set_count(std::size_t at, std::uint64_t count);
    // Moves the entries from that one on into a new node.
    NodeBytes split_off(std::size_t from);

    std::uint64_t last_number = 0;

private:
    struct Resize {
        std::size_t from = 0;
        std::size_t to = 0;
    };
    struct EntryExtent {
        std::uint32_t key_at = 0;
        std::uint32_t key_bytes = 0;
        std::uint64_t count = 1;
    };

    [[nodiscard]] ByteView sort_key(const EntryExtent& extent) const {
        return {bytes_.data() + extent.key_at, extent.key_bytes};
    }
    [[nodiscard]] std::size_t begin_of(std::size_t at) const;
    char* resize_before(std::size_t at, Resize bytes);

    std::uint8_t height_;
    Bytes bytes_;  // What precedes the first entry is written only by take().
    std::vector<EntryExtent> extents_;
};

}  // namespace distkv::commands
