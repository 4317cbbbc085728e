// Tests all keys of a partition together: counting, paging, clearing and expiry.

#include "partition/leader_test.h"
#include "storage/version_key.h"

namespace distkv::partition {
namespace {

using namespace test;
using model::ScanPlace;

Task<void> set(Leader& leader, Bytes key, model::Lifetime lifetime = {}) {
    co_await serve_op(leader, {std::move(key), Set{.value = "v", .lifetime = lifetime}});
}

Task<model::ScanPage> page(Leader& leader, ScanPlace from, std::uint64_t keys_min) {
    const auto found = co_await leader.partitions.reads.scan(
        kGroup,
        {.context = {.keyspace = {1}}, .policy_version = 1, .from = from, .keys_min = keys_min});
    EXPECT_TRUE(found.has_value()) << (found ? "" : found.error().detail);
    co_return found.value_or(model::ScanPage());
}

// Scans all pages. Returns how often each key came.
Task<std::map<Bytes, int>> walk(Leader& leader, std::uint64_t keys_min,
                                const std::function<Task<void>(int)>& between) {
    std::map<Bytes, int> seen;
    std::optional<ScanPlace> next = ScanPlace{};
    for (int pages = 1; next; ++pages) {
        const model::ScanPage found = co_await page(leader, *next, keys_min);
        for (const model::ScannedKey& key : found.keys) {
            ++seen[key.key];
        }
        next = found.next;
        co_await between(pages);
    }
    co_return seen;
}

Task<void> nothing(int /*pages*/) {
    co_return;
}

// The time left must fall even if the partition gets no writes.
TEST(Keys, HaveLessAndLessTimeLeft) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await set(leader, "k", {model::Lifetime::Kind::kFor, 100'000});
        co_await leader.world.sleep_for(12s);
        for (const model::Level level : {model::Level::kStrong, model::Level::kEventual}) {
            Request request = request_of({{.key = "k", .action = model::GetTimeLeft{}}});
            request.context.level = level;
            const auto left = first_answer<std::int64_t>(co_await served(leader, request));
            EXPECT_GT(left, 80'000);
            EXPECT_LE(left, 88'000);
        }
    });
}

TEST(Keys, AreCountedAndShownInPages) {
    on_a_leader([](Leader& leader) -> Task<void> {
        for (int i = 0; i < 300; ++i) {
            co_await set(leader, "k" + std::to_string(i));
        }
        co_await set(leader, "k7");
        EXPECT_EQ((co_await page(leader, {}, 0)).keys_there, 300U);
        EXPECT_TRUE((co_await page(leader, {}, 0)).keys.empty());
        const auto seen = co_await walk(leader, 10, nothing);
        EXPECT_EQ(seen.size(), 300U);
        EXPECT_TRUE(std::ranges::all_of(seen, [](const auto& each) { return each.second == 1; }));
        co_await served(leader, request_of({{.key = "k1", .action = model::Remove{}},
                                            {.key = "k1", .action = model::Remove{}},
                                            {.key = "k2", .action = model::Remove{}}}));
        EXPECT_EQ((co_await page(leader, {}, 0)).keys_there, 298U);
    });
}

// A session that has seen a page continues from the page's stamp.
TEST(Keys, APageSaysWhatWasWrittenLast) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Reply written =
            co_await serve_op(leader, {.key = "k", .action = model::Set{.value = "v"}}, 1);
        EXPECT_EQ((co_await page(leader, {}, 10)).at, written.at);
        EXPECT_EQ((co_await page(leader, {}, 0)).at, written.at);
    });
}

// A write is stamped above what its client has seen, which may be ahead of the clock.
TEST(Keys, HaveAPastUpToTheLastWriteAlsoAheadOfTheClock) {
    on_a_leader([](Leader& leader) -> Task<void> {
        Request write = request_of({{.key = "k", .action = model::Set{.value = "v"}}}, 1);
        write.context.level = model::Level::kSession;
        write.context.seen = Hlc::at(leader.world.wall_now() + 1s);
        const Hlc written = (co_await served(leader, write)).at;
        EXPECT_GT(written, write.context.seen);
        const auto past = co_await leader.partitions.reads.versions(
            kGroup,
            {.keyspace = {1}, .policy_version = 1, .key = "k", .until = {}, .versions_max = 9});
        EXPECT_EQ(past->versions.size(), 1U);
        EXPECT_EQ(past->newest(), written);
        Request read = request_of({{.key = "k", .action = model::Get{}}});
        read.context.as_of = written;
        EXPECT_EQ(first_answer<MaybeBytes>(co_await served(leader, read)), "v");
    });
}

