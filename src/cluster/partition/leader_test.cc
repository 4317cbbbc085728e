#include "partition/leader_test.h"

namespace distkv::partition {
namespace {

using namespace test;

// Sends `count` increments at once, and collects their sums.
Task<void> increments_at_once(Leader& leader, std::uint64_t count, bool same_name,
                              std::set<std::int64_t>& sums) {
    std::vector<Result<Reply>> replies;
    world::Scope scope(leader.world.scheduler());
    for (std::uint64_t n = 1; n <= count; ++n) {
        scope.spawn(
            "ask",
            ask(leader, request_of({{.key = "n", .action = Increment{1}}}, same_name ? 1 : n),
                replies));
    }
    co_await scope.join();
    for (const Result<Reply>& reply : replies) {
        EXPECT_TRUE(reply.has_value());
        sums.insert(reply ? std::get<std::int64_t>(reply->answers.at(0).answer) : -1);
    }
}

TEST(Partitions, CommandsThatDoNotWaitForEachOtherSeeEachOther) {
    on_a_leader([](Leader& leader) -> Task<void> {
        std::set<std::int64_t> sums;
        co_await increments_at_once(leader, 10, false, sums);
        EXPECT_EQ(sums, (std::set<std::int64_t>{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}));
    });
}

TEST(Partitions, ARepetitionGetsTheFirstAnswer) {
    on_a_leader([](Leader& leader) -> Task<void> {
        std::set<std::int64_t> sums;
        co_await increments_at_once(leader, 10, true, sums);  // Repeated while in flight.
        co_await increments_at_once(leader, 1, true, sums);   // Repeated after it was applied.
        EXPECT_EQ(sums, std::set<std::int64_t>{1});
    });
}

TEST(Partitions, NothingOfARequestHappensWhenAWatchedKeyHasChanged) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Reply first =
            co_await serve_op(leader, {.key = "{a}1", .action = Set{.value = "x"}}, 1);
        Request watching = request_of({{.key = "{a}1", .action = Set{.value = "y"}},
                                       {.key = "{a}2", .action = Set{.value = "y"}}},
                                      2);
        watching.watched = {{"{a}1", {}}};
        const Reply stale = co_await served(leader, watching);
        EXPECT_TRUE(stale.watched_changed);
        const Reply both = co_await served(leader, request_of({{.key = "{a}1", .action = Get{}},
                                                               {.key = "{a}2", .action = Get{}}}));
        EXPECT_EQ(first_answer<MaybeBytes>(both), "x");
        EXPECT_EQ(std::get<MaybeBytes>(both.answers.at(1).answer), std::nullopt);
        watching.id.sequence = 3;
        watching.watched = {{"{a}1", first.answers.at(0).version}, {"{a}2", {}}};
        const Reply fresh = co_await served(leader, watching);
        EXPECT_FALSE(fresh.watched_changed);
        EXPECT_EQ(fresh.answers.size(), 2U);
    });
}

// What happens while a missing key is watched: some operations, a pause, and perhaps a reaping. The
// test asks whether a transaction notices it.
struct Meanwhile {
    std::vector<model::Op> ops;
    Duration pause{};
    bool reaps = false;
    int clears = 0;
};
Task<void> watch_missing(Leader& leader, Meanwhile meanwhile, bool& changed) {
    co_await serve_op(leader, {.key = "other", .action = Set{.value = "v"}}, 1);
    const Reply look = co_await serve_op(leader, {.key = "k", .action = model::Look{}});
    const model::Version watched = model::absent_since(look.at);
    std::uint64_t sequence = 2;
    for (model::Op& op : meanwhile.ops) {
        co_await serve_op(leader, std::move(op), sequence++);
    }
    co_await leader.world.sleep_for(meanwhile.pause);
    if (meanwhile.reaps) {
        const Reply reaped =
            co_await serve_op(leader, {.key = "k", .action = model::Reap{}}, sequence++);
        EXPECT_EQ(first_answer<std::int64_t>(reaped), 1);
    }
    for (int n = 0; n < meanwhile.clears; ++n) {
        Request clearing = request_of({}, sequence++);
        clearing.clears = SlotId{0};
        co_await served(leader, clearing);
    }
    Request reading = request_of({{.key = "k", .action = Get{}}});
    reading.watched = {{"k", watched}};
    const Reply read = co_await served(leader, reading);
    Request writing = request_of({{.key = "k", .action = Set{.value = "mine"}}}, sequence);
    writing.watched = reading.watched;
    changed = (co_await served(leader, writing)).watched_changed;
    EXPECT_EQ(read.watched_changed, changed);
}

