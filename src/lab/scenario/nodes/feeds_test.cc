// What a feed shows (decision 43), story by story.
#include <gtest/gtest.h>

#include "scenario/nodes/talk_test.h"
#include "workloads/support/application.h"

namespace distkv::scenario::test {
namespace {

// A consumer of the default keyspace.
struct FeedReader {
    // Returns the changes of one call, like "set a=1; hdel h -f; ", or the error.
    Task<std::string> read(std::string options = "") {
        RespClient client(world);
        EXPECT_TRUE(co_await client.connect(fmt::format("node-{}:6379", node), 1s));
        const auto reply = co_await client.ask(
            workloads::split(fmt::format("FEED FROM {} BLOCK 1000 {}", cursor, options)), 20s);
        if (!reply) {
            co_return reply.error().detail;
        }
        cursor = reply->items.at(1).text;
        mark = reply->items.at(3).text;  // Empty if there is none.
        std::string said;
        for (const wire::RespValue& change : reply->items.at(5).items) {
            stamps.push_back(change.items.at(1).text);
            said += text_of(change.items) + "; ";
        }
        co_return said;
    }

    // The same until a call has none.
    Task<std::string> read_all(std::string options = "") {
        std::string all;
        for (std::string more = "; "; more.ends_with("; "); all += more) {
            more = co_await read(options);
        }
        co_return all;
    }

    static std::string text_of(const std::vector<wire::RespValue>& pairs) {
        using enum wire::RespValue::Kind;
        if (pairs.at(4).text == "slots") {
            return pairs[3].text;
        }
        std::string text = pairs[3].text + " " + pairs[5].text;
        text += pairs[11].kind == kNull ? "" : "=" + pairs[11].text;
        for (const wire::RespValue& element : pairs[13].items) {
            text += element.items[1].kind == kNull ? " -" : " +";
            text += pairs[7].text == "list" ? "" : element.items[0].text;
            for (const wire::RespValue& value : element.items[1].items) {
                text += ":" + value.text;
            }
        }
        text += pairs[9].integer == 1 ? "" : " ...";
        return text + (pairs[15].kind == kNull ? "" : " ttl");
    }

