#include "commands/gate.h"

#include "commands/families.h"

namespace distkv::commands {
namespace {

bool is_script(Caller caller) {
    return caller == Caller::kScript || caller == Caller::kReadOnlyScript;
}

bool is_for_subscribers(ByteView name) {
    return name.ends_with("subscribe") || name == "ping" || name == "quit" || name == "reset";
}

// A script runs in a partition, whose table lacks the commands that a node answers itself, or has
// them with the words that the node adds. A test compares this list with the node's table.
// clang-format off: one line each would be a page.
constexpr ByteView kOnlyForNodes[] = {
    "acl", "asking", "asof", "auth", "begin", "bgsave", "client", "cluster", "command", "commit",
    "config", "conflicts|list", "conflicts|report", "consistency", "delmatch", "discard", "estate",
    "eval", "eval_ro", "evalsha", "evalsha_ro", "exec", "explain", "fcall", "fcall_ro", "feed",
    "fence", "flushall", "flushdb", "function", "hello", "id", "idempotency|list", "idempotent",
    "index", "lastsave", "latency", "locks|list", "memory|stats", "monitor", "multi", "psubscribe",
    "pubsub", "punsubscribe", "quit", "readonly", "readwrite", "region", "reservation|list",
    "reset", "role", "rollback", "saga", "save", "script", "sequence", "sequences|list",
    "session", "shutdown", "slowlog", "ssubscribe", "subscribe", "sunsubscribe", "trace",
    "unsubscribe", "unwatch", "view", "waitaof", "watch", "with",
};
// clang-format on
static_assert(std::ranges::is_sorted(kOnlyForNodes));

constexpr ByteView kNotForScripts = "ERR This Redis command is not allowed from script";

// Redis lets scripts call these, so their authors need to hear why they fail here.
constexpr std::pair<ByteView, ByteView> kWhyNotForScripts[] = {
    {"flushall flushdb",
     "empties partitions one by one, so it cannot be atomic with the script; send it by itself, or "
     "DEL the keys that SCAN finds"},
    {"cluster command lastsave pubsub slowlog waitaof",
     "needs what only the client's node knows, and a script runs where its keys are; send it by "
     "itself, and pass the answer as an argument"}};

std::unexpected<Error> not_for_scripts(ByteView name) {
    for (const auto& [names, why] : kWhyNotForScripts) {
        if (is_among(name.substr(0, name.find('|')), names)) {
            return refuse("{}: {} {}", kNotForScripts, in_quotes(name), why);
        }
    }
    return refuse(kNotForScripts);
}

}  // namespace

bool is_only_for_nodes(ByteView name) {
    return name.ends_with("|help") || std::ranges::binary_search(kOnlyForNodes, name) ||
           std::ranges::binary_search(kOnlyForNodes, name.substr(0, name.find('|')));
}

std::unexpected<Error> unknown_command(wire::RespArguments words, bool is_subcommand,
                                       Caller caller) {
    std::string name = lower_case(words[0].substr(0, kNameBytesMax));
    if (is_subcommand) {
        name += "|" + lower_case(words[1].substr(0, kNameBytesMax));
    }
    if (!words[0].contains('|') && is_not_built(name)) {
        return refuse("ERR {} is {}; COMMAND LIST shows what is",
                      in_quotes(is_subcommand ? ByteView(name) : words[0]),
                      name.contains('.')
                          ? "a command of a Redis module, and is not built into DistKV"
                          : "not implemented yet");
    }
    if (is_script(caller)) {
        return is_only_for_nodes(name) ? not_for_scripts(name)
                                       : refuse("ERR Unknown Redis command called from script");
    }
    if (is_subcommand) {
        return refuse("ERR unknown subcommand {}. Try {} HELP.", in_quotes(words[1]),
                      upper_case(words[0]));
    }
    constexpr std::size_t kShownMax = 128;  // As Redis.
    std::string shown;
    for (std::size_t i = 1; i < words.size() && shown.size() < kShownMax; ++i) {
        shown += fmt::format("'{}' ", words[i].substr(0, kShownMax - shown.size()));
    }
    return refuse("ERR unknown command {}, with args beginning with: {}", in_quotes(words[0]),
                  shown);
}

std::unexpected<Error> wrong_arity(ByteView name, Caller caller) {
    if (is_script(caller) && is_only_for_nodes(name)) {
        return refuse(kNotForScripts);
    }
    return is_script(caller) ? refuse("ERR Wrong number of args calling Redis command from script")
                             : wrong_arity(name);
}

Result<void> check_caller(ByteView name, unsigned flags, Caller caller) {
    if (caller == Caller::kSubscriber && !is_for_subscribers(name)) {
        return refuse(
            "ERR Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / "
            "QUIT / RESET are allowed in this context",
            name);
    }
    if (caller == Caller::kTransaction && (flags & flag::kNoMulti) != 0) {
        return refuse("ERR Command not allowed inside a transaction");
    }
    if (is_script(caller) && (flags & flag::kNoScript) != 0) {
        return refuse(kNotForScripts);
    }
    if (caller == Caller::kReadOnlyScript && (flags & flag::kWrite) != 0) {
        return refuse("ERR Write commands are not allowed from read-only scripts.");
    }
    return {};
}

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
