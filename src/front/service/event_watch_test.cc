#include "service/event_watch.h"

#include "service/story_test.h"

namespace distkv::service::test {
namespace {

constexpr KeyspaceId kOfOnePartition{2};

// A listener, and a partition whose answers a test writes.
struct Listening : MemoryCluster, EventWatch::Listener {
    explicit Listening(World& its_world) : MemoryCluster(its_world), world(its_world) {
        watch.listen(kOfOnePartition);
    }

    std::vector<model::SlotRange> partitions(KeyspaceId /*keyspace*/) override {
        return {{{0}, {model::kSlots}}};
    }
    Task<Result<model::EventPage>> listen(model::EventQuery query) override {
        asked_after = query.after.word;
        co_return std::exchange(page, fail(Errc::kRetry, "silent"));
    }
    [[nodiscard]] bool wants(KeyspaceId /*keyspace*/) const override { return true; }
    void hear(KeyspaceId /*keyspace*/, const model::Event& event) override { heard += event.name; }
    void miss(KeyspaceId /*keyspace*/, model::SlotRange /*slots*/) override { heard += "?"; }

    // Returns the keys that the listener hears of. A question mark says that it may miss some.
    Task<std::string> answer(model::EventPage next) {
        page = std::move(next);
        co_await world.sleep_for(1s);
        co_return std::exchange(heard, "");
    }

    World& world;
    Result<model::EventPage> page;
    std::uint64_t asked_after = 0;
    std::string heard;
    EventWatch watch{world, *this, model::Topic::kChanges, *this};
};

TEST(EventWatch, TellsItsListenerWheneverChangesMayBeMissing) {
    tell<Listening>([](Listening& it) -> Task<void> {
        EXPECT_EQ(co_await it.answer({.until = {10}, .epoch = 1}), "?");
        EXPECT_EQ(co_await it.answer({.until = {20}, .epoch = 1, .events = {{.name = "a"}}}), "a");
        EXPECT_EQ(it.asked_after, 20U);
        EXPECT_EQ(co_await it.answer({.until = {30}, .epoch = 1, .has_gap = true}), "?");
        // A new home lacks the last changes, and may stamp below them.
        EXPECT_EQ(co_await it.answer({.until = {30}, .epoch = 2, .coverage = {{.newest = {15}}}}),
                  "?");
        EXPECT_EQ(it.asked_after, 15U);
        co_await it.world.sleep_for(3s);
        EXPECT_EQ(it.heard, "?");
    });
}

TEST(EventWatch, GrowsOlderWhileATransactionStillOwesItsEvents) {
    tell<Listening>([](Listening& it) -> Task<void> {
        co_await it.answer({.until = {10}, .coverage = {{.newest = {10}, .finished = {10}}}});
        co_await it.answer({.until = {20}, .coverage = {{.newest = {20}, .finished = {10}}}});
        EXPECT_GT(it.watch.age(kOfOnePartition), 1500ms);
        co_await it.answer({.until = {30}, .coverage = {{.newest = {30}, .finished = {30}}}});
        EXPECT_LT(it.watch.age(kOfOnePartition), 1500ms);
    });
}

// A subscriber, and two partitions whose answers a test writes.
struct Subscribing : Listening {
    static constexpr KeyspaceId kOfTwo{3};
    static constexpr SlotId kUpper{8192};
    using Listening::Listening;

    std::vector<model::SlotRange> partitions(KeyspaceId /*keyspace*/) override {
        return {{{0}, kUpper}, {kUpper, {model::kSlots}}};
    }
    Task<Result<model::EventPage>> listen(model::EventQuery query) override {
        co_await world.sleep_for(100ms);
        const model::EventPage idle{.until = std::max(query.after, Hlc{1})};
        co_return query.keyspace == kOfTwo ? std::exchange(pages[query.slot], {}).value_or(idle)
                                           : idle;
    }
    void miss(KeyspaceId keyspace, model::SlotRange /*slots*/) override {
        heard += keyspace == kOfTwo ? "?" : "";
    }
    Task<std::string> publish(SlotId slot, Hlc until, std::vector<model::Event> events) {
        messages.listen(kOfTwo);
        co_await world.sleep_for(1s);
        pages[slot] = {.until = until, .events = std::move(events)};
        co_await world.sleep_for(1s);
        co_return std::exchange(heard, "");
    }

    std::map<SlotId, std::optional<model::EventPage>> pages;
    EventWatch messages{world, *this, model::Topic::kMessages, *this};
};

// A connection has published a to d in turn through both partitions, at the stamps 10 to 40.
TEST(EventWatch, PassesOnAMessageAfterThePreviousOneOfItsConnection) {
    tell<Subscribing>([](Subscribing& it) -> Task<void> {
        const SlotId upper = Subscribing::kUpper;
        EXPECT_EQ(co_await it.publish(upper, {40},
                                      {{.name = "b", .previous = {{5}, {10}}},
                                       {.name = "d", .previous = {{5}, {30}}}}),
                  "");
        EXPECT_EQ(co_await it.publish({0}, {30},
                                      {{.name = "a"}, {.name = "c", .previous = {upper, {20}}}}),
                  "abcd");
    });
}

TEST(EventWatch, CountsAPreviousMessageThatNeverComesAsAGap) {
    tell<Subscribing>([](Subscribing& it) -> Task<void> {
        const model::MessagePlace lost{Subscribing::kUpper, {10}};
        EXPECT_EQ(co_await it.publish({0}, {30}, {{.name = "b", .previous = lost}, {.name = "c"}}),
                  "");
        co_await it.world.sleep_for(13s);
        EXPECT_EQ(it.heard, "");
        co_await it.world.sleep_for(2s);
        EXPECT_EQ(it.heard, "?bc");
    });
}

}  // namespace
}  // namespace distkv::service::test
