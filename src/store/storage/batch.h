// Changes that take effect together or not at all, in the order in which they were added: a later
// one wins. A batch copies what it is given into one run of bytes.
#pragma once

#include <concepts>

#include "base/codec.h"

namespace distkv::storage {

class FoldedRows;

class Batch {
public:
    enum class Kind : std::uint8_t { kPut, kRemove, kRemoveRange };
    struct Change {
        Kind kind;
        ByteView key;
        ByteView value;  // For kRemoveRange: the first key that stays.
    };

    // It stands in the batch as the removal of an empty range.
    struct Folded {
        std::size_t place;
        std::shared_ptr<const FoldedRows> rows;
    };

    // Changes with more rows than this may come folded. Take it from Engine::rows_at_once().
    void set_rows_at_once(std::size_t rows) { rows_at_once_ = rows; }
    [[nodiscard]] std::size_t rows_at_once() const { return rows_at_once_; }
    void add_folded(std::shared_ptr<const FoldedRows> rows);
    [[nodiscard]] const std::vector<Folded>& folded() const { return folded_; }

    void put(ByteView key, ByteView value) { add({Kind::kPut, key, value}); }
    void remove(ByteView key) { add({Kind::kRemove, key, {}}); }

    // Removes every key k with from <= k < until, by unsigned bytes; none if until <= from.
    void remove_range(ByteView from, ByteView until) { add({Kind::kRemoveRange, from, until}); }
    void add(const Change& change);

    // As add(), but `write_key` appends the key to the batch's own bytes. That saves a buffer.
    void add(Kind kind, std::invocable<base::Encoder&> auto write_key, ByteView value) {
        const std::size_t before = bytes();
        write_key(bytes_);
        sizes_.push_back({kind, bytes() - before, value.size()});
        bytes_.raw(value);
    }

    // Calls `take` with each change. Its views point into `copy`, which must equal all_bytes().
    [[nodiscard]] ByteView all_bytes() const { return bytes_.view(); }
    void for_each(ByteView copy, std::invocable<Change> auto take) const {
        const char* at = copy.data();
        for (const Sizes& sizes : sizes_) {
            take(Change{sizes.kind, {at, sizes.key}, {at + sizes.key, sizes.value}});
            at += sizes.key + sizes.value;
        }
    }

    // The views are valid until the batch changes or moves. Nothing must be folded.
    [[nodiscard]] std::vector<Change> changes() const;
    [[nodiscard]] std::size_t size() const { return sizes_.size(); }
    [[nodiscard]] std::size_t bytes() const { return all_bytes().size(); }
    [[nodiscard]] bool empty() const { return sizes_.empty(); }
    // Keeps its memory, unless its bytes were many.
    void clear() {
        sizes_.clear();
        folded_.clear();
        bytes_.clear();
    }

private:
    struct Sizes {
        Kind kind;
        std::size_t key;
        std::size_t value;
    };

    std::vector<Sizes> sizes_;
    base::Encoder bytes_;  // Key, value, key, value, ...
    std::vector<Folded> folded_;
    std::size_t rows_at_once_ = SIZE_MAX;
};

}  // namespace distkv::storage
