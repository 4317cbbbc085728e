#!/usr/bin/env python3
"""A planet on this machine, beside what it is measured by: what `./dev bench planet` prints.

    tools/bench/bench_planet.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]
                                [--space-for SECONDS] [--space-rate N]

Three regions in one process (`distkv dev`), with distances where the row says so. The rows on
levels and caches use three nodes of one region (levels.py). Every figure is the
median of N runs that alternate between the two. The rows on visibility are about time: how long after
a write in us-east was begun asia-pac shows it, less what light and cables need. The last row is about
space (active.py). Exit code 1 when a target is missed.
"""
import json
import multiprocessing
import random
import socket
import statistics
import subprocess
import sys
import threading
import time

import active
import levels
from bench_cluster import Redis, Servers, Table, options
from real_nodes import PROGRAM, Redis as Client, free_ports

REGIONS = ("us-east", "eu-west", "asia-pac")
ONE_WAY_MS = 72  # From us-east to asia-pac, as `distkv dev` has it.
PIPELINE = ("--pipeline", 16)
MIX = ("--workload", "read=95,update=5", "--keys", 10_000, "--load", *PIPELINE)
BEHIND_MS_MAX = 30
READY_WITHIN = 60


def free_row():
    """The first of twenty free ports in a row, with as many ten thousand behind for peers."""
    while True:
        first = random.randrange(20_000, 30_000, 20)
        sockets = [socket.socket() for _ in range(40)]
        try:
            for i, one in enumerate(sockets):
                one.bind(("127.0.0.1", first + i % 20 + 10_000 * (i // 20)))
            return first
        except OSError:
            continue
        finally:
            for one in sockets:
                one.close()


class Dev(Servers):
    """`distkv dev`: a planet, or one node. Redis does not wait for its replicas either."""

    def __init__(self, *words, acknowledge="async"):
        super().__init__()
        resp = free_row()
        http = resp + 10
        ready = self.folder / "ready.json"
        self.spawn(PROGRAM, "dev", "--data", self.folder / "data", "--resp", resp, "--http", http,
                   "--ready-file", ready, *words)
        self.http = http
        self.wait_for(ready.exists)
        self.all = [f"127.0.0.1:{resp + i}" for i in range(1 if "--nodes" in words else 3)]
        self.endpoints = self.all
        for setting in ("journal=0s", "history=0s"):  # As on a server.
            self.ask("keyspace", "set", "default", setting)
        if len(self.all) > 1:
            self.ask("keyspace", "set", "default", f"acknowledge={acknowledge}", "--yes")
            self.wait_for(self.is_everywhere)

    def ask(self, *words):
        """Runs `distkv WORDS` against it, and returns the JSON."""
        return json.loads(subprocess.run([PROGRAM, *words, "--json", "--at", f"127.0.0.1:{self.http}"],
                                         capture_output=True, check=True).stdout)

    @staticmethod
    def wait_for(condition):
        due = time.monotonic() + READY_WITHIN
        while not condition():
            if time.monotonic() > due:
                sys.exit(f"distkv dev is not ready after {READY_WITHIN} s")
            time.sleep(0.2)

    def is_everywhere(self):
        """Each region answers by itself, because it has a copy of every partition."""
        asked = subprocess.run(["curl", "-s", "-m", "2", f"http://127.0.0.1:{self.http}/stats"],
                               capture_output=True, check=False)
        regions = json.loads(asked.stdout or '{"regions":[]}')["regions"]
        return len(regions) == 3 and all(each["total_records"] is not None for each in regions)

    def at(self, region):
        """Clients are there from now on."""
        self.endpoints = self.all if region is None else [self.all[REGIONS.index(region)]]
        return self


class Replicated(Redis):
    """Three servers of which two copy the first. Writes to the copies stay there, which is less work
    than sending them to the first would be."""

    def __init__(self):
        super().__init__()
        first = self.endpoints[0].rsplit(":", 1)[1]
        for port in free_ports(2):
            (self.folder / str(port)).mkdir()
            self.spawn("redis-server", "--port", port, "--replicaof", "127.0.0.1", first,
                       "--replica-read-only", "no", "--appendonly", "yes", "--appendfsync", "always",
                       "--save", "", "--dir", self.folder / str(port))
            self.endpoints.append(f"127.0.0.1:{port}")
        time.sleep(2)


def beside_redis(table):
    ours, theirs = Dev("--wan", "none"), Replicated()
    try:
        table.compare("95 % reads at session level, 3 regions, Redis", 0.8, ours, theirs, *MIX)
    finally:
        ours.end()
        theirs.end()


def beside_one_region(table):
    ours, theirs = Dev("--wan", "none"), Dev("--nodes", "1")
    try:
        words = ("--workload", "get", "--keys", 10_000, *PIPELINE)
        for servers in (ours.at("us-east"), theirs):
            servers.load(*words, "--load", "--for", "1s")
        ours.at("eu-west")
        table.compare("GET at session level, a region that follows", 0.9, ours, theirs, *words)
        table.compare("GET at eventual level, a region that follows", 0.9, ours, theirs, *words,
                      "--any-replica")
        ours.at("us-east")
        table.compare("SET with two regions that follow", 0.6, ours, theirs, "--workload", "set",
                      *PIPELINE)
    finally:
        ours.end()
        theirs.end()


def write_numbers(port, keyspace, until):
    """Writes when it does so, a hundred times a second."""
    here = Client(port)
    here.ask(["SELECT", keyspace])
    while time.monotonic() < until:
        here.ask(["SET", "probe", str(time.monotonic_ns())])
        time.sleep(0.01)


def write_steadily(port, keyspace, until):
    """Twenty clients take turns, at 2,000 writes a second. Each waits for its answer in its next turn."""
    clients = [Client(port) for _ in range(20)]
    for client in clients:
        client.send(["SELECT", keyspace])
    began = time.monotonic()
    for turn in range(int(2000 * (until - began))):
        time.sleep(max(0, began + turn / 2000 - time.monotonic()))
        client = clients[turn % len(clients)]
        assert client.read() == "+OK"
        client.send(["SET", f"key:{random.randrange(100_000):012}", random.randbytes(100).decode("latin-1")])


def how_late(table, keyspace="default"):
    """Of writes under load: from when each was begun to when it is first seen far away."""
    what = ("" if keyspace == "default" else "active: ") + "visible in asia-pac, 2,000 writes a second"
    if table.options.only not in what:
        return
    planet = Dev("--wan", "real")
    try:
        ports = [int(each.rsplit(":", 1)[1]) for each in planet.all]
        seconds = table.options.seconds * table.options.repeat
        until = time.monotonic() + seconds
        load = multiprocessing.Process(target=write_steadily, args=(ports[0], keyspace, until))
        writer = threading.Thread(target=write_numbers, args=(ports[0], keyspace, until))
        far = Client(ports[2])
        far.ask(["SELECT", keyspace])
        far.ask(["CONSISTENCY", "eventual"])
        load.start()
        writer.start()
        late, last = [], None
        while time.monotonic() < until:
            seen = far.ask(["GET", "probe"])
            if seen.isdigit() and seen != last:
                late.append((time.monotonic_ns() - int(seen)) / 1e6 - ONE_WAY_MS)
                last = seen
            time.sleep(0.0005)
        load.join()
        writer.join()
        assert load.exitcode == 0, "the load has failed"
    finally:
        planet.end()
    late.sort()
    p50, p99 = late[len(late) // 2], late[len(late) * 99 // 100]
    table.add_time(f"{what}: beyond the {ONE_WAY_MS} ms of the way, median", p50)
    table.add_time(f"{what}: the same at p99", p99, BEHIND_MS_MAX)


def near_and_far(table):
    """A client in each region reads: at its own copy, and at the home."""
    what = "reads from the nearest copy"
    if table.options.only not in what:
        return
    planet = Dev("--wan", "real", acknowledge="semi-sync")

    def median_ms(endpoint, level):
        client, took = Client(int(endpoint.rsplit(":", 1)[1])), []
        assert client.ask(["SET", "probe", "here"]) == "+OK"
        for _ in range(7 * table.options.repeat):
            began = time.monotonic()
            assert client.ask(["WITH", level, "GET", "probe"]) == "here"
            took.append(1000 * (time.monotonic() - began))
        return statistics.median(took)

    try:
        near, far = ([median_ms(each, level) for each in planet.all] for level in ("session", "strong"))
    finally:
        planet.end()
    table.add_bounded(f"{what}: ms, in the slowest region", max(near), 1, True)
    table.add_bounded(f"{what}: % less time than from the home", 100 - 100 * sum(near) / sum(far), 70, False)


def main():
    table = Table(options(__doc__, active.add_options))
    beside_redis(table)
    beside_one_region(table)
    levels.measure(table)
    active.measure(table, Dev("--wan", "none"))
    near_and_far(table)
    how_late(table)
    how_late(table, "shared")
    active.measure_far(table, Dev("--wan", "real"))
    active.measure_space(table)
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