bool missing_has_changed(const Meanwhile& meanwhile) {
    bool changed = false;
    on_a_leader([&](Leader& leader) { return watch_missing(leader, meanwhile, changed); });
    return changed;
}

const model::Op kSet{.key = "k", .action = Set{.value = "v"}};
const model::Op kRemove{.key = "k", .action = model::Remove{}};
const model::Op kSetForASecond{
    .key = "k", .action = Set{.value = "v", .lifetime = {model::Lifetime::Kind::kFor, 1000}}};

TEST(Partitions, AMissingKeyThatCameAndWentHasChanged) {
    const model::Op set_other{.key = "k2", .action = Set{.value = "v"}};
    const model::Op remove_other{.key = "k2", .action = model::Remove{}};
    for (const Duration pause : {Duration(0s), Duration(1min)}) {
        EXPECT_TRUE(missing_has_changed({{kSet, kRemove}, pause}));
        EXPECT_FALSE(missing_has_changed({{kRemove}, pause}));
        EXPECT_FALSE(missing_has_changed({{set_other, remove_other}, pause}));
    }
    EXPECT_TRUE(missing_has_changed({.ops = {kSetForASecond}, .pause = 2s}));
    EXPECT_TRUE(missing_has_changed({.ops = {kSetForASecond}, .pause = 2s, .reaps = true}));
}

TEST(Partitions, ClearingChangesOnlyKeysThatWereThere) {
    for (const int clears : {1, 2}) {
        EXPECT_FALSE(missing_has_changed({.clears = clears}));
        EXPECT_TRUE(missing_has_changed({.ops = {kSet}, .clears = clears}));
    }
}

// The key had expired before the WATCH, so removing its remains is not a change.
TEST(Partitions, ReapingIsNoChangeOfAMissingKey) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Set set{.value = "v", .lifetime = {model::Lifetime::Kind::kFor, 1000}};
        co_await serve_op(leader, {.key = "k", .action = set}, 1);
        co_await leader.world.sleep_for(2s);
        const Reply look = co_await serve_op(leader, {.key = "k", .action = model::Look{}});
        const Reply reaped = co_await serve_op(leader, {.key = "k", .action = model::Reap{}}, 2);
        EXPECT_EQ(first_answer<std::int64_t>(reaped), 1);
        Request writing = request_of({{.key = "k", .action = set}}, 3);
        writing.watched = {{"k", model::absent_since(look.at)}};
        EXPECT_FALSE((co_await served(leader, writing)).watched_changed);
    });
}

// A new leader cannot know which keys an earlier leader has seen deleted.
TEST(Partitions, ALaterLeaderTakesAMissingKeyToHaveChangedUnlessNothingHas) {
    on_one_node([](World& world) -> Task<void> {
        Hlc early;
        Hlc late;
        co_await lead(world, [&](Leader& leader) -> Task<void> {
            for (std::uint64_t n = 1; n <= 2; ++n) {
                const Set set{.value = "v"};
                co_await serve_op(leader, {.key = "k2", .action = set}, n);
                const Reply look = co_await serve_op(leader, {.key = "k", .action = model::Look{}});
                (n == 1 ? early : late) = look.at;
            }
        });
        co_await lead(world, [&](Leader& leader) -> Task<void> {
            for (const auto& [since, changed] : {std::pair(early, true), std::pair(late, false)}) {
                Request reading = request_of({{.key = "k", .action = Get{}}});
                reading.watched = {{"k", model::absent_since(since)}};
                EXPECT_EQ((co_await served(leader, reading)).watched_changed, changed);
            }
        });
    });
}

