#include <gtest/gtest.h>

#include "base/prelude.h"

namespace distkv::base::example {

struct Line {
    std::int64_t by = 0;
    Bytes text;

    bool operator==(const Line&) const = default;
};

struct Page {
    GroupId group;
    bool is_first = false;
    bool is_last = false;
    std::optional<std::uint64_t> next;
    std::variant<std::monostate, Line> title;
    std::vector<Line> lines;
    std::map<NodeId, std::uint64_t> readers;
    std::set<NodeId> writers;
    std::uint64_t term = 0;
    bool is_sealed = false;
    std::uint64_t epoch = 1;

    bool operator==(const Page&) const = default;
};

void fields(auto& f, Like<Line> auto& line) {
    f(line.by);
    f.bytes(line.text, 2, "text");
}

void fields(auto& f, Like<Page> auto& page, int written = 2) {
    f.version(static_cast<std::uint8_t>(written), 2);
    f.number(page.group, 9, "group");
    f.check(page.group != GroupId{}, "it has no group");
    f.bits(page.is_first, page.is_last);
    f.maybe(page.next, "next");
    f.variant(page.title, 1, "title");
    f.list(page.lines, kUnbounded, "line");
    f.table(page.readers, 2, "reader");
    f.set(page.writers, 2, "writer");
    f.sparse([&](auto part) {
        part(page.term);
        part(page.is_sealed);
    });
    f.since(2, page.epoch, 1);
}

namespace {

Page full_page() {
    return {{7},        false, true, 8, Line{-1, "t"}, {{1, "x"}}, {{{1}, 5}, {{2}, 6}},
            {{3}, {4}}, 9,     true, 10};
}

constexpr ByteView kPageBytes = "\2\7\2\1\x08\2\1\1t\1\2\1x\2\1\5\2\6\2\3\4\3\x09\x0a";

TEST(Fields, OneListWritesAndReads) {
    EXPECT_EQ(to_bytes(full_page()), kPageBytes);
    EXPECT_EQ(from_bytes<Page>(kPageBytes).value(), full_page());
}

TEST(Fields, AnEarlierVersionImpliesTheLaterFields) {
    Page page = full_page();
    const Bytes earlier = to_bytes(page, fields_with(1));
    page.epoch = 1;
    EXPECT_EQ(from_bytes<Page>(earlier).value(), page);
}

TEST(Fields, TruncationsAndTailsAreRefused) {
    for (std::size_t size = 0; size < kPageBytes.size(); ++size) {
        const auto cut = from_bytes<Page>(kPageBytes.substr(0, size));
        EXPECT_TRUE(cut.error().detail.contains("the input ends early")) << size;
    }
    EXPECT_FALSE(from_bytes<Page>(Bytes(kPageBytes) + "x"));
}

TEST(Fields, TheFirstErrorIsKeptAndNamesItsField) {
    const struct {
        std::size_t at;
        char byte;
        std::string_view error;
    } cases[] = {
        {1, 10, "group: 10 is above 9"},
        {1, 0, "it has no group"},
        {2, 4, "flags: 4 is above 3"},
        {3, 2, "next: 2 is above 1"},
        {5, 0, "title: 0 is below 1"},
        {11, 3, "line 0: text: a byte string of 3 bytes; at most 2 are allowed here"},
        {13, 3, "reader count: 3 is above 2"},
        {16, 1, "reader 1: it is out of order"},
        {20, 3, "writer 1: it is out of order"},
        {21, 7, "it has unknown parts"},
        {22, 0, "it has a part that is at its default"},
    };
    for (const auto& [at, byte, error] : cases) {
        Bytes bytes(kPageBytes);
        bytes[at] = byte;
        EXPECT_EQ(from_bytes<Page>(bytes, "a page").error(),
                  (Error{Errc::kCorrupt, "a page: " + std::string(error)}));
    }
}

TEST(Fields, AHugeCountEndsWithTheInput) {
    const Bytes huge = Bytes(kPageBytes.substr(0, 9)) + Bytes(9, '\xff') + "\1";
    EXPECT_TRUE(from_bytes<Page>(huge).error().detail.starts_with("line 0: the input ends early"));
}

}  // namespace
}  // namespace distkv::base::example
