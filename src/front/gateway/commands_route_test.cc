// Tests POST /v1/commands over a cluster in memory, which can be told to fail and to lag.
#include "gateway/commands_route.h"

#include <gtest/gtest.h>

#include "admin/http_call.h"
#include "gateway/region_proxy.h"
#include "http/server.h"
#include "memory_cluster/memory_cluster.h"
#include "resp/session.h"
#include "sim/one_node.h"
#include "wire/http/http_writer.h"

namespace distkv::gateway {
namespace {

struct CommandStage {
    World& world;
    memory_cluster::MemoryCluster cluster{world};
    resp::RespService service{world, cluster};
    std::map<std::string, std::string> fields = {};  // Of the last answer.

    // Returns the status and the body.
    Task<std::string> post(std::string body, std::vector<admin::HttpText> headers = {},
                           std::string keyspace = "default") {
        admin::HttpQuestion question{.endpoint = "node-1:8009",
                                     .method = "POST",
                                     .target = "/v1/commands/" + keyspace,
                                     .body = std::move(body)};
        question.fields = std::move(headers);
        const auto said = co_await admin::http_call(world, std::move(question),
                                                    time::Budget::starting(world.mono_now(), 60s));
        if (!said) {
            co_return said.error().detail;
        }
        fields.clear();
        for (const admin::HttpText& each : said->fields) {
            fields[each.name] = each.value;
        }
        co_return std::to_string(said->status) + " " + said->body.substr(0, said->body.size() - 1);
    }

