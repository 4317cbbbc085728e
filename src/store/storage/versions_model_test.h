// Tests the versioned store against a model, on any engine. A seed makes a plan: the concurrent
// writes of three regions, in an order in which a fourth place may receive them. The plan is the
// log of the store under test. The store applies a prefix of it, answers all kinds of reads, and
// crashes. It must then know which prefix it holds, and continue from there as a replica does.
#pragma once

#include "crdt/merge.h"
#include "model/key_name.h"
#include "storage/engine_conformance_test.h"

namespace distkv::storage::versions {

struct Arrival {
    model::KeyName name;
    crdt::Effects effects;
    model::Dot dot;
};

struct Plan {
    std::vector<Arrival> arrivals;

    [[nodiscard]] model::VersionVector seen_after(std::size_t count) const;

    // Returns a key's state from those of the first `count` arrivals that `as_of` covers (null:
    // all).
    [[nodiscard]] crdt::KeyState key_after(std::size_t count, const model::KeyName& name,
                                           const model::VersionVector* as_of) const;
    [[nodiscard]] std::vector<model::KeyName> names() const;
};

Plan make_plan(std::uint64_t seed, std::size_t arrivals);

// Returns the visible content of a key. It is empty if the key does not exist.
Bytes content_of(const crdt::KeyState& state);
// Returns the visible amounts of a key's elements. Deleting the key removes them.
std::vector<std::pair<crdt::Field, crdt::Amount>> amounts_of(const crdt::KeyState& state);

// Returns whether the row is the written effect. It may have learnt more about other writes.
bool is_version_of(const crdt::Effect& row, const crdt::Effect& effect);

struct Ledger {
    std::uint64_t seed = 0;
    Plan plan;
    std::uint64_t lives = 0;
    std::size_t floor = 0;  // The number of arrivals acknowledged as durable.
    std::vector<std::string> problems;
    std::map<std::string, std::uint64_t> done;
};

// Runs one life of `steps` operations.
Task<void> live(World& world, conformance::Stores& stores, Ledger& ledger, std::size_t steps);

}  // namespace distkv::storage::versions
