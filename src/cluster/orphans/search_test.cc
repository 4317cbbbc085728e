#include "orphans/search.h"

#include <gtest/gtest.h>

namespace distkv::orphans {
namespace {

constexpr model::Origin kOrigin{{1}, 1};

// Writes are stamped 10, 20, 30, ...
base::Bytes write_at(std::uint64_t stamp) {
    partition::Outcome outcome{.request = {1, 1, stamp}};
    outcome.set.keys.push_back(
        {.name = {.key = "k"},
         .effects = {{.cell = {.dot = {{stamp}, kOrigin}, .kind = crdt::Kind::kValue}}}});
    partition::Entry entry{.header = {.hlc = {stamp}, .origin = kOrigin},
                           .what = partition::Changes{{outcome}}};
    entry.header.dependencies.raise({{stamp - 10}, kOrigin});
    return encode(entry);
}

std::vector<Orphan> found_in(const std::vector<base::Bytes>& log, time::Hlc cutoff) {
    partition::Record branch{.state = {.keyspace = {1}}};
    branch.seen.raise({{50}, kOrigin});
    Search search(branch, cutoff, {});
    for (const base::Bytes& entry : log) {
        EXPECT_TRUE(search.add_entry(entry).has_value());
    }
    search.end_log();
    return search.take();
}

TEST(Search, BranchesWithDifferentCutoffsNameAWriteAlike) {
    const std::vector<base::Bytes> log{write_at(30), write_at(40), write_at(50)};
    const base::Bytes followed =
        encode(partition::Entry{.what = partition::Followed{{1}, 1, 4, log}});
    const auto at_home = found_in(log, {40});
    const auto elsewhere = found_in({followed, followed}, {20});
    ASSERT_EQ(at_home.size(), 1U);
    ASSERT_EQ(elsewhere.size(), 3U);
    EXPECT_EQ(at_home[0].id(), elsewhere[2].id());
    EXPECT_NE(at_home[0].id(), elsewhere[1].id());
}

TEST(Search, NamesTheGapsOfTheLog) {
    std::string told;
    for (const Orphan& one : found_in({write_at(40)}, {10})) {
        told += (one.kind == Kind::kGap ? " gap " : " write ") + std::to_string(one.write.at.word);
    }
    EXPECT_EQ(told, " gap 30 write 40 gap 50");
}

TEST(Search, OnlyKnownFailoversWithoutLossProveAWriteUnacknowledged) {
    const time::Hlc at = time::Hlc().ahead_by(std::chrono::hours(1));
    EXPECT_FALSE(may_have_lost({{.finished = {1}, .lossy = 1}, {.finished = at}}, at));
    EXPECT_TRUE(may_have_lost({{.finished = at}, {.finished = at, .lossy = 1}}, at));
    EXPECT_TRUE(may_have_lost({{.finished = {1}}}, at));
}

}  // namespace
}  // namespace distkv::orphans
