// A shop whose home, Virginia, is cut off. Ireland takes over, and Virginia returns.
#pragma once

#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {

// What a client beside one node can do.
struct Shopper {
    node::Running& node;

    [[nodiscard]] model::Context context(Duration timeout = 3s) const;
    // Returns the answer as text: a value, a number, "ok", "nil", or "unknown" or "failed".
    Task<std::string> ask(std::string key, model::Action action, Duration timeout = 3s) const;
    Task<std::string> get(std::string key) const { return ask(std::move(key), model::Get()); }
    Task<std::string> add(std::string key, std::int64_t by) const {
        return ask(std::move(key), model::Increment{by});
    }
    Task<std::string> set(std::string key, std::string value) const {
        return ask(std::move(key), model::Set{.value = std::move(value)});
    }
    // Returns those members of each orphan in /v1/orphans: "a b; a b".
    Task<std::string> orphans(std::vector<std::string> members) const;
    Task<std::string> resolve(std::string json) const;
};

class SplitBrain : public ThreeNodes {
public:
    static constexpr std::uint64_t kOldHome = 1;
    static constexpr std::uint64_t kNewHome = 2;
    static constexpr std::uint64_t kThird = 3;

    static constexpr Duration kBefore = 17s;
    static constexpr Duration kSplit = 20s;
    static constexpr Duration kTakenOver = 38s;
    static constexpr Duration kReturns = 42s;
    static constexpr Duration kSettled = 62s;

    // The shop is in the first `regions` of three. It fails over even with loss. With a
    // `prefix`, it is a child of the default keyspace.
    SplitBrain(directory::Acknowledge acknowledge, directory::OrphanRule rule,
               std::uint64_t regions = 3, std::uint64_t partitions = 1,
               const std::string& prefix = "");

    void act(Duration when, std::uint64_t node, std::function<Task<void>(Shopper)> what);
    // An act of one request, which must get that answer.
    void expect(Duration when, std::uint64_t node, const model::Op& op, const std::string& answer);
    // The node loses its power, and starts again a moment later.
    void crash(Duration when, std::uint64_t node);
};

}  // namespace distkv::scenario::test
