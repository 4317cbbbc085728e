#!/usr/bin/env python3
"""Transactions over partitions, beside the same work in one: what `./dev bench txn` prints.

    tools/bench/bench_txn.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]

Database 0 has 64 partitions. One region is three nodes. Semi-sync is `distkv dev` with its distances, and the
clients at the home. A MULTI increments two keys. With one client the ratio of rates is the inverse of
that of latencies. Every figure is the median of N runs that alternate between the two. Exit code 1 when a
ratio is below its target, or a client gets an error.
"""
import functools
import json
import random
import selectors
import socket
import subprocess
import sys
import time

from bench_cluster import DistKv, Table, options
from bench_planet import Dev
from real_nodes import PATIENCE, ROOT, Redis, allow_many_connections, found_with_partitions, must, wait

KEYS = 100_000
BULLMQ = "node", ROOT / "tests/clients/bullmq_load.js"
REPLY_LINES = 6  # OK, QUEUED twice, and an array of two numbers.

# The keys of a MULTI, made of a random number. Of those that are apart, one pair in 64 is not.
TOGETHER = "{{{0}}}a", "{{{0}}}b"
APART = "a{0}", "b{0}"
HOT = "hot", "b{0}"


def multis(clients, keys, ports, seconds):
    """Each client sends its next transaction when it has the answer. Returns how long each took."""
    text = "MULTI\r\nINCR {}\r\nINCR {}\r\nEXEC\r\n".format(*keys)
    waiting, sent_at, heard, took_ms = selectors.DefaultSelector(), {}, {}, []
    for number in range(clients):
        client = socket.create_connection(("127.0.0.1", ports[number % len(ports)]))
        waiting.register(client, selectors.EVENT_READ)
        heard[client] = b""

    def send(client):
        sent_at[client], heard[client] = time.monotonic(), b""
        client.sendall(text.format(random.randrange(KEYS)).encode())

    began = time.monotonic()
    for client in heard:
        send(client)
    while waiting.get_map():
        for (client, *_), _ in waiting.select(PATIENCE) or sys.exit("a MULTI has no answer"):
            heard[client] += client.recv(4096) or sys.exit("a node has closed a connection")
            must(b"-" not in heard[client], heard[client])
            if heard[client].count(b"\n") == REPLY_LINES:
                now = time.monotonic()
                took_ms.append(1000 * (now - sent_at[client]))
                if now < began + seconds:
                    send(client)
                else:
                    waiting.unregister(client)
                    client.close()
    return {"took_ms": took_ms, "seconds": time.monotonic() - began}


def install_clients():
    if not (ROOT / "tests/clients/node_modules").exists():
        subprocess.run([ROOT / "dev", "test", "--only", "npm"], check=True, stdout=sys.stderr)


def application(command, database, ports, seconds):
    client = Redis(ports[0])
    client.ask(["SELECT", str(database)])
    wait("the database is made", lambda: client.ask(["SET", "made", ""]) == "+OK")
    return json.loads(subprocess.run(
        [*command, *map(str, (ports[0], database, seconds))],
        stdout=subprocess.PIPE, check=True, timeout=seconds + PATIENCE).stdout)


class Loaded:
    """Servers under one of the loads above."""

    def __init__(self, servers, load, *arguments):
        self.servers = servers
        self.run = functools.partial(load, *arguments,
                                     [int(each.rsplit(":", 1)[1]) for each in servers.endpoints])

    def load(self, _, seconds):
        before = self.servers.cpu_seconds()
        report = self.run(int(seconds.rstrip("s")))
        took_ms = sorted(report["took_ms"])
        return {"per_second": len(took_ms) / report["seconds"],
                "p99_ms": took_ms[len(took_ms) * 99 // 100],
                "cpu_us": 1e6 * (self.servers.cpu_seconds() - before) / len(took_ms)}


def compare(table, servers, rows):
    try:
        for what, target, ours, theirs in rows:
            table.compare(what, target, Loaded(servers, *ours), Loaded(servers, *theirs))
    finally:
        servers.end()


def main():
    table = Table(options(__doc__))
    allow_many_connections()
    found_with_partitions()
    install_clients()
    compare(table, DistKv(3), [
        ("MULTI on 2 partitions, on 1: 50 clients", 0.2, (multis, 50, APART), (multis, 50, TOGETHER)),
        ("MULTI on 2 partitions, on 1: 1 client", 1 / 3, (multis, 1, APART), (multis, 1, TOGETHER)),
        ("a hot key, none: 1,000 clients", 0.3, (multis, 1000, HOT), (multis, 1000, APART)),
        ("BullMQ in 64 partitions, in 1", 0.1, (application, BULLMQ, 0), (application, BULLMQ, 1))])
    planet = Dev("--wan", "real", acknowledge="semi-sync").at("us-east")
    planet.ask("keyspace", "set", "default", "partitions=64", "--wait")
    compare(table, planet, [
        ("semi-sync: MULTI on 2, on 1: 1 client", 1 / 2.2, (multis, 1, APART), (multis, 1, TOGETHER)),
        ("semi-sync: BullMQ in 64 partitions, in 1", 0.1, (application, BULLMQ, 0),
         (application, BULLMQ, 1))])
    plain, timed = (Dev("--wan", "real", acknowledge="semi-sync").at("us-east") for _ in range(2))
    try:
        timed.ask("keyspace", "set", "default", "commit_wait=true")
        table.compare("semi-sync: commit-wait, none: 1 client", 0.9,
                      Loaded(timed, multis, 1, TOGETHER), Loaded(plain, multis, 1, TOGETHER))
    finally:
        timed.end()
        plain.end()
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
