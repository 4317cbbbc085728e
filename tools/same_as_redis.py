#!/usr/bin/env python3
"""Real nodes beside a real Redis: the same words must get the same answers.

    ./dev build release distkv gateway_test && tools/same_as_redis.py [LINES [SEED]]

The grammars of src/gateway/testdata/redis go to one node, to three, and to three as a cluster
client. What takes several connections stands in tools/clients/stories.txt.
"""
import contextlib
import difflib
import os
import re
import shlex
import subprocess
import sys

from real_nodes import (PATIENCE, ROOT, Redis, expect, free_ports, is_free, settle, start_nodes,
                        wait)


def compare_grammars(what, port, **more):
    given = dict(zip(("DISTKV_COMPARE_LINES", "DISTKV_COMPARE_SEED"), sys.argv[1:] or ["600"]))
    done = subprocess.run(
        [ROOT / "build/release/bin/gateway_test", "--gtest_filter=*Redis*Same*", "--gtest_brief=1"],
        env={**os.environ, "DISTKV_COMPARE": f"127.0.0.1:{port}", **given, **more},
        stdout=subprocess.PIPE, text=True, errors="replace", check=False)
    print(done.stdout, end="")
    expect(f"the grammars, {what}", done.returncode == 0 and "] 0 tests" not in done.stdout)


def notify(ports, classes):
    """Other nodes learn of a setting a moment later."""
    setting = "notify-keyspace-events"
    Redis(ports[0]).ask(["CONFIG", "SET", setting, classes])
    wait("all nodes have the setting", lambda: 1 == len(
        {Redis(port).ask(["CONFIG", "GET", setting])[2] for port in ports}))


def play(ports, lines):
    """Returns all that the connections hear, at the first port. stories.txt explains the lines."""
    clients, ids, heard = {}, {}, []

    def connect():
        client = Redis(ports[0], patience=PATIENCE)
        client.ask(["SELECT", "1"])
        return client

    def hear(name, line, until=""):
        while True:
            try:
                said = str(clients[name].read())
            except TimeoutError:
                sys.exit("\n".join([*heard, f"{line}  ->  {name} hears nothing"]))
            heard.append(f"{line}  ->  {name}: {said}")
            if until in said or not said:
                return

    watcher = connect()
    watcher.ask(["FLUSHALL"])
    notify(ports, "")
    for line in lines:
        if line.startswith("notify "):
            notify(ports, line.split()[1])
            continue
        name, verb, text = re.fullmatch(r"(\w)(| waits| hears): (.*)", line).groups()
        if name not in clients:
            clients[name] = connect()
            ids[name] = clients[name].ask(["CLIENT", "ID"])[1:]
        if verb == " hears":
            hear(name, line, text)
            continue
        clients[name].send([ids[word[1]] if word.startswith("@") else word
                            for word in shlex.split(text)])
        if verb == " waits":
            wait(line, lambda: "flags=b" in watcher.ask(["CLIENT", "LIST", "ID", ids[name]]))
        elif text.startswith("HELLO"):
            clients[name].read()
        else:
            hear(name, line)
    for name, client in clients.items():  # Nothing must be left over.
        client.send(["QUIT"])
        hear(name, "QUIT", "+OK")
    return heard


def compare_stories(stack, ports):
    [reference] = free_ports(1)
    redis = stack.enter_context(subprocess.Popen(
        ["redis-server", "--port", str(reference), "--bind", "127.0.0.1", "--save", ""],
        stdout=subprocess.DEVNULL))
    stack.callback(redis.kill)
    wait("Redis listens", lambda: not is_free(reference))
    for story in (ROOT / "tools/clients/stories.txt").read_text().split("\n\n")[1:]:
        title, *lines = story.splitlines()
        differences = list(difflib.unified_diff(
            play([reference], lines), play(ports, lines), "Redis", "here", lineterm=""))
        sys.stdout.writelines(f"{line}\n" for line in differences)
        expect(title.lstrip("# "), not differences)


if __name__ == "__main__":
    with contextlib.ExitStack() as running:
        compare_grammars("one node", start_nodes(running, 1)[0].resp)
    with contextlib.ExitStack() as running:
        nodes = start_nodes(running, 3)
        settle(nodes)
        compare_grammars("three nodes", nodes[1].resp)
        compare_grammars("a cluster client", nodes[1].cluster, DISTKV_COMPARE_CLUSTER="1")
        compare_stories(running, [node.resp for node in nodes])
