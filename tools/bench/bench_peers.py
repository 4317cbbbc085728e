#!/usr/bin/env python3
"""One node beside today's servers of the Redis protocol: what `./dev bench peers` prints.

    tools/bench/bench_peers.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]

DistKV has its default settings. Each peer syncs its log before it answers, as DistKV does. The load
is redis-benchmark: 50 clients, a million keys, values of 100 bytes. Every figure is the median of N
runs that alternate between all servers. The yardstick is the fastest peer; for "cold GET" it is Kvrocks.

micromamba installs the peers from conda-forge into build/peers. Without it, Debian's Redis is the only one.
"""
import contextlib
import functools
import random
import re
import shutil
import subprocess
import sys

from bench_cluster import BareLoop, DistKv, Redis, Servers, Table, median, options
from bench_redis import NUMBER, VALUE, Benchmarked
from real_nodes import ROOT, Redis as Client, free_ports, is_free, wait

KEYS = 1_000_000
KEY = "key:" + NUMBER
# The ratio that is wanted at each depth of the pipeline.
WORK = (("SET", ("SET", KEY, VALUE), {1: 0.9, 16: 0.9}),
        ("GET, some keys missing", ("GET", KEY), {1: 1.0, 16: 1.0}),
        ("SET with EX", ("SET", KEY, VALUE, "EX", 1000), {16: 0.6}),
        ("INCR", ("INCR", KEY), {16: 0.5}),
        ("HSET", ("HSET", "hash", KEY, VALUE), {16: 0.55}),
        ("LPUSH", ("LPUSH", "list", VALUE), {16: 0.7}),
        ("XADD", ("XADD", "stream", "*", "field", VALUE), {16: 0.5}),
        ("ZADD into one large set", ("ZADD", "zset", NUMBER, KEY), {16: 0.5}))


class Kvrocks(Servers):
    def __init__(self, program, *flags):
        super().__init__()
        port = free_ports(1)[0]
        self.endpoints = [f"127.0.0.1:{port}"]
        self.spawn(program, "--port", port, "--dir", self.folder, "--rocksdb.write_options.sync", "yes",
                   *flags)
        wait("Kvrocks listens", lambda: not is_free(port))


def from_conda(package):
    """Returns the program of that name; None if it cannot be installed."""
    prefix = ROOT / "build" / "peers" / package
    if not prefix.exists() and shutil.which("micromamba"):
        subprocess.run(["micromamba", "create", "-q", "-y", "-p", prefix, "-c", "conda-forge", package],
                       stdout=subprocess.DEVNULL, check=True)
    return prefix / "bin" / package if prefix.exists() else None


def version_of(program):
    said = subprocess.run([program, "--version"], capture_output=True, text=True, check=True)
    return re.search(r"\d+\.\d+", said.stdout)[0]


def fill(one):
    """Sets about 86 % of the keys. Kvrocks syncs for each command of a pipeline, so it gets long MSETs."""
    if isinstance(one.servers, Kvrocks):
        one.run(2 * KEYS // 100, ("-r", KEYS, "MSET", *(KEY, VALUE) * 100))
    else:
        one.run(2 * KEYS, ("-r", KEYS, "-P", 64, "SET", KEY, VALUE))


def beside_all(table, peers):
    """Each command has new servers, so that none pays for the compactions of another."""
    for name, words, targets in WORK:
        rows = {depth: f"{name}, pipeline {depth}" for depth in targets}
        if not any(table.options.only in what for what in rows.values()):
            continue
        with contextlib.ExitStack() as stack:
            makers = {"ours": lambda: DistKv(1), **peers}
            if 1 in targets:  # The bare loop knows only these commands.
                makers["bare"] = lambda: BareLoop(1)
            servers = {}
            for who, make in makers.items():
                servers[who] = Benchmarked(make())
                stack.callback(servers[who].servers.end)
                if words[0] in ("GET", "SET"):
                    fill(servers[who])
            for depth, what in rows.items():
                turns = [[one.load("-r", KEYS, "-P", depth, *words, "--for", f"{table.options.seconds}s")
                          for one in servers.values()] for _ in range(table.options.repeat)]
                reports = dict(zip(servers, zip(*turns)))
                rates = {who: round(median(reports[who], "per_second")) for who in peers}
                fastest = max(rates, key=rates.get)
                table.add(what, targets[depth], reports["ours"], reports[fastest], reports.get("bare"),
                          peers=rates)


class PagedIn(Benchmarked):
    """Some kernels drop idle pages within a minute. The first server would then read the disk."""

    def load(self, *words):
        for table in self.servers.folder.rglob("*.sst"):
            with contextlib.suppress(FileNotFoundError):  # A compaction has removed it.
                table.read_bytes()
        return super().load(*words)


def cold_reads(table, program):
    """1 GB of values, through 96 MiB of caches. The kernel's page cache holds all files."""
    if table.options.only not in "cold GET":
        return
    both = [DistKv(1, more='[memory]\ncache = "64MiB"\nkeys = "32MiB"\n'),
            Kvrocks(program, "--rocksdb.block_cache_size", 96)]
    try:
        for one in both:
            rng, client = random.Random(1), Client(one.port)
            for first in range(0, 1_000_000, 1000):
                client.ask(["MSET", *(word for number in range(first, first + 1000)
                                      for word in (f"key:{number:012}", rng.randbytes(500).hex()))])
        for depth, target in ((1, 1.1), (16, 1.0)):
            table.compare(f"cold GET, pipeline {depth}, Kvrocks", target, *map(PagedIn, both),
                          "-r", 1_000_000, "-P", depth, "GET", "key:" + NUMBER)
    finally:
        for one in both:
            one.end()


def main():
    table = Table(options(__doc__))
    peers, kvrocks = {}, from_conda("kvrocks")
    for name, program, kind in (("Redis", from_conda("redis-server") or "redis-server", Redis),
                                ("Valkey", from_conda("valkey-server"), Redis),
                                ("Kvrocks", kvrocks, Kvrocks)):
        if program is None:
            print(f"skipped: {name} from conda-forge needs micromamba")
        else:
            peers[f"{name} {version_of(program)}"] = functools.partial(kind, program)
    beside_all(table, peers)
    if kvrocks:
        cold_reads(table, kvrocks)
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
