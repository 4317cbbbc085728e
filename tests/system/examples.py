#!/usr/bin/python3
"""Runs the programs of examples/ side by side on one planet, and kills their home under load.

    tests/system/examples.py           all nine; each also runs with a fault that it must notice.
                                       Before that, one runs on a node with TLS and a password
    tests/system/examples.py twelve    the auction, on servers in twelve regions
"""
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import types
import uuid

from real_nodes import (PROGRAM, ROOT, Node, Planet, distkv, expect, free_ports, http, must,
                        start_process, wait)

NAMES = sorted(program.stem for program in (ROOT / "examples").glob("*/*.py"))
ACTIVE = ("carts", "surge")  # They have no home, and their checks need all regions.
TWELVE = ("us-east eu-west asia-pac us-west eu-central sa-east ca-central eu-north ap-southeast "
          "ap-south me-south af-south").split()
UNTIL_CTRL_C = 3600  # Seconds.


# ---- The faults. Each gets an example and a copy of its functions, and must break every promise.

def wrong_auction(example, right):
    """The winner changes after the close, twice."""
    def close(db, lot):
        right.close(db, lot)
        db.hset(lot, "bidder", "Mallory")
        sold = right.close(db, lot)
        db.hset(lot, "bidder", "Eve")
        return sold
    example.close = close


def wrong_booking(example, right):
    """It undoes nothing, charges twice, and invents a room."""
    example.step = lambda command, undo: right.step(command, ["PERSIST", "nothing"]) * (
        2 if command[0] == "HINCRBY" else 1)
    example.take = lambda guests, trip, capacity: right.take(guests, trip, capacity + 1)


def wrong_carts(example, _):
    """An add replaces the cart, and the first edit stays."""
    example.add = lambda db, user, item: db.eval(
        "redis.call('del', KEYS[1]) redis.call('sadd', KEYS[1], ARGV[1])", 1, f"cart:{user}", item)
    example.edit = lambda db, user, field, value: db.hsetnx(f"profile:{user}", field, value)


def wrong_chat(example, right):
    """A repeat gets a new id."""
    example.send = lambda db, to, _, *message: right.send(db, to, uuid.uuid4().hex, *message)


def wrong_inventory(example, right):
    """It looks at the shelf, and reserves nothing."""
    example.buy = lambda db, item, *_, pay: "sold" if right.available(db, item) else "sold out"


def wrong_ledger(example, right):
    """A repeat gets a new id, and the payee gets a cent that is in no entry."""
    def pay(db, _, payer, payee, cents):
        db.incr(payee)
        return right.pay(db, uuid.uuid4().hex, payer, payee, cents)
    example.pay = pay


def wrong_stores(example, right):
    """Each event is sent twice, with two ids."""
    example.record = lambda db, store, _, *event: [
        right.record(db, store, uuid.uuid4().hex, *event) for _ in range(2)][0]


def wrong_surge(example, right):
    """Each report counts as twenty drivers."""
    example.report = lambda db, city, minute, _, cell, person: db.sadd(
        right.key_of(city, minute, "driver", cell), *(f"{person}{copy}" for copy in range(20)))
    example.random = types.SimpleNamespace(choice=lambda roles: roles[0], gauss=lambda *_: 0)


def wrong_trading(example, right):
    """An operator erases the journal, and then sells short."""
    example.KEYSPACE = "erased"

    def check(db, symbol, anchor, confirmed):
        distkv(example.planet.AT, "keyspace set erased audit=off journal=0s")
        db.hset(f"{{{symbol}}}positions", "mallory", 0)
        distkv(example.planet.AT, "keyspace set erased journal=30d audit=on")

        def is_noticed():
            db.hincrby(f"{{{symbol}}}positions", "mallory", -1)
            kinds = {each["kind"] for each in right.findings(anchor, symbol)}
            return kinds >= {"tampered", "oversold"}
        wait("the nodes have erased the journal, and begun another", is_noticed)
        return right.check(db, symbol, anchor, confirmed)
    example.check = check


def run_wrong(name):
    sys.path.insert(0, str(ROOT / "examples" / name))
    example = __import__(name)
    globals()[f"wrong_{name}"](example, types.SimpleNamespace(**vars(example)))
    example.main(UNTIL_CTRL_C)


# ---- The test

