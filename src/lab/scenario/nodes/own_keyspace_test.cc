// What a client that can be given only a URL reaches: a user's own keyspace and level, and
// keyspaces by their numbers. All that must also hold when a keyspace is renamed.
#include "scenario/nodes/talk_test.h"
#include "wire/base64.h"

namespace distkv::scenario::test {
namespace {

// Asks node 1 over HTTP. Returns the status and the body. `login` is "user:password".
Task<std::string> request(Talk& talk, std::string method, std::string target, std::string body = "",
                          std::string login = "") {
    admin::HttpQuestion question{.method = std::move(method),
                                 .target = std::move(target),
                                 .body = body,
                                 .is_json = !body.empty()};
    if (!login.empty()) {
        question.fields.push_back({"Authorization", "Basic " + wire::to_base64(login)});
    }
    const auto said = co_await ask_http(talk.world, 1, std::move(question), 20s);
    co_await talk.world.sleep_for(1s);  // All nodes hear of a change.
    co_return fmt::format("{} {}", said.status, said.body);
}

Task<std::string> give_number(Talk& talk, std::string keyspace, int number) {
    return request(talk, "PUT", "/v1/keyspaces/" + keyspace + "/database",
                   fmt::format(R"({{"database":{}}})", number));
}

// Client 0 is the operator. The keyspace `patients` is database 16, and is that of the user `app`.
void with_patients(const std::function<Task<void>(Talk&)>& story) {
    talk([&](Talk& talk) -> Task<void> {
        EXPECT_SAYS(co_await request(talk, "POST", "/v1/keyspaces",
                                     R"({"name":"patients","partitions":2,"database":16})"),
                    "true");
        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER app on >pw keyspace=patients ~* &* +@all"),
                  "OK");
        co_await talk.world.sleep_for(3s);
        co_await story(talk);
    });
}

TEST(OwnKeyspace, IsDatabase0ForItsUserAlone) {
    with_patients([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "SET a default, SELECT 1, SET a db1, SELECT 0");
        EXPECT_EQ(co_await talk.say(1, "GET a"), R"("default")");
        EXPECT_EQ(co_await talk.say(1, "AUTH app pw, GET a"), "(nil)");
        EXPECT_EQ(co_await talk.say(1, "SELECT 0, SET a own, MSET b 1 c 1, DBSIZE"), "3");
        EXPECT_SAYS(co_await talk.say(1, "CLIENT INFO"), " db=0 ");
        EXPECT_SAYS(co_await talk.say(1, "INFO keyspace"), "db0:keys=3,");
        EXPECT_FALSE((co_await talk.say(1, "INFO keyspace")).contains("db1:"));
        EXPECT_EQ(co_await talk.say(2, "SELECT patients, GET a"), R"("own")");
        EXPECT_SAYS(co_await request(talk, "GET", "/read/a", "", "app:pw"), R"("value":"own")");
        EXPECT_SAYS(
            co_await request(talk, "POST", "/write", R"({"key":"d","value":"1"})", "app:pw"),
            "200");
        EXPECT_SAYS(co_await request(talk, "GET", "/v1/kv/default/a", "", "app:pw"), "403");
        EXPECT_EQ(co_await talk.say(2, "DBSIZE"), "4");

        EXPECT_EQ(co_await talk.say(1, "FLUSHALL, DBSIZE"), "0");
        EXPECT_EQ(co_await talk.say(0, "KEYS [a-z]*"), R"(["a"])");
        EXPECT_EQ(co_await talk.say(0, "SELECT 1, GET a"), R"("db1")");
        EXPECT_EQ(co_await talk.say(1, "RESET, GET a"), R"("default")") << "it is `default` again";
    });
}

TEST(OwnKeyspace, OtherDatabasesMustBeGranted) {
    with_patients([](Talk& talk) -> Task<void> {
        EXPECT_SAYS(co_await talk.say(1, "AUTH app pw, SELECT 1"), "grant keyspaces=patients,db1");
        EXPECT_SAYS(co_await talk.say(1, "SELECT default"), "NOPERM");
        EXPECT_SAYS(co_await talk.say(2, "SELECT 1, AUTH app pw, SET a 1"), "NOPERM");
        EXPECT_EQ(co_await talk.say(0, "ACL DRYRUN app FLUSHALL"), "OK");

        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER app keyspaces=patients,db1"), "OK");
        co_await talk.world.sleep_for(1s);
        EXPECT_EQ(co_await talk.say(1, "SELECT 0, SET b 1, SELECT 1, SET a 1, FLUSHALL, DBSIZE"),
                  "1");
        EXPECT_EQ(co_await talk.say(1, "SELECT 0, DBSIZE"), "0");
    });
}