// One slot has more keys than a page holds. So a page ends at a key, which may then be deleted.
TEST(Keys, OfOneSlotAreCutBehindAKey) {
    on_a_leader([](Leader& leader) -> Task<void> {
        constexpr int kKeys = 10'000;
        const auto key = [](int i) { return "{one}" + std::to_string(i); };
        for (int i = 0; i < kKeys; i += 1000) {
            std::vector<model::Op> ops;
            for (int k = i; k < i + 1000; ++k) {
                ops.push_back({.key = key(k), .action = model::Set{.value = "v"}});
            }
            co_await served(leader, request_of(ops));
        }
        EXPECT_EQ((co_await walk(leader, 10, nothing)).size(), std::size_t{kKeys});
        // Each page's last key is removed before the next page is asked for.
        std::set<Bytes> removed;
        std::optional<ScanPlace> next = ScanPlace{};
        std::set<Bytes> seen;
        while (next) {
            const model::ScanPage found = co_await page(leader, *next, 10);
            for (const model::ScannedKey& each : found.keys) {
                seen.insert(each.key);
            }
            next = found.next;
            if (!found.keys.empty() && removed.size() < 3) {
                removed.insert(found.keys.back().key);
                co_await served(
                    leader,
                    request_of({{.key = found.keys.back().key, .action = model::Remove{}}}));
            }
        }
        EXPECT_EQ(seen.size(), std::size_t{kKeys});
    });
}

// A page of one byte has one position. Keys are removed as they come, which must hide no others.
TEST(Keys, OfOneSlotComeOnceByPosition) {
    for (const auto& [keys, bytes] :
         {std::pair<int, std::size_t>{5000, model::kScanBytesMax}, {300, 400}, {40, 1}}) {
        on_a_leader([&](Leader& leader) -> Task<void> {
            std::vector<model::Op> ops;
            for (int i = 1; i <= keys; ++i) {
                ops.push_back(
                    {(i % 10 == 0 ? "" : "{one}") + std::to_string(i), Set{.value = "v"}});
                if (i % 500 == 0 || i == keys) {
                    co_await served(leader, request_of(std::exchange(ops, {})));
                }
            }
            model::Scan scan{.context = {.keyspace = {1}},
                             .policy_version = 1,
                             .keys_min = 100,
                             .bytes_max = bytes,
                             .is_by_position = true};
            std::set<Bytes> seen;
            bool was_cut = false;
            for (std::optional next = ScanPlace(); next;) {
                scan.from = *next;
                was_cut = was_cut || next->hash() > 0;
                EXPECT_LT(next->hash(), model::kScanPositions);
                const auto found = (co_await leader.partitions.reads.scan(kGroup, scan)).value();
                for (const model::ScannedKey& each : found.keys) {
                    EXPECT_TRUE(seen.insert(each.key).second);
                }
                co_await served(leader, request_of({{found.keys.at(0).key, model::Remove{}}}));
                next = found.next;
            }
            EXPECT_EQ(std::ssize(seen), keys);
            EXPECT_TRUE(was_cut);
        });
    }
}

