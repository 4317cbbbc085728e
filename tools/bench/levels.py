"""The rows of bench_planet.py on consistency levels, hot keys and the near-cache."""
import json
import re
import selectors
import socket
import statistics
import subprocess
import time

from bench_cluster import DistKv, Servers
import cpp_client
from real_nodes import PATIENCE, Redis, http, leader_of, must

KEYS = [f"key{i}" for i in range(10)]
CLIENTS = 12
GET = "GET key0", 64, 2  # The command, the depth of a pipeline, and the lines of a reply.
MGET = "MGET " + " ".join(KEYS), 8, 21


class Reads:
    """Clients at these nodes repeat one command. `watched` is the node whose CPU counts."""

    def __init__(self, level, command, nodes, watched):
        self.level, self.command, self.nodes = level, command, nodes
        self.processes = [watched.process]

    def load(self, _, seconds):
        text, depth, lines = self.command
        waiting, left, sent_at, took = selectors.DefaultSelector(), {}, {}, []

        def send(client):
            left[client], sent_at[client] = depth * lines, time.monotonic()
            client.sendall(f"{text}\r\n".encode() * depth)

        before, began = Servers.cpu_seconds(self), time.monotonic()
        for i in range(CLIENTS):
            client = socket.create_connection(("127.0.0.1", self.nodes[i % len(self.nodes)].resp))
            client.sendall(f"CONSISTENCY {self.level}\r\n".encode())
            must(client.recv(64) == b"+OK\r\n", "the level is refused")
            waiting.register(client, selectors.EVENT_READ)
            send(client)
        while waiting.get_map():
            ready = waiting.select(PATIENCE)
            must(ready, "a read has no answer")
            for (client, *_), _ in ready:
                heard = client.recv(1 << 16)
                must(heard and b"-" not in heard, heard)
                left[client] -= heard.count(b"\n")
                if left[client] == 0:
                    took.append(time.monotonic() - sent_at[client])
                    if sent_at[client] < began + int(seconds.rstrip("s")):
                        send(client)
                    else:
                        waiting.unregister(client)
                        client.close()
        count = len(took) * depth
        return {"per_second": count / (time.monotonic() - began),
                "p99_ms": 1000 * sorted(took)[len(took) * 99 // 100],
                "cpu_us": 1e6 * (Servers.cpu_seconds(self) - before) / count}


def show(table, what, ratios, target, is_upper=False):
    table.add_bounded(what, statistics.median(ratios), target, is_upper)


def of_levels(table, nodes):
    leader = leader_of(nodes, 0, KEYS[0])
    follower = next(node for node in nodes if node is not leader)

    def at(node, level, command):
        return Reads(level, command, [node], node)

    for level, target in ("session", 0.9), ("causal", 0.8):
        table.compare(f"level {level}: GET at a follower, leader", target,
                      at(follower, level, GET), at(leader, "session", GET))
    pair = at(leader, "causal", MGET), at(leader, "session", MGET)
    table.compare("level causal: MGET of 10 quiet keys, session", 0.8, *pair)
    with subprocess.Popen(["redis-cli", "-p", str(follower.resp), "-r", "100000", "-i", "0.005", "mset",
                           *(word for key in KEYS for word in (key, "v"))],
                          stdout=subprocess.DEVNULL) as writer:
        try:
            table.compare("level causal: MGET of 10 busy keys, session", 0.4, *pair)
        finally:
            writer.kill()

    def cpu_us(among):
        return Reads("session", GET, among, leader).load("", f"{table.options.seconds}s")["cpu_us"]

    if table.options.only in (what := "level session: a hot key's leader, CPU share"):
        show(table, what, [cpu_us(nodes) / cpu_us([leader]) for _ in range(table.options.repeat)],
             0.45, is_upper=True)


def of_cache(table, node):
    program = cpp_client.build("client_bench")

    def routed():
        return int(re.search(r"^distkv_routed_total (\d+)", http(node.http, "/metrics")[1], re.M)[1])

    def run(cache_bytes):
        before = routed()
        said = json.loads(subprocess.check_output(
            [program, f"127.0.0.1:{node.resp}", str(cache_bytes), str(table.options.seconds)]))
        return {**said, "trips": said["round_trips"] / said["requests"],
                "served": (routed() - before - said["requests"] + said["reads"]) / said["reads"]}

    pairs = [(run(256 << 10), run(0)) for _ in range(table.options.repeat)]
    show(table, "cache: hits", [ours["hit_rate"] for ours, _ in pairs], 0.79)
    show(table, "cache: cuts the latency of reads by",
         [bare["read_us"] / ours["read_us"] for ours, bare in pairs], 4)
    show(table, "cache: cuts the reads at servers by",
         [round(bare["served"] / ours["served"], 1) for ours, bare in pairs], 5)
    show(table, "cache: round trips, none",
         [ours["trips"] / bare["trips"] for ours, bare in pairs], 0.26, is_upper=True)


def measure(table):
    servers = DistKv(3)
    try:
        client = Redis(servers.nodes[0].resp)
        for first in range(0, 100_000, 1000):
            pairs = (word for i in range(first, first + 1000) for word in (f"key{i}", "v" * 100))
            must(client.ask(["MSET", *pairs]) == "+OK", "the keys cannot be written")
        of_levels(table, servers.nodes)
        if table.options.only in "cache":
            of_cache(table, servers.nodes[0])
    finally:
        servers.end()
