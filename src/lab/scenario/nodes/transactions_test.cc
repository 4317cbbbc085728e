// Transactions as clients see them, on three nodes. Keys a, b, c and d are in four partitions.
#include <gtest/gtest.h>

#include "model/slot.h"
#include "partition/state/spans.h"
#include "scenario/nodes/talk_test.h"
#include "world/deadline.h"

namespace distkv::scenario::test {
namespace {

TEST(AllKeys, AreListedWithinARequestInOnePartitionOrMany) {
    talk([](Talk& talk) -> Task<void> {
        const std::string count =
            "local cursor, n = 0, 0 repeat local page = redis.call('scan', cursor, 'count', 1) "
            "cursor, n = tonumber(page[1]), n + #page[2] until cursor == 0 return n";
        EXPECT_SAYS(co_await talk.script(0, "return redis.call('info')", "a"), "redis_version:7");
        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER ann on >secret ~a ~b +@all"), "OK");
        admin::HttpQuestion create{.method = "POST",
                                   .target = "/v1/keyspaces",
                                   .body = R"({"name":"many","partitions":8,"database":16})",
                                   .is_json = true};
        EXPECT_EQ((co_await ask_http(talk.world, 1, create, 20s)).status / 100, 2);
        for (const std::size_t client : {0U, 1U}) {
            const std::string database = client == 0 ? "1" : "16";
            EXPECT_EQ(co_await talk.say(client, "SELECT " + database +
                                                    ", MULTI, KEYS *, DBSIZE, RANDOMKEY, EXEC"),
                      "[[], 0, (nil)]");
            EXPECT_EQ(co_await talk.say(client, "MULTI, MSET a 1 b 2 c 3, DBSIZE, EXEC"),
                      "[OK, 3]");
            EXPECT_SAYS(co_await talk.say(client, "MULTI, INFO, EXEC"), ":keys=3,expires=0");
            EXPECT_EQ(co_await talk.script(client, count, "a"), "3");
            EXPECT_SAYS(co_await talk.say(client, "BEGIN, EVAL return(redis.call('dbsize')) 1 a"),
                        "cannot list or count keys");

            EXPECT_EQ(co_await talk.say(client, "ROLLBACK, AUTH ann secret"), "OK");
            EXPECT_EQ(co_await talk.say(client, "MULTI, KEYS *, EXEC"), R"([["a", "b"]])");
            EXPECT_EQ(co_await talk.script(client, count, "a"), "2");
            EXPECT_EQ(co_await talk.say(client, "MULTI, DEL a b, RANDOMKEY, EXEC"), "[2, (nil)]");
        }
        EXPECT_SAYS(co_await talk.say(0, "RESERVATION STOCK c 1"), "NOPERM");
        EXPECT_SAYS(co_await talk.say(0, "SEQUENCE c"), "NOPERM");
        EXPECT_EQ(co_await talk.say(0, "SEQUENCE a"), "1");
    });
}

// ---- The table of anomalies in docs/guide/transactions.md. `begin` and `end` enclose a client's
// commands. Each function returns whether the anomaly has shown.

struct Enclosure {
    std::string begin;
    std::string end;
};

Task<bool> dirty_read(Talk& talk, Enclosure in) {
    co_await talk.say(0, in.begin + ", SET a 7");
    const std::string seen = co_await talk.say(1, in.begin + ", GET a");
    co_await talk.say(0, "ROLLBACK");
    co_await talk.say(1, in.end);
    co_return seen != co_await talk.say(2, "GET a");
}

Task<bool> lost_update(Talk& talk, Enclosure in) {
    co_await talk.say(0, in.begin + ", GET a");
    co_await talk.say(1, in.begin + ", GET a");
    const std::string first = co_await talk.say(0, "SET a 2, " + in.end);
    const std::string second = co_await talk.say(1, "SET a 2, " + in.end);
    co_return !first.contains("CONFLICT") && !second.contains("CONFLICT");
}

Task<bool> read_skew(Talk& talk, Enclosure in) {
    const std::string a = co_await talk.say(0, in.begin + ", GET a");
    co_await talk.say(1, "MULTI, INCR a, INCR b, EXEC");
    const std::string b = co_await talk.say(0, "GET b");
    co_await talk.say(0, in.end);
    co_return a != b;
}

// The reader sees a transaction's write to b, and then misses its write to a.
Task<bool> fractured_read(Talk& talk, Enclosure in) {
    co_await talk.say(0, in.begin + ", GET c");
    co_await talk.say(1, "MULTI, INCR a, INCR b, EXEC");
    const std::string b = co_await talk.say(0, "GET b");
    const std::string a = co_await talk.say(0, "GET a");
    co_await talk.say(0, in.end);
    co_return a != b;
}

Task<bool> write_skew(Talk& talk, Enclosure in) {
    co_await talk.say(0, in.begin + ", MGET a b");
    co_await talk.say(1, in.begin + ", MGET a b");
    co_await talk.say(0, "SET a 0, " + in.end);
    co_await talk.say(1, "SET b 0, " + in.end);
    co_return !(co_await talk.say(2, "MGET a b")).contains('1');
}

// Returns a letter for each anomaly that shows.
std::string anomalies_in(const Enclosure& in) {
    std::string shown;
    talk([&](Talk& talk) -> Task<void> {
        using Anomaly = Task<bool> (*)(Talk&, Enclosure);
        const std::pair<char, Anomaly> all[] = {{'D', dirty_read},
                                                {'L', lost_update},
                                                {'R', read_skew},
                                                {'F', fractured_read},
                                                {'W', write_skew}};
        for (const auto& [letter, anomaly] : all) {
            co_await talk.say(2, "MSET a 1 b 1");
            co_await talk.world.sleep_for(100ms);  // Longer than the clocks differ.
            if (co_await anomaly(talk, in)) {
                shown += letter;
            }
        }
    });
    return shown;
}

TEST(Anomalies, ShowWhereTheGuideSays) {
    EXPECT_EQ(anomalies_in({"PING", "PING"}), "LRW");
    EXPECT_EQ(anomalies_in({"BEGIN SNAPSHOT", "COMMIT"}), "W");
    EXPECT_EQ(anomalies_in({"BEGIN SERIALIZABLE", "COMMIT"}), "");
}

#if DISTKV_MUTANTS
TEST(AnomaliesBug, ACommitThatIgnoresItsReadsShowsWriteSkew) {
    const base::PlantedBug bug("txn_commit_ignores_reads");
    EXPECT_EQ(anomalies_in({"BEGIN SERIALIZABLE", "COMMIT"}), "W");
}
#endif

TEST(Snapshots, ACommitDoesWhatItsClientWasTold) {
    talk([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "SADD a 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16, BEGIN");
        const std::string popped = co_await talk.say(0, "SRANDMEMBER a, SPOP a");
        const std::string id = co_await talk.say(0, "XADD b * f v");
        const std::string score = co_await talk.say(0, "ZINCRBY c 0.1 m, ZINCRBY c 0.2 m");
        EXPECT_EQ(co_await talk.say(0, "SCARD a"), "15");
        EXPECT_EQ(co_await talk.say(1, "SCARD a"), "16");
        co_await talk.world.sleep_for(10s);  // Longer than the past is kept.
        EXPECT_EQ(co_await talk.say(0, "GET d"), "(nil)");
        EXPECT_EQ(co_await talk.say(0, "COMMIT"), "OK");
        EXPECT_EQ(co_await talk.say(1, "SISMEMBER a " + popped.substr(1, popped.size() - 2)), "0");
        EXPECT_SAYS(co_await talk.say(1, "XRANGE b - +"), id.c_str());
        EXPECT_EQ(co_await talk.say(1, "ZSCORE c m"), score);
    });
}

// A token is the stamp of its write, so it differs although no key has changed.
TEST(Snapshots, ACommitThatWouldReplyOtherwiseIsRefused) {
    talk([](Talk& talk) -> Task<void> {
        co_await talk.say(0, "BEGIN, SET a 1");
        co_await talk.script(0, "return redis.call('LOCK', 'b', 60000)", "b");
        EXPECT_SAYS(co_await talk.say(0, "COMMIT"), "another reply");
        EXPECT_EQ(co_await talk.say(1, "GET a"), "(nil)");
        EXPECT_EQ(co_await talk.say(1, "LOCKS SHOW b"), "(nil)");
    });
}

TEST(Snapshots, WhatFailsChangesNothingAndSaysWhy) {
    talk([](Talk& talk) -> Task<void> {
        EXPECT_SAYS(co_await talk.say(0, "BEGIN, SET a 1, LPUSH a x, SET b 1, COMMIT"), "ABORTED");
        EXPECT_SAYS(co_await talk.say(0, "BEGIN WRONGLY, SET a 1, COMMIT"), "ABORTED");
        EXPECT_SAYS(co_await talk.say(0, "BEGIN READONLY, SET a 1"), "READONLY");
        EXPECT_SAYS(co_await talk.say(0, "ROLLBACK, BEGIN, SET a 1, SELECT 1"), "not allowed");
        EXPECT_EQ(co_await talk.say(0, "ROLLBACK, EXISTS a b"), "0");

        // A key that has expired since counts as changed.
        co_await talk.say(0, "SET a 1 PX 500, BEGIN, GET a, SET b 1");
        co_await talk.world.sleep_for(5s);
        EXPECT_SAYS(co_await talk.say(0, "COMMIT"), "CONFLICT");

        co_await talk.say(0, "SET c old, BEGIN");
        co_await talk.world.sleep_for(100ms);
        co_await talk.say(1, "SET c new");
        co_await talk.world.sleep_for(15s);
        EXPECT_SAYS(co_await talk.say(0, "GET c"), "too old");
        EXPECT_EQ(co_await talk.say(0, "ROLLBACK, EXISTS b"), "0");
    });
}

TEST(Snapshots, ShowAKeyAsItWasWhateverHappensToItLater) {
    talk([](Talk& talk) -> Task<void> {
        const std::vector<std::string> writes{
            "SET a 1",       "INCR a",     "DEL a",        "PEXPIRE a 1",     "EXPIRE a 999",
            "RENAME a b",    "RENAME b a", "RPUSH a x",    "LPOP a",          "LMOVE a b LEFT LEFT",
            "SADD a x",      "SREM a x",   "HSET a f 1",   "HINCRBY a f 1",   "HDEL a f",
            "ZINCRBY a 1 m", "ZPOPMIN a",  "XADD a * f v", "XTRIM a MAXLEN 0"};
        const TxnWords show{
            "EVAL_RO",
            "local how = {none = {'GET'}, string = {'GET'}, list = {'LRANGE', 0, -1}, "
            "set = {'SMEMBERS'}, hash = {'HGETALL'}, stream = {'XRANGE', '-', '+'}, "
            "zset = {'ZRANGE', 0, -1, 'WITHSCORES'}} how = how[redis.call('TYPE', 'a').ok] "
            "return {redis.call(how[1], 'a', unpack(how, 2)), redis.call('PEXPIRETIME', 'a')}",
            "1", "a"};
        for (const std::string& before : writes) {
            for (const std::string& after : writes) {
                const std::string& last = writes[talk.world.rng().below(writes.size())];
                co_await talk.say(0, "DEL a, " + before);
                const std::string then = co_await talk.ask(0, show);
                co_await talk.say(0, "BEGIN, GET {a}2");  // Closes the past of that partition.
                co_await talk.say(1, fmt::format("{}, {}", after, last));
                if (!before.starts_with("RENAME")) {  // It may bring a lifetime that ends now.
                    EXPECT_EQ(co_await talk.ask(0, show), then)
                        << before << ", " << after << ", " << last;
                }
                co_await talk.say(0, "ROLLBACK");
            }
        }
    });
}

TEST(Snapshots, LargeCollectionsAreReadByParts) {
    talk([](Talk& talk) -> Task<void> {
        co_await talk.script(0,
                             "for i = 1, 1500 do redis.call('ZADD', 'a', i, i) "
                             "redis.call('HSET', 'b', i, i) redis.call('RPUSH', 'c', i) "
                             "redis.call('SADD', 'd', i) end",
                             "a");
        co_await talk.say(0, "BEGIN");
        co_await talk.world.sleep_for(100ms);
        co_await talk.say(1, "ZREMRANGEBYRANK a 0 99, HSET b 7 new, DEL c, SPOP d 10");
        EXPECT_EQ(co_await talk.say(0, "ZRANK a 1000"), "999");
        EXPECT_EQ(co_await talk.say(0, "HGET b 7"), "\"7\"");
        EXPECT_EQ(co_await talk.say(0, "LINDEX c -1"), "\"1500\"");
        EXPECT_EQ(co_await talk.say(0, "ZINTERCARD 2 a d"), "1500");
        EXPECT_EQ(co_await talk.say(0, "COMMIT, ASOF -1ms ZINTERCARD 2 a d LIMIT 5"), "5");
    });
}

// The first stamps of such a request lie just before the end of a tick now and then.
TEST(Snapshots, ARequestOfManyWritesStaysInOneTick) {
    talk([](Talk& talk) -> Task<void> {
        node::Running& node = *talk.planet.running(1);
        for (const char* const second : {"{a}2", "b"}) {
            std::vector<model::Op> ops(5000, {"a", model::Increment{1}});
            ops.push_back({second, model::Increment{1}});
            const Hlc end = partition::end_of_tick(node.clock.stamp_now()->ahead_by(1s));
            const model::Context context{
                .keyspace = node.directory.state().keyspace_named("default").value(),
                .seen = {end.word - Hlc::kCounterMax - 1},
                .budget = time::Budget::starting(talk.world.mono_now(), 5s)};
            const auto reply = co_await node.coordinator.execute({.context = context, .ops = ops});
            EXPECT_EQ(reply.value().answers.front().version.hlc, Hlc{end.word + 1}) << second;
            co_await talk.world.sleep_for(2s);
        }
    });
}

TEST(Snapshots, AMomentWithinARequestMovesToItsEnd) {
    talk([](Talk& talk) -> Task<void> {
        node::Running& node = *talk.planet.running(1);
        for (const char* const last : {"{a}2", "b"}) {
            std::vector<model::Op> ops(5000, {"a", model::Increment{1}});
            ops.push_back({last, model::Increment{1}});
            model::Context context{
                .keyspace = node.directory.state().keyspace_named("default").value(),
                .budget = time::Budget::starting(talk.world.mono_now(), 5s)};
            const auto wrote = co_await node.coordinator.execute({.context = context, .ops = ops});
            context.as_of = wrote.value().answers.front().version.hlc;
            co_await talk.world.sleep_for(100ms);  // Longer than the clocks differ.
            for (const char* const first : {last, "c"}) {
                ops = {{first, model::Get{}}, {last, model::Get{}}};
                const auto read =
                    co_await node.coordinator.execute({.context = context, .ops = ops});
                EXPECT_EQ(read.value().answers.back().version, wrote->answers.back().version)
                    << first << last;
            }
        }
    });
}

TEST(HiddenKeys, NoCommandOfAClientReachesThem) {
    talk([](Talk& talk) -> Task<void> {
        const std::string key = model::hidden_key(model::Hidden::kLock, "a");
        EXPECT_EQ(model::slot_of(key), model::slot_of("a"));
        EXPECT_NE(co_await talk.say(0, "LOCK a 60000"), "(nil)");
        for (const char* const line : {"GET {}", "DEL {}", "TYPE {}", "RENAME b {}", "COPY b {}",
                                       "WATCH {}", "SUNION b {}", "MGET b {}"}) {
            co_await talk.say(0, "SADD b m");
            EXPECT_SAYS(co_await talk.say(0, fmt::format(fmt::runtime(line), key)), "reserved");
        }
        const TxnWords script{"EVAL", "return redis.call('DEL', ARGV[1])", "1", "a", key};
        EXPECT_SAYS(co_await talk.ask(0, script), "reserved");
        EXPECT_EQ(co_await talk.say(0, "KEYS *distkv*"), "[]");
        EXPECT_EQ(co_await talk.say(1, "LOCK a 60000"), "(nil)");
        EXPECT_EQ(co_await talk.say(2, "SELECT 3, LOCK a 60000, SET a 1, DBSIZE"), "1");
    });
}

TEST(Driver, TheRunsOfAnAttemptShareTheirTimeAndSeed) {
    talk([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await talk.script(0,
                                       "local t = redis.call('TIME') "
                                       "for i = 1, 20 do redis.call('SET', t[2] .. i, "
                                       "redis.call('GET', 'k' .. math.random(1e9)) or 1) end "
                                       "return redis.call('EXISTS', t[2] .. 20)",
                                       "a"),
                  "1");
    });
}

