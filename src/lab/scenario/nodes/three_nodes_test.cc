// Tests what clients notice when a node is asked to stop, a link is cut or a disk is full. Each
// client stays with one node, whatever happens.
#include "scenario/nodes/three_nodes_test.h"

#include <cstdlib>
#include <iostream>

#include <gtest/gtest.h>

#include "scenario/simulated_node.h"

namespace distkv::scenario::test {

using sim::TrueTime;

namespace {

constexpr std::uint64_t kWritersEach = 2;  // Per node.
constexpr Duration kPause = 15ms;
constexpr Duration kBegins = 8s;  // The cluster has formed by then.
constexpr Duration kRequestTimeout = 35s;
constexpr std::size_t kFlushEntries = 100;

std::string host_of(std::uint64_t node) {
    return "node-" + std::to_string(node);
}

// Clients of each node stand beside it.
sim::PlanetOptions planet_options(std::uint64_t seed, Duration length, const Regions& regions,
                                  std::uint64_t servers) {
    return {.seed = seed,
            .sites = sites_in(regions, 2 * servers),
            .length = length,
            .heal_percent = 99,
            .weather = sim::Weather::calm(),
            .reactors_per_node = 1};
}

node::AssemblyOptions options_of(const World& world, std::string region, std::uint64_t servers) {
    node::AssemblyOptions options = simulated_node(
        world.node(), std::move(region), servers,
        {.cluster = {1}, .name = "three", .partitions = 8, .replication_factor = kServers});
    options.host.log.segment_bytes = 1 << 20;
    options.host.log.zeros_ahead = 4096;
    options.host.flush_bytes = kFlushEntries * multiraft::kEntryBytesMin;
    options.checks_promotions = true;
    options.pool_bytes = 64 << 10;
    options.enrolment.info.reactors = world.reactor_count();
    options.http.endpoint = host_of(world.node().value) + ":8009";
    return options;
}

}  // namespace

Regions regions_of(std::uint64_t each) {
    Regions all;
    for (const std::string_view region : three_continents()) {
        all.insert(all.end(), each, region);
    }
    return all;
}

Task<admin::HttpCallResult> ask_http(World& world, std::uint64_t node, admin::HttpQuestion question,
                                     Duration timeout) {
    question.endpoint = host_of(node) + ":8009";
    const auto said = co_await admin::http_call(world, std::move(question),
                                                time::Budget::starting(world.mono_now(), timeout));
    co_return said ? *said : admin::HttpCallResult{.body = said.error().detail};
}

ThreeNodes::ThreeNodes(std::uint64_t seed, Duration length, Regions regions, bool branches)
    : seed_(seed),
      regions_(std::move(regions)),
      servers_(regions_.empty() ? kServers : regions_.size()),
      branches_(branches),
      planet_(planet_options(seed, length, regions_, servers_), [this](World& world) {
          return world.node().value <= servers_ ? serve(world) : use(world);
      }) {
    if (std::getenv("DISTKV_DIARY") != nullptr) {  // Prints the logs of the nodes.
        planet_.stage().diary = [](std::string_view line) { std::cout << line << '\n'; };
    }
}

void ThreeNodes::set_reactors(const std::vector<std::size_t>& counts) {
    for (std::size_t i = 0; i < counts.size(); ++i) {
        planet_.node({i + 1}).set_reactors(counts[i]);
    }
}

void ThreeNodes::run() {
    planet_.run();
    EXPECT_EQ(acts_left_, 0U);
}

void ThreeNodes::play() {
    planet_.run([this] { return acts_left_ == 0; });
    EXPECT_EQ(acts_left_, 0U);
}

void ThreeNodes::spawn_at(Duration when, std::uint64_t node, Act what) {
    at(when, [this, node, &kept = acts_.emplace_back(std::move(what))](ThreeNodes&) {
        ASSERT_NE(running(node), nullptr);
        spawn(node, kept(*running(node)));
    });
}

void ThreeNodes::act(Duration when, std::uint64_t node, Act what) {
    ++acts_left_;
    spawn_at(when, node, [this, what = std::move(what)](node::Running& here) -> Task<void> {
        co_await what(here);
        --acts_left_;
    });
}

const admin::HttpCallResult& ThreeNodes::ask_at(Duration when, std::uint64_t node,
                                                admin::HttpQuestion question, Duration timeout) {
    admin::HttpCallResult& answer = answers_.emplace_back();
    spawn_at(when, node, [=, &answer](node::Running& here) -> Task<void> {
        answer = co_await ask_http(here.world, node, question, timeout);
    });
    return answer;
}

void ThreeNodes::set_regions_at(Duration when, std::uint64_t node, Regions regions) {
    spawn_at(when, node, [=](node::Running& here) { return set_regions(here, regions); });
}

void ThreeNodes::cut(NodeId one, NodeId other) {
    planet_.fabric().cut(one, other);
    planet_.fabric().cut(other, one);
}

void ThreeNodes::mend(NodeId one, NodeId other) {
    planet_.fabric().mend(one, other);
    planet_.fabric().mend(other, one);
}

void ThreeNodes::set_delay(NodeId one, NodeId other, Duration delay) {
    planet_.fabric().set_link(one, other, {.delay = delay});
    planet_.fabric().set_link(other, one, {.delay = delay});
}

// A node that was asked to stop does not restart.
Task<void> ThreeNodes::serve(World& world) {
    const bool joins = now() < TrueTime(kBegins);  // Nodes join in the order of their numbers.
    for (std::uint64_t before = 1; joins && before < world.node().value; ++before) {
        while (running(before) == nullptr ||
               running(before)->directory.state().find(NodeId{before}) == nullptr) {
            co_await world.sleep_for(100ms);
        }
    }
    const std::string region(branches_ ? regions_[world.node().value - 1] : "here");
    node::AssemblyOptions options = options_of(world, region, servers_);
    if (region == without_data_) {
        options.enrolment.info.weight = 0;
    }
    configure(options);
    const auto ended = co_await node::run(
        world, std::move(options), [this](node::Running& running) { return accompany(running); });
    if (!ended) {
        on_failure(ended.error());
    }
    co_await world.sleep_for(24h);
}

Task<void> ThreeNodes::accompany(node::Running& running) {
    if (!running.world.is_first_reactor()) {
        co_return;
    }
    const NodeId node = running.world.node();
    world::Scope tasks(running.world.scheduler());
    running_[node] = &running;
    tasks_[node] = &tasks;
    const OnExit on_exit([this, node] {
        running_[node] = nullptr;
        tasks_.erase(node);
    });
    const bool is_first_start = now() < TrueTime(kBegins);
    if (branches_ && !keeps_defaults_ && node == NodeId{1} && is_first_start) {
        co_await open_branches(running);
    }
    co_await running.world.sleep_for(24h);
}

Task<void> ThreeNodes::open_branches(node::Running& running) {
    const directory::State& state = running.directory.state();
    Regions regions = regions_;
    const auto twice = std::ranges::unique(regions);
    regions.erase(twice.begin(), twice.end());
    while (!state.exists()) {
        co_await running.world.sleep_for(1ms);
    }
    if (state.contents().keyspaces.begin()->second.spreads) {
        co_await protect(running, directory::Acknowledge::kAsync, kRequestTimeout);
        co_await set_regions(running, Regions(1, regions.front()));
    }
    while (state.cluster().regions.size() < regions.size()) {
        co_await running.world.sleep_for(100ms);
    }
    std::erase(regions, without_data_);
    co_await set_regions(running, std::move(regions));
}

Task<void> ThreeNodes::set_regions(node::Running& running, Regions regions) {
    const directory::State& state = running.directory.state();
    const auto& [id, keyspace] = *state.contents().keyspaces.begin();
    directory::SetRegions set{
        .keyspace = id, .expected_version = keyspace.policy_version, .regions = {}};
    for (const std::string_view name : regions) {
        set.regions.push_back(state.region_named(name).value());
    }
    co_await submit(running, std::move(set), kRequestTimeout);
}

Task<void> ThreeNodes::submit(node::Running& running, directory::Command command,
                              Duration timeout) {
    EXPECT_TRUE(co_await running.directory.submit(
        std::move(command), time::Budget::starting(running.world.mono_now(), timeout)));
}

Task<void> ThreeNodes::protect(node::Running& running, directory::Acknowledge acknowledge,
                               Duration timeout) {
    const auto& [id, keyspace] = *running.directory.state().contents().keyspaces.begin();
    co_await submit(running,
                    directory::set_policy(id, keyspace, &directory::Policy::protection,
                                          {.acknowledge = acknowledge}),
                    timeout);
}

Task<void> ThreeNodes::pause(node::Running& running, std::string_view region) {
    co_await submit(running, directory::PauseRegion{
                                 {1}, *running.directory.state().region_named(region), true});
}

Task<void> ThreeNodes::use(World& world) {
    co_await world.sleep_for(kBegins);
    world::Scope people(world.scheduler());
    const std::uint64_t node = world.node().value - servers_;
    people.spawn("health", ask_health(world, node));
    for (std::uint64_t client = 0; client < kWritersEach; ++client) {
        people.spawn("writer", write_through(world, node, client));
    }
    co_await people.join();
}

Task<void> ThreeNodes::write_through(World& world, std::uint64_t node, std::uint64_t client) {
    RespClient connection(world);
    for (std::uint64_t n = 0;; ++n) {
        co_await world.sleep_for(kPause);
        if (!connection.is_connected() &&
            !co_await connection.connect(host_of(node) + ":6379", 1s)) {
            continue;
        }
        const std::string key = std::to_string(client) + "-" + std::to_string(n % 100);
        const std::size_t place = writes_.size();
        writes_.push_back(
            {.through = {node}, .begun = now(), .ended = planet_.ends_at(), .problem = {}});
        const auto said = co_await connection.ask({"SET", key, "v"}, kRequestTimeout);
        writes_[place].ended = now();
        writes_[place].problem = said ? "" : said.error().detail;
    }
}

Task<void> ThreeNodes::ask_health(World& world, std::uint64_t node) {
    for (;;) {
        const auto said = co_await ask_http(world, node, {.target = "/health"}, 1s);
        healths_.push_back({.node = {node}, .at = now(), .status = said.status});
        co_await world.sleep_for(500ms);
    }
}

std::size_t ThreeNodes::led_by(std::uint64_t node) {
    std::size_t led = 0;
    if (const node::Running* its = running(node)) {
        for (const GroupId group : its->host.groups()) {
            led += its->host.find(group)->is_leader() ? 1 : 0;
        }
    }
    return led;
}

std::uint64_t ThreeNodes::busiest() {
    std::uint64_t busiest = 1;
    for (std::uint64_t node = 2; node <= servers_; ++node) {
        busiest = led_by(node) > led_by(busiest) ? node : busiest;
    }
    return busiest;
}

ThreeNodes::Noticed ThreeNodes::noticed(std::uint64_t node, Duration from, Duration until) const {
    Noticed noticed;
    for (const Write& write : writes_) {
        if (write.through != NodeId{node} || write.ended < TrueTime(from) ||
            write.begun > TrueTime(until)) {
            continue;
        }
        ++noticed.writes;
        noticed.longest = std::max(noticed.longest, write.ended - write.begun);
        if (!write.problem.empty()) {
            ++noticed.failed;
            noticed.problem = write.problem;
        }
    }
    return noticed;
}

std::int64_t ThreeNodes::expect_writes(std::uint64_t node, std::size_t more_than, Duration from,
                                       Duration until) const {
    const Noticed seen = noticed(node, from, until);
    EXPECT_GT(seen.writes, more_than) << "seed " << seed_ << ", node " << node;
    EXPECT_EQ(seen.failed, 0U) << "seed " << seed_ << ", node " << node << ": " << seen.problem;
    return seen.longest / 1ms;
}

std::int64_t ThreeNodes::expect_all_write(std::size_t more_than, Duration from, Duration until,
                                          std::uint64_t but) const {
    std::int64_t longest = 0;
    for (std::uint64_t node = 1; node <= servers_; ++node) {
        if (node != but) {
            longest = std::max(longest, expect_writes(node, more_than, from, until));
        }
    }
    return longest;
}

admin::Verdict ThreeNodes::verdict_at(std::uint64_t node) {
    return admin::verdict_on(
        admin::gather_status(running(node)->directory.state(), running(node)->probes));
}

int ThreeNodes::health_of(std::uint64_t node, Duration when) const {
    const auto is_it = [&](const Health& one) {
        return one.node.value == node && one.at >= TrueTime(when);
    };
    return std::ranges::find_if(healths_, is_it)->status;
}

void ThreeNodes::expect_healthy_from(Duration when) const {
    for (const Health& health : healths_) {
        EXPECT_TRUE(health.at < TrueTime(when) || health.status == 200)
            << "seed " << seed_ << ", node " << to_string(health.node) << ": " << health.status
            << " after " << (health.at - TrueTime(when)) / 1ms << " ms";
    }
}

namespace {

constexpr Duration kTrouble = 10s;  // When it begins.

TEST(ThreeNodes, ClientsOfOthersHardlyNoticeThatANodeIsAskedToStop) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        std::uint64_t leaver = 0;
        ThreeNodes cluster(seed, kTrouble + 6s);
        cluster.at(kTrouble, [&leaver](ThreeNodes& its) {
            leaver = its.busiest();
            EXPECT_GT(its.led_by(leaver), 1U);
            its.planet().node({leaver}).stop();
        });
        cluster.run();
        EXPECT_LE(cluster.expect_all_write(300, kTrouble, kTrouble + 6s, leaver), 200)
            << "seed " << seed;
    }
}

