// Answers the operations of api/keyspaces.h.
#include "admin/api/keyspaces.h"

#include "admin/keyspaces/less_protection.h"
#include "admin/keyspaces/new_keyspace.h"
#include "admin/keyspaces/plan.h"
#include "admin/routes/routes.h"
#include "admin/status/region_info.h"
#include "control/reconcile/growth.h"
#include "directory/contents.h"
#include "directory/global.h"
#include "directory/overview.h"
#include "directory/pins.h"
#include "directory/splits.h"

namespace distkv::admin {

using directory::State;

namespace {

// ---- Describing keyspaces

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
                      .moving = moving_partitions(state, id),
                      .regions = region_names(state, keyspace.places()),
                      .spreads = keyspace.spreads,
                      .paused = region_names(state, keyspace.paused),
                      .partitions = keyspace.partitions,
                      .policy = SettingValues::of(keyspace.policy(), state),
                      .backup_age_s = backup_age_s(parts, id),
                      .pinning = directory::unconfirmed_nodes(state, keyspace),
                      .sun_paused = keyspace.sun.is_paused,
                      .splitting = control::progress_of_splits(state, parts.probes, id),
                      .no_split = control::why_no_split(state, id),
                      .id = id.value};
    if (keyspace.growth != directory::Growth::kFixed) {
        info.growth = name_of(keyspace.growth);
    }
    if (keyspace.is_opening && keyspace.state == directory::KeyspaceState::kLive) {
        info.state = "opening";
    }
    if (!keyspace.places().empty()) {
        info.mode = rules_of(keyspace.wanted_mode()).name;
    }
    if (keyspace.is_global()) {
        info.home = state.cluster().regions.at(keyspace.span().front()).name;
    } else if (info.mode && keyspace.rules().has_home) {
        info.home = state.cluster().regions.at(actual_home(state, id)).name;
    }
    const std::vector<GroupId> homes = state.branches_in(id);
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
    CO_TRY(check_current(parts, call));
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

Task<Result<KeyspaceDetails>> describe_keyspace(const Parts& parts, const KeyspaceRequest& request,
                                                Call& call) {
    constexpr Duration kCountTimeout = std::chrono::seconds(1);
    CO_TRY(check_current(parts, call));
    const KeyspaceId id = CO_TRY(find_keyspace(parts.state(), request.name));
    const MonoTime now = parts.clock.read_clocks().mono;
    const model::Context context{
        .keyspace = id,
        .budget = time::Budget::starting(now, std::min(kCountTimeout, call.turn.budget.left(now)))};
    const auto keys = co_await parts.coordinator.count_keys(context);
    const std::uint64_t journal = co_await parts.watch.journal_bytes(id);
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

// Waits some seconds at most until all regions serve a new active keyspace. Until then, the regions
// depend on each other.
Task<void> await_peers(const Parts& parts, KeyspaceId id, time::Budget budget) {
    const MonoTime now = parts.world.mono_now();
    const auto patience =
        time::Budget::starting(now, std::min<Duration>(8s, budget.left(now) * 3 / 4));
    for (; !patience.spent(parts.world.mono_now()); co_await parts.world.sleep_for(100ms)) {
        std::uint64_t whole = 0;
        const auto reports = co_await parts.watch.ask_all(patience);
        for (const auto& [node, report] : reports) {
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

std::unexpected<Error> prefix_has_keys(const CreateKeyspace& request) {
    return fail(Errc::kInvalid,
                "prefix: '{}' has keys that begin with it, and no key moves; delete "
                "them first, or choose another prefix",
                request.settings.text("parent"));
}

// Searches the parent before the child is created. The search that opens the child would find the
// same keys, but clients could not reach them while it runs.
Task<Result<void>> check_prefix_is_free(const Parts& parts, const CreateKeyspace& request,
                                        Call& call) {
    static_cast<void>(CO_TRY(co_await confirm_caller(parts.directory, parts.service, call)));
    std::string parent = request.settings.text("parent");
    CO_TRY(call.authorize({{"name", parent}}, access::KeyUse::kReadWrite));
    directory::CreateKeyspace command = CO_TRY(command_for(parts, request));
    static_cast<void>(CO_TRY(State(parts.state()).apply(command)));
    const bool has_keys = CO_TRY(co_await has_key_with(
        parts.world, parts.coordinator, command.policy.parent, command.policy.prefix));
    co_return has_keys ? prefix_has_keys(request) : Result<void>();
}

Task<Result<void>> await_opening(const Parts& parts, const CreateKeyspace& request,
                                 time::Budget budget) {
    for (bool is_current = false; budget.left(parts.world.mono_now()) > 200ms;
         co_await parts.world.sleep_for(20ms)) {
        if (!is_current && co_await parts.directory.catch_up(budget)) {
            is_current = true;
        }
        const auto id = parts.state().keyspace_named(request.name);
        if (is_current &&
            (!id || parts.state().find(*id)->state != directory::KeyspaceState::kLive)) {
            co_return prefix_has_keys(request);
        }
        if (is_current && !parts.state().find(*id)->is_opening) {
            co_return Result<void>();
        }
    }
    co_return fail(
        Errc::kUnknown,
        "the parent is still being searched for the prefix; `distkv keyspace list` shows "
        "whether the keyspace opens, or is dropped");
}

// Answers when the keyspace is protected, and clients of every node can select it.
Task<Result<Changed>> create_keyspace(const Parts& parts, const CreateKeyspace& request,
                                      Call& call) {
    const bool is_child =
        request.settings.has("parent") && !request.settings.text("parent").empty();
    CO_TRY(co_await check_name_is_given_up(parts, request.name, call));
    if (is_child) {
        CO_TRY(co_await check_prefix_is_free(parts, request, call));
    }
    CO_TRY(
        co_await await_living_home(parts.world, parts.directory, parts.probes, call.turn.budget));
    const Changed done = CO_TRY(co_await submit(parts, call, [&]() -> Result<Commands> {
        return Commands{TRY(command_for(parts, request))};
    }));
    if (is_child) {
        CO_TRY(co_await await_opening(parts, request, call.turn.budget));
    }
    co_await await_standbys(parts.world, parts.state(), parts.probes, request.name,
                            call.turn.budget);
    if (const auto id = parts.state().keyspace_named(request.name);
        id && parts.state().find(*id)->rules().has_peers) {
        co_await await_peers(parts, *id, call.turn.budget);
    }
    co_await parts.watch.await_directory_everywhere(call.turn.budget);
    co_return done;
}

// When a child is dropped, the shared settings get a note of when its prefix was freed. This
// returns the changes to those notes for the drop of a keyspace. The notes of a parent are removed
// with it. If a parent has too many, the oldest is replaced by a note for the empty prefix, which
// covers all keys.
std::vector<model::SettingChange> notes_of_drop(const Parts& parts, KeyspaceId id,
                                                const directory::Policy& dropped) {
    const bool is_child = dropped.parent != KeyspaceId{};
    const std::string notes =
        fmt::format("{}{}:", directory::kFreedPrefix, (is_child ? dropped.parent : id).value);
    std::vector<model::SettingChange> changes;
    std::vector<std::pair<std::string, std::string>> others;  // Stamps sort as their texts do.
    for (const auto& [name, stamp] : parts.state().contents().settings.texts) {
        if (name.starts_with(notes) && !is_child) {
            changes.push_back({.name = name});
        } else if (name.starts_with(notes) && name != notes && name != notes + dropped.prefix) {
            others.emplace_back(stamp, name);
        }
    }
    if (others.size() >= model::kChildrenMax) {
        const auto [stamp, name] = std::ranges::min(others);
        changes = {{.name = name}, {.name = notes, .text = stamp}};
    }
    if (is_child) {
        changes.push_back({notes + dropped.prefix, to_string(parts.service.cluster().now())});
    }
    return changes;
}

// The freed prefix is noted before the drop, in case this node dies right after it. It is noted
// again afterwards, because the child may have taken writes in between.
Task<Result<Changed>> drop_keyspace(const Parts& parts, KeyspaceRequest request, Call& call) {
    KeyspaceId id;
    directory::Policy dropped;
    const auto note = [&] {
        return directory::ChangeSettings{parts.world.rng().next(),
                                         notes_of_drop(parts, id, dropped)};
    };
    const Changed done = CO_TRY(co_await submit(parts, call, [&]() -> Result<Commands> {
        if (request.name == directory::kDefaultKeyspace) {
            return fail(Errc::kInvalid, "keyspace 'default' cannot be dropped; FLUSHDB empties it");
        }
        id = TRY(find_keyspace(parts.state(), request.name));
        dropped = parts.state().find(id)->policy();
        TRY(check_number_can_go(parts, dropped.database));
        const directory::DropKeyspace drop{id};
        return dropped.parent == KeyspaceId{} ? Commands{drop} : Commands{note(), drop};
    }));
    if (!notes_of_drop(parts, id, dropped).empty()) {
        const directory::Command again = note();
        static_cast<void>(co_await parts.directory.submit(again, call.turn.budget));
    }
    co_return done;
}

// While a home is dead, only its standbys are sure to have all acknowledged writes. So a standby
// that answers keeps its copy until the failover, whatever the operator consents to.
Result<void> check_keeps_standbys(const State& state, const directory::SetRegions& command,
                                  const RegionReports& answered) {
    const auto answers = [&](GroupId group) {
        return std::ranges::any_of(state.find(group)->replicas, [&](const auto& replica) {
            return answered.contains(replica.second.node);
        });
    };
    const auto name_of_region = [&](GroupId group) {
        return state.cluster().regions.at(state.find(group)->region).name;
    };
    for (const GroupId home : state.branches_in(command.keyspace)) {
        for (const GroupId standby : state.find(home)->standbys.confirmed) {
            const directory::Branch* const branch = state.find(standby);
            if (branch != nullptr && std::ranges::count(command.regions, branch->region) == 0 &&
                answers(standby) && !answers(home)) {
                return fail(Errc::kInvalid,
                            "the home does not answer, so {} may have the only copy of "
                            "acknowledged writes; first: distkv failover run {}",
                            name_of_region(standby), name_of_region(home));
            }
        }
    }
    return {};
}

// A new branch of an active partition gets its copy only from a peer. Without a peer that has one,
// the partition would never serve again, so the operator cannot consent to this either.
Result<void> check_keeps_a_copy(const State& state, const directory::SetRegions& command,
                                const RegionReports& answered) {
    const auto leaves = [&](GroupId group) {
        return std::ranges::count(command.regions, state.find(group)->region) == 0;
    };
    const auto is_whole = [&](GroupId group) {
        return std::ranges::any_of(answered, [group](const auto& at) {
            return at.second.branches.contains(group) && at.second.branches.at(group).is_whole;
        });
    };
    for (const GroupId first : state.branches_in(command.keyspace)) {
        std::vector<GroupId> kept = state.peers_of(first);
        kept.push_back(first);
        if (state.find(first)->rules().has_peers && std::erase_if(kept, leaves) > 0 &&
            std::ranges::none_of(kept, is_whole)) {
            return fail(Errc::kInvalid,
                        "no remaining region answers that it has a whole copy of '{}'; "
                        "keep one that has, or wait until a new one has its copy",
                        state.find(command.keyspace)->name);
        }
    }
    return {};
}

// Refuses to make a keyspace active while it has running sagas. They could then neither take more
// steps nor undo those that they have taken.
Task<Result<void>> check_no_sagas(const Parts& parts, KeyspaceId id, time::Budget budget) {
    for (std::optional next = model::ScanPlace(); next;) {
        const model::Context context{.keyspace = id, .passes_closed = true, .budget = budget};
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
        directory::Command command = TRY(command_for(parts, request));
        if (auto* const regions = std::get_if<directory::SetRegions>(&command)) {
            TRY(check_keeps_standbys(parts.state(), *regions, answered));
            TRY(check_keeps_a_copy(parts.state(), *regions, answered));
            regions->kept_until = kept_by_survivors(parts.state(), *regions, answered);
        }
        if (std::string lost = protection_lost_by(parts.state(), command);
            !lost.empty() && !request.forced) {
            // The command is tried on a copy first, so that the operator is not asked to consent to
            // a change that the directory would refuse anyway.
            static_cast<void>(TRY(State(parts.state()).apply(command)));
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

std::uint64_t moving_partitions(const State& state, KeyspaceId id) {
    const std::vector<GroupId> homes = state.branches_in(id);
    return static_cast<std::uint64_t>(std::ranges::count_if(homes, [&state](GroupId home) {
        const directory::Branch& branch = *state.find(home);
        return state.region_wanted(branch) != branch.region;
    }));
}

Routes keyspace_routes(const Parts& parts) {
    Routes all{route(kListKeyspaces, parts, list_keyspaces),
               route(kCreateKeyspace, parts, create_keyspace),
               route(kDescribeKeyspace, parts, describe_keyspace),
               route(kRenameKeyspace, parts, rename_keyspace),
               route(kDropKeyspace, parts, drop_keyspace)};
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
            one.help = setting.help;
            one.example = wire::Json(wire::Json::Object{
                                         {name, *setting.json_of(std::string(setting.example))}})
                              .line();
        }
    }
    return all;
}

}  // namespace distkv::admin
