// Rows of a batch that are not made yet, because making them would hold the reactor (decision 56).
// The engine makes them on another thread. Until then, a read of their keys "would block".
#pragma once

#include "storage/change_set.h"

namespace distkv::storage {

class FoldedRows {
public:
    // Adds the rows that the bytes stand for. Any thread may call it, more than once.
    using Unfold = std::function<Result<void>(ByteView bytes, Batch& into)>;

    // All rows belong to the keys of these changes.
    FoldedRows(model::SpaceId space, std::span<const EncodedChange> changes, Bytes bytes,
               Unfold unfold);

    // Whether some row may lie in the range, which is as storage::Range.
    [[nodiscard]] bool touches(ByteView from, ByteView until) const;
    [[nodiscard]] std::size_t bytes() const { return bytes_.size(); }
    Result<void> add_to(Batch& batch) const { return unfold_(bytes_, batch); }

private:
    Range span_;                       // From the first key to behind the last.
    std::vector<std::uint64_t> keys_;  // The hashes of their prefixes, in order.
    Bytes bytes_;
    Unfold unfold_;
};

}  // namespace distkv::storage
