// What status says about keyspaces that change their mode, or split.
#include "admin/status/cluster_status.h"
#include "directory/global.h"
#include "directory/splits.h"

namespace distkv::admin {

std::string changes_of_keyspaces(const directory::State& state) {
    const auto partitions = [](std::uint64_t count) {
        return fmt::format("{} {}", count, count == 1 ? "partition" : "partitions");
    };
    std::string text;
    const auto add = [&text](const std::string& one) { text += (text.empty() ? "" : "; ") + one; };
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        const std::size_t left = directory::changing_partitions(state, id);
        if (left > 0 && keyspace.state == directory::KeyspaceState::kLive) {
            add(fmt::format("'{}' is becoming {}, {} to go", keyspace.name,
                            rules_of(keyspace.wanted_mode()).name, partitions(left)));
        }
        if (const auto homes = homes_to_split(state, id); !homes.empty()) {
            add(fmt::format("'{}' has {} and is splitting, because {}", keyspace.name,
                            partitions(keyspace.partitions),
                            explain(cause_of_split(state, *state.find(homes.front())))));
        } else if (keyspace.growth == directory::Growth::kAuto &&
                   keyspace.split_trouble == directory::SplitTrouble::kCrossing) {
            add(fmt::format("'{}' keeps its one partition, because {}", keyspace.name,
                            explain(keyspace.split_trouble)));
        }
    }
    return text;
}

}  // namespace distkv::admin
