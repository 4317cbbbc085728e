#!/usr/bin/env python3
"""Tiered beside leveled compaction, under one load: what `./dev bench compaction` prints.

    tools/bench/bench_compaction.py [GIGABYTES]

One node gets so many GB (default 4) in values of 8 KiB that do not compress, each key twice on
average. Bytes written include the log. Each style runs once, and there are no targets.
"""
import pathlib
import random
import re
import subprocess
import sys
import time

from bench_cluster import DistKv
from real_nodes import Redis

VALUE_BYTES, PIPELINE = 8192, 256


def measure(style, total):
    servers, rng, peak = DistKv(1, more=f'compaction = "{style}"\n'), random.Random(1), 0
    try:
        node, began = servers.nodes[0], time.monotonic()
        client, writes = Redis(node.resp), total // VALUE_BYTES
        for batch in range(writes // PIPELINE):
            values = (rng.randbytes(VALUE_BYTES).decode("latin1") for _ in range(PIPELINE))
            client.send(*(["SET", str(rng.randrange(writes // 2)), value] for value in values))
            assert all(client.read() == "+OK" for _ in range(PIPELINE))
            if batch % 16 == 0:  # du complains of files that vanish.
                said = subprocess.run(["du", "-sb", node.data / "store"], capture_output=True, check=False)
                peak = max(peak, int(said.stdout.split()[0]))
        written = int(re.search(r"wchar: (\d+)", pathlib.Path(f"/proc/{node.process.pid}/io").read_text())[1])
        rate = total / (time.monotonic() - began)
        print(f"{style:8}{rate / 1e6:8.0f}{written / 1e9:14.1f}{peak / 1e9:11.1f}")
    finally:
        servers.end()


def main():
    gigabytes = " ".join(sys.argv[1:]) or "4"
    if not gigabytes.isdigit():
        sys.exit(__doc__)
    print("            MB/s    GB written    peak GB")
    for style in ("leveled", "tiered"):
        measure(style, int(gigabytes) * 10**9)


if __name__ == "__main__":
    main()
