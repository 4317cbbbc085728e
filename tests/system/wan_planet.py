#!/usr/bin/env python3
"""A planet of real nodes with real distances, while leaders are killed, links are cut one way, regions
are cut off, a disk is full, and the home moves. Clients in every region judge what they see:

  - nothing acknowledged is lost, whatever becomes of its region;
  - a connection reads its own writes, and never sees a key go back;
  - strong reads see everything that was acknowledged anywhere before;
  - in the end all regions hold the same.

    tests/system/wan_planet.py [--for 60s] [--seed N] [--faults kill,link,region,disk,home] [--keep]

Exit code 1 with the reason on any violation; the logs are kept then. Needs root, iproute2 and a C
compiler: each node is a host of its own (a network namespace), and the links between them are one way
40 ms (us-east to eu-west), 72 ms (us-east to asia-pac) and 106 ms long.
"""
import argparse
import collections
import json
import os
import pathlib
import random
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time


from real_nodes import PROGRAM, ROOT, Node, Redis, enter_network, found_with_partitions

WAN = ROOT / "tools" / "faults" / "wan.sh"
REGIONS = {"us-east": 3, "eu-west": 1, "asia-pac": 1}  # Nodes; the first is the home of all keys.
ONE_WAY_MS = {("us-east", "eu-west"): 40, ("us-east", "asia-pac"): 72, ("eu-west", "asia-pac"): 106}
PEER, RESP, HTTP = 7400, 6379, 8009  # Each host has its own address.
DISK_MB = 512
RECOVERS_WITHIN = 20  # Seconds, after the last fault has ended.


class Violation(Exception):
    pass


class Host:
    """A network namespace with its own address on the planet."""

    def __init__(self, name, number, region):
        self.name, self.region, self.address = name, region, f"198.18.0.{number}"
        self.enter = ["ip", "netns", "exec", name]


class Book:
    """The state that all clients share. A key has one writer, and its values only grow."""

    def __init__(self):
        self.acknowledged = {}  # Key -> the last acknowledged value.
        self.tried = {}  # Key -> the last value that may be there.
        self.open = []  # Keys that are still written.
        self.violations = []
        self.counts = collections.Counter()


class Client(threading.Thread):
    """A client in one region, which asks that region's nodes. Each connection is a session."""

    def __init__(self, name, host, nodes, book, seed):
        super().__init__(name=name, daemon=True)
        self.host, self.nodes, self.book = host, nodes, book
        self.chance = random.Random(f"{seed} {name}")
        self.enough = threading.Event()
        self.link, self.seen = None, {}  # What it has seen of each key, on this connection.
        self.node, self.asks = None, "nobody"
        self.answered = time.monotonic()  # The last turn that was answered to its end.
        self.pause = 0.0  # The longest time without one.

    def run(self):
        enter_network(self.host.name)
        while not self.enough.is_set():
            try:
                if self.link is None:
                    self.node = self.chance.choice(self.nodes)
                    self.link = Redis(RESP, self.node.host, 60)
                if self.take_turn():
                    now = time.monotonic()
                    self.pause = max(self.pause, now - self.answered)
                    self.answered = now
            except (OSError, ValueError):
                self.lose_link()
                self.enough.wait(0.1)
            except Violation as violation:
                self.book.violations.append(str(violation))
                return
            self.enough.wait(self.chance.uniform(0, 0.03))

    def lose_link(self):
        self.link, self.seen = None, {}

    def ask(self, *words):
        self.asks = f"node {self.node.number} for {' '.join(words)}"
        said = self.link.ask(words)
        if said == "":
            raise OSError("the node has gone")
        kind = said.split()[0] if said.startswith("-") else "answered"
        self.book.counts[f"{words[0]} {kind}"] += 1
        return said

    def read(self, key):
        """Returns the value, 0 if the key is missing, or None if there was no answer."""
        said = self.ask("GET", key)
        if said == "$-1":
            return 0
        if said.isdigit():
            return int(said)
        if said.startswith(("-TRYAGAIN", "-UNKNOWN", "-CLUSTERDOWN")):
            return None
        raise Violation(f"{self.name} read {key} and was told {said!r}")

    def read_on(self, key):
        """Reads the key, and checks that it does not go back within the session."""
        value, before = self.read(key), self.seen.get(key, 0)
        if value is not None and value < before:
            raise Violation(f"{self.name} saw {key} go back from {before} to {value} on one connection")
        self.seen[key] = value or before
        return value is not None


