// `distkv dev`: a small planet in one process, with real sockets and disks.
#include "cli/dev/dev.h"

#include <cstdlib>
#include <filesystem>

#include "cli/dev/beacon.h"
#include "cli/dev/messages.h"
#include "cli/dev/nodes.h"
#include "cli/dev/plan.h"
#include "cli/scenario/host.h"
#include "cli/text/progress.h"

namespace distkv::cli {

namespace {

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

// Starts a node whose only job is to hear signals, since any node of the cluster may be killed by a
// fault. It outlives the first signal, so that a second one can end the others without waiting.
Result<std::unique_ptr<os::Node>> hear_signals(os::StopGroup& together) {
    auto hearer = TRY(os::Node::make({.node = {1},
                                      .stop_on_signals = true,
                                      .together = &together,
                                      .log_level = base::LogLevel::kOff}));
    hearer->start([](World& world) -> Task<void> {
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
    std::error_code missing;
    const bool is_new = std::filesystem::is_empty(data.path(), missing) || missing;
    base::LogDial dial(options.verbose ? base::LogLevel::kInfo : base::LogLevel::kError);
    os::StopGroup together;
    const auto hearer = TRY(hear_signals(together));
    ScenarioHost scenarios(plan);
    DevNodes nodes(plan, dial, together,
                   [&scenarios](World& world) { return scenarios.routes(world); });
    DevProxy proxy(plan, together);
    const std::vector<os::Fd> beacons = announce_dev(plan);
    // The nodes are joined below, also if one of these steps fails.
    Result<void> outcome = [&]() -> Result<void> {
        TRY(nodes.start());
        TRY(proxy.start());
        TRY(wait_until_ready(plan, together, is_new));
        if (plan.is_planet()) {
            TRY(scenarios.start(nodes, together));
        }
        proxy.set_ready();
        TRY(ready.write(plan));
        welcome(plan, data.path(), since.elapsed(), is_new, output);
        return plan.is_planet() ? tell_news(plan, nodes.faults(), together, output)
                                : Result<void>();
    }();
    if (together.is_stopped()) {
        outcome = {};  // The stop was requested, or a node has a better error.
    } else if (!outcome) {
        together.stop();
    }
    scenarios.join();
    if (const auto ended = proxy.join(); !ended) {
        outcome = ended;
    }
    if (const auto ended = nodes.join(); !ended) {
        outcome = ended;
    }
    return outcome;
}

}  // namespace

Result<Exit> run_dev(const Dev& asked, const Output& output) {
    const Dev options = TRY(settle(asked));
    TRY(check_ports(options));
    const Result<void> outcome = run(options, output);
    return outcome ? Exit::kFine : complain(output, Exit::kRefused, outcome.error().detail);
}

}  // namespace distkv::cli
