#include "directory/voters.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "directory/next_change.h"

namespace distkv::directory {
namespace {

std::size_t count_for(std::size_t candidates) {
    if (candidates >= 5) {
        return 5;
    }
    return candidates >= 3 ? 3 : std::min<std::size_t>(candidates, 1);
}

using Candidates = std::map<NodeId, const Member*>;

// How many voters there can be if no region has more than `each`.
std::size_t room_with(const Candidates& candidates, std::size_t each) {
    std::map<RegionId, std::size_t> regions;
    std::size_t room = 0;
    for (const auto& [node, member] : candidates) {
        room += ++regions[member->region] <= each ? 1 : 0;
    }
    return room;
}

}  // namespace

std::vector<NodeId> choose_directory_voters(const State& state,
                                            const std::function<bool(NodeId)>& is_up) {
    const auto drains = [](const Member& member) { return member.state == MemberState::kDraining; };
    Candidates candidates;
    for (const auto& [node, member] : state.contents().members) {
        if (member.directory_voter || (member.state == MemberState::kActive && is_up(node))) {
            candidates[node] = &member;
        }
    }
    const bool spreads = room_with(candidates, 1) >= 3;
    const auto active = static_cast<std::size_t>(
        std::ranges::count_if(candidates, [&](const auto& at) { return !drains(*at.second); }));
    std::map<RegionId, std::size_t> regions;  // The number of voters chosen in each region.
    std::map<std::pair<RegionId, std::string>, std::size_t> racks;
    std::vector<NodeId> chosen;
    const std::size_t count =
        spreads && room_with(candidates, 2) < 5
            ? 3
            : std::max(count_for(active), std::min<std::size_t>(count_for(candidates.size()), 3));
    while (chosen.size() < count) {
        // Regions with room come first, then nodes that are up, then those that stay; then the
        // region and the rack with the fewest voters, nodes that vote already, the lowest number.
        const auto best = std::ranges::min_element(candidates, {}, [&](const auto& at) {
            const auto& [node, member] = at;
            return std::tuple(spreads && regions[member->region] >= count / 2, !is_up(node),
                              drains(*member), regions[member->region],
                              racks[{member->region, member->info.rack}], !member->directory_voter,
                              node);
        });
        ++regions[best->second->region];
        ++racks[{best->second->region, best->second->info.rack}];
        chosen.push_back(best->first);
        candidates.erase(best);
    }
    std::ranges::sort(chosen);
    return chosen;
}

std::optional<SetDirectoryVoter> next_voter_change(const State& state, const raft::Membership& now,
                                                   const std::function<bool(NodeId)>& is_up,
                                                   const std::function<bool(ReplicaId)>& keeps_up) {
    const auto works = [&](NodeId node) {
        return is_up(node) && keeps_up(state.find(node)->directory_replica);
    };
    std::vector<NodeId> wanted;
    for (const auto& [node, member] : state.contents().members) {
        if (member.directory_voter && !now.is_voter(member.directory_replica) && !works(node)) {
            return SetDirectoryVoter{.node = node, .voter = false};
        }
        if (member.directory_voter) {
            wanted.push_back(node);
        }
    }
    if (now.is_joint() || next_directory_change(state, now, [](ReplicaId) { return true; })) {
        return std::nullopt;
    }
    const std::vector<NodeId> chosen = choose_directory_voters(state, [&](NodeId node) {
        return state.find(node)->directory_voter ? is_up(node) : works(node);
    });
    const auto working = static_cast<std::size_t>(std::ranges::count_if(wanted, works));
    std::optional<SetDirectoryVoter> leaves;
    for (const NodeId node : wanted) {
        const bool leaves_a_majority = working - (works(node) ? 1 : 0) > (wanted.size() - 1) / 2;
        if (!std::ranges::binary_search(chosen, node) && leaves_a_majority &&
            (!leaves || !is_up(node))) {
            leaves = {.node = node, .voter = false};
        }
    }
    const auto comes = std::ranges::find_if(
        chosen, [&state](NodeId node) { return !state.find(node)->directory_voter; });
    if (comes == chosen.end() || (leaves && !is_up(leaves->node))) {
        return leaves;
    }
    return SetDirectoryVoter{.node = *comes, .voter = true};
}

bool is_directory_majority(const State& state, const raft::Membership& now,
                           const std::function<bool(NodeId)>& has) {
    return now.is_quorum([&](ReplicaId replica) {
        return std::ranges::any_of(state.contents().members, [&](const auto& at) {
            return at.second.directory_replica == replica && has(at.first);
        });
    });
}

}  // namespace distkv::directory
