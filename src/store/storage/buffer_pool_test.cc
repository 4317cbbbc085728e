#include "storage/buffer_pool.h"

#include <gtest/gtest.h>

#include "crdt/types/string.h"

namespace distkv::storage {
namespace {

class SmallPool : public testing::Test {
protected:
    static constexpr std::size_t kBudget = 200'000;
    static constexpr GroupId kLed{1};
    static constexpr PartName kKey{{1}, {100}, "key"};
    static constexpr PartName kField{{1}, {100}, "key", crdt::Tag::kMapField, "field"};

    static LogPlace at(std::uint64_t index, std::uint64_t term = 1) {
        return {term, index, {index}};
    }

    static crdt::KeyState cells(const PartName& part, const std::string& value,
                                const LogPlace& place = at(1)) {
        const model::VersionVector seen;
        crdt::KeyState state;
        state.put(crdt::set_value(state,
                                  part.tag == PartName::kCore ? crdt::Tag::kRegister : part.tag,
                                  part.element, {{place.stamp, {{1}, 1}}, seen}, value));
        return state;
    }
    void load(const PartName& part, const std::string& value) {
        pool_.keep(part, cells(part, value));
    }
    void propose(const LogPlace& place, const PartName& part, const std::string& value) {
        pool_.put_pending(kLed, place, part, cells(part, value, place));
    }
    void apply(const LogPlace& place, const PartName& part, const std::string& value) {
        const KeyChange change{.name = {part.space, part.slot, Bytes(part.key)},
                               .effects = {cells(part, value, place).all()[0]}};
        const Bytes set = encode_change_set({{change}});
        std::vector<EncodedChange> changes;
        ASSERT_TRUE(split_change_set(set, changes));
        pool_.apply(kLed, place, part.space, changes);
    }
    std::string value(const PartName& part, BufferPool::Which which) {
        crdt::KeyState state;
        return pool_.find(part, which, state) == BufferPool::Found::kNothing
                   ? "nothing"
                   : state.all()[0].cell.value;
    }
    std::string applied(const PartName& part) { return value(part, BufferPool::Which::kApplied); }
    std::string newest(const PartName& part) { return value(part, BufferPool::Which::kNewest); }
    void load_another(int number) {
        load({{1}, {7}, std::to_string(number)}, std::string(100, 'x'));
    }

