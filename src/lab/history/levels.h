// Checks what readers of counters saw against the promises of their consistency level. A counter's
// value tells exactly which writes it contains, so no order of writes has to be guessed.
//
//   any level            A count was reached before it was answered, and is no older than the
//                        answer says that it may be.
//   strong               It includes all that was answered before the question.
//   bounded              It includes all that was answered age_max before the question.
//   session              Each guarantee is checked separately. The count includes:
//     read your writes       the session's own increments;
//     monotonic reads        all that the session has seen;
//     monotonic writes       with any write, all that its session had written before;
//     writes follow reads    with any write, all that its session had seen before.
//
// A session lives as long as its token, even if that is carried to another region. It asks one
// question at a time, and also learns from reads of other levels. Visits of one session that return
// at the same moment are one question. Its parts were read in any order, so each must show what the
// session knew before, but need not show what another part shows.
#pragma once

#include "base/prelude.h"

namespace distkv::history {

enum class Promise : std::uint8_t { kEventual, kBounded, kSession, kStrong };

// One read or increment of one counter. Moments are nanoseconds of true time.
struct Visit {
    std::uint64_t session = 0;
    std::uint64_t key = 0;
    bool increments = false;
    Promise promise = Promise::kStrong;  // For reads only.
    std::int64_t age_max = 0;            // For kBounded only.
    std::int64_t called = 0;
    std::optional<std::int64_t> returned;  // nullopt: unknown; an increment may have happened.
    std::uint64_t count = 0;               // The answer; 0: there was no such key.
    std::optional<std::int64_t> age{};     // The maximal age that the answer claims.
    bool may_vanish = false;  // It may show unacknowledged writes, so it binds no later answer.
};

// Takes visits in any order. Returns a line for each broken promise, starting with its name.
std::vector<std::string> check_levels(std::vector<Visit> visits);

}  // namespace distkv::history
