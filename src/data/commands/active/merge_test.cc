// Three regions run random commands, merge in any causal order, and collect whenever they may. A
// fourth only merges. All must end up alike.
#include "commands/active/merge.h"

#include <ranges>

#include <gtest/gtest.h>

#include "base/seeds_test.h"
#include "crdt/liveness.h"
#include "crdt/void_cell.h"
#include "model/slot.h"
#include "storage/checksum.h"

namespace distkv::commands {
namespace {

using model::VersionVector;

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
                                                "SADD k # #",
                                                "SREM k #",
                                                "LPUSH k #",
                                                "RPOP k",
                                                "LSET k 0 #",
                                                "XADD k MAXLEN 3 * f #",
                                                "XTRIM k MAXLEN #",
                                                "RWSET ADD k # #",
                                                "RWSET REM k #",
                                                "FLAG ENABLE k",
                                                "FLAG DISABLE k"};
constexpr std::string_view kMergedOfAnyType[] = {"DEL k", "DEL k", "EXPIRE k 80#", "PERSIST k"};

struct TravellingWrite {
    model::Dot dot;
    VersionVector dependencies;
    crdt::Effects cells = {};
};

struct MergingRegion {
    model::Origin origin;
    base::ByteView merge = {};
    time::Hlc clock = {1};
    VersionVector seen = {};
    std::map<base::Bytes, crdt::KeyState> keys = {};
    std::vector<TravellingWrite> log = {};
    std::vector<std::pair<base::Bytes, storage::RowName>> superseded = {};
    bool expects_litter = false;
    time::Hlc now = {1};  // Fields expire by it. Nothing does in a merge.

    TravellingWrite with_workspace(const model::Origin& as,
                                   const std::function<void(Workspace&)>& act) {
        WholeKeys source([this](base::ByteView key) {
            return base::Result<const crdt::KeyState*>(&keys[base::Bytes(key)]);
        });
        Workspace workspace(source);
        workspace.set_active({.slots = {{0}, {model::kSlots}}, .merge = merge});
        workspace.begin(as == origin ? now : time::Hlc{1}, {{clock.word + 2}, as}, seen);
        act(workspace);
        const Written written = workspace.finish().value();
        clock = workspace.writer().dot.hlc;
        for (const auto& [name, key] : workspace.keys()) {
            expects_litter |= name == "k" && key.changed && may_have_litter(key);
        }
        TravellingWrite write{{clock, as}, seen};
        for (const storage::KeyChange& change : written.changes.keys) {
            crdt::KeyState& state = keys[change.name.key];
            state.summary = change.summary.value_or(state.summary);
            for (const crdt::Effect& effect : change.effects) {
                if (const auto* there = state.find(effect.field);
                    there == nullptr || there->dot <= effect.cell.dot) {
                    state.put(effect);
                }
                if (effect.cell.dot.origin == as) {
                    write.cells.push_back(effect);
                }
            }
            for (const storage::RowName& row : change.superseded) {
                superseded.emplace_back(change.name.key, row);
            }
        }
        return write;
    }

    // Until then, superseded rows can be read.
    void trim() {
        for (const auto& [key, row] : std::exchange(superseded, {})) {
            if (const auto* there = keys[key].find(row.field);
                there != nullptr && there->dot == row.dot) {
                keys[key].erase(row.field);
            }
        }
    }

    std::string run(std::string_view line) {
        model::Call call;
        for (const auto word : std::views::split(line, ' ')) {
            call.words.emplace_back(word.begin(), word.end());
        }
        std::string said;
        log.push_back(with_workspace(origin, [&](Workspace& workspace) {
            const model::OpReply reply = workspace.run({"k", call}).value();
            const auto* const bytes = std::get_if<model::MaybeBytes>(&reply.answer);
            said = bytes != nullptr ? bytes->value_or("") : "refused";
        }));
        seen.raise(log.back().dot);
        return said;
    }

    void merge_from(const MergingRegion& other, std::size_t writes_max) {
        for (const TravellingWrite& write : other.log) {
            if (seen.covers(write.dot)) {
                continue;
            }
            if (writes_max-- == 0) {
                return;
            }
            clock = std::max(clock, write.dot.hlc);
            with_workspace(model::kLocalOrigin, [&](Workspace& workspace) {
                for (const crdt::Effect& cell : write.cells) {
                    EXPECT_TRUE(merge_cell(workspace, *workspace.open("k").value(), cell).value());
                }
            });
            seen.raise(write.dot);
            log.push_back(write);
        }
    }

