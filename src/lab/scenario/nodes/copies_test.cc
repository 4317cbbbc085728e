// Copies and fills (decision 44), story by story.
#include <filesystem>

#include <gtest/gtest.h>

#include "admin/calls.h"
#include "backup/restore.h"
#include "backup/run.h"
#include "commands/copies/pieces.h"
#include "crdt/types/siblings.h"
#include "memory_engine/memory_engine.h"
#include "model/slot.h"
#include "scenario/nodes/talk_test.h"
#include "wire/base64.h"

namespace distkv::scenario::test {
namespace {

using commands::Fill;

// Client 0 uses the keyspace `from`, and client 1 the keyspace `to`.
struct Copier {
    [[nodiscard]] admin::CopiesClient of(std::string keyspace) const {
        return calls().copies(std::move(keyspace));
    }
    [[nodiscard]] admin::Calls calls() const {
        const auto send = [this](admin::HttpQuestion one) -> Task<Result<admin::HttpCallResult>> {
            co_return co_await ask_http(talk.world, 2, std::move(one), 30s);
        };
        return {talk.world, send};
    }

    Task<void> manage(std::string method, std::string target, std::string body) const {
        admin::HttpQuestion question{.method = std::move(method),
                                     .target = "/v1/keyspaces" + target,
                                     .body = std::move(body),
                                     .is_json = true};
        const auto answer = co_await ask_http(talk.world, 1, std::move(question), 30s);
        EXPECT_EQ(answer.status / 100, 2) << answer.body;
        co_await talk.world.sleep_for(3s);
    }
    Task<void> set(std::string_view keyspace, std::string_view name, std::string_view value) const {
        return manage("PUT", fmt::format("/{}/{}?forced=true", keyspace, name),
                      fmt::format(R"({{"{}":"{}"}})", name, value));
    }
    Task<void> set_access(std::string access) const {
        return manage("PUT", "/to/access", fmt::format(R"({{"access":"{}"}})", access));
    }

    // Returns the error's text, or "OK".
    Task<std::string> fill(Fill batch) const {
        const admin::CopiesClient client = of("to");
        const Result<void> done = co_await client.fill(batch);
        co_return done ? "OK" : done.error().detail;
    }

    // Returns whether the copy has reached the present.
    Task<bool> copy_page() {
        const admin::CopiesClient client = of("from");
        const service::CopyPage page = (co_await client.read(cursor)).value();
        Fill batch{1, position, position};
        for (const model::Change& change : page.changes) {
            batch.steps.push_back({++batch.until, commands::write_piece(change)});
        }
        position = batch.until;
        cursor = page.cursor;
        EXPECT_EQ(co_await fill(std::move(batch)), "OK");
        co_return page.has_journal ? page.mark&& page.changes.empty()
                                   : page.scanned_slots == model::kSlots;
    }

    Task<void> finish() {
        co_await talk.world.sleep_for(1s);
        while (!co_await copy_page()) {
        }
        co_await set_access("readwrite");
    }

    Task<void> expect_equal(std::string reads) const {
        for (const auto part : std::views::split(reads, std::string_view("; "))) {
            const std::string read(part.begin(), part.end());
            const std::string original = co_await talk.say(0, read);
            EXPECT_FALSE(original.starts_with("ERR")) << read << ": " << original;
            EXPECT_TRUE(original == co_await talk.say(1, read)) << read;
        }
    }

