// `distkv dev`: a small planet in one process, with real sockets and disks.
#include "distkv/dev.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <vector>

#include "distkv/dev_nodes.h"
#include "distkv/dev_plan.h"
#include "distkv/dev_proxy.h"
#include "distkv/dev_words.h"
#include "distkv/stopwatch.h"
#include "node/http_call.h"
#include "wire/json.h"

namespace distkv::distkv {

using base::Result;
using node::Settings;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr auto kReadyWithin = 60s;

// A planet is being made from before its first node exists until its keyspace is set up. Afterwards
// the program leaves the keyspace as its users set it. A file marks this state, so a planet that
// was killed half-made is finished at the next start.
class Making {
public:
    Making(const DevPlan& plan, const std::string& data) : sign_(data + "/being-made") {
        if (plan.is_planet() && !std::filesystem::exists(plan.nodes.front().data + "/identity")) {
            std::error_code ignored;  // Then the nodes fail too, and say why.
            std::filesystem::create_directories(data, ignored);
            std::ofstream(sign_) << "distkv dev has not finished this planet.\n";
        }
    }
    [[nodiscard]] bool is_under_way() const { return std::filesystem::exists(sign_); }
    void finish() const {
        std::error_code ignored;  // On failure, the next start finishes it again.
        std::filesystem::remove(sign_, ignored);
    }

private:
    std::string sign_;
};

// Retries until it succeeds or the budget is spent: a leader may still have to be elected.
Task<Result<void>> set_default(world::World& world, const DevPlan& plan, std::string what,
                               wire::Json value, time::Budget budget) {
    const std::string body = wire::Json(wire::Json::Object{{what, std::move(value)}}).line();
    for (;;) {
        const auto said = co_await node::http_call(world,
                                                   {.endpoint = plan.nodes.front().advertise_http,
                                                    .method = "PUT",
                                                    .target = "/v1/keyspaces/default/" + what,
                                                    .body = body,
                                                    .is_json = true},
                                                   budget);
        if (said && said->status == 200) {
            co_return Result<void>();
        }
        if ((said && said->status != 503) || budget.spent(world.mono_now())) {
            co_return base::fail(
                base::Errc::kRetry,
                "the keyspace default: " + (said ? said->problem() : said.error().detail));
        }
        co_await world.sleep_for(20ms);
    }
}

// Puts the default keyspace into the first `regions` regions, with its home in the first.
Task<Result<void>> spread(world::World& world, const DevPlan& plan, std::size_t regions,
                          time::Budget budget) {
    wire::Json::Array names;
    for (std::size_t i = 0; i < regions; ++i) {
        names.emplace_back(std::string(kDevRegions.at(i)));
    }
    co_return co_await set_default(world, plan, "regions", std::move(names), budget);
}

Task<Result<void>> begin_at_home(world::World& world, const DevPlan& plan, time::Budget budget) {
    CO_TRY(co_await spread(world, plan, 1, budget));
    CO_TRY(co_await set_default(world, plan, "level", "session", budget));
    co_return co_await set_default(world, plan, "acknowledge", "semi-sync", budget);
}

// Polls over HTTP, as any client would, until the planet is ready or the time is up.
Result<void> wait_until_ready(const DevPlan& plan, const Making& making, os::Together& together) {
    std::vector<std::string> endpoints{plan.http};
    for (const Settings& node : plan.nodes) {
        endpoints.push_back(node.advertise_http);
    }
    const auto asker = TRY(os::Node::make(
        {.node = {1}, .grace = 0s, .together = &together, .log_level = base::LogLevel::kOff}));
    Result<void> outcome = base::fail(base::Errc::kRetry, "it was stopped");
    asker->start([&](world::World& world) -> Task<void> {
        const time::Budget budget = time::Budget::starting(world.mono_now(), kReadyWithin);
        for (std::uint64_t i = 0; i < endpoints.size() && !budget.spent(world.mono_now());) {
            const auto said = co_await node::http_call(
                world, {.endpoint = endpoints[i], .target = "/health"}, budget);
            if (said && said->status == 200) {
                outcome = {};
                // Start in the home region alone, or replicas would have to move back there.
                if (i == 1 && making.is_under_way()) {
                    outcome = co_await begin_at_home(world, plan, budget);
                }
                if (!outcome) {
                    co_return;
                }
                ++i;
                continue;
            }
            outcome = base::fail(base::Errc::kRetry, said ? said->problem() : said.error().detail);
            co_await world.sleep_for(20ms);
        }
        if (outcome && making.is_under_way()) {
            outcome = co_await spread(world, plan, kDevRegions.size(), budget);
        }
        if (outcome) {
            making.finish();
        }
    });
    asker->join();
    return outcome;
}

// The data directory. If none was named, it is a temporary one that is removed at the end.
class DataFolder {
public:
    explicit DataFolder(const std::string& named) : path_(named) {
        if (path_.empty()) {
            std::string pattern = std::filesystem::temp_directory_path() / "distkv-dev-XXXXXX";
            temporary_ = ::mkdtemp(pattern.data()) != nullptr;
            path_ = pattern;
        }
    }
    ~DataFolder() {
        std::error_code ignored;
        if (temporary_) {
            std::filesystem::remove_all(path_, ignored);
        }
    }
    DataFolder(const DataFolder&) = delete;
    DataFolder& operator=(const DataFolder&) = delete;

