// What a replica of Redis does to begin: PSYNC, and the RDB that may answer it.
#pragma once

#include "migrate/load.h"

namespace distkv::migrate {

struct SyncAnswer {
    bool sends_rdb = false;
    ReplicaPosition place;  // Where its commands begin.
};

// Asks for the commands from that place on. kInvalid: the source refuses.
Task<Result<SyncAnswer>> ask_to_sync(Link& link, ReplicaPosition from);

// Loads the RDB, and returns its reader. The link is then at the first command.
Task<Result<RdbReader>> load_rdb(Link& link, const Master& from, Load& load);

}  // namespace distkv::migrate