TEST(Driver, WhatIsTooLargeChangesNothing) {
    talk([](Talk& talk) -> Task<void> {
        EXPECT_SAYS(co_await talk.script(0,
                                         "redis.call('SET', 'a', 1) redis.call('SET', 'c', 1) "
                                         "redis.call('SETRANGE', 'b', 9000000, 'x')",
                                         "a"),
                    "too large");
        EXPECT_EQ(co_await talk.say(1, "EXISTS a b c"), "0");
    });
}

TEST(Driver, APipelineKeepsItsOrderAroundAScript) {
    talk([](Talk& talk) -> Task<void> {
        RespClient client(talk.world);
        EXPECT_TRUE(co_await client.connect("node-1:6379", 1s));
        std::vector<TxnWords> pipeline{
            {"SET", "b", "1"}, {"EVAL", "return redis.call('INCR', 'b')", "1", "a"}, {"INCR", "b"}};
        const auto replies = co_await client.ask_all(std::move(pipeline), 5s);
        EXPECT_EQ(to_string(replies.at(1).value()) + to_string(replies.at(2).value()), "23");
    });
}

// Returns what the clients heard, in the order of their scripts.
Task<std::vector<std::string>> all_at_once(Talk& talk, std::vector<std::string> scripts) {
    std::vector<std::string> heard(scripts.size());
    const auto one = [&](std::size_t i) -> Task<void> {
        Talk own(talk.planet, talk.world);
        heard[i] = co_await own.script(i % kServers, scripts[i], "a");
    };
    world::Scope clients(talk.world.scheduler());
    for (std::size_t i = 0; i < scripts.size(); ++i) {
        clients.spawn("client", one(i));
    }
    co_await clients.join();
    co_return heard;
}

