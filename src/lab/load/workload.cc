#include "load/workload.h"

namespace distkv::load {
namespace {

constexpr double kTheta = 0.99;  // As YCSB.

}  // namespace

Workload::Workload(const WorkloadOptions& options)
    : options_(options),
      rng_(options.seed),
      scattered_(std::max<std::uint64_t>(1, options.keys)),
      zipf_(std::max<std::uint64_t>(1, options.keys), kTheta),
      inserts_(options.keys) {
    CHECK(options.keys > 0 || options.recipe.percent[static_cast<int>(Action::kInsert)] == 100);
    CHECK(options.size.min <= options.size.max);
}

std::optional<Operation> Workload::next() {
    if (options_.operations_max && asked_ == *options_.operations_max) {
        return std::nullopt;
    }
    ++asked_;
    const Action action = next_action();
    Operation operation{.action = action,
                        .key = action == Action::kInsert ? inserts_++ : next_key()};
    if (action == Action::kInsert) {
        on_the_way_.insert(operation.key);
    }
    if (action != Action::kRead) {
        const ValueSize& size = options_.size;
        operation.value_bytes =
            size.min + (size.min == size.max ? 0 : rng_.below(size.max - size.min + 1));
    }
    return operation;
}

Action Workload::next_action() {
    std::uint64_t drawn = rng_.below(100);
    std::size_t action = 0;
    while (drawn >= options_.recipe.percent[action]) {
        drawn -= options_.recipe.percent[action++];
        CHECK(action < kActions, "the shares add up to 100");
    }
    return static_cast<Action>(action);
}

std::uint64_t Workload::next_key() {
    switch (options_.recipe.distribution) {
        case Distribution::kUniform:
            return rng_.below(options_.keys);
        case Distribution::kZipfian:
            return scattered_(zipf_.draw(rng_) - 1);
        case Distribution::kLatest:
            if (zipf_.ranks() != readable()) {
                zipf_.set_ranks(readable());
            }
            return readable() - zipf_.draw(rng_);
        case Distribution::kSequential:
            return in_turn_++ % options_.keys;
    }
    CHECK(false, "no such distribution");
    return 0;
}

}  // namespace distkv::load
