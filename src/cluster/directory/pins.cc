#include "directory/pins.h"

namespace distkv::directory {

const Keyspace* source_of(const State& state, const Policy& policy) {
    const Keyspace* const source = state.find(policy.source);
    return source != nullptr && source->state == KeyspaceState::kLive ? source : nullptr;
}

Pin pin_for(const State& state, const Policy& policy) {
    const Keyspace* const source = source_of(state, policy);
    return source == nullptr ? policy.pin : source->pin;
}

// A region that has left an active keyspace must list its orphans before it can confirm.
bool may_hold(const State& state, const Keyspace& keyspace, NodeId node) {
    const Member* const member = state.find(node);
    if (keyspace.pin.allows(member == nullptr ? RegionId{} : member->region)) {
        return true;
    }
    const Keyspace* const source = source_of(state, keyspace);
    return source != nullptr && keyspace.view.empty() &&
           std::ranges::binary_search(source->unconfirmed, node);
}

std::vector<NodeId> unconfirmed_nodes(const State& state, const Keyspace& keyspace) {
    const Keyspace* const source = source_of(state, keyspace);
    std::vector<NodeId> nodes = (source == nullptr ? keyspace : *source).unconfirmed;
    std::erase_if(nodes, [&state](NodeId node) {
        return state.find(node) == nullptr || state.find(node)->is_removed();
    });
    return nodes;
}

std::string list_of(const State& state, const std::vector<RegionId>& regions) {
    std::string names;
    for (const RegionId region : regions) {
        const auto found = state.cluster().regions.find(region);
        names += names.empty() ? "" : ",";
        names += found == state.cluster().regions.end() ? to_string(region) : found->second.name;
    }
    return names;
}

}  // namespace distkv::directory
