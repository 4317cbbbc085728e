#include "wal/scan.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "wal/segments.h"

namespace distkv::wal {
namespace {

constexpr std::uint64_t kLogId = 0x1122334455667788;

Record make(RecordKind kind, std::uint64_t group, std::uint64_t index, std::uint64_t term,
            Bytes body = {}) {
    return {kind, {group}, index, term, std::move(body)};
}

// A log in memory.
struct Written {
    Written() { segment(); }

    std::vector<Bytes> segments;
    std::vector<std::vector<Location>> blocks;
    Summary summary;

    void segment() {
        const std::uint64_t before = segments.empty() ? 0 : segments.back().size();
        segments.push_back(encode_segment_header({kLogId, segments.size() + 1, before}));
        blocks.emplace_back();
    }
    void block(const std::vector<Record>& records) {
        const Location at{segments.size(), segments.back().size()};
        BlockBuilder builder(kLogId, at, summary);
        for (const Record& record : records) {
            builder.add(record);
        }
        blocks.back().push_back(at);
        segments.back() += builder.finish(summary);
    }
};

struct Read {
    std::vector<Record> records;
    std::vector<Damage> damage;
    std::uint64_t valid = 0;
};

Read read(const std::vector<Bytes>& segments) {
    Read read;
    Scanner scanner(
        kLogId, [&](const Scanner::Found& found) { read.records.push_back(found.record); },
        [](const SummaryLine&) {}, [&](const Damage& damage) { read.damage.push_back(damage); });
    for (std::size_t i = 0; i < segments.size(); ++i) {
        scanner.segment(i + 1, segments[i], i + 1 == segments.size());
    }
    scanner.finish();
    read.valid = scanner.valid_bytes();
    return read;
}

Written three_blocks() {
    Written log;
    log.block({make(RecordKind::kEntry, 7, 1, 1, "one"), make(RecordKind::kEntry, 7, 2, 1, "two"),
               make(RecordKind::kEntry, 9, 5, 2, "five")});
    log.block({make(RecordKind::kHardState, 7, 0, 1, encode_hard_state({1, 3, 1}))});
    log.block({});
    return log;
}

TEST(LogFormat, GoldenSegmentHeader) {
    const Bytes bytes = encode_segment_header({kLogId, 2, 300});
    ASSERT_EQ(bytes.size(), kFirstBlockAt);
    EXPECT_EQ(bytes.substr(0, 64), bytes.substr(64));
    EXPECT_EQ(base::hex(bytes.substr(4, 60)),
              "444b5653"
              "8877665544332211"
              "0200000000000000"
              "01000000"
              "00000000"
              "2c01000000000000"
              "000000000000000000000000000000000000000000000000");
    EXPECT_EQ(decode_segment_header(bytes).value(), (SegmentHeader{kLogId, 2, 300}));
}

TEST(LogFormat, ASegmentHeaderSurvivesTheLossOfEitherCopy) {
    for (std::size_t bit = 0; bit < kFirstBlockAt * 8; ++bit) {
        Bytes bytes = encode_segment_header({kLogId, 2, 300});
        bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << (bit % 8)));
        EXPECT_EQ(decode_segment_header(bytes).value(), (SegmentHeader{kLogId, 2, 300}));
    }
}

TEST(LogFormat, GoldenBlock) {
    Summary summary{{1, 128}, {{RecordKind::kCut, {7}, 4, 4}}};
    BlockBuilder builder(kLogId, {1, 200}, summary);
    EXPECT_EQ(builder.add(make(RecordKind::kEntry, 7, 5, 2, "five")), (Location{1, 256}));
    EXPECT_EQ(base::hex(builder.finish(summary)),
              "928b679f"
              "444b5642"
              "8877665544332211"
              "0100000000000000"
              "c800000000000000"
              "2c000000"
              "01000000"
              "08000000"
              "00000000"
              "01"
              "8001"
              "01"
              "04"
              "07"
              "04"
              "00"
              "795159a2"
              "64c731c9"
              "04000000"
              "01"
              "000000"
              "0700000000000000"
              "0500000000000000"
              "0200000000000000"
              "66697665"
              "00000000");
    EXPECT_EQ(summary, (Summary{{1, 200}, {{RecordKind::kEntry, {7}, 5, 5}}}));
}

TEST(LogFormat, HardStateRoundTripAndDamage) {
    Record record = make(RecordKind::kHardState, 7, 0, 4, encode_hard_state({4, 300, 2}));
    EXPECT_EQ(base::hex(record.body), "01ac0202");
    EXPECT_EQ(decode_hard_state(record).value(), (HardState{4, 300, 2}));
    for (std::size_t size = 0; size < 4; ++size) {
        record.body.resize(3 - size);
        EXPECT_FALSE(decode_hard_state(record).has_value());
    }
}

