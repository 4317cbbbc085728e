#include "resp/rights.h"

#include <gtest/gtest.h>

#include "resp/command.h"
#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

using TwoClients = std::function<Task<void>(Stage&, Client& admin, Client& app)>;

// `app` is logged in as a user with these rules.
void with_user(const std::string& rules, const TwoClients& story) {
    talk([&](Stage& stage, Client& admin) -> Task<void> {
        EXPECT_EQ(co_await admin.ask("ACL SETUSER app on >pw " + rules), "OK");
        Client app = co_await stage.connect();
        EXPECT_EQ(co_await app.ask("AUTH app pw"), "OK");
        co_await story(stage, admin, app);
    });
}

// Each reply must contain the text.
Task<void> hears(Client& client, Dialogue dialogue) {
    for (const auto& [line, part] : dialogue) {
        const std::string said = co_await client.ask(line);
        EXPECT_TRUE(said.contains(part)) << line.substr(0, 100) << ": " << said.substr(0, 300);
    }
}

// Returns the command with as few words as it takes. Each is "1", which is a count and a key.
std::string shortest_line(const Command& command) {
    std::string line(command.name);
    std::ranges::replace(line, '|', ' ');
    for (int i = is_subcommand(command) ? 2 : 1; i < std::abs(command.arity); ++i) {
        line += " 1";
    }
    return line;
}

// Returns the commands that get an answer without `refusal`, each on a new connection.
Task<std::set<std::string>> not_refused(Stage& stage, std::string first, std::string refusal) {
    std::set<std::string> names;
    for (const Command& command : all_commands()) {
        if (!std::holds_alternative<Container>(command.how)) {
            Client client = co_await stage.connect();
            static_cast<void>(co_await client.ask(first));
            if (!(co_await client.ask(shortest_line(command))).contains(refusal)) {
                names.emplace(command.name);
            }
        }
    }
    co_return names;
}

TEST(Rights, EveryCommandIsRefusedToAStranger) {
    talk([](Stage& stage, Client& admin) -> Task<void> {
        EXPECT_EQ(co_await admin.ask("ACL SETUSER default >pw"), "OK");
        const std::set<std::string> allowed{"auth", "quit", "reset"};
        EXPECT_EQ(co_await not_refused(stage, "PING", "NOAUTH"), allowed);
        stage.service.users().forget();
        EXPECT_EQ(co_await not_refused(stage, "PING", "TRYAGAIN"),
                  (std::set<std::string>{"quit", "reset"}));
    });
}

TEST(Rights, ALongRequestToANodeThatStartsIsNoProtocolError) {
    talk([](Stage& stage, Client&) -> Task<void> {
        std::string request = "*12\r\n$6\r\nEXISTS\r\n";
        for (int i = 0; i < 11; ++i) {
            request += "$1\r\na\r\n";
        }
        stage.service.users().forget();
        Client early = co_await stage.connect();
        co_await early.send(request);
        EXPECT_TRUE((co_await early.reply()).starts_with("(error) TRYAGAIN"));
        Client patient = co_await stage.connect();
        EXPECT_TRUE((co_await patient.ask("PING")).starts_with("(error) TRYAGAIN"));
        stage.service.users().adopt({}, {});
        co_await patient.send(request);
        EXPECT_EQ(co_await patient.reply(), "0");
    });
}

TEST(Rights, CommandsDoNotRunWithoutTheOneThatGovernsThem) {
    talk([](Stage& stage, Client&) -> Task<void> {
        for (const char* const first : {"MULTI", "BEGIN", "WATCH k", "SELECT 1"}) {
            stage.service.users().forget();
            Client client = co_await stage.connect();
            EXPECT_TRUE((co_await client.ask(first)).starts_with("(error) TRYAGAIN"));
            stage.service.users().adopt({}, {});
            EXPECT_EQ(co_await client.ask("SET k v"), "(error) closed") << first;
        }
    });
}

