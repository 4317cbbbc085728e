// Plays a scenario against a real cluster. The story and its clients run in this process, and so
// does the operator's script for faults: no node is ever asked to cause one.
#pragma once

#include "cli/admin/admin_client.h"
#include "cli/scenario/file.h"
#include "cli/scenario/real_stage.h"

namespace distkv::cli {

struct RealCluster {
    std::string script;  // Its absolute path. Empty: there are no faults.
    std::string name = {};
    Login login = {};
    Venue venue = {.is_real = true};
    std::vector<play::Server> servers = {};
};

// Fills in all but the script, and changes nothing. Fails unless every node lets this user in.
Task<Result<void>> survey_cluster(const AdminClient& client, RealCluster& cluster,
                                  const Output& output);

// SIGINT, SIGTERM and SIGHUP end the story, and then it cleans up. A second signal ends that too,
// which is an error. The process must have no other threads.
Result<ScenarioRun::State> play_on_cluster(RealCluster cluster, const play::Scenario& scenario,
                                           std::function<void(play::ScenarioLine)> show,
                                           const Output& output);

}  // namespace distkv::cli
