// What one partition of a view stores, and how it moves on (docs/decisions/0048-views.md). `name`
// is a key of the partition that never changes.
//
//     key                    in a view                         in an index
//     a client's key         its state, as JSON                its term
//     hidden: name           the cursor, opaque here           the same
//     hidden: {name}all      a hash: each stream's version     a sorted set: term, then key
#pragma once

#include "model/op.h"

namespace distkv::commands {

inline constexpr std::size_t kTermBytesMax = 256;         // A longer term is cut.
inline constexpr std::size_t kIndexedKeyBytesMax = 4096;  // A longer key is not indexed.

// A batch of changes for one partition of a view. One request runs the steps and moves the cursor,
// but only if the cursor is at `from`, so a batch that is sent twice is applied once.
struct ViewBatch {
    // For a view: an event, which is skipped if the partition has already had its version. For an
    // index: a key's new term.
    struct Step {
        Bytes key;  // In the source.
        std::uint64_t version = 0;
        std::vector<Bytes> fields = {};   // Each name is followed by its value.
        std::vector<Bytes> targets = {};  // The keys of this partition that it changes.
        model::MaybeBytes term = {};      // nullopt: the key leaves the index.

        [[nodiscard]] std::size_t bytes() const;
    };
    Bytes from;  // Empty: there is no cursor yet.
    Bytes until;
    Bytes reducer = {};  // Empty for an index.
    Bytes sha = {};
    Bytes code = {};
    bool is_text = false;  // See sort_key_of_term().
    std::vector<Step> steps = {};
};

model::Op advance_view(ByteView name, const ViewBatch& batch);
// Returns false if the cursor stood elsewhere. If the reducer fails, nothing has changed.
Result<bool> has_advanced(const model::OpReply& reply);
inline constexpr ByteView kAdvanceViewRow = "advanceview";

// Numbers sort by value and before all texts, unless `is_text`. No result is a prefix of another.
Bytes sort_key_of_term(ByteView term, bool is_text);

// An *entry* of an index is the sort key of a term, followed by the key.
struct EntryRange {
    Bytes from = {};
    Bytes until = "\xff";  // Exclusive.
    std::uint64_t count = 0;
};
struct IndexedKey {
    Bytes key;
    Bytes term;  // A number has its shortest form.
};
IndexedKey indexed_key_in(ByteView entry);

struct ViewPart {
    Bytes cursor;
    std::vector<Bytes> entries = {};
};
model::Op read_view_part(ByteView name, const EntryRange& range);
Result<ViewPart> view_part_in(const model::OpReply& reply);

}  // namespace distkv::commands