TEST(Rights, EveryCommandIsRefusedAfterAWrongPassword) {
    talk([](Stage& stage, Client& admin) -> Task<void> {
        EXPECT_EQ(co_await admin.ask("ACL SETUSER default >pw"), "OK");
        Client client = co_await stage.connect();
        EXPECT_TRUE((co_await client.ask("AUTH wrong")).contains("WRONGPASS"));
        for (const Command& command : all_commands()) {
            if (command.name != "auth" && command.name != "quit" && command.name != "reset" &&
                !std::holds_alternative<Container>(command.how)) {
                EXPECT_TRUE((co_await client.ask(shortest_line(command))).contains("NOAUTH"))
                    << command.name;
            }
        }
    });
}

TEST(Rights, ANarrowUserGetsExactlyItsCommands) {
    with_user("~* +get +client|id", [](Stage& stage, Client&, Client&) -> Task<void> {
        EXPECT_EQ(
            co_await not_refused(stage, "AUTH app pw", "NOPERM"),
            (std::set<std::string>{"auth", "client|id", "get", "hello", "quit", "reset", "with"}));
    });
}

// Whatever is left must tell nothing of the keyspace, and change nothing in it.
TEST(Rights, NoCommandReachesAKeyspaceThatIsNotTheUsers) {
    with_user("~* &* +@all -@admin keyspaces=db2",
              [](Stage& stage, Client&, Client&) -> Task<void> {
                  const auto allowed = co_await not_refused(stage, "AUTH app pw", "NOPERM");
                  for (const std::string& name : allowed) {
                      const Command& command = *command_table().find(name);
                      EXPECT_FALSE(is_planned(command)) << name;
                      EXPECT_NE(name, "memory|stats");
                      EXPECT_EQ(command.flags & (flag::kReadonly | flag::kWrite), 0U) << name;
                  }
              });
}

TEST(Rights, AComparisonNeedsTheRightToRead) {
    with_user("%W~w* +@all", [](Stage&, Client&, Client& app) -> Task<void> {
        co_await hears(app, {{"SET w 1", "OK"},
                             {"SET w 1 IFEQ 1", "NOPERM"},
                             {"DELIFEQ w 1", "NOPERM"},
                             {"DELEX w IFNE 1", "NOPERM"},
                             {"HGETDEL w FIELDS 1 f", "NOPERM"},
                             {"MSETEX 2 w value other value", "NOPERM"}});
        EXPECT_EQ(co_await app.ask("MSETEX 2 w value w2 value EX 9"), "1");
    });
}

TEST(Rights, LoggingIn) {
    with_user("~* +@all", [](Stage& stage, Client& admin, Client& app) -> Task<void> {
        Client early = co_await stage.connect();
        co_await hears(early, {{"ACL WHOAMI", "default"}, {"AUTH x", "without any password"}});
        co_await hears(admin, {{"ACL SETUSER default >root", "OK"}, {"ACL WHOAMI", "default"}});
        EXPECT_EQ(co_await early.reply(), "(error) closed") << "it has never given a password";
        Client late = co_await stage.connect();
        co_await hears(late, {{"HELLO 3", "NOAUTH"},
                              {"HELLO 3 AUTH app wrong", "WRONGPASS"},
                              {"AUTH nobody pw", "WRONGPASS"},
                              {"HELLO 3 AUTH app pw SETNAME me", "\"proto\": 3"},
                              {"CLIENT INFO", "user=app"},
                              {"AUTH default wrong", "WRONGPASS"},
                              {"ACL WHOAMI", "app"},
                              {"AUTH root", "OK"},
                              {"CLIENT KILL USER app", "1"},
                              {"RESET", "RESET"},
                              {"GET a", "NOAUTH"}});
        EXPECT_EQ(co_await app.reply(), "(error) closed");
        co_await late.send("*11\r\n");
        EXPECT_TRUE((co_await late.reply()).contains("unauthenticated multibulk length"));
        Client silent = co_await stage.connect();
        EXPECT_EQ(co_await silent.reply(), "(error) closed");
    });
}

