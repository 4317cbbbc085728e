// `distkv dev` as a process, as people and scripts start it.
#include <netinet/in.h>
#include <sys/socket.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include <gtest/gtest.h>

#include "access/tokens.h"
#include "admin/http_call.h"
#include "base/files_test.h"
#include "cli/dev/plan.h"
#include "cli/verb_test.h"
#include "os/child.h"
#include "os/endpoint.h"
#include "os/fd.h"
#include "os/node.h"
#include "time/hlc.h"
#include "wire/json.h"

namespace distkv::cli {
namespace {

class Folder {
public:
    Folder() { EXPECT_NE(::mkdtemp(path_.data()), nullptr); }
    ~Folder() { std::filesystem::remove_all(path_); }
    Folder(const Folder&) = delete;
    Folder& operator=(const Folder&) = delete;

    [[nodiscard]] const std::string& path() const { return path_; }
    void has(const std::string& node) const {
        std::filesystem::create_directories(path_ + "/" + node);
        std::ofstream(path_ + "/" + node + "/identity") << "\n";
    }

private:
    std::string path_ = testing::TempDir() + "distkv_dev_XXXXXX";
};

TEST(DevPlan, PortsOfAllRegionsStandTogether) {
    const auto one = plan_of(*settle({}), "/data").nodes;
    ASSERT_EQ(one.size(), 3U);
    EXPECT_EQ(one[0].region, "us-east");
    EXPECT_EQ(one[2].region, "asia-pac");
    EXPECT_EQ(one[2].listen_resp, "127.0.0.1:7003");
    EXPECT_EQ(one[2].data, "/data/asia-pac-1");
    EXPECT_TRUE(one[0].join.empty());
    const auto three = plan_of(*settle({.nodes_per_region = 3}), "/data").nodes;
    ASSERT_EQ(three.size(), 9U);
    EXPECT_EQ(three[5].region, "asia-pac");
    EXPECT_EQ(three[5].data, "/data/asia-pac-2");
    EXPECT_EQ(three[5].listen_resp, "127.0.0.1:7006");
}

TEST(DevPlan, WhoListensEverywhereIsFoundHere) {
    const auto nodes = plan_of(*settle({.listen = "0.0.0.0"}), "/data").nodes;
    EXPECT_EQ(nodes[1].listen_resp, "0.0.0.0:7002");
    EXPECT_EQ(nodes[1].advertise_resp, "127.0.0.1:7002");
    EXPECT_EQ(nodes[1].listen_peer, "127.0.0.1:17002") << "nodes are all here";
    EXPECT_EQ(nodes[1].join, std::vector{nodes[0].advertise_http});
}

TEST(DevPlan, GoesOnWithWhatIsThere) {
    const Folder plain;
    plain.has("node-1");
    plain.has("node-2");
    EXPECT_EQ(settle({.data = plain.path()})->nodes, 2U);
    EXPECT_EQ(settle({.nodes = 3, .data = plain.path()})->nodes, 3U);
    const Folder planet;
    for (const char* node : {"us-east-1", "eu-west-1", "asia-pac-1", "us-east-2"}) {
        planet.has(node);
    }
    EXPECT_EQ(settle({.data = planet.path()})->nodes_per_region, 2U);

    const auto refused = [](const Dev& asked, std::string_view why) {
        const auto settled = settle(asked);
        ASSERT_FALSE(settled.has_value()) << why;
        EXPECT_TRUE(settled.error().detail.contains(why)) << settled.error().detail;
    };
    refused({.nodes = 1, .data = plain.path()}, "has 2 nodes, which need each other");
    refused({.nodes_per_region = 1, .data = planet.path()}, "has 2 nodes a region");
    refused({.nodes_per_region = 1, .data = plain.path()}, "has a cluster in one region");
    refused({.nodes = 3, .data = planet.path()}, "has a cluster in several regions");
    refused({.nodes = 3, .nodes_per_region = 1}, "one of them");
}

// ---- The process

// Returns options with ports that are free.
Dev free_ports() {
    Dev options{.nodes_per_region = 1, .resp = 20'000, .http = 20'050};
    while (!check_ports(options) && options.resp < 50'000) {
        options.resp += 200;
        options.http += 200;
    }
    return options;
}

admin::HttpCallResult ask(const admin::HttpQuestion& question) {
    admin::HttpCallResult answer;
    auto client = os::Node::make({.node = {1}, .log_level = base::LogLevel::kOff});
    (*client)->start([&](World& world) -> Task<void> {
        auto said = co_await admin::http_call(world, question,
                                              time::Budget::starting(world.mono_now(), 40s));
        EXPECT_TRUE(said.has_value()) << question.target << ": " << said.error().detail;
        answer = std::move(said).value_or(admin::HttpCallResult());
    });
    (*client)->join();
    return answer;
}

// Makes a write and returns its stamp.
Hlc written(const std::string& endpoint) {
    const auto done =
        ask({.endpoint = endpoint, .method = "PUT", .target = "/v1/kv/default/a", .body = "x"});
    const auto field = std::ranges::find(done.fields, "X-DistKV-Time", &admin::HttpText::name);
    const auto at = time::parse_hlc(field == done.fields.end() ? "" : field->value);
    EXPECT_TRUE(at.has_value()) << done.body;
    return at.value_or(Hlc{});
}

// Tests each `on_lag` choice with a session that is five seconds ahead, so the far region lags.
void expect_lag(const std::string& far, base::ClusterId cluster, const std::string& data) {
    // Only the cluster's key can make such a token. In the file it follows its name and its length.
    const std::string users = base::file_text(data + "/data/us-east-1/users");
    const std::size_t at = users.find(access::kKeySetting) + access::kKeySetting.size() + 1;
    const model::SharedSettings settings{
        .texts = {{std::string(access::kKeySetting), users.substr(at, 64)}}};
    const auto read = [&](const std::string& query, Hlc seen) {
        return ask(
            {.endpoint = far,
             .target = "/read/a?certificate=true" + query,
             .fields = {{"X-DistKV-Session", access::to_token({cluster, settings}, {seen})}}});
    };
    const auto level = [](const admin::HttpCallResult& said) {
        const auto json = wire::parse_json(said.body);
        const wire::Json* const found = json ? json->find("certificate") : nullptr;
        return found == nullptr
                   ? said.body
                   : *found->find("level")->text() + " " + *found->find("region")->text();
    };
    EXPECT_EQ(level(read("&on_lag=wait", written(far))), "session asia-pac");
    const Hlc ahead = written(far).ahead_by(5s);
    EXPECT_EQ(read("&on_lag=fail", ahead).status, 503);
    EXPECT_EQ(level(read("&on_lag=downgrade", ahead)), "eventual asia-pac");
    EXPECT_EQ(level(read("", ahead)), "strong us-east");
    EXPECT_EQ(level(read("&on_lag=wait", ahead)), "session asia-pac");
}

// A read that waits in vain retries many times. Its error must count the time of all attempts.
void expect_time_used(const std::string& far) {
    const std::string said = ask({.endpoint = far,
                                  .target = "/read/a?level=bounded&max_staleness=1ms&on_lag=wait",
                                  .fields = {{"X-DistKV-Timeout", "1500ms"}}})
                                 .body;
    EXPECT_TRUE(said.contains("; 1.")) << said;
    EXPECT_TRUE(said.contains("s was spent waiting for node 3")) << said;
}

// Returns what a client at `address` receives until the other side closes or falls silent.
std::string heard_from(const std::string& address, const std::string& endpoint,
                       const std::string& words) {
    const auto bytes_of = [](const std::string& text) {
        return os::resolve(*os::parse_endpoint(text)).value().front().bytes;
    };
    const auto as_sockaddr = [](const std::string& bytes) {
        return reinterpret_cast<const sockaddr*>(bytes.data());
    };
    const std::string from = bytes_of(address + ":0");
    const std::string to = bytes_of(endpoint);
    const os::Fd socket(::socket(AF_INET, SOCK_STREAM, 0));
    EXPECT_EQ(::bind(socket.get(), as_sockaddr(from), sizeof(sockaddr_in)), 0);
    EXPECT_EQ(::connect(socket.get(), as_sockaddr(to), sizeof(sockaddr_in)), 0);
    EXPECT_EQ(::send(socket.get(), words.data(), words.size(), 0), std::ssize(words));
    EXPECT_EQ(::shutdown(socket.get(), SHUT_WR), 0);
    std::string heard(10'000, '\0');
    std::size_t size = 0;
    for (ssize_t more = 0;
         (more = ::recv(socket.get(), &heard[size], heard.size() - size, 0)) > 0;) {
        size += static_cast<std::size_t>(more);
    }
    heard.resize(size);
    return heard;
}

// 127.0.0.2 is in Tokyo, 127.0.0.3 in Ireland.
void expect_networks(const std::string& proxy, const std::string& resp) {
    const auto read = [&](const std::string& address, const std::string& field) {
        const std::string heard = heard_from(
            address, proxy,
            "GET /read/a?level=eventual HTTP/1.1\r\nHost: localhost\r\n" + field + "\r\n");
        const std::size_t region = heard.find("\"region\":");
        return region == std::string::npos ? heard : heard.substr(region + 9, 9);
    };
    EXPECT_EQ(read("127.0.0.1", ""), "\"US-EAST\"");
    EXPECT_EQ(read("127.0.0.2", ""), "\"ASIA-PAC");
    EXPECT_EQ(read("127.0.0.3", ""), "\"EU-WEST\"");
    EXPECT_EQ(read("127.0.0.3", "X-Region: virginia\r\n"), "\"US-EAST\"");
    EXPECT_EQ(heard_from("127.0.0.1", resp, "REGION\r\n"), "$7\r\nus-east\r\n");
    EXPECT_EQ(heard_from("127.0.0.2", resp, "REGION\r\n"), "$8\r\nasia-pac\r\n");
    EXPECT_EQ(heard_from("127.0.0.2", resp, "REGION dublin\r\nREGION\r\n"),
              "+OK\r\n$7\r\neu-west\r\n");
}

// Runs `distkv dev` on a folder's data, and waits until it is ready.
class Planet {
public:
    explicit Planet(const Folder& folder, std::vector<std::string> more = {}) {
        const std::string ready = folder.path() + "/ready";
        std::ofstream(ready) << "of one that was killed\n";
        const Dev ports = free_ports();
        std::vector<std::string> words{DISTKV_PROGRAM, "dev",
                                       "--resp",       std::to_string(ports.resp),
                                       "--http",       std::to_string(ports.http),
                                       "--ready-file", ready,
                                       "--data",       folder.path() + "/data"};
        std::ranges::move(more, std::back_inserter(words));
        auto process = os::Child::start(words);
        EXPECT_TRUE(process.has_value()) << process.error().detail;
        process_.emplace(*std::move(process));
        for (std::string line; !line.starts_with("Control-C");) {
            const auto heard = process_->hear(60s);
            EXPECT_TRUE(heard.has_value()) << heard.error().detail;
            line = heard.value_or("Control-C");
        }
        const std::string text = base::file_text(ready);
        said_ = wire::parse_json(text).value_or(wire::Json());
        EXPECT_NE(said_.find("nodes"), nullptr) << text;
    }

    [[nodiscard]] std::string proxy() const { return *said_.find("http")->text(); }
    [[nodiscard]] std::string node(std::size_t number, const char* what) const {
        return *said_.find("nodes")->items()->at(number).find(what)->text();
    }
    // Returns the output of `distkv planet WORDS`.
    [[nodiscard]] std::string fault(const std::string& words) const {
        const Ran ran = run_line("planet " + words + " --at " + proxy());
        return ran.out + ran.err;
    }
    void kill() { process_->kill(); }

private:
    std::optional<os::Child> process_;
    wire::Json said_;
};

TEST(Dev, IsThreeRegionsAndSaysWhere) {
    const Folder folder;
    const Planet process(folder, {"--networks", "127.0.0.2 tokyo,127.0.0.3 EU-WEST"});
    EXPECT_EQ(process.node(1, "region"), "eu-west");
    const std::string near = process.node(0, "http");
    const std::string proxy = process.proxy();
    const std::string far = process.node(2, "http");
    EXPECT_EQ(
        ask({.endpoint = near, .method = "PUT", .target = "/v1/kv/default/a", .body = "x"}).status,
        201);
    EXPECT_EQ(ask({.endpoint = far, .target = "/v1/kv/default/a?level=strong"}).body, "x");
    const auto read = [&](const char* region) {
        const auto json = wire::parse_json(ask({.endpoint = proxy,
                                                .target = "/read/a?level=eventual",
                                                .fields = {{"X-Region", region}}})
                                               .body);
        return json && json->find("region") != nullptr ? json->find("region")->line() : "nothing";
    };
    EXPECT_EQ(read("tokyo"), "\"ASIA-PAC\"");
    EXPECT_EQ(read("eu-west"), "\"EU-WEST\"");
    expect_networks(proxy, process.node(0, "resp"));
    const auto cluster = wire::parse_json(ask({.endpoint = far, .target = "/v1/cluster"}).body);
    std::set<std::string> regions;
    for (const wire::Json& node : *cluster->find("nodes")->items()) {
        regions.insert(*node.find("region")->text());
    }
    EXPECT_EQ(regions, (std::set<std::string>{"asia-pac", "eu-west", "us-east"}));

    EXPECT_EQ(process.fault("cut tokyo us-east"),
              "us-east and asia-pac are cut off from each other.\n");
    EXPECT_TRUE(process.fault("cut mars").contains("there is no region 'mars' here"));
    EXPECT_EQ(process.fault("heal"), "There are no faults.\n");
    EXPECT_EQ(process.fault("skew eu-west -100ms"), "eu-west: clocks are 100ms behind.\n");
    const std::string& id = *cluster->find("cluster")->find("id")->text();
    expect_lag(far, {std::stoull(id)}, folder.path());
    expect_time_used(far);
}

TEST(Dev, GoesOnWithoutItsFounderAndRevivesIt) {
    const Folder folder;
    const Planet planet(folder, {"--wan", "none"});
    written(planet.proxy());
    EXPECT_EQ(planet.fault("kill us-east"), "us-east is dead.\n");
    EXPECT_EQ(ask({.endpoint = planet.proxy(),
                   .target = "/v1/dev/faults",
                   .fields = {{"X-Region", "us-east"}}})
                  .status,
              200);
    {
        const auto squatter = os::listen_at(*os::parse_endpoint(planet.node(0, "resp")));
        EXPECT_TRUE(squatter.has_value()) << "the dead node still has its port";
        EXPECT_TRUE(planet.fault("revive us-east").contains("us-east stays dead: listen.resp"));
    }
    EXPECT_EQ(planet.fault("revive us-east"), "There are no faults.\n");
    EXPECT_EQ(ask({.endpoint = planet.proxy(), .target = "/v1/kv/default/a?level=strong"}).body,
              "x");
}

TEST(Dev, HoldsDeadlinesAgainstTheDistancesThatItHas) {
    // Light needs 109 ms from Tokyo to Virginia and back.
    const auto answer_with = [](const char* wan) {
        const Folder folder;
        const Planet planet(folder, {"--wan", wan});
        const admin::HttpQuestion read{.endpoint = planet.node(2, "http"),
                                       .target = "/read/a?level=strong",
                                       .fields = {{"X-DistKV-Timeout", "10ms"}}};
        // After this write the node in Tokyo knows where the home is.
        written(read.endpoint);
        return ask(read).body;
    };
    EXPECT_FALSE(answer_with("none").contains("light needs"));
    EXPECT_TRUE(answer_with("0.1").contains("light needs 10.89"));
}

TEST(Dev, LeavesItsKeyspaceAloneWhenItStartsAgain) {
    const Folder folder;
    const auto keyspace = [](const Planet& planet) {
        const std::string told =
            ask({.endpoint = planet.proxy(), .target = "/v1/keyspaces/default"}).body;
        return told.substr(0, told.find(",\"quorums\""));
    };
    Planet first(folder);
    EXPECT_TRUE(keyspace(first).contains("\"level\":\"session\"")) << keyspace(first);
    EXPECT_TRUE(keyspace(first).contains("semi-sync"));
    EXPECT_EQ(
        ask({.endpoint = first.proxy(), .method = "PUT", .target = "/v1/kv/default/a"}).status,
        201);
    for (const char* words : {"level=strong", "acknowledge=async", "regions=us-east,asia-pac"}) {
        const Ran ran =
            run_line("keyspace set default " + std::string(words) + " --yes --at " + first.proxy());
        EXPECT_EQ(ran.code, Exit::kFine) << ran.err;
    }
    const std::string before = keyspace(first);
    first.kill();
    const Planet second(folder);
    EXPECT_EQ(keyspace(second), before);
    EXPECT_EQ(ask({.endpoint = second.proxy(), .target = "/v1/kv/default/a"}).status, 200);
}

}  // namespace
}  // namespace distkv::cli
