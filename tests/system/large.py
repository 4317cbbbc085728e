#!/usr/bin/env python3
"""Large requests succeed on three real nodes (decision 56). Exit code 1 on failure.

Each case is a generator: it prepares its keys, yields, sends its request, yields, and checks.
tools/bench/bench_stalls.py times the same cases.
"""
import contextlib
import pathlib
import subprocess
import tempfile

from real_nodes import ROOT, Redis, found_with_partitions, must, settle, start_nodes, start_regions


def fill(client, words, count, each=lambda n: [f"element:{n}"]):
    for first in range(0, count, 500):
        said = client.ask([*words, *(word for n in range(first, first + 500) for word in each(n))])
        must(not said.startswith("-"), said)


def check(said, wanted):
    must(said == wanted, f"wanted {str(wanted)[:200]}, got {str(said)[:200]}")


def lrange(client, _):
    """LRANGE of 300,000"""
    fill(client, ["RPUSH", "read"], 300_000)
    yield
    said = client.ask(["LRANGE", "read", "0", "-1"])
    yield
    check(said, ["*", *(f"element:{n}" for n in range(300_000))])


def ltrim(client, _):
    """LTRIM of 300,000"""
    fill(client, ["RPUSH", "trimmed"], 300_500)
    yield
    check(client.ask(["LTRIM", "trimmed", "-500", "-1"]), "+OK")
    yield
    check(client.ask(["LRANGE", "trimmed", "0", "-1"])[1:], [f"element:{n}" for n in range(300_000, 300_500)])


def rename(client, _):
    """RENAME of a set of 150,000"""
    fill(client, ["SADD", "a"], 150_000)
    yield
    check(client.ask(["RENAME", "a", "b"]), "+OK")
    yield
    check(client.ask(["EXISTS", "a"]), ":0")
    check(set(client.ask(["SMEMBERS", "b"])[1:]), {f"element:{n}" for n in range(150_000)})


def multi(client, _):
    """MULTI of 20,000 commands"""
    yield
    client.send(["MULTI"], *(["INCRBY", f"counter:{n}", str(n)] for n in range(20_000)), ["EXEC"])
    said = [client.read() for _ in range(20_002)][-1]
    yield
    check(said, ["*", *(f":{n}" for n in range(20_000))])
    check(client.ask(["GET", "counter:19999"]), "19999")


def script(client, _):
    """a script of 100,000 reads"""
    fill(client, ["MSET"], 100_000, lambda n: [f"n:{n}", str(n)])
    yield
    code = "local s = 0 for n = 0, 99999 do s = s + (redis.call('GET', 'n:' .. n) or 0) end return s"
    check(client.ask(["EVAL", code, "0"]), f":{sum(range(100_000))}")
    yield


def drain(client, port, queue="jobs"):
    """BullMQ drains 25,000 jobs"""
    command = ["node", ROOT / "tests/clients/bullmq_drain.js", str(port), queue]
    check(int(subprocess.check_output([*command, "25000"])), 25_000)
    yield
    check(int(subprocess.check_output([*command, "0"])), 0)
    yield
    check(client.ask(["EXISTS", *(f"bull:{queue}:{n}" for n in range(1, 25_001, 50))]), ":0")


def drain_with_tag(client, port):
    """the same with a {hash tag}"""
    return drain(client, port, "{jobs}")


CASES = (lrange, ltrim, rename, multi, script, drain, drain_with_tag)


def main():
    with contextlib.ExitStack() as stack:
        found_with_partitions()
        nodes = start_nodes(stack, 3)
        settle(nodes)
        for case in CASES[:-1]:  # With a hash tag, only one node would work.
            list(case(Redis(nodes[0].resp, patience=60), nodes[0].resp))
            print("ok:", case.__doc__, flush=True)
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        far = start_regions(stack, folder, 1)[-1]
        list(lrange(Redis(far.resp, patience=60), far.resp))
        print("ok: a far region passes a large read on to the home")


if __name__ == "__main__":
    main()