TEST(Scan, AWholeLogReadsBack) {
    const Read found = read(three_blocks().segments);
    ASSERT_EQ(found.records.size(), 4U);
    EXPECT_EQ(found.records[2], make(RecordKind::kEntry, 9, 5, 2, "five"));
    EXPECT_TRUE(found.damage.empty());
}

TEST(Scan, EveryShorterLogIsAPrefixWithoutDamage) {
    const Written log = three_blocks();
    const Bytes& whole = log.segments[0];
    for (std::size_t size = kFirstBlockAt; size < whole.size(); ++size) {
        const Read found = read({whole.substr(0, size)});
        EXPECT_TRUE(found.damage.empty()) << size;
        const std::size_t expected = size < log.blocks[0][1].offset   ? 0
                                     : size < log.blocks[0][2].offset ? 3
                                                                      : 4;
        EXPECT_EQ(found.records.size(), expected) << size;
        EXPECT_LE(found.valid, size);
    }
}

// The empty block at the end vouches for the last block with records.
TEST(Scan, EveryFlippedBitBelowTheLastBlockIsReportedWithWhatItDestroyed) {
    const Written log = three_blocks();
    const std::size_t covered = log.blocks[0][2].offset;
    for (std::size_t bit = kFirstBlockAt * 8; bit < covered * 8; ++bit) {
        Bytes bytes = log.segments[0];
        bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << (bit % 8)));
        const Read found = read({bytes});
        std::size_t lost = 0;
        for (const Damage& damage : found.damage) {
            EXPECT_TRUE(damage.all_named) << "bit " << bit << ": " << to_string(damage);
            for (const SummaryLine& line : damage.lost) {
                lost += static_cast<std::size_t>(line.last - line.first + 1);
            }
        }
        EXPECT_EQ(found.records.size() + lost, 4U) << "bit " << bit;
        EXPECT_EQ(found.valid, bytes.size()) << "nothing is cut";
        EXPECT_TRUE(lost > 0 || found.damage.empty() || found.records.size() == 4U);
    }
}

TEST(Scan, AFlippedBitInTheLastBlockCutsItAndNothingElse) {
    Written log = three_blocks();
    log.segments[0].resize(log.blocks[0][2].offset);
    const std::size_t begin = log.blocks[0][1].offset;
    for (std::size_t bit = begin * 8; bit < (begin + kBlockHeaderBytes) * 8; ++bit) {
        Bytes bytes = log.segments[0];
        bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << (bit % 8)));
        const Read found = read({bytes});
        EXPECT_TRUE(found.damage.empty()) << bit;
        EXPECT_EQ(found.records.size(), 3U);
        EXPECT_EQ(found.valid, begin);
    }
}

TEST(Scan, ALaterSegmentProvesTheWholeOfTheOneBefore) {
    Written log;
    log.block({make(RecordKind::kEntry, 7, 1, 1, "one")});
    log.segment();
    Bytes damaged = log.segments[0];
    damaged[damaged.find("one")] ^= 1;
    const Read found = read({damaged, log.segments[1]});
    ASSERT_EQ(found.damage.size(), 1U);
    EXPECT_EQ(found.damage[0].lost, (std::vector<SummaryLine>{{RecordKind::kEntry, {7}, 1, 1}}));
}

TEST(Segments, WhatStoodReadyForMoreIsNoDamageWhenTheNextHeaderIsLost) {
    Written log;
    log.block({make(RecordKind::kEntry, 7, 1, 1, "one")});
    log.segment();
    log.block({make(RecordKind::kEntry, 7, 2, 1, "two")});
    for (std::size_t i = 0; i < kFirstBlockAt; ++i) {
        log.segments[1][i] = 'x';
    }
    log.segments[0].resize(log.segments[0].size() + 5000);
    const auto found =
        inspect({{1, log.segments[0]}, {2, log.segments[1]}}, [](const Scanner::Found&) {}).value();
    EXPECT_TRUE(found.damage.empty());
    EXPECT_EQ(found.groups.at({7}).last(), 2U);
    EXPECT_TRUE(found.groups.at({7}).is_whole());
}

// The simulator found both cases. Even within a block, a later record overrides a lost one, and a
// lost record overrides an earlier one.
TEST(Segments, ALostEntryHidesTheOneBeforeItInItsBlock) {
    Written log;
    log.block({make(RecordKind::kEntry, 4, 1, 1, "old"), make(RecordKind::kEntry, 4, 1, 2, "new")});
    log.block({});
    log.segments[0][log.segments[0].find("new")] ^= 1;
    const auto found = inspect({{1, log.segments[0]}}, [](const Scanner::Found&) {}).value();
    ASSERT_EQ(found.damage.size(), 1U);
    EXPECT_EQ(found.groups.at({4}).holes().size(), 1U) << "the old one is no substitute";
}

