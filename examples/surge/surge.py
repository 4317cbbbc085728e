#!/usr/bin/python3
"""Surge pricing on hex cells. Every region counts and quotes by itself, and all come to agree."""
import collections
import math
import pathlib
import random
import sys
import time
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import planet  # noqa: E402

# ---- The application. A cell has a set of riders and a set of drivers for each minute.

CELL_KM = 0.5  # From the centre of a hexagon to a corner.
NEARBY = [(0, 0), (1, 0), (1, -1), (0, -1), (-1, 0), (-1, 1), (0, 1)]


def cell_at(east_km, north_km):
    """Returns the axial coordinates of the hexagon around a point of the city's map."""
    q, r = (east_km / math.sqrt(3) - north_km / 3) / CELL_KM, north_km * 2 / 3 / CELL_KM
    exact = q, r, -q - r
    rounded = [round(each) for each in exact]
    worst = max(range(3), key=lambda axis: abs(rounded[axis] - exact[axis]))
    rounded[worst] -= sum(rounded)  # The three coordinates of a hexagon add up to zero.
    return rounded[0], rounded[1]


def key_of(city, minute, role, cell):
    return f"{city}:{minute}:{role}s:{cell[0]},{cell[1]}"


def report(db, city, minute, role, cell, person):
    """A set is safe to add to again, even in another region. A counter would count twice."""
    db.sadd(key_of(city, minute, role, cell), person)
    db.expire(key_of(city, minute, role, cell), 24 * 3600)


def count_nearby(db, city, minute, role, cell):
    return sum(db.scard(key_of(city, minute, role, (cell[0] + q, cell[1] + r))) for q, r in NEARBY)


def multiplier(riders, drivers):
    return round(min(3.0, max(1.0, (riders + 1) / (drivers + 1))), 1)


def quote(db, city, minute, cell):
    """Returns the factor for the fare, from the cell and its six neighbours."""
    return multiplier(count_nearby(db, city, minute, "rider", cell),
                      count_nearby(db, city, minute, "driver", cell))


# ---- The load

def phones(db, city, reports):
    """Riders crowd around a stadium, and drivers are spread more widely."""
    while True:
        role, spread_km = random.choice([("rider", 0.5), ("driver", 1.0)])
        minute = int(time.time() // 60)
        cell = cell_at(random.gauss(0, spread_km), random.gauss(0, spread_km))
        report(db, city, minute, role, cell, uuid.uuid4().hex)
        reports.append((minute, role, cell))
        if role == "rider":
            quote(db, city, minute, cell)
        yield True


# ---- The check

def check(city, reports):
    copies, counts = planet.merged_copies("surge"), collections.Counter(reports)
    nearby = collections.Counter((minute, role, (cell[0] + q, cell[1] + r))
                                 for minute, role, cell in reports for q, r in NEARBY)
    prices = {(minute, cell): multiplier(nearby[minute, "rider", cell],
                                         nearby[minute, "driver", cell])
              for minute, _, cell in counts}
    print(f"{len(reports)} riders and drivers in {len({cell for _, cell in prices})} cells; "
          f"fares are {min(prices.values())} to {max(prices.values())} times the usual")
    return {
        "every region counts each rider and each driver once":
            all(db.scard(key_of(city, *each)) == counts[each] for db in copies for each in counts),
        "every region quotes the price that follows from all reports":
            all(quote(db, city, *place) == prices[place] for db in copies for place in prices),
    }


def main(seconds):
    planet.create("keyspaces", "surge", mode="active", partitions=2)
    city, reports = uuid.uuid4().hex[:8], []
    planet.load([phones(planet.Client("surge", region), city, reports)
                 for region in planet.regions()], seconds, "reports")
    planet.judge(check(city, reports))


if __name__ == "__main__":
    main(planet.seconds(__doc__))
