#include "history/levels.h"

#include <iterator>

#include <gtest/gtest.h>

namespace distkv::history {
namespace {

constexpr std::uint64_t kX = 1;
constexpr std::uint64_t kY = 2;

// Each visit takes from 10 * `at` to 10 * `at` + 5.
Visit read(std::int64_t at, std::uint64_t session, std::uint64_t key, std::uint64_t count,
           Promise promise = Promise::kSession, std::int64_t age_max = 0) {
    return {.session = session,
            .key = key,
            .promise = promise,
            .age_max = age_max,
            .called = 10 * at,
            .returned = 10 * at + 5,
            .count = count};
}
Visit add(std::int64_t at, std::uint64_t session, std::uint64_t key, std::uint64_t count) {
    Visit visit = read(at, session, key, count);
    visit.increments = true;
    return visit;
}

struct Case {
    std::string_view name;
    std::vector<Visit> visits;
    std::string_view expected;  // The broken promise, which starts the only line.
};
std::vector<Case> of_sessions() {
    return {
        {"nothing was done", {}, ""},
        {"all is seen at once", {add(1, 1, kX, 1), read(2, 1, kX, 1), read(3, 2, kX, 1)}, ""},
        {"others may be late", {add(1, 1, kX, 1), read(2, 2, kX, 0), read(3, 2, kX, 1)}, ""},

        {"the own write is not there",
         {add(1, 1, kX, 1), read(2, 1, kX, 0)},
         "read your writes: session 1 saw counter 1 at 0, and 1 was promised"},
        {"unless no session was requested",
         {add(1, 1, kX, 1), read(2, 1, kX, 0, Promise::kEventual)},
         ""},

        {"what was seen is gone",
         {add(1, 1, kX, 1), read(2, 2, kX, 1), read(3, 2, kX, 0)},
         "monotonic reads: session 2"},
        {"also if it was seen by chance",
         {add(1, 1, kX, 1), read(2, 2, kX, 1, Promise::kEventual), read(3, 2, kX, 0)},
         "monotonic reads: session 2"},

        {"the second write of a session without the first",
         {add(1, 1, kX, 1), add(2, 1, kY, 1), read(3, 2, kY, 1), read(4, 2, kX, 0)},
         "monotonic writes: session 2"},
        {"the first without the second is fine",
         {add(1, 1, kX, 1), add(2, 1, kY, 1), read(3, 2, kX, 1), read(4, 2, kY, 0)},
         ""},
        {"unless both were asked for at once",
         {add(1, 1, kX, 1), add(2, 1, kY, 1), read(3, 2, kY, 1), read(3, 2, kX, 0)},
         ""},
        {"which must show what was known before",
         {add(1, 1, kX, 1), read(2, 2, kX, 1), read(3, 2, kY, 0), read(3, 2, kX, 0)},
         "monotonic reads: session 2"},
        {"a write is seen while its writer still waits",
         {add(1, 1, kX, 1),
          {.session = 1, .key = kY, .increments = true, .called = 20, .returned = 90, .count = 1},
          read(3, 2, kY, 1),
          read(4, 2, kX, 0)},
         "monotonic writes: session 2"},

        {"an answer without what it answers",
         {add(1, 1, kX, 1), read(2, 2, kX, 1), add(3, 2, kY, 1), read(4, 3, kY, 1),
          read(5, 3, kX, 0)},
         "writes follow reads: session 3"},
        {"over two hops",
         {add(1, 1, kX, 1), read(2, 2, kX, 1), add(3, 2, kY, 1), read(4, 3, kY, 1),
          add(5, 3, kY, 2), read(6, 4, kY, 2), read(7, 4, kX, 0)},
         "writes follow reads: session 4"},
    };
}
std::vector<Case> of_other_levels() {
    return {
        {"older than it may be",
         {add(1, 1, kX, 1), read(5, 2, kX, 0, Promise::kBounded, 20)},
         "bounded: session 2"},
        {"as old as it may be", {add(1, 1, kX, 1), read(5, 2, kX, 0, Promise::kBounded, 40)}, ""},
        {"older than it says",
         {add(1, 1, kX, 1),
          {.session = 2,
           .key = kX,
           .promise = Promise::kEventual,
           .called = 50,
           .returned = 55,
           .age = 20}},
         "age: session 2"},
        {"strong without what was answered",
         {add(1, 1, kX, 1), read(2, 2, kX, 0, Promise::kStrong)},
         "strong: session 2"},
        {"counted twice",
         {add(1, 1, kX, 1), add(2, 2, kX, 1)},
         "strong: session 2 saw counter 1 at 1, and 2 was promised"},

        {"never was",
         {add(1, 1, kX, 1), read(2, 2, kX, 2, Promise::kEventual)},
         "any level: session 2 saw counter 1 at 2, and only 1 had been requested"},
        {"unless a client may have asked",
         {{.session = 1, .key = kX, .increments = true, .called = 0, .returned = {}, .count = 0},
          add(1, 1, kX, 1),
          read(2, 2, kX, 2, Promise::kEventual)},
         ""},
    };
}

TEST(Levels, EachPromiseIsJudgedByItself) {
    std::vector<Case> cases = of_sessions();
    std::ranges::move(of_other_levels(), std::back_inserter(cases));
    for (const auto& [name, visits, expected] : cases) {
        const auto found = check_levels(visits);
        EXPECT_EQ(found.size(), expected.empty() ? 0U : 1U) << name;
        EXPECT_TRUE(found.empty() || found.front().starts_with(expected))
            << name << ": " << (found.empty() ? "nothing found" : found.front());
    }
}

}  // namespace
}  // namespace distkv::history
