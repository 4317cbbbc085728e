// What people read of elections: who, in which term, after how long; and one line for many.
#include "multiraft/host_test.h"
#include "sim/one_node.h"

namespace distkv::multiraft::rig {
namespace {

// The lines about elections when so many groups of one replica begin.
std::vector<std::string> lines_of(std::uint64_t groups) {
    std::vector<std::string> lines;
    std::uint64_t won = 0;
    sim::Planet planet(sim::one_calm_node(20s), [&](World& world) -> Task<void> {
        const auto host = (co_await Host::open(world, {}, plain_services(world))).value();
        for (std::uint64_t group = 1; group <= groups; ++group) {
            EXPECT_TRUE(
                (co_await host->create(
                     {.group = {group}, .replica = {1}, .membership = {.voters = {{.id = {1}}}}}))
                    .has_value());
        }
        world::Scope tasks(world.scheduler());
        tasks.spawn("run", run_host(*host));
        co_await world.sleep_for(10s);
        won = host->counts().elections_won;
        co_await world.sleep_for(1h);
    });
    planet.stage().diary = [&lines](std::string_view line) {
        if (line.contains("elected")) {
            lines.emplace_back(line.substr(line.find("info")));
        }
    };
    planet.run();
    EXPECT_EQ(won, groups);
    return lines;
}

TEST(Elections, AreTold) {
    const std::vector<std::string> lines = lines_of(1);
    ASSERT_EQ(lines.size(), 1U);
    EXPECT_TRUE(lines[0].starts_with("info leader_elected group=1 node=1 term=1 took_ms="))
        << lines[0];
}

TEST(Elections, OfManyAreOneLine) {
    const std::vector<std::string> lines = lines_of(50);
    ASSERT_EQ(lines.size(), 1U);
    EXPECT_TRUE(lines[0].starts_with("info leaders_elected groups=50 node=1 took_ms_max="))
        << lines[0];
}

}  // namespace
}  // namespace distkv::multiraft::rig
