// Tells of stored sagas, views and libraries that cannot run.

#include "admin/api/transactions.h"
#include "admin/routes/handlers.h"
#include "base/log.h"
#include "directory/contents.h"
#include "http/caller.h"
#include "model/feature_level.h"
#include "service/views.h"
#include "wire/base64.h"

namespace distkv::admin {

namespace {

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

// Status is polled, so other nodes are asked only if their probes give a reason, or cannot yet.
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

// A view that is being rebuilt has stopped on purpose.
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
    const auto budget = time::Budget::starting(parts.world.mono_now(), kParkedViewsAnswerWithin);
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

Routes parked_routes(const Parts& parts) {
    return {route(kListParkedSagas, parts, list_parked_sagas)};
}

}  // namespace distkv::admin
