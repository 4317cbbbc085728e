#include "orphans/search.h"

#include <gtest/gtest.h>

#include "orphans/rule.h"
#include "storage/version_key.h"

namespace distkv::orphans {
namespace {

constexpr model::Origin kOrigin{{1}, 1};

partition::Outcome set_at(std::uint64_t stamp, const char* key = "k") {
    partition::Outcome outcome{.request = {1, 1, stamp}};
    outcome.set.keys.push_back(
        {.name = {.space = {1}, .key = key},
         .effects = {{.cell = {.dot = {{stamp}, kOrigin}, .kind = crdt::Kind::kValue}}}});
    return outcome;
}

// Entries are stamped 10, 20, 30, ...
Bytes entry_at(std::uint64_t stamp, const partition::Outcome& outcome) {
    partition::Entry entry{.header = {.hlc = {stamp}, .origin = kOrigin},
                           .what = partition::Changes{{outcome}}};
    entry.header.dependencies.raise({{stamp - 10}, kOrigin});
    return encode(entry);
}

Bytes write_at(std::uint64_t stamp) {
    return entry_at(stamp, set_at(stamp));
}

Search searched(const std::vector<Bytes>& log, Hlc cutoff,
                std::vector<directory::Failover> failovers = {}) {
    partition::Record branch{.state = {.keyspace = {1}}};
    branch.seen.raise({{50}, kOrigin});
    Search search(branch, cutoff, std::move(failovers));
    for (const Bytes& entry : log) {
        EXPECT_TRUE(search.add_entry(entry).has_value());
    }
    search.end_log();
    return search;
}

std::vector<Orphan> found_in(const std::vector<Bytes>& log, Hlc cutoff) {
    return searched(log, cutoff).take();
}

// The attempt has the number of its commit stamp.
partition::Intent intent_for(const char* key, std::uint64_t committed, std::uint64_t prepared) {
    return {
        .attempt = {2, 2, committed}, .at = {prepared}, .changes = encode(set_at(committed, key))};
}

partition::Outcome decision_for(const char* key, std::uint64_t committed) {
    partition::Outcome outcome = set_at(committed, key);
    outcome.steps = {{.what = partition::Decision{.attempt = {2, 2, committed}}}};
    return outcome;
}

std::string parts_in(Search& search) {
    constexpr const char* kParts[] = {"alone", "decided", "finished", "prepared"};
    std::string told;
    for (const Orphan& one : search.take()) {
        if (one.has_key()) {
            told += one.key + " " + kParts[std::to_underlying(one.part)] + " " +
                    std::to_string(one.transaction.sequence) + " at " +
                    std::to_string(one.write.at.word) + "; ";
        }
    }
    return told;
}

TEST(Search, BranchesWithDifferentCutoffsNameAWriteAlike) {
    const std::vector<Bytes> log{write_at(30), write_at(40), write_at(50)};
    const Bytes followed = encode(partition::Entry{.what = partition::Followed{{1}, 1, 4, log}});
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

TEST(Search, TheStampOfAChangeOfModeIsNoGapUnlessEarlierWritesAreMissing) {
    const auto gaps_above = [](Hlc cutoff) {
        partition::Record branch{.state = {.keyspace = {1}, .epoch = 1, .after = {100}}};
        branch.seen.raise({{100 + partition::kHomeAboveChangeOfMode}, kOrigin});
        Search search(branch, cutoff, {});
        partition::GroupState active = branch.state;
        active.origin = {{1}, 2};
        for (const partition::GroupState& state : {active, branch.state}) {
            EXPECT_TRUE(
                search.add_entry(encode(partition::Entry{.what = partition::Configure{state}})));
        }
        return search.end_log();
    };
    EXPECT_FALSE(gaps_above({103}));
    EXPECT_TRUE(gaps_above({90}));
}

// All rows are stamped below the cutoff, where the home would take them for its own.
TEST(Search, FindsEveryPartOfATransactionThatWasNotAborted) {
    const partition::Intent aborted = intent_for("aborted", 1, 20);
    partition::Outcome finish = set_at(2, "b");
    finish.steps = {{.removes = true, .what = intent_for("b", 2, 5).without_changes()}};
    const std::vector<Bytes> log{entry_at(20, {.steps = {{.what = aborted}}}),
                                 entry_at(30, {.steps = {{.removes = true, .what = aborted}}}),
                                 entry_at(40, finish), entry_at(50, decision_for("a", 3))};
    partition::Transactions open;
    open.apply({.what = intent_for("c", 4, 10)}, {10});
    const auto listed = [&](std::uint64_t lossy) {
        Search search = searched(log, {10}, {{.finished = {60}, .lossy = lossy}});
        EXPECT_TRUE(search.add_intents(open).has_value());
        return parts_in(search);
    };
    EXPECT_EQ(listed(1), "b finished 2 at 40; a decided 3 at 50; c prepared 4 at 11; ");
    EXPECT_EQ(listed(0), "a decided 3 at 50; ");
}

TEST(Search, TheStoreRepeatsNoTransactionOfTheLog) {
    Search search = searched({entry_at(50, decision_for("a", 35))}, {10});
    for (const char* key : {"a", "b"}) {
        const storage::KeyChange change = set_at(35, key).set.keys.front();
        const crdt::Effect& effect = change.effects.front();
        const Bytes name = storage::version_key(change.name, effect.field, effect.cell.dot);
        EXPECT_TRUE(search.add_row({.name = name.substr(storage::space_prefix({1}).size()),
                                    .value = crdt::encode_cell(effect.cell)}));
    }
    search.end_key();
    EXPECT_EQ(parts_in(search), "a decided 35 at 50; b alone 0 at 35; ");
}

TEST(Search, OnlyKnownFailoversWithoutLossProveAWriteUnacknowledged) {
    const Hlc at = Hlc().ahead_by(std::chrono::hours(1));
    EXPECT_FALSE(may_have_lost({{.finished = {1}, .lossy = 1}, {.finished = at}}, at));
    EXPECT_TRUE(may_have_lost({{.finished = at}, {.finished = at, .lossy = 1}}, at));
    EXPECT_TRUE(may_have_lost({{.finished = {1}}}, at));
}

std::vector<Orphan> lost_part_of_a_stream(const char* element) {
    partition::Outcome outcome = set_at(50);
    outcome.set.keys[0].effects[0].field = {crdt::Tag::kStreamPart, element, kOrigin};
    outcome.set.keys[0].effects[0].cell.value =
        '\1' + std::string(42, '\0');  // Facts with a start.
    return found_in({entry_at(50, outcome)}, {40});
}

TEST(Search, ALostEventWaitsForReviewUnderEveryRule) {
    using enum directory::OrphanRule;
    const auto state_under = [](directory::OrphanRule rule, const char* element) {
        Orphan orphan = lost_part_of_a_stream(element).at(0);
        decide(rule, false, {}, {&orphan});
        return orphan.state;
    };
    for (const auto rule : {kReview, kNewest, kFirstWrite, kSum, kMinimum, kUnion, kSaga}) {
        EXPECT_EQ(state_under(rule, "ipay-1"), State::kOpen);
        EXPECT_EQ(state_under(rule, "m"), State::kOpen) << "a DEL writes only the facts";
    }
    EXPECT_EQ(state_under(kSaga, "x1"), State::kResolving) << "an entry of XADD is compensated";
    EXPECT_TRUE(lost_part_of_a_stream("sbalance").empty()) << "a saved state is no orphan";
}

}  // namespace
}  // namespace distkv::orphans
