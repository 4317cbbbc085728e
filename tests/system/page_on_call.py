#!/usr/bin/env python3
"""Uses the console of real nodes as an operator on call does: nodes, charts, events, users and clients,
then a full disk, a failover and a restart of all. It needs root, to mount a small disk.

    tests/system/page_on_call.py [--pictures DIR]    the pictures show each view in both themes
    tests/system/page_on_call.py --guide             takes those of docs/guide/console.md again
"""
import argparse
import contextlib
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

from browser import count, is_shown, says
from page import USUAL, Console
from real_nodes import (ROOT, Node, Redis, distkv, expect, free_ports, http, start_process, start_regions,
                        wait)

GUIDE = {"full-disk-desk.png": "console-full-disk.png", "failover-charts-dark.png": "console-charts.png",
         "failover-events-desk.png": "console-failover.png"}


def row(number):
    return f"#nodes [data-node='{number}']"


def samples_of(node):
    return json.loads(http(node.http, f"/v1/cluster/nodes/{node.number}/samples")[1])["samples"]


def await_samples(node, more):
    for _ in range(more):
        known = samples_of(node)[-1:]
        wait("a node takes a sample", lambda: samples_of(node)[-1:] != known)


def see_nodes(page, nodes):
    page.visit("nodes")
    page.wait("each node has its facts", says("#verdict.good", "^Healthy"), *(
        says(row(node.number), rf"{node.region} up started .* \d+\.\d+\.\d+ [\d.]+ cores .* MiB of .* "
             r"free .* used \d+ of .* no TLS") for node in nodes))
    page.wait("the first has its small disk", says(row(1), r"3\d\d\.\d MiB free"))
    page.look("nodes")
    process = pathlib.Path(f"/proc/{nodes[1].process.pid}")
    metrics = http(nodes[1].http, "/metrics")[1]
    said = {name: float(value) for name, value in re.findall(r"^process_(\w+) (.+)", metrics, re.M)}
    fields = (process / "stat").read_text().split()
    expect("the metrics of a process agree with the system",
           abs(said["open_fds"] - len(os.listdir(process / "fd"))) <= 5 and
           re.search(rf"open files +{said['max_fds']:.0f} ", (process / "limits").read_text()) and
           abs(said["cpu_seconds_total"] - (int(fields[13]) + int(fields[14])) / 100) < 0.5 and
           0.8 < said["resident_memory_bytes"] / int(fields[23]) / os.sysconf("SC_PAGESIZE") < 1.2 and
           re.search(r'^distkv_build_info{version="\d.*"} 1$', metrics, re.M))


def manage_users_and_clients(page, far):
    page.visit("users")
    page.fill("#user", name="shop", password="hush", rules="~cart:* +@all -@dangerous")
    page.click("#user button")
    page.wait("a user is made", says("[data-name=shop]", r"on 1 password .*~cart:\*"),
              f"!{says('main', 'hush|argon')}")
    page.look("users")
    client = Redis(far.resp)
    expect("it can log in at another node", client.ask(["AUTH", "shop", "hush"]) == "+OK")
    client.ask(["CLIENT", "SETNAME", "checkout"])
    page.visit("clients")
    page.fill("#clients", node=f"{far.number} in {far.region}")
    page.wait("that node's client is listed", says("#clients", "checkout shop default CLIENT SETNAME"))
    page.look("clients")
    page.click("#clients tbody tr:first-child button")
    page.confirm()
    expect("a button disconnects it", client.read() == "")
    page.visit("users")
    page.click("[data-name=shop] .switch")
    page.confirm()
    page.wait("the user is turned off", says("[data-name=shop] .badge", "off"))
    page.click("[data-name=shop] .delete")
    page.confirm()
    page.wait("and deleted", count("[data-name=shop]", 0))


def add_and_remove_a_node(page, stack, folder, first):
    node = Node(4, folder, folder / "data4", free_ports(3), [f"127.0.0.1:{first.http}"], region="asia-pac")
    node.start()
    stack.callback(node.kill)
    page.visit("nodes")
    page.wait("a new node is listed", says(row(4), "up started"))
    for button in "drain", "undrain", "drain", "remove":
        page.click(f"{row(4)} .{button}")
        if button != "undrain":
            page.confirm()
    page.wait("it is drained and removed", count(row(4), 0))
    node.kill()
    page.visit("events")
    page.wait("the events say who has done it", says(
        "#events", "Remove node: node=4 .*default .* Drain node: node=4 default .* Undrain .* "
        "Node 4 has joined in asia-pac, with version .* Delete user: name=shop default"))


def see_charts(page):
    page.visit("charts")
    page.wait("the charts have the load, its latency and the lag", count(".plot canvas", 6),
              says("#requests_per_s", r"node 1 ?0 ?node 2 ?[1-9]"),
              says("#p99_us", r"node 2 ?[\d.]+ [µm]?s"), says("#lag_us", r"node 3 ?[\d.]+ m?s"),
              says("#disk_free_bytes", r"node 1 ?3\d\d\.\d MiB"))
    page.click("#shown [href$='=5']")
    page.look("charts")


def leave_a_mebibyte(disk):
    with open(disk / "filler", "ab") as filler:
        if (more := shutil.disk_usage(disk).free - (1 << 20)) > 0:
            os.posix_fallocate(filler.fileno(), filler.tell(), more)


