// `distkv store verify` and `distkv store stats`: inspect the store of a stopped node. They change
// nothing, and report a damaged directory instead of failing on it.
#pragma once

#include "cli/output.h"

namespace distkv::cli {

struct StoreQuestion {
    std::string directory;  // The store's own directory.
};

// Exit code 1 when something is damaged, 2 when there is no store.
Result<Exit> run_store_verify(const StoreQuestion& question, const Output& output);
Result<Exit> run_store_stats(const StoreQuestion& question, const Output& output);

}  // namespace distkv::cli