TEST(Driver, AHotKeyIsServedInBatchesAndOneBadRequestFailsAlone) {
    talk([](Talk& talk) -> Task<void> {
        std::vector<std::string> scripts(200,
                                         "redis.call('INCR', 'a') return redis.call('INCR', 'b')");
        scripts[100] = "redis.call('INCR', 'a') return redis.call('SETRANGE', 'c', 9000000, 'x')";
        std::vector<std::string> heard = co_await all_at_once(talk, scripts);
        EXPECT_SAYS(heard[100], "too large");
        EXPECT_EQ(std::set(heard.begin(), heard.end()).size(), 200U);
        EXPECT_EQ(co_await talk.say(0, "GET a"), "\"199\"");

        const std::uint64_t before = sum_of(talk.planet, &txn::Counts::attempts);
        scripts[100] = scripts[0];
        co_await all_at_once(talk, scripts);
        EXPECT_LT(sum_of(talk.planet, &txn::Counts::attempts) - before, 20U);
        EXPECT_EQ(co_await talk.say(0, "GET b"), "\"399\"");
    });
}

TEST(Driver, ReadersOfTheSameKeysNeverConflict) {
    talk([](Talk& talk) -> Task<void> {
        const auto read = [&](std::size_t client, std::string line) -> Task<void> {
            for (int n = 0; n < 30; ++n) {
                EXPECT_EQ(co_await talk.say(client, line), "[]");
            }
        };
        world::Scope clients(talk.world.scheduler());
        clients.spawn("client", read(0, "SUNION a b c"));
        clients.spawn("client", read(1, "SUNION b c a"));
        clients.spawn("client", read(2, "SUNION c a b"));
        co_await clients.join();
        EXPECT_EQ(sum_of(talk.planet, &txn::Counts::attempts), 90U);
    });
}

