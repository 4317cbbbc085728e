#!/usr/bin/env python3
"""DistKV beside Redis and etcd, on this machine, in one run: what `./dev bench cluster` prints.

    tools/bench/bench_cluster.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]

Every figure is the median of N runs that alternate between them. All promise the same: what is
acknowledged is on disk (on a majority of three disks), and reads see it. CPU is that of the servers.
The bare loop (src/ground/os/bare_bench.cc) only reads, appends, syncs and answers, for the same clients
and with the same promise. It shows the limit of this machine; its ratio is to Redis or etcd too.
Exit code 1 when a ratio is below its target.
"""
import argparse
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

from report import RESULTS
from real_nodes import PROGRAM, ROOT, Node, distkv, free_ports, is_free, wait

BARE_LOOP = ROOT / "build" / "release" / "bench" / "os_bare_bench"
TICKS = os.sysconf("SC_CLK_TCK")
KEYS = 1_000_000  # That reads choose from.


class Servers:
    """Some processes that serve, with a directory that goes with them."""
    bench = "kv"

    def __init__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="distkv-bench-"))
        self.processes = []
        self.endpoints = []

    @property
    def port(self):
        return int(self.endpoints[0].rsplit(":", 1)[1])

    def spawn(self, *words):
        with open(self.folder / "log", "ab") as log:
            self.processes.append(subprocess.Popen([str(w) for w in words], stdout=log, stderr=log,
                                                   cwd=self.folder))

    def cpu_seconds(self):
        total = 0
        for process in self.processes:
            fields = pathlib.Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()
            total += int(fields[11]) + int(fields[12])
        return total / TICKS

    def load(self, *words):
        """The report of a load, with the servers' CPU for each operation."""
        before = self.cpu_seconds()
        run = subprocess.run([PROGRAM, "bench", self.bench, "--json", "--endpoints",
                              ",".join(self.endpoints), *map(str, words)],
                             capture_output=True, text=True, check=False)
        if not run.stdout:
            sys.exit(f"bench {self.bench} {' '.join(map(str, words))}: {run.stderr}")
        report = json.loads(run.stdout.splitlines()[-1])
        done = report["per_second"] * report["seconds"]
        report["cpu_us"] = 1e6 * (self.cpu_seconds() - before) / max(done, 1)
        report["p99_ms"] = max(each["p99_ms"] for each in report["operations"].values())
        return report

    def end(self):
        for process in self.processes:
            process.kill()
            process.wait()
        shutil.rmtree(self.folder)