// Makes three increments and collects their sums. The first is committed in an earlier life of the
// node, but its engine loses it. The second is sent when the node leads again and has not yet
// applied the first. The third is sent after it has.
using Sums = std::vector<std::optional<std::int64_t>>;
Task<void> increment_through_a_new_leader(World& world, Sums& sums) {
    const auto increment = [&sums](Leader& leader, std::uint64_t sequence) -> Task<void> {
        const auto reply = co_await run(
            leader.partitions, request_of({{.key = "n", .action = Increment{1}}}, sequence));
        EXPECT_TRUE(reply || reply.error().code == Errc::kRetry) << reply.error().detail;
        sums.push_back(reply ? std::optional(std::get<std::int64_t>(reply->answers.at(0).answer))
                             : std::nullopt);
    };
    co_await lead(world, [&](Leader& leader) -> Task<void> {
        EXPECT_TRUE((co_await leader.store.flush()).has_value());  // Saves the group's slots.
        co_await increment(leader, 1);
    });
    co_await start(world, [&](Leader& leader) -> Task<void> {
        leader.held_up = true;
        while (leader.core().role() != raft::Role::kLeader) {
            co_await leader.host.leads_more().wait();
        }
        world::Scope scope(world.scheduler());
        scope.spawn("increment", increment(leader, 2));
        co_await world.sleep_for(1s);  // Long enough to get any ceiling that it needs.
        EXPECT_LT(leader.host.find(kGroup)->applied.at.term, leader.core().term());
        leader.held_up = false;
        co_await scope.join();
        co_await world.sleep_for(1s);
        co_await increment(leader, 3);
    });
}

TEST(Partitions, ANewLeaderBuildsOnAllThatWasCommittedBeforeIt) {
    Sums sums;
    on_one_node([&](World& world) { return increment_through_a_new_leader(world, sums); });
    EXPECT_EQ(sums, (Sums{1, std::nullopt, 2}));
}

// If each attempt loaded only one key, a thousand attempts would not be enough.
TEST(Partitions, ARequestMayNeedManyKeysThatAreNotInMemory) {
    on_one_node([](World& world) -> Task<void> {
        constexpr int kKeys = 1100;
        co_await lead(world, [](Leader& leader) -> Task<void> {
            for (int i = 0; i < kKeys; ++i) {
                const Set set{.value = Bytes(std::size_t{64} << 10, 'v')};
                co_await serve_op(leader, {.key = "k" + std::to_string(i), .action = set});
            }
        });
        const auto remove_all = [](Leader& leader) -> Task<void> {
            std::vector<model::Op> ops;
            for (int i = 0; i < kKeys; ++i) {
                ops.push_back({.key = "k" + std::to_string(i), .action = model::Remove{}});
            }
            co_await served(leader, request_of(std::move(ops)));
        };
        co_await lead(world, remove_all, {.would_block_ppm = 1'000'000}, std::size_t{100} << 20);
    });
}

// Otherwise users could not free any space.
TEST(Partitions, WithoutRoomKeysCanStillBeReadAndRemoved) {
    on_a_leader([](Leader& leader) -> Task<void> {
        std::vector<Result<Reply>> replies;
        const Set set{.value = "v"};
        co_await ask(leader, request_of({{.key = "k", .action = set}}, 1), replies);
        leader.partitions.writes.set_room([](GroupId) { return false; });
        co_await ask(leader, request_of({{.key = "k", .action = set}}, 2), replies);
        co_await ask(leader, request_of({{.key = "n", .action = Increment{1}}}, 3), replies);
        co_await ask(leader, request_of({{.key = "k", .action = Get{}}}), replies);
        co_await ask(leader, request_of({{.key = "k", .action = model::Remove{}}}, 4), replies);
        leader.partitions.writes.set_room([](GroupId) { return true; });
        co_await ask(leader, request_of({{.key = "k", .action = set}}, 5), replies);
        std::vector<std::optional<Errc>> result;
        for (const Result<Reply>& reply : replies) {
            result.push_back(reply ? std::nullopt : std::optional(reply.error().code));
        }
        EXPECT_EQ(result,
                  (std::vector<std::optional<Errc>>{{}, Errc::kFull, Errc::kFull, {}, {}, {}}));
    });
}

// ---- A later leader relies on a ceiling or an entry above each read that found a key expired.

// A read finds a key expired, long after the ceiling was last raised. Returns whether the
// ceiling then covers the moment of the read.
bool look_after_silence() {
    bool is_above = false;
    on_a_leader([&](Leader& leader) -> Task<void> {
        const Set set{.value = "v", .lifetime = {model::Lifetime::Kind::kFor, 3000}};
        co_await serve_op(leader, {.key = "k", .action = set}, 1);
        co_await leader.world.sleep_for(5s);
        const Hlc before = Hlc::at(leader.world.wall_now());
        EXPECT_LT(leader.core().ceiling(), before) << "else this shows nothing";
        const Reply read = co_await serve_op(leader, {.key = "k", .action = Get{}});
        EXPECT_EQ(first_answer<MaybeBytes>(read), std::nullopt);
        is_above = leader.core().ceiling() >= before;
    });
    return is_above;
}