class Reader(Client):
    def take_turn(self):
        return not self.book.open or self.read_on(self.chance.choice(self.book.open))


class EasyReader(Client):
    """Makes eventual reads, so no fault in another region may keep it waiting."""

    def take_turn(self):
        if not self.seen:
            self.ask("CONSISTENCY", "eventual")
            self.seen["level"] = 1
        return not self.book.open or self.read(self.chance.choice(self.book.open)) is not None


class Writer(Client):
    keys, key = 0, None

    def take_turn(self):
        if not self.write():
            return False
        answered = self.read_on(self.key)
        if self.chance.random() < 0.2:
            self.read_strongly(self.chance.choice(list(self.book.acknowledged)))
        return answered

    def lose_link(self):
        super().lose_link()
        self.give_up_key()

    def give_up_key(self):
        """Abandons the key, because its last write has an unknown outcome."""
        if self.key in self.book.open:
            self.book.open.remove(self.key)
        self.key = None

    def write(self):
        book = self.book
        if self.key is None:
            self.keys += 1
            self.key = f"{self.name}:{self.keys}"
            book.tried[self.key] = 0
            book.open.append(self.key)
        book.tried[self.key] += 1
        said = self.ask("SET", self.key, str(book.tried[self.key]))
        if said == "+OK":
            book.acknowledged[self.key] = self.seen[self.key] = book.tried[self.key]
        elif said.startswith("-UNKNOWN"):
            self.give_up_key()
        elif not said.startswith(("-TRYAGAIN", "-OOM", "-CLUSTERDOWN")):
            raise Violation(f"{self.name} wrote {self.key} and was told {said!r}")
        return said == "+OK"

    def read_strongly(self, key):
        self.ask("CONSISTENCY", "strong")
        acknowledged = self.book.acknowledged[key]
        value = self.read(key)
        self.ask("CONSISTENCY", "default")
        if value is not None and value < acknowledged:
            raise Violation(f"{self.name} read {key} strongly as {value}; {acknowledged} was acknowledged")


