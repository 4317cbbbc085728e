// Three node processes restart at new addresses, as containers do.
#include <fstream>

#include <gtest/gtest.h>

#include "admin/http_call.h"
#include "cli/servers_test.h"
#include "wire/json.h"

namespace distkv::cli {
namespace {

constexpr std::size_t kNodes = 3;

class MovingCluster {
public:
    MovingCluster() { EXPECT_NE(::mkdtemp(directory_.data()), nullptr); }
    ~MovingCluster() {
        for (auto& process : processes_) {
            process.reset();
        }
        std::filesystem::remove_all(directory_);
    }
    MovingCluster(const MovingCluster&) = delete;
    MovingCluster& operator=(const MovingCluster&) = delete;

    void stop(std::size_t node) { processes_.at(node).reset(); }

    // Gives the node another address and other ports.
    void move(std::size_t node, const std::string& host) {
        peer_.at(node) = host + ":" + free_port();
        http_.at(node) = host + ":" + free_port();
    }

    // `join` is the node to join through. Pass the node itself for none.
    void start(std::size_t node, std::size_t join) {
        const std::string name = directory_ + "/node" + std::to_string(node);
        std::ofstream(name + ".toml")
            << "[node]\ndata = \"" << name << "\"\n[cluster]\npartitions = 4\njoin = ["
            << (join == node ? "" : "\"" + http_.at(join) + "\"") << "]\n[listen]\npeer = \""
            << peer_.at(node) << "\"\nresp = \"127.0.0.1:" << free_port() << "\"\nhttp = \""
            << http_.at(node) << "\"\n[disk]\nreserve = \"64MiB\"\n[log]\nlevel = \"error\"\n";
        auto started = os::Child::start({DISTKV_PROGRAM, "server", "--config", name + ".toml"});
        ASSERT_TRUE(started.has_value()) << started.error().detail;
        processes_.at(node).emplace(std::move(*started));
    }

    // Asks until the answer is as wanted, for a minute at most.
    bool says(std::size_t node, const admin::HttpQuestion& question,
              const std::function<bool(const admin::HttpCallResult&)>& is_wanted) {
        bool found = false;
        std::string last = "nothing";
        auto client = os::Node::make({.node = {1}, .log_level = base::LogLevel::kOff});
        (*client)->start([&](World& world) -> Task<void> {
            const MonoTime end = world.mono_now() + 60s;
            while (!found && world.mono_now() < end) {
                admin::HttpQuestion asked = question;
                asked.endpoint = http_.at(node);
                const auto said = co_await admin::http_call(
                    world, asked, time::Budget::starting(world.mono_now(), 5s));
                found = said && is_wanted(*said);
                last = said ? said->body : said.error().detail;
                co_await world.sleep_for(20ms);
            }
        });
        (*client)->join();
        EXPECT_TRUE(found) << "node " << node << " said last: " << last;
        return found;
    }
    bool is_ready(std::size_t node) {
        return says(node, {.endpoint = {}, .target = "/health"},
                    [](const admin::HttpCallResult& said) { return said.status == 200; });
    }
    // Each node has a replica of everything, and votes in the directory.
    bool is_whole() {
        return says(0, {.endpoint = {}, .target = "/v1/cluster"},
                    [](const admin::HttpCallResult& said) {
                        const auto status = wire::parse_json(said.body);
                        const wire::Json* const nodes = status ? status->find("nodes") : nullptr;
                        return nodes != nullptr && nodes->items() != nullptr &&
                               nodes->items()->size() == kNodes &&
                               status->find("changes_in_all")->number() == 0 &&
                               std::ranges::all_of(*nodes->items(), [](const wire::Json& each) {
                                   return each.find("replicas")->number() == 4 &&
                                          each.find("directory_voter")->yes() == true;
                               });
                    });
    }
    bool has_the_key(std::size_t node) {
        return says(node, {.endpoint = {}, .target = "/v1/kv/default/greeting"},
                    [](const admin::HttpCallResult& said) { return said.body == "hello"; });
    }

private:
    std::string directory_ = testing::TempDir() + "distkv_moving_XXXXXX";
    std::array<std::string, kNodes> peer_;
    std::array<std::string, kNodes> http_;
    std::array<std::optional<os::Child>, kNodes> processes_;
};

TEST(MovingLong, NodesFindEachOtherWhereverTheyComeBack) {
    MovingCluster cluster;
    for (std::size_t node = 0; node < kNodes; ++node) {
        cluster.move(node, "127.0.0.1");
        cluster.start(node, 0);
        ASSERT_TRUE(cluster.is_ready(node));
    }
    ASSERT_TRUE(cluster.is_whole());
    ASSERT_TRUE(cluster.says(
        0, {.endpoint = {}, .method = "PUT", .target = "/v1/kv/default/greeting", .body = "hello"},
        [](const admin::HttpCallResult& said) { return said.status == 201; }));

    // All nodes move at once. The settings tell two of them where the third is.
    for (std::size_t node = 0; node < kNodes; ++node) {
        cluster.stop(node);
        cluster.move(node, "127.0.0.2");
    }
    for (std::size_t node = 0; node < kNodes; ++node) {
        cluster.start(node, 1);
    }
    for (std::size_t node = 0; node < kNodes; ++node) {
        ASSERT_TRUE(cluster.is_ready(node) && cluster.has_the_key(node));
    }

    // The nodes move one by one while the others run. The settings name no peer.
    for (std::size_t node = 0; node < kNodes; ++node) {
        cluster.stop(node);
        cluster.move(node, "127.0.0.3");
        cluster.start(node, node);
        ASSERT_TRUE(cluster.is_ready(node) && cluster.has_the_key(node));
    }

    // They restart at their last addresses, and find each other by what they have saved.
    for (std::size_t node = 0; node < kNodes; ++node) {
        cluster.stop(node);
    }
    for (std::size_t node = 0; node < kNodes; ++node) {
        cluster.start(node, node);
    }
    for (std::size_t node = 0; node < kNodes; ++node) {
        ASSERT_TRUE(cluster.is_ready(node) && cluster.has_the_key(node));
    }
}

}  // namespace
}  // namespace distkv::cli
