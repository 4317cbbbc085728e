// Maps the numbered databases of Redis (service/cluster.h) to keyspaces, and creates the keyspace
// of a database at its first write.
//
// A client that has selected a database holds an alias in place of a keyspace id, because the
// keyspace may not exist yet, and one that is dropped comes back under another id. Each request
// resolves the alias again.
#pragma once

#include "clock/durable_clock.h"
#include "control/directory_client.h"
#include "control/probes/probes.h"
#include "model/request.h"
#include "time/budget.h"

namespace distkv::node {

class Databases {
public:
    Databases(World& world, clock::DurableClock& clock, control::DirectoryClient& directory,
              const control::Probes& probes)
        : world_(world), clock_(clock), directory_(directory), probes_(probes) {}

    static KeyspaceId alias(std::uint64_t number) { return {model::kKeyspaceIdMax + number}; }

    // Looks an alias up in this node's copy of the directory; a real id is returned as it is.
    // Returns nullopt if the copy knows no such keyspace.
    [[nodiscard]] std::optional<KeyspaceId> known(KeyspaceId chosen) const;

    // Returns nullopt if the keyspace certainly did not exist at the call, so nothing was written
    // to it. Returns kRetry if the directory does not answer.
    Task<Result<std::optional<KeyspaceId>>> find(KeyspaceId chosen, time::Budget budget);
    // Creates the keyspace if there is none. After an error nothing has been written. The error is
    // kRetry, unless no further keyspace can be created.
    Task<Result<KeyspaceId>> find_or_make(KeyspaceId chosen, time::Budget budget);

private:
    World& world_;
    clock::DurableClock& clock_;
    control::DirectoryClient& directory_;
    const control::Probes& probes_;
};

// Returns the reply of a database that was never written to; nullopt if the operations would write.
std::optional<model::Reply> reply_of_nothing(std::span<const model::Op> ops,
                                             std::span<const model::Watched> watched, World& world);

}  // namespace distkv::node
