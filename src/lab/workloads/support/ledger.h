// The ledger makes writes that each increment a fresh key once. At the end of a run, the keys show
// exactly which writes were lost, invented or applied twice.
#pragma once

#include "node/assembly.h"
#include "orphans/list.h"

namespace distkv::workloads {

class Ledger {
public:
    struct Write {
        std::string key;
        SlotId slot;
        bool refused = false;
        std::optional<std::int64_t> acknowledged = {};  // In nanoseconds of true time.
        Hlc stamp;
        bool is_outside_rpo = false;  // Its home has since reported that all regions have it.
        std::optional<std::string> at_the_end = {};  // Empty: no such key. nullopt: not read.
    };

    Ledger(KeyspaceId keyspace, std::function<std::int64_t()> now)
        : keyspace_(keyspace), now_(std::move(now)) {}

    Task<void> write(node::Running& running);

    // Records the lag of the other regions, as the homes that this node leads report it.
    void note_lags(node::Running& running);

    // Reads the keys that have not been read yet. No write may be under way.
    Task<void> read_back(node::Running& running);

    // `kept_until`: failovers have admitted that writes above this stamp may be lost.
    [[nodiscard]] std::vector<std::string> check(Hlc kept_until) const;

    // Checks a failover that cut the keyspace: no write of the former home above the cut is left.
    [[nodiscard]] std::vector<std::string> check_cut(const directory::Failover& failover) const;

    // A write that is listed as an orphan must be missing. If all regions are back, every
    // acknowledged write that is missing must be listed.
    Task<void> read_orphans(node::Running& running);
    [[nodiscard]] std::vector<std::string> check_orphans(bool all_are_back) const;
    [[nodiscard]] std::size_t orphans() const { return orphans_.size(); }

    [[nodiscard]] const std::vector<Write>& writes() const { return writes_; }

private:
    [[nodiscard]] bool is_repaired(const Write& write) const;

    KeyspaceId keyspace_;
    std::function<std::int64_t()> now_;
    std::vector<Write> writes_;
    std::map<SlotId, Hlc> closed_;  // In all regions, by a partition's first slot.
    bool has_read_orphans_ = false;
    std::multimap<std::string, orphans::Listed> orphans_;  // By key.
};

}  // namespace distkv::workloads
