"""Runs DistKV nodes as processes on this machine, for tools that test or measure them."""
import ctypes
import json
import os
import pathlib
import re
import resource
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAM = pathlib.Path(os.environ.get("PROGRAM", ROOT / "build" / "distkv"))  # Or one with a bug.
TOOLS = ROOT / "tools" / "faults"
READY_WITHIN = 60  # Seconds, for a node to answer again.
PATIENCE = 60  # Seconds, for anything else.
REGIONS = ("us-east", "eu-west", "asia-pac")
CLONE_NEWNET = 0x40000000


def wait(what, is_so):
    due = time.monotonic() + PATIENCE
    while not is_so():
        if time.monotonic() > due:
            sys.exit(f"not within {PATIENCE} s: {what}")
        time.sleep(0.1)


def must(holds, otherwise):
    if not holds:
        sys.exit(otherwise)


def expect(what, is_so):
    if not is_so:
        sys.exit(f"wrong: {what}")
    print(f"ok: {what}", flush=True)


def run(*words):
    """Returns all that the command prints, whether it succeeds or not."""
    done = subprocess.run(list(map(str, words)), check=False, text=True, capture_output=True)
    return done.stdout + done.stderr


def start_process(stack, log, *words):
    """Runs `distkv WORDS` until the ExitStack ends."""
    with open(log, "w") as file:
        process = subprocess.Popen([PROGRAM, *words], stderr=file)
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process


def distkv(at, words):
    subprocess.run([PROGRAM, *words.split(), "--at", at], check=True, stdout=subprocess.DEVNULL)


def says(port, words):
    """Returns all that `distkv WORDS` prints, whether it succeeds or not."""
    return subprocess.run([PROGRAM, *words.split(), "--at", f"127.0.0.1:{port}"], text=True,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          check=False).stdout


def http(port, path, body=None, headers=None, patience=40):
    """Returns the status and the body of a GET, or of a PUT if there is a body; 0: no answer."""
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", body, headers or {},
                                     method="PUT" if body else "GET")
    try:
        with urllib.request.urlopen(request, timeout=patience) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


CLAIMS = []  # A named socket for each port that this process has taken; other tests see the name.


def free_ports(count):
    """Ports that stay free. They lie below those that the kernel gives to outgoing connections."""
    ports = []
    for port in range(29_000, 32_000):
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f"\0distkv-test-port-{port}")
            with socket.socket() as probe:
                probe.bind(("0.0.0.0", port))
        except OSError:
            claim.close()
            continue
        CLAIMS.append(claim)
        ports.append(port)
        if len(ports) == count:
            return ports
    raise OSError(f"fewer than {count} of the ports 29000 to 31999 are free")


