// What voters pass on, and whose word counts.
#include "control/probes/hearsay.h"

#include <gtest/gtest.h>

namespace distkv::control {
namespace {

constexpr NodeId kSeen{9};
const Sighting kSeenUp{.is_heard = true, .answers = true, .leads = {{4}}};

std::set<NodeId> ask(Hearsay& hearsay, NodeId voter, const SightingLog& log, Duration at) {
    const HearsayCursor cursor = hearsay.cursor_for(voter);
    return hearsay.take(voter, cursor, log.after(cursor), MonoTime(at), MonoTime(at - 4s));
}

TEST(Hearsay, GoldenBytes) {
    const Sighting all{.is_heard = true,
                       .answers = true,
                       .lacks_clock_bound = true,
                       .leads = {{4}, {5}},
                       .conditions = Conditions(2),
                       .ahead = {.of_clock = {3}, .group = {4}, .of_group = {6}},
                       .disk = DiskUse{300, 5, true}};
    const Sightings sightings{.until = {7, 2}, .changed = {{kSeen, all}}};
    const Bytes zeros(7, '\0');
    const Bytes cursor = "\x01\x07" + zeros + "\x02";
    EXPECT_EQ(encode(sightings.until), cursor);
    EXPECT_EQ(decode_hearsay_cursor(cursor).value(), sightings.until);
    EXPECT_EQ(encode(sightings), cursor + "\x01\x09\x0b\x02\x04\x05\x02\x03" + zeros + "\x04\x06" +
                                     zeros + "\x01\xac\x02\x05\x01");
    EXPECT_EQ(decode_sightings(encode(sightings)).value(), sightings);
}

TEST(Hearsay, OnlyChangesTravelAndADiskThatBarelyGrowsIsNone) {
    SightingLog log(1);
    Hearsay hearsay;
    const auto with_disk = [&](std::uint64_t used_bytes) {
        log.note(kSeen, {.disk = DiskUse{.used_bytes = used_bytes}});
        log.note({10}, kSeenUp);
        return ask(hearsay, {1}, log, 10s);
    };
    EXPECT_EQ(with_disk(3200), (std::set<NodeId>{kSeen, {10}}));
    EXPECT_EQ(with_disk(3300), std::set<NodeId>{});
    EXPECT_EQ(with_disk(3301), std::set{kSeen});
    EXPECT_EQ(hearsay.find(kSeen)->disk->used_bytes, 3301U);
}

TEST(Hearsay, AVoterThatHearsANodeCountsUntilItIsSilentAndAnotherIsNot) {
    SightingLog deaf(1);
    SightingLog hearing(2);
    deaf.note(kSeen, {});
    hearing.note(kSeen, kSeenUp);
    Hearsay hearsay;
    ask(hearsay, {2}, hearing, 10s);
    ask(hearsay, {1}, deaf, 13s);
    EXPECT_EQ(*hearsay.find(kSeen), kSeenUp);
    const HearsayCursor under_way = hearsay.cursor_for({2});
    EXPECT_EQ(ask(hearsay, {1}, deaf, 15s), std::set{kSeen});
    EXPECT_FALSE(hearsay.find(kSeen)->is_heard);

    hearsay.take({2}, under_way, hearing.after(under_way), MonoTime(15s), MonoTime(11s));
    ask(hearsay, {2}, hearing, 16s);
    EXPECT_EQ(*hearsay.find(kSeen), kSeenUp) << "a late answer without changes hid the whole word";
}

TEST(Hearsay, AVoterThatRestartsBeginsAnew) {
    SightingLog before(1);
    before.note({10}, kSeenUp);
    before.note(kSeen, {});
    Hearsay hearsay;
    ask(hearsay, {1}, before, 10s);
    SightingLog after(2);
    after.note(kSeen, kSeenUp);
    ask(hearsay, {1}, after, 11s);
    EXPECT_EQ(*hearsay.find(kSeen), kSeenUp);
    EXPECT_EQ(hearsay.find({10}), nullptr);
}

}  // namespace
}  // namespace distkv::control
