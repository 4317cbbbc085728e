#include "replication/batch.h"

#include "base/overloaded.h"

namespace distkv::replication {

using base::Like;
using partition::BranchStatus;

namespace {

// The status of a part in a receipt.
constexpr std::uint8_t kNotTaken = 0;
constexpr std::uint8_t kStanding = 1;
constexpr std::uint8_t kLedBy = 2;
constexpr std::uint8_t kPermits = 3;

std::uint8_t status_of(const Taken& taken) {
    const base::Overloaded by_kind{
        [](const BranchStatus& standing) { return standing.permits ? kPermits : kStanding; },
        [](const NotTaken& why) { return why.leader == NodeId{} ? kNotTaken : kLedBy; }};
    return std::visit(by_kind, taken);
}

Bytes encode_copied(const partition::Copied& copied) {
    return partition::encode(partition::Entry{.header = {}, .what = copied});
}

Result<partition::Copied> decode_copied(ByteView bytes) {
    partition::Entry entry = TRY(partition::decode_entry(bytes, {}));
    auto* const copied = std::get_if<partition::Copied>(&entry.what);
    if (copied == nullptr) {
        return fail(Errc::kCorrupt, "the entry is not a piece of a copy");
    }
    return std::move(*copied);
}

}  // namespace

std::size_t bytes_of(const Part& part) {
    std::size_t bytes = 0;
    for (const Bytes& entry : part.what.entries) {
        bytes += entry.size();
    }
    return bytes;
}

void fields(auto& f, Like<Piece> auto& piece) {
    f.version(1);
    f(piece.group, piece.epoch);
    f.tail(piece.what, decode_copied, encode_copied);
}

void fields(auto& f, Like<Moment> auto& moment) {
    f(moment.life);
    f.number(moment.at, INT64_MAX, "moment");
}

void fields(auto& f, Like<Part> auto& part) {
    auto& what = part.what;
    f(part.group, what.source, part.epoch, what.after, what.until);
    bool has_began = part.began.has_value();
    bool promises = part.versions_behind > 0;
    f.bits(part.is_all, part.asks_permission, has_began, promises);
    if (promises) {
        f.number(part.versions_behind, UINT32_MAX, "versions behind");
        f.check(part.versions_behind > 0, "a bound by versions is at least 1");
    }
    std::uint64_t unsettled = part.closed.word - part.settled.word;
    f(part.closed, part.acknowledged, unsettled);
    f.check(unsettled <= part.closed.word, "rows are settled beyond the closed time");
    f.derive(part.settled, Hlc{part.closed.word - unsettled});
    if (has_began) {
        f(f.present(part.began));
    }
    f.list(what.entries, base::kUnbounded, "entry", base::BytesUpTo{base::limits::kFrameBytesMax});
    f.check(what.after <= what.until && what.entries.size() == what.until - what.after,
            "the number of entries does not match their range");
}

void fields(auto& f, Like<ReplicationBatch> auto& batch) {
    f.version(1);
    f(batch.echo);
    f.list(batch.parts, base::limits::kGroupsMax, "part");
}

void fields(auto& f, Like<Taken> auto& taken) {
    std::uint8_t status = status_of(taken);
    f.choice(status, kPermits, "status");
    const bool is_taken = status == kStanding || status == kPermits;
    f.alternative(taken, is_taken ? 1 : 0, [status]<class T>(auto& f, T& one) {
        if constexpr (Like<T, BranchStatus>) {
            f(one.taken, one.expects, one.newest, one.reign, one.differs);
            f.derive(one.permits, status == kPermits);
        } else if (status == kLedBy) {
            f(one.leader);
            f.check(one.leader != NodeId{}, "no node leads the region's copy");
        }
    });
}

void fields(auto& f, Like<BatchReceipt> auto& receipt) {
    f.version(1);
    f(receipt.now);
    f.list(receipt.parts, base::limits::kGroupsMax, "part");
}

Bytes encode(const Piece& piece) {
    return base::to_bytes(piece);
}

Result<Piece> decode_piece(ByteView bytes) {
    return base::from_bytes<Piece>(bytes);
}

Bytes encode(const ReplicationBatch& batch) {
    return base::to_bytes(batch);
}

Result<ReplicationBatch> decode_batch(ByteView bytes) {
    return base::from_bytes<ReplicationBatch>(bytes);
}

Bytes encode(const BatchReceipt& receipt) {
    return base::to_bytes(receipt);
}

Result<BatchReceipt> decode_batch_receipt(ByteView bytes) {
    return base::from_bytes<BatchReceipt>(bytes);
}

}  // namespace distkv::replication
