#include "commands/not_built.h"

namespace distkv::commands {

namespace {

// clang-format off: one line each would be a page.
constexpr ByteView kNames[] = {
    "acl|load", "acl|save", "arcount", "ardel", "ardelrange", "arget", "argetrange", "argrep",
    "arinfo", "arinsert", "arlastitems", "arlen", "armget", "armset", "arnext", "arop", "arring",
    "arscan", "arseek", "arset", "bgrewriteaof", "client|capa", "client|import-source",
    "clusterscan", "cluster|addslots", "cluster|addslotsrange", "cluster|bumpepoch",
    "cluster|cancelslotmigrations", "cluster|count-failure-reports", "cluster|countkeysinslot",
    "cluster|delslots", "cluster|delslotsrange", "cluster|failover", "cluster|flushslot",
    "cluster|flushslots", "cluster|forget", "cluster|getkeysinslot", "cluster|getslotmigrations",
    "cluster|links", "cluster|meet", "cluster|migrateslots", "cluster|migration",
    "cluster|myshardid", "cluster|replicas", "cluster|replicate", "cluster|reset",
    "cluster|saveconfig", "cluster|set-config-epoch", "cluster|setslot", "cluster|slaves",
    "cluster|slot-stats", "cluster|syncslots", "commandlog", "command|getkeysandflags",
    "config|rewrite", "debug", "failover", "hotkeys", "increx", "latency|graph", "lolwut",
    "memory|doctor", "memory|malloc-stats", "memory|purge", "migrate", "module", "move", "pfdebug",
    "pfselftest", "psync", "replconf", "replicaof", "restore-asking", "script|debug", "script|show",
    "slaveof", "swapdb", "sync", "trimslots", "vadd", "vcard", "vdim", "vemb", "vgetattr", "vinfo",
    "vismember", "vlinks", "vrandmember", "vrange", "vrem", "vsetattr", "vsim", "xcfgset",
    "xidmprecord", "xnack",
};
// clang-format on
static_assert(std::ranges::is_sorted(kNames));

// The modules that come with Redis 8: JSON, search, probabilistic types and time series.
constexpr ByteView kPrefixesOfModules[] = {"_ft.",  "bf.",      "cf.",   "cms.", "ft.",
                                           "json.", "tdigest.", "topk.", "ts."};

}  // namespace

bool is_not_built(ByteView name) {
    return std::ranges::binary_search(kNames, name) ||
           std::ranges::count(kPrefixesOfModules, name.substr(0, name.find('.') + 1)) > 0;
}

}  // namespace distkv::commands
