// Tests the identity of a data directory, also after crashes and damage.
#include "node/joining/identity.h"

#include <gtest/gtest.h>

#include "base/crc32c.h"
#include "sim/one_node.h"

namespace distkv::node {
namespace {

using sim::Planet;

Settings settings_of(const std::string& region = "eu-west", const std::string& cluster = "") {
    Settings settings;
    settings.data = "/data";
    settings.region = region;
    settings.cluster_name = cluster;
    return settings;
}

Membership membership() {
    return {.cluster = {0x0123456789abcdef},
            .cluster_name = "shop",
            .node = {3},
            .region = "eu-west",
            .seats = {{{1}, {1}, "10.0.0.1:7400", {}}, {{2}, {4}, "[fe80::1]:7400", {}}}};
}

Identity golden() {
    Identity identity{.incarnation = {}, .member = membership()};
    for (std::uint8_t i = 0; i < 16; ++i) {
        identity.incarnation.bytes[i] = i;
    }
    return identity;
}

// Runs a node's program once, on a disk of its own.
void on_a_disk(const std::function<Task<void>(World&)>& program) {
    EXPECT_TRUE(sim::run_on_one_node(program));
}

Task<void> write(World& world, std::string name, std::string text) {
    EXPECT_TRUE(co_await world.disk().replace(std::move(name), std::move(text)));
}

// ---- The text

constexpr std::string_view kGolden =
    "DistKV data directory, format 16\n"
    "incarnation 000102030405060708090a0b0c0d0e0f\n"
    "cluster 81985529216486895 shop\n"
    "node 3\n"
    "region eu-west\n"
    "feature_level 1\n"
    "seat 1 1 10.0.0.1:7400\n"
    "seat 2 4 [fe80::1]:7400\n"
    "checksum 48ceb812\n";

TEST(IdentityText, GoldenAndDamaged) {
    const std::string text = encode(golden());
    EXPECT_EQ(text, kGolden);
    EXPECT_EQ(decode_identity(text).value(), golden());
    for (std::size_t i = 0; i < text.size() * 8; ++i) {
        std::string damaged = text;
        damaged[i / 8] = static_cast<char>(damaged[i / 8] ^ (1 << (i % 8)));
        const auto found = decode_identity(damaged);
        EXPECT_TRUE(!found && found.error().code == Errc::kCorrupt) << "bit " << i;
    }
    for (std::size_t size = 0; size < text.size(); ++size) {
        EXPECT_FALSE(decode_identity(text.substr(0, size))) << size;
    }
}

std::string with_checksum(const std::string& lines) {
    char sum[9];
    std::snprintf(sum, sizeof sum, "%08x", base::crc32c(lines));
    return lines + "checksum " + sum + "\n";
}

TEST(IdentityText, OfAnotherFormatIsRefusedByName) {
    for (const std::string format : {"15", "17"}) {
        const auto found =
            decode_identity(with_checksum("DistKV data directory, format " + format + "\nnew 1\n"));
        ASSERT_FALSE(found);
        EXPECT_EQ(found.error().code, Errc::kInvalid);
        EXPECT_TRUE(found.error().detail.starts_with("the directory has format " + format +
                                                     ", and this program reads only format 16."));
    }
}

TEST(IdentityText, WithARightChecksumMustStillMakeSense) {
    const std::string title = "DistKV data directory, format 16\n";
    const std::string drawn = title + "incarnation 000102030405060708090a0b0c0d0e0f\n";
    EXPECT_TRUE(decode_identity(with_checksum(drawn)));
    for (const std::string& lines :
         {std::string(), title, drawn + "\n", drawn + "node 3\n", drawn + drawn,
          title + "incarnation 00000000000000000000000000000000\n",
          drawn + "cluster 1 shop\nnode 0\nregion here\nfeature_level 1\n",
          drawn + "cluster 1 My Shop\nnode 1\nregion here\nfeature_level 1\n",
          drawn + "cluster 1 shop\nnode 1\nregion here\nfeature_level 1\nseat 1 1 nowhere\n",
          drawn + "cluster 1 shop\nnode 01\nregion here\nfeature_level 1\n"}) {
        EXPECT_FALSE(decode_identity(with_checksum(lines))) << lines;
    }
}

// ---- The directory

TEST(Identity, IsDrawnOnceAndKeptThroughJoining) {
    on_a_disk([](World& world) -> Task<void> {
        const auto prepared = co_await open_identity(world, settings_of());
        EXPECT_TRUE(prepared && !prepared->member);
        // After a failed attempt to join, the next may name another region or cluster.
        Identity identity = (co_await open_identity(world, settings_of("us-east", "any"))).value();
        EXPECT_EQ(identity, *prepared);
        identity.member = membership();
        EXPECT_TRUE(co_await save_identity(world, identity));
        EXPECT_EQ((co_await open_identity(world, settings_of())).value(), identity);
        EXPECT_EQ((co_await open_identity(world, settings_of("eu-west", "shop"))).value(),
                  identity);
    });
}

TEST(Identity, OfAnotherClusterOrRegionIsRefused) {
    on_a_disk([](World& world) -> Task<void> {
        EXPECT_TRUE(co_await save_identity(world, golden()));
        const auto cluster = co_await open_identity(world, settings_of("eu-west", "store"));
        EXPECT_EQ(cluster.error().code, Errc::kInvalid);
        EXPECT_EQ(cluster.error().detail,
                  "/data belongs to a node of cluster shop, and the settings say store; use shop, "
                  "or an empty directory for a new node");
        const auto region = co_await open_identity(world, settings_of("us-east"));
        EXPECT_TRUE(region.error().detail.contains("region eu-west, and the settings say us-east"));
    });
}

TEST(Identity, FilesOfSomebodyElseAreNotTouched) {
    on_a_disk([](World& world) -> Task<void> {
        co_await write(world, "lost+found/x", "");
        co_await write(world, "thesis.txt", "all my work");
        const auto found = co_await open_identity(world, settings_of());
        EXPECT_EQ(found.error().code, Errc::kInvalid);
        EXPECT_TRUE(found.error().detail.starts_with("/data has files, such as \"thesis.txt\", "));
        EXPECT_EQ((co_await world.disk().list("")).value(),
                  (std::vector<std::string>{"lost+found/", "thesis.txt"}));
        EXPECT_TRUE(co_await world.disk().remove("thesis.txt"));
        EXPECT_TRUE(co_await open_identity(world, settings_of()));
    });
}

TEST(Identity, ThatCannotBeReadNamesTheFile) {
    on_a_disk([](World& world) -> Task<void> {
        co_await write(world, "identity", "DistKV data directory, format 16\n");
        const auto damaged = co_await open_identity(world, settings_of());
        EXPECT_EQ(damaged.error().code, Errc::kCorrupt);
        EXPECT_EQ(damaged.error().detail,
                  "/data/identity cannot be read: its checksum does not "
                  "match: it is damaged, or was changed by hand");
        co_await write(world, "identity", std::string(100'000, 'x'));
        EXPECT_FALSE(co_await open_identity(world, settings_of()));
    });
}

TEST(Identity, OfAHigherFeatureLevelIsRefusedByWhoKnowsLess) {
    on_a_disk([](World& world) -> Task<void> {
        Identity identity = golden();
        identity.member->feature_level = model::kFeatureLevelMadeUp;
        EXPECT_TRUE(co_await save_identity(world, identity));
        Settings upgraded = settings_of();
        upgraded.feature_level_max = model::kFeatureLevelMadeUp;
        EXPECT_EQ((co_await open_identity(world, upgraded)).value(), identity);
        Settings held_back = settings_of();
        held_back.feature_level_max = 1;
        const auto refused = co_await open_identity(world, held_back);
        EXPECT_EQ(refused.error().code, Errc::kInvalid);
        EXPECT_EQ(refused.error().detail,
                  "/data has been at feature level 200, and this node knows only 1 "
                  "(cluster.feature_level_max); use 200");
        EXPECT_TRUE((co_await open_identity(world, settings_of()))
                        .error()
                        .detail.contains("its program is too old; use a later one"));
    });
}

TEST(Identity, ThatNobodyCouldReadIsNotWritten) {
    on_a_disk([](World& world) -> Task<void> {
        Identity identity = golden();
        identity.member->seats[0].endpoint = "10.0.0.1:7400\nnode 7";
        EXPECT_EQ((co_await save_identity(world, identity)).error().code, Errc::kInvalid);
        identity = golden();
        identity.member->seats.resize(directory::kNodesMax, identity.member->seats[0]);
        identity.member->seats.back().endpoint = std::string(250, 'x') + ":7400";
        EXPECT_TRUE(co_await save_identity(world, identity));
        EXPECT_EQ((co_await open_identity(world, settings_of())).value(), identity);
    });
}

// ---- Crashes. A node opens its directory, joins, and learns of more and more seats until the
// power fails. Afterwards it must have the same identity, and know at least what it had saved.

struct Life {
    std::optional<Identity> said;  // The last result of an open or a save.
    std::size_t asked = 0;         // The seats in the last attempt to save.
    int starts = 0;
    bool differs = false;
};

std::size_t seats_of(const Identity& identity) {
    return identity.member ? identity.member->seats.size() : 0;
}

Task<void> live(World& world, Life& life) {
    const bool again = ++life.starts > 1;
    Identity identity = (co_await open_identity(world, settings_of())).value();
    if (again) {
        life.differs = (life.said && (identity.incarnation != life.said->incarnation ||
                                      seats_of(identity) < seats_of(*life.said))) ||
                       seats_of(identity) > life.asked;
        co_await world.sleep_for(1h);
    }
    life.said = identity;
    identity.member = membership();
    identity.member->seats.clear();
    while (seats_of(identity) < directory::kNodesMax) {
        identity.member->seats.push_back({{1}, {1}, "10.0.0.1:7400", {}});
        life.asked = seats_of(identity);
        EXPECT_TRUE(co_await save_identity(world, identity));
        life.said = identity;
    }
    co_await world.sleep_for(1h);
}

struct Crashes {
    int before_any = 0;  // Crashes, by the state that the node knew.
    int prepared = 0;
    int member = 0;
    int differed = 0;
};

Crashes crash_at_many_moments() {
    Crashes crashes;
    for (std::uint64_t seed = 0; seed < 300; ++seed) {
        Life life;
        Planet planet(sim::one_calm_node(20s, seed),
                      [&](World& world) { return live(world, life); });
        sim::Node& node = planet.node({1});
        const Duration crash_after = 1us + 17us * seed;
        planet.stage().events.schedule_in(crash_after, [&] {
            node.crash();
            ++(!life.said          ? crashes.before_any
               : life.said->member ? crashes.member
                                   : crashes.prepared);
        });
        planet.stage().events.schedule_in(crash_after + 1s, [&node] { node.start(); });
        planet.run();
        EXPECT_EQ(life.starts, 2);
        crashes.differed += life.differs ? 1 : 0;
    }
    return crashes;
}

TEST(Identity, SurvivesACrashAtAnyMoment) {
    const Crashes crashes = crash_at_many_moments();
    EXPECT_EQ(crashes.differed, 0);
    EXPECT_GT(crashes.before_any, 10);
    EXPECT_GT(crashes.prepared, 10);
    EXPECT_GT(crashes.member, 100);
}

#if DISTKV_MUTANTS
TEST(Identity, ThatIsNotKeptIsNoticedAfterACrash) {
    const base::PlantedBug bug("node_forgets_incarnation");
    EXPECT_GT(crash_at_many_moments().differed, 0);
}
#endif

}  // namespace
}  // namespace distkv::node
