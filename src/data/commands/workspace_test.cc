#include "commands/workspace.h"

#include <gtest/gtest.h>

#include "commands/scripts.h"
#include "model/hidden.h"

namespace distkv::commands {
namespace {

// It has no keys, and fails when its allowance is spent.
struct TiringSource : WholeKeys {
    TiringSource() : WholeKeys([this](ByteView) { return &nothing; }) {}
    Result<void> spend(std::uint64_t work) override { return allowance.spend(work); }

    const crdt::KeyState nothing;
    Allowance allowance;
};

model::Op op_of(const std::vector<ByteView>& words) {
    const Command& row = *row_for(words);
    return call_of(words, row.flags, row.keys, wire::RespVersion::k2);
}

model::Op script_with(Bytes rights) {
    model::Op op =
        call_of({.code = "return redis.call('sadd', 's', 'x')"}, 0, wire::RespVersion::k2);
    std::get<model::Call>(op.action).rights = std::move(rights);
    return op;
}

// Sets all that a request can set. Returns whether it has come to its end within that much work.
bool leave_traces(Workspace::Spare& spare, std::uint64_t work) {
    TiringSource source;
    source.allowance.most = work;
    Workspace keys(source, &spare);
    keys.make_labels();
    keys.set_seed(7);
    keys.set_notified("A");
    keys.begin({0x1000}, {{0x2000}, {{1}, 1}});
    return keys.run(script_with("-@all")) &&
           keys.run(op_of({"LOCK", "n", "1000", "HOLDER", "h"})) &&
           keys.run(op_of({"SADD", "t", "a", "b", "c"})) && keys.finish();
}

// Returns the answers and changes of a request that would show any of those traces.
std::pair<std::vector<model::OpReply>, Bytes> look_for_traces(Workspace::Spare* spare) {
    TiringSource source;
    Workspace keys(source, spare);
    keys.begin({0x1000}, {{0x3000}, {{1}, 1}});
    std::vector<model::OpReply> answers;
    for (const model::Op& op : {script_with(""), op_of({"SADD", "s", "a", "b", "c", "d", "e", "f"}),
                                op_of({"SRANDMEMBER", "s", "-20"})}) {
        answers.push_back(keys.run(op).value());
    }
    Written written = keys.finish().value();
    EXPECT_FALSE(written.labels);
    EXPECT_TRUE(written.messages.empty());
    EXPECT_FALSE(keys.run({model::hidden_key(model::Hidden::kLock, "n"), model::Get{}}));
    return {std::move(answers), std::move(written.changes)};
}

TEST(SpareBuffers, CarryNothingFromARequestToTheNextWhereverItFails) {
    const auto alone = look_for_traces(nullptr);
    Workspace::Spare spare;
    bool has_ended = false;
    for (std::uint64_t work = 0; !has_ended; ++work) {
        ASSERT_LT(work, 1000U);
        has_ended = leave_traces(spare, work);
        ASSERT_NE(spare, nullptr);
        ASSERT_EQ(look_for_traces(&spare), alone) << "after " << work << " units of work";
    }
}

TEST(SpareBuffers, AreLentToOneWorkspaceAtATime) {
    TiringSource source;
    Workspace::Spare spare = std::make_unique<Workspace::Buffers>();
    Workspace first(source, &spare);
    Workspace second(source, &spare);
    EXPECT_NE(&first.fresh_effects(), &second.fresh_effects());
}

}  // namespace
}  // namespace distkv::commands
