#!/usr/bin/env python3
"""How long writes stop when their leader is killed: what `./dev bench leader` prints.

    tools/bench/bench_leader.py [--kills N] [--no-target] [--json]

Three real nodes take pipelined writes. The node that leads a partition is killed, and the clock runs
until a client of another node has written to that partition. Only then does the node start again.
Exit code 1 when writes do not go on, an acknowledged write is lost, or a pause misses the target.
Also when the clients have gone and the replicas do not all fall asleep, or still write to the log.
"""
import argparse
import contextlib
import statistics
import sys
import time
import urllib.request

from bench_cluster import Table
from pipelines import Pipeline, judge_pipelines
from real_nodes import PATIENCE, Redis, distkv, found_with_partitions, leader_of, start_nodes, wait

PAUSE_SECONDS_MAX = 1.5  # docs/mission.md promises it.


def kill_leader(key, nodes):
    """Returns the seconds for which the key could not be written."""
    distkv(f"127.0.0.1:{nodes[0].http}", "cluster rebalance")
    time.sleep(1)  # The pipelines write to the leaders as they are now.
    leader = leader_of(nodes, 0, key)
    client = Redis(next(node for node in nodes if node is not leader).resp)
    began = time.monotonic()
    leader.kill()
    while (said := client.ask(["SET", key, "v"])) != "+OK":
        if time.monotonic() > began + PATIENCE:
            sys.exit(f"writes do not go on without node {leader.number}: {said}")
    pause = time.monotonic() - began
    leader.start()
    leader.wait_until_ready()
    return pause


def metrics_of(node):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.http}/metrics") as page:
        return dict(line.rsplit(" ", 1) for line in page.read().decode().splitlines())


def is_idle(node):
    """Whether all its replicas sleep, and it writes nothing to its log for a second."""
    before = metrics_of(node)
    time.sleep(1)
    after = metrics_of(node)
    return (after["distkv_replicas_asleep"] == after["distkv_replicas"]
            and after["distkv_log_bytes_total"] == before["distkv_log_bytes_total"])


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--kills", type=int, default=20, metavar="N")
    parser.add_argument("--no-target", action="store_true", help="for a machine that is busy")
    parser.add_argument("--json", action="store_true", help="a line for each row")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        found_with_partitions()
        nodes = start_nodes(stack, 3)
        pipelines = [Pipeline(f"pipeline{node.number}", [node]) for node in nodes]
        pauses = [kill_leader(f"probe{number}", nodes) for number in range(options.kills)]
        if wrong := judge_pipelines(pipelines):
            sys.exit(wrong)
        wait("idle nodes sleep and write nothing", lambda: all(map(is_idle, nodes)))
    if options.no_target:
        return 0
    table = Table(options)
    table.add_time("writes pause when their leader is killed, median", 1000 * statistics.median(pauses))
    table.add_time("the same, at worst", 1000 * max(pauses), round(1000 * PAUSE_SECONDS_MAX))
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