// The first leader raises the ceiling far ahead. The second finds a key expired in a request that
// writes. Sets `is_there` if the third leader shows the key again.
Task<void> find_gone_in(World& world, std::vector<model::Op> ops, bool& is_there) {
    co_await lead(world, [](Leader& leader) -> Task<void> {
        const Hlc far = Hlc::at(leader.world.wall_now() + 10s);
        EXPECT_TRUE((co_await leader.host.ceiling_reaches(kGroup, far)).has_value());
    });
    co_await lead(world, [&ops](Leader& leader) -> Task<void> {
        const Set set{.value = "v", .lifetime = {model::Lifetime::Kind::kFor, 1000}};
        co_await serve_op(leader, {.key = "k", .action = set}, 1);
        co_await leader.world.sleep_for(2s);
        const Reply found = co_await served(leader, request_of(std::move(ops), 2));
        EXPECT_EQ(found.answers.at(0).version, model::Version()) << "it is there";
    });
    co_await lead(world, [&is_there](Leader& leader) -> Task<void> {
        const Reply read = co_await serve_op(leader, {.key = "k", .action = Get{}});
        is_there = first_answer<MaybeBytes>(read).has_value();
    });
}

const std::vector<model::Op> kLookAndWrite{{.key = "k", .action = Get{}},
                                           {.key = "other", .action = Set{.value = "v"}}};
const std::vector<model::Op> kWriteInVain{
    {.key = "k", .action = Set{.value = "v", .when = Set::When::kPresent}}};

TEST(Partitions, WhatAWriteFindsGoneIsGoneForEveryLaterLeader) {
    for (const auto& ops : {kLookAndWrite, kWriteInVain}) {
        bool is_there = true;
        on_one_node([&](World& world) { return find_gone_in(world, ops, is_there); });
        EXPECT_FALSE(is_there);
    }
}

TEST(Partitions, WhatIsFoundGoneIsGoneForEveryLaterLeader) {
    EXPECT_TRUE(look_after_silence());
}

// The group does not know yet where its rows belong. A branch may ask for a copy that early.
TEST(Partitions, AGroupThatHasDecidedNothingCannotBeCopied) {
    on_one_node([](World& world) -> Task<void> {
        co_await start(world, [](Leader& leader) -> Task<void> {
            while (leader.core().role() != raft::Role::kLeader) {
                co_await leader.world.sleep_for(10ms);
            }
            co_await leader.world.sleep_for(1s);
            const auto copied = co_await leader.partitions.replicas.copy(
                kGroup, [](Copied::Row) -> Task<Result<void>> { co_return Result<void>(); });
            EXPECT_EQ(copied.error().code, Errc::kRetry);
            EXPECT_TRUE(copied.error().detail.contains("not the home")) << copied.error().detail;
        });
    });
}

// A ceiling would cost a round trip after each idle time, and the next leader would start ahead.
TEST(Partitions, AWriteAsksForNoCeiling) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Hlc before = leader.core().ceiling();
        const Set set{.value = "v"};
        const Reply written = co_await serve_op(leader, {.key = "k", .action = set}, 1);
        EXPECT_GT(written.at, before);
        EXPECT_EQ(leader.core().ceiling(), before);
    });
}

TEST(Partitions, ARequestFromTheFutureIsRefusedAndItsNodeNamed) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Hlc now = Hlc::at(leader.world.wall_now());
        std::vector<Result<Reply>> replies;
        for (const std::chrono::minutes ahead : {30min, 90min}) {
            Request request =
                request_of({{.key = "k", .action = Set{.value = "v"}}}, now.ahead_by(ahead).word);
            request.id.coordinator = kWrongClock.value;
            co_await ask(leader, std::move(request), replies);
        }
        EXPECT_TRUE(replies.at(0).has_value());
        EXPECT_EQ(replies.at(1).error().code, Errc::kInvalid);
        EXPECT_TRUE(replies.at(1).error().detail.ends_with("check the clock of node 7"))
            << replies.at(1).error().detail;
    });
}

// Sets a key that expires in five seconds by the wall clock. Sets `is_there` if it can be read.
Task<void> set_until_soon(Leader& leader, std::uint64_t sequence, bool& is_there) {
    const std::int64_t until =
        (leader.world.wall_now() + 5s).time_since_epoch() / std::chrono::milliseconds(1);
    const Set set{.value = "v", .lifetime = {model::Lifetime::Kind::kUntil, until}};
    co_await serve_op(leader, {.key = "k", .action = set}, sequence);
    const Reply read = co_await serve_op(leader, {.key = "k", .action = Get{}});
    is_there = first_answer<MaybeBytes>(read).has_value();
}

