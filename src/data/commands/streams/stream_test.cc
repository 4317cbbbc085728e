#include "commands/streams/stream.h"

#include <gtest/gtest.h>

#include "wire/resp/resp_reply.h"

namespace distkv::commands {
namespace {

using namespace std::string_literals;

// One workspace over an empty store, at 1,000 ms.
class XStreamTest : public testing::Test {
protected:
    XStreamTest() { set_time_ms(1000); }

    void set_time_ms(std::uint64_t ms) {
        keys_.begin({(ms * 1000) << Hlc::kCounterBits}, {.hlc = {1}}, keys_.writer().seen);
    }

    std::string ask(const std::vector<std::string>& line) {
        const std::vector<ByteView> words(line.begin(), line.end());
        Bytes reply;
        wire::RespWriter out(reply);
        Invocation call{keys_, words, out};
        const Result<void> ran = keys_.run(*row_for(words), call);
        wait_ = call.wait;
        wire::RespReplyDecoder decoder;
        decoder.feed(reply);
        return ran ? to_string(decoder.next().value().value()) : ran.error().detail;
    }

    void add(int entries, const std::string& key = "s") {
        for (int n = 0; n < entries; ++n) {
            ask({"XADD", key, "*", "f", "v"});
        }
    }

    Collection elements() { return Collection::open(keys_, "s", crdt::Type::kStream).value(); }

    std::map<Bytes, Bytes> stored() {
        std::map<Bytes, Bytes> all;
        const std::vector<Item> items = elements().items(0, UINT64_MAX).value();
        for (const Item& item : items) {
            all[item.element] = item.value;
        }
        return all;
    }

