#!/usr/bin/env python3
"""Three real regions work for an hour under faults. They must lose nothing, and must not grow.

Clients use each mode of keyspace, database 1 and a child, with history and journals of two minutes.
One keyspace after the other is created, split three times under load, restored, renamed and dropped.
Every ten minutes the cluster's secrets are replaced. Each minute a node is killed, stopped or frozen.
Node 3 is only ever frozen, so a leak has the whole time to show there.
A run shorter than 45 minutes only reports the sizes of memory and disks. All samples of them go to
`samples.json` (see --keep). Exit code 1 on failure.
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
import statistics
import subprocess
import tempfile
import threading
import time

from real_nodes import PROGRAM, Redis, distkv, expect, http, must, run, says, start_regions, wait

KEYSPACES = {"shop": "partitions=4 journal=2m history=2m audit=on",
             "carts": "partitions=2 mode=active journal=2m", "catalogue": "partitions=2 mode=global",
             "eu": "partitions=2 allow=eu-west,us-east", "child": "parent=default prefix=child:"}
LOGIN = ["AUTH", "app", "secret"]
LIBRARY = """#!lua name=soak
redis.register_function('by_type', function(event) return {event.type} end)
redis.register_function('count', function(sum, event) return (sum or 0) + 1 end)"""
PASSING = ("-TRYAGAIN", "-UNKNOWN", "-LAGGING", "-CONFLICT", "-ABORTED")  # Faults may cause these.
ACCOUNTS = [f"account:{n}" for n in range(16)]
GROWTH_MAX = 1.15
CHORE_SECONDS_MAX = 300  # A fault can undo a split, which then pauses before it tries again.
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
                if self.redis.ask(LOGIN) != "+OK" or self.redis.ask(["SELECT", self.keyspace]) != "+OK":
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


def turns(every, end=done):
    return itertools.takewhile(lambda _: not end.wait(every), itertools.count())


def insist(nodes, words, is_so=None):
    """Repeats a verb that a fault may interrupt, until it succeeds or, if that is given, until `is_so`."""
    due = time.monotonic() + CHORE_SECONDS_MAX
    while True:
        verb = subprocess.run([PROGRAM, *words.split(), "--at", f"127.0.0.1:{random.choice(nodes).http}"],
                              check=False, text=True, capture_output=True, stdin=subprocess.DEVNULL)
        if is_so() if is_so else verb.returncode == 0:
            return verb.stdout
        must(time.monotonic() < due, f"`distkv {words}` does not get done: {verb.stdout}{verb.stderr}")
        time.sleep(1)


def partitions_of(nodes, keyspace):
    """Returns 0 if there is no such keyspace."""
    listed = json.loads(insist(nodes, "keyspace list --json"))["keyspaces"]
    return next((each["partitions"] for each in listed if each["name"] == keyspace), 0)


def count(nodes, keyspace, end=done, prefix=""):
    """Each write has its own bit of a counter, so no unknown write can make up for a lost one."""
    client, sure, sent = Client(nodes, keyspace), collections.Counter(), collections.Counter()
    for turn in turns(0.1, end):
        key = f"{prefix}bits:{turn // 30}"
        bit = 4 ** (turn % 30)  # A write that counts twice sets an odd bit.
        sent[key] |= bit
        sure[key] |= bit if client.ask(f"INCRBY {key} {bit}") else 0

    def has_all(node):
        values = Client([node], keyspace).ask(["MGET", *sent])
        found = [0 if each == "$-1" else int(each) for each in values[1:]] if values else []
        return found and all(not sure[key] & ~bits and not bits & ~sent[key]
                             for key, bits in zip(sent, found))
    must(any(sure.values()), f"{keyspace} has acknowledged no write")
    for node in client.nodes:
        wait(f"node {node.number} has each acknowledged write of {keyspace} once", lambda: has_all(node))
    return f"{keyspace} has {sum(bits.bit_count() for bits in sure.values()):,} writes"


def transfer(nodes, keyspace, end=done):
    client, audits = Client(nodes, keyspace), 0
    for turn in turns(0.2, end):
        payer, payee = random.sample(ACCOUNTS, 2)
        begin, commit = ("MULTI", "EXEC") if turn % 2 else ("BEGIN", "COMMIT")
        if client.ask(begin):
            client.ask(f"DECRBY {payer} 5", f"INCRBY {payee} 5", commit)
        if balances := client.ask("MULTI", ["MGET", *ACCOUNTS], "EXEC"):
            must(sum(int(each) for each in balances[1][1:] if each != "$-1") == 0, f"money: {balances}")
            audits += 1
    must(audits, f"the accounts of {keyspace} were never read")
    return f"the accounts were balanced {audits:,} times"


def churn(nodes, keyspace, end=done):
    """Writes much, but keeps little."""
    client = Client(nodes, keyspace)
    for turn in turns(0.2, end):
        client.ask(f"SET blob:{turn % 50} {random.randbytes(20_000).hex()}", f"SET short:{turn} x EX 20",
                   f"HSET user:{turn % 100} age {turn % 90}", f"SADD set {turn}", f"SREM set {turn - 50}",
                   f"ZADD scores {turn} {turn % 100}", f"LPUSH queue {turn}", "LTRIM queue 0 49",
                   f"WITH eventual GET short:{turn}", f"PUBLISH news {turn}",
                   ["EVAL", f"return redis.call('set', KEYS[1], {turn % 100})", "1", "scripted"])
        if turn % 500 == 499:
            insist(nodes, f"keyspace delete-keys {keyspace} blob:1* --yes")
        if keyspace == "shop":
            client.ask(f"XADD stream MAXLEN 100 * n {turn}", f"HSETEX fields EX 20 FIELDS 1 {turn} x",
                       "SEQUENCE numbers", "LOCK job 100", "BLPOP queue 0.01")
        if keyspace == "shop" and turn % 25 == 0:  # These are kept for a day or more.
            client.ask(f"IDEMPOTENT once:{turn} INCR paid", f"SAGA RUN trip:{turn} STEP 2 INCR trips",
                       f"EAPPEND order:{turn} 0 first opened Ada", f"RESERVATION STOCK seats:{turn} 1",
                       f"RESERVE seats:{turn} order 1 EX 5")
    return f"{keyspace} has churned {turn:,} times"


def cursor_of(nodes, keyspace):
    answers = []
    wait(f"the feed of {keyspace} begins", lambda: answers.append(
        http(random.choice(nodes).http, f"/v1/feeds/{keyspace}?from=now")) or answers[-1][0] == 200)
    return json.loads(answers[-1][1])["cursor"]


def follow(nodes, keyspace, cursor, end=done):
    values = collections.Counter()
    for _ in turns(1, end):
        status, body = http(random.choice(nodes).http, f"/v1/feeds/{keyspace}?from={cursor}&match=bits:*")
        must(status == 200 or status == 0 or status >= 500, f"the feed has ended: {body}")
        if status == 200:
            cursor = json.loads(body)["cursor"]
            for change in json.loads(body)["changes"]:
                before, values[change["key"]] = values[change["key"]], int(change["value"])
                must((before ^ int(change["value"])).bit_count() == 1, f"after {before} comes {change}")
    must(values, f"the feed of {keyspace} has shown nothing")
    return f"the feed has shown {sum(bits.bit_count() for bits in values.values()):,} changes, each once"


def has_all_users(nodes, keyspace):
    return says(nodes[2].http, f"index query {keyspace}-by-age --keyspace {keyspace}").count("user:") == 100


def split_under_load(nodes, name, folder):
    """Splits a new keyspace into eight. Its clients, its feed, its index and its backup must go on."""
    insist(nodes, f"keyspace create {name} partitions=1 journal=10m history=2m",
           lambda: partitions_of(nodes, name))
    insist(nodes, f"index create {name}-by-age --from {name} --match user:* --field age",
           lambda: partitions_of(nodes, f"{name}-by-age"))
    cursor, end = cursor_of(nodes, name), threading.Event()
    with concurrent.futures.ThreadPoolExecutor(4) as pool, contextlib.ExitStack() as stack:
        stack.callback(end.set)
        tasks = [pool.submit(job, nodes, name, end) for job in (count, transfer, churn)]
        tasks.append(pool.submit(follow, nodes, name, cursor, end))
        for number in (2, 4, 8):
            time.sleep(random.uniform(20, 70))  # So that splits begin at all moments of the faults.
            insist(nodes, f"keyspace set {name} partitions={number} --wait")
            insist(nodes, f"backup run {folder}/{name} --keyspace {name}")
    print(f"ok: {'; '.join(task.result() for task in tasks)}", flush=True)
    must(partitions_of(nodes, name) == 8, f"{name} has not split")
    wait(f"the index of {name} has all users", lambda: has_all_users(nodes, name))


def grow(nodes, folder):
    for turn in turns(1):
        name = f"growing{turn}"
        split_under_load(nodes, name, folder)
        insist(nodes, f"restore {folder}/{name} --keyspace {name} --as restored")
        balances = []
        wait("the restored keyspace answers", lambda: balances.extend(
            Client(nodes, "restored").ask(["MGET", *ACCOUNTS]) or ()) or balances)
        amounts = [int(each) for each in balances[1:] if each != "$-1"]
        must(amounts and sum(amounts) == 0, f"the money in the backup of {name}: {balances}")
        insist(nodes, f"index drop {name}-by-age", lambda: not partitions_of(nodes, f"{name}-by-age"))
        insist(nodes, f"keyspace rename {name} grown", lambda: partitions_of(nodes, "grown"))
        for each in ("grown", "restored"):
            insist(nodes, f"keyspace drop {each} --yes", lambda: not partitions_of(nodes, each))
    return f"{turn + 1} keyspaces have split into eight"


def replace_secrets(nodes):
    replaced = sum(bool(insist(nodes, "secrets replace")) for _ in turns(600))
    return f"the secrets were replaced {replaced} times"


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


def growth_of(sizes):
    """Compares the last third of the samples with what came before, by median and by peak.

    A leak raises the median. That is compared with the middle third, because the caches fill in the first.
    A disk's peaks last only one or two samples, so a third may miss its highest by chance. They are
    compared with all earlier ones: a peak that the first minutes have had too is no growth.
    """
    third = len(sizes) // 3
    for name, measure, earlier in (("median", statistics.median_low, sizes[third:-third]),
                                   ("peak", max, sizes[:-third])):
        before, after = measure(earlier), measure(sizes[-third:])
        yield f"had a {name} of {before} MB, then of {after}", after <= GROWTH_MAX * before


def soak(stack, folder, minutes):
    nodes = start_regions(stack, folder, 1)
    at = f"127.0.0.1:{nodes[0].http}"
    for name, settings in KEYSPACES.items():
        distkv(at, f"keyspace create {name} {settings}")
    admin = Redis(nodes[0].resp)
    for words in ("ACL SETUSER app on >secret allkeyspaces ~* &* +@all -@admin".split(), ["SELECT", "shop"]):
        must(admin.ask(words) == "+OK", f"{words} has failed")
    wait("the functions are loaded", lambda: admin.ask(["FUNCTION", "LOAD", "REPLACE", LIBRARY]) == "soak")
    distkv(at, "view create orders --from shop --match order:* --function count --route by_type")
    for name in ("shop", "carts"):
        distkv(at, f"index create {name}-by-age --from {name} --match user:* --field age")
    jobs = [(transfer, "shop"), (follow, "shop", cursor_of(nodes, "shop")), (churn, "shop"), (churn, "carts"),
            (strike, folder), (grow, folder), (replace_secrets,), (count, "default", done, "child:"),
            *((count, name) for name in ("shop", "carts", "catalogue", "eu", "1"))]
    pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(len(jobs)))
    stack.callback(done.set)
    tasks, samples = [pool.submit(job, nodes, *more) for job, *more in jobs], []
    while len(samples) < 6 * minutes and not any(task.done() for task in tasks):
        time.sleep(10)
        samples.append(megabytes(nodes))
        if len(samples) % 30 == 0:
            print(f"minute {len(samples) // 6}: MB of memory, and of the disks: {samples[-1]}", flush=True)
    done.set()
    (folder / "samples.json").write_text(json.dumps(samples))
    for task in tasks:
        print(f"ok: {task.result()}", flush=True)
    for name in ("shop", "carts"):
        wait(f"the index of {name} has all users", lambda: has_all_users(nodes, name))
    orders = len(Client(nodes, "shop").ask("KEYS order:*")) - 1
    wait(f"the view has counted {orders} orders",
         lambda: Client(nodes, "orders").ask("GET opened") == str(orders))
    distkv(at, f"audit anchor shop {folder}/anchor")
    distkv(at, f"audit verify shop --anchor {folder}/anchor")
    distkv(at, f"restore {folder}/backup --keyspace shop --as restored")
    for what, sizes in zip(("memory", "disk 1", "disk 2", "disk 3"), zip(*samples)):
        for finding, is_flat in growth_of(sizes):
            expect(f"{what} {finding}", minutes < 45 or is_flat)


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
