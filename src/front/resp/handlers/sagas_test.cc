// The SAGA commands, as a client sees them.
#include "service/sagas.h"

#include <gtest/gtest.h>

#include "resp/conversation_test.h"
#include "sim/one_node.h"

namespace distkv::resp {
namespace {

using commands::Saga;
namespace saga_move = commands::saga_move;

// Each reply must contain the text.
Task<void> saga_hears(Client& client, Dialogue dialogue) {
    for (const auto& [line, part] : dialogue) {
        const std::string said = co_await client.ask(line);
        EXPECT_TRUE(said.contains(part)) << line.substr(0, 200) << ": " << said;
    }
}

void expect_of_sagas(const Dialogue& dialogue) {
    talk([&](Stage&, Client& client) -> Task<void> { co_await saga_hears(client, dialogue); });
}

model::Context saga_context(Stage& stage) {
    return {.keyspace = {1}, .budget = stage.service.budget()};
}

model::Op two_increments() {
    const ByteView words[] = {"incr", "n"};
    const model::Op incr =
        commands::call_of(words, commands::flag::kWrite, commands::kOneKey, wire::RespVersion::k2);
    return saga_move::begin("s", "digest", "default", {{incr, {}}, {incr, {}}});
}

// Begins that saga, and leaves it.
Task<Saga> begin_two_increments(Stage& stage) {
    model::Context context = saga_context(stage);
    co_return (co_await stage.service.sagas().send(context, two_increments())).value().saga;
}

Task<void> resume_saga(service::Sagas& sagas, model::Context& context) {
    const service::SagaName name = sagas.name_of("s", {"default"});
    EXPECT_EQ(co_await sagas.resume(context, name), "");
}

// Its compensation fails while `lock` is a list.
constexpr const char* kStuckSaga = "SAGA RUN s STEP 2 INCR n UNDO 2 INCR lock STEP 3 LPUSH n x\r\n";

TEST(Sagas, RunTheirStepsOnce) {
    const std::string run =
        "SAGA RUN s STEP 2 INCR a UNDO 2 DECR a STEP 5 MSET b 1 c 2 "
        "STEP 3 MGET c none";
    const std::string shown = R"(["name", "s", "state", "done", "step", 3, "steps", 3, )"
                              R"("error", (nil), "replies", [1, "OK", ["2", (nil)]]])";
    expect_of_sagas({{"SAGA SHOW s", "(nil)"},
                     {run, shown},
                     {run, shown},
                     {"SAGA SHOW s", shown},
                     {"SAGA STATUS s", shown},
                     {"SAGA RUN s STEP 2 INCR a", "MISMATCH the saga 's' exists"},
                     {"MGET a b c s", R"(["1", "1", "2", (nil)])"}});
}

TEST(Sagas, AreCompensatedInReverseWithoutTheFailedStep) {
    expect_of_sagas({{"SAGA RUN s STEP 3 RPUSH j 1 UNDO 3 RPUSH j -1 STEP 3 RPUSH j 2 "
                      "STEP 3 RPUSH j 3 UNDO 3 RPUSH j -3 "
                      R"x(STEP 3 EVAL "redis.call('rpush', 'j', 4) return {err = 'NO way'}" 0 )x"
                      "UNDO 3 RPUSH j -4 STEP 3 RPUSH j 5",
                      R"("compensated", "step", 0, "steps", 5, "error", "step 4: NO way")"},
                     {"LRANGE j 0 -1", R"(["1", "2", "3", "-3", "-1"])"},
                     {"SAGA RUN t STEP 2 INCR j",
                      R"("compensated", "step", 0, "steps", 1, "error", "step 1: WRONG)"},
                     {R"(SAGA RUN u STEP 3 EVAL "while true do end" 0)", "compensated"}});
}

TEST(Sagas, RepeatACompensationWithBackOffUntilItSucceeds) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await client.ask("RPUSH lock x");
        const std::uint64_t before = stage.cluster.requests;
        co_await client.send(kStuckSaga);
        const std::string timed_out = co_await client.reply();
        EXPECT_TRUE(timed_out.contains(
            R"("compensating", "step", 1, "steps", 2, "error", "compensation 1: WRONGTYPE)"))
            << timed_out;
        EXPECT_LT(stage.cluster.requests - before, 100U);
        co_await client.send(kStuckSaga);
        co_await stage.world.sleep_for(5s);
        Client other = co_await stage.connect();
        co_await other.ask("DEL lock");
        EXPECT_TRUE((co_await client.reply()).contains(R"("error", "step 2: WRONGTYPE)"));
        EXPECT_EQ(co_await client.ask("MGET n lock"), R"(["1", "1"])");
        EXPECT_EQ(stage.service.sagas().counts().compensated, 1U);
    });
}

TEST(Sagas, CanBeAbandoned) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await client.ask("RPUSH lock x");
        co_await client.send(kStuckSaga);
        co_await stage.world.sleep_for(1s);
        Client other = co_await stage.connect();
        const Dialogue dialogue{{"SAGA ABANDON s", R"("abandoned", "step", 1)"},
                                {"SAGA ABANDON s", "compensation 1: WRONGTYPE"},
                                {"SAGA ABANDON t", "NOTFOUND"},
                                {"DEL lock", "1"}};
        co_await saga_hears(other, dialogue);
        EXPECT_TRUE((co_await client.reply()).contains("abandoned"));
        EXPECT_EQ(co_await client.ask("EXISTS lock"), "0");
        EXPECT_EQ(stage.service.sagas().counts().abandoned, 1U);
    });
}

