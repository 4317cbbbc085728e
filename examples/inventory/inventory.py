#!/usr/bin/python3
"""A shop whose buyers in all regions want more than it has. It never oversells."""
import itertools
import pathlib
import random
import sys
import uuid

import redis

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import planet  # noqa: E402


# ---- The application

def restock(db, item, delivery, units):
    """Adding units is not safe to repeat, so the delivery's id is its idempotency key."""
    db.call("IDEMPOTENT", f"{{{item}}}{delivery}", "RESERVATION", "STOCK", item, units)


def buy(db, item, order, units, pay):
    """Holds the units while pay() runs. Each command names the order, so it is safe to repeat.

    Returns sold, sold out, declined, or expired. After expired, the caller refunds the payment.
    """
    try:
        db.call("RESERVE", item, order, units, "EX", 300)
        if not pay():
            db.call("RESERVATION", "CANCEL", item, order)
            return "declined"
        db.call("RESERVATION", "COMMIT", item, order)
        return "sold"
    except redis.ResponseError as error:
        if str(error).startswith("SOLDOUT"):
            return "sold out"
        if str(error).startswith("EXPIRED"):
            return "expired"
        raise


def available(db, item):
    return planet.fields(db.call("RESERVATION", "SHOW", item))["free"]


# ---- The load. `shelf` lists each delivery before it is sent, and each sale once it is confirmed.

def buyer(db, item, shelf, outcomes):
    while True:
        units = random.randint(1, 3)
        outcome = buy(db, item, uuid.uuid4().hex, units, pay=lambda: random.random() < 0.8)
        outcomes.append(outcome)
        if outcome == "sold":
            shelf.append(-units)
        yield outcome == "sold"


def warehouse(db, item, shelf):
    """Delivers only when the shelf is empty, so that buyers compete for the last units."""
    while True:
        if available(db, item) == 0:
            shelf.append(12)
            restock(db, item, uuid.uuid4().hex, 12)
        yield False


# ---- The check

def check(db, item, shelf, outcomes):
    delivered = sum(units for units in shelf if units > 0)
    sold = delivered - sum(shelf)
    books = planet.fields(db.call("RESERVATION", "AUDIT", item))
    print(f"{sold} of {delivered} units sold; {outcomes.count('sold out')} orders came too late, "
          f"{outcomes.count('declined')} were not paid")
    return {
        "buyers never got more than had been delivered":
            min(itertools.accumulate(shelf)) >= 0,
        "the stock counts each delivery and each sale once":
            (books["total"], books["sold"], books["ok"]) == (delivered, sold, 1),
    }


def main(seconds):
    planet.create("keyspaces", "inventory", level="strong", partitions=2)
    regions, item = planet.regions(), f"tea:{uuid.uuid4().hex[:8]}"
    db, shelf, outcomes = planet.Client("inventory", regions[0]), [12], []
    restock(db, item, "first", 12)
    buyers = [buyer(planet.Client("inventory", region), item, shelf, outcomes)
              for region in 2 * regions]
    planet.load([*buyers, warehouse(db, item, shelf)], seconds, "sales")
    planet.judge(check(db, item, shelf, outcomes))


if __name__ == "__main__":
    main(planet.seconds(__doc__))
