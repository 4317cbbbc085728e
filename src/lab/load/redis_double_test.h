// A server on the simulated planet that speaks as much of RESP as a load needs, and misbehaves as a
// test wants it to.
#pragma once

#include "load/run.h"
#include "wire/resp/resp_request.h"
#include "world/world.h"

namespace distkv::load {

class RedisDouble {
public:
    explicit RedisDouble(World& world) : world_(world), scope_(world.scheduler()) {}

    // What a batch of requests waits before it is answered.
    std::function<Duration()> rest = [] { return 1ms; };
    // Answers instead of the store, as bytes on the wire; "": hangs up.
    std::function<std::optional<std::string>(wire::RespArguments)> instead = [](auto) {
        return std::nullopt;
    };

    std::map<std::string, std::string> store;
    std::vector<std::string> heard;  // "GET key:000000000001"
    std::size_t under_way_most = 0;  // Requests of one batch.
    std::size_t connections = 0;

    Task<void> serve(std::string endpoint);

private:
    Task<void> speak(std::unique_ptr<world::Stream> stream);
    std::string answer(wire::RespArguments request);

    World& world_;
    world::Scope scope_;
};

// Runs a story on a planet of one calm node, called "node-1". The servers stand when it begins, at
// ports 7001 and 7002.
using Story = std::function<Task<void>(World&, RedisDouble&, RedisDouble&)>;
void play(const Story& story);

// A run against "node-1:7001" for two seconds, with what the test changes.
RunOptions options_for(std::string_view workload);

}  // namespace distkv::load