class DistKv(Servers):
    def __init__(self, nodes, more="", program=PROGRAM):
        super().__init__()
        self.nodes, self.more, self.program = [], more, program
        for _ in range(nodes):
            self.add()
        self.rest()

    def add(self):
        joins = [f"127.0.0.1:{self.nodes[0].http}"] if self.nodes else []
        number = len(self.nodes) + 1
        node = Node(number, self.folder, self.folder / f"data{number}", free_ports(3), joins, more=self.more,
                    program=self.program)
        node.start()
        node.wait_until_ready()
        self.nodes.append(node)
        self.processes.append(node.process)
        self.endpoints.append(f"127.0.0.1:{node.resp}")

    def load(self, *words):
        # Etcd's load goes to its leader; so does this one, partition by partition.
        return super().load(*words, *(["--cluster"] if len(self.nodes) > 1 else []))

    def split(self, partitions):
        distkv(f"127.0.0.1:{self.nodes[0].http}", f"keyspace set default partitions={partitions} --wait")
        self.rest()
        return self

    def rest(self):
        subprocess.run([self.program, "cluster", "rebalance", "--at", f"127.0.0.1:{self.nodes[0].http}"],
                       check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


class Redis(Servers):
    def __init__(self, program="redis-server", tls=None):
        super().__init__()
        port = free_ports(1)[0]
        self.endpoints = [f"127.0.0.1:{port}"]
        ports = ("--port", port) if not tls else (
            "--port", 0, "--tls-port", port, "--tls-auth-clients", "no",
            "--tls-cert-file", tls, "--tls-key-file", tls)
        self.spawn(program, *ports, "--appendonly", "yes", "--appendfsync", "always",
                   "--save", "", "--dir", self.folder)
        wait("Redis listens", lambda: not is_free(port))


class Etcd(Servers):
    bench = "etcd"

    def __init__(self):
        super().__init__()
        ports = free_ports(6)
        members = ",".join(f"n{i}=http://127.0.0.1:{ports[i]}" for i in range(3))
        for i in range(3):
            client, peer = f"http://127.0.0.1:{ports[3 + i]}", f"http://127.0.0.1:{ports[i]}"
            self.endpoints.append(f"127.0.0.1:{ports[3 + i]}")
            self.spawn("etcd", "--name", f"n{i}", "--data-dir", self.folder / f"n{i}",
                       "--listen-client-urls", client, "--advertise-client-urls", client,
                       "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                       "--initial-cluster", members, "--logger", "zap", "--log-level", "error")
        time.sleep(3)


class BareLoop(Servers):
    def __init__(self, nodes):
        super().__init__()
        leader, *followers = free_ports(nodes)
        self.endpoints = [f"127.0.0.1:{leader}"]
        for port in followers:
            self.start("follow", port)
        self.start("lead", leader, *followers)

    def start(self, role, port, *followers):
        self.spawn(BARE_LOOP, role, port, f"log{port}", *followers)
        wait("the bare loop listens", lambda: not is_free(port))


def median(reports, name):
    return statistics.median(report[name] for report in reports)


class Table:
    def __init__(self, options):
        self.options, self.rows, self.missed = options, [], False

    def compare(self, what, target, ours, theirs, *words, bare=None):
        if self.options.only not in what:
            return
        words += ("--for", f"{self.options.seconds}s")
        turns = [[servers.load(*words) for servers in (ours, theirs, bare) if servers]
                 for _ in range(self.options.repeat)]
        self.add(what, target, *zip(*turns))

    def keep(self, row):
        """Saves the row for report.py. Returns whether it is printed already."""
        RESULTS.mkdir(exist_ok=True)
        with open(RESULTS / (pathlib.Path(sys.argv[0]).stem.removeprefix("bench_") + ".jsonl"), "a") as file:
            print(json.dumps({**row, "day": time.strftime("%F")}), file=file)
        if self.options.json:
            print(json.dumps(row), flush=True)
        return self.options.json

    def add_figure(self, what, value):
        if not self.keep({"what": what, "figure": round(value, 1)}):
            print(f"{what:44}{value:7,.1f}", flush=True)

    def add_bounded(self, what, value, bound, is_upper):
        misses = value > bound if is_upper else value < bound
        self.missed |= misses
        wanted = f"at {'most' if is_upper else 'least'} {bound}"
        if not self.keep({"what": what, "figure": round(value, 2), "wanted": wanted, "misses": misses}):
            print(f"{what:44}{value:7.2f}; wanted {wanted}", flush=True)

    def add_time(self, what, ms, target_ms=0, theirs_ms=0):
        self.missed |= 0 < target_ms < ms
        row = {"what": what, "ms": round(ms), "target_ms": target_ms, "theirs_ms": round(theirs_ms)}
        if not self.keep(row):
            print(f"{what:44}{ms:7,.0f} ms" + (f"; Redis {theirs_ms:,.0f}" if theirs_ms else "")
                  + (f"; wanted {target_ms:,}" if target_ms else ""), flush=True)

    def add(self, what, target, ours, theirs, bare=None, **more):
        yardstick = max(median(theirs, "per_second"), 1e-9)
        ratio = median(ours, "per_second") / yardstick
        self.missed |= ratio < target
        row = {"what": what, "ratio": round(ratio, 2), "target": target, **more}
        for name, reports in (("ours", ours), ("theirs", theirs), ("bare", bare)):
            if reports:
                row[name] = {field: round(median(reports, field), 2)
                             for field in ("per_second", "cpu_us", "p99_ms")}
        if bare:
            row["bare"]["ratio"] = round(median(bare, "per_second") / yardstick, 2)
        self.rows.append(row)
        if self.keep(row):
            return
        if len(self.rows) == 1:
            print(f"{'':44}{'ratio':>7}{'wanted':>8}{'a second':>20}{'CPU us each':>16}{'p99 ms':>16}"
                  + (f"{'bare loop: ratio':>19}{'a second':>11}{'CPU us':>8}" if bare else ""))
        sides = [row["ours"], row["theirs"]]
        limit = "{ratio:19.2f}{per_second:11,.0f}{cpu_us:8.1f}".format(**row["bare"]) if bare else ""
        print(f"{what:44}{ratio:7.2f}{target:8.2f}"
              f"{sides[0]['per_second']:10,.0f}{sides[1]['per_second']:10,.0f}"
              f"{sides[0]['cpu_us']:8.0f}{sides[1]['cpu_us']:8.0f}"
              f"{sides[0]['p99_ms']:8.1f}{sides[1]['p99_ms']:8.1f}{limit}", flush=True)


def beside_redis(table):
    bare, ours, theirs = BareLoop(1), DistKv(1), Redis()
    try:
        for depth, target in ((1, 0.8), (16, 0.55)):
            table.compare(f"SET 100 B, 1 node, pipeline {depth}, Redis", target, ours, theirs,
                          "--workload", "set", "--pipeline", depth, bare=bare)
        if any(table.options.only in f"GET 100 B, 1 node, pipeline {n}, Redis" for n in (1, 16)):
            for servers in (ours, theirs, bare):
                servers.load("--workload", "get", "--keys", KEYS, "--load", "--pipeline", 64,
                             "--for", "1s")
        for depth, target in ((1, 1.0), (16, 0.8)):
            table.compare(f"GET 100 B, 1 node, pipeline {depth}, Redis", target, ours, theirs,
                          "--workload", "get", "--keys", KEYS, "--pipeline", depth, bare=bare)
    finally:
        ours.end()
        theirs.end()
        bare.end()


def beside_etcd(table):
    bare, ours, theirs = BareLoop(3), DistKv(3), Etcd()
    try:
        for clients, target in ((1, 2), (64, 3), (256, 3)):
            table.compare(f"put 1 KiB, 3 nodes, {clients} clients, etcd", target, ours, theirs,
                          "--workload", "set", "--size", 1024, "--clients", clients, bare=bare)
        table.compare("get 1 KiB, 3 nodes, 64 clients, etcd", 6, ours, theirs, "--workload", "get",
                      "--size", 1024, "--clients", 64, "--load", "--keys", 10_000, bare=bare)
        what = "put 1 KiB while a 4th node joins, before"
        if table.options.only in what:
            words = ("--workload", "set", "--size", 1024, "--clients", 256)
            before = ours.load(*words, "--for", f"{table.options.seconds}s")
            ours.add()
            joining = ours.load(*words, "--for", f"{table.options.seconds}s")
            table.add(what, 0.7, [joining], [before])
    finally:
        ours.end()
        theirs.end()
        bare.end()


def options(what, add_more=lambda parser: None):
    parser = argparse.ArgumentParser(description=what,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--for", dest="seconds", type=int, default=5, metavar="SECONDS")
    parser.add_argument("--repeat", type=int, default=3, metavar="N")
    parser.add_argument("--only", default="", metavar="TEXT", help="rows whose name contains TEXT")
    parser.add_argument("--json", action="store_true", help="a line for each row")
    add_more(parser)
    return parser.parse_args()


def main():
    table = Table(options(__doc__))
    beside_redis(table)
    beside_etcd(table)
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
