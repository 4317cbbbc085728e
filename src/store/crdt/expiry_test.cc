#include <gtest/gtest.h>

#include "crdt/elements_test.h"
#include "crdt/replica_test.h"
#include "crdt/types/string.h"
#include "crdt/writer.h"

namespace distkv::crdt {
namespace {

std::uint64_t ms_of(const Replica& replica) {
    return replica.now().micros() / 1000;
}

std::optional<std::uint64_t> expiry(const Replica& replica) {
    return expiry_of(replica.state, replica.now()).at_ms;
}

// Both regions have the key, without an expiry.
class SharedKey : public TwoRegions {
protected:
    SharedKey() {
        EXPECT_TRUE(a.run(setting("x")));
        exchange();
        start = ms_of(a);
    }

    std::uint64_t start = 0;
};

TEST(Expiry, AKeyGoesWhenItsTimeHasCome) {
    Replica a(1);
    EXPECT_FALSE(a.run(expire_at, 5)->reply);  // No such key.
    ASSERT_TRUE(a.run(setting("x")));
    EXPECT_TRUE(a.run(expire_at, ms_of(a) + 10)->reply);
    a.wait_ms(9);
    EXPECT_EQ(*string_get(a.state, a.now()), "x");
    a.wait_ms(1);
    EXPECT_EQ(*string_get(a.state, a.now()), std::nullopt);
    EXPECT_EQ(expiry_of(a.state, a.now()), Expiry{});
    EXPECT_FALSE(a.run(persist)->reply);
    ASSERT_TRUE(a.run(setting("y", {.keeps_ttl = true})));  // Nothing to keep.
    EXPECT_EQ(expiry_of(a.state, a.now()), (Expiry{.exists = true}));
}

TEST(Expiry, ATimeThatHasComeDeletes) {
    Replica a(1);
    ASSERT_TRUE(a.run(setting("x")));
    EXPECT_TRUE(a.run(expire_at, 0)->reply);
    EXPECT_EQ(type_at(a.state, a.now()), Type::kNone);
}

TEST_F(SharedKey, TheLongestWinsBetweenConcurrentSettings) {
    ASSERT_TRUE(a.run(expire_at, start + 100));
    ASSERT_TRUE(b.run(expire_at, start + 50));
    exchange();
    EXPECT_EQ(expiry(a), start + 100);
    ASSERT_TRUE(b.run(expire_at, start + 20));  // Has seen both.
    exchange();
    EXPECT_EQ(expiry(a), start + 20);
}

TEST_F(SharedKey, ToPersistBeatsWhatIsConcurrent) {
    ASSERT_TRUE(a.run(expire_at, start + 100));
    exchange();
    EXPECT_TRUE(a.run(persist)->reply);
    ASSERT_TRUE(b.run(expire_at, start + 200));
    exchange();
    EXPECT_EQ(expiry(a), std::nullopt);
    ASSERT_TRUE(b.run(expire_at, start + 70));
    exchange();
    EXPECT_EQ(expiry(a), start + 70);
}

TEST_F(SharedKey, AValueWrittenAnewHasNone) {
    ASSERT_TRUE(a.run(expire_at, start + 100));
    exchange();
    ASSERT_TRUE(b.run(setting("y", {.keeps_ttl = true})));
    exchange();
    EXPECT_EQ(expiry(a), start + 100);
    ASSERT_TRUE(b.run(setting("z")));
    exchange();
    EXPECT_EQ(expiry(a), std::nullopt);
}

TEST_F(SharedKey, TheTtlIsKeptOverAnotherType) {
    ASSERT_TRUE(a.run(key_remove));
    ASSERT_TRUE(a.run(putting(Tag::kMapField, "f", "v")));
    ASSERT_TRUE(a.run(expire_at, start + 100));
    ASSERT_TRUE(a.run(setting("x", {.keeps_ttl = true})));
    exchange();
    EXPECT_EQ(expiry(b), start + 100);
    EXPECT_EQ(*string_get(b.state, b.now()), "x");
}

TEST_F(SharedKey, AWriteToAnExpiredKeyDeletesWhatWasThere) {
    ASSERT_TRUE(a.run(expire_at, start + 10));
    exchange();
    b.wait_ms(10);
    ASSERT_TRUE(b.run(string_increment, 5));
    exchange();
    EXPECT_EQ(*string_get(a.state, a.now()), "5");
    EXPECT_EQ(expiry(a), std::nullopt);
}

}  // namespace
}  // namespace distkv::crdt
