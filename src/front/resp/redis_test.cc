// Sends thousands of random commands to DistKV and to Redis, and compares the answers. The known
// differences are in docs/reference/commands.md, and are not tested here.
//
// DISTKV_COMPARE=127.0.0.1:7001 tests a running server instead, and empties it.
// DISTKV_COMPARE_CLUSTER=1 does so as a client of Redis Cluster. Only that one keeps the hash tags.
// DISTKV_COMPARE_DATABASE=1 uses that database instead of 0.
// DISTKV_COMPARE_LINES and DISTKV_COMPARE_SEED set the number of commands and the seed.
// DISTKV_COMPARE_NEWER is the path of a current redis-server or valkey-server, for NewerServer.*.
#include <cstdlib>
#include <filesystem>
#include <numeric>

#include <gtest/gtest.h>

#include "base/rng.h"
#include "commands/gate.h"
#include "commands/words.h"
#include "os/child.h"
#include "os/endpoint.h"
#include "os/node.h"
#include "resp/command_table.h"
#include "resp/conversation_test.h"
#include "resp/grammar_test.h"

namespace distkv::resp {
namespace {

using base::Rng;
using wire::RespValue;

Task<RespValue> ask(Client& client, const std::string& line) {
    co_await client.send(line + "\r\n");
    co_return co_await client.value();
}

Task<void> tell_both(Client& ours, Client& redis, std::string line) {
    static_cast<void>(co_await ask(ours, line));
    static_cast<void>(co_await ask(redis, line));
}

Task<Client> connect(World& world, std::string endpoint) {
    auto stream = co_await world.streams().connect(std::move(endpoint));
    EXPECT_TRUE(stream.has_value());
    co_return Client(*std::move(stream));
}

std::optional<std::string> moved_to(const RespValue& answer) {
    if (!answer.text.starts_with("MOVED ")) {
        return std::nullopt;
    }
    return answer.text.substr(answer.text.rfind(' ') + 1);
}

// Follows MOVED, because an extra word may be a key of another partition. The next line goes to the
// usual node again, because that one has the scripts.
Task<RespValue> follow(World& world, RespValue answer, const Line& line, bool speaks_resp3) {
    while (const auto endpoint = moved_to(answer)) {
        Client other = co_await connect(world, *endpoint);
        static_cast<void>(co_await ask(other, speaks_resp3 ? "HELLO 3" : "HELLO 2"));
        answer = co_await ask(other, line.text);
    }
    co_return answer;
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

bool is_cluster_client() {
    return number_from("DISTKV_COMPARE_CLUSTER", 0) != 0;
}

std::uint64_t compared_database() {
    return number_from("DISTKV_COMPARE_DATABASE", 0);
}

// Redis 7.0 would carry that command out. The comparison with a newer server checks the refusal.
bool is_refused_since_7_2(const RespValue& answer) {
    return answer.text.ends_with("than current max_deleted_entry_id") &&
           std::getenv("DISTKV_COMPARE_NEWER") == nullptr;
}

// The names keep their length, because patterns count on it.
Line without_tags(Line line) {
    for (std::size_t at = 0; (at = line.text.find("{t}", at)) != std::string::npos;) {
        line.text.replace(at, 3, "(t)");
    }
    return line;
}

// Sends the first half in RESP2 and the second in RESP3. Stops at the first difference.
Task<void> compare(World& world, Client& ours, Client& redis, const Grammar& grammar,
                   std::uint64_t lines) {
    constexpr std::size_t kShownBytes = 600;
    const bool scans_alike = std::getenv("DISTKV_COMPARE") == nullptr || compared_database() != 0;
    Rng rng(number_from("DISTKV_COMPARE_SEED", 1));
    std::deque<std::string> last;
    std::vector<Line> queued;
    bool in_transaction = false;
    bool speaks_resp3 = false;
    std::uint64_t refused = 0;
    for (std::uint64_t n = 0; n < lines || in_transaction; ++n) {
        Line line =
            is_cluster_client() ? grammar.any_line(rng) : without_tags(grammar.any_line(rng));
        if (line.marks.contains(in_transaction ? "alone" : "queued") ||
            (!scans_alike && line.text.starts_with("SCAN"))) {  // Partitions cut its pages.
            continue;
        }
        if (n >= lines / 2 && !in_transaction && !std::exchange(speaks_resp3, true)) {
            co_await tell_both(ours, redis, "HELLO 3");
        }
        last.push_back(line.text.substr(0, kShownBytes) + "\n");
        while (last.size() > 15 && !last.front().starts_with("WATCH")) {
            last.pop_front();
        }
        RespValue answer = co_await ask(ours, line.text);
        if (is_cluster_client() && !in_transaction) {
            answer = co_await follow(world, std::move(answer), line, speaks_resp3);
        }
        if (is_cluster_client() && moved_to(answer)) {
            // Nothing has happened here, so nothing must happen in Redis.
            ++refused;
            co_await tell_both(ours, redis, "DISCARD");
            in_transaction = false;
            queued.clear();
            continue;
        }
        if (is_refused_since_7_2(answer)) {
            continue;
        }
        const RespValue expected = co_await ask(redis, line.text);
        if (!say_the_same(answer, expected, line, queued)) {
            ADD_FAILURE() << "here:  " << to_string(answer).substr(0, kShownBytes)
                          << "\nRedis: " << to_string(expected).substr(0, kShownBytes) << "\nafter "
                          << std::accumulate(last.begin(), last.end(), std::string())
                          << (speaks_resp3 ? " in RESP3" : "");
            co_return;
        }
        if (line.text.starts_with("FLUSH") && std::getenv("DISTKV_COMPARE") != nullptr) {
            co_await tell_both(ours, redis, "UNWATCH");  // A missing key may count as changed now.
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
    EXPECT_LT(refused, lines / 5);
}

// Resets a running server, and connects to the node that leads the hash tag.
Task<void> prepare(World& world, Client& client) {
    while (const auto endpoint = moved_to(co_await ask(client, "TYPE {t}"))) {
        client = co_await connect(world, *endpoint);
    }
    EXPECT_EQ(co_await client.ask("SELECT " + std::to_string(compared_database())), "OK");
    for (const char* const line : {"FLUSHALL", "SCRIPT FLUSH", "FUNCTION FLUSH",
                                   "CONFIG SET maxmemory 0 maxmemory-policy noeviction",
                                   "CONFIG SET notify-keyspace-events '' slowlog-max-len 128",
                                   "CONFIG SET slowlog-log-slower-than 10000"}) {
        EXPECT_EQ(co_await client.ask(line), "OK") << line;
    }
}

// Starts a Redis, and gives `talk` a connection to each server.
void beside_redis(const std::function<Task<void>(World&, Client& ours, Client& redis)>& talk,
                  const std::string& program = "redis-server") {
    const std::string port = [] {
        const auto held = os::listen_at({.host = "127.0.0.1", .port = 0});
        return std::to_string(os::port_of(held.value()).value());
    }();
    auto redis = os::Child::start({program, "--port", port, "--bind", "127.0.0.1", "--save", "",
                                   "--dir", testing::TempDir()});
    ASSERT_TRUE(redis.has_value()) << "redis-server is of the Debian package of that name";
    for (auto line = redis->hear(60s); !line.value_or("").contains("Ready to accept");
         line = redis->hear(60s)) {
        ASSERT_TRUE(line.has_value());
    }
    auto node = os::Node::make({.node = {1}, .log_lines = [](auto) {}});
    ASSERT_TRUE(node.has_value());
    (*node)->start([&](World& world) -> Task<void> {
        memory_cluster::MemoryCluster cluster(world);
        RespService service(world, cluster);
        RespServer server(service, {.endpoint = "127.0.0.1:0"});
        EXPECT_TRUE((co_await server.start()).has_value());
        const char* const running = std::getenv("DISTKV_COMPARE");
        {
            const std::string address =
                running != nullptr ? running : "127.0.0.1:" + std::to_string(server.port());
            Client ours = co_await connect(world, address);
            Client theirs = co_await connect(world, "127.0.0.1:" + port);
            co_await prepare(world, ours);
            co_await prepare(world, theirs);
            co_await talk(world, ours, theirs);
        }
        co_await server.stop();
    });
    (*node)->join();
}

void compare_families(const std::vector<std::string>& families, std::uint64_t fewer_by = 1) {
    const std::uint64_t lines = number_from("DISTKV_COMPARE_LINES", 4000) / fewer_by;
    Grammar grammar;
    for (const std::string& family : families) {
        grammar.add(family);
    }
    beside_redis([&](World& world, Client& ours, Client& redis) {
        return compare(world, ours, redis, grammar, lines);
    });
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

TEST(Redis, AnswersTheSameOnLargeCollections) {
    compare_families({"large"}, 4);
}

// A stream that is trimmed only with `~` has its nodes at the same entries on both sides.
TEST(Redis, TrimsRoughlyTheSame) {
    beside_redis([](World&, Client& ours, Client& redis) -> Task<void> {
        for (const int bytes : {1, 500, 1000, 5000}) {
            const std::string key = " {t}" + std::to_string(bytes);
            for (const std::string& line :
                 {"EVAL \"for i = 1, 550 do redis.call('xadd', KEYS[1], i, 'f', ('v'):rep(" +
                      std::to_string(bytes) + ")) end\" 1" + key,
                  "XTRIM" + key + " MAXLEN ~ 0 LIMIT 3", "XTRIM" + key + " MAXLEN ~ 0 LIMIT 130",
                  "XTRIM" + key + " MAXLEN ~ 401", "XTRIM" + key + " MINID ~ 333",
                  "XADD" + key + " MAXLEN ~ 70 999 f v", "XLEN" + key,
                  "XTRIM" + key + " MAXLEN ~ 0 LIMIT 0"}) {
                EXPECT_EQ(co_await ours.ask(line), co_await redis.ask(line)) << line;
            }
        }
    });
}

TEST(Redis, HasTheSameStringsForLargeHyperLogLogs) {
    beside_redis([](World&, Client& ours, Client& redis) -> Task<void> {
        for (int thousand = 0; thousand < 3; ++thousand) {  // The second makes it dense.
            std::string line = "PFADD {t}";
            for (int i = 0; i < 1000; ++i) {
                line += " " + std::to_string((thousand * 1000) + i);
            }
            co_await tell_both(ours, redis, line);
            EXPECT_EQ(co_await ours.ask("GET {t}"), co_await redis.ask("GET {t}"));
        }
    });
}

TEST(Redis, PutsEachCommandInTheSameCategories) {
    beside_redis([](World&, Client& ours, Client& redis) -> Task<void> {
        const auto texts = [](const RespValue& list) {
            std::set<std::string> all;
            for (const RespValue& each : list.items) {
                all.insert(each.text);
            }
            return all;
        };
        EXPECT_EQ(texts(co_await ask(ours, "ACL CAT")), texts(co_await ask(redis, "ACL CAT")));
        for (const Command& command : all_commands()) {
            const std::string line = "COMMAND INFO " + std::string(command.name);
            const RespValue theirs = (co_await ask(redis, line)).items.at(0);
            if (!theirs.items.empty() && !std::holds_alternative<Container>(command.how) &&
                command.name != "pubsub|help") {
                EXPECT_EQ(texts((co_await ask(ours, line)).items.at(0).items.at(6)),
                          texts(theirs.items.at(6)))
                    << command.name;
            }
        }
    });
}

std::string any_rules(Rng& rng) {
    const std::vector<std::vector<const char*>> kinds{
        {"+@all", "+@all", "+@read", "+@write", "-@write", "-@slow", "-@dangerous", "+@list",
         "-@hash", "+get", "-set", "-object", "+xinfo|stream", "allcommands"},
        {"~*", "%R~*", "%W~*", "~*[a-m0-1]", "%R~*[a-m0-1]", "%W~*[g-z1-9]", "%RW~{t}*",
         "resetkeys"},
        {"&*", "&*[a-m]", "&c*", "resetchannels"}};
    std::string rules;
    for (const auto& kind : kinds) {
        for (std::uint64_t n = 1 + rng.below(3); n > 0; --n) {
            rules.append(" ").append(kind[rng.below(kind.size())]);
        }
    }
    return rules;
}

// The differences are in docs/guide/users.md. Redis judges the patterns of SORT only when it runs,
// and Redis 7.0 finds no key in a PFMERGE without sources.
bool is_judged_as_in_redis(const Command& command, const std::string& line) {
    const ByteView name = command.name;
    return command.since != "-" && command.since < "7.2" && name != "xreadgroup" &&
           !name.ends_with("claim") && !name.starts_with("flush") &&
           (name != "pfmerge" || std::ranges::count(line, ' ') > 1) &&
           !(name.starts_with("sort") && line.contains('*'));
}

TEST(Redis, JudgesRandomCommandsUnderRandomRulesTheSame) {
    Grammar grammar;
    for (const std::string& family : Grammar::families()) {
        grammar.add(family);
    }
    beside_redis([&](World&, Client& ours, Client& redis) -> Task<void> {
        Rng rng(number_from("DISTKV_COMPARE_SEED", 1));
        std::map<bool, int> verdicts;
        std::set<ByteView> differing;
        for (int users = 0; users < 150; ++users) {
            const std::string rules = "ACL SETUSER u reset" + any_rules(rng) +
                                      (users % 2 == 0 ? "" : " (" + any_rules(rng).substr(1) + ")");
            const bool is_user = co_await redis.ask(rules) == "OK";
            const std::string said = co_await ours.ask(rules);
            if (said.contains("has all keys") && rules.contains("%R~* ") &&
                rules.contains("%W~* ")) {
                continue;  // Together these two are ~* here, but not in Redis.
            }
            EXPECT_EQ(said == "OK", is_user) << rules;
            for (int lines = 0; is_user && lines < 200; ++lines) {
                const std::string line = grammar.any_line(rng).text;
                const std::vector<ByteView> words = access::split(line, ' ');
                const Command* const command = command_table().row_for(words);
                const RespValue theirs = co_await ask(redis, "ACL DRYRUN u " + line);
                if (command == nullptr || theirs.kind == RespValue::Kind::kError ||
                    !is_judged_as_in_redis(*command, line)) {
                    continue;
                }
                const std::string here = co_await ours.ask("ACL DRYRUN u " + line);
                ++verdicts[theirs.text == "OK"];
                // It does not matter which words of a malformed command are keys.
                if ((here == "OK") == (theirs.text == "OK")) {
                    continue;
                }
                const std::string answer = co_await ours.ask(line);
                if (!answer.starts_with("(error) ERR") && differing.insert(command->name).second) {
                    ADD_FAILURE() << rules << "\n"
                                  << line.substr(0, 200) << "\nhere:  " << here
                                  << "\nRedis: " << theirs.text;
                }
            }
        }
        EXPECT_GT(std::min(verdicts[true], verdicts[false]), 2000);
    });
}

Task<void> expect_no_unknown_command(World&, Client&, Client& redis) {
    co_await redis.send("COMMAND LIST\r\n");
    const RespValue all = co_await redis.value();
    EXPECT_GT(all.items.size(), 300U);
    for (const RespValue& each : all.items) {
        const std::string name = commands::lower_case(each.text);
        const bool is_missing =
            commands::is_not_built(name) || commands::is_not_built(name.substr(0, name.find('|')));
        EXPECT_NE(command_table().find(name) != nullptr, is_missing) << name;
    }
}

TEST(Redis, HasNoCommandThatIsUnknownHere) {
    beside_redis(expect_no_unknown_command);
}

TEST(NewerServer, AnswersTheSameToItsNewCommands) {
    const char* const program = std::getenv("DISTKV_COMPARE_NEWER");
    if (program == nullptr) {
        GTEST_SKIP() << "the deep step same_as_newer runs this";
    }
    Grammar grammar;
    grammar.add("newer/" + std::filesystem::path(program).filename().string());
    Grammar lifetimes;
    lifetimes.add("newer/field-lifetimes");
    const auto both = [&](World& world, Client& ours, Client& redis) -> Task<void> {
        co_await expect_no_unknown_command(world, ours, redis);
        co_await compare(world, ours, redis, grammar, number_from("DISTKV_COMPARE_LINES", 4000));
    };
    beside_redis(both, program);
    beside_redis(
        [&](World& world, Client& ours, Client& redis) {
            return compare(world, ours, redis, lifetimes,
                           number_from("DISTKV_COMPARE_LINES", 4000));
        },
        program);
}

}  // namespace
}  // namespace distkv::resp
