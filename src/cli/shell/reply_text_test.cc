#include "cli/shell/reply_text.h"

#include <gtest/gtest.h>

#include "cli/shell/commands.h"
#include "cli/text/format.h"

namespace distkv::cli {
namespace {

wire::RespValue reply_of(std::string_view bytes) {
    wire::RespReplyDecoder decoder;
    decoder.feed(bytes);
    return decoder.next().value().value();
}

TEST(ReplyText, HasThreeForms) {
    const auto reply = reply_of(
        "*5\r\n:7\r\n_\r\n%2\r\n+a\r\n,inf\r\n+b\r\n*2\r\n#t\r\n$1\r\n\xff\r\n*0\r\n-ERR no\r\n");
    EXPECT_EQ(reply_for_people(reply), R"(1) (integer) 7
2) (nil)
3) 1# a => (double) inf
   2# b =>
      1) (true)
      2) "\xff"
4) (empty)
5) (error) ERR no
)");
    EXPECT_EQ(reply_as_bytes(reply), "7\n\na\ninf\nb\n1\n\xff\nERR no\n");
    EXPECT_EQ(reply_as_json(reply).line(),
              R"([7,null,{"a":"inf","b":[true,{"base64":"/w=="}]},[],{"error":"ERR no"}])");
    EXPECT_EQ(reply_as_json(reply_of("%1\r\n:1\r\n:2\r\n")).line(), "[1,2]");
}

TEST(ReplyText, AValueIsSafeAndCanBeTypedAgain) {
    std::string all_bytes;
    for (int byte = 0; byte < 256; ++byte) {
        all_bytes += static_cast<char>(byte);
    }
    for (const std::string& value :
         std::vector<std::string>{all_bytes, "Zürich \"\\", "\xc2\x9bm", "\xc0\x9b"}) {
        std::string shown = reply_for_people({.kind = wire::RespValue::Kind::kBulk, .text = value});
        shown.pop_back();
        EXPECT_EQ(printable(shown), shown);
        EXPECT_EQ(words_of_line(shown).value(), CommandWords{value});
    }
    EXPECT_EQ(reply_for_people(reply_of("$7\r\nZürich\r\n")), "\"Zürich\"\n");
    EXPECT_EQ(reply_for_people(reply_of("$3\r\n\xe2\x81\xa9\r\n")), "\"\\xe2\\x81\\xa9\"\n");
    EXPECT_EQ(reply_for_people(reply_of("=11\r\ntxt:a\r\n\033b\r\n\r\n")), "a\n?b\n");
    EXPECT_EQ(reply_for_people(reply_of("-\033c\r\n")), "(error) ?c\n");
}

}  // namespace
}  // namespace distkv::cli
