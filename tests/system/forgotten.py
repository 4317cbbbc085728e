#!/usr/bin/env python3
"""Three real regions forget writes, and a change of their directory. Exit code 1 on failure.

One region is down while the others take writes. Then one of those starts on an older copy of its disk, and
the other, the witness, dies. It returns after the first two have gone on together (decisions 63 and 67).

    tests/system/forgotten.py failover    the region that was down is a home, so its failover is forgotten
    tests/system/forgotten.py order       the deletion of a user is forgotten too
    tests/system/forgotten.py position    the old disk is a home's, whose log grows as long as before
    tests/system/forgotten.py founder     the old disk is from a time when its node was the whole cluster
"""
import contextlib
import pathlib
import re
import shutil
import signal
import sys
import tempfile

from real_nodes import (PATIENCE, Node, Redis, distkv, expect, free_ports, http, must, says, settle,
                        start_nodes, start_regions, wait)

KEYSPACES = {"shop": "regions=asia-pac,us-east,eu-west standby=us-east", "names": "mode=global journal=1h"}


def write_in_each(node, key):
    for name in KEYSPACES:
        wait(f"{name} takes {key}",
             lambda: http(node.http, f"/v1/kv/{name}/{key}-{name}", b"v")[0] in (200, 201, 204))


def has_in_each(node, key):
    return all(http(node.http, f"/v1/kv/{name}/{key}-{name}?level=eventual")[0] == 200 for name in KEYSPACES)


def forget(witness, forgetter, laggard, has_order):
    for name, settings in KEYSPACES.items():
        distkv(f"127.0.0.1:{witness.http}", f"keyspace create {name} partitions=1 {settings}")
    must(Redis(witness.resp).ask(["ACL", "SETUSER", "eve"]) == "+OK", "no user was made")
    write_in_each(witness, "early")
    wait("all have the writes", lambda: has_in_each(forgetter, "early") and has_in_each(laggard, "early"))
    forgetter.kill()
    laggard.kill()
    old_disk = shutil.copytree(forgetter.data, forgetter.data.with_name("old"))
    forgetter.start()
    write_in_each(witness, "lost")
    place = witness.data.with_name("backup")
    distkv(f"127.0.0.1:{witness.http}", f"backup run {place} --keyspace names")
    if has_order:
        must(Redis(witness.resp).ask(["ACL", "DELUSER", "eve"]) == ":1", "the user was not deleted")
    write_in_each(witness, "last")  # By now the witness has stored that the writes before are committed.
    if has_order:
        # Alone, a voter serves reads only if it has stored that its whole log is committed (docs/limits.md).
        # All its groups share one log, so a later write to another group waits until it has.
        wait("the witness has applied them", lambda: has_in_each(witness, "last"))
        must(http(witness.http, "/v1/kv/shop/synced", b"v")[0] in (200, 201, 204), "the last write failed")
    witness.kill()
    forgetter.kill()
    shutil.rmtree(forgetter.data)
    old_disk.rename(forgetter.data)
    forgetter.start()
    laggard.start()
    write_in_each(laggard, "later")
    witness.start()


def failover(witness, _forgetter, laggard):
    for name in KEYSPACES:
        wait(f"the write to {name} is listed", lambda: f"lost-{name}" in says(laggard.http, "orphans list"))
        wait("status says so", lambda: f"'{name}' has lost writes" in says(laggard.http, "cluster status"))
    wait("the witness follows again", lambda: has_in_each(witness, "later"))
    expect("no later write is an orphan", "later-" not in says(laggard.http, "orphans list"))
    must(Redis(laggard.resp).ask(["ACL", "DELUSER", "eve"]) == ":1", "the user was not deleted")
    wait("the witness hears of changed users",
         lambda: "eve" not in str(Redis(witness.resp).ask(["ACL", "USERS"])))