// The first call is cancelled at once. The retry comes when the request has ended.
TEST(Driver, ARetryGetsTheErrorThatItsFirstCallHasMissed) {
    talk([](Talk& talk) -> Task<void> {
        const directory::State& state = talk.planet.running(1)->directory.state();
        const KeyspaceId keyspace = state.keyspace_named("default").value();
        const GroupId group = state.branch_of(keyspace, model::slot_of("a")).value();
        const model::Request request{
            .context = {.keyspace = keyspace},
            .policy_version = state.find(keyspace)->policy_version,
            .id = {9, 9, talk.planet.running(1)->clock.stamp_now()->word},
            .ops = {{"a", model::Increment{1}}, {"b", model::SetRange{9'000'000, "x"}}}};
        const auto call = [&, group](node::Running& node) -> Task<void> {
            const auto ask = [&](Duration within) {
                return world::with_deadline(node.world.scheduler(), node.world.mono_now() + within,
                                            node.partitions.writes.submit(group, request));
            };
            EXPECT_EQ((co_await ask(1us)).error().code, Errc::kUnknown);
            co_await node.world.sleep_for(500ms);
            EXPECT_SAYS((co_await ask(1s)).error().detail, "too large");
            EXPECT_EQ(node.driver.counts().requests, 1U);
        };
        const std::uint64_t leader = talk.planet.running(1)->probes.leader_of(group).value;
        talk.planet.spawn(leader, call(*talk.planet.running(leader)));
        co_await talk.world.sleep_for(2s);
    });
}

