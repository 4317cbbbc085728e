#include <gtest/gtest.h>

#include "base/mutant.h"
#include "partition/write/overlay.h"
#include "storage/packed_state.h"

namespace distkv::partition {
namespace {

using model::ProposalId;

const base::Bytes kOne = "one";
const base::Bytes kTwo = "two";

crdt::KeyState state_with(std::size_t bytes) {
    crdt::KeyState state;
    state.summary.bytes = bytes;  // Only to tell states apart.
    return state;
}

base::Bytes packed(const crdt::KeyState& state) {
    base::Encoder out;
    storage::pack(state, out);
    return out.view();
}

TEST(Overlay, FindsWhatIsOnTheWayAsItWasPutLast) {
    Overlay overlay;
    EXPECT_TRUE(overlay.empty());
    EXPECT_EQ(overlay.find(kOne), std::nullopt);
    overlay.put(5, kOne, state_with(1));
    overlay.put(7, kOne, state_with(2));
    ASSERT_NE(overlay.find(kOne), std::nullopt);
    EXPECT_EQ(overlay.find(kOne), packed(state_with(2)));
    EXPECT_EQ(overlay.find(kTwo), std::nullopt);
    EXPECT_FALSE(overlay.empty());
}

TEST(Overlay, WhatIsAppliedGoesUnlessMoreIsOnTheWay) {
    Overlay overlay;
    overlay.put(5, kOne, state_with(1));
    overlay.put(6, kTwo, state_with(1));
    overlay.put(7, kOne, state_with(2));
    overlay.applied(4);
    EXPECT_NE(overlay.find(kTwo), std::nullopt);
    overlay.applied(6);
    EXPECT_NE(overlay.find(kOne), std::nullopt);
    EXPECT_EQ(overlay.find(kTwo), std::nullopt);
    overlay.applied(7);
    EXPECT_TRUE(overlay.empty());
}

TEST(Overlay, OneEntryMayChangeAKeyTwice) {
    Overlay overlay;
    overlay.put(5, kOne, state_with(1));
    overlay.put(5, kOne, state_with(2));
    EXPECT_EQ(overlay.find(kOne), packed(state_with(2)));
    overlay.applied(5);
    EXPECT_TRUE(overlay.empty());
}

TEST(Overlay, ARequestIsFoundUntilItIsApplied) {
    Overlay overlay;
    overlay.put(5, ProposalId{1, 1, 10});
    overlay.put(6, ProposalId{1, 1, 11});
    EXPECT_EQ(overlay.find(ProposalId{1, 1, 10}), 5U);
    EXPECT_EQ(overlay.find(ProposalId{1, 2, 10}), std::nullopt);
    EXPECT_FALSE(overlay.empty());
    overlay.applied(5);
    EXPECT_EQ(overlay.find(ProposalId{1, 1, 10}), std::nullopt);
    EXPECT_EQ(overlay.find(ProposalId{1, 1, 11}), 6U);
    overlay.applied(9);
    EXPECT_TRUE(overlay.empty());
}

// Otherwise each of them would wait for the previous one.
TEST(Overlay, RequestsWithoutANameAreNoRepetitionsOfEachOther) {
    Overlay overlay;
    overlay.put(5, ProposalId{});
    EXPECT_EQ(overlay.find(ProposalId{}), std::nullopt);
    EXPECT_TRUE(overlay.empty());
}

#if DISTKV_MUTANTS
TEST(OverlayMutants, NothingOnTheWayIsSeen) {
    const base::PlantedBug bug("partition_ignores_overlay");
    Overlay overlay;
    overlay.put(5, kOne, state_with(1));
    EXPECT_EQ(overlay.find(kOne), std::nullopt);
}
#endif

}  // namespace
}  // namespace distkv::partition
