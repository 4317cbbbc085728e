// For tests that play the driver of a transaction, at one leader.
#pragma once

#include <gtest/gtest.h>

#include "partition/leader_test.h"
#include "partition/replica/evaluation.h"

namespace distkv::partition::test {

using Status = TxnReply::Status;

// One attempt, whose age is its number.
struct PlayedAttempt {
    Leader& leader;
    std::uint64_t number;
    Fetched fetched = {};
    bool is_shared = false;

    [[nodiscard]] TxnCall call_of(decltype(TxnCall::step) step) const {
        return {.keyspace = {1}, .policy_version = 1, .attempt = {9, 9, number}, .step = step};
    }
    Task<TxnReply> ask(decltype(TxnCall::step) step) const {
        const TxnCall call = call_of(std::move(step));
        co_return (co_await leader.partitions.participant.serve(kGroup, call)).value();
    }
    Task<Status> lock(Bytes key) {
        TxnReply reply = co_await ask(Fetch{{number}, fetched.hold, {{key, {}}}, is_shared});
        fetched = std::move(reply.fetched);
        co_return reply.status;
    }
    [[nodiscard]] Hlc commit_stamp() const { return {fetched.floor.end_of_micro().word + 1}; }

    // Returns the prepare of a SET of a locked key.
    [[nodiscard]] Prepare setting(const Bytes& key, const Bytes& value) const {
        const Record& record = leader.store.find(kGroup)->now();
        Evaluation evaluation(leader.store, record.state);
        commands::Workspace& keys = evaluation.workspace();
        keys.begin(fetched.now, {commit_stamp(), {{2}, 2}}, fetched.seen);
        EXPECT_TRUE(keys.run({key, Set{.value = value}}).has_value());
        const Outcome outcome{.encoded_set = keys.finish()->changes};
        return {.hold = fetched.hold,
                .committed_until = commit_stamp(),
                .needs_room = true,
                .intent = Intent{.attempt = {9, 9, number},
                                 .request = {8, 8, 8},
                                 .first = commit_stamp(),
                                 .last = keys.writer().dot,
                                 .keys = {.all = {{key}}},
                                 .changes = encode(outcome)}};
    }
    Task<TxnReply> prepare(Bytes key, Bytes value) {
        EXPECT_EQ(co_await lock(key), Status::kDone);
        co_return co_await ask(setting(key, value));
    }
};

// A request that runs beside the story.
class Bystander {
public:
    Bystander(Leader& leader, Request request) : world_(leader.world) {
        task_.spawn("bystander", ask(leader, std::move(request), replies_));
    }
    Task<bool> is_answered() {
        co_await world_.sleep_for(50ms);
        co_return !replies_.empty();
    }
    [[nodiscard]] MaybeBytes value() const {
        return replies_.at(0) ? first_answer<MaybeBytes>(*replies_[0])
                              : to_string(replies_[0].error());
    }

private:
    World& world_;
    std::vector<Result<Reply>> replies_;
    world::Scope task_{world_.scheduler()};
};

inline const Transactions& transactions_at(Leader& leader) {
    return leader.store.find(kGroup)->now().transactions;
}

}  // namespace distkv::partition::test