TEST(Rights, GuessingIsSlowAlsoInParallelAndHindersNoOtherUser) {
    with_user("~* +@all", [](Stage& stage, Client& admin, Client&) -> Task<void> {
        EXPECT_EQ(co_await admin.ask("ACL SETUSER other on >pw +@all"), "OK");
        const MonoTime began = stage.world.mono_now();
        std::vector<Client> guessers;
        for (const char* const password : {"a", "b", "c", "d", "pw"}) {
            guessers.push_back(co_await stage.connect());
            co_await guessers.back().send(std::string("AUTH app ") + password + "\r\n");
        }
        EXPECT_EQ(co_await admin.ask("AUTH other pw"), "OK");
        EXPECT_LT(stage.world.mono_now() - began, service::Logins::kPause);
        EXPECT_EQ(co_await guessers.back().reply(), "OK");
        EXPECT_GE(stage.world.mono_now() - began, 4 * service::Logins::kPause);
    });
}

TEST(Rights, ScriptsTransactionsPrefixesAndSortObeyThem) {
    with_user(
        "~app:* %R~ro:* &app +@all -incr", [](Stage&, Client& admin, Client& app) -> Task<void> {
            co_await hears(admin, {{"SET secret 1", "OK"}, {"RPUSH app:list secret", "1"}});
            co_await hears(
                app, {{"EVAL \"return redis.call('set', 'app:a', 1)\" 1 app:a", "OK"},
                      {"EVAL \"return redis.call('get', 'secret')\" 0", "ERR ACL failure"},
                      {"EVAL \"return redis.call('set', 'ro:a', 1)\" 0", "ERR ACL failure"},
                      {"EVAL \"return redis.call('incr', 'app:a')\" 0", "ERR ACL failure"},
                      {"EVAL \"return redis.call('publish', 'other', 1)\" 0", "ERR ACL failure"},
                      {"EVAL \"return redis.call('sort', 'app:list', 'get', '*')\" 0",
                       "ERR ACL failure"},
                      {"EVAL \"return 1\" 1 secret", "NOPERM"},
                      {"EVAL \"return tostring(redis.acl_check_cmd('get', 'ro:a'))\" 0", "true"},
                      {"EVAL \"return tostring(redis.acl_check_cmd('get', 'b'))\" 0", "false"},
                      {"WITH eventual GET secret", "NOPERM"},
                      {"ASOF -1s GET secret", "NOPERM"},
                      {"EXPLAIN GET secret", "NOPERM"},
                      {"SORT app:list ALPHA", "secret"},
                      {"SORT app:list ALPHA GET *", "NOPERM"},
                      {"SORT_RO app:list BY *", "NOPERM"},
                      {"SORT app:list ALPHA STORE ro:a", "NOPERM"},
                      {"FLUSHDB", "NOPERM"},
                      {"MULTI", "OK"},
                      {"SET app:a 2", "QUEUED"},
                      {"GET secret", "NOPERM"},
                      {"EXEC", "EXECABORT"},
                      {"GET app:a", "\"1\""}});
            co_await app.send("SET app:a 3\r\nGET secret\r\nGET app:a\r\n");
            EXPECT_EQ(co_await app.reply(), "OK");
            EXPECT_TRUE((co_await app.reply()).contains("NOPERM"));
            EXPECT_EQ(co_await app.reply(), "\"3\"");
        });
}

TEST(Rights, EachSelectorHasItsOwnKeyspaces) {
    with_user("keyspaces=db1 ~* +@all (keyspaces=other ~* +@read +eval)",
              [](Stage&, Client&, Client& app) -> Task<void> {
                  co_await hears(
                      app, {{"PING", "PONG"},
                            {"GET a",
                             "NOPERM User app has no permissions to access the 'default' keyspace"},
                            {"SELECT 3", "NOPERM"},
                            {"SELECT 1", "OK"},
                            {"SET a 1", "OK"},
                            {"FLUSHALL", "all keyspaces"},
                            {"FUNCTION FLUSH", "all keyspaces"},
                            {"SELECT other", "OK"},
                            {"GET a", "(nil)"},
                            {"SET a 1", "NOPERM"},
                            {"EVAL \"return redis.call('set', 'a', 1)\" 0", "ERR ACL failure"}});
              });
}

