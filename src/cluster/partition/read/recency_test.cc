#include "partition/state/spans.h"
#include "partition/txn/participant_test.h"

namespace distkv::partition::test {
namespace {

static_assert(last_whole_tick({(3 * kStampsOfTick) - 2}).word == (2 * kStampsOfTick) - 1);
static_assert(last_whole_tick({(3 * kStampsOfTick) - 1}).word == (3 * kStampsOfTick) - 1);

// The first report asks for a ceiling.
Task<consistency::Freshness> reported_by(Leader& leader) {
    leader.partitions.recency.report(kGroup);
    co_await leader.world.sleep_for(50ms);
    co_return leader.partitions.recency.report(kGroup).value().fresh;
}

Request snapshot_of(Bytes key, Hlc moment = {}) {
    Request request = request_of({{std::move(key), Get{}}});
    request.context.level = model::Level::kCausal;
    request.context.moment = moment;
    return request;
}

TEST(Recency, TheSafeTimeStaysBelowALockAndItsIntent) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await serve_op(leader, {"k", Set{.value = "old"}});
        co_await reported_by(leader);
        PlayedAttempt attempt{leader, 1};
        co_await attempt.lock("k");
        consistency::Freshness fresh = co_await reported_by(leader);
        EXPECT_LT(fresh.safe, attempt.commit_stamp());
        EXPECT_GT(fresh.closed, attempt.commit_stamp());
        const Hlc at = (co_await attempt.ask(attempt.setting("k", "new"))).at;
        EXPECT_LT((co_await reported_by(leader)).safe, attempt.commit_stamp());
        EXPECT_EQ(first_answer<MaybeBytes>(co_await served(leader, snapshot_of("k"))), "old");

        // A session that is beyond the safe time waits only for the keys of the transaction.
        Request later = snapshot_of("k");
        later.context.seen = at;
        Bystander same(leader, later);
        later.ops[0].key = "other";
        Bystander other(leader, later);
        EXPECT_TRUE(co_await other.is_answered());
        EXPECT_FALSE(co_await same.is_answered());
        co_await attempt.ask(Finish{at});
        EXPECT_TRUE(co_await same.is_answered());
        EXPECT_EQ(same.value(), "new");
        fresh = co_await reported_by(leader);
        EXPECT_GT(fresh.safe, at);
        EXPECT_LE(fresh.safe.end_of_micro(), fresh.closed);
    });
}

TEST(Recency, AMomentBeforeTheFirstWriteReadsAsEmpty) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Hlc before = (co_await reported_by(leader)).safe;
        co_await serve_op(leader, {"k", Set{.value = "v"}});
        const Reply reply = co_await served(leader, snapshot_of("k", before));
        EXPECT_EQ(first_answer<MaybeBytes>(reply), std::nullopt);
        EXPECT_EQ(reply.holds_until, before);
    });
}

TEST(Recency, AnIdleHomeShowsItsLastWriteInASnapshot) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await serve_op(leader, {"k", Set{.value = "v"}});
        co_await leader.world.sleep_for(2s);
        EXPECT_EQ(first_answer<MaybeBytes>(co_await served(leader, snapshot_of("k"))), "v");
    });
}

TEST(Recency, AHomeWithoutPermissionReportsNothing) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const auto needs_no_leader = [&] {
            const LocalReplica here = *leader.partitions.replicas.here(kGroup);
            return leader.partitions.standbys.check_without_leader(kGroup, here).has_value();
        };
        GroupState state = state_of(0, model::kSlots);
        state.has_branches = true;
        EXPECT_TRUE(co_await leader.partitions.writes.configure(kGroup, state));
        EXPECT_TRUE(leader.partitions.recency.report(kGroup));
        EXPECT_TRUE(needs_no_leader());
        leader.permitted = false;
        EXPECT_FALSE(leader.partitions.recency.report(kGroup));
        EXPECT_FALSE(needs_no_leader());
        leader.permitted = true;
        state.has_standbys = true;
        state.standbys = {{2}};
        ++state.standbys_version;
        EXPECT_TRUE(co_await leader.partitions.writes.configure(kGroup, state));
        EXPECT_FALSE(leader.partitions.recency.report(kGroup));
        EXPECT_FALSE(needs_no_leader());
    });
}

TEST(Recency, AReportHoldsFromItsIndexToTheEndOfItsEpoch) {
    on_a_leader([](Leader& leader) -> Task<void> {
        Recency& recency = leader.partitions.recency;
        recency.set_poller([] {});
        const auto polled = [&] {
            return recency.of_follower(kGroup, *leader.partitions.replicas.here(kGroup));
        };
        EXPECT_FALSE(polled());
        FreshnessReport report = recency.report(kGroup).value();
        ++report.index;
        const MonoTime asked_at = leader.world.mono_now() - 10ms;
        recency.take(kGroup, report, asked_at);
        EXPECT_FALSE(polled());
        co_await serve_op(leader, {"k", Set{.value = "v"}});
        EXPECT_EQ(polled().value().age, leader.world.mono_now() - asked_at);
        GroupState state = state_of(0, model::kSlots);
        ++state.epoch;
        EXPECT_TRUE(co_await leader.partitions.writes.configure(kGroup, state));
        EXPECT_FALSE(polled());
        EXPECT_EQ(recency.wanted().size(), 1U);
        co_await leader.world.sleep_for(3s);
        EXPECT_TRUE(recency.wanted().empty());
    });
}

}  // namespace
}  // namespace distkv::partition::test
