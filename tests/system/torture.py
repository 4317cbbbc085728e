#!/usr/bin/env python3
"""Real nodes with real disks, while they are killed, stopped and lied to, and clients whose every
answer is judged by `distkv check kv`. Other clients write in pipelines (pipelines.py), and read it all
again in the end. Exit code 1 on any violation.

    tests/system/torture.py [--for SECONDS] [--seed N] [--nodes N] [--faults kill,stop,...] [--keep]

Faults (default: those that this user may cause):
    kill    a node ends at once (kill -9), and starts again on the same directory
    stop    a node stands still (SIGSTOP), as with a full CPU or a frozen machine
    term    a node is asked to stop, must hand over and end with 0 within ten seconds
    clock   a node's wall clock jumps by up to two seconds (needs a C compiler)
    sync    the disk says once that it could not keep what was written: the node must end (needs a C compiler)
    cut     some links between nodes are cut, in one direction or both (needs root and a C compiler)
    power   all nodes lose power: what was not synced is gone (needs root and xfsprogs)
    full    the disk that all nodes share has no room left, for a while (needs the same)
"""
import argparse
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from pipelines import Pipeline, have_written_enough, judge_pipelines
from real_nodes import PROGRAM, ROOT, TOOLS, Node, found_with_partitions, free_ports, wait

# A node survives a failed sync of the clock's ceiling or of its rounds (node/assembly/folders.h), and of
# their folder, because it writes such a file again whole. It must log that. The fault `sync` then fails the
# next sync too.
WRITTEN_AGAIN = re.compile(r"\.|reactor-\d+|(reactor-\d+/)?(clock\.[abc](\.new)?|round\.new)")
NOT_SAVED = re.compile(r"(clock_ceiling|round)_not_saved")

WAN_TOOL = ROOT / "tools" / "faults" / "wan.sh"
WAN = f"dkv{os.getpid()}n"  # The prefix of the hosts' names.


