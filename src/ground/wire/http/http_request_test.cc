#include <gtest/gtest.h>

#include "base/bytes_test.h"
#include "base/rng.h"
#include "wire/http/http_message.h"
#include "wire/http/http_writer.h"

namespace distkv::wire {
namespace {

using Found = HttpRequestDecoder::Found;

std::string described(const HttpRequest& request) {
    std::string out(request.method);
    out += ' ';
    out += request.target;
    for (const HttpField& field : request.fields) {
        out += '|';
        out += field.name;
        out += '=';
        out += field.value;
    }
    out += '|';
    out += request.manner.keep_alive ? "stays" : "ends";
    out += request.manner.is_1_0 ? " 1.0" : "";
    out += request.manner.head_only ? " head" : "";
    out += '|';
    out += request.body;
    return out;
}

// Decodes the stream and returns a line for each request. An error is the last line.
std::vector<std::string> asked(ByteView stream, std::size_t piece, HttpLimits limits = {}) {
    HttpRequestDecoder decoder(limits);
    std::vector<std::string> lines;
    while (!stream.empty()) {
        decoder.feed(stream.substr(0, piece));
        stream.remove_prefix(std::min(piece, stream.size()));
        HttpRequest request;
        Found found{};
        while ((found = decoder.find(request)) != Found::kNothingYet) {
            if (found == Found::kError) {
                EXPECT_EQ(decoder.find(request), Found::kError) << "an error is for ever";
                lines.push_back(std::to_string(decoder.error().status) + " " +
                                decoder.error().what);
                return lines;
            }
            if (found == Found::kRequest) {
                lines.push_back(described(request));
            }
        }
    }
    return lines;
}

// Decodes the stream whole and byte by byte, and expects the same result.
std::vector<std::string> asked(ByteView stream, HttpLimits limits = {}) {
    std::vector<std::string> whole = asked(stream, stream.size() + 1, limits);
    EXPECT_EQ(whole, asked(stream, 1, limits)) << stream;
    return whole;
}

TEST(HttpRequest, WhatIsAsked) {
    struct Row {
        ByteView stream;
        std::vector<std::string> lines;
    };
    const Row rows[] = {
        {"", {}},
        {"GET /a HTTP/1.1\r\nHost: h\r\n\r\n", {"GET /a|Host=h|stays|"}},
        {"\r\n\r\nGET / HTTP/1.1\r\nHost:\r\n\r\n", {"GET /|Host=|stays|"}},
        {"GET /a HTTP/1.1\r\nhOST:h:80 \t\r\nX:\t a b \r\n\r\n", {"GET /a|hOST=h:80|X=a b|stays|"}},
        {"HEAD /a HTTP/1.1\r\nHost: h\r\nConnection: x, Close\r\n\r\n",
         {"HEAD /a|Host=h|Connection=x, Close|ends head|"}},
        {"GET /a HTTP/1.0\r\n\r\n", {"GET /a|ends 1.0|"}},
        {"GET /a HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
         {"GET /a|Connection=keep-alive|stays 1.0|"}},
        {"GET /a HTTP/1.9\r\nHost: h\r\n\r\n", {"GET /a|Host=h|stays|"}},
        {"PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\na\r\nGET /b HTTP/1.1\r\nHost: h"
         "\r\n\r\n",
         {"PUT /a|Host=h|Content-Length=3|stays|a\r\n", "GET /b|Host=h|stays|"}},
        {"PUT /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: Chunked\r\n\r\n3\r\nabc\r\n"
         "0A;x=\"y\"\r\n0123456789\r\n0\r\nTrailer: dropped\r\n\r\nGET /b HTTP/1.1\r\nHost: h"
         "\r\n\r\n",
         {"PUT /a|Host=h|Transfer-Encoding=Chunked|stays|abc0123456789", "GET /b|Host=h|stays|"}},
        {"PUT /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
         {"PUT /a|Host=h|Transfer-Encoding=chunked|stays|"}},
        {"GET /\xd0\xb0 HTTP/1.1\r\nHost: h\r\nX: \xff\r\n\r\n",
         {"GET /\xd0\xb0|Host=h|X=\xff|stays|"}},
        {"GET /a HTTP/1.1\r\nHost: h\r\n", {}},
        {"PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\nab", {}},
    };
    for (const Row& row : rows) {
        EXPECT_EQ(asked(row.stream), row.lines) << row.stream;
    }
}

constexpr ByteView kNoLine = "400 The request line must be a method, a target and a version.";
constexpr ByteView kNoField = "400 A header field does not begin with a name and a colon.";
constexpr ByteView kNoChunk = "400 A chunk does not begin with its size in hexadecimal digits.";
constexpr ByteView kNoChunkEnd = "400 A chunk does not end with CR LF where its size says.";
constexpr ByteView kBareLf = "400 A line ends with LF alone; lines end with CR LF.";
constexpr ByteView kTwice = "400 Content-Length or Transfer-Encoding is repeated.";
constexpr ByteView kNoNumber = "400 Content-Length is not a number.";
constexpr ByteView kHosts = "400 The request must have exactly one Host header.";

TEST(HttpRequest, WhatIsNoRequest) {
    struct Row {
        ByteView stream;
        ByteView error;
    };
    const Row rows[] = {
        {"GET\r\n", kNoLine},
        {"GET /a\r\n", kNoLine},
        {"\x16\x03\x01\r\n", kNoLine},
        {"GET  /a HTTP/1.1\r\nHost: h\r\n\r\n", kNoLine},
        {"GET /a b HTTP/1.1\r\nHost: h\r\n\r\n", kNoLine},
        {" GET /a HTTP/1.1\r\nHost: h\r\n\r\n", kNoLine},
        {"G(T /a HTTP/1.1\r\nHost: h\r\n\r\n", kNoLine},
        {"GET /a\t HTTP/1.1\r\nHost: h\r\n\r\n", kNoLine},
        {"GET /a HTTP/1.1 \r\nHost: h\r\n\r\n", kNoLine},
        {"GET /a http/1.1\r\nHost: h\r\n\r\n", kNoLine},
        {"GET /a HTTP/1.10\r\nHost: h\r\n\r\n", kNoLine},
        {"GET /a HTTP/2.0\r\nHost: h\r\n\r\n", "505 This server speaks HTTP/1.1."},
        {"PRI * HTTP/2.0\r\n", "505 This server speaks HTTP/1.1."},
        {"GET /a HTTP/1.1\nHost: h\n\n", kBareLf},
        {"GET /a HTTP/1.1\r\nHost: h\n\r\n", kBareLf},
        {"GET /a HTTP/1.1\r\nHost: h\r\n\n", kBareLf},
        {"GET /a HTTP/1.1\rHost: h\r\n\r\n", "400 A line contains a bare CR."},
        {"GET /a HTTP/1.1\r\nHost: h\rX: y\r\n\r\n", "400 A line contains a bare CR."},
        {"GET /a HTTP/1.1\r\n\r\n", kHosts},
        {"GET /a HTTP/1.1\r\nHost: h\r\nhost: h\r\n\r\n", kHosts},
        {"GET /a HTTP/1.1\r\nHost : h\r\n\r\n", kNoField},
        {"GET /a HTTP/1.1\r\nHost\r\n\r\n", kNoField},
        {"GET /a HTTP/1.1\r\n: h\r\n\r\n", kNoField},
        {"GET /a HTTP/1.1\r\nX Y: h\r\n\r\n", kNoField},
        {"GET /a HTTP/1.1\r\nHost: h\r\n folded\r\n\r\n",
         "400 A header field is folded over two lines."},
        {"GET /a HTTP/1.1\r\n\tHost: h\r\n\r\n", "400 A header field is folded over two lines."},
        {"GET /a HTTP/1.1\r\nHost: a\x01\r\n\r\n", "400 A header field holds a control character."},
        {"GET /a HTTP/1.1\r\nHost: h\r\nContent-Length: x\r\n\r\n", kNoNumber},
        {"GET /a HTTP/1.1\r\nHost: h\r\nContent-Length: -1\r\n\r\n", kNoNumber},
        {"GET /a HTTP/1.1\r\nHost: h\r\nContent-Length: +1\r\n\r\n", kNoNumber},
        {"GET /a HTTP/1.1\r\nHost: h\r\nContent-Length: 0x1\r\n\r\n", kNoNumber},
        {"GET /a HTTP/1.1\r\nHost: h\r\nContent-Length: 1, 1\r\n\r\n", kNoNumber},
        {"GET /a HTTP/1.1\r\nHost: h\r\nContent-Length:\r\n\r\n", kNoNumber},
        {"GET /a HTTP/1.1\r\nHost: h\r\nContent-Length: 99999999999999999999\r\n\r\n", kNoNumber},
        {"GET /a HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n", kTwice},
        {"GET /a HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\ncontent-length: 1\r\n\r\n", kTwice},
        {"GET /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\nTransfer-Encoding: chunked"
         "\r\n\r\n",
         kTwice},
        {"GET /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: gzip, chunked\r\n\r\n",
         "501 The only supported Transfer-Encoding is chunked."},
        {"GET /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: xchunked\r\n\r\n",
         "501 The only supported Transfer-Encoding is chunked."},
        {"GET /a HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n",
         "400 Content-Length and Transfer-Encoding must not both be present."},
        {"GET /a HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n",
         "400 HTTP/1.0 does not support Transfer-Encoding."},
        {"GET /a HTTP/1.1\r\nHost: h\r\nContent-Length: 16777217\r\n\r\n",
         "413 The body is longer than 16777216 bytes."},
        {"GET /a HTTP/1.1\r\nHost: h\r\nExpect: more\r\n\r\n",
         "417 The only supported expectation is 100-continue."},
    };
    for (const Row& row : rows) {
        EXPECT_EQ(asked(row.stream), (std::vector{std::string(row.error)})) << row.stream;
    }
}

TEST(HttpRequest, WhatIsNoChunk) {
    struct Row {
        ByteView body;
        ByteView error;
    };
    const Row rows[] = {
        {"x\r\n", kNoChunk},
        {"\r\n", kNoChunk},
        {"0x3\r\nabc\r\n", kNoChunk},
        {"-3\r\n", kNoChunk},
        {" 3\r\n", kNoChunk},
        {"3 \r\n", kNoChunk},
        {";x\r\n", kNoChunk},
        {"3;\x01\r\n", kNoChunk},
        {"10000000000000000\r\n", kNoChunk},
        {"3\nabc", kBareLf},
        {"3;x\nabc", kBareLf},
        {"3\r\nabcd\r\n", kNoChunkEnd},
        {"3\r\nabc\n0", kNoChunkEnd},
        {"3\r\nab\r\n0\r\n\r\n", kNoChunkEnd},
        {"1000001\r\n", "413 The body is longer than 16777216 bytes."},
        {"3\r\nabc\r\nffffff\r\n", "413 The body is longer than 16777216 bytes."},
        {"ffffffffffffffff\r\n", "413 The body is longer than 16777216 bytes."},
        {"0\r\nno field\r\n\r\n", kNoField},
    };
    for (const Row& row : rows) {
        const std::string stream =
            "PUT /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n" +
            std::string(row.body);
        EXPECT_EQ(asked(stream), (std::vector{std::string(row.error)})) << row.body;
    }
    EXPECT_EQ(asked("PUT /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n3;" +
                    std::string(300, 'x')),
              (std::vector<std::string>{"400 The line before a chunk is longer than 256 bytes."}));
}

TEST(HttpRequest, LimitsHold) {
    const HttpLimits limits{
        .start_line_bytes_max = 20, .field_bytes_max = 30, .fields_max = 3, .body_bytes_max = 5};
    const std::string line = "GET /234 HTTP/1.1\r\n";
    EXPECT_EQ(asked(line + "Host:1\r\n\r\n", limits).at(0), "GET /234|Host=1|stays|");
    EXPECT_EQ(asked("GET /23456 HTTP/1.1\r\n", limits).at(0),
              "414 The first line is longer than 20 bytes.");
    EXPECT_EQ(asked(std::string(20, 'x'), limits).at(0),
              "414 The first line is longer than 20 bytes.");
    EXPECT_EQ(asked(line + "Host:1\r\nX:3456789012345678\r\n\r\n", limits).at(0),
              "GET /234|Host=1|X=3456789012345678|stays|");
    EXPECT_EQ(asked(line + "Host:1\r\nX:34567890123456789\r\n\r\n", limits).at(0),
              "431 The header fields are longer than 30 bytes.");
    EXPECT_EQ(asked(line + "Host:1\r\nX:1\r\nY:1\r\nZ:1\r\n\r\n", limits).at(0),
              "431 There are more than 3 header fields.");
    EXPECT_EQ(asked(line + "Host:1\r\nContent-Length:5\r\n\r\n12345", {.body_bytes_max = 5}).at(0),
              "GET /234|Host=1|Content-Length=5|stays|12345");
    EXPECT_EQ(asked(line + "Host:1\r\nContent-Length:6\r\n\r\n", {.body_bytes_max = 5}).at(0),
              "413 The body is longer than 5 bytes.");
}

TEST(HttpRequest, AHeadIsToldOnceBeforeItsBody) {
    HttpRequestDecoder decoder;
    HttpRequest request;
    const std::string head =
        "PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\nExpect: 100-Continue\r\n\r\n";
    decoder.feed(head);
    ASSERT_EQ(decoder.find(request), Found::kHead);
    EXPECT_EQ(request.target, "/a");
    EXPECT_EQ(request.body, "");
    EXPECT_TRUE(request.waits);
    ASSERT_EQ(decoder.find(request), Found::kNothingYet);
    decoder.feed("a");
    ASSERT_EQ(decoder.find(request), Found::kNothingYet);
    decoder.feed("bc");
    ASSERT_EQ(decoder.find(request), Found::kRequest);
    EXPECT_EQ(request.body, "abc");
    decoder.feed(head + "abc");
    EXPECT_EQ(decoder.find(request), Found::kHead) << "also when the body is there";
    EXPECT_EQ(decoder.find(request), Found::kRequest);
    EXPECT_FALSE(request.waits);
    decoder.feed("PUT /a HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\n\r\n");
    EXPECT_EQ(decoder.find(request), Found::kRequest) << "but not of a request without one";
    decoder.feed("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\na");
    ASSERT_EQ(decoder.find(request), Found::kHead);
    EXPECT_FALSE(request.waits);
    ASSERT_EQ(decoder.find(request), Found::kNothingYet);
}

TEST(HttpRequest, TinyChunksTakeNoMoreMemoryThanTheirBody) {
    HttpRequestDecoder decoder;
    HttpRequest request;
    decoder.feed("PUT /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n");
    ASSERT_EQ(decoder.find(request), Found::kHead);
    const std::string chunk = "1;" + std::string(200, 'x') + "\r\ny\r\n";
    constexpr std::size_t kChunks = 5000;
    for (std::size_t i = 0; i < kChunks; ++i) {
        decoder.feed(chunk);
        ASSERT_EQ(decoder.find(request), Found::kNothingYet);
        ASSERT_LT(decoder.capacity(), 3 * kChunks);
    }
    decoder.feed("0\r\n\r\n");
    ASSERT_EQ(decoder.find(request), Found::kRequest);
    EXPECT_EQ(request.body, Bytes(kChunks, 'y'));
}

Bytes random_http_request(base::Rng& rng, std::string& expected) {
    const Bytes body = base::random_bytes(rng, rng.below(rng.chance(100'000) ? 20'000 : 50));
    const std::string target = "/" + std::string(rng.below(50), 'a');
    if (rng.chance(500'000)) {
        Bytes out;
        append_http_ask(out, {.method = "PUT", .target = target, .host = "h", .body = body});
        expected = "PUT " + target + "|Host=h|Content-Length=" + std::to_string(body.size()) +
                   "|stays|" + body;
        return out;
    }
    Bytes chunks;
    HttpStreamWriter writer;
    writer.begin(chunks, {});
    chunks = "PUT " + target + " HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n";
    for (std::size_t at = 0; at < body.size();) {
        const std::size_t bytes = std::min<std::size_t>(1 + rng.below(2000), body.size() - at);
        writer.piece(chunks, ByteView(body).substr(at, bytes));
        at += bytes;
    }
    writer.end(chunks);
    expected = "PUT " + target + "|Host=h|Transfer-Encoding=chunked|stays|" + body;
    return chunks;
}

TEST(HttpRequest, RandomPipelinesInRandomPieces) {
    base::Rng rng(5);
    for (int round = 0; round < 50; ++round) {
        std::vector<std::string> expected(50);
        Bytes stream;
        for (std::string& line : expected) {
            stream += random_http_request(rng, line);
        }
        HttpRequestDecoder decoder;
        std::vector<std::string> got;
        for (std::size_t at = 0; at < stream.size();) {
            const std::size_t piece = 1 + rng.below(rng.chance(500'000) ? 10 : 3000);
            decoder.feed(ByteView(stream).substr(at, piece));
            at += piece;
            HttpRequest request;
            for (Found found{}; (found = decoder.find(request)) != Found::kNothingYet;) {
                ASSERT_NE(found, Found::kError);
                if (found == Found::kRequest) {
                    got.push_back(described(request));
                }
            }
        }
        ASSERT_EQ(got, expected);
        ASSERT_EQ(decoder.pending(), 0U);
    }
}

#if DISTKV_MUTANTS

TEST(HttpRequest, CatchesPlantedBugs) {
    {
        const base::PlantedBug bug("http_takes_both_lengths");
        EXPECT_EQ(asked("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n"
                        "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n")
                      .size(),
                  1U);
        EXPECT_TRUE(asked("PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n"
                          "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n")[0]
                        .starts_with("PUT"));
    }
    const base::PlantedBug bug("http_lets_a_line_end_early");
    EXPECT_EQ(asked("GET /a HTTP/1.1\nHost: h\n\n")[0], "GET /a|Host=h|stays|");
}

#endif

}  // namespace
}  // namespace distkv::wire