TEST(OwnKeyspace, NothingFallsBackToDefault) {
    with_patients([](Talk& talk) -> Task<void> {
        const std::pair<const char*, const char*> greetings[] = {
            {"AUTH app wrong", "NOAUTH"},
            {"AUTH deleted pw", "NOAUTH"},
            {"HELLO 3 AUTH app pw NONSENSE", "NOAUTH"},
            {"HELLO 3 SETNAME \x7f AUTH app pw", "NOAUTH"},
            {"AUTH app pw more", "NOAUTH"},
            {"INFO server, AUTH app wrong", "NOAUTH"},
            {"INFO server, SELECT 17", "no database"},
            {"SELECT 17", "no database"},
            {"SELECT NaN", "no database"},
            {"SELECT my patients", "no database"},
            {"SELECT 16, GET a, RESET, SELECT 17", "no database"},
            {"AUTH app wrong, SELECT 16, AUTH default any", "no database"}};
        for (const auto& [greeting, refusal] : greetings) {
            EXPECT_SAYS(co_await talk.say(1, fmt::format("{}, SET stray 1", greeting)), refusal);
            EXPECT_EQ(co_await talk.say(1, "RESET") == "RESET", refusal == ByteView("NOAUTH"))
                << "without a database it is closed: " << greeting;
        }
        EXPECT_EQ(co_await talk.say(1, "SELECT 17, SELECT 0, AUTH app no, AUTH app pw, SET a 1"),
                  "OK");

        EXPECT_SAYS(co_await request(talk, "DELETE", "/v1/keyspaces/patients"), "true");
        EXPECT_SAYS(co_await talk.say(1, "SET old_connection 1"), "ERR");
        EXPECT_SAYS(co_await talk.say(2, "AUTH app pw, SET new_connection 1"), "no keyspace");
        EXPECT_SAYS(co_await talk.say(2, "FLUSHALL"), "no keyspace");
        EXPECT_SAYS(
            co_await request(talk, "POST", "/write", R"({"key":"h","value":"1"})", "app:pw"),
            "404");
        EXPECT_EQ(co_await talk.say(0, "KEYS [a-z]*"), "[]");
    });
}

// Rights are checked while the commands before still wait in their pipeline.
TEST(OwnKeyspace, ARefusedSelectDoesNotTakeItFromEarlierCommands) {
    with_patients([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER app -select"), "OK");
        RespClient client(talk.world);
        EXPECT_TRUE(co_await client.connect("node-1:6379", 1s));
        const auto replies = co_await client.ask_all(
            {{"AUTH", "app", "pw"}, {"RPUSH", "a", "x"}, {"SELECT", "1"}, {"RPUSH", "a", "y"}},
            10s);
        EXPECT_EQ(replies.back() ? to_string(*replies.back()) : replies.back().error().detail, "2");
    });
}

TEST(OwnKeyspace, APoolFindsItAgainAfterARestore) {
    with_patients([](Talk& talk) -> Task<void> {
        const std::string greetings[] = {"AUTH app pw", "SELECT 16", "AUTH app pw"};
        const std::string requests[] = {"GET a", "SUBSCRIBE news", "SAGA ABANDON order"};
        for (const std::size_t client : {0, 1, 2}) {
            EXPECT_EQ(co_await talk.say(client, greetings[client] + ", SET a 1"), "OK");
        }
        co_await request(talk, "DELETE", "/v1/keyspaces/patients");
        co_await request(talk, "POST", "/v1/keyspaces",
                         R"({"name":"patients","partitions":1,"database":16})");
        for (const std::size_t client : {0, 1, 2}) {
            EXPECT_SAYS(co_await talk.say(client, requests[client]), "keyspace");
            EXPECT_NE(co_await talk.say(client, "PING"), "PONG");
            EXPECT_EQ(co_await talk.say(client, greetings[client] + ", SET a 2"), "OK");
        }
    });
}

