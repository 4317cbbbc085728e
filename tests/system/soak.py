#!/usr/bin/env python3
"""Three real regions work for an hour under faults. They must lose nothing, and must not grow.

Clients use each mode of keyspace, with history and journals of two minutes. Each minute a node is
killed, stopped or frozen. Node 3 is only ever frozen, so a leak has the whole time to show there.
Memory and disk are flat if their peaks in the last third are at most 15 % above those of the middle
third; a run shorter than 45 minutes only reports them. Exit code 1 on failure.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import random
import re
import signal
import tempfile
import threading
import time

from real_nodes import (Redis, distkv, expect, found_with_partitions, http, must, run, says, start_regions,
                        wait)

KEYSPACES = {"shop": "partitions=4 journal=2m history=2m audit=on", "carts": "partitions=2 mode=active",
             "catalogue": "partitions=2 mode=global", "eu": "partitions=2 allow=eu-west,us-east"}
PASSING = ("-TRYAGAIN", "-UNKNOWN", "-LAGGING", "-CONFLICT", "-ABORTED")  # Faults may cause these.
ACCOUNTS = [f"account:{n}" for n in range(16)]
GROWTH_MAX = 1.15
done = threading.Event()


class Client:
    """Moves on to another node after a failure."""

    def __init__(self, nodes, keyspace):
        self.nodes, self.keyspace, self.redis = nodes[:2] if keyspace == "eu" else nodes, keyspace, None

    def ask(self, *lines):
        """Returns the last answer; None if a fault has left the outcome unknown."""
        commands = [line.split() if isinstance(line, str) else line for line in lines]
        with contextlib.suppress(OSError):
            if not self.redis:
                self.redis = Redis(random.choice(self.nodes).resp, patience=10)
                if self.redis.ask(["SELECT", self.keyspace]) != "+OK":
                    raise OSError
            self.redis.send(*commands)
            answers = [self.redis.read() for _ in commands]
            errors = [each for each in answers if isinstance(each, str) and re.match(r"-[A-Z]|$", each)]
            must(not errors or not errors[0] or errors[0].startswith(PASSING), f"{lines!s:.200}: {errors}")
            if not errors:
                return answers[-1]
        self.redis = None
        time.sleep(0.2)
        return None


def turns(every):
    return itertools.takewhile(lambda _: not done.wait(every), itertools.count())


def count(nodes, keyspace):
    """Each write has its own bit of a counter, so no unknown write can make up for a lost one."""
    client, sure, sent = Client(nodes, keyspace), collections.Counter(), collections.Counter()
    for turn in turns(0.1):
        key, bit = f"bits:{turn // 30}", 4 ** (turn % 30)  # A write that counts twice sets an odd bit.
        sent[key] |= bit
        sure[key] |= bit if client.ask(f"INCRBY {key} {bit}") else 0

    def has_all(node):
        values = Client([node], keyspace).ask(["MGET", *sent])
        found = [0 if each == "$-1" else int(each) for each in values[1:]] if values else []
        return found and all(not sure[key] & ~bits and not bits & ~sent[key]
                             for key, bits in zip(sent, found))
    for node in client.nodes:
        wait(f"node {node.number} has each acknowledged write of {keyspace} once", lambda: has_all(node))
    return f"{keyspace} has {sum(bits.bit_count() for bits in sure.values()):,} writes"


def transfer(nodes):
    client, audits = Client(nodes, "shop"), 0
    for turn in turns(0.2):
        payer, payee = random.sample(ACCOUNTS, 2)
        begin, commit = ("MULTI", "EXEC") if turn % 2 else ("BEGIN", "COMMIT")
        if client.ask(begin):
            client.ask(f"DECRBY {payer} 5", f"INCRBY {payee} 5", commit)
        if balances := client.ask("MULTI", ["MGET", *ACCOUNTS], "EXEC"):
            must(sum(int(each) for each in balances[1][1:] if each != "$-1") == 0, f"money: {balances}")
            audits += 1
    return f"the accounts were balanced {audits:,} times"


def churn(nodes, keyspace):
    """Writes much, but keeps little."""
    client = Client(nodes, keyspace)
    for turn in turns(0.2):
        client.ask(f"SET blob:{turn % 50} {random.randbytes(20_000).hex()}", f"SET short:{turn} x EX 20",
                   f"HSET user:{turn % 100} age {turn % 90}", f"SADD set {turn}", f"SREM set {turn - 50}",
                   f"ZADD scores {turn} {turn % 100}", f"LPUSH queue {turn}", "LTRIM queue 0 49",
                   f"WITH eventual GET short:{turn}", f"PUBLISH news {turn}",
                   ["EVAL", f"return redis.call('set', KEYS[1], {turn % 100})", "1", "scripted"])
        if keyspace == "shop":
            client.ask(f"XADD stream MAXLEN 100 * n {turn}", f"HSETEX fields EX 20 FIELDS 1 {turn} x",
                       "SEQUENCE numbers", "LOCK job 100", "BLPOP queue 0.01")
        if keyspace == "shop" and turn % 25 == 0:  # These are kept for a day or more.
            client.ask(f"IDEMPOTENT once:{turn} INCR paid", f"SAGA RUN trip:{turn} STEP 2 INCR trips",
                       f"EAPPEND order:{turn} 0 first opened Ada", f"RESERVATION STOCK seats:{turn} 1",
                       f"RESERVE seats:{turn} order 1 EX 5")
    return f"{keyspace} has churned {turn:,} times"


def follow(nodes, cursor):
    values = collections.Counter()
    for _ in turns(1):
        status, body = http(random.choice(nodes).http, f"/v1/feeds/shop?from={cursor}&match=bits:*")
        must(status == 200 or status == 0 or status >= 500, f"the feed has ended: {body}")
        if status == 200:
            cursor = json.loads(body)["cursor"]
            for change in json.loads(body)["changes"]:
                before, values[change["key"]] = values[change["key"]], int(change["value"])
                must((before ^ int(change["value"])).bit_count() == 1, f"after {before} comes {change}")
    return f"the feed has shown {sum(bits.bit_count() for bits in values.values()):,} changes, each once"


def strike(nodes, folder):
    for turn in turns(50):
        node = nodes[turn % 3]
        fault = signal.SIGSTOP if node.number == 3 else (signal.SIGKILL, signal.SIGTERM, signal.SIGSTOP)[
            turn // 3 % 3]
        node.process.send_signal(fault)
        time.sleep(random.choice((2, 15)))
        if fault == signal.SIGSTOP:
            node.process.send_signal(signal.SIGCONT)
        else:
            node.process.wait(20)
            node.start()
        node.wait_until_ready()
        if turn % 5 == 0:
            says(nodes[0].http, f"backup run {folder}/backup --keyspace shop")
    return f"{turn + 1} faults"


def megabytes(nodes):
    """Returns the memory of node 3, and the disk of each node."""
    memory = re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{nodes[2].process.pid}/status").read_text())
    disks = [re.search(r"^\d+", run("du", "-sm", node.data), re.M)[0] for node in nodes]
    return [int(memory[1]) // 1024, *map(int, disks)]


def soak(stack, folder, minutes):
    found_with_partitions()
    nodes = start_regions(stack, folder, 1)
    at = f"127.0.0.1:{nodes[0].http}"
    for name, settings in KEYSPACES.items():
        distkv(at, f"keyspace create {name} {settings}")
    distkv(at, "index create by_age --from shop --match user:* --field age")
    cursor = json.loads(http(nodes[0].http, "/v1/feeds/shop?from=now")[1])["cursor"]
    jobs = [(transfer,), (follow, cursor), (strike, folder), (churn, "shop"), (churn, "carts"),
            *((count, name) for name in KEYSPACES)]
    pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(len(jobs)))
    stack.callback(done.set)
    tasks, samples = [pool.submit(job, nodes, *more) for job, *more in jobs], []
    while len(samples) < 6 * minutes and not any(task.done() for task in tasks):
        time.sleep(10)
        samples.append(megabytes(nodes))
        if len(samples) % 30 == 0:
            print(f"minute {len(samples) // 6}: MB of memory, and of the disks: {samples[-1]}", flush=True)
    done.set()
    for task in tasks:
        print(f"ok: {task.result()}", flush=True)
    wait("the index has all users",
         lambda: says(nodes[0].http, "index query by_age --keyspace shop").count("user:") == 100)
    distkv(at, f"audit anchor shop {folder}/anchor")
    distkv(at, f"audit verify shop --anchor {folder}/anchor")
    distkv(at, f"restore {folder}/backup --keyspace shop --as restored")
    third = len(samples) // 3
    for what, sizes in zip(("memory", "disk 1", "disk 2", "disk 3"), zip(*samples)):
        middle, last = max(sizes[third:-third]), max(sizes[-third:])
        expect(f"{what} peaked at {middle} MB, then at {last}", minutes < 45 or last <= GROWTH_MAX * middle)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--minutes", type=int, default=60)
    parser.add_argument("--keep", metavar="FOLDER", help="an empty folder for the data and the logs")
    options = parser.parse_args()
    # Caches grow until they are full, so these must fill within the first third.
    os.environ.update(DISTKV_NODE_REACTORS="2", DISTKV_MEMORY_CACHE="64MiB", DISTKV_MEMORY_KEYS="16MiB")
    with contextlib.ExitStack() as stack:
        soak(stack, pathlib.Path(options.keep or stack.enter_context(tempfile.TemporaryDirectory())),
             options.minutes)


if __name__ == "__main__":
    main()
