// Answers the operation of api/residency.h.
#include "admin/api/residency.h"

#include "admin/routes/handlers.h"
#include "admin/status/region_info.h"
#include "directory/pins.h"

namespace distkv::admin {

namespace {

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

}  // namespace

Routes residency_routes(const Parts& parts) {
    return {route(kGetResidency, parts, get_residency)};
}

}  // namespace distkv::admin
