
#include <gtest/gtest.h>

#include "service/cluster.h"

namespace distkv::service {
namespace {

TEST(Database, HasANameThatIsNoNumber) {
    EXPECT_EQ(database_name(0), "default");
    EXPECT_EQ(database_name(15), "db15");
    for (std::uint64_t number = 0; number < kDatabases; ++number) {
        EXPECT_EQ(database_named(database_name(number)), number);
    }
    for (const char* other : {"", "1", "db", "db0", "db01", "db16", "DB1", "orders"}) {
        EXPECT_EQ(database_named(other), std::nullopt) << other;
    }
}

}  // namespace
}  // namespace distkv::service
