// `distkv check kv`: clients use a service that speaks RESP, and what they saw is judged.
#pragma once

#include "cli/output.h"
#include "time/instant.h"

namespace distkv::cli {

struct CheckKv {
    std::vector<std::string> endpoints = {"127.0.0.1:6379"};
    std::uint64_t clients = 20;
    Duration length = std::chrono::seconds(20);
    Duration skew = std::chrono::milliseconds(800);
};

inline constexpr std::uint64_t kCheckClientsMax = 1000;

Exit run_check_kv(const CheckKv& options, const Output& output);

}  // namespace distkv::cli
