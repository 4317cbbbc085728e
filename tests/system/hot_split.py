#!/usr/bin/env python3
"""A partition splits by itself while 512 clients write to it as fast as they can. Exit code 1 on failure.

The clients leave its reactor no time, so the twin catches up only if the writes take rests (decision 75).
The simulator cannot show that, because work takes no time there.
"""
import contextlib
import os
import pathlib
import re
import subprocess
import tempfile
import time

from real_nodes import PROGRAM, Node, Redis, expect, free_ports, says, wait

LOAD = "bench kv --workload set --keys 100000 --pipeline 16 --clients 512 --for 180s"
COUNTERS = ("a", "b")  # In the upper and in the lower half of the slots.


def has_split(node):
    return int(re.search(r"^partitions +(\d+)", says(node.http, "keyspace describe default"), re.M)[1]) > 1


def judge(stack, folder):
    os.environ["DISTKV_NODE_REACTORS"] = "16"
    node = Node(1, folder, folder / "data", free_ports(3), [])
    node.start()
    stack.callback(node.kill)
    node.wait_until_ready()
    load = stack.enter_context(subprocess.Popen(
        [PROGRAM, *LOAD.split(), "--endpoints", f"127.0.0.1:{node.resp}"], stdout=subprocess.DEVNULL))
    stack.callback(load.kill)
    client, rounds = Redis(node.resp), 0
    while not has_split(node) and load.poll() is None:
        rounds += 1
        for key in COUNTERS:
            answer = client.ask(["INCR", key])
            if answer != f":{rounds}":
                expect(f"increment {rounds} of {key} counts once, but it answers {answer}", False)
        time.sleep(1)
    expect("the partition splits before its load ends", load.poll() is None)
    load.kill()
    expect("both halves have their counters",
           [client.ask(["GET", key]) for key in COUNTERS] == [str(rounds)] * len(COUNTERS))
    wait("the halves count the keys that they have", lambda: (
        client.ask(["DBSIZE"]) == f":{len(client.ask(['KEYS', '*'])) - 1}"))


if __name__ == "__main__":
    with contextlib.ExitStack() as resources:
        judge(resources, pathlib.Path(resources.enter_context(tempfile.TemporaryDirectory())))
