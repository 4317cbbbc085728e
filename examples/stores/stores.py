#!/usr/bin/python3
"""A chain of stores. Tills only append events, and a view keeps the stock by store and by item."""
import collections
import json
import pathlib
import random
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import planet  # noqa: E402

# ---- The application. Each store has a stream of events. The view sends each event to two keys.

LIBRARY = """#!lua name=stores
local signs = {received = 1, returned = 1, sold = -1}
redis.register_function('stores_route', function(event)
    return {event.stream, 'item:' .. cjson.decode(event.data).item}
end)
redis.register_function('stores_count', function(stock, event)
    local data = cjson.decode(event.data)
    local row = event.key == event.stream and data.item or event.stream
    stock = stock or {}
    stock[row] = (stock[row] or 0) + signs[event.type] * data.units
    return stock
end)"""


def install(db):
    db.call("FUNCTION", "LOAD", "REPLACE", LIBRARY)
    planet.create("views", "stock", **{"from": "stores"}, match="store:*", partitions=1,
                  function="stores_count", route="stores_route")


def read_view(link, key):
    """Waits until the view has all that this connection has written or read."""
    link.execute_command("VIEW", "WAIT", "stock")
    link.execute_command("SELECT", "stock")
    stock = link.get(key)
    link.execute_command("SELECT", "stores")
    return json.loads(stock or "{}")


def record(db, store, event_id, kind, item, units):
    """Returns the store's stock by item, with this event counted."""
    def attempt(link):  # A new connection is a new session, so it must repeat the append too.
        data = json.dumps({"item": item, "units": units})
        link.execute_command("EAPPEND", store, "ANY", event_id, kind, data)
        return read_view(link, store)
    return db.insist(attempt)


def where_is(db, item, stores):
    """Returns the item's stock by store, with all events that these stores have recorded."""
    def attempt(link):
        for store in stores:
            link.execute_command("WITH", "strong", "XLEN", store)
        return read_view(link, f"item:{item}")
    return db.insist(attempt)


# ---- The load

def till(db, store, items, shelf, was_right):
    """Keeps its own count of the shelf, and compares the view with it after each event."""
    while True:
        item, units = random.choice(items), random.randint(1, 4)
        kind = "received" if shelf[item] < units else random.choice(["sold", "sold", "returned"])
        units *= 5 if kind == "received" else 1
        shown = record(db, store, uuid.uuid4().hex, kind, item, units)
        shelf[item] += -units if kind == "sold" else units
        was_right.append(shown == dict(shelf))
        yield True


# ---- The check

def check(db, items, shelves, was_right):
    shown = {item: where_is(db, item, shelves) for item in items}
    print(f"{len(was_right)} events in {len(shelves)} stores; in stock: "
          + ", ".join(f"{sum(shown[item].values())} {item.split(':')[0]}" for item in items))
    return {
        "a till always saw its own events in the view":
            all(was_right),
        "the view by item counts each event of each store once":
            all(shown[item].get(store, 0) == shelf[item]
                for item in items for store, shelf in shelves.items()),
    }


def main(seconds):
    planet.create("keyspaces", "stores", journal="24h", partitions=2)
    regions, chain = planet.regions(), uuid.uuid4().hex[:8]
    db, was_right = planet.Client("stores", regions[0]), []
    install(db)
    items = [f"{name}:{chain}" for name in ("tea", "rice", "soap")]
    shelves = {f"store:{chain}:{region}": collections.Counter() for region in regions}
    planet.load([till(planet.Client("stores", region), store, items, shelves[store], was_right)
                 for region, store in zip(regions, shelves)], seconds, "events")
    planet.judge(check(db, items, shelves, was_right))


if __name__ == "__main__":
    main(planet.seconds(__doc__))