class Run:
    """An example as a process. Its load goes on until `stop`."""

    def __init__(self, stack, at, name, is_wrong=False, **variables):
        self.name = f"wrong {name}" if is_wrong else name
        words = ([__file__, "wrong", name] if is_wrong else
                 [ROOT / "examples" / name / f"{name}.py", "--seconds", str(UNTIL_CTRL_C)])
        settings = {"DISTKV_AT": at, "PATH": f"{PROGRAM.parent}:{os.environ['PATH']}",
                    "PYTHONFAULTHANDLER": "1"}
        self.log = stack.enter_context(tempfile.NamedTemporaryFile())
        self.process = subprocess.Popen(words, stdout=self.log, stderr=self.log,
                                        env={**os.environ, **settings, **variables})
        stack.callback(lambda: print(f"---- {self.name}\n{self.said()}", end=""))
        stack.callback(self.abort)

    def abort(self):
        """An example that still runs then prints where each of its threads waits."""
        self.process.send_signal(signal.SIGABRT)
        self.process.wait()

    def said(self):
        return pathlib.Path(self.log.name).read_text()

    def wait_for(self, what, is_so):
        wait(f"{self.name}: {what}", lambda: is_so() or must(
            self.process.poll() is None, f"{self.name} has ended before {what}"))

    def reports(self):
        """Returns for each second of the load how many steps had succeeded, and the clients."""
        return [(int(steps), int(clients))
                for steps, clients in re.findall(r"s: (\d+) .*, (\d+) clients", self.said())]

    def wait_for_steps(self, count):
        self.wait_for(f"{count} steps succeed",
                      lambda: any(steps >= count for steps, _ in self.reports()))

    def stop(self):
        self.process.send_signal(signal.SIGINT)

    def verdict(self, word):
        """Returns the exit code, and the promises that the example has marked with that word."""
        wait(f"{self.name} ends", lambda: self.process.poll() is not None)
        return self.process.returncode, re.findall(f"^{word}: (.*)", self.said(), re.MULTILINE)


def kill_under_load(runs, kill):
    """Kills us-east after each load has begun, and stops each once it has gone on without it."""
    for run in runs:
        run.wait_for_steps(5)
    kill()
    # The next report may have been counted before the kill. The one after it was not.
    for run, later in [(run, len(run.reports()) + 1) for run in runs]:
        run.wait_for("a client loses us-east",
                     lambda: "leaves us-east" in run.said() and len(run.reports()) > later)
        steps, clients = run.reports()[later]
        run.wait_for_steps(steps + clients + 1)  # Each client may end a step that began earlier.
        print(f"ok: {run.name} lost us-east after {steps} steps, and went on", flush=True)
        run.stop()


def homes(at):
    keyspaces = json.loads(http(at.split(":")[1], "/v1/keyspaces")[1])["keyspaces"]
    return {each["regions"][0] for each in keyspaces if each["name"] in set(NAMES) - set(ACTIVE)}


def check_simulated_scripts():
    for name in ("auction", "ledger"):
        program = (ROOT / "examples" / name / f"{name}.py").read_text()
        workload = (ROOT / "src/lab/workloads/clients" / f"{name}.cc").read_text()
        scripts = re.findall(r'= """(.*?)"""', program, re.DOTALL)
        expect(f"the simulator runs the scripts of {name}",
               scripts and all(script in workload for script in scripts))


def call_by_address(address):
    """Only the Redis client gets that address, so the HTTP API cannot be the one that refuses it."""
    sys.path.insert(0, str(ROOT / "examples"))
    client = __import__("planet").Client("ledger", "local")
    client.nodes[0]["resp"] = address
    client.ping()


