#include "load/routes.h"

#include <gtest/gtest.h>

#include "model/slot.h"

namespace distkv::load {
namespace {

wire::RespValue slots(ByteView reply) {
    wire::RespReplyDecoder decoder;
    decoder.feed(reply);
    return decoder.next().value().value();
}

// The slot of "a" is 15495, that of "b" 3300.
TEST(Routes, PlainOnesAreSpreadOverClients) {
    Routes routes({"x:1", "y:2"});
    EXPECT_EQ(routes.find("a", 0), 0U);
    EXPECT_EQ(routes.find("a", 1), 1U);
    EXPECT_EQ(routes.find("b", 2), 0U);
    EXPECT_FALSE(routes.learn_moved("MOVED 15495 z:3", 0)) << "without a cluster it is an error";
}

TEST(Routes, SlotsAreLearned) {
    Routes routes({"x:1"});
    ASSERT_TRUE(routes.learn(slots("*3\r\n"
                                   "*3\r\n:0\r\n:5000\r\n*2\r\n$1\r\ny\r\n:2\r\n"
                                   "*3\r\n:5001\r\n:5001\r\n*2\r\n$0\r\n\r\n:7\r\n"
                                   "*3\r\n:15495\r\n:16383\r\n*2\r\n$3\r\n::1\r\n:3\r\n"),
                             0));
    EXPECT_EQ(routes.endpoint(routes.find("b", 0)), "y:2");
    EXPECT_EQ(routes.endpoint(routes.find("a", 0)), "[::1]:3");
    EXPECT_EQ(routes.endpoint(2), "x:7") << "no host: the one that was asked";
    // Nobody leads the slot of "c", 7365.
    EXPECT_EQ(routes.find("c", 5), 5U % routes.endpoints());
}

TEST(Routes, MovedChangesOneSlot) {
    Routes routes({"x:1"});
    ASSERT_TRUE(routes.learn(slots("*1\r\n*3\r\n:0\r\n:16383\r\n*2\r\n$1\r\nx\r\n:1\r\n"), 0));
    EXPECT_TRUE(routes.learn_moved("MOVED 15495 y:2", 0));
    EXPECT_EQ(routes.endpoint(routes.find("a", 0)), "y:2");
    EXPECT_EQ(routes.endpoint(routes.find("b", 0)), "x:1");
    for (const char* error :
         {"MOVED", "MOVED ", "MOVED 1", "MOVED 1 x", "MOVED 16384 x:1", "MOVED -1 x:1",
          "MOVED 1 x:0", "MOVED 1 x:65536", "MOVED 1 x:", "MOVED x x:1", "ERR MOVED 1 x:1"}) {
        EXPECT_FALSE(routes.learn_moved(error, 0)) << error;
    }
}

TEST(Routes, WhatIsNotAListOfSlotsIsRefused) {
    Routes routes({"x:1"});
    for (const char* reply : {"+OK\r\n", "*1\r\n:1\r\n", "*1\r\n*2\r\n:0\r\n:1\r\n",
                              "*1\r\n*3\r\n:5\r\n:4\r\n*2\r\n$1\r\nx\r\n:1\r\n",
                              "*1\r\n*3\r\n:0\r\n:16384\r\n*2\r\n$1\r\nx\r\n:1\r\n",
                              "*1\r\n*3\r\n:-1\r\n:4\r\n*2\r\n$1\r\nx\r\n:1\r\n",
                              "*1\r\n*3\r\n:0\r\n:4\r\n*1\r\n$1\r\nx\r\n",
                              "*1\r\n*3\r\n:0\r\n:4\r\n*2\r\n$1\r\nx\r\n$1\r\n1\r\n"}) {
        EXPECT_FALSE(routes.learn(slots(reply), 0)) << reply;
    }
}

TEST(Routes, AServerCannotNameEndpointsWithoutEnd) {
    Routes routes({"x:1"});
    ASSERT_TRUE(routes.learn(slots("*0\r\n"), 0));
    bool followed = true;
    for (int port = 1; port < 3000; ++port) {
        followed = routes.learn_moved("MOVED 1 y:" + std::to_string(port), 0);
    }
    EXPECT_FALSE(followed);
    EXPECT_EQ(routes.endpoints(), 1024U);
}

}  // namespace
}  // namespace distkv::load
