#include "partition/state/remembered.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace distkv::partition {
namespace {

using model::ProposalId;

Hlc at(Duration since_1970) {
    return Hlc::at(WallTime(since_1970));
}

Bytes to_stored(const Remembered& remembered) {
    base::Encoder out;
    remembered.encode(out);
    return std::move(out).take();
}

Result<Remembered> from_stored(ByteView bytes, RememberedLimits limits = {}) {
    base::Decoder in(bytes);
    auto found = Remembered::decode(in, limits);
    if (found) {
        EXPECT_EQ(in.rest(), "");
    }
    return found;
}

// "unknown", "new", or the answer.
std::string told(const Remembered& remembered, const ProposalId& id) {
    const auto found = remembered.find(id);
    if (!found) {
        EXPECT_EQ(found.error().code, Errc::kUnknown);
        return "unknown";
    }
    return found->value_or("new");
}

TEST(Remembered, GivesTheFirstAnswerAgain) {
    Remembered all;
    EXPECT_EQ(told(all, {1, 1, 7}), "new");
    all.add({1, 1, 7}, 0, at(1s), "seven");
    EXPECT_EQ(told(all, {1, 1, 7}), "seven");
    EXPECT_EQ(told(all, {1, 1, 6}), "new") << "it may still be on its way";
    EXPECT_EQ(told(all, {1, 2, 7}), "new") << "another life";
    EXPECT_EQ(told(all, {2, 1, 7}), "new") << "another coordinator";
    all.add({1, 1, 7}, 0, at(2s), "again");
    EXPECT_EQ(told(all, {1, 1, 7}), "seven");
    EXPECT_EQ(all.answers(), 1U);
}

TEST(Remembered, WhatHasNoNameLeavesNothing) {
    Remembered all;
    all.add({1, 1, 0}, 0, at(1s), "x");
    EXPECT_EQ(told(all, {1, 1, 0}), "new");
    EXPECT_EQ(all, Remembered());
}

TEST(Remembered, KeepsSoManyAnswersAndSaysOfOlderOnesThatItDoesNotKnow) {
    Remembered all({.answers_max = 3});
    for (std::uint64_t n = 10; n <= 14; ++n) {
        all.add({1, 1, n}, 0, at(1s), std::to_string(n));
    }
    EXPECT_EQ(all.answers(), 3U);
    EXPECT_EQ(told(all, {1, 1, 9}), "unknown");
    EXPECT_EQ(told(all, {1, 1, 11}), "unknown");
    EXPECT_EQ(told(all, {1, 1, 12}), "12");
    EXPECT_EQ(told(all, {1, 1, 14}), "14");
    EXPECT_EQ(told(all, {1, 1, 15}), "new");
}

TEST(Remembered, KeepsSoManyBytes) {
    Remembered all({.bytes_max = 10});
    all.add({1, 1, 1}, 0, at(1s), "12345");
    all.add({1, 1, 2}, 0, at(1s), "12345");
    EXPECT_EQ(all.answers(), 2U);
    all.add({1, 1, 2}, 0, at(1s), "12345");  // Repeated: it counts once.
    EXPECT_EQ(all.answers(), 2U);
    all.add({1, 1, 3}, 0, at(1s), "1");
    EXPECT_EQ(told(all, {1, 1, 1}), "unknown");
    EXPECT_EQ(told(all, {1, 1, 2}), "12345");
    all.add({1, 1, 4}, 0, at(1s), "12345678901");
    EXPECT_EQ(all.answers(), 0U);
    EXPECT_EQ(told(all, {1, 1, 4}), "unknown") << "an answer that is too long by itself";
}

TEST(Remembered, DropsWhatItsCoordinatorNeedsNoMore) {
    Remembered all;
    all.add({1, 1, 5}, 5, at(1s), "five");
    all.add({1, 1, 6}, 5, at(1s), "six");
    all.add({1, 2, 5}, 5, at(1s), "other");
    all.add({1, 1, 9}, 7, at(1s), "nine");
    EXPECT_EQ(told(all, {1, 1, 5}), "unknown");
    EXPECT_EQ(told(all, {1, 1, 6}), "unknown");
    EXPECT_EQ(told(all, {1, 1, 7}), "new");
    EXPECT_EQ(told(all, {1, 1, 9}), "nine");
    EXPECT_EQ(told(all, {1, 2, 5}), "other");
}

// Request 5 is evaluated while 6 is still remembered, and applied after 6 was forgotten.
TEST(Remembered, ARequestThatWasOvertakenIsNotKeptBelowWhatHasGone) {
    Remembered all;
    all.add({1, 1, 6}, 0, at(1s), "six");
    all.add({1, 1, 8}, 8, at(1s), "eight");
    all.add({1, 1, 5}, 4, at(1s), "five");
    EXPECT_EQ(told(all, {1, 1, 5}), "unknown");
    EXPECT_EQ(told(all, {1, 1, 8}), "eight");
    EXPECT_EQ(from_stored(to_stored(all)).value(), all);
}

TEST(Remembered, TheSameWhereBytesAreShort) {
    Remembered all({.bytes_max = 100});
    for (std::uint64_t sequence = 10; sequence < 20; ++sequence) {
        all.add({1, 1, sequence}, 0, at(1s), Bytes(40, 'x'));
    }
    all.add({1, 1, 5}, 0, at(1s), "late");
    EXPECT_EQ(from_stored(to_stored(all)).value(), all);
}

TEST(Remembered, ForgetsWhoWasSilentForLongWhenSomebodyNewComes) {
    Remembered all;
    all.add({1, 1, 5}, 0, at(0s), "five");
    all.add({2, 1, 8}, 0, at(300s), "eight");
    all.add({3, 1, 900}, 0, at(600s), "");
    EXPECT_EQ(told(all, {1, 1, 5}), "five") << "ten minutes, not more";
    all.add({4, 1, 901}, 0, at(601s), "");
    EXPECT_EQ(told(all, {1, 1, 5}), "unknown");
    EXPECT_EQ(told(all, {1, 1, 6}), "new");
    EXPECT_EQ(told(all, {9, 1, 5}), "unknown") << "it may be the one that was forgotten";
    EXPECT_EQ(told(all, {2, 1, 7}), "new") << "this one was not";
    all.add({1, 1, 902}, 0, at(601s), "again");
    EXPECT_EQ(told(all, {1, 1, 5}), "unknown") << "it has come back, and repeats nothing";
    EXPECT_EQ(told(all, {1, 1, 902}), "again");
}

TEST(Remembered, NumbersThatAreAheadDoNotMakeNewOnesTooOld) {
    Remembered all;
    all.add({1, 1, at(3600s).word}, 0, at(0s), "ahead");
    all.add({2, 1, at(700s).word}, 0, at(700s), "");
    EXPECT_EQ(told(all, {3, 1, at(701s).word}), "new");
}

TEST(Remembered, ForgetsWhoSpokeFirstWhenThereAreTooMany) {
    Remembered all({.coordinators_max = 2});
    all.add({3, 1, 10}, 0, at(1s), "a");
    all.add({1, 1, 20}, 0, at(2s), "b");
    all.add({2, 1, 30}, 0, at(3s), "c");
    EXPECT_EQ(told(all, {3, 1, 10}), "unknown");
    EXPECT_EQ(told(all, {1, 1, 20}), "b");
    EXPECT_EQ(told(all, {2, 1, 30}), "c");
}

// Each reactor writes once. Returns what becomes of a retry of the first write.
std::string first_of(std::uint64_t nodes, std::uint64_t reactors) {
    Remembered all;
    std::uint64_t sequence = at(1s).word;
    for (NodeId node{1}; node.value <= nodes; ++node.value) {
        for (base::ReactorId reactor; reactor.value < reactors; ++reactor.value) {
            all.add({ProposalId::coordinator_at(node, reactor), 1, ++sequence}, 0, at(1s), "kept");
        }
    }
    return told(all, {1, 1, at(1s).word + 1});
}

TEST(Remembered, HasRoomForAllReactorsOfALargeClusterAndNoMoreThanBeforeInASmallOne) {
    EXPECT_EQ(first_of(300, 16), "kept");
    EXPECT_EQ(first_of(28, 147), "unknown");
}

Remembered one_that_came_back() {
    Remembered all({.coordinators_max = 1});
    all.add({1, 1, 5}, 0, at(1s), "five");
    all.add({2, 1, 6}, 0, at(2s), "six");
    all.add({1, 1, 9}, 0, at(3s), "nine");
    return all;
}

TEST(Remembered, WhoComesBackAfterItWasForgottenRepeatsNothing) {
    const Remembered all = one_that_came_back();
    EXPECT_EQ(told(all, {1, 1, 5}), "unknown");
    EXPECT_EQ(told(all, {1, 1, 9}), "nine");
    EXPECT_EQ(from_stored(to_stored(all)).value(), all);
}

// A record must fit into one piece of a saved state.
TEST(Remembered, ManyCoordinatorsTakeNoMoreThanAllMay) {
    Remembered all;
    for (std::uint64_t coordinator = 1; coordinator <= 200; ++coordinator) {
        for (std::uint64_t sequence = 1; sequence <= 60; ++sequence) {
            all.add({coordinator, 1, sequence}, 0, Hlc{at(1s).word + coordinator},
                    Bytes(4000, 'x'));
        }
    }
    EXPECT_LT(to_stored(all).size(), std::size_t{5} << 20);
    EXPECT_GT(to_stored(all).size(), std::size_t{3} << 20);
    EXPECT_EQ(from_stored(to_stored(all)).value(), all);
    EXPECT_EQ(told(all, {1, 1, 60}), "unknown");
    EXPECT_EQ(told(all, {1, 1, 61}), "new");
    EXPECT_EQ(told(all, {200, 1, 1}), Bytes(4000, 'x'));
}

TEST(Remembered, GoldenBytes) {
    EXPECT_EQ(to_stored({}), Bytes("\x01\0\0", 3));
    Remembered all({.answers_max = 2, .coordinators_max = 2});
    all.add({9, 1, 4}, 0, Hlc{0x100}, "");
    all.add({1, 2, 6}, 0, Hlc{0x200}, "a");
    all.add({1, 2, 7}, 0, Hlc{0x201}, "bc");
    all.add({1, 2, 300}, 0, Hlc{0x203}, "");
    all.add({2, 1, 5}, 0, Hlc{0x202}, "d");
    const Bytes golden(
        "\x01\x02"
        "\x01\x02\x06\x03\x02\0\0\0\0\0\0"
        "\x02\x07\x02"
        "bc\xac\x02\0"
        "\x02\x01\0\x02\x02\0\0\0\0\0\0"
        "\x01\x05\x01"
        "d\x04",
        2 + 11 + 3 + 5 + 11 + 3 + 2);
    EXPECT_EQ(to_stored(all), golden);
    EXPECT_EQ(from_stored(golden).value(), all);
    for (std::size_t size = 0; size < golden.size(); ++size) {
        EXPECT_FALSE(from_stored(ByteView(golden).substr(0, size)).has_value()) << size;
    }
}

TEST(Remembered, DisorderIsCorrupt) {
    const auto why = [](const Bytes& bytes) {
        const auto found = from_stored(bytes);
        return found ? "" : found.error().detail;
    };
    const Bytes life("\0\0\0\0\0\0\0\0\0\0", 10);  // All fields are zero.
    EXPECT_EQ(why("\x01\x02\x01\x01" + life + "\x01\x02" + life + Bytes(1, '\0')), "");
    EXPECT_EQ(why("\x01\x02\x01\x02" + life + "\x01\x02" + life + Bytes(1, '\0')),
              "remembered coordinator 1: it is out of order");
    const Bytes stamp(8, '\0');
    EXPECT_EQ(why("\x01\x01\x01\x01\x03" + stamp + Bytes("\x01\x03\0\0", 4)),
              "remembered coordinator 0: it has an answer that was dropped");
    EXPECT_EQ(why("\x01\x01\x01\x01\x03" + stamp + Bytes("\x02\x05\0\x04\0\0", 6)),
              "remembered coordinator 0: request 1: it is out of order");
    EXPECT_EQ(why("\x01\x01\x01\x01\x03" + stamp + Bytes("\x01\x04\0\0", 4)), "");
    EXPECT_TRUE(why("\x02").contains("version 2"));
}

// Two replicas must remember the same: one applies everything, and the other is restored from its
// bytes again and again. An applied request must be found or unknown, and never count as new.
void replicas_agree(std::uint64_t seed) {
    base::Rng rng(seed);
    const RememberedLimits limits{.answers_max = 1 + rng.below(6),
                                  .bytes_max = 1 + rng.below(60),
                                  .coordinators_max = 1 + rng.below(4),
                                  .forgotten_after = Duration(rng.between(1, 40) * 1'000'000)};
    Remembered one(limits);
    Remembered other(limits);
    std::vector<ProposalId> applied;
    std::uint64_t clock = 1;
    for (int step = 0; step < 300; ++step) {
        clock += rng.below(4);
        const ProposalId id{1 + rng.below(5), 1 + rng.below(2),
                            clock > 20 ? clock - rng.below(20) : clock};
        const auto known = one.find(id);
        const bool overtaken = rng.below(10) == 0;  // Evaluated before it was known.
        if ((!known || known->has_value()) && !overtaken) {
            continue;
        }
        const Hlc when = at(std::chrono::milliseconds(clock));
        const std::uint64_t needs_from = clock > 30 ? clock - rng.below(30) : 0;
        const Bytes answer(rng.below(20), 'a');
        one.add(id, needs_from, when, answer);
        other.add(id, needs_from, when, answer);
        applied.push_back(id);
        ASSERT_EQ(one, other) << "seed " << seed << ", step " << step;
        if (rng.below(8) == 0) {
            auto again = from_stored(to_stored(one), limits);
            ASSERT_TRUE(again.has_value()) << "seed " << seed << ": " << again.error().detail;
            other = *std::move(again);
            ASSERT_EQ(one, other) << "seed " << seed << ", step " << step;
        }
        for (const ProposalId& earlier : applied) {
            ASSERT_NE(told(one, earlier), "new") << "seed " << seed << ", step " << step;
        }
    }
}

TEST(Remembered, ReplicasAgreeAndNothingAppliedIsNew) {
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        replicas_agree(seed);
        ASSERT_FALSE(testing::Test::HasFatalFailure());
    }
}

#if DISTKV_MUTANTS
TEST(RememberedMutants, ACoordinatorThatComesBackRepeatsARequest) {
    const base::PlantedBug bug("partition_forgets_forgotten");
    EXPECT_EQ(told(one_that_came_back(), {1, 1, 5}), "new");
}

TEST(RememberedMutants, NothingIsRemembered) {
    const base::PlantedBug bug("partition_forgets_proposals");
    Remembered all;
    all.add({1, 1, 7}, 0, at(1s), "seven");
    EXPECT_EQ(told(all, {1, 1, 7}), "new");
}
#endif

}  // namespace
}  // namespace distkv::partition
