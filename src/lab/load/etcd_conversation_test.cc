#include "load/etcd_conversation.h"

#include <gtest/gtest.h>

#include "load/etcd_message.h"

namespace distkv::load {
namespace {

Bytes from_hex(ByteView hex) {
    Bytes out;
    for (std::size_t i = 0; i + 1 < hex.size(); i += 2) {
        out += static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16));
    }
    return out;
}

// What etcd 3.4.23 sends: its settings, an acknowledgement, a window, a ping; then the answers to a
// put (stream 1), to reads of a key that is there (3) and of one that is not (5), and an error (7).
constexpr ByteView kGreeting =
    "00000c040000000000"
    "0005000040000003ffffffff"
    "000000040100000000"
    "0000040800000000000000000d"
    "0000080600000000000204101009"
    "0e0707";
constexpr ByteView kFields = "0000100104000000";  // The last byte of the stream id follows.
constexpr ByteView kFieldBytes = "20880f108b1d75d0620d263d4c4d6564";
constexpr ByteView kDone =
    "000018010500000001"
    "00889acac8b21234da8f013000899acac8b5254207317f00";
constexpr ByteView kPutAnswer =
    "00001f000000000001"
    "000000001a0a1808e78bc6afbceb98f87610baf1a78e84acfffd7718032002";
constexpr ByteView kFound =
    "000031000000000003"
    "000000002c0a1808e78bc6afbceb98f87610baf1a78e84acfffd7718032002"
    "120e0a01611002180320022a0378797a2001";
constexpr ByteView kNotFound =
    "00001f000000000005"
    "000000001a0a1808e78bc6afbceb98f87610baf1a78e84acfffd7718032002";
constexpr ByteView kRefused =
    "00003e010500000007"
    "880f108b1d75d0620d263d4c4d656400889acac8b21234da8f013300899acac8b5254207317f97"
    "2a49220b6772d9714ea5f4a190a5474a95d87ee690b27f";
constexpr ByteView kGoAway = "0000080700000000000000000000000000";

Bytes fields_of(char stream) {
    return from_hex(kFields) + stream + from_hex(kFieldBytes);
}
Bytes done_of(char stream) {
    Bytes done = from_hex(kDone);
    done[8] = stream;
    return done;
}

struct Talk {
    EtcdConversation conversation;
    Bytes out;

    void ask(Request::Verb verb, ByteView key, ByteView value, Ticket ticket) {
        conversation.ask({.verb = verb, .key = key, .value = value}, ticket, out);
    }

    // "ticket done", "ticket nothing", "ticket WORD", or what was wrong.
    std::vector<std::string> hear(ByteView stream, std::size_t piece) {
        std::vector<std::string> told;
        for (; !stream.empty(); stream.remove_prefix(std::min(piece, stream.size()))) {
            ByteView in = stream.substr(0, piece);
            for (;;) {
                const auto answer = conversation.hear(in, out);
                if (!answer) {
                    told.push_back(answer.error().detail);
                    return told;
                }
                if (!*answer) {
                    break;
                }
                const Answer::Kind kind = (*answer)->kind;
                told.push_back(std::to_string((*answer)->ticket) + " " +
                               (kind == Answer::Kind::kDone      ? "done"
                                : kind == Answer::Kind::kNothing ? "nothing"
                                                                 : std::string((*answer)->error)));
            }
        }
        return told;
    }
};

TEST(EtcdConversation, AsksWithTheseMessages) {
    Talk talk;
    talk.conversation.begin(talk.out);
    EXPECT_TRUE(talk.out.starts_with("PRI * HTTP/2.0\r\n"));
    talk.ask(Request::Verb::kSet, "a", "xyz", 7);
    EXPECT_TRUE(talk.out.ends_with(from_hex("00000000080a01") + "a" + from_hex("1203") + "xyz"));
    talk.ask(Request::Verb::kGet, "a", "", 8);
    EXPECT_TRUE(talk.out.ends_with(from_hex("00000000030a01") + "a"));
}

