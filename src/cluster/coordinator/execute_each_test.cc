// The requests of a long pipeline, which may end early.
#include "coordinator/small_cluster_test.h"

namespace distkv::coordinator::test {
namespace {

const SmallCluster::Asking kPipelined{.context = {.is_pipeline = true}, .is_pipeline = true};
constexpr std::size_t kLongPipeline = 500;

std::vector<model::Op> many_times(ByteView line) {
    return std::vector<model::Op>(kLongPipeline, ops_of(line).at(0));
}

std::size_t answers_to(SmallCluster& cluster, std::vector<model::Op> ops,
                       const SmallCluster::Asking& how) {
    return cluster.await(cluster.send(kOutsider, std::move(ops), how)).value().answers.size();
}

// After the restart only the partition's record has the reply, and that keeps only a short one.
TEST(EarlyEnd, TheRetryOfALongPipelineHearsHowFarItCame) {
    SmallCluster cluster({});
    cluster.cut(cluster.home_of("a"), kOutsider);
    const auto sent = cluster.send(kOutsider, many_times("INCR a"), kPipelined);
    cluster.pass(200ms);
    cluster.restart(cluster.home_of("a"));
    cluster.mend(cluster.home_of("a"), kOutsider);
    const std::vector<model::OpReply> answers = cluster.await(sent).value().answers;
    EXPECT_GT(answers.size(), 100U);
    EXPECT_LT(answers.size(), kLongPipeline);
    EXPECT_EQ(text_of(model::Reply{.answers = {answers.back()}}), std::to_string(answers.size()));
    EXPECT_EQ(cluster.say("GET a"), std::to_string(answers.size()));
}

TEST(EarlyEnd, NeverCutsATransactionOrASingleCommand) {
    SmallCluster cluster({});
    EXPECT_EQ(answers_to(cluster, many_times("INCR a"), {}), kLongPipeline);
    EXPECT_EQ(answers_to(cluster, many_times("INCR a"), {.is_pipeline = true}), kLongPipeline);
}

TEST(EarlyEnd, LeavesNothingAfterAnUnknownOutcome) {
    SmallCluster cluster({});
    cluster.cut(cluster.home_of("a"), kOutsider);
    SmallCluster::Asking how = kPipelined;
    how.timeout = 500ms;
    const auto reply = cluster.await(cluster.send(kOutsider, many_times("INCR a"), how)).value();
    EXPECT_EQ(reply.answers.size(), kLongPipeline);
    EXPECT_EQ(text_of(model::Reply{.answers = {reply.answers.back()}}), "unknown");
}

// The second attempt is not marked as repeated, as if it were a first one that came late.
TEST(EarlyEnd, IsLoggedEvenIfNothingHasChanged) {
    SmallCluster cluster({});
    EXPECT_EQ(cluster.say("INCR a"), "1");
    const world::Address home = cluster.home_of("a");
    model::Request request{.context = {.keyspace = kKeyspace},
                           .policy_version = cluster.record_of("a").state.policy_version,
                           .id = {.coordinator = model::ProposalId::coordinator_at(home.node, {}),
                                  .incarnation = 7,
                                  .sequence = cluster.at(home).clock.stamp_now().value().word},
                           .ops = many_times("SETNX a 5"),
                           .is_pipeline = true};
    const auto attempt = [&] {
        partition::Writes& writes = cluster.at(home).partitions.writes;
        return cluster.await(cluster.start(home, writes.submit(cluster.group_of("a"), request)));
    };
    const model::Reply first = attempt().value();
    EXPECT_LT(first.answers.size(), kLongPipeline);
    EXPECT_EQ(cluster.say("DEL a"), "1");
    EXPECT_EQ(attempt().value().answers, first.answers);
    EXPECT_EQ(cluster.say("GET a"), "-");
}

// A large request would take locks, and run several times as slowly.
TEST(EarlyEnd, BoundsTheWork) {
    SmallCluster cluster({});
    std::string push = "RPUSH a";
    for (int i = 0; i < 50; ++i) {
        push += " v";
    }
    const std::size_t answers = answers_to(cluster, many_times(push), kPipelined);
    EXPECT_GT(answers, 1U);
    EXPECT_LT(answers, 50U);
    EXPECT_EQ(cluster.say("LLEN a"), fmt::format(":{}\r\n", 50 * answers));
}

TEST(EarlyEnd, DoesNotSpendItsWorkOnKeysThatItNeverReaches) {
    SmallCluster cluster({});
    std::vector<model::Op> removals;
    for (int i = 0; i < 100; ++i) {
        cluster.say(fmt::format("SET {{a}}{} {}", i, std::string(100'000, 'v')));
        removals.push_back(ops_of(fmt::format("DEL {{a}}{}", i)).at(0));
    }
    EXPECT_GT(answers_to(cluster, removals, kPipelined), 50U);
}

// The keys a and e are in one partition, but in two slots. None of the reads sees a later write.
TEST(Rounds, NearReadsGoBeforeTheWritesOfOtherSlots) {
    SmallCluster cluster({});
    ASSERT_EQ(cluster.group_of("a"), cluster.group_of("e"));
    EXPECT_EQ(cluster.say("SET e 7"), "-");
    SmallCluster::Asking how = kPipelined;
    const char* const lines = "GET a, INCR a, GET e, GET a, INCR e";
    EXPECT_EQ(cluster.say(cluster.home_of("b"), lines, how), "- 7") << "this node leads";
    how.context.level = model::Level::kEventual;
    EXPECT_EQ(cluster.say(kOutsider, lines, how), "- 7") << "any replica will do";
    how.context.level = model::Level::kStrong;
    EXPECT_EQ(cluster.say(kOutsider, lines, how), "- 1 7 1 8") << "one call is enough";
}

// A node gives SPUBLISH its channel as a key.
model::Op as_from_a_node(model::Op message) {
    auto& call = std::get<model::Call>(message.action);
    call.is_wide = false;
    message.key = call.words[1];
    return message;
}

// Each row says how many operations go in the first round. The keys a and e are in one partition.
// These nodes drive no transactions, so one fails as a whole.
TEST(Stages, AreRunsOrWritesToOnePartition) {
    const std::pair<ByteView, std::size_t> rows[] = {
        {"SET a 1, SET b 1, SET c 1, SET d 1", 4},
        {"SET a 1, EXPIRE a 9, SET b 1, EXPIRE b 9, GET c, SET d 1", 6},
        {"SET a 1, SET b 1, EXPIRE a 9", 2},
        {"HSET a f v, HSET b f v, LPUSH c v", 2},
        {"HSET a f v, GET c, INCR e, LPUSH b v", 3},
        {"SET a 1, SET b 1, INCR b", 2},
        {"spublish a m, spublish b m", 1},
        {"INCR a, DEL b, INCR c, DEL d, INCR a, DEL b, INCR c, DEL d", 1},
        {"INCR a, DEL b, INCR c, DEL d, INCR a, DEL b, INCR c, DEL d, INCR a", 9},
        {"INCR a, RENAME b c", 2}};
    SmallCluster cluster({});
    SmallCluster::Asking how = kPipelined;
    how.timeout = 1s;
    for (const auto& [lines, going] : rows) {
        std::vector<model::Op> ops = ops_of(lines);
        for (model::Op& op : ops) {
            op = model::is_message(op) ? as_from_a_node(op) : op;
        }
        EXPECT_EQ(answers_to(cluster, ops, how), going) << lines;
    }
    const directory::Keyspace& keyspace = *cluster.at(kOutsider).directory().find(kKeyspace);
    cluster.change(directory::set_policy(kKeyspace, keyspace, &directory::Policy::is_atomic, true));
    EXPECT_EQ(answers_to(cluster, ops_of("INCR a, DEL b, INCR c"), how), 1U);
    EXPECT_EQ(answers_to(cluster, ops_of("INCR a, DEL b, INCR c, DEL d"), how), 4U);
    how.context.goes_in_stages = true;
    EXPECT_EQ(answers_to(cluster, ops_of("INCR a, DEL b, INCR c, DEL d"), how), 1U);
    EXPECT_EQ(answers_to(cluster, ops_of("INCR a, RENAME a c, INCR a"), how), 1U);
    EXPECT_EQ(answers_to(cluster, ops_of("RENAME a c, INCR a"), how), 1U);
}

// Together they would be a transaction, which needs the home.
TEST(Rounds, AWeakReadThatMayUseAnyKeyGoesAlone) {
    SmallCluster cluster({});
    SmallCluster::Asking how = kPipelined;
    how.context.level = model::Level::kEventual;
    EXPECT_EQ(cluster.say(kOutsider, "GET a, GET d, SORT_RO c, GET b", how), "- -");
    EXPECT_EQ(cluster.say(kOutsider, "SORT_RO c, GET b", how), "*0\r\n");
}

TEST(EarlyEnd, BoundsTheBytesOfReads) {
    SmallCluster cluster({});
    cluster.say("SET a " + std::string(300'000, 'v'));
    EXPECT_EQ(answers_to(cluster, many_times("GETRANGE a 0 -1"), kPipelined), 4U);
    EXPECT_EQ(answers_to(cluster, many_times("GETRANGE a 0 9"), kPipelined), kLongPipeline);
}

// A node of release 1.0 would answer them all at once, or take a short reply for damage.
TEST(EarlyEnd, BelowFeatureLevelTwoTheCoordinatorCutsThePipeline) {
    SmallCluster cluster({.feature_level = 1});
    EXPECT_EQ(answers_to(cluster, many_times("RPUSH a v"), kPipelined), 16U);
    EXPECT_EQ(cluster.say("LLEN a"), ":16\r\n");
    EXPECT_EQ(answers_to(cluster, many_times("INCR b"), kPipelined), kLongPipeline);
}

TEST(EarlyEnd, ASnapshotIsOfTheFirstReadsOnly) {
    SmallCluster cluster({});
    SmallCluster::Asking how = kPipelined;
    how.context.level = model::Level::kPrefix;
    std::vector<model::Op> reads = many_times("GET a");
    reads[1].key = reads.back().key = "c";
    EXPECT_EQ(answers_to(cluster, reads, how), 16U);
}

}  // namespace
}  // namespace distkv::coordinator::test
