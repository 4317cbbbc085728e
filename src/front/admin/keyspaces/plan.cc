#include "admin/keyspaces/plan.h"

#include "access/users.h"
#include "admin/keyspaces/new_keyspace.h"
#include "admin/routes/routes.h"
#include "admin/status/cluster_status.h"
#include "commands/active/siblings.h"
#include "directory/policy_checks.h"
#include "directory/splits.h"
#include "directory/spread.h"
#include "lua/interpreter.h"
#include "orphans/list.h"

namespace distkv::admin {

using directory::Mode;
using directory::RegionId;
using directory::State;

namespace {

// Moves the home to the front, if one is named.
Result<std::vector<RegionId>> home_first(std::vector<RegionId> regions, RegionId home) {
    const auto place = std::ranges::find(regions, home);
    if (place != regions.end()) {
        std::rotate(regions.begin(), place, place + 1);
    } else if (home != RegionId{}) {
        return fail(Errc::kInvalid,
                    "home: must be one of the keyspace's regions; add it to 'regions' first");
    }
    return regions;
}

Result<void> check_sync(const directory::Policy& policy, const std::vector<RegionId>& regions) {
    if (policy.protection.acknowledge == directory::Acknowledge::kSync && regions.size() < 2 &&
        !policy.is_global()) {
        return fail(Errc::kInvalid,
                    "a sync keyspace needs at least two regions; name them in 'regions', or choose "
                    "another 'acknowledge'");
    }
    return {};
}

Result<void> check_clock_bounds(const Parts& parts) {
    const std::string missing = missing_clock_bounds(gather_status(parts.state(), parts.probes));
    return missing.empty() ? Result<void>() : fail(Errc::kInvalid, "commit_wait: " + missing);
}

Result<void> check_scripts(const Parts& parts, const directory::Policy& policy) {
    lua::Interpreter lua([&parts] { return parts.world.mono_now(); });
    if (policy.merge.starts_with(commands::kLuaMerge)) {
        TRY(commands::check_merge_function(lua, policy.merge.substr(commands::kLuaMerge.size())));
    }
    return policy.compensation.empty() ? Result<void>() : lua.check(policy.compensation);
}

// Sets the time from which the pin applies. A numbered database cannot be pinned, because every
// node listens to its channels.
Result<void> stamp_pin(const Parts& parts, const std::string& name, directory::Pin& pin) {
    if (service::database_named(name) && pin.is_set()) {
        return fail(Errc::kInvalid,
                    "allow: every node serves '{}'; pin a keyspace of another name, or "
                    "a child with a prefix of this one",
                    name);
    }
    pin.since = Hlc::at(parts.clock.stamping_wall());
    return {};
}

Result<void> check_second_number(const std::string& name, const directory::Policy& policy) {
    static_assert(directory::kDatabaseNumberMin == service::kDatabases);
    const auto number = service::database_named(name);
    return number && policy.database != 0
               ? fail(Errc::kInvalid, "database: '{}' is database {} already", name, *number)
               : Result<void>();
}

// A new keyspace with a pin lies in the allowed regions that take data, unless others are named.
Result<void> place_inside_pin(const Parts& parts, const CreateKeyspace& request,
                              KeyspaceDraft& draft) {
    if (const directory::Keyspace* const parent = draft.state.find(draft.policy.parent);
        parent != nullptr && !request.settings.has("allow")) {
        draft.allowed = draft.policy.pin.regions = parent->pin.regions;
    }
    if (!draft.policy.pin.is_set()) {
        return {};
    }
    if (draft.regions.empty()) {
        const std::vector<RegionId> with_data = directory::regions_with_data(draft.state);
        std::ranges::copy_if(draft.allowed, std::back_inserter(draft.regions),
                             [&](RegionId one) { return std::ranges::count(with_data, one) > 0; });
    }
    return draft.regions.empty()
               ? fail(Errc::kInvalid, "allow: none of these regions has a node that takes data")
               : stamp_pin(parts, request.name, draft.policy.pin);
}

// Changes the mode, with the defaults that the new mode has. A change between active and global
// goes through primary, and this makes only that first step.
Result<void> give_new_mode(const directory::Keyspace& keyspace, KeyspaceDraft& draft) {
    directory::Policy& policy = draft.policy;
    const Mode from = policy.is_global() ? keyspace.strictest_mode() : keyspace.mode();
    if (policy.is_global() && from == Mode::kPrimary) {
        policy.set_mode(directory::Global{keyspace.regions});
        return directory::check_span(draft.state, policy);
    }
    if (from == Mode::kActive || policy.mode() == Mode::kActive) {
        policy.level = keyspace.level_is_named ? keyspace.level : model::Level::kSession;
    }
    policy.set_mode(from == Mode::kPrimary ? policy.mode_setting
                                           : directory::Primary{.goal = policy.mode()});
    return {};
}

Result<void> check_partitions_of_database(const std::string& name, const KeyspaceDraft& draft) {
    return service::database_named(name).value_or(0) != 0 &&
                   (draft.partitions.value_or(1) != 1 ||
                    draft.policy.growth != directory::Growth::kFixed)
               ? fail(Errc::kInvalid, "partitions: '{}' is a Redis database, which has one", name)
               : Result<void>();
}

// The default is partitions=auto wherever the keyspace could split.
void give_default_partitions(const std::string& name, KeyspaceDraft& draft) {
    draft.partitions = 1;
    if (service::database_named(name).value_or(0) != 0) {
        return;
    }
    draft.policy.growth = directory::Growth::kAuto;
    if (draft.state.cluster().feature_level < model::kFeatureLevel2 ||
        !directory::check_growth(draft.policy, 1)) {
        draft.policy.growth = directory::Growth::kFixed;
        draft.partitions = directory::kFixedPartitionsDefault;
    }
}

// Sets the wanted number of partitions. With one partition every command is atomic, and programs
// may have come to rely on that. So a keyspace that begins to split becomes atomic as a whole.
void want_partitions(const directory::Keyspace& keyspace, std::uint64_t number,
                     directory::Policy& policy) {
    const bool is_fixed = policy.growth == directory::Growth::kFixed;
    if (policy.growth != keyspace.growth ||
        (is_fixed && number != std::max(keyspace.partitions, keyspace.partitions_wanted))) {
        policy.partitions_wanted = is_fixed ? number : 0;
        policy.is_atomic =
            policy.is_atomic || (keyspace.partitions == 1 && (number > 1 || !is_fixed));
    }
}

Result<directory::Command> unchecked_command_for(const Parts& parts, const ChangeSetting& request) {
    const State& state = parts.state();
    const KeyspaceId id = TRY(find_keyspace(state, request.name));
    const directory::Keyspace& keyspace = *state.find(id);
    if (orphans::listed_by(keyspace)) {
        return fail(Errc::kInvalid, "'{}' is a list of orphans, which has no settings of its own",
                    keyspace.name);
    }
    KeyspaceDraft draft{state, keyspace.policy()};
    TRY(request.values.apply_to(draft));
    TRY(check_second_number(keyspace.name, draft.policy));
    if (draft.partitions) {
        TRY(check_partitions_of_database(keyspace.name, draft));
        want_partitions(keyspace, *draft.partitions, draft.policy);
    }
    if (!keyspace.view.empty() && draft.policy.access != keyspace.access) {
        return fail(Errc::kInvalid,
                    "access: a view is closed until it is built, and then read-only");
    }
    if (draft.policy.pin.regions != keyspace.pin.regions) {
        TRY(stamp_pin(parts, keyspace.name, draft.policy.pin));
    }
    const bool involves_global = draft.policy.is_global() || keyspace.is_global();
    if (draft.policy.mode() != keyspace.mode()) {
        TRY(give_new_mode(keyspace, draft));
    } else if (keyspace.is_global()) {
        draft.policy.mode_setting = directory::Global{
            TRY(home_first(draft.regions.empty() ? keyspace.span() : draft.regions, draft.home))};
        if (draft.home != RegionId{} || draft.policy.span().front() != keyspace.span().front()) {
            draft.policy.sun.pause();
        }
    }
    if (involves_global) {
        return directory::SetPolicy{id, keyspace.policy_version, std::move(draft.policy)};
    }
    if (!keyspace.has_primary() && draft.home != RegionId{}) {
        return fail(Errc::kInvalid, keyspace.rules().has_home
                                        ? "home: wait until the keyspace has become primary"
                                        : "home: an active keyspace has none; set 'regions'");
    }
    if (const auto stays = std::ranges::find_first_of(draft.regions, keyspace.regions);
        keyspace.has_active() && stays != draft.regions.end()) {
        draft.home = *stays;  // The directory requires a remaining region to come first.
    }
    const bool keeps_regions = draft.regions.empty();
    std::vector<RegionId> regions =
        TRY(home_first(keeps_regions ? keyspace.regions : draft.regions, draft.home));
    TRY(check_sync(draft.policy, regions));
    if (keeps_regions && draft.home == RegionId{}) {
        return directory::SetPolicy{id, keyspace.policy_version, draft.policy};
    }
    const bool names_home =
        draft.home != RegionId{} ||
        (!keyspace.regions.empty() && regions.front() != keyspace.regions.front());
    return directory::SetRegions{.keyspace = id,
                                 .expected_version = keyspace.policy_version,
                                 .regions = std::move(regions),
                                 .spreads = keeps_regions && keyspace.spreads,
                                 .pauses_sun = names_home};
}

}  // namespace

Result<void> check_number_can_go(const Parts& parts, std::uint64_t number) {
    const auto silent = parts.service.cluster().facts().silent;
    if (number == 0 || !silent) {
        return {};
    }
    return fail(Errc::kInvalid,
                "node {} does not answer, and would go on taking database {} for this "
                "keyspace; start or remove that node first",
                *silent, number);
}

Result<directory::CreateKeyspace> command_for(const Parts& parts, const CreateKeyspace& request) {
    NewKeyspace wanted{.name = request.name};
    KeyspaceDraft draft{parts.state(), {.replication_factor = wanted.replication}};
    TRY(request.settings.apply_to(draft));
    if (draft.policy.mode() != Mode::kPrimary) {  // It has other defaults.
        draft.policy.set_mode(draft.policy.mode_setting);
        if (const model::Level level = draft.policy.rules().strongest_level;
            level != model::Level::kStrong) {
            draft.policy.level = level;
            draft.policy.level_is_named = true;
        }
        draft.regions.clear();
        TRY(request.settings.apply_to(draft));
    }
    TRY(place_inside_pin(parts, request, draft));
    wanted.is_global = draft.policy.is_global();
    wanted.is_async = draft.policy.protection.acknowledge == directory::Acknowledge::kAsync;
    TRY(check_keyspace_name(wanted.name));
    TRY(check_second_number(wanted.name, draft.policy));
    if (!draft.partitions) {
        give_default_partitions(wanted.name, draft);
    }
    wanted.partitions = *draft.partitions;
    TRY(check_partitions_of_database(wanted.name, draft));
    if (!request.settings.has("atomic")) {
        draft.policy.is_atomic = draft.policy.growth != directory::Growth::kFixed;
    }
    wanted.replication = draft.policy.replication_factor;
    if (draft.regions.empty()) {
        wanted.home = draft.home;
    } else {
        wanted.regions = TRY(home_first(draft.regions, draft.home));
    }
    auto command = TRY(planned(std::move(wanted), parts.clock, parts.state(), parts.probes));
    draft.policy.level = draft.policy.level_is_named ? draft.policy.level : command.policy.level;
    if (draft.policy.is_global()) {
        draft.policy.mode_setting = command.policy.mode_setting;
    }
    command.policy = draft.policy;
    TRY(check_sync(command.policy, command.regions));
    TRY(check_scripts(parts, command.policy));
    if (command.policy.commit_wait) {
        TRY(check_clock_bounds(parts));
    }
    return command;
}

Result<directory::Command> command_for(const Parts& parts, const ChangeSetting& request) {
    directory::Command command = TRY(unchecked_command_for(parts, request));
    if (const auto* const set = std::get_if<directory::SetPolicy>(&command)) {
        TRY(check_scripts(parts, set->policy));
        if (const auto had = parts.state().find(set->keyspace)->database;
            had != set->policy.database) {
            TRY(check_number_can_go(parts, had));
        }
        if (set->policy.commit_wait && !parts.state().find(set->keyspace)->commit_wait) {
            TRY(check_clock_bounds(parts));
        }
    }
    return command;
}

namespace {

// Replaces the name in the grant's list of keyspaces. Patterns stay as they are.
Result<void> rename_in(access::Grant& grant, const RenameKeyspace& request) {
    const std::string rule = grant.keyspaces_text();
    const std::vector<ByteView> names =
        access::split(ByteView(rule).substr(rule.find('=') + 1), ',');
    if (std::ranges::count(names, request.name) == 0) {
        return {};
    }
    std::string next = "keyspaces=";
    for (const ByteView each : names) {
        if (each != request.to) {
            next.append(each == request.name ? ByteView(request.to) : each).append(",");
        }
    }
    return grant.apply(next);
}

// Returns the user as it must be afterwards, or says why its rights cannot follow.
Result<access::User> after_rename(access::User user, const RenameKeyspace& request) {
    if (user.keyspace == request.to) {
        return fail(Errc::kInvalid,
                    "user {0} has keyspace={1}, so its writes would go to this "
                    "keyspace; first: ACL SETUSER {0} resetkeyspace",
                    user.name, request.to);
    }
    user.keyspace = user.keyspace == request.name ? request.to : user.keyspace;
    for (access::Grant& grant : user.rights) {
        const bool had_access = grant.covers(request.name);
        const std::string rule = grant.keyspaces_text();
        TRY(rename_in(grant, request));
        if (grant.covers(request.to) != had_access) {
            return fail(Errc::kInvalid,
                        "user {} would {} access by its rule {}; first let that rule "
                        "cover both names, or neither",
                        user.name, had_access ? "lose" : "gain", rule);
        }
    }
    return user;
}

Result<directory::RenameKeyspace> rename_command(const directory::State& state,
                                                 const RenameKeyspace& request) {
    for (const std::string& name : {request.name, request.to}) {
        if (const auto number = service::database_named(name)) {
            return fail(Errc::kInvalid,
                        "the name '{}' belongs to database {}; no keyspace gives it "
                        "up, or takes it",
                        name, *number);
        }
        TRY(check_keyspace_name(name));
    }
    const model::SharedSettings& settings = state.contents().settings;
    directory::RenameKeyspace command{TRY(find_keyspace(state, request.name)), request.name,
                                      request.to, settings.version};
    // The command is tried on a copy, so that the directory's reasons come before those of users.
    static_cast<void>(TRY(directory::State(state).apply(command)));
    for (const auto& [name, text] : settings.texts) {
        if (name.starts_with(access::kUserSetting)) {
            const access::User user =
                access::user_from_setting(name.substr(access::kUserSetting.size()), text);
            if (const access::User next = TRY(after_rename(user, request)); next != user) {
                command.users.push_back({.name = name, .text = access::to_setting(next)});
            }
        }
    }
    return command;
}

// Probes would take seconds to notice a death, so the nodes are asked now.
Task<std::optional<NodeId>> find_lagging_node(const Parts& parts, time::Budget budget) {
    const auto answers = co_await parts.watch.ask_for_readiness(std::nullopt, budget);
    for (const auto& [node, member] : parts.state().contents().members) {
        if (!member.is_removed() && !answers.contains(node)) {
            co_return node;
        }
    }
    co_return std::nullopt;
}

}  // namespace

// The directory remembers only one former name of each keyspace, so all nodes must have seen every
// earlier rename before the next. That also makes it safe to take another keyspace's former name.
Task<Result<Changed>> rename_keyspace(const Parts& parts, RenameKeyspace request, Call& call) {
    CO_TRY(call.authorize({{"name", request.to}}));
    const time::Budget budget =
        CO_TRY(co_await confirm_caller(parts.directory, parts.service, call));
    const directory::RenameKeyspace command = CO_TRY(rename_command(parts.state(), request));
    if (const auto node = co_await find_lagging_node(parts, budget)) {
        co_return fail(Errc::kInvalid,
                       "node {} does not answer, and would go on serving the keyspace "
                       "under its old name; start or remove that node first",
                       *node);
    }
    const Changed done = CO_TRY(
        co_await submit(parts, call, [&]() -> Result<Commands> { return Commands{command}; }));
    if (co_await parts.directory.catch_up(call.turn.budget)) {
        co_await parts.watch.await_directory_everywhere(call.turn.budget);
    }
    co_return done;
}

Task<Result<void>> check_name_is_given_up(const Parts& parts, std::string name, Call& call) {
    const time::Budget budget =
        CO_TRY(co_await confirm_caller(parts.directory, parts.service, call));
    const bool is_former =
        std::ranges::any_of(parts.state().contents().keyspaces, [&name](const auto& at) {
            return !name.empty() && at.second.former_name == name &&
                   at.second.state == directory::KeyspaceState::kLive;
        });
    if (!is_former) {
        co_return Result<void>();
    }
    const auto node = co_await find_lagging_node(parts, budget);
    co_return node ? fail(Errc::kInvalid,
                          "node {} does not answer, and may still take '{}' for the "
                          "keyspace that had this name; start or remove that node "
                          "first, or choose another name",
                          *node, name)
                   : Result<void>();
}

}  // namespace distkv::admin
