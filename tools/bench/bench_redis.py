#!/usr/bin/env python3
"""Types and scripts beside Redis, on this machine, in one run: what `./dev bench redis` prints.

    tools/bench/bench_redis.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]

One node and Redis with appendfsync always serve redis-benchmark: 50 clients, values of 100 bytes.
Every figure is the median of N runs that alternate between the two. CPU is that of the servers.
A write is wanted to reach half of the ratio of SET. With TLS on both servers, GET and SET are wanted
to reach 0.85 of their ratio without it. Exit code 1 when a ratio is below its target.
"""
import csv
import random
import subprocess
import sys

from bench_cluster import DistKv, Redis, Servers, Table, options
from real_nodes import Node, free_ports, wait

VALUE = "v" * 100
NUMBER = "__rand_int__"  # redis-benchmark puts twelve digits here.
MEMBER = "m" * 88 + NUMBER
MEMBERS = 1_000_000

# A limiter of rates, as applications have them.
SCRIPT = """local limit = tonumber(ARGV[1])
local used = tonumber(redis.call('HGET', KEYS[1], 'used') or '0')
if used >= limit then
    return 0
end
redis.call('HSET', KEYS[1], 'used', used + 1, 'last', ARGV[2])
if used == 0 then
    redis.call('EXPIRE', KEYS[1], 3600)
end
return limit - used"""

# As in redis-benchmark's own tests, all clients write one collection, which grows.
WRITES = (("INCR", "counter:" + NUMBER),
          ("HSET", "hash", "field:" + NUMBER, VALUE),
          ("SADD", "set", MEMBER),
          ("ZADD", "zset", NUMBER, MEMBER),
          ("LPUSH", "list", VALUE),
          ("XADD", "stream", "*", "field", VALUE),
          ("EVAL", SCRIPT, 1, "limit:" + NUMBER, 1000, VALUE))


class DistKvWithTls(Servers):
    def __init__(self):
        super().__init__()
        node = Node(1, self.folder, self.folder / "data", free_ports(3), [],
                    more="[client_tls]\nalways = true\n")
        node.start()
        self.processes, self.endpoints = [node.process], [f"127.0.0.1:{node.resp}"]
        self.certificate = self.folder / "data" / "tls" / "node.pem"
        wait("the node is ready", lambda: " ready " in node.log.read_text())


class Benchmarked:
    """Servers under the load of redis-benchmark."""

    def __init__(self, servers, *flags):
        self.servers, self.flags = servers, flags
        self.port = str(servers.port)

    def send(self, commands):
        text = "".join(" ".join(map(str, words)) + "\r\n" for words in commands)
        subprocess.run(["redis-cli", "-p", self.port, "--pipe"], input=text, text=True, check=True,
                       stdout=subprocess.DEVNULL)

    def run(self, requests, words):
        before = self.servers.cpu_seconds()
        run = subprocess.run(["redis-benchmark", "-p", self.port, "-c", "50", "-r", "100000", "--csv",
                              *self.flags, "-n", str(requests), *map(str, words)],
                             capture_output=True, text=True, check=False, timeout=120)
        if run.returncode != 0:
            sys.exit(f"redis-benchmark {words[0]}: {run.stderr}")
        row = list(csv.DictReader(run.stdout.splitlines(keepends=True)))[-1]
        return {"per_second": float(row["rps"]), "p99_ms": float(row["p99_latency_ms"]),
                "cpu_us": 1e6 * (self.servers.cpu_seconds() - before) / requests}

    def load(self, *words):
        *command, _, seconds = words
        rate = self.run(5000, command)["per_second"]  # redis-benchmark counts requests, not time.
        return self.run(int(rate * int(seconds.rstrip("s"))), command)


def fill_hash():
    yield "HSET", "read", *(word for i in range(100) for word in (f"field:{i}", VALUE))


def fill_set():
    yield "SADD", "read", *(f"{i:0100}" for i in range(100))


def fill_sorted_set(scores):
    for first in range(0, MEMBERS, 200):
        yield "ZADD", "read", *(word for i in scores[first:first + 200] for word in (i, f"{i:0100}"))


def compare(table, what, target, words, fill=None):
    """Each row has new servers, so that none pays for the compactions of another."""
    if table.options.only not in what:
        return
    both = [Benchmarked(DistKv(1)), Benchmarked(Redis())]
    try:
        for one in both if fill else []:
            one.send(fill())
        table.compare(what, target, *both, *words)
    finally:
        for one in both:
            one.servers.end()


def compare_with_tls(table):
    if table.options.only not in "SET and GET with TLS":
        return
    only, table.options.only = table.options.only, ""
    servers = [DistKv(1), Redis(), DistKvWithTls()]
    try:
        servers.append(Redis(tls=servers[2].certificate))
        for words in (("SET", "key:" + NUMBER, VALUE), ("GET", "key:" + NUMBER)):
            table.compare(f"{words[0]} without TLS", 0, *map(Benchmarked, servers[:2]), *words)
            table.compare(f"{words[0]} with TLS", 0.85 * table.rows[-1]["ratio"],
                          *(Benchmarked(one, "--tls", "--insecure") for one in servers[2:]), *words)
    finally:
        table.options.only = only
        for one in servers:
            one.end()


def main():
    table = Table(options(__doc__))
    only, table.options.only = table.options.only, ""
    compare(table, "SET", 0, ("SET", "key:" + NUMBER, VALUE))
    table.options.only = only
    half = table.rows[0]["ratio"] / 2
    for words in WRITES:
        compare(table, "a script of ten lines" if words[0] == "EVAL" else words[0], half, words)
    compare(table, "HGETALL of 100 fields", 0.4, ("HGETALL", "read"), fill_hash)
    compare(table, "SMEMBERS of 100", 0.4, ("SMEMBERS", "read"), fill_set)
    # The order in which members came decides how full the leaves of the index are.
    for order, scores in (("in order", range(MEMBERS)),
                          ("shuffled", random.Random(1).sample(range(MEMBERS), MEMBERS))):
        compare(table, f"ZRANGE of 100 of a million added {order}", 0.4,
                ("ZRANGE", "read", NUMBER + "0", "+inf", "BYSCORE", "LIMIT", 0, 100),
                lambda scores=scores: fill_sorted_set(scores))
    compare_with_tls(table)
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
