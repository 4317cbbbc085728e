// The full name of a key: its space, its slot and its bytes. The slot is a function of the bytes
// (see placement). It is included because the store keeps the keys of a slot together.
#pragma once

#include <compare>

#include "model/origin.h"

namespace distkv::model {

using SlotId = base::Id<struct SlotTag>;
inline constexpr std::uint64_t kSlots = 16384;

// From `from` up to but excluding `until`.
struct SlotRange {
    SlotId from;
    SlotId until;

    bool operator==(const SlotRange&) const = default;
};

// Each partition of a node has a space of its own in the node's store, so that two with the same
// slots never touch each other's rows. Partitions from before that rule share one space for each
// keyspace, which has the keyspace's number.
using SpaceId = base::Id<struct SpaceTag>;
inline constexpr std::uint64_t kSpaceIdMax = UINT32_MAX;
inline constexpr std::uint64_t kSharedSpaceIdMax = INT32_MAX;  // Higher ids belong to groups.

constexpr SpaceId space_of(GroupId group) {
    return {kSharedSpaceIdMax + group.value};
}

// Each group has a second space. A copy of another region's branch goes into whichever is empty,
// and then replaces the other.
inline constexpr std::uint64_t kGroupIdMax = (std::uint64_t{1} << 30) - 1;
constexpr SpaceId second_space_of(GroupId group) {
    return {space_of(group).value + kGroupIdMax + 1};
}

struct KeyName {
    SpaceId space;  // At least 1: the store reserves 0 for its own data.
    SlotId slot;
    Bytes key;

    auto operator<=>(const KeyName&) const = default;
};

inline constexpr std::uint64_t kKeyspaceIdMax = kSharedSpaceIdMax;

}  // namespace distkv::model

// All modules write this without its namespace.
namespace distkv {
using model::SlotId;
}  // namespace distkv
