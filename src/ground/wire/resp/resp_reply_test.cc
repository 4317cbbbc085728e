#include "wire/resp/resp_reply.h"

#include <limits>

#include <gtest/gtest.h>

#include "base/bytes_test.h"
#include "base/rng.h"
#include "wire/resp/resp_writer.h"

namespace distkv::wire {
namespace {

using Kind = RespValue::Kind;

constexpr double kInfinity = std::numeric_limits<double>::infinity();

// Decodes the stream and returns a line for each reply. An error is the last line.
std::vector<std::string> told(ByteView stream, std::size_t piece,
                              RespReplyDecoder::Limits limits = {}) {
    RespReplyDecoder decoder(limits);
    std::vector<std::string> lines;
    for (std::size_t at = 0; at < stream.size(); at += piece) {
        decoder.feed(stream.substr(at, piece));
        for (;;) {
            const auto value = decoder.next();
            if (!value) {
                EXPECT_EQ(value.error().code, Errc::kCorrupt);
                EXPECT_FALSE(decoder.next()) << "an error is for ever";
                lines.push_back(value.error().detail);
                return lines;
            }
            if (!*value) {
                break;
            }
            lines.push_back(to_string(**value));
        }
    }
    if (!decoder.idle()) {
        lines.emplace_back("...");
    }
    return lines;
}

std::vector<std::string> told(ByteView stream, RespReplyDecoder::Limits limits = {}) {
    std::vector<std::string> whole = told(stream, stream.size() + 1, limits);
    EXPECT_EQ(whole, told(stream, 1, limits)) << stream;
    return whole;
}

TEST(RespReply, WhatIsAnswered) {
    struct Row {
        ByteView stream;
        std::vector<std::string> lines;
    };
    const Row rows[] = {
        {"", {}},
        {"+OK\r\n+\r\n", {"OK", ""}},
        {"-ERR no\r\n", {"(error) ERR no"}},
        {"!6\r\nERR no\r\n", {"(error) ERR no"}},
        {":7\r\n:-9223372036854775808\r\n", {"7", "-9223372036854775808"}},
        {"$3\r\na\r\n\r\n$0\r\n\r\n", {"\"a\r\n\"", "\"\""}},
        {"$-1\r\n*-1\r\n_\r\n", {"(nil)", "(nil)", "(nil)"}},
        {"*0\r\n%0\r\n~0\r\n>0\r\n", {"[]", "{}", "[]", "[]"}},
        {"*3\r\n$1\r\na\r\n:1\r\n*2\r\n$-1\r\n+b\r\n", {"[\"a\", 1, [(nil), b]]"}},
        {"%2\r\n+a\r\n:1\r\n+b\r\n*1\r\n:2\r\n", {"{a: 1, b: [2]}"}},
        {"#t\r\n#f\r\n", {"true", "false"}},
        {",1.5\r\n,-inf\r\n,inf\r\n,10\r\n", {"1.5", "-inf", "inf", "10"}},
        {"(123456789012345678901234567890\r\n(-1\r\n", {"123456789012345678901234567890", "-1"}},
        {"=8\r\ntxt:text\r\n", {"\"txt:text\""}},
        {"*2\r\n:1\r\n", {"..."}},
        {"$5\r\nab", {"..."}},
    };
    for (const Row& row : rows) {
        EXPECT_EQ(told(row.stream), row.lines) << row.stream;
    }
}

TEST(RespReply, WhatIsNoReply) {
    struct Row {
        ByteView stream;
        ByteView error;
    };
    const Row rows[] = {
        {"x", "the unknown type 120"},
        {"\r\n", "the unknown type 13"},
        {":1\rx", "a CR without an LF"},
        {":x\r\n", "a value that ':' does not announce"},
        {":\r\n", "a value that ':' does not announce"},
        {"+a\nb\r\n", "a value that '+' does not announce"},
        {"#x\r\n", "a value that '#' does not announce"},
        {"_x\r\n", "a value that '_' does not announce"},
        {",x\r\n", "a value that ',' does not announce"},
        {"(1x\r\n", "a value that '(' does not announce"},
        {"(-\r\n", "a value that '(' does not announce"},
        {"$-2\r\n", "an invalid length"},
        {"$?\r\n", "an invalid length"},
        {"!-1\r\n", "an invalid length"},
        {"$200000000\r\n", "an invalid length"},
        {"$1\r\nabc", "no CRLF after a bulk of 1 bytes"},
        {"*-2\r\n", "an invalid count"},
        {"%-1\r\n", "an invalid count"},
        {"*2000000\r\n", "an invalid count"},
        {"=3\r\ntxt\r\n", "a verbatim string without a format"},
        {"=4\r\ntxt.\r\n", "a verbatim string without a format"},
        {"$00000000000000000000000000000000", "a line of more than 32 bytes"},
    };
    for (const Row& row : rows) {
        EXPECT_EQ(told(row.stream), (std::vector{"a reply with " + std::string(row.error)}))
            << row.stream;
    }
}

TEST(RespReply, LimitsHold) {
    const std::string levels = "*1\r\n*1\r\n*1\r\n";
    EXPECT_EQ(told(levels + ":1\r\n", {.depth_max = 3}), (std::vector<std::string>{"[[[1]]]"}));
    EXPECT_EQ(told(levels + "*1\r\n", {.depth_max = 3}),
              (std::vector<std::string>{"a reply with more than 3 levels"}));
    EXPECT_EQ(told("*3\r\n*1\r\n:1\r\n:2\r\n:3\r\n", {.items_max = 4}),
              (std::vector<std::string>{"a reply with more than 4 values"}));
    EXPECT_EQ(told("*2\r\n$1\r\na\r\n$5\r\nabcde\r\n", {.reply_bytes_max = 20}),
              (std::vector<std::string>{"a reply with more than 20 bytes"}));
    EXPECT_EQ(told("$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n", {.reply_bytes_max = 7}).size(), 3U)
        << "limits are for each reply";
    std::string endless;
    for (int i = 0; i < 20; ++i) {
        endless += "|0\r\n";
    }
    EXPECT_EQ(told(endless, {.items_max = 10}),
              (std::vector<std::string>{"a reply with more than 10 values"}));
}

TEST(RespReply, AnAttributeBelongsToTheValueBehindIt) {
    RespReplyDecoder decoder;
    decoder.feed("|1\r\n+a\r\n:1\r\n|1\r\n+b\r\n:2\r\n*2\r\n|1\r\n+c\r\n:3\r\n:4\r\n:5\r\n:6\r\n");
    const RespValue reply = decoder.next().value().value();
    EXPECT_EQ(to_string(reply), "[4, 5]");
    ASSERT_EQ(reply.attributes.size(), 4U);
    EXPECT_EQ(reply.attributes[0].text, "a");
    EXPECT_EQ(reply.attributes[3].integer, 2);
    ASSERT_EQ(reply.items[0].attributes.size(), 2U);
    EXPECT_TRUE(reply.items[1].attributes.empty());
    EXPECT_TRUE(decoder.next().value().value().attributes.empty());
}

struct Written {
    Bytes two;
    Bytes three;
};

template <class Write>
Written written(Write write) {
    Written out;
    RespWriter two(out.two);
    RespWriter three(out.three, RespVersion::k3);
    write(two);
    write(three);
    return out;
}

TEST(RespWriter, GoldenBytes) {
    struct Row {
        Written bytes;
        ByteView two;
        ByteView three;
    };
    const Row rows[] = {
        {written([](auto& to) { to.simple("OK"); }), "+OK\r\n", "+OK\r\n"},
        {written([](auto& to) { to.error("ERR a\r\n+OK\nb"); }), "-ERR a  +OK b\r\n",
         "-ERR a  +OK b\r\n"},
        {written([](auto& to) { to.integer(-12); }), ":-12\r\n", ":-12\r\n"},
        {written([](auto& to) { to.bulk("a\r\nb"); }), "$4\r\na\r\nb\r\n", "$4\r\na\r\nb\r\n"},
        {written([](auto& to) { to.bulk(""); }), "$0\r\n\r\n", "$0\r\n\r\n"},
        {written([](auto& to) { to.null(); }), "$-1\r\n", "_\r\n"},
        {written([](auto& to) { to.null_array(); }), "*-1\r\n", "_\r\n"},
        {written([](auto& to) { to.boolean(true); }), ":1\r\n", "#t\r\n"},
        {written([](auto& to) { to.boolean(false); }), ":0\r\n", "#f\r\n"},
        {written([](auto& to) { to.real(1.5); }), "$3\r\n1.5\r\n", ",1.5\r\n"},
        {written([](auto& to) { to.real(1.7e15); }), "$16\r\n1700000000000000\r\n",
         ",1700000000000000\r\n"},
        {written([](auto& to) { to.real(-kInfinity); }), "$4\r\n-inf\r\n", ",-inf\r\n"},
        {written([](auto& to) { to.real(-std::numeric_limits<double>::quiet_NaN()); }),
         "$3\r\nnan\r\n", ",nan\r\n"},
        {written([](auto& to) { to.big_number("123"); }), "$3\r\n123\r\n", "(123\r\n"},
        {written([](auto& to) { to.verbatim("txt", "text"); }), "$4\r\ntext\r\n",
         "=8\r\ntxt:text\r\n"},
        {written([](auto& to) { to.array(12); }), "*12\r\n", "*12\r\n"},
        {written([](auto& to) { to.map(3); }), "*6\r\n", "%3\r\n"},
        {written([](auto& to) { to.set(3); }), "*3\r\n", "~3\r\n"},
        {written([](auto& to) { to.push(3); }), "*3\r\n", ">3\r\n"},
        {written([](auto& to) { static_cast<void>(to.attribute(1)); }), "", "|1\r\n"},
    };
    for (const Row& row : rows) {
        EXPECT_EQ(row.bytes.two, row.two);
        EXPECT_EQ(row.bytes.three, row.three);
    }
}

Bytes random_bytes(base::Rng& rng) {
    return base::random_bytes(rng, rng.below(rng.chance(50'000) ? 5000 : 20));
}

// Returns a random value that RESP3 can carry unchanged.
RespValue random_value(base::Rng& rng, int levels) {
    RespValue value{.kind = static_cast<Kind>(rng.below(levels > 0 ? 13 : 10))};
    switch (value.kind) {
        case Kind::kNull:
            break;
        case Kind::kSimple:
        case Kind::kError:
            value.text = Bytes(rng.below(30), 'x');
            break;
        case Kind::kInteger:
            value.integer = static_cast<std::int64_t>(rng.next() >> rng.below(64));
            break;
        case Kind::kReal:
            value.real = (rng.unit() - 0.5) * static_cast<double>(rng.below(1'000'000));
            break;
        case Kind::kBoolean:
            value.integer = static_cast<std::int64_t>(rng.below(2));
            break;
        case Kind::kBigNumber:
            value.text = "-" + Bytes(1 + rng.below(50), '7');
            break;
        case Kind::kBulk:
            value.text = random_bytes(rng);
            break;
        case Kind::kVerbatim:
            value.text = "txt:" + random_bytes(rng);
            break;
        default: {
            value.kind = levels > 0 ? value.kind : Kind::kArray;
            const std::size_t each = value.kind == Kind::kMap ? 2 : 1;
            const std::size_t items = levels > 0 ? each * rng.below(4) : 0;
            for (std::size_t i = 0; i < items; ++i) {
                value.items.push_back(random_value(rng, levels - 1));
            }
        }
    }
    while (rng.chance(50'000)) {
        value.attributes.push_back(random_value(rng, 0));
        value.attributes.push_back(random_value(rng, 0));
    }
    return value;
}

void write(RespWriter& to, const RespValue& value) {
    if (!value.attributes.empty() && to.attribute(value.attributes.size() / 2)) {
        for (const RespValue& item : value.attributes) {
            write(to, item);
        }
    }
    switch (value.kind) {
        case Kind::kNull:
            return to.null();
        case Kind::kSimple:
            return to.simple(value.text);
        case Kind::kError:
            return to.error(value.text);
        case Kind::kInteger:
            return to.integer(value.integer);
        case Kind::kBulk:
            return to.bulk(value.text);
        case Kind::kReal:
            return to.real(value.real);
        case Kind::kBoolean:
            return to.boolean(value.integer != 0);
        case Kind::kBigNumber:
            return to.big_number(value.text);
        case Kind::kVerbatim:
            return to.verbatim(value.text.substr(0, 3), value.text.substr(4));
        case Kind::kArray:
            to.array(value.items.size());
            break;
        case Kind::kMap:
            to.map(value.items.size() / 2);
            break;
        case Kind::kSet:
            to.set(value.items.size());
            break;
        case Kind::kPush:
            to.push(value.items.size());
            break;
    }
    for (const RespValue& item : value.items) {
        write(to, item);
    }
}

TEST(RespReply, RandomTreesInRandomPieces) {
    base::Rng rng(11);
    for (int round = 0; round < 100; ++round) {
        std::vector<RespValue> sent;
        Bytes stream;
        RespWriter writer(stream, RespVersion::k3);
        for (int i = 0; i < 50; ++i) {
            sent.push_back(random_value(rng, 4));
            write(writer, sent.back());
        }
        RespReplyDecoder decoder;
        std::vector<RespValue> got;
        for (std::size_t at = 0; at < stream.size();) {
            const std::size_t piece = 1 + rng.below(rng.chance(500'000) ? 10 : 2000);
            decoder.feed(ByteView(stream).substr(at, piece));
            at += piece;
            for (auto next = decoder.next(); next.value(); next = decoder.next()) {
                got.push_back(*std::move(*next));
            }
        }
        ASSERT_EQ(got, sent);
        ASSERT_TRUE(decoder.idle());
    }
}

}  // namespace
}  // namespace distkv::wire
