#!/usr/bin/env python3
"""Upgrades three real nodes one by one, while clients write and read. No acknowledged write may be
lost, and clients may notice no more than at any restart. Exit code 1 on failure.

The new program is this one, told to know the made-up feature level (model/feature_level.h).
"""
import json
import pathlib
import shutil
import subprocess
import tempfile
import threading
import time

from real_nodes import PROGRAM, Node, Redis, free_ports, must

OLD_LEVEL, LEVEL = 1, 200
NEW = ["env", f"DISTKV_CLUSTER_FEATURE_LEVEL_MAX={LEVEL}"]
PATIENCE = 30  # Seconds.
SEEN_AT_RESTARTS = ("-TRYAGAIN", "-UNKNOWN", "-CLUSTERDOWN")


class Writer(threading.Thread):
    """Writes one key after another. Moves to the next node when one does not answer."""

    def __init__(self, nodes):
        super().__init__()
        self.nodes, self.enough = nodes, threading.Event()
        self.acknowledged, self.surprises = [], []

    def run(self):
        client, asked = None, 0
        while not self.enough.is_set():
            key = f"upgrade:{asked}"
            asked += 1
            try:
                client = client or Redis(self.nodes[asked % len(self.nodes)].resp)
                said = client.ask(["SET", key, key])
            except OSError:
                said = ""
            if said == "+OK":
                self.acknowledged.append(key)
            elif said == "":  # The node has gone.
                client = None
                self.enough.wait(0.02)
            elif not said.startswith(SEEN_AT_RESTARTS):
                self.surprises.append(said)

    def judge(self):
        self.enough.set()
        self.join()
        clients = [Redis(node.resp) for node in self.nodes]
        lost = [key for i, key in enumerate(self.acknowledged)
                if clients[i % len(clients)].ask(["GET", key]) != key]
        print(f"{len(self.acknowledged)} writes acknowledged, {len(lost)} lost, "
              f"{len(self.surprises)} errors that no restart explains")
        must(not lost, f"lost: {lost[:3]}")
        must(not self.surprises, f"errors: {self.surprises[:3]}")
        must(len(self.acknowledged) > 100, "there were too few writes to say anything")


def wait_until(holds, otherwise):
    due = time.monotonic() + PATIENCE
    while not holds():
        must(time.monotonic() < due, otherwise)
        time.sleep(0.1)


def ask(node, *words):
    return subprocess.run([PROGRAM, *words, "--at", f"127.0.0.1:{node.http}"], check=True, text=True,
                          stdout=subprocess.PIPE).stdout


def cluster_of(node):
    return json.loads(ask(node, "cluster", "status", "--json"))["cluster"]


def restart(node, program):
    node.process.terminate()
    must(node.process.wait(10) == 0, f"node {node.number} did not leave politely")
    node.enter = program
    node.start()


def upgrade(nodes):
    for node in nodes:
        must(cluster_of(nodes[0])["feature_level"] == OLD_LEVEL, "the level was raised too early")
        restart(node, NEW)
        node.wait_until_ready()
        print(f"  node {node.number} has the new program", flush=True)
    wait_until(lambda: cluster_of(nodes[0])["feature_level"] == LEVEL, "the level was not raised")


def go_back(node):
    """Checks that a late downgrade is refused with a reason, and leaves the node intact."""
    identity = node.log.parent / f"data{node.number}" / "identity"
    wait_until(lambda: f"feature_level {LEVEL}" in identity.read_text(), "a node forgets its level")
    restart(node, [])
    must(node.process.wait(PATIENCE) != 0, "a former program began to serve")
    last = node.log.read_text().splitlines()[-1]
    must(f"feature level {LEVEL}" in last and f"knows only {OLD_LEVEL}" in last,
         f"a former program did not say why it ends: {last}")
    node.enter = NEW
    node.start()
    node.wait_until_ready()


def run(nodes):
    for node in nodes:
        node.start()
        node.wait_until_ready()
    ask(nodes[0], "cluster", "rebalance")
    writer = Writer(nodes)
    endpoints = ",".join(f"127.0.0.1:{node.resp}" for node in nodes)
    with subprocess.Popen([PROGRAM, "check", "kv", "--endpoints", endpoints, "--clients", "8", "--json",
                           "--for", "20s"], stdout=subprocess.PIPE, text=True) as check:
        writer.start()
        try:
            upgrade(nodes)
            go_back(nodes[1])
        finally:
            writer.enough.set()
        answer, _ = check.communicate(timeout=120)
    print(answer, end="")
    must(check.returncode == 0, "clients have seen what must not be")
    writer.judge()


def main():
    folder = pathlib.Path(tempfile.mkdtemp(prefix="distkv-upgrade-"))
    ports = free_ports(9)
    nodes = []
    for number in (1, 2, 3):
        joins = [f"127.0.0.1:{nodes[0].http}"] if nodes else []
        nodes.append(Node(number, folder, folder / f"data{number}", ports[3 * number - 3:3 * number],
                          joins))
    try:
        run(nodes)
    except BaseException:
        print(f"logs and data: {folder}")
        raise
    finally:
        for node in nodes:
            if node.process and node.process.poll() is None:
                node.kill()
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
