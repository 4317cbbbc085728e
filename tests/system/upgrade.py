#!/usr/bin/env python3
"""Upgrades three real regions node by node, under load and with default settings. Exit code 1 on failure.

    tests/system/upgrade.py [OLD_PROGRAM]

With OLD_PROGRAM each region has three nodes. Without, it has one, with few partitions, and the old
program is the present one, held at the first feature level. If the present program knows no higher level
than the old one, it is told to know the made-up level (model/feature_level.h).

All nodes get the present program, go back to the old one, and get the present one for good. Then the
level rises, a return is refused, and a keyspace splits. After each restart, every load must succeed
through every node.
After each phase, all that was ever written is judged. While the programs are mixed, each makes a backup
that the other restores.
"""
import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import pty
import random
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import threading
import time

import golden
import histories
from real_nodes import (PATIENCE, PROGRAM, REGIONS, Redis, distkv, expect, found_with_partitions, http, must,
                        says, start_nodes, start_regions, wait)

FIRST_LEVEL, MADE_UP_LEVEL = 1, 200
KEYSPACES = {"shop": "partitions=4 journal=1h", "carts": "partitions=2 mode=active",
             "catalogue": "partitions=2 mode=global"}
ACTIVE, FOLLOWED = "carts", "shop"
SAMPLES = [(name, golden.ANYWHERE + ("" if name == ACTIVE else golden.PRIMARY)) for name in KEYSPACES]
REFUSALS = ("-TRYAGAIN", "-CLUSTERDOWN")  # Nothing has happened.
PACE = 0.1  # Seconds between the turns of a client, so that the nodes get most of the processor.
LEAVES_WITHIN = 10  # Seconds, as docs/operate/operations.md promises.
Version = collections.namedtuple("Version", "name program level enter")  # Its nodes claim to know `level`.


def told(level):
    return "env", f"DISTKV_CLUSTER_FEATURE_LEVEL_MAX={level}"


def start_as(node, version):
    node.program, node.enter = version.program, version.enter
    node.start()


def get(node, path):
    status, body = http(node.http, path)
    must(status == 200, f"node {node.number} answers {path} with {status}: {body}")
    return json.loads(body)


def level_at(node):
    return get(node, "/v1/cluster")["cluster"]["feature_level"]


def eventually(what, fault):
    """Waits until `fault` returns nothing. Unlike `wait`, it says in the end what was still wrong."""
    due = time.monotonic() + PATIENCE
    while wrong := fault():
        must(time.monotonic() < due, f"not within {PATIENCE} s: {what}: {wrong!s:.600}")
        time.sleep(0.1)


def connect(node, keyspace, level=None):
    link = Redis(node.resp)
    for words in [["SELECT", keyspace], *([["CONSISTENCY", level]] if level else [])]:
        said = link.ask(words)
        if not said or said.startswith(REFUSALS):
            raise ConnectionError(f"node {node.number} does not serve: {said}")
        must(said == "+OK", f"node {node.number} answers {words} with {said}")
    link.node = node
    return link


def judge_once(happened, found):
    """Returns what is wrong, or None. `happened` maps each write to True, False, or None if unknown."""
    counts = collections.Counter(found)
    wrong = {"lost": [write for write, has in happened.items() if has and not counts[write]],
             "doubled": [write for write, count in counts.items() if count > 1],
             "refused or invented": [write for write in counts if happened.get(write, False) is False]}
    return "; ".join(f"{len(some)} {how}, such as {some[0]}" for how, some in wrong.items() if some) or None


class Load:
    """Clients of all nodes. They prefer those in `owed`, where a kind of request has yet to succeed."""
    clients, level = 2, None

    def __init__(self, nodes, keyspace):
        self.nodes, self.keyspace, self.owed = nodes, keyspace, set()

    def work(self, enough):
        links = {}
        while not enough.wait(PACE):
            node = random.choice([self.nodes[number - 1] for number, _ in self.owed.copy()] or self.nodes)
            try:
                links[node] = links.get(node) or connect(node, self.keyspace, self.level)
                self.take_turn(links[node])
            except TimeoutError:
                sys.exit(f"node {node.number} leaves a client of {self.keyspace} without an answer")
            except OSError:
                links.pop(node, None)


