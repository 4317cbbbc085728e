#include <gtest/gtest.h>

#include "migrate/source.h"

namespace distkv::migrate {
namespace {

std::string masters_of(ByteView nodes, std::string asked = "seed:1") {
    const Result<Masters> masters = masters_in(nodes, {std::move(asked)});
    if (!masters) {
        return masters.error().detail;
    }
    std::string text;
    for (const Master& each : *masters) {
        text += each.server.endpoint + "=" + std::to_string(each.slots.count()) + " ";
    }
    return text;
}

TEST(Shards, MastersComeInTheOrderOfTheirSlots) {
    const ByteView nodes =
        "b ::1:2@12,two.example master - 0 0 2 connected 1-99 101-16383\n"
        "c 10.0.0.3:3@13 slave a 0 0 1 connected\n"
        "d 10.0.0.4:4@14 master,fail - 0 0 0 disconnected\n"
        "a 10.0.0.1:1@11,,shard-id=x myself,master - 0 0 1 connected 0 100\n";
    EXPECT_EQ(masters_of(nodes), "10.0.0.1:1=2 [::1]:2=16382 ");
    EXPECT_EQ(masters_of(nodes, "tls://seed:1"), "tls://10.0.0.1:1=2 tls://two.example:2=16382 ");
    EXPECT_EQ(masters_of("a :7@17 myself,master - 0 0 0 connected 0-16383\n"), "seed:1=16384 ");
}

TEST(Shards, EachSlotNeedsOneMasterAndMustRest) {
    const std::pair<const char*, const char*> kCases[] = {
        {"0-16383 [7->-b]", "slot 7 of the source is migrating"},
        {"[8-<-b]", "slot 8 of the source is migrating"},
        {"0-4 6-16383", "slot 5 of the source needs one master"},
        {"0-16383\nb h:2@12 master - 0 0 1 connected 9", "slot 9 of the source needs one master"},
        {"0-16384", "the source does not list"},
        {"9-1", "the source does not list"},
        {" -", "the source does not list"}};
    for (const auto& [slots, error] : kCases) {
        const std::string said = masters_of(Bytes("a h:1@11 master - 0 0 1 connected ") + slots);
        EXPECT_TRUE(said.starts_with(error)) << said;
    }
}

}  // namespace
}  // namespace distkv::migrate
