// Writes a keyspace and its children as commands for `redis-cli --pipe`
// (docs/decisions/0046-moving.md).
#pragma once

#include "migrate/keyspace.h"

namespace distkv::migrate {

struct Export {
    const Keyspace& from;
    // With this it also writes the changes, until the keyspace is read-only and all of them are
    // written.
    bool follows = false;
    std::function<Result<void>(ByteView commands)> write;
    Report report;
    bool takes_children = true;
    std::string region = {};  // Where the operator says that Redis is. A pinned child needs it.
};

struct Exported {
    std::uint64_t keys = 0;
    std::uint64_t changes = 0;
    std::uint64_t hidden = 0;   // Locks, sequences and their kin are left out.
    std::uint64_t omitted = 0;  // Keys, events and children that Redis lacks. Each is reported.
};

Task<Result<Exported>> export_keyspace(const Export& job);

}  // namespace distkv::migrate