class Writes(Load):
    """Each write is a key and an item that no other has, so an unknown one cannot hide a lost one."""
    kinds = ("SET", "RPUSH", "INCRBY")

    def __init__(self, nodes, keyspace):
        super().__init__(nodes, keyspace)
        self.numbers, self.happened = itertools.count(), {}

    def take_turn(self, link):
        number = next(self.numbers)
        self.write(link, "SET", f"string:{number}", number)
        self.write(link, "RPUSH", f"queue:{number // 100}", number)
        self.write(link, "INCRBY", f"bits:{number // 30}", 4 ** (number % 30))  # Twice sets an odd bit.

    def write(self, link, verb, key, item):
        self.happened[key, item] = None
        said = link.ask([verb, key, str(item)])
        if not said:
            raise ConnectionError("the node has gone")
        if said.startswith(REFUSALS):
            self.happened[key, item] = False
        elif not said.startswith("-UNKNOWN"):
            must(said[0] in "+:", f"no restart explains this answer to {verb} in {self.keyspace}: {said}")
            self.happened[key, item] = True
            self.owed.discard((link.node.number, verb))

    def read(self, node, level):
        link, found = connect(node, self.keyspace, level), []
        keys = sorted({key for key, _ in self.happened})
        link.send(*(["LRANGE", key, "0", "-1"] if key.startswith("queue") else ["GET", key] for key in keys))
        for key in keys:
            said = link.read()
            items = map(int, said[1:] if isinstance(said, list) else [] if said == "$-1" else [said])
            if key.startswith("bits"):
                items = [1 << bit for total in items for bit in range(64) if total >> bit & 1]
            found += [(key, item) for item in items]
        return found

    def fault_of_copies(self):
        self.found, *others = (self.read(node, "eventual") for node in self.nodes)
        differ = [node.number for node, found in zip(self.nodes[1:], others) if found != self.found]
        return judge_once(self.happened, self.found) or differ and f"nodes {differ} differ from node 1"

    def judge(self):
        if self.keyspace != ACTIVE:
            wrong = judge_once(self.happened, self.read(self.nodes[-1], "strong"))
            must(not wrong, f"the writes to {self.keyspace}: {wrong}")
        eventually(f"all copies of {self.keyspace} have each write once", self.fault_of_copies)
        counts = collections.Counter(self.happened.values())
        return f"all nodes have {counts[True]} writes once ({counts[False]} refused, {counts[None]} unknown)"


class Transactions(Load, histories.Clients):
    """The tellers and the lists of histories.py, whose keys lie in several partitions."""
    kinds, level = ("RPUSH", "DECRBY", "GET"), "strong"

    def __init__(self, nodes, keyspace):
        Load.__init__(self, nodes, keyspace)
        histories.Clients.__init__(self, nodes)

    def take_turn(self, link):
        self.append(link)
        self.tell(link)

    def atomically(self, client, commands, *ways):
        said = super().atomically(client, commands, *ways)
        if isinstance(said, list):
            self.owed -= {(client.node.number, verb) for verb, *_ in commands}
        return said

    def judge(self):
        link = connect(self.nodes[-1], self.keyspace, self.level)
        must(not self.errors, f"no restart explains these answers in {self.keyspace}: {self.errors[:3]}")
        must(isinstance(self.audit(link, ["MULTI"]), list), f"cannot read the accounts of {self.keyspace}")
        must(set(self.sums) == {0}, f"the accounts of {self.keyspace} have had the sums {set(self.sums)}")
        self.lists = {f"list{i}": link.ask(["LRANGE", f"list{i}", "0", "-1"])[1:]
                      for i in range(self.first_list + histories.LISTS_AT_ONCE)}
        wrong = histories.judge(self.history, self.lists)
        must(not wrong, f"the transactions in {self.keyspace}: {wrong}")
        self.found = [(key, int(item)) for key, items in self.lists.items() for item in items]
        return f"{len(self.history)} transactions are strictly serializable, {len(self.sums)} sums are 0"


