#!/usr/bin/python3
"""An auction with bidders in every region. Each lot has one winner, the same everywhere."""
import itertools
import pathlib
import random
import sys
import time
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import planet  # noqa: E402

# ---- The application

BID = """
local price, closed = unpack(redis.call('hmget', KEYS[1], 'price', 'closed'))
if closed then return 'closed' end
if tonumber(ARGV[2]) <= tonumber(price or 0) then return 'outbid' end
redis.call('hset', KEYS[1], 'bidder', ARGV[1], 'price', ARGV[2])
return 'accepted'"""

CLOSE = """
redis.call('hset', KEYS[1], 'closed', 1)
return redis.call('hmget', KEYS[1], 'price', 'bidder')"""


def bid(db, lot, bidder, price):
    """Returns accepted, outbid or closed. Without the key, a repeat would be outbid by itself."""
    return db.call("IDEMPOTENT", f"{{{lot}}}{uuid.uuid4()}", "EVAL", BID, 1, lot, bidder, price)


def close(db, lot):
    """Returns the price and the winner. A repeat changes nothing."""
    price, winner = db.eval(CLOSE, 1, lot)
    return int(price or 0), winner


def look(db, lot):
    """Returns the price, the leader, and whether the lot is closed, as the nearest copy has it."""
    price, leader, closed = db.call("WITH", "eventual", "HMGET", lot, "price", "bidder", "closed")
    return int(price or 0), leader, bool(closed)


# ---- The load

def bidder(db, name, sale, accepted):
    for lot in (f"{sale}:{number}" for number in itertools.count()):
        outcome = None
        while outcome != "closed":
            price = look(db, lot)[0] + random.randint(1, 100)
            outcome = bid(db, lot, name, price)
            if outcome == "accepted":
                accepted.setdefault(lot, []).append((price, name))
            yield outcome == "accepted"


def auctioneer(db, sale, accepted, sold):
    """Closes each lot after some bids, while others are on their way."""
    for lot in (f"{sale}:{number}" for number in itertools.count()):
        while len(accepted.get(lot, [])) < 8:
            yield False
        sold[lot] = close(db, lot)


# ---- The check

def result(db, lot):
    """Waits until the nearest copy shows the lot as closed."""
    due = time.monotonic() + planet.PATIENCE
    while not look(db, lot)[2] and time.monotonic() < due:
        time.sleep(0.1)
    return look(db, lot)


def check(accepted, sold):
    copies = [planet.Client("auction", region) for region in planet.regions()]
    price, winner = max(sold.values())
    print(f"{len(sold)} lots sold, one for {price} to {winner}; asking {len(copies)} regions")
    return {
        "the highest accepted bid wins":
            all(max(accepted[lot]) == sold[lot] for lot in sold),
        "every region shows the same winner":
            all(result(db, lot) == (*sold[lot], True) for db in copies for lot in sold),
    }


def main(seconds):
    regions = planet.regions()
    planet.create("keyspaces", "auction", mode="global", regions=regions[:5], partitions=2)
    sale, accepted, sold = f"lot:{uuid.uuid4().hex[:8]}", {}, {}
    db = planet.Client("auction", regions[0])
    print(f"bidders in {len(regions)} regions: {', '.join(regions)}")
    bidders = [bidder(planet.Client("auction", region), f"{name} in {region}", sale, accepted)
               for region in regions for name in ("Ada", "Bob")]
    planet.load([*bidders, auctioneer(db, sale, accepted, sold)], seconds, "accepted bids")
    for lot in accepted.keys() - sold.keys():
        sold[lot] = close(db, lot)
    planet.judge(check(accepted, sold))


if __name__ == "__main__":
    main(planet.seconds(__doc__))
