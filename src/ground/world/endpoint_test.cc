#include <gtest/gtest.h>

#include "world/stream.h"

namespace distkv::world {
namespace {

TEST(Endpoint, IsReadAndWritten) {
    for (const char* good : {"host:1", "1.2.3.4:65535", "[::1]:7000"}) {
        const auto endpoint = parse_endpoint(good);
        ASSERT_TRUE(endpoint) << good;
        EXPECT_EQ(to_string(*endpoint), good);
    }
    for (const char* bad : {"", "host", ":1", "host:", "host:x", "host:65536", "::1:70", "[::1]",
                            "[]:1", "host:-1"}) {
        EXPECT_FALSE(parse_endpoint(bad)) << bad;
    }
}

}  // namespace
}  // namespace distkv::world