// The last row cannot be decoded, so a page that reads that far fails.
TEST(Keys, APageReadsOnlyItsOwn) {
    on_a_leader([](Leader& leader) -> Task<void> {
        for (int i = 0; i < 20; ++i) {
            co_await set(leader, "k" + std::to_string(i));
        }
        const model::SpaceId space = leader.store.find(kGroup)->now().state.space();
        storage::Batch damage;
        damage.put(storage::summary_key({space, {model::kSlots - 1}, "z"}), "\xff");
        EXPECT_TRUE(leader.store.engine().apply(damage).has_value());
        EXPECT_EQ((co_await page(leader, {}, 10)).keys.size(), 10U);

        // Nor does a page read the keys that an earlier page of its slot has had.
        model::Scan scan{.context = {.keyspace = {1}},
                         .policy_version = 1,
                         .from = ScanPlace::at({model::kSlots - 1},
                                               (model::scan_hash("z") % model::kScanPositions) + 1),
                         .keys_min = 10,
                         .is_by_position = true};
        EXPECT_TRUE(co_await leader.partitions.reads.scan(kGroup, scan));

        scan.from = {};
        scan.is_in_advance = true;
        EXPECT_EQ(model::decode_scan(encode(scan)).value().is_in_advance, true);
        const auto none = (co_await leader.partitions.reads.scan(kGroup, scan)).value();
        EXPECT_TRUE(none.keys.empty() && none.next == scan.from);
    });
}

TEST(Keys, AreClearedTogetherAndOnce) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await set(leader, "a");
        co_await set(leader, "b");
        Request clear = request_of({}, 7);
        clear.clears = SlotId{3};
        world::Scope scope(leader.world.scheduler());
        std::vector<Result<Reply>> replies;
        const auto last = [&] { return leader.core().log().last_index(); };
        const std::uint64_t before = last();
        scope.spawn("clear", ask(leader, clear, replies));
        while (last() == before) {  // It may have to wait for a ceiling.
            co_await leader.world.yield();
        }
        // This is evaluated while the clear is in flight, and must see its result.
        scope.spawn("add",
                    ask(leader, request_of({{.key = "a", .action = Increment{5}}}), replies));
        co_await scope.join();
        EXPECT_EQ(replies.size(), 2U);
        EXPECT_EQ(std::get<std::int64_t>(replies.at(1)->answers.at(0).answer), 5);
        EXPECT_EQ((co_await page(leader, {}, 10)).keys_there, 1U);
        // A retry of the clear removes nothing more.
        co_await served(leader, clear);
        EXPECT_EQ((co_await page(leader, {}, 10)).keys.size(), 1U);
    });
}

TEST(Keys, AreTakenAwayWhenTheirTimeHasCome) {
    on_a_leader([](Leader& leader) -> Task<void> {
        world::Scope scope(leader.world.scheduler());
        scope.spawn("reap", leader.partitions.upkeep.reap());
        scope.spawn("trim", leader.partitions.upkeep.trim());
        co_await set(leader, "stays");
        co_await set(leader, "late", {model::Lifetime::Kind::kFor, 40'000});
        for (int i = 0; i < 250; ++i) {
            co_await set(leader, std::to_string(i), {model::Lifetime::Kind::kFor, 3'000});
        }
        EXPECT_EQ((co_await page(leader, {}, 0)).keys_there, 252U);
        co_await leader.world.sleep_for(10s);
        EXPECT_EQ((co_await page(leader, {}, 0)).keys_there, 2U);
        EXPECT_EQ(rows_of(leader.store),
                  6U);  // The record, the start of the past, a value, and a value with an expiry.
        co_await leader.world.sleep_for(40s);
        EXPECT_EQ((co_await page(leader, {}, 0)).keys_there, 1U);
        EXPECT_EQ((co_await page(leader, {}, 10)).keys.size(), 1U);
    });
}

// Sending a snapshot writes down the names of the old versions. Versions that are superseded later
// must not be trimmed first, or the versions that they hid would show again.
TEST(Keys, StayGoneWhenASnapshotWasSentBeforeTheyWent) {
    on_a_leader([](Leader& leader) -> Task<void> {
        co_await set(leader, "k");
        co_await set(leader, "k");
        Pieces pieces;
        EXPECT_TRUE((co_await leader.store.find(kGroup)->save(pieces)).has_value());
        co_await serve_op(leader, {.key = "k", .action = model::Remove{}}, 9);
        world::Scope scope(leader.world.scheduler());
        scope.spawn("trim", leader.partitions.upkeep.trim());
        for (int i = 0; i < 100; ++i) {
            co_await leader.world.sleep_for(100ms);
            EXPECT_TRUE((co_await page(leader, {}, 10)).keys.empty()) << i;
        }
        EXPECT_EQ(rows_of(leader.store), 2U) << "its record, and where its past begins";
    });
}

}  // namespace
}  // namespace distkv::partition
