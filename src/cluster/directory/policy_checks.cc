#include "directory/policy_checks.h"

#include "directory/global.h"
#include "directory/pins.h"
#include "directory/splits.h"
#include "model/slot.h"

namespace distkv::directory {

namespace {

// Whether the region has nodes, and all of them have weight 0.
bool only_votes(const Contents& contents, RegionId region) {
    bool has_nodes = false;
    for (const auto& [node, member] : contents.members) {
        if (member.region == region && !member.is_removed()) {
            if (!holds_no_data(member)) {
                return false;
            }
            has_nodes = true;
        }
    }
    return has_nodes;
}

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

Result<void> check_standby(const State& state, const Protection& protection,
                           const std::vector<RegionId>& regions) {
    const RegionId standby = protection.standby;
    if (standby == RegionId{} || std::ranges::find(regions, standby) != regions.end()) {
        return {};
    }
    const auto known = state.cluster().regions.find(standby);
    return fail(Errc::kInvalid,
                "the standby must be one of the keyspace's regions; " +
                    (known == state.cluster().regions.end() ? "region " + to_string(standby)
                                                            : known->second.name) +
                    " is not");
}

Result<void> check_new_database(const State& state, std::uint64_t number) {
    if (number != 0 && (number < kDatabaseNumberMin || number > kDatabaseNumberMax)) {
        return fail(Errc::kInvalid,
                    "database: must be {} to {}, or 0 for none; the lower numbers are "
                    "those of the keyspaces default and db1 to db15",
                    kDatabaseNumberMin, kDatabaseNumberMax);
    }
    // The error does not name the other keyspace, because the caller may have no rights there.
    if (state.keyspace_numbered(number)) {
        return fail(Errc::kInvalid,
                    "database: {} is taken by another keyspace; choose another number, or first "
                    "set database=0 there",
                    number);
    }
    return {};
}

Result<void> check_new_span(const State& state, const Keyspace& keyspace, const Policy& policy) {
    if (keyspace.strictest_mode() == Mode::kActive || policy.mode() == Mode::kActive) {
        return fail(Errc::kInvalid,
                    "a keyspace changes between active and global by way of mode=primary; set that "
                    "first, and let it finish");
    }
    if (!policy.is_global()) {
        const std::size_t more = keyspace.span().size() - 1;
        return check_room(state, keyspace.regions.empty() ? more * keyspace.partitions : 0);
    }
    TRY(check_span(state, policy));
    if (keyspace.is_global() && !keyspace.regions.empty()) {
        return fail(Errc::kInvalid, "the keyspace is becoming global: wait, or set mode=primary");
    }
    if (!keyspace.is_global() && policy.span() != keyspace.regions) {
        return fail(Errc::kInvalid, "a keyspace becomes global in the regions that it has");
    }
    return keyspace.is_global() ? Result<void>() : check_new_mode(keyspace);
}

// ---- Pins

Result<void> check_pin(const State& state, const Pin& pin, const std::vector<RegionId>& places) {
    if (!pin.is_set()) {
        return {};
    }
    const auto is_known = [&](RegionId region) { return state.cluster().regions.contains(region); };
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
                    places.empty() ? "any region" : list_of(state, outside),
                    list_of(state, pin.regions));
    }
    return {};
}

Result<void> check_new_pin(const State& state, KeyspaceId id, const Pin& pin) {
    if (const Keyspace* const source = source_of(state, *state.find(id))) {
        return fail(Errc::kInvalid, "it has the pin of '{}'; set 'allow' there", source->name);
    }
    for (const auto& [other, keyspace] : state.contents().keyspaces) {
        if (keyspace.source != id || keyspace.state != KeyspaceState::kLive) {
            continue;
        }
        if (const auto fits = check_pin(state, pin, keyspace.places()); !fits) {
            return keyspace.view.empty()
                       ? fail(Errc::kRetry,
                              "its list of orphans has not left the other regions yet")
                       : fail(Errc::kInvalid, "its view '{}' gets the same pin, but {}",
                              keyspace.name, fits.error().detail);
        }
    }
    return {};
}

