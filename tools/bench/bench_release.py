#!/usr/bin/env python3
"""Large requests and large values, beside release 1.0: what `./dev bench release` prints.

    tools/bench/bench_release.py [--beside PROGRAM] [--repeat N] [--only TEXT] [--json]

Each run has a new node with default settings. One connection writes 256 MiB in values of 8 KiB that do not
compress, 256 at a time. LTRIM and drain() are cases of tests/system/large.py, and their rate is in elements
or jobs. Every figure is the median of N runs that alternate between the two programs. Exit code 1 when a
ratio is below its target. The column of p99 has the time of the whole case.

The first run on a machine builds release 1.0, as `./dev test --upgrade` does.
"""
import os
import pathlib
import random
import subprocess
import sys
import time

import large
from bench_cluster import DistKv, Table, options
from bench_txn import install_clients
from real_nodes import PROGRAM, ROOT, Redis as Client

# The step release_1_0 of tools/steps.sh puts it there.
RELEASE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache",
                       "distkv/1.0.0/distkv")
VALUES, VALUE_BYTES, PIPELINE = 32_768, 8192, 256


def write_values(client, _):
    """one connection writes values of 8 KiB"""
    rng = random.Random(1)
    values = [rng.randbytes(VALUE_BYTES).decode("latin-1") for _ in range(VALUES)]
    yield
    for first in range(0, VALUES, PIPELINE):
        client.send(*(["SET", f"key:{n}", values[n]] for n in range(first, first + PIPELINE)))
        large.check({client.read() for _ in range(PIPELINE)}, {"+OK"})
    yield
    large.check(client.ask(["GET", f"key:{VALUES - 1}"]), values[-1])


# The case, how many things it does, and the ratio that is wanted.
CASES = ((write_values, VALUES, 4), (large.ltrim, 300_000, 3), (large.drain, 25_000, 3))


def measure(case, things, program):
    servers = DistKv(1, program=program)
    try:
        steps = case(Client(servers.port, patience=60), servers.port)
        next(steps)
        began, before = time.monotonic(), servers.cpu_seconds()
        next(steps)
        took, cpu = time.monotonic() - began, servers.cpu_seconds() - before
        list(steps)
        return {"per_second": things / took, "cpu_us": 1e6 * cpu / things, "p99_ms": 1000 * took}
    finally:
        servers.end()


def main():
    table = Table(options(__doc__, lambda parser: parser.add_argument(
        "--beside", metavar="PROGRAM", help="another distkv in the place of release 1.0")))
    install_clients()
    if not table.options.beside and not RELEASE.exists():
        subprocess.run([ROOT / "dev", "test", "--only", "release_1_0"], check=True, stdout=sys.stderr)
    for case, things, target in CASES:
        if table.options.only in case.__doc__:
            turns = [[measure(case, things, each) for each in (PROGRAM, table.options.beside or RELEASE)]
                     for _ in range(table.options.repeat)]
            table.add(case.__doc__, target, *zip(*turns))
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
