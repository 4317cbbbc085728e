#include "commands/not_built.h"

#include <algorithm>

namespace distkv::commands {

namespace {

// clang-format off: one line each would be a page.
constexpr base::ByteView kNames[] = {
    "acl|load", "acl|save", "bgrewriteaof", "client|pause", "client|reply",
    "client|unpause", "cluster|addslots", "cluster|addslotsrange", "cluster|bumpepoch",
    "cluster|count-failure-reports", "cluster|countkeysinslot", "cluster|delslots",
    "cluster|delslotsrange", "cluster|failover", "cluster|flushslots", "cluster|forget",
    "cluster|getkeysinslot", "cluster|links", "cluster|meet", "cluster|myshardid",
    "cluster|replicas", "cluster|replicate", "cluster|reset", "cluster|saveconfig",
    "cluster|set-config-epoch", "cluster|setslot", "cluster|slaves", "command|getkeysandflags",
    "config|rewrite", "debug", "failover", "latency", "lolwut", "memory|doctor",
    "memory|malloc-stats", "memory|purge", "memory|stats", "migrate", "module", "monitor", "move",
    "pfdebug", "pfselftest", "psync", "replconf", "replicaof", "restore-asking", "script|debug",
    "shutdown", "slaveof", "swapdb", "sync", "waitaof",
};
// clang-format on
static_assert(std::ranges::is_sorted(kNames));

}  // namespace

bool is_not_built(base::ByteView name) {
    return std::ranges::binary_search(kNames, name);
}

}  // namespace distkv::commands