    crdt::KeyState nothing_;
    WholeKeys source_{[this](ByteView) { return &nothing_; }};
    Workspace keys_{source_};
    std::optional<Wait> wait_;
};

TEST_F(XStreamTest, GoldenBytes) {
    const Bytes one = "\0\0\0\0\0\0\1\2\0\0\0\0\0\0\0\3"s;
    const Bytes two = "\0\0\0\0\0\0\1\2\0\0\0\0\0\0\0\4"s;
    ask({"XADD", "s", "258-3", "f", "vw"});
    EXPECT_EQ(stored(), (std::map<Bytes, Bytes>{{"x" + one, "\1\1f\2vw"}}));
    ask({"XADD", "s", "258-4", "f", ""});
    ask({"XGROUP", "CREATE", "s", "G", "0"});
    ask({"XREADGROUP", "GROUP", "G", "ann", "COUNT", "1", "STREAMS", "s", ">"});
    ask({"XDEL", "s", "258-3"});
    EXPECT_EQ(stored(), (std::map<Bytes, Bytes>{{"c\1Gann", "\1\xe8\7"},
                                                {"gG", "\1" + one + "\2"},
                                                {"m", "\1" + two + one + "\1"},
                                                {"o\1G\3ann" + one, "\1"},
                                                {"p\1G" + one, "\1\3ann\xe8\7\1"},
                                                {"x" + two, "\1\1f\0"s}}));
}

TEST_F(XStreamTest, IdsFollowTheClockAndNeverGoBack) {
    EXPECT_EQ(ask({"XADD", "s", "*", "f", "v"}), R"("1000-0")");
    EXPECT_EQ(ask({"XADD", "s", "MAXLEN", "0", "*", "f", "v"}), R"("1000-1")");
    set_time_ms(900);
    EXPECT_EQ(ask({"XADD", "s", "*", "f", "v"}), R"("1000-2")");
    set_time_ms(2000);
    EXPECT_EQ(ask({"XADD", "s", "*", "f", "v"}), R"("2000-0")");
    ask({"XSETID", "s", "3000-18446744073709551615"});
    EXPECT_EQ(ask({"XADD", "s", "*", "f", "v"}), R"("3001-0")");
}

TEST_F(XStreamTest, RoughTrimmingGoesByTheHundredAndIsBounded) {
    add(1509);
    EXPECT_EQ(ask({"XTRIM", "s", "MAXLEN", "~", "1410"}), "0");
    EXPECT_EQ(ask({"XTRIM", "s", "MINID", "~", "1000-199"}), "100");
    EXPECT_EQ(ask({"XTRIM", "s", "MAXLEN", "~", "10", "LIMIT", "130"}), "100");
    EXPECT_EQ(ask({"XTRIM", "s", "MAXLEN", "~", "10", "LIMIT", "0"}), "1200");
    EXPECT_EQ(ask({"XLEN", "s"}), "109");
    const std::string long_key(60'000, 'k');
    add(101, long_key);
    EXPECT_EQ(ask({"XTRIM", long_key, "MAXLEN", "~", "1"}), "17");
}

TEST_F(XStreamTest, AGroupGetsAThousandEntriesAtATime) {
    add(1200);
    ask({"XGROUP", "CREATE", "s", "g", "0"});
    ask({"XREADGROUP", "GROUP", "g", "ann", "STREAMS", "s", ">"});
    EXPECT_TRUE(ask({"XPENDING", "s", "g"}).starts_with("[1000, "));
    ask({"XREADGROUP", "GROUP", "g", "ann", "STREAMS", "s", ">"});
    EXPECT_TRUE(ask({"XAUTOCLAIM", "s", "g", "bob", "0", "-", "COUNT", "99999999999"})
                    .starts_with(R"(["1000-1000", )"));
}

TEST_F(XStreamTest, ReadersWaitForWhatFollowsTheLastIdOfNow) {
    add(2);
    EXPECT_EQ(ask({"XREAD", "BLOCK", "7", "STREAMS", "s", "$", "$", "$"}), "(nil)");
    EXPECT_EQ(wait_.value().timeout_ms, 7U);
    EXPECT_EQ(wait_.value().words,
              (std::vector<Bytes>{"XREAD", "BLOCK", "7", "STREAMS", "s", "$", "1000-1", "0-0"}));
    ask({"XREAD", "BLOCK", "7", "STREAMS", "s", "0"});
    EXPECT_FALSE(wait_);

    ask({"XGROUP", "CREATE", "s", "g", "$"});
    const auto before = stored();
    ask({"XREADGROUP", "GROUP", "g", "ann", "BLOCK", "0", "STREAMS", "s", ">"});
    EXPECT_TRUE(wait_);
    EXPECT_EQ(stored(), before);
    ask({"XREADGROUP", "GROUP", "g", "ann", "BLOCK", "0", "STREAMS", "s", "0"});
    EXPECT_FALSE(wait_);
}

TEST_F(XStreamTest, KeysAreTheFirstHalfAfterTheOptions) {
    const std::vector<ByteView> words{"XREADGROUP", "GROUP", "streams", "streams", "STREAMS",
                                      "a",          "b",     ">",       ">"};
    EXPECT_EQ(row_for(words)->keys.in(words), (std::vector<ByteView>{"a", "b"}));
}

TEST_F(XStreamTest, ALongNameIsRefusedBeforeAnyWrite) {
    EXPECT_EQ(ask({"XGROUP", "CREATE", "s", std::string(16'385, 'g'), "0", "MKSTREAM"}),
              "ERR the name of a group or a consumer has at most 16384 bytes");
    EXPECT_FALSE(keys_.has_changes());
}

TEST_F(XStreamTest, EveryValueThatIsCutOrOfAnotherVersionIsAnError) {
    add(2);
    ask({"XGROUP", "CREATE", "s", "g", "0"});
    ask({"XREADGROUP", "GROUP", "g", "ann", "STREAMS", "s", ">"});
    ask({"XDEL", "s", "1000-0"});
    const std::string damaged = damaged_stream().error().detail;
    for (const auto& [element, value] : stored()) {
        if (element.starts_with('o')) {
            continue;  // Its value is never read.
        }
        for (const Bytes& wrong :
             {value.substr(0, value.size() - 1), value + "\7\7", "\2" + value.substr(1), Bytes()}) {
            ASSERT_TRUE(elements().put(element, wrong));
            EXPECT_EQ(ask({"XINFO", "STREAM", "s", "FULL"}), damaged) << element;
        }
        ASSERT_TRUE(elements().put(element, value));
    }
    ASSERT_TRUE(elements().put("z", ""));
    EXPECT_EQ(ask({"XADD", "s", "*", "f", "v"}), damaged);
}

}  // namespace
}  // namespace distkv::commands
