#include "partition/state/loss.h"

#include <gtest/gtest.h>

#include "partition/state/entry.h"

namespace distkv::partition {
namespace {

using namespace std::string_literals;

constexpr Reign kSecondReign{.epoch = 3, .inherited = {10}, .above = {100'000}};

// Returns the record of a home that has dropped its answers to all requests of these tests.
Record home_after(const Reign& reign) {
    Record home;
    home.reigns.add(reign);
    home.remembered.add({1, 1, 900'000}, 900'001, {900'000}, "answer");
    return home;
}

LostWrite lost_request(std::uint64_t sequence) {
    return {.request = {1, 1, sequence}, .reign = 0, .at = {20}, .cutoff = {10}};
}

TEST(Loss, TheHomeKnowsRetriesUpToItsBounds) {
    Record home = home_after(kSecondReign);
    EXPECT_EQ(fate_of(lost_request(100'001), home), Fate::kUnsure);
    for (std::uint64_t n = 1; n <= Retries::kRequestsMax + 1; ++n) {
        home.retries.add({1, 1, 2 * n}, kSecondReign);
    }
    EXPECT_EQ(fate_of(lost_request(2), home), Fate::kPresent);
    EXPECT_EQ(fate_of(lost_request(3), home), Fate::kLost);
    EXPECT_EQ(fate_of(lost_request(2 * Retries::kRequestsMax + 2), home), Fate::kUnsure);
    for (std::uint64_t n = 1; n <= Retries::kReignsMax; ++n) {
        home.retries.add({2, 1, n}, {.epoch = 3 + n, .above = {100}});
    }
    EXPECT_EQ(fate_of(lost_request(2), home), Fate::kUnsure);
}

TEST(Loss, ASecondFailoverMayBringWritesBack) {
    const Record home = home_after({.epoch = 5, .inherited = {20}, .above = {200'000}});
    EXPECT_EQ(fate_of(lost_request(15), home), Fate::kPresent);
    LostWrite again{.request = {1, 1, 15}, .reign = 3, .at = {100'001}, .cutoff = {10}};
    EXPECT_EQ(fate_of(again, home), Fate::kUnsure);
    again.request = {2, 1, 15};
    EXPECT_EQ(fate_of(again, home), Fate::kLost);
    again.request.incarnation = kRepairIncarnation;
    EXPECT_EQ(fate_of(again, home), Fate::kUnsure);
}

TEST(Loss, RetriesAndHintsKeepTheirBytes) {
    Retries retries;
    retries.add({1, 2, 7}, kSecondReign);
    base::Encoder out;
    retries.encode(out);
    EXPECT_EQ(out.view(), "\0\1\3\1\7\1\2"s);
    base::Decoder in(out.view());
    EXPECT_EQ(Retries::decode(in).value(), retries);

    const Outcome outcome{
        .hints = {.increments = {{0, -1, 2}}, .skips_standbys = true, .summaries = {{}}}};
    const Entry entry{.what = Changes{{outcome}}};
    EXPECT_TRUE(encode(entry).ends_with("\1\1\0\1\4\1"s +
                                        static_cast<char>(crdt::encode_summary({}).size()) +
                                        crdt::encode_summary({})));
    EXPECT_EQ(decode_entry(encode(entry), {1}).value(), entry);

    const Outcome published{.hints = {.is_strong = true},
                            .messages = {{model::Event::Kind::kPublished, "n", "t"}}};
    const Entry strong{.what = Changes{{published}}};
    EXPECT_TRUE(encode(strong).ends_with("\6\0\0\1\2\1n\1t"s));
    EXPECT_EQ(decode_entry(encode(strong), {1}).value(), strong);
}

TEST(Loss, CutsKeepTheirBytes) {
    const Record record{.followed = {{7}, 1},
                        .cuts = {.firm = {4}, .last_closed = {9}, .made = {{3, {5}}}}};
    EXPECT_TRUE(record.cuts.took_back(2, {6}));
    EXPECT_FALSE(record.cuts.took_back(3, {5}));
    EXPECT_FALSE(record.cuts.took_back(4, {6}));

    const Entry closed{.what = Closed{{5}, true}};
    EXPECT_TRUE(encode(closed).ends_with("\11\5\1"));
    EXPECT_EQ(decode_entry(encode(closed), {1}).value(), closed);
    const Entry back{.what = TakenBack{{"x", "yz"}}};
    EXPECT_TRUE(encode(back).ends_with("\12\1x\2yz"));
    EXPECT_EQ(decode_entry(encode(back), {1}).value(), back);
}

}  // namespace
}  // namespace distkv::partition