TEST(Sagas, StopWhenTheUserOfTheirClientIsDeleted) {
    talk([](Stage& stage, Client& admin) -> Task<void> {
        co_await admin.ask("RPUSH lock x");
        co_await admin.ask("ACL SETUSER app on >pw ~* +@all");
        Client app = co_await stage.connect();
        co_await app.ask("AUTH app pw");
        co_await app.send(kStuckSaga);
        co_await stage.world.sleep_for(1s);
        co_await admin.send(kStuckSaga);  // It joins, but lends the saga no rights.
        co_await stage.world.sleep_for(1s);
        Client other = co_await stage.connect();
        co_await other.ask("ACL DELUSER app");
        co_await other.ask("DEL lock");
        EXPECT_TRUE((co_await admin.reply()).contains("compensating"));
        co_await stage.world.sleep_for(5s);
        EXPECT_EQ(co_await other.ask("EXISTS lock"), "0");
    });
}

TEST(Sagas, IgnoreLateMoves) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        const Saga begun = co_await begin_two_increments(stage);
        model::Context context = saga_context(stage);
        service::Sagas& sagas = stage.service.sagas();
        EXPECT_TRUE((co_await sagas.send(context, saga_move::advance("s", begun)))->has_moved);
        EXPECT_FALSE((co_await sagas.send(context, saga_move::advance("s", begun)))->has_moved);
        EXPECT_FALSE((co_await sagas.send(context, saga_move::fail("s", begun, "x")))->has_moved);
        EXPECT_EQ(co_await client.ask("GET n"), "\"1\"");
        // The same position of another saga with that id.
        co_await client.ask("FLUSHDB");
        co_await begin_two_increments(stage);
        EXPECT_FALSE((co_await sagas.send(context, saga_move::fail("s", begun, "x")))->has_moved);
    });
}

TEST(Sagas, TakeNoTransientErrorForAFailure) {
    for (const Errc code : {Errc::kRetry, Errc::kUnknown, Errc::kFull}) {
        talk([code](Stage& stage, Client& client) -> Task<void> {
            co_await client.send("SAGA RUN s STEP 2 INCR n UNDO 2 DECR n STEP 2 INCR n\r\n");
            while (stage.cluster.requests < 3) {
                co_await stage.world.sleep_for(stage.cluster.round / 4);
            }
            stage.cluster.fails = {code, "not now"};  // It hits the second step alone.
            co_await stage.world.sleep_for(stage.cluster.round);
            stage.cluster.fails.reset();
            EXPECT_TRUE((co_await client.reply()).contains("done"));
            EXPECT_EQ(stage.cluster.requests, 4U);
            EXPECT_EQ(co_await client.ask("GET n"), "\"2\"");
        });
    }
}

TEST(Sagas, HaveAnUnknownOutcomeIfAFailoverLosesWritesMeanwhile) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        co_await client.send("SAGA RUN s STEP 2 INCR n STEP 2 INCR n\r\n");
        while (stage.cluster.requests < 3) {
            co_await stage.world.sleep_for(stage.cluster.round / 4);
        }
        stage.cluster.fails = model::lost_in_failover("this request was not executed");
        EXPECT_TRUE((co_await client.reply()).contains("UNKNOWN"));
    });
}

