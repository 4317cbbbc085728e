// Checks histories for linearizability. A history is linearizable if each operation can be given
// one moment between its call and its return so that the answers are those of a plain register.
// Registers do not influence each other, so each key is checked alone.
//
// An operation whose outcome is unknown may have happened at any moment after its call, or never.
// One that failed never happened and is not in the history at all.
//
// The search (Wing and Gong, with Lowe's cache of configurations) places operations one by one and
// backtracks. It is exponential at worst, so it has a budget. A history that exhausts the budget is
// undecided, which proves nothing.
#pragma once

#include "base/prelude.h"

namespace distkv::history {

// The value of a register; nullopt if it was never written, or was deleted.
using Value = std::optional<std::uint64_t>;

enum class OpKind : std::uint8_t {
    kRead,
    kWrite,          // Writes `to`; nullopt deletes.
    kCompareAndSet,  // Writes `to` if the value is `from`.
};

struct Op {
    std::uint64_t client = 0;
    std::uint64_t key = 0;
    OpKind kind = OpKind::kRead;
    Value from{};
    Value to{};

    std::int64_t called = 0;
    std::optional<std::int64_t> returned;  // nullopt: unknown. Not before `called`.

    Value read{};         // The value that a read returned.
    bool swapped = true;  // Whether a compare-and-set succeeded.
};

std::string to_string(const Op& op);

struct Verdict {
    enum class Answer : std::uint8_t { kLinearizable, kViolated, kUndecided };
    Answer answer = Answer::kLinearizable;

    // For a violation: the key, and the operation at which the longest valid order gets stuck.
    std::uint64_t key = 0;
    std::string why;
};

struct Budget {
    std::uint64_t steps_max = 10'000'000;  // Per key.
};

Verdict check_linearizable(const std::vector<Op>& history, Budget budget = {});

}  // namespace distkv::history
