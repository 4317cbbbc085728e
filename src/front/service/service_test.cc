#include "service/service.h"

#include <gtest/gtest.h>

namespace distkv::service {
namespace {

TEST(TraceParent, IsReadAsTheStandardSays) {
    const std::string ids = "-0123456789abcdef00000000000000ff-00000000000000a1-";
    const TraceParent sampled{{0x0123456789abcdef, 0xff}, 0xa1, true};
    EXPECT_EQ(parse_traceparent("00" + ids + "01"), sampled);
    EXPECT_EQ(parse_traceparent("01" + ids + "03-later"), sampled);
    EXPECT_FALSE(parse_traceparent("00" + ids + "02").value().is_sampled);
    for (const std::string& wrong :
         {std::string(), "00" + ids, "00" + ids + "0A", "ff" + ids + "01", "00" + ids + "01-more",
          "01" + ids + "011", "00-" + std::string(32, '0') + "-00000000000000a1-01",
          "00-" + std::string(32, '1') + "-0000000000000000-01"}) {
        EXPECT_FALSE(parse_traceparent(wrong)) << wrong;
    }
}

}  // namespace
}  // namespace distkv::service