class Planet:
    regions = REGIONS

    def __init__(self, options, folder):
        self.options, self.folder = options, folder
        self.chance = random.Random(options.seed)
        self.environment = {**os.environ, "WAN_SOCK": str(folder / "wan.sock")}
        self.prefix = f"planet{os.getpid()}n"
        places = [region for region, nodes in self.regions.items() for _ in range(nodes)]
        places += REGIONS  # One more host in each, for its clients.
        self.hosts = [Host(f"{self.prefix}{i + 1}", i + 1, place) for i, place in enumerate(places)]
        self.disk = folder / "disk"
        self.nodes, self.clients, self.book = [], [], Book()
        self.done = collections.Counter()

    def wan(self, *words):
        """Sends a command to the emulator, without starting a process for it."""
        path = str(self.folder / "told")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as link:
            link.bind(path)
            try:
                link.settimeout(5)
                link.sendto(" ".join(map(str, words)).encode(), self.environment["WAN_SOCK"])
                said = link.recv(1 << 16).decode()
            finally:
                os.unlink(path)
        if said.startswith("error"):
            sys.exit(f"the network does not understand {words}: {said}")

    def make_network(self):
        subprocess.run([WAN, "up", str(len(self.hosts)), self.prefix], check=True,
                       stdout=subprocess.DEVNULL, env=self.environment)
        for one in self.hosts:
            for other in self.hosts:
                if one.name < other.name:
                    way = (ONE_WAY_MS.get((one.region, other.region)) or
                           ONE_WAY_MS.get((other.region, one.region)) or 0.1)
                    self.wan("delay", one.name, other.name, way, way / 50, "both")

    def make_certificates(self):
        """Makes one certificate for all nodes, and returns the settings that name it."""
        certificates = self.folder / "certs"
        for words in (["create"], ["node", "--name", "any"]):
            subprocess.run([PROGRAM, "cert", *words, "--out", certificates], check=True,
                           stdout=subprocess.DEVNULL)
        return (f'[tls]\nca = "{certificates}/ca.pem"\ncertificate = "{certificates}/any.pem"\n'
                f'key = "{certificates}/any.key"\n')

    def data_of(self, number, _region):
        return self.disk / "data" if number == 2 else self.folder / f"data{number}"

    def start(self):
        self.make_network()
        found_with_partitions()
        secured = self.make_certificates()
        self.disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_MB}m", "planet", self.disk], check=True)
        for number, host in enumerate(self.hosts[:-len(REGIONS)], 1):
            joins = [f"{self.nodes[0].host}:{HTTP}"] if self.nodes else []
            data = self.data_of(number, host.region)
            node = Node(number, self.folder, data, (PEER, RESP, HTTP), joins, host=host.address,
                        enter=host.enter, visit=host.enter, region=host.region, more=secured)
            self.nodes.append(node)
            node.start()
            node.wait_until_ready()
            if number == 1:  # No home may fail over, and a read that names no level is strong.
                self.ask_program("keyspace", "set", "default", "acknowledge=async", "level=strong")
        self.ask_program("cluster", "rebalance")
        self.ask_http("PUT", "/v1/keyspaces/default/regions", {"regions": list(REGIONS)})
        self.ask_program("cluster", "rebalance")

    def ask_program(self, *words):
        done = subprocess.run([*self.hosts[-1].enter, PROGRAM, *words, "--at",
                               f"{self.nodes[0].host}:{HTTP}"], stdout=subprocess.PIPE, check=True)
        return done.stdout

    def ask_http(self, method, path, body=None, node=None, may_be_cut_off=False):
        node = node or self.nodes[0]
        done = subprocess.run([*node.visit, "curl", "-sS", "-m", "10", "-X", method,
                               *(["-d", json.dumps(body)] if body else []),
                               f"http://{node.host}:{HTTP}{path}"], stdout=subprocess.PIPE, check=True)
        answer = json.loads(done.stdout or b"{}")
        if may_be_cut_off and answer.get("status") in (503, 504):
            self.say(f"  not confirmed: {answer['detail']}")
        elif "type" in answer:
            sys.exit(f"{method} {path}: {answer}")
        return answer

    # ---- Faults: each lasts for a while, and has ended when its function returns.

    def fault_kill(self):
        """Kills the node that leads most partitions in a random region."""
        region = self.chance.choice(list(REGIONS))
        there = {node.number: node for node in self.nodes if node.region == region}
        told = self.ask_http("GET", "/v1/cluster")
        leads, number = max((node["leads"], node["node"]) for node in told["nodes"] if node["node"] in there)
        victim = there[number]
        self.say(f"kill node {number} in {region}, which leads {leads} groups")
        victim.kill()
        time.sleep(self.chance.uniform(0, 5))
        victim.start()
        victim.wait_until_ready()

    def fault_link(self):
        """Cuts one direction of the link between any two nodes."""
        one, other = self.chance.sample(self.hosts[:-len(REGIONS)], 2)
        self.say(f"cut the way from {one.address} to {other.address} ({one.region} to {other.region})")
        self.wan("down", one.name, other.name)
        time.sleep(self.chance.uniform(1, 10))
        self.wan("heal")

    def cut_off(self, region):
        for one in self.hosts:
            for other in self.hosts:
                if one.region == region != other.region:
                    self.wan("down", one.name, other.name, "both")

    def fault_region(self):
        region = self.chance.choice(list(REGIONS))
        self.say(f"cut {region} off")
        self.cut_off(region)
        time.sleep(self.chance.uniform(2, 12))
        self.wan("heal")

    def fault_disk(self):
        self.say("fill the disk of node 2")
        ballast = self.disk / "ballast"
        with open(ballast, "wb", buffering=0) as file:
            try:
                while True:
                    file.write(bytes(1 << 16))
            except OSError:
                pass
        time.sleep(self.chance.uniform(1, 6))
        ballast.unlink()
        if self.nodes[1].process.poll() is not None:  # It may exit rather than lose a write.
            self.say(f"node 2 ended with {self.nodes[1].process.returncode}; it starts again")
            self.nodes[1].start()
        self.nodes[1].wait_until_ready()

    def fault_home(self):
        """Moves the home to another region. This is no fault, but it happens amid them."""
        region = self.chance.choice(list(REGIONS))
        self.say(f"move the home to {region}")
        # The last fault may have broken the node's connection to the directory's leader.
        self.ask_http("PUT", "/v1/keyspaces/default/home", {"home": region}, may_be_cut_off=True)
        time.sleep(self.chance.uniform(0, 3))

    def say(self, what):
        print(f"  {time.monotonic() - self.began:5.1f} s  {what}", flush=True)

    def start_clients(self):
        self.began = time.monotonic()
        for host in self.hosts[-len(REGIONS):]:
            near = [node for node in self.nodes if node.region == host.region]
            for kind in (Writer, Writer, Reader, EasyReader):
                name = f"{host.region}-{kind.__name__.lower()}-{len(self.clients)}"
                self.clients.append(kind(name, host, near, self.book, self.options.seed))
                self.clients[-1].start()

    def torment(self):
        self.start_clients()
        while time.monotonic() < self.began + self.options.seconds and not self.book.violations:
            time.sleep(self.chance.uniform(0.5, 4))
            fault = self.chance.choice(self.options.faults)
            getattr(self, f"fault_{fault}")()
            self.done[fault] += 1

    # ---- The verdict

    def stop_clients(self):
        healed = time.monotonic()
        for client in self.clients:
            while client.answered < healed and not self.book.violations:
                if time.monotonic() > healed + RECOVERS_WITHIN:
                    self.explain(client)
                    raise Violation(f"{client.name} had no answer within {RECOVERS_WITHIN} s after the "
                                    f"last fault; it asks {client.asks}")
                time.sleep(0.05)
        self.say(f"all clients are answered again, after {time.monotonic() - healed:.1f} s")
        for client in self.clients:
            client.enough.set()
        for client in self.clients:
            client.join(RECOVERS_WITHIN)
            if client.is_alive():
                raise Violation(f"{client.name} has no answer though all is well; it asks {client.asks}")
        if self.book.violations:
            raise Violation("; ".join(self.book.violations))

    def judge(self):
        self.stop_clients()
        if self.book.counts["SET answered"] < 100:
            raise Violation("too little was written to say anything")
        truth = self.check_home()
        for region in REGIONS:
            self.check_branch(region, truth)

    def explain(self, client):
        """Asks the nodes to explain requests to the partition that keeps a client waiting."""
        key = client.asks.split()[4]
        for words in (f"GET {key}", f"SET {{{key}}}probe 1"):
            for node in self.nodes:
                said = subprocess.run([*node.enter, "timeout", "15", "redis-cli", "-h", node.host],
                                      input=f"CONSISTENCY strong\nEXPLAIN {words}\n", text=True,
                                      stdout=subprocess.PIPE, check=False).stdout
                print(f"  node {node.number} explains {words}:\n{said}")

    def check_home(self):
        """Nothing acknowledged is lost, and nothing is there that nobody wrote."""
        truth = self.read_all(self.nodes[0], "strong")
        for key, value in truth.items():
            least, most = self.book.acknowledged.get(key, 0), self.book.tried[key]
            if not least <= value <= most:
                raise Violation(f"{key} is {value} in the end; {least} was acknowledged, {most} tried")
        return truth

    def check_branch(self, region, truth):
        node = next(node for node in self.nodes if node.region == region)
        due = time.monotonic() + RECOVERS_WITHIN
        while (there := self.read_all(node, "eventual")) != truth:
            if time.monotonic() > due:
                wrong = {key: there[key] for key in truth if there[key] != truth[key]}
                raise Violation(f"{region} still differs after {RECOVERS_WITHIN} s in {len(wrong)} keys: "
                                f"{[(key, value, truth[key]) for key, value in wrong.items()][:3]}")
            time.sleep(0.2)
        kept = sum(value > 0 for value in truth.values())
        while (records := self.records_of(region)) != kept:
            if time.monotonic() > due:
                raise Violation(f"{region} has {records} keys, and {kept} were written")
            time.sleep(0.2)

    def records_of(self, region):
        told = self.ask_http("GET", "/stats")["regions"]
        return next(each["total_records"] for each in told if each["region"].lower() == region)

    def read_all(self, node, level):
        """Reads all keys in a thread, which can enter a network namespace near the node."""
        found = {}

        def read():
            enter_network(self.hosts[node.number - 1].name)
            link = Redis(RESP, node.host, 30)
            link.ask(["CONSISTENCY", level])
            for key in list(self.book.tried):
                said = link.ask(["GET", key])
                found[key] = 0 if said == "$-1" else int(said) if said.isdigit() else said

        reader = threading.Thread(target=read)
        reader.start()
        reader.join()
        if strange := [said for said in found.values() if isinstance(said, str)]:
            raise Violation(f"node {node.number} answers {strange[0]!r} when all is well")
        return found

    def report(self):
        print(f"{sum(self.done.values())} faults ({dict(self.done)}); {len(self.book.tried)} keys")
        for region in REGIONS:
            pause = {kind: max(client.pause for client in self.clients
                               if client.host.region == region and isinstance(client, kind))
                     for kind in (EasyReader, Reader, Writer)}
            print(f"  {region}: longest without an answer: " +
                  ", ".join(f"{kind.__name__} {longest:.1f} s" for kind, longest in pause.items()))
        print("  " + ", ".join(f"{what}: {count}" for what, count in sorted(self.book.counts.items())))

    def end(self):
        for client in self.clients:
            client.enough.set()
        for node in self.nodes:
            if node.process and node.process.poll() is None:
                node.kill()
        if (told := self.disk / "data" / "store" / "LOG").exists():  # The rest goes with the disk.
            shutil.copy(told, self.folder / "node2.store.log")
        subprocess.run(["umount", self.disk], check=False)
        subprocess.run([WAN, "down", self.prefix], check=True, env=self.environment)


