#!/usr/bin/env python3
"""The CPU that applications cost, beside Redis: what `./dev bench applications` prints.

    tools/bench/bench_applications.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]

One node with default settings, and Redis with appendfsync always. BullMQ, Sidekiq and a rate limiter use
database 1, which has one partition. Their CPU includes the five seconds after the load, in which DistKV
removes old versions. SCAN reads a million keys of 100 bytes in database 0, once the servers are idle.
Every figure is the median of N runs that alternate between the two. Exit code 1 when a target is missed.
"""
import contextlib
import statistics
import sys
import time

from bench_cluster import DistKv, Redis, Table, options
from bench_peers import from_conda, version_of
from bench_redis import VALUE, Benchmarked
from bench_stalls import AFTERMATH
from bench_txn import BULLMQ, application, install_clients
from real_nodes import ROOT, Redis as Client, must, wait

KEYS = 1_000_000
APPLICATIONS = (("a job of BullMQ", BULLMQ),
                ("a job of Sidekiq", ("ruby", ROOT / "tests/clients/sidekiq_load.rb")),
                ("a rate limiter's count", ("node", ROOT / "tests/clients/rate_limit_load.js")))


def run_application(servers, command, seconds):
    """Returns how many jobs or requests it has done."""
    done = len(application(command, 1, [servers.port], seconds)["took_ms"])
    time.sleep(AFTERMATH)
    return done


def scan(servers, count):
    client, cursor, keys = Client(servers.port), None, set()
    while cursor != "0":
        _, cursor, (_, *page) = client.ask(["SCAN", cursor or "0", "COUNT", str(count)])
        keys.update(page)
    must(len(keys) == KEYS, f"SCAN has found {len(keys)} keys")
    return KEYS


def is_idle(servers):
    before = servers.cpu_seconds()
    time.sleep(AFTERMATH)
    return servers.cpu_seconds() - before < 0.05 * AFTERMATH


class Pair(contextlib.AbstractContextManager):
    """A new node and a new Redis, so that no row pays for the compactions of another."""

    def __init__(self, table, redis):
        self.table = table
        self.servers = {"DistKV": DistKv(1), f"Redis {version_of(redis)}": Redis(redis)}

    def __exit__(self, *_):
        for one in self.servers.values():
            one.end()

    def compare(self, what, most, load, *arguments):
        def cpu_us(one):
            before = one.cpu_seconds()
            done = load(one, *arguments)
            return 1e6 * (one.cpu_seconds() - before) / done

        turns = [list(map(cpu_us, self.servers.values())) for _ in range(self.table.options.repeat)]
        ours, theirs = map(statistics.median, zip(*turns))
        for who, each in zip(self.servers, (ours, theirs)):
            self.table.add_figure(f"{what}: CPU us, {who}", each)
        self.table.add_bounded(f"{what}: times Redis's CPU", ours / theirs, most, is_upper=True)


def main():
    table = Table(options(__doc__))
    install_clients()
    redis = from_conda("redis-server") or "redis-server"
    for what, command in APPLICATIONS:
        if table.options.only in what:
            with Pair(table, redis) as pair:
                pair.compare(what, 2, run_application, command, table.options.seconds)
    scans = {what: count for count in (100, 1000)
             if table.options.only in (what := f"a key of SCAN COUNT {count}")}
    if scans:
        with Pair(table, redis) as pair:
            for one in pair.servers.values():
                Benchmarked(one).send(("SET", f"key:{n:012}", VALUE) for n in range(KEYS))
                wait("the server is idle", lambda one=one: is_idle(one))
            for what, count in scans.items():
                pair.compare(what, 8, scan, count)
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