TEST(Sagas, AreResumedOnlyIfNobodyMovesThem) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        const Saga begun = co_await begin_two_increments(stage);
        model::Context context = saga_context(stage);
        model::Context other = context;
        service::Sagas& sagas = stage.service.sagas();
        world::Scope watching(stage.world.scheduler());
        watching.spawn("resume", resume_saga(sagas, other));
        co_await stage.world.sleep_for(500ms);
        EXPECT_TRUE(co_await sagas.send(context, saga_move::advance("s", begun)));
        co_await watching.join();
        EXPECT_EQ(co_await client.ask("GET n"), "\"1\"");
        co_await resume_saga(sagas, context);
        EXPECT_EQ(co_await client.ask("GET n"), "\"2\"");
        EXPECT_EQ(sagas.counts().resumed, 1U);
        EXPECT_EQ(sagas.counts().done, 1U);
    });
}

TEST(Sagas, AreNotRunByANameThatAnotherKeyspaceHasTaken) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        const Saga begun = co_await begin_two_increments(stage);
        model::Context context = saga_context(stage);
        service::Sagas& sagas = stage.service.sagas();
        const service::SagaName outdated{"s", {{"default", KeyspaceId{77}}}};
        EXPECT_FALSE((co_await sagas.run(context, outdated, begun)).value().has_ended());
        EXPECT_EQ(co_await sagas.resume(context, outdated), "");
        EXPECT_EQ(co_await client.ask("GET n"), "(nil)");
        co_await resume_saga(sagas, context);
        EXPECT_EQ(co_await client.ask("GET n"), "\"2\"");
    });
}

TEST(Sagas, KeepTheCodeOfTheirScripts) {
    talk([](Stage& stage, Client& client) -> Task<void> {
        const std::string sha = (co_await client.ask(R"(SCRIPT LOAD "return 7")")).substr(1, 40);
        stage.cluster.round = 1s;
        co_await client.send(fmt::format("SAGA RUN s STEP 3 EVALSHA {} 0\r\n", sha));
        co_await stage.world.sleep_for(500ms);
        stage.service.scripts() = {};
        EXPECT_TRUE((co_await client.reply()).ends_with(R"("replies", [7]])"));
    });
}

TEST(Sagas, AreKeptForADayAfterTheirEnd) {
    bool has_ended = false;
    sim::Planet planet(sim::one_calm_node(50h), [&](World& world) -> Task<void> {
        memory_cluster::MemoryCluster cluster(world);
        service::Users users(world, cluster);
        service::Sagas sagas(world, cluster, users);
        model::Context context{.keyspace = {1}};
        EXPECT_TRUE(co_await sagas.send(context, two_increments()));
        co_await world.sleep_for(25h);
        co_await resume_saga(sagas, context);
        co_await world.sleep_for(24h - 1s);
        EXPECT_TRUE(co_await sagas.send(context, saga_move::look("s")));
        co_await world.sleep_for(2s);
        EXPECT_FALSE(co_await sagas.send(context, saga_move::look("s")));
        has_ended = true;
        co_await world.sleep_for(2h);
    });
    planet.run([&has_ended] { return has_ended; });
    EXPECT_TRUE(has_ended);
}

TEST(Sagas, RefuseBadStepsBeforeAnyRuns) {
    const std::string run = "SAGA RUN s STEP 2 INCR a ";
    std::string many = run;
    for (std::size_t i = 0; i < commands::kSagaStepsMax; ++i) {
        many += "STEP 2 INCR a ";
    }
    expect_of_sagas({{run + "STEP 3 BLPOP l 0", "'blpop' cannot be part of a saga: it may block"},
                     {run + "UNDO 1 FLUSHDB", "'flushdb' cannot be part of a saga"},
                     {run + "STEP 3 PUBLISH c m", "'publish' cannot be part of a saga"},
                     {run + "STEP 3 SAGA ABANDON s", "'saga|abandon' cannot be part of a saga"},
                     {run + "STEP 1 NOSUCH", "unknown command"},
                     {run + "STEP 1 GET", "wrong number of arguments"},
                     {run + "STEP 4 SET a b c", "syntax error"},
                     {run + "STEP 3 EVALSHA 1 0", "NOSCRIPT"},
                     {run + "STEP 3 INCR a", "STEP needs a count"},
                     {run + "STEP -1 INCR a", "STEP needs a count"},
                     {run + "UNDO", "UNDO needs a count"},
                     {run + "UNDO 2 DECR a UNDO 2 DECR a", "expected STEP, not 'UNDO'"},
                     {"SAGA RUN s UNDO 2 DECR a", "expected STEP"},
                     {"SAGA RUN \"\" STEP 2 INCR a", "1 to 1024 bytes"},
                     {many, "at most 64 steps"},
                     {"SAGA SHOW s", "(nil)"},
                     {"GET a", "(nil)"}});
}

