#!/usr/bin/env python3
"""Tests BullMQ, Redlock, rate-limit-redis and connect-redis on three real nodes, and kills a node.

    npm ci --prefix tests/clients && tests/system/applications.py

It kills one that only leads, one that is only asked, and one that is both.
"""
import contextlib
import subprocess

from real_nodes import ROOT, expect, found_with_partitions, leader_of, settle, start_nodes


def kill_one(nodes, victim_leads, victim_is_asked):
    """The victim may lead database 1. It always leads some partitions of database 0."""
    settle(nodes)
    leader = leader_of(nodes, 1, "")
    victim = leader if victim_leads else next(node for node in nodes if node is not leader)
    in_order = sorted(nodes, key=lambda node: (node is victim) != victim_is_asked)
    with subprocess.Popen(["node", ROOT / "tests/clients/applications/main.js",
                           *(str(node.resp) for node in in_order)],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        expect("the applications are at work", process.stdout.readline() == "at work\n")
        victim.kill()
        print("dead", file=process.stdin, flush=True)
        print(process.stdout.read(), end="")
    expect(f"a node was killed: {victim_leads=}, {victim_is_asked=}", process.returncode == 0)
    victim.start()
    victim.wait_until_ready()


if __name__ == "__main__":
    with contextlib.ExitStack() as running:
        found_with_partitions()
        three = start_nodes(running, 3)
        kill_one(three, victim_leads=True, victim_is_asked=False)
        kill_one(three, victim_leads=False, victim_is_asked=True)
        kill_one(three, victim_leads=True, victim_is_asked=True)