    // Each answer must contain the text beside its request.
    Task<void> expect(std::vector<std::pair<std::string, std::string>> dialogue,
                      std::vector<admin::HttpText> headers = {}, std::string keyspace = "default") {
        for (const auto& [body, part] : dialogue) {
            const std::string said = co_await post(body, headers, keyspace);
            EXPECT_TRUE(said.contains(part)) << body.substr(0, 200) << "\n" << said.substr(0, 500);
        }
    }
};

void play_commands(const std::function<Task<void>(CommandStage&)>& story) {
    EXPECT_TRUE(sim::run_on_one_node([&story](World& world) -> Task<void> {
        CommandStage stage{world};
        http::HttpServer server(stage.service, {.endpoint = "node-1:8009"}, {},
                                {commands_route(stage.service)});
        EXPECT_TRUE((co_await server.start()).has_value());
        co_await story(stage);
        EXPECT_TRUE(stage.service.sessions().by_id.empty());
        co_await server.stop();
    })) << "the story has no end";
}

TEST(CommandsRoute, AGuardCoversTheWholeRequest) {
    play_commands([](CommandStage& stage) -> Task<void> {
        const std::string both = R"({"commands":[["INCR","a"],["INCR","b"]]})";
        const std::string first = R"(200 {"results":[{"result":1},{"result":1}]})";
        const std::string one = R"({"command":["INCR","a"]})";
        co_await stage.expect({{both, first}, {both, first}, {one, "/v1/problems/mismatch"}},
                              {{"Idempotency-Key", "k"}});
        co_await stage.expect({{one, R"({"result":2})"}, {one, R"({"result":2})"}},
                              {{"Idempotency-Key", "j"}});
        const std::string taken = co_await stage.post(R"({"command":["LOCK","l",60000]})");
        const std::string token = taken.substr(taken.find(':') + 2, 16);
        co_await stage.expect({{both, "409 "}, {one, "409 "}}, {{"X-DistKV-Fence", "l old"}});
        co_await stage.expect({{one, R"({"result":3})"}}, {{"X-DistKV-Fence", "l " + token}});
    });
}

TEST(CommandsRoute, EveryKindOfReplyBecomesJson) {
    play_commands([](CommandStage& stage) {
        return stage.expect({
            {R"({"command":["GET","a"]})", R"(200 {"result":null})"},
            {R"({"command":["set","a",{"$base64":"/wA="}]})", R"(200 {"result":"OK"})"},
            {R"({"command":["GET","a"]})", R"({"result":{"$base64":"/wA="}})"},
            {R"({"command":["ECHO","ü\r\n\u0000"]})", R"({"result":"ü\r\n\u0000"})"},
            {R"({"command":["INCRBY","n",9007199254740991]})", R"({"result":9007199254740991})"},
            {R"({"command":["INCR","n"]})", R"({"result":"9007199254740992"})"},
            {R"({"command":["DECRBY","m",9007199254740992]})", R"("-9007199254740992")"},
            {R"({"command":["ZADD","z",-1.5,"a","inf","b"]})", R"({"result":2})"},
            {R"({"command":["ZMSCORE","z","a","b","c"]})", R"({"result":[-1.5,"inf",null]})"},
            {R"({"commands":[["SADD","s",1],["SMEMBERS","s"]]})", R"({"result":["1"]}]})"},
            {R"({"commands":[["HSET","h","a",1],["HGETALL","h"]]})", R"({"result":{"a":"1"}})"},
            {R"({"commands":[["HSET","i","$base64","/w=="],["HGETALL","i"]]})",
             R"({"$pairs":[["$base64","/w=="]]})"},
            {R"({"commands":[["HSET","j",{"$base64":"/w=="},1],["HGETALL","j"]]})",
             R"({"$pairs":[[{"$base64":"/w=="},"1"]]})"},
            {R"({"command":["INFO","server"]})", R"({"result":"# Server)"},
            {R"({"command":["EVAL","redis.setresp(3) return true",0]})", R"({"result":true})"},
            {R"({"command":["EVAL","return {1,{err='ERR no'}}",0]})",
             R"([1,{"$error":{"type":"/v1/problems/command-failed")"},
        });
    });
}

TEST(CommandsRoute, ARequestThatIsRefusedRunsNothing) {
    play_commands([](CommandStage& stage) -> Task<void> {
        std::string too_many = R"({"commands":[["SET","a",1])";
        for (int i = 0; i < 1000; ++i) {
            too_many += R"(,["PING"])";
        }
        const auto after_a_write = [](const std::string& command) {
            return R"({"commands":[["SET","a",1],)" + command + "]}";
        };
        co_await stage.expect({
            {"[]", "must be a JSON object"},
            {"{}", "either command or commands"},
            {R"({"comand":["PING"]})", "did you mean 'command'?"},
            {R"({"command":["PING"],"command":["PING"]})", "given twice"},
            {R"({"command":"GET a"})", "command must be a list"},
            {R"({"commands":[]})", "1 to 1000"},
            {too_many + "]}", "1 to 1000"},
            {R"({"commands":[["PING"]],"atomic":1})", "true or false"},
            {after_a_write("[]"), "commands[1] must be a list"},
            {after_a_write(R"(["ECHO",null])"), "commands[1][1] must be a string"},
            {after_a_write(R"(["ECHO",{"$base64":"?"}])"), "commands[1][1] must be a string"},
            {after_a_write(R"(["POST"])"), "unknown command 'POST'"},
            {after_a_write(R"(["psubscribe","*"])"), "PSUBSCRIBE needs a connection"},
            {after_a_write(R"(["MULTI"])"), "atomic"},
            {after_a_write(R"(["WATCH","a"])"), "EVAL"},
            {R"({"commands":[["SET","a",1],["GET"]],"atomic":true})", "wrong number of arguments"},
        });
        for (const std::string name :
             {"AUTH", "HELLO", "SELECT", "RESET", "QUIT", "SESSION", R"(CLIENT","TRACKING)"}) {
            co_await stage.expect({{after_a_write("[\"" + name + "\"]"), "needs a connection"}});
        }
        co_await stage.expect({{after_a_write(R"(["PING"])"), "no-such-keyspace"}}, {}, "none");
        co_await stage.expect({{R"({"command":["EXISTS","a"]})", R"({"result":0})"}});
    });
}

TEST(CommandsRoute, CommandsRunInTheirKeyspaceAndAsOneIfAtomic) {
    play_commands([](CommandStage& stage) -> Task<void> {
        const std::string body = R"({"commands":[["INCR","a"],["LPOP","a"],["GET","a"]])";
        const std::string error = R"(},{"error":{"type":"/v1/problems/wrong-type")";
        co_await stage.expect({{body + "}", R"(200 {"results":[{"result":1)" + error},
                               {body + R"(,"atomic":true})", R"([{"result":2)" + error},
                               {R"({"commands":[["INCR","a"],["INCR","b"]],"atomic":true})",
                                R"([{"result":3},{"result":1}])"},
                               {R"({"command":["GET","a"]})", R"({"result":"3"})"}});
        co_await stage.expect({{R"({"command":["GET","a"]})", R"({"result":null})"}}, {}, "db1");
    });
}

TEST(CommandsRoute, AnUnknownOutcomeIsNoRefusal) {
    play_commands([](CommandStage& stage) -> Task<void> {
        for (const auto& [code, kind] : {std::pair(Errc::kUnknown, "unknown-outcome"),
                                         {Errc::kRetry, "nothing-happened"},
                                         {Errc::kFull, "no-room"}}) {
            stage.cluster.fails = Error{code, "the reason"};
            const std::string problem = std::string(R"({"type":"/v1/problems/)") + kind;
            co_await stage.expect(
                {{R"({"command":["INCR","a"]})", " " + problem},
                 {R"({"commands":[["INCR","a"]],"atomic":true})", " " + problem},
                 {R"({"commands":[["INCR","a"]]})", R"(200 {"results":[{"error":)" + problem}});
        }
        stage.cluster.fails.reset();
        stage.cluster.round = 10s;
        const MonoTime began = stage.world.mono_now();
        co_await stage.expect({{R"({"command":["INCR","a"]})", "unknown-outcome"}},
                              {{"X-DistKV-Timeout", "1s"}});
        EXPECT_LT(stage.world.mono_now() - began, 2s);
    });
}

TEST(CommandsRoute, ReadsHaveTheLevelAndTheSessionOfTheRequest) {
    play_commands([](CommandStage& stage) -> Task<void> {
        const std::string get = R"({"command":["GET","a"]})";
        co_await stage.expect({{R"({"command":["SET","a",1]})", "OK"}});
        const std::string token = stage.fields["X-DistKV-Session"];
        stage.cluster.replicas_lag = true;
        stage.cluster.arrived = {};
        co_await stage.expect({{get, "null"}}, {{"Consistency", "eventual"}});
        co_await stage.expect({{get, "null"}}, {}, "default?level=eventual&certificate=true");
        EXPECT_TRUE(stage.fields["X-DistKV-Certificate"].contains(R"("level":"eventual")"));
        co_await stage.expect({{get, R"("1")"}}, {{"X-DistKV-Session", token}});
        co_await stage.expect({{get, "/lagging"}}, {{"X-DistKV-Session", token}},
                              "default?level=session&on_lag=fail");
        co_await stage.expect({{get, "400 "}}, {{"X-DistKV-Session", "forged"}});
        co_await stage.expect({{get, "X-Region"}}, {{"X-Region", "atlantis"}});
    });
}

TEST(CommandsRoute, ABlockingCommandEndsBeforeItsRequest) {
    play_commands([](CommandStage& stage) -> Task<void> {
        const std::string pop = R"({"commands":[["BLPOP","jobs",0],["PING"]]})";
        const std::string nothing = R"(200 {"results":[{"result":null},{"result":"PONG"}]})";
        const auto meanwhile = [&](std::string answer, auto act) -> Task<void> {
            const MonoTime began = stage.world.mono_now();
            world::Scope waiting(stage.world.scheduler());
            waiting.spawn("pop", stage.expect({{pop, answer}}, {{"X-DistKV-Timeout", "10s"}}));
            co_await stage.world.sleep_for(8s);
            EXPECT_EQ(stage.service.waiters().size(), 1U);
            co_await act();
            co_await waiting.join();
            EXPECT_LT(stage.world.mono_now() - began, 8500ms);
        };
        const MonoTime began = stage.world.mono_now();
        co_await stage.expect({{pop, nothing}}, {{"X-DistKV-Timeout", "10s"}});
        EXPECT_EQ((stage.world.mono_now() - began) / 1s, 9);
        co_await meanwhile(R"({"result":["jobs","first"]})", [&] {
            return stage.expect({{R"({"command":["RPUSH","jobs","first"]})", "200 "}});
        });
        co_await meanwhile("unknown-outcome", [&]() -> Task<void> {
            stage.service.sessions().by_id.begin()->second->client().hang_up();
            co_return;
        });
        co_await meanwhile(nothing, [&]() -> Task<void> {
            stage.world.ask_to_stop();
            co_return;
        });
    });
}

TEST(CommandsRoute, AClientThatHasGoneTakesNoElement) {
    for (const char* const endpoint : {"node-1:8009", "node-1:8000"}) {
        SCOPED_TRACE(endpoint);
        play_commands([endpoint](CommandStage& stage) -> Task<void> {
            RegionProxy router(stage.world, {.endpoint = "node-1:8000"},
                               {{.region = "us-east", .endpoint = "node-1:8009"}}, {});
            EXPECT_TRUE((co_await router.start()).has_value());
            co_await stage.expect({{R"({"command":["RPUSH","b","x"]})", "200 "}});
            const auto client = *co_await stage.world.streams().connect(endpoint);
            Bytes request;
            wire::append_http_ask(request,
                                  {.method = "POST",
                                   .target = "/v1/commands/default",
                                   .host = "node-1:8009",
                                   .body = R"({"commands":[["BLPOP","a",0],["BLPOP","b",0]]})"});
            EXPECT_TRUE(co_await client->write(request));
            EXPECT_TRUE(co_await client->finish());
            co_await stage.world.sleep_for(3ms);
            co_await stage.expect({{R"({"command":["RPUSH","a","x"]})", "200 "}});
            std::string said;
            while (!said.contains("]}")) {
                const Bytes more = (co_await client->read(1000)).value_or("");
                said += more.empty() ? "]}" : more;
            }
            EXPECT_TRUE(said.contains(R"([{"result":null},{"result":null}])")) << said;
            co_await stage.expect({{R"({"command":["EXISTS","a","b"]})", R"({"result":2})"}});
            co_await router.stop();
        });
    }
}

TEST(CommandsRoute, TheRepliesOfARequestAreBoundedTogether) {
    play_commands([](CommandStage& stage) -> Task<void> {
        std::string many = R"({"commands":[["GET","a"])";
        for (int i = 0; i < 999; ++i) {
            many += R"(,["GET","a"])";
        }
        co_await stage.expect({{R"({"command":["SETRANGE","a",19999,"x"]})", "20000"},
                               {many + "]}", "422 {\"type\":\"/v1/problems/reply-too-long"}});
        const std::string four = R"({"commands":[["GET","a"],["GET","a"],["GET","a"],["GET","a"])";
        stage.service.users().limits.reply_bytes = 70'000;
        co_await stage.expect(
            {{four + "]}", "reply-too-long"}, {four + R"(,["DEL","b"]]})", R"({"result":0}]})"}});
    });
}

TEST(CommandsRoute, AWriteDoesNotLiftTheLimitsOfOtherReplies) {
    play_commands([](CommandStage& stage) -> Task<void> {
        std::string many = R"({"commands":[["SETRANGE","a",19999,"x"])";
        for (int i = 0; i < 12; ++i) {
            many += R"(,["GET","a"],["COMMAND","DOCS"])";
        }
        many += R"(,["GETDEL","a"]]})";
        auto& limits = stage.service.users().limits;
        for (auto* const limit : {&limits.reply_bytes, &limits.bytes_in_flight}) {
            const auto before = std::exchange(*limit, 70'000);
            const std::string said = co_await stage.post(many);
            EXPECT_LT(said.size(), 600'000U);
            EXPECT_TRUE(said.contains("70000 bytes") && said.ends_with(R"(x"}]})"));
            *limit = before;
        }
    });
}

}  // namespace
}  // namespace distkv::gateway