    Talk& talk;
    std::string cursor = "snapshot";
    std::uint64_t position = 0;
};

using CopyStory = std::function<Task<void>(Talk&, Copier&)>;

void with_a_copier(ThreeNodes&& planet, std::string from, std::string to, const CopyStory& story) {
    for (std::uint64_t other = kServers + 1; other <= 2 * kServers; ++other) {
        planet.at(5s, [other](ThreeNodes& its) { its.planet().node({other}).kill(); });
    }
    planet.act(20s, 1, [&](node::Running& running) -> Task<void> {
        Talk talk(planet, running.world);
        Copier copier{talk};
        co_await copier.manage("POST", "", R"({"name":"from","partitions":2)" + from + "}");
        co_await copier.manage("POST", "",
                               R"({"name":"to","partitions":4,"access":"closed")" + to + "}");
        co_await talk.say(0, "SELECT from");
        co_await talk.say(1, "SELECT to");
        co_await story(talk, copier);
    });
    planet.play();
}

void with_a_copier(const CopyStory& story) {
    with_a_copier(ThreeNodes(1, 150s), R"(,"journal":"1h")", "", story);
}

constexpr std::string_view kOfEachType =
    "SET s v PX 900000, INCRBY n 5, HSET h z 1 a 2, HINCRBY h a 3, SADD set x y, ZADD z 1.5 m, "
    "ZINCRBY z 1 m, RPUSH l a b c, LINSERT l BEFORE b x, PEXPIRE l 900000, PFADD hll a b c, "
    "XADD x 1-1 f v, XADD x 2-1 f w, XDEL x 2-1, XGROUP CREATE x g 0, "
    "XREADGROUP GROUP g me STREAMS x >, IDEMPOTENT once INCR n, EAPPEND e 0 one paid 5, DEL e, "
    "EAPPEND e 1 two paid 6";
constexpr std::string_view kReadsOfEachType =
    "DBSIZE; GET s; PEXPIRETIME s; GET n; HMGET h z a; SMEMBERS set; ZSCORE z m; LRANGE l 0 -1; "
    "PEXPIRETIME l; PFCOUNT hll; XINFO STREAM x; XPENDING x g; IDEMPOTENT once INCR n; GET n; "
    "LPUSH l first; LRANGE l 0 -1; EREAD e 1; EAPPEND e 1 two paid 6; EAPPEND e 2 next paid 7";

TEST(Copies, EachTypeComesThroughTheScan) {
    with_a_copier(ThreeNodes(1, 150s), "", "", [](Talk& talk, Copier& copier) -> Task<void> {
        co_await talk.say(0, std::string(kOfEachType));
        co_await copier.finish();
        co_await copier.expect_equal(std::string(kReadsOfEachType) + "; HKEYS h");
    });
}

TEST(Copies, EachTypeComesThroughTheJournal) {
    with_a_copier([](Talk& talk, Copier& copier) -> Task<void> {
        co_await talk.say(0, "SET h was-a-string, SADD set old, SET gone 1");
        co_await copier.copy_page();
        co_await talk.say(0, "DEL h set gone, " + std::string(kOfEachType));
        co_await copier.finish();
        co_await copier.expect_equal(std::string(kReadsOfEachType));
    });
}

TEST(Copies, TheTypesOfAnActiveKeyspaceComeThrough) {
    const std::string active = R"(,"mode":"active")";
    with_a_copier(ThreeNodes(1, 150s, three_continents(), true), active, active,
                  [](Talk& talk, Copier& copier) -> Task<void> {
                      co_await talk.say(
                          0, "FLAG ENABLE f, RWSET ADD r a b, BCOUNTER INCRBY c 9, INCR n");
                      co_await talk.world.sleep_for(2s);
                      co_await copier.finish();
                      co_await copier.expect_equal(
                          "DBSIZE; FLAG GET f; RWSET MEMBERS r; BCOUNTER GET c; GET n");
                  });
}

constexpr const char* kActiveCopy =
    R"(,"mode":"active","regions":["us-east","eu-west","asia-pac"])";

void with_an_active_source(std::string to, const CopyStory& story) {
    with_a_copier(ThreeNodes(1, 200s, regions_of(1), true), kActiveCopy, std::move(to), story);
}

Task<void> write_three_siblings(Talk& talk, Copier& copier) {
    co_await copier.set("from", "merge", "siblings");
    const std::string context = wire::to_base64(crdt::encode_context({}, "bid"));
    for (const char* const value : {"70", "50", "60"}) {
        co_await talk.say(0, fmt::format("SIBLINGS SET bid {} {}", value, context));
    }
    co_await talk.say(0, "PEXPIRE bid 900000, SET plain 1");
    co_await talk.world.sleep_for(2s);
}

// Tokyo is dropped while it may still sell 50 of the 300.
Task<void> freeze_some_seats(Talk& talk, Copier& copier) {
    co_await talk.say(0, "BCOUNTER INCRBY seats 300");
    co_await talk.world.sleep_for(5s);
    talk.planet.cut({1}, {3});
    talk.planet.cut({2}, {3});
    co_await copier.manage("PUT", "/from/regions?forced=true",
                           R"({"regions":["us-east","eu-west"]})");
    co_await talk.world.sleep_for(10s);
    talk.planet.mend({1}, {3});
    talk.planet.mend({2}, {3});
    EXPECT_EQ(co_await talk.say(0, "BCOUNTER DECRBY seats 10"), "240");
    co_await talk.world.sleep_for(10s);
}

Task<void> expect_siblings_and_seats(Talk& talk, Copier& copier) {
    co_await copier.expect_equal("DBSIZE; GET plain; PEXPIRETIME bid");
    EXPECT_SAYS(co_await talk.say(1, "SIBLINGS GET bid"), R"(["70", "50", "60"])");
    EXPECT_SAYS(co_await talk.say(1, "BCOUNTER RIGHTS seats"), R"("frozen", 50)");
    EXPECT_EQ(co_await talk.say(1, "BCOUNTER DECRBY seats 240"), "0");
    EXPECT_EQ(co_await talk.say(1, "SET bid 80, GET bid"), R"("80")");
}

TEST(Copies, SiblingsAndFrozenUnitsComeThrough) {
    with_an_active_source(kActiveCopy, [](Talk& talk, Copier& copier) -> Task<void> {
        co_await write_three_siblings(talk, copier);
        co_await freeze_some_seats(talk, copier);
        co_await copier.finish();
        co_await copier.set("to", "merge", "siblings");
        co_await expect_siblings_and_seats(talk, copier);
    });
}

TEST(Copies, SiblingsAndEscrowCountersComeThroughAPrimaryTime) {
    with_an_active_source("", [](Talk& talk, Copier& copier) -> Task<void> {
        co_await write_three_siblings(talk, copier);
        co_await freeze_some_seats(talk, copier);
        co_await copier.set("from", "merge", "last-writer");
        co_await copier.set("from", "mode", "primary");
        co_await copier.finish();
        co_await copier.expect_equal("GET bid");
        co_await copier.set("to", "mode", "active");
        co_await expect_siblings_and_seats(talk, copier);
    });
}

TEST(ViewsLong, ASourceThatIsEmptiedKeyByKeyIsBuiltAgain) {
    with_an_active_source("", [](Talk& talk, Copier& copier) -> Task<void> {
        co_await talk.say(0, "BCOUNTER INCRBY a 1, BCOUNTER INCRBY b 1");  // One in each partition.
        co_await copier.set("from", "mode", "primary");
        co_await copier.set("from", "journal", "1h");
        co_await talk.ask(0, {"FUNCTION", "LOAD",
                              "#!lua name=sums\nredis.register_function('sum', "
                              "function(sum, event) return (sum or 0) + event.data end)"});
        co_await talk.say(0, "EAPPEND a 0 1 in 5");
        admin::HttpQuestion create{.method = "POST",
                                   .target = "/v1/views",
                                   .body = R"({"from":"from","name":"sums","function":"sum"})",
                                   .is_json = true};
        co_await ask_http(talk.world, 1, std::move(create), 30s);
        co_await talk.world.sleep_for(5s);
        EXPECT_EQ(co_await talk.say(1, "SELECT sums, GET a"), R"("5")");
        co_await talk.say(0, "FLUSHDB, EAPPEND a 0 1 in 2");
        co_await talk.world.sleep_for(10s);
        EXPECT_EQ(co_await talk.say(1, "GET a"), R"("2")");
    });
}

// The batch is sent again in another region, before that has heard of the first attempt.
TEST(Fills, OneRegionGrantsTheUnitsOfAnEscrowCounter) {
    with_an_active_source(kActiveCopy, [](Talk& talk, Copier& copier) -> Task<void> {
        const model::Change seats{.key = model::hidden_key(model::Hidden::kCounter, "seats"),
                                  .type = std::to_underlying(crdt::Type::kBoundedCounter),
                                  .is_whole = true,
                                  .value = "9"};
        const Fill batch{1, 0, 1, {{1, commands::write_piece(seats)}}};
        const auto send = [&](node::Running& node) -> Task<void> {
            service::Cluster& cluster = node.service.cluster();
            const model::Context context{
                .keyspace = cluster.topology().find_keyspace("to").value().id,
                .level = model::Level::kSession};
            EXPECT_TRUE(co_await service::fill(node.world, cluster, context, batch));
        };
        for (std::uint64_t node = 1; node <= kServers; ++node) {
            talk.planet.spawn(node, send(*talk.planet.running(node)));
        }
        co_await talk.world.sleep_for(3s);
        co_await copier.set_access("readwrite");
        EXPECT_EQ(co_await talk.say(1, "BCOUNTER GET seats"), "9");
    });
}

// The leader of one partition stamps an hour ahead, as if it had once had such a clock.
TEST(Copies, ABackupHasWritesThatAreStampedAhead) {
    with_a_copier(
        ThreeNodes(1, 200s), R"(,"journal":"1h")", "",
        [](Talk& talk, Copier& copier) -> Task<void> {
            std::string folder = testing::TempDir() + "backupXXXXXX";
            const backup::Archive archive{backup::directory_store(::mkdtemp(folder.data()))};
            admin::Calls calls = copier.calls();
            const backup::Reporter teller;
            co_await talk.say(0, "MSET a old b old");
            EXPECT_EQ((co_await backup::run(calls, archive, {"from"}, teller)).value().lacks, "");
            for (std::uint64_t node = 1; node <= kServers; ++node) {
                node::Running& its = *talk.planet.running(node);
                const directory::State& state = its.directory.state();
                const auto group =
                    state.branch_of(*state.keyspace_named("from"), model::slot_of("a"));
                if (const auto leading = its.partitions.replicas.lead_now(*group)) {
                    (*leading)->promises.raise_floor(Hlc::at(talk.world.wall_now() + 1h));
                }
            }
            EXPECT_EQ(co_await talk.say(0, "SET a new"), "OK");
            EXPECT_SAYS((co_await backup::run(calls, archive, {"from"}, teller)).value().lacks,
                        "its timestamps are ahead");
            EXPECT_TRUE(co_await backup::restore(calls, archive, {"from", "to"}, teller));
            EXPECT_EQ(co_await talk.say(1, "MGET a b"), R"(["new", "old"])");
            std::filesystem::remove_all(folder);
        });
}

TEST(FillsLong, AnActiveKeyspaceCanBeFilledAgainAfterFlushdb) {
    with_an_active_source(kActiveCopy, [](Talk& talk, Copier& copier) -> Task<void> {
        Fill batch{1, 0, 0};
        for (const char* const key : {"a", "b", "c", "d"}) {  // One in each partition.
            batch.steps.push_back({++batch.until, {"SET", key, "1"}});
        }
        for (int round = 0; round < 2; ++round) {
            EXPECT_EQ(co_await copier.fill(batch), "OK");
            co_await copier.set_access("readwrite");
            EXPECT_EQ(co_await talk.say(1, "DBSIZE"), "4");
            EXPECT_EQ(co_await talk.say(1, "FLUSHDB"), "OK");
            co_await copier.set_access("closed");
        }
    });
}

TEST(CopiesLong, TheLargestValueComesThrough) {
    with_a_copier([](Talk& talk, Copier& copier) -> Task<void> {
        const std::string value(base::limits::kValueBytesMax, 'v');
        co_await talk.ask(0, {"SET", "a", value});
        co_await copier.copy_page();
        co_await talk.ask(0, {"SET", "b", value});
        co_await copier.finish();
        co_await copier.expect_equal("STRLEN a; STRLEN b");
    });
}

// Between two pages, elements leave before the cursor, and move from behind it to before it.
TEST(Copies, ALargeCollectionThatChangesComesInPieces) {
    with_a_copier([](Talk& talk, Copier& copier) -> Task<void> {
        co_await talk.script(0,
                             "for i = 1, 900 do local long = i .. string.rep('x', 3000) "
                             "redis.call('RPUSH', '{a}l', long) "
                             "redis.call('ZADD', '{a}z', i, long) end",
                             "a");
        int pages = 0;
        for (; !co_await copier.copy_page() && pages < 4; ++pages) {
            co_await talk.say(0, "LPOP {a}l 7, ZPOPMIN {a}z 5");
            co_await talk.ask(
                0, {"ZADD", "{a}z", "0", std::to_string(900 - pages) + std::string(3000, 'x')});
        }
        EXPECT_GE(pages, 2);
        co_await copier.finish();
        co_await copier.expect_equal("LRANGE {a}l 0 -1; ZRANGE {a}z 0 -1 WITHSCORES");
    });
}

// The copy is read before any node resumes the saga, which has made the first of its two steps.
TEST(Copies, ARunningSagaEndsOnceItsNewKeyspaceIsOpen) {
    with_a_copier(ThreeNodes(1, 150s), "", "", [](Talk& talk, Copier& copier) -> Task<void> {
        std::vector<commands::SagaStep> steps;
        for (const ByteView key : {"a", "b"}) {
            const ByteView words[] = {"incr", key};
            steps.push_back({commands::call_of(words, commands::flag::kWrite, commands::kOneKey,
                                               wire::RespVersion::k2),
                             {}});
        }
        resp::RespService& service = talk.planet.running(1)->service;
        model::Context context{
            .keyspace = service.cluster().topology().find_keyspace("from").value().id,
            .budget = time::Budget::starting(talk.world.mono_now(), 5s)};
        const auto begun = co_await service.sagas().send(
            context, commands::saga_move::begin("s", "digest", "default", std::move(steps)));
        EXPECT_TRUE(co_await service.sagas().send(
            context, commands::saga_move::advance("s", begun.value().saga)));
        while (!co_await copier.copy_page()) {
        }
        co_await copier.set_access("readonly");
        co_await talk.world.sleep_for(10s);
        EXPECT_EQ(co_await talk.say(1, "MGET a b"), R"(["1", (nil)])");
        co_await copier.set_access("readwrite");
        co_await talk.world.sleep_for(5s);
        EXPECT_EQ(co_await talk.say(1, "MGET a b"), R"(["1", "1"])");
        EXPECT_SAYS(co_await talk.say(1, "SAGA LIST"), R"("name", "s", "state", "done")");
    });
}

TEST(Fills, NoKeyExpiresBeforeTheKeyspaceIsOpen) {
    with_a_copier([](Talk& talk, Copier& copier) -> Task<void> {
        co_await copier.set_access("readonly");
        const Fill early{
            1, 0, 2, {{1, {"SET", "a", "1", "PXAT", "5"}}, {2, {"SET", "b", "1", "PXAT", "5"}}}};
        EXPECT_EQ(co_await copier.fill(early), "OK");
        co_await talk.world.sleep_for(10s);
        EXPECT_EQ(co_await talk.say(1, "EXISTS a"), "0");
        const Fill late{1, 2, 3, {{3, {"PERSIST", "a"}}}};
        EXPECT_EQ(co_await copier.fill(late), "OK");
        co_await copier.set_access("readwrite");
        EXPECT_EQ(co_await talk.say(1, "EXISTS a"), "1");
        EXPECT_EQ(co_await talk.say(1, "DBSIZE"), "1") << "the other is reaped";
    });
}

TEST(Fills, ClientsAndFillsExcludeEachOther) {
    with_a_copier([](Talk& talk, Copier& copier) -> Task<void> {
        const Fill batch{1, 0, 1, {{1, {"INCR", "a"}}}};
        EXPECT_EQ(co_await copier.fill(batch), "OK");
        for (const char* const command : {"GET a", "SET a 2", "FLUSHDB", "SCAN 0", "MGET a b"}) {
            EXPECT_SAYS(co_await talk.say(1, command), "LOADING");
        }
        co_await copier.set_access("readonly");
        for (const char* const command :
             {"SET a 2", "FLUSHDB", "MULTI, INCR a, INCR b, EXEC", "BEGIN, SET a 2, COMMIT"}) {
            EXPECT_SAYS(co_await talk.say(1, command), "READONLY");
        }
        EXPECT_EQ(co_await talk.say(1, "GET a"), R"("1")");
        EXPECT_SAYS(co_await talk.say(1, "fill 1 a b"), "unknown command");
        co_await copier.set_access("readwrite");
        EXPECT_SAYS(co_await copier.fill(batch), "open to writers");
        const admin::CopiesClient late = copier.of("to");
        EXPECT_SAYS((co_await late.empty()).error().detail, "access=closed");
        EXPECT_EQ(co_await talk.say(1, "DBSIZE"), "1");
    });
}

// The first request has more cold keys than one load brings, so the next one overtakes it.
TEST(Fills, TheRequestsToOnePartitionKeepTheirOrder) {
    ThreeNodes planet(1, 150s);
    planet.configure = [](node::AssemblyOptions& options) {
        options.pool_bytes = 8 << 20;
        using Opened = Task<Result<std::unique_ptr<storage::Engine>>>;
        options.open_engine = [](World& world) -> Opened {
            co_return CO_TRY(
                co_await memory_engine::MemoryEngine::open(world, {.would_block_ppm = 1'000'000}));
        };
    };
    with_a_copier(std::move(planet), "", "", [](Talk& talk, Copier& copier) -> Task<void> {
        const std::string large(70'000, 'v');
        Fill batch{1, 0, 0};
        const auto add = [&batch](TxnWords words) {
            batch.steps.push_back({++batch.until, std::move(words)});
        };
        for (const std::string key : {"a", "b", "c", "d"}) {  // The node that is asked leads one.
            for (int i = 0; i < 300; ++i) {
                add({"SET", fmt::format("{{{}}}{}", key, i), "1"});
            }
            add({"APPEND", key, large});
            add({"APPEND", key, large});
        }
        add({"INCR", "d"});
        add({"APPEND", "d", large});
        EXPECT_SAYS(co_await copier.fill(batch), "INCR of 'd' has failed");
        co_await copier.set_access("readonly");
        for (const std::string key : {"a", "b", "c", "d"}) {
            EXPECT_EQ(co_await talk.say(1, "STRLEN " + key), key == "d" ? "70000" : "140000");
        }
    });
}

// The second batch has steps of the first, which ran outside of any transaction there.
TEST(Fills, AQueueBetweenPartitionsTakesOneTransaction) {
    with_a_copier([](Talk& talk, Copier& copier) -> Task<void> {
        Fill batch{1, 0, 0};
        const auto add = [&](TxnWords words) { batch.steps.push_back({++batch.until, words}); };
        for (int i = 0; i < 100; ++i) {
            add({"LPUSH", i == 0 ? "b" : "a", std::to_string(i)});
        }
        EXPECT_EQ(co_await copier.fill(batch), "OK");
        for (int i = 0; i < 98; ++i) {
            add({"RPOPLPUSH", "a", "b"});
            add({"RPOP", "b"});
            add({"INCR", "c"});
        }
        EXPECT_EQ(co_await copier.fill(batch), "OK");
        const auto done = [&](auto id) { return talk.planet.running(id)->driver.counts().commits; };
        EXPECT_EQ(done(1) + done(2) + done(3), 1U);
        EXPECT_EQ(co_await copier.fill(batch), "OK");
        co_await copier.set_access("readonly");
        EXPECT_EQ(co_await talk.say(1, "LRANGE a 0 -1"), R"(["99"])");
        EXPECT_EQ(co_await talk.say(1, "LRANGE b 0 -1"), R"(["98"])");
        EXPECT_EQ(co_await talk.say(1, "GET c"), R"("98")");
    });
}

TEST(Fills, EachStepRunsOnceWhateverTheBatches) {
    with_a_copier([](Talk& talk, Copier& copier) -> Task<void> {
        const Fill::Step push{1, {"RPUSH", "a", "x", "y"}};
        const Fill::Step move{2, {"RPOPLPUSH", "a", "b"}};
        const Fill::Step more{3, {"RPUSH", "b", "z"}};
        const std::pair<Fill, const char*> batches[] = {
            {{1, 0, 2, {push, move}}, "OK"},
            {{1, 0, 3, {push, move, more}}, "OK"},
            {{1, 0, 1, {push}}, "OK"},
            {{2, 0, 1, {push}}, "another restore or import"},
            {{1, 4, 5}, "filled up to 3, not 4"},
            {{1, 3, 5, {{4, {"RPUSH", "a", "lost"}}, {5, {"INCR", "a"}}}},
             "INCR of 'a' has failed"},
            {{1, 3, 4, {{4, {"GET", "a"}}}}, "no step"},
            {{1, 3, 4, {{4, {"writepiece", "a", "junk"}}}}, "has failed"},
            {{1, 3, 3, {{4, {"INCR", "c"}}}}, "the body is no fill"}};
        for (const auto& [batch, answer] : batches) {
            EXPECT_SAYS(co_await copier.fill(batch), answer);
        }
        const admin::CopiesClient client = copier.of("to");
        EXPECT_EQ((co_await client.fill_cursor()).value(), (commands::FillCursor{1, 3}));
        co_await copier.set_access("readonly");
        EXPECT_EQ(co_await talk.say(1, "LRANGE a 0 -1"), R"(["x"])");
        EXPECT_EQ(co_await talk.say(1, "LRANGE b 0 -1"), R"(["y", "z"])");
        co_await copier.set_access("closed");
        EXPECT_TRUE(co_await client.empty());
        EXPECT_EQ((co_await client.fill_cursor()).value(), commands::FillCursor());
    });
}

}  // namespace
}  // namespace distkv::scenario::test