class Torture:
    def __init__(self, options, folder):
        self.options, self.folder = options, folder
        self.chance = random.Random(options.seed)
        self.disk = folder / "disk"
        self.has_disk = bool({"power", "full"} & set(options.faults))
        if self.has_disk:
            run(TOOLS / "powercut.sh", "up", self.disk, "2048")
        home = self.disk / "mnt" if self.has_disk else folder
        # To cut links, each node gets a host in an emulated network. The clients get one more.
        self.hosts = []
        if "cut" in options.faults:
            self.hosts = [f"{WAN}{number}" for number in range(1, options.nodes + 2)]
            run(WAN_TOOL, "up", len(self.hosts), WAN)
        self.visit = ["ip", "netns", "exec", self.hosts[-1]] if self.hosts else []
        found_with_partitions()
        ports = free_ports(3 * options.nodes)
        self.nodes = []
        for number in range(1, options.nodes + 1):
            place = {"host": f"198.18.0.{number}", "visit": self.visit,
                     "enter": ["ip", "netns", "exec", self.hosts[number - 1]]} if self.hosts else {}
            joins = [f"{self.nodes[0].host}:{self.nodes[0].http}"] if self.nodes else []
            self.nodes.append(Node(number, folder, home / f"data{number}",
                                   ports[3 * number - 3:3 * number], joins, options.faults, **place))
        self.done = []

    def start(self):
        for node in self.nodes:
            node.start()
            node.wait_until_ready()
        at = f"{self.nodes[0].host}:{self.nodes[0].http}"
        run(*self.visit, PROGRAM, "cluster", "rebalance", "--at", at)

    def fault_kill(self, node):
        node.kill()
        time.sleep(self.chance.uniform(0, 2))
        node.start()
        node.wait_until_ready()

    def fault_stop(self, node):
        node.process.send_signal(signal.SIGSTOP)
        time.sleep(self.chance.uniform(0.2, 4))
        node.process.send_signal(signal.SIGCONT)

    def fault_term(self, node):
        node.process.terminate()
        try:
            code = node.process.wait(10)
        except subprocess.TimeoutExpired:
            sys.exit(f"node {node.number} did not stop within ten seconds")
        if code != 0:
            sys.exit(f"node {node.number} was asked to stop, and ended with {code}")
        node.start()
        node.wait_until_ready()

    def fault_clock(self, node):
        node.have("skewclock", self.chance.randint(-2000, 2000))

    def fault_sync(self, node):
        def failed():
            return [os.path.relpath(path, node.data.resolve())
                    for path in re.findall(r"failsync: (.*)\n", node.log.read_text())]

        survived = len(failed())
        node.have("failsync", 1)
        due = time.monotonic() + 30
        while node.process.poll() is None and time.monotonic() < due:
            if (any(WRITTEN_AGAIN.fullmatch(path) for path in failed()[survived:survived + 1])
                    and NOT_SAVED.search(node.log.read_text().rpartition("failsync: ")[2])):
                survived += 1
                node.have("failsync", 1)
            time.sleep(0.1)
        try:
            code = node.process.wait(0)
        except subprocess.TimeoutExpired:
            sys.exit(f"node {node.number} went on although a sync had failed: {failed()[survived:]}")
        if code == 0:
            sys.exit(f"node {node.number} found nothing wrong with a sync that had failed")
        node.start()
        node.wait_until_ready()

    def fault_cut(self, node):
        others = [other for other in self.nodes if other is not node]
        for other in self.chance.sample(others, self.chance.randint(1, len(others))):
            link = [self.hosts[node.number - 1], self.hosts[other.number - 1]]
            self.chance.shuffle(link)
            run(WAN_TOOL, "ctl", " ".join(["down", *link, self.chance.choice(["", "both"])]))
        time.sleep(self.chance.uniform(0.5, 8))
        run(WAN_TOOL, "ctl", "heal")

    def fault_power(self, _node):
        run(TOOLS / "powercut.sh", "cut", self.disk, *[node.process.pid for node in self.nodes])
        for node in self.nodes:
            node.process.wait()
            node.start()
        for node in self.nodes:
            node.wait_until_ready()

    def fault_full(self, _node):
        ballast = self.disk / "mnt" / "ballast"
        with open(ballast, "wb") as file:
            room = os.statvfs(self.disk / "mnt")
            for size in (room.f_bavail * room.f_frsize, 1 << 20, 4096):  # To the last block.
                try:
                    while True:
                        os.posix_fallocate(file.fileno(), file.seek(0, os.SEEK_END), size)
                except OSError:
                    pass
        time.sleep(self.chance.uniform(1, 4))
        ballast.unlink()

    def torment(self, until):
        while time.monotonic() < until:
            time.sleep(self.chance.uniform(0.5, 2.5))
            fault = self.chance.choice(self.options.faults)
            node = self.chance.choice(self.nodes)
            print(f"  {fault} node {node.number}", flush=True)
            getattr(self, f"fault_{fault}")(node)
            self.done.append(fault)

    def judge(self):
        """Judges what the clients saw during the faults."""
        endpoints = ",".join(f"{node.host}:{node.resp}" for node in self.nodes)
        skew = "5s" if "clock" in self.options.faults else "800ms"
        network = self.hosts[-1] if self.hosts else None
        pipelines = [Pipeline(f"pipeline{node.number}", [node], network) for node in self.nodes]
        wait("the pipelines have written something", lambda: have_written_enough(pipelines))
        with subprocess.Popen(
                [*self.visit, PROGRAM, "check", "kv", "--endpoints", endpoints, "--skew", skew, "--json",
                 "--for", f"{self.options.seconds + 5}s"], stdout=subprocess.PIPE, text=True) as check:
            self.torment(time.monotonic() + self.options.seconds)
            wrong = judge_pipelines(pipelines)
            answer, _ = check.communicate(timeout=self.options.seconds + 120)
        return (1, f"{answer}{wrong}\n") if wrong else (check.returncode, answer)

    def end(self):
        for node in self.nodes:
            if node.process and node.process.poll() is None:
                node.process.send_signal(signal.SIGCONT)
                node.kill()
        if self.hosts:
            run(WAN_TOOL, "down", WAN)
        if self.has_disk:
            run(TOOLS / "powercut.sh", "down", self.disk)


def run(*words):
    subprocess.run([str(word) for word in words], check=True, stdout=subprocess.DEVNULL)


def possible_faults():
    faults = ["kill", "stop", "term"]
    if shutil.which("gcc"):
        faults += ["clock", "sync"]
        if os.geteuid() == 0 and pathlib.Path("/dev/net/tun").exists():
            faults.append("cut")
    if subprocess.run([TOOLS / "powercut.sh", "possible"], check=False).returncode == 0:
        faults += ["power", "full"]
    return faults


def parse():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--for", dest="seconds", type=int, default=60, metavar="SECONDS")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--faults", type=lambda text: text.split(","), default=possible_faults())
    parser.add_argument("--keep", action="store_true", help="keep the nodes' directories and logs")
    options = parser.parse_args()
    for fault in options.faults:
        if not hasattr(Torture, f"fault_{fault}"):
            parser.error(f"no fault is called {fault}; kill,stop would be right")
    return options


def main():
    options = parse()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="distkv-torture-"))
    print(f"seed {options.seed}, {options.nodes} nodes in {folder}, "
          f"faults: {' '.join(options.faults)}", flush=True)
    torture = Torture(options, folder)
    code = 1
    try:
        torture.start()
        code, answer = torture.judge()
        print(f"{len(torture.done)} faults; {answer}", end="")
    finally:
        torture.end()
        if code == 0 and not options.keep:
            shutil.rmtree(folder)
        else:
            print(f"logs and data: {folder}")
    return code


if __name__ == "__main__":
    sys.exit(main())
