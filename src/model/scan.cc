#include "model/scan.h"

#include <utility>

#include "base/limits.h"
#include "model/fields.h"

namespace distkv::model {

using base::Errc;
using base::Result;

namespace {

constexpr std::uint8_t kVersion = 1;
constexpr std::uint8_t kPageVersion = 2;

// A page ends with the key that exceeds a limit.
constexpr std::size_t kKeysInPageMax = kScanKeysMax + 1;

}  // namespace

// FNV-1a: the same on every node and in every version, since cursors travel between them.
std::uint64_t scan_hash(base::ByteView key) {
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const char byte : key) {
        hash = (hash ^ static_cast<std::uint8_t>(byte)) * 0x100000001b3;
    }
    hash = (hash ^ hash >> ScanPlace::kHashBits) & ((std::uint64_t{1} << ScanPlace::kHashBits) - 1);
    return hash == 0 ? 1 : hash;
}

base::Bytes encode(const Scan& scan) {
    base::Encoder out;
    out.fixed(kVersion);
    out.varint(scan.keyspace.value);
    out.varint(scan.policy_version);
    out.varint(scan.from.word);
    out.varint(scan.keys_min);
    return std::move(out).take();
}

Result<Scan> decode_scan(base::ByteView bytes) {
    base::Decoder decoder(bytes);
    static_cast<void>(TRY(decoder.version(kVersion)));
    Fields in(decoder);
    const Scan scan{.keyspace = {TRY(in.varint("keyspace"))},
                    .policy_version = TRY(in.varint("policy version")),
                    .from = {TRY(in.varint("place"))},
                    .keys_min = TRY(in.varint("keys"))};
    TRY(decoder.finish());
    return scan;
}

base::Bytes encode(const ScanPage& page) {
    const bool says_when = page.at != time::Hlc{};
    base::Encoder out;
    out.fixed(says_when ? kPageVersion : kVersion);
    out.varint(page.keys_there);
    out.fixed(static_cast<std::uint8_t>(page.next ? 1 : 0));
    if (page.next) {
        out.varint(page.next->word);
    }
    out.varint(page.keys.size());
    for (const ScannedKey& each : page.keys) {
        out.bytes(each.key);
        out.fixed(each.type);
    }
    if (says_when) {
        page.at.encode(out);
        out.varint(page.usage.expiring);
        out.varint(page.usage.bytes);
        out.varint(page.usage.evicted);
    }
    return std::move(out).take();
}

Result<ScanPage> decode_scan_page(base::ByteView bytes) {
    base::Decoder decoder(bytes);
    const std::uint8_t version = TRY(decoder.version(kPageVersion));
    Fields in(decoder);
    ScanPage page{.keys_there = TRY(in.varint("keys there")), .next = {}, .keys = {}, .at = {}};
    if (TRY(in.flag("goes on"))) {
        page.next = ScanPlace{TRY(in.varint("place"))};
    }
    const std::uint64_t count = TRY(in.count("keys", kKeysInPageMax));
    for (std::uint64_t i = 0; i < count; ++i) {
        base::Bytes key = TRY(in.bytes("key", base::limits::kKeyBytesMax));
        page.keys.push_back({.key = std::move(key), .type = TRY(in.byte("type", 0xff))});
    }
    if (version >= kPageVersion) {
        page.at = TRY(in.stamp("at"));
        if (page.at == time::Hlc{}) {
            return base::fail(Errc::kCorrupt, "at: a page that does not say it has version 1");
        }
        page.usage.expiring = TRY(in.varint("expiring"));
        page.usage.bytes = TRY(in.varint("bytes"));
        page.usage.evicted = TRY(in.varint("evicted"));
    }
    TRY(decoder.finish());
    return page;
}

}  // namespace distkv::model
