#include <gtest/gtest.h>

#include "base/bytes_test.h"
#include "base/rng.h"
#include "wire/http/http_message.h"
#include "wire/http/http_writer.h"

namespace distkv::wire {
namespace {

// Decodes the stream and returns a line for each response. An error is the last line.
std::vector<std::string> responses_in(ByteView stream, std::size_t piece, bool closes,
                                      bool head_only) {
    HttpResponseDecoder decoder;
    if (head_only) {
        decoder.expect_head_only();
    }
    std::vector<std::string> lines;
    for (;;) {
        auto next = decoder.next();
        for (; next && *next; next = decoder.next()) {
            lines.push_back(std::to_string((*next)->status) +
                            ((*next)->keep_alive ? " " : " ends ") + std::string((*next)->body));
        }
        if (!next) {
            EXPECT_EQ(next.error().code, Errc::kCorrupt);
            lines.push_back(next.error().detail);
            return lines;
        }
        if (stream.empty() && !std::exchange(closes, false)) {
            return lines;
        }
        if (stream.empty()) {
            decoder.close();
        }
        decoder.feed(stream.substr(0, piece));
        stream.remove_prefix(std::min(piece, stream.size()));
    }
}

std::vector<std::string> responses_in(ByteView stream, bool closes = false,
                                      bool head_only = false) {
    std::vector<std::string> whole = responses_in(stream, stream.size() + 1, closes, head_only);
    EXPECT_EQ(whole, responses_in(stream, 1, closes, head_only)) << stream;
    return whole;
}

using Lines = std::vector<std::string>;

TEST(HttpResponse, WhatIsAnswered) {
    EXPECT_EQ(responses_in("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nab"), Lines{"200 ab"});
    EXPECT_EQ(responses_in("HTTP/1.1 200\r\nContent-Length: 0\r\n\r\n"), Lines{"200 "});
    EXPECT_EQ(
        responses_in("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201 \r\nContent-Length: 1\r\n\r\na"),
        Lines{"201 a"});
    EXPECT_EQ(
        responses_in("HTTP/1.1 204 No Content\r\n\r\nHTTP/1.1 304 X\r\nContent-Length: 9\r\n\r\n"),
        (Lines{"204 ", "304 "}));
    EXPECT_EQ(
        responses_in("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n"),
        Lines{"200 ab"});
    EXPECT_EQ(responses_in("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 1\r\n\r\na"),
              Lines{"200 ends a"});
    EXPECT_EQ(responses_in("HTTP/1.0 200 OK\r\nContent-Length: 1\r\n\r\na"), Lines{"200 ends a"});
    EXPECT_EQ(responses_in("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", false, true),
              Lines{"200 "});
}

TEST(HttpResponse, WithoutALengthTheEndOfTheConnectionIsTheEnd) {
    EXPECT_EQ(responses_in("HTTP/1.1 200 OK\r\n\r\nab"), Lines{});
    EXPECT_EQ(responses_in("HTTP/1.1 200 OK\r\n\r\nab", true), Lines{"200 ends ab"});
    EXPECT_EQ(responses_in("HTTP/1.1 200 OK\r\n\r\n", true), Lines{"200 ends "});
    EXPECT_EQ(responses_in("", true), Lines{});
    const Lines broken{"a response: The connection ended in the middle of a message."};
    EXPECT_EQ(responses_in("HTTP/1.1 200 OK\r\n", true), broken);
    EXPECT_EQ(responses_in("HTTP", true), broken);
    EXPECT_EQ(responses_in("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nab", true), broken);
    EXPECT_EQ(
        responses_in("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n", true),
        broken);
}

TEST(HttpResponse, WhatIsNoResponse) {
    for (const ByteView line :
         {"HTTP/2.0 200 OK", "HTTP/1.x 200 OK", "HTTP/1.1 20 OK", "HTTP/1.1 2000", "HTTP/1.1",
          "HTTP/1.1 ", "HTTP/1.1200 OK", "HTTP/1.1 099 X", "+OK", "GET / HTTP/1.1"}) {
        EXPECT_EQ(responses_in(std::string(line) + "\r\n\r\n"),
                  Lines{"a response: The status line must be an HTTP/1 version and a status."})
            << line;
    }
    EXPECT_EQ(responses_in("HTTP/1.1 101 X\r\n\r\n"),
              Lines{"a response: The server switched protocols without being asked."});
}

TEST(HttpWriter, GoldenBytes) {
    const auto answer = [](const HttpAnswer& what) {
        Bytes out;
        append_http_answer(out, what);
        return out;
    };
    const HttpField fields[] = {{"ETag", "\"v1\""}, {"X", "a\r\nEvil: b\x7f"}};
    EXPECT_EQ(answer({.status = 200, .fields = fields, .body = "abc"}),
              "HTTP/1.1 200 OK\r\nETag: \"v1\"\r\nX: a  Evil: b \r\nContent-Length: 3\r\n\r\nabc");
    EXPECT_EQ(answer({.body = "abc", .manner = {.head_only = true}}),
              "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n");
    EXPECT_EQ(answer({.status = 204}), "HTTP/1.1 204 No Content\r\n\r\n");
    EXPECT_EQ(answer({.status = 404, .manner = {.keep_alive = false}}),
              "HTTP/1.1 404 Not Found\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
    EXPECT_EQ(answer({.status = 299, .manner = {.is_1_0 = true}}),
              "HTTP/1.1 299 \r\nConnection: keep-alive\r\nContent-Length: 0\r\n\r\n");
    Bytes ask;
    append_http_ask(ask, {.method = "PUT", .target = "/a?b=c", .host = "h:1", .body = "x"});
    EXPECT_EQ(ask, "PUT /a?b=c HTTP/1.1\r\nHost: h:1\r\nContent-Length: 1\r\n\r\nx");
    ask.clear();
    append_http_ask(ask, {.host = "h"});
    EXPECT_EQ(ask, "GET / HTTP/1.1\r\nHost: h\r\n\r\n");
}

TEST(HttpWriter, Streams) {
    struct Row {
        HttpManner manner;
        ByteView bytes;
        bool keep_alive;
    };
    const Row rows[] = {
        {{},
         "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nc\r\ndata: 1234\n\n\r\n0\r\n\r\n",
         true},
        {{.head_only = true}, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", true},
        {{.is_1_0 = true}, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\ndata: 1234\n\n", false},
    };
    for (const Row& row : rows) {
        Bytes out;
        HttpStreamWriter writer;
        writer.begin(out, {.manner = row.manner});
        writer.piece(out, "");
        writer.piece(out, "data: 1234\n\n");
        writer.end(out);
        EXPECT_EQ(out, row.bytes);
        EXPECT_EQ(writer.keep_alive(), row.keep_alive);
    }
}

TEST(HttpResponse, WhatIsWrittenIsReadInRandomPieces) {
    base::Rng rng(3);
    for (int round = 0; round < 50; ++round) {
        Lines expected;
        Bytes stream;
        for (int i = 0; i < 50; ++i) {
            const Bytes body =
                base::random_bytes(rng, rng.below(rng.chance(100'000) ? 20'000 : 50));
            const bool chunked = rng.chance(500'000);
            if (chunked) {
                HttpStreamWriter writer;
                writer.begin(stream, {.status = 201});
                const std::size_t half = rng.below(body.size() + 1);
                writer.piece(stream, ByteView(body).substr(0, half));
                writer.piece(stream, ByteView(body).substr(half));
                writer.end(stream);
            } else {
                append_http_answer(stream, {.status = 200, .body = body});
            }
            expected.push_back((chunked ? "201 " : "200 ") + body);
        }
        ASSERT_EQ(responses_in(stream, 1 + rng.below(3000), false, false), expected);
    }
}

#if DISTKV_MUTANTS

TEST(HttpWriter, CatchesPlantedBugs) {
    const base::PlantedBug bug("http_writes_what_it_is_told");
    const HttpField fields[] = {{"X", "a\r\nEvil: b"}};
    Bytes out;
    append_http_answer(out, {.fields = fields});
    EXPECT_NE(out, "HTTP/1.1 200 OK\r\nX: a  Evil: b\r\nContent-Length: 0\r\n\r\n");
}

#endif

}  // namespace
}  // namespace distkv::wire
