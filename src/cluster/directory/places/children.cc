// Keyspaces that have the keys of one prefix of another (decision 52):
//
//     CreateKeyspace ──► opening ── OpenChild ──► open, or dropped
//
// The first step gives the parent a new policy version. So each of its partitions logs that it
// refuses the prefix before it serves a request that knows of the child.

#include "directory/state.h"

namespace distkv::directory {

model::Prefixes State::prefixes_of(const Keyspace& keyspace) const {
    model::Prefixes prefixes{.own = keyspace.prefix};
    for (const auto& [number, child] : keyspace.children) {
        prefixes.ceded.push_back(find(child)->prefix);
    }
    return prefixes;
}

KeyspaceId State::holder_of(KeyspaceId keyspace, ByteView key) const {
    if (const Keyspace* const parent = find(keyspace)) {
        for (const auto& [number, child] : parent->children) {
            if (model::placing_name(key).starts_with(find(child)->prefix)) {
                return child;
            }
        }
    }
    return keyspace;
}

Result<void> State::check_new_child(const Policy& policy) const {
    if (policy.parent == KeyspaceId{} || policy.prefix.empty()) {
        return policy.parent == KeyspaceId{} && policy.prefix.empty()
                   ? Result<void>()
                   : fail(Errc::kInvalid, "give 'parent' and 'prefix' together");
    }
    const Keyspace* const parent = find(policy.parent);
    if (parent == nullptr || parent->state != KeyspaceState::kLive) {
        return fail(Errc::kInvalid, "the parent has been dropped");
    }
    if (parent->parent != KeyspaceId{} || parent->source != KeyspaceId{} || !parent->view.empty() ||
        parent->level == model::Level::kNone || policy.level == model::Level::kNone) {
        return fail(Errc::kInvalid,
                    "a child, a view or a list of orphans cannot be a parent, and neither parent "
                    "nor child can have the level none");
    }
    // No one region could tell that the prefix has no keys.
    if (!rules_of(parent->wanted_mode()).has_home || !parent->strictest_rules().has_home) {
        return fail(Errc::kInvalid,
                    "a parent cannot be active when it gets a child; give it "
                    "mode=primary for that moment");
    }
    if (parent->children.size() == model::kChildrenMax) {
        return fail(Errc::kInvalid, "a keyspace has at most {} children", model::kChildrenMax);
    }
    for (const auto& [number, id] : parent->children) {
        const Keyspace& other = *find(id);
        if (other.prefix.starts_with(policy.prefix) || policy.prefix.starts_with(other.prefix)) {
            return fail(Errc::kInvalid,
                        "the prefix overlaps that of '{}'; choose one that does not "
                        "begin like it",
                        other.name);
        }
    }
    return {};
}

Result<void> State::check_family(const Keyspace& keyspace, const Policy& policy) const {
    if (policy.parent != keyspace.parent || policy.prefix != keyspace.prefix ||
        policy.source != keyspace.source) {
        return fail(Errc::kInvalid, "the parent, the prefix and the source never change");
    }
    const auto is_opening = [this](const auto& at) { return find(at.second)->is_opening; };
    if (!rules_of(policy.wanted_mode()).has_home &&
        std::ranges::any_of(keyspace.children, is_opening)) {
        return fail(Errc::kInvalid, "a child of the keyspace is still opening; wait for it");
    }
    return {};
}

void State::add_child(KeyspaceId id) {
    Keyspace& child = contents_.keyspaces.at(id);
    Keyspace& parent = contents_.keyspaces.at(child.parent);
    std::uint64_t number = 1;
    while (parent.children.contains(number)) {
        ++number;
    }
    parent.children[number] = id;
    ++parent.policy_version;
    child.is_opening = true;
}

void State::remove_child(KeyspaceId id) {
    Keyspace& parent = contents_.keyspaces.at(find(id)->parent);
    std::erase_if(parent.children, [id](const auto& at) { return at.second == id; });
    ++parent.policy_version;
}

Result<Answer> State::run(const OpenChild& command) {
    const Keyspace* const child = find(command.keyspace);
    if (child == nullptr || child->state != KeyspaceState::kLive || !child->is_opening) {
        return Answer{};
    }
    if (command.found_key) {
        return run(DropKeyspace{command.keyspace});
    }
    contents_.keyspaces.at(command.keyspace).is_opening = false;
    return Answer{.changed = true};
}

}  // namespace distkv::directory