def leave_behind(disk, nodes):
    """Changes a setting that node 1 cannot store. A node takes such changes while it has 2 MiB, and
    its store may free that much by itself, so the filler must take what has been freed."""
    hours = itertools.count(1)

    def is_behind():
        leave_a_mebibyte(disk)
        distkv(f"127.0.0.1:{nodes[1].http}", f"keyspace set default history={next(hours)}h")
        return "is full" in http(nodes[0].http, "/v1/regions")[1]
    wait("node 1 cannot store a change", is_behind)


def fill_the_disk(page, disk, nodes):
    leave_a_mebibyte(disk)
    wait("the home moves away", lambda: "has failed over" in http(nodes[1].http, "/v1/cluster/events")[1])
    leave_behind(disk, nodes)
    page.open(page.at)
    page.wait("the node with the full disk says so, and shows the nodes",
              says("#verdict.bad", "Node 1 has too little disk space"), says("#detour", "disk .* is full"),
              says(f"{row(1)}.trouble", "disk full"), says(row(2), "up started"))
    page.visit("nodes")
    page.look("full-disk")
    page.visit("events")
    page.wait("it admits that it lacks events", says("#events .warning", "may be missing"))
    page.click("#detour a", "node 2")
    page.wait("a link leads to another node, which has them", count("#detour", 0), says(
        "#events", "has failed over to eu-west .* from us-east, because that region cannot write"),
        says("#events", "Node 1 has too little disk space"))
    (disk / "filler").unlink()
    page.wait("the node recovers", says("#events", "Node 1 is well again"), says("#verdict", "^Healthy"))


def lose_the_home(page, nodes, samples):
    """The page is that of the node that dies."""
    distkv(f"127.0.0.1:{nodes[1].http}", "keyspace set default home=us-east --wait")
    wait("the home is protected", lambda: '"protected"' in http(nodes[1].http, "/v1/keyspaces")[1])
    await_samples(nodes[1], samples)
    page.open(page.at, "#events")
    page.wait("the first node serves the page again", says("#events", "home=us-east"))
    nodes[0].kill()
    page.wait("a page whose node has died says so", says("#verdict.bad", "not responding"),
              says("#detour", "frozen .* node 2 in eu-west"))
    page.look("frozen")
    page.click("#detour a", "node 2")
    page.wait("another tells the failover", says("#verdict.bad", "[Nn]ode 1"), says(
        "#events", "has failed over to eu-west .* from us-east, because that region is silent"),
        says("#events", "Node 1 is not responding"))
    page.look("failover-events")
    page.visit("nodes")
    page.wait("the dead node can be removed", says(row(1), "unreachable"), is_shown(f"{row(1)} .remove"))
    page.look("failover-nodes")
    await_samples(nodes[1], samples)
    page.visit("charts")
    page.click("#shown [href$='=5']")
    page.wait("the charts name the silent node", says("main .warning", "node 1 is not responding"))
    page.look("failover-charts")


def restart_all(page, nodes):
    for node in nodes:
        node.kill()
    for node in nodes:
        node.start()
    for node in nodes:
        node.wait_until_ready()
    page.open(page.at, "#events")
    page.wait("the events outlast a restart of all nodes", says(
        "#events", "Node 3 has started.* because that region is silent .* Set user: name=shop default"))


def main(stack, pictures):
    folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
    disk = folder / "disk"
    disk.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=400m", "none", disk], check=True)
    stack.callback(subprocess.run, ["umount", disk], check=True)
    nodes = start_regions(stack, folder, 1, home_disk=disk)
    at = f"127.0.0.1:{nodes[0].http}"
    # While Chromium starts on a busy machine, the home may seem silent. It must stay the home.
    distkv(at, "keyspace set default failover=manual --yes")
    page = stack.enter_context(Console(at, pictures))
    distkv(at, "keyspace set default failover=lossless")
    see_nodes(page, nodes)
    manage_users_and_clients(page, nodes[2])
    for node, rate in (nodes[1], "120"), (nodes[2], "50"):
        start_process(stack, folder / f"load{node.number}.log", "bench", "kv", "--rate", rate,
                      "--for", "15m", "--clients", "4", "--endpoints", f"127.0.0.1:{node.resp}")
    add_and_remove_a_node(page, stack, folder, nodes[0])
    samples = 4 if pictures else 0  # A picture needs some minutes of lines.
    await_samples(nodes[1], samples)
    see_charts(page)
    page.has_no_complaints(*USUAL)
    fill_the_disk(page, disk, nodes)
    lose_the_home(page, nodes, samples)
    restart_all(page, nodes)
    page.has_no_complaints(*USUAL, "ERR_")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--pictures", metavar="DIR", type=pathlib.Path)
    parser.add_argument("--guide", action="store_true")
    options = parser.parse_args()
    with contextlib.ExitStack() as everything:
        if options.guide and not options.pictures:
            options.pictures = pathlib.Path(everything.enter_context(tempfile.TemporaryDirectory()))
        main(everything, options.pictures)
        for taken, name in GUIDE.items() if options.guide else ():
            shutil.copy(options.pictures / taken, ROOT / "docs" / name)
