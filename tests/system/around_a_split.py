#!/usr/bin/env python3
"""A split changes speed, not answers. Exit code 1 on failure.

    tests/system/around_a_split.py [CHECK...]

Each check gets a new node with four reactors, and uses its database 0. It runs once while that has its one
partition. Then it runs again and again while the partitions split, and once more afterwards.
"""
import contextlib
import functools
import json
import os
import subprocess
import sys
import threading

import queues
import same_as_redis
from real_nodes import PATIENCE, ROOT, Redis, distkv, expect, http, start_nodes

PARTITIONS_AT_LAST = 32
LISTING = ROOT / "tests/clients/listing"


def grammars(node):
    same_as_redis.compare_grammars("four reactors", node.resp, "150")


@functools.cache
def stories_for_database_0():
    with contextlib.ExitStack() as stack:
        return [story for story in same_as_redis.stories_in_redis(stack)
                if story.database == "0" and not story.needs_one_reactor()]


def stories(node):
    same_as_redis.compare_stories("four reactors", stories_for_database_0(), [node], is_spread=True)


def applications(node):
    """BullMQ, Redlock, rate-limit-redis and connect-redis. They go on until they read a line."""
    subprocess.run(["node", ROOT / "tests/clients/applications/main.js", str(node.resp)], input=b"on\n",
                   check=True)


def job_queues(node):
    with contextlib.ExitStack() as stack:
        queues.run_all(stack, node, node)


def listing(node):
    """Programs whose scripts search for the keys that they delete."""
    for words in (["/usr/bin/python3", LISTING / "channel_layer.py"], ["php", LISTING / "object_cache.php"]):
        subprocess.run([*words, str(node.resp)], check=True, timeout=PATIENCE)


def partitions_of(node):
    return json.loads(http(node.http, "/v1/keyspaces/default")[1])["partitions"]


def run_around_splits(check, node):
    def run():
        before = partitions_of(node)
        Redis(node.resp).ask(["FLUSHALL"])
        check(node)
        return before, partitions_of(node)

    expect(f"{check.__name__}, in one partition", run() == (1, 1))
    splits = threading.Thread(target=distkv, daemon=True, args=(
        f"127.0.0.1:{node.http}", f"keyspace set default partitions={PARTITIONS_AT_LAST} --wait"))
    splits.start()
    runs = []
    while splits.is_alive():
        runs.append(run())
    expect(f"{check.__name__}, during splits: {runs}", any(before < after for before, after in runs))
    expect(f"{check.__name__}, after them", run() == (PARTITIONS_AT_LAST, PARTITIONS_AT_LAST))


if __name__ == "__main__":
    os.environ["DISTKV_NODE_REACTORS"] = "4"
    checks = {check.__name__: check for check in (grammars, stories, applications, job_queues, listing)}
    for name in sys.argv[1:] or checks:
        with contextlib.ExitStack() as running:
            run_around_splits(checks[name], *start_nodes(running, 1))
