// One run of a load. The clients connect, then the clock starts. At the end no new operation
// starts, and those in flight get some time to finish.
//
//     const auto outcome = co_await load::run(world, {
//         .endpoints = {"127.0.0.1:6379"},
//         .make_conversation = [] { return std::make_unique<load::RespConversation>(); },
//         .workload = {.recipe = load::parse_recipe("a").value(), .keys = 100'000},
//         .length = 10s});
#pragma once

#include "load/stage.h"
#include "load/tally.h"
#include "load/workload.h"
#include "world/world.h"

namespace distkv::load {

struct RunOptions {
    std::vector<std::string> endpoints;  // At least one.
    MakeConversation make_conversation;
    Bytes login = {};  // An encoded AUTH request, for the connections that ask for slots.
    WorkloadOptions workload;
    std::size_t clients = 50;
    // Operations that a client has in flight. In a closed loop it waits for all answers before it
    // sends the next batch, as redis-benchmark and most clients do. Otherwise answers that arrive
    // one by one would cause requests one by one, which cost far more.
    std::size_t depth = 1;
    // Clients that share a connection do not wait for each other. For protocols that answer in any
    // order.
    std::size_t clients_a_connection = 1;
    double rate = 0;                 // Operations a second of all clients; 0: as fast as it goes.
    std::optional<Duration> length;  // None: until the workload has no more operations.
    bool cluster = false;            // Sends each key to the leader of its slot.
    bool strict = false;             // The first error ends the run.

    // Returns the CPU time of this process so far. A World does not know it.
    std::function<Duration()> processor_time = [] { return Duration{}; };
    // Is called once a second.
    std::function<void(const Tally&, Duration since_begin)> watch = [](auto&, auto) {};
};

struct Outcome {
    Tally tally;
    std::uint64_t done = 0;  // Answered before the end. Later answers count only in the tally.
    Duration took{};
    Duration processor_time{};
    std::string trouble;  // Why a connection failed, if one did.
};

// Failed operations are only counted. The run fails, with kRetry, if no server can be reached.
Task<Result<Outcome>> run(World& world, RunOptions options);

}  // namespace distkv::load
