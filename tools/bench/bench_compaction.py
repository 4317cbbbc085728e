#!/usr/bin/env python3
"""Tiered beside leveled compaction, under one load: what `./dev bench compaction` prints.

    tools/bench/bench_compaction.py [GIGABYTES]

One node gets so many GB (default 4) in values of 8 KiB that do not compress, each key twice on
average. Bytes written include the log. Each style runs once, and there are no targets.
"""
import argparse
import pathlib
import random
import re
import subprocess
import sys
import time

from bench_cluster import DistKv, Table
from real_nodes import Redis

VALUE_BYTES, PIPELINE = 8192, 256


def measure(table, style, total):
    servers, rng, peak = DistKv(1, more=f'compaction = "{style}"\n'), random.Random(1), 0
    try:
        node, began = servers.nodes[0], time.monotonic()
        client, writes = Redis(node.resp), total // VALUE_BYTES
        for batch in range(writes // PIPELINE):
            values = (rng.randbytes(VALUE_BYTES).decode("latin1") for _ in range(PIPELINE))
            client.send(*(["SET", str(rng.randrange(writes // 2)), value] for value in values))
            assert all(client.read() == "+OK" for _ in range(PIPELINE))
            if batch % 16 == 0:  # du complains of files that vanish.
                said = subprocess.run(["du", "-sbc", *node.data.glob("**/store")], capture_output=True,
                                      check=False)
                peak = max(peak, int(said.stdout.split()[-2]))
        written = int(re.search(r"wchar: (\d+)", pathlib.Path(f"/proc/{node.process.pid}/io").read_text())[1])
        rate = total / (time.monotonic() - began)
        for what, value in (("MB a second", rate / 1e6), ("GB written", written / 1e9),
                            ("GB on disk at the peak", peak / 1e9)):
            table.add_figure(f"{style}, {total // 10**9} GB: {what}", value)
    finally:
        servers.end()


def main():
    gigabytes = " ".join(sys.argv[1:]) or "4"
    if not gigabytes.isdigit():
        sys.exit(__doc__)
    table = Table(argparse.Namespace(json=False))
    for style in ("leveled", "tiered"):
        measure(table, style, int(gigabytes) * 10**9)


if __name__ == "__main__":
    main()
