#include "directory/feature_level.h"

namespace distkv::directory {

std::uint64_t feature_level_possible(const State& state) {
    std::uint64_t least = UINT64_MAX;
    for (const auto& [node, member] : state.contents().members) {
        least = member.is_removed() ? least : std::min(least, member.info.feature_level);
    }
    return state.exists() ? least : 0;
}

std::vector<NodeId> holding_back(const State& state) {
    std::vector<NodeId> nodes;
    bool some_know_more = false;
    for (const auto& [node, member] : state.contents().members) {
        if (member.is_removed()) {
            continue;
        }
        if (member.info.feature_level > state.cluster().feature_level) {
            some_know_more = true;
        } else {
            nodes.push_back(node);
        }
    }
    return some_know_more ? nodes : std::vector<NodeId>{};
}

Result<void> check_feature_level(const State& state, const Command& command) {
    const std::uint64_t needed = feature_level_of(command);
    const std::uint64_t now = state.cluster().feature_level;
    if (needed <= std::max<std::uint64_t>(now, 1)) {
        return {};
    }
    std::string who;
    for (const NodeId node : holding_back(state)) {
        who += (who.empty() ? "; upgrade these nodes first: " : ", ") + to_string(node);
    }
    return fail(Errc::kInvalid, "'{}' needs feature level {}, and the cluster is at {}{}",
                name_of(command), needed, now, who);
}

}  // namespace distkv::directory