// The previous leader has raised the ceiling ten seconds ahead.
Task<void> lead_after_a_far_ceiling(World& world, bool& at_first, bool& later) {
    co_await lead(world, [](Leader& leader) -> Task<void> {
        const Hlc far = Hlc::at(leader.world.wall_now() + 10s);
        EXPECT_TRUE((co_await leader.host.ceiling_reaches(kGroup, far)).has_value());
    });
    co_await lead(world, [&](Leader& leader) -> Task<void> {
        co_await set_until_soon(leader, 1, at_first);
        co_await leader.world.sleep_for(2min);
        co_await set_until_soon(leader, 2, later);
    });
}

TEST(Partitions, TheTimeOfKeysComesBackToTheWall) {
    bool at_first = true;
    bool later = false;
    on_one_node([&](World& world) { return lead_after_a_far_ceiling(world, at_first, later); });
    EXPECT_FALSE(at_first) << "else this shows nothing";
    EXPECT_TRUE(later);
}

#if DISTKV_MUTANTS
TEST(PartitionsMutants, TheTimeOfKeysStaysAhead) {
    const base::PlantedBug bug("partition_time_stays_ahead");
    bool at_first = true;
    bool later = true;
    on_one_node([&](World& world) { return lead_after_a_far_ceiling(world, at_first, later); });
    EXPECT_FALSE(later);
}

TEST(PartitionsMutants, AMissingKeyComesAndGoesUnseen) {
    const base::PlantedBug bug("partition_forgets_gone_keys");
    EXPECT_FALSE(missing_has_changed({{kSet, kRemove}}));
}

TEST(PartitionsMutants, ANewLeaderCountsToTheSameNumberAgain) {
    const base::PlantedBug bug("partition_leads_too_early");
    Sums sums;
    on_one_node([&](World& world) { return increment_through_a_new_leader(world, sums); });
    EXPECT_EQ(sums.at(1), 1);
}

TEST(PartitionsMutants, ACommandDoesNotSeeWhatIsOnTheWay) {
    const base::PlantedBug bug("partition_ignores_pending");
    on_a_leader([](Leader& leader) -> Task<void> {
        std::set<std::int64_t> sums;
        co_await increments_at_once(leader, 10, false, sums);
        EXPECT_LT(sums.size(), 10U);
    });
}

TEST(PartitionsMutants, AKeyIsFoundGoneAboveTheCeiling) {
    const base::PlantedBug bug("partition_expires_beyond_ceiling");
    EXPECT_FALSE(look_after_silence());
}

TEST(PartitionsMutants, AKeyThatAWriteFoundGoneComesBack) {
    const base::PlantedBug bug("partition_gone_keys_return");
    bool is_there = false;
    on_one_node([&](World& world) { return find_gone_in(world, kLookAndWrite, is_there); });
    EXPECT_TRUE(is_there);
}
#endif

// Nothing else would wake the reaper for that key.
TEST(Partitions, TheReaperGoesOnSoonAfterItWasHeldUp) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await serve_op(leader, kSetForASecond, 1);
        co_await leader.world.sleep_for(1500ms);
        world::Scope scope(leader.world.scheduler());
        scope.spawn("reap", leader.partitions.upkeep.reap());
        leader.held_up = true;
        co_await leader.world.sleep_for(3s);
        leader.held_up = false;
        co_await serve_op(leader, kSetForASecond, 2);
        co_await leader.world.sleep_for(5s);
        EXPECT_EQ(leader.store.find(kGroup)->now().counts.keys, 0);
    });
}

TEST(Partitions, TheReaperFindsAKeyThatWasPendingWhenItLooked) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Set for_long{.value = "v", .lifetime = {model::Lifetime::Kind::kFor, 1'000'000}};
        co_await serve_op(leader, {.key = "stays", .action = for_long}, 1);
        std::vector<Result<Reply>> replies;
        world::Scope scope(leader.world.scheduler());
        leader.held_up = true;
        scope.spawn("ask", ask(leader, request_of({kSetForASecond}, 2), replies));
        scope.spawn("reap", leader.partitions.upkeep.reap());
        co_await leader.world.sleep_for(1500ms);
        leader.held_up = false;
        co_await leader.world.sleep_for(10s);
        EXPECT_TRUE(replies.at(0).has_value());
        EXPECT_EQ(leader.store.find(kGroup)->now().counts.keys, 1);
    });
}

}  // namespace
}  // namespace distkv::partition
