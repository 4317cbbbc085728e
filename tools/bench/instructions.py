#!/usr/bin/env python3
"""How many instructions and allocations the plain commands take: one node, durable, under callgrind.

Usage: tools/bench/instructions.py FOLDER    FOLDER is made; PROGRAM is another distkv than build/distkv.
16 clients set some of 30,000 keys at random, 16 at a time, to 100 bytes. Removing what they replaced
counts. Then they get keys in the same way. MSET, MGET and DEL name each key once, four in a request,
from four partitions. What an idle node does is subtracted. FOLDER gets callgrind.set,
callgrind.get and so on, for `callgrind_annotate`. Needs valgrind (Debian's package), and
three minutes of an idle machine. Run it with PYTHONPATH=tests/system. DISTKV_NODE_REACTORS sets
the number of reactors.
"""
import binascii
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
WIDTH, SLOTS = 4, 16_384  # MSET, MGET and DEL name WIDTH keys.
KEY = b"$16\r\n%016d\r\n"
VALUE = b"$100\r\n" + b"v" * 100 + b"\r\n"
REPLACED_GOES = 5  # Seconds until all replaced versions are removed.


def run(clients, keys, request, answer):
    """Each client sends its share, then all wait for the answers.

    `request` has room for one item of `keys`: a key, or a tuple of keys.
    """
    for at in range(0, len(keys), CLIENTS * PIPELINE):
        shares = [keys[at + i * PIPELINE:at + (i + 1) * PIPELINE] for i in range(CLIENTS)]
        for client, share in zip(clients, shares):
            client.write(b"".join(request % key for key in share))
            client.flush()
        for client, share in zip(clients, shares):
            if (heard := client.read(len(answer) * len(share))) != answer * len(share):
                sys.exit(f"a request failed: {heard}")


def set_all(clients, keys):
    run(clients, keys, b"*3\r\n$3\r\nSET\r\n" + KEY + VALUE, b"+OK\r\n")
    time.sleep(REPLACED_GOES)


def get_all(clients, keys):
    run(clients, keys, b"*2\r\n$3\r\nGET\r\n" + KEY, VALUE)


def spread_keys():
    """Returns tuples of keys, one from each WIDTH-th of the slots. No key comes twice."""
    ranges = [[] for _ in range(WIDTH)]
    for key in random.Random(1).sample(range(KEYS), KEYS):
        slot = binascii.crc_hqx(b"%016d" % key, 0) % SLOTS
        ranges[slot * WIDTH // SLOTS].append(key)
    return list(zip(*ranges))


def mset_all(clients, keys):
    run(clients, keys, b"*%d\r\n$4\r\nMSET\r\n" % (1 + 2 * WIDTH) + (KEY + VALUE) * WIDTH, b"+OK\r\n")
    time.sleep(REPLACED_GOES)


def mget_all(clients, keys):
    run(clients, keys, b"*%d\r\n$4\r\nMGET\r\n" % (1 + WIDTH) + KEY * WIDTH,
        b"*%d\r\n" % WIDTH + VALUE * WIDTH)


def del_all(clients, keys):
    run(clients, keys, b"*%d\r\n$3\r\nDEL\r\n" % (1 + WIDTH) + KEY * WIDTH, b":%d\r\n" % WIDTH)
    time.sleep(REPLACED_GOES)


def log_in(clients):
    """From now on the clients are a user whose rules name commands, keys and a keyspace."""
    rules = b"ACL SETUSER app on >pw keyspaces=default %R~other:* ~0000* +@all -@dangerous\r\n"
    for client, line in [(clients[0], rules)] + [(client, b"AUTH app pw\r\n") for client in clients]:
        client.write(line)
        client.flush()
        if (heard := client.readline()) != b"+OK\r\n":
            sys.exit(f"{line} failed: {heard}")


def counted(node, folder, name, work):
    """Returns the process's instructions, allocations and locks during `work`, and the seconds taken."""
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
    locks = re.findall(r"^cfn=pthread_mutex_lock.*\ncalls=(\d+)", text, re.MULTILINE)
    instructions = int(re.findall(r"^totals: (\d+)", text, re.MULTILINE)[-1])
    return instructions, sum(map(int, allocations)), sum(map(int, locks)), took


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
    # Each reactor starts chronyc now and then. Valgrind would copy the whole process for that.
    subprocess.run(["clang-19", "-shared", "-x", "c", "-", "-o", folder / "no_spawn.so"], check=True,
                   input=b"#include <errno.h>\nint posix_spawnp() { return ENOENT; }")
    callgrind = ["env", f"LD_PRELOAD={folder}/no_spawn.so",
                 "valgrind", "--tool=callgrind", "--instr-atstart=no", "--compress-strings=no",
                 f"--callgrind-out-file={folder}/callgrind.out"]
    node = real_nodes.Node(1, folder, folder / "data", real_nodes.free_ports(3), [], enter=callgrind)
    node.start()
    try:
        node.wait_until_ready()
        clients, users = ([socket.create_connection(("127.0.0.1", node.resp)).makefile("rwb")
                           for _ in range(CLIENTS)] for _ in range(2))
        set_all(clients, range(KEYS))
        *idle, idle_took = counted(node, folder, "idle", lambda: time.sleep(10))
        single, spread = random.Random(1).choices(range(KEYS), k=REQUESTS), spread_keys()
        counts = {}
        for name, work, who, keys in (
                ("set", set_all, clients, single), ("get", get_all, clients, single),
                ("acl-set", set_all, users, single), ("acl-get", get_all, users, single),
                ("mset", mset_all, clients, spread), ("mget", mget_all, clients, spread),
                ("del", del_all, clients, spread)):
            if name == "acl-set":
                log_in(users)
            *used, took = counted(node, folder, name, functools.partial(work, who, keys))
            instructions, allocations, locks = ((busy - anyway / idle_took * took) / len(keys)
                                                for busy, anyway in zip(used, idle))
            counts[name] = instructions
            print(f"{name.upper()}: {instructions:,.0f} instructions, {allocations:.1f} allocations "
                  f"and {locks:.2f} locks; {len(keys):,} requests, {took:.0f} s", flush=True)
        for name in "set", "get":
            ratio = counts["acl-" + name] / counts[name]
            print(f"{name.upper()} as a user with rules: {ratio:.3f} (target 1.03)")
    finally:
        node.kill()


if __name__ == "__main__":
    main()
