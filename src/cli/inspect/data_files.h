// The verbs that read the data directory of a stopped node. They change nothing, and report a
// damaged directory instead of failing on it.
#pragma once

#include "cli/output.h"

namespace distkv::cli {

// For `distkv log verify` and `distkv log dump`.
struct LogQuestion {
    std::string directory;               // A node's data directory, or the log's own.
    std::optional<std::uint64_t> group;  // For dump: only this group.
};

// Exit code 1 when the log is damaged, 2 when there is no log.
Result<Exit> run_log_verify(const LogQuestion& question, const Output& output);
Result<Exit> run_log_dump(const LogQuestion& question, const Output& output);

// For `distkv store verify` and `distkv store stats`.
struct StoreQuestion {
    std::string directory;  // The store's own directory.
};

// Exit code 1 when something is damaged, 2 when there is no store.
Result<Exit> run_store_verify(const StoreQuestion& question, const Output& output);
Result<Exit> run_store_stats(const StoreQuestion& question, const Output& output);

}  // namespace distkv::cli
