#!/usr/bin/env python3
"""Several reactors beside one: what `./dev bench cores` runs.

    tools/bench/bench_cores.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]

One node with 64 partitions runs 1, 4 and 16 reactors, with 32 clients for each, at pipeline 16. A
*predicted* rate is the requests divided by the CPU time of the busiest thread: what the node could do if
each thread had a core. It misses contention for caches, the network and the disk. Threads that share a
core also batch more than they would otherwise. The other rows are requests for each second of CPU in all
threads together. Exit code 1 if a target is missed.
"""
import os
import pathlib
import sys

from bench_cluster import DistKv, Table, options
from real_nodes import found_with_partitions

CLIENTS, KEYS = 32, 100_000
PREDICTED_WANTED = {("set", 16): 10}


def cpu_by_thread(servers):
    threads = pathlib.Path(f"/proc/{servers.processes[0].pid}/task").iterdir()
    return {each.name: int((each / "schedstat").read_text().split()[0]) / 1e9 for each in threads}


def measure(servers, *words):
    """Returns two reports: by the busiest thread, and by all."""
    before = cpu_by_thread(servers)
    report = servers.load(*words)
    used = [seconds - before.get(name, 0) for name, seconds in cpu_by_thread(servers).items()]
    requests = report["per_second"] * report["seconds"]
    return [{**report, "per_second": requests / seconds} for seconds in (max(used), sum(used))]


def main():
    table, runs = Table(options(__doc__)), {}
    works = [work for work in ("get", "set") if table.options.only.lower() in work]
    found_with_partitions()
    for reactors in (1, 4, 16):
        os.environ["DISTKV_NODE_REACTORS"] = str(reactors)
        servers = DistKv(1)
        try:
            servers.load("--workload", "get", "--keys", KEYS, "--load", "--pipeline", 64, "--for", "1s")
            for work in works:
                words = ("--workload", work, "--keys", KEYS, "--pipeline", 16,
                         "--clients", CLIENTS * reactors, "--for", f"{table.options.seconds}s")
                turns = [measure(servers, *words) for _ in range(table.options.repeat)]
                runs[work, reactors] = list(zip(*turns))
        finally:
            servers.end()
    for (work, reactors), (busiest, in_all) in sorted(runs.items()):
        if reactors > 1:
            what, one = f"{work.upper()}, {reactors} reactors", runs[work, 1]
            table.add(f"{what}, predicted", PREDICTED_WANTED.get((work, reactors), 0), busiest, one[0])
            table.add(f"{what}, for a second of CPU", 0, in_all, one[1])
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
