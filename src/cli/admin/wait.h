// How a verb waits for a change that it has made, and that the cluster carries out by itself.
#pragma once

#include "admin/api/pending.h"
#include "cli/admin/admin_client.h"
#include "cli/options.h"

namespace distkv::cli {

struct WaitOptions {
    bool is_wanted = false;
    Duration timeout = std::chrono::minutes(1);  // Any progress starts it anew.
};

// Adds --wait and --timeout.
Verb with_wait(Verb verb, WaitOptions& options);

// Says what is missing now. An error ends the wait if it is kInvalid, and else counts as missing.
using LookForPending = std::function<Task<Result<admin::PendingList>>()>;

// Looks until nothing is missing, and shows what is after two seconds. The error after `timeout`
// without progress names it too.
Task<Result<void>> await_nothing_pending(World& world, LookForPending look, Duration timeout,
                                         const Output& output);

// With --wait, returns when every region serves the keyspace as it is set now, and has the writes
// that were made before this call. Without a keyspace, the same for all.
Task<Result<void>> wait_if_wanted(const AdminClient& client, std::optional<std::string> keyspace,
                                  const WaitOptions& options, const Output& output);

}  // namespace distkv::cli
