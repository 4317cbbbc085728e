#!/usr/bin/env python3
"""How many instructions and allocations a SET and a GET take: one node, durable, under callgrind.

Usage: tools/bench/instructions.py FOLDER    FOLDER is made; PROGRAM is another distkv than build/distkv.
16 clients set some of 30,000 keys at random, 16 at a time, to 100 bytes. Removing what they replaced
counts. Then they get keys in the same way. What an idle node does is subtracted. FOLDER gets
callgrind.set and callgrind.get, for `callgrind_annotate`. Needs valgrind (Debian's package), and
two minutes of an idle machine. Run it with PYTHONPATH=tests/system.
"""
import functools
import pathlib
import random
import re
import shutil
import socket
import subprocess
import sys
import time

import real_nodes

KEYS, CLIENTS, PIPELINE, REQUESTS = 30_000, 16, 16, 38_400
VALUE = b"$100\r\n" + b"v" * 100 + b"\r\n"
REPLACED_GOES = 5  # Seconds until all replaced versions are removed.


def run(clients, keys, request, answer):
    """Each client sends its share, then all wait for the answers. `request` has room for a key."""
    for at in range(0, len(keys), CLIENTS * PIPELINE):
        shares = [keys[at + i * PIPELINE:at + (i + 1) * PIPELINE] for i in range(CLIENTS)]
        for client, share in zip(clients, shares):
            client.write(b"".join(request % key for key in share))
            client.flush()
        for client, share in zip(clients, shares):
            if (heard := client.read(len(answer) * len(share))) != answer * len(share):
                sys.exit(f"a request failed: {heard}")


def set_all(clients, keys):
    run(clients, keys, b"*3\r\n$3\r\nSET\r\n$16\r\n%016d\r\n" + VALUE, b"+OK\r\n")
    time.sleep(REPLACED_GOES)


def get_all(clients, keys):
    run(clients, keys, b"*2\r\n$3\r\nGET\r\n$16\r\n%016d\r\n", VALUE)


def log_in(clients):
    """From now on the clients are a user whose rules name commands, keys and a keyspace."""
    rules = b"ACL SETUSER app on >pw keyspaces=default %R~other:* ~0000* +@all -@dangerous\r\n"
    for client, line in [(clients[0], rules)] + [(client, b"AUTH app pw\r\n") for client in clients]:
        client.write(line)
        client.flush()
        if (heard := client.readline()) != b"+OK\r\n":
            sys.exit(f"{line} failed: {heard}")


def counted(node, folder, name, work):
    """Returns the process's instructions and allocations during `work`, and the seconds taken."""
    control = ["callgrind_control", str(node.process.pid)]
    subprocess.run([*control, "-i", "on"], check=True, capture_output=True)
    began = time.monotonic()
    work()
    took = time.monotonic() - began
    subprocess.run([*control, "-i", "off"], check=True, capture_output=True)
    before = set(folder.glob("callgrind.out*"))
    subprocess.run([*control, f"--dump={name}"], check=True, capture_output=True)
    dumped, = set(folder.glob("callgrind.out*")) - before
    dumped = dumped.rename(folder / f"callgrind.{name}")
    text = dumped.read_text()
    allocations = re.findall(r"^cfn=operator new\(.*\ncalls=(\d+)", text, re.MULTILINE)
    return int(re.findall(r"^totals: (\d+)", text, re.MULTILINE)[-1]), sum(map(int, allocations)), took


def main():
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    if not shutil.which("valgrind"):
        sys.exit("valgrind is not installed: apt-get install valgrind")
    folder = pathlib.Path(sys.argv[1]).resolve()
    if folder.exists():
        sys.exit(f"{folder} is there already: name a folder that is not")
    folder.mkdir(parents=True)
    # Valgrind 3.19 cannot read our compiler's debug information. Function names are kept.
    program = folder / "distkv"
    subprocess.run(["strip", "-g", "-o", program, real_nodes.PROGRAM], check=True)
    real_nodes.PROGRAM = program
    callgrind = ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--compress-strings=no",
                 f"--callgrind-out-file={folder}/callgrind.out"]
    node = real_nodes.Node(1, folder, folder / "data", real_nodes.free_ports(3), [], enter=callgrind)
    node.start()
    try:
        node.wait_until_ready()
        clients = [socket.create_connection(("127.0.0.1", node.resp)).makefile("rwb")
                   for _ in range(CLIENTS)]
        set_all(clients, range(KEYS))
        *idle, idle_took = counted(node, folder, "idle", lambda: time.sleep(10))
        keys = random.Random(1).choices(range(KEYS), k=REQUESTS)
        counts = {}
        for name, work in ("set", set_all), ("get", get_all), ("acl-set", set_all), ("acl-get", get_all):
            if name == "acl-set":
                log_in(clients)
            *used, took = counted(node, folder, name, functools.partial(work, clients, keys))
            instructions, allocations = ((busy - anyway / idle_took * took) / REQUESTS
                                         for busy, anyway in zip(used, idle))
            counts[name] = instructions
            print(f"{name.upper()}: {instructions:,.0f} instructions and {allocations:.1f} "
                  f"allocations; {REQUESTS:,} requests, {took:.0f} s")
        for name in "set", "get":
            ratio = counts["acl-" + name] / counts[name]
            print(f"{name.upper()} as a user with rules: {ratio:.3f} (target 1.03)")
    finally:
        node.kill()


if __name__ == "__main__":
    main()
