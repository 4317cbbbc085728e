#!/usr/bin/env python3
"""Records the profile that guides the compiler: what `./dev train` runs (decision 58).

PROGRAM must be built with the preset train. The work is broad on purpose, because the compiler spends
less on a branch that the profile never takes.
"""
import contextlib
import os
import pathlib
import subprocess
import tarfile

import large
from bench_cluster import DistKv
from bench_peers import KEY, WORK
from bench_planet import MIX, Dev
from bench_redis import VALUE, WRITES, Benchmarked, fill_hash
from real_nodes import PROGRAM, ROOT, Redis as Client

COMMANDS = [*(words for _, words, _ in WORK), ("MSET", KEY, VALUE, KEY, VALUE), ("MGET", KEY, KEY, KEY),
            ("DEL", KEY), ("HGET", "hash", KEY), ("HGETALL", "read"), ("LRANGE", "list", 0, 20),
            ("RPOP", "list"), ("ZRANGE", "zset", 0, 20), ("XRANGE", "stream", "-", "+", "COUNT", 10)]
SWARMS = ("raft --seeds 5", "cluster --transactions --feeds --seeds 2",
          "cluster --active --regions 3 --nodes-per-region 1 --seeds 2")


@contextlib.contextmanager
def running(what, servers):
    print(what, flush=True)
    try:
        yield servers
        for process in servers.processes:  # A process writes its counts when it exits.
            process.terminate()
        for process in servers.processes:
            process.wait(60)
    finally:
        servers.end()


def run_commands(servers, commands, requests):
    load = Benchmarked(servers)
    load.send(fill_hash())
    for words in commands:
        words = ("INCR", "count:" + KEY) if words[0] == "INCR" else words
        few = requests // 10 if words[0] in ("MSET", "HGETALL") else requests
        load.run(few // 8, words)
        load.run(few * (8 if words[0] == "GET" else 1), ("-P", 16, "-r", few // 3, *words))


def work():
    os.environ["DISTKV_NODE_REACTORS"] = "3"
    with running("three reactors", DistKv(1).split(16)) as node:
        run_commands(node, COMMANDS[:2], 40_000)
    os.environ["DISTKV_NODE_REACTORS"] = "1"
    for commands, requests in ((COMMANDS, 60_000), (WRITES, 10_000)):
        with running("commands on one node", DistKv(1)) as node:
            run_commands(node, commands, requests)
    with running("a large request", DistKv(1)) as node:
        client = Client(node.nodes[0].resp, patience=60)
        large.fill(client, ["RPUSH", "large"], 40_000, lambda n: [str(n)])
        client.ask(["LTRIM", "large", "0", "9"])
    with running("three nodes", DistKv(3).split(16)) as nodes:
        for workload, seconds in (("set", "8s"), ("get", "2s")):
            nodes.load("--workload", workload, "--size", 1024, "--clients", 64, "--for", seconds)
    with running("three regions", Dev("--wan", "none", acknowledge="semi-sync")) as planet:
        planet.load(*MIX, "--for", "8s")
    for swarm in SWARMS:
        print("sim", swarm, flush=True)
        subprocess.run([PROGRAM, "sim", *swarm.split()], check=True, stdout=subprocess.DEVNULL)


def main():
    work()
    units = sorted(pathlib.Path(PROGRAM).parents[1].glob("counts/*.gcda"))
    assert units, f"{PROGRAM} has written no counts; ./dev train builds a program that does"
    with tarfile.open(ROOT / "cmake" / "profile.tar.xz", "w:xz") as archive:
        for unit in units:
            archive.add(unit, unit.name)
    print(f"cmake/profile.tar.xz has the counts of {len(units)} units")


if __name__ == "__main__":
    main()
