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

// The journal of the system, or a syslog daemon. It gets each line too, in a datagram.
struct AuditReceiver {
    bool is_journal = false;
    // Never waits. Fails if the receiver is absent, or its queue is full. Null: no receiver.
    std::function<Result<void>(ByteView datagram)> send = nullptr;
};

Task<void> write_audit_file(World& world, service::AuditLog& log, AuditReceiver receiver = {});

}  // namespace distkv::node
