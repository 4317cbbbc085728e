#include "commands/sorted_sets/geohash.h"

#include <numbers>

namespace distkv::commands {

namespace {

constexpr unsigned kBits = 26;
constexpr double kCells = 1U << kBits;  // The far edge of the map is one further cell, as in Redis.
constexpr double kEarthRadiusMeters = 6372797.560856;
constexpr double kRadiansOfDegree = std::numbers::pi / 180;
// Each square costs two look-ups in the index. With fewer, more members outside the area are read.
constexpr std::uint64_t kSquaresMax = 16;

struct GridCell {
    std::uint64_t column = 0;
    std::uint64_t row = 0;
};

std::uint64_t cell_at(double degrees, double most) {
    return static_cast<std::uint64_t>((std::clamp(degrees, -most, most) + most) / (2 * most) *
                                      kCells);
}

double middle_of(std::uint64_t cell, double most) {
    const auto edge = [&](std::uint64_t of) {
        return -most + (static_cast<double>(of) / kCells * (2 * most));
    };
    return std::min((edge(cell) + edge(cell + 1)) / 2, most);
}

std::uint64_t interleaved(GridCell cell) {
    std::uint64_t bits = 0;
    for (unsigned i = 0; i <= kBits; ++i) {
        bits |= ((cell.column >> i & 1) << 1 | (cell.row >> i & 1)) << (2 * i);
    }
    return bits;
}

double meters_of_latitude(LonLat one, LonLat other) {
    return kEarthRadiusMeters *
           std::abs((other.latitude * kRadiansOfDegree) - (one.latitude * kRadiansOfDegree));
}

// Returns how far the area reaches to the east and to the west, in degrees. It reaches farthest at
// the latitude that is nearest to a pole.
double longitudes_of(const Area& area, double latitudes) {
    const double nearest = std::min(std::abs(area.center.latitude) + latitudes, kLatitudeMax);
    const double half_angle =
        std::min(area.half_width_meters / kEarthRadiusMeters, std::numbers::pi) / 2;
    const double sine = std::sin(half_angle) / std::cos(nearest * kRadiansOfDegree);
    return sine >= 1 ? kLongitudeMax : 2 * std::asin(sine) / kRadiansOfDegree;
}

struct GridSpan {  // Columns or rows; both ends are included.
    std::uint64_t first = 0;
    std::uint64_t last = 0;

    [[nodiscard]] std::uint64_t squares(unsigned level) const {
        return (last >> level) - (first >> level) + 1;
    }
};

GridSpan span_around(double middle, double reach, double most) {
    return {.first = cell_at(middle - reach, most), .last = cell_at(middle + reach, most)};
}

}  // namespace

double score_of(LonLat place) {
    return static_cast<double>(interleaved({.column = cell_at(place.longitude, kLongitudeMax),
                                            .row = cell_at(place.latitude, kLatitudeMax)}));
}

LonLat place_of(double score) {
    const auto bits = static_cast<std::uint64_t>(std::clamp(score, 0.0, 4 * kCells * kCells));
    GridCell cell;
    for (unsigned i = 0; i <= kBits; ++i) {
        cell.column |= (bits >> ((2 * i) + 1) & 1) << i;
        cell.row |= (bits >> (2 * i) & 1) << i;
    }
    return {.longitude = middle_of(cell.column, kLongitudeMax),
            .latitude = middle_of(cell.row, kLatitudeMax)};
}

std::string geohash_of(LonLat place) {
    constexpr std::string_view kLetters = "0123456789bcdefghjkmnpqrstuvwxyz";
    const std::uint64_t bits = interleaved(
        {.column = cell_at(place.longitude, kLongitudeMax), .row = cell_at(place.latitude, 90)});
    std::string text;
    for (unsigned used = 5; used <= 2 * kBits; used += 5) {
        text += kLetters[bits >> ((2 * kBits) - used) & 31];
    }
    return text + '0';  // Redis drops the last two bits.
}

// The haversine formula.
double meters_between(LonLat one, LonLat other) {
    const auto sine_of_half = [](double from, double to) {
        return std::sin(((to * kRadiansOfDegree) - (from * kRadiansOfDegree)) / 2);
    };
    const double across = sine_of_half(one.longitude, other.longitude);
    if (across == 0) {
        return meters_of_latitude(one, other);
    }
    const double up = sine_of_half(one.latitude, other.latitude);
    const double haversine =
        (up * up) + (std::cos(one.latitude * kRadiansOfDegree) *
                     std::cos(other.latitude * kRadiansOfDegree) * across * across);
    return 2 * kEarthRadiusMeters * std::asin(std::sqrt(std::min(haversine, 1.0)));
}

// The width of a box is measured at the latitude of the place.
std::optional<double> Area::meters_to(LonLat place) const {
    const double meters = meters_between(center, place);
    const bool is_inside =
        is_box ? meters_of_latitude(center, place) <= half_height_meters &&
                     meters_between(place, {center.longitude, place.latitude}) <= half_width_meters
               : meters <= half_width_meters;
    return is_inside ? std::optional(meters) : std::nullopt;
}

std::vector<Square> squares_over(const Area& area) {
    constexpr double kSlack = 1e-6;  // Degrees, for what is lost in rounding.
    const double latitudes =
        (area.half_height_meters / kEarthRadiusMeters / kRadiansOfDegree) + kSlack;
    const double longitudes = longitudes_of(area, latitudes) + kSlack;
    const double longitude = area.center.longitude;
    const GridSpan rows = span_around(area.center.latitude, latitudes, kLatitudeMax);
    std::vector<GridSpan> columns{span_around(longitude, longitudes, kLongitudeMax)};
    if (std::abs(longitude) + longitudes >= kLongitudeMax) {  // It wraps around the map.
        columns.push_back(
            span_around(longitude - std::copysign(360, longitude), longitudes, kLongitudeMax));
    }
    unsigned level = 1;  // At the far edge, doubles do not tell single cells apart.
    while (std::ranges::any_of(columns, [&](const GridSpan& span) {
        return span.squares(level) * rows.squares(level) > kSquaresMax;
    })) {
        ++level;
    }
    std::set<std::uint64_t> numbers;
    for (const GridSpan& span : columns) {
        for (std::uint64_t column = span.first >> level; column <= span.last >> level; ++column) {
            for (std::uint64_t row = rows.first >> level; row <= rows.last >> level; ++row) {
                numbers.insert(interleaved({column, row}));
            }
        }
    }
    std::vector<Square> squares;
    squares.reserve(numbers.size());
    for (const std::uint64_t number : numbers) {
        squares.push_back({.first_score = static_cast<double>(number << (2 * level)),
                           .end_score = static_cast<double>((number + 1) << (2 * level))});
    }
    return squares;
}

}  // namespace distkv::commands
