#!/usr/bin/env python3
"""Counts the instructions and allocations of common commands: one durable node, under callgrind.

16 clients send 16 commands at a time. They use 10,000 keys, fields or members at random, with values of 100
bytes, in the default keyspace of a new node. Removing the versions that they replace counts too. What
an idle node does is subtracted. The kernel, table files and compactions are left out.

The exit code is 1 if a count is a tenth above the recorded one. A function that has changed has lost its
profile, so run `./dev train` before you trust a count. PROGRAM names another distkv than build/distkv.
"""
import argparse
import contextlib
import os
import pathlib
import random
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import typing

from bench_redis import SCRIPT, VALUE
import real_nodes

KEYS, CLIENTS, PIPELINE, COMMANDS = 10_000, 16, 16, 10_240
REPLACED_GOES = 5  # Seconds until all replaced versions are removed.


class Work(typing.NamedTuple):
    name: str
    recorded: int  # Lower it when a change has made the command cheaper.
    wanted: int    # With RocksDB's memtable, which stays (decision 70).
    words: tuple   # {n} is the number of a key, and {any} a new random number.
    reactors: int = 1
    database: int = 0  # Database 1 has one partition.


SET = ("SET", "key:{n}", VALUE)
WORK = (Work("set", 19_200, 17_500, SET),
        Work("get", 3_150, 3_300, ("GET", "key:{n}")),
        Work("incr", 20_300, 19_000, ("INCR", "count:{n}")),
        Work("hset", 19_500, 15_000, ("HSET", "hash", "field:{n}", VALUE)),
        Work("lpush", 20_600, 15_500, ("LPUSH", "list", VALUE)),
        Work("zadd", 66_700, 50_000, ("ZADD", "zset", "{any}", "member:{n}")),
        Work("script", 62_600, 50_000, ("EVAL", SCRIPT, "1", "limit:{n}", "1000", VALUE), database=1),
        Work("set-ex", 31_200, 21_000, ("SET", "cache:{n}", VALUE, "EX", "3600")),
        Work("get-far", 6_100, 6_000, ("GET", "key:{n}"), reactors=16))


def send(clients, words, numbers):
    """Each client sends its share, and then all wait for their answers."""
    scores = random.Random(len(numbers))
    for at in range(0, len(numbers), CLIENTS * PIPELINE):
        shares = [numbers[at + i * PIPELINE:at + (i + 1) * PIPELINE] for i in range(CLIENTS)]
        for client, share in zip(clients, shares):
            for n in share:
                filled = [word.format(n=f"{n:012}", any=scores.randrange(KEYS)).encode() for word in words]
                client.write(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word)
                                                                for word in filled))
            client.flush()
        for client, share in zip(clients, shares):
            for _ in share:
                if (heard := client.readline()).startswith(b"$100"):
                    client.readline()
                elif not heard.startswith((b"+", b":")):
                    sys.exit(f"{words[0]} failed: {heard}")


