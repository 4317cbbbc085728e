#include "partition/active/peering.h"

#include <gtest/gtest.h>

namespace distkv::partition {
namespace {

constexpr model::Origin kPeerA{{1}, 2};
constexpr model::Origin kPeerB{{2}, 3};
constexpr model::Origin kPeerC{{3}, 4};

model::VersionVector of_a_and_b(std::uint64_t a, std::uint64_t b) {
    model::VersionVector seen;
    seen.raise({{a}, kPeerA});
    seen.raise({{b}, kPeerB});
    return seen;
}

TEST(PeerNews, AStatusCountsOnlyOnceItsWritesAreHere) {
    const GroupState state{.origin = kPeerA, .peers = {kPeerB}};
    PeerStatus status{.peers = {kPeerA}, .seen = of_a_and_b(5, 4)};
    status.closed.raise(kPeerB.region, {9});
    PeerNews news;
    news.add(kPeerB, status, std::nullopt);
    news.count(of_a_and_b(7, 3));
    EXPECT_TRUE(news.settled(state, of_a_and_b(7, 3)).empty());
    EXPECT_EQ(news.closed_by_all(state), Hlc{});
    news.count(of_a_and_b(7, 4));
    EXPECT_EQ(news.settled(state, of_a_and_b(7, 4)), of_a_and_b(5, 4));
    EXPECT_EQ(news.closed_by_all(state), Hlc{9});
}

TEST(PeerNews, NothingSettlesWhileAPeerStillHearsADroppedRegion) {
    const GroupState state{.origin = kPeerA, .peers = {kPeerB}};
    const model::VersionVector seen = of_a_and_b(5, 4);
    PeerNews news;
    news.add(kPeerB, {.peers = {kPeerA, kPeerC}, .seen = seen}, std::nullopt);
    news.count(seen);
    EXPECT_TRUE(news.settled(state, seen).empty());
    news.add(kPeerB, {.peers = {kPeerA}, .seen = seen}, std::nullopt);
    news.count(seen);
    EXPECT_EQ(news.settled(state, seen), seen);
}

TEST(PeerNews, NothingSettlesBeforeANewRegionHasItsCopy) {
    const GroupState state{.origin = kPeerA, .peers = {kPeerB, kPeerC}};
    const model::VersionVector seen = of_a_and_b(5, 4);
    PeerNews news;
    news.add(kPeerB, {.peers = {kPeerA, kPeerC}, .seen = seen}, std::nullopt);
    EXPECT_FALSE(news.has_heard_all(state));
    news.add(kPeerC, {.peers = {kPeerA, kPeerB}}, std::nullopt);
    news.count(seen);
    EXPECT_TRUE(news.has_heard_all(state));
    EXPECT_TRUE(news.settled(state, seen).empty());
}

TEST(PeerNews, ABranchIsNeededUntilAWholePeerHasTheWritesOfDroppedRegionsToo) {
    const GroupState state{.origin = kPeerA, .peers = {kPeerC}};
    const model::VersionVector seen = of_a_and_b(5, 4);
    PeerNews news;
    EXPECT_FALSE(news.has_delivered({.origin = kPeerA}, seen)) << "it has no peer yet";
    news.add(kPeerC, {}, std::nullopt);
    EXPECT_FALSE(news.has_delivered(state, {})) << "the peer has no copy";
    news.add(kPeerC, {.seen = of_a_and_b(5, 3), .is_whole = true}, std::nullopt);
    EXPECT_FALSE(news.has_delivered(state, seen));
    news.add(kPeerC, {.seen = seen, .is_whole = true}, std::nullopt);
    EXPECT_TRUE(news.has_delivered(state, seen));
}

}  // namespace
}  // namespace distkv::partition
