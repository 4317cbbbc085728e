#include "model/scan.h"

#include "model/prefixes.h"

namespace distkv::model {

using base::Like;

namespace {

// A page ends with the key that exceeds a limit.
constexpr std::size_t kKeysInPageMax = kScanKeysMax + 1;

constexpr unsigned kCursorCheckBits = 12;
static_assert(((kChildrenMax + 1) * kSlots * kScanPositions) << kCursorCheckBits ==
              std::uint64_t{1} << kCursorBits);

}  // namespace

// The checksum is a multiplicative hash, which maps 0 to 0.
std::uint64_t cursor_of(ScanPlace place) {
    const std::uint64_t child = place.hash() >> kChildShift;
    const std::uint64_t body = (((child * kSlots) + place.slot().value) * kScanPositions) +
                               (place.hash() % kScanPositions);
    return body << kCursorCheckBits | (body * 0x9e3779b97f4a7c15) >> (64 - kCursorCheckBits);
}

Result<ScanPlace> place_of_cursor(std::uint64_t cursor) {
    const std::uint64_t body = cursor >> kCursorCheckBits;
    const std::uint64_t child = (body / kScanPositions / kSlots) & kChildrenMax;
    const ScanPlace place = ScanPlace::at({body / kScanPositions % kSlots},
                                          child << kChildShift | body % kScanPositions);
    if (cursor_of(place) != cursor) {
        return fail(Errc::kInvalid, "ERR invalid cursor");
    }
    return place;
}

// FNV-1a: the same on every node and in every version, since cursors travel between them.
std::uint64_t scan_hash(ByteView key) {
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const char byte : key) {
        hash = (hash ^ static_cast<std::uint8_t>(byte)) * 0x100000001b3;
    }
    hash = (hash ^ hash >> ScanPlace::kHashBits) & ((std::uint64_t{1} << kChildShift) - 1);
    return hash == 0 ? 1 : hash;
}

void fields(auto& f, Like<Scan> auto& scan) {
    const auto version = f.version(scan.is_for_copy      ? 2
                                   : scan.is_in_advance  ? 4
                                   : scan.is_by_position ? 3
                                                         : 1,
                                   4);
    f.derive(scan.is_for_copy, version == 2);
    f.derive(scan.is_by_position, version >= 3);
    f.derive(scan.is_in_advance, version == 4);
    f.field(scan.context.keyspace, "keyspace");
    f.field(scan.policy_version, "policy version");
    f.field(scan.from.word, "place");
    f.field(scan.keys_min, "keys");
    f.choice(scan.context.level, kLastLevel, "level");
    f.field(scan.context.age_max_ms, "greatest age");
    if (scan.context.level == Level::kBounded) {
        f.number(scan.context.versions_max, UINT32_MAX, "most versions");
    }
    f.field(scan.context.seen, "seen");
    f.field(scan.context.snapshot, "snapshot");
    f.number(scan.bytes_max, kScanBytesMax, "bytes");
    f.field(scan.epoch, "epoch");
    // The kinds after kRunningSaga need feature level 2.
    f.maybe(scan.hidden, "is of hidden keys",
            [](auto& f, auto& kind) { f.choice(kind, Hidden::kCounter, "kind"); });
    f.check(scan.bytes_max > 0, "bytes: a page has room for a key");
    if (f.goes_on(!scan.context.elsewhere.empty())) {
        f(scan.context.elsewhere);
        f.check(!scan.context.elsewhere.empty(), "a scan ends with no timestamps of regions");
    }
}

void fields(auto& f, Like<ScanPage> auto& page) {
    f.version(1);
    f.field(page.keys_there, "keys there");
    f.maybe(page.next, "goes on", [](auto& f, auto& next) { f.field(next.word, "place"); });
    f.list(page.keys, kKeysInPageMax, "key", [](auto& f, auto& each) {
        f.bytes(each.key, base::limits::kKeyBytesMax);
        f.field(each.type, "type");
    });
    f.field(page.at, "at");
    f.field(page.usage.expiring, "expiring");
    f.field(page.usage.bytes, "bytes");
    f.field(page.usage.evicted, "evicted");
}

Bytes encode(const Scan& scan) {
    return base::to_bytes(scan);
}

Result<Scan> decode_scan(ByteView bytes) {
    return base::from_bytes<Scan>(bytes);
}

Bytes encode(const ScanPage& page) {
    return base::to_bytes(page);
}

Result<ScanPage> decode_scan_page(ByteView bytes) {
    return base::from_bytes<ScanPage>(bytes);
}

}  // namespace distkv::model
