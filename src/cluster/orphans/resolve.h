// Resolves the orphans of one keyspace. Rules decide key by key, but the keys of one lost request
// share their repair (rule.h).
//
//     open ── decide() ──► resolving ── the repair is written ──► applied
//      │ ▲                     │
//      │ └── the key changed ──┘
//      └───► discarded
//
// The list holds a repair with its request id before it is sent. After a crash any node sends it
// again under that id, and the partition runs it once.
#pragma once

#include "orphans/list.h"

namespace distkv::orphans {

struct Order {
    std::optional<directory::OrphanRule> rule = {};  // nullopt: the keyspace's rule.
    bool discards = false;
    std::string id = {};     // Empty: all orphans.
    std::uint64_t from = 0;  // The number of keys to skip.
    // It begins no more keys after this long. Reading the list does not count.
    std::optional<Duration> lasts = {};
};

// Counts the chosen orphans that were unresolved before.
struct Resolved {
    std::uint64_t applied = 0;
    std::uint64_t discarded = 0;
    std::uint64_t open = 0;
    std::optional<std::uint64_t> next;  // If the time ran out: Order::from for the next call.
};

// Under any rule it finishes interrupted repairs, and removes orphans that a second failover has
// brought back. After an error some keys may be resolved; it is safe to call it again.
Task<Result<Resolved>> resolve(const Parts& parts, List list, Order order);

// Returns a number that grows when a home of the keyspace, its policy or the level changes.
std::uint64_t changes_of(const directory::State& state, KeyspaceId keyspace);

}  // namespace distkv::orphans