TEST(OwnKeyspace, ConnectionsEndWhenItChanges) {
    with_patients([](Talk& talk) -> Task<void> {
        EXPECT_SAYS(co_await talk.say(0, "ACL SETUSER app keyspace=other"), "created first");
        EXPECT_SAYS(co_await talk.say(0, "ACL SETUSER app keyspace=db3"), "database 3 for every");
        co_await request(talk, "POST", "/v1/keyspaces", R"({"name":"other","partitions":1})");
        EXPECT_EQ(co_await talk.say(1, "AUTH app pw, SET a 1"), "OK");
        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER app keyspace=other"), "OK");
        co_await talk.world.sleep_for(3s);
        EXPECT_NE(co_await talk.say(1, "PING"), "PONG");
        EXPECT_EQ(co_await talk.say(1, "AUTH app pw, SET b 1, KEYS *"), R"(["b"])");

        EXPECT_EQ(co_await talk.say(2, "WATCH a, AUTH app pw"), "OK");
        EXPECT_NE(co_await talk.say(2, "PING"), "PONG") << "it has watched a key of `default`";

        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER app resetkeyspace"), "OK");
        co_await talk.world.sleep_for(1s);
        EXPECT_SAYS(co_await talk.say(2, "AUTH app pw, SET c 1"), "NOPERM");
    });
}

TEST(OwnKeyspace, EachSubscriberHearsItsOwnWordForIt) {
    with_patients([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await talk.say(0, "CONFIG SET notify-keyspace-events KA"), "OK");
        const std::pair<TxnWords, std::string> ways[] = {{{"AUTH", "app", "pw"}, "0"},
                                                         {{"SELECT", "16"}, "16"},
                                                         {{"SELECT", "patients"}, "patients"}};
        std::list<RespClient> subscribers;
        std::map<std::string, std::string> heard;
        for (const auto& [greeting, word] : ways) {
            RespClient& client = subscribers.emplace_back(talk.world);
            EXPECT_TRUE(co_await client.connect("node-2:6379", 1s));
            co_await client.ask_all({{"HELLO", "3"}, greeting, {"PSUBSCRIBE", "*"}}, 10s);
            client.on_push = [&all = heard[word]](const wire::RespValue& push) {
                all += push.items.at(2).text + ' ';
            };
        }
        co_await talk.say(0, "SET other 1, PUBLISH others x, SELECT 16, SET a 1");
        co_await talk.world.sleep_for(1s);
        co_await talk.say(0, "PUBLISH news x");
        co_await talk.world.sleep_for(1s);
        for (RespClient& client : subscribers) {
            EXPECT_TRUE(co_await client.ask({"PING"}, 1s));
        }
        for (const auto& [greeting, word] : ways) {
            EXPECT_EQ(heard[word], "__keyspace@" + word + "__:a news ");
        }
    });
}

TEST(DatabaseNumbers, BelongToOneKeyspaceAtATime) {
    with_patients([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await talk.say(1, "SELECT 16, SET a 1, SELECT patients, GET a"), R"("1")");
        EXPECT_SAYS(co_await talk.say(1, "SELECT 16, CLIENT INFO"), " db=16 ");
        EXPECT_SAYS(co_await talk.say(1, "INFO keyspace"), "db16:keys=1,");
        EXPECT_EQ(co_await talk.say(0, "FLUSHALL, SELECT 16, DBSIZE"), "1");

        const char* const other = R"({"name":"other","partitions":1,"database":16})";
        EXPECT_SAYS(co_await request(talk, "POST", "/v1/keyspaces", other), "is taken");
        EXPECT_SAYS(co_await give_number(talk, "patients", 15), "must be 16 to");
        EXPECT_SAYS(co_await give_number(talk, "default", 20), "database 0 already");
        EXPECT_SAYS(co_await give_number(talk, "patients", 17), "true");
        EXPECT_SAYS(co_await request(talk, "POST", "/v1/keyspaces", other), "true");
        EXPECT_SAYS(co_await give_number(talk, "other", 17), "is taken");
        EXPECT_EQ(co_await talk.say(1, "DBSIZE"), "1") << "a connection stays in its keyspace";
        EXPECT_SAYS(co_await talk.say(2, "AUTH app pw, SELECT 16"), "NOPERM");
        EXPECT_EQ(co_await talk.say(2, "SELECT 17, DBSIZE"), "1");

        co_await request(talk, "DELETE", "/v1/keyspaces/patients");
        EXPECT_SAYS(co_await talk.say(0, "SELECT 17"), "out of range");
        EXPECT_SAYS(co_await give_number(talk, "other", 17), "true");
    });
}

