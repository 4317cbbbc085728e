#!/usr/bin/env python3
"""A single node under load grows to three regions of three nodes. Exit code 1 on failure.

Its keyspace begins with one partition. With lowered thresholds it splits for its load while a node
is killed, and for its size while the home region is killed. Writers, transactions, a feed, an index, an
incremental backup, a blocked client and a SCAN go on through it all, and must miss nothing. Most clients
and their judges are those of upgrade.py.
"""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import shutil
import tempfile
import threading
import time

from real_nodes import REGIONS, Node, distkv, expect, free_ports, http, must, says
from upgrade import (FOLLOWED as SHOP, REFUSALS, Feed, Load, Transactions, Writes, connect, eventually, get,
                     judge_once)

SETTINGS = '[split]\nsize = "1MiB"\nbusy_percent = 2\n'
NODES_EACH = 3
# A backup makes a new base when the changes have outgrown the old one, so that must not be small.
OLD_KEYS, OLD_BYTES = 600, 5000


class Scans(Load):
    """One cursor that goes from node to node. Each round must show each key that is there throughout."""
    kinds, clients, level = ("SCAN",), 1, "strong"

    def __init__(self, nodes):
        super().__init__(nodes, SHOP)
        self.cursor, self.seen, self.rounds = "0", set(), 0

    def take_turn(self, link):
        said = link.ask(["SCAN", self.cursor, "MATCH", "old:*", "COUNT", "25"])
        if not isinstance(said, list):
            must(not said or said.startswith((*REFUSALS, "-UNKNOWN")), f"SCAN answers {said}")
            raise ConnectionError(said)
        _, self.cursor, (_, *page) = said
        self.seen |= set(page)
        self.owed.discard((link.node.number, "SCAN"))
        if self.cursor == "0":
            must(len(self.seen) == OLD_KEYS, f"a SCAN has found {len(self.seen)} of {OLD_KEYS} keys")
            self.seen, self.rounds = set(), self.rounds + 1

    def judge(self):
        must(self.rounds > 0, "no SCAN has come to its end")
        return f"{self.rounds} rounds of SCAN have each found all keys"


