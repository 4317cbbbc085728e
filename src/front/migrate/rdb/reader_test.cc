// The forms that today's servers write are tested against them: tests/system/moving.py.
#include "migrate/rdb/reader.h"

#include <gtest/gtest.h>

#include "commands/copies/pieces.h"
#include "commands/plan.h"

namespace distkv::migrate {
namespace {

using namespace std::string_literals;

Bytes sized(const Bytes& text) {
    return static_cast<char>(text.size()) + text;
}

Bytes rdb_of(const Bytes& records, const Bytes& header = "REDIS0014") {
    Bytes all = header + records + "\xff";
    for (std::uint64_t crc = crc64(0, all), i = 0; i < 8; ++i) {
        all += static_cast<char>(crc >> (8 * i));
    }
    return all;
}

// Feeds one byte at a time. Returns the keys as text, or the error.
std::string read_text(const Bytes& rdb) {
    RdbReader reader;
    std::string text;
    for (const char byte : rdb) {
        reader.feed({&byte, 1});
        for (auto next = reader.next(); !next || *next; next = reader.next()) {
            if (!next) {
                return next.error().detail;
            }
            const model::Change& change = **next;
            text += change.key + ":" + change.value.value_or("");
            for (const commands::ShownElement& element : commands::shown_elements(change)) {
                text += commands::type_name(change.type) == "list" ? "" : " " + element.name;
                for (const Bytes& value : element.values) {
                    text += " " + value;
                }
                text += element.expires_ms == 0 ? "" : "@" + std::to_string(element.expires_ms);
            }
            text += change.expires_ms ? " until " + std::to_string(*change.expires_ms) : "";
        }
    }
    return reader.is_done() ? text : "unfinished";
}

Bytes ziplist(char count, const Bytes& items) {
    return sized(Bytes(8, '\0') + count + '\0' + items + "\xff");
}

Bytes listpack(char count, const Bytes& items) {
    return sized(Bytes(4, '\0') + count + '\0' + items + "\xff");
}

TEST(Rdb, TheChecksumIsThatOfRedis) {
    EXPECT_EQ(crc64(crc64(0, "1234"), "56789"), 0xe9c6d914c4b8d9ca);
}

TEST(Rdb, LzfRepeatsAndStaysInBounds) {
    EXPECT_EQ(*unpack_lzf("\x01xy\x40\x01", 6), "xyxyxy");
    EXPECT_EQ(*unpack_lzf("\x00x\xe0\x02\x00"s, 12), Bytes(12, 'x'));
    EXPECT_FALSE(unpack_lzf("\x01xy\x40\x02", 6));
    EXPECT_FALSE(unpack_lzf("\x01xy\x40\x01", 5));
    EXPECT_FALSE(unpack_lzf("\x02xy", 3));
}

TEST(Rdb, OldAndRareFormsAreRead) {
    const Bytes pair = ziplist(2, "\x00\x01m\x03\xf8"s);
    const Bytes numbers =
        ziplist(5,
                "\x00\xfe\xff\x03\xc0\x00\x80\x04\xf0\x00\x00\x80"
                "\x05\xd0\x01\x00\x00\x01\x06\xe0\x00\x00\x00\x00\x01\x00\x00\x00"s);
    const Bytes node = listpack(10,
                                "\x01\x01\x00\x01\x01\x01\x81m\x02\x00\x01"
                                "\x02\x01\x01\x01\x02\x01\x81v\x02\x04\x01"s);
    const std::pair<Bytes, std::string> kCases[] = {
        {"\xfd\x02\x00\x00\x00\xf8\x05\xf9\x01\x00\x01k\xc1\xfe\xff"s, "k:-2 until 2000"},
        {"\xf4\x01\x01\x00\x01\x01k\x02\x01x\x01y"s, "k: x y"},
        {"\x03\x01k\x02\x01m\x03"
         "1.5\x01n\xff"s,
         "k: m 1.5 n -inf"},
        {"\x09\x01k" + sized("\x01\x01m\x01\x02v..\xff"), "k: m v"},
        {"\x0a\x01k" + numbers, "k: -1 -32768 -8388608 16777217 4294967296"},
        {"\x0c\x01k" + pair, "k: m 7"},
        {"\x0d\x01k" + pair, "k: m 7"},
        {"\x0e\x01k\x02" + pair + pair, "k: m 7 m 7"},
        {"\x12\x01k\x01\x01\x05plain", "k: plain"},
        {"\x0f\x01k\x01" + sized(Bytes(16, '\0')) + node + "\x01\x01\x02\x00"s, "k: 1-2 m v"},
        {"\x19\x01k" + Bytes(8, '\0') + listpack(3, "\x81m\x02\x81v\x02\x00\x01"s), "k: m v"},
        {"\x19\x01k" + Bytes(8, '\0') + listpack(3, "\x81m\x02\x81v\x02\x09\x01"), "k: m v@9"},
        {"\x18\x01k\x07" + Bytes(7, '\0') + "\x02\x03\x01m\x01v\x00\x01n\x01w"s, "k: m v@9 n w"},
        {"\x16\x01k\x02\x01m\x01v\x09" + Bytes(7, '\0') + "\x01n\x01w" + Bytes(8, '\xff'),
         "k: m v@9 n w"},
    };
    for (const auto& [records, text] : kCases) {
        EXPECT_EQ(read_text(rdb_of(records)), text);
    }
    EXPECT_EQ(read_text("REDIS0004\x00\x01k\x01v\xff"s), "k:v");
    EXPECT_EQ(read_text(rdb_of("\x00\x01k\x01v"s, "VALKEY080")), "k:v");
}

TEST(Rdb, WhatCannotBeHeldIsNamed) {
    const std::pair<Bytes, std::string> kCases[] = {
        {"\x07\x01k\x81\x45\xe2\x52\x38\xdf\x91\x2c\x03",
         "key 'k': it has data of the module 'ReJSON-RL'"},
        {"\x1c\x01k", "key 'k': it has type 28"},
        {"\xf3", "unknown kind 243"},
        {"\x00\x01k\x80\x7f\x00\x00\x00"s, "key 'k': it has a value of 2130706432 bytes"},
        {'\0' +
             sized("\xff\xff"
                   "distkv:xx") +
             "\x01v",
         "reserved"},
        {"\x10\x01k" + listpack(1, "\x81m\x02"), "lacks its value"},
        {"\x14\x01k" + listpack(2, "\x81m\x02"), "wrong count"},
        {"\x14\x01k" + listpack(1, "\x85m\x02"), "ends too early"},
    };
    for (const auto& [records, text] : kCases) {
        EXPECT_PRED_FORMAT2(testing::IsSubstring, text, read_text(rdb_of(records)));
    }
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "version 15", read_text(rdb_of("", "REDIS0015")));
}

TEST(Rdb, NoFlippedBitGoesUnnoticed) {
    const Bytes good = rdb_of("\x0d\x01k" + ziplist(2, "\x00\x01m\x03\xf8"s));
    for (std::size_t bit = 0; bit < 8 * good.size(); ++bit) {
        Bytes bad = good;
        bad[bit / 8] = static_cast<char>(bad[bit / 8] ^ (1 << (bit % 8)));
        // A version below 5 has no checksum. An import notices the bytes that are left over.
        EXPECT_TRUE(!read_text(bad).starts_with("k:") || bad.starts_with("REDIS0004")) << bit;
    }
}

}  // namespace
}  // namespace distkv::migrate
