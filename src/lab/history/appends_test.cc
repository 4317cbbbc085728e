#include "history/appends.h"

#include <gtest/gtest.h>

namespace distkv::history {
namespace {

constexpr std::uint64_t kA = 1;
constexpr std::uint64_t kB = 2;

ListStep push(std::uint64_t list, std::uint64_t number, std::uint64_t length = 0) {
    return {.list = list, .appends = number, .length = length};
}
ListStep range(std::uint64_t list, std::vector<std::uint64_t> seen) {
    return {.list = list, .seen = std::move(seen)};
}

// Transactions with the same `at` overlap.
ListTransaction done(std::int64_t at, std::vector<ListStep> steps) {
    return {.steps = std::move(steps), .called = 10 * at, .returned = (10 * at) + 5};
}
ListTransaction unknown(std::int64_t at, std::vector<ListStep> steps) {
    return {.steps = std::move(steps), .called = 10 * at};
}
ListTransaction refused(std::vector<ListStep> steps) {
    return {.steps = std::move(steps), .is_refused = true};
}

struct AppendsCase {
    std::string_view name;
    std::vector<ListTransaction> all;
    std::string_view expected;  // A part of the complaint; empty if there is none.
};

void expect_verdicts(std::vector<AppendsCase> cases) {
    for (AppendsCase& each : cases) {
        for (int turn = 0; turn < 2; ++turn, std::ranges::reverse(each.all)) {
            const std::string found = check_appends(each.all).value_or("");
            EXPECT_EQ(found.empty(), each.expected.empty()) << each.name << ": " << found;
            EXPECT_TRUE(found.contains(each.expected)) << each.name << ": " << found;
        }
    }
}

TEST(Appends, AListHasOneOrder) {
    expect_verdicts({
        {"nothing was done", {}, ""},
        {"one after the other",
         {done(1, {push(kA, 1, 1)}), done(2, {push(kA, 2, 2)}), done(3, {range(kA, {1, 2})})},
         ""},
        {"two readers disagree",
         {unknown(1, {push(kA, 1)}), unknown(1, {push(kA, 2)}), done(2, {range(kA, {1})}),
          done(2, {range(kA, {2})})},
         "where another answer has"},
        {"a lost update",
         {done(1, {push(kA, 1, 1)}), done(1, {push(kA, 2, 1)})},
         "where another answer has"},
        {"a retry runs again",
         {unknown(1, {push(kA, 1)}), done(2, {range(kA, {1, 1})})},
         "it is at place 1 too"},
        {"a refused write happens",
         {refused({push(kA, 1)}), done(2, {range(kA, {1})})},
         "refused or never sent"},
        {"a write goes to another list",
         {unknown(1, {push(kA, 1)}), done(2, {range(kB, {1})})},
         "refused or never sent"},
        {"a transaction sees its own write",
         {done(1, {range(kA, {}), push(kA, 1, 1), range(kA, {1})})},
         ""},
        {"or misses it", {done(1, {push(kA, 1, 1), range(kA, {})})}, "list 1 changes within"},
    });
}

TEST(Appends, TransactionsFormNoCycle) {
    const ListTransaction both = done(1, {push(kA, 1, 1), push(kB, 2, 1)});
    const ListTransaction perhaps = unknown(1, {push(kA, 1), push(kB, 2)});
    expect_verdicts({
        {"a reader overlaps", {both, done(1, {range(kA, {}), range(kB, {})})}, ""},
        {"a fractured read", {both, done(1, {range(kA, {1}), range(kB, {})})}, "] wr"},
        {"a lost write", {both, done(2, {}), done(3, {range(kB, {})})}, "] time"},
        {"a read of the future", {done(0, {range(kA, {1})}), perhaps}, "] time"},
        {"writes cross",
         {done(1, {push(kA, 1, 1), push(kB, 2, 2)}), done(1, {push(kA, 3, 2), push(kB, 4, 1)})},
         "] ww"},
        {"write skew",
         {done(1, {range(kA, {}), push(kB, 1, 1)}), done(1, {range(kB, {}), push(kA, 2, 1)})},
         "] rw"},
        {"an unknown outcome never happens", {perhaps, done(2, {range(kA, {})})}, ""},
        {"or late", {perhaps, done(2, {range(kB, {})}), done(3, {range(kA, {1})})}, ""},
        {"but not by half", {perhaps, done(2, {range(kA, {1})}), done(3, {range(kB, {})})}, "] rw"},
    });
}

}  // namespace
}  // namespace distkv::history
