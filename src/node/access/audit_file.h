// The file `audit.log` in the data directory: one JSON object on each line, for each entry of the
// node's service::AuditLog. At 16 MiB it becomes `audit.log.1`, which replaces the one before.
//
// A flood must not push out the entries of other users. So each user has a daily share of that
// file, and its further entries go to `audit-KIND-USER.log`, which is replaced in the same way.
//
// No request waits for it, so a crash can lose its last lines.
#pragma once

#include "service/audit_log.h"

namespace distkv::node {

// The system's journal or a syslog daemon, which gets a copy of each line in a datagram.
struct AuditReceiver {
    bool is_journal = false;
    // It never waits, and fails if the receiver is absent or its queue is full. It is null if the
    // entries are not forwarded.
    std::function<Result<void>(ByteView datagram)> send = nullptr;
};

Task<void> write_audit_file(World& world, service::AuditLog& log, AuditReceiver receiver = {});

}  // namespace distkv::node
