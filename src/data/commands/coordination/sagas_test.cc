// Sagas that no node has begun: a copy may bring any bytes, and release 1.0 has stored them.
#include "commands/coordination/sagas.h"

#include <gtest/gtest.h>

#include "commands/coordination/guard.h"
#include "commands/copies/pieces.h"
#include "commands/scripts.h"
#include "commands/workspace.h"
#include "model/hidden.h"

namespace distkv::commands {
namespace {

using model::Hidden;

struct ForgedKeys {
    ForgedKeys() { keys.begin(Hlc{1}, {Hlc{1}, {model::RegionId{1}, 1}}); }

    void put(Hidden kind, const Bytes& value) {
        EXPECT_TRUE(keys.act(model::hidden_key(kind, "s"), model::Set{.value = value}));
    }
    Saga after(const model::Op& move) {
        return saga_answer_in(keys.run(move).value()).value().saga;
    }

    void expect_parked_until_abandoned() {
        const Saga saga = after(saga_move::advance("s", after(saga_move::look("s"))));
        EXPECT_TRUE(saga.compensation_error.starts_with("damaged: ")) << saga.compensation_error;
        EXPECT_TRUE(after(saga_move::abandon("s")).has_ended());
        EXPECT_EQ(keys.type_of(model::hidden_key(Hidden::kRunningSaga, "s")).value(),
                  crdt::Type::kNone);
    }

    crdt::KeyState nothing;
    WholeKeys source{[this](ByteView) { return &nothing; }};
    Workspace keys{source};
};

Saga forged_saga() {
    return {.steps = 1, .changed = {7}};
}

model::Op sound_step() {
    return {"n", model::Call{.words = {"incr", "n"}, .writes = true}};
}

Bytes stored_step(const model::Op& op) {
    return model::encode(
        model::Request{.context = {.keyspace = {1}}, .ops = {op, {"", model::Look()}}});
}

std::vector<Bytes> forged_steps() {
    const model::Op itself = saga_move::advance("s", forged_saga());
    const lua::Script impostor{.sha = "of another script", .code = "return 1"};
    return {stored_step(itself),
            stored_step(guarded({.key = "once"}, {itself}).value()),
            stored_step({"n", model::Increment{1}}),
            stored_step({"n", model::Look()}),
            stored_step(call_of(impostor, 0, wire::RespVersion::k2)),
            "junk"};
}

TEST(ForgedSagas, AreRefusedByACopy) {
    const auto takes = [](Hidden kind, const Bytes& value) {
        const model::Change change{
            .key = model::hidden_key(kind, "s"), .type = 1, .is_whole = true, .value = value};
        return rehearse(change, model::Mode::kPrimary).has_value();
    };
    EXPECT_TRUE(takes(Hidden::kSaga, encode(forged_saga())));
    EXPECT_TRUE(takes(Hidden::kRunningSaga, stored_step(sound_step())));
    for (const Bytes& steps : forged_steps()) {
        EXPECT_FALSE(takes(Hidden::kRunningSaga, steps)) << steps;
    }
    EXPECT_FALSE(takes(Hidden::kSaga, "junk"));
    EXPECT_FALSE(takes(Hidden::kDeadlines, "no sorted set"));
    EXPECT_FALSE(takes(Hidden{99}, "no kind"));
}

TEST(ForgedSagas, RunNoStepAndCanBeAbandoned) {
    for (const Bytes& steps : forged_steps()) {
        ForgedKeys forged;
        forged.put(Hidden::kSaga, encode(forged_saga()));
        forged.put(Hidden::kRunningSaga, steps);
        forged.expect_parked_until_abandoned();
    }
    const std::vector<model::MaybeBytes> records{
        std::nullopt,
        "junk",
        encode(Saga{.steps = 2}),
        encode(Saga{.steps = 1, .replies = {"one too many"}}),
        encode(Saga{.state = Saga::State::kCompensating, .steps = 1, .position = 1}),
        encode(Saga{.state = Saga::State::kDone})};
    for (const model::MaybeBytes& record : records) {
        ForgedKeys forged;
        if (record) {
            forged.put(Hidden::kSaga, *record);
        }
        forged.put(Hidden::kRunningSaga, stored_step(sound_step()));
        forged.expect_parked_until_abandoned();
    }
}

TEST(ForgedRecords, GiveAFinalError) {
    const model::Op audit{"s", model::Call{.words = {"reservation", "audit", "s"}}};
    for (const model::Op& op : {audit, guarded({.key = "s"}, {sound_step()}).value()}) {
        ForgedKeys forged;
        forged.put(Hidden::kStock, "junk");
        forged.put(Hidden::kIdempotency, "junk");
        const Result<model::OpReply> reply = forged.keys.run(op);
        const Error error = reply ? std::get<Error>(reply->answer) : reply.error();
        EXPECT_EQ(error.code, Errc::kInvalid);
        EXPECT_TRUE(error.detail.contains("damaged")) << error.detail;
    }
}

TEST(NestedCommands, HaveALimitOfDepth) {
    model::Op op = sound_step();
    for (int depth = 0; depth < 20; ++depth) {
        op = guarded({.key = std::to_string(depth)}, {op}).value();
    }
    const auto ran = ForgedKeys().keys.run(op);
    EXPECT_TRUE(!ran && ran.error().detail.contains("nested"));
}

}  // namespace
}  // namespace distkv::commands
