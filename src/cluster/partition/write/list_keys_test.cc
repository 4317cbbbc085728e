// KEYS, SCAN and DBSIZE within a request, at a leader.

#include "model/hidden.h"
#include "partition/leader_test.h"
#include "wire/resp/resp_reply.h"

namespace distkv::partition {
namespace {

using namespace test;

Request request_with(const std::vector<std::string>& lines) {
    std::vector<model::Op> ops;
    std::ranges::transform(lines, std::back_inserter(ops), op_of);
    return request_of(std::move(ops));
}

wire::RespValue last_value(const Reply& reply) {
    wire::RespReplyDecoder decoder;
    decoder.feed(*std::get<MaybeBytes>(reply.answers.back().answer));
    return **decoder.next();
}

Task<wire::RespValue> last_of(Leader& leader, Request request) {
    co_return last_value(co_await served(leader, std::move(request)));
}

Task<std::string> text_of(Leader& leader, std::string line) {
    co_return to_string(co_await last_of(leader, request_with({line})));
}

TEST(ListedKeys, IncludePendingAndOwnWrites) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Request before = request_with({"SET old 1", "HSET gone f v", "SET mine 1",
                                             "SET late 1 PX 5", "RESERVATION STOCK hidden 1"});
        co_await served(leader, before);
        co_await leader.world.sleep_for(10ms);
        leader.held_up = true;
        std::deque<std::vector<Result<Reply>>> replies;
        world::Scope scope(leader.world.scheduler());
        for (const auto& lines : std::vector<std::vector<std::string>>{
                 {"SADD pending m", "HDEL gone f", "SET old 2", "RESERVE hidden a 1"},
                 {"SET own 1", "DEL mine", "KEYS *"},
                 {"DEL own pending", "SADD more m", "DBSIZE"}}) {
            scope.spawn("ask", ask(leader, request_with(lines), replies.emplace_back()));
            co_await leader.world.sleep_for(1ms);
        }
        leader.held_up = false;
        co_await scope.join();
        EXPECT_EQ(to_string(last_value(*replies.at(1).at(0))), R"(["old", "own", "pending"])");
        EXPECT_EQ(last_value(*replies.at(2).at(0)).integer, 3);  // "late" is not reaped yet.
        EXPECT_EQ(co_await text_of(leader, "KEYS *"), R"(["more", "old"])");
        const Reply refused = co_await served(leader, request_with({"SCAN 7"}));
        EXPECT_EQ(first_answer<Error>(refused).detail, "ERR invalid cursor");
        EXPECT_EQ(co_await text_of(leader, "SCAN 0 TYPE set"), R"(["0", ["more"]])");
        EXPECT_EQ(co_await text_of(leader, "DBSIZE"), "3");
    });
}

TEST(ListedKeys, ComeFromTheDisk) {
    static constexpr std::size_t kListedKeys = 700;
    on_one_node([](World& world) -> Task<void> {
        co_await lead(world, [](Leader& leader) -> Task<void> {
            std::vector<std::string> sets;
            for (std::size_t i = 0; i < kListedKeys; ++i) {
                sets.push_back("SET key" + std::to_string(i) + " " + std::string(5000, 'v'));
            }
            co_await served(leader, request_with(sets));
        });
        const auto again = [](Leader& leader) -> Task<void> {
            const Request all = request_with({"KEYS key*"});
            EXPECT_EQ((co_await last_of(leader, all)).items.size(), kListedKeys);
            std::multiset<std::string> found;
            std::string cursor = "0";
            do {
                const Request next = request_with({"SCAN " + cursor + " COUNT 30"});
                const wire::RespValue page = co_await last_of(leader, next);
                EXPECT_LT(page.items.at(1).items.size(), 40U);
                for (const wire::RespValue& key : page.items.at(1).items) {
                    EXPECT_FALSE(found.contains(key.text));
                    found.insert(key.text);
                }
                cursor = page.items.at(0).text;
            } while (cursor != "0");
            EXPECT_EQ(found.size(), kListedKeys);
        };
        co_await lead(world, again, {.would_block_ppm = 1'000'000});
    });
}

TEST(LastWrites, KnowAHiddenKeyByItsName) {
    LastWrites writes;
    writes.add(model::hidden_key(model::Hidden::kStock, "seats"), Hlc{7});
    EXPECT_EQ(writes.last_written("seats"), Hlc{7});
}

TEST(ListedKeys, CountForTheLimitsOfTheRequest) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Request many = request_with(std::vector<std::string>(1000, "KEYS *"));
        const Result<Reply> reply = co_await run(leader.partitions, many);
        EXPECT_TRUE(!reply && reply.error().detail.contains("visits more than"));
    });
}

}  // namespace
}  // namespace distkv::partition
