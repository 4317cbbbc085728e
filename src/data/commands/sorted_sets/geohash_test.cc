#include "commands/sorted_sets/geohash.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace distkv::commands {
namespace {

// Each area is the smallest around its center that holds the place. Many lie at the map's edges.
TEST(Geohash, SquaresCoverEveryPlaceOfAnArea) {
    base::Rng rng(1);
    const auto near = [&](double degrees, double most) {
        const double step = ((2 * rng.unit()) - 1) * 400 / std::pow(2, rng.below(28));
        return std::clamp(degrees + step, -most, most);
    };
    for (int i = 0; i < 20'000; ++i) {
        const auto side = [&] { return static_cast<double>(rng.between(-1, 1)); };
        const LonLat center{near(side() * kLongitudeMax, kLongitudeMax),
                            near(side() * kLatitudeMax, kLatitudeMax)};
        const double score =
            score_of({near(rng.below(4) == 0 ? -center.longitude : center.longitude, kLongitudeMax),
                      near(center.latitude, kLatitudeMax)});
        const LonLat place = place_of(score);
        const double radius = meters_between(center, place);
        const LonLat corner{center.longitude, place.latitude};
        for (const Area& area :
             {Area{center, false, radius, radius},
              Area{center, true, meters_between(place, corner), meters_between(center, corner)}}) {
            ASSERT_TRUE(area.meters_to(place).has_value());
            const auto holds_it = [&](const Square& square) {
                return square.first_score <= score && score < square.end_score;
            };
            ASSERT_EQ(std::ranges::count_if(squares_over(area), holds_it), 1) << i;
        }
    }
}

TEST(Geohash, SquaresAreNotMuchLargerThanTheArea) {
    const LonLat berlin{13.4, 52.5};
    for (const Square& square : squares_over({berlin, false, 1000, 1000})) {
        for (const double score : {square.first_score, square.end_score - 1}) {
            EXPECT_LT(meters_between(berlin, place_of(score)), 4000);
        }
    }
}

}  // namespace
}  // namespace distkv::commands
