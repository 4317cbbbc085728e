#include "node/room.h"

namespace distkv::node {

namespace {

// Between two checks, even a fast disk fills less than half of the default reserve.
constexpr Duration kEvery = 250ms;

// Hysteresis: the state improves only at this percentage of the threshold. Otherwise it would flap
// with every file that is compacted.
constexpr std::uint64_t kPercentAgain = 110;

}  // namespace

Room RoomWatch::room_for(std::uint64_t free) const {
    const auto is_below = [&](std::uint64_t bytes, Room worse) {
        return free < (room_ >= worse ? bytes / 100 * kPercentAgain : bytes);
    };
    if (is_below(reserve_bytes_ / 2, Room::kNone)) {
        return Room::kNone;
    }
    return is_below(reserve_bytes_, Room::kShort) ? Room::kShort : Room::kEnough;
}

Task<void> RoomWatch::run() {
    for (;;) {
        const auto free = co_await world_.disk().room();
        if (free) {
            free_bytes_ = *free;
            const Room room = room_for(*free);
            if (room != room_) {
                world_.log().warn(room == Room::kEnough  ? "disk_has_room_again"
                                  : room == Room::kShort ? "disk_is_short_of_room"
                                                         : "disk_is_full",
                                  {{"free", *free}, {"reserve", reserve_bytes_}});
            }
            room_ = room;
            tell_(room);
        }
        co_await world_.sleep_aligned(kEvery);
    }
}

}  // namespace distkv::node
