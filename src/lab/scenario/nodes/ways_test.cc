// The same commands must give the same replies and equivalent session tokens, whichever way they
// take. Four nodes have two reactors each, and a client connects to every reactor. So one is at the
// leader of the keys, one at its sibling, some at or beside followers, and two at no replica.
#include "access/tokens.h"
#include "scenario/nodes/talk_test.h"

namespace distkv::scenario::test {
namespace {

// How commands are sent. The keys a and b are in two partitions, and the commands use that of a.
struct WayForm {
    std::string name;
    TxnWords before = {};
    std::string after = {};
    bool is_pipelined = true;
};
const WayForm kWayForms[] = {{.name = "one by one", .is_pipelined = false},
                             {"pipelined"},
                             {"in MULTI", {"MULTI"}, "EXEC"},
                             {"in MULTI, at the primary", {"MULTI", "GET a", "GET b"}, "EXEC"},
                             {"in MULTI, at another owner", {"MULTI", "GET b"}, "EXEC"},
                             {"in BEGIN", {"BEGIN"}, "COMMIT"}};

struct WayClient {
    // Returns one reply for each line. An @ in a line stands for `prefix`.
    Task<TxnWords> say(TxnWords lines, WayForm form = {}) {
        const std::ptrdiff_t count = std::ssize(lines);
        lines.insert(lines.begin(), form.before.begin(), form.before.end());
        lines.insert(lines.end(), form.after.empty() ? 0 : 1, form.after);
        TxnWords replies;
        std::vector<TxnWords> unsent;
        for (const std::string& line : lines) {
            unsent.push_back(words_of(line));
            if (form.is_pipelined && &line != &lines.back()) {
                continue;
            }
            const auto all = co_await connection.ask_all(std::exchange(unsent, {}), 10s);
            for (const auto& reply : all) {
                replies.push_back(reply ? text_of(*reply) : reply.error().detail);
            }
            if (form.after == "EXEC" && all.back()) {
                std::ranges::transform(all.back()->items, std::back_inserter(replies), text_of);
            } else if (form.after == "COMMIT") {
                EXPECT_EQ(all.back().has_value(), all[all.size() - 2].has_value()) << way;
                replies.pop_back();
            }
        }
        co_return TxnWords(replies.end() - count, replies.end());
    }
    [[nodiscard]] TxnWords words_of(const std::string& line) const {
        TxnWords words(1);
        for (const char each : line) {
            each == ' ' ? words.emplace_back()
                        : words.back() += each == '@' ? prefix : std::string{each};
        }
        return words;
    }
    static std::string text_of(const wire::RespValue& value) {
        return value.kind == wire::RespValue::Kind::kError ? value.text : to_string(value);
    }

    // Begins a new session. A node deals connections to its reactors, and their ids tell to which.
    Task<void> connect() {
        do {
            EXPECT_TRUE(co_await connection.connect(fmt::format("node-{}:6379", at.node), 1s));
        } while (std::stoul((co_await say({"CLIENT ID"})).at(0)) % 2 != at.reactor.value);
    }
    Task<model::SessionToken> token() {
        const auto reply = co_await connection.ask({"SESSION"}, 1s);
        co_return access::parse_token(observer.served.signer(), reply.value().text).value();
    }
    // Returns the stamp of the key's last write, without touching the session.
    Task<Hlc> version_of(std::string key) {
        const auto budget = time::Budget::starting(observer.world.mono_now(), 5s);
        const auto reply = co_await observer.served.keys().run({.keyspace = {1}, .budget = budget},
                                                               {{prefix + key, model::Look{}}}, {});
        co_return reply.value().answers.at(0).version.hlc;
    }

