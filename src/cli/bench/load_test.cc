// Against the servers themselves, which these tests start and end.
#include "cli/bench/load.h"

#include <cstdlib>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "cli/servers_test.h"
#include "cli/verb_test.h"
#include "os/child.h"

namespace distkv::cli {
namespace {

namespace json = boost::json;

json::object report_of(const std::string& line) {
    const Ran ran = run_line(line + " --for 1s --json");
    EXPECT_EQ(ran.code, Exit::kFine) << line << '\n' << ran.err << ran.out;
    return ran.out.empty() ? json::object() : json::parse(ran.last_line()).as_object();
}

void expect_no_trouble(const json::object& report) {
    ASSERT_FALSE(report.empty());
    EXPECT_TRUE(report.at("errors").as_object().empty()) << json::serialize(report);
    for (const char* name : {"unknown", "unsent", "not_found"}) {
        EXPECT_EQ(report.at(name).to_number<int>(), 0) << name;
    }
    EXPECT_GT(report.at("per_second").to_number<double>(), 0);
    EXPECT_GT(report.at("client_us").to_number<double>(), 0);
}

TEST(BenchLoad, RedisTakesTheWorkloads) {
    const auto redis = PeerServer::redis();
    const std::string line = "bench kv --keys 1000" + redis->at();
    const json::object mixed = report_of(line + " --workload a --load");
    expect_no_trouble(mixed);
    EXPECT_GT(mixed.at("loaded_per_second").to_number<double>(), 0);
    const json::object& operations = mixed.at("operations").as_object();
    EXPECT_EQ(operations.size(), 3U);
    for (const char* name : {"read", "update", "all"}) {
        const json::object& of_one = operations.at(name).as_object();
        EXPECT_GT(of_one.at("p50_ms").to_number<double>(), 0);
        EXPECT_GE(of_one.at("worst_ms").to_number<double>(),
                  of_one.at("p50_ms").to_number<double>());
    }
    for (const char* words : {" --workload d --pipeline 16", " --workload f --clients 1",
                              " --rate 1000 --size 10-5000 --distribution uniform"}) {
        expect_no_trouble(report_of(line + words));
    }
}

TEST(BenchLoad, AClusterIsAskedForItsLeaders) {
    const auto redis = PeerServer::redis({"--cluster-enabled", "yes"});
    const auto added = os::run_program(
        {.words = {"redis-cli", "-p", redis->port(), "CLUSTER", "ADDSLOTSRANGE", "0", "16383"},
         .limit = 10s,
         .output_bytes_max = 1000});
    ASSERT_EQ(added.value_or(""), "OK\n");
    redis->wait_for("Cluster state changed: ok");
    expect_no_trouble(report_of("bench kv --cluster --workload set" + redis->at()));
    expect_no_trouble(report_of("bench kv --any-replica --workload get --load" + redis->at()));
}

TEST(BenchLoad, EtcdTakesTheSameLoad) {
    const auto etcd = PeerServer::etcd();
    const std::string line = "bench etcd --keys 200 --size 20000" + etcd->at();
    expect_no_trouble(report_of(line + " --workload put"));
    const json::object mixed = report_of(line + " --workload f --clients 130 --load");
    expect_no_trouble(mixed);
    EXPECT_EQ(mixed.at("server").as_string(), "etcd");
    EXPECT_EQ(mixed.at("operations").as_object().size(), 3U);
}

TEST(BenchLoad, PeopleGetATableAndWhatWentWrong) {
    const auto redis = PeerServer::redis({"--requirepass", "secret"});
    const Ran refused = run_line("bench kv --for 1s --workload get" + redis->at());
    EXPECT_EQ(refused.code, Exit::kRefused);
    EXPECT_TRUE(refused.out.contains("errors: NOAUTH")) << refused.out;
    EXPECT_TRUE(refused.out.contains("the first one: NOAUTH Authentication")) << refused.out;
    EXPECT_EQ(run_line("bench kv --strict" + redis->at()).code, Exit::kRefused);

    const auto open = PeerServer::redis();
    const Ran missed = run_line("bench kv --for 1s --workload get" + open->at());
    EXPECT_EQ(missed.code, Exit::kFine);
    for (const char* words : {"workload get: 100,000 keys, uniform; 50 clients", "p99.9",
                              "us of CPU an operation", "--load writes all of them first"}) {
        EXPECT_TRUE(missed.out.contains(words)) << words << '\n' << missed.out;
    }
    EXPECT_EQ(missed.err, "");
}

TEST(BenchLoad, SomebodyMustAnswer) {
    const std::string nobody = " --endpoints 127.0.0.1:" + free_port();
    for (const std::string verb : {"bench kv", "bench etcd", "bench kv --cluster"}) {
        const Ran ran = run_line(verb + nobody);
        EXPECT_EQ(ran.code, Exit::kRefused) << verb;
        EXPECT_TRUE(ran.err.starts_with("distkv: 127.0.0.1:")) << ran.err;
        EXPECT_TRUE(ran.err.contains("refused")) << ran.err;
    }
}

TEST(BenchLoad, MistakesAreExplained) {
    const struct {
        std::string_view words;
        std::string_view why;
    } cases[] = {
        {"kv --workload g", "a, b, c, d, f, get, set, or percentages"},
        {"kv --workload e", "use a, b, c, d or f"},
        {"kv --distribution zipf", "uniform, zipfian, latest or sequential"},
        {"kv --endpoints here", "use HOST:PORT, or a URL"},
        {"kv --endpoints a:1,,b:2", "address is not valid"},
        {"kv --keys 0", "1 to 1,000,000,000,000"},
        {"kv --size 0", "1 to 16,777,216"},
        {"kv --size 10-5", "use 5-10"},
        {"kv --clients 10001", "1 to 10,000"},
        {"kv --clients 1000 --pipeline 100 --size 20000", "--size of up to 10,737"},
        {"kv --rate 0", "--rate"},
        {"kv --for 10", "not a duration"},
        {"etcd --size 60001", "1 to 60,000"},
        {"etcd --pipeline 16", "has no option '--pipeline'"},
    };
    for (const auto& [words, why] : cases) {
        const Ran ran = run_line("bench " + std::string(words));
        EXPECT_EQ(ran.code, Exit::kBadUsage) << words;
        EXPECT_EQ(ran.out, "");
        EXPECT_TRUE(ran.err.starts_with("distkv: ")) << ran.err;
        EXPECT_TRUE(ran.err.contains(why)) << words << '\n' << ran.err;
    }
}

}  // namespace
}  // namespace distkv::cli
