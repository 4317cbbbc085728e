#!/usr/bin/env python3
"""Compares real nodes with a real Redis: the same commands must get the same answers.

    ./dev build release distkv resp_test && tests/system/same_as_redis.py [LINES [SEED]]

The grammars of src/front/resp/testdata/redis run against one node in database 1, against three in
the 64 partitions of database 0 without hash tags, and against three as a cluster client. Stories with several
connections are in tests/clients/stories.txt. They are played on one node, on the first of three,
and spread over three.

With DISTKV_COMPARE_NEWER, the path of a current redis-server or valkey-server, only the commands
that this server has added are compared.
"""
import contextlib
import difflib
import itertools
import os
import re
import shlex
import subprocess
import sys
import typing
import uuid

from real_nodes import (PATIENCE, ROOT, Redis, expect, found_with_partitions, free_ports, is_free, settle,
                        start_nodes, wait)

NEWER = os.environ.pop("DISTKV_COMPARE_NEWER", "")  # A node would take it for a setting.
TESTS = "NewerServer.*" if NEWER else "*Redis*Same*"


class Story(typing.NamedTuple):
    title: str
    lines: list
    database: str
    expected: list  # What is heard when Redis plays it.

    def needs_one_reactor(self):
        """Only the clients of one reactor have Redis's order of events."""
        return any(line.startswith("together ") for line in self.lines)


def compare_grammars(what, port, *lines_and_seed, **more):
    given = dict(zip(("DISTKV_COMPARE_LINES", "DISTKV_COMPARE_SEED"), lines_and_seed or ["600"]))
    given |= {"DISTKV_COMPARE_NEWER": NEWER} if NEWER else {}
    done = subprocess.run(
        [ROOT / "build/release/bin/resp_test", f"--gtest_filter={TESTS}", "--gtest_brief=1"],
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


def connect(port, database="1"):
    client = Redis(port, patience=PATIENCE)
    client.ask(["SELECT", database])
    return client


def catch_up(ports):
    """Returns when each node has heard of all changes. They come in order, so a mark is enough.

    All nodes must have heard the same last mark, or a story might still be told of it.
    """
    prefix = f"{{{uuid.uuid4().hex}}}"
    listeners = [connect(port) for port in ports]
    for listener in listeners:
        listener.ask(["HELLO", "3"])
        listener.ask(["CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", prefix])

    def hears(listener, mark):
        while prefix in (said := str(listener.read())):
            if mark in said:
                return True
        return False  # It was the push of a FLUSHALL, which may cover the mark.

    for number in itertools.count():
        mark = f"{prefix}{number}."
        connect(ports[0]).ask(["INCR", mark])
        if all(hears(listener, mark) for listener in listeners):
            return


def play(ports, lines, database, is_spread=False):
    """Returns all that the connections hear. stories.txt explains the lines."""
    clients, ids, heard = {}, {}, []
    together = "".join(line.split()[1] for line in lines if line.startswith("together "))

    def port_of(name):
        place = ord(together[-1] if name in together else name) - ord("a")
        return ports[place % len(ports) if is_spread else 0]

    def hear(name, line, until=""):
        while True:
            try:
                said = str(clients[name].read())
            except TimeoutError:
                sys.exit("\n".join([*heard, f"{line}  ->  {name} hears nothing"]))
            heard.append(f"{line}  ->  {name}: {said}")
            if until in said or not said:
                return

    watchers = {port: connect(port) for port in ports}
    watchers[ports[0]].ask(["FLUSHALL"])
    notify(ports, "")
    for line in lines:
        if line.startswith("together "):
            continue
        if line.startswith("notify "):
            notify(ports, line.split()[1])
            continue
        if line == "catch up":
            catch_up(ports)
            continue
        name, verb, text = re.fullmatch(r"(\w)(| waits| hears): (.*)", line).groups()
        if name not in clients:
            clients[name] = connect(port_of(name), database)
            ids[name] = clients[name].ask(["CLIENT", "ID"])[1:]
        if verb == " hears":
            hear(name, line, text)
            continue
        clients[name].send([ids[word[1]] if word.startswith("@") else word
                            for word in shlex.split(text)])
        if verb == " waits":
            watcher = watchers[port_of(name)]
            wait(line, lambda: re.search("flags=x?b", watcher.ask(["CLIENT", "LIST", "ID", ids[name]])))
        elif text.startswith("HELLO"):
            clients[name].read()
        else:
            hear(name, line)
    for name, client in clients.items():  # Nothing must be left over.
        client.send(["QUIT"])
        hear(name, "QUIT", "+OK")
    return heard


def stories_in_redis(stack):
    [reference] = free_ports(1)
    redis = stack.enter_context(subprocess.Popen(
        ["redis-server", "--port", str(reference), "--bind", "127.0.0.1", "--save", ""],
        stdout=subprocess.DEVNULL))
    stack.callback(redis.kill)
    wait("Redis listens", lambda: not is_free(reference))
    stories = []
    for story in (ROOT / "tests/clients/stories.txt").read_text().split("\n\n")[1:]:
        title, *lines = story.splitlines()
        databases = lines.pop(0).split()[1:] if lines[0].startswith("databases ") else ["1"]
        stories += [Story(title.lstrip("# "), lines, each, play([reference], lines, each))
                    for each in databases]
    return stories


def without_counts(heard):
    """A node counts only its own subscribers."""
    return [re.sub(r"^(\w: S?PUBLISH .*: ):\d+$", r"\1a count", line) for line in heard]


def compare_stories(what, stories, nodes, is_spread=False):
    for title, lines, database, expected in stories:
        heard = play([node.resp for node in nodes], lines, database, is_spread)
        if is_spread:
            expected, heard = without_counts(expected), without_counts(heard)
        differences = list(difflib.unified_diff(expected, heard, "Redis", "here", lineterm=""))
        sys.stdout.writelines(f"{line}\n" for line in differences)
        expect(f"{title}, database {database}, {what}", not differences)


if __name__ == "__main__":
    with contextlib.ExitStack() as running:
        told = [] if NEWER else stories_in_redis(running)
    found_with_partitions()
    os.environ["DISTKV_NODE_REACTORS"] = "3"
    with contextlib.ExitStack() as running:
        apart = [story for story in told if not story.needs_one_reactor()]
        compare_stories("spread over three reactors", apart, start_nodes(running, 1), is_spread=True)
    os.environ["DISTKV_NODE_REACTORS"] = "1"
    with contextlib.ExitStack() as running:
        nodes = start_nodes(running, 1)
        compare_grammars("one node", nodes[0].resp, *sys.argv[1:], DISTKV_COMPARE_DATABASE="1")
        compare_stories("one node", told, nodes)
    with contextlib.ExitStack() as running:
        nodes = start_nodes(running, 3)
        settle(nodes)
        compare_grammars("three nodes", nodes[1].resp, *sys.argv[1:])
        compare_grammars("a cluster client", nodes[1].cluster, *sys.argv[1:], DISTKV_COMPARE_CLUSTER="1")
        compare_stories("the first of three nodes", told, nodes)
        compare_stories("spread over three nodes", told, nodes, is_spread=True)
