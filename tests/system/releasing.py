#!/usr/bin/env python3
"""Drops a dead region of an active keyspace, and releases its frozen escrow units: who may do that, what the
audit log says, and that two operators at one moment release each unit once. Exit code 1 on failure.
"""
import base64
import concurrent.futures
import contextlib
import json
import pathlib
import tempfile
import urllib.error
import urllib.request

from real_nodes import Redis, distkv, expect, http, must, says, start_regions, wait

COUNTERS = [f"seats:{number}" for number in range(1200)]  # More than one page of the list.
UNITS = 90
ALONE = 15  # A region may sell half of its third without asking, and so that much is frozen.


def connect(node):
    client = Redis(node.resp, patience=60)
    wait(f"{node.region} knows the keyspace", lambda: client.ask(["SELECT", "shop"]) == "+OK")
    return client


def figures(client, name):
    """Returns that figure of BCOUNTER RIGHTS for all counters, or None where there is no answer yet."""
    client.send(*(["BCOUNTER", "RIGHTS", counter] for counter in COUNTERS))
    answers = [client.read() for _ in COUNTERS]
    return [int(said[said.index(name) + 1][1:]) if isinstance(said, list) else None for said in answers]


def post_release(node, body, user=None):
    """Returns the status and the answer."""
    headers = {"Content-Type": "application/json"}
    if user:
        headers["Authorization"] = "Basic " + base64.b64encode(f"{user}:pw".encode()).decode()
    request = urllib.request.Request(f"http://127.0.0.1:{node.http}/v1/regions/asia-pac/release",
                                     json.dumps({"keyspace": "shop", **body}).encode(), headers)
    try:
        with urllib.request.urlopen(request, timeout=60) as answer:
            return answer.status, json.load(answer)
    except urllib.error.HTTPError as error:
        return error.code, json.load(error)


def freeze(home, other, lost):
    distkv(f"127.0.0.1:{home.http}", "keyspace create shop mode=active partitions=2 --wait")
    client, far = connect(home), connect(lost)
    client.send(*(["BCOUNTER", "INCRBY", counter, str(UNITS)] for counter in COUNTERS))
    must({client.read() for _ in COUNTERS} == {f":{UNITS}"}, "the counters were not filled")
    wait("asia-pac may sell alone", lambda: set(figures(far, "alone")) == {ALONE})
    lost.kill()
    distkv(f"127.0.0.1:{home.http}", "region drop asia-pac --keyspace shop --yes")
    for each in (client, connect(other)):
        wait("that much is frozen", lambda each=each: set(figures(each, "frozen")) == {ALONE})


def rights_and_audit(home):
    client = connect(home)
    users = {"writer": ["keyspace=shop", "~*", "+@read", "+@write"],
             "partial": ["keyspace=shop", "~cart:*", "+admin|keyspace"],
             "stranger": ["keyspaces=default", "~*", "+admin|keyspace"],
             "manager": ["keyspace=shop", "~*", "+admin|keyspace"]}
    for user, rules in users.items():
        said = client.ask(["ACL", "SETUSER", user, "on", ">pw", *rules])
        must(said == "+OK", said)
    one = {"release": [{"name": {"text": COUNTERS[0]}, "units": ALONE}]}
    for user in ("writer", "partial", "stranger"):
        expect(f"the user {user} may neither list nor release",
               [post_release(home, body, user)[0] for body in ({}, one)] == [403, 403])
    expect("all units are still frozen", set(figures(client, "frozen")) == {ALONE})

    status, page = post_release(home, one, "manager")
    expect("the keyspace's manager releases a counter",
           (status, page.get("released")) == (200, one["release"]))
    acts = [entry for entry in json.loads(http(home.http, "/v1/audit")[1])["entries"]
            if entry["user"] == "manager" and entry["kind"] == "act"]
    must(len(acts) == 1, f"the manager has acted once, but the audit log has {acts}")
    expect(f"the audit log has the region, the counter and its units ({acts[0]['what']})",
           "asia-pac" in acts[0]["what"] and json.loads(acts[0]["object"]) == {"keyspace": "shop", **one})


def two_operators(home, other):
    must(post_release(home, {})[1]["next"], "one page lists all counters, so this test needs more of them")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        said = list(pool.map(lambda node: says(node.http, "region release asia-pac --keyspace shop --yes"),
                             (home, other)))
    expect(f"two operators release at once ({[text.splitlines()[-1] for text in said]})",
           all("Released the frozen units" in text or "has no frozen units" in text for text in said))
    clients = [connect(home), connect(other)]
    for client in clients:
        wait("nothing is frozen", lambda client=client: set(figures(client, "frozen")) == {0})
    wait("the two regions hold each unit once",
         lambda: set(map(sum, zip(*(figures(client, "here") for client in clients)))) == {UNITS})
    for counter in COUNTERS[::300]:
        must(clients[0].ask(["BCOUNTER", "DECRBY", counter, str(UNITS)]) == ":0", f"{counter} lacks units")
        said = clients[1].ask(["BCOUNTER", "DECRBY", counter, "1"])
        expect(f"all units of {counter} are sold, and no more ({said})", said.startswith("-SOLDOUT"))


def main():
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        home, other, lost = start_regions(stack, folder, 1)
        freeze(home, other, lost)
        rights_and_audit(home)
        two_operators(home, other)


if __name__ == "__main__":
    main()
