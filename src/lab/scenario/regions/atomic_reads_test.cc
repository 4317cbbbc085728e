// MGET and EXISTS below quorum, in a keyspace with atomic=keyspace. Its home is in Virginia.
#include "scenario/regions/globe_test.h"

namespace distkv::scenario::test {
namespace {

TEST(AtomicReads, TakeASnapshotOfTheNearestBranchesAndNeedNoHome) {
    Globe planet(1);
    planet.tell(3, [&](Globetrotter& tokyo) -> Task<void> {
        co_await tokyo.set("atomic", R"("keyspace")");
        const auto write = [&]() -> Task<void> {
            for (int n = 0;; ++n) {
                co_await tokyo.at(1, fmt::format("MSET a {0} b {0} c {0} d {0}", n));
            }
        };
        world::Scope writer(tokyo.node.world.scheduler());
        writer.spawn("writer", write());
        co_await tokyo.node.world.sleep_for(3s);
        for (const std::string level : {"session", "eventual", "bounded 5s"}) {
            for (int n = 0; n < 100; ++n) {
                const std::string said = co_await tokyo.at(3, "WITH " + level + " MGET a b c d");
                EXPECT_EQ(said, fmt::format("[{0}, {0}, {0}, {0}]", std::atoi(said.c_str() + 1)));
                co_await tokyo.node.world.sleep_for(13ms);
            }
        }
        writer.cancel();
        co_await tokyo.node.world.sleep_for(3s);

        planet.cut(kTokyo, kVirginia);
        planet.cut(kTokyo, kIreland);
        co_await tokyo.node.world.sleep_for(3s);
        for (const std::string level : {"session", "eventual"}) {
            EXPECT_EQ(co_await tokyo.say("WITH " + level + " EXISTS a b c d"), "4");
            EXPECT_LT(tokyo.took, 20ms);
        }
        EXPECT_SAYS(co_await tokyo.say("WITH bounded 1s ONLAG fail EXISTS a b c d"), "LAGGING");
    });
    planet.play();
}

}  // namespace
}  // namespace distkv::scenario::test
