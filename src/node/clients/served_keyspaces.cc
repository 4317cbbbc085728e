// Says what a keyspace has beside its keys: a journal, a view, children, homes and regions.

#include "directory/branch.h"
#include "directory/region_names.h"
#include "model/slot.h"
#include "node/clients/served_cluster.h"

namespace distkv::node {

Result<service::Journal> ServedCluster::journal_of(KeyspaceId chosen) {
    const KeyspaceId id = databases_.known(chosen).value_or(KeyspaceId());
    const directory::Keyspace* const keyspace = copy_.state().find(id);
    if ((keyspace == nullptr || keyspace->journal_ms == 0) &&
        !copy_.was_current_since(MonoTime::min())) {
        return fail(Errc::kRetry, "this node has just started, and may not know all settings");
    }
    if (keyspace == nullptr) {
        return fail(Errc::kNotFound, "the keyspace does not exist, so it has no journal");
    }
    service::Journal journal{id, keyspace->name, copy_.state().revision(),
                             keyspace->strictest_mode()};
    if (keyspace->journal_ms == 0) {
        journal.is_kept = fail(Errc::kInvalid,
                               "keyspace '{0}' has no journal; `distkv keyspace set {0} "
                               "journal=24h` begins one",
                               keyspace->name);
    } else if (rules_of(journal.mode).merges) {
        const auto homes = copy_.state().branches_in(id);
        const auto active = std::ranges::count_if(
            homes, [this](GroupId home) { return copy_.state().find(home)->rules().merges; });
        if (active == std::ssize(homes)) {
            journal.regions = keyspace->regions;
            std::ranges::rotate(journal.regions,
                                std::ranges::find(journal.regions, coordinator_.active_region(id)));
        } else if (active > 0) {
            journal.is_kept =
                fail(Errc::kInvalid,
                     "TRYAGAIN the keyspace is changing its mode; feeds go on after that");
        }
    }
    for (const auto& [number, child] : keyspace->children) {
        const directory::Keyspace& its = *copy_.state().find(child);
        journal.children.emplace_back(its.name, its.prefix);
    }
    return journal;
}

std::vector<KeyspaceId> ServedCluster::children(KeyspaceId chosen) {
    std::vector<KeyspaceId> here;
    if (const auto* const parent = copy_.state().find(databases_.known(chosen).value_or(chosen))) {
        for (const auto& [number, child] : parent->children) {
            if (coordinator_.border().admits(world_.node(), child)) {
                here.push_back(child);
            }
        }
    }
    return here;
}

std::string ServedCluster::home_of(KeyspaceId chosen, ByteView key) {
    const directory::State& state = copy_.state();
    const KeyspaceId id = state.holder_of(databases_.known(chosen).value_or(chosen), key);
    const auto group = state.branch_of(id, model::slot_of(key));
    if (!group || !state.find(*group)->is_sole_home() || state.find(id)->places().empty()) {
        return {};
    }
    const directory::Keyspace& keyspace = *state.find(id);
    const auto region =
        keyspace.regions.empty() ? keyspace.span().front() : state.find(*group)->region;
    return state.cluster().regions.at(region).name;
}

bool ServedCluster::was_dropped(KeyspaceId chosen, model::Origin origin) {
    return copy_.state().was_dropped(databases_.known(chosen).value_or(chosen), origin);
}

ByteView ServedCluster::view_of(KeyspaceId keyspace) {
    const directory::Keyspace* const found = copy_.state().find(keyspace);
    return found == nullptr ? ByteView() : found->view;
}

std::string ServedCluster::region_of(NodeId node) {
    const directory::Member* const member = copy_.state().find(node);
    return member == nullptr ? "" : copy_.state().cluster().regions.at(member->region).name;
}

Result<service::Region> ServedCluster::find_region(ByteView name) {
    const model::RegionId id = TRY(directory::nearest_region(copy_.state(), name));
    return service::Region{.id = id, .name = copy_.state().cluster().regions.at(id).name};
}

service::Region ServedCluster::region_of_client(ByteView address) {
    const std::string_view name = node::region_of_client(networks_, address);
    return name.empty() ? service::Region() : find_region(name).value_or(service::Region());
}

}  // namespace distkv::node
