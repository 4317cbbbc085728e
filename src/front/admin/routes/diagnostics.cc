// Answers the operations that look into running nodes: held locks, busy keys, where the data of a
// keyspace has gone, the audit log, and stored sagas, views and libraries that cannot run.
#include "admin/api/nodes.h"
#include "admin/api/requests.h"
#include "admin/api/residency.h"
#include "admin/api/transactions.h"
#include "admin/routes/routes.h"
#include "admin/status/region_info.h"
#include "base/log.h"
#include "directory/contents.h"
#include "directory/pins.h"
#include "http/caller.h"
#include "model/feature_level.h"
#include "service/views.h"
#include "wire/base64.h"
#include "wire/json.h"

namespace distkv::admin {

using service::AuditEntry;

namespace {

Task<Result<TransactionList>> list_transactions(const Parts& parts, const ListTransactions& request,
                                                Call& call) {
    CO_TRY(check_ready(parts, call));
    if (request.keyspace) {
        static_cast<void>(CO_TRY(find_keyspace(parts.state(), *request.keyspace)));
    }
    TransactionList list = co_await parts.watch.ask_for_transactions(request, call.turn.budget);
    for (TransactionInfo& one : list.transactions) {
        const auto is_hidden = [&](const HeldKey& held) {
            const auto key = held.key ? held.key : wire::from_base64(held.key_base64.value_or(""));
            return !key || !call.turn.caller->may_see(access::kKeyspaceAdmin, one.keyspace, *key);
        };
        for (TransactionPart& part : one.partitions) {
            std::erase_if(part.keys, is_hidden);
        }
    }
    co_return list;
}

constexpr std::uint64_t kBusyPerSecond = 30;  // Nodes report quiet partitions too.

// Adds up what several nodes say of the same spot, and puts the busiest first.
void rank(std::vector<HotSpot>& spots, std::uint64_t limit) {
    const auto name_of = [](const HotSpot& spot) {
        return std::tie(spot.keyspace, spot.first_slot, spot.key, spot.key_base64);
    };
    std::ranges::sort(spots, {},
                      [&](const HotSpot& spot) { return std::pair(name_of(spot), spot.via); });
    for (HotSpot& spot : std::exchange(spots, {})) {
        if (spots.empty() || name_of(spots.back()) != name_of(spot)) {
            spots.push_back(std::move(spot));
            continue;
        }
        spots.back().reads_per_s += spot.reads_per_s;
        spots.back().writes_per_s += spot.writes_per_s;
        if (!spot.via.empty() && std::ranges::count(spots.back().via, spot.via[0]) == 0) {
            spots.back().via.push_back(spot.via[0]);
        }
    }
    std::ranges::sort(spots, std::greater(),
                      [](const HotSpot& spot) { return spot.reads_per_s + spot.writes_per_s; });
    std::erase_if(spots, [](const HotSpot& spot) {
        return spot.reads_per_s + spot.writes_per_s < kBusyPerSecond;
    });
    spots.resize(std::min(spots.size(), limit));
}

Task<Result<HotList>> list_hot(const Parts& parts, const ListHot& request, Call& call) {
    CO_TRY(check_ready(parts, call));
    if (request.keyspace) {
        static_cast<void>(CO_TRY(find_keyspace(parts.state(), *request.keyspace)));
    }
    HotList list = co_await parts.watch.ask_for_heat(call.turn.budget);
    std::erase_if(list.keys, [&](const HotSpot& spot) {
        const auto key = spot.key ? spot.key : wire::from_base64(spot.key_base64.value_or(""));
        return !key || !call.turn.caller->may_see(access::kKeyspaceAdmin, spot.keyspace, *key);
    });
    for (std::vector<HotSpot>* const spots : {&list.partitions, &list.keys}) {
        std::erase_if(*spots, [&](const HotSpot& spot) {
            return request.keyspace && spot.keyspace != *request.keyspace;
        });
        rank(*spots, request.limit);
    }
    co_return list;
}

Task<Result<Residency>> get_residency(const Parts& parts, const KeyspaceRequest& request,
                                      Call& call) {
    CO_TRY(check_ready(parts, call));
    const directory::State& state = parts.state();
    const KeyspaceId id = CO_TRY(find_keyspace(state, request.name));
    const directory::Keyspace& keyspace = *state.find(id);
    Residency all{.name = keyspace.name,
                  .waits_for = directory::unconfirmed_nodes(state, keyspace)};
    all.state = !keyspace.pin.is_set()  ? "not pinned"
                : all.waits_for.empty() ? "pinned"
                                        : "pinning";
    for (const auto& [pin, version, holds_since] : keyspace.pins) {
        PinInfo& info = all.pins.emplace_back(
            PinInfo{region_names(state, pin.regions), to_string(pin.since.physical()), {}});
        if (holds_since != Hlc{}) {
            info.holds_since = to_string(holds_since.physical());
        }
    }
    for (const auto& [other, its] : state.contents().keyspaces) {
        if (its.state == directory::KeyspaceState::kLive &&
            (its.source == id || its.parent == id)) {
            (its.source == id ? all.same_pin : all.children).push_back(its.name);
        }
    }
    co_await parts.watch.ask_for_ledgers(id, all, call.turn.budget);
    co_return all;
}

Task<Result<AuditList>> list_audit(const Parts& parts, NoFields /*request*/, Call& /*call*/) {
    std::vector<const AuditEntry*> all;
    for (const auto kind : {AuditEntry::kLogin, AuditEntry::kRefusal, AuditEntry::kAct}) {
        for (const AuditEntry& entry : parts.service.audit().latest(kind)) {
            all.push_back(&entry);
        }
    }
    std::ranges::sort(all, {},
                      [](const AuditEntry* each) { return std::pair(each->last, each->id); });
    AuditList list;
    for (const AuditEntry* entry : all) {
        list.entries.push_back(audit_info(*entry));
    }
    co_return list;
}

constexpr Duration kParkedViewsAnswerWithin = std::chrono::seconds(1);

Task<Result<ParkedSagas>> list_parked_sagas(const Parts& parts, NoFields /*request*/, Call& call) {
    CO_TRY(check_ready(parts, call));
    ParkedSagas list = co_await parts.watch.ask_for_parked(call.turn.budget);
    for (ParkedSaga& one : list.sagas) {
        const auto id = one.id ? one.id : wire::from_base64(one.id_base64.value_or(""));
        if (!id || !call.turn.caller->may_see(access::kKeyspaceAdmin, one.keyspace, *id)) {
            one.id = one.id_base64 = std::nullopt;
        }
    }
    co_return list;
}

// The status is polled often, so other nodes are asked only if their probes report something
// parked. Below feature level 2 the probes cannot report that.
bool may_have_parked(const Parts& parts, NodeId node, control::Condition what) {
    return parts.state().cluster().feature_level < model::kFeatureLevel2 ||
           parts.probes.reports(node, what);
}

Task<std::string> verdict_on_view(const Parts& parts, KeyspaceId id, time::Budget budget) {
    using enum control::Condition;
    const auto first = parts.state().branch_of(id, {});
    if (!first) {
        co_return "";  // It was dropped meanwhile.
    }
    const std::string name = parts.state().find(id)->name;
    const auto view = service::View::decode(parts.state().find(id)->view);
    if (!view) {
        co_return fmt::format(" But view '{0}' is malformed: distkv keyspace drop {0}.", name);
    }
    const NodeId runner = parts.probes.leader_of(*first);
    if (!may_have_parked(parts, runner, kViewIsParked)) {
        co_return "";
    }
    // A node outside the view's pin cannot read it.
    const model::Context context{.keyspace = id, .budget = budget};
    const auto state = co_await service::read_view(parts.service.cluster(), context, *view);
    if (state ? state->partitions.front().cursor.trouble.empty()
              : !parts.probes.reports(runner, kViewIsParked)) {
        co_return "";
    }
    co_return fmt::format(" But view '{}' {} stopped: see `distkv view list`.", name,
                          state ? "has" : "may have");
}

Task<std::string> verdict_on_sagas(const Parts& parts, Call& call) {
    if (std::ranges::none_of(parts.state().contents().members, [&](const auto& at) {
            return may_have_parked(parts, at.first, control::Condition::kSagaIsParked);
        })) {
        co_return "";
    }
    const auto parked = co_await list_parked_sagas(parts, {}, call);
    if (!parked || parked->sagas.empty()) {
        co_return "";
    }
    const ParkedSaga& first = parked->sagas.front();
    co_return fmt::format(" But {} in keyspace '{}' is parked: {}.{} See `distkv saga list`.",
                          first.id ? "saga " + base::quoted(*first.id) : "a saga", first.keyspace,
                          first.why, parked->sagas.size() > 1 ? " Others are parked too." : "");
}

}  // namespace

// Views that are being rebuilt are left out, because they have stopped on purpose.
Task<std::string> verdict_on_parked(const Parts& parts, Call& call) {
    std::vector<KeyspaceId> views;
    for (const auto& [id, keyspace] : parts.state().contents().keyspaces) {
        if (!keyspace.view.empty() && keyspace.state == directory::KeyspaceState::kLive &&
            !keyspace.name.starts_with(directory::kViewPrefix) &&
            !parts.state().keyspace_named(directory::name_of_successor(id))) {
            views.push_back(id);
        }
    }
    std::string text;
    const auto budget = parts.world.budget(kParkedViewsAnswerWithin);
    for (const KeyspaceId id : views) {
        text += co_await verdict_on_view(parts, id, budget);
    }
    text += co_await verdict_on_sagas(parts, call);
    if (const auto library = parts.parked_library()) {
        text += fmt::format(
            " But library {} is parked, because it does not load: replace it, or use FUNCTION "
            "DELETE.",
            base::quoted(*library));
    }
    co_return text;
}

AuditInfo audit_info(const AuditEntry& entry) {
    const auto text = [](const std::string& bytes) {
        return wire::is_text(bytes) ? bytes : base::quoted(bytes);
    };
    return {.time = time::to_string(entry.last),
            .kind = std::string(entry.kind_name()),
            .user = entry.user,
            .from = entry.peer,
            .what = text(entry.what),
            .object = text(entry.object),
            .count = entry.count};
}

Routes diagnostic_routes(const Parts& parts) {
    return {route(kListTransactions, parts, list_transactions),
            route(kListParkedSagas, parts, list_parked_sagas), route(kListHot, parts, list_hot),
            route(kGetResidency, parts, get_residency), route(kListAudit, parts, list_audit)};
}

}  // namespace distkv::admin
