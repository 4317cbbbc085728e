// A model of the commands on all types, built on standard containers. It knows nothing of cells or
// indexes, and supports only the forms of commands that type_commands.cc draws.
#pragma once

#include "workloads/support/application.h"

namespace distkv::workloads {

struct TypeModel {
    using Hash = std::map<std::string, std::int64_t>;
    using Set = std::set<std::string>;
    using List = std::vector<std::string>;
    struct SortedSet : std::map<std::string, std::int64_t> {};
    struct Bits : std::string {};
    struct HyperLogLog : std::set<std::string> {};  // With so few elements, the count is exact.
    // Its ids are 1-0, 1-1 and so on. It has at most one group.
    struct Stream {
        std::map<std::int64_t, std::string> entries;
        std::int64_t added = 0;
        bool has_group = false;
        std::int64_t undelivered = 0;                 // The first id not yet delivered.
        std::map<std::int64_t, std::string> pending;  // The consumer of each id.

        [[nodiscard]] bool empty() const { return added == 0 && !has_group; }
    };
    using Value = std::variant<Hash, Set, List, SortedSet, Bits, HyperLogLog, Stream>;

    // Moves the last element of the list ARGV[1] into the set ARGV[2], and counts it in the hash
    // ARGV[3]. It declares none of these keys.
    static constexpr std::string_view kScript =
        "local e = redis.call('rpop', ARGV[1]) "
        "return e and {e, redis.call('sadd', ARGV[2], e), redis.call('hincrby', ARGV[3], e, 1)}";
    // Does what COPY with REPLACE does, by way of DUMP and RESTORE.
    static constexpr std::string_view kCopyScript =
        "local d = redis.call('dump', KEYS[1]) "
        "return d and redis.call('restore', KEYS[2], 0, d, 'REPLACE') and 1 or 0";

    // Runs the command and returns its reply, as comparable() would make it. Keys begin with '{'.
    wire::RespValue run(const Words& words);

    std::map<std::string, Value> values;
};

// Cuts an error down to its first word, and sorts what comes in no promised order.
wire::RespValue comparable(const Words& words, wire::RespValue reply);

}  // namespace distkv::workloads
