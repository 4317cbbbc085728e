#include "model/scan.h"

#include <gtest/gtest.h>

#include "base/bytes_test.h"
#include "model/prefixes.h"

namespace distkv::model {
namespace {

const Scan kScan{.context = {.keyspace = {1}},
                 .policy_version = 2,
                 .from = ScanPlace::at({1}, 3),
                 .keys_min = 4};
const ScanPage kPage{.keys_there = 300, .next = ScanPlace{5}, .keys = {{.key = "k", .type = 1}}};

TEST(Scan, GoldenBytesOfAPage) {
    EXPECT_EQ(decode_scan(encode(kScan)).value(), kScan);
    EXPECT_EQ(decode_scan_page(encode(kPage)).value(), kPage);
    ScanPage seen = kPage;
    seen.at = Hlc{9};
    seen.usage = {.expiring = 2, .bytes = 3, .evicted = 4};
    EXPECT_EQ(encode(seen),
              Bytes("\x01\xac\x02\x01\x05\x01\x01k\x01\x09\0\0\0\0\0\0\0\x02\x03\x04", 20));
    EXPECT_EQ(decode_scan_page(encode(seen)).value(), seen);
}

TEST(Scan, GoldenBytesOfAQuestion) {
    const Scan scan{.context = {.keyspace = {1},
                                .level = Level::kSession,
                                .age_max_ms = 5,
                                .seen = {6},
                                .snapshot = {4}},
                    .bytes_max = 7,
                    .epoch = 1,
                    .hidden = Hidden::kStock};
    EXPECT_EQ(encode(scan), Bytes("\1\1\0\0\0\3\5\6\0\0\0\0\0\0\0\4\0\0\0\0\0\0\0\7\1\1\2", 27));
    EXPECT_EQ(decode_scan(encode(scan)).value(), scan);
    Scan for_copy = scan;
    for_copy.is_for_copy = true;
    EXPECT_EQ(encode(for_copy), "\2" + encode(scan).substr(1));
    EXPECT_EQ(decode_scan(encode(for_copy)).value(), for_copy);
    Scan by_position = scan;
    by_position.is_by_position = true;
    EXPECT_EQ(encode(by_position), "\3" + encode(scan).substr(1));
    EXPECT_EQ(decode_scan(encode(by_position)).value(), by_position);
}

TEST(Scan, ACursorHas46BitsAndAChecksum) {
    const auto last =
        ScanPlace::at({kSlots - 1}, kChildrenMax << kChildShift | (kScanPositions - 1));
    EXPECT_EQ(cursor_of({}), 0U);
    EXPECT_EQ(cursor_of(last), 70368744175087U);
    EXPECT_EQ(place_of_cursor(cursor_of(last)).value(), last);
    for (unsigned bit = 0; bit < 64; ++bit) {
        EXPECT_FALSE(place_of_cursor(cursor_of(last) ^ std::uint64_t{1} << bit)) << bit;
    }
}

// Cursors travel between nodes and versions.
TEST(Scan, GoldenHashes) {
    EXPECT_EQ(scan_hash(""), 31767794946521U);
    EXPECT_EQ(scan_hash("key"), 11103402401694U);
}

TEST(Scan, APlaceHoldsTheLastSlotAndItsHash) {
    const ScanPlace place = ScanPlace::at({kSlots - 1}, scan_hash("key"));
    EXPECT_EQ(place.slot(), SlotId{kSlots - 1});
    EXPECT_EQ(place.hash(), scan_hash("key"));
}

TEST(Scan, EveryTruncationIsRefused) {
    base::expect_truncations_corrupt(encode(kScan), decode_scan);
    base::expect_truncations_corrupt(encode(kPage), decode_scan_page);
}

}  // namespace
}  // namespace distkv::model