class Feed(Load):
    """One cursor that goes from node to node. It must show just what `sources` have found in the end."""
    kinds, clients = ("FEED",), 1

    def __init__(self, nodes, sources, cursor):
        super().__init__(nodes, FOLLOWED)
        self.sources, self.first, self.cursor = sources, cursor, cursor
        self.shown, self.totals = [], collections.Counter()

    def take_turn(self, link):
        if self.follow(link.node):
            self.owed.discard((link.node.number, "FEED"))

    def follow(self, node):
        status, body = http(node.http, f"/v1/feeds/{self.keyspace}?from={self.cursor}&limit=5000")
        must(status in (0, 200, 503), f"node {node.number} ends the feed with {status}: {body}")
        if status != 200:
            return None
        answer = json.loads(body)
        self.cursor = answer["cursor"]
        for change in answer["changes"]:
            self.shown += [(change["key"], item) for item in self.items_of(change)]
        return answer["changes"]

    def items_of(self, change):
        key = change["key"]
        if key.startswith("bits:"):
            before, self.totals[key] = self.totals[key], int(change["value"])
            return [self.totals[key] - before]
        if re.fullmatch(r"queue:\d+|list\d+", key):
            return [int(value) for element in change["elements"] for value in element["values"]]
        return [int(change["value"])] if key.startswith("string:") else []

    def fault(self):
        while self.follow(random.choice(self.nodes)):
            pass
        return judge_once({write: True for load in self.sources for write in load.found}, self.shown)

    def judge(self):
        eventually("the feed shows each change once", self.fault)
        again = Feed(self.nodes, self.sources, self.first)
        eventually("the old program's first cursor shows each change once", again.fault)
        must(again.shown == self.shown, "the feed has another order when it is read again")
        return f"the feed shows {len(self.shown)} changes once, also from its first cursor"


class CheckKv:
    """One run of `distkv check kv` that lasts for the whole upgrade."""

    def __init__(self, stack, nodes):
        # It compares the reads of all its clients, and so needs strong ones.
        distkv(f"127.0.0.1:{nodes[0].http}", "keyspace set default level=strong")
        wait("all nodes read strongly", lambda: all(
            get(node, "/v1/keyspaces/default")["level"] == "strong" for node in nodes))
        # Only at a terminal does a signal make it stop and judge. A thread takes its progress bar away.
        screen, terminal = pty.openpty()
        self.node, self.process = nodes[0], subprocess.Popen(
            [PROGRAM, "check", "kv", "--clients", "8", "--json", "--for", "1h", "--endpoints",
             ",".join(f"127.0.0.1:{node.resp}" for node in nodes)], stdout=subprocess.PIPE, stderr=terminal)
        stack.callback(self.process.kill)
        threading.Thread(target=lambda: all(iter(lambda: os.read(screen, 4096), b"")), daemon=True).start()
        link = connect(self.node, "default")
        wait("check kv has begun", lambda: link.ask(["KEYS", "check-*:c0"])[1:])
        _, self.counter = link.ask(["KEYS", "check-*:c0"])

    def progress(self):
        """It reports only in the end, but its clients increment this counter twice a second."""
        return int(connect(self.node, "default").ask(["GET", self.counter]))

    def judge(self):
        self.process.terminate()
        answer = self.process.communicate(timeout=PATIENCE)[0].decode().strip()
        expect(f"check kv: {answer}", self.process.returncode == 0 and json.loads(answer)["judged"] > 100)


