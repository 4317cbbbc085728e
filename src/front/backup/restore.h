// Restores backups (docs/decisions/0045-backups.md). It overwrites no key, and changes nothing
// before all files that it needs have proved sound. If it is killed, it may be run again.
#pragma once

#include "admin/calls.h"
#include "backup/archive.h"

namespace distkv::backup {

struct RestoreOptions {
    // Empty: the whole cluster if the place has that, or else its only keyspace.
    std::string keyspace = {};
    std::string as = {};             // Empty: under its own name.
    std::optional<Hlc> moment = {};  // Else the newest.
    bool takes_children = true;
};

struct Restored {
    std::string keyspace;
    Hlc moment;
};

struct RestoreOutcome {
    std::vector<Restored> restored = {};
    // The keyspaces that have no backup here. If there are any, the restore has failed.
    std::string lacks = {};
};

Task<Result<RestoreOutcome>> restore(admin::Calls& calls, const Archive& archive,
                                     RestoreOptions options, const Reporter& reporter);

}  // namespace distkv::backup
