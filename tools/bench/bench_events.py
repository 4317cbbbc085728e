#!/usr/bin/env python3
"""The journal, feeds, backups, imports and event streams: what `./dev bench events` prints.

    tools/bench/bench_events.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]

One node serves redis-benchmark: 50 clients, values of 100 bytes. Every figure is the median of N
runs that alternate with those of its yardstick. Exit code 1 when a ratio is below its target.
The rows that move all keys stand beside the SETs that make as many, at pipeline 16. The row of the
feed's delay has 100 ms divided by the median delay.
"""
import concurrent.futures
import re
import socket
import statistics
import subprocess
import sys
import threading
import time

from bench_cluster import DistKv, Redis, Table, options
from bench_redis import NUMBER, VALUE, Benchmarked
from real_nodes import PROGRAM, Redis as Client

SET = "SET", "key:" + NUMBER, VALUE
KEYS = 300_000
DISTINCT = "-P", "16", "-r", "1000000000"


class One(Benchmarked):
    """One node, whose default keyspace has these settings."""

    def __init__(self, *settings, flags=()):
        super().__init__(DistKv(1), *flags)
        if settings:
            self.ask("keyspace", "set", "default", *settings)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.servers.end()

    def ask(self, *words):
        subprocess.run([PROGRAM, *map(str, words), "--at", f"127.0.0.1:{self.servers.nodes[0].http}"],
                       check=True, capture_output=True)

    def timed(self, work):
        """Returns the report of work that handles each of the keys once."""
        began, before = time.monotonic(), self.servers.cpu_seconds()
        work()
        return {"per_second": KEYS / (time.monotonic() - began), "p99_ms": 0,
                "cpu_us": 1e6 * (self.servers.cpu_seconds() - before) / KEYS}

    def read_feed(self, cursor):
        """It parses only the head of each reply, so that the node sets the pace."""
        with socket.create_connection(("127.0.0.1", self.port)) as link:
            left = KEYS
            while left > 0:
                link.sendall(f"FEED FROM {cursor} COUNT 5000 BLOCK 1000\r\nPING\r\n".encode())
                reply = bytearray()
                while not reply.endswith(b"+PONG\r\n"):
                    reply += link.recv(1 << 20) or sys.exit("the node has closed a connection")
                head = re.search(rb"cursor\r\n.*\n(\w+)\r\n(?s:.*?)changes\r\n\*(\d+)", reply[:400])
                cursor, left = (head or sys.exit(reply[:400]))[1].decode(), left - int(head[2])


def journal_costs(*settings):
    with One("journal=1h", *settings) as ours, One() as theirs:
        return [side.load(*SET, "--for", "3s") for side in (ours, theirs)]


def audit_costs():
    """An audited keyspace cannot split, so it must name its number of partitions."""
    return journal_costs("partitions=1", "audit=on")


def feed_catches_up():
    with One("journal=1h", flags=DISTINCT) as node:
        cursor = Client(node.port).ask(["FEED", "FROM", "now"])[2]
        written = node.run(KEYS, SET)
        return node.timed(lambda: node.read_feed(cursor)), written


def feed_delays():
    with One("journal=1h") as node:
        reader, writer, took_ms = Client(node.port), Client(node.port), []
        cursor = reader.ask(["FEED", "FROM", "now"])[2]
        for turn in range(50):
            reader.send(["FEED", "FROM", cursor, "BLOCK", "5000"])
            time.sleep(turn / 1000)
            writer.ask(["SET", "key", VALUE])
            began = time.monotonic()
            cursor = reader.read()[2]
            took_ms.append(1000 * (time.monotonic() - began))
        return [{"per_second": 1000 / median, "p99_ms": longest, "cpu_us": 0}
                for median, longest in ((statistics.median(took_ms), max(took_ms)), (100, 0))]


def writes_during_a_base():
    with One("journal=1h") as node:
        Benchmarked(node.servers, *DISTINCT).run(3 * KEYS, SET)
        quiet = node.load(*SET, "--for", "2s")
        ended = threading.Event()

        def back_up():
            while not ended.is_set():
                node.ask("backup", "run", node.servers.folder / "place", "--keyspace", "default", "--full")

        runner = concurrent.futures.ThreadPoolExecutor().submit(back_up)
        try:
            return node.load(*SET, "--for", "2s"), quiet
        finally:
            ended.set()
            runner.result()


def restores():
    with One(flags=DISTINCT) as old, One() as new:
        written = old.run(KEYS, SET)
        old.ask("backup", "run", old.servers.folder / "place", "--keyspace", "default")
        return new.timed(lambda: new.ask("restore", old.servers.folder / "place")), written


def imports():
    redis = Benchmarked(Redis(), *DISTINCT)
    try:
        redis.run(KEYS, SET)
        Client(redis.port).ask(["SAVE"])
        with One() as ours, One(flags=DISTINCT) as theirs:
            file = redis.servers.folder / "dump.rdb"
            return (ours.timed(lambda: ours.ask("import", file, "--into", "default")),
                    theirs.run(KEYS, SET))
    finally:
        redis.servers.end()


def indexes():
    """The time ends when the index has the last write."""
    with One("journal=1h", flags=DISTINCT) as node, One(flags=DISTINCT) as other:
        node.ask("index", "create", "terms", "--field", "term")
        client = Client(node.port)

        def write_and_wait():
            node.run(KEYS, ("HSET", "key:" + NUMBER, "term", NUMBER))
            client.ask(["HSET", "last", "term", "-1"])
            while "last" not in str(client.ask(["INDEX", "terms", "-1", "-1"])):
                pass

        return node.timed(write_and_wait), other.run(KEYS, ("ZADD", "terms", NUMBER, "key:" + NUMBER))


def compare(table, what, target, words, yardstick):
    """Each side has a new node, so that neither pays for the compactions of the other."""
    if table.options.only not in what:
        return
    sides = [(Benchmarked(DistKv(1)), words), (Benchmarked(DistKv(1)), yardstick)]
    try:
        turns = [[side.load(*its, "--for", f"{table.options.seconds}s") for side, its in sides]
                 for _ in range(table.options.repeat)]
        table.add(what, target, *zip(*turns))
    finally:
        for side, _ in sides:
            side.servers.end()


def main():
    table = Table(options(__doc__))
    for what, target, measure in (("SET with a journal, without", 0.75, journal_costs),
                                  ("SET with the audit, without", 0.65, audit_costs),
                                  ("a feed catches up, SET", 2, feed_catches_up),
                                  ("a feed's delay, 100 ms", 1, feed_delays),
                                  ("SET during a base, without", 0.7, writes_during_a_base),
                                  ("a restore, SET", 2, restores),
                                  ("an import of an RDB, SET", 0.8, imports),
                                  ("HSET until it is indexed, ZADD", 0.5, indexes)):
        if table.options.only in what:
            table.add(what, target, *zip(*(measure() for _ in range(table.options.repeat))))
    # An id is as long as a UUID, and as random. Fewer numbers would repeat, and append nothing.
    compare(table, "EAPPEND, beside XADD", 0.8, ("EAPPEND", "stream", "ANY", 3 * NUMBER, "type", VALUE),
            ("XADD", "stream", "*", "field", VALUE))
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