def order(witness, forgetter, laggard):
    expect("the witness stops, with the code that systemd does not restart",
           witness.process.wait(PATIENCE) == 2)
    expect("it says why", "keeps its data" in witness.log.read_text())
    wait("status names it", lambda: "They are still on node 1" in says(laggard.http, "cluster status"))
    forgetter.kill()
    laggard.kill()
    witness.start()
    wait("alone, it shows the lost writes", lambda: has_in_each(witness, "lost"))
    wait("there is a plan", lambda: "--confirm" in says(witness.http, "cluster recover"))
    code = re.search(r"--confirm \w+", says(witness.http, "cluster recover"))[0]
    distkv(f"127.0.0.1:{witness.http}", f"cluster recover {code}")
    wait("it is a cluster of its own",
         lambda: http(witness.http, "/v1/kv/shop/lost-shop?level=strong")[0] == 200)


def position(witness, home, _third):
    """The witness takes over, and must not believe that it has the home's later writes.

    A restart adds a few entries of its own. So each keyspace forgets another number of writes.
    """
    forgets = {f"shop{count}": count for count in range(1, 9)}

    def write(name, key, times):
        link = Redis(home.resp)
        wait(f"{name} is known", lambda: link.ask(["SELECT", name]) == "+OK")
        for _ in range(times):
            wait(f"{name} takes {key}", lambda: link.ask(["SET", key, "v"]) == "+OK")
        return link

    for name in forgets:
        distkv(f"127.0.0.1:{home.http}", f"keyspace create {name} partitions=1 regions=eu-west,us-east")
        write(name, "early", 1)
    home.process.send_signal(signal.SIGSTOP)
    old_disk = shutil.copytree(home.data, home.data.with_name("old"))
    home.process.send_signal(signal.SIGCONT)
    for name, count in forgets.items():
        write(name, "forgotten", count)
    witness.kill()
    home.kill()
    shutil.rmtree(home.data)
    old_disk.rename(home.data)
    home.start()
    home.wait_until_ready()
    sessions = {name: write(name, "later", 2) for name in forgets}
    witness.start()
    for name, link in sessions.items():
        wait("the write is listed", lambda: "later" in says(home.http, f"orphans list --keyspace {name}"))
        expect(f"its session hears of the loss in {name}", link.ask(["GET", "later"]).startswith("-LOST"))
        expect("status names it", f"'{name}' may have lost writes" in says(home.http, "cluster status"))


def founder(stack):
    """The old disk knows no other node, so it would go on as a second cluster."""
    nodes = start_nodes(stack, 1)
    first, folder = nodes[0], nodes[0].data.parent
    must(Redis(first.resp).ask(["SET", "k", "old"]) == "+OK", "the first write failed")
    first.kill()
    old_disk = shutil.copytree(first.data, folder / "old")
    first.start()
    first.wait_until_ready()
    for number in (2, 3):
        nodes.append(Node(number, folder, folder / f"data{number}", free_ports(4),
                          [f"127.0.0.1:{first.http}"]))
        nodes[-1].start()
        stack.callback(nodes[-1].kill)
        nodes[-1].wait_until_ready()
    settle(nodes)
    must(Redis(first.resp).ask(["SET", "k", "new"]) == "+OK", "the second write failed")
    first.kill()
    shutil.rmtree(first.data)
    old_disk.rename(first.data)
    first.start()
    expect("the node stops, with the code that systemd does not restart", first.process.wait(PATIENCE) == 2)
    expect("it says why", "runs on an old disk" in first.log.read_text())
    wait("the others go on", lambda: http(nodes[1].http, "/v1/kv/default/k?level=strong")[1] == "new")


def main():
    cases = {case.__name__: case for case in (failover, order, position, founder)}
    must(sys.argv[1:2] and sys.argv[1] in cases, __doc__)
    with contextlib.ExitStack() as stack:
        if sys.argv[1] == "founder":
            founder(stack)
            return
        nodes = start_regions(stack, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), 1)
        if sys.argv[1] != "position":
            forget(*nodes, has_order=sys.argv[1] == "order")
        cases[sys.argv[1]](*nodes)


if __name__ == "__main__":
    main()