// ---- Homes

Result<void> check_tags(const Policy& policy, std::uint64_t partitions) {
    if (!rules_of(policy.wanted_mode()).has_standbys ||
        policy.protection.acknowledge == Acknowledge::kAsync ||
        policy.protection.failover == FailoverRule::kAlways) {
        return fail(Errc::kInvalid,
                    "tags need mode=primary and standbys, or a failover could tear a transaction: "
                    "give up acknowledge=async and failover=always, or set tags=none");
    }
    std::map<model::PartitionId, const Tags::value_type*> firsts;
    for (const Tags::value_type& tag : policy.tags) {
        if (tag.first.empty() || tag.first.find_first_of("{}") != std::string::npos) {
            return fail(Errc::kInvalid, "a tag is the text between the braces of a key");
        }
        const auto partition = model::partition_of(model::slot_of(tag.first), partitions);
        const Tags::value_type& first = *firsts.try_emplace(partition, &tag).first->second;
        if (first.second != tag.second) {
            return fail(Errc::kInvalid,
                        "the tags '{}' and '{}' are in one partition, which has one "
                        "home; rename one, or use a keyspace of more partitions",
                        first.first, tag.first);
        }
    }
    return {};
}

Result<void> check_homes(const State& state, const Policy& policy,
                         const std::vector<RegionId>& places, std::uint64_t partitions) {
    const auto check_has = [&](const char* setting, const auto& table) -> Result<void> {
        for (const auto& [key, region] : table) {
            if (std::ranges::count(places, region) == 0) {
                return fail(Errc::kInvalid,
                            "'{}' names {}, where the keyspace would have no copy; "
                            "change that, or 'regions'",
                            setting, list_of(state, {region}));
            }
        }
        return {};
    };
    TRY(check_has("tags", policy.tags));
    TRY(check_has("sun", policy.sun.schedule));
    if (policy.sun.is_set() && !rules_of(policy.wanted_mode()).has_home) {
        return fail(Errc::kInvalid, "an active keyspace has no home to move; set sun=off");
    }
    if (policy.tags.empty()) {
        return {};
    }
    return places.size() > 1 ? check_tags(policy, partitions)
                             : fail(Errc::kInvalid, "tags need two regions; or set tags=none");
}

// ---- Children

Result<void> check_new_child(const State& state, const Policy& policy) {
    if (policy.parent == KeyspaceId{} || policy.prefix.empty()) {
        return policy.parent == KeyspaceId{} && policy.prefix.empty()
                   ? Result<void>()
                   : fail(Errc::kInvalid, "give 'parent' and 'prefix' together");
    }
    const Keyspace* const parent = state.find(policy.parent);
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
        const Keyspace& other = *state.find(id);
        if (other.prefix.starts_with(policy.prefix) || policy.prefix.starts_with(other.prefix)) {
            return fail(Errc::kInvalid,
                        "the prefix overlaps that of '{}'; choose one that does not "
                        "begin like it",
                        other.name);
        }
    }
    return {};
}

Result<void> check_family(const State& state, const Keyspace& keyspace, const Policy& policy) {
    if (policy.parent != keyspace.parent || policy.prefix != keyspace.prefix ||
        policy.source != keyspace.source) {
        return fail(Errc::kInvalid, "the parent, the prefix and the source never change");
    }
    const auto is_opening = [&](const auto& at) { return state.find(at.second)->is_opening; };
    if (!rules_of(policy.wanted_mode()).has_home &&
        std::ranges::any_of(keyspace.children, is_opening)) {
        return fail(Errc::kInvalid, "a child of the keyspace is still opening; wait for it");
    }
    return {};
}

}  // namespace

Result<void> check_level(model::Level level) {
    if (level == model::Level::kBounded) {
        return fail(Errc::kInvalid,
                    "bounded needs a limit, which only a request can give; use session");
    }
    return {};
}

Result<void> check_room(const State& state, std::size_t partitions) {
    const std::size_t others = state.contents().branches.size();
    if (others + partitions > kPartitionsMax) {
        return fail(Errc::kInvalid,
                    "a cluster has at most {} partitions, counted in each region, and there are {}",
                    kPartitionsMax, others);
    }
    return {};
}

