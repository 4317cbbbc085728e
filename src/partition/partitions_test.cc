// Tests large requests and watched keys on a partition with one replica.
#include "partition/partitions.h"

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "sim/one_node.h"
#include "storage_memory/memory_engine.h"

namespace distkv::partition {
namespace {

using base::Bytes;
using base::Errc;
using base::Result;
using model::Reply;
using model::Request;
using world::Task;
using world::World;
using namespace std::chrono_literals;

constexpr base::GroupId kGroup{1};

using Story = std::function<Task<void>(Partitions&)>;

Task<Result<void>> tell(World& world, const Story& story) {
    clock::CeilingFile file(world, "clock");
    const time::Hlc floor = CO_TRY(co_await file.load());
    clock::DurableClock clock(world, std::move(file), floor, 500ms);
    Store store(world, CO_TRY(co_await storage_memory::MemoryEngine::open(world, {})), 1 << 20);
    const auto host = CO_TRY(co_await shard::Host::open(
        world, {},
        {.address_of = [](base::GroupId, raft::ReplicaId replica) -> std::optional<world::Address> {
             return world::Address{{replica.value}, {0}};
         },
         .make_machine = [&store](base::GroupId group,
                                  raft::ReplicaId) -> std::unique_ptr<shard::Machine> {
             return std::make_unique<StoreMachine>(store, group);
         }}));
    CO_TRY(co_await host->create(
        {.group = kGroup, .replica = {1}, .membership = {.voters = {{.id = {1}}}}}));
    Partitions partitions(world, *host, store, clock, {});
    world::Scope people(world.scheduler());
    people.spawn("clock", clock.keep());
    people.spawn("host", [](shard::Host& its) -> Task<void> {
        static_cast<void>(co_await its.run());
    }(*host));
    const GroupState state{.keyspace = {1}, .policy_version = 1, .slots = {{0}, {model::kSlots}}};
    while (!co_await partitions.configure(kGroup, state)) {
        co_await world.sleep_for(50ms);
    }
    co_await story(partitions);
    co_return Result<void>();
}

void with_partitions(const Story& story) {
    EXPECT_TRUE(sim::run_on_one_node([&](World& world) -> Task<void> {
        const auto told = co_await tell(world, story);
        EXPECT_TRUE(told.has_value()) << told.error().detail;
    }));
}

Request request_of(std::vector<model::Op> ops) {
    return {.context = {.keyspace = {1}, .client = {}},
            .policy_version = 1,
            .watched = {},
            .ops = std::move(ops)};
}

TEST(Partitions, ARequestThatOnlyReadsHeedsWhatItWatches) {
    with_partitions([](Partitions& partitions) -> Task<void> {
        const Request set = request_of({{.key = "k", .action = model::Set{.value = "v"}}});
        const auto first = co_await partitions.execute(kGroup, set);
        EXPECT_TRUE(first.has_value());
        Request read = request_of({{.key = "k", .action = model::Get{}}});
        read.watched.push_back({.key = "k", .version = first->answers.at(0).version});
        const auto same = co_await partitions.execute(kGroup, read);
        EXPECT_FALSE(same->watched_changed);
        EXPECT_EQ(same->answers.size(), 1U);
        EXPECT_TRUE((co_await partitions.execute(kGroup, set)).has_value());
        const auto changed = co_await partitions.execute(kGroup, read);
        EXPECT_TRUE(changed->watched_changed);
        EXPECT_TRUE(changed->answers.empty());
    });
}

// Seed 67: a pop was repeated and found nothing. Then its first attempt came, and took an element.
TEST(Partitions, AnAttemptThatComesAfterItsRepetitionDoesNothing) {
    with_partitions([](Partitions& partitions) -> Task<void> {
        Request late = request_of({{.key = "k", .action = model::Remove{}}});
        late.id = {.coordinator = 2, .incarnation = 1, .sequence = 5};
        Request repeated = late;
        repeated.is_repeated = true;
        const Reply answered = (co_await partitions.execute(kGroup, repeated)).value();
        const Request set = request_of({{.key = "k", .action = model::Set{.value = "v"}}});
        EXPECT_TRUE((co_await partitions.execute(kGroup, set)).has_value());
        EXPECT_EQ((co_await partitions.execute(kGroup, late)).value().answers, answered.answers);
        const Request get = request_of({{.key = "k", .action = model::Get{}}});
        const Reply read = (co_await partitions.execute(kGroup, get)).value();
        EXPECT_EQ(std::get<model::MaybeBytes>(read.answers.at(0).answer), "v");
    });
}

TEST(Partitions, NobodyIsToldMoreThanAReplyHolds) {
    with_partitions([](Partitions& partitions) -> Task<void> {
        const model::Op set{.key = "k", .action = model::Set{.value = Bytes(1 << 20, 'v')}};
        EXPECT_TRUE((co_await partitions.execute(kGroup, request_of({set}))).has_value());
        Request much = request_of({});
        much.ops.assign(40, {.key = "k", .action = model::Get{}});
        const auto read = co_await partitions.execute(kGroup, much);
        EXPECT_FALSE(read.has_value());
        much.ops.push_back({.key = "other", .action = model::Set{.value = "v"}});
        const auto written = co_await partitions.execute(kGroup, much);
        EXPECT_FALSE(written.has_value());
        if (!read && !written) {
            EXPECT_EQ(read.error().code, Errc::kInvalid);
            EXPECT_EQ(written.error().code, Errc::kInvalid);
        }
    });
}

TEST(Partitions, ASmallRequestWritesNoMoreThanAnEntryHolds) {
    with_partitions([](Partitions& partitions) -> Task<void> {
        Request much = request_of({});
        for (int i = 0; i < 40; ++i) {
            much.ops.push_back({.key = std::to_string(i),
                                .action = model::SetRange{.offset = 1 << 20, .part = "x"}});
        }
        const auto written = co_await partitions.execute(kGroup, much);
        EXPECT_FALSE(written.has_value());
        if (!written) {
            EXPECT_EQ(written.error().code, Errc::kInvalid);
            EXPECT_NE(written.error().detail.find("changes more"), std::string::npos)
                << written.error().detail;
        }
    });
}

}  // namespace
}  // namespace distkv::partition
