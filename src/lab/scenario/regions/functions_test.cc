// Libraries of functions on three continents.
#include <gtest/gtest.h>

#include "scenario/regions/globe_test.h"

namespace distkv::scenario::test {
namespace {

TEST(Functions, EveryNodeHasALibraryWhenItsLoadIsAnswered) {
    Globe globe(1);
    globe.tell(1, [&globe](Globetrotter& here) -> Task<void> {
        EXPECT_EQ(co_await here.say("PING"), "PONG");
        const std::string code =
            "#!lua name=mine\nredis.register_function('one', function() return 1 end)";
        EXPECT_TRUE(co_await here.client.ask({"FUNCTION", "LOAD", code}, 10s));
        for (std::uint64_t node = 1; node <= 3; ++node) {
            EXPECT_TRUE(globe.running(node)->service.libraries().find_function("one")) << node;
        }
    });
    globe.play();
}

}  // namespace
}  // namespace distkv::scenario::test
