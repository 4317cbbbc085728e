#include "node/settings/memory.h"

#include <gtest/gtest.h>

namespace distkv::node {
namespace {

// Returns the limit and its shares in MiB, or the error.
std::string shares_of(const std::string& toml, std::uint64_t offered_mib,
                      std::size_t reactors = 1) {
    const auto settings = parse_settings("[node]\ndata = '/data'\n[memory]\n" + toml, "f", {});
    if (!settings) {
        return settings.error().detail;
    }
    const auto shares = divide_memory(*settings, offered_mib << 20, reactors);
    return !shares ? shares.error().detail
                   : fmt::format("{}: cache {}, keys {}, writes {}, in flight {}",
                                 shares->limit >> 20, shares->cache >> 20, shares->keys >> 20,
                                 shares->writes >> 20, shares->in_flight >> 20);
}

// docs/operate/memory.md has the same table.
TEST(Memory, TheLimitIsDivided) {
    EXPECT_EQ(shares_of("limit = '512MiB'", 9999),
              "512: cache 48, keys 19, writes 33, in flight 2");
    EXPECT_EQ(shares_of("", 1280), "1280: cache 48, keys 24, writes 36, in flight 160");
    EXPECT_EQ(shares_of("", 2048), "2048: cache 164, keys 164, writes 164, in flight 256");
    EXPECT_EQ(shares_of("", 4096, 2), "4096: cache 328, keys 328, writes 328, in flight 512");
    EXPECT_EQ(shares_of("", 8192, 4), "8192: cache 794, keys 794, writes 384, in flight 1024");
}

TEST(Memory, EachLimitThatIsAllowedCanBeDivided) {
    for (std::size_t reactors = 1; reactors <= base::limits::kReactorsMax; ++reactors) {
        const std::uint64_t least = reactors == 1 ? kMemoryBytesMin : reactors * kReactorBytes;
        for (std::uint64_t limit = least; limit < 64 * least; limit += limit / 7) {
            Settings settings;
            settings.memory_bytes = limit;
            const auto shares = divide_memory(settings, 0, reactors);
            ASSERT_TRUE(shares) << reactors << " reactors: " << shares.error().detail;
            EXPECT_EQ(shares->limit, limit);
            EXPECT_GE(shares->in_flight, limit < kReactorBytes ? 0 : settings.reply_bytes);
        }
    }
}

TEST(Memory, ACacheThatIsSetLeavesTheRestToTheOther) {
    EXPECT_TRUE(shares_of("limit = '2GiB'\ncache = '100MiB'", 0).contains("cache 100, keys 228"));
    EXPECT_TRUE(shares_of("limit = '2GiB'\nkeys = '100MiB'", 0).contains("cache 228, keys 100"));
}

TEST(Memory, ALimitThatIsSetRefusesWhatDoesNotFit) {
    EXPECT_TRUE(shares_of("limit = '511MiB'", 0).contains("from 512MiB"));
    EXPECT_TRUE(shares_of("limit = '2GiB'", 0, 3).contains("(node.reactors); use 3840MiB"));
    EXPECT_TRUE(shares_of("limit = '2GiB'\ncache = '256MiB'\nkeys = '256MiB'", 0)
                    .contains("leaves 328MiB for memory.cache and memory.keys, which take 512MiB"));
    EXPECT_TRUE(
        shares_of("limit = '2GiB'\n[limits]\nin_flight = '2GiB'", 0).contains("leaves 0MiB"));
}

TEST(Memory, WithoutALimitAllSettingsOfRelease1Work) {
    EXPECT_EQ(shares_of("cache = '4GiB'", 1280),
              "9377: cache 4096, keys 256, writes 384, in flight 160");
    EXPECT_TRUE(shares_of("[limits]\nin_flight = '1GiB'", 1280)
                    .contains("cache 256, keys 256, writes 384, in flight 1024"));
    EXPECT_TRUE(shares_of("cache = '48MiB'\nkeys = '1MiB'", 100, 4).contains("cache 192, keys 1,"));
    EXPECT_TRUE(
        shares_of("[limits]\nreply = '4GiB'", 1280).ends_with("writes 384, in flight 4096"));
    EXPECT_TRUE(shares_of("", 100).starts_with("512: "));
    EXPECT_TRUE(shares_of("", 100, 4).starts_with("5924: cache 256, keys 256"));
}

}  // namespace
}  // namespace distkv::node
