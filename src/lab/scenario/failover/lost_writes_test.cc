// A request that waits through a failover hears whether its session has lost a write.
#include <gtest/gtest.h>

#include "model/slot.h"
#include "scenario/failover/split_brain_test.h"
#include "wire/json.h"

namespace distkv::scenario::test {
namespace {

using directory::Acknowledge;
using Commands = std::vector<std::vector<std::string>>;

constexpr Duration kOutlastsTheSplit = 35s;
// By then the old home has lost its permission, so it refuses what it is asked.
constexpr Duration kUntilRefused = 10s;

// Returns the replies, with only the code of an error.
Task<std::string> replies_to(RespClient& client, Commands commands) {
    std::string said;
    const auto replies = co_await client.ask_all(std::move(commands), kOutlastsTheSplit);
    for (const auto& reply : replies) {
        said += said.empty() ? "" : " ";
        said += !reply ? reply.error().detail.substr(0, reply.error().detail.find(' '))
                : reply->kind == wire::RespValue::Kind::kInteger ? std::to_string(reply->integer)
                                                                 : reply->text;
    }
    co_return said;
}

struct Story {
    Commands writes;  // When Virginia is cut off already. They are acknowledged there.
    Commands waits;   // These wait until it has returned.
    std::string heard;
    std::string value = "old";  // Of `key` afterwards.
    std::string key = "{a}";
    std::string keyspace = "shop";
    Duration pause = kUntilRefused;  // From the split until `waits` are sent.
};

void tell(SplitBrain& shop, const Story& story) {
    shop.act(SplitBrain::kBefore, SplitBrain::kOldHome, [story](Shopper here) -> Task<void> {
        World& world = here.node.world;
        const MonoTime split = world.mono_now() + SplitBrain::kSplit - SplitBrain::kBefore;
        RespClient client(world);
        EXPECT_TRUE((co_await client.connect("node-1:6379", 1s)).has_value());
        Commands commands = {
            {"SELECT", story.keyspace}, {"CONSISTENCY", "strong"}, {"SET", story.key, "old"}};
        EXPECT_EQ(co_await replies_to(client, commands), "OK OK OK");
        co_await world.sleep_until(split + 500ms);
        const auto replies = co_await client.ask_all(story.writes, 1s);
        for (const auto& reply : replies) {
            EXPECT_TRUE(reply.has_value());
        }
        co_await world.sleep_until(split + story.pause);
        EXPECT_EQ(co_await replies_to(client, story.waits), story.heard) << story.waits.back()[0];
        commands = {{"GET", story.key}};
        EXPECT_EQ(co_await replies_to(client, commands), story.value) << story.waits.back()[0];
    });
}

Task<admin::HttpCallResult> ask_virginia(Shopper& here, admin::HttpQuestion question) {
    return ask_http(here.node.world, SplitBrain::kOldHome, std::move(question), kOutlastsTheSplit);
}

std::vector<admin::HttpText> token_in(admin::HttpCallResult said) {
    std::erase_if(said.fields, [](const auto& field) { return field.name != "X-DistKV-Session"; });
    EXPECT_EQ(said.fields.size(), 1U);
    return said.fields;
}

// The same story over HTTP. `query` is that of the write that is lost.
void tell_over_http(SplitBrain& shop, const std::string& query, const admin::HttpQuestion& waits) {
    shop.act(SplitBrain::kSplit + 500ms, SplitBrain::kOldHome, [=](Shopper here) -> Task<void> {
        admin::HttpQuestion question{
            .method = "PUT", .target = "/v1/kv/shop/h" + query, .body = "1"};
        admin::HttpCallResult said = co_await ask_virginia(here, question);
        co_await here.node.world.sleep_for(kUntilRefused);
        question = waits;
        question.fields = token_in(said);
        said = co_await ask_virginia(here, question);
        EXPECT_TRUE(said.body.contains("lost-in-failover")) << waits.target << ": " << said.body;
        question = {.target = "/v1/kv/shop/h?level=strong", .fields = token_in(said)};
        said = co_await ask_virginia(here, question);
        EXPECT_EQ(said.status, 404) << waits.target << ": " << said.body;
    });
}

TEST(LostWrites, ARequestThatWaitsIsToldAndNotCarriedOut) {
    SplitBrain shop(Acknowledge::kAsync, directory::OrphanRule::kReview, 3, 4);
    const std::vector<std::string> append = {"APPEND", "{a}", "+"};
    const std::pair<Commands, std::string> requests[] = {
        {{{"GET", "{a}"}}, "LOST"},
        {{append}, "LOST"},
        {{{"MSET", "{a}", "1", "b", "1"}}, "LOST"},
        {{{"WATCH", "{a}"}}, "LOST"},
        {{{"MULTI"}, append, {"EXEC"}}, "OK QUEUED LOST"},
        {{{"EVAL", "return redis.call('APPEND', KEYS[1], '+')", "1", "{a}"}}, "LOST"},
        {{{"BLPOP", "{a}list", "0"}}, "LOST"},
        {{{"WITH", "strong", "GET", "{a}"}}, "LOST"},
        {{{"KEYS", "*"}}, "LOST"},
        {{{"DBSIZE"}}, "LOST"},
        {{{"FLUSHDB"}}, "LOST"}};
    for (const auto& [waits, heard] : requests) {
        tell(shop, {.writes = {{"SET", "{a}", "new"}}, .waits = waits, .heard = heard});
    }
    // This session has lost nothing, and the new home's answer does not change that.
    tell(shop, {.waits = {{"APPEND", "c", "+"}}, .heard = "4", .value = "old+", .key = "c"});
    tell_over_http(shop, "", {.method = "PUT", .target = "/v1/kv/shop/h", .body = "2"});
    // A pipeline. Over RESP its bytes may arrive in pieces, and only the first piece would wait.
    tell_over_http(shop, "",
                   {.method = "POST",
                    .target = "/v1/commands/shop",
                    .body = R"({"commands":[["SET","b","1"],["GET","h"],["SET","h","2"]]})",
                    .is_json = true});
    tell_over_http(shop, "", {.target = "/v1/kv/shop/h?level=strong"});
    tell_over_http(shop, "", {.target = "/v1/kv/shop/h?history=true"});
    tell_over_http(shop, "", {.target = "/v1/keyspaces/shop/keys?level=strong"});
    shop.play();
}

// Clients use only the parent, which has lost nothing itself. This one asks after the failover, so
// the front must tell it.
TEST(LostWrites, OfAChildAreToldThroughItsParent) {
    SplitBrain shop(Acknowledge::kAsync, directory::OrphanRule::kReview, 3, 1, "k:");
    tell(shop, {.writes = {{"SET", "k:a", "new"}},
                .waits = {{"GET", "k:a"}},
                .heard = "LOST",
                .key = "k:a",
                .keyspace = "default",
                .pause = SplitBrain::kSettled - SplitBrain::kSplit});
    shop.play();
}

// The transaction reads a write that is lost. Its key is then older than what was read, which the
// commit alone would accept. The client sends no token, or one that has seen nothing of it.
TEST(LostWrites, FailATransactionOverHttpWhateverItsClientSends) {
    SplitBrain shop(Acknowledge::kAsync, directory::OrphanRule::kReview);
    shop.expect(SplitBrain::kBefore, SplitBrain::kOldHome, {"a", model::Set{.value = "old"}}, "ok");
    shop.expect(SplitBrain::kSplit + 300ms, SplitBrain::kOldHome, {"a", model::Set{.value = "new"}},
                "ok");
    const auto story = [&shop](std::string last, std::string body, bool has_token) {
        shop.act(SplitBrain::kSplit + 600ms, SplitBrain::kOldHome, [=](Shopper here) -> Task<void> {
            admin::HttpQuestion question{.method = "POST", .target = "/v1/txn/shop/begin"};
            admin::HttpCallResult said = co_await ask_virginia(here, question);
            question.target = "/v1/txn/shop/" + *wire::parse_json(said.body)->find("id")->text();
            question.body = R"({"commands":[["GET","a"],["SET","b","from new"]]})";
            said = co_await ask_virginia(here, question);
            EXPECT_TRUE(said.body.contains(R"("new")")) << said.body;
            co_await here.node.world.sleep_for(SplitBrain::kReturns - SplitBrain::kSplit + 5s);
            admin::HttpQuestion read{.target = "/v1/kv/shop/a?level=strong"};
            said = co_await ask_virginia(here, read);
            EXPECT_EQ(said.body, "old");
            question.fields = has_token ? token_in(said) : std::vector<admin::HttpText>();
            question.target += last;
            question.body = body;
            said = co_await ask_virginia(here, question);
            EXPECT_TRUE(said.body.contains("lost-in-failover")) << last << ": " << said.body;
            EXPECT_EQ(co_await here.get("b"), "nil");
        });
    };
    for (const bool has_token : {false, true}) {
        story("/commit", "", has_token);
        story("", R"({"command":["GET","a"]})", has_token);
    }
    shop.play();
}

// The old home still holds the lost write for some seconds after it has heard of the failover.
TEST(LostWrites, AreNotShownToASessionThatHasBeenTold) {
    SplitBrain shop(Acknowledge::kAsync, directory::OrphanRule::kReview);
    tell(shop, {.writes = {{"SET", "{a}", "new"}, {"CONSISTENCY", "session"}},
                .waits = {{"APPEND", "{a}", "+"}},
                .heard = "LOST"});
    shop.play();
}

TEST(LostWrites, AtTheLevelQuorumAreToldAndReported) {
    SplitBrain shop(Acknowledge::kSemiSync, directory::OrphanRule::kReview);
    tell(shop, {.writes = {{"WITH", "WRITE", "quorum", "SET", "{a}", "new"}},
                .waits = {{"APPEND", "{a}", "+"}},
                .heard = "LOST"});
    tell(shop, {.writes = {{"CONSISTENCY", "WRITE", "quorum"}, {"SET", "{a}", "new"}},
                .waits = {{"GET", "{a}"}},
                .heard = "LOST"});
    tell_over_http(shop, "?write_level=quorum", {.target = "/v1/kv/shop/h?level=strong"});
    // A session with protected writes only goes through the failover, and never hears of it.
    shop.act(SplitBrain::kBefore, SplitBrain::kThird, [](Shopper here) -> Task<void> {
        RespClient client(here.node.world);
        EXPECT_TRUE((co_await client.connect("node-3:6379", 1s)).has_value());
        Commands commands = {{"SELECT", "shop"}};
        EXPECT_EQ(co_await replies_to(client, commands), "OK");
        commands = {{"INCR", "n"}};
        for (int count = 1; count <= 30; ++count) {
            EXPECT_EQ(co_await replies_to(client, commands), std::to_string(count));
        }
    });
    shop.act(SplitBrain::kReturns + 10s, SplitBrain::kOldHome, [](Shopper here) -> Task<void> {
        const admin::HttpQuestion question{.target = "/v1/failovers"};
        const std::string report = (co_await ask_virginia(here, question)).body;
        EXPECT_TRUE(report.contains(R"("kept_until":null,"quorum_kept_until":"2)")) << report;
    });
    shop.play();
}

// Tokyo's branch follows the new home, but its copy of the directory is from before the failover.
TEST(LostWrites, ANodeThatHasNotHeardOfTheFailoverDoesNotAnswerASession) {
    SplitBrain shop(Acknowledge::kAsync, directory::OrphanRule::kReview);
    Bytes before;
    Hlc lost;
    shop.act(SplitBrain::kBefore, SplitBrain::kOldHome, [&](Shopper here) -> Task<void> {
        EXPECT_EQ(co_await here.set("a", "old"), "ok");
        co_await here.node.world.sleep_for(SplitBrain::kSplit - SplitBrain::kBefore + 500ms);
        before = here.node.directory.state().encode();
        model::Request write{.context = here.context(), .ops = {{"a", model::Set{.value = "new"}}}};
        lost = (co_await here.node.coordinator.execute(write)).value().at;
    });
    shop.act(SplitBrain::kTakenOver, SplitBrain::kThird, [&](Shopper here) -> Task<void> {
        model::Context context = here.context();
        context.level = model::Level::kSession;
        context.seen = lost;
        context.on_lag = model::OnLag::kFail;  // Only this region answers.
        const model::Request get{.context = context, .ops = {{"a", model::Get()}}};
        coordinator::Coordinator& coordinator = here.node.coordinator;
        EXPECT_TRUE((co_await coordinator.execute(get)).has_value()) << "else this shows nothing";
        EXPECT_TRUE(coordinator.get_now(context, model::slot_of("a"), "a").has_value());
        const Bytes now = here.node.directory.state().encode();
        here.node.directory.copy().replace(directory::State::decode(before).value());
        EXPECT_FALSE(coordinator.get_now(context, model::slot_of("a"), "a").has_value());
        EXPECT_FALSE((co_await coordinator.execute(get)).has_value());
        here.node.directory.copy().replace(directory::State::decode(now).value());
        co_return;
    });
    shop.play();
}

// Tokyo's copy of the directory says that one of two partitions has moved, with a cut. Its replicas
// still have all that the old home has sent. A new session would count as told of the loss.
TEST(LostWrites, AreNotShownToANewSessionOnceTheLossIsKnown) {
    SplitBrain shop(Acknowledge::kAsync, directory::OrphanRule::kReview, 3, 2);
    shop.act(SplitBrain::kSplit, SplitBrain::kThird, [](Shopper here) -> Task<void> {
        model::SessionToken session;
        model::Context context = here.context();
        context.level = model::Level::kSession;
        context.session = &session;
        const auto is_answered = [&](ByteView key) {
            return here.node.coordinator.get_now(context, model::slot_of(key), key).has_value();
        };
        const auto state = [&]() -> auto& { return here.node.directory.state(); };
        const auto home_of = [&](ByteView key) {
            return state().branch_of(context.keyspace, model::slot_of(key)).value();
        };
        EXPECT_NE(home_of("a"), home_of("b"));
        const auto is_ready = [&](ByteView key) {
            return state().find(home_of(key))->deposed != directory::Deposed::kNo &&
                   is_answered(key);
        };
        while (!is_ready("a") || !is_ready("b")) {
            co_await here.node.world.sleep_for(50ms);
        }
        const Bytes real = state().encode();
        directory::State moved = directory::State::decode(real).value();
        const GroupId first = home_of("a");
        EXPECT_TRUE(moved.apply(directory::MoveHome{.group = first,
                                                    .to = *moved.followers_of(first).begin(),
                                                    .epoch = moved.find(first)->epoch,
                                                    .after = {},
                                                    .at = {},
                                                    .lossy = true,
                                                    .kept_until = {1},
                                                    .cuts = true}));
        here.node.directory.copy().replace(std::move(moved));
        EXPECT_FALSE(is_answered("a")) << "its partition has moved";
        EXPECT_FALSE(is_answered("b")) << "its partition is about to move";
        here.node.directory.copy().replace(directory::State::decode(real).value());
    });
    shop.play();
}

}  // namespace
}  // namespace distkv::scenario::test
