// Nodes with several reactors (decision 57).
#include "model/slot.h"
#include "node/assembly/folders.h"
#include "scenario/nodes/talk_test.h"

namespace distkv::scenario::test {
namespace {

using node::Running;

// Runs `work` on one reactor of the node.
auto on_reactor(Running& node, std::uint64_t reactor, auto work) {
    return node.reactors.ask({reactor}, work);
}

std::array<std::string, 8> key_of_each_partition() {
    std::array<std::string, 8> keys;
    for (int n = 0; std::ranges::count(keys, "") > 0; ++n) {
        const std::string key = fmt::format("lane:{}", n);
        keys.at(model::slot_of(key).value * keys.size() / model::kSlots) = key;
    }
    return keys;
}

Task<std::uint64_t> id_of_client(Talk& talk) {
    const std::string id = co_await talk.say(0, "CLIENT ID");
    co_return std::stoul(id.substr(id.find_first_of("123456789")));
}

TEST(Reactors, ShareThePartitionsAndServeAllClients) {
    ThreeNodes planet(1, 20s);
    planet.set_reactors({4, 2, 1});
    planet.act(15s, 1, [](Running& node) -> Task<void> {
        const auto groups = [](Running& there) { return there.store.machines().size(); };
        EXPECT_EQ(co_await node.reactors.ask_all(groups), std::vector<std::size_t>(4, 2));
        const auto trips = [](Running& there) { return there.coordinator.channels().trips(); };
        EXPECT_GT(std::ranges::max(co_await node.reactors.ask_all(trips)), 0U);
    });
    planet.run();
    planet.expect_all_write(10, 12s);
}

TEST(Reactors, TheIdOfARequestNamesItsReactor) {
    const model::ProposalId second{model::ProposalId::coordinator_at({7}, {1}), 1, 1};
    EXPECT_NE(second.coordinator, model::ProposalId::coordinator_at({7}, {0}));
    EXPECT_EQ(second.node(), NodeId{7});
}

// The reactor hears of the last renewal three seconds late.
TEST(Reactors, ALateReactorGainsNoPermission) {
    ThreeNodes planet(1, 60s, regions_of(1), true);
    planet.set_reactors({2, 2, 2});
    planet.act(30s, 1, [&](Running& node) -> Task<void> {
        const MonoTime began = node.world.mono_now();
        const auto since = [&](Duration after) {
            return on_reactor(node, 1, [at = began + after](Running& there) {
                return there.directory.copy().was_current_since(at);
            });
        };
        planet.planet().node({1}).stall({1}, 4s);
        co_await node.world.sleep_for(1s);
        planet.cut({1}, {2});
        planet.cut({1}, {3});
        EXPECT_TRUE((co_await since(0s)).value());
        EXPECT_FALSE((co_await since(1s)).value());
    });
    planet.play();
}

// One of these writes waits in a reactor channel while other nodes take over. Its retry and a later
// write must stay what they are when the reactor goes on.
TEST(Reactors, AWriteThatWaitsInAChannelCountsOnceAndKeepsItsOrder) {
    ThreeNodes planet(1, 200s);
    planet.set_reactors({8, 2, 2});
    planet.act(15s, 2, [&](Running& node) -> Task<void> {
        Talk talk(planet, node.world);
        const std::uint64_t own = co_await id_of_client(talk) % 8;
        int waited = 0;
        for (const std::string& key : key_of_each_partition()) {
            co_await talk.say(0, fmt::format("SET {} 0", key));
            for (std::uint64_t other = 0; other < 8; ++other) {
                planet.planet().node({1}).stall({other}, other == own ? 0s : 3s);
            }
            const MonoTime began = node.world.mono_now();
            co_await talk.say(0, fmt::format("APPEND {0} 1, APPEND {0} 2", key));
            const Duration took = node.world.mono_now() - began;
            waited += took >= 1s && took < 3s ? 1 : 0;
            co_await node.world.sleep_for(6s);
            EXPECT_TRUE((co_await talk.say(1, fmt::format("GET {}", key))).contains("012"));
            EXPECT_TRUE((co_await talk.say(1, fmt::format("STRLEN {}", key))).ends_with("3"));
        }
        EXPECT_GT(waited, 0);
    });
    planet.play();
}

TEST(Reactors, ARevocationHoldsOnAllOnceItIsAnswered) {
    ThreeNodes planet(1, 30s);
    planet.set_reactors({3});
    planet.act(15s, 2, [&](Running& node) -> Task<void> {
        Talk talk(planet, node.world);
        const bool is_last = co_await id_of_client(talk) % 3 == 2;
        planet.planet().node({1}).stall({is_last ? 1U : 2U}, 300ms);
        const MonoTime began = node.world.mono_now();
        EXPECT_TRUE((co_await talk.say(0, "ACL SETUSER app off")).contains("OK"));
        EXPECT_GT(node.world.mono_now() - began, 250ms);
    });
    planet.play();
}

// The first reactor still answers probes, and the home has no other replica.
TEST(Reactors, AStuckReactorMakesItsRegionFailOver) {
    ThreeNodes planet(1, 90s, regions_of(1), true);
    planet.keep_defaults();
    planet.set_reactors({2, 2, 2});
    planet.at(40s, [](ThreeNodes& it) { it.planet().node({1}).stall({1}, 1h); });
    planet.run();
    EXPECT_EQ(planet.health_of(1, 39s), 200);
    EXPECT_EQ(planet.health_of(1, 47s), 503);
    planet.expect_writes(2, 10, 70s);
}

TEST(Reactors, AMissingOrForeignFolderStopsTheStart) {
    ThreeNodes planet(1, 20s);
    planet.set_reactors({3});
    planet.act(5s, 1, [](Running& node) -> Task<void> {
        const directory::Incarnation own{{1}};
        EXPECT_TRUE(co_await node::open_folders(node.world, own));
        EXPECT_FALSE(co_await node::open_folders(node.world, {{2}}));
        EXPECT_TRUE(co_await node.world.disk().remove("reactor-2/owner"));
        EXPECT_FALSE(co_await node::open_folders(node.world, own));
    });
    planet.play();
}

// A crash must not look like an old copy. The copy is put back while the node runs, because a start
// that fails would fail the planet.
TEST(Reactors, AnOldCopyOfOneFolderStopsTheStart) {
    ThreeNodes planet(1, 20s, {"us-east"});
    planet.set_reactors({3});
    sim::DiskImage::Backup old;
    planet.at(2s, [&](ThreeNodes& it) { old = it.planet().node({1}).disk().back_up(); });
    planet.at(2001ms, [](ThreeNodes& it) { it.planet().node({1}).crash(); });
    planet.at(2100ms, [](ThreeNodes& it) { it.planet().node({1}).start(); });
    planet.act(5500ms, 1, [&](Running& node) -> Task<void> {
        world::Disk& disk = node.world.disk();
        EXPECT_TRUE(co_await disk.replace("reactor-2/round", old["reactor-2/round"]));
        const auto opened = co_await node::open_folders(node.world, {{1}});
        EXPECT_SAYS(opened ? "" : opened.error().detail, "reactor-2/ is an older copy");
        EXPECT_TRUE(co_await disk.remove("reactor-2/round"));
        EXPECT_TRUE(co_await node::open_folders(node.world, {{1}}));
    });
    planet.play();
}

TEST(Reactors, AGracefulStopFailsNoWriteOfOtherNodes) {
    ThreeNodes planet(1, 30s);
    planet.set_reactors({3, 3, 3});
    planet.at(15s, [](ThreeNodes& it) { it.planet().node({1}).stop(); });
    planet.run();
    EXPECT_LT(planet.expect_all_write(10, 12s, 1h, 1), 1000);
}

}  // namespace
}  // namespace distkv::scenario::test
