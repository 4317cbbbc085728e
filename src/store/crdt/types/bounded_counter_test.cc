// Regions grant, sell and move rights at random. Some are dropped, and go on selling among
// themselves.
#include "crdt/types/bounded_counter.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace distkv::crdt {
namespace {

struct EscrowRegion {
    Books books;
    std::vector<model::Origin> peers = {};
    model::VersionVector seen = {};
    std::map<model::Origin, Hlc> delivered = {};
};

struct EscrowPlanet {
    explicit EscrowPlanet(std::uint64_t count) {
        for (std::uint64_t i = 1; i <= count; ++i) {
            regions.push_back({{.self = {{i}, 2}}});
        }
        keep_first(count);
    }

    // The others do not learn that they are dropped.
    void keep_first(std::size_t count) {
        const auto members = std::span(regions).first(count);
        for (EscrowRegion& region : members) {
            region.peers.clear();
            for (EscrowRegion& other : members) {
                region.peers.push_back(other.books.self);
                merge(region, other);
            }
            std::erase(region.peers, region.books.self);
            region.books.peers = region.peers;
        }
    }

    static void merge(EscrowRegion& into, EscrowRegion& from) {
        for (const auto& [origin, row] : from.books.rows) {
            if (from.seen.of(origin) > into.seen.of(origin)) {
                into.books.rows[origin] = decode_row(encode_row(row)).value();
            }
        }
        into.seen.join(from.seen);
        from.delivered[into.books.self] = into.seen.of(from.books.self);
    }

    void step(base::Rng& rng, bool has_clients) {
        EscrowRegion& here = regions[rng.below(regions.size())];
        EscrowRegion& other = regions[rng.below(regions.size())];
        Books& books = here.books;
        if (books.is_member(other.books.self) && other.books.is_member(books.self)) {
            merge(here, other);
        }
        const std::int64_t amount = has_clients ? rng.between(1, 3) : 0;
        const bool sells = books.spend(amount);
        left -= sells ? amount : 0;
        books.rows[books.self].wants = sells ? 0 : std::min(amount, books.value());
        here.seen.raise({{++clock}, books.self});
        books.inherit();
        books.tend({clock}, here.delivered);
    }

    void run(base::Rng& rng, std::uint64_t steps, bool has_clients) {
        for (; steps > 0; --steps) {
            step(rng, has_clients);
        }
    }

    std::vector<EscrowRegion> regions;
    std::uint64_t clock = 0;
    std::int64_t left = 300;
};

std::int64_t left_after_drops(std::uint64_t seed, std::size_t survivors) {
    base::Rng rng(seed);
    EscrowPlanet planet(4);
    EXPECT_TRUE(planet.regions[rng.below(4)].books.grant(planet.left));
    planet.run(rng, rng.below(120), true);
    planet.keep_first(survivors);
    planet.run(rng, 1000, true);
    return planet.left;
}

TEST(Escrow, AllIsSoldAndNoMore) {
    for (std::uint64_t seed = 0; seed < 50; ++seed) {
        EXPECT_EQ(left_after_drops(seed, 4), 0) << seed;
        EXPECT_GE(left_after_drops(seed, 3), 0) << seed;
        EXPECT_GE(left_after_drops(seed, 2), 0) << seed;
    }
}

TEST(Escrow, RightsSpreadAndComeToRest) {
    base::Rng rng(1);
    EscrowPlanet planet(3);
    Books& books = planet.regions[0].books;
    EXPECT_FALSE(books.grant(kEscrowMax + 1));
    EXPECT_TRUE(books.grant(300));
    planet.run(rng, 200, false);
    const auto rows = books.rows;
    planet.run(rng, 200, false);
    EXPECT_EQ(books.rows, rows);
    EXPECT_EQ(books.rights({{3}, 2}), 100);
    planet.keep_first(2);
    planet.run(rng, 200, false);
    EXPECT_EQ(books.value(), 250);
}

// Four regions have 75 units each, and the last is dropped.
void drop_the_last(EscrowPlanet& planet, base::Rng& rng) {
    EXPECT_TRUE(planet.regions[0].books.grant(planet.left));
    planet.run(rng, 400, false);
    planet.keep_first(3);
}

TEST(Escrow, OnlyTheLeastOriginReleasesAndOnlyAfterTheHeir) {
    base::Rng rng(1);
    EscrowPlanet planet(4);
    drop_the_last(planet, rng);
    Books& least = planet.regions[0].books;
    EXPECT_FALSE(least.release({++planet.clock}, {4}, 300));
    planet.run(rng, 200, false);
    const std::int64_t frozen = least.frozen();
    EXPECT_GT(frozen, 0);
    EXPECT_FALSE(planet.regions[1].books.release({++planet.clock}, {4}, 300));
    EXPECT_EQ(least.release({++planet.clock}, {2}, 300).value(), 0);
    EXPECT_EQ(least.release({++planet.clock}, {4}, frozen - 1).value(), frozen);
    EXPECT_EQ(least.release({++planet.clock}, {4}, frozen).value(), frozen);
    EXPECT_EQ(least.release({++planet.clock}, {4}, frozen).value(), 0);
    EXPECT_EQ(least.value(), 300);
}

// The taker may be dropped with the one peer that has heard, and the third would release again.
TEST(Escrow, ReleasedUnitsAreSoldOnlyOnceAllPeersHaveHeard) {
    base::Rng rng(1);
    EscrowPlanet planet(4);
    drop_the_last(planet, rng);
    planet.run(rng, 200, false);
    Books& least = planet.regions[0].books;
    const std::int64_t held = least.rights(least.self);
    const std::int64_t all = held + least.release({++planet.clock}, {4}, 300).value();
    least.rows[least.self].wants = all;
    std::map<model::Origin, Hlc> delivered;
    for (const model::Origin& peer : least.peers) {
        EXPECT_FALSE(least.spend(held + 1));
        delivered[peer] = time::kHlcMax;
        least.tend({++planet.clock}, delivered);
        least.tend({++planet.clock}, delivered);
    }
    EXPECT_TRUE(least.spend(all));
}

// Rows are stored: never change this expectation.
TEST(Escrow, GoldenBytes) {
    const EscrowRow row{.granted = 300,
                        .spent = 2,
                        .given = {{{{2}, 7}, 3}},
                        .taken = {{{{3}, 9}, 4}},
                        .slice = 20,
                        .next_slice = 30,
                        .raised_at = {5},
                        .witnesses = {{{2}, 7}},
                        .has_new_witnesses = true,
                        .wants = 6,
                        .leaves = true};
    EXPECT_EQ(encode_row(row), Bytes("\1\xac\2\2\x14\x1e\6\1\2\7\3\1\3\x09\4"
                                     "\5\0\0\0\0\0\0\0\1\1\1\2\7",
                                     28));
    EXPECT_EQ(decode_row(encode_row(row)).value(), row);
}

#if DISTKV_MUTANTS
TEST(Escrow, AnHeirThatTakesTheSliceOversells) {
    const base::PlantedBug planted("crdt_reclaims_slice");
    std::int64_t least = 0;
    for (std::uint64_t seed = 0; seed < 20; ++seed) {
        least = std::min(least, left_after_drops(seed, 3));
    }
    EXPECT_LT(least, 0);
}
#endif

}  // namespace
}  // namespace distkv::crdt
