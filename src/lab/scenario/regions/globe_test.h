// Three continents with the defaults, and an operator who is a client too.
#pragma once

#include "directory/branch.h"
#include "directory/global.h"
#include "scenario/nodes/talk_test.h"
#include "workloads/support/application.h"
#include "workloads/testbed.h"

namespace distkv::scenario::test {

using workloads::kDefaultKeyspace;

// An operator, and a client, beside one node.
struct Globetrotter {
    [[nodiscard]] const directory::State& state() const { return node.directory.state(); }

    Task<std::string> call(std::string method, std::string target, std::string body) {
        admin::HttpQuestion question{.method = std::move(method),
                                     .target = std::move(target),
                                     .body = std::move(body),
                                     .is_json = true};
        const auto answer = co_await ask_http(node.world, node.world.node().value, question, 20s);
        co_return answer.status / 100 == 2 ? "OK" : answer.body;
    }
    Task<std::string> create(std::string members) {
        return call("POST", "/v1/keyspaces", R"({"partitions":2,)" + members + "}");
    }
    Task<std::string> get(std::string target) {
        co_return (co_await ask_http(node.world, node.world.node().value, {.target = target}, 20s))
            .body;
    }
    Task<std::string> try_set(std::string name, std::string json,
                              std::string keyspace = "default") {
        return call("PUT", fmt::format("/v1/keyspaces/{}/{}?forced=true", keyspace, name),
                    fmt::format(R"({{"{}":{}}})", name, json));
    }
    // Waits until the cluster has carried it out.
    Task<void> set(std::string name, std::string json) {
        EXPECT_EQ(co_await try_set(name, json), "OK");
        co_await settle();
    }
    Task<void> settle() {
        const auto is_changing = [](const auto& at) { return directory::is_changing(at.second); };
        do {
            co_await node.world.sleep_for(2s);
        } while (directory::changing_partitions(state(), kDefaultKeyspace) > 0 ||
                 std::ranges::any_of(state().contents().branches, is_changing));
        co_await node.world.sleep_for(3s);
    }

    Task<std::string> say(std::string line) {
        if (!client.is_connected()) {
            EXPECT_TRUE(
                co_await client.connect(fmt::format("node-{}:6379", node.world.node()), 1s));
        }
        const MonoTime began = node.world.mono_now();
        const auto reply = co_await client.ask(workloads::split(line), 10s);
        took = node.world.mono_now() - began;
        co_return reply ? to_string(*reply) : reply.error().detail;
    }
    // Returns the last reply to commands that are separated by commas, at any node.
    Task<std::string> at(std::uint64_t other, std::string lines) {
        RespClient visitor(node.world);
        EXPECT_TRUE(co_await visitor.connect(fmt::format("node-{}:6379", other), 1s));
        std::string last;
        for (const std::string& line : workloads::split(lines, ',')) {
            const auto reply = co_await visitor.ask(workloads::split(line), 10s);
            last = reply ? to_string(*reply) : reply.error().detail;
        }
        std::erase(last, '"');
        co_return last;
    }
    // Returns the median time of a command that must get that answer.
    Task<Duration> median(std::string line, std::string answer) {
        std::vector<Duration> all;
        for (int i = 0; i < 21; ++i) {
            EXPECT_EQ(co_await say(line), answer) << line;
            all.push_back(took);
            co_await node.world.sleep_for(50ms);
        }
        std::ranges::sort(all);
        co_return all[all.size() / 2];
    }

    node::Running& node;
    RespClient client{node.world};
    Duration took{};
};

// Three continents with the defaults. It counts the moments at which a partition has neither a
// standby nor voters that survive any region.
class Globe : public ThreeNodes {
public:
    explicit Globe(std::uint64_t each) : ThreeNodes(1, 200s, regions_of(each), true) {
        keep_defaults();
        spawn_at(kBegins, 1, [this](node::Running& running) { return watch(running); });
    }
    void tell(std::uint64_t node, const std::function<Task<void>(Globetrotter&)>& story,
              Duration when = kBegins) {
        act(when, node, [story](node::Running& running) -> Task<void> {
            Globetrotter here{running};
            co_await story(here);
        });
    }
    [[nodiscard]] Duration now() { return planet().stage().now().time_since_epoch(); }
    [[nodiscard]] std::size_t partitions_led_by(std::uint64_t node) {
        return led_by(node) - (running(node)->directory.leads_in_term() != 0 ? 1 : 0);
    }

    static constexpr Duration kBegins = 40s;
    std::size_t unprotected = 0;

private:
    Task<void> watch(node::Running& running) {
        for (;; co_await running.world.sleep_for(5ms)) {
            const directory::State& state = running.directory.state();
            for (const GroupId home : state.branches_in(kDefaultKeyspace)) {
                std::vector<NodeId> voters;
                for (const auto& [id, replica] : state.find(home)->replicas) {
                    if (replica.role == directory::Role::kVoter ||
                        replica.role == directory::Role::kIncoming) {
                        voters.push_back(replica.node);
                    }
                }
                const bool is_safe = !state.find(home)->standbys.confirmed.empty() ||
                                     directory::survives_any_region(state, voters);
                unprotected += is_safe ? 0 : 1;
            }
        }
    }
};

}  // namespace distkv::scenario::test
