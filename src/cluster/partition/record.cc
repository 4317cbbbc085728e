#include "partition/record.h"

#include "base/fields.h"

namespace distkv::partition {

namespace {

constexpr std::uint8_t kBeginsWithSize = 6;
constexpr std::uint8_t kBeginsWithRowsUntil = 7;
constexpr std::size_t kMarkBytesMax = std::size_t{1} << 20;

std::uint8_t record_version(const Record& record) {
    return !record.retries.empty()               ? 5
           : record.reigns != Reigns{}           ? 4
           : record.copying != Record::Copying{} ? 3
           : record.followed != Record::Cursor{} ? 2
                                                 : 1;
}

}  // namespace

void fields(auto& f, base::Like<Record> auto& record) {
    if (f.marker(kBeginsWithRowsUntil, record.rows_until.index != 0)) {
        f(record.rows_until.index, record.rows_until.term);
        f.check(record.rows_until.index != 0, "a record begins with rows of no entry");
    }
    if (f.marker(kBeginsWithSize, record.counts.has_size())) {
        f(record.counts.bytes, record.counts.evicted);
        f.check(record.counts.has_size(), "a record begins with an empty size");
    }
    const std::uint8_t version = f.version(record_version(record), 5);
    f.nested(record.mark, kMarkBytesMax, multiraft::decode_mark, multiraft::encode_mark);
    f(record.seen, record.state, record.counts.keys, record.counts.expiring);
    f.check(record.counts.is_possible(), "a partition with less than no keys");
    f(record.remembered);
    if (version >= 2) {
        f(record.followed.source, record.followed.index);
        f.check(version > 2 || record.followed != Record::Cursor{},
                "a partition that follows nobody");
    }
    if (version >= 3) {
        auto& copying = record.copying;
        f(copying.as_of.source, copying.as_of.index, copying.attempt, copying.next_piece);
        f.check(version > 3 || copying.next_piece != 0, "a copy that has not begun");
    }
    if (version >= 4) {
        f(record.reigns);
        f.check(record.reigns != Reigns{}, "a record of version 4 names no second home");
    }
    if (version >= 5) {
        f(record.retries);
    }
    if (f.goes_on(record.cuts != Cuts{})) {
        f.check(version >= 2, "a record of version 1 has no cuts");
        f(record.cuts);
    }
}

base::Bytes encode(const Record& record) {
    return base::to_bytes(record);
}

base::Result<Record> decode_record(base::ByteView bytes) {
    return base::from_bytes<Record>(bytes);
}

}  // namespace distkv::partition
