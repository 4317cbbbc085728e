// The operations by which a planet of `distkv dev` plays scenarios. All give the same answer.
#pragma once

#include "admin/api/operation.h"
#include "play/stage.h"

namespace distkv::cli {

struct ScenarioRun {
    enum class State : std::uint8_t { kRunning, kPassed, kFailed, kStopped };
    std::string name;
    State state = State::kRunning;
    std::uint64_t number = 1;
    std::uint64_t dropped = 0;
    std::vector<play::ScenarioLine> lines = {};
    admin::Fields fields() {
        return {{"name", name},
                {"state", state},
                {"number", number, "Counts the runs of this planet."},
                {"dropped", dropped, "How many older lines are no longer kept."},
                {"lines", lines}};
    }
};
inline admin::Choices choices_of(ScenarioRun::State /*any*/) {
    static constexpr std::string_view kNames[] = {"running", "passed", "failed", "stopped"};
    return kNames;
}

struct ScenarioSummary {
    std::string name;
    std::string summary;
    admin::Fields fields() { return {{"name", name}, {"summary", summary}}; }
};

struct ScenarioList {
    std::vector<ScenarioSummary> scenarios;
    std::optional<ScenarioRun> run = {};
    admin::Fields fields() {
        return {{"scenarios", scenarios}, {"run", run, "The current run, or else the last one."}};
    }
};
ScenarioList list_scenarios();  // Without a run.

struct StartScenario {
    std::string name;
    std::optional<std::string> file = {};
    admin::Fields fields() {
        return {{"name", name, "A built-in scenario, or the name to show for a file."},
                admin::maybe({"file", file, "The text of a scenario of your own, in TOML."})};
    }
};

inline constexpr admin::Operation<admin::NoFields, ScenarioList> kListScenarios{
    {"listScenarios", "GET", "/v1/dev/scenarios", admin::Permission::kMonitor,
     "Lists the scenarios of a planet of distkv dev, and the time line of its last run."}};
inline constexpr admin::Operation<StartScenario, ScenarioList> kStartScenario{
    {"startScenario", "POST", "/v1/dev/scenarios", admin::Permission::kClusterAdmin,
     "Starts a scenario on a planet of distkv dev, unless one runs.", R"({"name":"shop"})"}};
inline constexpr admin::Operation<admin::NoFields, ScenarioList> kStopScenario{
    {"stopScenario", "DELETE", "/v1/dev/scenarios", admin::Permission::kClusterAdmin,
     "Stops the scenario that runs on a planet of distkv dev, and heals all faults."}};

}  // namespace distkv::cli