    void collect_all(const VersionVector& settled) {
        with_workspace(model::kLocalOrigin, [&](Workspace& workspace) {
            OpenKey& key = *workspace.open("k").value();
            Remains remains;
            for (const auto& [field, cell] : keys["k"].all()) {
                if (crdt::is_void({field, cell})) {
                    continue;
                }
                remains.has_elements |= crdt::has_element(field.tag);
                if (field.tag != crdt::Tag::kHeader && cell.dot.origin.is_active()) {
                    remains.has_covered |= key.header.cleared.covers(cell.dot);
                    EXPECT_TRUE(collect(workspace, key, field, settled));
                }
            }
            EXPECT_TRUE(collect(workspace, key, remains, settled));
        });
    }

    // The collector makes no walk unless a write has announced that it may find something.
    void check_litter() {
        MergingRegion collected{origin, merge, clock, seen, keys};
        collected.superseded = superseded;
        collected.trim();
        const crdt::KeyState before = collected.keys["k"];
        collected.collect_all(seen);
        const bool has_litter = collected.keys["k"] != before;
        EXPECT_TRUE(std::exchange(expects_litter, has_litter) || !has_litter);
    }

    std::string shown() {
        std::string all;
        for (const char* const read :
             {"GET k", "PEXPIRETIME k", "PFCOUNT k", "HGETALL k", "SMEMBERS k", "LRANGE k 0 -1",
              "ZRANGE k 0 -1 WITHSCORES", "XRANGE k - +", "RWSET MEMBERS k", "FLAG GET k", "HLEN k",
              "HPEXPIRETIME k FIELDS 3 1 2 3"}) {
            all += run(read);
        }
        const std::string siblings = run("SIBLINGS GET k");
        return all + siblings.substr(0, siblings.find("context"));
    }
};

void merge_at_random(std::uint64_t seed) {
    base::Rng rng(seed);
    const base::ByteView merge = seed % 3 == 0 ? "siblings" : "";
    std::vector<MergingRegion> regions{{{{1}, 2}, merge}, {{{2}, 3}, merge}, {{{3}, 4}, merge}};
    VersionVector counted[3][3];
    // Most histories stay with a few commands, so that they meet.
    const std::size_t first = rng.below(std::size(kMergedCommands));
    const std::size_t kinds = 2 + rng.below(8);
    for (std::uint64_t steps = 10 + rng.below(120); steps > 0; --steps) {
        const std::size_t here = rng.below(3);
        const std::size_t other = (here + 1 + rng.below(2)) % 3;
        MergingRegion& region = regions[here];
        region.check_litter();
        if (rng.below(2) == 0) {
            region.trim();
        }
        if (rng.below(3) == 0) {
            std::string line(
                rng.below(4) == 0
                    ? kMergedOfAnyType[rng.below(4)]
                    : kMergedCommands[(first + rng.below(kinds)) % std::size(kMergedCommands)]);
            for (char& each : line) {
                each = each == '#' ? static_cast<char>('1' + rng.below(2)) : each;
            }
            region.clock.word += rng.below(50);
            region.now = region.now.ahead_by(std::chrono::milliseconds(rng.below(3)));
            region.run(line);
            continue;
        }
        region.merge_from(regions[other], 1 + rng.below(8));
        if (region.seen.covers(regions[other].seen)) {
            counted[here][other] = regions[other].seen;
        }
        VersionVector settled = counted[here][(here + 1) % 3];
        settled.meet(counted[here][(here + 2) % 3]);
        region.collect_all(rng.below(2) == 0 ? settled : VersionVector());
    }
    MergingRegion witness{{{4}, 5}, merge};
    for (const MergingRegion& region : regions) {
        witness.merge_from(region, SIZE_MAX);
    }
    for (MergingRegion& region : regions) {
        region.merge_from(witness, SIZE_MAX);
        witness.now = region.now;
        ASSERT_EQ(region.keys["k"].summary.expiring, crdt::summarize(region.keys["k"]).expiring)
            << seed;
        ASSERT_EQ(region.shown(), witness.shown()) << "seed " << seed;
        ASSERT_EQ(region.keys["k"].summary.live, crdt::summarize(region.keys["k"]).live) << seed;
        region.run("SET k 1");
        region.run("DEL k");
        for (int walk = 0; walk < 2; ++walk) {
            region.collect_all(region.seen);
            region.trim();
        }
        ASSERT_EQ(region.keys["k"], crdt::KeyState()) << "seed " << seed;
    }
}

TEST(Merges, RegionsAgreeWheneverTheyCollect) {
    for (std::uint64_t seed = 1; seed <= base::seeds_here(1000) && !HasFailure(); ++seed) {
        merge_at_random(seed);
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

}  // namespace
}  // namespace distkv::commands