TEST(EtcdConversation, UnderstandsWhatEtcdSends) {
    const Bytes stream = from_hex(kGreeting) + fields_of(3) + fields_of(1) + from_hex(kFound) +
                         from_hex(kPutAnswer) + done_of(3) + done_of(1) + fields_of(5) +
                         from_hex(kNotFound) + done_of(5) + from_hex(kRefused);
    for (const std::size_t piece : {std::size_t{1}, std::size_t{10}, stream.size()}) {
        Talk talk;
        talk.ask(Request::Verb::kSet, "a", "xyz", 0);
        talk.ask(Request::Verb::kGet, "a", "", 1);
        talk.ask(Request::Verb::kGet, "q", "", 2);
        talk.ask(Request::Verb::kGet, "", "", 0);
        talk.out.clear();
        EXPECT_EQ(
            talk.hear(stream, piece),
            (std::vector<std::string>{"1 done", "0 done", "2 nothing", "0 INVALID_ARGUMENT"}));
        EXPECT_TRUE(talk.out.contains(from_hex("0000080601000000000204101009")))
            << "the ping is answered";
    }
}

TEST(EtcdConversation, SendsTheRestWhenTheServerWidensItsWindow) {
    Talk talk;
    EXPECT_TRUE(talk.hear(from_hex(kGreeting), 100).empty());
    const Bytes value(kEtcdValueBytesMax, 'v');
    talk.ask(Request::Verb::kSet, "a", value, 0);
    talk.ask(Request::Verb::kSet, "a", value, 1);
    EXPECT_LT(talk.out.size(), 70'000U);
    EXPECT_TRUE(talk.hear(from_hex("00000408000000000000010000"), 100).empty());
    EXPECT_GT(talk.out.size(), 2 * value.size());
}

TEST(EtcdConversation, WhatCannotBeAnAnswerEndsIt) {
    Bytes too_long = fields_of(1);
    for (int i = 0; i < 65; ++i) {
        too_long += from_hex("004000000000000001") + Bytes(0x4000, 'x');
    }
    const struct {
        Bytes bytes;
        std::string_view why;
    } cases[] = {
        {from_hex(kGoAway), "the server closed the connection"},
        {"HTTP/1.1 400 Bad Request\r\n", "HTTP/2 protocol error"},
        {done_of(9), "HTTP/2 protocol error"},  // An answer to nothing.
        {too_long + done_of(1), "the reply is too long"},
        {fields_of(1) + done_of(1), "the reply is not one complete message"},
    };
    for (const auto& [bytes, why] : cases) {
        Talk talk;
        talk.ask(Request::Verb::kGet, "a", "", 0);
        EXPECT_EQ(talk.hear(from_hex(kGreeting) + bytes, 100), std::vector{std::string(why)});
    }
}

TEST(EtcdConversation, AnswersBeforeTheEndOfTheConnectionCount) {
    Talk talk;
    talk.ask(Request::Verb::kSet, "a", "xyz", 0);
    talk.ask(Request::Verb::kSet, "b", "xyz", 1);
    const Bytes stream =
        from_hex(kGreeting) + fields_of(1) + from_hex(kPutAnswer) + done_of(1) + from_hex(kGoAway);
    EXPECT_EQ(talk.hear(stream, stream.size()),
              (std::vector<std::string>{"0 done", "the server closed the connection"}));
}

TEST(EtcdConversation, AStreamThatIsResetIsAnError) {
    Talk talk;
    talk.ask(Request::Verb::kGet, "a", "", 5);
    EXPECT_EQ(talk.hear(from_hex(kGreeting) + from_hex("00000403000000000100000008"), 100),
              std::vector<std::string>{"5 RESET"});
}

TEST(EtcdMessage, ALeaderIsKnownByItsStatus) {
    const Bytes leads = from_hex(
        "000000003a0a1808e78bc6afbceb98f87610baf1a78e84acfffd7718022002"
        "1206332e342e32331880a00120baf1a78e84acfffd7728093002380948808001");
    EXPECT_TRUE(is_leader(leads).value());
    Bytes follows = leads;
    follows[leads.rfind(from_hex("fffd77"))] ^= 1;
    EXPECT_FALSE(is_leader(follows).value());
    EXPECT_FALSE(is_leader(Bytes(kGrpcPrefixBytes, '\0')).value()) << "nobody leads";
    for (const char* message : {"", "0000000001", "0100000000", "000000000108", "00000000010b"}) {
        EXPECT_FALSE(is_leader(from_hex(message)).has_value()) << message;
    }
}

}  // namespace
}  // namespace distkv::load
