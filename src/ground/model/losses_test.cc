#include <gtest/gtest.h>

#include "model/session_token.h"

namespace distkv::model {
namespace {

Losses loss_of_default(std::size_t keyspaces = 1) {
    return {.all = {{9, "default", {100}}}, .latest = 9, .keyspaces = keyspaces};
}

TEST(Losses, OnlyASessionBeyondTheCutoffIsToldAndCutBack) {
    for (const std::uint64_t seen : {100, 101}) {
        SessionToken session{{seen}, 0};
        EXPECT_EQ(loss_of_default().check(session, "default").has_value(), seen == 101);
        EXPECT_EQ(session, (SessionToken{{100}, 9}));
    }
}

TEST(Losses, ADroppedRegionIsForgottenUnlessAnotherKeyspaceHasIt) {
    for (const bool writes_elsewhere : {false, true}) {
        Losses losses = loss_of_default();
        losses.all[0].region = {3};
        losses.all[0].writes_elsewhere = writes_elsewhere;
        SessionToken session{{200}, 0};
        session.regions.raise({2}, {200});
        session.regions.raise({3}, {100});
        EXPECT_EQ(losses.checked_for(session), 9U);
        session.regions.raise({3}, {101});
        EXPECT_TRUE(losses.check(session, "default"));
        EXPECT_EQ(session.seen, Hlc{200});
        EXPECT_EQ(session.regions.of({2}), Hlc{200});
        EXPECT_EQ(session.regions.of({3}), Hlc{writes_elsewhere ? 101U : 0U});
        EXPECT_FALSE(losses.check(session, "default"));
    }
}

TEST(Losses, OtherKeyspacesKeepTheirPromise) {
    SessionToken session{{200}, 0};
    EXPECT_FALSE(loss_of_default(2).check(session, "bank"));
    EXPECT_TRUE(loss_of_default(2).check(session, "default"));
    EXPECT_EQ(session, (SessionToken{{200}, 9}));
}

TEST(Losses, AParentAnswersForItsChild) {
    Losses losses = loss_of_default(3);
    losses.all[0].parent = "shop";
    SessionToken session{{200}, 0};
    EXPECT_FALSE(losses.check(session, "bank"));
    EXPECT_TRUE(losses.check(session, "shop"));
    EXPECT_FALSE(losses.check(session, "default"));
}

TEST(Losses, JoiningTokensNeitherHidesNorInventsALoss) {
    EXPECT_EQ(loss_of_default().join({{50}, 0}, {{300}, 9}), (SessionToken{{300}, 9}));
    EXPECT_EQ(loss_of_default().join({{150}, 0}, {{300}, 9}), (SessionToken{{300}, 0}));
    // This node has not heard of the failover yet.
    EXPECT_EQ(Losses().join({}, {{300}, 9}), (SessionToken{{300}, 9}));
}

TEST(Losses, AStandbyThatTakesOverConcernsOnlyWritesAtTheLevelQuorum) {
    const Losses losses{.all = {{9, "default", {100}, true}}, .latest = 9, .keyspaces = 1};
    for (const std::uint64_t unprotected : {0, 100, 101}) {
        SessionToken session = losses.join({{200}, 0}, {{150}, 0, {unprotected}});
        EXPECT_EQ(losses.check(session, "default").has_value(), unprotected == 101);
        EXPECT_EQ(session, (SessionToken{{200}, 9, {unprotected}})) << "protected writes stay seen";
    }
}

}  // namespace
}  // namespace distkv::model
