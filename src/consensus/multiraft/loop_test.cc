// What the loop keeps from a core.

#include "multiraft/host_test.h"

namespace distkv::multiraft::rig {
namespace {

TEST(Loop, ACeilingOfAnotherTimeIsNotPromised) {
    constexpr Hlc kNow = Hlc::at(WallTime(24h));
    Rig rig;
    rig.ceiling_max = kNow.ahead_by(1min);
    rig.run([&](Rig& its, World& world, Host&) -> Task<void> {
        std::vector<Hlc> promised;
        for (const std::chrono::seconds ahead : {1s, 3600s, 2s}) {
            Item heartbeat = Rig::message(raft::MessageKind::kHeartbeat, kTwo, 1);
            raft::Message& message = std::get<GroupMessage>(heartbeat).message;
            message.sent_at = MonoTime(1s);
            message.ceiling = kNow.ahead_by(ahead);
            its.sent.clear();
            its.say(heartbeat);
            co_await world.sleep_for(50ms);
            for (const raft::Message& answer : its.sent) {
                EXPECT_EQ(answer.kind, raft::MessageKind::kHeartbeatAnswer);
                promised.push_back(answer.ceiling);
            }
        }
        EXPECT_EQ(promised, (std::vector{kNow.ahead_by(1s), Hlc{}, kNow.ahead_by(2s)}));
    });
}

TEST(Loop, WithoutRoomItTakesNoProposalsAndStillVotes) {
    Rig rig;
    rig.addresses = {{kTwo, kStranger}, {kThree, kStranger}};
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        its.say(append(kTwo, 1, {}, proposals(1, 1)));
        co_await world.sleep_for(50ms);
        host.set_room(false);
        its.say(append(kTwo, 1, {}, proposals(1, 2)));
        co_await world.sleep_for(2s);  // The leader is silent from now on.
        EXPECT_EQ(host.find(kGroup)->core.log().last_index(), 1);
        its.sent.clear();
        Item vote = Rig::message(raft::MessageKind::kVote, kThree, 9);
        std::get<GroupMessage>(vote).message.at = {3, 1};
        its.say(vote);
        co_await world.sleep_for(50ms);
        const auto votes_for = [](const raft::Message& m) {
            return m.kind == raft::MessageKind::kVoteAnswer && m.to == kThree && !m.rejected;
        };
        EXPECT_TRUE(std::ranges::any_of(its.sent, votes_for));
        // What was proposed before the election must be written down for it.
        std::vector<raft::Entry> entries = proposals(2, 2);
        entries.push_back({3, 9, raft::EntryKind::kNoop, {}});
        its.say(append(kThree, 9, {1, 1}, std::move(entries)));
        co_await world.sleep_for(50ms);
        EXPECT_EQ(host.find(kGroup)->core.durable_last(), 3);
    });
}

TEST(Loop, NoMessageUsesUpTheTerms) {
    Rig rig;
    rig.addresses = {{kTwo, kStranger}, {kThree, kStranger}};
    rig.run([](Rig& its, World& world, Host& host) -> Task<void> {
        const auto hears = [&](raft::ReplicaId leader, std::uint64_t term) -> Task<bool> {
            its.say(raft::MessageKind::kHeartbeat, leader, term);
            co_await world.sleep_for(50ms);
            co_return host.find(kGroup)->core.term() == term;
        };
        EXPECT_FALSE(co_await hears(kTwo, (std::uint64_t{1} << 62) - 1));
        const auto micros = static_cast<std::uint64_t>(world.wall_now().time_since_epoch() / 1us);
        const std::uint64_t largest = (std::uint64_t{1} << 61) + micros;
        EXPECT_TRUE(co_await hears(kTwo, largest));
        EXPECT_FALSE(co_await hears(kThree, largest + 1'000'000));
        EXPECT_TRUE(co_await hears(kThree, largest + 1000)) << "the next election has room";
    });
}

}  // namespace
}  // namespace distkv::multiraft::rig
