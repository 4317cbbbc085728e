// Checks that transactions on lists are strictly serializable. They append unique numbers, and read
// whole lists. Each answer names places in a list, so no order of writes has to be guessed.
//
// Each list must have one order, in which no number is invented, refused or repeated. And there
// must be no cycle among the reasons why one transaction comes before another:
//
//     ww      it appended earlier in a list
//     wr      it appended what the other has read
//     rw      it read a list that lacks the other's number
//     time    it was answered before the other was sent
//
// A lost write is a cycle of time and rw. Half a transaction is one of wr and rw.
#pragma once

#include "base/prelude.h"

namespace distkv::history {

struct ListStep {
    std::uint64_t list = 0;
    std::uint64_t appends = 0;  // A number that no other step has; 0: the step reads.
    // These two are the answer.
    std::uint64_t length = 0;  // After an append.
    std::vector<std::uint64_t> seen = {};
};

// Moments are nanoseconds of true time.
struct ListTransaction {
    std::vector<ListStep> steps;
    std::int64_t called = 0;
    std::optional<std::int64_t> returned = {};  // nullopt: it may happen at any later time,
    bool is_refused = false;                    // unless it was refused.
};

// Takes transactions in any order. Returns the first thing that is wrong, if there is any.
std::optional<std::string> check_appends(const std::vector<ListTransaction>& all);

}  // namespace distkv::history
