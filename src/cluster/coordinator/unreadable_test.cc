// If a leader's answer cannot be decoded, the request may still have happened.
#include <gtest/gtest.h>

#include "clock/ceiling_file.h"
#include "coordinator/coordinator.h"
#include "memory_engine/memory_engine.h"
#include "sim/planet.h"

namespace distkv::coordinator {
namespace {

// A keyspace whose only replica is on node 2.
directory::State directory_of_two(KeyspaceId& keyspace) {
    directory::State state;
    const auto run = [&state](const directory::Command& command) {
        return state.apply(command).value();
    };
    const auto incarnation = [](std::uint8_t node) {
        directory::Incarnation its;
        its.bytes[0] = node;
        return its;
    };
    static_cast<void>(
        run(directory::Bootstrap{.cluster = {1},
                                 .name = "two",
                                 .created = {1},
                                 .feature_level = 1,
                                 .region = "here",
                                 .incarnation = incarnation(1),
                                 .info = {.endpoints = {.peer = "node-1:1"}, .feature_level = 1}}));
    const NodeId other =
        run(directory::Join{.incarnation = incarnation(2),
                            .region = "here",
                            .info = {.endpoints = {.peer = "node-2:1"}, .feature_level = 1},
                            .said = {1}})
            .node;
    static_cast<void>(run(directory::StartServing{other}));
    keyspace = run(directory::CreateKeyspace{.name = "far",
                                             .policy = {.replication_factor = 1},
                                             .created = {1},
                                             .placement = {{other}}})
                   .keyspace;
    return state;
}

// Returns the error that a client of node 1 gets for these operations if node 2 sends `answer`.
Errc error_of(const std::vector<model::Op>& ops, const Bytes& answer,
              std::vector<Bytes>* questions = nullptr, model::ProposalId id = {},
              bool forgets_directory = false) {
    std::optional<Errc> heard;
    KeyspaceId keyspace;
    directory::State directory = directory_of_two(keyspace);
    const auto ask = [&](World& world) -> Task<void> {
        clock::DurableClock clock(world, clock::CeilingFile(world, "clock"), {}, 500ms);
        partition::Store store(world,
                               (co_await memory_engine::MemoryEngine::open(world, {})).value(),
                               std::size_t{64} << 10);
        world::Switchboard switchboard(world);
        peer::Calls calls(world, switchboard);
        const auto host =
            (co_await multiraft::Host::open(
                 world, {},
                 {.address_of = [](GroupId, raft::ReplicaId) -> std::optional<world::Address> {
                      return std::nullopt;
                  },
                  .make_machine = [](GroupId, raft::ReplicaId)
                      -> std::unique_ptr<multiraft::Machine> { return nullptr; }}))
                .value();
        partition::Partitions partitions(world, *host, store, clock, {});
        Coordinator coordinator(
            {.world = world,
             .calls = calls,
             .host = *host,
             .partitions = partitions,
             .clock = clock,
             .directory = [&]() -> const directory::State& { return directory; }});
        world::Scope scope(world.scheduler());
        scope.spawn("clock", clock.keep());
        scope.spawn("frames", switchboard.run());
        const auto reply = co_await coordinator.execute(
            {.context = {.keyspace = keyspace,
                         .client = {},
                         .budget = time::Budget::starting(world.mono_now(), 2s)},
             .id = id,
             .ops = ops});
        heard = reply ? std::nullopt : std::optional(reply.error().code);
    };
    const auto serve = [&](World& world) -> Task<void> {
        world::Switchboard switchboard(world);
        peer::Calls calls(world, switchboard);
        calls.serve(peer::Service::kPartitions,
                    [&](peer::Call&, Bytes question) -> Task<Result<Bytes>> {
                        if (questions != nullptr) {
                            questions->push_back(std::move(question));
                        }
                        if (forgets_directory) {
                            directory = {};
                        }
                        co_return answer;
                    });
        co_await switchboard.run();
    };
    sim::Planet planet(
        {.seed = 1,
         .sites = {{"here", {}}, {"there", {}}},
         .length = 10s,
         .heal_percent = 99,
         .weather = sim::Weather::calm(),
         .reactors_per_node = 1},
        [&](World& world) { return world.node() == NodeId{1} ? ask(world) : serve(world); });
    planet.run([&heard] { return heard.has_value(); });
    return heard.value();
}

const std::vector<model::Op> kWrite{{.key = "k", .action = model::Set{.value = "v"}}};
const std::vector<model::Op> kRead{{.key = "k", .action = model::Get{}}};

TEST(Coordinator, AWriteStaysInDoubtWhileTheDirectoryIsReadAgain) {
    EXPECT_EQ(error_of(kWrite, "?", nullptr, {}, /*forgets_directory=*/true), Errc::kUnknown);
    EXPECT_EQ(error_of(kRead, "?", nullptr, {}, /*forgets_directory=*/true), Errc::kRetry);
}

TEST(Coordinator, AnAnswerThatCannotBeReadSaysNothing) {
    EXPECT_EQ(error_of(kWrite, "?"), Errc::kUnknown);
    EXPECT_EQ(error_of(kRead, "?"), Errc::kRetry);
}

TEST(Coordinator, AWriteThatMayHaveHappenedIsRepeatedAsSuch) {
    std::vector<Bytes> questions;
    error_of(kWrite, "?", &questions);
    ASSERT_GE(questions.size(), 2U);
    const auto first = std::get<model::Request>(decode_question(questions[0], nullptr)->asked);
    const auto second = std::get<model::Request>(decode_question(questions[1], nullptr)->asked);
    EXPECT_EQ(first.id, second.id);
    EXPECT_FALSE(first.is_repeated);
    EXPECT_TRUE(second.is_repeated);
}

TEST(Coordinator, AnAnswerToOtherOperationsSaysNothing) {
    const Bytes of_none = encode(Answer(model::Reply{}));
    EXPECT_EQ(error_of(kWrite, of_none), Errc::kUnknown);
    EXPECT_EQ(error_of(kRead, of_none), Errc::kRetry);
}

TEST(Coordinator, AnAnswerAboutKeysThatWereNotWatchedSaysNothing) {
    EXPECT_EQ(error_of(kWrite, encode(Answer(model::Reply{.watched_changed = true}))),
              Errc::kUnknown);
}

// The id of an orphan's repair is read from a key that clients can write.
TEST(Coordinator, AWriteWithHalfAnIdGetsAWholeOne) {
    std::vector<Bytes> questions;
    error_of(kWrite, "?", &questions, {.coordinator = 1, .incarnation = 1, .sequence = 0});
    ASSERT_FALSE(questions.empty());
    EXPECT_NE(std::get<model::Request>(decode_question(questions[0], nullptr)->asked).id.sequence,
              0U);
}

TEST(Coordinator, WhoeverSaysThatSomebodyElseLeadsHasDoneNothing) {
    EXPECT_EQ(error_of(kWrite, encode(Answer(Elsewhere{{}, "nobody leads"}))), Errc::kRetry);
}

}  // namespace
}  // namespace distkv::coordinator