class Upgrade:
    def __init__(self, stack, nodes, old):
        self.nodes, self.old, self.runs = nodes, old, dict.fromkeys(nodes, old)
        self.samples, self.tasks = [], []
        self.met = set()  # Each pair says whether a whole home and a whole follower ran the old program.
        for name, settings in KEYSPACES.items():
            distkv(f"127.0.0.1:{nodes[0].http}", f"keyspace create {name} {settings}")
        self.settle()
        self.loads = [Writes(nodes, name) for name in KEYSPACES]
        self.loads += [Transactions(nodes, name) for name in KEYSPACES if name != ACTIVE]
        self.feed = Feed(nodes, [load for load in self.loads if load.keyspace == FOLLOWED],
                         get(nodes[0], f"/v1/feeds/{FOLLOWED}?from=now")["cursor"])
        self.loads.append(self.feed)
        self.check = CheckKv(stack, nodes)

    def fault_of(self, node):
        must(node.process.poll() is None, f"node {node.number} has ended with {node.process.returncode}")
        must(os.path.samefile(f"/proc/{node.process.pid}/exe", self.runs[node].program),
             f"node {node.number} does not run {self.runs[node].program}")
        status = get(node, "/v1/cluster")
        claims = [each["feature_level"] for each in status["nodes"]]
        if claims != [version.level for version in self.runs.values()]:
            return f"node {node.number} thinks that the nodes know the levels {claims}"
        level = status["cluster"]["feature_level"]
        must(level <= min(claims), f"the level was raised to {level} too early")
        if level < min(claims):
            return f"the level is still {level} at node {node.number}"
        return None if status["healthy"] else status["verdict"]

    def settle(self):
        """Waits as an operator would. Each node must lead again, so that each program leads the other."""
        eventually("the cluster is well", lambda: [*filter(None, map(self.fault_of, self.nodes))])
        distkv(f"127.0.0.1:{self.nodes[0].http}", "cluster rebalance")
        wait("all nodes lead", lambda: all(of["leads"] for of in get(self.nodes[0], "/v1/cluster")["nodes"]))

    def debts(self):
        for task in self.tasks:
            if task.done():
                task.result()  # A client that has seen a fault ends the test at once.
        return [(type(load).__name__, load.keyspace, owed) for load in self.loads if (owed := [*load.owed])]

    def prove_progress(self):
        before = self.check.progress()
        for load in self.loads:
            load.owed = {(node.number, kind) for node in self.nodes for kind in load.kinds}
        eventually("every load succeeds through every node", self.debts)
        wait("check kv goes on", lambda: self.check.progress() > before)

    def restart(self, node, version):
        # A node that is killed leaves a log that the other program must replay. Only a region of several
        # nodes bears that without a failover.
        if node.number % 3 == 2 and len(self.nodes) > len(REGIONS):
            must(node.process.poll() is None, f"node {node.number} has ended by itself")
            node.kill()
        else:
            node.process.terminate()
            must(node.process.wait(LEAVES_WITHIN) == 0, f"node {node.number} did not leave politely")
        start_as(node, version)

    def replace(self, node, version):
        self.restart(node, version)
        self.runs[node] = version
        node.wait_until_ready()
        self.settle()
        self.prove_progress()
        print(f"  node {node.number} in {node.region} runs {version.name}", flush=True)
        ages = {region: {self.runs[each] == self.old for each in self.nodes if each.region == region}
                for region in REGIONS}
        home = ages.pop(get(node, f"/v1/keyspaces/{FOLLOWED}")["home"])
        self.met |= {(*home, *follower) for follower in ages.values() if len(home) == len(follower) == 1}

    def back_up_and_restore(self, saver, restorer):
        """Each sample must come through a backup, and a scan must find each key of the copy once."""
        for name in KEYSPACES:
            copy = f"{name}-{saver.number}"
            with tempfile.TemporaryDirectory() as place:
                distkv(f"127.0.0.1:{saver.http}", f"backup run {place} --keyspace {name}")
                distkv(f"127.0.0.1:{restorer.http}", f"restore {place} --as {copy}")
            link, cursor, keys = connect(restorer, copy), None, []
            eventually(f"the restore of {name} has the data of all types", lambda: [
                (words, said) for keyspace, words, wanted in self.samples
                if keyspace == name and (said := link.ask(shlex.split(words))) != wanted])
            while cursor != "0":
                _, cursor, (_, *page) = link.ask(["SCAN", cursor or "0", "COUNT", "300"])
                keys += page
            expect(f"{name} is saved through node {saver.number}, and restored with {len(keys)} keys",
                   sorted(keys) == sorted(link.ask(["KEYS", "*"])[1:]))
            distkv(f"127.0.0.1:{restorer.http}", f"keyspace drop {copy} --yes")

    def backs_up(self, place, kind):
        """Whether the run has made a backup of that kind, `full` or `incremental`."""
        return kind in says(self.nodes[0].http, f"backup run {place} --keyspace {FOLLOWED}")

    def return_too_late(self, node):
        new = self.runs[node]
        wait("the node remembers the level",
             lambda: f"feature_level {new.level}\n" in (node.data / "identity").read_text())
        self.restart(node, self.old)
        wait("the old program refuses to serve", node.process.poll)
        last = node.log.read_text().splitlines()[-1]
        expect(f"a late return is refused: {last}",
               f"feature level {new.level}," in last and f"knows only {self.old.level}" in last)
        start_as(node, new)
        node.wait_until_ready()
        self.settle()

    @contextlib.contextmanager
    def phase(self, name):
        """Runs its body under load. Then it judges all since the start, and adds data of all types."""
        print(name, flush=True)
        enough, clients = threading.Event(), [load for load in self.loads for _ in range(load.clients)]
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            self.tasks = [pool.submit(load.work, enough) for load in clients]
            try:
                yield
                self.prove_progress()
            finally:
                enough.set()
        self.debts()
        for load in self.loads:
            print(f"ok: {load.keyspace}: {load.judge()}", flush=True)
        self.samples += golden.write_half(self.nodes[0], f"-{len(self.samples)}", SAMPLES)
        for node in self.nodes:
            eventually(f"node {node.number} has the data of all types", lambda: self.wrong_samples(node))

    def wrong_samples(self, node):
        links = {name: connect(node, name) for name in KEYSPACES}
        return [f"{words} in {keyspace} says {said}, not {wanted}" for keyspace, words, wanted in self.samples
                if (said := links[keyspace].ask(shlex.split(words))) != wanted]


