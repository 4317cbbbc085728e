// What only this node knows about regions, served over peer::Calls (Service::kRegions). The
// question is byte 1, or byte 2 to include exposed homes. The answer:
//
//     byte    version, 1
//     varint  count, then of each node that it hears, ascending: varint node, varint microseconds
//             of the round trip
//     varint  count, then of each branch that it leads and that follows another region's,
//             ascending: varint group; byte 1 if it has all of a copy, else 0; varint 1 + how many
//             microseconds old it is at most, or 0: that is not known
//     varint  count, then of each branch that it sends to, ascending: varint group, varint entries
//             that it lacks
//     varint  count, then of each exposed home, ascending: varint group, varint lag
//             in microseconds, varint 1 + writes, or 0: they were not counted
//     varint  count, then of each home, ascending: varint group, closed stamp
//     varint  only if there are any: count, then of each active branch that it leads, ascending:
//             varint group, bytes held, crowded keys; byte 1 drained + 2 outdated; region stamps
#pragma once

#include "model/version_vector.h"

namespace distkv::admin {

struct RegionReport {
    struct Branch {
        bool is_whole = false;
        std::optional<std::uint64_t> age_us;

        bool operator==(const Branch&) const = default;
    };
    // A home without a standby: what a failover to its foremost living branch may lose.
    struct Exposed {
        std::uint64_t lag_us = 0;
        std::optional<std::uint64_t> writes;

        bool operator==(const Exposed&) const = default;
    };
    struct Active {  // See partition::ActiveLead.
        std::uint64_t held_bytes = 0;
        std::uint64_t crowded_keys = 0;
        bool is_drained = false;
        model::RegionStamps has = {};  // It has each region's log up to that stamp.
        bool is_outdated = false;      // It has lost committed entries. It needs feature level 2.

        bool operator==(const Active&) const = default;
    };
    std::map<NodeId, std::uint64_t> round_trips_us;
    std::map<GroupId, Branch> branches;
    std::map<GroupId, std::uint64_t> behind;
    std::map<GroupId, Exposed> exposed;
    std::map<GroupId, std::uint64_t> closed;  // For the foremost branch of each such home.
    std::map<GroupId, Active> active = {};

    bool operator==(const RegionReport&) const = default;
};
using RegionReports = std::map<NodeId, RegionReport>;

// Joins the reports of the reactors of one node.
RegionReport joined(std::vector<RegionReport> reports);

Bytes encode(const RegionReport& report);
Result<RegionReport> decode_region_report(ByteView bytes);

}  // namespace distkv::admin
