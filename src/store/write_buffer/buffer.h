// Changes that wait to be written, in the order in which they came; internal to this module.
//
// A buffer only grows, so a count of changes names one of its states for ever. Adding a row copies
// its bytes and notes it under the hash of its key, and of its element if it has one. Rows are put
// in order only when a reader looks for them: those of one element, key or space, or all.
//
// It belongs to the reactor. Once nothing is added any more, any thread may call sorted() and
// unfolded().
#pragma once

#include <memory_resource>

#include "storage/engine.h"

namespace distkv::write_buffer {

class Buffer {
public:
    using Change = storage::Batch::Change;
    using Count = std::uint32_t;
    using Names = std::pmr::map<ByteView, Count>;  // To the newest row of each name.

    explicit Buffer(std::size_t bytes_expected);

    void add(const storage::Batch& batch);

    [[nodiscard]] Count count() const { return static_cast<Count>(rows_.size()); }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }  // With what rows cost beside them.
    [[nodiscard]] std::size_t ranges() const { return ranges_.size(); }

    // Whether some change concerns the range, which is as storage::Range. Afterwards names() has
    // all names in the range, and keeps them.
    bool touches(ByteView from, ByteView until);
    [[nodiscard]] const Names& names() const { return names_; }

    [[nodiscard]] bool has_folded_rows() const { return !folded_.empty(); }

    // The rest looks at the first `count` changes only.

    // Whether folded rows may lie in the range. No other lookup sees them.
    [[nodiscard]] bool is_folded(ByteView from, ByteView until, Count count) const;
    // Returns a buffer with the same effect, and nothing folded.
    [[nodiscard]] Result<std::shared_ptr<Buffer>> unfolded(Count count) const;

    // The newest put or removal of one of names(). Null: it has none, or a range has removed it.
    [[nodiscard]] const Change* newest(Names::const_iterator name, Count count) const;

    // The end of a removed range that holds the name.
    [[nodiscard]] std::optional<ByteView> removed_until(ByteView name, Count count) const;

    // Changes with the same effect: removed ranges, then one change a name, in order. Nothing
    // must be folded.
    [[nodiscard]] std::vector<Change> sorted() const;

private:
    static constexpr Count kNone = UINT32_MAX;

    static constexpr Count kInOrder = kNone - 1;  // There were notes, and their rows are in order.

    // Each row is noted under its part and its whole space; an element also under its whole key.
    struct LastNotes {
        Count of_part = kNone;
        Count of_whole = kNone;
    };

    struct Row {
        Change change;
        bool is_in_order = false;
        Count before = kNone;  // Once it is in order: the row before it with the same name.
    };
    struct Note {
        Count row;
        Count before;  // The note before it with the same hash, kNone or kInOrder.
    };

    ByteView keep(ByteView bytes);
    LastNotes& last_notes(ByteView prefix);
    void note(Count& last);
    void link_notes();
    void put_in_order(Count row);
    bool put_noted_in_order(Count& last);
    [[nodiscard]] const Change* range_over(ByteView name, Count from, Count until) const;

    std::pmr::monotonic_buffer_resource memory_;
    std::vector<Row> rows_;
    std::vector<Count> ranges_;                   // The rows that remove a range.
    std::vector<storage::Batch::Folded> folded_;  // Their places are in `rows_`.
    std::vector<Note> notes_;
    std::vector<LastNotes> last_notes_;  // By hash.
    std::vector<Count*> unlinked_;       // During add(): where each of its notes belongs.
    Names names_{&memory_};
    Count in_order_until_ = 0;
    std::vector<Count> scratch_;
    std::size_t bytes_ = 0;
};

// ---- Layers

// One state of a buffer, laid over what lies below it. What lies below may
// or may not have taken the buffer's changes: the result is the same.
struct Layer {
    std::shared_ptr<Buffer> buffer;
    Buffer::Count count = 0;

    // Nothing: the layer does not say.
    [[nodiscard]] std::optional<storage::Lookup> get(ByteView key) const;

    // `below` walks that range, which the buffer was asked about: Buffer::touches().
    [[nodiscard]] std::unique_ptr<storage::Cursor> over(std::unique_ptr<storage::Cursor> below,
                                                        storage::Range range) const;
};

}  // namespace distkv::write_buffer
