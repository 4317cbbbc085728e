// A revocation reaches a node whose disk is in trouble, and outlasts a restart.
#include <gtest/gtest.h>

#include "scenario/nodes/three_nodes_test.h"

namespace distkv::scenario::test {
namespace {

constexpr std::uint64_t kTroubledNode = 3;

Task<std::string> ask_own_node(World& world, std::vector<std::string> words) {
    RespClient client(world);
    EXPECT_TRUE(co_await client.connect(fmt::format("node-{}:6379", world.node()), 1s));
    const auto reply = co_await client.ask(std::move(words), 5s);
    co_return reply ? reply->text : reply.error().detail;
}

// The default user loses ECHO at 30 s.
class Revocation : public ThreeNodes {
public:
    Revocation() : ThreeNodes(1, 60s) {
        configure = [](node::AssemblyOptions& options) { options.keeps_users = true; };
        expect(29s, kTroubledNode, {"ECHO", "allowed"}, "allowed");
        expect(30s, 1, {"ACL", "SETUSER", "default", "-echo"}, "OK");
    }

    void expect_denied(Duration when) {
        expect(when, kTroubledNode, {"ECHO", "allowed"}, "NOPERM");
    }
    // Shows that the revocation has not come through the directory.
    void expect_directory_behind(Duration when) {
        at(when, [this](ThreeNodes&) {
            EXPECT_LT(running(kTroubledNode)->directory.state().contents().settings.version,
                      running(1)->directory.state().contents().settings.version);
        });
    }
    sim::Node& troubled() { return planet().node({kTroubledNode}); }

private:
    void expect(Duration when, std::uint64_t node, const std::vector<std::string>& words,
                const std::string& start) {
        act(when, node, [=](node::Running& running) -> Task<void> {
            const std::string said = co_await ask_own_node(running.world, words);
            EXPECT_TRUE(said.starts_with(start)) << said;
        });
    }
};

TEST(RevokedRight, EndsAtANodeWhoseDiskHangs) {
    Revocation planet;
    planet.at(20s, [&](ThreeNodes&) { planet.troubled().disk().hang_for(1h); });
    planet.expect_directory_behind(31s);
    planet.expect_denied(32s);
    planet.play();
}

TEST(RevokedRight, EndsAtANodeWhoseDiskIsFull) {
    Revocation planet;
    planet.at(20s, [&](ThreeNodes&) { planet.troubled().disk().set_full(true); });
    planet.expect_directory_behind(31s);
    planet.expect_denied(32s);
    planet.play();
}

TEST(RevokedRight, DoesNotReturnAtANodeThatRestartsCutOff) {
    Revocation planet;
    planet.at(32s, [&](ThreeNodes&) {
        planet.cut({1}, {kTroubledNode});
        planet.cut({2}, {kTroubledNode});
        planet.troubled().crash();
        planet.troubled().start();
    });
    planet.expect_denied(40s);
    planet.play();
}

// One client after the other begins to block, so that the revocation meets some of them during
// their first attempt, which takes a round trip unless their node leads the partition.
TEST(RevokedRight, EndsForAClientThatIsJustBeginningToBlock) {
    ThreeNodes planet(1, 60s);
    planet.at(20s, [](ThreeNodes& nodes) {
        nodes.set_delay({1}, {2}, 20ms);
        nodes.set_delay({1}, {3}, 20ms);
        nodes.set_delay({2}, {3}, 20ms);
    });
    const auto say = [&](Duration when, const std::vector<std::string>& words,
                         const std::string& start, std::uint64_t node = 1) {
        planet.act(when, node, [=](node::Running& running) -> Task<void> {
            const std::string said = co_await ask_own_node(running.world, words);
            EXPECT_TRUE(said.starts_with(start)) << said;
        });
    };
    for (Duration when = 29900ms; when < 30400ms; when += 10ms) {
        for (const std::uint64_t node : {1, 2, 3}) {
            say(when, {"BLPOP", "list", "0"}, "", node);
        }
    }
    say(30s, {"ACL", "SETUSER", "default", "-blpop"}, "OK");
    say(32s, {"RPUSH", "list", "secret"}, "");
    say(34s, {"LINDEX", "list", "0"}, "secret");
    planet.play();
}

// A thief who poses as a member could otherwise make a node keep old secrets for ever.
TEST(RevokedRight, EndsAtANodeThatWasToldOfAFalseVersion) {
    Revocation planet;
    planet.at(25s, [&](ThreeNodes&) {
        service::Users& users = planet.running(kTroubledNode)->service.users();
        service::KnownUsers forged = users.known();
        forged.settings.version = std::uint64_t{1} << 60;
        users.offer(forged);
    });
    planet.expect_denied(32s);
    planet.play();
}

// The node has the revocation from a peer alone, and its copy of the directory never changes.
TEST(RevokedRight, IsSavedOnceTheDiskHasRoomAgain) {
    Revocation planet;
    planet.at(20s, [&](ThreeNodes&) { planet.troubled().disk().set_full(true); });
    planet.at(32s, [&](ThreeNodes&) {
        planet.cut({1}, {kTroubledNode});
        planet.cut({2}, {kTroubledNode});
        planet.troubled().disk().set_full(false);
    });
    planet.expect_directory_behind(39s);
    planet.at(40s, [&](ThreeNodes&) {
        planet.troubled().crash();
        planet.troubled().start();
    });
    planet.expect_denied(48s);
    planet.play();
}

}  // namespace
}  // namespace distkv::scenario::test
