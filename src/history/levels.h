// What readers of counters saw, judged by what their level promises. A counter tells exactly how
// much of its past is there: so, unlike a register, it leaves no order of writes to be guessed.
//
//   any level            A count was reached before it was answered, and is no older than the
//   answer
//                        says that it may be.
//   strong               All that was answered before the question is there.
//   bounded              So is all that was answered that long before the question.
//   session              Each guarantee by itself:
//     read your writes       what the session has counted itself is there,
//     monotonic reads        and what it has seen;
//     monotonic writes       who sees a write of a session sees what that wrote before,
//     writes follow reads    and what it had seen before.
//
// A session lives as long as its token, whoever carries that to another region. It asks one
// question at a time, and learns also by reads of other levels. Visits of one session that return
// at the same moment are one question: its parts were read in any order, so each must show what the
// session knew before, and not what another one shows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace distkv::history {

enum class Promise : std::uint8_t { kEventual, kBounded, kSession, kStrong };

// One counter was asked, or increased by one. Moments are nanoseconds of true time.
struct Visit {
    std::uint64_t session = 0;
    std::uint64_t key = 0;
    bool increments = false;
    Promise promise = Promise::kStrong;  // Of a read.
    std::int64_t age_max = 0;            // Of kBounded.
    std::int64_t called = 0;
    std::optional<std::int64_t> returned;  // Nothing: unknown; an increment may have happened.
    std::uint64_t count = 0;               // The answer; 0: there was no such key.
    std::optional<std::int64_t> age{};     // That it says it has at most.
    bool may_vanish = false;  // It may show unacknowledged writes, so it binds no later answer.
};

// In any order. A line for each answer that breaks a promise, which names the promise first.
std::vector<std::string> judge_levels(std::vector<Visit> visits);

}  // namespace distkv::history