// That node would go on with the old meaning, and so put the writes into the wrong keyspace.
TEST(OwnKeyspace, AndNumbersKeepTheirMeaningWhileANodeIsAway) {
    with_patients([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER plain on >pw"), "OK");
        co_await request(talk, "POST", "/v1/keyspaces", R"({"name":"plain","partitions":1})");
        talk.planet.cut({1}, {3});
        talk.planet.cut({2}, {3});
        co_await talk.world.sleep_for(10s);
        EXPECT_SAYS(co_await talk.say(0, "ACL SETUSER plain keyspace=patients"), "node 3 does not");
        EXPECT_SAYS(co_await talk.say(0, "ACL SETUSER app resetkeyspace"), "node 3 does not");
        EXPECT_SAYS(co_await give_number(talk, "patients", 0), "node 3 does not");
        EXPECT_SAYS(co_await request(talk, "DELETE", "/v1/keyspaces/patients"), "node 3 does not");
        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER app off"), "OK");
        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER new on >pw keyspace=patients"), "OK");

        // One without a number can go. Its drop cannot end yet, but nobody should wait for it.
        EXPECT_SAYS(co_await request(talk, "DELETE", "/v1/keyspaces/plain"), "true");
        EXPECT_SAYS(co_await request(talk, "GET", "/v1/pending?keyspace=plain"), "404");
    });
}

TEST(OwnLevel, HoldsUnlessTheClientNamesAnother) {
    with_patients([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await talk.say(1, "AUTH app pw, SET a 1, CONSISTENCY"), R"("strong")");
        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER app level=bounded:2s"), "OK");
        co_await talk.world.sleep_for(1s);
        EXPECT_EQ(co_await talk.say(1, "CONSISTENCY"), R"("bounded 2000ms")");
        EXPECT_EQ(co_await talk.say(1, "CONSISTENCY eventual, CONSISTENCY"), R"("eventual")");
        EXPECT_EQ(co_await talk.say(1, "CONSISTENCY default, CONSISTENCY"), R"("bounded 2000ms")");
        EXPECT_EQ(co_await talk.say(1, "READONLY, CONSISTENCY"), R"("bounded 2000ms")");
        co_await request(talk, "PUT", "/v1/keyspaces/patients/on_partition",
                         R"({"on_partition":"ap"})");
        EXPECT_SAYS(co_await talk.say(2, "SELECT 16, CONSISTENCY"), "onpartition ap");
        EXPECT_EQ(co_await talk.say(1, "SELECT 0, CONSISTENCY"), R"("bounded 2000ms")");
        // In the home, the leader answers. The guide shows that another region's answer is bounded.
        EXPECT_SAYS(co_await request(talk, "POST", "/v1/commands/patients",
                                     R"({"command":["GET","a"]})", "app:pw"),
                    R"("result":"1")");

        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER app level=eventual"), "OK");
        EXPECT_SAYS(co_await request(talk, "GET", "/read/a?certificate=true", "", "app:pw"),
                    R"("level":"eventual")");
        EXPECT_SAYS(
            co_await request(talk, "GET", "/read/a?certificate=true&level=strong", "", "app:pw"),
            R"("level":"strong")");

        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER app level=strong"), "OK");
        co_await talk.world.sleep_for(1s);
        co_await request(talk, "POST", "/v1/keyspaces",
                         R"({"name":"cache","partitions":1,"level":"none"})");
        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER app allkeyspaces"), "OK");
        EXPECT_SAYS(co_await request(talk, "PUT", "/v1/kv/cache/k", "1", "app:pw"), "201");
        EXPECT_SAYS(co_await request(talk, "GET", "/v1/kv/cache/k", "", "app:pw"), "200 1");
    });
}

TEST(SessionToken, RaisesTheLevelOfAKeyspaceAndNeverLowersIt) {
    with_patients([](Talk& talk) -> Task<void> {
        std::string token = co_await talk.say(1, "SELECT patients, SET a 1, SESSION");
        std::erase(token, '"');
        for (const auto& [usual, raised] : {std::pair{"strong", "strong"},
                                            {"quorum", "quorum"},
                                            {"causal", "causal"},
                                            {"prefix", "causal"},
                                            {"eventual", "session"}}) {
            co_await request(talk, "PUT", "/v1/keyspaces/patients/level",
                             fmt::format(R"({{"level":"{}"}})", usual));
            EXPECT_EQ(co_await talk.say(2, "SELECT patients, SESSION " + token + ", CONSISTENCY"),
                      fmt::format(R"("{}")", raised));
            admin::HttpQuestion read{.method = "GET", .target = "/read/a?certificate=true"};
            read.fields = {{"X-DistKV-Session", token},
                           {"Authorization", "Basic " + wire::to_base64("app:pw")}};
            EXPECT_SAYS((co_await ask_http(talk.world, 1, std::move(read), 20s)).body,
                        fmt::format(R"("level":"{}")", raised).c_str());
        }
    });
}

