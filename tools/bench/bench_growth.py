#!/usr/bin/env python3
"""A keyspace that begins with one partition, and splits: what `./dev bench growth` prints.

    tools/bench/bench_growth.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]

All servers have default settings. The idle home is the first of three nodes in three regions, watched for a
minute. Pauses are the longest wait of one client at the home of `distkv dev`. The rows on reactors are rates
for each second of CPU in the busiest thread, as in `./dev bench cores`. The other figures are medians
of N runs. Exit code 1 when a target is missed.
"""
import contextlib
import os
import pathlib
import re
import statistics
import sys
import tempfile
import time

from bench_cluster import DistKv, Table, options
from bench_cores import CLIENTS, KEYS, measure
from bench_failover import Writer, settle
from bench_planet import Dev
from bench_txn import BULLMQ, application, compare, install_clients
from many_nodes import cpu_seconds
from real_nodes import distkv, start_regions

MINUTE = 60
SETS = ("--workload", "set", "--keys", KEYS, "--pipeline", 16)


@contextlib.contextmanager
def running(servers):
    try:
        yield servers
    finally:
        servers.end()


def node_with(reactors):
    os.environ["DISTKV_NODE_REACTORS"] = str(reactors)
    node = DistKv(1)
    del os.environ["DISTKV_NODE_REACTORS"]
    return node


def bullmq(table):
    install_clients()
    compare(table, DistKv(1), [
        ("BullMQ in database 0, in 1", 0.95, (application, BULLMQ, 0), (application, BULLMQ, 1))])


def idle_home(table):
    def used(node):
        counts = pathlib.Path(f"/proc/{node.process.pid}/io").read_text()
        return cpu_seconds(node), int(re.search(r"^write_bytes: (\d+)", counts, re.MULTILINE)[1])

    with contextlib.ExitStack() as stack:
        home, *_ = start_regions(stack, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), 1)
        before = used(home)
        time.sleep(MINUTE)
        seconds, written = (now - then for now, then in zip(used(home), before))
    table.add_bounded("an idle home: % of a core", 100 * seconds / MINUTE, 1.5, is_upper=True)
    table.add_bounded("an idle home: MB written in a minute", written / 1e6, 2, is_upper=True)


def writes_during_splits(table):
    """The load is short, so that it ends before the keyspace has all its partitions."""
    turns = []
    for _ in range(table.options.repeat):
        with running(DistKv(3)) as nodes:
            nodes.load(*SETS, "--load", "--for", "1s")
            before = nodes.load(*SETS, "--for", "2s")
            distkv(f"127.0.0.1:{nodes.nodes[0].http}", "keyspace set default partitions=64")
            turns.append((nodes.load(*SETS, "--for", "2s"), before))
    table.add("writes during splits, before", 0.7, *zip(*turns))


def pause_of_a_split(table):
    def longest_wait(planet, *words):
        writer = Writer(settle(planet).all[0])
        planet.ask(*words)
        return max(writer.stop_after(8))

    turns = []
    for _ in range(table.options.repeat):
        with running(Dev("--wan", "real", acknowledge="semi-sync")) as planet:
            turns.append([longest_wait(planet, "keyspace", "set", "default", setting, "--wait")
                          for setting in ("partitions=2", "home=eu-west")])
    split, move = map(statistics.median, zip(*turns))
    table.add_time("the pause of a split", split)
    table.add_bounded("the same, times that of moving the home", split / move, 1.5, is_upper=True)


def compare_busiest_threads(table, what, ours, theirs, *words):
    turns = [[measure(each, *words, "--for", f"{table.options.seconds}s")[0] for each in (ours, theirs)]
             for _ in range(table.options.repeat)]
    table.add(what, 0.9, *zip(*turns))


def sets_on_many_reactors(table):
    words = (*SETS, "--clients", 16 * CLIENTS)
    with running(node_with(16)) as grown, running(node_with(16).split(64)) as fixed:
        grown.load(*words, "--for", f"{MINUTE}s")
        compare_busiest_threads(table, "SET on 16 reactors after a minute, 64 partitions", grown, fixed,
                                *words)


def gets_in_one_partition(table):
    words = ("--workload", "get", "--keys", KEYS, "--pipeline", 16, "--clients", 4 * CLIENTS)
    with running(node_with(4).split(1)) as four, running(node_with(1)) as one:
        for each in (four, one):
            each.load(*words, "--load", "--for", "1s")
        compare_busiest_threads(table, "GET in one partition: 4 reactors, 1", four, one, *words)


def main():
    table = Table(options(__doc__))
    only, table.options.only = table.options.only, ""
    for rows in (bullmq, idle_home, writes_during_splits, pause_of_a_split, sets_on_many_reactors,
                 gets_in_one_partition):
        if only in rows.__name__:
            rows(table)
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
