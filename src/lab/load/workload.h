// Chooses the next operation, as a pure function of the options and of the calls so far.
//
// Keys are numbered from 0. At the start `keys` of them exist, and each insert adds the next one.
// Reads and updates choose among the first `keys`. Only kLatest also chooses inserted keys.
#pragma once

#include "base/rng.h"
#include "load/permutation.h"
#include "load/recipe.h"
#include "load/zipf.h"

namespace distkv::load {

struct ValueSize {
    std::uint64_t min = 100;  // Bytes; each size from min to max is as likely.
    std::uint64_t max = 100;
};

struct WorkloadOptions {
    Recipe recipe;
    std::uint64_t keys = 0;  // At least 1, unless all operations are inserts.
    ValueSize size;
    std::uint64_t seed = 1;
    std::optional<std::uint64_t> operations_max;
};

struct Operation {
    Action action = Action::kRead;
    std::uint64_t key = 0;
    std::uint64_t value_bytes = 0;  // Of what it writes, if it writes.
};

class Workload {
public:
    explicit Workload(const WorkloadOptions& options);

    // Returns nullopt after `operations_max` operations.
    std::optional<Operation> next();

    // Reports that an insert has ended, well or not. A key is chosen only after its insert and all
    // earlier ones have ended, so that no read overtakes an insert.
    void inserted(std::uint64_t key) { on_the_way_.erase(key); }

private:
    Action next_action();
    std::uint64_t next_key();
    [[nodiscard]] std::uint64_t readable() const {
        return on_the_way_.empty() ? inserts_ : *on_the_way_.begin();
    }

    WorkloadOptions options_;
    base::Rng rng_;
    Permutation scattered_;
    Zipf zipf_;
    std::uint64_t asked_ = 0;
    std::uint64_t in_turn_ = 0;           // The next key of kSequential.
    std::uint64_t inserts_ = 0;           // The key of the next insert.
    std::set<std::uint64_t> on_the_way_;  // Keys whose inserts are in flight.
};

}  // namespace distkv::load
