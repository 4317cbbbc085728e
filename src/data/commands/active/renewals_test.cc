// How deadlines meet concurrent writes. Regions hear of each other only where a test says so.
#include <gtest/gtest.h>

#include "commands/active/conflicts.h"
#include "commands/active/merging_region_test.h"

namespace distkv::commands {
namespace {

class Lives : public testing::Test {
protected:
    static void run(MergingRegion& region, std::string_view lines) {
        for (const auto line : std::views::split(lines, std::string_view(", "))) {
            EXPECT_NE(region.run(std::string_view(line)), "refused") << lines;
        }
    }
    void share(std::string_view lines) {
        run(a, lines);
        exchange();
    }
    void exchange() {
        for (MergingRegion* const to : all) {
            for (const MergingRegion* const from : all) {
                to->merge_from(*from, SIZE_MAX);
            }
        }
    }
    void collect_everywhere() {
        for (MergingRegion* const region : {&a, &b, &c, &a, &b, &c}) {
            region->collect_all(region->seen);
            region->trim();
        }
    }
    // Collecting comes first, to show that it spares what is to be restored.
    void heal() {
        exchange();
        collect_everywhere();
        std::ranges::for_each(all, &MergingRegion::restore);
        exchange();
        collect_everywhere();
    }
    void wait(Duration time) {
        for (MergingRegion* const region : all) {
            region->now = region->now.ahead_by(time);
            region->clock = std::max(region->clock, region->now);
        }
    }
    // The key expires after 10 s, and A puts that off until 100 s. B has not heard of it at 20 s.
    void renew_unheard(std::string_view creation) {
        share(creation);
        share("EXPIRE k 10");
        run(a, "EXPIRE k 100");
        wait(20s);
    }

    // `reply` has the values and numbers of the reply, with spaces between them.
    void expect(std::string_view command, std::string_view reply) {
        for (MergingRegion* const region : all) {
            std::string values;
            const std::string said = region->run(command);
            for (const auto line : std::views::split(said, std::string_view("\r\n"))) {
                if (const std::string_view text(line);
                    !text.empty() && text[0] != '*' && text[0] != '$') {
                    values += (values.empty() ? "" : " ") +
                              std::string(text.substr(text[0] == ':' ? 1 : 0));
                }
            }
            EXPECT_EQ(values, reply) << command << " in " << to_string(region->origin);
        }
    }
    static std::vector<Conflict> rows_of(MergingRegion& region) {
        const model::MaybeBytes page =
            region.run(read_conflicts({{0}, {model::kSlots}}, "", 100, false));
        return conflicts_in({.answer = page}).value().rows;
    }
    void expect_logged(const std::set<std::string>& wanted) {
        for (MergingRegion* const region : all) {
            std::set<std::string> logged;
            for (const Conflict& row : rows_of(*region)) {
                logged.insert(
                    fmt::format("{} {}={}", row.rule_name(), row.element, row.loser.value));
            }
            EXPECT_EQ(logged, wanted) << to_string(region->origin);
        }
    }

