#!/usr/bin/env python3
"""Transactions on real nodes with default settings, while nodes and the home region are killed.
Tellers move money between accounts, and the sum must be 0 in every transaction and snapshot. Other
clients append to lists, and their history must be strictly serializable (src/lab/history/appends.h).

    tests/system/histories.py [NODES_IN_EACH_REGION]
"""
import contextlib
import dataclasses
import graphlib
import itertools
import json
import pathlib
import random
import sys
import tempfile
import threading
import time

from real_nodes import Redis, expect, found_with_partitions, http, start_regions, wait

ACCOUNTS = [f"account{i}" for i in range(8)]
LISTS_AT_ONCE = 5
APPENDS_TO_THEM = 300
STEP = 150  # So many transactions must be answered between two faults.
RUNS_ITS_ARGUMENTS = """local replies = {}
for i, words in ipairs(cjson.decode(ARGV[1])) do replies[i] = redis.call(unpack(words)) end
return replies"""


@dataclasses.dataclass
class Transaction:
    commands: list
    called: float
    returned: float = None  # None: it has no answer.
    replies: list = ()
    is_refused: bool = False


class Clients:
    def __init__(self, nodes):
        self.nodes, self.is_over = nodes, False
        self.numbers, self.first_list = itertools.count(1), 0
        self.history, self.sums, self.answered, self.errors = [], [], 0, []

    def connect(self, node):
        client = Redis(node.resp)
        client.ask(["CONSISTENCY", "strong"])
        return client

    def atomically(self, client, commands, ways=("MULTI", "EVAL")):
        """Returns the replies, or the text of an error."""
        way = random.choice(ways)
        if way == "EVAL":
            said = client.ask(["EVAL", RUNS_ITS_ARGUMENTS, "1", commands[0][1], json.dumps(commands)])
        else:
            client.send([way], *commands, ["EXEC" if way == "MULTI" else "COMMIT"])
            _, *replies, said = (client.read() for _ in range(len(commands) + 2))
            said = ["*", *replies] if said == "+OK" else said
        if isinstance(said, list):
            self.answered += 1
            return said[1:]
        if not said:
            raise OSError("the node has gone")
        if not said.startswith(("-UNKNOWN", "-TRYAGAIN", "-CONFLICT", "-ABORTED")):
            self.errors.append(said)
        return said

    def audit(self, client, ways=("MULTI", "EVAL", "BEGIN")):
        said = self.atomically(client, [["GET", each] for each in ACCOUNTS], ways)
        if isinstance(said, list):
            self.sums.append(sum(int(each) for each in said if each != "$-1"))
        return said

    def tell(self, client):
        if random.random() < 0.3:
            self.audit(client)
            return
        giver, taker = random.sample(ACCOUNTS, 2)
        amount = str(random.randrange(1000))
        self.atomically(client, [["DECRBY", giver, amount], ["INCRBY", taker, amount]],
                        ("MULTI", "EVAL", "BEGIN"))

    def append(self, client):
        commands = []
        for offset in random.sample(range(LISTS_AT_ONCE), random.randint(1, 4)):
            key, number = f"list{self.first_list + offset}", next(self.numbers)
            commands.append(["RPUSH", key, str(number)] if number % 3 else ["LRANGE", key, "0", "-1"])
            self.first_list = max(self.first_list, number // APPENDS_TO_THEM * LISTS_AT_ONCE)
        self.history.append(txn := Transaction(commands, time.monotonic()))
        said = self.atomically(client, commands)
        if isinstance(said, list):
            txn.returned, txn.replies = time.monotonic(), said
        else:
            txn.is_refused = said.startswith("-TRYAGAIN")

    def keep_doing(self, what):
        while not self.is_over:
            with contextlib.suppress(OSError):
                client = self.connect(random.choice(self.nodes))
                for _ in range(20):
                    what(client)

    def wait_for_progress(self, after):
        due, began = self.answered + STEP, time.monotonic()
        wait(f"transactions go on after {after}", lambda: self.answered >= due)
        print(f"{after}: {STEP} more transactions in {time.monotonic() - began:.1f} s", flush=True)


def judge(history, lists):
    """Returns what is wrong, or None. `lists` are those that were read in the end."""
    writer = {words[2]: i for i, txn in enumerate(history) for words in txn.commands
              if words[0] == "RPUSH"}
    present = [number for items in lists.values() for number in items]
    if len(set(present)) < len(present) or not set(present) <= set(writer):
        return "a number is repeated or invented"
    order = graphlib.TopologicalSorter()
    happened = {writer[number] for number in present}

    def add(earlier, later):
        if earlier != later:
            order.add(later, earlier)

    for items in lists.values():
        for earlier, later in itertools.pairwise(items):
            add(writer[earlier], writer[later])
    for i, txn in enumerate(history):
        if i in happened and txn.is_refused:
            return f"a refused transaction has happened: {txn}"
        for (verb, key, number, *_), reply in itertools.zip_longest(txn.commands, txn.replies):
            items = lists[key]
            if verb == "RPUSH" and (reply or i in happened):
                if number not in items or reply not in (None, f":{items.index(number) + 1}"):
                    return f"{number} is lost, or in another place: {txn}"
            elif verb == "LRANGE" and reply:
                seen = reply[1:]
                if seen != items[:len(seen)]:
                    return f"a read is no beginning of {key}: {txn}"
                for number in seen[-1:]:
                    add(writer[number], i)
                for number in items[len(seen):][:1]:
                    add(i, writer[number])
    # Moments are nodes too. So the order of real time needs no edge for each pair.
    for i, txn in enumerate(history):
        add(("at", txn.called), i)
        if txn.returned:
            add(i, ("at", txn.returned))
    moments = sorted({at for txn in history for at in (txn.called, txn.returned) if at})
    for earlier, later in itertools.pairwise(moments):
        add(("at", earlier), ("at", later))
    try:
        order.prepare()
    except graphlib.CycleError as cycle:
        return f"a cycle: {[history[i] for i in cycle.args[1] if isinstance(i, int)]}"
    return None


def with_a_stale_read(history):
    """Adds a last transaction that finds the first list empty."""
    now = time.monotonic()
    return [*history, Transaction([["LRANGE", "list0", "0", "-1"]], now, now + 1, [["*"]])]


def strike(clients, victims, what):
    for node in victims:
        node.kill()
    clients.wait_for_progress(f"{what} died")
    for node in victims:
        node.start()
    for node in victims:
        node.wait_until_ready()
    clients.wait_for_progress(f"{what} returned")
    wait("all is protected again", lambda: '"protected"' in http(victims[0].http, "/v1/keyspaces")[1])


def main(stack, each):
    found_with_partitions()
    nodes = start_regions(stack, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), each)
    clients = Clients(nodes)
    threads = [threading.Thread(target=clients.keep_doing, args=[what], daemon=True)
               for what in 4 * [clients.tell, clients.append]]
    for thread in threads:
        thread.start()
    clients.wait_for_progress("the start")
    for node in nodes[:each] if each > 1 else []:
        strike(clients, [node], f"node {node.number}")
    strike(clients, nodes[:each], "the home region")
    strike(clients, nodes[each:2 * each], "the second region")
    clients.is_over = True
    for thread in threads:
        thread.join()

    expect(f"no error blames a client: {clients.errors[:3]}", not clients.errors)
    for node in nodes[::each]:
        expect(f"{node.region} reads the accounts",
               isinstance(clients.audit(clients.connect(node), ["MULTI"]), list))
    expect(f"the sum is 0 in {len(clients.sums)} audits", set(clients.sums) == {0})
    reader = clients.connect(nodes[-1])
    lists = {f"list{i}": reader.ask(["LRANGE", f"list{i}", "0", "-1"])[1:]
             for i in range(clients.first_list + LISTS_AT_ONCE)}
    wrong = judge(clients.history, lists)
    unknown = sum(not txn.returned and not txn.is_refused for txn in clients.history)
    expect(wrong or f"{len(clients.history)} transactions on lists are strictly serializable, "
           f"{unknown} of them with an unknown outcome", not wrong)
    expect("the judge finds a stale read", "cycle" in judge(with_a_stale_read(clients.history), lists))
    wait("no lock or intent is left",
         lambda: json.loads(http(nodes[0].http, "/v1/transactions")[1])["transactions"] == [])


if __name__ == "__main__":
    with contextlib.ExitStack() as running:
        main(running, int(sys.argv[1]) if sys.argv[1:] else 1)
