#!/usr/bin/env python3
"""Runs Redis's tools and client libraries against three real nodes. The test of each library is in
tests/clients/libraries.

    npm ci --prefix tests/clients && tests/system/libraries.py
"""
import contextlib
import subprocess
import tempfile

from real_nodes import PATIENCE, ROOT, Redis, expect, found_with_partitions, settle, start_nodes

FOLDER = ROOT / "tests/clients/libraries"


def run(*words, given=""):
    return subprocess.run(list(map(str, words)), input=given, stdout=subprocess.PIPE, text=True,
                          check=True, timeout=2 * PATIENCE).stdout


def redis_cli(one, other):
    def cli(*words, given=""):
        return run("redis-cli", "-p", one.resp, "-n", 1, *words, given=given).split()

    expect("redis-cli: types, a script and a transaction", cli(given="""
        SET text a
        HSET hash a 1 b 2
        SADD set a b c
        ZADD ranks 1.5 a
        XADD stream 1-1 a b
        EVAL "return redis.call('zscore', KEYS[1], 'a')" 1 ranks
        MULTI
        RPUSH list a b
        HGET hash b
        EXEC""") == "OK 2 3 1 1-1 1.5 OK QUEUED QUEUED 2 2".split())
    expect("redis-cli --pipe",
           cli("--pipe", given="SADD set d\r\n" * 500)[-4:] == "errors: 0, replies: 500".split())
    expect("redis-cli --scan", sorted(cli("--scan", "--pattern", "s*")) == ["set", "stream"])
    expect("redis-cli --bigkeys", "has 4 members" in " ".join(cli("--bigkeys")))
    expect("redis-cli -c", run("redis-cli", "-c", "-p", one.cluster, given="".join(
        f"INCR {key}\n" for key in range(50))).splitlines().count("1") == 50)

    def waiting(*words):
        return subprocess.Popen(["redis-cli", "-p", str(other.resp), "-n", "1", *words],
                                stdout=subprocess.PIPE, text=True)

    with waiting("BLPOP", "jobs", "0") as popper:
        cli("RPUSH", "jobs", "first")
        expect("redis-cli: a blocking pop", popper.stdout.read().split() == ["jobs", "first"])
    with waiting("SUBSCRIBE", "news") as listener:
        heard = [listener.stdout.readline() for _ in range(3)]
        cli("PUBLISH", "news", "hello")
        heard += [listener.stdout.readline() for _ in range(3)]
        listener.kill()
    expect("redis-cli: a message", "".join(heard) == "subscribe\nnews\n1\nmessage\nnews\nhello\n")


def redis_benchmark(node):
    """redis-benchmark fails at the first error reply."""
    for how, words in (("plain", [node.resp]), ("cluster", [node.cluster, "--cluster"])):
        rows = run("redis-benchmark", "-p", *words, "-n", 500, "--csv").splitlines()
        expect(f"redis-benchmark, {how}: the default suite",
               sum(row.startswith('"') for row in rows) == 21)
    expect("redis-benchmark has counted",
           Redis(node.resp).ask(["GET", "counter:__rand_int__"]) == "500")


def main(stack):
    found_with_partitions()
    nodes = one, other, _ = start_nodes(stack, 3)
    settle(nodes)
    redis_cli(one, other)
    redis_benchmark(one)
    hiredis = stack.enter_context(tempfile.TemporaryDirectory()) + "/hiredis"
    run("gcc", "-std=c23", "-Wall", "-Werror", FOLDER / "hiredis.c", "-lhiredis", "-o", hiredis)
    ports = one.resp, other.resp, one.cluster
    for name, words in {
        "hiredis": [hiredis, *ports[:2]],
        "redis-py": ["/usr/bin/python3", FOLDER / "redis_py.py", *ports],  # It is Debian's.
        "ioredis": ["node", FOLDER / "ioredis.js", *ports],
        "node-redis": ["node", FOLDER / "node_redis.js", *ports],
        "valkey-glide": ["node", FOLDER / "glide.js", *ports],
    }.items():
        run("redis-cli", "-e", "-p", one.resp, "FLUSHALL")
        run(*words)
        print(f"ok: {name}", flush=True)


if __name__ == "__main__":
    with contextlib.ExitStack() as running:
        main(running)
