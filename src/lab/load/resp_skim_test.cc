#include "load/resp_skim.h"

#include <gtest/gtest.h>

namespace distkv::load {
namespace {

// A line for each reply, and the error that ended it.
std::vector<std::string> skimmed(ByteView stream, std::size_t piece) {
    RespSkimmer skimmer;
    std::vector<std::string> lines;
    for (; !stream.empty(); stream.remove_prefix(std::min(piece, stream.size()))) {
        ByteView in = stream.substr(0, piece);
        for (;;) {
            const auto reply = skimmer.next(in);
            if (!reply) {
                EXPECT_EQ(reply.error().code, Errc::kCorrupt);
                EXPECT_FALSE(skimmer.next(in)) << "an error is for ever";
                lines.push_back(reply.error().detail);
                return lines;
            }
            if (!*reply) {
                EXPECT_TRUE(in.empty());
                break;
            }
            lines.push_back((*reply)->type + std::string((*reply)->line) +
                            ((*reply)->is_null ? "null" : ""));
        }
    }
    return lines;
}

std::vector<std::string> skimmed(ByteView stream) {
    std::vector<std::string> whole = skimmed(stream, stream.size() + 1);
    for (const std::size_t piece : {1U, 2U, 3U, 7U}) {
        EXPECT_EQ(whole, skimmed(stream, piece)) << stream << " in pieces of " << piece;
    }
    return whole;
}

TEST(RespSkimmer, PassesOverWhatComesAndTellsHowItBegan) {
    struct Row {
        ByteView stream;
        std::vector<std::string> lines;
    };
    const Row rows[] = {
        {"", {}},
        {"+OK\r\n", {"+OK"}},
        {"+OK\r\n+OK\r\n+O", {"+OK", "+OK"}},
        {"-MOVED 7 a:1\r\n:12\r\n", {"-MOVED 7 a:1", ":12"}},
        {"$3\r\na\r\n\r\n$0\r\n\r\n$-1\r\n+", {"$", "$", "$null"}},
        {"*-1\r\n*0\r\n*2\r\n$1\r\na\r\n*1\r\n:1\r\n+b\r\n", {"*null", "*", "*", "+b"}},
        {"*2\r\n-ERR\r\n$-1\r\n+c\r\n", {"*", "+c"}},
        {"+a\nb\r\n", {"+a\nb"}},
    };
    for (const Row& row : rows) {
        EXPECT_EQ(skimmed(row.stream), row.lines) << row.stream;
    }
}

TEST(RespSkimmer, WhatIsNoReplyIsRefusedForGood) {
    for (const char* stream :
         {"\r\n", "OK\r\n", "%1\r\n", "$\r\n", "$-2\r\n", "$1x\r\n", "$999999999999\r\n", "*-2\r\n",
          "*99999999999\r\n", "$1\r\nab\r\n", "$1\r\na\rb", "+a\rb\r\n"}) {
        const std::vector<std::string> lines = skimmed(Bytes(stream) + "+OK\r\n");
        ASSERT_EQ(lines.size(), 1U) << stream;
        EXPECT_TRUE(lines[0].starts_with("a reply ")) << stream;
    }
}

TEST(RespSkimmer, LongLinesAreRefused) {
    const Bytes longest(base::limits::kRespReplyLineBytesMax - 3, 'x');
    EXPECT_EQ(skimmed("+" + longest + "\r\n", 1000), std::vector<std::string>{"+" + longest});
    EXPECT_EQ(skimmed("+" + longest + "xxxx\r\n", 1000),
              std::vector<std::string>{"a reply with a line that is too long"});
}

TEST(RespSkimmer, ArraysInArraysHaveALimitTogether) {
    const Bytes half = "*" + std::to_string((base::limits::kRespReplyItemsMax / 2) + 1) + "\r\n";
    EXPECT_EQ(skimmed(half), std::vector<std::string>());
    EXPECT_EQ(skimmed(half + half), std::vector<std::string>{"a reply with an invalid length"});
}

}  // namespace
}  // namespace distkv::load
