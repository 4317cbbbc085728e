// Three regions run random commands, merge in any causal order or by differences, and collect
// whenever they may. A fourth only merges. All must end up alike.
#include "commands/active/merge.h"

#include <gtest/gtest.h>

#include "base/seeds_test.h"
#include "commands/active/conflicts.h"
#include "commands/active/merging_region_test.h"
#include "crdt/liveness.h"
#include "crdt/types/hyperloglog.h"
#include "storage/checksum.h"
#include "storage/key_change_test.h"

namespace distkv::commands {
namespace {

constexpr std::string_view kMergedCommands[] = {"SET k #",
                                                "SET k # EX 90#",
                                                "APPEND k #",
                                                "INCR k",
                                                "INCRBYFLOAT k 0.#",
                                                "PFADD k #",
                                                "HSET k # #",
                                                "HINCRBY k # #",
                                                "HINCRBYFLOAT k # 0.#",
                                                "HDEL k #",
                                                "HSETEX k PXAT 1# FIELDS 1 # #",
                                                "HSETEX k PXAT #0 FIELDS 2 # # 3 #",
                                                "ZADD k # #",
                                                "ZINCRBY k # #",
                                                "ZPOPMIN k",
                                                "ZREMRANGEBYRANK k 1 #",
                                                "SADD k # #",
                                                "SREM k #",
                                                "LPUSH k #",
                                                "RPOP k",
                                                "LPUSH k # # #",
                                                "LTRIM k # -#",
                                                "LSET k 0 #",
                                                "XADD k MAXLEN 3 * f #",
                                                "XTRIM k MAXLEN #",
                                                "RWSET ADD k # #",
                                                "RWSET REM k #",
                                                "FLAG ENABLE k",
                                                "FLAG DISABLE k"};
constexpr std::string_view kMergedOfAnyType[] = {"DEL k",     "DEL k",       "EXPIRE k 80#",
                                                 "PERSIST k", "PEXPIRE k #", "PEXPIRE k #"};

// What a comparison of regions sums up. It has the values that have lost, which would show again if
// the winner were removed, but not the index, which each region makes itself.
std::uint64_t compared_sum(const MergingRegion& region) {
    crdt::KeyState shared;
    for (const crdt::Effect& each : region.keys.at("k").all()) {
        if (!crdt::is_derived(each.field.tag)) {
            shared.put(each);
        }
    }
    return storage::checksum_of({.space = {1}, .key = "k"}, shared).low;
}

// Afterwards, collecting must leave nothing of a key that is deleted.
void expect_agreement(std::vector<MergingRegion>& regions, std::uint64_t seed) {
    MergingRegion witness{{{4}, 5}, regions[0].merge};
    for (const MergingRegion& region : regions) {
        witness.merge_from(region, SIZE_MAX);
    }
    for (MergingRegion& region : regions) {
        region.merge_from(witness, SIZE_MAX);
        witness.now = region.now;
        ASSERT_EQ(region.keys["k"].summary.expiring, crdt::summarize(region.keys["k"]).expiring)
            << seed;
        ASSERT_EQ(region.shown(), witness.shown()) << "seed " << seed;
        ASSERT_EQ(compared_sum(region), compared_sum(witness)) << "seed " << seed;
        ASSERT_EQ(region.keys["k"].summary.live, crdt::summarize(region.keys["k"]).live) << seed;
        region.marks_lives = true;
        region.restore();
        region.run("SET k 1");
        region.run("DEL k");
        for (int walk = 0; walk < 2; ++walk) {
            region.collect_all(region.seen);
            region.trim();
        }
        ASSERT_EQ(region.keys["k"], crdt::KeyState()) << "seed " << seed;
        ASSERT_EQ(region.renewals, 0) << "seed " << seed;
    }
}

void merge_at_random(std::uint64_t seed) {
    base::Rng rng(seed);
    const ByteView merge = seed % 3 == 0 ? "siblings" : "";
    std::vector<MergingRegion> regions{{{{1}, 2}, merge}, {{{2}, 3}, merge}, {{{3}, 4}, merge}};
    VersionVector counted[3][3];
    // Most histories stay with a few commands, so that they meet.
    const std::size_t first = rng.below(std::size(kMergedCommands));
    const std::size_t kinds = 2 + rng.below(8);
    // In half of the histories, the first region hears nothing during so many of the last steps.
    const std::uint64_t cut_for = seed % 2 == 1 ? 100 : 0;
    for (std::uint64_t steps = 10 + cut_for + rng.below(120); steps > 0; --steps) {
        const std::size_t here = rng.below(3);
        const std::size_t other = (here + 1 + rng.below(2)) % 3;
        MergingRegion& region = regions[here];
        // The feature level rises, in one region after the other.
        region.marks_lives = seed % 4 != 0 || steps < 30 * here + 10;
        region.check_litter();
        if (rng.below(8) == 0) {
            region.restore();
        }
        if (rng.below(2) == 0) {
            region.trim();
        }
        if (rng.below(3) == 0) {
            std::string line(
                rng.below(3) == 0
                    ? kMergedOfAnyType[rng.below(std::size(kMergedOfAnyType))]
                    : kMergedCommands[(first + rng.below(kinds)) % std::size(kMergedCommands)]);
            for (char& each : line) {
                each = each == '#' ? static_cast<char>('1' + rng.below(2)) : each;
            }
            region.clock.word += rng.below(50);
            region.now = region.now.ahead_by(std::chrono::milliseconds(rng.below(3)));
            region.run(line);
            continue;
        }
        if (here == 0 && steps < cut_for) {
            continue;
        }
        if (cut_for > 0 && rng.below(3) == 0) {
            region.take_difference(regions[other]);
        } else {
            region.merge_from(regions[other], 1 + rng.below(8));
        }
        if (region.seen.covers(regions[other].seen)) {
            counted[here][other] = regions[other].seen;
        }
        VersionVector settled = counted[here][(here + 1) % 3];
        settled.meet(counted[here][(here + 2) % 3]);
        region.collect_all(rng.below(2) == 0 ? settled : VersionVector());
    }
    if (cut_for > 0) {
        regions[0].take_difference(regions[1]);
    }
    expect_agreement(regions, seed);
}

TEST(Merges, RegionsAgreeWheneverTheyCollect) {
    for (std::uint64_t seed = 1; seed <= base::seeds_here(1000) && !HasFailure(); ++seed) {
        merge_at_random(seed);
    }
}

// The region that is cut off never gets the write that named the first value, only the later one.
TEST(Merges, ADifferenceHidesWhatItsSenderHasCollected) {
    for (const auto& [first, replaces, removes] :
         {std::tuple("HSET k f 1", "HSET k f 2", "HDEL k f"),
          std::tuple("ZADD k 1 f", "ZADD k 2 f", "ZREM k f")}) {
        MergingRegion cut_off{{{1}, 2}};
        MergingRegion writer{{{2}, 3}};
        cut_off.run(first);
        writer.merge_from(cut_off, SIZE_MAX);
        writer.run(replaces);
        writer.collect_all(cut_off.seen);
        writer.trim();
        writer.run(removes);
        cut_off.take_difference(writer);
        EXPECT_EQ(cut_off.run("EXISTS k"), ":0\r\n") << first;
    }
}

TEST(Merges, ACollectedMemberIsNoRemoval) {
    MergingRegion here{{{1}, 2}};
    MergingRegion there{{{2}, 3}};
    here.run("RWSET ADD k x");
    here.run("DEL k");
    there.run("RWSET ADD k x");
    here.merge_from(there, SIZE_MAX);
    here.collect_all(here.seen);
    EXPECT_EQ(here.run("RWSET ISMEMBER k x"), ":1\r\n");
}

TEST(Merges, AHyperLogLogThatIsSetUnitesWithAnAdditionElsewhere) {
    MergingRegion here{{{1}, 2}};
    MergingRegion there{{{2}, 3}};
    here.run("PFADD k a b");
    there.merge_from(here, SIZE_MAX);
    there.run("PFADD k c");
    crdt::Sketch sketch;
    sketch.add("a");
    sketch.add("b");
    const Bytes string = sketch.to_redis_string();
    here.run({"k", model::Call{.words = {"SET", "k", string, "EX", "1000"}}});
    EXPECT_EQ(here.run("TTL k"), ":1000\r\n");
    here.merge_from(there, SIZE_MAX);
    there.merge_from(here, SIZE_MAX);
    EXPECT_EQ(here.run("PFCOUNT k"), ":3\r\n");
    EXPECT_EQ(there.run("PFCOUNT k"), ":3\r\n");
}

// The leader's buffer pool must not take the part for what the store has.
TEST(Merges, AStrayThatIsReapedWithoutAnEntryIsStillInTheStore) {
    std::map<Bytes, crdt::KeyState> store;
    WholeKeys source(
        [&store](ByteView key) { return Result<const crdt::KeyState*>(&store[Bytes(key)]); });
    const model::Origin home{{1}, 1};
    Hlc now{10};
    for (const model::Call& call : {model::Call{.words = {"HSET", "k", "stays", "v", "goes", "v"}},
                                    model::Call{.words = {"HDEL", "k", "goes"}}}) {
        Workspace writer(source);
        writer.begin(now, {now, home}, {});
        ASSERT_TRUE(writer.run({"k", call}));
        const auto changes = storage::decode_change_set(writer.finish().value().changes, {});
        store["k"].summary = changes.value().keys.at(0).summary.value();
        for (const crdt::Effect& effect : changes->keys[0].effects) {
            store["k"].put(effect);  // Nothing is trimmed, so the removal stays.
        }
        now.word += 10;
    }
    Workspace primary(source);
    primary.begin(now, {now, home}, {});
    const model::Reap reap{std::to_underlying(crdt::Tag::kMapField), "goes"};
    ASSERT_TRUE(primary.run({"k", reap}));
    const Written written = primary.finish().value();
    EXPECT_TRUE(storage::decode_change_set(written.changes, {}).value().keys.empty());
    const Part& part = primary.keys().begin()->second.parts.begin()->second;
    EXPECT_TRUE(part.cells.empty());
    EXPECT_TRUE(part.may_lack_strays);
}

TEST(Merges, AnIndexThatIsNotSweptYetIsNoKey) {
    const model::KeyName name{.space = {1}, .key = "k"};
    MergingRegion region{{{1}, 2}};
    for (int member = 0; member < 1000; ++member) {
        region.run("SADD k " + std::to_string(member));
    }
    EXPECT_EQ(storage::checksum_of(name, region.keys["k"]).keys, 1U);
    region.run("DEL k");
    ASSERT_TRUE(crdt::has_debris(region.keys["k"]));
    EXPECT_EQ(storage::checksum_of(name, region.keys["k"]).keys, 0U);
}

// If these shared a row, the log would name only two of the three runs.
TEST(Merges, TheLastOfThreeRunsHasARowWithEachOfTheOthers) {
    const auto id_with = [](std::uint64_t earlier) {
        const Conflict row{.key = "k",
                           .loser = {.dot = {{3}, {{3}, 1}}},
                           .winner = {.dot = {{earlier}, {{earlier}, 1}}},
                           .rule = Conflict::Rule::kRanTwice};
        return row.id();
    };
    EXPECT_NE(id_with(1), id_with(2));
}

}  // namespace
}  // namespace distkv::commands
