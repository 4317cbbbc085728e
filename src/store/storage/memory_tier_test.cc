#include "storage/memory_tier.h"

#include <utility>

#include <gtest/gtest.h>

#include "crdt/types/string.h"
#include "crdt/writer.h"
#include "storage/version_key.h"

namespace distkv::storage {
namespace {

using crdt::KeyState;
using crdt::Tag;
using model::KeyName;

constexpr model::Origin kWriter{{1}, 0};

KeyName name(int number) {
    return {{1}, {2}, "key" + std::to_string(number)};
}

class Writing {
public:
    explicit Writing(MemoryTier& tier) : tier_(tier) {}

    void set(const KeyName& key, KeyState& state, Tag tag, const std::string& element,
             std::string value) {
        take(key, state, {crdt::set_value(state, tag, element, writer(), std::move(value))});
    }
    void take(const KeyName& key, KeyState& state, const crdt::Effects& effects) {
        const base::Bytes encoded = encode_change_set({{merge_into(state, key, effects)}});
        std::vector<EncodedChange> changes;
        ASSERT_TRUE(split_change_set(encoded, changes));
        tier_.apply(key.space, changes.at(0));
        for (const crdt::Effect& effect : effects) {
            seen_.raise(effect.cell.dot);
        }
    }
    crdt::Writer writer() { return {{{++clock_}, kWriter}, seen_}; }

private:
    MemoryTier& tier_;
    model::VersionVector seen_;
    std::uint64_t clock_ = 0;
};

TEST(MemoryTier, WritesUpdateWhatIsThereAndBringNothingIn) {
    MemoryTier tier(1 << 20);
    Writing writing(tier);
    KeyState state;
    writing.set(name(1), state, Tag::kRegister, "", "one");
    EXPECT_FALSE(tier.find(name(1)).has_value());
    tier.keep(name(1), {}, state);
    ASSERT_TRUE(tier.find(name(1)).has_value());
    writing.set(name(1), state, Tag::kRegister, "", "two");
    EXPECT_EQ(tier.find(name(1))->group(Tag::kRegister).front().cell.value, "two");
    EXPECT_EQ(tier.counts().hits, 2U);
    EXPECT_EQ(tier.counts().misses, 1U);
}

// Any other cell of a key may change the value that clients see.
TEST(MemoryTier, KnowsAValueThatIsAllThereIs) {
    MemoryTier tier(1 << 20);
    Writing writing(tier);
    const KeyName key = name(1);
    const auto lone = [&] { return tier.find_lone_value(key.space, key.slot, key.key); };
    KeyState state;
    const auto set = [&](crdt::StringSet options) {
        writing.take(key, state, crdt::string_set(state, "12", options, writing.writer())->effects);
    };
    set({});
    EXPECT_FALSE(lone()) << "it is not here";
    tier.keep(key, {}, state);
    ASSERT_TRUE(lone());
    EXPECT_EQ(lone()->bytes, "12");
    EXPECT_EQ(lone()->version, state.group(Tag::kRegister).front().cell.dot);
    writing.take(key, state, crdt::string_increment(state, 1, writing.writer())->effects);
    EXPECT_FALSE(lone()) << "something was added";
    set({});
    set({.expires_ms = 5000});
    EXPECT_FALSE(lone()) << "it goes by itself";
    writing.take(key, state, crdt::key_remove(state, writing.writer())->effects);
    EXPECT_FALSE(lone()) << "it is gone";
}

TEST(MemoryTier, ElementsComeOneByOneAndGoWithTheirKey) {
    MemoryTier tier(1 << 20);
    Writing writing(tier);
    KeyState state;
    const Want want{.elements = {{Tag::kMapField, "f"}}};
    const Want other{.elements = {{Tag::kMapField, "g"}}};
    writing.set(name(1), state, Tag::kMapField, "f", "1");
    tier.keep(name(1), want, state);
    EXPECT_FALSE(tier.find(name(1), other).has_value());
    writing.set(name(1), state, Tag::kMapField, "g", "2");  // A write does not cache it.
    EXPECT_FALSE(tier.find(name(1), other).has_value());
    writing.set(name(1), state, Tag::kMapField, "f", "3");
    const auto found = tier.find(name(1), want);
    ASSERT_TRUE(found.has_value());
    EXPECT_EQ(found->group(Tag::kMapField, "f").front().cell.value, "3");
    EXPECT_EQ(found->summary, state.summary);  // Kept up to date by the write of g, too.
    tier.forget(model::SlotRange{{0}, {model::kSlots}});
    tier.keep(name(1), {}, state);
    EXPECT_FALSE(tier.find(name(1), want).has_value());  // Its element went with the old core.
}

TEST(MemoryTier, ForgetsSlotsWithAllThatIsInThem) {
    constexpr std::size_t kBudget = 100'000;
    MemoryTier tier(kBudget);
    Writing writing(tier);
    const Want want{.elements = {{Tag::kMapField, "f"}}};
    const KeyName in{{1}, {100}, "in"};
    const KeyName beside{{1}, {200}, "beside"};
    KeyState state;
    KeyState other;
    for (const auto& [key, its] : {std::pair(in, &state), std::pair(beside, &other)}) {
        writing.set(key, *its, Tag::kMapField, "f", "1");
        tier.keep(key, want, *its);
        ASSERT_TRUE(tier.find(key, want).has_value());
    }
    tier.forget(model::SlotRange{{100}, {200}});
    EXPECT_FALSE(tier.find(in).has_value());
    EXPECT_TRUE(tier.find(beside, want).has_value());
    writing.set(in, state, Tag::kMapField, "f", "2");  // Caches nothing.
    EXPECT_FALSE(tier.find(in).has_value());
    tier.keep(in, {}, state);
    EXPECT_TRUE(tier.find(in).has_value());
    EXPECT_FALSE(tier.find(in, want).has_value());  // Its element is outdated.
    tier.keep(in, want, state);
    EXPECT_EQ(tier.find(in, want)->group(Tag::kMapField, "f").front().cell.value, "2");
}

TEST(MemoryTier, WhereNothingWasAddedTheCoreIsAllThatADeletionNeeds) {
    MemoryTier tier(1 << 20);
    Writing writing(tier);
    KeyState state;
    writing.set(name(1), state, Tag::kRegister, "", "one");
    writing.set(name(1), state, Tag::kMember, "m", "");
    tier.keep(name(1), {}, state);
    EXPECT_TRUE(tier.find(name(1), {.amounts = true}).has_value());
    EXPECT_FALSE(tier.find(name(1), {.whole = true}).has_value());
    writing.set(name(1), state, Tag::kMapField, "f", "1");  // A field may be incremented.
    EXPECT_FALSE(tier.find(name(1), {.amounts = true}).has_value());
}

TEST(MemoryTier, StaysInItsBudgetAndKeepsWhatIsAskedFor) {
    constexpr std::size_t kBudget = 200'000;
    MemoryTier tier(kBudget);
    Writing writing(tier);
    for (int i = 0; i < 2000; ++i) {
        KeyState state;
        writing.set(name(i), state, Tag::kRegister, "", std::string(100, 'x'));
        tier.keep(name(i), {}, state);
        ASSERT_LE(tier.counts().bytes, kBudget);
        EXPECT_TRUE(tier.find(name(0)).has_value()) << i;  // Asked for all the time.
    }
    EXPECT_GT(tier.counts().evicted, 1000U);
    EXPECT_GT(tier.counts().parts, 100U);
    KeyState large;
    writing.set(name(5000), large, Tag::kRegister, "", std::string(kBudget / 4, 'x'));
    tier.keep(name(5000), {}, large);
    EXPECT_FALSE(tier.find(name(5000)).has_value());
}

}  // namespace
}  // namespace distkv::storage