// A node of release 1.0 could not read the directory, and would switch the user off.
TEST(OwnKeyspace, AndNumbersWaitForFeatureLevel2) {
    ThreeNodes planet(1, 120s);
    planet.stay_at_feature_level_1();
    planet.act(12s, 1, [&](node::Running& running) -> Task<void> {
        Talk talk(planet, running.world);
        co_await request(talk, "POST", "/v1/keyspaces", R"({"name":"shop","partitions":1})");
        EXPECT_SAYS(co_await give_number(talk, "shop", 16), "feature level 2");
        EXPECT_SAYS(co_await talk.say(0, "ACL SETUSER app keyspace=shop"), "feature level 2");
        EXPECT_SAYS(co_await talk.say(0, "ACL SETUSER app level=strong"), "feature level 2");
    });
    planet.play();
}

Task<std::string> rename_to(Talk& talk, std::string from, std::string to) {
    return request(talk, "POST", "/v1/keyspaces/" + from + "/rename",
                   fmt::format(R"({{"to":"{}"}})", to));
}

Task<std::string> create_named(Talk& talk, std::string name) {
    return request(talk, "POST", "/v1/keyspaces",
                   fmt::format(R"({{"name":"{}","partitions":1}})", name));
}

// Returns the last reply that a new connection to node 2 gets.
Task<std::string> say_anew(Talk& talk, std::string lines) {
    Talk other(talk.planet, talk.world);
    co_return co_await other.say(1, std::move(lines));
}

TEST(Rename, UsersNumbersAndChildrenFollowAndTheOldNameIsFree) {
    with_patients([](Talk& talk) -> Task<void> {
        EXPECT_SAYS(co_await request(talk, "POST", "/v1/keyspaces",
                                     R"({"name":"eu","parent":"patients","prefix":"eu:"})"),
                    "true");
        co_await talk.say(0, "ACL SETUSER reader on >pw ~* +@all keyspaces=db1,patients");
        EXPECT_EQ(co_await talk.say(1, "AUTH app pw, SET a 1, SET eu:a 2"), "OK");
        EXPECT_EQ(co_await talk.say(2, "SELECT patients, GET a"), R"("1")");
        EXPECT_SAYS(co_await rename_to(talk, "patients", "people"), "true");
        EXPECT_SAYS(co_await rename_to(talk, "eu", "europe"), "true");
        EXPECT_NE(co_await talk.say(1, "PING"), "PONG");
        EXPECT_NE(co_await talk.say(2, "PING"), "PONG") << "its rights went by the old name";
        EXPECT_EQ(co_await talk.say(0, "PING"), "PONG");

        EXPECT_SAYS(co_await say_anew(talk, "SELECT patients"), "no keyspace");
        EXPECT_SAYS(co_await create_named(talk, "patients"), "true");
        EXPECT_EQ(co_await say_anew(talk, "AUTH app pw, SET b 3, MGET a eu:a"), R"(["1", "2"])");
        EXPECT_EQ(co_await say_anew(talk, "AUTH reader pw, SELECT 16, GET b"), R"("3")");
        EXPECT_EQ(co_await say_anew(talk, "AUTH reader pw, SELECT 1"), "OK");
        EXPECT_SAYS(co_await say_anew(talk, "AUTH reader pw, SELECT patients"), "NOPERM");
        EXPECT_EQ(co_await say_anew(talk, "SELECT patients, DBSIZE"), "0");
    });
}

// The second rule covers the old name too, but allows no step.
TEST(Rename, UndoesNoSagaThatIsUnderWay) {
    with_patients([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER app (allkeyspaces)"), "OK");
        for (const std::uint64_t node : {1, 2, 3}) {  // The saga then takes seconds.
            talk.planet.set_delay({node}, {node % 3 + 1}, 20ms);
        }
        std::string saga = "AUTH app pw, SAGA RUN long";
        for (int i = 0; i < 64; ++i) {
            saga += " STEP 2 INCR n UNDO 2 DECR n";
        }
        world::Scope running(talk.world.scheduler());
        const auto run = [&]() -> Task<void> { co_await say_anew(talk, saga); };
        running.spawn("saga", run());
        const auto until_it_moves = [&]() -> Task<void> {
            const std::string before = co_await say_anew(talk, "SELECT patients, GET n");
            while (co_await say_anew(talk, "SELECT patients, GET n") == before) {
            }
        };
        co_await until_it_moves();
        co_await talk.say(1, "CLIENT KILL USER app");
        co_await talk.world.sleep_for(100ms);
        co_await until_it_moves();  // The cluster has resumed it.
        EXPECT_SAYS(co_await rename_to(talk, "patients", "people"), "true");
        co_await talk.world.sleep_for(30s);
        EXPECT_EQ(co_await say_anew(talk, "SELECT people, GET n"), R"("64")");
    });
}

