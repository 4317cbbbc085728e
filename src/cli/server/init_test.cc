#include "cli/server/init.h"

#include <filesystem>
#include <sstream>

#include <gtest/gtest.h>

#include "cli/arguments.h"
#include "node/settings/settings.h"

namespace distkv::cli {
namespace {

class InitVerb : public testing::Test {
protected:
    void TearDown() override { std::filesystem::remove_all(out_); }

    // Returns the error.
    std::string init(std::vector<std::string> regions) const {
        std::ostringstream out;
        std::ostringstream err;
        run_init({.regions = std::move(regions), .out = out_}, {.out = out, .err = err});
        return err.str();
    }

    const std::string out_ = testing::TempDir() + "distkv-init-" + std::to_string(::getpid());
};

TEST_F(InitVerb, EachMachineGetsSettingsThatAreSafe) {
    EXPECT_EQ(init({"US-East=10.0.0.1,db2.example.com", "eu-west=2001:db8::1"}), "");
    for (const std::string host : {"10.0.0.1", "db2.example.com", "2001:db8::1"}) {
        const std::string folder = out_ + "/" + host;
        const auto settings =
            node::parse_settings(read_config_file(folder + "/node.toml").value(), host, {});
        ASSERT_TRUE(settings) << settings.error().detail;
        EXPECT_TRUE(settings->is_exposed());
        EXPECT_TRUE(settings->advertise_peer.contains(host));
        EXPECT_EQ(settings->region, host.contains(':') ? "eu-west" : "us-east");
        EXPECT_EQ(settings->join.empty(), host == "10.0.0.1");
        EXPECT_EQ(std::filesystem::exists(folder + "/ca.key"), host == "10.0.0.1");
    }
    EXPECT_TRUE(init({"us-east=10.0.0.9"}).contains("exists already"));
}

TEST_F(InitVerb, AMistakeIsNamedAndWritesNothing) {
    for (const auto& [word, says] : {std::pair("eu-west", "names no host"),
                                     {"eu-west=", "names no host"},
                                     {"eu-west=10.0.0.2:8009", "without a port"},
                                     {"eu-west=../x", "cannot be a host"},
                                     {"eu-west=0.0.0.0", "cannot be a host"},
                                     {"eu-west=localhost", "distkv dev"},
                                     {"eu-west=10.0.0.1", "named twice"},
                                     {"e/u=10.0.0.2", "cannot be a region"}}) {
        EXPECT_TRUE(init({"us-east=10.0.0.1", word}).contains(says)) << word;
        EXPECT_FALSE(std::filesystem::exists(out_));
    }
}

TEST(NewMachine, SpeaksAsItsClusterDoes) {
    for (const char* host : {"10.0.0.1", "127.0.0.2"}) {
        for (const bool has_tls : {false, true}) {
            const std::string text = Machine{"eu-west", host}.settings({"a:1"}, has_tls);
            EXPECT_EQ(node::parse_settings(text, "f", {}).value().clients_speak_tls(), has_tls);
        }
    }
}

}  // namespace
}  // namespace distkv::cli
