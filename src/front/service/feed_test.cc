#include "service/feed.h"

#include "service/story_test.h"

namespace distkv::service::test {
namespace {

// Two partitions whose journals a test writes. The first has the keys b and c, the second d and a.
struct TwoJournals : MemoryCluster {
    explicit TwoJournals(World& its_world) : MemoryCluster(its_world), world(its_world) {}

    std::vector<model::SlotRange> partitions(KeyspaceId /*keyspace*/) override {
        if (is_whole) {
            return {model::SlotRange{{0}, {model::kSlots}}};
        }
        return {{{0}, {model::kSlots / 2}}, {{model::kSlots / 2}, {model::kSlots}}};
    }
    Result<Journal> journal_of(KeyspaceId keyspace) override {
        return Journal{keyspace, "default", lost.latest};
    }
    // A page has the changes of one stamp.
    Task<Result<model::JournalPage>> read_journal(model::JournalQuery query) override {
        if (query.after >= fails_from) {
            co_return fail(Errc::kRetry, "silent");
        }
        const model::JournalPage& all = journals.at(2 * query.slot.value / model::kSlots);
        model::JournalPage page{.until = all.until};
        for (const model::Change& change : all.changes) {
            if (query.after < change.at && change.at <= page.until) {
                page.changes.push_back(change);
                page.until = change.at;
                page.has_more = true;
            }
        }
        co_return page;
    }

    void write(std::uint64_t stamp, const char* key) {
        const SlotId slot = model::slot_of(key);
        journals.at(2 * slot.value / model::kSlots).changes.push_back({{stamp}, slot, key});
    }
    // Makes a flush with the stamp 10 the only change. Each partition serves it for its own slots.
    void serve_flush(bool is_one_partition) {
        is_whole = is_one_partition;
        for (const model::SlotRange own : partitions({1})) {
            journals.at(2 * own.from.value / model::kSlots).changes = {
                model::Change{.at = {10}, .slot = own.from, .flushed_until = own.until}};
        }
    }
    // Each call opens a new feed at the cursor, as a consumer does that changes its node.
    Task<std::string> next(std::size_t count = 100) {
        Feed feed(
            world, *this,
            {.context = {.keyspace = {1}, .reply_bytes_max = reply_bytes_max}, .slots = wanted});
        EXPECT_TRUE(co_await feed.open(cursor.text()));
        const auto items = co_await feed.next(count, 0s);
        cursor = feed.cursor();
        if (!items) {
            co_return model::is_lost_in_failover(items.error()) ? "lost" : "refused";
        }
        std::string keys;
        for (const Feed::Item& item : *items) {
            const model::Change& change = item.change;
            keys += change.is_flush()
                        ? fmt::format("[{},{})", change.slot.value, change.flushed_until.value)
                        : change.key;
        }
        co_return keys;
    }

    World& world;
    std::vector<model::JournalPage> journals{2, {.until = {100}}};
    std::size_t reply_bytes_max = 0;
    model::SlotRange wanted{{0}, {model::kSlots}};
    bool is_whole = false;  // The partitions are still one, which has the first journal.
    Hlc fails_from = time::kHlcMax;
    FeedCursor cursor{.cluster = own_id, .keyspace = {1}, .next = {{1}}};
};

TEST(Feed, MergesByStampAndWaitsForTheSlowestPartition) {
    tell<TwoJournals>([](TwoJournals& it) -> Task<void> {
        it.write(10, "a");
        it.write(20, "b");
        it.write(40, "d");
        it.journals[0].until = {25};
        EXPECT_EQ(co_await it.next(), "ab");
        EXPECT_EQ(it.cursor.mark(), Hlc{25});
        it.write(30, "c");
        it.journals[0].until = {100};
        EXPECT_EQ(co_await it.next(), "cd");
    });
}

TEST(Feed, ACursorWithinATransactionSkipsAndRepeatsNothing) {
    tell<TwoJournals>([](TwoJournals& it) -> Task<void> {
        for (const char* const key : {"{b}1", "{b}2", "c", "a"}) {
            it.write(10, key);
        }
        for (const char* const key : {"{b}1", "{b}2", "c", "a", ""}) {
            EXPECT_EQ(co_await it.next(1), key);
        }
    });
}

TEST(Feed, ACursorBehindAFlushGetsNoPartOfItAgainAfterASplit) {
    tell<TwoJournals>([](TwoJournals& it) -> Task<void> {
        it.serve_flush(true);
        EXPECT_EQ(co_await it.next(1), "[0,16384)");
        it.serve_flush(false);
        it.write(20, "a");
        EXPECT_EQ(co_await it.next(), "a");
    });
}

// The second node has not heard of the split yet.
TEST(Feed, ACursorBehindHalfAFlushDoesNotSkipTheWhole) {
    tell<TwoJournals>([](TwoJournals& it) -> Task<void> {
        it.serve_flush(false);
        EXPECT_EQ(co_await it.next(1), "[0,8192)");
        it.serve_flush(true);
        EXPECT_EQ(co_await it.next(), "[0,16384)");
    });
}

TEST(Feed, AFlushNamesOnlyTheSlotsThatWereAskedFor) {
    tell<TwoJournals>([](TwoJournals& it) -> Task<void> {
        it.wanted = {{100}, {9000}};
        it.serve_flush(false);
        EXPECT_EQ(co_await it.next(), "[100,8192)[8192,9000)");
    });
}

TEST(Feed, APageFitsTheLimitOfAReplyAndHasOneChangeAtLeast) {
    tell<TwoJournals>([](TwoJournals& it) -> Task<void> {
        for (const char* const key : {"b", "c", "d", "a"}) {
            it.write(10, key);
        }
        it.reply_bytes_max = 4 * it.journals[0].changes[0].bytes();
        EXPECT_EQ(co_await it.next(), "bc");
        it.reply_bytes_max = 1;
        EXPECT_EQ(co_await it.next(), "d");
        EXPECT_EQ(co_await it.next(), "a");
    });
}

TEST(Feed, AnErrorDoesNotSwallowWhatTheCursorHasPassed) {
    tell<TwoJournals>([](TwoJournals& it) -> Task<void> {
        it.write(10, "b");
        it.write(20, "c");
        it.fails_from = {10};
        EXPECT_EQ(co_await it.next(), "b");
        EXPECT_EQ(co_await it.next(), "refused");
        it.fails_from = time::kHlcMax;
        EXPECT_EQ(co_await it.next(), "c");
    });
}

TEST(Feed, TellsOfALossOnceAndGoesBackToWhatWasKept) {
    tell<TwoJournals>([](TwoJournals& it) -> Task<void> {
        it.write(10, "a");
        it.write(30, "b");
        EXPECT_EQ(co_await it.next(), "ab");
        it.journals[0].changes.clear();
        it.write(25, "c");
        it.lost = {.all = {{.revision = 5, .keyspace = "default", .kept_until = {20}}},
                   .latest = 5};
        EXPECT_EQ(co_await it.next(), "lost");
        EXPECT_EQ(co_await it.next(), "c");
        it.lost = {};  // A node that has not heard of the failover might show what was lost.
        EXPECT_EQ(co_await it.next(), "refused");
    });
}

}  // namespace
}  // namespace distkv::service::test
