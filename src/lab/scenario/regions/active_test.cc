// Stories of an active keyspace in three regions of one node. Each line of a story is a step:
//
//     2: SET a 1, GET a => 1   a new client of node 2; its last reply is that. "*" is each node.
//     2: GET a ~> TRYAGAIN     the reply must contain that. $ is the last reply without a check.
//     cut, cut 1 3, heal       all links, or one
//     wait 10, regions a,b, restart 2, backup 2, restore 2
//     clean, differences 3     no row is left; that node has needed more than its first copies
#include <gtest/gtest.h>

#include "model/hidden.h"
#include "scenario/regions/visitor_test.h"
#include "storage/version_walk.h"

namespace distkv::scenario::test {
namespace {

class ActiveStory {
public:
    explicit ActiveStory(Visitor& visitor) : visitor_(visitor) {}

    Task<void> tell(std::string_view story) {
        co_await administer("POST", "", R"({"name":"carts","mode":"active","partitions":2})");
        for (const std::string& line : split(story, '\n')) {
            const TxnWords words = split(line);
            if (!words.empty()) {
                co_await (words[0].ends_with(':')
                              ? ask(words[0][0], line.substr(line.find(':') + 1))
                              : act(words));
            }
        }
    }

private:
    Task<void> administer(std::string method, std::string path, std::string body) {
        admin::HttpQuestion question{
            .method = method, .target = "/v1/keyspaces" + path, .body = body, .is_json = true};
        const auto answer = co_await ask_http(visitor_.node.world, 1, std::move(question), 30s);
        EXPECT_EQ(answer.status / 100, 2) << answer.body;
    }

    // The client runs beside its node, so that no cut comes between them.
    Task<void> ask_there(std::uint64_t node, std::string commands, std::string& said) {
        const Visitor local{planet_, *planet_.running(node), 40s};
        said = co_await local.last(node, "SELECT carts," + spelled(commands));
    }

    Task<void> ask(char who, std::string line) {
        if (line.contains('$')) {
            line.replace(line.find('$'), 1, kept_);
        }
        const std::size_t arrow = std::min(line.find(" => "), line.find(" ~> "));
        for (const char node : who == '*' ? "123" : std::string{who}) {
            std::string said;
            planet_.spawn(node - '0', ask_there(node - '0', line.substr(0, arrow), said));
            while (said.empty()) {
                co_await visitor_.node.world.sleep_for(10ms);
            }
            if (arrow == std::string::npos) {
                EXPECT_FALSE(said.starts_with("failed")) << line << ": " << said;
                kept_ = line.contains("CONFLICTS")
                            ? said.substr(said.find_first_of("0123456789", said.find("id")), 28)
                            : said;
            } else {
                const std::string wanted = line.substr(arrow + 4);
                EXPECT_TRUE(line[arrow + 1] == '=' ? said == wanted : said.contains(wanted))
                    << "node " << node << ":" << line << ", but " << said.substr(0, 600);
            }
        }
    }

    // MANY stands for 3,000 numbers.
    static std::string spelled(std::string commands) {
        std::string many;
        for (int i = 0; i < 3000 && commands.contains("MANY"); ++i) {
            many += fmt::format(" {}", i);
        }
        return many.empty() ? commands : commands.replace(commands.find("MANY"), 4, many);
    }

    Task<void> act(TxnWords words) {
        const auto node = [&](std::size_t i) { return base::NodeId{std::stoull(words.at(i))}; };
        world::World& world = visitor_.node.world;
        if (words[0] == "wait") {
            co_await world.sleep_for(1s * std::stoi(words[1]));
        } else if (words[0] == "cut" && words.size() > 1) {
            planet_.cut(node(1), node(2));
        } else if (words[0] == "cut" || words[0] == "heal") {
            co_await world.sleep_for(1s);
            for (std::uint64_t one = 1; one <= 3; ++one) {
                words[0] == "cut" ? planet_.cut({one}, {one % 3 + 1})
                                  : planet_.mend({one}, {one % 3 + 1});
            }
            co_await world.sleep_for(words[0] == "cut" ? 0s : 15s);
        } else if (words[0] == "regions") {
            const directory::State& state = visitor_.node.directory.state();
            directory::SetRegions command{.keyspace = *state.keyspace_named("carts")};
            command.expected_version = state.find(command.keyspace)->policy_version;
            for (const std::string& name : split(words[1], ',')) {
                command.regions.push_back(*state.region_named(name));
            }
            co_await ThreeNodes::submit(visitor_.node, command, 10s);
            co_await world.sleep_for(10s);
        } else if (words[0] == "differences") {
            EXPECT_GT(planet_.running(node(1).value)->partitions.merger.counts().backlogs, 2U);
        } else if (words[0] == "clean") {
            co_await world.sleep_for(25s);
            co_await expect_no_rows();
        } else {
            planet_.at(0s, [this, verb = words[0], &its = planet_.planet().node(node(1))](
                               ThreeNodes&) { handle(verb, its); });
            co_await world.sleep_for(words[0] == "backup" ? 1s : 8s);
        }
    }