Result<void> check_version(const Keyspace& keyspace, std::uint64_t expected) {
    if (keyspace.policy_version == expected) {
        return {};
    }
    return fail(Errc::kInvalid,
                "the policy of '{}' is at version {}, not {}: read it again, then retry",
                keyspace.name, keyspace.policy_version, expected);
}

Result<void> check_regions(const State& state, const std::vector<RegionId>& regions) {
    if (std::set(regions.begin(), regions.end()).size() != regions.size()) {
        return fail(Errc::kInvalid, "each region can be named once");
    }
    for (const RegionId region : regions) {
        if (!state.cluster().regions.contains(region)) {
            return fail(Errc::kInvalid, "there is no region " + to_string(region));
        }
        if (only_votes(state.contents(), region)) {
            return fail(Errc::kInvalid, state.cluster().regions.at(region).name +
                                            " holds no data, because its nodes have weight 0: "
                                            "leave it out, or add a node with a weight there");
        }
    }
    const RegionId home = regions.front();
    if (std::ranges::none_of(state.contents().members, [home](const auto& at) {
            return at.second.region == home && takes_replicas(at.second);
        })) {
        return fail(Errc::kInvalid,
                    "no active node is in " + state.cluster().regions.at(home).name + ", the home");
    }
    return {};
}

