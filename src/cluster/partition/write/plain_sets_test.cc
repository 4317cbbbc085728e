#include "partition/write/plain_sets.h"

#include "partition/leader_test.h"
#include "partition/write/evaluation.h"

namespace distkv::partition {
namespace {

using namespace test;

// Evaluates the request both ways, and expects the same. Returns whether the short way took it.
bool takes_it_like_an_evaluation(Leader& leader, PlainSets& sets, Overlay& overlay,
                                 const Request& request, time::Hlc stamp) {
    const Record& record = leader.store.find(test::kGroup)->now();
    Evaluation evaluation(leader.store, record.state, &overlay);
    EXPECT_TRUE(evaluation.open_keys(request).value());
    if (!sets.take(request, record.state, overlay, leader.store.tier())) {
        return false;
    }
    const model::Dot first{stamp, record.state.origin};
    Reply reply;
    evaluation.workspace().begin(stamp, first, record.seen);
    EXPECT_TRUE(evaluation.run(request, {}, reply).value());
    const commands::Written written = evaluation.workspace().finish().value();
    reply.at = evaluation.workspace().writer().dot.hlc;

    EXPECT_EQ(sets.stamp(first), reply);
    EXPECT_EQ(sets.changes(), written.changes);
    EXPECT_EQ(sets.adds(), evaluation.adds());
    EXPECT_TRUE(written.summaries.empty() && written.increments.empty() &&
                written.messages.empty());
    sets.note_pending(1, overlay);
    for (const auto& [name, key] : evaluation.workspace().keys()) {
        Overlay expected;
        expected.put(1, storage::key_prefix(key.name), key.core);
        EXPECT_EQ(overlay.find(storage::key_prefix(key.name)),
                  expected.find(storage::key_prefix(key.name)));
    }
    return true;
}

TEST(PlainSets, DoWhatAnEvaluationDoesOrLeaveItToThat) {
    on_a_leader([](Leader& leader) -> Task<void> {
        std::vector<Result<Reply>> replies;
        for (const char* line :
             {"SET a 1", "SET b some-more-bytes", "SET c 3", "SET mortal 1 EX 100", "SET counted 1",
              "INCR counted", "HSET hash f v", "SET gone 1", "DEL gone", "HSET was-hash f v",
              "SET was-hash 1"}) {
            co_await ask(leader, request_of({op_of(line)}), replies);
        }
        PlainSets sets;
        Overlay overlay;
        time::Hlc stamp = replies.back()->at;
        const auto takes = [&](std::vector<model::Op> ops) {
            stamp = stamp.ahead_by(1ms);
            return takes_it_like_an_evaluation(leader, sets, overlay, request_of(std::move(ops)),
                                               stamp);
        };
        const Set plain{.value = "value"};
        EXPECT_TRUE(takes({{"a", plain}}));
        EXPECT_TRUE(takes({{"b", Set{}}, {"a", Set{.value = "again"}}, {"c", plain}}));
        EXPECT_TRUE(takes({{"b", plain}})) << "over what is on the way";
        crdt::Cell far{.dot = {stamp, {{7}, 2}}, .kind = crdt::Kind::kValue, .value = "far"};
        far.clears.raise(
            {replies.front()->at, leader.store.find(test::kGroup)->now().state.origin});
        far.clears.raise({replies.front()->at, {{8}, 2}});
        overlay.put(1, storage::key_prefix(sets.changes().keys[0].name),
                    crdt::Effect{{.tag = crdt::Tag::kRegister}, far});
        EXPECT_TRUE(takes({{"b", plain}})) << "over the value of another origin";
        EXPECT_TRUE(takes({{"b", plain}})) << "over its own, which clears others";
        EXPECT_TRUE(takes({{"a", plain}})) << "no clears are left from the last request";
        takes({{"was-hash", plain}});
        for (const char* key : {"absent", "mortal", "counted", "hash", "gone"}) {
            EXPECT_FALSE(takes({{"a", plain}, {key, plain}})) << key;
        }
        EXPECT_FALSE(takes({{"a", plain}, {"a", plain}}));
        EXPECT_FALSE(takes({{"a", Set{.when = Set::When::kAbsent}}}));
        EXPECT_FALSE(takes({{"a", Set{.wants_old = true}}}));
        EXPECT_FALSE(takes({{"a", Set{.lifetime = {model::Lifetime::Kind::kFor, 5}}}}));
        EXPECT_FALSE(takes({{"a", plain}, {"b", Get{}}}));
    });
}

}  // namespace
}  // namespace distkv::partition