TEST(Segments, ALostRecordTakesNothingFromThoseBehindItInItsBlock) {
    Written log;
    log.block({make(RecordKind::kHardState, 4, 0, 1, "lost"),
               make(RecordKind::kEntry, 4, 1, 1, "a"), make(RecordKind::kEntry, 4, 1, 2, "lost"),
               make(RecordKind::kEntry, 4, 1, 3, "b"), make(RecordKind::kEntry, 4, 2, 3, "c")});
    log.block({});
    log.segments[0][log.segments[0].rfind("lost")] ^= 1;
    const auto found = inspect({{1, log.segments[0]}}, [](const Scanner::Found&) {}).value();
    ASSERT_EQ(found.damage.size(), 1U);
    EXPECT_TRUE(found.groups.at({4}).holes().empty());
    EXPECT_EQ(found.groups.at({4}).last(), 2U);
    EXPECT_EQ(found.groups.at({4}).entry(1)->term, 3U);
}

// Otherwise collection would copy the old promise after the lost one, and the next start would take
// it for the newest.
TEST(Segments, APromiseBeforeALostOneIsNotKeptAlive) {
    Written log;
    log.block({make(RecordKind::kNote, 4, 1, 0, "old"), make(RecordKind::kNote, 4, 1, 0, "new")});
    log.block({});
    log.segments[0][log.segments[0].find("new")] ^= 1;
    const auto found = inspect({{1, log.segments[0]}}, [](const Scanner::Found&) {}).value();
    EXPECT_TRUE(found.groups.at({4}).promises_lost());
    EXPECT_TRUE(found.groups.at({4}).live_in(1).empty());
}

TEST(Segments, NamesAndNumbers) {
    EXPECT_EQ(segment_name(0x1f), "000000000000001f.log");
    EXPECT_EQ(segment_number("000000000000001f.log"), 0x1fU);
    for (const char* name : {"1f.log", "000000000000001F.log", "000000000000001f.tmp", ""}) {
        EXPECT_EQ(segment_number(name), std::nullopt) << name;
    }
}

TEST(Scan, ADamagedRecordHeaderIsNamedByTheNextBlock) {
    const Written log = three_blocks();
    Bytes bytes = log.segments[0];
    const BlockHeader header =
        parse_block(ByteView(bytes).substr(kFirstBlockAt), {1, kFirstBlockAt}).value();
    bytes[kFirstBlockAt + header.records_at + kRecordHeaderBytes + 3 + 20] ^= 1;
    const Read found = read({bytes});
    ASSERT_EQ(found.damage.size(), 1U);
    EXPECT_TRUE(found.damage[0].all_named);
    EXPECT_EQ(found.damage[0].lost, (std::vector<SummaryLine>{{RecordKind::kEntry, {7}, 2, 2},
                                                              {RecordKind::kEntry, {9}, 5, 5}}));
    EXPECT_EQ(to_string(found.damage[0]),
              "segment 1 at 128, 184 bytes; group 7: entry 2; group 9: entry 5");
}

// Found by the simulator: the first of two entries of one index hid the loss of the second.
TEST(Scan, AnIndexThatStandsTwiceInABlockIsLostOnce) {
    Written log;
    log.block({make(RecordKind::kEntry, 4, 7, 1, "old"), make(RecordKind::kEntry, 1, 1, 1, "x"),
               make(RecordKind::kEntry, 4, 7, 2, "new")});
    log.block({});
    Bytes bytes = log.segments[0];
    const std::size_t second = bytes.find("old") + 3;
    bytes[second + 20] ^= 1;  // In the next record's header.
    const Read found = read({bytes});
    ASSERT_EQ(found.damage.size(), 1U);
    EXPECT_TRUE(found.damage[0].all_named);
    EXPECT_EQ(found.damage[0].lost, (std::vector<SummaryLine>{{RecordKind::kEntry, {1}, 1, 1},
                                                              {RecordKind::kEntry, {4}, 7, 7}}));
}

TEST(Scan, TwoDamagedBlocksInARowSayThatMoreMayBeLost) {
    Written log = three_blocks();
    Bytes bytes = log.segments[0];
    bytes[log.blocks[0][0].offset + 4] ^= 1;
    bytes[log.blocks[0][1].offset + 4] ^= 1;
    const Read found = read({bytes});
    ASSERT_EQ(found.damage.size(), 1U);
    EXPECT_FALSE(found.damage[0].all_named);
    EXPECT_EQ(found.damage[0].lost,
              (std::vector<SummaryLine>{{RecordKind::kHardState, {7}, 0, 0}}));
}

TEST(Scan, ARandomBlockNeverCrashesAndNeverInventsRecords) {
    base::Rng rng(5);
    const Written log = three_blocks();
    for (int i = 0; i < 20'000; ++i) {
        Bytes bytes = log.segments[0];
        for (std::uint64_t flips = 1 + rng.below(20); flips > 0; --flips) {
            bytes[kFirstBlockAt + rng.below(bytes.size() - kFirstBlockAt)] =
                static_cast<char>(rng.below(256));
        }
        EXPECT_LE(read({bytes}).records.size(), 4U);
    }
}

}  // namespace
}  // namespace distkv::wal
