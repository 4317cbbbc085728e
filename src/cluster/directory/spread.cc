#include "directory/spread.h"

#include "directory/branch.h"
#include "directory/contents.h"
#include "model/feature_level.h"

namespace distkv::directory {
namespace {

RegionId with_most_replicas(const State& state, KeyspaceId id, const std::vector<RegionId>& among) {
    std::map<RegionId, std::size_t> replicas;
    for (const GroupId group : state.branches_in(id)) {
        for (const auto& [replica_id, replica] : state.find(group)->replicas) {
            replicas[state.find(replica.node)->region] += replica.is_wanted() ? 1 : 0;
        }
    }
    return std::ranges::max(among, {}, [&replicas](RegionId region) { return replicas[region]; });
}

// Also counts the branches that are still to be opened.
std::size_t branches_promised(const State& state) {
    std::size_t branches = 0;
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        branches += keyspace.partitions * std::max<std::size_t>(1, keyspace.regions.size());
    }
    return branches;
}

}  // namespace

std::vector<RegionId> regions_with_data(const State& state) {
    std::set<RegionId> regions;
    for (const auto& [node, member] : state.contents().members) {
        if (takes_replicas(member)) {
            regions.insert(member.region);
        }
    }
    return {regions.begin(), regions.end()};
}

std::optional<SetRegions> next_spread(const State& state, KeyspaceId id) {
    const Keyspace& keyspace = *state.find(id);
    const std::vector<RegionId> all = regions_with_data(state);
    if (!keyspace.spreads || keyspace.state != KeyspaceState::kLive || all.size() < 2) {
        return std::nullopt;
    }
    std::vector<RegionId> regions = keyspace.regions;
    if (regions.empty()) {
        regions.push_back(with_most_replicas(state, id, all));
    }
    for (std::size_t more = 0; const RegionId region : all) {
        if (std::ranges::count(regions, region) == 0 &&
            branches_promised(state) + more + keyspace.partitions <= kPartitionsMax) {
            regions.push_back(region);
            more += keyspace.partitions;
        }
    }
    // A home without a serving node must fail over first.
    if (regions == keyspace.regions || !std::ranges::binary_search(all, regions.front())) {
        return std::nullopt;
    }
    std::sort(regions.begin() + 1, regions.end());
    return SetRegions{.keyspace = id,
                      .expected_version = keyspace.policy_version,
                      .regions = std::move(regions),
                      .spreads = true};
}

// The directory checks commands by this, so all its replicas must know the rule.
bool avoids_pairs(const State& state, const Policy& policy, std::size_t regions, RegionId region) {
    const auto takes_there = [region](const auto& at) {
        return at.second.region == region && takes_replicas(at.second);
    };
    return state.cluster().feature_level >= model::kFeatureLevel2 && regions > 1 &&
           policy.replication_factor > 2 && policy.protection.acknowledge != Acknowledge::kAsync &&
           std::ranges::count_if(state.contents().members, takes_there) == 2;
}

bool stays_single(const State& state, const Branch& branch) {
    const Keyspace& keyspace = *state.find(branch.keyspace);
    const auto stays = [&](const auto& at) {
        return at.second.is_wanted() && takes_replicas(*state.find(at.second.node));
    };
    return wanted_voters(branch) == 1 && std::ranges::any_of(branch.replicas, stays) &&
           avoids_pairs(state, keyspace.policy(), keyspace.regions.size(), branch.region);
}

}  // namespace distkv::directory
