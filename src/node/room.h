// Watches the free space on the disk. If a disk were really full, the node could never free space
// again, because deleting also writes. So the node keeps a reserve. Half of it is for requests that
// free space. The other half lets the store flush, compact and truncate the log, and takes the few
// entries that steer the cluster, so that a home can move away from a full region.
#pragma once

#include "world/world.h"

namespace distkv::node {

enum class Room : std::uint8_t {
    kEnough,
    kShort,  // Below the reserve: other nodes lead, and removals continue.
    kNone,   // Below half of it: the log takes only entries that steer the cluster.
};

// With fewer free bytes than this, the log refuses those entries too. The rest is for votes.
inline constexpr std::uint64_t kSteeringBytesMin = std::uint64_t{2} << 20;

class RoomWatch {
public:
    // `tell` gets the result of every check.
    RoomWatch(World& world, std::uint64_t reserve_bytes, std::function<void(Room)> tell)
        : world_(world), reserve_bytes_(reserve_bytes), tell_(std::move(tell)) {}

    // Runs until cancelled.
    Task<void> run();

    void set_reserve(std::uint64_t bytes) { reserve_bytes_ = bytes; }
    [[nodiscard]] std::uint64_t free_bytes() const { return free_bytes_; }
    [[nodiscard]] bool is_short() const { return room_ != Room::kEnough; }

private:
    [[nodiscard]] Room room_for(std::uint64_t free) const;

    World& world_;
    std::uint64_t reserve_bytes_;
    std::function<void(Room)> tell_;
    std::uint64_t free_bytes_ = 0;
    Room room_ = Room::kEnough;
};

}  // namespace distkv::node
