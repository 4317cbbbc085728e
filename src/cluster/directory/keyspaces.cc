// Which keyspaces there are.
#include <bit>
#include <tuple>

#include "directory/global.h"
#include "directory/splits/splits.h"
#include "directory/state.h"
#include "directory/views.h"
#include "directory/weight.h"
#include "directory/words.h"
#include "model/slot.h"

namespace distkv::directory {

namespace {

Result<void> check_factor(std::uint64_t factor) {
    if (factor < 1 || factor > kReplicationFactorMax) {
        return fail(Errc::kInvalid,
                    "a replication factor must be 1 to 7, not " + std::to_string(factor));
    }
    return {};
}

// Refuses the settings that the policy's mode does not have.
Result<void> check_mode(const Policy& policy) {
    if (policy.is_global() &&
        (policy.versions_behind > 0 ||
         policy.protection != Protection{.acknowledge = Acknowledge::kSync})) {
        return fail(Errc::kInvalid,
                    "a global keyspace has no standby, failover, failback, orphans or "
                    "versions_behind, and is always sync; give that up, or use mode=primary");
    }
    const model::ModeRules& rules = policy.rules();
    if (!rules.merges && !policy.merge.empty()) {
        return fail(Errc::kInvalid,
                    "only an active keyspace merges; set merge=last-writer before mode=primary");
    }
    const std::tuple<bool, bool, const char*> settings[] = {
        {rules.has_one_order,
         policy.level != model::Level::kSession && policy.level != model::Level::kEventual &&
             policy.level != model::Level::kCausal,
         "level but causal, session or eventual"},
        {rules.has_past, policy.history_ms > 0, "history"},
        {rules.has_past, policy.is_audited, "audit"},
        {rules.has_home, policy.protection != Protection{.acknowledge = Acknowledge::kAsync},
         "standby, failover or orphans, and is always async"},
        {rules.has_one_order, policy.limit.eviction != model::Eviction::kNone, "eviction"},
        {rules.has_transactions, policy.is_atomic, "atomic=keyspace"},
        {rules.has_one_order, policy.commit_wait, "commit_wait"},
        {rules.has_home, policy.versions_behind > 0, "versions_behind"}};
    for (const auto& [is_allowed, is_set, what] : settings) {
        if (is_set && !is_allowed) {
            return fail(Errc::kInvalid,
                        "an active keyspace has no {}; give that up, or use mode=primary", what);
        }
    }
    return {};
}

Result<void> check_journal_users(const Policy& policy) {
    if (policy.is_audited && policy.journal_ms == 0) {
        return fail(Errc::kInvalid, "the audit needs a journal; set journal=30d, or audit=off");
    }
    // A backup has only the definition of a view, so a restore would lose the number.
    if (!policy.view.empty() && policy.database != 0) {
        return fail(Errc::kInvalid,
                    "database: a view can have no number; select it by name, or make it a user's "
                    "own keyspace");
    }
    if (!policy.view.empty() &&
        (policy.access == model::Access::kReadWrite || !policy.rules().has_one_order ||
         policy.limit.eviction != model::Eviction::kNone ||
         policy.protection.orphans != OrphanRule::kReview)) {
        return fail(Errc::kInvalid,
                    "only its source writes to a view, so it cannot have access=readwrite, "
                    "mode=active, eviction or a rule for orphans");
    }
    return {};
}

Result<void> check_level(model::Level level) {
    if (level == model::Level::kBounded) {
        return fail(Errc::kInvalid,
                    "bounded needs a limit, which only a request can give; use session");
    }
    return {};
}

}  // namespace

Result<void> State::check_room(std::size_t partitions) const {
    const std::size_t others = contents_.branches.size();
    if (others + partitions > kPartitionsMax) {
        return fail(Errc::kInvalid,

                    "a cluster has at most {} partitions, counted in each region, and there are {}",
                    kPartitionsMax, others);
    }
    return {};
}

// What must hold of a policy in these regions, now and at its goal.
Result<void> State::check_policy(const Policy& policy, const std::vector<RegionId>& places,
                                 std::uint64_t partitions) const {
    TRY(check_growth(policy, partitions));
    TRY(check_mode(policy));
    TRY(check_journal_users(policy));
    if (policy.rules().merges && policy.journal_ms > 0 &&
        cluster().feature_level < model::kFeatureLevel2) {
        return fail(Errc::kInvalid,
                    "an active keyspace has no journal below feature level 2; finish the upgrade, "
                    "or set journal=0s");
    }
    TRY(check_pin(policy.pin, places));
    TRY(check_standby(policy.protection, places));
    TRY(check_homes(policy, places, partitions));
    if (!policy.has_goal()) {
        return {};
    }
    const Policy last = at_its_goal(policy, places);
    TRY(last.is_global() ? check_span(last) : Result<void>());
    return check_policy(last, places, partitions);
}

Result<void> State::check_new_database(std::uint64_t number) const {
    if (number != 0 && (number < kDatabaseNumberMin || number > kDatabaseNumberMax)) {
        return fail(Errc::kInvalid,
                    "database: must be {} to {}, or 0 for none; the lower numbers are "
                    "those of the keyspaces default and db1 to db15",
                    kDatabaseNumberMin, kDatabaseNumberMax);
    }
    if (const auto other = keyspace_numbered(number)) {
        return fail(Errc::kInvalid,
                    "database: {} is the number of '{}'; choose another, or first set "
                    "database=0 there",
                    number, find(*other)->name);
    }
    return {};
}

Result<void> State::check_new(const CreateKeyspace& command) const {
    if (command.policy.partitions_wanted != 0 ||
        (command.policy.growth == Growth::kAuto && command.placement.size() > 1)) {
        return fail(Errc::kInvalid, "a new keyspace has the partitions that its policy names");
    }
    TRY(check_new_child(command.policy));
    TRY(check_new_database(command.policy.database));
    const auto is_view = [](const auto& each) {
        return !each.second.view.empty() && each.second.state == KeyspaceState::kLive;
    };
    const auto is_succeeded = [&](const auto& each) {
        return is_view(each) && !each.second.name.starts_with(kViewPrefix) &&
               name_of_successor(each.first) == command.name;
    };
    if (command.name.starts_with(kViewPrefix) &&
        std::ranges::none_of(contents_.keyspaces, is_succeeded)) {
        return fail(Errc::kInvalid, "the view has just been rebuilt or dropped; ask again");
    }
    if (!command.policy.view.empty() &&
        std::cmp_greater_equal(std::ranges::count_if(contents_.keyspaces, is_view), kViewsMax)) {
        return fail(Errc::kInvalid, "a cluster has at most {} views, indexes and rebuilds",
                    kViewsMax);
    }
    if (command.policy.rules().has_peers && command.regions.empty()) {
        return fail(Errc::kInvalid, "an active keyspace needs regions; name them in 'regions'");
    }
    if (!is_name(command.name)) {
        return fail(Errc::kInvalid,
                    "a keyspace needs a name of 1 to 64 letters a-z, digits, '_-.'");
    }
    TRY(check_factor(command.policy.replication_factor));
    const std::size_t partitions = command.placement.size();
    if (!std::has_single_bit(partitions) || partitions > model::kSlots) {
        return fail(Errc::kInvalid,
                    "a number of partitions must be a power of two up to 16384, "
                    "not " +
                        std::to_string(partitions));
    }
    Policy policy = command.policy;
    policy.pin = pin_for(policy);
    TRY(check_policy(policy, policy.is_global() ? policy.span() : command.regions, partitions));
    TRY(check_room(partitions * std::max<std::size_t>(1, command.regions.size())));
    if (cluster().next_keyspace.value > model::kKeyspaceIdMax) {
        return fail(Errc::kInvalid, "the cluster has run out of keyspace ids");
    }
    if (command.policy.is_global()) {
        TRY(check_span(command.policy));
        TRY(check_placement(command.placement, kReplicationFactorMax, {}));
        const auto spans = [this](const auto& nodes) { return survives_any_region(*this, nodes); };
        return command.regions.empty() && std::ranges::all_of(command.placement, spans)
                   ? Result<void>()
                   : fail(Errc::kInvalid, "a global keyspace needs voters that span its regions");
    }
    if (command.regions.empty()) {
        return check_placement(command.placement, command.policy.replication_factor, {});
    }
    TRY(check_regions(command.regions));
    return check_placement(command.placement, command.policy.replication_factor,
                           command.regions.front());
}

Result<void> State::check_placement(const std::vector<std::vector<NodeId>>& placement,
                                    std::uint64_t replication_factor, RegionId region) const {
    for (const std::vector<NodeId>& nodes : placement) {
        if (nodes.empty() || nodes.size() > replication_factor ||
            std::set(nodes.begin(), nodes.end()).size() != nodes.size()) {
            return fail(Errc::kInvalid,
                        "each partition needs different nodes, from one to its "
                        "replication factor");
        }
        for (const NodeId node : nodes) {
            const Member* member = find(node);
            if (member == nullptr || !takes_replicas(*member)) {
                return fail(Errc::kInvalid, "node " + to_string(node) +
                                                " is not active (any more), or has weight 0: "
                                                "plan the keyspace again");
            }
            if (region != RegionId{} && member->region != region) {
                return fail(Errc::kInvalid, "node {} is not in region {}", node, to_string(region));
            }
        }
    }
    return {};
}

Result<Answer> State::run(const CreateKeyspace& command) {
    TRY(check_level(command.policy.level));
    for (const auto& [id, keyspace] : contents_.keyspaces) {
        if (!command.name.empty() && keyspace.first_name == command.name &&
            keyspace.created == command.created) {
            return Answer{.keyspace = id};  // A late retry.
        }
    }
    if (const auto there = keyspace_named(command.name)) {
        const Keyspace& keyspace = *find(*there);
        if (keyspace.created == command.created && keyspace.state == KeyspaceState::kLive &&
            keyspace.partitions == command.placement.size()) {
            return Answer{.keyspace = *there};
        }
        // A command of its own could come after the successor has become the view, and drop that.
        if (keyspace.state == KeyspaceState::kLive && command.name.starts_with(kViewPrefix) &&
            keyspace.created < command.created) {
            TRY(check_new(command));
            static_cast<void>(TRY(run(DropKeyspace{*there})));
            return Answer{.changed = true, .keyspace = add_keyspace(command)};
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
    TRY(check_new(command));
    return Answer{.changed = true, .keyspace = add_keyspace(command)};
}

KeyspaceId State::add_keyspace(const CreateKeyspace& command) {
    const KeyspaceId id = contents_.cluster.next_keyspace;
    ++contents_.cluster.next_keyspace.value;
    const std::uint64_t partitions = command.placement.size();
    CHECK(!contents_.keyspaces.contains(id), "ids are never reused");
    if (command.policy.view.empty()) {  // A view takes no writes that could go astray.
        take_name(command.name);
    }
    contents_.keyspaces[id] = {
        .name = command.name,
        .partitions = partitions,
        .created = command.created,
        .regions = command.regions,
        .spreads = !command.policy.is_global() && (command.spreads || command.regions.empty())};
    Keyspace& keyspace = contents_.keyspaces[id];
    keyspace.policy() = command.policy;
    keyspace.pin = pin_for(command.policy);
    if (keyspace.pin.is_set()) {
        note_pin(id, keyspace.pin);
    }
    if (keyspace.parent != KeyspaceId{}) {
        add_child(id);
    }
    const RegionId home = command.regions.empty() ? RegionId{} : command.regions.front();
    for (std::uint64_t i = 0; i < partitions; ++i) {
        const GroupId group = add_branch({.keyspace = id,
                                          .slots = model::slots_of({i}, partitions),
                                          .region = home,
                                          .mode = command.policy.branch_mode()},
                                         command.placement[i]);
        if (Branch& branch = contents_.branches.at(group); command.policy.is_global()) {
            branch.preferred_leader = branch.initial.front();
        }
    }
    return id;
}

GroupId State::add_branch(Branch branch, const std::vector<NodeId>& nodes) {
    const GroupId group = contents_.cluster.next_group;
    ++contents_.cluster.next_group.value;
    CHECK(!contents_.branches.contains(group), "ids are never reused");
    CHECK(!nodes.empty());
    for (const NodeId node : nodes) {
        const ReplicaId replica = add_replica(group, branch, node);
        branch.replicas[replica].role = Role::kVoter;  // It is in the first membership.
        branch.initial.push_back(replica);
    }
    index(group, branch);
    contents_.branches[group] = std::move(branch);
    return group;
}

Result<Answer> State::run(const DropKeyspace& command) {
    const auto found = contents_.keyspaces.find(command.keyspace);
    if (found == contents_.keyspaces.end()) {
        return command.keyspace < cluster().next_keyspace && command.keyspace != KeyspaceId{}
                   ? Result<Answer>(Answer{})  // It was dropped earlier.
                   : fail(Errc::kNotFound, "there is no keyspace " + to_string(command.keyspace));
    }
    if (found->second.state == KeyspaceState::kDropping) {
        return Answer{};
    }
    if (const auto& children = found->second.children; !children.empty()) {
        return fail(Errc::kInvalid, "'{}' has a prefix of it; drop that first",
                    find(children.begin()->second)->name);
    }
    if (found->second.parent != KeyspaceId{}) {
        remove_child(command.keyspace);
    }
    found->second.state = KeyspaceState::kDropping;
    drop_outdated_twins();
    std::vector<GroupId> groups;
    for (const auto& [group, branch] : contents_.branches) {
        if (branch.keyspace == command.keyspace) {
            groups.push_back(group);
        }
    }
    for (const GroupId group : groups) {
        Branch& branch = contents_.branches.at(group);
        ++branch.change;
        for (const auto& [id, replica] : branch.replicas) {
            if (replica.is_wanted()) {
                set_gone(branch, id);
            }
        }
        settle(group);
    }
    return Answer{.changed = true};
}

Result<Answer> State::run(const SetPolicy& command) {
    Keyspace& keyspace = *TRY(keyspace_at(command.keyspace));
    Policy policy = command.policy;
    TRY(check_factor(policy.replication_factor));
    TRY(check_level(policy.level));
    if (policy.partitions_wanted != keyspace.partitions_wanted ||
        policy.growth != keyspace.growth) {
        TRY(check_new_number(*this, command.keyspace, policy));
    }
    if (policy.span() != keyspace.span()) {
        TRY(check_new_span(keyspace, policy));
    }
    TRY(check_policy(policy, policy.is_global() ? policy.span() : keyspace.places(),
                     keyspace.partitions));
    TRY(check_family(keyspace, policy));
    if (policy.database != keyspace.database) {
        TRY(check_new_database(policy.database));
    }
    const Pin pin_before = keyspace.pin;
    if (policy.pin != pin_before) {
        TRY(check_new_pin(command.keyspace, policy.pin));
    }
    if (policy.view != keyspace.view) {
        return fail(Errc::kInvalid, "the definition of a view changes only by a rebuild");
    }
    const bool changes_mode = policy.branch_mode() != keyspace.branch_mode();
    if (changes_mode) {
        TRY(check_new_mode(keyspace));
    }
    // A connection keeps the level that it found, and would go on writing to the other set of keys.
    if ((policy.level == model::Level::kNone) != (keyspace.level == model::Level::kNone)) {
        return fail(Errc::kInvalid,
                    "a keyspace cannot change to or from the level none; create another one");
    }
    // Naming the level that the keyspace already has is a change, but no new version.
    const bool was_named = keyspace.level_is_named;
    const bool is_named =
        std::exchange(policy.level_is_named, was_named) || policy.level != keyspace.level;
    const bool same = policy == keyspace.policy();
    if (!same || keyspace.policy_version != command.expected_version + 1) {  // Else it is a retry.
        TRY(check_version(keyspace, command.expected_version));
    }
    if (changes_mode) {
        keyspace.changing = keyspace.partitions - keyspace.changing;
        keyspace.was_active = keyspace.may_have_conflicts();
    }
    if (keyspace.is_global() && !policy.is_global() && keyspace.regions.empty()) {
        give_regions(command.keyspace, keyspace.span());
    }
    keyspace.spreads = keyspace.spreads && !policy.is_global();
    keyspace.was_audited |= keyspace.is_audited && !policy.is_audited &&
                            cluster().feature_level >= model::kFeatureLevel2;
    keyspace.policy() = policy;
    keyspace.level_is_named = was_named || is_named;
    keyspace.policy_version += same ? 0 : 1;
    if (policy.pin != pin_before) {
        note_pin(command.keyspace, pin_before);
    }
    return Answer{.changed = !same || keyspace.level_is_named != was_named,
                  .number = keyspace.policy_version};
}

Result<Answer> State::run(const ReplaceView& command) {
    Keyspace& old = *TRY(keyspace_at(command.old));
    Keyspace& rebuilt = *TRY(keyspace_at(command.rebuilt));
    if (old.name == name_when_replaced(command.old)) {
        return Answer{};
    }
    if (old.view.empty() || rebuilt.name != name_of_successor(command.old) ||
        command.rebuilt <= command.old || keyspace_named(name_when_replaced(command.old))) {
        return fail(Errc::kInvalid, "only its successor replaces a view");
    }
    rebuilt.name = std::exchange(old.name, name_when_replaced(command.old));
    return Answer{.changed = true};
}

Result<void> State::check_standby(const Protection& protection,
                                  const std::vector<RegionId>& regions) const {
    const RegionId standby = protection.standby;
    if (standby == RegionId{} || std::ranges::find(regions, standby) != regions.end()) {
        return {};
    }
    const auto known = cluster().regions.find(standby);
    return fail(Errc::kInvalid,
                "the standby must be one of the keyspace's regions; " +
                    (known == cluster().regions.end() ? "region " + to_string(standby)
                                                      : known->second.name) +
                    " is not");
}

Result<Keyspace*> State::keyspace_at(KeyspaceId id) {
    const auto found = contents_.keyspaces.find(id);
    if (found == contents_.keyspaces.end() || found->second.state == KeyspaceState::kDropping) {
        return fail(Errc::kNotFound, "there is no keyspace " + to_string(id) + " (any more)");
    }
    return &found->second;
}

Result<void> State::check_version(const Keyspace& keyspace, std::uint64_t expected) {
    if (keyspace.policy_version == expected) {
        return {};
    }
    return fail(Errc::kInvalid,
                "the policy of '{}' is at version {}, not {}: read it again, then retry",
                keyspace.name, keyspace.policy_version, expected);
}

}  // namespace distkv::directory
