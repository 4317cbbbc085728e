// What status says about stamps that are ahead of the time (decision 61).

#include "admin/status/cluster_status.h"

namespace distkv::admin {
namespace {

std::string cure_of(const directory::State& state, const directory::Branch& branch) {
    const directory::Keyspace& keyspace = *state.find(branch.keyspace);
    if (!branch.rules().has_peers || keyspace.regions.size() < 2) {
        return fmt::format(
            " Change feeds, backups and transactions of keyspace '{}' may stall meanwhile. Wait, "
            "or copy its keys to a new keyspace.",
            keyspace.name);
    }
    return fmt::format(
        " Wait, or run `distkv region drop {} --keyspace {} --yes`, resolve its orphans, and add "
        "the region again.",
        state.cluster().regions.at(branch.region).name, keyspace.name);
}

}  // namespace

std::string stamps_ahead(const ClusterStatus& status) {
    control::StampsAhead all;
    std::string nodes;
    for (const auto& [node, seen] : status.nodes) {
        all.join(seen.ahead);
        if (seen.ahead.of_clock != Hlc{} ||
            (status.is_up(node) && seen.alarms.has(control::Condition::kAhead))) {
            nodes += fmt::format("{}node {}", nodes.empty() ? "" : " and ", node);
        }
    }
    const directory::Branch* const branch = status.directory.find(all.group);
    if (nodes.empty() && branch == nullptr) {
        return "";
    }
    // Below feature level 2, other nodes do not say how far they are ahead.
    const Hlc until = std::max(all.of_clock, all.of_group);
    std::string text = fmt::format("A wrong clock has left timestamps ahead of the time, until {}.",
                                   until == Hlc{} ? "a moment that the status on that node names"
                                                  : time::to_string(until.physical()));
    if (branch != nullptr) {
        text += cure_of(status.directory, *branch);
    }
    if (!nodes.empty()) {
        text += fmt::format(
            " Until then no home, standby or new copy goes to {}. To end that sooner, {}replace "
            "each such node by one with an empty disk: distkv cluster add, drain and remove.",
            nodes, branch != nullptr ? "go on to " : "");
    }
    return text;
}

}  // namespace distkv::admin
