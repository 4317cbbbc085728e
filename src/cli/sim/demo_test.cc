#include <gtest/gtest.h>

#include "cli/sim/verbs.h"
#include "cli/verb_test.h"

namespace distkv::cli {
namespace {

TEST(SimDemo, TellsItsStoryInOrder) {
    const Ran ran = run_line("sim demo");
    EXPECT_EQ(ran.code, Exit::kFine) << ran.out;
    std::size_t at = 0;
    for (const char* text : {"The keys have their home in Virginia", "Tokyo's clock jumps",
                             "Ireland sees that Tokyo's clock is wrong", "Virginia loses power",
                             "The keys have their home in Ireland", "no promise was broken"}) {
        at = ran.out.find(text, at);
        ASSERT_NE(at, std::string::npos) << text << '\n' << ran.out;
    }
}

}  // namespace
}  // namespace distkv::cli
