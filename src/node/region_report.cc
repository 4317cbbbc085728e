#include "node/region_report.h"

#include <utility>

#include "base/codec.h"
#include "directory/contents.h"

namespace distkv::node {

using base::Errc;
using base::Result;

namespace {

constexpr std::uint8_t kVersion = 2;

template <class Id, class T, class Write>
void write_map(base::Encoder& out, const std::map<Id, T>& values, Write write) {
    out.varint(values.size());
    for (const auto& [id, value] : values) {
        out.varint(id.value);
        write(value);
    }
}

template <class Id, class T, class Read>
Result<void> read_map(base::Decoder& in, std::map<Id, T>& values, Read read) {
    const std::uint64_t count = TRY(in.varint());
    if (count > directory::kPartitionsMax) {
        return base::fail(Errc::kCorrupt, "a list of " + std::to_string(count) + "; at most " +
                                              std::to_string(directory::kPartitionsMax) +
                                              " are allowed");
    }
    for (std::uint64_t left = count; left > 0; --left) {
        const Id id{TRY(in.varint())};
        if (!values.empty() && id <= values.rbegin()->first) {
            return base::fail(Errc::kCorrupt, "ids are out of order");
        }
        values[id] = TRY(read());
    }
    return {};
}

}  // namespace

base::Bytes encode(const RegionReport& report) {
    base::Encoder out;
    const auto number = [&out](std::uint64_t value) { out.varint(value); };
    const bool names_homes = !report.exposed.empty() || !report.closed.empty();
    out.fixed<std::uint8_t>(names_homes ? kVersion : 1);
    write_map(out, report.round_trips_us, number);
    write_map(out, report.branches, [&out](const RegionReport::Branch& branch) {
        out.fixed<std::uint8_t>(branch.is_whole ? 1 : 0);
        out.varint(branch.age_us ? *branch.age_us + 1 : 0);
    });
    write_map(out, report.behind, number);
    if (names_homes) {
        write_map(out, report.exposed, [&out](const RegionReport::Exposed& home) {
            out.varint(home.lag_us);
            out.varint(home.writes ? *home.writes + 1 : 0);
        });
        write_map(out, report.closed, number);
    }
    return std::move(out).take();
}

Result<RegionReport> decode_region_report(base::ByteView bytes) {
    base::Decoder in(bytes);
    const auto version = TRY(in.version(kVersion));
    RegionReport report;
    const auto number = [&in] { return in.varint(); };
    const auto branch = [&in]() -> Result<RegionReport::Branch> {
        const auto whole = TRY(in.fixed<std::uint8_t>());
        if (whole > 1) {
            return base::fail(Errc::kCorrupt, "a flag is " + std::to_string(whole));
        }
        const std::uint64_t age = TRY(in.varint());
        return RegionReport::Branch{.is_whole = whole == 1,
                                    .age_us = age > 0 ? std::optional(age - 1) : std::nullopt};
    };
    TRY(read_map(in, report.round_trips_us, number));
    TRY(read_map(in, report.branches, branch));
    TRY(read_map(in, report.behind, number));
    const auto exposed = [&in]() -> Result<RegionReport::Exposed> {
        const std::uint64_t lag_us = TRY(in.varint());
        const std::uint64_t writes = TRY(in.varint());
        return RegionReport::Exposed{lag_us, writes > 0 ? std::optional(writes - 1) : std::nullopt};
    };
    if (version == kVersion) {
        TRY(read_map(in, report.exposed, exposed));
        TRY(read_map(in, report.closed, number));
        if (report.exposed.empty() && report.closed.empty()) {
            return base::fail(Errc::kCorrupt, "a report of version 2 names no home");
        }
    }
    TRY(in.finish());
    return report;
}

}  // namespace distkv::node
