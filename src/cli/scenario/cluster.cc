#include "cli/scenario/cluster.h"

#include <sys/wait.h>

#include "admin/api/cluster.h"
#include "cli/resp_link.h"
#include "cli/text/format.h"
#include "os/child.h"

namespace distkv::cli {

namespace {

constexpr Duration kScriptEndsWithin = 2min;
// For a script that is still running, the one that heals, and the drops.
constexpr Duration kCleanUpEndsWithin = 10min;

// The words are those of `distkv planet`.
std::vector<std::string> call_of_script(const RealCluster& cluster, const play::Fault& fault) {
    using enum play::Fault::Kind;
    std::vector<std::string> words{cluster.script, admin::plain_text(admin::to_json(fault.kind))};
    words.insert(words.end(), fault.regions.begin(), fault.regions.end());
    if (fault.kind == kSlow || fault.kind == kSkew) {
        words.push_back(exact_text(fault.by));
    } else if (fault.kind == kCrash) {
        words.push_back(to_string(cluster.servers.at(fault.server).node));
    }
    return words;
}

// It waits for the script's exit, not for the end of its output, which a node that the script has
// started may keep open. That output goes to standard error, so it stays out of the JSON.
Task<Result<void>> run_script(World& world, std::vector<std::string> words, const Output& output) {
    os::Child child = CO_TRY(os::Child::start(words));
    const std::string call = fmt::format("`{} {}`", words[0], words[1]);
    const MonoTime due = world.mono_now() + kScriptEndsWithin;
    for (siginfo_t end{}; world.mono_now() < due;) {
        ::waitid(P_PID, static_cast<id_t>(child.pid()), &end, WEXITED | WNOHANG | WNOWAIT);
        const Result<std::string> line = child.hear(0s);
        if (line) {
            output.err << printable(*line) << std::endl;
        } else if (end.si_pid != 0 && end.si_status == 0) {
            co_return Result<void>();
        } else if (end.si_pid != 0) {
            const char* const how = end.si_code == CLD_EXITED ? "exit code" : "signal";
            co_return fail(Errc::kInvalid, "{} ended with {} {}", call, how, end.si_status);
        }
        const auto pause = line ? 0s : kLookAtRunEvery;
        co_await world.sleep_for(pause);
    }
    co_return fail(Errc::kInvalid, call + " did not end within two minutes");
}

class ClusterStage final : public RealStage {
public:
    ClusterStage(World& world, RealCluster& cluster, std::function<void(play::ScenarioLine)> show,
                 const Output& output)
        : RealStage(world, cluster.servers, std::move(show)), cluster_(cluster), output_(output) {}

    // It is random, so the keyspaces of this run cannot be those of a user, or of another run.
    const std::string suffix = fmt::format("-{:010x}", world().rng().next() >> 24U);

    // A run that is interrupted stops only when no change of the cluster is under way. A change
    // that was abandoned could take effect after the clean-up.
    [[nodiscard]] bool must_stop() { return world().stopping() && changes_ == 0; }

    [[nodiscard]] bool is_shared() const override { return true; }
    [[nodiscard]] bool has_faults() const override { return !cluster_.script.empty(); }
    std::string name_of(const std::string& keyspace) override {
        return *own_.insert(keyspace + suffix).first;
    }
    [[nodiscard]] bool owns(const std::string& name) const override { return own_.contains(name); }
    [[nodiscard]] std::string resp_endpoint(const play::Server& server) const override {
        return cluster_.login.endpoint(server.resp);
    }
    [[nodiscard]] std::vector<std::string> login_command() const override {
        const Login& login = cluster_.login;
        return login.password ? CommandWords{"AUTH", login.user, *login.password} : CommandWords();
    }

    Task<Result<admin::HttpCallResult>> call(admin::HttpQuestion question) override {
        const AdminClient client(world(), question.endpoint, cluster_.login, output_);
        if (question.method == "GET") {
            co_return co_await client.send(question);
        }
        co_return co_await change(client.send(question), question.method == "DELETE");
    }

    Task<Result<void>> cause(play::Fault fault) override {
        if (!has_faults()) {
            CHECK(fault.kind == play::Fault::Kind::kHeal);
            co_return Result<void>();
        }
        co_return co_await change(run_script(world(), call_of_script(cluster_, fault), output_),
                                  fault.kind == play::Fault::Kind::kHeal);
    }

private:
    template <class T>
    Task<Result<T>> change(Task<Result<T>> step, bool cleans_up) {
        if (world().stopping() && !cleans_up) {
            co_return fail(Errc::kInvalid, "it was interrupted");
        }
        ++changes_;
        Result<T> outcome = co_await std::move(step);
        --changes_;
        co_return outcome;
    }

    RealCluster& cluster_;
    const Output& output_;
    std::set<std::string> own_;
    std::uint64_t changes_ = 0;  // Those that are under way.
};

}  // namespace

Task<Result<void>> survey_cluster(const AdminClient& client, RealCluster& cluster,
                                  const Output& output) {
    const admin::ClusterInfo status = CO_TRY(co_await client.ask(admin::kClusterStatus));
    cluster.name = status.cluster.name;
    cluster.login = client.login();
    for (const admin::NodeInfo& node : status.nodes) {
        if (!node.up) {
            co_return fail(
                Errc::kRetry,

                "node {} is down, and a scenario needs all nodes; see `distkv cluster status`",
                node.node);
        }
        CO_TRY(co_await RespLink::open(client.world(), node.resp, cluster.login, output));
        const AdminClient there(client.world(), node.http, cluster.login, output);
        CO_TRY(co_await there.ask(admin::kClusterStatus));
        cluster.servers.push_back({node.region, node.resp, node.http, node.node});
        if (std::ranges::count(cluster.venue.regions, node.region) == 0) {
            cluster.venue.regions.push_back(node.region);
        }
    }
    co_return Result<void>();
}

Result<ScenarioRun::State> play_on_cluster(RealCluster cluster, const play::Scenario& scenario,
                                           std::function<void(play::ScenarioLine)> show,
                                           const Output& output) {
    const auto node = TRY(os::Node::make({.node = {1},
                                          .client_tls = cluster.login.tls,
                                          .grace = kCleanUpEndsWithin,
                                          .stop_on_signals = true,
                                          .log_level = base::LogLevel::kOff}));
    Result<ScenarioRun::State> state = ScenarioRun::State::kStopped;
    node->start([&](World& world) -> Task<void> {
        ClusterStage stage(world, cluster, show, output);
        state = fail(Errc::kRetry,
                     "the clean-up was cut short; {}drop the keyspaces whose names end in {}",
                     stage.has_faults() ? "run your script with `heal`, and " : "", stage.suffix);
        state = co_await stage.perform(scenario, [&stage] { return stage.must_stop(); });
    });
    node->join();
    return state;
}

}  // namespace distkv::cli
