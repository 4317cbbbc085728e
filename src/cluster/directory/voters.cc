#include "directory/voters.h"

namespace distkv::directory {
namespace {

std::size_t count_for(std::size_t candidates) {
    if (candidates >= 5) {
        return 5;
    }
    return candidates >= 3 ? 3 : std::min<std::size_t>(candidates, 1);
}

using Candidates = std::map<NodeId, const Member*>;

// How many voters there can be if no region, or no rack, has more than `each`.
std::size_t room_with(const Candidates& candidates, std::size_t each, bool by_rack = false) {
    std::map<std::pair<RegionId, std::string>, std::size_t> taken;
    std::size_t room = 0;
    for (const auto& [node, member] : candidates) {
        room += ++taken[{member->region, by_rack ? member->info.rack : ""}] <= each ? 1 : 0;
    }
    return room;
}

struct Seen {
    std::function<bool(NodeId)> votes;
    std::function<bool(NodeId)> is_up;
    std::function<bool(NodeId)> works;  // It is up, and acknowledges new entries.
};

std::vector<NodeId> choose(const State& state, const Seen& seen) {
    const auto drains = [](const Member& member) { return member.state == MemberState::kDraining; };
    Candidates candidates;
    for (const auto& [node, member] : state.contents().members) {
        if (seen.votes(node) || (member.state == MemberState::kServing && seen.works(node))) {
            candidates[node] = &member;
        }
    }
    const bool spreads = room_with(candidates, 1) >= 3;
    // Three living voters survive a further death, which three of five would not.
    const auto serving = static_cast<std::size_t>(std::ranges::count_if(
        candidates, [&](const auto& at) { return !drains(*at.second) && !at.second->is_dead; }));
    std::map<RegionId, std::size_t> regions;  // The number of voters chosen in each region.
    std::map<std::pair<RegionId, std::string>, std::size_t> racks;
    std::vector<NodeId> chosen;
    const bool by_rack = room_with(candidates, 1) == 1;
    const std::size_t count =
        room_with(candidates, 1, by_rack) >= 3 && room_with(candidates, 2, by_rack) < 5
            ? 3
            : std::max(count_for(serving), std::min<std::size_t>(count_for(candidates.size()), 3));
    CHECK(count <= candidates.size());
    while (chosen.size() < count) {
        // Regions with room come first, then nodes that are up, then those that stay; then the
        // region and the rack with the fewest voters, nodes that are wanted already, nodes that
        // vote, nodes that work, the lowest number. So a voter that lags is not replaced, but
        // leaves first if one must. The wish counts more than the group, or the two could swap
        // places for ever.
        const auto best = std::ranges::min_element(candidates, {}, [&](const auto& at) {
            const auto& [node, member] = at;
            return std::tuple(spreads && regions[member->region] >= count / 2, !seen.is_up(node),
                              drains(*member), regions[member->region],
                              racks[{member->region, member->info.rack}], !member->directory_voter,
                              !seen.votes(node), !seen.works(node), node);
        });
        ++regions[best->second->region];
        ++racks[{best->second->region, best->second->info.rack}];
        chosen.push_back(best->first);
        candidates.erase(best);
    }
    std::ranges::sort(chosen);
    return chosen;
}

}  // namespace

std::vector<NodeId> choose_directory_voters(const State& state,
                                            const std::function<bool(NodeId)>& is_up) {
    const auto votes = [&state](NodeId node) { return state.find(node)->directory_voter; };
    return choose(state, {.votes = votes, .is_up = is_up, .works = is_up});
}

std::optional<Command> next_voter_change(const State& state, const raft::Membership& now,
                                         const std::function<bool(NodeId)>& is_up,
                                         const std::function<bool(ReplicaId)>& keeps_up) {
    if (now.is_joint()) {
        return std::nullopt;
    }
    const auto replica_of = [&state](NodeId node) { return state.find(node)->directory_replica; };
    const Seen seen{
        .votes = [&](NodeId node) { return now.is_voter(replica_of(node)); },
        .is_up = is_up,
        .works = [&](NodeId node) { return is_up(node) && keeps_up(replica_of(node)); }};
    std::vector<NodeId> wanted;
    for (const auto& [node, member] : state.contents().members) {
        if (member.directory_voter) {
            wanted.push_back(node);
        }
    }
    std::vector<NodeId> chosen = choose(state, seen);
    if (chosen.empty() || chosen == wanted) {
        return std::nullopt;
    }
    return SetDirectoryVoters{std::move(chosen)};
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
