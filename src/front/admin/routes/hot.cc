// Answers the operation of api/hot.h.
#include "admin/api/hot.h"

#include "admin/routes/handlers.h"
#include "http/caller.h"
#include "wire/base64.h"

namespace distkv::admin {

namespace {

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

}  // namespace

Routes hot_routes(const Parts& parts) {
    return {route(kListHot, parts, list_hot)};
}

}  // namespace distkv::admin
