#include "stream/parcel.h"

#include "base/codec.h"
#include "base/limits.h"

namespace distkv::stream {

using base::Errc;
using base::Result;
using partition::Standing;

namespace {

constexpr std::uint8_t kVersion = 1;

// The status of a part in a receipt.
constexpr std::uint8_t kNotTaken = 0;
constexpr std::uint8_t kStanding = 1;
constexpr std::uint8_t kLedBy = 2;
constexpr std::uint8_t kPermits = 3;

constexpr std::uint8_t kIsAll = 1;
constexpr std::uint8_t kAsksPermission = 2;
constexpr std::uint8_t kBegan = 4;

void put(const Moment& moment, base::Encoder& out) {
    out.varint(moment.life);
    out.varint(static_cast<std::uint64_t>(moment.at.time_since_epoch().count()));
}

Result<Moment> take_moment(base::Decoder& in) {
    Moment moment{.life = TRY(in.varint())};
    const std::uint64_t nanos = TRY(in.varint());
    if (nanos > INT64_MAX) {
        return base::fail(Errc::kCorrupt, "no node has been up for so long");
    }
    moment.at = time::MonoTime(time::Duration(static_cast<std::int64_t>(nanos)));
    return moment;
}

Result<std::uint64_t> take_count(base::Decoder& in) {
    const std::uint64_t count = TRY(in.varint());
    if (count > base::limits::kGroupsMax) {
        return base::fail(Errc::kCorrupt, "a parcel for more groups than a node has");
    }
    return count;
}

Result<Part> take_part(base::Decoder& in) {
    Part part;
    part.group.value = TRY(in.varint());
    part.what.source.value = TRY(in.varint());
    part.epoch = TRY(in.varint());
    part.what.after = TRY(in.varint());
    part.what.until = TRY(in.varint());
    const std::uint8_t flags = TRY(in.fixed<std::uint8_t>());
    part.closed = TRY(time::Hlc::decode(in));
    part.acknowledged = TRY(time::Hlc::decode(in));
    if ((flags & kBegan) != 0) {
        part.began = TRY(partition::Joined::decode(in));
    }
    const std::uint64_t entries = TRY(in.varint());
    if (flags > (kIsAll | kAsksPermission | kBegan) || part.what.until < part.what.after ||
        entries != part.what.until - part.what.after) {
        return base::fail(Errc::kCorrupt,
                          "a part of a parcel goes back, or lacks entries, or has too many");
    }
    part.is_all = (flags & kIsAll) != 0;
    part.asks_permission = (flags & kAsksPermission) != 0;
    for (std::uint64_t i = 0; i < entries; ++i) {
        part.what.entries.emplace_back(TRY(in.bytes(base::limits::kFrameBytesMax)));
    }
    return part;
}

Result<Taken> take_taken(base::Decoder& in) {
    const std::uint8_t kind = TRY(in.fixed<std::uint8_t>());
    if (kind == kNotTaken) {
        return NotTaken();
    }
    const std::uint64_t number = TRY(in.varint());
    if (kind == kStanding || kind == kPermits) {
        return Standing{.taken = number,
                        .expects = TRY(in.varint()),
                        .newest = TRY(time::Hlc::decode(in)),
                        .permits = kind == kPermits};
    }
    if (kind != kLedBy || number == 0) {
        return base::fail(Errc::kCorrupt, "a part is taken or not, or some node leads the branch");
    }
    return NotTaken{.leader = {number}};
}

}  // namespace

std::size_t bytes_of(const Part& part) {
    std::size_t bytes = 0;
    for (const base::Bytes& entry : part.what.entries) {
        bytes += entry.size();
    }
    return bytes;
}

base::Bytes encode(const Piece& piece) {
    base::Encoder out;
    out.fixed(kVersion);
    out.varint(piece.group.value);
    out.varint(piece.epoch);
    out.raw(partition::encode(partition::Entry{.header = {}, .what = piece.what}));
    return std::move(out).take();
}

Result<Piece> decode_piece(base::ByteView bytes) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kVersion)));
    Piece piece{.group = {TRY(in.varint())}, .what = {}, .epoch = TRY(in.varint())};
    partition::Entry entry = TRY(partition::decode_entry(in.rest(), {}));
    auto* const copied = std::get_if<partition::Copied>(&entry.what);
    if (copied == nullptr) {
        return base::fail(Errc::kCorrupt, "this is no piece of a copy");
    }
    piece.what = std::move(*copied);
    return piece;
}

base::Bytes encode(const Parcel& parcel) {
    base::Encoder out;
    out.fixed(kVersion);
    put(parcel.echo, out);
    out.varint(parcel.parts.size());
    for (const Part& part : parcel.parts) {
        out.varint(part.group.value);
        out.varint(part.what.source.value);
        out.varint(part.epoch);
        out.varint(part.what.after);
        out.varint(part.what.until);
        out.fixed(static_cast<std::uint8_t>((part.is_all ? kIsAll : 0) |
                                            (part.asks_permission ? kAsksPermission : 0) |
                                            (part.began ? kBegan : 0)));
        part.closed.encode(out);
        part.acknowledged.encode(out);
        if (part.began) {
            part.began->encode(out);
        }
        out.varint(part.what.entries.size());
        for (const base::Bytes& entry : part.what.entries) {
            out.bytes(entry);
        }
    }
    return std::move(out).take();
}

Result<Parcel> decode_parcel(base::ByteView bytes) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kVersion)));
    Parcel parcel{.echo = TRY(take_moment(in)), .parts = {}};
    for (std::uint64_t left = TRY(take_count(in)); left > 0; --left) {
        parcel.parts.push_back(TRY(take_part(in)));
    }
    TRY(in.finish());
    return parcel;
}

base::Bytes encode(const Receipt& receipt) {
    base::Encoder out;
    out.fixed(kVersion);
    put(receipt.now, out);
    out.varint(receipt.parts.size());
    for (const Taken& part : receipt.parts) {
        if (const auto* standing = std::get_if<Standing>(&part)) {
            out.fixed(standing->permits ? kPermits : kStanding);
            out.varint(standing->taken);
            out.varint(standing->expects);
            standing->newest.encode(out);
            continue;
        }
        const base::NodeId leader = std::get<NotTaken>(part).leader;
        out.fixed(leader == base::NodeId{} ? kNotTaken : kLedBy);
        if (leader != base::NodeId{}) {
            out.varint(leader.value);
        }
    }
    return std::move(out).take();
}

Result<Receipt> decode_receipt(base::ByteView bytes) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kVersion)));
    Receipt receipt{.now = TRY(take_moment(in)), .parts = {}};
    for (std::uint64_t left = TRY(take_count(in)); left > 0; --left) {
        receipt.parts.push_back(TRY(take_taken(in)));
    }
    TRY(in.finish());
    return receipt;
}

}  // namespace distkv::stream
