#include "migrate/translate.h"

#include <gtest/gtest.h>

#include "migrate/note.h"

namespace distkv::migrate {
namespace {

std::string translated(std::string_view line, std::uint64_t selected = 0) {
    std::vector<ByteView> words;
    for (const auto word : std::views::split(line, ' ')) {
        words.emplace_back(word);
    }
    Databases databases{.selected = selected};
    const Result<Translation> made = translate(words, databases);
    if (!made) {
        return made.error().detail;
    }
    std::string text = made->empties ? "empties" : "";
    for (const Words& step : made->steps) {
        for (const Bytes& word : step) {
            text += word + (&word == &step.back() ? ";" : " ");
        }
    }
    return text + (made->elsewhere ? "database " + std::to_string(*made->elsewhere) : "");
}

TEST(Translate, NewerCommandsBecomeOlderOnes) {
    const std::pair<const char*, const char*> kCases[] = {
        {"set a 2 ifeq 1 PXAT 9", "SET a 2 PXAT 9;"},
        {"msetex 2 a 1 b 2 NX KEEPTTL", "SET a 1 KEEPTTL;SET b 2 KEEPTTL;"},
        {"msetex 1 a 1 EXAT 9", "SET a 1 EXAT 9;"},
        {"unlink a b", "DEL a;DEL b;"},
        {"HSETEX h FNX FIELDS 1 nx 1.5 PXAT 9", "HSETEX h FIELDS 1 nx 1.5 PXAT 9;"},
        {"xackdel s g delref ids 1 1-1", "xackdel s g delref ids 1 1-1;"},
        {"xadd s KEEPREF maxlen = 3 limit 9 5-0 limit 1", "xadd s maxlen = 3 5-0 limit 1;"},
        {"copy a b db 0", "COPY a b REPLACE;"},
        {"sort a store b", "sort a store b;"},
        {"publish c m", ""},
        {"cluster setslot 7 migrating id", ""},
    };
    for (const auto& [line, steps] : kCases) {
        EXPECT_EQ(translated(line), steps);
    }
}

TEST(Translate, OtherDatabasesAreNoticed) {
    EXPECT_EQ(translated("set a 1", 2), "database 2");
    EXPECT_EQ(translated("move a 2"), "DEL a;database 2");
    EXPECT_EQ(translated("copy a b db 2"), "database 2");
    EXPECT_EQ(translated("flushdb", 2), "");
    EXPECT_EQ(translated("flushall", 2), "empties");
    EXPECT_TRUE(translated("move a 0", 2).contains("comes from another database"));
}

TEST(Translate, WhatCannotBeFollowedIsNamed) {
    for (const std::string line :
         {"HPEXPIRE h 9 fields 1 f", "HSETEX h PX 9 FIELDS 1 f v", "JSON.SET h $ 1", "SET h 1 EX 9",
          "EXPIRE h 9", "SORT h by w* store b", "XNACK h g FAIL IDS 1 1-1"}) {
        EXPECT_TRUE(translated(line).contains(line.substr(0, line.find(' ')) + " 'h'")) << line;
    }
}

TEST(Note, GoldenBytes) {
    const Note note{Note::Stage::kIsReady,
                    true,
                    3,
                    12,
                    {4, 5},
                    {{"h", 6, 7, 13}, {"i", 1, 0, 2}},
                    8,
                    9,
                    10,
                    "a",
                    11,
                    "p",
                    14};
    EXPECT_EQ(base::hex(encode(note)), "020201030c040508090a0b02016806070d0169010002010e01610170");
    EXPECT_EQ(encode(*decode_note(encode(note))), encode(note));
}

TEST(Note, ThatOfTheFirstReleaseIsRead) {
    const Note note{
        Note::Stage::kIsReady, true, 3, 12, {4, 5}, {{"h", 6, 7}}, 8, 9, 10, "a", 11, "p"};
    const ByteView old = "\x01\x02\x01\x03\x0c\x04\x05\x06\x07\x08\x09\x0a\x0b\x01h\001a\x01p";
    EXPECT_EQ(encode(decode_note(old).value()), encode(note));
}

}  // namespace
}  // namespace distkv::migrate