TEST(Rights, ScansAndNotificationsShowOnlyWhatTheUserMayRead) {
    const std::string rules = "~app:* &* +@all (~sec* +exists)";
    with_user(rules, [](Stage& stage, Client& admin, Client& app) -> Task<void> {
        co_await hears(admin,
                       {{"SET secret 1", "OK"}, {"CONFIG SET notify-keyspace-events KEA", "OK"}});
        co_await hears(app, {{"RANDOMKEY", "(nil)"}, {"SET app:a 1", "OK"}});
        co_await speak(app,
                       {{"KEYS *", "[\"app:a\"]"}, {"SCAN 0 COUNT 100", "[\"0\", [\"app:a\"]]"}});
        Client cache = co_await stage.connect();
        co_await hears(cache,
                       {{"HELLO 3 AUTH app pw", "proto"}, {"CLIENT TRACKING on BCAST", "OK"}});
        co_await hears(app, {{"PSUBSCRIBE __key*", "psubscribe"}});
        co_await hears(admin, {{"SET secret 2", "OK"}, {"SET app:a 2", "OK"}});
        EXPECT_TRUE((co_await app.reply()).contains("app:a"));
        EXPECT_TRUE((co_await app.reply()).contains("app:a"));
        EXPECT_TRUE((co_await cache.reply()).contains("app:a"));
    });
}

TEST(Rights, ARevokedRightEndsForOpenConnections) {
    with_user("~* &* +@all", [](Stage& stage, Client& admin, Client& app) -> Task<void> {
        std::vector<Client> others;
        for (const char* const line :
             {"SUBSCRIBE news", "SUBSCRIBE kept", "BLPOP list 0", "BLPOP kept 0"}) {
            others.push_back(co_await stage.connect());
            EXPECT_EQ(co_await others.back().ask("AUTH app pw"), "OK");
            co_await others.back().send(std::string(line) + "\r\n");
        }
        co_await hears(app, {{"GET a", "(nil)"}, {"MULTI", "OK"}, {"SET a 1", "QUEUED"}});
        co_await stage.world.sleep_for(1s);
        co_await hears(admin, {{"ACL SETUSER app resetkeys ~kept resetchannels &kept", "OK"},
                               {"RPUSH list x", "1"},
                               {"RPUSH kept y", "1"},
                               {"PUBLISH news x", "0"},
                               {"PUBLISH kept y", "1"},
                               {"LLEN list", "1"}});
        co_await hears(app, {{"EXEC", "EXECABORT"}, {"GET a", "NOPERM"}});
        EXPECT_FALSE((co_await others[0].rest()).contains("message"));
        EXPECT_EQ(co_await others[2].reply(), "(error) closed");
        EXPECT_EQ(co_await others[3].reply(), "[\"kept\", \"y\"]");
    });
}

TEST(Rights, TrackingEndsWithTheRightToIt) {
    with_user("~* +@all", [](Stage&, Client& admin, Client& app) -> Task<void> {
        co_await hears(app, {{"HELLO 3", "proto"}, {"CLIENT TRACKING on BCAST", "OK"}});
        co_await hears(admin, {{"ACL SETUSER app -client|tracking", "OK"}, {"SET a 1", "OK"}});
        EXPECT_EQ(co_await app.reply(), "(error) closed");
    });
}