NodeId leader_of_key(node::Running& node, ByteView key) {
    const directory::State& state = node.directory.state();
    const KeyspaceId keyspace = state.keyspace_named("thin").value();
    return node.probes.leader_of(state.branch_of(keyspace, model::slot_of(key)).value());
}

// The keyspace has one replica of each partition, so an owner that dies stays silent.
TEST(Driver, ASilentOwnerDoesNotKeepTheHotKeyLocked) {
    talk([](Talk& talk) -> Task<void> {
        node::Running& node = *talk.planet.running(1);
        const admin::HttpQuestion create{
            .method = "POST",
            .target = "/v1/keyspaces",
            .body = R"({"name":"thin","replication":1,"partitions":64})",
            .is_json = true};
        const admin::HttpCallResult made = co_await ask_http(talk.world, 1, create, 10s);
        EXPECT_LT(made.status, 300) << made.body;
        co_await talk.world.sleep_for(5s);
        std::string hot = "a";
        std::string far = "a";
        while (leader_of_key(node, hot).value != 1) {
            hot += 'a';
        }
        std::string near = "c";
        while (leader_of_key(node, near).value != 3) {
            near += 'c';
        }
        while (leader_of_key(node, far).value != 2) {
            far += 'b';
        }
        talk.planet.planet().node({2}).kill();
        co_await talk.say(0, "SELECT thin");
        const auto transfer = [&]() -> Task<void> {
            Talk own(talk.planet, talk.world);
            co_await own.say(0,
                             fmt::format("SELECT thin, MULTI, INCR {}, INCR {}, EXEC", hot, far));
        };
        world::Scope clients(talk.world.scheduler());
        for (int n = 0; n < 8; ++n) {
            clients.spawn("client", transfer());
        }
        // This one waits in the same line, and needs only owners that answer.
        const std::string beside = fmt::format("MULTI, GET {}, INCR {}, EXEC", hot, near);
        co_await talk.world.sleep_for(100ms);
        const MonoTime joined = talk.world.mono_now();
        EXPECT_EQ(co_await talk.say(0, beside), "[(nil), 1]");
        EXPECT_LT(talk.world.mono_now() - joined, 2s);
        for (int n = 1; n <= 20; ++n, co_await talk.world.sleep_for(50ms)) {
            const MonoTime began = talk.world.mono_now();
            EXPECT_EQ(co_await talk.say(0, "INCR " + hot), std::to_string(n));
            EXPECT_LT(talk.world.mono_now() - began, 200ms);
        }
    });
}

