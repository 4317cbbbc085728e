// The commands that create, change, rename and drop keyspaces.
//
// A *child* has the keys of one prefix of another keyspace (decision 52):
//
//     CreateKeyspace ──► opening ── OpenChild ──► open, or dropped
//
// The first step gives the parent a new policy version. So each of its partitions logs that it
// refuses the prefix before it serves a request that knows of the child.

#include "directory/apply/commands.h"
#include "directory/check.h"
#include "directory/pins.h"
#include "directory/policy_checks.h"
#include "model/slot.h"

namespace distkv::directory {

namespace {

void take_name(Editor& state, std::string_view name) {
    for (auto& [id, keyspace] : state.contents().keyspaces) {
        if (keyspace.former_name == name) {
            keyspace.former_name.clear();
        }
    }
}

// The keyspace has its new policy already. A new keyspace has had no other pin.
void note_pin(Editor& state, KeyspaceId id, const Pin& before) {
    Keyspace& keyspace = state.at(id);
    const Pin& pin = keyspace.pin;
    const bool is_narrower =
        pin.is_set() && (!before.is_set() || !std::ranges::includes(pin.regions, before.regions));
    std::vector<NodeId> unconfirmed;
    for (const auto& [node, member] : state.contents().members) {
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
    for (auto& [other, its] : state.contents().keyspaces) {
        if (its.source == id && its.state == KeyspaceState::kLive) {
            its.pin = pin;
            its.spreads = its.spreads && !pin.is_set();
            its.pins = {{pin, ++its.policy_version}};
        }
    }
}

void add_child(Editor& state, KeyspaceId id) {
    Keyspace& child = state.at(id);
    Keyspace& parent = state.at(child.parent);
    std::uint64_t number = 1;
    while (parent.children.contains(number)) {
        ++number;
    }
    CHECK(number <= model::kChildrenMax, "a scan's cursor has no room for a greater number");
    parent.children[number] = id;
    ++parent.policy_version;
    child.is_opening = true;
}

void remove_child(Editor& state, KeyspaceId id) {
    Keyspace& parent = state.at(state.find(id)->parent);
    std::erase_if(parent.children, [id](const auto& at) { return at.second == id; });
    ++parent.policy_version;
}

}  // namespace

KeyspaceId add_keyspace(Editor& state, const CreateKeyspace& command) {
    const KeyspaceId id = state.contents().cluster.next_keyspace;
    ++state.contents().cluster.next_keyspace.value;
    const std::uint64_t partitions = command.placement.size();
    CHECK(!state.contents().keyspaces.contains(id), "ids are never reused");
    CHECK(id.value <= model::kKeyspaceIdMax, "the names of rows have no room for a greater id");
    if (command.policy.view.empty()) {  // A view takes no writes that could go astray.
        take_name(state, command.name);
    }
    state.contents().keyspaces[id] = {
        .name = command.name,
        .partitions = partitions,
        .created = command.created,
        .regions = command.regions,
        .spreads = !command.policy.is_global() && (command.spreads || command.regions.empty())};
    Keyspace& keyspace = state.contents().keyspaces[id];
    keyspace.policy() = command.policy;
    keyspace.pin = pin_for(state, command.policy);
    if (keyspace.pin.is_set()) {
        note_pin(state, id, keyspace.pin);
    }
    if (keyspace.parent != KeyspaceId{}) {
        add_child(state, id);
    }
    const RegionId home = command.regions.empty() ? RegionId{} : command.regions.front();
    for (std::uint64_t i = 0; i < partitions; ++i) {
        const GroupId group = state.add_branch({.keyspace = id,
                                                .slots = model::slots_of({i}, partitions),
                                                .region = home,
                                                .mode = command.policy.branch_mode()},
                                               command.placement[i]);
        if (Branch& branch = state.at(group); command.policy.is_global()) {
            branch.preferred_leader = branch.initial.front();
        }
    }
    return id;
}

Result<Answer> run(Editor& state, const CreateKeyspace& command) {
    TRY(check_level(command.policy.level));
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        if (!command.name.empty() && keyspace.first_name == command.name &&
            keyspace.created == command.created) {
            return Answer{.keyspace = id};  // A late retry.
        }
    }
    if (const auto there = state.keyspace_named(command.name)) {
        const Keyspace& keyspace = *state.find(*there);
        if (keyspace.created == command.created && keyspace.state == KeyspaceState::kLive &&
            keyspace.partitions == command.placement.size()) {
            return Answer{.keyspace = *there};
        }
        // A newer rebuild of a view replaces the successor of an older one, in this same command. A
        // separate DropKeyspace could come after that successor has become the view, and drop it.
        if (keyspace.state == KeyspaceState::kLive && command.name.starts_with(kViewPrefix) &&
            keyspace.created < command.created) {
            TRY(check_new(state, command));
            static_cast<void>(TRY(run(state, DropKeyspace{*there})));
            return Answer{.changed = true, .keyspace = add_keyspace(state, command)};
        }
        if (keyspace.state == KeyspaceState::kLive) {
            return fail(Errc::kInvalid, "keyspace '" + command.name + "' already exists");
        }
        // A dead node may keep its replicas for ever, so the name is free at once. But a late retry
        // must not bring the keyspace back.
        if (keyspace.created == command.created) {
            return fail(Errc::kRetry, "keyspace '" + command.name +
                                          "' is being dropped: its name is free when all its "
                                          "replicas are destroyed");
        }
    }
    TRY(check_new(state, command));
    return Answer{.changed = true, .keyspace = add_keyspace(state, command)};
}

Result<Answer> run(Editor& state, const DropKeyspace& command) {
    const auto found = state.contents().keyspaces.find(command.keyspace);
    if (found == state.contents().keyspaces.end()) {
        return command.keyspace < state.cluster().next_keyspace && command.keyspace != KeyspaceId{}
                   ? Result<Answer>(Answer{})  // It was dropped earlier.
                   : fail(Errc::kNotFound, "there is no keyspace " + to_string(command.keyspace));
    }
    if (found->second.state == KeyspaceState::kDropping) {
        return Answer{};
    }
    if (const auto& children = found->second.children; !children.empty()) {
        return fail(Errc::kInvalid, "'{}' has a prefix of it; drop that first",
                    state.find(children.begin()->second)->name);
    }
    if (found->second.parent != KeyspaceId{}) {
        remove_child(state, command.keyspace);
    }
    found->second.state = KeyspaceState::kDropping;
    drop_outdated_twins(state);
    std::vector<GroupId> groups;
    for (const auto& [group, branch] : state.contents().branches) {
        if (branch.keyspace == command.keyspace) {
            groups.push_back(group);
        }
    }
    for (const GroupId group : groups) {
        Branch& branch = state.at(group);
        ++branch.change;
        for (const auto& [id, replica] : branch.replicas) {
            if (replica.is_wanted()) {
                set_gone(branch, id);
            }
        }
        state.settle(group);
    }
    return Answer{.changed = true};
}

Result<Answer> run(Editor& state, const SetPolicy& command) {
    Keyspace& keyspace = *TRY(state.keyspace_at(command.keyspace));
    Policy policy = command.policy;
    TRY(check_new_policy(state, command.keyspace, policy));
    const Pin pin_before = keyspace.pin;
    // Naming the level that the keyspace already has is a change, but no new version.
    const bool was_named = keyspace.level_is_named;
    const bool is_named =
        std::exchange(policy.level_is_named, was_named) || policy.level != keyspace.level;
    const bool same = policy == keyspace.policy();
    if (!same || keyspace.policy_version != command.expected_version + 1) {  // Else it is a retry.
        TRY(check_version(keyspace, command.expected_version));
    }
    if (policy.branch_mode() != keyspace.branch_mode()) {
        CHECK(keyspace.changing <= keyspace.partitions);
        keyspace.changing = keyspace.partitions - keyspace.changing;
        keyspace.was_active = keyspace.may_have_conflicts();
    }
    if (keyspace.is_global() && !policy.is_global() && keyspace.regions.empty()) {
        give_regions(state, command.keyspace, keyspace.span());
    }
    keyspace.spreads = keyspace.spreads && !policy.is_global();
    keyspace.was_audited |= keyspace.is_audited && !policy.is_audited &&
                            state.cluster().feature_level >= model::kFeatureLevel2;
    keyspace.policy() = policy;
    keyspace.level_is_named = was_named || is_named;
    keyspace.policy_version += same ? 0 : 1;
    if (policy.pin != pin_before) {
        note_pin(state, command.keyspace, pin_before);
    }
    return Answer{.changed = !same || keyspace.level_is_named != was_named,
                  .number = keyspace.policy_version};
}

Result<Answer> run(Editor& state, const RenameKeyspace& command) {
    Keyspace& keyspace = *TRY(state.keyspace_at(command.keyspace));
    if (keyspace.name == command.to && command.from != command.to) {
        return Answer{};
    }
    if (keyspace.name != command.from ||
        state.contents().settings.version != command.settings_version) {
        return fail(Errc::kInvalid, "the keyspace or the users have changed meanwhile; ask again");
    }
    if (!is_name(command.to)) {
        return fail(Errc::kInvalid,
                    "a keyspace needs a name of 1 to 64 letters a-z, digits, '_-.'");
    }
    if (const auto other = state.keyspace_named(command.to);
        other && state.find(*other)->state == KeyspaceState::kLive) {
        return fail(Errc::kInvalid, "keyspace '" + command.to + "' already exists");
    }
    if (!keyspace.view.empty()) {
        return fail(Errc::kInvalid, "a view keeps its name; create it again under the new one");
    }
    // A restore or an import fills it by its name.
    if (keyspace.access != model::Access::kReadWrite || keyspace.is_opening) {
        return fail(Errc::kInvalid,
                    "'{}' takes no writes, as during a restore or an import; let that "
                    "end, or set access=readwrite",
                    keyspace.name);
    }
    // The definition of a view names its source, and never changes.
    for (const auto& [id, other] : state.contents().keyspaces) {
        if (other.source == command.keyspace && !other.view.empty() &&
            other.state == KeyspaceState::kLive) {
            return fail(Errc::kInvalid,
                        "the view or index '{}' reads it by its name; drop that first, "
                        "and create it again afterwards",
                        other.name);
        }
    }
    TRY(state.contents().settings.change(command.users));
    take_name(state, command.to);
    if (keyspace.first_name.empty()) {
        keyspace.first_name = keyspace.name;
    }
    keyspace.former_name = std::exchange(keyspace.name, command.to);
    return Answer{.changed = true};
}

Result<Answer> run(Editor& state, const ReplaceView& command) {
    Keyspace& old = *TRY(state.keyspace_at(command.old));
    Keyspace& rebuilt = *TRY(state.keyspace_at(command.rebuilt));
    if (old.name == name_when_replaced(command.old)) {
        return Answer{};
    }
    if (old.view.empty() || rebuilt.name != name_of_successor(command.old) ||
        command.rebuilt <= command.old || state.keyspace_named(name_when_replaced(command.old))) {
        return fail(Errc::kInvalid, "only its successor replaces a view");
    }
    rebuilt.name = std::exchange(old.name, name_when_replaced(command.old));
    return Answer{.changed = true};
}

Result<Answer> run(Editor& state, const ConfirmPin& command) {
    Keyspace& keyspace = *TRY(state.keyspace_at(command.keyspace));
    if (keyspace.pins.empty() || keyspace.pins.back().policy_version != command.policy_version ||
        std::erase(keyspace.unconfirmed, command.node) == 0) {
        return Answer{};
    }
    if (unconfirmed_nodes(state, keyspace).empty()) {
        keyspace.pins.back().holds_since = command.at;
    }
    return Answer{.changed = true};
}

Result<Answer> run(Editor& state, const OpenChild& command) {
    const Keyspace* const child = state.find(command.keyspace);
    if (child == nullptr || child->state != KeyspaceState::kLive || !child->is_opening) {
        return Answer{};
    }
    if (command.found_key) {
        return run(state, DropKeyspace{command.keyspace});
    }
    state.at(command.keyspace).is_opening = false;
    return Answer{.changed = true};
}

}  // namespace distkv::directory
