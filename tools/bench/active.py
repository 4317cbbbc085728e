"""The rows of bench_planet.py on active keyspaces. Redis databases stand for the keyspaces, so
each has one partition."""
import subprocess
import time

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

    def load(self, *_):
        before, began = self.planet.cpu_seconds(), time.monotonic()
        share = len(self.writers)
        load = f"--dbnum {self.database} --csv -P 16 -c {48 // share} -n {REQUESTS // share} -r 100000"
        runs = [subprocess.Popen(f"redis-benchmark -p {port} {load} {self.command}".split(),
                                 stdout=subprocess.PIPE, text=True) for port in self.writers]
        p99_ms = max(float(run.communicate()[0].replace('"', "").split(",")[-2]) for run in runs)
        for writer in self.writers:
            self.ask(writer, "SET", f"last:{writer}", str(began))
        for port in self.ports:
            while set(self.ask(port, "WITH", "eventual", "MGET",
                               *(f"last:{each}" for each in self.writers)).splitlines()) != {str(began)}:
                assert time.monotonic() < began + 120, "a region does not catch up"
                time.sleep(0.01)
        return {"per_second": REQUESTS / (time.monotonic() - began), "p99_ms": p99_ms,
                "cpu_us": 1e6 * (self.planet.cpu_seconds() - before) / REQUESTS}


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