def allow_many_connections():
    """The usual limit of 1,024 open files is too low for a thousand clients."""
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def enter_network(name):
    """Moves this thread into that network namespace."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open(f"/var/run/netns/{name}", "rb") as place:
        if libc.setns(place.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), f"cannot enter {name}")


class Node:
    """A node process. `faults` names the faults that need a preloaded helper at the start.
    `host` is where it listens. If that is in a network namespace, `enter` is the command prefix
    that runs there, and `visit` the prefix of a client. `more` is appended to its settings."""

    def __init__(self, number, folder, data, ports, joins, faults=(), host="127.0.0.1", enter=(),
                 visit=(), region="local", more="", program=PROGRAM):
        self.number, self.region, self.data = number, region, pathlib.Path(data)
        self.peer, self.resp, self.http = ports[:3]
        self.cluster = ports[3] if ports[3:] else None  # For clients of Redis Cluster.
        for_cluster = f'cluster = "{host}:{self.cluster}"\n' if self.cluster else ""
        self.host, self.enter, self.visit = host, list(enter), list(visit)
        self.program, self.process = program, None
        self.helpers = {tool: folder / f"{tool}{number}"
                        for tool, fault in (("skewclock", "clock"), ("failsync", "sync"))
                        if fault in faults}
        self.log = folder / f"node{number}.log"
        self.config = folder / f"node{number}.toml"
        self.config.write_text(
            f"insecure = {json.dumps(host != '127.0.0.1')}\n"
            f'[node]\ndata = "{data}"\nregion = "{region}"\n'
            f"[cluster]\njoin = {json.dumps(joins)}\n"
            f'[listen]\npeer = "{host}:{self.peer}"\nresp = "{host}:{self.resp}"\n'
            f'http = "{host}:{self.http}"\n{for_cluster}'
            f'[disk]\nreserve = "64MiB"\n{more}')

    def set_reactors(self, count):
        """For the next start."""
        text = re.sub(r"reactors = \d+\n", "", self.config.read_text())
        self.config.write_text(text.replace("[node]\n", f"[node]\nreactors = {count}\n"))

    def start(self):
        command = [str(self.program), "server", "--config", str(self.config)]
        for tool, file in self.helpers.items():
            command = [str(TOOLS / f"{tool}.sh"), str(file), *command]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*self.enter, *command], stdout=log, stderr=log)

    def have(self, tool, *values):
        """Tells a preloaded helper which fault to cause."""
        subprocess.run([TOOLS / f"{tool}.sh", "set", self.helpers[tool], *map(str, values)], check=True)

    def is_ready(self):
        asked = subprocess.run([*self.visit, "curl", "-sf", "-m", "1", "-o", "/dev/null",
                                f"http://{self.host}:{self.http}/health"], check=False)
        return asked.returncode == 0

    def wait_until_ready(self):
        due = time.monotonic() + READY_WITHIN
        while not self.is_ready():
            if self.process.poll() is not None:
                sys.exit(f"node {self.number} ended with {self.process.returncode}:\n"
                         + self.log.read_text()[-1000:])
            if time.monotonic() > due:
                sys.exit(f"node {self.number} is not ready after {READY_WITHIN} s")
            time.sleep(0.1)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def stop_and_count(self):
        """Stops the node, which flushes its store. Returns the census of all its partitions."""
        self.process.terminate()
        must(self.process.wait(PATIENCE) == 0, f"node {self.number} did not stop well: see its log")
        said = [subprocess.check_output([PROGRAM, "store", "stats", store, "--json"])
                for store in self.data.glob("**/store")]
        groups = [each for one in said for each in json.loads(one)["keyspaces"] if "group" in each]
        return {name: sum(each[name] for each in groups) for name in ("keys", "cells", "versions", "bytes")}


def found_with_partitions(number=64):
    """Database 0 of a new cluster has one partition. A test that is about several calls this first."""
    os.environ["DISTKV_CLUSTER_PARTITIONS"] = str(number)


def start_nodes(stack, count):
    """A cluster that lives until the ExitStack ends."""
    folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
    nodes = []
    for number in range(1, count + 1):
        node = Node(number, folder, folder / f"data{number}", free_ports(4),
                    [f"127.0.0.1:{first.http}" for first in nodes[:1]])
        node.start()
        stack.callback(node.kill)
        node.wait_until_ready()
        nodes.append(node)
    return nodes


def start_regions(stack, folder, each, home_disk=None, regions_on_it=1, **how):
    """Three regions of `each` nodes that set nothing but their region. Returns them by region, the
    home first, once the cluster would survive its loss. They live until the ExitStack ends.
    `how` has further arguments of each Node."""
    ports = free_ports(3 * each * len(REGIONS))
    nodes = []
    for i in range(each * len(REGIONS)):
        disk = home_disk if home_disk and i < each * regions_on_it else folder
        node = Node(i + 1, folder, disk / f"data{i + 1}", ports[3 * i:3 * i + 3],
                    [f"127.0.0.1:{first.http}" for first in nodes[:1]], region=REGIONS[i // each], **how)
        node.start()
        stack.callback(node.kill)
        node.wait_until_ready()
        nodes.append(node)
    # A node serves before it is active. Until then the waits below would pass without its region.
    wait("all nodes know that all are active", lambda: all(
        [each["state"] for each in json.loads(http(node.http, "/v1/cluster")[1]).get("nodes", [])] ==
        ["active"] * len(nodes) for node in nodes))
    distkv(f"127.0.0.1:{nodes[0].http}", "cluster rebalance")
    wait("all regions have the keyspace", lambda: http(nodes[-1].http, "/v1/bdbs/1/availability"
                                                       "?extend_check=lag")[0] == 200)
    wait("it is protected", lambda: '"protected"' in http(nodes[-1].http, "/v1/keyspaces")[1])
    wait("the voters are chosen", lambda: all(
        '"voters_settled":true' in http(node.http, "/v1/regions/us-east/failover")[1]
        for node in nodes))
    return nodes


def settle(nodes):
    """Makes database 1, and waits until replicas and leaders are where they will stay."""
    client = Redis(nodes[0].resp)
    client.ask(["SELECT", "1"])
    wait("database 1 is made", lambda: client.ask(["SET", "made", "", "PX", "1"]) == "+OK")
    distkv(f"127.0.0.1:{nodes[0].http}", "cluster rebalance")


def leader_of(nodes, database, key):
    client = Redis(nodes[0].resp)
    client.ask(["SELECT", str(database)])
    slot = int(client.ask(["CLUSTER", "KEYSLOT", key])[1:])
    while True:  # A partition is left out while it elects.
        for _, first, last, (_, _, port, *_), *_ in client.ask(["CLUSTER", "SLOTS"])[1:]:
            if int(first[1:]) <= slot <= int(last[1:]):
                return next(node for node in nodes if int(port[1:]) in (node.resp, node.cluster))


def is_free(port):
    with socket.socket() as asked:
        return asked.connect_ex(("127.0.0.1", port)) != 0


def ports_for_planet():
    """Returns free first ports for RESP and HTTP. `distkv dev` counts up from them."""
    # All stay below 32768. From there on the kernel gives ports to outgoing connections.
    for resp in range(20000, 22600, 200):
        if all(map(is_free, [*range(resp, resp + 60), *range(resp + 100, resp + 103),
                             *range(resp + 10000, resp + 10003)])):
            return resp, resp + 50
    sys.exit("no ports are free")


class Planet:
    """A context manager that runs `distkv dev WORDS`."""

    def __init__(self, *words):
        self.words = words

    def __enter__(self):
        self.folder = tempfile.TemporaryDirectory()
        ready = pathlib.Path(self.folder.name) / "ready"
        resp, http = ports_for_planet()
        self.process = subprocess.Popen(
            [PROGRAM, "dev", "--resp", str(resp), "--http", str(http), "--ready-file", str(ready),
             *self.words],
            stdout=subprocess.DEVNULL)
        while not ready.exists():
            if self.process.poll() is not None:
                sys.exit("distkv dev has ended")
            time.sleep(0.05)
        said = json.loads(ready.read_text())
        self.nodes = said["nodes"]
        return said["http"]

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait()
        self.folder.cleanup()


class Redis:
    """A minimal Redis client. It represents bytes as Latin-1 text."""

    def __init__(self, port, host="127.0.0.1", patience=30):
        self.socket = socket.create_connection((host, port), timeout=patience)
        self.input = self.socket.makefile("rb")

    def send(self, *commands):
        text = "".join(f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
                       for words in commands)
        self.socket.sendall(text.encode("latin-1"))

    def read(self):
        """Returns a bulk as its text, and an aggregate as a list with its sign: ["*", ":1"]."""
        line = self.input.readline().decode("latin-1").rstrip("\r\n")
        if line[1:] == "-1":
            return line
        if line.startswith(("$", "=")):
            return self.input.read(int(line[1:]) + 2)[:-2].decode("latin-1")
        if line.startswith(("*", ">", "~", "%")):
            count = int(line[1:]) * (2 if line[0] == "%" else 1)
            return [line[0], *(self.read() for _ in range(count))]
        return line

    def ask(self, words):
        self.send(words)
        return self.read()
