#!/usr/bin/env python3
"""many_nodes.py [NODES]: 60 real nodes on this machine form one cluster, and take a light load while
a leader is killed and returns. No acknowledged write may be lost. Prints what a node costs.
Exit code 1 on failure.
"""
import collections
import contextlib
import json
import os
import pathlib
import shutil
import statistics
import sys
import tempfile
import threading
import time

from real_nodes import (Node, Redis, allow_many_connections, expect, found_with_partitions, free_ports, http,
                        leader_of, must, wait)

WRITERS = 4
PAUSE = 0.02  # Seconds between two writes of a client.
MEASURED_FOR = 10  # Seconds.


def status(node):
    code, body = http(node.http, "/v1/cluster", patience=5)
    return json.loads(body) if code == 200 else {"nodes": []}


def is_whole(node, count):
    said = status(node)
    return said.get("healthy") and [each["state"] for each in said["nodes"]] == ["active"] * count


def start_all(stack, folder, count):
    """The others start together, because a cluster of 28 costs more than one of 60."""
    found_with_partitions()
    ports = free_ports(3 * count)
    nodes = [Node(i + 1, folder, folder / f"data{i + 1}", ports[3 * i:3 * i + 3],
                  [f"127.0.0.1:{ports[2]}"] if i else []) for i in range(count)]
    for node in nodes:
        node.set_reactors(1)
        node.start()
        stack.callback(node.kill)
        if node is nodes[0]:
            node.wait_until_ready()
    for node in nodes:
        node.wait_until_ready()
    return nodes


def cpu_seconds(node):
    """The scheduler's own count: one of clock ticks is too coarse for a node that is nearly idle."""
    tasks = pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9


def print_costs(what, nodes):
    before = [cpu_seconds(node) for node in nodes]
    time.sleep(MEASURED_FOR)
    shares = [100 * (cpu_seconds(node) - then) / MEASURED_FOR for node, then in zip(nodes, before)]
    pages = [int(pathlib.Path(f"/proc/{node.process.pid}/statm").read_text().split()[1]) for node in nodes]
    print(f"{what}: a node takes {statistics.median(shares):.1f} % of a core in the median, the busiest "
          f"{max(shares):.1f} %, all {sum(shares):.0f} %; memory in the median "
          f"{statistics.median_low(pages) * os.sysconf('SC_PAGE_SIZE') >> 20} MiB", flush=True)


class Load:
    """Clients count up keys, each through another node. They must all be answered."""

    def __init__(self, nodes):
        self.counts = [collections.Counter() for _ in nodes]
        self.errors, self.longest, self.ends = [], 0, threading.Event()
        self.threads = [threading.Thread(target=self.write, args=pair, daemon=True)
                        for pair in zip(nodes, self.counts)]
        for thread in self.threads:
            thread.start()

    def write(self, node, counts):
        try:
            client = Redis(node.resp)
            while not self.ends.wait(PAUSE):
                key, began = f"count{counts.total() % 200}", time.monotonic()
                if not (answer := client.ask(["INCR", key])).startswith(":"):
                    self.errors.append(answer)
                counts[key] += 1
                self.longest = max(self.longest, time.monotonic() - began)
        except OSError as error:
            self.errors.append(str(error))

    def end(self):
        self.ends.set()
        for thread in self.threads:
            thread.join()
        return sum(self.counts, collections.Counter())


def run(stack, folder, count):
    began = time.monotonic()
    nodes = start_all(stack, folder, count)
    wait("all nodes are active", lambda: is_whole(nodes[-1], count))
    print(f"{count} nodes have joined in {time.monotonic() - began:.0f} s", flush=True)
    wait("replicas rest", lambda: not any(each["coming"] or each["leaving"]
                                          for each in status(nodes[0])["nodes"]))
    print_costs("idle", nodes)

    victim = leader_of(nodes, 0, "count0")
    others = [node for node in nodes if node is not victim]
    load = Load(others[-WRITERS:])
    print_costs("with load", nodes)
    victim.kill()
    wait("a node that is no voter names the dead one",
         lambda: [each["peer"] for each in status(others[-1])["nodes"] if not each["up"]] ==
         [f"127.0.0.1:{victim.peer}"])
    victim.start()
    wait("the cluster is whole again", lambda: is_whole(others[-1], count) and is_whole(victim, count))
    counts = load.end()
    must(not load.errors, f"{len(load.errors)} writes have failed: {load.errors[:3]}")
    expect(f"{counts.total()} writes are answered, the slowest in {load.longest:.1f} s", counts)
    reader = Redis(victim.resp)
    expect("each has counted once", all(reader.ask(["GET", key]) == str(n) for key, n in counts.items()))


def main():
    allow_many_connections()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="distkv-many-"))
    try:
        with contextlib.ExitStack() as stack:
            run(stack, folder, int(sys.argv[1]) if sys.argv[1:] else 60)
    except BaseException:
        print(f"logs and data: {folder}")
        raise
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
