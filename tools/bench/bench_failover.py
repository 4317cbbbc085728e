#!/usr/bin/env python3
"""What async, semi-sync and sync cost and lose: what `./dev bench failover` prints.

    tools/bench/bench_failover.py [--for SECONDS] [--repeat N] [--only TEXT] [--json]

Each run has a new planet (`distkv dev`) with real distances. A client in the home region times its
writes. Then the home is handed over and back, and then it is killed; async has `failover=always`.
Figures are medians of N runs. Exit code 1 when a target is missed, or a standby loses a write.
"""
import contextlib
import statistics
import sys
import threading
import time

from bench_cluster import Table, options
from bench_planet import Dev
from real_nodes import Redis

TO_STANDBY_MS = 80  # There and back, as `distkv dev` has it.


class Writer(threading.Thread):
    """Writes new keys through one node, one after the other, until it is stopped or the node dies."""

    def __init__(self, endpoint):
        super().__init__(daemon=True)
        self.link = Redis(int(endpoint.rsplit(":", 1)[1]))
        self.written, self.goes_on = [], True  # Each key, when it was asked for, and answered.
        self.start()

    def run(self):
        with contextlib.suppress(OSError):
            while self.goes_on:
                key, began = f"{self.name}:{len(self.written)}", time.monotonic()
                said = self.link.ask(["SET", key, "v"])
                if said != "+OK" and not said.startswith("-LOST"):
                    return
                self.written.append((key, began, time.monotonic()))

    def stop_after(self, count):
        """Returns the milliseconds that each write took, after so many more."""
        enough = len(self.written) + count
        Dev.wait_for(lambda: len(self.written) >= enough)
        self.goes_on = False
        self.join()
        return [1000 * (ended - began) for _, began, ended in self.written]


def settle(planet):
    def is_settled():
        told = planet.ask("keyspace", "describe", "default")
        standbys = {"async": [], "semi-sync": ["eu-west"], "sync": ["eu-west", "asia-pac"]}
        return (set(told["standbys"]) == set(standbys[told["acknowledge"]]) and not told["moving"]
                and planet.ask("failover", "plan", "us-east")["directory"]["keeps_majority"])
    planet.wait_for(is_settled)
    return planet


def one_run(acknowledge):
    planet = Dev("--wan", "real", acknowledge=acknowledge)
    try:
        home, _, far = planet.all
        if acknowledge == "async":
            planet.ask("keyspace", "set", "default", "failover=always", "--yes")
        settle(planet)
        row = {"write_ms": statistics.median(Writer(home).stop_after(40))}
        writer = Writer(home)
        planet.ask("failover", "run", "us-east")
        row["hand_over_ms"] = max(writer.stop_after(8))
        planet.ask("keyspace", "set", "default", "home=us-east")
        settle(planet)
        doomed, writer = Writer(home), Writer(far)
        time.sleep(2)
        planet.ask("planet", "kill", "us-east")
        row["rto_ms"] = max(writer.stop_after(4))
        doomed.join()
        kept = writer.link.ask(["WITH", "strong", "EXISTS", *(key for key, *_ in doomed.written)])
        lost = len(doomed.written) - int(kept[1:])
        row["lost_writes"] = lost
        row["rpo_ms"] = 1000 * (doomed.written[-1][2] - doomed.written[-lost][1]) if lost else 0
        return row
    finally:
        planet.end()


def each_way(table):
    rows = {}
    for acknowledge in ("async", "semi-sync", "sync"):
        runs = [one_run(acknowledge) for _ in range(table.options.repeat)]
        table.missed |= acknowledge != "async" and any(run["lost_writes"] for run in runs)
        row = {name: round(statistics.median(run[name] for run in runs), 1) for name in runs[0]}
        rows[acknowledge] = row
        wanted = {} if acknowledge != "semi-sync" else {  # An async write waits for one sync.
            "write_ms": round(TO_STANDBY_MS + 5 + 2 * rows["async"]["write_ms"]), "rto_ms": 6000,
            "hand_over_ms": 1000 + TO_STANDBY_MS}
        for name, value in row.items():
            what = f"{acknowledge}: {name.removesuffix('_ms').replace('_', ' ')}"
            if name.endswith("_ms"):
                table.add_time(what, value, wanted.get(name, 0))
            else:
                table.add_figure(what, value)


def main():
    table = Table(options(__doc__))
    ours, theirs = (Dev("--wan", "none", acknowledge=each) for each in ("semi-sync", "async"))
    try:
        table.compare("SET, 256 clients, semi-sync beside async", 0.7, settle(ours).at("us-east"),
                      settle(theirs).at("us-east"), "--workload", "set", "--clients", 256)
    finally:
        ours.end()
        theirs.end()
    if table.options.only in "latency, RPO and RTO":
        each_way(table)
    return 1 if table.missed else 0


if __name__ == "__main__":
    sys.exit(main())
