// Runs redis-cli and redis-benchmark against the server, over real sockets.

#include <gtest/gtest.h>

#include "memory_cluster/memory_cluster.h"
#include "os/child.h"
#include "os/node.h"
#include "resp/server.h"
#include "world/off_reactor.h"

namespace distkv::resp {
namespace {

// Starts a server and runs the command, with "-p PORT" inserted after the program's name.
std::string run_beside_a_server(std::vector<std::string> words) {
    std::string output;
    auto node = os::Node::make({.node = {1}, .log_lines = [](auto) {}});
    EXPECT_TRUE(node.has_value());
    (*node)->start([&](World& world) -> Task<void> {
        memory_cluster::MemoryCluster cluster(world);
        RespService service(world, cluster);
        RespServer server(service, {.endpoint = "127.0.0.1:0"});
        EXPECT_TRUE((co_await server.start()).has_value());
        words.insert(words.begin() + 1, {"-p", std::to_string(server.port())});
        const auto ran = co_await world::off_reactor(world, [words] {
            return os::run_program({.words = words, .limit = 60s, .output_bytes_max = 100'000});
        });
        EXPECT_TRUE(ran.has_value())
            << words[0]
            << " is of the Debian package redis-tools: " << (ran ? "" : ran.error().detail);
        output = ran.value_or("");
        co_await server.stop();
    });
    (*node)->join();
    return output;
}

TEST(RealWorld, RedisCliIsAtHome) {
    const std::vector<std::pair<std::vector<std::string>, std::string>> kTable = {
        {{"PING"}, "PONG\n"},
        {{"SET", "a", "two words", "EX", "100"}, "OK\n"},
        {{"-3", "CONFIG", "GET", "save"}, "save \n"},
        {{"INCR", "n"}, "1\n"},
        {{"GET", "none"}, "\n"},
        {{"--scan"}, ""},
    };
    for (const auto& [arguments, printed] : kTable) {
        std::vector<std::string> words = {"redis-cli"};
        words.insert(words.end(), arguments.begin(), arguments.end());
        EXPECT_EQ(run_beside_a_server(words), printed) << arguments[0];
    }
}

TEST(RealWorld, RedisBenchmarkRuns) {
    const std::string output =
        run_beside_a_server({"redis-benchmark", "-t", "ping,set,get,incr,mset", "-n", "500", "-P",
                             "8", "-c", "5", "-q"});
    for (const char* test : {"PING_INLINE: ", "PING_MBULK: ", "SET: ", "GET: ", "INCR: ", "MSET"}) {
        EXPECT_NE(output.find(test), std::string::npos) << test << " in " << output;
    }
    EXPECT_EQ(output.find("rror"), std::string::npos) << output;
}

}  // namespace
}  // namespace distkv::resp