class CountedNode:
    def __init__(self, folder, reactors):
        self.folder = folder
        self.switch = folder / "slow"
        self.switch.write_bytes(b"\0")
        # Callgrind counts `rep movsb` once for each byte. The size from which glibc copies with it depends
        # on the processor, so the counts would differ from one machine to another.
        by_vectors = ":".join(f"glibc.cpu.x86_rep_{kind}_threshold={1 << 30}" for kind in ("movsb", "stosb"))
        callgrind = ["env", f"LD_PRELOAD={folder}/slow_clock.so", f"SLOW_CLOCK={self.switch}",
                     f"GLIBC_TUNABLES={by_vectors}",
                     f"DISTKV_NODE_REACTORS={reactors}",
                     "valgrind", "--tool=callgrind", "--instr-atstart=no", "--compress-strings=no",
                     f"--callgrind-out-file={folder}/callgrind.out"]
        self.node = real_nodes.Node(1, folder, folder / f"data{reactors}", real_nodes.free_ports(3), [],
                                    enter=callgrind, program=folder / "distkv")

    def connect(self, database):
        clients = [socket.create_connection(("127.0.0.1", self.node.resp), 120).makefile("rwb", 1 << 16)
                   for _ in range(CLIENTS)]
        for client in clients:
            send([client], ("SELECT", str(database)), [0])
        return clients

    @contextlib.contextmanager
    def slowly(self):
        with self.switch.open("r+b") as switch:
            os.pwrite(switch.fileno(), b"\1", 0)
            yield
            os.pwrite(switch.fileno(), b"\0", 0)

    def control(self, *words):
        subprocess.run(["callgrind_control", *words, str(self.node.process.pid)], check=True,
                       capture_output=True)

    def count(self, name, work, seconds_after):
        """Returns the instructions and allocations of the work, and of the seconds after it."""
        with self.slowly():
            self.control("-i", "on")
            work()
        time.sleep(seconds_after)
        with self.slowly():
            self.control("-i", "off")
        before = set(self.folder.glob("callgrind.out*"))
        self.control(f"--dump={name}")
        dumped, = set(self.folder.glob("callgrind.out*")) - before
        text = dumped.rename(self.folder / f"callgrind.{name}").read_text()
        allocations = re.findall(r"^cfn=operator new\(.*\ncalls=(\d+)", text, re.MULTILINE)
        return int(re.findall(r"^totals: (\d+)", text, re.MULTILINE)[-1]), sum(map(int, allocations))


def measure(node, work):
    """Returns the instructions and allocations of one command."""
    reads = work.words[0] == "GET"
    clients = node.connect(work.database)
    send(clients, SET if reads else work.words, range(KEYS))
    time.sleep(REPLACED_GOES)
    seconds = 0 if reads else REPLACED_GOES
    numbers = random.Random(1).choices(range(KEYS), k=COMMANDS)
    busy = node.count(work.name, lambda: send(clients, work.words, numbers), seconds)
    idle = node.count(work.name + ".idle", lambda: None, seconds)
    return [(used - anyway) / COMMANDS for used, anyway in zip(busy, idle)]


def measure_all(folder, chosen):
    """Prints the table, and returns the names of the counts that have grown."""
    # Valgrind 3.19 cannot read our compiler's debug information. Function names are kept.
    subprocess.run(["strip", "-g", "-o", folder / "distkv", real_nodes.PROGRAM], check=True)
    subprocess.run(["gcc", "-std=gnu23", "-O2", "-shared", "-fPIC",
                    pathlib.Path(__file__).with_name("slow_clock.c"),
                    "-o", folder / "slow_clock.so"], check=True)
    print(f"{'':8}{'instructions':>14}{'recorded':>10}{'wanted':>10}{'allocations':>13}")
    grown = []
    for reactors in sorted({work.reactors for work in chosen}):
        counted = CountedNode(folder, reactors)
        counted.node.start()
        try:
            counted.node.wait_until_ready()
            for work in (each for each in chosen if each.reactors == reactors):
                instructions, allocations = measure(counted, work)
                print(f"{work.name:8}{instructions:14,.0f}{work.recorded:10,}{work.wanted:10,}"
                      f"{allocations:13.1f}", flush=True)
                grown += [work.name] if instructions > 1.1 * work.recorded else []
        finally:
            counted.node.kill()
    return grown


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=[work.name for work in WORK])
    parser.add_argument("--keep", metavar="FOLDER", help="keeps the profiles there, for callgrind_annotate")
    options = parser.parse_args()
    if not shutil.which("valgrind"):
        sys.exit("valgrind is not installed: apt-get install valgrind")
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        grown = measure_all(folder, [work for work in WORK if work.name in (options.only or [work.name])])
        if options.keep:
            os.makedirs(options.keep, exist_ok=True)
            for profile in folder.glob("callgrind.*"):
                shutil.copy(profile, options.keep)
    if grown:
        sys.exit("a tenth above the recorded count: " + ", ".join(grown))


if __name__ == "__main__":
    main()
