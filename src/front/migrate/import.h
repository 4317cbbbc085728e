// Moves one database of Redis or Valkey, or of a cluster of them, into an empty or new keyspace
// (docs/decisions/0046-moving.md). The keyspace is closed to clients until all is there.
#pragma once

#include "migrate/keyspace.h"

namespace distkv::migrate {

struct Import {
    const Keyspace& into;
    // The source's database. If it is unset, database 0 is taken, and a key in any other one stops
    // the import.
    std::optional<std::uint64_t> database;
    Report report;
};

struct Imported {
    std::uint64_t keys = 0;       // Of the last full copy that this process has made.
    std::uint64_t commands = 0;   // That followed it.
    std::uint64_t compared = 0;   // How often a key was found equal.
    std::uint64_t libraries = 0;  // Of functions.
    std::uint64_t elsewhere = 0;  // The keys and writes of other databases.
};

struct RdbFile {
    std::uint64_t bytes = 0;
    // Returns some bytes from that offset on; none at the end.
    std::function<Result<Bytes>(std::uint64_t offset)> read;
    bool may_lack_checksum = false;
};

// Checks the whole file before it changes anything.
Task<Result<Imported>> import_file(const Import& import, RdbFile file);
Task<Result<Imported>> import_once(const Import& import, Server source);
// Copies the source and follows its writes. It returns after finish_import() has asked it to open
// the keyspace. It goes on where an earlier call has stopped, even one of another process.
Task<Result<Imported>> import_and_follow(const Import& import, Server source);

struct ImportStatus {
    std::string stage;       // "copying", "comparing" or "following".
    std::uint64_t done = 0;  // The keys of that stage.
    std::uint64_t total = 0;
    std::uint64_t lag_ms = 0;
};
// Waits for the next sign of life of the import that follows.
Task<Result<ImportStatus>> import_status(const Keyspace& into);

// Returns how many keys were left to compare.
Task<Result<std::uint64_t>> finish_import(const Keyspace& into, const Report& report);

}  // namespace distkv::migrate