TEST(Rename, IsRefusedIfAccessWouldChange) {
    with_patients([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "ACL SETUSER staff on ~* +@all keyspaces=pa*,pe*,other");
        co_await talk.say(0, "ACL SETUSER guest on ~* +@all keyspaces=public");
        EXPECT_SAYS(co_await create_named(talk, "past"), "true");
        co_await talk.say(0, "ACL SETUSER late on keyspace=past allkeyspaces");
        EXPECT_SAYS(co_await request(talk, "DELETE", "/v1/keyspaces/past"), "true");
        const std::pair<const char*, const char*> refusals[] = {
            {"sick", "user staff would lose access"},
            {"public", "user guest would gain access"},
            {"past", "user late has keyspace=past"},
            {"db3", "belongs to database 3"},
            {"_orphans.1", "reserved"},
            {"17", "a bare number"},
            {"patients", "already exists"}};
        for (const auto& [name, refusal] : refusals) {
            EXPECT_SAYS(co_await rename_to(talk, "patients", name), refusal);
        }
        EXPECT_SAYS(co_await rename_to(talk, "default", "people"), "belongs to database 0");
        EXPECT_SAYS(co_await rename_to(talk, "patients", "people"), "true");
    });
}

TEST(Rename, NoNodeTakesANameForAnotherKeyspace) {
    with_patients([](Talk& talk) -> Task<void> {
        EXPECT_SAYS(co_await rename_to(talk, "patients", "people"), "true");
        talk.planet.cut({3}, {1});
        talk.planet.cut({3}, {2});
        EXPECT_SAYS(co_await create_named(talk, "patients"), "node 3 does not answer");
        EXPECT_SAYS(co_await rename_to(talk, "people", "folk"), "node 3 does not answer");
        EXPECT_SAYS(co_await create_named(talk, "other"), "true");
    });
}

TEST(Rename, ATransactionOverHttpDoesNotCommitInTheNextKeyspaceOfItsName) {
    with_patients([](Talk& talk) -> Task<void> {
        const std::string begun = co_await request(talk, "POST", "/v1/txn/patients/begin");
        const std::string open =
            "/v1/txn/patients/" + *wire::parse_json(begun.substr(4))->find("id")->text();
        EXPECT_SAYS(co_await request(talk, "POST", open, R"({"command":["SET","a","1"]})"), "200");
        EXPECT_SAYS(co_await rename_to(talk, "patients", "people"), "true");
        EXPECT_SAYS(co_await create_named(talk, "patients"), "true");
        EXPECT_SAYS(co_await request(talk, "POST", open + "/commit"), "another keyspace");
    });
}

TEST(Rename, AWaitingFeedPassesNoChange) {
    with_patients([](Talk& talk) -> Task<void> {
        co_await request(talk, "PUT", "/v1/keyspaces/patients/journal", R"({"journal":"1h"})");
        const std::string page = co_await request(talk, "GET", "/v1/feeds/patients", "", "app:pw");
        const std::string from =
            "?wait_ms=4000&from=" + *wire::parse_json(page.substr(4))->find("cursor")->text();
        std::string waited;
        const auto wait = [&]() -> Task<void> {
            waited = co_await request(talk, "GET", "/v1/feeds/patients" + from, "", "app:pw");
        };
        world::Scope waiting(talk.world.scheduler());
        waiting.spawn("feed", wait());
        co_await talk.world.sleep_for(500ms);
        EXPECT_SAYS(co_await rename_to(talk, "patients", "people"), "true");
        EXPECT_EQ(co_await say_anew(talk, "SELECT people, SET after 1"), "OK");
        co_await waiting.join();
        EXPECT_SAYS(waited, "ask again");
        EXPECT_SAYS(co_await request(talk, "GET", "/v1/feeds/people" + from, "", "app:pw"),
                    R"("key":"after")");
    });
}

}  // namespace
}  // namespace distkv::scenario::test
