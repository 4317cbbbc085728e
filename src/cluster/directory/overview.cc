#include "directory/overview.h"

#include "directory/branch.h"

namespace distkv::directory {
namespace {

ChangeOverview describe_change(GroupId group, const Branch& branch, bool dropping) {
    ChangeOverview view{.group = group,
                        .keyspace = branch.keyspace,
                        .slots = branch.slots,
                        .lost_majority = !dropping && has_lost_majority(branch)};
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.is_wanted() && replica.role != Role::kVoter) {
            view.coming.push_back(id);
        }
        if (!replica.is_wanted() && replica.role != Role::kNone) {
            view.leaving.push_back(id);
        }
    }
    return view;
}

void count(const State& state, const std::vector<const Branch*>& branches, KeyspaceOverview& view) {
    const auto one_if_any = [&](auto is) {
        return std::ranges::any_of(branches, [&](const Branch* each) { return is(*each); }) ? 1 : 0;
    };
    ++view.partitions;
    view.changing += one_if_any(is_changing);
    view.short_of += one_if_any(
        [&](const Branch& each) { return wanted_voters(each) < state.replicas_wanted(each); });
    view.lost_majority +=
        view.state == KeyspaceState::kDropping ? 0 : one_if_any(has_lost_majority);
}

void count(const Branch& branch, std::map<NodeId, NodeOverview>& nodes) {
    for (const auto& [id, replica] : branch.replicas) {
        const auto found = nodes.find(replica.node);
        if (found == nodes.end()) {
            continue;
        }
        NodeOverview& view = found->second;
        view.replicas += replica.is_wanted() ? 1 : 0;
        view.coming += replica.is_wanted() && replica.role != Role::kVoter ? 1 : 0;
        view.leaving += !replica.is_wanted() && !replica.destroyed ? 1 : 0;
    }
}

}  // namespace

Overview describe(const State& state, std::size_t changes_max) {
    Overview view;
    const Contents& contents = state.contents();
    std::map<NodeId, NodeOverview> nodes;
    for (const auto& [node, member] : contents.members) {
        if (!member.is_removed()) {
            nodes[node] = {.node = node, .state = member.state};
        }
    }
    std::map<KeyspaceId, KeyspaceOverview> keyspaces;
    for (const auto& [id, keyspace] : contents.keyspaces) {
        keyspaces[id] = {.keyspace = id,
                         .name = keyspace.name,
                         .state = keyspace.state,
                         .replication_factor = keyspace.replication_factor};
    }
    std::map<std::pair<KeyspaceId, SlotId>, std::vector<const Branch*>> by_slots;
    for (const auto& [group, branch] : contents.branches) {
        const bool dropping = keyspaces[branch.keyspace].state == KeyspaceState::kDropping;
        count(branch, nodes);
        if (branch.is_twin()) {
            continue;
        }
        by_slots[{branch.keyspace, branch.slots.from}].push_back(&branch);
        if (is_changing(branch) && view.changes_in_all++ < changes_max) {
            view.changes.push_back(describe_change(group, branch, dropping));
        }
    }
    for (const auto& [where, branches] : by_slots) {
        count(state, branches, keyspaces[where.first]);
    }
    for (auto& [node, counted] : nodes) {
        view.nodes.push_back(counted);
    }
    for (auto& [id, counted] : keyspaces) {
        view.keyspaces.push_back(std::move(counted));
    }
    return view;
}

std::string_view name_of(MemberState state) {
    static constexpr std::array<std::string_view, 4> kNames = {"joining", "active", "draining",
                                                               "removed"};
    return kNames[static_cast<std::size_t>(state)];
}

std::string_view name_of(KeyspaceState state) {
    return state == KeyspaceState::kLive ? "active" : "dropping";
}

std::string_view name_of(Role role) {
    static constexpr std::array<std::string_view, 5> kNames = {"none", "learner", "voter",
                                                               "incoming", "outgoing"};
    return kNames[static_cast<std::size_t>(role)];
}

}  // namespace distkv::directory