TEST(ThreeNodes, WhereALinkIsCutQuestionsGoRoundByTheThird) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        ThreeNodes cluster(seed, kTrouble + 8s);
        const NodeId one{1 + seed % 3};
        const NodeId other{1 + (seed + 1) % 3};
        cluster.at(kTrouble, [one, other, seed](ThreeNodes& its) {
            its.planet().fabric().cut(one, other);
            if (seed % 2 == 0) {
                its.planet().fabric().cut(other, one);
            }
        });
        cluster.run();
        EXPECT_LE(cluster.expect_all_write(300, kTrouble, kTrouble + 8s), 2000) << "seed " << seed;
        cluster.expect_healthy_from(kTrouble);
    }
}

// The free space of the simulated disk is constant, so the test changes the reserve instead.
TEST(ThreeNodes, AFullDiskKeepsNobodyFromWriting) {
    constexpr std::uint64_t kFree = std::uint64_t{1} << 40U;
    constexpr Duration kFullFrom = kTrouble + 2s;
    constexpr Duration kRoomAgain = kTrouble + 5s;
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        ThreeNodes cluster(seed, kRoomAgain + 5s);
        std::uint64_t victim = 0;
        std::uint64_t entries = 0;
        const auto applied = [&cluster](std::uint64_t node) {
            return cluster.running(node)->host.counts().entries_applied;
        };
        cluster.at(kTrouble, [&victim](ThreeNodes& its) {
            victim = its.busiest();
            its.running(victim)->room.set_reserve(kFree + 1);
        });
        cluster.at(kFullFrom, [&](ThreeNodes& its) {
            EXPECT_EQ(its.led_by(victim), 0U) << "seed " << seed;
            its.running(victim)->room.set_reserve(4 * kFree);
        });
        cluster.at(kFullFrom + 1s, [&](ThreeNodes&) { entries = applied(victim); });
        cluster.at(kRoomAgain, [&](ThreeNodes& its) {
            EXPECT_LE(applied(victim), entries + 10) << "its log grows; seed " << seed;
            its.running(victim)->room.set_reserve(0);
        });
        cluster.at(kRoomAgain + 3s, [&](ThreeNodes&) {
            EXPECT_GT(applied(victim), entries + 100) << "it does not catch up; seed " << seed;
        });
        cluster.run();
        EXPECT_LE(cluster.expect_all_write(300, kTrouble, kRoomAgain + 5s), 1000)
            << "seed " << seed;
    }
}

