#include "model/region_stamps.h"

#include <charconv>
#include <ranges>

namespace distkv::model {

void RegionStamps::add_writes(const VersionVector& writes) {
    for (const auto& [origin, stamp] : writes.entries()) {
        if (origin.is_active()) {
            raise(origin.region, stamp);
        }
    }
}

std::string RegionStamps::text() const {
    std::string all;
    for (const auto& [origin, stamp] : stamps_.entries()) {
        all += fmt::format(",{}={}", origin.region.value, time::to_string(stamp));
    }
    return all.empty() ? "-" : all.substr(1);
}

Result<RegionStamps> RegionStamps::parse(std::string_view text) {
    RegionStamps read;
    for (const auto piece : std::views::split(text == "-" ? "" : text, ',')) {
        const std::string_view one(piece);
        std::uint16_t region = 0;
        const std::size_t digits = std::from_chars(one.begin(), one.end(), region).ptr - one.data();
        if (region == 0 || !one.substr(digits).starts_with('=')) {
            return fail(Errc::kInvalid,
                        "'{:.64}' is no vector; copy one from a certificate, like "
                        "1=2026-11-20T10:15:00.123456Z+0",
                        one);
        }
        read.raise({region}, TRY(time::parse_hlc(one.substr(digits + 1))));
    }
    return read;
}

}  // namespace distkv::model
