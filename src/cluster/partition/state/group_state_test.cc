#include "partition/state/group_state.h"

#include <gtest/gtest.h>

namespace distkv::partition {
namespace {

GroupState example() {
    return {.keyspace = {3},
            .policy_version = 2,
            .lineage = 300,
            .epoch = 5,
            .slots = {{128}, {16384}},
            .sealed = true};
}

GroupState with_everything() {
    GroupState state = example();
    state.own_space = {9};
    state.origin = {{2}, 1};
    state.history_ms = 10;
    state.follows = {11};
    state.after = {12};
    state.home_since = 13;
    state.has_branches = true;
    state.needs_standby = true;
    state.standbys_version = 4;
    state.standbys = {{5}, {6}};
    state.limit = {300, model::Eviction::kAllkeysLru};
    state.commit_wait = true;
    return state;
}

Bytes encoded(const GroupState& state) {
    base::Encoder out;
    state.encode(out);
    return std::move(out).take();
}

Result<GroupState> decoded(ByteView bytes) {
    base::Decoder in(bytes);
    return GroupState::decode(in);
}

TEST(GroupState, GoldenBytes) {
    const Bytes bytes(
        "\x01\x03\x02\xac\x02\x05\x80\x01\x80\x80\x01\x01\x09\x02\x01\x0a\x0b\x0c\x0d"
        "\x0d\x04\x02\x05\x06\xac\x02\x04");
    EXPECT_EQ(encoded(with_everything()), bytes);
    EXPECT_EQ(decoded(bytes).value(), with_everything());

    GroupState more = with_everything();
    more.journal_ms = 7;
    more.access = model::Access::kClosed;
    EXPECT_EQ(encoded(more), "\2" + bytes.substr(1) + "\7\2");
    EXPECT_EQ(decoded(encoded(more)).value(), more);

    more.has_twins = true;
    more.uncounted = {{{0}, {model::kSlots}}, 9};
    EXPECT_EQ(encoded(more), "\5" + bytes.substr(1) + Bytes("\7\2\0\0\0\1\1\0\x80\x80\1\x09", 12));
    EXPECT_EQ(decoded(encoded(more)).value(), more);
}

TEST(GroupState, WhatNoGroupIsInIsRefused) {
    for (const Bytes& bytes : {
             Bytes("\x03\0\0\0\0\0\0\0", 8),                      // A newer version.
             Bytes("\x01\x01\0\0\0\0\x01\x02", 8),                // Sealed twice.
             Bytes("\x01\x01\0\0\0\x02\x01\0", 8),                // Ends before it begins.
             Bytes("\x01\x01\0\0\0\0\x81\x80\x01\0", 10),         // More slots than there are.
             Bytes("\x01\x80\x80\x80\x80\x10\0\0\0\0\x01\0", 12)  // No keyspace has that number.
         }) {
        const auto state = decoded(bytes + encoded({}).substr(8));
        ASSERT_FALSE(state.has_value());
        EXPECT_EQ(state.error().code, Errc::kCorrupt);
    }
    const Bytes whole = encoded(example());
    for (std::size_t size = 0; size < whole.size(); ++size) {
        EXPECT_FALSE(decoded(ByteView(whole).substr(0, size)).has_value()) << size;
    }
}

TEST(GroupState, HoldsItsFirstSlotAndNotTheOneBehindItsLast) {
    GroupState state = example();
    state.slots = {{5}, {7}};
    EXPECT_FALSE(state.holds({4}));
    EXPECT_TRUE(state.holds({5}));
    EXPECT_TRUE(state.holds({6}));
    EXPECT_FALSE(state.holds({7}));
}

TEST(GroupState, NothingGoesBack) {
    const auto why = [](const GroupState& now, auto change) {
        GroupState next = example();
        change(next);
        const auto outcome = now.check_next(next);
        if (!outcome) {
            EXPECT_EQ(outcome.error().code, Errc::kInvalid);
        }
        return outcome ? "" : outcome.error().detail;
    };
    const GroupState none;
    const std::string no_state = "a partition needs a keyspace and at least one slot";
    EXPECT_EQ(why(none, [](GroupState&) {}), "");
    EXPECT_EQ(why(none, [](GroupState& s) { s.keyspace = {}; }), no_state);
    EXPECT_EQ(why(none, [](GroupState& s) { s.slots = {{9}, {9}}; }), no_state);
    EXPECT_EQ(why(none, [](GroupState& s) { s.slots.until = {16385}; }), no_state);

    const std::string another = "this group holds a part of keyspace 3, lineage 300, and no other";
    EXPECT_EQ(why(example(), [](GroupState&) {}), "");
    EXPECT_EQ(why(example(), [](GroupState& s) { s = {}; }), no_state);
    EXPECT_EQ(why(example(), [](GroupState& s) { s.keyspace = {4}; }), another);
    EXPECT_EQ(why(example(), [](GroupState& s) { s.lineage = 301; }), another);

    EXPECT_EQ(why(example(), [](GroupState& s) { s.own_space = {7}; }),
              "the storage space of a group cannot change");

    const std::string no_split = "a group can only give up slots, and in a new epoch";
    EXPECT_EQ(why(example(), [](GroupState& s) { ++s.epoch, ++s.slots.from.value; }), "");
    EXPECT_EQ(why(example(), [](GroupState& s) { ++s.slots.from.value; }), no_split);
    EXPECT_EQ(why(example(), [](GroupState& s) { ++s.epoch, --s.slots.from.value; }), no_split);

    const std::string back = "epoch 5 and policy version 2 cannot decrease";
    EXPECT_EQ(why(example(), [](GroupState& s) { s.epoch = 4; }), back);
    EXPECT_EQ(why(example(), [](GroupState& s) { s.policy_version = 1; }), back);
    EXPECT_EQ(why(example(), [](GroupState& s) { s.epoch = 6; }), "");
    EXPECT_EQ(why(example(), [](GroupState& s) { s.policy_version = 3; }), "");
    EXPECT_EQ(why(example(), [](GroupState& s) { s.sealed = false; }),
              "unsealing a group needs a new epoch");
}

}  // namespace
}  // namespace distkv::partition