    [[nodiscard]] const std::string& path() const { return path_; }

private:
    std::string path_;
    bool temporary_ = false;
};

// Signals are heard apart from the cluster's nodes, because any of those may be killed. This stays
// after the first signal: a second one ends the nodes without waiting.
Result<std::unique_ptr<os::Node>> hear_signals(os::Together& together) {
    auto hearer = TRY(os::Node::make({.node = {1},
                                      .stop_on_signals = true,
                                      .together = &together,
                                      .log_level = base::LogLevel::kOff}));
    hearer->start([](world::World& world) -> Task<void> {
        world::Signal never(world.scheduler());
        co_await never.wait();
    });
    return hearer;
}

// Runs until it is asked to stop.
Result<void> run(const Dev& options, const Output& output) {
    const Stopwatch since;
    const DataFolder data(options.data);
    const ReadyFile ready(options.ready_file);
    const DevPlan plan = plan_of(options, data.path());
    const Making making(plan, data.path());
    base::LogDial dial(options.verbose ? base::LogLevel::kInfo : base::LogLevel::kError);
    os::Together together;
    const auto hearer = TRY(hear_signals(together));
    DevNodes nodes(plan, dial, together);
    DevProxy proxy(plan, together);
    Result<void> outcome = nodes.start();
    if (outcome) {
        outcome = proxy.start();
    }
    if (outcome) {
        outcome = wait_until_ready(plan, making, together);
    }
    if (outcome) {
        outcome = ready.write(plan);
    }
    if (outcome) {
        welcome(plan, data.path(), since.elapsed(), output);
    }
    if (together.is_stopped()) {
        outcome = {};  // The stop was requested, or a node has a better error.
    } else if (!outcome) {
        together.stop();
    }
    if (const auto ended = proxy.join(); !ended) {
        outcome = ended;
    }
    if (const auto ended = nodes.join(); !ended) {
        outcome = ended;
    }
    return outcome;
}

}  // namespace

Exit run_dev(const Dev& asked, const Output& output) {
    const auto options = settle(asked);
    if (!options) {
        return complain(output, Exit::kBadUsage, options.error().detail);
    }
    if (const auto checked = check_ports(*options); !checked) {
        return complain(output, Exit::kBadUsage, checked.error().detail);
    }
    const Result<void> outcome = run(*options, output);
    return outcome ? Exit::kFine : complain(output, Exit::kRefused, outcome.error().detail);
}

}  // namespace distkv::distkv
