#include "partition/state/entry.h"

#include <gtest/gtest.h>

#include "crdt/writer.h"
#include "storage/key_change_test.h"

namespace distkv::partition {
namespace {

storage::ChangeSet one_register() {
    crdt::KeyState state;
    const model::VersionVector seen;
    const crdt::Writer writer{{Hlc{0x1000}, {{1}, 3}}, seen};
    return {{storage::merge_into(state, {{1}, {2}, "k"},
                                 {crdt::set_value(state, crdt::Tag::kRegister, {}, writer, "v")})}};
}

Outcome outcome() {
    return {.request = {7, 2, 300},
            .needs_from = 299,
            .client = {},
            .answer = "yes",
            .adds = {.keys = 1, .expiring = -1},
            .set = one_register()};
}

Entry changes() {
    return {.header = {.hlc = Hlc{0x1000}, .origin = {{1}, 3}, .policy_version = 5},
            .what = Changes{{outcome()}}};
}

// Two requests in one entry, one of a client that is known.
Entry changes_of_two() {
    Entry entry = changes();
    Outcome second = outcome();
    second.request.sequence = 301;
    second.adds += {.bytes = -3, .evicted = 1, .hidden = 2, .sagas = 1};
    second.client = {"shop", {2}};
    std::get<Changes>(entry.what).outcomes.push_back(std::move(second));
    return entry;
}

Bytes set_with_length() {
    base::Encoder out;
    out.bytes(storage::encode_change_set(one_register()));
    return std::move(out).take();
}

Entry configure() {
    return {.what = Configure{{.keyspace = {1}, .slots = {{0}, {1}}}}};
}

// A branch goes on in the log of another home.
Entry joined() {
    return {.what = Joined{.source = {4}, .since = 5, .has_standbys = true}};
}

Entry clear() {
    return {.what = Clear{.needs_from = 9, .answer = "a"}};
}

Entry followed() {
    return {.what = Followed{.source = {7}, .after = 20, .until = 22, .entries = {"ab", ""}}};
}

Entry copied() {
    return {.what = Copied{.source = {7},
                           .index = 20,
                           .attempt = 9,
                           .number = 3,
                           .rows = {{{}, "k", "v"}, {Copied::Row::Of::kPast, "", "w"}},
                           .record = "r",
                           .past_from = Hlc{5}}};
}

TEST(Entry, BundlesKeepTheirBytes) {
    using Views = std::vector<ByteView>;
    const Bytes bundle = Bytes("\1\1\0\13\1x\2yz", 9);
    EXPECT_EQ(unbundle(bundle).value(), (Views{"x", "yz"}));
    EXPECT_FALSE(unbundle(bundle + "\5cut").has_value());
    EXPECT_EQ(decode_entry(bundle, {1}).error().detail, "expected a single entry, found a bundle");
    const Followed followed{.entries = {"single", "", bundle}};
    EXPECT_EQ(followed.unbundled().value(), (Views{"single", "x", "yz"}));
}

TEST(PartitionEntry, LabelsHaveGoldenBytes) {
    Entry entry = changes();
    std::get<Changes>(entry.what).outcomes[0].labels = {
        {"k", "e", crdt::Type::kMap, true, 9, {{"f", "1"}, {"g", std::nullopt}}}};
    std::get<Changes>(entry.what).outcomes[0].cause = {7};
    EXPECT_EQ(encode(entry),
              encode(changes()) + Bytes("\x40\0\0\1\1k\1e\12\1\1\11\2\1f\1\0011\1g\0\7", 22));
    EXPECT_EQ(decode_entry(encode(entry), {1}).value(), entry);
}

TEST(PartitionEntry, APipelineHasGoldenBytes) {
    Entry entry = changes_of_two();
    std::get<Changes>(entry.what).outcomes[1].hints.is_pipeline = true;
    const Bytes with_hints = encode(changes_of_two()) + Bytes(6, '\0');
    EXPECT_EQ(encode(entry), with_hints + Bytes("\0\1", 2));
    EXPECT_EQ(decode_entry(encode(entry), {1}).value(), entry);
    EXPECT_FALSE(decode_entry(with_hints + Bytes(2, '\0'), {1}).has_value());
}

TEST(PartitionEntry, AnIntentThatTheFirstReleaseHasRestoredCanBeRead) {
    Outcome changes_of_intent = std::get<Changes>(changes().what).outcomes[0];
    changes_of_intent.decided_at = {7};
    EXPECT_TRUE(skim_outcome(encode(changes_of_intent)).has_value());

    Entry entry = changes();  // An entry has no such allowance.
    std::get<Changes>(entry.what).outcomes[0] = changes_of_intent;
    std::get<Changes>(entry.what).outcomes[0].hints.is_strong = true;
    EXPECT_FALSE(decode_entry(encode(entry), {1}).has_value());
}

TEST(PartitionEntry, GoldenBytes) {
    const struct {
        Entry entry;
        Bytes bytes;
    } cases[] = {
        {changes_of_two(),
         Bytes("\x01\x01\x16\0\x10\0\0\0\0\0\0\x01\x03\x05\x05\x02", 16) +
             Bytes("\x07\x02\xac\x02\xab\x02\0\0\x03yes\x02\x01\0\0\0\0", 18) + set_with_length() +
             Bytes("\x07\x02\xad\x02\xab\x02\x04shop\x02\x03yes\x02\x01\x05\x02\x04\x02", 22) +
             set_with_length()},
        {configure(), Bytes("\1\1\0\2\1\1\0\0\0\0\1\0\0\1\1\0\0\0\0\0\0\0\0\7", 24)},
        {joined(), Bytes("\x01\x01\0\x08\x04\x05\x01\0\0\0\x01", 11)},
        {clear(), Bytes("\x01\x01\0\x03\x09\x01\x61", 7)},
        {{.what = Audit{}}, Bytes("\x01\x01\0\x04", 4)},
        {{.what = Recounted{9, {1, 2, 3, 4, 5, 6}}}, Bytes("\1\1\0\x0d\x09\2\4\6\x08\x0a\x0c", 11)},
        {followed(), Bytes("\x01\x01\0\x06\x07\x14\x16\x02\x02"
                           "ab\0",
                           12)},
        {{.what = Merged{.write = {Hlc{5}, {{2}, 3}}}},
         Bytes("\1\1\0\x0c\5\0\0\0\0\0\0\0\2\3", 14) + Bytes(15, '\0') + Bytes("\1\2\0\0\0", 5)},
        {copied(), Bytes("\x01\x01\0\x07\x07\x14\x03\x02\0\x01k\x01v\x01\0\x01w\x01r\x05\x09", 21)},
    };
    for (const auto& [entry, bytes] : cases) {
        EXPECT_EQ(encode(entry), bytes);
        EXPECT_EQ(decode_entry(bytes, {1}).value(), entry);
    }
}

TEST(PartitionEntry, ANewerFeatureLevelIsRefusedWhateverFollows) {
    Entry entry = changes();
    entry.header.feature_level = 3;
    Bytes bytes = encode(entry);
    bytes.resize(bytes.size() / 2);  // The format of a newer level is unknown.
    const auto refused = decode_entry(bytes + "whatever", {1});
    ASSERT_FALSE(refused.has_value());
    EXPECT_EQ(refused.error().code, Errc::kInvalid);
    EXPECT_EQ(refused.error().detail,
              "an entry needs feature level 3, and this program knows 2: it is too old for this "
              "cluster");
}

TEST(PartitionEntry, TruncationsAndTailsAreRefused) {
    for (const Entry& entry : {changes(), changes_of_two(), configure(), followed(), copied()}) {
        const Bytes whole = encode(entry);
        for (std::size_t size = 0; size < whole.size(); ++size) {
            EXPECT_FALSE(decode_entry(ByteView(whole).substr(0, size), {1}).has_value()) << size;
        }
        EXPECT_FALSE(decode_entry(whole + "x", {1}).has_value());
    }
}

TEST(PartitionEntry, AnUnknownKindIsCorrupt) {
    for (const char kind : {'\0', '\x01'}) {
        const auto refused = decode_entry(Bytes("\x01\x01\0", 3) + kind, {1});
        ASSERT_FALSE(refused.has_value());
        EXPECT_EQ(refused.error().code, Errc::kCorrupt);
        EXPECT_EQ(refused.error().detail, "no entry is of kind " + std::to_string(kind));
    }
}

TEST(PartitionEntry, AnAnswerIsAReplyOrAFailure) {
    const model::Reply reply{.answers = {{.answer = std::int64_t{7}}}, .at = Hlc{9}};
    EXPECT_EQ(decode_answer(encode_answer(reply)).value(), reply);
    const Error failure{Errc::kFull, "no room"};
    EXPECT_EQ(encode_answer(std::unexpected(failure)), Bytes("\0\x06\x07no room", 10));
    EXPECT_EQ(decode_answer(encode_answer(std::unexpected(failure))).error(), failure);
    EXPECT_EQ(decode_answer(Bytes("\0\x08\0", 3)).error().code, Errc::kCorrupt);
}

}  // namespace
}  // namespace distkv::partition
