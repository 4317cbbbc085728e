#!/usr/bin/python3
"""A travel agency. A trip gets its payment, its seat and its room, or it gives all of them back."""
import collections
import itertools
import pathlib
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import planet  # noqa: E402

# ---- The application. A flight or a hotel has a list of its guests for each day.

SEATS, ROOMS, PRICE = 5, 3, 900

TAKE = """
if redis.call('llen', KEYS[1]) >= tonumber(ARGV[2]) then
    return redis.error_reply('SOLDOUT ' .. KEYS[1])
end
return redis.call('rpush', KEYS[1], ARGV[1])"""


def step(command, undo):
    return ["STEP", len(command), *command, "UNDO", len(undo), *undo]


def take(guests, trip, capacity):
    return step(["EVAL", TAKE, 1, guests, trip, capacity], undo=["LREM", guests, 1, trip])


def book(db, agency, trip, day):
    """Returns whether the trip is booked. The same trip joins its saga, so a repeat is safe."""
    charge = ["HINCRBY", f"{agency}:charges", trip]
    steps = [*step([*charge, PRICE], undo=[*charge, -PRICE]),
             *take(f"{agency}:flight:{day}", trip, SEATS),
             *take(f"{agency}:hotel:{day}", trip, ROOMS)]
    while True:  # SAGA RUN answers after 30 s, even if the saga has not ended.
        state = planet.fields(db.call("SAGA", "RUN", trip, *steps))["state"]
        if state in ("done", "compensated"):
            return state == "done"
        if state == "abandoned":
            raise RuntimeError(f"an operator has abandoned {trip}; see SAGA SHOW")


# ---- The load

def traveller(db, agency, numbers, is_booked):
    """Six trips compete for each day, so half of them must be undone."""
    for number in numbers:
        trip, day = f"{agency}:trip:{number}", number // 6
        is_booked[trip, day] = book(db, agency, trip, day)
        yield True


# ---- The check

def check(db, agency, is_booked):
    seats, rooms = collections.Counter(), collections.Counter()
    for day in {day for _, day in is_booked}:
        seats.update(db.lrange(f"{agency}:flight:{day}", 0, -1))
        rooms.update(db.lrange(f"{agency}:hotel:{day}", 0, -1))
    charges = db.hgetall(f"{agency}:charges")
    has = {True: [], False: []}
    for (trip, _), booked in is_booked.items():
        has[booked].append((int(charges.get(trip, 0)), seats[trip], rooms[trip]))
    guests = collections.Counter(day for (_, day), booked in is_booked.items() if booked)
    print(f"{len(has[True])} trips booked, {len(has[False])} compensated")
    return {
        "a booked trip has one charge, one seat and one room":
            all(each == (PRICE, 1, 1) for each in has[True]),
        "a failed trip is refunded, and holds nothing":
            all(each == (0, 0, 0) for each in has[False]),
        "no day is overbooked":
            max(guests.values(), default=0) <= min(SEATS, ROOMS),
    }


def main(seconds):
    planet.create("keyspaces", "booking", level="strong", partitions=4)
    agency, numbers, is_booked = uuid.uuid4().hex[:8], itertools.count(), {}
    planet.load([traveller(planet.Client("booking", region), agency, numbers, is_booked)
                 for region in 2 * planet.regions()], seconds, "trips booked or undone")
    planet.judge(check(planet.Client("booking", planet.regions()[0]), agency, is_booked))


if __name__ == "__main__":
    main(planet.seconds(__doc__))