def try_the_judges(upgrade):
    """Spoils the records of this run, which the judges must notice."""
    writes, transactions = upgrade.feed.sources
    expect("the judge finds a lost write", "1 lost" in judge_once(
        writes.happened, set(writes.found) - {next(each for each, has in writes.happened.items() if has)}))
    upgrade.feed.shown.append(upgrade.feed.shown[0])
    expect("the judge finds a change that the feed repeats", "1 doubled" in upgrade.feed.fault())
    expect("the judge finds a stale read",
           "cycle" in histories.judge(histories.with_a_stale_read(transactions.history), transactions.lists))


def present_version(old):
    with contextlib.ExitStack() as stack:
        known = level_at(*start_nodes(stack, 1))  # A cluster is founded at the level that its founder knows.
    level, enter = (known, ()) if known > old.level else (MADE_UP_LEVEL, told(MADE_UP_LEVEL))
    return Version("the present program", PROGRAM, level, enter)


def main(stack, folder, old_program=None):
    if not old_program:
        found_with_partitions(4)  # The 64 of release 1.0 cost too much for every day.
    must(not old_program or not PROGRAM.samefile(old_program), "the old program is the present one")
    program, enter = (old_program, ()) if old_program else (PROGRAM, told(FIRST_LEVEL))
    nodes = start_regions(stack, folder, 3 if old_program else 1, program=program, enter=enter)
    old = Version("the old program", program, level_at(nodes[0]), enter)
    held = Version("the present program, held at the old level", PROGRAM, old.level, told(old.level))
    new, upgrade = present_version(old), Upgrade(stack, nodes, old)
    with upgrade.phase(f"All nodes run the old program, at level {old.level}"):
        pass
    with upgrade.phase("They try the present program, and the last one holds the level back"):
        for node in reversed(nodes):
            upgrade.replace(node, held if node is nodes[0] else new)
    with upgrade.phase("They go back"):
        for node in reversed(nodes):
            upgrade.replace(node, old)
    expect("a backup begins through the old program", upgrade.backs_up(folder / "backup", "full"))
    expect("it goes on", upgrade.backs_up(folder / "backup", "incremental"))
    with upgrade.phase(f"They are upgraded for good, to level {new.level}"):
        for node in nodes:
            upgrade.replace(node, new)
            if node is nodes[len(nodes) // 2]:
                upgrade.back_up_and_restore(nodes[0], nodes[-1])
                upgrade.back_up_and_restore(nodes[-1], nodes[0])
        upgrade.return_too_late(nodes[1])
    with upgrade.phase("A keyspace of the old program splits"):
        distkv(f"127.0.0.1:{nodes[0].http}", f"keyspace set {FOLLOWED} partitions=8 --wait")
        must(get(nodes[0], f"/v1/keyspaces/{FOLLOWED}")["partitions"] == 8, "it has not split")
    if old_program:
        expect("the base from release 1.0 is replaced", upgrade.backs_up(folder / "backup", "full"))
    upgrade.check.judge()
    expect("each program has been the home of the other", upgrade.met >= {(True, False), (False, True)})
    try_the_judges(upgrade)


if __name__ == "__main__":
    must(len(sys.argv) <= 2 and all(map(os.path.isfile, sys.argv[1:])), __doc__)
    kept = pathlib.Path(tempfile.mkdtemp(prefix="distkv-upgrade-"))
    try:
        with contextlib.ExitStack() as running:
            main(running, kept, *map(os.path.abspath, sys.argv[1:]))
    except BaseException:
        print(f"logs and data: {kept}")
        raise
    shutil.rmtree(kept)
