#include "storage/change_set.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "crdt/writer.h"
#include "storage/key_change_test.h"
#include "storage/version_key.h"

namespace distkv::storage {
namespace {

using crdt::Tag;

constexpr model::Origin kAuthor{{1}, 0};

ChangeSet example() {
    crdt::KeyState state;
    const model::VersionVector seen;
    const crdt::Writer writer{{{16}, kAuthor}, seen};
    ChangeSet changes;
    changes.keys.push_back(merge_into(state, {{1}, {2}, "k"},
                                      {crdt::set_value(state, Tag::kRegister, {}, writer, "v")}));
    changes.keys.back().superseded.push_back({{.tag = Tag::kRegister}, {{8}, kAuthor}});
    crdt::KeyState set;
    changes.keys.push_back(
        merge_into(set, {{1}, {2}, "s"}, {crdt::set_value(set, Tag::kMember, "m", writer, "")}));
    return changes;
}

TEST(ChangeSet, GoldenBytes) {
    const Bytes golden(
        "\x02"
        "\x02\x01k\x00"
        "\x11\x40\x02\x00\x10\x00\x00\x00\x00\x00\x00\x00\x01\x00\x03\x01\x01v"
        "\x0d\x40\x02\x00\x08\x00\x00\x00\x00\x00\x00\x00\x01\x00"
        "\x02\x01s\x01\x10\x01\x00\x01\x07\x01\x01\x01\x00\x10\x00\x00\x00\x00\x00\x00\x00"
        "\x11\x48\x02\x01m\x10\x00\x00\x00\x00\x00\x00\x00\x01\x00\x02\x01\x01\x00",
        1 + 4 + 18 + 14 + 21 + 19);
    EXPECT_EQ(encode_change_set(example()), golden);
    EXPECT_EQ(decode_change_set(golden, {1}), example());
    ChangeSet elsewhere = example();
    for (KeyChange& change : elsewhere.keys) {
        change.name.space = {7};
    }
    EXPECT_EQ(decode_change_set(golden, {7}), elsewhere);
}

TEST(ChangeSet, EveryTruncationWithinAKeyIsRefusedAndEveryFlipSurvived) {
    const Bytes bytes = encode_change_set(example());
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_EQ(decode_change_set(bytes.substr(0, size), {1}).has_value(),
                  size == 1 || size == 37)
            << size;
    }
    for (std::size_t bit = 0; bit < bytes.size() * 8; ++bit) {
        Bytes flipped = bytes;
        flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << (bit % 8)));
        if (const auto decoded = decode_change_set(flipped, {1})) {
            EXPECT_EQ(decode_change_set(encode_change_set(*decoded), {1}).value(), *decoded) << bit;
        }
    }
}

// A plain SET over a plain register writes one row. Anything more also writes the summary.
TEST(ChangeSet, APlainStringIsOneRow) {
    EXPECT_EQ(to_batch({{example().keys[0]}}).changes().size(), 1U);
    EXPECT_EQ(to_batch({{example().keys[1]}}).changes().size(), 2U);
}

TEST(ChangeSet, AVersionThatLostStandsBeneath) {
    crdt::KeyState state;
    const model::VersionVector seen;
    const model::KeyName name{{1}, {2}, "k"};
    const crdt::Writer late{{{20}, kAuthor}, seen};
    const crdt::Writer early{{{10}, {{2}, 0}}, seen};
    const auto lost = crdt::set_value(state, Tag::kRegister, {}, early, "early");
    merge_into(state, name, {crdt::set_value(state, Tag::kRegister, {}, late, "late")});
    const KeyChange change = merge_into(state, name, {lost});
    EXPECT_EQ(change.effects.size(), 1U);
    EXPECT_EQ(state.group(Tag::kRegister).front().cell.value, "late");
}

TEST(ChangeSet, NamesShareTheirBytesAndGiveTheSameRowsAsCells) {
    ChangeSet set = example();
    KeyChange& change = set.keys.back();
    for (int i = 0; i < 1000; ++i) {
        const crdt::Field field{Tag::kMember, Bytes(60, '\0') + std::to_string(i), kAuthor};
        change.effects.push_back({field, {.dot = {{32}, kAuthor}}});
        change.superseded.push_back({field, {{24}, kAuthor}});
        change.superseded.push_back({field, {{32}, kAuthor}});
    }
    const Bytes bytes = encode_change_set(set);
    EXPECT_LT(bytes.size(), 15'000U);
    EXPECT_EQ(decode_change_set(bytes, {1}), set);

    std::vector<EncodedChange> changes;
    ASSERT_TRUE(split_change_set(bytes, changes));
    Batch batch;
    for (const EncodedChange& each : changes) {
        ASSERT_TRUE(add_to(&batch, {1}, each));
    }
    const auto tied = [](const Batch::Change& row) {
        return std::tie(row.kind, row.key, row.value);
    };
    EXPECT_TRUE(std::ranges::equal(batch.changes(), to_batch(set).changes(), {}, tied, tied));
}

TEST(ChangeSet, ACheckInStepsRefusesWhatNoReplicaCouldApply) {
    const Bytes bytes = encode_change_set(example());
    std::vector<EncodedChange> changes;
    ASSERT_TRUE(split_change_set(bytes, changes));
    int rows = 0;
    const auto count = [&rows] {
        ++rows;
        return Result<void>();
    };
    EXPECT_TRUE(check_in_steps(changes[0], count));
    EXPECT_EQ(rows, 2) << "a cell, and the version that it supersedes";
    const auto give_up = []() -> Result<void> { return fail(Errc::kRetry, "the lock is lost"); };
    EXPECT_EQ(check_in_steps(changes[0], give_up).error().code, Errc::kRetry);
    for (const auto list : {&EncodedChange::cells, &EncodedChange::superseded}) {
        EncodedChange cut = changes[0];
        (cut.*list).remove_suffix(1);
        EXPECT_EQ(check_in_steps(cut, count).error().code, Errc::kCorrupt);
    }
}

}  // namespace
}  // namespace distkv::storage
