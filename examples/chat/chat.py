#!/usr/bin/python3
"""A chat. Every device gets each message once and in order, also after it was offline."""
import itertools
import pathlib
import random
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import planet  # noqa: E402


# ---- The application. A conversation is an event stream, whose versions number its messages.

def send(db, conversation, message_id, author, text):
    """Returns the message's number. A repeat with the same id gets the same number."""
    return db.call("EAPPEND", conversation, "ANY", message_id, author, text)


def sync(db, conversation, inbox):
    """Fetches the offline queue: all messages after those that the device has stored.

    The length of the inbox is the cursor. So a lost answer can neither skip nor repeat a message.
    """
    while True:
        page = planet.fields(db.call("EREAD", conversation, len(inbox) + 1, "COUNT", 20))
        inbox += [(each["type"], each["data"]) for each in map(planet.fields, page["events"])]
        if len(inbox) >= page["version"]:
            return


# ---- The load

def member(db, name, inboxes, sent):
    """Writes to any conversation. It is offline for half of the time, and then reads nothing."""
    for step in itertools.count():
        conversation = random.choice(list(inboxes))
        if step % 10 < 5:
            sync(db, conversation, inboxes[conversation])
        message = uuid.uuid4().hex, name, f"message {step}"
        number = send(db, conversation, *message)
        if step % 3 == 0:  # As if the answer had been lost.
            send(db, conversation, *message)
        sent[conversation].append((number, message[1:], len(inboxes[conversation])))
        yield True


# ---- The check. `sent` has each message's number, and how many its author had read before.

def is_in_order(inbox, sent):
    numbers_by_author = {}
    for number, (author, _), _ in sent:
        numbers_by_author.setdefault(author, []).append(number)
    return (inbox == [message for _, message, _ in sorted(sent)]
            and all(number > had_read for number, _, had_read in sent)
            and all(numbers == sorted(numbers) for numbers in numbers_by_author.values()))


def check(devices, latecomer, sent):
    inboxes = [(inbox, sent[name]) for device in devices for name, inbox in device.items()]
    print(f"{sum(map(len, sent.values()))} messages in {len(sent)} conversations; "
          f"the device that was offline fetched {sum(map(len, latecomer.values()))}")
    return {
        "each device has each message exactly once":
            all(sorted(inbox) == sorted(each[1] for each in said) for inbox, said in inboxes),
        "all see one order, with each message after all that its author had written or read":
            all(is_in_order(inbox, said) for inbox, said in inboxes),
        "a device that was offline throughout gets the whole conversation":
            all(is_in_order(latecomer[name], sent[name]) for name in sent),
    }


def main(seconds):
    planet.create("keyspaces", "chat", partitions=2)
    regions = planet.regions()
    sent = {f"{name}:{uuid.uuid4().hex[:8]}": [] for name in ("family", "work")}
    devices = {region: {name: [] for name in sent} for region in regions}
    planet.load([member(planet.Client("chat", region), f"a friend in {region}", inboxes, sent)
                 for region, inboxes in devices.items()], seconds, "messages")
    # Members have read from the nearest copy, which may lag. The check needs the last message too.
    db = planet.Client("chat", planet.regions()[0], level="strong")
    latecomer = {name: [] for name in sent}
    for device in (*devices.values(), latecomer):
        for conversation, inbox in device.items():
            sync(db, conversation, inbox)
    planet.judge(check(devices.values(), latecomer, sent))


if __name__ == "__main__":
    main(planet.seconds(__doc__))
