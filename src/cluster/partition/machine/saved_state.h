// A whole partition in transit to another node. The sender cuts the bytes into pieces at arbitrary
// points, and the receiver puts them together again.
//
//     bytes   the record (record.h)
//     rows in order, each: bytes name, bytes value
#pragma once

#include "base/codec.h"
#include "multiraft/machine.h"

namespace distkv::partition {

class PieceWriter {
public:
    explicit PieceWriter(multiraft::Sink& sink) : sink_(sink) {}

    // Sends a piece to the sink whenever enough bytes have gathered.
    Task<Result<void>> add(ByteView bytes);
    Task<Result<void>> finish();

private:
    multiraft::Sink& sink_;
    base::Encoder piece_;
};

class PieceReader {
public:
    explicit PieceReader(multiraft::Source& source) : source_(source) {}

    // Returns nullopt at the end, and kCorrupt if the bytes end in the middle of an item.
    Task<Result<std::optional<Bytes>>> next();

private:
    multiraft::Source& source_;
    Bytes held_;
    std::size_t used_ = 0;
};

}  // namespace distkv::partition
