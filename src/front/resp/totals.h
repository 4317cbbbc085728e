// What the reactors of a node have counted about their RESP clients, since CONFIG RESETSTAT.
#pragma once

#include "resp/service.h"

namespace distkv::resp {

struct Totals {
    struct Calls {
        std::uint64_t count = 0;
        std::uint64_t rejected = 0;
        std::uint64_t failed = 0;
        Duration took{};
        std::optional<metrics::Histogram> latencies;
    };

    std::map<ByteView, std::uint64_t> fields;  // By their names in INFO; kbps in bytes.
    std::map<std::size_t, Calls> calls;        // By their places in all_commands().
    std::map<std::string, std::uint64_t> errors;
};

// Leaves out a reactor that does not answer.
Task<Totals> totals_of_node(RespService& service);

}  // namespace distkv::resp
