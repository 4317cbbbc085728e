#!/usr/bin/env python3
"""One node beside today's servers of the Redis protocol: what `./dev bench peers` prints.

    tools/bench/bench_peers.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]

DistKV has its default settings. Each peer syncs its log before it answers, as DistKV does. The load
is redis-benchmark: 50 clients, 100,000 keys, values of 100 bytes. Every figure is the median of N
runs that alternate between the two. Only the rows "cold GET" have targets.

The first peer is Debian's Redis. micromamba installs the others from conda-forge into build/peers;
without it they are skipped.
"""
import random
import re
import shutil
import subprocess

from bench_cluster import DistKv, Redis, Servers, Table, options
from bench_redis import NUMBER, VALUE, Benchmarked
from real_nodes import ROOT, Redis as Client, free_ports, is_free, wait

KEYS = 100_000  # As many as Benchmarked draws from.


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


def beside(table, name, make):
    rows = {f"{words[0]}, pipeline {depth}, {name}": ("-P", depth, *words)
            for words in (("SET", "key:" + NUMBER, VALUE), ("GET", "key:" + NUMBER))
            for depth in (1, 16)}
    if not any(table.options.only in what for what in rows):
        return
    both = [Benchmarked(DistKv(1)), Benchmarked(make())]
    try:
        for one in both:
            one.send(("SET", f"key:{number:012}", VALUE) for number in range(KEYS))
        for what, words in rows.items():
            table.compare(what, 0, *both, *words)
    finally:
        for one in both:
            one.servers.end()


def cold_reads(table, program):
    """1 GB of values, through 96 MiB of caches. The kernel's page cache holds all files."""
    if table.options.only not in "cold GET":
        return
    both = [DistKv(1, more='[memory]\ncache = "64MiB"\nkeys = "32MiB"\n'),
            Kvrocks(program, "--rocksdb.block_cache_size", 96)]
    try:
        for one in both:
            rng, client = random.Random(1), Client(int(one.endpoints[0].split(":")[1]))
            for first in range(0, 1_000_000, 1000):
                client.ask(["MSET", *(word for number in range(first, first + 1000)
                                      for word in (f"key:{number:012}", rng.randbytes(500).hex()))])
        for depth, target in ((1, 1.1), (16, 1.0)):
            table.compare(f"cold GET, pipeline {depth}, Kvrocks", target, *map(Benchmarked, both),
                          "-r", 1_000_000, "-P", depth, "GET", "key:" + NUMBER)
    finally:
        for one in both:
            one.end()


def main():
    table = Table(options(__doc__))
    for name, program, kind in (("Redis", "redis-server", Redis),
                                ("Redis", from_conda("redis-server"), Redis),
                                ("Valkey", from_conda("valkey-server"), Redis),
                                ("Kvrocks", from_conda("kvrocks"), Kvrocks)):
        if program is None:
            print(f"skipped: {name} from conda-forge needs micromamba")
        else:
            beside(table, f"{name} {version_of(program)}", lambda: kind(program))
            if kind is Kvrocks:
                cold_reads(table, program)


if __name__ == "__main__":
    main()
