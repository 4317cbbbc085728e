// Tests collections at a leader, with elements that are in flight, on the disk or being swept.
#include "commands/scripts.h"
#include "model/hidden.h"
#include "partition/leader_test.h"
#include "wire/resp/resp_reply.h"

namespace distkv::partition {
namespace {

using namespace test;

wire::RespValue value_of(const Result<Reply>& reply) {
    const auto* const bytes = reply ? std::get_if<MaybeBytes>(&reply->answers[0].answer) : nullptr;
    wire::RespReplyDecoder decoder;
    decoder.feed(bytes != nullptr ? **bytes : "-refused\r\n");
    return **decoder.next();
}

Task<wire::RespValue> say(Leader& leader, std::string line) {
    co_return value_of(co_await run(leader.partitions, request_of({op_of(line)})));
}

std::string many_fields(int count, const std::string& value = "value") {
    std::string line = "HSET h";
    for (int i = 0; i < count; ++i) {
        line += " field-" + std::to_string(i) + " " + value;
    }
    return line;
}

// Returns how many of ten requests at once are told that they have added the field.
std::int64_t added_by_ten_at_once() {
    std::int64_t added = 0;
    on_a_leader([&](Leader& leader) -> Task<void> {
        std::vector<Result<Reply>> replies;
        world::Scope scope(leader.world.scheduler());
        for (int i = 0; i < 10; ++i) {
            scope.spawn("ask", ask(leader, request_of({op_of("HSET h f v")}), replies));
        }
        co_await scope.join();
        for (const Result<Reply>& reply : replies) {
            added += value_of(reply).integer;
        }
    });
    return added;
}

// Returns how many fields are new when they are set again after a restart.
std::int64_t added_to_what_is_on_disk() {
    std::int64_t added = -1;
    on_one_node([&](World& world) -> Task<void> {
        co_await lead(world, [](Leader& leader) -> Task<void> {
            const std::string large(20'000, 'v');  // Too large to load with the core.
            EXPECT_EQ((co_await say(leader, many_fields(300, large))).integer, 300);
        });
        const auto again = [&](Leader& leader) -> Task<void> {
            const wire::RespValue reply = co_await say(leader, many_fields(301));
            added = reply.kind == wire::RespValue::Kind::kInteger ? reply.integer : -1;
        };
        co_await lead(world, again, {.would_block_ppm = 1'000'000}, std::size_t{10} << 20);
    });
    return added;
}

// Returns how many fields are left of those that were set again while the old hash was swept.
std::size_t left_after_a_sweep() {
    std::size_t left = 0;
    on_a_leader([&](Leader& leader) -> Task<void> {
        world::Scope scope(leader.world.scheduler());
        EXPECT_EQ((co_await say(leader, many_fields(3000))).integer, 3000);
        EXPECT_EQ((co_await say(leader, "DEL h")).integer, 1);
        EXPECT_EQ((co_await say(leader, many_fields(1000))).integer, 1000);
        scope.spawn("reap", leader.partitions.upkeep.reap());
        co_await leader.world.sleep_for(10s);
        left = (co_await say(leader, "HGETALL h")).items.size() / 2;
    });
    return left;
}

TEST(Collections, ARequestSeesElementsThatAreOnTheirWay) {
    EXPECT_EQ(added_by_ten_at_once(), 1);
}

TEST(Collections, ElementsComeFromTheDisk) {
    EXPECT_EQ(added_to_what_is_on_disk(), 1);
}

// If every attempt drew new picks, each would need other index nodes from the disk.
TEST(Collections, RandomPicksComeFromTheDisk) {
    on_one_node([](World& world) -> Task<void> {
        co_await lead(world, [](Leader& leader) -> Task<void> {
            std::string line = "SADD s";
            for (int i = 0; i < 4000; ++i) {
                line += " " + std::to_string(i) + std::string(500, 'm');
            }
            EXPECT_EQ((co_await say(leader, line)).integer, 4000);
        });
        const auto again = [](Leader& leader) -> Task<void> {
            EXPECT_EQ((co_await say(leader, "SRANDMEMBER s 20")).items.size(), 20U);
            EXPECT_EQ((co_await say(leader, "SPOP s 20")).items.size(), 20U);
        };
        co_await lead(world, again, {.would_block_ppm = 1'000'000});
    });
}

// Each attempt makes new positions, so they would never be in memory.
TEST(Collections, APushDoesNotLookForItsPositionsOnTheDisk) {
    const auto story = [](Leader& leader) -> Task<void> {
        EXPECT_EQ((co_await say(leader, "RPUSH l a c")).integer, 2);
        EXPECT_EQ((co_await say(leader, "RPUSH l d e")).integer, 4);
        EXPECT_EQ((co_await say(leader, "LINSERT l BEFORE c b")).integer, 5);
    };
    on_a_leader(story, {.would_block_ppm = 1'000'000});
}

TEST(Collections, AScriptThatWaitsForTheDiskTakesEffectOnce) {
    constexpr ByteView kCode = R"(
        local runs = redis.call('incr', 'runs')
        local _, added = pcall(redis.call, 'hset', 'h', 'field-250', 1, 'new', 1)
        return {runs, added})";
    on_one_node([&](World& world) -> Task<void> {
        co_await lead(world, [](Leader& leader) -> Task<void> {
            static_cast<void>(co_await say(leader, many_fields(300, std::string(20'000, 'v'))));
        });
        const auto again = [&](Leader& leader) -> Task<void> {
            const model::Op op = commands::call_of({.code = kCode}, 0, wire::RespVersion::k2);
            const auto reply = co_await run(leader.partitions, request_of({op}));
            EXPECT_EQ(to_string(value_of(reply)), "[1, 1]");
        };
        co_await lead(world, again, {.would_block_ppm = 1'000'000}, std::size_t{10} << 20);
    });
}

TEST(Collections, TheKeysOfAScriptComeFromTheDiskTogether) {
    const auto for_all = [](const std::string& command) {
        return [=](Leader& leader) -> Task<void> {
            const std::string code = "local n = 0 for key = 1, 50 do if redis.call(" + command +
                                     ") == 1 then n = n + 1 end end return n";
            const model::Op op = commands::call_of({.code = code}, 0, wire::RespVersion::k2);
            model::Explanation how;
            Request request = request_of({op});
            request.context.explanation = &how;
            EXPECT_EQ(value_of(co_await run(leader.partitions, request)).integer, 50);
            EXPECT_LT(how.steps.size(), 20U);  // One for each attempt.
        };
    };
    on_one_node([&](World& world) -> Task<void> {
        co_await lead(world, for_all("'hset', key, 'field', 1"));
        co_await lead(world, for_all("'hdel', key, 'field'"), {.would_block_ppm = 1'000'000},
                      std::size_t{10} << 20);
    });
}

TEST(Collections, ASweepLeavesWhatWasWrittenAgain) {
    EXPECT_EQ(left_after_a_sweep(), 1000U);
}

TEST(Collections, ADeletedOrExpiredOneGivesAllItsRoomBack) {
    for (const char* const ending : {"DEL h", "PEXPIRE h 500", "SET h text PX 500"}) {
        on_a_leader([&](Leader& leader) -> Task<void> {
            world::Scope scope(leader.world.scheduler());
            scope.spawn("reap", leader.partitions.upkeep.reap());
            scope.spawn("trim", leader.partitions.upkeep.trim());
            static_cast<void>(co_await say(leader, many_fields(3000)));
            static_cast<void>(co_await say(leader, ending));
            co_await leader.world.sleep_for(30s);
            EXPECT_EQ(rows_of(leader.store), 2U) << ending;  // The record and the past's start.
        });
    }
}

std::string expire_many_fields(int count, const std::string& ms) {
    std::string line = "HPEXPIRE h " + ms + " FIELDS " + std::to_string(count);
    for (int i = 0; i < count; ++i) {
        line += " field-" + std::to_string(i);
    }
    return line;
}

TEST(Collections, ExpiredFieldsGiveAllTheirRoomBack) {
    on_one_node([](World& world) -> Task<void> {
        co_await lead(world, [](Leader& leader) -> Task<void> {
            static_cast<void>(co_await say(leader, many_fields(2000)));
            static_cast<void>(co_await say(leader, expire_many_fields(2000, "100000")));
            static_cast<void>(co_await say(leader, expire_many_fields(1000, "500")));
        });
        const auto again = [](Leader& leader) -> Task<void> {
            world::Scope scope(leader.world.scheduler());
            scope.spawn("reap", leader.partitions.upkeep.reap());
            scope.spawn("trim", leader.partitions.upkeep.trim());
            co_await leader.world.sleep_for(30s);
            EXPECT_EQ(leader.store.find(kGroup)->now().counts.bytes, 15'001);
            EXPECT_EQ((co_await say(leader, "HLEN h")).integer, 1000);
            co_await leader.world.sleep_for(120s);
            EXPECT_TRUE(co_await leader.store.load_rows({storage::Range()}));
            EXPECT_EQ(rows_of(leader.store), 2U);
        };
        co_await lead(world, again, {.would_block_ppm = 1'000'000}, std::size_t{10} << 20);
    });
}

TEST(Collections, TheSizeIsThatOfKeysAndValues) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const std::pair<std::string, std::int64_t> steps[] = {
            {"SET key value", 8},  {"APPEND key s", 9},
            {"INCR n", 18},        {"DEL key n", 0},
            {"HSET h ab cde", 6},  {"HSET h ab c x yz", 7},
            {"PEXPIRE h 9000", 7}, {"SET h text", 5},
            {"DEL h", 0},          {many_fields(3000), 43'891},
            {"DEL h", 0},          {"HSET h field-999 v", 11}};
        for (const auto& [line, bytes] : steps) {
            static_cast<void>(co_await say(leader, line));
            EXPECT_EQ(leader.store.find(kGroup)->now().counts.bytes, bytes) << line.substr(0, 30);
        }
    });
}

TEST(Collections, AnOperationThatIsRefusedLeavesTheOthersOfItsRequest) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const auto reply = co_await run(
            leader.partitions,
            request_of({op_of("SET s text"), op_of("HSET s f v"), op_of("HSET h f v")}));
        EXPECT_TRUE(std::holds_alternative<Error>(reply->answers.at(1).answer));
        EXPECT_EQ((co_await say(leader, "GET s")).text, "text");
        EXPECT_EQ((co_await say(leader, "HGETALL h")).items.size(), 2U);
    });
}

TEST(Collections, ARequestThatFailsHalfWayLeavesNothing) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const model::Op forbidden{model::hidden_key(model::Hidden::kLock, "n"), model::Get{}};
        EXPECT_FALSE(co_await run(leader.partitions, request_of({op_of("HSET h f v"), forbidden})));
        EXPECT_EQ((co_await say(leader, "HLEN h")).integer, 0);
        EXPECT_EQ((co_await say(leader, "HSET h f v")).integer, 1);
    });
}

