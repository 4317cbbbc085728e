#include "partition/record.h"

namespace distkv::partition {

namespace {

constexpr std::uint8_t kVersion = 5;
constexpr char kBeginsWithSize = 6;
constexpr char kBeginsWithRowsUntil = 7;
constexpr std::size_t kMarkBytesMax = std::size_t{1} << 20;

}  // namespace

base::Bytes encode(const Record& record) {
    base::Encoder out;
    if (record.rows_until.index != 0) {
        out.fixed(std::uint8_t{kBeginsWithRowsUntil});
        out.varint(record.rows_until.index);
        out.varint(record.rows_until.term);
    }
    if (record.counts.has_size()) {
        out.fixed(std::uint8_t{kBeginsWithSize});
        record.counts.encode_size(out);
    }
    const bool moved = record.reigns != Reigns{};
    const bool copies = moved || record.copying != Record::Copying{};
    const bool follows = copies || record.followed != Record::Cursor{};
    const std::uint8_t version = moved ? 4 : copies ? 3 : follows ? 2 : 1;
    out.fixed(record.retries.empty() ? version : kVersion);
    out.bytes(shard::encode_mark(record.mark));
    record.seen.encode(out);
    record.state.encode(out);
    record.counts.encode(out);
    record.remembered.encode(out);
    if (follows) {
        out.varint(record.followed.source.value);
        out.varint(record.followed.index);
    }
    if (copies) {
        out.varint(record.copying.as_of.source.value);
        out.varint(record.copying.as_of.index);
        out.varint(record.copying.attempt);
        out.varint(record.copying.next_piece);
    }
    if (moved) {
        record.reigns.encode(out);
    }
    if (!record.retries.empty()) {
        record.retries.encode(out);
    }
    if (record.cuts != Cuts{}) {
        record.cuts.encode(out);
    }
    return std::move(out).take();
}

base::Result<Record> decode_record(base::ByteView bytes) {
    base::Decoder in(bytes);
    Record record;
    if (bytes.starts_with(kBeginsWithRowsUntil)) {
        static_cast<void>(in.fixed<std::uint8_t>());
        record.rows_until = {.index = TRY(in.varint()), .term = TRY(in.varint())};
        if (record.rows_until.index == 0) {
            return base::fail(base::Errc::kCorrupt, "a record begins with rows of no entry");
        }
    }
    if (in.rest().starts_with(kBeginsWithSize)) {
        static_cast<void>(in.fixed<std::uint8_t>());
        TRY(record.counts.decode_size(in));
        if (!record.counts.has_size()) {
            return base::fail(base::Errc::kCorrupt, "a record begins with an empty size");
        }
    }
    const std::uint8_t version = TRY(in.version(kVersion));
    record.mark = TRY(shard::decode_mark(TRY(in.bytes(kMarkBytesMax))));
    record.seen = TRY(model::VersionVector::decode(in));
    record.state = TRY(GroupState::decode(in));
    record.counts += TRY(KeyCounts::decode(in));
    if (!record.counts.is_possible()) {
        return base::fail(base::Errc::kCorrupt, "a partition with less than no keys");
    }
    record.remembered = TRY(Remembered::decode(in));
    if (version >= 2) {
        record.followed.source.value = TRY(in.varint());
        record.followed.index = TRY(in.varint());
        if (version == 2 && record.followed == Record::Cursor{}) {
            return base::fail(base::Errc::kCorrupt, "a partition that follows nobody");
        }
    }
    if (version >= 3) {
        record.copying.as_of.source.value = TRY(in.varint());
        record.copying.as_of.index = TRY(in.varint());
        record.copying.attempt = TRY(in.varint());
        record.copying.next_piece = TRY(in.varint());
        if (version == 3 && record.copying.next_piece == 0) {
            return base::fail(base::Errc::kCorrupt, "a copy that has not begun");
        }
    }
    if (version >= 4) {
        record.reigns = TRY(Reigns::decode(in));
        if (record.reigns == Reigns{}) {
            return base::fail(base::Errc::kCorrupt, "a record of version 4 names no second home");
        }
    }
    if (version >= 5) {
        record.retries = TRY(Retries::decode(in));
    }
    if (version >= 2 && !in.rest().empty()) {
        record.cuts = TRY(Cuts::decode(in));
    }
    TRY(in.finish());
    return record;
}

}  // namespace distkv::partition
