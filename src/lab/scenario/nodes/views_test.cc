// What views and indexes show (decision 48), story by story.
#include <gtest/gtest.h>

#include "commands/copies/view_part.h"
#include "commands/streams/archive.h"
#include "scenario/nodes/talk_test.h"

namespace distkv::scenario::test {
namespace {

// It sums the data of events. `each` sends an event to its type, and to "all".
std::string sums_library(std::string_view factor) {
    return fmt::format(
        "#!lua name=sums\n"
        "redis.register_function('each', function(event) return {{event.type, 'all'}} end)\n"
        "redis.register_function('sum', function(sum, event) "
        "return (sum or 0) + {} * event.data end)",
        factor);
}

// The operator of the views of the default keyspace. Client 2 has selected the view "sums".
struct ViewKeeper {
    Task<std::string> call(std::string method, std::string target, std::string body = "") {
        admin::HttpQuestion question{.method = std::move(method),
                                     .target = std::move(target),
                                     .body = body,
                                     .is_json = !body.empty()};
        co_return (co_await ask_http(talk.world, 2, std::move(question), 20s)).body;
    }
    Task<std::string> create(std::string members) {
        return call("POST", "/v1/views", R"({"from":"default",)" + members + "}");
    }
    Task<void> create_sums() {
        EXPECT_SAYS(co_await create(R"("name":"sums","function":"sum","route":"each")"), "true");
        co_await talk.world.sleep_for(5s);
        EXPECT_EQ(co_await talk.say(2, "SELECT sums"), "OK");
    }
    Task<void> load(std::string factor) {
        EXPECT_SAYS(co_await talk.ask(1, {"FUNCTION", "LOAD", "REPLACE", sums_library(factor)}),
                    "sums");
    }
    Task<std::string> status() { return call("GET", "/v1/views/sums"); }
    Task<std::string> sum_of(std::string key) { return talk.say(2, "GET " + key); }
    // Returns the keys and terms of a page, like "a=1 b=2 ", or the error.
    Task<std::string> index(std::string words) {
        const std::string said = co_await talk.say(1, "INDEX " + words);
        std::string found;
        for (std::size_t at = 0; (at = said.find(R"("key")", at)) != std::string::npos; ++at) {
            std::vector<std::string> quoted;
            for (const auto part : std::views::split(said.substr(at), '"') | std::views::take(8)) {
                quoted.emplace_back(part.begin(), part.end());
            }
            found += quoted.at(3) + "=" + quoted.at(7) + " ";
        }
        co_return said.contains("lag_ms") ? found : said;
    }
    [[nodiscard]] std::size_t keyspaces_of_views() const {
        return std::ranges::count_if(talk.planet.running(2)->directory.state().contents().keyspaces,
                                     [](const auto& at) { return !at.second.view.empty(); });
    }