// The nodes are farther apart than any places on Earth, so a lease has expired when it arrives.
TEST(ThreeNodes, WritesGoOnHoweverFarNodesAreApart) {
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
        ThreeNodes cluster(seed, kTrouble + 40s);
        cluster.at(kTrouble, [](ThreeNodes& its) {
            for (const std::uint64_t one : {1, 2, 3}) {
                its.set_delay({one}, {1 + one % 3}, 300ms);
            }
        });
        cluster.run();
        cluster.expect_all_write(20, kTrouble + 10s, kTrouble + 40s);
    }
}

// The bound holds for all partitions of a node together. Otherwise it would grow with their number.
TEST(ThreeNodes, AStartAppliesAgainWhatIsNewAndNoMore) {
    const auto applied_until = [](const multiraft::Host& host) {
        std::uint64_t sum = 0;
        for (const GroupId group : host.groups()) {
            sum += host.find(group)->applied.at.index;
        }
        return sum;
    };
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        ThreeNodes cluster(seed, kTrouble + 5s);
        std::uint64_t before = 0;
        cluster.at(kTrouble, [&](ThreeNodes& its) {
            EXPECT_GT(its.running(1)->host.counts().entries_applied, 6 * kFlushEntries);
            before = applied_until(its.running(1)->host);
            its.planet().node({1}).crash();
            its.planet().node({1}).start();
        });
        cluster.at(kTrouble + 4s, [&](ThreeNodes& its) {
            const multiraft::Host& host = its.running(1)->host;
            ASSERT_GT(applied_until(host), before) << "seed " << seed;
            const std::uint64_t later = applied_until(host) - before;
            ASSERT_GE(host.counts().entries_applied, later) << "no snapshot, seed " << seed;
            EXPECT_LE(host.counts().entries_applied - later, 3 * kFlushEntries) << "seed " << seed;
        });
        cluster.run();
    }
}

}  // namespace
}  // namespace distkv::scenario::test
