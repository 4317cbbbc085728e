// Tests large requests and watched keys on a partition with one replica.

#include <gtest/gtest.h>

#include "partition/leader_test.h"

namespace distkv::partition::test {
namespace {

TEST(Partitions, ARequestThatOnlyReadsHeedsWhatItWatches) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const Request set = request_of({{.key = "k", .action = model::Set{.value = "v"}}});
        const Reply first = co_await served(leader, set);
        Request read = request_of({{.key = "k", .action = model::Get{}}});
        read.watched.push_back({.key = "k", .version = first.answers.at(0).version});
        const auto same = co_await run(leader.partitions, read);
        EXPECT_FALSE(same->watched_changed);
        EXPECT_EQ(same->answers.size(), 1U);
        co_await served(leader, set);
        const auto changed = co_await run(leader.partitions, read);
        EXPECT_TRUE(changed->watched_changed);
        EXPECT_TRUE(changed->answers.empty());
    });
}

// Seed 67: a pop was repeated and found nothing. Then its first attempt came, and took an element.
TEST(Partitions, AnAttemptThatComesAfterItsRepetitionDoesNothing) {
    on_a_leader([](Leader& leader) -> Task<void> {
        Request late = request_of({{.key = "k", .action = model::Remove{}}});
        late.id = {.coordinator = 2, .incarnation = 1, .sequence = 5};
        Request repeated = late;
        repeated.is_repeated = true;
        const Reply answered = (co_await run(leader.partitions, repeated)).value();
        const Request set = request_of({{.key = "k", .action = model::Set{.value = "v"}}});
        co_await served(leader, set);
        EXPECT_EQ((co_await run(leader.partitions, late)).value().answers, answered.answers);
        const Request get = request_of({{.key = "k", .action = model::Get{}}});
        const Reply read = (co_await run(leader.partitions, get)).value();
        EXPECT_EQ(first_answer<model::MaybeBytes>(read), "v");
    });
}

TEST(Partitions, NobodyIsToldMoreThanAReplyHolds) {
    on_a_leader([](Leader& leader) -> Task<void> {
        const model::Op set{.key = "k", .action = model::Set{.value = Bytes(1 << 20, 'v')}};
        co_await served(leader, request_of({set}));
        Request much = request_of({});
        much.ops.assign(40, {.key = "k", .action = model::Get{}});
        const auto read = co_await run(leader.partitions, much);
        EXPECT_FALSE(read.has_value());
        much.ops.push_back({.key = "other", .action = model::Set{.value = "v"}});
        const auto written = co_await run(leader.partitions, much);
        EXPECT_FALSE(written.has_value());
        if (!read && !written) {
            EXPECT_EQ(read.error().code, Errc::kInvalid);
            EXPECT_EQ(written.error().code, Errc::kInvalid);
        }
    });
}

TEST(Partitions, ASmallRequestWritesNoMoreThanAnEntryHolds) {
    on_a_leader([](Leader& leader) -> Task<void> {
        Request much = request_of({});
        for (int i = 0; i < 40; ++i) {
            much.ops.push_back({.key = std::to_string(i),
                                .action = model::SetRange{.offset = 1 << 20, .part = "x"}});
        }
        const auto written = co_await run(leader.partitions, much);
        EXPECT_FALSE(written.has_value());
        if (!written) {
            EXPECT_EQ(written.error().code, Errc::kInvalid);
            EXPECT_NE(written.error().detail.find("do not fit in one log entry"), std::string::npos)
                << written.error().detail;
        }
    });
}

}  // namespace
}  // namespace distkv::partition::test