def seconds(text):
    match = re.fullmatch(r"(\d+)(s|m|h)", text)
    if not match:
        raise argparse.ArgumentTypeError(f"'{text}' cannot be; 60s or 20m would be right")
    return int(match[1]) * {"s": 1, "m": 60, "h": 3600}[match[2]]


def parse():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    known = [name.removeprefix("fault_") for name in dir(Planet) if name.startswith("fault_")]
    parser.add_argument("--for", dest="seconds", type=seconds, default=60, metavar="TIME")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32),
                        help="decides on the order of faults")
    parser.add_argument("--faults", type=lambda text: text.split(","), default=known)
    parser.add_argument("--keep", action="store_true", help="keep the logs though all was well")
    options = parser.parse_args()
    for fault in options.faults:
        if fault not in known:
            parser.error(f"no fault is called '{fault}'; {','.join(known)} would be right")
    if os.geteuid() != 0:
        parser.error("hosts with a network of their own need root; sudo would be right")
    return options


def run(kind, options):
    folder = pathlib.Path(tempfile.mkdtemp(prefix="distkv-planet-"))
    print(f"seed {options.seed}, logs in {folder}", flush=True)
    planet = kind(options, folder)
    why = "it did not come to an end"
    try:
        planet.start()
        planet.torment()
        planet.judge()
        why = ""
    except Violation as violation:
        why = str(violation)
    finally:
        planet.end()
        if planet.clients:
            planet.report()
        if why or options.keep:
            print(f"logs and data: {folder}")
        else:
            shutil.rmtree(folder)
    print(why or "all promises were kept")
    return 1 if why else 0


if __name__ == "__main__":
    sys.exit(run(Planet, parse()))
