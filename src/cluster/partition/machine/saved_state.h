// A whole partition in transit to another node. The sender cuts the bytes into pieces at arbitrary
// points, and the receiver puts them together again.
//
//     bytes   the record (record.h)
//     rows in order, each: bytes name, bytes value
#pragma once

#include "multiraft/machine.h"
#include "partition/machine/store.h"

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

// The whole state at one moment. It does not refer to its machine, which may be gone meanwhile.
struct FrozenState {
    std::unique_ptr<storage::Snapshot> snapshot;
    Record record;
    Hlc past_from;
    GroupRows rows;
    world::Share share;  // Of the reactor, for reading it.
};

// The first is for a replica of the same group, the second for a branch in another region.
using TakeRow = std::function<Task<Result<void>>(Copied::Row)>;
Task<Result<void>> save_state(Store& store, const FrozenState& frozen, multiraft::Sink& sink);
Task<Result<void>> copy_state(Store& store, const FrozenState& frozen, const TakeRow& take);

// These read what save_state() has written. A row outside of `rows` is an error.
Task<Result<Record>> read_record(PieceReader& in);
Task<Result<void>> load_state(Store& store, PieceReader& in, std::vector<storage::Range> rows);

}  // namespace distkv::partition