def tls_and_password(stack):
    folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
    peer, resp, port = free_ports(3)
    (folder / "node.toml").write_text(
        f'[node]\ndata = "{folder}/data"\n[disk]\nreserve = "64MiB"\n[advertise]\nresp = "localhost:{resp}"\n'
        f'[listen]\npeer = "127.0.0.1:{peer}"\nresp = "0.0.0.0:{resp}"\nhttp = "127.0.0.1:{port}"\n')
    start_process(stack, folder / "node.log", "server", "--config", folder / "node.toml")
    at, ca = f"localhost:{port}", {"DISTKV_CA": f"{folder}/data/tls/ca.pem"}
    default = {**ca, "DISTKV_PASSWORD_FILE": f"{folder}/data/password"}
    ann = {**ca, "DISTKV_USER": "ann", "DISTKV_PASSWORD": "s3:cr@t"}

    def as_default(*words):
        return subprocess.run(words, env={**os.environ, "DISTKV_AT": at, **default}, text=True, timeout=60,
                              stdin=subprocess.DEVNULL, capture_output=True, check=False)

    def set_ann(*rules):
        return as_default(PROGRAM, "cli", "acl", "setuser", "ann", *rules).returncode == 0

    def expect_refusal(what, run, words):
        wait(f"{run.name} ends", lambda: run.process.poll() is not None)
        expect(f"{what} ends an example with a clear message", run.process.returncode == 1
               and words in run.said().splitlines()[-1] and "Traceback" not in run.said())

    wait("the node has the user ann", lambda: set_ann("on", ">s3:cr@t", "~*", "+@all"))
    right = Run(stack, at, "ledger", **default)
    right.wait_for_steps(5)
    right.stop()
    code, kept = right.verdict("kept")
    expect("the ledger keeps its promises with TLS and a password", code == 0 and kept)

    expect_refusal("a wrong password", Run(stack, at, "ledger", **ann | {"DISTKV_PASSWORD": "wrong"}),
                   "cannot log in as ann")
    expect_refusal("no password", Run(stack, at, "ledger", **ca), "cannot log in as default")
    expect_refusal("an unknown authority", Run(stack, f"https://{at}", "ledger"), "certificate is refused")
    stranger = as_default(__file__, "call", f"127.0.0.2:{resp}")
    expect("the Redis client refuses a certificate for another host, and does not try again",
           stranger.returncode == 1 and "mismatch" in stranger.stderr and "leaves" not in stranger.stdout)

    revoked = Run(stack, at, "ledger", **ann)
    revoked.wait_for_steps(1)
    must(set_ann("resetpass", ">another"), "cannot change the password")  # That closes her connections.
    expect_refusal("a password that is revoked under load", revoked, f"{resp}: cannot log in as ann")


def all_examples(stack):
    check_simulated_scripts()
    at = stack.enter_context(Planet())
    runs, wrong_runs, broken = {name: Run(stack, at, name) for name in NAMES}, {}, {}
    for name in NAMES:  # Each is the second run of its example on this planet.
        runs[name].wait_for_steps(0)
        print(f"ok: {name} is under load", flush=True)
        wrong_runs[name] = Run(stack, at, name, is_wrong=True)
    for name, run in wrong_runs.items():
        # The faults need two steps of one client, or more sales than the first delivery allows.
        run.wait_for_steps(13 if name == "inventory" else 4)
        run.stop()
    for name, run in wrong_runs.items():
        code, broken[name] = run.verdict("BROKEN")
        expect(f"{name} notices its fault", code == 1 and broken[name])

    expect("us-east is the home", homes(at) == {"us-east"})
    kill_under_load(runs.values(), lambda: distkv(at, "planet kill us-east"))
    for name in sorted(NAMES, key=ACTIVE.__contains__):
        if name == ACTIVE[0]:
            distkv(at, "planet revive us-east")
        expect(f"{name} keeps all the promises that its fault broke",
               runs[name].verdict("kept") == (0, broken[name]))


def twelve_regions(stack):
    folder, nodes = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), []
    for number, region in enumerate(TWELVE, 1):
        node = Node(number, folder, folder / region, free_ports(3),
                    [f"127.0.0.1:{first.http}" for first in nodes[:1]], region=region)
        node.start()
        stack.callback(node.kill)
        node.wait_until_ready()
        nodes.append(node)
    wait("all nodes know that all are active", lambda: all(
        [(each["state"], each["up"]) for each in json.loads(http(node.http, "/v1/cluster")[1])
         .get("nodes", [])] == [("active", True)] * len(nodes) for node in nodes))
    wait("the voters are chosen", lambda: all(
        '"voters_settled":true' in http(node.http, "/v1/regions/us-east/failover")[1]
        for node in nodes))
    at = f"127.0.0.1:{nodes[-1].http}"
    auction = Run(stack, at, "auction")
    auction.wait_for_steps(20)
    expect("us-east is the home", homes(at) == {"us-east"})
    kill_under_load([auction], nodes[0].kill)
    code, kept = auction.verdict("kept")
    expect("the auction keeps its promises", code == 0 and kept)
    expect("it had bidders in twelve regions", "bidders in 12 regions" in auction.said())


if __name__ == "__main__":
    # A job in the background ignores SIGINT, and its children would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with contextlib.ExitStack() as running:
        match sys.argv[1:]:
            case []:
                with contextlib.ExitStack() as one_node:
                    tls_and_password(one_node)
                all_examples(running)
            case ["twelve"]:
                twelve_regions(running)
            case ["wrong", example_name]:
                run_wrong(example_name)
            case ["call", resp_address]:
                call_by_address(resp_address)
            case _:
                sys.exit(__doc__)
