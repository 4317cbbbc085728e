// A user's maxrequests, over RESP.
#include <gtest/gtest.h>

#include "resp/conversation_test.h"

namespace distkv::resp {
namespace {

Task<Client> connect_as_tenant(Stage& stage) {
    Client client = co_await stage.connect();
    EXPECT_EQ(co_await client.ask("AUTH tenant any"), "OK");
    co_return client;
}

TEST(Rate, APipelineIsSlowedAndKeepsItsOrder) {
    talk([](Stage& stage, Client& admin) -> Task<void> {
        EXPECT_EQ(co_await admin.ask("ACL SETUSER tenant on nopass ~* +@all maxrequests=10"), "OK");
        Client tenant = co_await connect_as_tenant(stage);
        const MonoTime began = stage.world.mono_now();
        Bytes pipeline;
        for (int i = 0; i < 20; ++i) {
            pipeline += "APPEND k x\r\nGET k\r\n";
        }
        co_await tenant.send(pipeline);
        for (std::size_t i = 1; i <= 20; ++i) {
            EXPECT_TRUE((co_await tenant.reply()).ends_with(std::to_string(i)));
            EXPECT_EQ(co_await tenant.reply(), '"' + std::string(i, 'x') + '"');
            EXPECT_TRUE(i > 5 || stage.world.mono_now() - began < 100ms) << "ten come at once";
        }
        EXPECT_GE(stage.world.mono_now() - began, 3s);
        EXPECT_LT(stage.world.mono_now() - began, 3200ms);
    });
}

TEST(Rate, NothingRunsBehindARefusedCommand) {
    talk([](Stage& stage, Client& admin) -> Task<void> {
        EXPECT_EQ(co_await admin.ask("ACL SETUSER tenant on nopass ~* +@all maxrequests=1"), "OK");
        std::vector<Client> all;
        for (int i = 0; i < 32; ++i) {
            Client one = co_await connect_as_tenant(stage);
            all.push_back(std::move(one));
        }
        EXPECT_EQ(co_await all[0].ask("MULTI"), "OK");
        for (std::size_t i = 1; i <= 30; ++i) {  // No command waits for more than 30 s.
            co_await all[i].send("PING\r\n");
        }
        co_await stage.world.sleep_for(100ms);
        co_await all[0].send("SET a 1\r\nSET b 1\r\nEXEC\r\n");
        EXPECT_TRUE((co_await all[0].reply()).contains("TRYAGAIN user tenant may send 1 requests"));
        EXPECT_EQ(co_await all[0].reply(), "(error) closed");
        EXPECT_EQ(co_await admin.ask("ACL SETUSER tenant maxrequests=1000"), "OK");
        const MonoTime raised = stage.world.mono_now();
        EXPECT_TRUE((co_await all[31].ask("EXISTS a b")).ends_with("0"));
        EXPECT_LT(stage.world.mono_now() - raised, 500ms) << "the old debt is gone";
    });
}

TEST(Rate, ACommandIsJudgedAfterItHasWaited) {
    talk([](Stage& stage, Client& admin) -> Task<void> {
        EXPECT_EQ(co_await admin.ask("ACL SETUSER tenant on nopass ~* +@all maxrequests=1"), "OK");
        Client tenant = co_await connect_as_tenant(stage);
        co_await tenant.send("PING\r\nSET a 1\r\n");
        EXPECT_EQ(co_await tenant.reply(), "PONG");
        EXPECT_EQ(co_await admin.ask("ACL SETUSER tenant -set"), "OK");
        EXPECT_TRUE((co_await tenant.reply()).contains("NOPERM"));
    });
}

}  // namespace
}  // namespace distkv::resp
