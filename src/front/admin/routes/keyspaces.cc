// Answers the operations of api/keyspaces.h.
#include "admin/api/keyspaces.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "admin/keyspaces/less_protection.h"
#include "admin/keyspaces/new_keyspace.h"
#include "admin/routes/handlers.h"
#include "admin/status/cluster_status.h"
#include "admin/status/region_info.h"
#include "base/format.h"
#include "commands/active/siblings.h"
#include "directory/global.h"
#include "directory/overview.h"
#include "lua/interpreter.h"
#include "orphans/list.h"
#include "service/database.h"

namespace distkv::admin {

using base::Errc;
using base::fail;
using base::Result;
using directory::KeyspaceId;
using directory::RegionId;
using directory::State;
using world::Task;

namespace {

// ---- Describing keyspaces

// Counts the partitions whose home is still moving to the first region.
std::uint64_t moving_of(const State& state, KeyspaceId id) {
    const std::vector<directory::GroupId> homes = state.branches_in(id);
    return static_cast<std::uint64_t>(
        std::ranges::count_if(homes, [&state](directory::GroupId home) {
            const directory::Branch& branch = *state.find(home);
            const auto& regions = state.find(branch.keyspace)->regions;
            return !regions.empty() && regions.front() != branch.region;
        }));
}

// Other nodes are asked only if a keyspace in several regions lacks a standby.
Task<RegionReports> reports_for_rpo(RegionWatch& watch, time::Budget budget) {
    const Safety safety = watch.safety();
    for (const auto& [id, keyspace] : safety.state.contents().keyspaces) {
        if (keyspace.regions.size() > 1 && keyspace.has_primary() &&
            safety.state_of(id) != SafetyState::kProtected) {
            co_return co_await watch.ask_for_rpo(budget);
        }
    }
    co_return RegionReports();
}

KeyspaceInfo keyspace_info(const Parts& parts, KeyspaceId id, const RegionReports& reports) {
    const Safety safety = parts.watch.safety();
    const State& state = safety.state;
    const directory::Keyspace& keyspace = *state.find(id);
    KeyspaceInfo info{.name = keyspace.name,
                      .state = std::string(directory::name_of(keyspace.state)),
                      .changing = directory::changing_partitions(state, id),
                      .moving = moving_of(state, id),
                      .regions = region_names(state, keyspace.places()),
                      .spreads = keyspace.spreads,
                      .paused = region_names(state, keyspace.paused),
                      .partitions = keyspace.partitions,
                      .policy = SettingValues::of(keyspace.policy(), state),
                      .backup_age_s = backup_age_s(parts, id)};
    if (keyspace.is_active) {
        info.mode = "active";
    } else if (keyspace.is_global()) {
        info.mode = "global";
        info.home = state.cluster().regions.at(keyspace.span.front()).name;
    } else if (!keyspace.regions.empty()) {
        info.mode = "primary";
        info.home = state.cluster().regions.at(actual_home(state, id)).name;
    }
    const std::vector<directory::GroupId> homes = state.branches_in(id);
    if (!homes.empty()) {
        const std::uint64_t replicas = state.replicas_wanted(*state.find(homes.front()));
        info.quorums = Quorums{.n = replicas, .r = 1, .w = replicas / 2 + 1};
    }
    if (has_safety(keyspace)) {
        info.safety = SafetyInfo{.state = safety.state_of(id),
                                 .standbys = region_names(state, safety.standbys_of(id)),
                                 .rpo = safety.rpo_of(homes, reports).info()};
    }
    return info;
}

Task<Result<KeyspaceList>> list_keyspaces(const Parts& parts, ListKeyspaces request, Call& call) {
    RegionReports reports;
    if (request.rpo) {
        reports = co_await reports_for_rpo(parts.watch, call.turn.budget);
    }
    KeyspaceList list;
    for (const auto& [id, keyspace] : parts.state().contents().keyspaces) {
        list.keyspaces.push_back(keyspace_info(parts, id, reports));
    }
    co_return list;
}

Task<std::uint64_t> journal_bytes_in(partition::Store& store, KeyspaceId id) {
    std::vector<storage::Range> ranges;
    for (const auto& [group, machine] : store.machines()) {
        if (const partition::GroupState& state = machine->now().state; state.keyspace == id) {
            ranges.push_back(storage::journal_rows(machine->rows_id(state)));
        }
    }
    std::uint64_t bytes = 0;
    for (const storage::Range& range : ranges) {
        bytes += (co_await store.engine().disk_bytes(range)).value_or(0);
    }
    co_return bytes;
}

Task<Result<KeyspaceDetails>> describe_keyspace(const Parts& parts, const KeyspaceRequest& request,
                                                Call& call) {
    constexpr time::Duration kCountTimeout = std::chrono::seconds(1);
    const KeyspaceId id = CO_TRY(find_keyspace(parts.state(), request.name));
    const time::MonoTime now = parts.clock.read_clocks().mono;
    const model::Context context{
        .keyspace = id,
        .budget = time::Budget::starting(now, std::min(kCountTimeout, call.turn.budget.left(now)))};
    const auto keys = co_await parts.coordinator.count_keys(context);
    const std::uint64_t journal = co_await journal_bytes_in(parts.orphans.store, id);
    const RegionReports reports = co_await reports_for_rpo(parts.watch, call.turn.budget);
    if (parts.state().find(id) == nullptr) {
        co_return fail(Errc::kNotFound, "the keyspace has been dropped");
    }
    KeyspaceInfo info = keyspace_info(parts, id, reports);
    co_return keys ? KeyspaceDetails{std::move(info), keys->keys, keys->usage.bytes,
                                     keys->usage.evicted, journal}
                   : KeyspaceDetails{.keyspace = std::move(info), .journal_bytes = journal};
}

// ---- Changing keyspaces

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

Result<Commands> plan_keyspace(const Parts& parts, const CreateKeyspace& request) {
    NewKeyspace wanted{.name = request.name};
    KeyspaceDraft draft{parts.state(), {.replication_factor = wanted.replication}};
    TRY(request.settings.apply_to(draft));
    if (draft.policy.is_active) {  // It has other defaults.
        draft.policy.protection.acknowledge = directory::Acknowledge::kAsync;
        draft.policy.level = model::Level::kSession;
        draft.policy.level_is_named = true;
        draft.regions.clear();
        TRY(request.settings.apply_to(draft));
    } else if (draft.is_global) {
        draft.policy.protection.acknowledge = directory::Acknowledge::kSync;
        draft.regions.clear();
        TRY(request.settings.apply_to(draft));
    }
    wanted.is_global = draft.is_global;
    TRY(check_keyspace_name(wanted.name));
    const bool is_database = service::database_named(wanted.name).value_or(0) != 0;
    wanted.partitions = draft.partitions.value_or(is_database ? 1 : wanted.partitions);
    if (is_database && wanted.partitions != 1) {
        return fail(
            Errc::kInvalid,
            fmt::format("partitions: '{}' is a Redis database, which has one", wanted.name));
    }
    wanted.replication = draft.policy.replication_factor;
    if (draft.regions.empty()) {
        wanted.home = draft.home;
    } else {
        wanted.regions = TRY(home_first(draft.regions, draft.home));
    }
    auto command = TRY(planned(std::move(wanted), parts.clock, parts.state(), parts.probes));
    draft.policy.level = draft.policy.level_is_named ? draft.policy.level : command.policy.level;
    draft.policy.span = command.policy.span;
    command.policy = draft.policy;
    TRY(check_sync(command.policy, command.regions));
    TRY(check_scripts(parts, command.policy));
    if (command.policy.commit_wait) {
        TRY(check_clock_bounds(parts));
    }
    return Commands{std::move(command)};
}

// Waits some seconds until all regions serve a new active keyspace. They need each other until
// then.
Task<void> await_peers(const Parts& parts, KeyspaceId id, time::Budget budget) {
    using namespace std::chrono_literals;
    const time::MonoTime now = parts.world.mono_now();
    const auto patience =
        time::Budget::starting(now, std::min<time::Duration>(8s, budget.left(now) * 3 / 4));
    for (; !patience.spent(parts.world.mono_now()); co_await parts.world.sleep_for(100ms)) {
        std::uint64_t whole = 0;
        for (const auto& [node, report] : co_await parts.watch.ask_all(patience)) {
            for (const auto& [group, led] : report.branches) {
                const directory::Branch* const branch = parts.state().find(group);
                whole += branch != nullptr && branch->keyspace == id && led.is_whole ? 1 : 0;
            }
        }
        const directory::Keyspace* const keyspace = parts.state().find(id);
        if (keyspace == nullptr || whole >= keyspace->partitions * keyspace->regions.size()) {
            break;
        }
    }
}

// Answers when the keyspace is protected.
Task<Result<Changed>> create_keyspace(const Parts& parts, const CreateKeyspace& request,
                                      Call& call) {
    const Changed done =
        CO_TRY(co_await submit(parts, call, [&] { return plan_keyspace(parts, request); }));
    co_await await_standbys(parts.world, parts.state(), parts.probes, request.name,
                            call.turn.budget);
    if (const auto id = parts.state().keyspace_named(request.name);
        id && parts.state().find(*id)->is_active) {
        co_await await_peers(parts, *id, call.turn.budget);
    }
    co_return done;
}

Result<Commands> drop_keyspace(const Parts& parts, const KeyspaceRequest& request) {
    if (request.name == directory::kDefaultKeyspace) {
        return fail(Errc::kInvalid, "keyspace 'default' cannot be dropped; FLUSHDB empties it");
    }
    return Commands{directory::DropKeyspace{TRY(find_keyspace(parts.state(), request.name))}};
}

// Returns the command for a keyspace that is global, or is to be. Each mode has its own defaults.
Result<directory::Command> command_for_global(KeyspaceId id, KeyspaceDraft draft) {
    const directory::Keyspace& keyspace = *draft.state.find(id);
    directory::Policy& policy = draft.policy;
    if (!draft.is_global) {
        policy.span.clear();
        policy.protection.acknowledge = directory::Acknowledge::kSemiSync;
    } else if (!keyspace.is_global()) {
        policy.span = keyspace.regions;
        policy.protection.acknowledge = directory::Acknowledge::kSync;
        TRY(draft.state.check_span(policy));
    } else {
        policy.span =
            TRY(home_first(draft.regions.empty() ? policy.span : draft.regions, draft.home));
    }
    return directory::SetPolicy{id, keyspace.policy_version, std::move(policy)};
}

Result<directory::Command> command_for(const State& state, const ChangeSetting& request) {
    const KeyspaceId id = TRY(find_keyspace(state, request.name));
    const directory::Keyspace& keyspace = *state.find(id);
    if (orphans::listed_by(keyspace)) {
        return fail(Errc::kInvalid,
                    fmt::format("'{}' is a list of orphans, which has no settings of its own",
                                keyspace.name));
    }
    KeyspaceDraft draft{state, keyspace.policy()};
    TRY(request.values.apply_to(draft));
    if (!keyspace.view.empty() && draft.policy.access != keyspace.access) {
        return fail(Errc::kInvalid,
                    "access: a view is closed until it is built, and then read-only");
    }
    if (draft.is_global || keyspace.is_global()) {
        return command_for_global(id, std::move(draft));
    }
    if (draft.policy.is_active != keyspace.is_active) {  // Each mode has its own defaults.
        draft.policy.protection.acknowledge =
            keyspace.is_active ? directory::Acknowledge::kSemiSync : directory::Acknowledge::kAsync;
        draft.policy.level = keyspace.level_is_named ? keyspace.level : model::Level::kSession;
    }
    if (!keyspace.has_primary() && draft.home != RegionId{}) {
        return fail(Errc::kInvalid, keyspace.is_active
                                        ? "home: an active keyspace has none; set 'regions'"
                                        : "home: wait until the keyspace has become primary");
    }
    if (const auto stays = std::ranges::find_first_of(draft.regions, keyspace.regions);
        keyspace.has_active() && stays != draft.regions.end()) {
        draft.home = *stays;  // The directory wants such a region first.
    }
    const bool keeps_regions = draft.regions.empty();
    std::vector<RegionId> regions =
        TRY(home_first(keeps_regions ? keyspace.regions : draft.regions, draft.home));
    TRY(check_sync(draft.policy, regions));
    if (keeps_regions && draft.home == RegionId{}) {
        return directory::SetPolicy{id, keyspace.policy_version, draft.policy};
    }
    return directory::SetRegions{id, keyspace.policy_version, std::move(regions),
                                 keeps_regions && keyspace.spreads};
}

// While a home is dead, only its standbys are sure to have all acknowledged writes. So a standby
// that answers keeps its copy until the failover, whatever the operator consents to.
Result<void> check_keeps_standbys(const State& state, const directory::SetRegions& command,
                                  const RegionReports& answered) {
    const auto answers = [&](base::GroupId group) {
        return std::ranges::any_of(state.find(group)->replicas, [&](const auto& replica) {
            return answered.contains(replica.second.node);
        });
    };
    const auto name_of_region = [&](base::GroupId group) {
        return state.cluster().regions.at(state.find(group)->region).name;
    };
    for (const base::GroupId home : state.branches_in(command.keyspace)) {
        for (const base::GroupId standby : state.find(home)->standbys.confirmed) {
            const directory::Branch* const branch = state.find(standby);
            if (branch != nullptr && std::ranges::count(command.regions, branch->region) == 0 &&
                answers(standby) && !answers(home)) {
                return fail(Errc::kInvalid,
                            fmt::format("the home does not answer, so {} may have the only copy of "
                                        "acknowledged writes; first: distkv failover run {}",
                                        name_of_region(standby), name_of_region(home)));
            }
        }
    }
    return {};
}

// A saga could take no more steps, nor undo those that it has taken.
Task<Result<void>> check_no_sagas(const Parts& parts, KeyspaceId id, time::Budget budget) {
    for (std::optional next = model::ScanPlace(); next;) {
        const model::Context context{.keyspace = id, .budget = budget};
        const model::ScanPage page =
            CO_TRY(co_await parts.coordinator.scan(context, *next, 1, model::Hidden::kRunningSaga));
        if (!page.keys.empty()) {
            co_return fail(
                Errc::kInvalid,
                "mode: an active keyspace runs no sagas; let those in SAGA LIST end first");
        }
        next = page.next;
    }
    co_return Result<void>();
}

Task<Result<Changed>> change_setting(const Parts& parts, const ChangeSetting& request, Call& call) {
    // Probes would take seconds to notice a death, so the nodes are asked now.
    RegionReports answered;
    if (request.setting == "regions") {
        CO_TRY(check_ready(parts, call));
        answered = co_await parts.watch.ask_all(call.turn.budget);
    }
    if (const auto id = parts.state().keyspace_named(request.name);
        id && request.setting == "mode" && request.values.text("mode") == "active" &&
        !parts.state().find(*id)->has_active()) {
        CO_TRY(check_ready(parts, call));
        CO_TRY(co_await check_no_sagas(parts, *id, call.turn.budget));
    }
    const Result<Changed> done = co_await submit(parts, call, [&]() -> Result<Commands> {
        directory::Command command = TRY(command_for(parts.state(), request));
        if (auto* const regions = std::get_if<directory::SetRegions>(&command)) {
            TRY(check_keeps_standbys(parts.state(), *regions, answered));
            regions->kept_until = kept_by_survivors(parts.state(), *regions, answered);
        }
        if (const auto* const set = std::get_if<directory::SetPolicy>(&command)) {
            TRY(check_scripts(parts, set->policy));
            if (set->policy.commit_wait && !parts.state().find(set->keyspace)->commit_wait) {
                TRY(check_clock_bounds(parts));
            }
        }
        if (std::string lost = protection_lost_by(parts.state(), command);
            !lost.empty() && !request.forced) {
            return call.fail(http::Problem::kLowersProtection, lost.append(kConsentNeeded));
        }
        return Commands{std::move(command)};
    });
    if (done) {  // The caller may ask this node how far the change has got.
        static_cast<void>(co_await parts.directory.catch_up(call.turn.budget));
    }
    co_return done;
}

}  // namespace

Routes keyspace_routes(const Parts& parts) {
    Routes all{route(kListKeyspaces, parts, list_keyspaces),
               route(kCreateKeyspace, parts, create_keyspace),
               route(kDescribeKeyspace, parts, describe_keyspace),
               change_route(kDropKeyspace, parts, drop_keyspace)};
    for (const Setting& setting : keyspace_settings()) {
        if (!setting.is_fixed) {
            const std::string name(setting.name);
            http::HttpRoute& one =
                all.emplace_back(route(kChangeSetting, parts, change_setting, {.setting = name}));
            one.path.replace(one.path.rfind('{'), std::string::npos, name);
            const char between = name.contains('_') ? '_' : '-';
            for (const auto word :
                 std::views::split(name, between)) {  // setKeyspaceMaxmemoryPolicy
                one.name += static_cast<char>(word.front() - 'a' + 'A');
                one.name.append(word.begin() + 1, word.end());
            }
            one.what = setting.help;
            one.json = wire::Json(wire::Json::Object{
                                      {name, *setting.json_of(std::string(setting.example))}})
                           .line();
        }
    }
    return all;
}

}  // namespace distkv::admin
