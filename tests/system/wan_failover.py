#!/usr/bin/env python3
"""Real nodes on three continents lose their home region again and again, under load. The clients
and the checks are those of wan_planet.py; counters also show whether a retried write counts once.
Each region also has a client that writes in pipelines (../pipelines.py).

    tests/system/wan_failover.py [--kills 20] [--power 5] [--cuts 5] [--acknowledge semi-sync|sync]

Prints how long writes paused. Needs what wan_planet.py needs; cutting the power also needs xfsprogs.
"""
import argparse
import collections
import os
import random
import statistics
import subprocess
import sys
import time

from wan_planet import REGIONS, ROOT, Client, Planet, Violation, run
from pipelines import ABSENT, Pipeline, judge_pipelines

POWER = ROOT / "tools" / "faults" / "powercut.sh"
COUNTERS = 4  # In each region, so that several partitions are timed.
GIVES_UP_AFTER = 60  # Seconds.


class Counter(Client):
    """Increments a key of its own."""

    least = most = 0
    last = (0, 0)  # When the last acknowledged increment began and ended.

    def take_turn(self):
        began = time.monotonic()
        self.most += 1
        said = self.ask("INCR", self.name)
        if not said.startswith(":"):
            self.most -= not said.startswith("-UNKNOWN")
            return False
        if not self.least < int(said[1:]) <= self.most:
            raise Violation(f"{self.name} came to {said[1:]}; it was {self.least} before, and at "
                            f"most {self.most} increments can have happened")
        self.least, self.last = int(said[1:]), (began, time.monotonic())
        return True


class Disasters(Planet):
    def __init__(self, options, folder):
        self.regions = dict.fromkeys(REGIONS, options.nodes_per_region)
        super().__init__(options, folder)
        self.disks = {region: folder / region for region in REGIONS} if options.power else {}
        self.pipelines = []
        self.counters, self.pauses = [], collections.defaultdict(list)

    def data_of(self, number, region):
        return (self.disks[region] / "mnt" if self.disks else self.folder) / f"data{number}"

    def start(self):
        for disk in self.disks.values():
            subprocess.run([POWER, "up", disk, "4096"], check=True, stdout=subprocess.DEVNULL)
        super().start()
        self.ask_program("keyspace", "set", "default", f"acknowledge={self.options.acknowledge}",
                         "--yes")

    def wait_until(self, what, condition):
        due = time.monotonic() + GIVES_UP_AFTER
        while not (found := condition()):
            if self.book.violations or time.monotonic() > due:
                raise Violation("; ".join(self.book.violations) or
                                f"{what} took more than {GIVES_UP_AFTER} s")
            time.sleep(0.02)
        return found

    def protected_home(self):
        told = self.ask_http("GET", "/v1/keyspaces/default")
        return told["protection"] == "protected" and not told["moving"] and told["home"]

    def writes_go_on(self, but=None):
        """Waits until each counter outside that region has made a whole new increment."""
        since = time.monotonic()
        self.wait_until("writing again", lambda: all(
            each.last[0] > since for each in self.counters if each.host.region != but))
        return time.monotonic()

    def strike(self, how):
        self.writes_go_on()
        time.sleep(self.chance.uniform(1, 4))
        home = self.wait_until("finding a standby", self.protected_home)
        victims = [node for node in self.nodes if node.region == home]
        struck = time.monotonic()
        if how == "cut":
            self.cut_off(home)
        elif how == "power":
            pids = [str(node.process.pid) for node in victims]
            subprocess.run([POWER, "cut", self.disks[home], *pids], check=True,
                           stdout=subprocess.DEVNULL)
        dead = [] if how == "cut" else victims
        for node in dead:
            node.kill()
        self.pauses[how].append(self.writes_go_on(but=home) - struck)
        self.say(f"{how} {home}: writes went on after {self.pauses[how][-1]:.1f} s")
        self.wan("heal")
        for node in dead:
            node.start()
        for node in dead:
            node.wait_until_ready()
        self.done[how] += 1

    def torment(self):
        self.start_clients()
        for host in self.hosts[-len(REGIONS):]:
            near = [node for node in self.nodes if node.region == host.region]
            self.pipelines.append(Pipeline(f"{host.region}-pipeline", near, host.name))
            for i in range(COUNTERS):
                self.counters.append(Counter(f"{host.region}-counter-{i}", host, near, self.book, i))
                self.counters[-1].start()
        self.clients += self.counters
        options = self.options
        faults = ["kill"] * options.kills + ["power"] * options.power + ["cut"] * options.cuts
        self.chance.shuffle(faults)
        for how in faults:
            self.strike(how)

    def check_home(self):
        if wrong := judge_pipelines(self.pipelines):
            raise Violation(wrong)
        for each in self.counters:
            self.book.acknowledged[each.name], self.book.tried[each.name] = each.least, each.most
        return super().check_home()

    def records_of(self, region):
        """Leaves out the pipelines' records. Every region must have all of those."""
        piped = sum(found != ABSENT for each in self.pipelines for found in each.found.values())
        return super().records_of(region) - piped

    def report(self):
        super().report()
        for how, pauses in self.pauses.items():
            print(f"  {how}, {len(pauses)} times: writes went on after "
                  f"{statistics.median(pauses):.1f} s in the median, {max(pauses):.1f} s at worst")

    def end(self):
        super().end()
        for disk in self.disks.values():
            subprocess.run([POWER, "down", disk], check=False)


def parse():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--kills", type=int, default=20, help="times that its nodes get SIGKILL")
    parser.add_argument("--power", type=int, default=5, help="times that its disk loses power")
    parser.add_argument("--cuts", type=int, default=5, help="times that it is cut off")
    parser.add_argument("--acknowledge", choices=("semi-sync", "sync"), default="semi-sync")
    parser.add_argument("--nodes-per-region", type=int, choices=(1, 3), default=1)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--keep", action="store_true", help="keep the logs though all was well")
    options = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("hosts with a network of their own need root; sudo would be right")
    return options


if __name__ == "__main__":
    sys.exit(run(Disasters, parse()))
