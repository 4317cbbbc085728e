// The same words for a gateway and for Redis itself, by the thousand: the same answers must come.
// docs/commands.md lists what differs, and why; nothing of that is asked here.
//
// DISTKV_COMPARE=127.0.0.1:7001 asks a server that is running instead; its database 1 is emptied.
// DISTKV_COMPARE_LINES and DISTKV_COMPARE_SEED ask for more lines, and for others.
#include <algorithm>
#include <cstdlib>
#include <deque>
#include <numeric>

#include <gtest/gtest.h>

#include "base/rng.h"
#include "gateway/command_table.h"
#include "gateway/conversation_test.h"
#include "gateway/grammar_test.h"
#include "gateway/not_built.h"
#include "os/child.h"
#include "os/endpoint.h"
#include "os/node.h"

namespace distkv::gateway {
namespace {

using base::Rng;
using wire::RespValue;
using world::Task;
using world::World;
using namespace std::chrono_literals;

Task<RespValue> ask(Client& client, const std::string& line) {
    co_await client.send(line + "\r\n");
    co_return co_await client.value();
}

Task<Client> connect(World& world, std::string endpoint) {
    auto stream = co_await world.streams().connect(std::move(endpoint));
    EXPECT_TRUE(stream.has_value());
    co_return Client(*std::move(stream));
}

bool say_the_same(const RespValue& ours, const RespValue& theirs, const Line& line,
                  const std::vector<Line>& queued) {
    if (line.text != "EXEC" || ours.items.size() != queued.size() ||
        theirs.items.size() != queued.size() || queued.empty()) {
        return are_alike(ours, theirs, line.marks);
    }
    for (std::size_t i = 0; i < queued.size(); ++i) {
        if (!are_alike(ours.items[i], theirs.items[i], queued[i].marks)) {
            return false;
        }
    }
    return true;
}

std::uint64_t number_from(const char* variable, std::uint64_t otherwise) {
    const char* const text = std::getenv(variable);
    return text == nullptr ? otherwise : std::stoull(text);
}

// The first half is said in RESP2, the second in RESP3. It ends at the first difference.
Task<void> compare(Client& ours, Client& redis, const Grammar& grammar) {
    constexpr std::size_t kShownBytes = 600;
    const std::uint64_t lines = number_from("DISTKV_COMPARE_LINES", 4000);
    Rng rng(number_from("DISTKV_COMPARE_SEED", 1));
    std::deque<std::string> last;
    std::vector<Line> queued;
    bool in_transaction = false;
    bool speaks_resp3 = false;
    for (std::uint64_t n = 0; n < lines || in_transaction; ++n) {
        Line line = grammar.any_line(rng);
        if (line.marks.contains(in_transaction ? "alone" : "queued")) {
            continue;
        }
        if (n >= lines / 2 && !in_transaction && !std::exchange(speaks_resp3, true)) {
            static_cast<void>(co_await ask(redis, "HELLO 3"));
            static_cast<void>(co_await ask(ours, "HELLO 3"));
        }
        last.push_back(line.text.substr(0, kShownBytes) + "\n");
        while (last.size() > 15 && !last.front().starts_with("WATCH")) {
            last.pop_front();
        }
        const RespValue expected = co_await ask(redis, line.text);
        const RespValue answer = co_await ask(ours, line.text);
        if (!say_the_same(answer, expected, line, queued)) {
            ADD_FAILURE() << "here:  " << to_string(answer).substr(0, kShownBytes)
                          << "\nRedis: " << to_string(expected).substr(0, kShownBytes) << "\nafter "
                          << std::accumulate(last.begin(), last.end(), std::string())
                          << (speaks_resp3 ? " in RESP3" : "");
            co_return;
        }
        if (in_transaction && line.text == "EXEC") {
            last.clear();
        }
        in_transaction = (in_transaction || line.text == "MULTI") && line.text != "EXEC" &&
                         line.text != "DISCARD";
        if (!in_transaction) {
            queued.clear();
        } else if (expected.text == "QUEUED") {
            queued.push_back(std::move(line));
        }
    }
}

// With a Redis of its own. `talk` gets a connection with each.
void beside_redis(const std::function<Task<void>(Client& ours, Client& redis)>& talk) {
    const std::string port = [] {
        const auto held = os::listen_at({.host = "127.0.0.1", .port = 0});
        return std::to_string(os::port_of(held.value()).value());
    }();
    auto redis = os::Child::start({"redis-server", "--port", port, "--bind", "127.0.0.1", "--save",
                                   "", "--dir", testing::TempDir()});
    ASSERT_TRUE(redis.has_value()) << "redis-server is of the Debian package of that name";
    for (auto line = redis->hear(60s); !line.value_or("").contains("Ready to accept");
         line = redis->hear(60s)) {
        ASSERT_TRUE(line.has_value());
    }
    auto node = os::Node::make({.node = {1}, .log_lines = [](auto) {}});
    ASSERT_TRUE(node.has_value());
    (*node)->start([&](World& world) -> Task<void> {
        MemoryCluster cluster(world);
        Service service(world, cluster);
        RespServer server(service, {.endpoint = "127.0.0.1:0"});
        EXPECT_TRUE((co_await server.start()).has_value());
        const char* const running = std::getenv("DISTKV_COMPARE");
        {
            Client ours = co_await connect(
                world, running != nullptr ? running : "127.0.0.1:" + std::to_string(server.port()));
            Client theirs = co_await connect(world, "127.0.0.1:" + port);
            for (Client* each : {&ours, &theirs}) {
                EXPECT_EQ(co_await each->ask("SELECT 1"), "OK");
            }
            EXPECT_EQ(co_await ours.ask("FLUSHDB"), "OK");
            // A server that was running keeps what an earlier comparison has set.
            EXPECT_EQ(
                co_await ours.ask(
                    "CONFIG SET maxmemory 0 maxmemory-policy noeviction notify-keyspace-events '' "
                    "slowlog-max-len 128 slowlog-log-slower-than 10000"),
                "OK");
            co_await talk(ours, theirs);
        }
        co_await server.stop();
    });
    (*node)->join();
}

void compare_families(const std::vector<std::string>& families) {
    Grammar grammar;
    for (const std::string& family : families) {
        grammar.add(family);
    }
    beside_redis([&](Client& ours, Client& redis) { return compare(ours, redis, grammar); });
}

using RedisFamily = testing::TestWithParam<std::string>;

TEST_P(RedisFamily, AnswersTheSame) {
    compare_families({GetParam()});
}
INSTANTIATE_TEST_SUITE_P(Redis, RedisFamily, testing::ValuesIn(Grammar::families()),
                         [](const auto& each) { return each.param; });

TEST(Redis, AnswersTheSameWhenTypesAreMixedUp) {
    compare_families(Grammar::families());
}

TEST(Redis, HasNoCommandThatIsUnknownHere) {
    beside_redis([](Client&, Client& redis) -> Task<void> {
        co_await redis.send("COMMAND LIST\r\n");
        const RespValue all = co_await redis.value();
        EXPECT_GT(all.items.size(), 300U);
        for (const RespValue& each : all.items) {
            const std::size_t bar = each.text.find('|');
            const bool of_another =
                bar != std::string::npos && is_not_built(each.text.substr(0, bar));
            EXPECT_TRUE(find_command(each.text) != nullptr || is_not_built(each.text) || of_another)
                << each.text;
            EXPECT_FALSE(find_command(each.text) != nullptr && is_not_built(each.text))
                << each.text;
        }
    });
}

}  // namespace
}  // namespace distkv::gateway