    Talk& talk;
};

using ViewStory = std::function<Task<void>(Talk&, ViewKeeper&)>;

void with_views(ThreeNodes&& planet, const ViewStory& story) {
    for (std::uint64_t other = kServers + 1; other <= 2 * kServers; ++other) {
        planet.at(5s, [other](ThreeNodes& its) { its.planet().node({other}).kill(); });
    }
    planet.act(20s, 2, [&](node::Running& running) -> Task<void> {
        Talk talk(planet, running.world);
        ViewKeeper views{talk};
        EXPECT_SAYS(co_await views.create(R"("name":"early")"), "journal=24h");
        co_await views.call("PUT", "/v1/keyspaces/default/journal", R"({"journal":"1h"})");
        co_await views.load("1");
        co_await story(talk, views);
    });
    planet.play();
}

void with_views(const ViewStory& story) {
    with_views(ThreeNodes(1, 300s), story);
}

TEST(Views, AViewHasOldAndNewEventsAndTakesNoOtherWrites) {
    with_views([](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await talk.say(1, "EAPPEND a 0 1 in 5 2 out 2, XADD plain 1-0 f v, SET other 1");
        co_await views.create_sums();
        EXPECT_EQ(co_await talk.say(1,
                                    "MULTI, EAPPEND a 2 3 in 10, EAPPEND b 0 1 in 20, EXEC, "
                                    "VIEW WAIT sums, SELECT sums, MGET in out all"),
                  co_await talk.say(0, "MSET x 35 y 2 z 37, MGET x y z"));
        EXPECT_SAYS(co_await talk.say(1, "SET in 0"), "READONLY");
        EXPECT_SAYS(co_await talk.say(1, "FLUSHDB"), "READONLY");
        for (const auto& [setting, value] : {std::pair("access", "readwrite"),
                                             {"maxmemory-policy", "allkeys-lru"},
                                             {"orphans", "sum"}}) {
            EXPECT_SAYS(co_await views.call("PUT", fmt::format("/v1/keyspaces/sums/{}", setting),
                                            fmt::format(R"({{"{}":"{}"}})", setting, value)),
                        "a view");
        }
    });
}

// No event goes to most partitions of the view, and the source is idle.
TEST(Views, MarksMoveTheCursors) {
    with_views([](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await views.create_sums();
        co_await talk.world.sleep_for(30s);
        EXPECT_SAYS(co_await talk.say(1, "SET unrelated 1, VIEW WAIT sums"), "lag_ms");
    });
}

TEST(Views, AFailingReducerStopsTheViewAtItsEventAndARebuildMendsIt) {
    with_views([](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await views.create_sums();
        co_await talk.say(1, "EAPPEND a 0 1 in 5 2 in 6 3 in seven 4 in 8");
        EXPECT_SAYS(co_await talk.say(1, "VIEW WAIT sums"),
                    "has not reached this session's writes");
        co_await talk.world.sleep_for(10s);  // It tries again meanwhile.
        EXPECT_EQ(co_await views.sum_of("all"), R"("11")");
        EXPECT_SAYS(co_await views.status(), "stream 'a': REDUCER 'sum' fails at version 3");
        EXPECT_SAYS(co_await views.call("GET", "/v1/cluster"), "view 'sums' has stopped");

        co_await talk.ask(1, {"FUNCTION", "LOAD", "REPLACE",
                              "#!lua name=sums\nredis.register_function('each', function() return "
                              "'all' end)\nredis.register_function('sum', function(sum, event) "
                              "return (sum or 0) + (tonumber(event.data) or 7) end)"});
        co_await talk.world.sleep_for(5s);
        EXPECT_SAYS(co_await views.status(), "stopped") << "it keeps its code";
        EXPECT_SAYS(co_await views.call("POST", "/v1/views/sums/rebuild"), "true");
        EXPECT_SAYS(co_await talk.say(1, "VIEW WAIT sums"), "lag_ms");
        EXPECT_EQ(co_await views.sum_of("all"), R"("26")") << "the connection follows the name";
        co_await talk.world.sleep_for(20s);
        EXPECT_EQ(views.keyspaces_of_views(), 1U);
    });
}

// Events come all the time, so the scan and the journal overlap. The new code counts 1024 for each.
// A restore stores libraries without running them, as this does.
Task<void> store_hostile_code(Talk& talk, ViewKeeper& views) {
    const std::string functions = R"(#!lua name=hostile
        local function deep() return 1 + deep() end
        redis.register_function('deep', deep)
        redis.register_function('endless', function() while true do end end)
        redis.register_function('cyclic', function() local t = {} t[1] = t return t end)
        redis.register_function('huge', function() return ('x'):rep(2^30) end))";
    const directory::ChangeSettings store{
        77,
        {{"library:hostile", functions},
         {"library:endless", "#!lua name=endless\nwhile true do end"},
         {"library:junk", "\x1bLua\xff"}}};
    co_await ThreeNodes::submit(*talk.planet.running(2), store);
    co_await talk.say(1, "EAPPEND a 0 1 in 5");
    for (const char* const name : {"deep", "cyclic", "huge"}) {
        EXPECT_SAYS(co_await views.create(
                        fmt::format(R"("name":"{0}","partitions":1,"function":"{0}")", name)),
                    "true");
    }
    EXPECT_SAYS(co_await views.create(
                    R"("name":"endless","partitions":1,"function":"deep","route":"endless")"),
                "true");
}

TEST(ViewsLong, HostileStoredCodeIsParkedAndKeepsNoNodeFromStarting) {
    ThreeNodes planet(1, 300s);
    for (std::uint64_t node = 1; node <= kServers; ++node) {
        planet.at(30s, [node](ThreeNodes& its) { its.planet().node({node}).crash(); });
        planet.at(31s, [node](ThreeNodes& its) { its.planet().node({node}).start(); });
    }
    planet.act(50s, 2, [&](node::Running& node) -> Task<void> {
        Talk talk(planet, node.world);
        ViewKeeper views{talk};
        EXPECT_EQ(co_await talk.say(0, "SET k v"), "OK");
        const std::string status = co_await views.call("GET", "/v1/cluster");
        for (const char* const part :
             {"'deep' has stopped", "'cyclic' has stopped", "'huge' has stopped",
              "'endless' has stopped", "it does not load"}) {
            EXPECT_SAYS(status, part);
        }
        const MonoTime due = node.service.libraries().parked().at("endless").until;
        EXPECT_SAYS(co_await talk.say(1, "FCALL none 0"), "not found");
        EXPECT_EQ(node.service.libraries().parked().at("endless").until, due) << "it ran again";
        EXPECT_EQ(co_await talk.say(1, "FUNCTION DELETE endless, FUNCTION DELETE junk"), "OK");
        EXPECT_FALSE((co_await views.call("GET", "/v1/cluster")).contains("library"));
    });
    with_views(std::move(planet), store_hostile_code);
}

TEST(Views, ARebuildUnderLoadCountsOnceAndNoReaderGoesBack) {
    with_views([](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await views.create_sums();
        co_await views.load("1024");
        std::int64_t events = 0;
        std::int64_t most = 0;
        world::Scope aside(talk.world.scheduler());
        const auto rebuild = [&]() -> Task<void> {
            co_await views.call("POST", "/v1/views/sums/rebuild");
        };
        EXPECT_SAYS(co_await views.call("PUT", "/v1/keyspaces/sums/database", R"({"database":16})"),
                    "can have no number");
        for (std::int64_t sum = 0; sum < 1024 || events < 50; ++events) {
            if (events == 20) {
                aside.spawn("rebuild", rebuild());
            }
            co_await talk.say(
                1, fmt::format("MULTI, EAPPEND a ANY {0} in 1, SET b {0}, EXEC", events));
            co_await talk.world.sleep_for(20ms);
            const std::string text = co_await views.sum_of("all");
            sum = text.starts_with('"') ? std::stoll(text.substr(1)) : 0;
            EXPECT_GE(sum < 1024 ? sum : sum / 1024, most) << text;
            most = sum < 1024 ? sum : sum / 1024;
        }
        EXPECT_EQ(co_await talk.say(1, "VIEW WAIT sums, SELECT sums, GET all"),
                  fmt::format(R"("{}")", 1024 * events));
    });
}

TEST(Views, AViewGoesOnWhenItsRunnerDies) {
    with_views([](Talk& talk, ViewKeeper& views) -> Task<void> {
        EXPECT_SAYS(co_await views.create(R"("name":"sums","function":"sum","route":"each")"),
                    "true");
        for (int n = 0; n < 60; ++n) {
            if (n % 20 == 10) {  // The story runs on node 2, so the others die in turn.
                const NodeId victim{n == 30 ? 3U : 1U};
                talk.planet.at(0s,
                               [victim](ThreeNodes& its) { its.planet().node(victim).crash(); });
                talk.planet.at(4s,
                               [victim](ThreeNodes& its) { its.planet().node(victim).start(); });
            }
            EXPECT_EQ(co_await talk.say(1, fmt::format("EAPPEND a {0} {0} in 1", n)),
                      std::to_string(n + 1));
            co_await talk.world.sleep_for(500ms);
        }
        EXPECT_EQ(co_await talk.say(1, "VIEW WAIT sums, SELECT sums, GET all"), R"("60")");
    });
}

TEST(Views, AnEmptiedSourceIsBuiltAgainAndADroppedViewLeavesNothing) {
    with_views([](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await talk.say(1, "EAPPEND a 0 1 in 5");
        co_await views.create_sums();
        co_await talk.say(1, "FLUSHDB, EAPPEND a 0 1 in 2");
        co_await talk.world.sleep_for(10s);
        EXPECT_EQ(co_await views.sum_of("all"), R"("2")");
        co_await views.call("POST", "/v1/views/sums/rebuild");
        EXPECT_SAYS(co_await views.call("DELETE", "/v1/views/sums"), "true");
        co_await talk.world.sleep_for(30s);
        EXPECT_EQ(views.keyspaces_of_views(), 0U);
        EXPECT_SAYS(co_await views.sum_of("all"), "there is no keyspace 'sums'");
    });
}

// The source is async, and node 1 is its home. The view has its home in the second region.
TEST(Views, AViewThatHasALostEventIsBuiltAgain) {
    const auto story = [](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await talk.say(1, "EAPPEND a 0 1 in 5");
        co_await views.create_sums();
        EXPECT_SAYS(co_await views.call("PUT", "/v1/keyspaces/sums/home", R"({"home":"eu-west"})"),
                    "true");
        co_await talk.world.sleep_for(15s);
        co_await ThreeNodes::pause(*talk.planet.running(2), "eu-west");
        co_await ThreeNodes::pause(*talk.planet.running(2), "asia-pac");
        co_await talk.world.sleep_for(1s);
        co_await talk.say(0, "EAPPEND a 1 lost in 100");
        co_await talk.world.sleep_for(10s);
        EXPECT_EQ(co_await views.sum_of("all"), R"("105")");
        talk.planet.at(0s, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
        co_await talk.world.sleep_for(5s);
        co_await views.call("POST", "/v1/regions/us-east/failover?forced=true");
        co_await talk.world.sleep_for(15s);
        EXPECT_EQ(co_await talk.say(1, "EAPPEND a 1 2 in 1"), "2");
        co_await talk.world.sleep_for(15s);
        EXPECT_EQ(co_await views.sum_of("all"), R"("6")") << co_await views.status();
    };
    with_views(ThreeNodes(1, 300s, three_continents(), true), story);
}

// The view is async, like its source, so it does not fail over.
TEST(Views, AViewWhoseHomeIsDeadCanBeRebuilt) {
    const auto story = [](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await talk.say(1, "SET a 1");
        co_await views.create(R"("name":"all")");
        co_await talk.world.sleep_for(5s);
        co_await views.call("PUT", "/v1/keyspaces/all/home", R"({"home":"asia-pac"})");
        co_await talk.world.sleep_for(10s);
        talk.planet.at(0s, [](ThreeNodes& its) { its.planet().node({3}).crash(); });
        co_await talk.world.sleep_for(10s);
        EXPECT_SAYS(co_await views.call("GET", "/v1/views/all"), "rebuild it");
        EXPECT_SAYS(co_await views.call("POST", "/v1/views/all/rebuild"), "true");
        co_await talk.world.sleep_for(45s);
        co_await talk.say(1, "SET a 2");
        EXPECT_EQ(co_await views.index("all - + COUNT 1"), "a=2 ");
        EXPECT_SAYS(co_await views.call("GET", "/v1/views/all"), R"("rebuild":null)");
    };
    with_views(ThreeNodes(1, 300s, three_continents(), true), story);
}

// The region of the successor dies at each step of a rebuild, in turn.
TEST(ViewsLong, AnIndexGoesOnWhenItsRegionDiesDuringARebuild) {
    for (Duration after = 0ms; after < 4s; after += 250ms) {
        ThreeNodes planet(1, 300s, three_continents(), true);
        planet.keep_defaults();
        with_views(std::move(planet), [after](Talk& talk, ViewKeeper& views) -> Task<void> {
            co_await views.create(R"("name":"all")");
            co_await talk.world.sleep_for(10s);
            EXPECT_SAYS(co_await views.call("POST", "/v1/views/all/rebuild"), "true");
            talk.planet.at(after, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
            co_await talk.world.sleep_for(60s);
            co_await talk.say(1, "SET a 1");
            EXPECT_EQ(co_await views.index("all - + COUNT 1"), "a=1 ") << after / 1ms;
            EXPECT_SAYS(co_await views.call("GET", "/v1/views/all"), R"("rebuild":null)")
                << after / 1ms;
        });
    }
}

// One of them meets the moment at which the rebuild before it ends.
TEST(Views, AClientThatIsBlockedInADroppedViewGetsAnError) {
    with_views([](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await views.create_sums();
        const auto drop = [&]() -> Task<void> {
            co_await talk.world.sleep_for(200ms);
            co_await views.call("DELETE", "/v1/views/sums");
        };
        world::Scope beside(talk.world.scheduler());
        beside.spawn("drop", drop());
        EXPECT_SAYS(co_await talk.say(2, "XREAD BLOCK 0 STREAMS quiet 0"), "no keyspace 'sums'");
    });
}

TEST(Views, ARebuildNeverDropsTheViewItself) {
    with_views([](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await talk.say(1, "EAPPEND a 0 1 in 5");
        co_await views.create_sums();
        for (Duration pause = 300ms; pause < 1500ms; pause += 30ms) {
            co_await views.call("POST", "/v1/views/sums/rebuild");
            co_await talk.world.sleep_for(pause);
            EXPECT_EQ(co_await views.sum_of("all"), R"("5")") << pause / 1ms;
        }
    });
}

TEST(Views, NoSessionInAFarRegionGoesBackAtARebuild) {
    std::string level;
    const auto story = [&level](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await views.create_sums();
        co_await talk.say(2, "CONSISTENCY " + level);
        co_await views.call("POST", "/v1/views/sums/rebuild");
        std::int64_t most = 0;
        for (int n = 0; n < 60; ++n) {
            co_await talk.say(0, fmt::format("EAPPEND a ANY {} in 1", n));
            co_await talk.world.sleep_for(100ms);
            const std::string text = co_await views.sum_of("all");
            const std::int64_t sum = text.starts_with('"') ? std::stoll(text.substr(1)) : 0;
            EXPECT_GE(sum, std::exchange(most, sum)) << text;
        }
        EXPECT_SAYS(co_await views.status(), R"("rebuild":null)");
    };
    for (const char* const each : {"session", "causal"}) {
        level = each;
        with_views(ThreeNodes(1, 300s, three_continents(), true), story);
    }
}

TEST(Views, AViewStopsAtEventsThatItCannotHaveAndAtAnotherSource) {
    with_views([](Talk& talk, ViewKeeper& views) -> Task<void> {
        const std::string shop = R"({"name":"shop","partitions":1,"journal":"1h"})";
        co_await views.call("POST", "/v1/keyspaces", shop);
        co_await views.call("POST", "/v1/views",
                            R"({"name":"sums","from":"shop","function":"sum"})");
        co_await talk.say(1, "SELECT shop, EAPPEND a 0 1 in 5 2 in 6, VIEW WAIT sums");
        RespClient client(talk.world);
        EXPECT_TRUE(co_await client.connect("node-2:6379", 1s));
        const std::vector<TxnWords> pack{{"SELECT", "shop"}, {"EPACK", "a", "1", "FORCE"}};
        const std::string name =
            commands::name_of_pack((co_await client.ask_all(pack, 5s)).back()->items.at(9).text);
        EXPECT_SAYS(co_await talk.say(1, "EARCHIVE a 1 " + name + " FORCE, VIEW WAIT sums"),
                    "lag_ms");
        co_await talk.say(1, "COPY a b, VIEW WAIT sums");
        EXPECT_SAYS(co_await views.status(), "stream 'b': its first events are archived");
        co_await views.call("POST", "/v1/views",
                            R"({"name":"late","from":"shop","function":"sum"})");
        co_await talk.world.sleep_for(5s);
        EXPECT_SAYS(co_await views.call("GET", "/v1/views/late"),
                    "its first events are archived; run `distkv stream recall`");
        EXPECT_SAYS(co_await views.call("GET", "/v1/cluster"), "stopped: see `distkv view list`");

        co_await views.call("DELETE", "/v1/keyspaces/shop");
        co_await views.call("POST", "/v1/keyspaces", shop);
        co_await talk.world.sleep_for(10s);
        EXPECT_SAYS(co_await views.status(), "another keyspace has the name of its source");
        EXPECT_SAYS(co_await talk.say(1, "SELECT shop, VIEW WAIT sums"), "another keyspace");
        EXPECT_SAYS(co_await views.call("GET", "/v1/copies/sums/cursor"), "is a view");
    });
}

TEST(Indexes, RangesFollowEachKindOfChange) {
    with_views([](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await talk.say(
            1,
            "HSET u:a age 30 x 1, HSET u:b age 4, HSET u:c age -1.5, HSET u:d age old, "
            "HSET u:e x 1, SET u:f 3, HSET other age 9");
        co_await views.create(R"("name":"age","match":"u:*","field":"age")");
        EXPECT_EQ(co_await views.index("age - +"), "u:c=-1.5 u:b=4 u:a=30 u:d=old ");
        EXPECT_EQ(co_await views.index("age 4 30"), "u:b=4 u:a=30 ");
        EXPECT_EQ(co_await views.index("age (4 (old"), "u:a=30 ");
        EXPECT_EQ(co_await views.index("age 30 4"), "");
        const std::pair<const char*, const char*> steps[] = {
            {"HSET u:a x 2, EXPIRE u:a 1000, HINCRBY u:b age 40",
             "u:c=-1.5 u:a=30 u:b=44 u:d=old "},
            {"HDEL u:a age, DEL u:c, SET u:d 1", "u:b=44 "},
            {"RENAME u:b u:g, COPY other u:h", "u:h=9 u:g=44 "}};
        for (const auto& [commands, keys] : steps) {
            co_await talk.say(1, commands);
            EXPECT_EQ(co_await views.index("age - +"), keys) << commands;
        }
        co_await talk.say(1, "PEXPIRE u:g 10");
        co_await talk.world.sleep_for(5s);
        EXPECT_EQ(co_await views.index("age - +"), "u:h=9 ");
    });
}

TEST(Indexes, PagesGoOnAndBadWordsAreRefusedByName) {
    with_views([](Talk& talk, ViewKeeper& views) -> Task<void> {
        co_await talk.say(1, "MSET a 007 b 7 c 7 d 10");
        co_await views.create(R"("name":"texts","text":true)");
        EXPECT_EQ(co_await views.index("texts - + COUNT 3"), "a=007 d=10 b=7 ");
        const std::string next = base::hex(commands::sort_key_of_term("7", true) + "c");
        EXPECT_SAYS(co_await talk.say(1, "INDEX texts - + COUNT 3"), next.c_str());
        EXPECT_EQ(co_await views.index("texts - + CURSOR " + next), "c=7 ");

        EXPECT_SAYS(co_await views.index("texts - + COUNT 0"), "from 1 to 1000");
        EXPECT_SAYS(co_await views.index("default - +"), "there is no view or index 'default'");
        EXPECT_SAYS(co_await views.create(R"("name":"texts")"), "already exists");
        EXPECT_SAYS(co_await views.create(R"("name":"v","function":"nope")"), "FUNCTION LOAD");
        EXPECT_SAYS(co_await views.create(R"("name":"v","route":"each")"), "a view has a function");
        EXPECT_SAYS(co_await views.create(R"("name":"_view.old.1")"), "reserved");
        EXPECT_SAYS(co_await talk.say(1, "SELECT 1, INDEX texts - +"), "another keyspace");
        EXPECT_SAYS(
            co_await talk.say(0, "ACL SETUSER eve on >pw ~a +@all, AUTH eve pw, INDEX texts - +"),
            "NOPERM");
    });
}

}  // namespace
}  // namespace distkv::scenario::test
