#!/usr/bin/env python3
"""Shows that the defaults survive the death of a region. Exit code 1 on failure.

    tests/system/defaults.py servers    three servers that set only their region
    tests/system/defaults.py dev        a write and a failover, at once after `distkv dev` says 200 at /health
    tests/system/defaults.py abroad     a region other than the home gets a second node
"""
import contextlib
import json
import os
import pathlib
import pty
import subprocess
import sys
import tempfile
import time

from real_nodes import (PROGRAM, REGIONS, Node, Redis, expect, free_ports, http, must,
                        ports_for_planet, says, start_regions, wait)


def says_on_terminal(port, words, typed):
    command = [PROGRAM, *words.split(), "--at", f"127.0.0.1:{port}"]
    ours, theirs = pty.openpty()
    os.write(ours, typed.encode())
    subprocess.run(command, stdin=theirs, stdout=theirs, stderr=theirs, check=False)
    printed = b""
    os.close(theirs)
    with contextlib.suppress(OSError):  # The end of a terminal's output is an error.
        while piece := os.read(ours, 1 << 16):
            printed += piece
    os.close(ours)
    return printed.decode()


def servers(stack, folder):
    nodes = []
    for number, region in enumerate(REGIONS, 1):
        node = Node(number, folder, folder / f"data{number}", free_ports(3),
                    [f"127.0.0.1:{first.http}" for first in nodes[:1]], region=region)
        node.start()
        stack.callback(node.kill)
        node.wait_until_ready()
        nodes.append(node)
        must(Redis(node.resp).ask(["SET", region, "joined"]) == "+OK", f"no write in {region}")
    home, _, far = nodes
    wait("default is protected", lambda: '"protected"' in http(far.http, "/v1/keyspaces/default")[1])
    wait("all three vote", lambda: all(
        '"voters_settled":true' in http(node.http, "/v1/regions/us-east/failover")[1] for node in nodes))
    said = says(far.http, "keyspace create shop")
    expect(f"shop is made: {said.strip()}", "is created" in said)
    for keyspace in ("shop", "db1"):
        expect(f"{keyspace} takes a write", http(far.http, f"/v1/kv/{keyspace}/a", b"one")[0] == 201)
    home.kill()
    died = time.monotonic()
    client = Redis(far.resp)
    expect("default has what was written while regions joined",
           client.ask(["WITH", "strong", "EXISTS", *REGIONS]) == ":3")
    client.ask(["SELECT", "1"])
    expect("database 1 goes on", client.ask(["APPEND", "a", "two"]) == ":6")
    expect("shop goes on", http(far.http, "/v1/kv/shop/a?level=strong") == (200, "one")
           and http(far.http, "/v1/kv/shop/a", b"two")[0] == 204)
    print(f"writes went on after {time.monotonic() - died:.1f} s")
    wait("status tells of the failover", lambda: "has failed over" in says(far.http, "cluster status"))
    rows = json.loads(says(far.http, "failover report --json"))["failovers"]
    print(*rows, sep="\n")
    expect("the report has one row for each keyspace",
           sorted(row["keyspace"] for row in rows) == ["db1", "default", "shop"])
    client.ask(["SELECT", "2"])
    expect("a database is made without the dead region", client.ask(["SET", "a", "1"]) == "+OK")
    lower = "keyspace set shop acknowledge=async"
    expect("a script must say --yes", "add --yes" in says(far.http, lower))
    expect("a person may say no", "add --yes" in says_on_terminal(far.http, lower, "n\n"))
    expect("or yes", "has acknowledge async now" in says_on_terminal(far.http, lower, "y\n"))


def dev(stack, folder):
    resp, port = ports_for_planet()
    log = folder / "dev.log"
    process = subprocess.Popen([PROGRAM, "dev", "--resp", str(resp), "--http", str(port)],
                               stdout=stack.enter_context(log.open("w")))
    stack.callback(process.wait)
    stack.callback(process.terminate)
    wait("/health says 200", lambda: http(port, "/health")[0] == 200)
    expect("Tokyo answers its reads", '"region":"ASIA-PAC"' in http(
        port, "/read/greeting", headers={"X-Region": "asia-pac"})[1])
    expect("a write", Redis(resp).ask(["SET", "greeting", "hello"]) == "+OK")
    plan = says(port, "failover plan us-east")
    expect("the plan names a successor", "hands over to" in plan and "fails over automatically" in plan)
    expect("/stats begins with the home",
           json.loads(http(port, "/stats")[1])["regions"][0]["region"] == "US-EAST")
    says(port, "planet kill us-east")
    expect("another region takes over", Redis(resp + 2).ask(["APPEND", "greeting", "!"]) == ":6")
    for news in ("us-east is dead", "us-east is silent", "default has failed over from us-east"):
        wait(f"dev prints: {news}", lambda news=news: news in log.read_text())
    says(port, "planet revive us-east")
    wait("dev prints that us-east is back", lambda: "us-east is back" in log.read_text())
    print(log.read_text())


def more_nodes_abroad(stack, folder):
    """The verbs of `distkv cluster` reach the replicas outside the home."""
    first = start_regions(stack, folder, 1)[0]

    def add(number):
        added = Node(number, folder, folder / f"data{number}", free_ports(3), [f"127.0.0.1:{first.http}"],
                     region=REGIONS[1])
        added.start()
        stack.callback(added.kill)
        added.wait_until_ready()
        wait(f"node {number} is active",
             lambda: json.loads(http(first.http, "/v1/cluster")[1])["nodes"][number - 1]["state"] == "active")
        return added

    # The second node of a region gets replicas only once there is a third. It is down by then, or its
    # move could be over before anybody has seen the plan.
    fourth = add(4)
    fourth.kill()
    wait("node 4 is silent", lambda: "4  silent" in says(first.http, "cluster status"))
    add(5)
    wait("the plan fills node 4", lambda: '"to":4' in says(first.http, "cluster rebalance --dry-run --json"))
    fourth.start()
    fourth.wait_until_ready()
    says(first.http, "cluster rebalance")
    nodes = json.loads(http(first.http, "/v1/cluster")[1])["nodes"]
    must(nodes[3]["replicas"] == nodes[1]["replicas"], f"rebalance ended early: {nodes}")
    said = says(first.http, "cluster move --partition 0 --from 2 --to 4")
    must("node 4 has a replica" in said, f"the move did not find the replica of node 2: {said}")


def main():
    must(sys.argv[1:] in (["servers"], ["dev"], ["abroad"]), __doc__)
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        {"servers": servers, "dev": dev, "abroad": more_nodes_abroad}[sys.argv[1]](stack, folder)


if __name__ == "__main__":
    main()
