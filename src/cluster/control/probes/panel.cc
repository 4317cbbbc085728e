#include "control/probes/panel.h"

namespace distkv::control {

namespace {

constexpr std::size_t kEachSide = 3;

// All of a small cluster, with a few nodes of whose removal an old copy does not know.
constexpr std::size_t kSampleMax = directory::kSmallClusterMax + 4;

void add_ring(const std::vector<NodeId>& region, NodeId node, std::set<NodeId>& members) {
    const auto at =
        static_cast<std::size_t>(std::ranges::lower_bound(region, node) - region.begin());
    for (std::size_t step = 1; step <= kEachSide && step < region.size(); ++step) {
        members.insert(region[(at + step) % region.size()]);
        members.insert(region[(at + region.size() - step) % region.size()]);
    }
}

}  // namespace

std::optional<Panel> panel_of(const directory::State& state, const raft::Membership& group,
                              NodeId node) {
    const directory::Member* const self = state.find(node);
    if (self == nullptr) {
        return std::nullopt;
    }
    std::vector<NodeId> all;
    std::vector<NodeId> region;
    Panel panel;
    for (const auto& [other, member] : state.contents().members) {
        if (member.is_removed()) {
            continue;
        }
        all.push_back(other);
        if (member.region == self->region) {
            region.push_back(other);
        }
        if (member.directory_voter || group.is_voter(member.directory_replica)) {
            panel.voters.push_back(other);
        }
    }
    if (all.size() <= directory::kSmallClusterMax) {
        return std::nullopt;
    }
    panel.is_of_a_voter = std::erase(panel.voters, node) > 0;
    const std::vector<NodeId>& first = panel.is_of_a_voter ? all : panel.voters;
    std::set<NodeId> members(first.begin(), first.end());
    add_ring(region, node, members);
    for (const GroupId shared : state.branches_on(node)) {
        for (const auto& [id, replica] : state.find(shared)->replicas) {
            if (std::ranges::binary_search(all, replica.node)) {
                members.insert(replica.node);
            }
        }
    }
    members.erase(node);
    panel.members.assign(members.begin(), members.end());
    return panel;
}

std::vector<NodeId> nodes_to_watch(const std::optional<Panel>& panel,
                                   const AddressBook& addresses) {
    if (panel) {
        return panel->members;
    }
    std::vector<NodeId> others = addresses.others();
    if (const std::size_t count = others.size(); count > kSampleMax) {
        for (std::size_t i = 0; i < kSampleMax; ++i) {
            others[i] = others[i * count / kSampleMax];
        }
        others.resize(kSampleMax);
    }
    return others;
}

}  // namespace distkv::control
