#!/usr/bin/env python3
"""A real node stays within its `memory.limit` (decision 69). Exit code 1 on failure.

One node has the least limit, and another the least that allows values of the largest size.
The loads run one after the other on the same node, because what one leaves in the allocator and in
the caches counts against the next.
"""
import concurrent.futures
import contextlib
import json
import pathlib
import random
import re
import tempfile

from real_nodes import PROGRAM, Node, Redis, expect, free_ports, http, must, run, says

MIB = 1 << 20
CLIENTS = 40
NOISE = random.Random(1).randbytes(16 * MIB).decode("latin-1")  # The store cannot compress it.


def value(number, size):
    return NOISE[number:number + size]


def pipelined(node, commands, count):
    client = Redis(node.resp, patience=120)
    for first in range(0, count, 500):
        client.send(*map(commands, range(first, first + 500)))
        for _ in range(500):
            said = client.read()
            must(not said.startswith("-") or len(said) == 1000, said)


def together(node, work):
    """The connections stay open until all have ended, as those of a pool do."""
    clients = [Redis(node.resp, patience=300) for _ in range(CLIENTS)]
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as threads:
        return list(threads.map(work, clients, range(CLIENTS)))


def strings(node, _):
    """500,000 strings of 1,000 bytes are written and read"""
    pipelined(node, lambda n: ["SET", f"string:{n}", value(31 * n, 1000)], 500_000)
    pipelined(node, lambda n: ["GET", f"string:{7 * n % 500_000}"], 200_000)


def collections(node, _):
    """300,000 small hashes, and a sorted set of 200,000"""
    pipelined(node, lambda n: ["HSET", f"hash:{n}", "a", "1", "b", "2"], 300_000)
    pipelined(node, lambda n: ["ZADD", "board", str(7919 * n % 100_003), f"player:{n}"], 200_000)


def large_writes(node, size):
    """40 clients each write a large value at once"""
    said = together(node, lambda client, n: client.ask(["SET", f"large:{n}", value(n, size)]))
    must(set(said) == {"+OK"}, f"not all were served: {set(said)}")


def large_reads(node, size):
    """40 clients each read one at once, and ask again if they are refused by name"""
    def read(client, n):
        while (said := client.ask(["GET", f"large:{n}"])) != value(n, size):
            must("limits.in_flight" in said, said[:200])
    together(node, read)


def large_puts(node, size):
    """40 HTTP clients overwrite one key with such values"""
    def put(_, n):
        return http(node.http, "/v1/kv/default/one", value(n, size).encode("latin-1"), patience=300)[0]
    said = together(node, put)
    must(set(said) <= {200, 201, 204}, f"not all were served: {set(said)}")


def short_commands(node, size):
    """40 clients make such values with SETRANGE, and change the deadlines of others"""
    def change(client, n):
        for words, wanted in ((["SETRANGE", f"made:{n}", str(size - 1), "x"], f":{size}"),
                              (["EXPIRE", f"large:{n}", "9999"], ":1")):
            while (said := client.ask(words)) != wanted:
                must("memory.limit" in said or said.startswith("-UNKNOWN"), said)
    together(node, change)


def medium_writes(node, _):
    """40 clients each pipeline 20 values of 1 MiB"""
    def write(client, n):
        client.send(*(["SET", f"medium:{n}:{i}", value(20 * n + i, MIB)] for i in range(20)))
        said = {client.read() for _ in range(20)}
        must(said == {"+OK"}, f"not all were served: {said}")
    together(node, write)


def peak_of(node):
    """Returns the most resident memory since the last call."""
    process = pathlib.Path(f"/proc/{node.process.pid}")
    peak = 1024 * int(re.search(r"VmHWM:\s*(\d+)", (process / "status").read_text())[1])
    (process / "clear_refs").write_text("5")
    return peak


def judge(stack, folder, limit, size):
    node = Node(1, folder, folder / "data", free_ports(3), [], more=f"[memory]\nlimit = {limit}\n")
    cramped = folder / "cramped.toml"
    cramped.write_text(node.config.read_text() + 'cache = "256MiB"\n')
    expect("caches beyond the limit are refused",
           f"memory.limit of {limit // MIB}MiB leaves" in run(PROGRAM, "server", "--config", cramped))
    node.start()
    stack.callback(node.kill)
    node.wait_until_ready()
    expect("INFO, the metrics and status show the limit",
           f"memory_limit:{limit}\r" in Redis(node.resp).ask(["INFO", "memory"])
           and f"distkv_memory_limit_bytes {limit}\n" in http(node.http, "/metrics")[1]
           and json.loads(says(node.http, "cluster status --json"))["memory"]["limit_bytes"] == limit)
    if size < 15 * MIB:
        expect("a request that is too large for this limit is refused by name",
               "limits.in_flight" in Redis(node.resp).ask(["SET", "refused", value(0, size + MIB)]))
    for load in (strings, collections, medium_writes, large_writes, large_reads, large_puts, short_commands):
        load(node, size)
        peak = peak_of(node)
        expect(f"{load.__doc__}: {peak // MIB} of {limit // MIB} MiB", peak <= limit)


if __name__ == "__main__":
    for its_limit, its_size in ((512 * MIB, 2 * MIB), (1280 * MIB, 15 * MIB)):
        with contextlib.ExitStack() as resources:
            scratch = resources.enter_context(tempfile.TemporaryDirectory())
            judge(resources, pathlib.Path(scratch), its_limit, its_size)
