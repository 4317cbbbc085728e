#include "cli/login.h"

#include <cstdlib>
#include <fstream>

#include <gtest/gtest.h>

#include "cli/servers_test.h"
#include "cli/verb_test.h"

namespace distkv::cli {
namespace {

// "scheme|address|user|password|keyspace"
std::string url_parts(std::string_view text) {
    const auto url = parse_server_url(text);
    return url ? url->scheme + "|" + url->address + "|" + url->user + "|" +
                     url->password.value_or("none") + "|" + url->keyspace
               : "invalid";
}

TEST(Login, ReadsUrls) {
    EXPECT_EQ(url_parts("a:1"), "|a:1||none|");
    EXPECT_EQ(url_parts("http://a:1/"), "http|a:1||none|");
    EXPECT_EQ(url_parts("https://ann@[::1]"), "https|[::1]:443|ann|none|");
    EXPECT_EQ(url_parts("redis://:pw@a"), "redis|a:6379||pw|");
    EXPECT_EQ(url_parts("rediss://a%40b:p:@/%2C+@a:1/shop"), "rediss|a:1|a@b|p:@/,+|shop");
    for (const char* bad : {"", "a", "ftp://a:1", "http://", "http://a:1/v1", "http://a:x",
                            "http://a:%@a:1", "http://a:%4@a:1", "http://a\r\nb:1"}) {
        EXPECT_EQ(url_parts(bad), "invalid") << bad;
    }
}

TEST(Login, NoErrorShowsThePassword) {
    for (const char* line : {
             "cluster status --at https://ann:hunter2@a:x",
             "cluster status --at https://ann:hunter2",
             "cluster status --at ftp://ann:hunter2@a:1",
             "cluster status --at redis://ann:hunter2@a:1",
             "cluster status --at http://ann:hunter2@127.0.0.1:1",
             "cluster status --att=http://ann:hunter2@a:1",
             "cluster status http://ann:hunter2@a:1",
             "cluster status --password=hunter2",
             "cluster status --password hunter2",
             "cluster status --password-file hunter2",
             "bench kv --endpoints redis://ann:hunter2@127.0.0.1:1",
             "bench kv --endpoints redis://ann:hunter2,x@a:1",
             "cli --at rediss://ann:hunter2@127.0.0.1:1 ping",
             "cli --password hunter2 ping",
             "bench etcd --endpoints redis://ann:hunter2@a:1",
         }) {
        const Ran ran = run_line(line);
        EXPECT_NE(ran.code, Exit::kFine) << line;
        EXPECT_FALSE((ran.out + ran.err).contains("hunter2")) << ran.err;
    }
}

TEST(Login, RefusesWithAReason) {
    for (const auto& [line, says] : std::vector<std::pair<const char*, const char*>>{
             {"cli --level fast get a", "'fast' is not a level; use strong, "},
             {"cli --levle strong get a", "did you mean '--level'?"},
             {"cluster status --at redis://a:1", "this verb needs the node's HTTP port"},
             {"cluster status --at https://a:1 --ca /nonexistent", "/nonexistent"},
             {"cluster status --cert a.pem", "give both --cert and --key"},
         }) {
        const Ran ran = run_line(line);
        EXPECT_EQ(ran.code, Exit::kBadUsage) << line;
        EXPECT_TRUE(ran.err.contains(says)) << ran.err;
    }
}

class LoginVariables : public testing::Test {
protected:
    void TearDown() override {
        for (const std::string_view name : kLoginVariables) {
            ::unsetenv(std::string(name).c_str());
        }
    }

    // "user:password", and " tls" if so.
    static std::string settled(std::string_view url, const LoginOptions& options = {}) {
        std::ostringstream nowhere;
        const auto login =
            settle_login(parse_server_url(url).value(), options, {.out = nowhere, .err = nowhere});
        return login ? login->user + ":" + login->password.value_or("none") +
                           (login->tls ? " tls" : "")
                     : login.error().detail;
    }
};

TEST_F(LoginVariables, OptionsWinOverTheUrlAndThatOverVariables) {
    const std::string file = testing::TempDir() + "login-password";
    std::ofstream(file) << "of file\r\nmore\n";
    EXPECT_EQ(settled("a:1"), "default:none");
    EXPECT_EQ(settled("https://ann@a:1"), "ann: tls") << "she must not act as default";
    ::setenv("DISTKV_USER", "eve", 1);
    ::setenv("DISTKV_PASSWORD", "of variable", 1);
    EXPECT_EQ(settled("a:1"), "eve:of variable");
    EXPECT_EQ(settled("http://ann:pw@a:1"), "ann:pw");
    EXPECT_EQ(settled("http://ann:pw@a:1", {.user = "bob", .password_file = file}), "bob:of file");
    ::setenv("DISTKV_PASSWORD_FILE", file.c_str(), 1);
    EXPECT_EQ(settled("a:1"), "eve:of file");
    EXPECT_TRUE(settled("a:1", {.password_file = "/dev/zero"}).starts_with("cannot read"));
}

TEST_F(LoginVariables, AnAuthorityMeansTls) {
    EXPECT_EQ(settled("a:1", {.ca = "ca.pem"}), "default:none tls");
    EXPECT_EQ(settled("http://a:1", {.ca = "ca.pem"}), "--ca and --cert are for TLS; use https://");
    ::setenv("DISTKV_CA", "ca.pem", 1);
    EXPECT_EQ(settled("a:1"), "default:none tls");
    EXPECT_EQ(settled("http://a:1"), "default:none");
}

TEST(Login, TheLoadLogsIn) {
    const auto redis = PeerServer::redis({"--requirepass", "hunter2"});
    const auto bench = [&](const std::string& password) {
        return run_line("bench kv --for 1s --clients 2 --strict --endpoints redis://:" + password +
                        "@127.0.0.1:" + redis->port());
    };
    const Ran right = bench("hunter2");
    EXPECT_EQ(right.code, Exit::kFine) << right.out << right.err;
    EXPECT_FALSE(right.out.contains("hunter2"));
    EXPECT_TRUE(bench("wrong").err.contains("the password is wrong"));
}

}  // namespace
}  // namespace distkv::cli
