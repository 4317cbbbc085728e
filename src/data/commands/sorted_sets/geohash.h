// Places on the earth as scores, the same as Redis's. The map is a grid of 2^26 by 2^26 cells, and
// a score has the bits of a cell's column and row in turn, the column's first. So each square of
// 2^n by 2^n cells is one range of scores.
#pragma once

#include "base/prelude.h"

namespace distkv::commands {

inline constexpr double kLongitudeMax = 180;
inline constexpr double kLatitudeMax = 85.05112878;  // Where the square map of Mercator ends.

struct LonLat {
    double longitude = 0;
    double latitude = 0;
};

// The place must be on the map.
double score_of(LonLat place);
// Returns the middle of the cell. Any score gives some place.
LonLat place_of(double score);
// The eleven letters of geohash.org, whose map goes up to the poles.
std::string geohash_of(LonLat place);

double meters_between(LonLat one, LonLat other);

// A circle or a box.
struct Area {
    LonLat center;
    bool is_box = false;
    double half_width_meters = 0;  // Both are the radius of a circle.
    double half_height_meters = 0;

    // Returns the distance from the center if the place is inside.
    [[nodiscard]] std::optional<double> meters_to(LonLat place) const;
};

struct Square {
    double first_score = 0;
    double end_score = 0;  // Not included.
};
// Returns a few squares that cover the area, ascending. They do not overlap.
std::vector<Square> squares_over(const Area& area);

}  // namespace distkv::commands
