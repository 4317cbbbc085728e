#include "gateway/client_networks.h"

#include <gtest/gtest.h>

namespace distkv::gateway {
namespace {

using Texts = std::vector<std::string>;

std::string error_of_networks(const Texts& texts) {
    const auto networks = parse_client_networks(texts);
    return networks ? "no error" : networks.error().detail;
}

TEST(ClientNetworks, TheSmallestThatAClientIsInCounts) {
    const auto networks = parse_client_networks(
        {"10.0.0.0/8 US-EAST", "10.1.0.0/16 eu-west", "10.1.2.128/25 tokyo", " 10.1.2.7  backyard",
         "2001:db8::/32 eu-west", "2001:db8:0:8000::/49 us-east", "::ffff:192.168.0.0/112 home"});
    ASSERT_TRUE(networks.has_value()) << networks.error().detail;
    const std::pair<const char*, const char*> kTable[] = {
        {"10.255.255.255:1", "us-east"},
        {"11.0.0.0:1", ""},
        {"10.1.2.127:1", "eu-west"},
        {"10.1.2.128:1", "tokyo"},
        {"10.1.2.7:65535", "backyard"},
        {"[::ffff:10.1.2.7]:1", "backyard"},
        {"[::ffff:11.1.2.7]:1", ""},
        {"192.168.0.9:1", "home"},
        {"[2001:db8::1]:1", "eu-west"},
        {"[2001:db8:0:7fff::1]:1", "eu-west"},
        {"[2001:db8:0:8000::1]:1", "us-east"},
        {"[2001:db9::1]:1", ""},
        {"[::1]:1", ""},
        {"node-7:1", ""},
        {"?", ""},
        {"", ""},
    };
    for (const auto& [client, region] : kTable) {
        EXPECT_EQ(region_of_client(*networks, client), region) << client;
    }
    EXPECT_EQ(region_of_client({}, "10.1.2.7:1"), "");
}

TEST(ClientNetworks, OneMayHaveAllAddressesOfItsKind) {
    const auto networks = parse_client_networks({"::/0 eu-west", "fe80::/10 us-east"});
    ASSERT_TRUE(networks.has_value());
    EXPECT_EQ(region_of_client(*networks, "[2001:db8::1]:1"), "eu-west");
    EXPECT_EQ(region_of_client(*networks, "[fe80::1%eth0]:1"), "us-east");
    EXPECT_EQ(region_of_client(*networks, "10.0.0.1:1"), "") << "it is no IPv6";
    const auto ipv4 = parse_client_networks({"0.0.0.0/0 eu-west"});
    EXPECT_EQ(region_of_client(*ipv4, "10.0.0.1:1"), "eu-west");
    EXPECT_EQ(region_of_client(*ipv4, "[2001:db8::1]:1"), "");
}

TEST(ClientNetworks, AMistakeIsToldWhatWouldBeRight) {
    for (const char* wrong :
         {"", " ", "us-east", "10.1.0.0/16", "10.1.0.0/16 ", "10.1.0.0/33 us-east", "10.1/16 a",
          "10.1.0.0/ a", "10.1.0.0/-1 a", "10.1.0.0/1x a", "10.1.0.0/18446744073709551617 a",
          "10.1.0.0/16/16 a", "2001:db8::/129 a", "10.1.0.0:80 a", "example.org a",
          "10.1.0.0/16 US/EAST", "10.1.0.0/16=us-east"}) {
        EXPECT_EQ(error_of_networks({"10.0.0.0/8 us-east", wrong}),
                  "a network and a region like \"10.1.0.0/16 us-east\" instead of \"" +
                      std::string(wrong) + "\"");
    }
    EXPECT_EQ(error_of_networks({"10.1.2.3/16 US-EAST"}),
              "\"10.1.0.0/16 us-east\" instead of \"10.1.2.3/16 US-EAST\"");
    EXPECT_EQ(error_of_networks({"2001:db8::7/64 a"}),
              "\"2001:db8::/64 a\" instead of \"2001:db8::7/64 a\"");
    EXPECT_EQ(error_of_networks({"10.1.0.0/16 a", "::ffff:10.1.0.0/112 b"}),
              "one region instead of a and b for 10.1.0.0");
    EXPECT_EQ(error_of_networks({"10.1.0.0/16 a", "10.1.0.0/16 a", "10.1.0.0/17 b"}), "no error");
    EXPECT_EQ(error_of_networks(Texts(1001, "10.1.0.0/16 a")), "at most 1000 networks");
    EXPECT_LT(error_of_networks({std::string(10'000, 'x')}).size(), 200U);
}

}  // namespace
}  // namespace distkv::gateway
