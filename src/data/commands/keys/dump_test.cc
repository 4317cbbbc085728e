#include "commands/keys/dump.h"

#include <gtest/gtest.h>

#include "base/crc32c.h"

namespace distkv::commands {
namespace {

using crdt::Type;
using namespace std::string_literals;

Bytes with_checksum(const Bytes& summed) {
    base::Encoder out;
    out.raw(summed);
    out.fixed(base::crc32c(summed));
    return std::move(out).take();
}

std::string refusal_of(const Bytes& payload) {
    const auto value = decode_dump(payload);
    return value ? "none" : value.error().detail;
}

TEST(Dump, GoldenBytes) {
    const std::pair<WholeValue, Bytes> kTable[] = {
        {{.type = Type::kString, .bytes = "text"}, "\1text"},
        {{.type = Type::kHyperLogLog, .bytes = "\1\0\1\3"s}, "\4\1\0\1\3"s},
        {{.type = Type::kAddWinsSet, .items = {{"a", ""}, {"", ""}}}, "\7\1a\0"s},
        {{.type = Type::kSortedSet, .items = {{"a", "", 2}}}, "\10\1a\0\0\0\0\0\0\0\x40"s},
        {{.type = Type::kList, .items = {{"here", "v"}, {"there", "v"}}}, "\11\1v\1v"},
        {{.type = Type::kMap, .items = {{"f", "v"}}}, "\12\1f\1v"},
        {{.type = Type::kStream, .items = {{"m", "v"}}}, "\13\1m\1v"},
    };
    for (const auto& [value, content] : kTable) {
        const Bytes payload = with_checksum("DKV\1" + content);
        EXPECT_EQ(encode_dump(value), payload);
        EXPECT_EQ(encode_dump(decode_dump(payload).value()), payload);
    }
}

TEST(Dump, DamageAndOtherVersionsAreRefused) {
    const std::string wrong = "ERR DUMP payload version or checksum are wrong";
    const Bytes payload = with_checksum("DKV\1\12\1f\1v");
    for (std::size_t at = 0; at < payload.size(); ++at) {
        Bytes damaged = payload;
        damaged[at] ^= 0x40;
        EXPECT_EQ(refusal_of(damaged), wrong);
        EXPECT_EQ(refusal_of(payload.substr(0, at)), wrong);
    }
    EXPECT_EQ(refusal_of(with_checksum("DKV\2\1text")), wrong);
}

TEST(Dump, ARightChecksumDoesNotExcuseWrongContent) {
    using namespace base::limits;
    const Bytes kTable[] = {
        "",                                               // No type.
        "\0"s,                                            // No key.
        "\3\1a",                                          // A type that no command makes.
        "\xff\1a",                                        // An unknown type.
        "\7",                                             // No members.
        "\7\1a\1a",                                       // A member twice.
        "\7\2a",                                          // Too short.
        "\7\x81\x80\4" + Bytes(kElementBytesMax + 1, 0),  // Too long.
        "\10\1a\0\0\0\0\0\0\xf8\x7f"s,                    // NaN.
        "\12\1f",                                         // No value.
        "\4\1\0\1\x3f"s,                                  // An impossible register.
        "\11" + Bytes(kElementsWalkedMax + 1, 0),
        "\1" + Bytes(kValueBytesMax + 1, 0),
    };
    for (const Bytes& content : kTable) {
        EXPECT_EQ(refusal_of(with_checksum("DKV\1" + content)), "ERR Bad data format")
            << testing::PrintToString(content.substr(0, 12));
    }
}

// The payload is Redis 7.0's dump of the string "10".
TEST(Dump, APayloadOfRedisIsNamed) {
    EXPECT_EQ(refusal_of("\0\xc0\n\n\0n\x9fWE\x0e\xae\x63\xbb"s),
              "ERR this payload is from Redis; RESTORE accepts only DistKV dumps");
}

}  // namespace
}  // namespace distkv::commands
