// A scan of the keys of a partition, page by page. The caller keeps only a 64-bit cursor between
// two pages.
//
// Every key that exists from the first page to the last appears at least once. Pages end between
// two slots where they can. A slot with very many keys is split after a key, which the cursor names
// by a hash, because a key does not fit. If that key is gone by then, the slot begins anew.
//
// A client's cursor has no room for that hash (cursor_of()). So its scan goes *by position*: a
// key's position is 16 bits of its hash, and a page of a large slot has a range of positions.
//
// The version of a question is 1, or 2 for a copy, or 3 by position, or 4 by position and in
// advance. The last two need feature level 2.
//
//     question: byte version; varint keyspace, policy version, place, keys wanted at least; byte
//               level; varint greatest age; 8 bytes seen, snapshot; varint bytes at most, epoch;
//               flag, of 1: byte kind of hidden keys
//     answer:   byte version, 1; varint keys in the partition; flag, of 1: varint place; varint
//               count, then of each: bytes key, byte type; 8 bytes stamp; varint expiring, bytes,
//               evicted
#pragma once

#include "model/context.h"
#include "model/hidden.h"
#include "model/key_name.h"
#include "time/hlc.h"

namespace distkv::model {

// The cursor. The upper 14 bits are the slot. The rest is the hash of the key to continue after, or
// 0 for the start of the slot. In a scan by position, it is the lowest position still to come.
struct ScanPlace {
    std::uint64_t word = 0;

    static constexpr unsigned kHashBits = 50;
    static ScanPlace at(SlotId slot, std::uint64_t hash = 0) {
        return {slot.value << kHashBits | hash};
    }
    [[nodiscard]] SlotId slot() const { return {word >> kHashBits}; }
    [[nodiscard]] std::uint64_t hash() const {
        return word & ((std::uint64_t{1} << kHashBits) - 1);
    }
    auto operator<=>(const ScanPlace&) const = default;
};

// Never 0.
std::uint64_t scan_hash(ByteView key);
inline constexpr std::uint64_t kScanPositions = std::uint64_t{1} << 16;

// The cursor of SCAN, as clients see it. Some clients keep it in a double, and Lua prints only 14
// digits, so it has 46 bits. The checksum turns a cursor that a client has changed into an error,
// where the scan would otherwise skip keys.
//
//     4 bits child, 14 bits slot, 16 bits position, 12 bits checksum
//
// Both the beginning and the end of a scan are 0.
inline constexpr unsigned kCursorBits = 46;

// The place has a position instead of a hash, and may name a child (prefixes.h).
std::uint64_t cursor_of(ScanPlace place);
// kInvalid: cursor_of() never returns that number.
Result<ScanPlace> place_of_cursor(std::uint64_t cursor);

// Limits on the number and the total size of a page's keys. Beyond them it ends within a slot.
inline constexpr std::size_t kScanKeysMax = 4096;
inline constexpr std::size_t kScanBytesMax = std::size_t{1} << 20;

struct Scan {
    Context context;  // Only the keyspace, the level, its age, `seen` and `snapshot` are encoded.
    std::uint64_t policy_version = 0;
    ScanPlace from;
    std::uint64_t keys_min = 0;  // 0 asks only for the number of keys.
    std::uint64_t bytes_max = kScanBytesMax;
    std::uint64_t epoch = 0;            // See Request::epoch.
    std::optional<Hidden> hidden = {};  // If set, it finds the keys of that kind, and no others.
    bool is_for_copy = false;     // It finds hidden keys too, and values count towards `bytes_max`.
    bool is_by_position = false;  // Never for a copy, whose cursors are stored.
    // Earlier partitions may fill the page. So one with more than `keys_min` keys reads none, and
    // answers `from` as the next place. Only for a scan by position.
    bool is_in_advance = false;
    bool operator==(const Scan&) const = default;
};

struct ScannedKey {
    Bytes key;
    std::uint8_t type = 0;  // crdt::Type
    bool operator==(const ScannedKey&) const = default;
};
// What partitions count beside their keys.
struct Usage {
    std::uint64_t expiring = 0;  // Keys with an expiry, and deleted ones that are being swept.
    std::uint64_t bytes = 0;     // Of keys and values.
    std::uint64_t evicted = 0;   // Keys evicted so far.
    bool operator==(const Usage&) const = default;
};
struct ScanPage {
    std::uint64_t keys_there = 0;   // Expired ones count until they are reaped.
    std::optional<ScanPlace> next;  // nullopt at the end of the partition.
    std::vector<ScannedKey> keys;
    Hlc at;  // The page shows no write later than this. 0 if not known.
    Usage usage = {};
    bool operator==(const ScanPage&) const = default;
};

// The counts of a whole keyspace.
struct KeyCount {
    std::uint64_t keys = 0;  // Expired ones count until they are reaped.
    Hlc at;                  // See ScanPage::at.
    Usage usage = {};
};

Bytes encode(const Scan& scan);
Result<Scan> decode_scan(ByteView bytes);
Bytes encode(const ScanPage& page);
Result<ScanPage> decode_scan_page(ByteView bytes);

}  // namespace distkv::model