// The pool holds a few fields only, so each load evicts some that the same command has loaded.
TEST(Collections, ACommandKeepsWhatItsOwnLoadsEvict) {
    const auto story = [](Leader& leader) -> Task<void> {
        const auto value_for = [](std::size_t n) {
            return std::string(500, 'v') + std::to_string(n);
        };
        for (std::size_t n = 0; n < 100; ++n) {
            static_cast<void>(
                co_await say(leader, "HSET h " + std::to_string(n) + " " + value_for(n)));
        }
        const std::uint64_t evicted = leader.store.pool().counts().evicted;
        const wire::RespValue values = co_await say(leader, "HVALS h");
        EXPECT_GT(leader.store.pool().counts().evicted, evicted + 50);
        EXPECT_EQ(values.items.size(), 100U);
        for (std::size_t n = 0; n < values.items.size(); ++n) {
            EXPECT_EQ(values.items[n].text, value_for(n));
        }
    };
    on_one_node([&](World& world) { return lead(world, story, {}, std::size_t{8} << 10); });
}

#if DISTKV_MUTANTS
TEST(CollectionsMutants, AnElementOnItsWayIsNotSeen) {
    const base::PlantedBug bug("partition_ignores_pending_elements");
    EXPECT_GT(added_by_ten_at_once(), 1);
}

TEST(CollectionsMutants, AnElementOnTheDiskIsNotSeen) {
    const base::PlantedBug bug("partition_ignores_missing_elements");
    EXPECT_NE(added_to_what_is_on_disk(), 1);
}

TEST(CollectionsMutants, ASweepTakesWhatWasWrittenAgain) {
    const base::PlantedBug bug("commands_sweep_takes_the_living");
    EXPECT_LT(left_after_a_sweep(), 1000U);
}
#endif

}  // namespace
}  // namespace distkv::partition
