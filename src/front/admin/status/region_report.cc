#include "admin/status/region_report.h"

#include "directory/contents.h"

namespace distkv::admin {

// A varint: 0 for nullopt, else the number plus 1.
void optional_number(auto& f, auto& optional) {
    std::uint64_t word = optional ? *optional + 1 : 0;
    f(word);
    f.derive(optional, word > 0 ? std::optional(word - 1) : std::nullopt);
}

void fields(auto& f, base::Like<RegionReport> auto& report) {
    using directory::kPartitionsMax;
    f.version(1);
    f.table(report.round_trips_us, kPartitionsMax, "round trip");
    f.table(report.branches, kPartitionsMax, "branch", [](auto& f, auto& branch) {
        f(branch.is_whole);
        optional_number(f, branch.age_us);
    });
    f.table(report.behind, kPartitionsMax, "lag");
    f.table(report.exposed, kPartitionsMax, "home", [](auto& f, auto& home) {
        f(home.lag_us);
        optional_number(f, home.writes);
    });
    f.table(report.closed, kPartitionsMax, "closed time");
    if (f.goes_on(!report.active.empty())) {
        f.table(report.active, kPartitionsMax, "copy of an active keyspace",
                [](auto& f, auto& one) {
                    f(one.held_bytes, one.crowded_keys);
                    f.bits(one.is_drained, one.is_outdated);
                    f(one.has);
                });
        f.check(!report.active.empty(), "a report ends with no copies of active keyspaces");
    }
}

RegionReport joined(std::vector<RegionReport> reports) {
    RegionReport all;
    for (RegionReport& one : reports) {
        all.round_trips_us.merge(one.round_trips_us);
        all.branches.merge(one.branches);
        all.behind.merge(one.behind);
        all.exposed.merge(one.exposed);
        all.closed.merge(one.closed);
        all.active.merge(one.active);
    }
    return all;
}

Bytes encode(const RegionReport& report) {
    return base::to_bytes(report);
}

Result<RegionReport> decode_region_report(ByteView bytes) {
    return base::from_bytes<RegionReport>(bytes);
}

}  // namespace distkv::admin
