#include <gtest/gtest.h>

#include "wire/json.h"

namespace distkv::wire {
namespace {

Bytes quoted(ByteView text) {
    Bytes out;
    append_json_string(out, text);
    return out;
}

TEST(JsonString, Escapes) {
    EXPECT_EQ(quoted(""), "\"\"");
    EXPECT_EQ(quoted("a\"b\\c/d"), R"("a\"b\\c/d")");
    EXPECT_EQ(quoted("\b\f\n\r\t"), R"("\b\f\n\r\t")");
    EXPECT_EQ(quoted(ByteView("\0\x1f\x7f", 3)), R"("\u0000\u001f\u007f")");
    EXPECT_EQ(quoted("ключ €\xf0\x9f\x98\x80"), "\"ключ €\xf0\x9f\x98\x80\"");
}

TEST(JsonString, WhatIsNoTextIsReplaced) {
    const Bytes r = "\xef\xbf\xbd";
    struct Row {
        ByteView text;
        Bytes shown;
    };
    const Row rows[] = {
        {"a\xff"
         "b",
         "a" + r + "b"},
        {"\x80\xbf", r + r},
        {"\xc3", r},                               // cut off
        {"\xe2\x82", r},                           // cut off, one piece
        {"\xe2\x82x", r + "x"},                    // cut off by another
        {"\xf0\x9f\x98x", r + "x"},                //
        {"\xc0\xaf", r + r},                       // overlong
        {"\xe0\x80\xaf", r + r + r},               // overlong
        {"\xf0\x80\x80\xaf", r + r + r + r},       // overlong
        {"\xed\xa0\x80", r + r + r},               // surrogate
        {"\xf4\x90\x80\x80", r + r + r + r},       // above U+10FFFF
        {"\xf5\x80", r + r},                       //
        {"\xf4\x8f\xbf\xbf", "\xf4\x8f\xbf\xbf"},  // U+10FFFF
        {"\xed\x9f\xbf\xee\x80\x80", "\xed\x9f\xbf\xee\x80\x80"},
    };
    for (const Row& row : rows) {
        EXPECT_EQ(quoted(row.text), "\"" + row.shown + "\"");
    }
}

}  // namespace
}  // namespace distkv::wire
