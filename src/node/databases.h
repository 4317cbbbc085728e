// The databases of gateway/database.h: which keyspaces they are, and how they come into being.
//
// Whoever has chosen one holds a stand-in for the id of its keyspace, because there may be none
// yet, and a dropped one comes back under another id. It is looked up anew for each request.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "clock/durable_clock.h"
#include "control/directory_client.h"
#include "control/hails.h"
#include "model/request.h"
#include "time/budget.h"

namespace distkv::node {

class Databases {
public:
    Databases(world::World& world, clock::DurableClock& clock, control::DirectoryClient& directory,
              const control::Hails& hails)
        : world_(world), clock_(clock), directory_(directory), hails_(hails) {}

    static model::KeyspaceId stand_in(std::uint64_t number) {
        return {model::kKeyspaceIdMax + number};
    }

    // By the copy of the directory that is here; ids of keyspaces are what they are. Nothing: it
    // knows of none.
    [[nodiscard]] std::optional<model::KeyspaceId> known(model::KeyspaceId chosen) const;

    // Nothing: there was none for certain when this was called, so nobody has written anything.
    // kRetry: the directory does not say.
    world::Task<base::Result<std::optional<model::KeyspaceId>>> find(model::KeyspaceId chosen,
                                                                     time::Budget budget);
    // Makes it if there is none. An error: nothing has been written; kRetry unless there cannot be
    // another keyspace.
    world::Task<base::Result<model::KeyspaceId>> find_or_make(model::KeyspaceId chosen,
                                                              time::Budget budget);

private:
    world::World& world_;
    clock::DurableClock& clock_;
    control::DirectoryClient& directory_;
    const control::Hails& hails_;
};

// What is answered where nothing has ever been written; nothing: the operations would write.
std::optional<model::Reply> reply_of_nothing(std::span<const model::Op> ops,
                                             std::span<const model::Watched> watched,
                                             world::World& world);

}  // namespace distkv::node
