// Against a real node with TLS and a password. tests/system/cpp_client.py starts it.
#include "distkv/client.h"

#include <cstdlib>
#include <functional>
#include <thread>

#include <gtest/gtest.h>

#include "cache.h"
#include "connection.h"

namespace distkv::client {
namespace {

using namespace std::chrono_literals;
using Kind = Error::Kind;

const std::string kNode = std::string("localhost:") + std::getenv("PORT");

Options login() {
    Options options;
    options.ca_file = std::getenv("CA");
    options.password = std::getenv("PASSWORD");
    return options;
}

std::optional<Kind> failure_of(const std::function<void()>& call) {
    try {
        call();
        return std::nullopt;
    } catch (const Error& error) {
        return error.kind();
    }
}

TEST(Client, IsNeverStalerThanItIsAllowedToBe) {
    Client reader({kNode}, login());
    Client writer({kNode}, login());
    EXPECT_EQ(reader.get_within("a", 1h), std::nullopt);
    writer.set("a", "1");
    EXPECT_EQ(reader.get_within("a", 1h), std::nullopt);
    EXPECT_EQ(reader.counts().hit_rate(), 0.5);
    std::this_thread::sleep_for(300ms);
    EXPECT_EQ(reader.get_within("a", 300ms), "1");
    reader.set("a", "2");
    EXPECT_EQ(reader.get_within("a", 1h), "2") << "its own write";
    writer.run({"FLUSHDB"});
    std::this_thread::sleep_for(300ms);
    EXPECT_EQ(reader.get_within("a", 300ms), std::nullopt);
}

TEST(Client, ACachedValueExpiresByItself) {
    Client client({kNode}, login());
    client.run({"SET", "b", "v", "PX", "500"});
    client.get_within("b", 1h);
    std::this_thread::sleep_for(502ms);
    EXPECT_EQ(client.get_within("b", 1h), std::nullopt);
}

TEST(Client, TakesItsSessionButNotItsCacheToTheNextConnection) {
    Client client({"localhost:1", kNode}, login());
    client.set("c", "old");
    client.get_within("c", 1h);
    const std::string token = client.session_token();
    Connection other(kNode, login());
    other.send(
        {{"AUTH", login().password}, {"CLIENT", "KILL", "TYPE", "normal"}, {"SET", "c", "new"}});
    for (int i = 0; i < 3; ++i) {
        EXPECT_NE(other.receive().kind, Reply::Kind::kError);
    }
    EXPECT_EQ(failure_of([&] { client.set("d", "v"); }), Kind::kUnknown);
    client.run({"PING"});
    EXPECT_EQ(client.session_token(), token);
    EXPECT_EQ(client.get_within("c", 1h), "new");
}

TEST(Client, RunsAnyCommandAtAnyLevel) {
    Client client({kNode}, login());
    const std::string large(1 << 20, '\n');
    client.set("e", large);
    client.get_within("e", 1s);
    for (const Level level : {Level::kStrong, Level::kQuorum, Level::kCausal, Level::kSession,
                              Level::kPrefix, Level::kEventual}) {
        EXPECT_TRUE(client.get("e", level) == large);
    }
    EXPECT_EQ(client.get("e", Level::kNone), std::nullopt);
    const auto replies =
        client.pipeline({{"MULTI"}, {"HSET", "f", "k", "v"}, {"HGETALL", "f"}, {"EXEC"}});
    EXPECT_EQ(replies[3].items.at(1).items.at(1).text, "v");
    client.run({"BEGIN"});
    client.set("g", "v");
    client.run({"COMMIT"});
    EXPECT_EQ(client.get("g"), "v");
    EXPECT_EQ(failure_of([&] { client.get_within("f", 1s); }), Kind::kRefused);
    EXPECT_EQ(failure_of([&] { client.run({"select", "1"}); }), Kind::kRefused);
    EXPECT_EQ(failure_of([&] { client.run({"MULTI"}); }), Kind::kRefused);
}

TEST(Client, SurvivesOddPipelines) {
    Client client({kNode}, login());
    EXPECT_EQ(
        client.pipeline(std::vector<Command>(4000, {"ECHO", std::string(10'000, 'x')})).size(),
        4000U);
    EXPECT_EQ(failure_of([&] { client.pipeline({{"MULTI"}, {"DISCARD", "x"}}); }), Kind::kUnknown);
    EXPECT_EQ(client.get("missing"), std::nullopt);
}

TEST(Client, ChecksTheNodeAndIsChecked) {
    Options wrong = login();
    wrong.password = "wrong";
    EXPECT_EQ(failure_of([&] { Client({kNode}, wrong).get("a"); }), Kind::kRefused);
    const std::string unnamed = std::string("127.0.0.2:") + std::getenv("PORT");
    try {
        Client({unnamed}, login()).get("a");
        ADD_FAILURE() << "the certificate does not name that address";
    } catch (const Error& error) {
        EXPECT_EQ(error.what(), unnamed + ": IP address mismatch");
    }
}

TEST(Cache, DropsTheLeastRecentlyUsed) {
    Cache cache(2 * Cache::Entry{"a", "v", 1h}.bytes());
    cache.put({"a", "v", 1h});
    cache.put({"b", "v", 1h});
    cache.find("a", 0s);
    cache.put({"c", "v", 1h});
    cache.put({"d", std::string(1000, 'v'), 1h});
    EXPECT_TRUE(cache.find("a", 0s) && cache.find("c", 0s));
    EXPECT_FALSE(cache.find("b", 0s) || cache.find("d", 0s));
}

}  // namespace
}  // namespace distkv::client
