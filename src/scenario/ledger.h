// Writes that each increment a key of their own, once. What is left of them at the end of a run
// shows exactly which were lost, invented or done twice.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/assembly.h"

namespace distkv::scenario {

class Ledger {
public:
    struct Write {
        std::string key;
        model::SlotId slot;
        bool refused = false;
        std::optional<std::int64_t> acknowledged = {};  // In nanoseconds of true time.
        time::Hlc stamp;
        bool is_outside_rpo = false;  // Its home has said since that all regions have it.
        std::optional<std::string> at_the_end = {};  // Empty: no such key. nullopt: not read.
    };

    Ledger(model::KeyspaceId keyspace, std::function<std::int64_t()> now)
        : keyspace_(keyspace), now_(std::move(now)) {}

    world::Task<void> write(node::Running& running);

    // Takes the homes that the node leads at their word about how far the other regions lag.
    void note_lags(node::Running& running);

    // Reads the keys that have not been read yet. No write may be under way.
    world::Task<void> read_back(node::Running& running);

    // `kept_until`: failovers have admitted that writes above this stamp may be lost.
    [[nodiscard]] std::vector<std::string> judge(time::Hlc kept_until) const;

    [[nodiscard]] const std::vector<Write>& writes() const { return writes_; }

private:
    model::KeyspaceId keyspace_;
    std::function<std::int64_t()> now_;
    std::vector<Write> writes_;
};

}  // namespace distkv::scenario
