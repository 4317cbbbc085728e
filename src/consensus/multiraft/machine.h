// The state machine of one group. The host applies entries to it; it knows nothing of consensus.
//
// A machine may lose what it has not flushed, and reports after a start how far it came. The log is
// cut only below that, so the machine needs no log of its own.
#pragma once

#include "raft/effects.h"
#include "raft/entry.h"
#include "raft/membership.h"
#include "world/task.h"

namespace distkv::multiraft {

// The last entry that a state contains, and the membership at that entry. It is stored atomically
// with the state.
using Mark = raft::SnapshotMeta;

// A replica that has just joined knows no members; that encodes as no bytes.
Bytes encode_members(const raft::Membership& membership);
Result<raft::Membership> decode_members(ByteView bytes);

Bytes encode_mark(const Mark& mark);
Result<Mark> decode_mark(ByteView bytes);

// The largest piece of a snapshot.
inline constexpr std::size_t kChunkBytesMax = std::size_t{256} << 10;

// A snapshot is written to a Sink, and read from a Source, in pieces.
class Sink {
public:
    Sink() = default;
    virtual ~Sink() = default;
    Sink(const Sink&) = delete;
    Sink& operator=(const Sink&) = delete;

    virtual Task<Result<void>> write(Bytes piece) = 0;

    bool is_for_repair = true;  // Else the group is whole, and the snapshot may take its time.
};

class Source {
public:
    Source() = default;
    virtual ~Source() = default;
    Source(const Source&) = delete;
    Source& operator=(const Source&) = delete;

    // Returns at least one byte, or no bytes at the end.
    virtual Task<Result<Bytes>> read(std::size_t bytes_max) = 0;
};

class Machine {
public:
    Machine() = default;
    virtual ~Machine() = default;
    Machine(const Machine&) = delete;
    Machine& operator=(const Machine&) = delete;

    // Returns the mark of the state on the disk; {0, 0} for a new machine. Called once, first.
    virtual Task<Result<Mark>> open() = 0;

    // Called after open(). Entries up to this index, and of no later term, may have been applied
    // before the restart, even if open() returned an older mark. They will be applied again.
    virtual void may_have_seen(raft::Position /*most*/) {}

    // Gets each entry once, in order. `after` is the mark of the last one. kRetry: nothing was
    // applied, and the host offers the same entries again soon. Any other error ends the host.
    virtual Result<void> apply(std::span<const raft::Entry> entries, const Mark& after) = 0;

    // If true, this entry ends its batch, because the machine wants to see the state after it.
    [[nodiscard]] virtual bool ends_batch(const raft::Entry& /*entry*/) const { return false; }

    // Makes what was applied before the call durable, and returns its mark. Applying may go on.
    virtual Task<Result<Mark>> flush() = 0;

    // Entries up to this index are durable, even without a flush() here: flushing one machine may
    // flush others as well. 0: not known.
    [[nodiscard]] virtual std::uint64_t durable() const { return 0; }

    // Writes the whole state as of the call, and returns its mark. Applying may go on meanwhile.
    virtual Task<Result<Mark>> save(Sink& sink) = 0;

    // Replaces the whole state, durably. After a crash in the middle, the host calls it again.
    // Nothing else is called meanwhile.
    virtual Task<Result<void>> load(Source& source, const Mark& mark) = 0;

    // Whether that snapshot, though it is of a later entry, lacks writes that were applied here.
    virtual Task<Result<bool>> would_lose_by(Source& /*snapshot*/) { co_return false; }

    // Leaves nothing behind; may be called again after a crash.
    virtual Task<Result<void>> destroy() = 0;
};

}  // namespace distkv::multiraft
