// Requests that list or count the keys of several partitions.
#include "commands/scripts.h"
#include "coordinator/small_cluster_test.h"
#include "txn/driver.h"

namespace distkv::txn {
namespace {

using namespace coordinator::test;

// It takes some tens of simulated milliseconds, in which other clients are served.
const std::string kDawdle = " for i = 1, 2e7 do end ";

class PagedLists : public testing::Test, public SmallCluster {
protected:
    PagedLists() : SmallCluster({.companion = drive}) {}

    static Task<void> drive(Reactor& here) {
        Driver driver({here.world, here.clock, here.partitions, here.coordinator});
        here.companion = &driver;
        co_await driver.recover();
    }
    const Counts& counts() { return std::any_cast<Driver*>(at(home_of("a")).companion)->counts(); }

    // The script's first key is a. The code also serves as its name in the interpreter's cache.
    Sent run(const std::string& code, unsigned flags = 0) {
        const ByteView keys[] = {"a"};
        return send(kOutsider,
                    {commands::call_of({.sha = code, .code = code, .keys = keys}, flags,
                                       wire::RespVersion::k2)},
                    {});
    }
    void fill(ByteView stem, int keys) {
        for (int from = 0; from < keys; from += 500) {
            std::string line = "MSET";
            for (int n = from; n < std::min(keys, from + 500); ++n) {
                line += fmt::format(" {}{} v", stem, n);
            }
            ASSERT_TRUE(await(send(line)));
        }
    }
};

TEST_F(PagedLists, ShowWhatTheRequestHasWritten) {
    say("MSET a 1 b 1 c 1");
    EXPECT_EQ(say("DBSIZE, DEL c, SET d 1, SET e 1, DBSIZE, KEYS [b-e]"),
              ":3\r\n 1 - - :4\r\n *3\r\n$1\r\nb\r\n$1\r\nd\r\n$1\r\ne\r\n");
    EXPECT_EQ(say("DEL a b e, RANDOMKEY, DEL d, RANDOMKEY"), "1 1 1 $1\r\nd\r\n 1 $-1\r\n");
}

// One slot has more keys than a page holds.
TEST_F(PagedLists, HaveEachKeyOnceAndTakeThousandsAtATime) {
    fill("{c}", 5000);
    fill("k", 5000);
    const std::uint64_t before = counts().fetches;
    EXPECT_EQ(hear(run("local cursor, n = 0, 0 repeat "
                       "local page = redis.call('scan', cursor, 'count', 10) "
                       "cursor, n = tonumber(page[1]), n + #page[2] until cursor == 0 return n",
                       lua::kNoWrites)),
              ":10000\r\n");
    EXPECT_LT(counts().fetches - before, 10U);
}

// With fresh pages, each run would find a key that it has not locked yet.
TEST_F(PagedLists, AreKeptWhileAnotherClientAddsKeys) {
    fill("old", 20);
    const Sent purge = run("local names = redis.call('keys', '*')" + kDawdle +
                           "return redis.call('del', unpack(names)) >= 20");
    for (int n = 0; !purge->has_value(); ++n) {
        ASSERT_LT(n, 500) << "the script does not end";
        say(fmt::format("SET new{} v", n));
    }
    EXPECT_EQ(hear(purge), ":1\r\n");
    EXPECT_EQ(say("KEYS old*"), "*0\r\n");
}

// The first run ends at c, which is on another node. The second has a time after both changes, so
// only its list tells it to run again.
TEST_F(PagedLists, LackAKeyThatWasGoneWhenItWasLocked) {
    say("MSET a 1 {a}gone 1");
    const std::uint64_t before = counts().large;
    const Sent sum = run("local names, sum = redis.call('keys', '*'), 0" + kDawdle +
                             "if not redis.call('get', 'c') then return 0 end "
                             "for _, name in ipairs(names) do "
                             "sum = sum + redis.call('get', name) end return sum",
                         lua::kNoWrites);
    pass_until([&] { return counts().large > before; });
    pass(10ms);
    send("DEL {a}gone");
    pass(2ms);
    send("SET c 10");
    EXPECT_EQ(hear(sum), ":11\r\n");
}

TEST_F(PagedLists, AreOlderThanTheWritesThatRestOnThem) {
    const Hlc ahead = at(home_of("c")).clock.stamp_now().value().ahead_by(1s);
    const Hlc listed =
        await(send(kOutsider, ops_of("SET c 1"), {.context = {.seen = ahead}})).value().at;
    const model::Reply reply = await(send("SET a 1, DBSIZE")).value();
    EXPECT_EQ(text_of(reply), "- :2\r\n");
    EXPECT_GT(reply.answers[0].version.hlc, listed);
}

TEST_F(PagedLists, FailTheRequestIfAPartitionIsSilent) {
    cut(home_of("a"), home_of("d"));
    const Sent sent = run("redis.call('set', 'a', 1) return redis.pcall('keys', '*')");
    EXPECT_FALSE(await(sent));
    pass(10s);
    EXPECT_EQ(say("GET a"), "-");
}

}  // namespace
}  // namespace distkv::txn
