// Reads that ask a majority themselves.

#include "multiraft/host_test.h"

namespace distkv::multiraft::rig {
namespace {

TEST(QuorumReads, AQuorumReadDoesNotWaitForWhatIsNeverCommitted) {
    Rig().run([](Rig& its, World& world, Host& host) -> Task<void> {
        std::optional<Result<std::uint64_t>> outcome;
        its.says_of_itself = 1000;
        world::Scope scope(world.scheduler());
        scope.spawn("read", read_into(host, ReadKind::kQuorum, outcome));
        co_await world.sleep_for(5s);
        EXPECT_TRUE(outcome.has_value());
        EXPECT_TRUE(outcome && !*outcome && outcome->error().code == Errc::kRetry);
    });
}

raft::Membership both() {
    return {.voters = {{.id = {1}}, {.id = {2}}}};
}

// Asks the other one what it has, and is never answered.
Task<void> ask(World& world) {
    const auto host = (co_await Host::open(world, {}, plain_services(world))).value();
    if (host->find(kGroup) == nullptr) {
        EXPECT_TRUE((co_await host->create({.group = kGroup, .replica = {1}, .membership = both()}))
                        .has_value());
    }
    world::Scope tasks(world.scheduler());
    tasks.spawn("run", run_host(*host));
    static_cast<void>(co_await host->read(kGroup, ReadKind::kQuorum));
}

// The numbers that are heard, over two lives.
std::set<std::uint64_t> numbers_of_two_lives() {
    std::set<std::uint64_t> numbers;
    const auto listen = [&numbers](World& world) -> Task<void> {
        for (;;) {
            const world::Frame frame = co_await world.network().receive();
            const auto items = decode_frame(frame.payload);
            for (const Item& item : items ? *items : std::vector<Item>()) {
                if (const auto* question = std::get_if<QuorumAsk>(&item)) {
                    numbers.insert(question->number);
                }
            }
        }
    };
    sim::Planet planet(two_nodes(20s), [&listen](World& world) {
        return world.node() == NodeId{1} ? ask(world) : listen(world);
    });
    planet.stage().events.schedule_in(5s, [&] { planet.node({1}).crash(); });
    planet.stage().events.schedule_in(6s, [&] { planet.node({1}).start(); });
    planet.run();
    return numbers;
}

// A late answer must not fit a question of the next life. (The simulator found a stale read in that
// way, at the 822nd seed.)
TEST(QuorumReads, NoStartNumbersItsQuestionsLikeTheOneBefore) {
    EXPECT_EQ(numbers_of_two_lives().size(), 2U);
}

#if DISTKV_MUTANTS
TEST(QuorumReadsMutants, NumbersThatBeginAnewAreNoticed) {
    const base::PlantedBug bug("multiraft_numbers_begin_anew");
    EXPECT_EQ(numbers_of_two_lives().size(), 1U);
}
#endif

}  // namespace
}  // namespace distkv::multiraft::rig
