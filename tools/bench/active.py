"""The rows of bench_planet.py on active keyspaces. Redis databases stand for the keyspaces, so
each has one partition."""
import contextlib
import pathlib
import statistics
import subprocess
import tempfile
import time

from real_nodes import Redis, distkv, start_regions

REQUESTS = 60_000
ACTIVE, PRIMARY = 1, 2
COMMANDS = ("SET key:__rand_int__ value", "INCR count:__rand_int__",
            "HSET hash:__rand_int__ field value", "SADD set:__rand_int__ member")

TICKS = 10  # A second. The regions take turns.
LIVES_FOR_TICKS = 100  # No multiple of three, so an item is removed in another region.
SAMPLES = 6
GROWTH_MAX = 1.5  # Dead cells wait 5 to 15 s, so samples differ. Without collecting, rows grow threefold.
DISK_BYTES_MAX = 1 << 30  # The log is cut at 256 MiB. Until then the disk fills with the writes.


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


def add_options(parser):
    parser.add_argument("--space-for", type=int, default=120, metavar="SECONDS",
                        help="how long the row on space adds and removes; at least 120")
    parser.add_argument("--space-rate", type=int, default=2000, metavar="N",
                        help="its commands a second")


def item(number):
    """Returns the commands that add and remove an item. Its name is never used again."""
    name, value, among = f"item:{number:012}", "v" * 100, number // 6 % 10
    return ((["SET", name, value], ["DEL", name]),
            (["INCR", name], ["DEL", name]),
            (["HSET", name, "field", value], ["DEL", name]),
            (["HSET", f"hash:{among}", name, value], ["HDEL", f"hash:{among}", name]),
            (["SADD", f"set:{among}", name], ["SREM", f"set:{among}", name]),
            (["ZADD", f"ranks:{among}", str(number), name], ["ZREM", f"ranks:{among}", name]))[number % 6]


def add_and_remove(nodes, ticks, each):
    clients = [Redis(node.resp) for node in nodes]
    for client in clients:
        assert client.ask(["SELECT", str(ACTIVE)]) == "+OK"
    began = time.monotonic()
    for tick in ticks:
        time.sleep(max(0, began + (tick - ticks.start) / TICKS - time.monotonic()))
        new = range(tick * each, (tick + 1) * each)
        old = [number - LIVES_FOR_TICKS * each for number in new if tick >= LIVES_FOR_TICKS]
        commands = [item(number)[0] for number in new] + [item(number)[1] for number in old]
        client = clients[tick % len(clients)]
        client.send(*commands)
        for command in commands:
            assert (said := client.read()) in ("+OK", ":1"), f"{command[:2]} was answered {said}"


def space_of(node):
    rows = node.stop_and_count()["bytes"]
    return {"rows": rows, "disk": sum(file.stat().st_blocks * 512 for file in node.data.rglob("*"))}


def measure_space(table):
    """Three processes add items, and remove each ten seconds later. Only a stopped node can count its
    rows. Tokyo is restarted for each sample; the last one is of the largest of all three."""
    what, options = "active: space after adding and removing", table.options
    if options.only not in what:
        return
    each, ticks = max(1, options.space_rate // TICKS // 2), max(120, options.space_for) * TICKS // SAMPLES
    live = sum(len(word) for number in range(LIVES_FOR_TICKS * each) for word in item(number)[0][1:])
    samples = []
    with contextlib.ExitStack() as stack:
        nodes = start_regions(stack, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), 1)
        distkv(f"127.0.0.1:{nodes[0].http}", f"keyspace create db{ACTIVE} mode=active")
        for sample in range(1, SAMPLES + 1):
            add_and_remove(nodes, range((sample - 1) * ticks, sample * ticks), each)
            spaces = [space_of(node) for node in (nodes if sample == SAMPLES else nodes[-1:])]
            seconds = sample * ticks // TICKS
            rows, disk = (max(space[name] for space in spaces) for name in ("rows", "disk"))
            samples.append({"rows": rows, "disk": disk})
            if not options.json:
                print(f"active: after {seconds:5} s, {live:,} bytes live, {rows:,} in rows "
                      f"({rows / live:.1f} times), {disk:,} on disk with the log", flush=True)
            if sample < SAMPLES:
                nodes[-1].start()
                nodes[-1].wait_until_ready()
    growth = max(one["rows"] for one in samples[-2:]) / max(one["rows"] for one in samples[:2])
    table.add_bounded(f"{what}: growth", growth, GROWTH_MAX, True)
    table.add_bounded(f"{what}: MiB", max(one["disk"] for one in samples) >> 20, DISK_BYTES_MAX >> 20, True)