    World& world;
    std::uint64_t node = 2;
    std::string cursor = "now";
    std::string mark = {};
    std::vector<std::string> stamps = {};
};

Task<void> set_journal(World& world, std::string reach, std::string keyspace = "default") {
    admin::HttpQuestion question{.method = "PUT",
                                 .target = "/v1/keyspaces/" + keyspace + "/journal",
                                 .body = fmt::format(R"({{"journal":"{}"}})", reach),
                                 .is_json = true};
    const auto answer = co_await ask_http(world, 1, std::move(question), 10s);
    EXPECT_EQ(answer.status, 200) << answer.body;
    co_await world.sleep_for(1s);
}

// Only the story's clients write.
void with_a_feed(ThreeNodes&& planet, const std::function<Task<void>(Talk&, FeedReader&)>& story) {
    for (std::uint64_t other = kServers + 1; other <= 2 * kServers; ++other) {
        planet.at(5s, [other](ThreeNodes& its) { its.planet().node({other}).kill(); });
    }
    planet.act(20s, 2, [&](node::Running& running) -> Task<void> {
        Talk talk(planet, running.world);
        FeedReader feed{running.world};
        EXPECT_SAYS(co_await feed.read(), "distkv keyspace set default journal=24h");
        co_await set_journal(running.world, "1h");
        EXPECT_EQ(co_await feed.read(), "");
        co_await story(talk, feed);
    });
    planet.play();
}

void with_a_feed(const std::function<Task<void>(Talk&, FeedReader&)>& story) {
    with_a_feed(ThreeNodes(1, 300s), story);
}

TEST(Feeds, EachTypeShowsWhatTheWriteHasLeft) {
    with_a_feed([](Talk& talk, FeedReader& feed) -> Task<void> {
        const std::pair<const char*, const char*> steps[] = {
            {"SET a 1, SET a 2, INCRBY a 5, APPEND a x",
             "set a=1; set a=2; incrby a=7; append a=7x; "},
            {"EXPIRE a 100, PERSIST a, DEL a", "expire a ... ttl; persist a ...; del a; "},
            {"HSET h f 1 g 2, HINCRBY h f 2, HDEL h g",
             "hset h +f:1 +g:2; hincrby h +f:3 ...; hdel h -g ...; "},
            {"ZADD z 1 m, ZINCRBY z 0.5 m, ZREM z m", "zadd z +m:1; zincr z +m:1.5; zrem del z; "},
            {"RPUSH l x y, LPOP l, SADD s m", "rpush l +:x +:y; lpop l - ...; sadd s +m; "},
            {"XADD x 1-1 f v, XDEL x 1-1", "xadd x +1-1:f:v; xdel x -1-1; "},
            {"SET b 1 PX 50", "set expire b=1 ttl; expired b; "},
            {"SETNX h 1, DEL missing, LOCK ACQUIRE door 1000", ""}};
        for (const auto& [commands, changes] : steps) {
            co_await talk.say(0, commands);
            EXPECT_EQ(co_await feed.read_all(), changes) << commands;
        }
    });
}

TEST(FeedsLong, AValueOfTheGreatestSizeFitsItsEntryAndAPage) {
    with_a_feed([](Talk& talk, FeedReader& feed) -> Task<void> {
        const std::string value(base::limits::kValueBytesMax, 'v');
        EXPECT_EQ(co_await talk.ask(0, {"SET", "a", value}), "OK");
        EXPECT_EQ((co_await feed.read_all()).size(), value.size() + 8);
    });
}

// Keys a, b, c and d are in four partitions, and {a}1 and {a}2 in the slot of a.
TEST(Feeds, ATransactionHasOneStampAndACursorGoesOnInsideIt) {
    with_a_feed([](Talk& talk, FeedReader& feed) -> Task<void> {
        co_await talk.say(0, "MULTI, SET a 1, SET {a}1 1, SET {a}2 1, SET b 1, EXEC, SET c 2");
        std::string all;
        for (std::uint64_t turn = 0; turn < 6; ++turn) {
            feed.node = 1 + (turn % kServers);
            all += co_await feed.read("COUNT 1");
        }
        EXPECT_EQ(all, "set b=1; set a=1; set {a}1=1; set {a}2=1; set c=2; ");
        EXPECT_EQ(std::ranges::count(feed.stamps, feed.stamps.at(0)), 4);
    });
}

TEST(Feeds, MarksGoOnWhileNothingIsWritten) {
    with_a_feed([](Talk& talk, FeedReader& feed) -> Task<void> {
        co_await talk.world.sleep_for(60s);  // The groups fall asleep.
        const std::string before = to_string(talk.world.wall_now() - 1s);
        EXPECT_SAYS(co_await talk.say(0, "FEED FROM " + feed.cursor), before.substr(0, 17).c_str());
        EXPECT_EQ(co_await feed.read(), "");
        EXPECT_GT(feed.mark, before);
    });
}

TEST(Feeds, PatternsSlotsAndRightsLeaveChangesOut) {
    with_a_feed([](Talk& talk, FeedReader& feed) -> Task<void> {
        co_await talk.say(0, "SET a 1, SET b 2, ACL SETUSER eve on >pw ~b +@read");
        EXPECT_EQ(co_await FeedReader(feed).read_all("MATCH a*"), "set a=1; ");
        EXPECT_EQ(co_await FeedReader(feed).read_all("SLOTS 3300 3300"), "set b=2; ");
        const std::string said = co_await talk.say(0, "AUTH eve pw, FEED FROM " + feed.cursor);
        EXPECT_TRUE(said.contains(R"("b")") && !said.contains(R"("a")")) << said;
    });
}

TEST(Feeds, ATraceFindsTheKeyspaceOfADatabase) {
    talk([](Talk& talk) -> Task<void> {
        EXPECT_SAYS(co_await talk.say(0, "SELECT 1, TRACE k"), "does not exist");
        EXPECT_SAYS(co_await talk.say(0, "SET k v, TRACE k"), "'db1' has no journal");
        co_await set_journal(talk.world, "1h", "db1");
        EXPECT_SAYS(co_await talk.say(0, "SET k traced, TRACE k"), "traced");
    });
}

TEST(Feeds, ATraceNeedsItsOwnRight) {
    with_a_feed([](Talk& talk, FeedReader&) -> Task<void> {
        co_await talk.say(0, "SET a 1, ACL SETUSER eve on >pw ~* +@all -trace");
        EXPECT_SAYS(co_await talk.say(0, "AUTH eve pw, TRACE a"), "NOPERM");
        EXPECT_SAYS(co_await talk.say(0, "FEED FROM now"), "cursor");
    });
}

TEST(Feeds, TheKeysOfOneSelectorDoNotJoinTheCommandsOfAnother) {
    with_a_feed([](Talk& talk, FeedReader& feed) -> Task<void> {
        co_await talk.say(0,
                          "SET sec hush, SET app:a open, "
                          "ACL SETUSER default resetkeys ~app:* (~sec* +exists)");
        feed.node = 1;
        EXPECT_EQ(co_await feed.read_all(), "set app:a=open; ");
        const admin::HttpQuestion trace{.method = "POST",
                                        .target = "/v1/traces/default",
                                        .body = R"({"keys":["sec"]})",
                                        .is_json = true};
        EXPECT_EQ((co_await ask_http(talk.world, 1, trace, 5s)).status, 403);
        co_await talk.say(0, "ACL SETUSER default (~sec* +trace)");
        EXPECT_SAYS((co_await ask_http(talk.world, 1, trace, 5s)).body, "hush");
    });
}

TEST(Feeds, FlushdbIsAChangeAndLeavesTheEarlierOnes) {
    with_a_feed([](Talk& talk, FeedReader& feed) -> Task<void> {
        co_await talk.say(0, "SET a 1, FLUSHDB, SET a 2");
        const std::string all = co_await feed.read_all();
        EXPECT_TRUE(all.starts_with("set a=1; flushdb; ") && all.ends_with("flushdb; set a=2; "))
            << all;
    });
}

TEST(Feeds, AJournalThatWasOffOrIsTrimmedSaysSo) {
    with_a_feed([](Talk& talk, FeedReader& feed) -> Task<void> {
        co_await set_journal(talk.world, "0s");
        co_await talk.say(0, "SET a 1");
        co_await set_journal(talk.world, "10s");
        EXPECT_SAYS(co_await feed.read(), "the journal lacks changes up to");
        co_await talk.say(0, "SET a 2");
        EXPECT_SAYS(co_await feed.read(), "the journal lacks changes up to");

        feed.cursor = "now";
        co_await feed.read();
        FeedReader late = feed;
        co_await talk.say(0, "SET a 3");
        EXPECT_EQ(co_await feed.read_all(), "set a=3; ");
        co_await talk.world.sleep_for(15s);
        EXPECT_SAYS(co_await late.read(), "the journal lacks changes up to");
        co_await talk.say(0, "SET a 4");
        EXPECT_EQ(co_await feed.read_all(), "set a=4; ") << "it is old, but lacks nothing";
    });
}

// The scan reads b, then a. A transaction changes both in between.
TEST(Feeds, ASnapshotHasNoMarkUntilAllKeysAreAtOneMoment) {
    with_a_feed([](Talk& talk, FeedReader& feed) -> Task<void> {
        co_await talk.say(0, "FLUSHDB, SET a 1, SET b 1, LOCK ACQUIRE door 100000");
        feed.cursor = "snapshot";
        EXPECT_EQ(co_await feed.read("COUNT 1"), "snapshot b=1; ");
        co_await talk.say(0, "MULTI, SET a 2, SET b 2, EXEC");
        for (const char* const change : {"snapshot a=2; ", "set b=2; "}) {
            EXPECT_EQ(feed.mark, "");
            EXPECT_EQ(co_await feed.read("COUNT 1"), change);
        }
        EXPECT_EQ(feed.mark, "");
        EXPECT_EQ(co_await feed.read_all(), "set a=2; ");
        EXPECT_NE(feed.mark, "");

        feed.cursor = "snapshot";
        EXPECT_EQ(co_await FeedReader(feed).read_all("SLOTS 3300 3300"), "snapshot b=2; ");
        const std::string said = co_await talk.say(
            0, "ACL SETUSER eve on >pw ~b +@read, AUTH eve pw, FEED FROM snapshot");
        EXPECT_TRUE(said.contains(R"("b")") && !said.contains(R"("a")")) << said;
    });
}

TEST(Feeds, BadWordsAreRefusedByName) {
    with_a_feed([](Talk& talk, FeedReader& feed) -> Task<void> {
        std::string foreign = feed.cursor;
        foreign[3] = foreign[3] == '1' ? '2' : '1';  // In the id of the cluster.
        EXPECT_SAYS(co_await talk.say(0, "FEED FROM yesterday"), "begins now, with a snapshot");
        EXPECT_SAYS(co_await talk.say(0, "FEED FROM " + foreign), "another keyspace");
        EXPECT_SAYS(co_await talk.say(0, "FEED FROM now COUNT 0"), "from 1 to 5000");
        EXPECT_SAYS(co_await talk.say(0, "FEED FROM now SLOTS 5 4"), "from 5 to 16383");
        EXPECT_SAYS(co_await talk.say(0, "FEED FROM now MATCH"), "use FEED FROM");
    });
}

std::size_t journal_rows_at(node::Running& running) {
    std::size_t count = 0;
    for (const auto& [group, machine] : running.store.machines()) {
        const storage::Range rows = storage::journal_rows(machine->rows_id(machine->now().state));
        const auto cursor = running.store.engine().cursor(rows, nullptr).value();
        for (auto place = cursor->seek(rows.from); *place == storage::Cursor::SeekResult::kAtKey;
             place = cursor->next()) {
            ++count;
        }
    }
    return count;
}

TEST(Feeds, AReplicaGetsTheJournalWithItsSnapshot) {
    ThreeNodes planet(1, 300s);
    planet.configure = [](node::AssemblyOptions& options) {
        options.host.laggard_bytes_max = 4096;
    };
    with_a_feed(std::move(planet), [](Talk& talk, FeedReader& /*feed*/) -> Task<void> {
        talk.planet.at(0s, [](ThreeNodes& its) { its.planet().node({3}).crash(); });
        co_await talk.world.sleep_for(5s);
        for (int n = 0; n < 400; ++n) {
            co_await talk.say(0, "SET a " + std::string(4000, 'v'));
        }
        co_await talk.world.sleep_for(15s);
        talk.planet.at(0s, [](ThreeNodes& its) { its.planet().node({3}).start(); });
        co_await talk.world.sleep_for(20s);
        EXPECT_GT(talk.planet.running(3)->host.counts().snapshots_installed, 0U);
        EXPECT_GE(journal_rows_at(*talk.planet.running(3)), 400U);
    });
}

Task<void> fail_over(Talk& talk, std::uint64_t through = 2, std::string from = "us-east") {
    admin::HttpQuestion question{.method = "POST",
                                 .target = "/v1/regions/" + from + "/failover?forced=true"};
    const auto answer = co_await ask_http(talk.world, through, std::move(question), 10s);
    EXPECT_EQ(answer.status / 100, 2) << answer.body;
}

// Each large key takes several round trips to the home. A full batch has eight steps, of
// 300 to 600 ms each. The client stands beside its node: across an ocean, the random window of
// its connection would decide how long the reply takes.
TEST(FeedsLong, ASnapshotFromAFarHomeAnswersSoon) {
    const auto story = [](Talk& talk, FeedReader& /*feed*/) -> Task<void> {
        for (int i = 0; i < 8; ++i) {
            workloads::Words words{"SADD", fmt::format("set{}", i)};
            while (words.size() < 400) {
                words.push_back(std::to_string(words.size()) + std::string(800, 'x'));
            }
            co_await talk.ask(0, std::move(words));
        }
        talk.planet.act(0s, 3, [](node::Running& far) -> Task<void> {
            FeedReader feed{.world = far.world, .node = 3, .cursor = "snapshot"};
            const MonoTime began = far.world.mono_now();
            EXPECT_TRUE((co_await feed.read("COUNT 1000")).starts_with("snapshot"));
            EXPECT_LT((far.world.mono_now() - began) / 1ms, 2500);
        });
    };
    with_a_feed(ThreeNodes(1, 300s, three_continents(), true), story);
}

// The keyspace is async. Node 1 is its home.
TEST(Feeds, ACursorBeyondALossIsToldOnceAndOthersGoOn) {
    const auto story = [](Talk& talk, FeedReader& feed) -> Task<void> {
        co_await talk.say(0, "SET a kept");
        FeedReader slow = feed;
        co_await talk.world.sleep_for(1s);
        co_await ThreeNodes::pause(*talk.planet.running(2), "eu-west");
        co_await ThreeNodes::pause(*talk.planet.running(2), "asia-pac");
        co_await talk.world.sleep_for(1s);
        co_await talk.say(0, "SET a lost");
        EXPECT_EQ(co_await feed.read_all("COUNT 1") + co_await feed.read_all(),
                  "set a=kept; set a=lost; ")
            << "a region that lags leaves the feed to the home";
        FeedReader scanning{.world = talk.world, .cursor = "snapshot"};
        EXPECT_EQ(co_await scanning.read_all("MATCH a"), "snapshot a=lost; ");
        talk.planet.at(0s, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
        co_await talk.world.sleep_for(5s);
        co_await fail_over(talk);
        co_await talk.world.sleep_for(15s);
        co_await talk.say(1, "SET a new");

        const std::string told = co_await feed.read();
        EXPECT_SAYS(told, "LOST a failover may have lost changes after");
        feed.cursor = workloads::split(told).back();
        EXPECT_EQ(co_await feed.read_all(), "set a=new; ");
        EXPECT_EQ(co_await slow.read_all(), "set a=kept; set a=new; ");

        const std::string spoiled = co_await scanning.read();
        EXPECT_SAYS(spoiled, "LOST a failover may have lost what the snapshot has shown");
        scanning.cursor = workloads::split(spoiled).back();
        EXPECT_EQ(co_await scanning.read_all("MATCH a"), "snapshot a=new; ");
    };
    with_a_feed(ThreeNodes(1, 300s, three_continents(), true), story);
}

// The first home returns only after the second has died. What was lost with it comes back.
TEST(Feeds, ACursorIsSentBackToWritesThatASecondFailoverRevives) {
    const auto story = [](Talk& talk, FeedReader& feed) -> Task<void> {
        ThreeNodes& planet = talk.planet;
        const Regions two{"us-east", "asia-pac"};
        co_await ThreeNodes::set_regions(*planet.running(2), two);
        co_await talk.world.sleep_for(10s);
        co_await ThreeNodes::pause(*planet.running(2), "asia-pac");
        co_await talk.world.sleep_for(1s);
        EXPECT_SAYS(co_await talk.say(0, "SET a revived"), "OK");
        co_await talk.world.sleep_for(2s);
        for (int i = 0; i < 40; ++i) {  // Each partition comes further.
            co_await talk.say(0, fmt::format("SET later{} 1", i));
        }
        planet.at(0s, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
        co_await talk.world.sleep_for(10s);
        co_await fail_over(talk);
        co_await talk.world.sleep_for(15s);
        co_await talk.say(1, "SET b lost");
        EXPECT_EQ(co_await feed.read_all(), "set b=lost; ");

        planet.at(0s, [](ThreeNodes& its) {
            its.planet().node({3}).crash();
            its.planet().node({1}).start();
        });
        co_await talk.world.sleep_for(15s);
        co_await fail_over(talk, 2, "asia-pac");
        co_await talk.world.sleep_for(15s);
        const std::string told = co_await feed.read();
        EXPECT_SAYS(told, "LOST a failover may have lost changes after");
        feed.cursor = workloads::split(told).back();
        EXPECT_SAYS(co_await feed.read_all(), "set a=revived; ");
        const auto report = co_await ask_http(talk.world, 2, {.target = "/v1/failovers"}, 5s);
        EXPECT_SAYS(report.body, R"("revived_by")");
        EXPECT_FALSE(report.body.contains(R"("cut":true)")) << report.body;
    };
    with_a_feed(ThreeNodes(1, 300s, three_continents(), true), story);
}

// Node 4 has no data. It loses the directory's leader just as that decides a failover with loss,
// but still reaches a branch. Returns what a consumer beyond the loss gets there.
std::string read_at_a_node_that_misses_a_failover() {
    constexpr std::uint64_t kUnaware = 4;
    ThreeNodes planet(1, 300s, first_regions(kUnaware), true);
    planet.keep_data_out_of(first_regions(kUnaware).back());
    for (std::uint64_t other = kUnaware + 1; other <= 2 * kUnaware; ++other) {
        planet.at(5s, [other](ThreeNodes& its) { its.planet().node({other}).kill(); });
    }
    std::string got;
    planet.act(25s, kUnaware, [&](node::Running& running) -> Task<void> {
        Talk talk(planet, running.world);
        FeedReader feed{.world = talk.world, .node = 1};
        co_await set_journal(talk.world, "1h");
        EXPECT_EQ(co_await feed.read(), "");
        planet.cut({1}, {2});
        planet.cut({1}, {3});
        co_await talk.say(0, "SET a lost");
        EXPECT_EQ(co_await feed.read(), "set a=lost; ");
        planet.at(0s, [](ThreeNodes& its) { its.planet().node({1}).crash(); });
        co_await talk.world.sleep_for(10s);

        const std::uint64_t leader =
            planet.running(2)->host.find(directory::kDirectoryGroup)->is_leader() ? 2 : 3;
        const std::uint64_t branch = leader == 2 ? 3 : 2;
        planet.set_delay({kUnaware}, {leader}, 300ms);  // So the other branch is the nearest.
        co_await fail_over(talk, branch);
        while (planet.running(leader)->coordinator.losses().all.empty()) {
            co_await talk.world.sleep_for(10ms);
        }
        planet.cut({kUnaware}, {leader});
        EXPECT_EQ(co_await talk.say(branch - 1, "SET a new"), "OK");
        co_await talk.world.sleep_for(1s);
        EXPECT_TRUE(running.coordinator.losses().all.empty()) << "the node has heard too early";
        planet.at(2s, [leader](ThreeNodes& its) { its.mend({kUnaware}, {leader}); });
        feed.node = kUnaware;
        got = co_await feed.read();
    });
    planet.play();
    return got;
}

TEST(Feeds, PauseAtANewEpochUntilTheirNodeKnowsOfTheLoss) {
    EXPECT_SAYS(read_at_a_node_that_misses_a_failover(), "LOST a failover may have lost changes");
}

#if DISTKV_MUTANTS
TEST(PlantedBugs, AFeedThatReadsOnAtANewEpochIsNoticed) {
    const base::PlantedBug bug("feed_ignores_the_epoch");
    EXPECT_EQ(read_at_a_node_that_misses_a_failover(), "set a=new; ");
}
#endif

TEST(Feeds, ANewRegionGetsTheJournalWithItsCopy) {
    const auto story = [](Talk& talk, FeedReader& feed) -> Task<void> {
        node::Running& running = *talk.planet.running(2);
        co_await ThreeNodes::set_regions(running, Regions(1, "us-east"));
        co_await talk.say(0, "MULTI, SET a 1, SET b 1, EXEC, FLUSHDB, SET c 2");
        const std::string at_first = co_await FeedReader(feed).read_all();
        EXPECT_SAYS(at_first, "set b=1; set a=1; flushdb");
        for (const Regions& regions :
             {Regions{"us-east", "eu-west"}, Regions{"eu-west", "us-east"}, Regions{"eu-west"}}) {
            co_await talk.world.sleep_for(15s);
            co_await ThreeNodes::set_regions(running, regions);
        }
        co_await talk.world.sleep_for(15s);
        EXPECT_EQ(co_await feed.read_all(), at_first);
    };
    with_a_feed(ThreeNodes(1, 300s, three_continents(), true), story);
}

}  // namespace
}  // namespace distkv::scenario::test