    void handle(std::string_view verb, sim::Node& node) {
        if (verb == "backup") {
            backup_ = node.disk().back_up();
            return;
        }
        node.crash();
        if (verb == "restore") {
            node.disk().restore(backup_);
        }
        node.start();
    }

    // Only the conflict log may be left on node 1.
    Task<void> expect_no_rows() {
        partition::Store& store = visitor_.node.store;
        for (const auto& [group, machine] : store.machines()) {
            const partition::GroupState& state = machine->now().state;
            for (auto rows = storage::slots(state.space(), state.slots); state.is_active();) {
                const storage::First first = store.engine().first(rows.from, rows.until).value();
                if (first.presence == storage::Presence::kAbsent) {
                    break;
                }
                if (first.presence == storage::Presence::kWouldBlock) {
                    EXPECT_TRUE(co_await store.load_rows(std::vector(1, rows)));
                    continue;
                }
                const storage::VersionKey row = storage::decode_version_key(first.key).value();
                EXPECT_EQ(model::hidden_kind(row.name.key), model::Hidden::kConflicts)
                    << row.name.key << ", tag " << static_cast<int>(row.field.tag);
                rows.from = storage::behind(storage::key_prefix(row.name));
            }
        }
    }

    Visitor& visitor_;
    ThreeNodes& planet_ = visitor_.planet;
    std::string kept_;
    sim::DiskImage::Backup backup_;
};

void tell_active(std::string_view story) {
    ThreeNodes planet(1, 900s, regions_of(1), true);
    planet.keep_defaults();
    planet.configure = [](node::AssemblyOptions& options) {
        options.host.flush_bytes = 16 << 10;
        options.host.laggard_bytes_max = 16 << 10;
    };
    visit_from(planet, 3, 1, [story](Visitor& visitor) -> Task<void> {
        co_await ActiveStory(visitor).tell(story);
    });
}

TEST(Active, PhoneAndEmailBothStay) {
    tell_active(R"(
        1: HSET ada phone 1 email a
        cut
        1: HSET ada phone 2
        3: HSET ada email b
        heal
        *: HGET ada phone => 2
        *: HGET ada email => b
        *: CONFLICTS LIST ~> [])");
}

TEST(Active, CountersOf600And400Give1000) {
    tell_active(R"(
        1: SET f 1e17, INCRBYFLOAT g 1e17, DEL f g
        cut
        1: INCRBY n 600, INCRBYFLOAT g 0.1, HINCRBYFLOAT h x 0.5, ZINCRBY z 0.5 m
        2: INCRBY n 400, INCRBYFLOAT g 0.2, HINCRBY h x 1, ZINCRBY z 2 m
        heal
        *: GET n => 1000
        *: GET g => 0.3
        *: HGET h x => 1.5
        *: ZSCORE z m => 2.5)");
}

TEST(Active, ADeletionTakesOnlyWhatItSaw) {
    tell_active(R"(
        2: SET s old, INCRBY n 100, HINCRBY h x 100, SADD cart milk
        cut
        2: SET s new, INCR n, HINCRBY h x 1, SADD cart tea
        wait 1
        1: DEL s n h cart => 4
        heal
        *: GET s => new
        *: GET n => 1
        *: HGET h x => 1
        *: SMEMBERS cart => [tea]
        3: FLUSHDB
        clean)");
}

TEST(Active, ACartIsMerged) {
    tell_active(R"(
        1: SADD cart milk tea, RPUSH log a
        cut
        1: SREM cart milk tea, RPUSH log b, PFADD seen a b
        2: SADD cart tea, RPUSH log c, PFADD seen b c
        3: SADD cart rice
        heal
        *: SCARD cart => 2
        *: SISMEMBER cart milk => 0
        *: LLEN log => 3
        *: PFCOUNT seen => 3
        1: LRANGE log 0 -1
        *: LRANGE log 0 -1 => $)");
}

TEST(Active, ALoserIsLoggedAndRestored) {
    tell_active(R"(
        1: SET other 1, DEL other
        cut
        1: SET k first
        wait 1
        2: SET k second, SET other 2
        heal
        *: GET k => second
        *: CONFLICTS LIST KEY other ~> []
        3: CONFLICTS LIST KEY k
        3: CONFLICTS RESTORE k $ => OK
        wait 1
        *: GET k => first
        2: CONFLICTS RESTORE k $ ~> has changed
        2: CONFLICTS RESTORE k $ FORCE => OK)");
}

TEST(Active, TheGreaterTypeShowsUntilItIsEmptied) {
    tell_active(R"(
        cut
        1: SET k text
        2: SADD k a
        3: HSET k f v
        heal
        *: TYPE k => hash
        1: CONFLICTS LIST ~> greater-type
        2: HDEL k f
        clean)");
}

TEST(Active, TheLongestLifeWins) {
    tell_active(R"(
        1: SET a 1 EX 8, SADD pair x y, EXPIRE pair 9000
        cut
        1: SET b 1 EX 5, SREM pair x
        wait 1
        2: EXPIRE a 9000, SET b 2, SREM pair y, SET c 1 EX 5, APPEND c 2
        wait 10
        1: EXISTS a => 0
        heal
        *: GET a => 1
        *: TTL b => -1
        1: DEL a b c => 2
        clean)");
}

TEST(Active, ALargeDeletionLeavesItsSurvivors) {
    tell_active(R"(
        2: SADD s MANY
        2: HSET h MANY, HINCRBY h n 100
        cut
        1: DEL s h, SADD s new
        2: SADD s 7 kept, HINCRBY h n 1
        heal
        *: SCARD s => 3
        *: HLEN h => 1
        *: HGET h n => 1
        2: DEL s h
        clean)");
}

TEST(Active, AWriteGoesAroundACutLink) {
    tell_active(R"(
        cut 1 3
        1: INCR n
        wait 2
        3: GET n => 1)");
}

TEST(Active, ASessionWaitsOnlyWhereItHasNotBeen) {
    tell_active(R"(
        cut
        1: SADD s a, SESSION
        1: SESSION $, SCARD s => 1
        3: SESSION $, WITH session ONLAG fail SCARD s ~> LAGGING
        3: SESSION $, SREM s a ~> TRYAGAIN
        3: SESSION $, WITH eventual SCARD s => 0
        3: WITH bounded 5s ONLAG fail SCARD s ~> LAGGING
        heal
        3: SESSION $, SREM s a => 1
        3: WITH bounded 1s SCARD s => 0)");
}

TEST(Active, ARegionThatWasLongAwayCatchesUp) {
    tell_active(R"(
        1: SADD s old, INCR n
        cut
        1: SREM s old, SADD s MANY
        3: SADD s far, INCR n
        wait 60
        1: SADD t MANY
        wait 60
        heal
        differences 3
        restart 3
        *: SCARD s => 3001
        *: GET n => 2)");
}

TEST(Active, RegionsAreDroppedAndAdded) {
    tell_active(R"(
        *: INCR n, SADD s MANY
        wait 2
        regions eu-west,asia-pac
        1: SREM s 1, INCR n => 4
        regions eu-west,asia-pac,us-east
        cut
        1: INCR n => 5
        1: SCARD s => 2999
        heal
        cut 1 3
        cut 2 3
        2: DEL n s => 2
        regions eu-west,us-east
        clean)");
}

TEST(Active, ARegionOnAnOldDiskStopsUntilItIsAddedAgain) {
    tell_active(R"(
        3: INCR n
        backup 3
        3: INCR n
        wait 1
        restore 3
        3: INCR n ~> has lost data
        regions us-east,eu-west
        regions us-east,eu-west,asia-pac
        3: INCR n => 3)");
}

TEST(Active, WhatCannotMergeIsRefused) {
    tell_active(R"(
        2: WITH strong GET a ~> use a primary keyspace
        2: CONSISTENCY quorum, SET a 1 ~> use a primary keyspace
        2: WITH prefix MGET a b ~> use a primary keyspace
        2: ASOF -1s GET a ~> use a primary keyspace
        2: BEGIN ~> use a primary keyspace
        2: IDEMPOTENT once INCR a ~> use a primary keyspace
        2: SEQUENCE a ~> use a primary keyspace
        2: XADD a * f v ~> use a primary keyspace
        2: MULTI, SET a 1, SET b 1, EXEC ~> use a primary keyspace
        2: DBSIZE => 0
        2: MSET a 1 b 1, MULTI, INCR {a}1, INCR {a}2, EXEC, DBSIZE => 4)");
}

}  // namespace
}  // namespace distkv::scenario::test
