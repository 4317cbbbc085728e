#include "directory/places/pins.h"

namespace distkv::directory {

namespace {

// Returns the living keyspace whose pin this one has, or else null.
const Keyspace* source_of(const State& state, const Policy& policy) {
    const Keyspace* const source = state.find(policy.source);
    return source != nullptr && source->state == KeyspaceState::kLive ? source : nullptr;
}

}  // namespace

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

Pin State::pin_for(const Policy& policy) const {
    const Keyspace* const source = source_of(*this, policy);
    return source == nullptr ? policy.pin : source->pin;
}

Result<void> State::check_pin(const Pin& pin, const std::vector<RegionId>& places) const {
    if (!pin.is_set()) {
        return {};
    }
    const auto is_known = [this](RegionId region) { return cluster().regions.contains(region); };
    if (!std::ranges::all_of(pin.regions, is_known) ||
        std::ranges::adjacent_find(pin.regions, std::greater_equal()) != pin.regions.end()) {
        return fail(Errc::kInvalid, "a pin names regions of the cluster, each once");
    }
    std::vector<RegionId> outside = places;
    std::erase_if(outside, [&pin](RegionId region) { return pin.allows(region); });
    if (places.empty() || !outside.empty()) {
        return fail(Errc::kInvalid,
                    "it would have a copy in {}, outside allow={}; first set 'regions' "
                    "to some of those, or allow more",
                    places.empty() ? "any region" : list_of(*this, outside),
                    list_of(*this, pin.regions));
    }
    return {};
}

Result<void> State::check_new_pin(KeyspaceId id, const Pin& pin) const {
    if (const Keyspace* const source = source_of(*this, *find(id))) {
        return fail(Errc::kInvalid, "it has the pin of '{}'; set 'allow' there", source->name);
    }
    for (const auto& [other, keyspace] : contents_.keyspaces) {
        if (keyspace.source != id || keyspace.state != KeyspaceState::kLive) {
            continue;
        }
        if (const auto fits = check_pin(pin, keyspace.places()); !fits) {
            return keyspace.view.empty()
                       ? fail(Errc::kRetry,
                              "its list of orphans has not left the other regions yet")
                       : fail(Errc::kInvalid, "its view '{}' gets the same pin, but {}",
                              keyspace.name, fits.error().detail);
        }
    }
    return {};
}

// The keyspace has its new policy already. A new keyspace has had no other pin.
void State::note_pin(KeyspaceId id, const Pin& before) {
    Keyspace& keyspace = contents_.keyspaces.at(id);
    const Pin& pin = keyspace.pin;
    const bool is_narrower =
        pin.is_set() && (!before.is_set() || !std::ranges::includes(pin.regions, before.regions));
    std::vector<NodeId> unconfirmed;
    for (const auto& [node, member] : contents_.members) {
        if (pin.is_set() && !member.is_removed() &&
            ((is_narrower && before.allows(member.region)) ||
             std::ranges::binary_search(keyspace.unconfirmed, node))) {
            unconfirmed.push_back(node);
        }
    }
    if (keyspace.pins.size() == kPinRecordsMax) {
        keyspace.pins.erase(keyspace.pins.begin());
    }
    keyspace.pins.push_back(
        {pin, keyspace.policy_version, unconfirmed.empty() ? pin.since : Hlc{}});
    keyspace.unconfirmed = std::move(unconfirmed);
    keyspace.spreads = keyspace.spreads && !pin.is_set();
    for (auto& [other, its] : contents_.keyspaces) {
        if (its.source == id && its.state == KeyspaceState::kLive) {
            its.pin = pin;
            its.spreads = its.spreads && !pin.is_set();
            its.pins = {{pin, ++its.policy_version}};
        }
    }
}

Result<Answer> State::run(const ConfirmPin& command) {
    Keyspace& keyspace = *TRY(keyspace_at(command.keyspace));
    if (keyspace.pins.empty() || keyspace.pins.back().policy_version != command.policy_version ||
        std::erase(keyspace.unconfirmed, command.node) == 0) {
        return Answer{};
    }
    if (unconfirmed_nodes(*this, keyspace).empty()) {
        keyspace.pins.back().holds_since = command.at;
    }
    return Answer{.changed = true};
}

}  // namespace distkv::directory
