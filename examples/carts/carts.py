#!/usr/bin/python3
"""A cart and a profile that devices in all regions change at once. The changes merge."""
import dataclasses
import itertools
import pathlib
import random
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import planet  # noqa: E402


# ---- The application. A cart is a set, and a profile is a hash, so each element merges by itself.

def add(db, user, item):
    db.sadd(f"cart:{user}", item)


def remove(db, user, item):
    """Removes the item as far as this region knows it. An add that it has not seen wins."""
    db.srem(f"cart:{user}", item)


def cart(db, user):
    return set(db.smembers(f"cart:{user}"))


def edit(db, user, field, value):
    """Writes only the field that has changed. Saving all would undo the edits of other devices."""
    db.hset(f"profile:{user}", field, value)


def profile(db, user):
    return db.hgetall(f"profile:{user}")


# ---- The load

@dataclasses.dataclass
class Seen:
    added: set = dataclasses.field(default_factory=set)
    removed: set = dataclasses.field(default_factory=set)
    resent: set = dataclasses.field(default_factory=set)  # Their command went to two regions.
    edits: dict = dataclasses.field(default_factory=dict)  # The last ones, by field and device.


def device(db, name, user, seen):
    """Removes the items of any device. It edits a field of its own, and one that all edit."""
    for step in itertools.count():
        items, moves = cart(db, user), db.moves
        if len(items) > 8:
            item = random.choice(list(items))
            remove(db, user, item)
            seen.removed.add(item)
        else:
            item = f"item {step} from {name}"
            add(db, user, item)
            seen.added.add(item)
        if db.moves != moves:
            seen.resent.add(item)
        for field in (f"address in {name}", "nickname"):
            edit(db, user, field, f"edit {step} from {name}")
            seen.edits.setdefault(field, {})[name] = f"edit {step} from {name}"
        yield True


# ---- The check

def check(user, seen):
    copies = planet.merged_copies("carts")
    carts, profiles = [cart(db, user) for db in copies], [profile(db, user) for db in copies]
    wanted = seen.added - seen.removed
    print(f"{len(seen.added)} items added, {len(seen.removed)} removed, {len(carts[0])} left; "
          f"the nickname is '{profiles[0].get('nickname')}'")
    return {
        # The dead region may have kept an add that the removal in another region has not seen.
        "every region has the same cart, with all that was added and not removed":
            all(each == carts[0] for each in carts) and wanted <= carts[0] <= wanted | seen.resent,
        "every region has the same profile, with a device's last edit in each field":
            all(each == profiles[0] for each in profiles)
            and all(profiles[0].get(field) in last.values() for field, last in seen.edits.items()),
    }


def main(seconds):
    planet.create("keyspaces", "carts", mode="active", partitions=2)
    user, seen = uuid.uuid4().hex[:8], Seen()
    planet.load([device(planet.Client("carts", region), region, user, seen)
                 for region in planet.regions()], seconds, "changes to the cart")
    planet.judge(check(user, seen))


if __name__ == "__main__":
    main(planet.seconds(__doc__))
