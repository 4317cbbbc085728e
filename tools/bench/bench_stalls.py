#!/usr/bin/env python3
"""How long a large request holds up other clients, and a crash all: what `./dev bench stalls` prints.

    tools/bench/bench_stalls.py [--only TEXT] [--json]

One node with default settings runs each case of tests/system/large.py, and so does Redis. Meanwhile,
and for five seconds more, another client sets and gets keys of all partitions. Its longest wait is wanted
to be at most 50 ms. Exit code 1 when a target is missed.
"""
import itertools
import multiprocessing
import subprocess
import sys
import time

import large
from bench_cluster import DistKv, Redis, Table, options
from bench_redis import NUMBER, VALUE
from real_nodes import Redis as Client

AFTERMATH = 5  # Seconds, until the old versions are trimmed.


def probe(port, pipe):
    client, longest = Client(port), 0
    for n in itertools.takewhile(lambda _: not pipe.poll(0.001), itertools.count()):
        began = time.monotonic()
        said = client.ask(["GET", f"other:{n - 1}"] if n % 2 else ["SET", f"other:{n}", "+OK"])
        longest = max(longest, time.monotonic() - began if said == "+OK" else float("inf"))
    pipe.send(longest)


def measure(case, servers, aftermath):
    """Returns how long the request takes, and the longest wait of the other client, in milliseconds."""
    try:
        port = servers.port
        steps = case(Client(port, patience=60), port)
        next(steps)
        here, there = multiprocessing.Pipe()
        multiprocessing.Process(target=probe, args=(port, there), daemon=True).start()
        time.sleep(0.1)
        began = time.monotonic()
        next(steps)
        took = time.monotonic() - began
        time.sleep(aftermath)
        here.send("end")
        longest = here.recv()
        list(steps)
        return 1000 * took, 1000 * longest
    finally:
        servers.end()


def open_after_kill():
    """Returns the longest of three starts. Each follows a load of another length."""
    servers, longest = DistKv(1), 0
    node = servers.nodes[0]
    try:
        for seconds in (7, 9, 11):
            with subprocess.Popen(["redis-benchmark", "-p", str(node.resp), "-P", "16", "-r", "1000000",
                                   "-n", "10000000", "SET", NUMBER, VALUE],
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as load:
                time.sleep(seconds)
                node.kill()
                load.kill()
            began = time.monotonic()
            node.start()
            servers.processes = [node.process]
            node.wait_until_ready()
            large.fill(Client(node.resp), ["MSET"], 500, lambda n: [str(n), "in every partition"])
            longest = max(longest, time.monotonic() - began)
        return 1000 * longest
    finally:
        servers.end()


def main():
    table = Table(options(__doc__))
    for case in large.CASES:
        if table.options.only in case.__doc__:
            ours, theirs = measure(case, DistKv(1), AFTERMATH), measure(case, Redis(), 0)
            table.add_time(f"{case.__doc__}: it takes", ours[0], theirs_ms=theirs[0])
            table.add_time(f"{case.__doc__}: others wait", ours[1], 50, theirs[1])
    if table.options.only in (what := "writes work again after kill -9 under load"):
        table.add_time(what, open_after_kill(), 3000)
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