    BufferPool pool_{kBudget};
};

TEST_F(SmallPool, AFollowerPatchesWhatIsThereAndBringsNothingIn) {
    apply(at(2), kKey, "two");
    EXPECT_EQ(applied(kKey), "nothing");
    load(kKey, "two");
    apply(at(3), kKey, "three");
    apply(at(4), kField, "four");
    EXPECT_EQ(applied(kKey), "three");
    EXPECT_EQ(applied(kField), "nothing");
    EXPECT_EQ(pool_.counts().hits, 1U);
    EXPECT_EQ(pool_.counts().misses, 2U);
}

TEST_F(SmallPool, AFollowerForgetsALargePartInsteadOfCopyingIt) {
    load(kKey, std::string(20'000, 'x'));
    load(kField, "one");
    EXPECT_EQ(applied(kField), "one");
    apply(at(2), kKey, "two");
    EXPECT_EQ(applied(kKey), "nothing");
    EXPECT_EQ(applied(kField), "nothing");
}

TEST_F(SmallPool, ReadersSeeEachPendingVersionOnlyOnceItIsApplied) {
    propose(at(2), kKey, "two");
    propose(at(3), kKey, "three");
    EXPECT_EQ(applied(kKey), "nothing");
    EXPECT_FALSE(pool_.find_lone_value(kKey, BufferPool::Which::kApplied));
    ASSERT_EQ(pool_.pending_cores(kLed).size(), 1U);
    EXPECT_EQ(pool_.pending_cores(kLed)[0].second.all()[0].cell.value, "three");
    apply(at(2), kKey, "two");
    EXPECT_EQ(applied(kKey), "two");
    EXPECT_EQ(newest(kKey), "three");
    apply(at(3), kKey, "three");
    EXPECT_EQ(applied(kKey), "three");
    EXPECT_FALSE(pool_.is_pending(kKey));
}

TEST_F(SmallPool, ADeposedLeaderPromotesNothingAtTheNewLeadersIndex) {
    load(kKey, "one");
    propose(at(2), kKey, "ours");
    propose(at(3), kKey, "ours again");
    apply(at(2, 2), kKey, "theirs");
    EXPECT_EQ(applied(kKey), "theirs");
    EXPECT_EQ(newest(kKey), "theirs");
}

TEST_F(SmallPool, AnEntryWhoseVersionsWereDroppedIsPatchedIn) {
    load(kKey, "one");
    propose(at(2), kKey, "two");
    pool_.drop_pending(kLed);
    EXPECT_EQ(newest(kKey), "one");
    apply(at(2), kKey, "two");
    EXPECT_EQ(applied(kKey), "two");
}

TEST_F(SmallPool, PendingVersionsAreNeitherEvictedNorForgotten) {
    const std::string large(2 * kBudget, 'x');
    load(kKey, "one");
    propose(at(2), kKey, large);
    propose(at(2), kField, "two");
    for (int n = 0; n < 3000; ++n) {
        load_another(n);
    }
    pool_.forget(kKey);
    pool_.forget(model::SlotRange{{0}, {model::kSlots}});
    EXPECT_EQ(newest(kKey), large);
    EXPECT_EQ(newest(kField), "two");
    load(kKey, "one");
    apply(at(2), kKey, large);
    EXPECT_EQ(applied(kKey), "nothing")
        << "it is too large to stay, and the older version must not";
}

TEST_F(SmallPool, AVersionThatHasGivenUpItsCellsSendsReadersToTheEngine) {
    const std::string large(20'000, 'x');
    load(kKey, "one");
    propose(at(2), kKey, large);
    propose(at(3), kKey, "three");
    apply(at(2), kKey, large);
    EXPECT_EQ(applied(kKey), "nothing");
    apply(at(3), kKey, "three");
    EXPECT_EQ(applied(kKey), "three");
}

TEST_F(SmallPool, AnElementCountsOnlyWhileItsCoreIsCached) {
    for (const bool is_promoted : {false, true}) {
        load(kKey, "one");
        load(kField, "one");
        EXPECT_EQ(applied(kField), "one");
        pool_.forget(kKey);
        apply(at(2), kField, "skipped");
        is_promoted ? propose(at(3), kKey, "three") : load(kKey, "one");
        apply(at(3), kKey, "three");
        EXPECT_EQ(applied(kKey), "three");
        EXPECT_EQ(applied(kField), "nothing");
    }
}

TEST_F(SmallPool, ForgetsSlotsWithAllThatIsInThem) {
    const PartName beside{{1}, {200}, "beside"};
    for (const PartName& part : {kKey, kField, beside}) {
        load(part, "one");
    }
    pool_.forget(model::SlotRange{{100}, {200}});
    EXPECT_EQ(applied(kKey), "nothing");
    EXPECT_EQ(applied(beside), "one");
    load(kKey, "two");
    EXPECT_EQ(applied(kKey), "two");
    EXPECT_EQ(applied(kField), "nothing");
}

// Any other cell of a key may change the value that clients see.
TEST_F(SmallPool, KnowsAValueThatIsAllThereIs) {
    const auto lone = [this] { return pool_.find_lone_value(kKey, BufferPool::Which::kApplied); };
    const model::VersionVector seen;
    const crdt::Writer writer{{{2}, {{1}, 1}}, seen};
    const crdt::KeyState plain = cells(kKey, "12");
    pool_.keep(kKey, plain);
    EXPECT_EQ(lone().value().bytes, "12");
    EXPECT_EQ(lone().value().version, plain.all()[0].cell.dot);
    for (const crdt::Effects& effects :
         {crdt::string_increment(plain, 1, writer)->effects,
          crdt::string_set(plain, "12", {.expires_ms = 5000}, writer)->effects,
          crdt::key_remove(plain, writer)->effects}) {
        pool_.keep(kKey, crdt::cleared(plain, effects));
        EXPECT_FALSE(lone());
    }
}

TEST_F(SmallPool, StaysInItsBudgetAndKeepsWhatIsAskedFor) {
    load(kKey, "wanted");
    for (int n = 0; n < 2000; ++n) {
        load_another(n);
        ASSERT_LE(pool_.counts().bytes, kBudget);
        ASSERT_EQ(applied(kKey), "wanted") << n;
    }
    EXPECT_GT(pool_.counts().evicted, 1000U);
    EXPECT_GT(pool_.counts().parts, 100U);
}

TEST_F(SmallPool, ItsCheckFindsAVersionThatDiffersFromItsEntry) {
    pool_.check_promotions();
    load(kKey, "one");
    propose(at(2), kKey, "two");
    EXPECT_DEATH(apply(at(2), kKey, "other"), "same cells as a follower");
}

}  // namespace
}  // namespace distkv::storage
