#!/usr/bin/env python3
"""Tries the promises of docs/guide/clients.md with ioredis and node-redis, on real nodes.

    npm ci --prefix tests/clients && tests/system/clients.py
"""
import contextlib
import json
import subprocess
import sys
import urllib.error
import urllib.request

from real_nodes import PATIENCE, ROOT, Planet, Redis, distkv, expect, found_with_partitions, start_nodes, wait

UNDER_WAY = 4  # Commands of one application at a time.


def get(at, path):
    """Returns the status and the JSON of the answer."""
    try:
        with urllib.request.urlopen(f"http://{at}{path}", timeout=PATIENCE) as answer:
            return answer.status, json.load(answer)
    except urllib.error.HTTPError as refusal:
        return refusal.code, json.load(refusal)


class Application:
    """Runs tests/clients/application.js until the ExitStack ends."""

    def __init__(self, stack, client, nodes):
        self.client = client
        self.process = stack.enter_context(subprocess.Popen(
            ["node", ROOT / "tests/clients/application.js", client, str(UNDER_WAY),
             json.dumps(nodes)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        stack.callback(self.process.kill)
        self.go_on()

    def seen(self, line=""):
        print(line, file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline() or sys.exit(f"{self.client} has ended"))

    def go_on(self):
        enough = self.seen()["done"] + 3 * UNDER_WAY
        wait(f"{self.client} counts on", lambda: self.seen()["done"] >= enough)

    def end(self, event, failures_max=0):
        """A command that failed may have happened; every other one happened once."""
        self.go_on()
        seen = self.seen("end")
        failures = len(seen["failed"])
        expect(f"{self.client}, {event}: {seen}",
               failures <= failures_max and seen["broken"] == 0
               and seen["done"] <= seen["counter"] <= seen["done"] + failures)
        return seen


def nodes_go(stack):
    found_with_partitions()
    nodes = start_nodes(stack, 4)

    def use(node, clients=("ioredis", "node-redis")):
        return [Application(stack, each, [{"resp": f"127.0.0.1:{node.resp}"}]) for each in clients]

    deaf, *listening = use(nodes[2], ("ioredis-deaf", "ioredis", "node-redis"))
    early = use(nodes[3])
    distkv(f"127.0.0.1:{nodes[0].http}", "cluster drain 4")
    late = use(nodes[3])
    watcher = Redis(nodes[3].resp)
    wait("all other clients leave the drained node",
         lambda: "connected_clients:1\r" in watcher.ask(["INFO", "clients"]))
    nodes[3].kill()
    for application in early:
        application.end("its node is drained")
    for application in late:
        application.end("it connects to a drained node")

    nodes[2].process.terminate()
    expect("a node ends with 0 at SIGTERM", nodes[2].process.wait() == 0)
    for application in listening:
        application.end("its node is stopped")
    wait("a client without notifications loses its connection", lambda: deaf.seen()["broken"])


def regions_die(stack):
    planet = Planet()
    door = stack.enter_context(planet)
    america, europe, asia = planet.nodes

    def status(node, query="extend_check=lag", uid=1):
        return get(node["http"], f"/v1/bdbs/{uid}/availability?{query}")[0]

    def wait_for_all():
        wait("all regions are available", lambda: all(status(n) == 200 for n in planet.nodes))

    wait_for_all()
    host, port = asia["resp"].split(":")
    expect("keyspaces are listed with the region's endpoint", get(asia["http"], "/v1/bdbs")[1] == [
        {"uid": uid, "name": name, "endpoints": [{"dns_name": host, "addr": [host], "port": int(port)}]}
        for uid, name in ((1, "default"), (2, "shared"))])
    strict = "extend_check=lag&availability_lag_tolerance_ms=1"
    expect("only the home lags less than 1 ms",
           (status(america, strict), status(asia, strict)) == (200, 503))
    expect("wrong questions are refused",
           (status(asia, uid=9), status(asia, "availability_lag_tolerance_ms=-1")) == (404, 400))

    for dying, *others in [(asia, america, europe), (america, europe, asia)]:
        wait_for_all()
        application = Application(stack, "multi-db", [dying, *others])
        distkv(door, f"planet kill {dying['region']}")
        seen = application.end(f"{dying['region']} dies", failures_max=UNDER_WAY)
        expect("it went on in the next region", seen.get("region") == others[0]["region"])
        distkv(door, f"planet revive {dying['region']}")


if __name__ == "__main__":
    for story in (nodes_go, regions_die):
        with contextlib.ExitStack() as running:
            story(running)
