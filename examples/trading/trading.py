#!/usr/bin/python3
"""A trading desk whose audit tells who made each trade, and proves that its record is unchanged."""
import json
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import planet  # noqa: E402

KEYSPACE = "trading"
DISTKV = shutil.which("distkv") or pathlib.Path(__file__).resolve().parents[2] / "build/distkv"

# ---- The application. A symbol has its positions and its last trade. The journal keeps the rest.

SELL = """
local seller, buyer, shares = ARGV[1], ARGV[2], tonumber(ARGV[3])
if shares <= 0 or tonumber(redis.call('hget', KEYS[1], seller) or 0) < shares then return false end
redis.call('hincrby', KEYS[1], seller, -shares)
redis.call('hincrby', KEYS[1], buyer, shares)
local number = redis.call('incr', KEYS[2])
redis.call('set', KEYS[3], shares .. ' to ' .. buyer)
return number"""


def sell(db, symbol, order, seller, buyer, shares):
    """Returns the number of the trade, or None if the seller has too few shares."""
    keys = [f"{{{symbol}}}{name}" for name in ("positions", "trades", "last")]
    return db.call("IDEMPOTENT", f"{{{symbol}}}{order}",
                   "EVAL", SELL, 3, *keys, seller, buyer, shares)


def history(db, symbol):
    """Returns the latest 1,000 trades, each with the name of the connection that made it."""
    trace = planet.fields(db.call("TRACE", f"{{{symbol}}}last", "SINCE", "-24h", "LIMIT", 1000))
    return [(write["client"], planet.fields(write["changes"][0])["value"])
            for write in map(planet.fields, trace["writes"])]


def audit(*words):
    """The program checks the signatures itself, so that it need not trust the nodes."""
    done = subprocess.run([DISTKV, "audit", *words, "--json"],  # It reads DISTKV_AT and the login too.
                          text=True, capture_output=True, check=False)
    return json.loads(done.stdout.splitlines()[0]) if done.stdout else sys.exit(done.stderr)


def take_anchor(file):
    """Saves what the nodes have signed so far. Keep the file away from the cluster's operators."""
    audit("anchor", KEYSPACE, file)


def findings(anchor, symbol):
    return audit("verify", KEYSPACE, "--anchor", anchor, "--never-below", "0",
                 "--match", f"{{{symbol}}}positions")["findings"]


# ---- The load

def trader(db, symbol, others, confirmed):
    while True:
        buyer, shares = random.choice(others), random.randint(1, 60)
        number = sell(db, symbol, uuid.uuid4().hex, db.name, buyer, shares)
        if number:
            confirmed.append((number, db.name, f"{shares} to {buyer}"))
        yield bool(number)


# ---- The check

def check(db, symbol, anchor, confirmed):
    found, trades = findings(anchor, symbol), history(db, symbol)
    print(f"{len(confirmed)} trades confirmed; the journal ends with {trades[-1:]}")
    for finding in found:
        print(f"{finding['kind']}: {finding['text']}")
    return {
        "the journal has each confirmed trade once, in order, with its trader":
            trades == [trade[1:] for trade in sorted(confirmed)][-1000:],
        "no trader ever sold short":
            all(finding["kind"] != "oversold" for finding in found),
        "the journal is what the nodes have signed":
            all(finding["kind"] == "oversold" for finding in found),
    }


def main(seconds):
    if len(planet.regions()) < 2:
        sys.exit("each region has one desk, so trading needs two regions that are up; ./dev run has three")
    planet.create("keyspaces", KEYSPACE, level="strong", journal="30d", audit="on", partitions=1)
    symbol, confirmed = f"TEA-{uuid.uuid4().hex[:8]}", []
    desks = {f"desk-{region}": region for region in planet.regions()}
    db = planet.Client(KEYSPACE, planet.regions()[0], name="registrar")
    db.call("IDEMPOTENT", f"{{{symbol}}}issue", "HSET", f"{{{symbol}}}positions",
            *(word for desk in desks for word in (desk, 100)))
    with tempfile.TemporaryDirectory() as safe:
        take_anchor(f"{safe}/opening.anchor")
        planet.load([trader(planet.Client(KEYSPACE, region, name=desk), symbol,
                            list(desks.keys() - {desk}), confirmed)
                     for desk, region in desks.items()], seconds, "trades")
        planet.judge(check(db, symbol, f"{safe}/opening.anchor", confirmed))


if __name__ == "__main__":
    main(planet.seconds(__doc__))
