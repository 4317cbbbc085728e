#include "orphans/rule.h"

#include <gtest/gtest.h>

namespace distkv::orphans {
namespace {

using enum directory::OrphanRule;

// The cutoff is 10.
Orphan lost(Kind kind, const char* value, std::int64_t by = 0) {
    return {.kind = kind,
            .value = value,
            .by = by,
            .write = {.request = {1, 1, 1}, .at = {20}, .cutoff = {10}}};
}

Present since(std::uint64_t stamp, const char* value) {
    return {.value = value, .version = {.hlc = {stamp}}};
}

std::string decided(directory::OrphanRule rule, const Present& now, std::vector<Orphan> all,
                    bool insists = false) {
    std::vector<Orphan*> each;
    for (Orphan& one : all) {
        one.write.at.word += each.size();
        each.push_back(&one);
    }
    decide(rule, insists, now, each);
    const Orphan& last = all.back();
    EXPECT_EQ(last.note.empty(), rule == kReview);
    if (last.state != State::kResolving) {
        return last.is_resolved() ? "discard" : "review";
    }
    return last.repair.kind == Kind::kIncrement ? "add " + std::to_string(last.repair.by)
           : last.repair.kind == Kind::kDelete
               ? "delete"
               : "set " + all.at(last.repair.source.word - 20).value;
}

TEST(Rule, EachRestoresAKeyThatTheNewHomeHasNotWritten) {
    for (const auto rule : {kNewest, kFirstWrite, kSum, kMinimum, kUnion}) {
        EXPECT_EQ(decided(rule, since(10, "1"), {lost(Kind::kSet, "2"), lost(Kind::kSet, "3")}),
                  "set 3");
        EXPECT_EQ(decided(rule, {}, {lost(Kind::kSet, "2"), lost(Kind::kExpire, "")}), "set 2");
        EXPECT_EQ(decided(rule, since(10, "1"), {lost(Kind::kDelete, "")}), "delete");
        EXPECT_EQ(decided(rule, {}, {lost(Kind::kClear, "")}, true), "review");
    }
    EXPECT_EQ(decided(kReview, {}, {lost(Kind::kSet, "2")}), "review");
}

TEST(Rule, DecidesConflicts) {
    const Orphan set = lost(Kind::kSet, "4");
    const Orphan add = lost(Kind::kIncrement, "4", 3);
    const struct {
        directory::OrphanRule rule;
        const char* now;
        std::vector<Orphan> all;
        const char* outcome;
    } rows[] = {{kNewest, "7", {set}, "discard"},
                {kFirstWrite, "7", {set}, "set 4"},
                {kFirstWrite, "7", {add}, "review"},
                {kSum, "7", {add, add}, "add 6"},
                {kSum, "7", {set, add}, "review"},
                {kSum, "x", {add}, "review"},
                {kSum, "9223372036854775806", {add}, "review"},
                {kMinimum, "7", {add}, "set 4"},
                {kMinimum, "4", {set}, "discard"},
                {kMinimum, "x", {set}, "review"},
                {kUnion, "7", {set}, "review"}};
    for (const auto& row : rows) {
        EXPECT_EQ(decided(row.rule, since(30, row.now), row.all), row.outcome) << &row - rows;
    }
}

TEST(Rule, ARepairCountsAsTheWriteThatItRestored) {
    Present now = since(30, "a");
    now.restored = Hlc{15};
    EXPECT_EQ(decided(kNewest, now, {lost(Kind::kSet, "b")}), "set b");
    now.restored = Hlc{25};
    EXPECT_EQ(decided(kFirstWrite, now, {lost(Kind::kSet, "b")}), "discard");
    now.value = "9";
    EXPECT_EQ(decided(kSum, now, {lost(Kind::kIncrement, "4", 3)}), "discard");
}

TEST(Rule, NoneTouchesAKeyOfALostTransaction) {
    const Present now{.has_lost_transaction = true};
    for (const auto rule : {kNewest, kFirstWrite, kSum, kMinimum, kUnion}) {
        EXPECT_EQ(decided(rule, now, {lost(Kind::kSet, "2")}), "review");
        EXPECT_EQ(decided(rule, now, {lost(Kind::kSet, "2")}, true), "set 2");
    }
}

TEST(Rule, OnlyAnOperatorOverridesDoubts) {
    for (const auto doubt : {&Orphan::unsure, &Orphan::never_acknowledged, &Orphan::key_existed}) {
        Orphan add = lost(Kind::kIncrement, "4", 3);
        add.*doubt = true;
        EXPECT_EQ(decided(kSum, {}, {add}), add.never_acknowledged ? "discard" : "review");
        EXPECT_EQ(decided(kSum, {}, {add}, true), "add 3");
    }
}

}  // namespace
}  // namespace distkv::orphans