class Growth:
    def __init__(self, stack, folder):
        self.stack, self.folder, self.nodes, self.tasks = stack, folder, [], []
        self.add_node()
        self.admin(f"keyspace create {SHOP} partitions=auto journal=1h --wait")
        self.first = self.nodes[0]
        self.fill("old", OLD_KEYS, OLD_BYTES)
        self.writes = Writes(self.nodes, SHOP)
        self.feed = Feed(self.nodes, [self.writes], get(self.first, f"/v1/feeds/{SHOP}?from=now")["cursor"])
        self.loads = [self.writes, Scans(self.nodes), self.feed]
        self.admin(f"index create by_number --from {SHOP} --match string:*")

    def admin(self, words):
        distkv(f"127.0.0.1:{self.nodes[-1].http}", words)

    def add_node(self):
        number = len(self.nodes) + 1
        node = Node(number, self.folder, self.folder / f"data{number}", free_ports(3),
                    [f"127.0.0.1:{first.http}" for first in self.nodes[:1]],
                    region=REGIONS[(number - 1) // NODES_EACH], more=SETTINGS)
        node.start()
        self.stack.callback(node.kill)
        node.wait_until_ready()
        self.nodes.append(node)

    def fill(self, prefix, count, size):
        link = connect(self.nodes[-1], SHOP)
        for number in range(count):
            value = os.urandom(size // 2).hex()
            eventually("a key is written", lambda: link.ask(["SET", f"{prefix}:{number}", value]) != "+OK")

    def shop(self):
        return get(self.nodes[-1], f"/v1/keyspaces/{SHOP}")

    def trouble(self):
        status = get(self.nodes[-1], "/v1/cluster")
        return self.shop().get("splitting") or (not status["healthy"] and status["verdict"])

    def debts(self):
        for task in self.tasks:
            if task.done():
                task.result()  # A client that has seen a fault ends the test at once.
        return [(type(load).__name__, owed) for load in self.loads if (owed := [*load.owed])]

    def prove_progress(self, nodes):
        for load in self.loads:
            load.owed = {(node.number, kind) for node in nodes for kind in load.kinds}
        eventually("every load succeeds through every node", self.debts)

    def back_up(self, kind):
        said = says(self.nodes[-1].http, f"backup run {self.folder / 'backup'} --keyspace {SHOP}")
        expect(f"with {self.shop()['partitions']} partitions, {said.strip()}", f": {kind}, " in said)

    def make_busy(self):
        link = connect(self.nodes[0], SHOP, "strong")
        link.send(*(["STRLEN", f"old:{number}"] for number in range(OLD_KEYS)))
        must(all(link.read() == f":{OLD_BYTES}" for _ in range(OLD_KEYS)), "an old key is missing")

    def make_large(self):
        self.fill(f"ballast:{time.monotonic()}", 1, 32_000)

    def kill_during_a_split(self, cause, victims, what):
        """Calls `cause` again and again, and strikes as soon as a partition is being copied."""
        def is_not_copying():
            cause()
            shop = self.shop()
            return "being copied" not in (shop.get("splitting") or "") and str(shop.get("no_split"))

        before = self.shop()["partitions"]
        eventually("a partition splits", is_not_copying)
        print(f"it splits {self.shop().get('splitting')}", flush=True)
        for node in victims:
            node.kill()
        self.prove_progress([node for node in self.nodes if node not in victims])
        for node in victims:
            node.start()
        for node in victims:
            node.wait_until_ready()
        eventually("the splits end after the return", self.trouble)
        expect(f"{what} was killed during a split, which has ended", self.shop()["partitions"] > before)
        self.prove_progress(self.nodes)
        self.back_up("incremental")

    @contextlib.contextmanager
    def under_load(self):
        enough, clients = threading.Event(), [load for load in self.loads for _ in range(load.clients)]
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            self.tasks = [pool.submit(load.work, enough) for load in clients]
            try:
                yield
                self.prove_progress(self.nodes)
            finally:
                enough.set()
        self.debts()
        for load in self.loads:
            print(f"ok: {load.judge()}", flush=True)

    def fault_of_index(self):
        found, cursor = [], ""
        while cursor is not None:
            status, body = http(self.first.http, f"/v1/indexes/{SHOP}/by_number?count=1000{cursor}")
            if status != 200:
                return body
            page = json.loads(body)
            found += [(each["key"], int(each["term"])) for each in page["keys"]]
            cursor = f"&cursor={page['cursor']}" if page.get("cursor") else None
        strings = [write for write in self.writes.found if write[0].startswith("string:")]
        return judge_once(dict.fromkeys(strings, True), found)


def main(stack, folder):
    growth = Growth(stack, folder)
    with growth.under_load():
        growth.back_up("full")
        expect("a small keyspace stays whole", growth.shop()["partitions"] == 1)
        while len(growth.nodes) < NODES_EACH * len(REGIONS):
            growth.add_node()
        eventually("the cluster has grown", growth.trouble)
        blocked = connect(growth.nodes[-1], SHOP)
        blocked.send(["BLPOP", "bell", "0"])
        growth.kill_during_a_split(growth.make_busy, [growth.nodes[1]], "a node")
    # These would have kept the keyspace whole, because their writes use several slots.
    transactions = Transactions(growth.nodes, SHOP)
    growth.loads.insert(0, transactions)
    growth.feed.sources.append(transactions)
    with growth.under_load():
        home = growth.shop()["home"]
        growth.kill_during_a_split(growth.make_large, [node for node in growth.nodes if node.region == home],
                                   "the home region")
    connect(growth.first, SHOP).ask(["RPUSH", "bell", "rings"])
    expect("a client that blocked before all splits is served", blocked.read() == ["*", "bell", "rings"])
    eventually("the index has each key once", growth.fault_of_index)
    growth.back_up("incremental")
    growth.admin(f"restore {folder / 'backup'} --as copy")
    copy = Writes(growth.nodes, "copy")
    copy.happened = growth.writes.happened
    expect("the restored backup has all writes", copy.read(growth.nodes[-1], "strong") == growth.writes.found)


if __name__ == "__main__":
    kept = pathlib.Path(tempfile.mkdtemp(prefix="distkv-growth-"))
    try:
        with contextlib.ExitStack() as running:
            main(running, kept)
    except BaseException:
        print(f"logs and data: {kept}")
        raise
    shutil.rmtree(kept)
