#include "wire/base64.h"

#include <gtest/gtest.h>

namespace distkv::wire {
namespace {

// The examples of RFC 4648, and bytes that are no text.
TEST(Base64, WritesWhatTheStandardSays) {
    const struct {
        Bytes bytes;
        std::string text;
    } cases[] = {{"", ""},
                 {"f", "Zg=="},
                 {"fo", "Zm8="},
                 {"foo", "Zm9v"},
                 {"foob", "Zm9vYg=="},
                 {"fooba", "Zm9vYmE="},
                 {"foobar", "Zm9vYmFy"},
                 {Bytes("\xff\xfe\0", 3), "//4A"}};
    for (const auto& [bytes, text] : cases) {
        EXPECT_EQ(to_base64(bytes), text);
        EXPECT_EQ(from_base64(text), bytes);
    }
    for (const char* const wrong : {"Zg", "Zg=", "Zh==", "Z g==", "Zg==Zg==", "__4A", "="}) {
        EXPECT_EQ(from_base64(wrong), std::nullopt) << wrong;
    }
}

}  // namespace
}  // namespace distkv::wire
