#include "model/slot.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace distkv::model {
namespace {

// The definition, bit by bit.
std::uint16_t crc16_by_bits(ByteView bytes) {
    std::uint32_t crc = 0;
    for (const char c : bytes) {
        crc ^= static_cast<std::uint32_t>(static_cast<std::uint8_t>(c)) << 8U;
        for (int bit = 0; bit < 8; ++bit) {
            crc = (crc & 0x8000U) != 0 ? (crc << 1U) ^ 0x1021U : crc << 1U;
        }
    }
    return static_cast<std::uint16_t>(crc);
}

TEST(Slot, Crc16IsXmodem) {
    EXPECT_EQ(crc16("123456789"), 0x31c3);
    EXPECT_EQ(crc16(""), 0);
    EXPECT_EQ(crc16("A"), 0x58e5);
}

TEST(Slot, EightBytesAtATimeIsTheSameAsBitByBit) {
    base::Rng rng(1);
    for (std::size_t length = 0; length < 200; ++length) {
        std::string bytes;
        for (std::size_t i = 0; i < length; ++i) {
            bytes.push_back(static_cast<char>(rng.below(256)));
        }
        EXPECT_EQ(crc16(bytes), crc16_by_bits(bytes)) << length;
    }
}

TEST(Slot, IsThatOfRedisCluster) {
    EXPECT_EQ(slot_of("123456789"), SlotId{0x31c3});
    EXPECT_EQ(slot_of("foo"), SlotId{12182});
    EXPECT_EQ(slot_of("bar"), SlotId{5061});
    EXPECT_EQ(slot_of("hello"), SlotId{866});
    EXPECT_EQ(slot_of(""), SlotId{0});
    EXPECT_EQ(slot_of("{user1000}.following"), slot_of("{user1000}.followers"));
    EXPECT_EQ(slot_of("{user1000}.following"), slot_of("user1000"));
}

TEST(Slot, HashTags) {
    struct Case {
        ByteView key;
        ByteView part;
    };
    const Case cases[] = {
        {"foo", "foo"},
        {"{foo}", "foo"},
        {"a{foo}b", "foo"},
        {"foo{}{bar}", "foo{}{bar}"},  // Nothing in the first braces: the whole key.
        {"foo{{bar}}zap", "{bar"},     // From the first '{' to the next '}'.
        {"foo{bar}{zap}", "bar"},
        {"foo{bar", "foo{bar"},
        {"foo}bar{", "foo}bar{"},
        {"}{foo}", "foo"},
        {"{}", "{}"},
        {"{", "{"},
        {"", ""},
    };
    for (const Case& c : cases) {
        EXPECT_EQ(hashed_part(c.key), c.part) << c.key;
        EXPECT_EQ(slot_of(c.key).value, crc16_by_bits(c.part) % kSlots) << c.key;
    }
}

TEST(Slot, PartitionsAreEqualAndCoverTheRing) {
    for (std::uint64_t count = 1; count <= kSlots; count *= 2) {
        ASSERT_TRUE(can_cut_into(count));
        SlotId next{0};
        for (std::uint64_t i = 0; i < count; ++i) {
            const SlotRange range = slots_of({i}, count);
            ASSERT_EQ(range.from, next);
            ASSERT_EQ(range.until.value - range.from.value, kSlots / count);
            ASSERT_EQ(partition_of(range.from, count), PartitionId{i});
            ASSERT_EQ(partition_of({range.until.value - 1}, count), PartitionId{i});
            next = range.until;
        }
        EXPECT_EQ(next, SlotId{kSlots});
    }
}

TEST(Slot, OnlyPowersOfTwoCut) {
    for (const std::uint64_t count : {0, 3, 12, 16383, 16385, 32768}) {
        EXPECT_FALSE(can_cut_into(count)) << count;
    }
}

}  // namespace
}  // namespace distkv::model