Result<void> check_placement(const State& state, const std::vector<std::vector<NodeId>>& placement,
                             std::uint64_t replication_factor, RegionId region) {
    for (const std::vector<NodeId>& nodes : placement) {
        if (nodes.empty() || nodes.size() > replication_factor ||
            std::set(nodes.begin(), nodes.end()).size() != nodes.size()) {
            return fail(Errc::kInvalid,
                        "each partition needs different nodes, from one to its "
                        "replication factor");
        }
        for (const NodeId node : nodes) {
            const Member* member = state.find(node);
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

Result<void> check_span(const State& state, const Policy& policy) {
    if (policy.span().size() < kSpanMin || policy.span().size() > kReplicationFactorMax) {
        return fail(Errc::kInvalid,
                    "a global keyspace needs {} to {} regions, so that a majority "
                    "outlives any one, and it would have {}; name them in 'regions', "
                    "or use mode=primary",
                    kSpanMin, kReplicationFactorMax,
                    std::max<std::size_t>(1, policy.span().size()));
    }
    TRY(check_regions(state, policy.span()));
    const auto seats = seats_of(state, policy);
    const auto has_nodes = [&seats](RegionId region) { return seats.contains(region); };
    if (!std::ranges::all_of(policy.span(), has_nodes)) {
        return fail(Errc::kInvalid,
                    "a global keyspace needs an active node in each of its regions; add one where "
                    "`distkv region status` shows none, or name other regions");
    }
    return {};
}

Result<void> check_new_mode(const Keyspace& keyspace) {
    if (keyspace.regions.empty()) {
        return fail(Errc::kInvalid, "an active keyspace needs regions; set 'regions' first");
    }
    // A pause stops the stream in one mode, and the clients in the other.
    if (!keyspace.paused.empty()) {
        return fail(Errc::kInvalid, "a region of '{}' is paused; resume or drop it first",
                    keyspace.name);
    }
    return {};
}

// What must hold of a policy in these regions, now and at its goal.
Result<void> check_policy(const State& state, const Policy& policy,
                          const std::vector<RegionId>& places, std::uint64_t partitions) {
    TRY(check_growth(policy, partitions));
    TRY(check_mode(policy));
    TRY(check_journal_users(policy));
    if (policy.rules().merges && policy.journal_ms > 0 &&
        state.cluster().feature_level < model::kFeatureLevel2) {
        return fail(Errc::kInvalid,
                    "an active keyspace has no journal below feature level 2; finish the upgrade, "
                    "or set journal=0s");
    }
    TRY(check_pin(state, policy.pin, places));
    TRY(check_standby(state, policy.protection, places));
    TRY(check_homes(state, policy, places, partitions));
    if (!policy.has_goal()) {
        return {};
    }
    const Policy last = at_its_goal(policy, places);
    TRY(last.is_global() ? check_span(state, last) : Result<void>());
    return check_policy(state, last, places, partitions);
}

Result<void> check_new(const State& state, const CreateKeyspace& command) {
    if (command.policy.partitions_wanted != 0 ||
        (command.policy.growth == Growth::kAuto && command.placement.size() > 1)) {
        return fail(Errc::kInvalid, "a new keyspace has the partitions that its policy names");
    }
    TRY(check_new_child(state, command.policy));
    TRY(check_new_database(state, command.policy.database));
    const auto is_view = [](const auto& each) {
        return !each.second.view.empty() && each.second.state == KeyspaceState::kLive;
    };
    const auto is_succeeded = [&](const auto& each) {
        return is_view(each) && !each.second.name.starts_with(kViewPrefix) &&
               name_of_successor(each.first) == command.name;
    };
    if (command.name.starts_with(kViewPrefix) &&
        std::ranges::none_of(state.contents().keyspaces, is_succeeded)) {
        return fail(Errc::kInvalid, "the view has just been rebuilt or dropped; ask again");
    }
    if (!command.policy.view.empty() &&
        std::cmp_greater_equal(std::ranges::count_if(state.contents().keyspaces, is_view),
                               kViewsMax)) {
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
    policy.pin = pin_for(state, policy);
    TRY(check_policy(state, policy, policy.is_global() ? policy.span() : command.regions,
                     partitions));
    TRY(check_room(state, partitions * std::max<std::size_t>(1, command.regions.size())));
    if (state.cluster().next_keyspace.value > model::kKeyspaceIdMax) {
        return fail(Errc::kInvalid, "the cluster has run out of keyspace ids");
    }
    if (command.policy.is_global()) {
        TRY(check_span(state, command.policy));
        TRY(check_placement(state, command.placement, kReplicationFactorMax, {}));
        const auto spans = [&](const auto& nodes) { return survives_any_region(state, nodes); };
        return command.regions.empty() && std::ranges::all_of(command.placement, spans)
                   ? Result<void>()
                   : fail(Errc::kInvalid, "a global keyspace needs voters that span its regions");
    }
    if (command.regions.empty()) {
        return check_placement(state, command.placement, command.policy.replication_factor, {});
    }
    TRY(check_regions(state, command.regions));
    return check_placement(state, command.placement, command.policy.replication_factor,
                           command.regions.front());
}

Result<void> check_new_policy(const State& state, KeyspaceId id, const Policy& policy) {
    const Keyspace& keyspace = *state.find(id);
    TRY(check_factor(policy.replication_factor));
    TRY(check_level(policy.level));
    if (policy.partitions_wanted != keyspace.partitions_wanted ||
        policy.growth != keyspace.growth) {
        TRY(check_new_number(state, id, policy));
    }
    if (policy.span() != keyspace.span()) {
        TRY(check_new_span(state, keyspace, policy));
    }
    TRY(check_policy(state, policy, policy.is_global() ? policy.span() : keyspace.places(),
                     keyspace.partitions));
    TRY(check_family(state, keyspace, policy));
    if (policy.database != keyspace.database) {
        TRY(check_new_database(state, policy.database));
    }
    if (policy.pin != keyspace.pin) {
        TRY(check_new_pin(state, id, policy.pin));
    }
    if (policy.view != keyspace.view) {
        return fail(Errc::kInvalid, "the definition of a view changes only by a rebuild");
    }
    if (policy.branch_mode() != keyspace.branch_mode()) {
        TRY(check_new_mode(keyspace));
    }
    // A connection keeps the level that it found, and would go on writing to the other set of keys.
    if ((policy.level == model::Level::kNone) != (keyspace.level == model::Level::kNone)) {
        return fail(Errc::kInvalid,
                    "a keyspace cannot change to or from the level none; create another one");
    }
    return {};
}

}  // namespace distkv::directory
