#include "wire/resp/resp_request.h"

#include <gtest/gtest.h>

#include "base/bytes_test.h"
#include "base/rng.h"
#include "wire/resp.h"

namespace distkv::wire {
namespace {

using Request = std::vector<Bytes>;

// The requests in a stream, and the error that ended it.
struct Asked {
    std::vector<Request> requests;
    std::string error;

    bool operator==(const Asked&) const = default;
};

void drain(RespRequestDecoder& decoder, Asked& asked) {
    RespArguments request;
    RespRequestDecoder::Found found{};
    while ((found = decoder.find(request)) == RespRequestDecoder::Found::kRequest) {
        asked.requests.emplace_back(request.begin(), request.end());
    }
    if (found == RespRequestDecoder::Found::kError) {
        asked.error = decoder.error().detail;
    }
}

Asked ask(ByteView stream, std::size_t piece, RespLimits limits = {}) {
    RespRequestDecoder decoder(limits);
    Asked asked;
    for (std::size_t at = 0; at < stream.size() && asked.error.empty(); at += piece) {
        decoder.feed(stream.substr(at, piece));
        drain(decoder, asked);
    }
    return asked;
}

// Decodes the stream whole and byte by byte, and expects the same result.
Asked ask(ByteView stream, RespLimits limits = {}) {
    const Asked whole = ask(stream, stream.size() + 1, limits);
    const Asked bytewise = ask(stream, 1, limits);
    EXPECT_EQ(whole.requests, bytewise.requests) << stream;
    EXPECT_EQ(whole.error, bytewise.error) << stream;
    return whole;
}

Bytes encoded(const Request& request) {
    const std::vector<ByteView> arguments(request.begin(), request.end());
    Bytes out;
    append_resp_request(out, arguments);
    return out;
}

TEST(RespRequest, WhatIsAsked) {
    struct Row {
        Bytes stream;
        std::vector<Request> requests;
    };
    const Row rows[] = {
        {"", {}},
        {"*1\r\n$4\r\nPING\r\n", {{"PING"}}},
        {"*2\r\n$3\r\nGET\r\n$1\r\na\r\n", {{"GET", "a"}}},
        {"*2\r\n$3\r\nGET\r\n$0\r\n\r\n", {{"GET", ""}}},
        {"*1\r\n$4\r\na\r\nb\r\n*1\r\n$2\r\n\r\n\r\n", {{"a\r\nb"}, {"\r\n"}}},
        {"*12\r\n$10\r\n0123456789\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\nd\r\n"
         "$1\r\ne\r\n$1\r\nf\r\n$1\r\ng\r\n$1\r\nh\r\n$1\r\ni\r\n$1\r\nj\r\n$1\r\nk\r\n",
         {{"0123456789", "a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k"}}},
        {"*0\r\n*-1\r\n*-7\r\n\r\n\n   \r\n*1\r\n$1\r\na\r\n", {{"a"}}},
        {"PING\r\n", {{"PING"}}},
        {"PING\n", {{"PING"}}},
        {"  SET  key\t value \r\nGET key\r\n", {{"SET", "key", "value"}, {"GET", "key"}}},
        {R"(SET "a b" 'c d' "" '')"
         "\r\n",
         {{"SET", "a b", "c d", "", ""}}},
        {R"("\x41\x7a\n\r\t\b\a\"\\\q\x4g")"
         "\r\n",
         {{"Az\n\r\t\b\a\"\\qx4g"}}},
        {R"('\x41\'\n"' pre"post")"
         "\r\n",
         {{"\\x41'\\n\"", "prepost"}}},
        {"PING\r\n*1\r\n$1\r\na\r\nPING\r\n", {{"PING"}, {"a"}, {"PING"}}},
        {"$3\r\n", {{"$3"}}},  // Not an array, so it is an inline command.
    };
    for (const Row& row : rows) {
        const Asked asked = ask(row.stream);
        EXPECT_EQ(asked.requests, row.requests) << row.stream;
        EXPECT_EQ(asked.error, "") << row.stream;
    }
}

TEST(RespRequest, BytesOfAnyKindPass) {
    Bytes all;
    for (int i = 0; i < 256; ++i) {
        all += static_cast<char>(i);
    }
    EXPECT_EQ(ask(encoded({"SET", all, all})).requests, (std::vector<Request>{{"SET", all, all}}));
    EXPECT_EQ(ask("a\\x00\r\n").requests, (std::vector<Request>{{"a\\x00"}}));
    EXPECT_EQ(ask("\"\\x00\\xff\"\r\n").requests, (std::vector<Request>{{Bytes("\0\xff", 2)}}));
    EXPECT_EQ(ask(ByteView("a\0b\r\n", 5)).requests, (std::vector<Request>{{Bytes("a\0b", 3)}}));
}

TEST(RespRequest, WhatIsWrongIsSaid) {
    struct Row {
        ByteView stream;
        ByteView error;
    };
    const Row rows[] = {
        {"*x\r\n", "invalid multibulk length, not an integer"},
        {"*\r\n", "invalid multibulk length, not an integer"},
        {"*+1\r\n", "invalid multibulk length, not an integer"},
        {"*01\r\n", "invalid multibulk length, not an integer"},
        {"*1 \r\n", "invalid multibulk length, not an integer"},
        {"*99999999999999999999\r\n", "invalid multibulk length, not an integer"},
        {"*1048577\r\n", "invalid multibulk length, at most 1048576 allowed"},
        {"*9223372036854775807\r\n", "invalid multibulk length, at most 1048576 allowed"},
        {"*1111111111111111111111111111111111111111", "too big mbulk count string"},
        {"*1\r$", "expected '\\n' after '\\r' in multibulk length"},
        {"*1\r\nx", "expected '$', got 'x'"},
        {"*1\r\n\r\n", "expected '$', got '\\x0d'"},
        {"*1\r\n*1\r\n", "expected '$', got '*'"},
        {"*2\r\n$1\r\na\r\n+OK\r\n", "expected '$', got '+'"},
        {"*1\r\n$-1\r\n", "invalid bulk length, at most 17825792 allowed"},
        {"*1\r\n$17825793\r\n", "invalid bulk length, at most 17825792 allowed"},
        {"*1\r\n$a\r\n", "invalid bulk length, not an integer"},
        {"*1\r\n$00\r\n", "invalid bulk length, not an integer"},
        {"*1\r\n$1111111111111111111111111111111111111111", "too big bulk count string"},
        {"*1\r\n$1\r\nabc", "expected CRLF after a bulk of 1 bytes"},
        {"*1\r\n$1\r\na\n\n", "expected CRLF after a bulk of 1 bytes"},
        {"SET \"a\r\n", "unbalanced quotes in request"},
        {"SET 'a\r\n", "unbalanced quotes in request"},
        {"SET \"a\"b\r\n", "unbalanced quotes in request"},
        {"SET \"a\\\"\r\n", "unbalanced quotes in request"},
    };
    for (const Row& row : rows) {
        const Asked asked = ask(row.stream);
        EXPECT_EQ(asked.error, "Protocol error: " + std::string(row.error)) << row.stream;
        EXPECT_TRUE(asked.requests.empty()) << row.stream;
    }
}

TEST(RespRequest, AnErrorIsForEverAndWhatCameBeforeItCounts) {
    RespRequestDecoder decoder(RespLimits{});
    decoder.feed("PING\r\n*1\r\n!");
    RespArguments request;
    EXPECT_EQ(decoder.find(request), RespRequestDecoder::Found::kRequest);
    ASSERT_EQ(decoder.find(request), RespRequestDecoder::Found::kError);
    EXPECT_EQ(decoder.error().code, Errc::kInvalid);
    decoder.feed("PING\r\n");
    EXPECT_EQ(decoder.find(request), RespRequestDecoder::Found::kError);
}

TEST(RespRequest, AStrangerGetsLess) {
    const RespLimits stranger = RespLimits::for_strangers();
    EXPECT_EQ(ask("*11\r\n", stranger).error,
              "Protocol error: unauthenticated multibulk length, at most 10 allowed");
    EXPECT_EQ(ask("*1\r\n$16385\r\n", stranger).error,
              "Protocol error: unauthenticated bulk length, at most 16384 allowed");
    EXPECT_EQ(ask("*1\r\n$-2\r\n", stranger).error,
              "Protocol error: invalid bulk length, at most 16384 allowed");
    EXPECT_EQ(ask(encoded({"A", Bytes(16000, 'x'), Bytes(16000, 'x'), Bytes(16000, 'x')}), stranger)
                  .error,
              "Protocol error: too big request, at most 32768 allowed");
    EXPECT_EQ(ask(Bytes(16384, 'x'), stranger).error,
              "Protocol error: too big inline request, at most 16384 allowed");
    EXPECT_EQ(ask("1 2 3 4 5 6 7 8 9 0\r\n", stranger).requests.size(), 1U);
    EXPECT_EQ(ask("1 2 3 4 5 6 7 8 9 0 1\r\n", stranger).error,
              "Protocol error: too many arguments in an inline request, at most 10 allowed");
}

TEST(RespRequest, LimitsAreLiftedBetweenTwoRequestsOfOnePipeline) {
    RespRequestDecoder decoder(RespLimits::for_strangers());
    decoder.feed(encoded({"AUTH", "secret"}) + encoded(Request(50, "x")));
    RespArguments request;
    ASSERT_EQ(decoder.find(request), RespRequestDecoder::Found::kRequest);
    decoder.set_limits({});
    ASSERT_EQ(decoder.find(request), RespRequestDecoder::Found::kRequest);
    EXPECT_EQ(request.size(), 50U);
}

TEST(RespRequest, ALineIsRefusedAtItsLimitAndNotBefore) {
    const RespLimits limits{.inline_bytes_max = 10};
    EXPECT_EQ(ask("12345678\r\n", limits).requests.size(), 1U);
    EXPECT_EQ(ask("123456789\r\n", limits).error,
              "Protocol error: too big inline request, at most 10 allowed");
    EXPECT_EQ(ask("123456789", limits).error, "");
}

Request random_request(base::Rng& rng) {
    Request request(1 + rng.below(rng.chance(50'000) ? 300 : 5));
    for (Bytes& argument : request) {
        argument = base::random_bytes(rng, rng.below(rng.chance(100'000) ? 20'000 : 30));
    }
    return request;
}

TEST(RespRequest, RandomPipelinesInRandomPieces) {
    base::Rng rng(7);
    for (int round = 0; round < 20; ++round) {
        Asked sent;
        Bytes stream;
        for (int i = 0; i < 100; ++i) {
            sent.requests.push_back(random_request(rng));
            stream += encoded(sent.requests.back());
        }
        RespRequestDecoder decoder(RespLimits{});
        Asked asked;
        for (std::size_t at = 0; at < stream.size();) {
            const std::size_t piece = std::min<std::size_t>(
                1 + rng.below(rng.chance(500'000) ? 20 : 5000), stream.size() - at);
            decoder.feed(ByteView(stream).substr(at, piece));
            at += piece;
            if (rng.chance(700'000)) {
                drain(decoder, asked);
            }
        }
        drain(decoder, asked);
        ASSERT_EQ(asked, sent);
        ASSERT_EQ(decoder.pending(), 0U);
    }
}

TEST(RespRequest, EverySplitInThreeGivesTheSame) {
    const Bytes stream =
        encoded({"SET", "key", "some value"}) + "\r\nGET \"k\\x41\"\r\n" + encoded({"GET", ""});
    const Asked whole = ask(stream);
    ASSERT_EQ(whole.requests.size(), 3U);
    for (std::size_t first = 0; first <= stream.size(); ++first) {
        for (std::size_t second = first; second <= stream.size(); ++second) {
            RespRequestDecoder decoder(RespLimits{});
            Asked asked;
            for (const auto& [from, to] : {std::pair<std::size_t, std::size_t>{0, first},
                                           {first, second},
                                           {second, stream.size()}}) {
                decoder.feed(ByteView(stream).substr(from, to - from));
                drain(decoder, asked);
            }
            ASSERT_EQ(asked, whole) << first << " " << second;
        }
    }
}

TEST(RespRequest, ViewsOfAWholePipelineMayBeKept) {
    RespRequestDecoder decoder(RespLimits{});
    decoder.feed(encoded({"GET", "a"}) + "GET \"b\\x41\"\r\n" + encoded({"GET", "c"}));
    std::vector<ByteView> keys;
    RespArguments request;
    while (decoder.find(request) == RespRequestDecoder::Found::kRequest) {
        keys.push_back(request[1]);
    }
    EXPECT_EQ(keys, (std::vector<ByteView>{"a", "bA", "c"}));
}

TEST(RespRequest, ALargeValueInPiecesIsMovedAConstantNumberOfTimesAndGivenBack) {
    const Bytes stream = encoded({"SET", "key", Bytes(base::limits::kValueBytesMax, 'x')});
    RespRequestDecoder decoder(RespLimits{});
    Asked asked;
    for (std::size_t at = 0; at < stream.size(); at += 10'000) {
        decoder.feed(ByteView(stream).substr(at, 10'000));
        ASSERT_LE(decoder.capacity(), 2 * (at + 20'000));
        drain(decoder, asked);
    }
    ASSERT_EQ(asked.requests.size(), 1U);
    EXPECT_EQ(asked.requests[0][2].size(), base::limits::kValueBytesMax);
    EXPECT_LE(decoder.space(1000).size(), std::size_t{256} << 10);
}

TEST(RespRequest, ManyArgumentsAreTakenByTheOneAfterTheOther) {
    const Request many(20'000, "x");
    const Bytes stream = encoded(many) + encoded({"PING"}) + encoded(many);
    const Asked asked = ask(stream, 1000);
    ASSERT_EQ(asked.requests.size(), 3U);
    EXPECT_EQ(asked.requests[0], many);
    EXPECT_EQ(asked.requests[2], many);
}

#if DISTKV_MUTANTS

TEST(RespRequest, CatchesPlantedBugs) {
    {
        const base::PlantedBug bug("resp_trusts_a_length");
        EXPECT_EQ(ask("*1\r\n$17825793\r\n").error, "");
    }
    const base::PlantedBug bug("resp_forgets_a_length");
    const Bytes stream = encoded({"GET", "key"});
    EXPECT_NE(ask(stream, 1), ask(stream, stream.size()));
}

#endif

}  // namespace
}  // namespace distkv::wire
