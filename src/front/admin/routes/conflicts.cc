// Answers the operations of api/conflicts.h.
#include "admin/api/conflicts.h"

#include "admin/routes/routes.h"
#include "admin/status/region_info.h"
#include "commands/active/counters.h"
#include "directory/region_names.h"
#include "http/caller.h"
#include "service/conflict_search.h"
#include "time/text.h"
#include "wire/base64.h"
#include "wire/json.h"

namespace distkv::admin {

using commands::Conflict;

namespace {

constexpr Duration kConflictLogTimeout = std::chrono::seconds(2);
constexpr std::uint64_t kCountersOfPage = 128;

TextOrBase64 text_or_base64(const Bytes& bytes) {
    return wire::is_text(bytes) ? TextOrBase64{.text = bytes}
                                : TextOrBase64{.base64 = wire::to_base64(bytes)};
}

ConflictInfo conflict_info(const directory::State& state, const Conflict& row) {
    const auto side = [&regions = state.cluster().regions](const Conflict::Side& one) {
        const auto region = regions.find(one.dot.origin.region);
        return ConflictSide{
            std::string(name_of(one.type)), region == regions.end() ? "" : region->second.name,
            to_string(one.dot.hlc),         one.vector(),
            text_or_base64(one.value),      one.bytes};
    };
    return {row.id(),
            text_or_base64(row.key),
            text_or_base64(row.element),
            std::string(row.rule_name()),
            side(row.loser),
            side(row.winner)};
}

// Returns the named keyspace, or else the only active one; nullopt if it never was active.
Result<std::optional<KeyspaceId>> active_keyspace(const directory::State& state,
                                                  const std::optional<std::string>& name) {
    if (name) {
        const KeyspaceId id = TRY(find_keyspace(state, *name));
        return state.find(id)->may_have_conflicts() ? std::optional(id) : std::nullopt;
    }
    std::optional<KeyspaceId> only;
    std::vector<std::string> names;
    for (const auto& [id, keyspace] : state.contents().keyspaces) {
        if (keyspace.rules().merges && keyspace.state == directory::KeyspaceState::kLive) {
            names.push_back(keyspace.name);
            only = id;
        }
    }
    if (names.size() > 1) {
        return fail(
            Errc::kInvalid,
            "several keyspaces are active ({}); name one with --keyspace, or `keyspace` over HTTP",
            base::joined(names, ", "));
    }
    return only;
}

// Returns the context for reading one region's own log of conflicts. It fails if that region is
// silent, because the coordinator would then read another region's log instead.
Result<model::Context> context_in(const Parts& parts, KeyspaceId id, model::RegionId region) {
    const auto has_leader = [&](GroupId group) {
        return parts.probes.leader_of(group) != NodeId{};
    };
    if (!std::ranges::all_of(parts.state().branches_in(id, region), has_leader)) {
        return fail(Errc::kRetry, "the region is silent");
    }
    return model::Context{.keyspace = id,
                          .client = {.region = region},
                          .budget = parts.world.budget(kConflictLogTimeout)};
}

Task<Result<ConflictGaps>> search_regions(const Parts& parts, const ListConflicts& request,
                                          Call& call, service::ConflictSearch& search) {
    CO_TRY(check_ready(parts, call));
    ConflictGaps gaps;
    const auto id = CO_TRY(active_keyspace(parts.state(), request.keyspace));
    if (!id) {
        co_return gaps;
    }
    const directory::Keyspace keyspace = *parts.state().find(*id);
    search.is_wanted = [&, name = keyspace.name](const Conflict& row) {
        return request.key.value_or(row.key) == row.key &&
               call.turn.caller->may_see(access::kKeyspaceAdmin, name, row.key);
    };
    search.from = request.id.value_or(request.from.value_or("")).substr(0, 64);
    search.is_of_one = request.id.has_value();
    if (request.since && !request.id) {
        const Hlc since = CO_TRY(time::parse_past(*request.since, parts.world.wall_now()));
        search.from = std::max(search.from, commands::first_conflict_id(since));
    }
    for (const model::RegionId region : keyspace.regions) {
        const auto context = context_in(parts, *id, region);
        if (!context || !co_await search.add_region(parts.service.cluster(), *context)) {
            gaps.unanswered.push_back(parts.state().cluster().regions.at(region).name);
        }
    }
    gaps.next = search.next.empty() ? std::nullopt : std::optional(search.next);
    if (search.dropped_until != Hlc{}) {
        gaps.dropped_until = to_string(search.dropped_until);
    }
    co_return gaps;
}

Task<Result<ConflictList>> list_conflicts(const Parts& parts, const ListConflicts& request,
                                          Call& call) {
    service::ConflictSearch search;
    ConflictList list;
    list.gaps = CO_TRY(co_await search_regions(parts, request, call, search));
    for (const auto& [name, row] : search.found) {
        list.conflicts.push_back(conflict_info(parts.state(), row));
    }
    co_return list;
}

Task<Result<ConflictReport>> report_conflicts(const Parts& parts, const ListConflicts& request,
                                              Call& call) {
    service::ConflictSearch search{.is_report = true};
    ConflictReport report;
    report.gaps = CO_TRY(co_await search_regions(parts, request, call, search));
    for (auto& [last, first, losers, regions] : search.report()) {
        std::erase_if(regions, [&](model::RegionId one) {
            return !parts.state().cluster().regions.contains(one);
        });
        report.keys.push_back({text_or_base64(last.key), std::string(last.rule_name()),
                               region_names(parts.state(), {regions.begin(), regions.end()}),
                               to_string(first), losers,
                               last.is_late_merge()
                                   ? std::nullopt
                                   : std::optional(conflict_info(parts.state(), last))});
    }
    co_return report;
}

// Restores the loser in the region that knows the latest winner, which is the winner that the list
// shows.
Task<Result<ConflictInfo>> restore_conflict(const Parts& parts, const RestoreConflict& request,
                                            Call& call) {
    CO_TRY(check_ready(parts, call));
    const auto id = CO_TRY(active_keyspace(parts.state(), request.keyspace));
    const directory::Keyspace keyspace = id ? *parts.state().find(*id) : directory::Keyspace();
    const auto may_see = [&](const Conflict& row) {
        return call.turn.caller->may_see(access::kKeyspaceAdmin, keyspace.name, row.key);
    };
    service::ConflictSearch search{may_see, request.id.substr(0, 64), true};
    std::optional<Conflict> row;
    model::Context there;
    for (const model::RegionId region : keyspace.regions) {
        const auto context = context_in(parts, id.value_or(KeyspaceId()), region);
        if (!context || !co_await search.add_region(parts.service.cluster(), *context)) {
            continue;
        }
        if (!search.found.empty() &&
            (!row || row->winner.dot < search.found.begin()->second.winner.dot)) {
            row = search.found.begin()->second;
            there = *context;
        }
    }
    if (!row) {
        co_return fail(Errc::kInvalid,
                       "no region that answers has such a conflict; see `distkv conflicts list`");
    }
    const ByteView words[] = {"set", row->key, ""};
    if (call.turn.caller->check_command(keyspace.name, words)) {
        co_return call.fail(http::Problem::kForbidden, "this user may not write that key");
    }
    there.budget = call.turn.budget;
    std::vector ops{commands::restore_conflict(row->key, request.id, request.force)};
    const model::Reply reply =
        CO_TRY(co_await parts.service.cluster().keys().run(there, std::move(ops), {}));
    if (const auto* const refusal = std::get_if<Error>(&reply.answers.at(0).answer)) {
        co_return fail(Errc::kInvalid, refusal->detail.substr(refusal->detail.find(' ') + 1));
    }
    co_return conflict_info(parts.state(), *row);
}

// Returns the context for the region that takes the frozen units. Its partitions check again.
Result<model::Context> context_to_release(const directory::State& state, std::string_view name,
                                          model::RegionId lost) {
    if (state.cluster().feature_level < model::kFeatureLevel2) {
        return fail(Errc::kInvalid, "release 1.0 cannot release units; upgrade all nodes");
    }
    const KeyspaceId id = TRY(find_keyspace(state, name));
    const directory::Keyspace& keyspace = *state.find(id);
    if (!keyspace.rules().merges || keyspace.regions.empty()) {
        return fail(Errc::kInvalid, "escrow counters need a keyspace with mode=active");
    }
    if (std::ranges::count(keyspace.regions, lost) > 0 &&
        std::ranges::count(keyspace.drops, lost, &directory::Drop::region) == 0 &&
        keyspace.drops.size() < directory::kDropsMax) {
        return fail(Errc::kInvalid,
                    "that region may still sell its units; run `distkv region drop` first");
    }
    return model::Context{.keyspace = id, .client = {.region = std::ranges::min(keyspace.regions)}};
}

// The scan is a bounded read, so it waits for the writes of the other regions. A counter that the
// dropped region has made may have reached only one of them.
Task<Result<model::ScanPage>> scan_counters(const Parts& parts, model::Context context,
                                            std::string from) {
    model::ScanPlace place;
    const char* const end = std::to_address(from.end());
    if (std::from_chars(from.data(), end, place.word).ptr != end) {
        co_return fail(Errc::kInvalid, "from: must be the `next` of the previous page");
    }
    context.level = model::Level::kBounded;
    context.age_max_ms = 3000;
    co_return co_await parts.coordinator.scan(context, place, kCountersOfPage,
                                              model::Hidden::kCounter);
}

// Listing uses the same operation as releasing, with 0 units agreed. So both are subject to the
// same conditions.
Task<Result<FrozenPage>> release_frozen(const Parts& parts, const ReleaseFrozen& request,
                                        Call& call) {
    const auto budget = CO_TRY(co_await confirm_caller(parts.directory, parts.service, call));
    CO_TRY(call.authorize(ReleaseFrozen(request).fields(), access::KeyUse::kReadWrite));
    const model::RegionId lost = CO_TRY(directory::find_region(parts.state(), request.region));
    model::Context context = CO_TRY(context_to_release(parts.state(), request.keyspace, lost));
    context.budget = budget;
    FrozenPage page;
    std::vector<FrozenCounter> agreed = request.release.value_or(std::vector<FrozenCounter>());
    if (!request.release) {
        const auto found =
            CO_TRY(co_await scan_counters(parts, context, request.from.value_or("")));
        for (const model::ScannedKey& one : found.keys) {
            agreed.push_back({text_or_base64(Bytes(model::name_in(one.key)))});
        }
        page.next = found.next ? std::optional(std::to_string(found.next->word)) : std::nullopt;
    }
    std::vector<model::Op> ops;
    for (const auto& [name, units] : agreed) {
        const auto bytes = name.base64 ? wire::from_base64(*name.base64) : name.text;
        if (!bytes) {
            co_return fail(Errc::kInvalid, "release: a name needs `text` or valid `base64`");
        }
        ops.push_back(commands::release_frozen(*bytes, lost, units));
    }
    if (ops.empty()) {
        co_return page;
    }
    const auto answers = co_await parts.coordinator.execute_each(context, ops);
    for (std::size_t i = 0; i < ops.size(); ++i) {
        const Result<std::int64_t> units = answers[i] ? commands::frozen_units_in(answers[i]->reply)
                                                      : std::unexpected(answers[i].error());
        if (!units && request.release && ops.size() > 1) {
            co_return fail(Errc::kUnknown,
                           "some counters may be released, and it is safe to repeat this: {}",
                           units.error().detail);
        }
        if (CO_TRY(units) > 0) {
            auto& list = *units <= agreed[i].units ? page.released : page.frozen;
            list.push_back({agreed[i].name, *units});
        }
    }
    co_return page;
}

}  // namespace

Routes conflict_routes(const Parts& parts) {
    return {route(kListConflicts, parts, list_conflicts),
            route(kReportConflicts, parts, report_conflicts),
            route(kRestoreConflict, parts, restore_conflict),
            route(kReleaseFrozen, parts, release_frozen)};
}

}  // namespace distkv::admin
