// The cursor of a feed as bytes, which views store, and as the text that clients get.
#include "base/digits.h"
#include "base/fields.h"
#include "service/feed.h"

namespace distkv::service {

void fields(auto& f, base::Like<FeedCursor> auto& cursor) {
    const auto version = f.version(cursor.region == model::RegionId{} ? 1 : 2, 2);
    f(cursor.cluster, cursor.keyspace, cursor.checked, cursor.next.at, cursor.next.slot,
      cursor.next.number, cursor.scanned_until.word, cursor.has_journal);
    f.maybe(cursor.scan, "scans", [](auto& f, auto& scan) {
        f(scan.place.word);
        f.bytes(scan.key, base::limits::kKeyBytesMax);
        f.bytes(scan.piece, 2 * base::limits::kElementBytesMax);
    });
    if (version == 2) {
        f(cursor.region);
        f.check(cursor.region != model::RegionId{}, "version 2 names a region");
        f.maybe(cursor.trail, "has a trail",
                [](auto& f, auto& trail) { f(trail.slots.from, trail.slots.until, trail.sum); });
        f.maybe(cursor.ahead, "is ahead", [](auto& f, auto& ahead) { f(ahead.until, ahead.sum); });
    }
    f.check(cursor.next.at != Hlc{} || cursor.scan || !cursor.has_journal, "it stands nowhere");
}

std::string FeedCursor::text() const {
    return base::hex(base::to_bytes(*this));
}

std::optional<Bytes> from_hex(ByteView text) {
    Bytes bytes;
    for (std::size_t i = 0; i < text.size(); i += 2) {
        bytes += static_cast<char>(base::to_number<unsigned>(text.substr(i, 2), 16).value_or(0));
    }
    return base::hex(bytes) == text ? std::optional(bytes) : std::nullopt;
}

std::optional<FeedCursor> FeedCursor::parse(ByteView text) {
    const Result<FeedCursor> cursor = base::from_bytes<FeedCursor>(from_hex(text).value_or(""));
    return cursor ? std::optional(*cursor) : std::nullopt;
}

void FeedCursor::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<FeedCursor> FeedCursor::decode(base::Decoder& in) {
    return base::read_fields<FeedCursor>(in);
}

}  // namespace distkv::service
