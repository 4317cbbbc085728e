// A region gets its first copy of a busy keyspace over a slow link.
#include <gtest/gtest.h>

#include "scenario/regions/visitor_test.h"

namespace distkv::scenario::test {
namespace {

// Far more is written during the copy than the log keeps for a branch that merely lags.
TEST(SlowCopyLong, TheBranchGoesOnFromTheLogInsteadOfStartingOver) {
    ThreeNodes planet(1, 200s, three_continents(), true);
    planet.configure = [](node::AssemblyOptions& options) {
        options.host.flush_bytes = 256 << 10;
        options.host.laggard_bytes_max = 1 << 20;
    };
    visit_from(planet, 3, 1, [&](Visitor& visitor) -> Task<void> {
        World& world = visitor.node.world;
        RespClient client(world);
        EXPECT_TRUE(co_await client.connect("node-1:6379", 1s));
        std::uint64_t writes = 0;
        const auto write = [&]() -> Task<void> {
            TxnWords words{"SET", fmt::format("{{k}}{}", ++writes % 200),
                           std::string(100'000, ' ')};
            for (std::size_t at = 0; at < words[2].size(); at += 8) {  // It must not compress.
                const std::uint64_t noise = world.rng().next();
                std::memcpy(&words[2][at], &noise, 8);
            }
            EXPECT_TRUE(co_await client.ask(std::move(words), 10s));
        };
        co_await ThreeNodes::set_regions(visitor.node, Regions(1, "us-east"));
        while (writes < 200) {
            co_await write();
        }
        planet.planet().fabric().slow_down(kVirginia, kTokyo, 12);
        const Regions both{"us-east", "asia-pac"};
        co_await ThreeNodes::set_regions(visitor.node, both);
        const auto has_caught_up = [&] {
            const auto& branches =
                visitor.node.directory.state().followers_of(visitor.home_of("k"));
            const auto progress = branches.empty()
                                      ? std::nullopt
                                      : visitor.node.replicator.progress_of(*branches.begin());
            return progress && progress->caught_up;
        };
        for (const auto until = world.mono_now() + 40s;
             world.mono_now() < until && !has_caught_up();) {
            co_await write();
            co_await world.sleep_for(30ms);
        }
        EXPECT_TRUE(has_caught_up());
    });
}

}  // namespace
}  // namespace distkv::scenario::test