    MergingRegion a{{{1}, 2}};
    MergingRegion b{{{2}, 3}};
    MergingRegion c{{{3}, 4}};
    std::array<MergingRegion*, 3> all{&a, &b, &c};
};

TEST_F(Lives, ANewKeyDoesNotGetTheDeadlineOfTheOldOne) {
    for (const char* const again : {"DEL k, RPUSH k new", "LPOP k, RPUSH k new", "DEL k, INCR k",
                                    "DEL k, PFADD k x", "SET k new"}) {
        SCOPED_TRACE(again);
        share("DEL k, RPUSH k old");
        run(a, again);
        wait(1ms);
        run(b, "EXPIRE k 2");
        heal();
        expect("TTL k", "-1");
    }
}

// B is cut off while the feature level rises, so it still writes as release 1.0 does.
TEST_F(Lives, AKeyThatIsMadeAnewAtTheOldLevelInheritsNoDeadline) {
    b.marks_lives = false;
    for (const char* const end : {"DEL k", "LPOP k"}) {
        for (const char* const again : {"DEL k, RPUSH k new", "DEL k, INCR k", "RPUSH k new"}) {
            SCOPED_TRACE(fmt::format("{} beside {}", end, again));
            share("DEL k, RPUSH k old, EXPIRE k 10");
            run(a, end);
            wait(20s);
            run(b, again);
            heal();
            expect("TTL k", "-1");
        }
    }
}

TEST_F(Lives, ARegionAtTheOldLevelDoesNotCollectTheEndOfALife) {
    b.marks_lives = false;
    share("INCR k, EXPIRE k 10, DEL k");
    for (int walk = 0; walk < 2; ++walk) {
        b.collect_all(b.seen);
        b.trim();
    }
    run(b, "RPUSH k new");
    exchange();
    expect("TTL k", "-1");
}

TEST_F(Lives, AWriteJoinsTheLifeThatItFinds) {
    share("INCR k");
    run(a, "EXPIRE k 10");
    run(b, "INCR k");
    heal();
    expect("TTL k", "10");
}

TEST_F(Lives, ARenewalLengthensAStringThatItHasNotSeen) {
    share("SET k a EX 10");
    run(b, "EXPIRE k 100");
    wait(1s);
    run(a, "APPEND k b");
    heal();
    expect("TTL k", "99");
}

TEST_F(Lives, AnIncrementThatTheReaperHasMissedExpires) {
    share("INCR k, EXPIRE k 10");
    run(b, "INCR k");
    wait(10s);
    a.run({"k", model::Reap{}});
    heal();
    expect("EXISTS k", "0");
    c.run({"k", model::Reap{}});
    heal();
    EXPECT_EQ(a.keys["k"], crdt::KeyState());
}

TEST_F(Lives, SurvivorsOfADeletionKeepTheDeadline) {
    for (const char* const end : {"DEL k", "SREM k x"}) {
        share("DEL k, SADD k x, EXPIRE k 10");
        run(a, end);
        run(b, "SADD k y");
        heal();
        expect("TTL k", "10");
    }
}

TEST_F(Lives, ASurvivorDoesNotGetADeadlineThatHadLost) {
    share("SADD k x");
    run(a, "DEL k, SADD k x");
    run(b, "EXPIRE k 10");
    heal();
    run(a, "DEL k");
    run(b, "SADD k y");
    heal();
    expect("TTL k", "-1");
}

TEST_F(Lives, ALifeThatHasEndedKeepsNoOtherAlive) {
    for (const char* const brief : {"SADD k x, DEL k", "SADD k x, SREM k x"}) {
        share("DEL k");
        run(a, brief);
        run(b, "SADD k y, EXPIRE k 10");
        heal();
        expect("TTL k", "10");
    }
}

TEST_F(Lives, AnInheritedDeadlineStaysUntilTheWholeKeyIsSettled) {
    share("SADD k x, EXPIRE k 10");
    run(a, "DEL k");
    run(b, "SADD k y");
    heal();
    const VersionVector settled = a.seen;
    run(a, "SREM k y");
    a.collect_all(settled);
    run(c, "SADD k z");
    heal();
    expect("TTL k", "10");
}

TEST_F(Lives, AKeyWithoutADeadlineNeedsNoHeaderOnceItIsSettled) {
    share("SADD k x");
    heal();
    EXPECT_TRUE(b.keys["k"].group(crdt::Tag::kHeader).empty());
}

TEST_F(Lives, ElementsReturnWithTheRenewedDeadline) {
    renew_unheard("HSET k f 1 g 2");
    run(b, "HSET k h 3");
    heal();
    expect("HMGET k f g h", "1 2 3");
    expect("TTL k", "80");
    expect_logged({"expired f=1", "expired g=2"});
}

TEST_F(Lives, EachKindOfCollectionReturns) {
    for (const auto& [old, fresh, size] :
         {std::tuple("RPUSH k 1 2", "RPUSH k 3", "LLEN k"),
          {"SADD k 1 2", "SADD k 3", "SCARD k"},
          {"ZADD k 1 x 2 y", "ZADD k 3 z", "ZCARD k"},
          {"XADD k * f 1, XADD k * f 2", "XADD k * f 3", "XLEN k"}}) {
        share("DEL k");
        renew_unheard(old);
        run(b, fresh);
        heal();
        expect(size, "3");
    }
}

TEST_F(Lives, WhatTheReaperHasTakenReturns) {
    renew_unheard("SADD k x");
    b.run({"k", model::Reap{}});
    exchange();
    c.run({"k", model::Reap{}});  // It finds a deadline without a key.
    heal();
    expect("SMEMBERS k", "x");
    expect("TTL k", "80");
}

TEST_F(Lives, WhatWasWrittenOrRemovedSinceStands) {
    share("HSET k old 0, DEL k");
    renew_unheard("HSET k f 1 g 2 h 3 i 4");
    run(a, "HDEL k i");
    run(b, "HSET k f new g new, HDEL k g, EXPIRE k 500");
    heal();
    expect("HMGET k old f g h i", "new 3");
    expect("TTL k", "500");
}

TEST_F(Lives, ALogoutStands) {
    for (const char* const logout : {"DEL k", "HSET k g 2, DEL k"}) {
        renew_unheard("HSET k f 1");
        run(c, "HSET k h 3, HDEL k h");
        a.merge_from(c, SIZE_MAX);
        run(b, logout);
        heal();
        expect("EXISTS k", "0");
    }
    renew_unheard("HSET k f 1");
    run(b, "HSET k g 2");
    exchange();
    run(a, "DEL k");
    heal();
    expect("EXISTS k", "0");
}

TEST_F(Lives, CountsAreLoggedAndStartAgain) {
    renew_unheard("HSET k n 5, HINCRBY k n 2");
    run(b, "HSET k g 1");
    heal();
    expect("HGETALL k", "g 1");
    expect_logged({"expired n=7"});
    EXPECT_EQ(b.run(restore_conflict("k", rows_of(b).at(0).id(), false)), "+OK\r\n");
    heal();
    expect("HGET k n", "7");
}

TEST_F(Lives, AStringIsLogged) {
    renew_unheard("INCRBY k 7");
    run(b, "INCR k");
    heal();
    expect("GET k", "1");
    expect_logged({"expired =7"});
}

TEST_F(Lives, TheRenewedDeadlineReturnsEvenIfNoElementDoes) {
    for (const char* const write : {"INCR k", "HINCRBY k n 1", "SADD k x", "PFADD k x"}) {
        SCOPED_TRACE(write);
        share("DEL k");
        renew_unheard(write);
        run(b, write);
        heal();
        expect("TTL k", "80");
    }
}

TEST_F(Lives, AKeyThatAClientHasMadeAnewDoesNotGetTheRenewedDeadline) {
    for (const char* const anew :
         {"SET k 5", "INCR k, SET k 5", "SET k 5, INCR k", "DEL k, INCR k", "INCR k, DEL k, INCR k",
          "INCR k, EXPIRE k 5, PERSIST k", "SADD k x"}) {
        SCOPED_TRACE(anew);
        share("DEL k");
        renew_unheard("INCR k");
        run(b, anew);
        heal();
        expect("TTL k", "-1");
    }
}

TEST_F(Lives, ARenewalKeepsAnElementThatCameFromAnEarlierLife) {
    share("SADD k old, EXPIRE k 10");
    run(a, "DEL k, SADD k new");
    run(b, "SADD k seen");
    a.merge_from(b, SIZE_MAX);
    run(a, "EXPIRE k 100");
    wait(20s);
    run(b, "SADD k late");
    heal();
    expect("SMISMEMBER k old new seen late", "0 1 1 1");
    expect_logged({"expired seen="});
}

TEST_F(Lives, TheWindowsOfARateLimiterAreNoRenewals) {
    for (int window = 0; window < 4; ++window) {
        wait(11s);
        run(a, "INCR k, EXPIRE k 10");
        run(b, "INCR k, EXPIRE k 10");
        if (window == 0) {
            exchange();
        }
    }
    heal();
    expect("GET k", "2");
    expect("TTL k", "10");
    expect_logged({});
}

TEST_F(Lives, ARenewalThatHasPassedRestoresNothing) {
    renew_unheard("SADD k x");
    run(b, "SADD k y");
    wait(100s);
    heal();
    expect("SMEMBERS k", "y");
    expect_logged({});
}

}  // namespace
}  // namespace distkv::commands
