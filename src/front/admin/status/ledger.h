// The ledger of a node counts the traffic of pinned keyspaces, by region (decision 51). It is the
// sum of what its file had at the start, and what each reactor's coordinator::Border has counted
// since. The borders themselves begin at zero, as the counters of Prometheus must.
#pragma once

#include "admin/status/own_facts.h"

namespace distkv::admin {

// The contents of a node's file `ledger`, as JSON. Keyspaces can be renamed, so a line holds the id
// of its keyspace in place of the name.
struct KeptLedger {
    std::string since;
    std::vector<LedgerLine> lines = {};
    Fields fields() { return {{"since", since}, {"lines", lines}}; }
};

class LedgerKeeper {
public:
    explicit LedgerKeeper(const WatchParts& parts) : parts_(parts) {}

    // Returns this node's lines for a keyspace and for those that are derived from it.
    Task<Result<NodeLedger>> node_ledger(KeyspaceId keyspace);
    // Writes the node's ledger if it has changed. Only one call may be under way.
    Task<Result<void>> save_ledger();

private:
    Task<Result<KeptLedger>> whole_ledger();

    const WatchParts& parts_;
    WallTime started_ = parts_.world.wall_now();
    std::optional<KeptLedger> earlier_ledger_;  // What the file had when the node started.
    Bytes saved_ledger_;
    world::Counterparts<LedgerKeeper> reactors_{parts_.world, *this};
};

}  // namespace distkv::admin