TEST(Sagas, HaveLimitsOnBytes) {
    talk([](Stage&, Client& client) -> Task<void> {
        const std::string value(commands::kSagaBytesMax, 'v');
        co_await client.send(
            fmt::format("*8\r\n$4\r\nSAGA\r\n$3\r\nRUN\r\n$1\r\ns\r\n$4\r\nSTEP\r\n"
                        "$1\r\n3\r\n$3\r\nSET\r\n$1\r\nk\r\n${}\r\n{}\r\n",
                        value.size(), value));
        EXPECT_TRUE((co_await client.reply()).contains("1048576 bytes"));
        const std::string said =
            co_await client.ask("SAGA RUN s STEP 4 SETRANGE k 2000 v STEP 2 GET k");
        EXPECT_TRUE(said.ends_with(R"x([2001, "(too long)"]])x")) << said;
    });
}

TEST(Sagas, TakeNoMovesFromClientsAndHideTheirState) {
    expect_of_sagas(
        {{"SAGA RUN s abandon", "expected STEP"},
         {R"x(EVAL "return redis.call('saga', 'run', 's', 'abandon')" 0)x",
          "not allowed from script"},
         {R"x(EVAL "return redis.call('saga', 'show', 's', 'ann')" 0)x", "not allowed from script"},
         {"SAGA SHOW s ann", "wrong number of arguments"},
         {R"(SAGA RUN s STEP 2 DEL "\xff\xffdistkv:\x08s")", "reserved"}});
}

TEST(Sagas, ObeyTheRightsOfTheirUser) {
    talk([](Stage& stage, Client& admin) -> Task<void> {
        co_await admin.ask("ACL SETUSER app on >pw ~app:* +@all -@admin -del");
        co_await admin.ask("SET secret 42");
        EXPECT_TRUE((co_await admin.ask("SAGA RUN app:0 STEP 2 GET secret")).contains("42"));
        Client app = co_await stage.connect();
        const Dialogue dialogue{
            {"AUTH app pw", "OK"},
            {"SAGA SHOW app:0", R"("error", (nil)])"},
            {"SAGA SHOW other", "NOPERM"},
            {"SAGA RUN other STEP 2 INCR app:n", "NOPERM"},
            {"SAGA RUN app:1 STEP 2 GET secret", "NOPERM"},
            {"SAGA RUN app:1 STEP 2 INCR app:n UNDO 2 DEL app:n", "NOPERM"},
            {R"x(SAGA RUN app:1 STEP 3 EVAL "return redis.call('get', 'secret')" 0)x",
             "step 1: ERR ACL failure"},
            {"SAGA ABANDON app:1", "NOPERM"}};
        co_await saga_hears(app, dialogue);
    });
}

TEST(Sagas, ShowKeptRepliesInTheClientsVersion) {
    const Saga saga{.steps = 1, .user = "ann", .replies = {"*1\r\n$-1\r\n"}};
    Bytes said;
    wire::RespWriter out(said, wire::RespVersion::k3);
    commands::say_saga("s", saga, {"ann"}, out);
    EXPECT_TRUE(said.ends_with("*1\r\n*1\r\n_\r\n")) << said;
}

TEST(Sagas, KeepTheirFormat) {
    const Saga saga{Saga::State::kCompensating, 2, 1, {7}, true, "d", "u", "e", "c", {"r"}};
    EXPECT_EQ(base::hex(encode(saga)), "010102010700000000000000010164017501650163010172");
    EXPECT_EQ(commands::decode_saga(encode(saga)).value(), saga);
}

}  // namespace
}  // namespace distkv::resp
