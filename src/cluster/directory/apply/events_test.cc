#include <gtest/gtest.h>

#include "directory/history_test.h"

namespace distkv::directory::test {
namespace {

// One partition, with a branch on the node of each of two regions.
State two_regions_at(std::uint64_t feature_level) {
    State state;
    Bootstrap first = bootstrap_of(1, 1);
    first.feature_level = feature_level;
    done(state, first);
    done(state, join_of(2, "away"));
    MemberInfo info = info_of(2);
    info.software = "7.1";
    done(state, UpdateMember{NodeId{2}, incarnation_of(2), info, at(5)});
    done(state, StartServing{NodeId{2}});
    done(state, SetRegions{KeyspaceId{1}, 1, {RegionId{1}, RegionId{2}}});
    done(state, OpenBranches{KeyspaceId{1}, RegionId{2}, {{NodeId{2}}}});
    return state;
}

std::vector<std::string> event_texts(const State& state, EventKind kind) {
    std::vector<std::string> texts;
    for (const Event& event : state.contents().events) {
        if (event.kind == kind) {
            texts.push_back(event.text);
        }
    }
    return texts;
}

TEST(DirectoryEvents, AFailoverIsToldOnceAndOutlastsAFloodOfChanges) {
    State state = two_regions_at(model::kFeatureLevel2);
    const GroupId home = state.branches_in(KeyspaceId{1}).front();
    const GroupId away = state.branches_in(KeyspaceId{1}, RegionId{2}).front();
    done_once(state, FailOver{.cause = FailoverCause::kForced, .homes = {{home, 1}}, .at = at(7)});
    done_once(state, MoveHome{.group = home, .to = away, .epoch = 2, .at = at(8), .lossy = true});

    const Contents before = state.contents();
    for (std::uint64_t i = 0; i < 2 * kEventsMax; ++i) {
        const NoteEvent note{{.at = at(9), .text = std::to_string(i), .user = "ada"}};
        EXPECT_FALSE(state.apply(note).value().changed);
        EXPECT_FALSE(state.apply(note).value().changed);  // A retry.
    }
    EXPECT_EQ(state.revision(), before.cluster.revision);
    EXPECT_EQ(state.contents().decisions, before.decisions);

    state = State::decode(state.encode()).value();
    EXPECT_EQ(event_texts(state, EventKind::kFailover),
              (std::vector<std::string>{
                  "keyspace 'default' begins to fail over from home, because an operator has "
                  "forced it",
                  "keyspace 'default' has failed over to away; acknowledged writes may be lost"}));
    EXPECT_EQ(event_texts(state, EventKind::kNode),
              std::vector<std::string>{"node 2 has started in away, with version 7.1"});
    const std::vector<std::string> changes = event_texts(state, EventKind::kChange);
    ASSERT_EQ(changes.size(), kEventsMax);
    EXPECT_EQ(changes.front(), std::to_string(kEventsMax));
}

TEST(DirectoryEvents, NoneAreKeptWhileANodeOfTheFirstReleaseMayReadThem) {
    State state = two_regions_at(1);
    EXPECT_FALSE(state.apply(NoteEvent{{.text = "too early"}}).has_value());
    EXPECT_TRUE(state.contents().events.empty());
}

}  // namespace
}  // namespace distkv::directory::test
