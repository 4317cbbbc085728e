// A request of nothing but GETs is answered without a workspace. No client may notice that.
#include "model/hidden.h"
#include "partition/txn/participant_test.h"

namespace distkv::partition {
namespace {

using namespace test;

TEST(Gets, AnswerAsInAWorkspace) {
    on_a_leader([](Leader& leader) -> Task<void> {
        using enum model::Lifetime::Kind;
        co_await serve_op(leader, {"plain", Set{.value = "v"}});
        co_await serve_op(leader, {"count", Increment{7}});
        co_await serve_op(leader, {"lives", Set{.value = "v", .lifetime = {kFor, 100'000}}});
        co_await serve_op(leader, {"expired", Set{.value = "v", .lifetime = {kFor, 1}}});
        co_await serve_op(leader, {"deleted", Set{.value = "v"}});
        co_await serve_op(leader, {"deleted", model::Remove{}});
        co_await serve_op(leader, op_of("HSET hash f v"));
        co_await leader.world.sleep_for(1s);
        for (const Bytes& key : std::vector<Bytes>{"plain", "count", "lives", "expired", "deleted",
                                                   "hash", "missing"}) {
            const model::Op get{key, model::Get{}};
            Reply evaluated = co_await served(leader, request_of({get, {key, model::Look{}}}));
            evaluated.answers.pop_back();
            EXPECT_EQ(co_await served(leader, request_of({get})), evaluated) << key;
        }
    });
}

TEST(Gets, PassNoLockAndShowNoHiddenKey) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const auto is_answered = [&leader](Bytes key) {
            const auto reply = leader.partitions.reads.read_now(
                kGroup, request_of({{"other", model::Get{}}, {std::move(key), model::Get{}}}));
            return reply && *reply;
        };
        co_await serve_op(leader, {"k", Set{.value = "old"}});
        EXPECT_TRUE(is_answered("k"));
        EXPECT_FALSE(is_answered(model::hidden_key(model::Hidden::kLock, "k")));
        PlayedAttempt attempt{leader, 1};
        co_await attempt.lock("k");
        EXPECT_FALSE(is_answered("k"));
    });
}

}  // namespace
}  // namespace distkv::partition
