#!/usr/bin/env python3
"""Event streams beside plain streams, on this machine, in one run: what `./dev bench events` prints.

    tools/bench/bench_events.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]

One node serves redis-benchmark: 50 clients, values of 100 bytes. Every figure is the median of N
runs that alternate with those of its yardstick. Exit code 1 when a ratio is below its target.
"""
import sys

from bench_cluster import DistKv, Table, options
from bench_redis import NUMBER, VALUE, Benchmarked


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
    # An id is as long as a UUID, and as random. Fewer numbers would repeat, and append nothing.
    compare(table, "EAPPEND, beside XADD", 0.8, ("EAPPEND", "stream", "ANY", 3 * NUMBER, "type", VALUE),
            ("XADD", "stream", "*", "field", VALUE))
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
