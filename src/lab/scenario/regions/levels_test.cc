// The consistency levels on whole nodes: what each permits, and who answers it.
#include <fstream>
#include <sstream>

#include "scenario/regions/globe_test.h"
#include "scenario/regions/visitor_test.h"
#include "scenario/swarm_test.h"

namespace distkv::scenario::test {
namespace {

// ---- Anomalies. What node 1 leads reaches Tokyo late.

Task<bool> stale_read(Visitor& visitor, std::string with) {
    const std::string key = visitor.key_led_by(1);
    co_await visitor.last(2, "INCR " + key);
    co_return co_await visitor.last(kInTokyo, with + " GET " + key) == "(nil)";
}

Task<bool> own_write_missing(Visitor& visitor, std::string with) {
    const std::string key = visitor.key_led_by(1);
    const std::string token = co_await visitor.last(2, "INCR " + key + ", SESSION");
    co_return co_await visitor.last(
        kInTokyo, fmt::format("SESSION {}, {} GET {}", token, with, key)) == "(nil)";
}

Task<bool> read_goes_back(Visitor& visitor, std::string with) {
    const std::string key = visitor.key_led_by(1);
    const std::string read = with + " GET " + key;
    co_await visitor.last(2, "INCR " + key);
    co_await visitor.node.world.sleep_for(100ms);  // The safe time passes the write.
    const std::vector<std::string> first = co_await visitor.all(1, read + ", SESSION");
    EXPECT_EQ(first[0], "1") << with;
    co_return co_await visitor.last(kInTokyo, "SESSION " + first[1] + "," + read) == "(nil)";
}

Task<bool> reply_before_question(Visitor& visitor, std::string with) {
    const std::string question = visitor.key_led_by(1);
    const std::string reply = visitor.key_led_by(2);
    co_await visitor.last(2, fmt::format("CONSISTENCY causal, INCR {}, INCR {}", question, reply));
    for (;; co_await visitor.node.world.sleep_for(10ms)) {
        const auto said = co_await visitor.all(kInTokyo, with + " GET " + reply + ", SESSION");
        if (said[0] == "1") {
            co_return co_await visitor.last(
                kInTokyo, fmt::format("SESSION {}, {} GET {}", said[1], with, question)) == "(nil)";
        }
    }
}

Task<bool> gap_in_order(Visitor& visitor, std::string with) {
    const std::string first = visitor.key_led_by(1);
    const std::string second = visitor.key_led_by(2);
    co_await visitor.last(2, fmt::format("CONSISTENCY causal, INCR {}, INCR {}", first, second));
    for (;; co_await visitor.node.world.sleep_for(10ms)) {
        const std::string said =
            co_await visitor.last(kInTokyo, fmt::format("{} MGET {} {}", with, first, second));
        if (said.ends_with("1]")) {
            co_return said == "[(nil), 1]";
        }
    }
}

TEST(Levels, PermitTheAnomaliesThatTheGuideNames) {
    std::string table;
    on_nine_nodes(3, [&](Visitor& visitor) -> Task<void> {
        // A new leader in Tokyo would send some reads to the home, and so hide their anomaly.
        Globetrotter here{visitor.node};
        co_await here.settle();
        visitor.planet.set_delay({3}, {kInTokyo}, 1ms);  // The visitor outruns replication.
        for (std::uint64_t node = kInTokyo; node <= 9; ++node) {
            for (const std::uint64_t from : {1, 4, 5, 6}) {  // Ireland would relay it.
                visitor.planet.planet().fabric().set_link({from}, {node}, {.delay = 700ms});
            }
        }
        const std::pair<const char*, Task<bool> (*)(Visitor&, std::string)> anomalies[] = {
            {"another client's write is missing", stale_read},
            {"your own write is missing in another region", own_write_missing},
            {"a read goes back", read_goes_back},
            {"you see a reply, and then not its question", reply_before_question},
            {"one `MGET` has a gap in the order of finished writes", gap_in_order}};
        for (const auto& [name, shows] : anomalies) {
            table += fmt::format("| {} |", name);
            for (const std::string level :
                 {"strong", "quorum", "causal", "session", "bounded 5s", "prefix", "eventual"}) {
                co_await visitor.node.world.sleep_for(1s);
                table += co_await shows(visitor, "WITH " + level) ? " can |" : " never |";
            }
            table += "\n";
        }
    });
    std::stringstream page;
    page << std::ifstream("docs/guide/consistency.md").rdbuf();
    EXPECT_TRUE(page.str().contains(table)) << "the page should say:\n" << table;
}

// ---- Followers

TEST(Levels, AnyReplicaAnswersThoseBelowStrongAndPollsOnlyMeanwhile) {
    on_nine_nodes(2, [](Visitor& visitor) -> Task<void> {
        const coordinator::Polls& polls = visitor.node.coordinator.polls();
        const std::string key = visitor.key_led_by(1);
        const std::string token = co_await visitor.last(2, "INCR " + key + ", SESSION");
        EXPECT_EQ(polls.sent(), 0U);
        for (std::uint64_t node = 1; node <= 9; ++node) {
            co_await visitor.last(node, "GET " + key);
            co_await visitor.node.world.sleep_for(200ms);
            for (const char* const level : {"causal", "session", "bounded 1s", "prefix"}) {
                const std::string said = co_await visitor.last(
                    node, fmt::format("SESSION {}, WITH {} CERTIFICATE GET {}", token, level, key));
                EXPECT_TRUE(said.starts_with("[1, ") &&
                            said.contains(fmt::format("node, {},", node)))
                    << said;
            }
        }
        const std::uint64_t sent = polls.sent();
        co_await visitor.node.world.sleep_for(1s);
        EXPECT_EQ(polls.sent(), sent);
    });
}

TEST(Levels, AFollowerShowsNothingThatTheStandbyLacks) {
    on_nine_nodes(2, [](Visitor& visitor) -> Task<void> {
        const std::string key = visitor.key_led_by(1);
        co_await visitor.last(2, fmt::format("SET {0} old, WITH session GET {0}", key));
        for (std::uint64_t node = 4; node <= 6; ++node) {
            visitor.planet.planet().fabric().set_link({1}, {node}, {.delay = 800ms});
        }
        co_await visitor.last(2, "WITH WRITE quorum SET " + key + " new");
        co_await visitor.node.world.sleep_for(200ms);
        visitor.patience = 100ms;
        EXPECT_EQ(co_await visitor.last(2, "WITH eventual GET " + key), "new");
        EXPECT_NE(co_await visitor.last(2, "CONSISTENCY causal, EXISTS other, GET " + key), "new");
        EXPECT_SAYS(co_await visitor.last(2, "WITH session GET " + key), "failed");
        EXPECT_SAYS(co_await visitor.last(2, "EXISTS other, GET " + key), "failed");
    });
}

TEST(Levels, ALeaderWithoutItsLeaseAnswersNoPoll) {
    ThreeNodes planet(1, 60s);
    visit_from(planet, kServers, 1, [](Visitor& visitor) -> Task<void> {
        node::Running& node = visitor.node;
        const GroupId group = visitor.home_of(visitor.key_led_by(1));
        EXPECT_TRUE(node.partitions.recency.report(group));
        isolate(visitor.planet.planet(), {1}, kServers, 1h);
        while (node.host.is_current(group)) {
            co_await node.world.sleep_for(1ms);
        }
        EXPECT_TRUE(node.partitions.replicas.lead_now(group));
        EXPECT_FALSE(node.partitions.recency.report(group));
    });
}

// ---- Causal

// The first write has the longer way. Sent side by side, the second would be stamped before it.
TEST(Levels, ACausalPipelineKeepsItsOrderAcrossPartitions) {
    ThreeNodes planet(1, 60s);
    visit_from(planet, kServers, 2, [](Visitor& visitor) -> Task<void> {
        visitor.planet.set_delay({1}, {2}, 40ms);
        for (const std::string level : {"causal", "session"}) {
            const std::array keys{visitor.key_led_by(1), visitor.key_led_by(2)};
            // The network cuts a stream anywhere. While BLPOP blocks, both writes arrive.
            co_await visitor.last(
                2, fmt::format("CONSISTENCY {}, BLPOP nothing 0.2, SET {} v, SET {} v", level,
                               keys[0], keys[1]));
            const auto stamp_at = [&](std::uint64_t node) {
                const GroupId group = visitor.home_of(keys.at(node - 1));
                return visitor.planet.running(node)->store.find(group)->now().seen.newest();
            };
            EXPECT_EQ(stamp_at(1) < stamp_at(2), level == "causal") << level;
        }
    });
}

TEST(Levels, ASnapshotCoversEveryTypeAndCommandsOnSeveralPartitions) {
    ThreeNodes planet(1, 60s, three_continents(), true);
    planet.keep_defaults();
    visit_from(planet, kServers, 3, [](Visitor& visitor) -> Task<void> {
        const auto said = co_await visitor.all(3,
                                               "CONSISTENCY sequential, SADD a x, SADD b x y, HSET "
                                               "c f v, SINTER a b, HGET c f, GET c, "
                                               "DEL c, EXISTS a b c, DBSIZE, FLUSHDB, MGET a b");
        EXPECT_EQ(said[4], "[x]");
        EXPECT_EQ(said[5], "v");
        EXPECT_SAYS(said[6], "WRONGTYPE");
        EXPECT_EQ(said[8], "2");
        EXPECT_EQ(said[11], "[(nil), (nil)]");
    });
}

// ---- Quorum

// Asks the replica on the visitor's node, which is not the leader.
Task<std::string> by_majority(Visitor& visitor, std::string key) {
    const model::Request request{
        .context = {.keyspace = {1}, .level = model::Level::kQuorum},
        .policy_version = visitor.node.directory.state().find(KeyspaceId{1})->policy_version,
        .ops = {{key, model::Get{}}}};
    const auto reply = co_await visitor.node.partitions.reads.read(visitor.home_of(key), request);
    co_return reply ? std::get<model::MaybeBytes>(reply->answers.at(0).answer).value_or("(nil)")
                    : reply.error().detail;
}

TEST(Levels, AMajorityLeavesToTheLeaderWhatOnlyThatKnows) {
    ThreeNodes planet(1, 60s);
    visit_from(planet, kServers, 2, [](Visitor& visitor) -> Task<void> {
        const std::string key = visitor.key_led_by(1);
        co_await visitor.last(1, "SET " + key + " old EX 100");
        EXPECT_SAYS(co_await by_majority(visitor, key), "only the leader");
        co_await visitor.last(1, "PERSIST " + key);
        EXPECT_EQ(co_await by_majority(visitor, key), "old");

        // This replica hears late of each entry, and the owner hears late of the decision.
        sim::Fabric& fabric = visitor.planet.planet().fabric();
        fabric.set_link({1}, {2}, {.delay = 30ms});
        co_await visitor.last(3, "SET " + key + " new");
        EXPECT_EQ(co_await by_majority(visitor, key), "new");
        fabric.set_link({1}, {2}, {.delay = 1ms});
        fabric.set_link({3}, {1}, {.delay = 80ms});
        co_await visitor.last(
            3, fmt::format("MULTI, INCR {}, SET {} newer, EXEC", visitor.key_led_by(3), key));
        const std::string said = co_await by_majority(visitor, key);
        EXPECT_TRUE(said == "newer" || said.contains("only the leader")) << said;
    });
}

TEST(Levels, AMajorityAnswersOnlyWhileNoOtherRegionCanHaveTakenOver) {
    on_nine_nodes(2, [](Visitor& visitor) -> Task<void> {
        const std::string key = visitor.key_led_by(1);
        EXPECT_SAYS(co_await by_majority(visitor, key), "what the standby region has");
        co_await ThreeNodes::protect(visitor.node, directory::Acknowledge::kAsync);
        co_await visitor.node.world.sleep_for(5s);
        EXPECT_EQ(co_await by_majority(visitor, key), "(nil)");
        for (const std::uint64_t home : {1, 2, 3}) {
            for (std::uint64_t other = 4; other <= 9; ++other) {
                visitor.planet.cut({home}, {other});
            }
        }
        co_await visitor.node.world.sleep_for(10s);
        EXPECT_SAYS(co_await by_majority(visitor, key), "another region may have taken over");
    });
}

TEST(Levels, QuorumIsAnsweredBeforeANewLeaderIsElected) {
    ThreeNodes planet(1, 60s);
    visit_from(planet, kServers, 2, [](Visitor& visitor) -> Task<void> {
        const std::string key = visitor.key_led_by(1);
        co_await visitor.last(1, "SET " + key + " v");
        co_await visitor.node.world.sleep_for(200ms);
        visitor.planet.planet().node({1}).crash();
        const MonoTime began = visitor.node.world.mono_now();
        const std::string said = co_await visitor.last(2, "WITH quorum CERTIFICATE GET " + key);
        EXPECT_SAYS(said, "[v, [level, quorum, age_ms, 0,");
        EXPECT_SAYS(said, "n, 3, r, 2, w, 2");
        EXPECT_LT(visitor.node.world.mono_now() - began, 100ms);
    });
}

// ---- cp and ap

TEST(Levels, ApDowngradesOnlyReadsAndSaysSo) {
    ThreeNodes planet(1, 90s, three_continents(), true);
    planet.keep_defaults();
    visit_from(planet, kServers, 1, [](Visitor& visitor) -> Task<void> {
        const std::string ap = "CONSISTENCY strong ONPARTITION ap, ";
        EXPECT_SAYS(co_await visitor.last(1, ap + "WITH CERTIFICATE SET k v"),
                    "regions, [eu-west, us-east]");
        EXPECT_SAYS(co_await visitor.last(1, ap + "WITH CERTIFICATE GET k"), "level, strong");
        EXPECT_SAYS(co_await visitor.last(1, "WITH ONPARTITION ap SET k w"),
                    "a write cannot be ap");
        isolate(visitor.planet.planet(), {1}, kServers, 1h);
        co_await visitor.node.world.sleep_for(3s);
        visitor.patience = 2s;
        EXPECT_SAYS(co_await visitor.last(1, ap + "WITH CERTIFICATE GET k"),
                    "[v, [level, eventual");
        for (const char* const command :
             {"WATCH k", "MULTI, GET k, EXEC", "SET k w", "WITH ONPARTITION cp GET k"}) {
            EXPECT_SAYS(co_await visitor.last(1, ap + command), "failed") << command;
        }
        EXPECT_EQ(visitor.node.coordinator.counts().downgrades, 1U);
    });
}

TEST(Levels, AReadThatWouldNotWaitFailsAtOnceIfOnlyTheHomeCanAnswer) {
    ThreeNodes planet(1, 90s, three_continents(), true);
    planet.keep_defaults();
    visit_from(planet, kServers, 3, [](Visitor& visitor) -> Task<void> {
        isolate(visitor.planet.planet(), {3}, kServers, 1h);
        co_await visitor.node.world.sleep_for(5s);
        visitor.patience = 100ms;
        for (const std::string level : {"eventual", "causal ONPARTITION ap"}) {
            EXPECT_SAYS(co_await visitor.last(3, "WITH " + level + " SINTER a b"), "{hash tag}");
        }
        EXPECT_EQ(co_await visitor.last(3, "WITH eventual SINTER {a}1 {a}2"), "[]");
    });
}

// Returns how many strong GETs a leader that is cut off answers on the short way, without a lease.
int gets_without_a_lease() {
    int answered = 0;
    ThreeNodes planet(1, 120s);
    visit_from(planet, 3, 1, [&](Visitor& visitor) -> Task<void> {
        EXPECT_EQ(co_await visitor.last(1, "SET a 1, GET a"), "1");
        const GroupId group = visitor.home_of("a");
        const NodeId leader = visitor.node.probes.leader_of(group);
        node::Running& node = *planet.running(leader.value);
        planet.cut(leader, {leader.value % 3 + 1});
        planet.cut(leader, {(leader.value + 1) % 3 + 1});
        for (int i = 0; i < 2000; ++i, co_await visitor.node.world.sleep_for(2ms)) {
            const auto value =
                node.coordinator.get_now({.keyspace = {1}}, model::slot_of("a"), "a");
            answered += value && !node.host.lease_index(group) ? 1 : 0;
        }
    });
    return answered;
}

TEST(ShortWay, ALeaderNeedsItsLease) {
    EXPECT_EQ(gets_without_a_lease(), 0);
#if DISTKV_MUTANTS
    const base::PlantedBug bug("partition_gets_without_lease");
    EXPECT_GT(gets_without_a_lease(), 0);
#endif
}

}  // namespace
}  // namespace distkv::scenario::test
