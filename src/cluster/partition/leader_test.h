// A node that leads a partition alone, for tests that are easier to state here than in a swarm.
#pragma once

#include "clock/ceiling_file.h"
#include "commands/table.h"
#include "partition/machine/machine_story_test.h"
#include "partition/partitions.h"
#include "world/scope.h"

namespace distkv::partition::test {

using model::Get;
using model::Increment;
using model::MaybeBytes;
using model::Reply;
using model::Request;
using model::Set;

inline constexpr GroupId kGroup{1};
inline constexpr NodeId kWrongClock{7};  // Its stamps an hour ahead are refused.

// A machine that can be stalled, as by an engine that takes no writes.
class HeldUpMachine : public StoreMachine {
public:
    HeldUpMachine(Store& store, GroupId group, const bool& held_up,
                  const std::uint64_t& applies_until)
        : StoreMachine(store, group), held_up_(held_up), applies_until_(applies_until) {}

    Result<void> apply(std::span<const raft::Entry> entries,
                       const multiraft::Mark& after) override {
        return held_up_ || after.at.index > applies_until_ ? fail(Errc::kRetry, "")
                                                           : StoreMachine::apply(entries, after);
    }

private:
    const bool& held_up_;
    const std::uint64_t& applies_until_;
};

// The parts of a node that leads the group.
struct Leader {
    World& world;
    multiraft::Host& host;
    Store& store;
    Partitions& partitions;
    bool& held_up;                 // While true, nothing is applied.
    bool& permitted;               // Whether the directory permits the home to answer.
    std::uint64_t& applies_until;  // No batch that goes beyond this index is applied.

    [[nodiscard]] const raft::Core& core() const { return host.find(kGroup)->core; }
};

inline Task<void> run_host(multiraft::Host& host) {
    static_cast<void>(co_await host.run());
}

// The story begins before there is a leader.
inline Task<void> start(World& world, std::function<Task<void>(Leader&)> story,
                        memory_engine::MemoryEngineOptions engine = {},
                        std::size_t pool_bytes = std::size_t{64} << 10) {
    clock::CeilingFile file(world, "clock");
    const auto floor = co_await file.load();
    clock::DurableClock clock(world, std::move(file), *floor, 500ms);
    co_await clock.catch_up();
    const auto store = co_await open_store(world, std::move(engine), pool_bytes);
    store->pool().check_promotions();
    bool held_up = false;
    bool permitted = true;
    std::uint64_t applies_until = UINT64_MAX;
    auto host = co_await multiraft::Host::open(
        world, {},
        {.address_of = [](GroupId, raft::ReplicaId replica) -> std::optional<world::Address> {
             return world::Address{{replica.value}, {0}};
         },
         .make_machine = [&](GroupId group,
                             raft::ReplicaId) -> std::unique_ptr<multiraft::Machine> {
             return std::make_unique<HeldUpMachine>(*store, group, held_up, applies_until);
         }});
    CHECK(host.has_value());
    raft::Membership members;
    members.voters.push_back({.id = raft::ReplicaId{1}});
    if ((*host)->find(kGroup) == nullptr) {  // The group exists after a restart.
        EXPECT_TRUE(
            (co_await (*host)->create({.group = kGroup, .replica = {1}, .membership = members}))
                .has_value());
    }
    const Hlc latest = Hlc::at(world.wall_now() + 1h);
    Partitions partitions(
        world, **host, *store, clock,
        {.latest_from =
             [latest](NodeId node) { return node == kWrongClock ? latest : time::kHlcMax; },
         .directory_permits = [&](GroupId, std::uint64_t) { return permitted; }});
    world::Scope people(world.scheduler());
    people.spawn("clock", clock.keep());
    people.spawn("host", run_host(**host));
    Leader leader{world, **host, *store, partitions, held_up, permitted, applies_until};
    co_await story(leader);
}

inline Task<void> lead(World& world, std::function<Task<void>(Leader&)> story,
                       memory_engine::MemoryEngineOptions engine = {},
                       std::size_t pool_bytes = std::size_t{64} << 10) {
    const auto when_it_leads = [&story](Leader& leader) -> Task<void> {
        Result<void> decided = fail(Errc::kRetry, "");
        for (int n = 0; n < 1000 && !decided; ++n) {
            co_await leader.world.sleep_for(10ms);
            decided =
                co_await leader.partitions.writes.configure(kGroup, state_of(0, model::kSlots));
        }
        EXPECT_TRUE(decided.has_value());
        co_await story(leader);
    };
    co_await start(world, when_it_leads, std::move(engine), pool_bytes);
}

inline void on_a_leader(const std::function<Task<void>(Leader&)>& story,
                        const memory_engine::MemoryEngineOptions& engine = {}) {
    on_one_node([&](World& world) { return lead(world, story, engine); });
}

inline Request request_of(std::vector<model::Op> ops, std::uint64_t sequence = 0) {
    return {.context = {.keyspace = {1}, .client = {}},
            .policy_version = 1,
            .id = {1, 1, sequence},
            .watched = {},
            .ops = std::move(ops)};
}

inline Task<Result<Reply>> run(Partitions& partitions, const Request& request) {
    return request.writes() ? partitions.writes.submit(kGroup, request)
                            : partitions.reads.read(kGroup, request);
}

// Runs a request that must succeed.
inline Task<Reply> served(Leader& leader, Request request) {
    co_return (co_await run(leader.partitions, request)).value();
}

inline Task<Reply> serve_op(Leader& leader, model::Op op, std::uint64_t sequence = 0) {
    return served(leader, request_of({std::move(op)}, sequence));
}

// Returns the answer to the first operation.
template <class T>
T first_answer(const Reply& reply) {
    return std::get<T>(reply.answers.at(0).answer);
}

// Parses a command as a person would type it.
inline model::Op op_of(const std::string& line) {
    std::vector<ByteView> words;
    for (const auto word : std::views::split(line, ' ')) {
        words.emplace_back(word.begin(), word.end());
    }
    const commands::Command& row = *commands::row_for(words);
    return commands::call_of(words, row.flags, row.keys, wire::RespVersion::k2);
}

// For requests that run side by side, or may fail.
inline Task<void> ask(Leader& leader, Request request, std::vector<Result<Reply>>& replies) {
    replies.push_back(co_await run(leader.partitions, request));
}

}  // namespace distkv::partition::test
