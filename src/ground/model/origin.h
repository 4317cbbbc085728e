// The origin of a write: a region, in one of its incarnations.
//
// A region gets a new incarnation, from the directory, whenever it may have forgotten stamps that
// others have seen: restored from a backup, or back after having been declared dead. Within one
// incarnation a region never makes the same stamp twice for one partition.
#pragma once

#include <compare>

#include "time/hlc.h"

namespace distkv::model {

using RegionId = base::Id<struct RegionTag>;  // At most kRegionIdMax.
using KeyspaceId = base::Id<struct KeyspaceTag>;

inline constexpr std::uint64_t kRegionIdMax = UINT16_MAX;
inline constexpr std::uint64_t kIncarnationMax = UINT32_MAX;

struct Origin {
    RegionId region;
    std::uint64_t incarnation = 0;  // At most kIncarnationMax.

    auto operator<=>(const Origin&) const = default;

    // Whether it is a branch of an active keyspace, so that other origins write at the same time.
    [[nodiscard]] bool is_active() const { return incarnation > 1; }

    void encode(base::Encoder& out) const;
    static Result<Origin> decode(base::Decoder& in);
};

// In an active keyspace, the origin of all that a branch keeps to itself: its indexes, its conflict
// log, and the entries of its merges. No header clears it, and no peer hears of it.
inline constexpr Origin kLocalOrigin{{0}, 1};

// Identifies one write: no two writes of a partition have the same dot.
struct Dot {
    Hlc hlc;
    Origin origin;

    // Newer is greater; between two of one stamp the origin decides.
    auto operator<=>(const Dot&) const = default;

    void encode(base::Encoder& out) const;
    static Result<Dot> decode(base::Decoder& in);
};

std::string to_string(const Origin& origin);  // "2.1": region 2, incarnation 1
std::string to_string(const Dot& dot);        // "2026-11-20T10:15:00.123456Z+42@2.1"

}  // namespace distkv::model

// All modules write this without its namespace.
namespace distkv {
using model::KeyspaceId;
}  // namespace distkv