    node::Running& observer;
    world::Address at;
    std::string prefix;  // No other client uses it.
    std::string way;
    RespClient connection{observer.world};
};

void in_all_ways(const std::function<Task<void>(WayClient&, const WayForm&)>& story) {
    ThreeNodes planet(1, 120s, Regions(4, "us-east"));
    planet.set_reactors({2, 2, 2, 2});
    planet.act(12s, 1, [&](node::Running& node) -> Task<void> {
        int clients = 0;
        for (const WayForm& form : kWayForms) {
            for (std::uint64_t place = 0; place < 8; ++place) {
                const world::Address at{{1 + (place / 2)}, {place % 2}};
                WayClient client{
                    node, at, fmt::format("{{a}}{}:", ++clients),
                    fmt::format("{}, node {}, reactor {}", form.name, at.node, at.reactor)};
                co_await client.connect();
                co_await story(client, form);
            }
        }
    });
    planet.play();
}

// The commands of one row are sent together. Rows that only read take ways of their own.
const std::vector<std::pair<std::string, std::string>> kWayRows[] = {
    {{"SET @s 1", "OK"},
     {"GET @s", R"("1")"},
     {"SET @s 2 NX", "(nil)"},
     {"SET @s 3 GET", R"("1")"},
     {"INCR @s", "4"},
     {"APPEND @s .5", "3"},
     {"INCRBYFLOAT @s 0.25", R"("4.75")"},
     {"SET @e v EXAT 9000000000", "OK"},
     {"SET @e w KEEPTTL", "OK"},
     {"HSET @h f 1 g 2", "2"},
     {"HINCRBY @h f 4", "5"},
     {"HDEL @h g none", "1"},
     {"LPUSH @l x y z", "3"},
     {"RPOP @l", R"("x")"},
     {"ZADD @z 2 p 1 q", "2"},
     {"SADD @t m m", "1"},
     {"XADD @x 1-1 f v", R"("1-1")"}},
    {{"GET @s", R"("4.75")"}, {"GET @none", "(nil)"}},
    {{"EXPIRETIME @e", "9000000000"},
     {"HGETALL @h", R"(["f", "5"])"},
     {"LRANGE @l 0 -1", R"(["z", "y"])"},
     {"ZRANGE @z 0 -1", R"(["q", "p"])"},
     {"TYPE @x", "stream"},
     {"MGET @e @h @none", R"(["w", (nil), (nil)])"},
     {"EVAL_RO return(redis.call('SCARD',KEYS[1])) 1 @t", "1"}},
    {{"SET @e plain", "OK"}, {"SET @z string", "OK"}},
    {{"TTL @e", "-1"},
     {"GETDEL @z", R"("string")"},
     {"ZADD @z 1 r", "1"},
     {"ZCARD @z", "1"},
     {"RENAME @l @moved", "OK"},
     {"PEXPIREAT @t 1", "1"},
     {"EXISTS @l @t @moved", "1"},
     {"EVAL return(redis.call('INCR',KEYS[1])) 1 @n", "1"},
     {"DEL @n @n @x", "2"}},
    {{"SETNX @s 0", "0"}, {"LPOP @none", "(nil)"}},
    {{"GET @h", "WRONGTYPE Operation against a key holding the wrong kind of value"}},
    {{"INCR @s", "ERR value is not an integer or out of range"}},
};

TEST(Ways, GiveTheSameReplies) {
    in_all_ways([](WayClient& client, const WayForm& form) -> Task<void> {
        co_await client.say({"CONSISTENCY session"});
        for (const auto& row : kWayRows) {
            TxnWords lines;
            TxnWords replies;
            for (const auto& [line, reply] : row) {
                lines.push_back(line);
                replies.push_back(reply);
            }
            EXPECT_EQ(co_await client.say(lines, form), replies) << client.way;
        }
    });
}

// Its requests end early, for the size of the reply to their writes and for that of the reads.
// An eventual read sees the earlier writes of its own pipeline, but need not see those of the one
// before. So BLPOP waits until all has arrived. Each pipeline is then full, and opens with a write.
TEST(Ways, ALongPipelineKeepsItsOrder) {
    in_all_ways([](WayClient& client, const WayForm& form) -> Task<void> {
        if (form.name != "pipelined") {
            co_return;
        }
        const std::string large(400'000, 'v');
        TxnWords lines = {"CONSISTENCY eventual", "SET @large " + large, "BLPOP @none 1"};
        TxnWords replies = {"OK", "OK", "(nil)"};
        for (int i = 1; i <= 400; ++i) {
            lines.insert(lines.end(), {fmt::format("RPUSH @list {}", i), "INCR @sum"});
            replies.insert(replies.end(), 2, std::to_string(i));
            if (i % 40 == 0) {
                lines.insert(lines.end(), {"GETRANGE @large 0 -1", "LINDEX @list -1"});
                replies.insert(replies.end(), {'"' + large + '"', fmt::format("\"{}\"", i)});
            }
        }
        const TxnWords said = co_await client.say(lines, form);
        for (std::size_t i = 0; i < lines.size(); ++i) {
            EXPECT_TRUE(said[i] == replies[i])
                << client.way << ", line " << i << ": " << said[i].substr(0, 80);
        }
    });
}

// Stamps differ from run to run. Tokens are equivalent if they promise the same: each covers what
// its session has written or seen, and names a write as unprotected only if that is so.
TEST(Ways, GiveEquivalentSessionTokens) {
    struct Case {
        std::string level;
        std::string line;
        bool is_unprotected = false;
    };
    const Case cases[] = {{"session", "SET @k 1"},
                          {"strong", "GET @k"},
                          {"session", "INCR @k"},
                          {"strong", "STRLEN @k"},
                          {"session", "SETNX @k 0"},
                          {"session WRITE quorum", "SET @k 1", true},
                          {"session WRITE quorum", "INCR @k", true},
                          {"strong WRITE quorum", "GET @k"},
                          {"session", "DEL @k"},
                          {"strong", "GET @k"},
                          {"session", "HSET @k f v"},
                          {"strong", "HGET @k f"}};
    in_all_ways([&](WayClient& client, const WayForm& form) -> Task<void> {
        Hlc last;
        for (const Case& each : cases) {
            const std::string where =
                fmt::format("{} at {}, {}", each.line, each.level, client.way);
            co_await client.connect();
            EXPECT_EQ(co_await client.say({"CONSISTENCY " + each.level}), TxnWords{"OK"});
            co_await client.say({each.line, each.line}, form);
            const model::SessionToken token = co_await client.token();
            // A removal leaves no version, but it is later than what it has removed.
            const Hlc version = co_await client.version_of("k");
            last = version == Hlc{} ? Hlc{last.word + 1} : version;
            EXPECT_GE(token.seen, last) << where;
            EXPECT_EQ(token.unprotected, each.is_unprotected ? token.seen : Hlc{}) << where;
            EXPECT_TRUE(token.regions.empty()) << where;
        }
    });
}

// A new session may be shown an older state, so this key is written long before it is read.
TEST(Ways, GiveEquivalentSessionTokensAtWeakerLevels) {
    Hlc version;
    in_all_ways([&](WayClient& client, const WayForm& form) -> Task<void> {
        client.prefix = "{a}";
        if (version == Hlc{}) {
            co_await client.say({"SET @k 1"});
            version = co_await client.version_of("k");
            co_await client.observer.world.sleep_for(2s);
        }
        for (const std::string level :
             {"quorum", "causal", "prefix", "bounded 1s", "session", "eventual"}) {
            for (const std::string line : {"GET @k", "GETRANGE @k 0 0"}) {
                const std::string where = fmt::format("{} at {}, {}", line, level, client.way);
                co_await client.connect();
                EXPECT_EQ(co_await client.say({"CONSISTENCY " + level}), TxnWords{"OK"});
                EXPECT_EQ(co_await client.say({line, line}, form), TxnWords(2, R"("1")")) << where;
                const model::SessionToken token = co_await client.token();
                EXPECT_GE(token.seen, version) << where;
                // A transaction is a strong read at every level (docs/guide/consistency.md).
                EXPECT_EQ(token.snapshot >= version,
                          form.after.empty() && (level == "causal" || level == "prefix"))
                    << where;
            }
        }
    });
}

}  // namespace
}  // namespace distkv::scenario::test
