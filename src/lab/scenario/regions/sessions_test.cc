// A client finds in any region what it was shown in another, even if that region lags.
#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario::test {
namespace {

constexpr Duration kBegin = 20s;
constexpr Duration kSessionTimeout = 5s;

Task<std::string> say(RespClient& client, std::vector<std::string> words) {
    const auto reply = co_await client.ask(std::move(words), kSessionTimeout);
    co_return reply ? reply->text : reply.error().detail;
}

// Returns the session token of an answer over HTTP.
Task<std::string> token_of(World& world, std::string target) {
    const auto said = co_await ask_http(world, 1, {.target = std::move(target)}, kSessionTimeout);
    for (const admin::HttpText& field : said.fields) {
        if (field.name == "X-DistKV-Session") {
            co_return field.value;
        }
    }
    co_return "no token";
}

struct Journeys {
    std::size_t made = 0;
    std::size_t lagged = 0;  // Tokyo had not heard of it yet.
};

// One client writes in Virginia. Another reads the write there, and then moves to Tokyo.
Task<void> travel(World& world, Journeys& journeys) {
    RespClient writer(world);
    RespClient tokyo(world);
    EXPECT_TRUE((co_await writer.connect("node-1:6379", kSessionTimeout)).has_value());
    EXPECT_TRUE((co_await tokyo.connect("node-3:6379", kSessionTimeout)).has_value());
    const std::vector<std::vector<std::string>> views = {
        {"KEYS", "*"},
        {"DBSIZE"},
        {"ASOF", "-1ms", "GET", "key-2"},
        {"GET", "/v1/keyspaces/default/keys?limit=1000"},
        {"GET", "/v1/kv/default/key-4?history=true"}};
    for (std::size_t i = 0; i < views.size(); ++i) {
        const std::string name = "key-" + std::to_string(i);
        RespClient reader(world);
        EXPECT_TRUE((co_await reader.connect("node-1:6379", kSessionTimeout)).has_value());
        EXPECT_EQ(co_await say(writer, {"SET", name, "v"}), "OK");
        std::string token;
        if (views[i].front() == "GET") {
            token = co_await token_of(world, views[i].back());
        } else {
            co_await say(reader, views[i]);
            token = co_await say(reader, {"SESSION"});
        }
        journeys.lagged += co_await say(tokyo, {"WITH", "eventual", "GET", name}) == "" ? 1 : 0;
        EXPECT_EQ(co_await say(tokyo, {"SESSION", token}), "OK");
        EXPECT_EQ(co_await say(tokyo, {"GET", name}), "v") << name;
        ++journeys.made;
    }
}

TEST(Sessions, GoOnWithWhatListsAndThePastHaveShown) {
    ThreeNodes planet(1, kBegin + 19s, three_continents(), true);
    Journeys journeys;
    planet.at(kBegin, [&](ThreeNodes& its) {
        its.planet().fabric().set_link({1}, {3}, {.delay = 600ms});
        its.spawn(2, travel(its.running(2)->world, journeys));
    });
    planet.run();
    EXPECT_EQ(journeys.made, 5U);
    EXPECT_GT(journeys.lagged, 0U) << "else this shows nothing";
}

TEST(Sessions, ARegionWithoutACopyReadsFromTheNearestOne) {
    ThreeNodes planet(1, kBegin + 9s, {"asia-pac", "eu-west", "us-east"}, true);
    planet.keep_data_out_of("eu-west");
    planet.act(kBegin, 2, [](node::Running& here) -> Task<void> {
        RespClient client(here.world);
        EXPECT_TRUE((co_await client.connect("node-2:6379", kSessionTimeout)).has_value());
        std::vector<std::string> words = {"WITH", "eventual", "CERTIFICATE", "GET", "k"};
        const auto reply = co_await client.ask(std::move(words), kSessionTimeout);
        EXPECT_EQ(reply ? reply->items.at(1).items.at(5).text : reply.error().detail, "us-east");
    });
    planet.run();
}

// Runs a client beside the home, Virginia. With `is_cut`, that has lost its permission by then.
void in_virginia(bool is_cut, const std::function<Task<void>(RespClient&)>& talk) {
    ThreeNodes planet(1, kBegin + 12s, three_continents(), true);
    if (is_cut) {
        planet.at(kBegin - 9s, [](ThreeNodes& its) { isolate(its.planet(), {1}, kServers, 1h); });
    }
    planet.act(kBegin, 1, [&](node::Running& here) -> Task<void> {
        RespClient client(here.world);
        EXPECT_TRUE((co_await client.connect("node-1:6379", kSessionTimeout)).has_value());
        co_await talk(client);
    });
    planet.play();
}

// Returns the certificate of a reply as "name=value name=value ".
Task<std::string> certificate_of(RespClient& client, std::vector<std::string> words) {
    const auto reply = co_await client.ask(std::move(words), kSessionTimeout);
    if (!reply) {
        co_return reply.error().detail;
    }
    std::string text;
    const std::vector<wire::RespValue>& pairs = reply->items.at(1).items;
    for (std::size_t i = 0; i + 1 < pairs.size(); i += 2) {
        text += pairs[i].text + "=" + pairs[i + 1].text + " ";
    }
    co_return text;
}

TEST(Sessions, OnLagHoldsInTheRegionOfAHomeThatIsCutOff) {
    in_virginia(true, [](RespClient& client) -> Task<void> {
        std::vector<std::string> words = {"WITH",      "bounded",     "1s",  "ONLAG",
                                          "downgrade", "CERTIFICATE", "GET", "k"};
        std::string said = co_await certificate_of(client, words);
        EXPECT_TRUE(said.starts_with("level=eventual ")) << said;
        words = {"WITH", "bounded", "1s", "ONLAG", "fail", "GET", "k"};
        said = co_await say(client, words);
        EXPECT_TRUE(said.starts_with("LAGGING ")) << said;
    });
}

TEST(Sessions, TheCertificateOfAWriteNamesItsLevel) {
    in_virginia(false, [](RespClient& client) -> Task<void> {
        std::vector<std::string> words = {"WITH", "WRITE", "", "CERTIFICATE", "INCR", "k"};
        for (const std::string level : {"default", "quorum", "strong"}) {
            words[2] = level;
            const std::string said = co_await certificate_of(client, words);
            EXPECT_TRUE(said.starts_with("level=strong ")) << said;
            EXPECT_TRUE(said.ends_with(" write_level=" + level + " ")) << said;
        }
    });
}

}  // namespace
}  // namespace distkv::scenario::test