TEST(Rights, WatchedKeysFitIntoOneRequest) {
    talk([](Stage&, Client& client) -> Task<void> {
        std::string said = "OK";
        int keys = 0;
        for (; said == "OK" && keys < 400; ++keys) {
            said = co_await client.ask("WATCH " + std::to_string(keys) + std::string(60'000, 'k'));
        }
        EXPECT_EQ(said, "(error) ERR too many watched keys");
        co_await hears(client, {{"UNWATCH", "OK"}, {"WATCH " + std::string(60'000, 'k'), "OK"}});
    });
}

TEST(Rights, AConnectionEndsWithItsUserOrItsPassword) {
    for (const char* const change : {"DELUSER app", "SETUSER app off", "SETUSER app >new <pw"}) {
        with_user("+@all", [change](Stage&, Client& admin, Client& app) -> Task<void> {
            co_await hears(admin, {{"ACL SETUSER app >second", "OK"}});
            co_await hears(app, {{"PING", "PONG"}});
            static_cast<void>(co_await admin.ask(std::string("ACL ") + change));
            EXPECT_EQ(co_await app.reply(), "(error) closed") << change;
            co_await hears(admin, {{"AUTH app pw", "WRONGPASS"}});
        });
    }
}

TEST(Rights, ChangesAtTheSameTimeAllHold) {
    with_user("~* +@all", [](Stage& stage, Client& admin, Client&) -> Task<void> {
        Client second = co_await stage.connect();
        co_await admin.send("ACL SETUSER app -get\r\n");
        co_await second.send("ACL SETUSER app -set\r\n");
        EXPECT_EQ(co_await admin.reply(), "OK");
        EXPECT_EQ(co_await second.reply(), "OK");
        co_await hears(admin, {{"ACL LIST", " -get"}, {"ACL LIST", " -set"}});
    });
}

// The directory changes behind the node's back, as it does while a node is cut off.
TEST(Rights, ARevokedManagerChangesNoUserThroughANodeThatLags) {
    for (const char* const now : {"off", "on\n+@all", "on\nnopass\n+ping"}) {
        for (const char* const line : {"ACL SETUSER back on >b +@all", "ACL DELUSER other"}) {
            with_user("+@all", [&](Stage& stage, Client& admin, Client& app) -> Task<void> {
                co_await hears(admin, {{"ACL SETUSER other", "OK"}});
                std::vector<model::SettingChange> revoke{{"access:user:app", now}};
                EXPECT_TRUE(co_await stage.cluster.change_settings(revoke, stage.service.budget()));
                co_await hears(app, {{line, "NOPERM"}});
                co_await speak(admin, {{"ACL USERS", R"(["app", "default", "other"])"}});
            });
        }
    }
}

TEST(Rights, SomebodyCanAlwaysManageUsers) {
    talk([](Stage&, Client& admin) -> Task<void> {
        co_await hears(admin, {{"ACL SETUSER default off", "no user would be left"},
                               {"ACL SETUSER default resetpass", "no user would be left"},
                               {"ACL SETUSER default -@admin", "no user would be left"},
                               {"ACL DELUSER default", "cannot be removed"},
                               {"ACL SETUSER root on >pw +@all", "OK"},
                               {"AUTH root pw", "OK"},
                               {"ACL SETUSER default off", "OK"},
                               {"ACL DELUSER root", "no user would be left"},
                               {"ACL SETUSER root +nosuch", "Unknown command"},
                               {"ACL SETUSER a:b", "A user's name"},
                               {"ACL SETUSER root >new <pw", "OK"},
                               {"ACL USERS", "[\"default\", \"root\"]"}});
    });
}

TEST(Rights, TheLastTwoManagersCannotBothResign) {
    for (const char* const line : {"ACL SETUSER app off\r\n", "ACL DELUSER app\r\n"}) {
        with_user("+@all", [line](Stage& stage, Client& admin, Client& app) -> Task<void> {
            stage.cluster.round = 1s;
            co_await admin.send("ACL SETUSER default off\r\n");
            co_await stage.world.sleep_for(500ms);
            co_await app.send(line);
            EXPECT_EQ(co_await admin.reply(), "OK");
            EXPECT_TRUE((co_await app.reply()).contains("no user would be left")) << line;
        });
    }
}

TEST(Rights, LimitsRefuseByName) {
    const std::string large(100'000, 'v');
    const std::string set_larger =
        "*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$400000\r\n" + std::string(400'000, 'v') + "\r\n";
    with_user(
        "~* +@all maxconnections=2 maxreply=150kb maxinflight=300kb maxidle=30",
        [&](Stage& stage, Client& admin, Client& app) -> Task<void> {
            co_await app.send("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$100000\r\n" + large + "\r\n");
            EXPECT_EQ(co_await app.reply(), "OK");
            co_await hears(app, {{"GET a", large}, {"MGET a a", "maxreply"}, {"PING", "PONG"}});
            Client second = co_await stage.connect();
            co_await hears(second, {{"AUTH app pw", "OK"}});
            co_await hears(admin, {{"AUTH app pw", "maxconnections"}, {"AUTH default any", "OK"}});
            co_await second.send(set_larger);
            EXPECT_TRUE((co_await second.reply()).contains("the user's maxinflight"));
            second.hang_up();
            const MonoTime began = stage.world.mono_now();
            EXPECT_EQ(co_await app.reply(), "(error) closed");
            EXPECT_GT(stage.world.mono_now() - began, 25s);
            EXPECT_EQ(stage.service.users().bytes_in_flight.value(), 0U);

            stage.service.users().limits = {.reply_bytes = 250'000, .bytes_in_flight = 150'000};
            co_await hears(admin, {{"MGET a a a", "limits.reply"},
                                   {"MGET a a", "limits.in_flight"},
                                   {"GET a", large}});
        });
}

TEST(Rights, TheLimitOfRepliesHoldsBehindAPrefix) {
    with_user("~* +@all maxreply=150kb", [](Stage&, Client&, Client& app) -> Task<void> {
        co_await hears(app, {{"SETRANGE a 199999 x", "200000"},
                             {"WITH strong GET a", "maxreply"},
                             {"WITH eventual CERTIFICATE GET a", "maxreply"},
                             {"PING", "PONG"}});
        EXPECT_GT((co_await app.ask("WITH strong GETDEL a")).size(), 200'000U);
    });
}

TEST(Rights, MessagesForASlowSubscriberAreInFlight) {
    with_user("~* &* +@all maxinflight=300kb",
              [](Stage& stage, Client& admin, Client& app) -> Task<void> {
                  const service::Users& users = stage.service.users();
                  const std::string publish = "PUBLISH news " + std::string(60'000, 'm');
                  co_await hears(app, {{"SUBSCRIBE news", "news"}});
                  for (int i = 0; i < 10; ++i) {
                      static_cast<void>(co_await admin.ask(publish));
                      EXPECT_GT((co_await app.reply()).size(), 60'000U);
                  }
                  EXPECT_EQ(users.overloads.value(), 0U);
                  std::uint64_t most = 0;
                  for (int i = 0; i < 200 && users.overloads.value() == 0; ++i) {
                      static_cast<void>(co_await admin.ask(publish));
                      most = std::max(most, users.bytes_in_flight.value());
                  }
                  EXPECT_GT(most, 150'000U);
                  EXPECT_GT(users.overloads.value(), 0U);
                  co_await stage.world.sleep_for(1s);
                  EXPECT_EQ(users.bytes_in_flight.value(), 0U) << "the subscriber is disconnected";
              });
}

TEST(Rights, LimitsHoldInATransaction) {
    with_user("~* +@all maxreply=150kb maxinflight=300kb",
              [](Stage& stage, Client& admin, Client& app) -> Task<void> {
                  const std::string sha =
                      co_await admin.ask("SCRIPT LOAD --" + std::string(60'000, 'x'));
                  const auto queue = [](Client& client, std::string line,
                                        int times) -> Task<std::string> {
                      std::string said = co_await client.ask("MULTI");
                      for (int i = 0; i < times && !said.contains("error"); ++i) {
                          said = co_await client.ask(line);
                      }
                      co_return said;
                  };
                  const std::string call = "EVALSHA " + sha + " 0";
                  EXPECT_EQ(co_await queue(app, call, 3), "QUEUED");
                  EXPECT_GT(stage.service.users().bytes_in_flight.value(), 180'000U);
                  co_await hears(app, {{"DISCARD", "OK"}});
                  EXPECT_TRUE((co_await queue(app, call, 6)).contains("maxinflight"));
                  EXPECT_TRUE((co_await queue(admin, call, 300)).contains("too large"));
                  EXPECT_EQ(stage.service.users().bytes_in_flight.value(), 0U);
                  co_await hears(app, {{"EXEC", "EXECABORT"}});

                  EXPECT_EQ(co_await queue(app, "COMMAND DOCS", 20), "QUEUED");
                  co_await hears(app, {{"INCR a", "QUEUED"}, {"CLIENT SETNAME me", "QUEUED"}});
                  const std::string replies = co_await app.ask("EXEC");
                  EXPECT_LT(replies.size(), 160'000U);
                  EXPECT_TRUE(replies.contains("maxreply") && replies.ends_with("1, OK]"));
                  std::string names;
                  for (int i = 0; i < 1100; ++i) {
                      names += " acl";
                  }
                  co_await hears(app, {{"COMMAND DOCS" + names, "maxreply"},
                                       {"COMMAND INFO" + names + names, "too many"}});
              });
}

TEST(Rights, TheLogsSayWhoDidWhatAndHoldNoPassword) {
    with_user("+ping", [](Stage& stage, Client& admin, Client& app) -> Task<void> {
        std::string kept;
        stage.service.audit().keep = [&kept](const service::AuditEntry& entry, std::uint64_t) {
            EXPECT_FALSE(entry.peer.empty());
            kept += std::string(entry.kind_name()) + ' ' + entry.user + ' ' + entry.what + ' ' +
                    entry.object + '\n';
        };
        co_await hears(admin, {{"CONFIG SET slowlog-log-slower-than 0", "OK"},
                               {"ACL SETUSER b on >hunter2", "OK"},
                               {"ACL SETUSER b hunter2", "Syntax error"},
                               {"CONFIG SET requirepass hunter2", "Unknown option"},
                               {"WITH strong AUTH b hunter2", "ERR"}});
        co_await hears(app, {{"GET a", "NOPERM"},
                             {"GET b", "NOPERM"},
                             {"AUTH hunter2 b", "WRONGPASS"},
                             {"HELLO 2 AUTH b hunter2", "proto"}});
        EXPECT_EQ(kept,
                  "act default config|set in default: slowlog-log-slower-than 0\n"
                  "act default acl|setuser b on >***\n"
                  "act default acl|setuser b (failed)\n"
                  "act default config|set in default: requirepass\n"
                  "refusal app command get\n"
                  "refusal  auth password\n"
                  "login b password \n");
        co_await hears(admin, {{"ACL LOG", "[\"count\", 2, \"reason\", \"command\""}});
        for (const char* const line : {"SLOWLOG GET 100", "ACL LOG", "ACL LIST", "CONFIG GET *"}) {
            EXPECT_FALSE((co_await admin.ask(line)).contains("hunter2")) << line;
        }
        stage.service.audit().keep = nullptr;
    });
}

TEST(Rights, AMonitorMustBeAllowedToReadAllKeys) {
    with_user("~a* +@all", [](Stage&, Client& admin, Client& app) -> Task<void> {
        co_await hears(app, {{"MONITOR", "all keys"}});
        co_await hears(admin, {{"ACL SETUSER app ~*", "OK"}});
        co_await hears(app, {{"MONITOR", "OK"}});
        co_await hears(admin, {{"ACL SETUSER app resetkeys", "OK"}, {"SET secret 1", "OK"}});
        EXPECT_EQ(co_await app.reply(), "(error) closed");
    });
}

TEST(Rights, APausedCommandIsJudgedWhenItRuns) {
    with_user("~* +@all", [](Stage& stage, Client& admin, Client& app) -> Task<void> {
        co_await hears(admin, {{"CLIENT PAUSE 9000 WRITE", "OK"}});
        co_await app.send("SET a 1\r\n");
        co_await stage.world.sleep_for(1s);
        co_await hears(admin, {{"ACL SETUSER app -set", "OK"}});
        EXPECT_TRUE((co_await app.reply()).contains("NOPERM"));
    });
}

}  // namespace
}  // namespace distkv::resp
