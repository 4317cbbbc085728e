"""The rows of bench_planet.py on active keyspaces. Redis databases stand for the keyspaces, so
each has one partition."""
import statistics
import subprocess
import time

from real_nodes import Redis

REQUESTS = 60_000
ACTIVE, PRIMARY = 1, 2
COMMANDS = ("SET key:__rand_int__ value", "INCR count:__rand_int__",
            "HSET hash:__rand_int__ field value", "SADD set:__rand_int__ member")


class Writes:
    """redis-benchmark in these regions. A run ends when all regions have all its writes."""

    def __init__(self, planet, database, regions, command):
        self.planet, self.database, self.command = planet, str(database), command
        self.ports = [each.rsplit(":", 1)[1] for each in planet.all]
        self.writers = self.ports[:regions]

    def ask(self, port, *words):
        return subprocess.check_output(["redis-cli", "-p", port, "-n", self.database, *words], text=True)

    def write(self):
        self.mark = str(time.monotonic())
        share = len(self.writers)
        load = f"--dbnum {self.database} --csv -P 16 -c {48 // share} -n {REQUESTS // share} -r 100000"
        runs = [subprocess.Popen(f"redis-benchmark -p {port} {load} {self.command}".split(),
                                 stdout=subprocess.PIPE, text=True) for port in self.writers]
        self.p99_ms = max(float(run.communicate()[0].replace('"', "").split(",")[-2]) for run in runs)
        for writer in self.writers:
            self.ask(writer, "SET", f"last:{writer}", self.mark)

    def await_all(self):
        began = time.monotonic()
        for port in self.ports:
            while set(self.ask(port, "WITH", "eventual", "MGET",
                               *(f"last:{each}" for each in self.writers)).splitlines()) != {self.mark}:
                assert time.monotonic() < began + 120, "a region does not catch up"
                time.sleep(0.01)

    def timed(self, *steps):
        before, began = self.planet.cpu_seconds(), time.monotonic()
        for step in steps:
            step()
        return {"per_second": REQUESTS / (time.monotonic() - began), "p99_ms": self.p99_ms,
                "cpu_us": 1e6 * (self.planet.cpu_seconds() - before) / REQUESTS}

    def load(self, *_):
        return self.timed(self.write, self.await_all)

    def through_a_cut(self):
        """Returns how fast Tokyo catches up, and how fast that was written."""
        self.planet.ask("planet", "cut", "asia-pac")
        written = self.timed(self.write)
        self.planet.ask("planet", "heal")
        return self.timed(self.await_all), written


class OneClientInTokyo:
    """Its rate is the inverse of the median latency."""

    def __init__(self, planet, database):
        self.planet, self.client = planet, Redis(int(planet.all[2].rsplit(":", 1)[1]))
        assert self.client.ask(["SELECT", str(database)]) == "+OK"

    def load(self, *_):
        before, took = self.planet.cpu_seconds(), []
        for i in range(2000):
            began = time.monotonic()
            assert self.client.ask(["SET", f"tokyo:{i}", "value"]) == "+OK"
            took.append(time.monotonic() - began)
        return {"per_second": 1 / statistics.median(took), "p99_ms": 1000 * sorted(took)[-20],
                "cpu_us": 1e6 * (self.planet.cpu_seconds() - before) / len(took)}


def measure_far(table, planet):
    try:
        planet.ask("keyspace", "create", f"db{PRIMARY}", "regions=asia-pac")
        planet.ask("keyspace", "create", f"db{ACTIVE}", "mode=active")
        table.compare("active: one writer in Tokyo, Tokyo alone", 1 / 1.2,
                      OneClientInTokyo(planet, ACTIVE), OneClientInTokyo(planet, PRIMARY))
        what = "active: catching up after a cut, writing"
        if table.options.only in what:
            writes = Writes(planet, ACTIVE, 1, COMMANDS[0])
            table.add(what, 1.0, *zip(*(writes.through_a_cut() for _ in range(table.options.repeat))))
    finally:
        planet.end()


def measure(table, planet):
    try:
        planet.ask("keyspace", "create", f"db{ACTIVE}", "mode=active")
        planet.ask("keyspace", "create", f"db{PRIMARY}", "acknowledge=async")
        for regions, target in (1, 0.8), (3, 0.6):
            for command in COMMANDS:
                table.compare(f"active: {command.split()[0]} in {regions} of 3 regions, async", target,
                              Writes(planet, ACTIVE, regions, command), Writes(planet, PRIMARY, 1, command))
    finally:
        planet.end()