TEST(Driver, TransactionsThatLockInOppositeOrdersAllEnd) {
    talk([](Talk& talk) -> Task<void> {
        const auto transfers = [&](std::size_t client, std::string from,
                                   std::string to) -> Task<void> {
            Talk own(talk.planet, talk.world);
            for (int n = 0; n < 30; ++n) {
                const std::string said = co_await own.say(
                    client, fmt::format("MULTI, DECR {}, INCR {}, EXEC", from, to));
                EXPECT_TRUE(said.starts_with('[')) << said;
            }
        };
        world::Scope clients(talk.world.scheduler());
        const std::string keys[] = {"a", "b", "c"};
        for (std::size_t i = 0; i < 6; ++i) {
            clients.spawn("client", transfers(i % 3, keys[i % 3], keys[(i + 1 + (i / 3)) % 3]));
        }
        co_await clients.join();
        EXPECT_GT(sum_of(talk.planet, &txn::Counts::conflicts), 0U);
        for (const std::string& key : keys) {
            EXPECT_EQ(co_await talk.say(0, "GET " + key), "\"0\"");
        }
    });
}

TEST(Begin, ItsSnapshotCountsAsInFlight) {
    talk([](Talk& talk) -> Task<void> {
        EXPECT_EQ(co_await talk.say(0, "ACL SETUSER ann on >secret ~* +@all maxinflight=300kb"),
                  "OK");
        EXPECT_EQ(co_await talk.say(0, "AUTH ann secret, BEGIN, SETRANGE a 199999 x"), "200000");
        const service::Users& users = talk.planet.running(1)->service.users();
        EXPECT_GE(users.bytes_in_flight.value(), 200'000U);
        EXPECT_SAYS(co_await talk.say(0, "SETRANGE b 199999 x"), "maxinflight");
        EXPECT_SAYS(co_await talk.say(0, "COMMIT"), "ABORTED");
        EXPECT_EQ(users.bytes_in_flight.value(), 0U);
        EXPECT_EQ(co_await talk.say(0, "EXISTS a b"), "0");
    });
}

#if DISTKV_MUTANTS
TEST(MalformedChanges, AreRefusedBeforeAnyReplicaHasThem) {
    const base::PlantedBug bug("txn_makes_a_malformed_cell");
    talk([](Talk& talk) -> Task<void> {
        EXPECT_SAYS(co_await talk.say(0, "MULTI, SET a 1, SET b 1, EXEC"), "malformed data");
        EXPECT_SAYS(
            co_await talk.script(0, "for i = 1, 20000 do redis.call('sadd', KEYS[1], i) end", "a"),
            "malformed data");
        EXPECT_EQ(co_await talk.say(0, "INCR a"), "1");
        EXPECT_EQ(co_await talk.say(0, "INCR b"), "1");
    });
}
#endif

}  // namespace
}  // namespace distkv::scenario::test
