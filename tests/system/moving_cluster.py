#!/usr/bin/env python3
"""Moves a real Redis Cluster into a real node, and a busy queue into regions that are far apart.

    tests/system/moving_cluster.py [SERVER [SEED]]     SERVER is redis-server, or another such program
"""
import contextlib
import json
import re
import signal
import subprocess
import time
import types

from moving import LIBRARY, RIGHTS, SEED, Scene, await_importer, has, hear, stat
from real_nodes import PATIENCE, Planet, Redis, expect, free_ports, http, must, wait
from redis_data import ask_all, connect, under_load, write_all_forms

TAGGED = "{{{}{}}}:"  # The keys of one command must share a slot.
JOB = """redis.call('lpush', 'a', redis.call('incr', 'jobs'))
redis.call('lrem', 'b', 1, redis.call('rpoplpush', 'a', 'b') - 5)"""


class ClusterClient:
    """Follows redirects, one command at a time. KEYS asks each master."""

    def __init__(self, port):
        self.port, self.links, self.waiting = port, {}, []

    def at(self, port):
        self.links[port] = self.links.get(port) or Redis(port)
        return self.links[port]

    def send(self, *commands):
        self.waiting += reversed(commands)

    def read(self):
        return self.ask(self.waiting.pop())

    def ask(self, words):
        if words == ["KEYS", "*"]:
            masters = {int(each[3][2][1:]) for each in self.ask(["CLUSTER", "SLOTS"])[1:]}
            return ["*", *(key for port in masters for key in self.at(port).ask(words)[1:])]
        while str(said := self.at(self.port).ask(words)).startswith("-MOVED"):
            self.port = int(said.split(":")[-1])
        return said


class Cluster:
    """Three masters, a replica of the first, and a master without slots."""

    def __init__(self, scene):
        self.scene, self.nodes = scene, []
        for epoch, bus in enumerate(free_ports(5), 1):
            port, node = scene.redis("--cluster-enabled", "yes", "--cluster-port", bus,
                                     "--cluster-config-file", f"{bus}.conf", "--repl-timeout", 5,
                                     "--repl-ping-replica-period", 1, "--enable-debug-command", "yes",
                                     "--cluster-allow-replica-migration", "no")
            node.port, node.bus, node.id = port, bus, node.ask(["CLUSTER", "MYID"])
            node.ask(f"ACL SETUSER mover on >secret {RIGHTS}".split())
            node.ask(f"CLUSTER SET-CONFIG-EPOCH {epoch}".split())
            self.nodes.append(node)
        for node, slots in zip(self.nodes, ("0 5000", "5001 11000", "11001 16383")):
            node.ask(f"CLUSTER ADDSLOTSRANGE {slots}".split())
        first, *_, replica, _ = self.nodes
        for node in self.nodes[1:]:
            node.ask(f"CLUSTER MEET 127.0.0.1 {first.port} {first.bus}".split())
        wait("all know each other", lambda: all(
            each.id in node.ask(["CLUSTER", "NODES"]) for node in self.nodes for each in self.nodes))
        replica.ask(["CLUSTER", "REPLICATE", first.id])
        self.await_replica(replica)

    def await_replica(self, replica):
        wait("the replica follows", lambda: "link_status:up" in replica.ask(["INFO", "replication"]))
        wait("the cluster is up", lambda: all(
            "state:ok" in node.ask(["CLUSTER", "INFO"]) for node in self.nodes))

    def client(self):
        return ClusterClient(self.nodes[1].port)

    def url(self, node):
        return f"redis://mover:secret@127.0.0.1:{node.port}"

    def follow(self, node, keyspace):
        importer = self.scene.begin(f"import {self.url(node)} --into {keyspace} --follow")
        hear(importer, "It has compared all keys")
        return importer

    def await_importer(self, importer):
        for node in self.nodes[1:3]:
            await_importer(node, importer)

    def ends_equal(self, what, keyspace):
        has("it finishes", self.scene.distkv(f"import finish --into {keyspace}"), "equals its source")
        self.scene.is_equal(what, self.client(), keyspace)

    def begin_migration(self, key, source, target):
        slot = source.ask(["CLUSTER", "KEYSLOT", key])[1:]
        said = [target.ask(["CLUSTER", "SETSLOT", slot, "IMPORTING", source.id]),
                source.ask(["CLUSTER", "SETSLOT", slot, "MIGRATING", target.id]),
                source.ask(["MIGRATE", "127.0.0.1", str(target.port), "", "0", "9000", "KEYS",
                            *source.ask(["CLUSTER", "GETKEYSINSLOT", slot, "999"])[1:]])]
        must(said == ["+OK"] * 3, f"slot {slot} does not migrate: {said}")
        return slot

    def end_migration(self, slot, target):
        for node in (target, *self.nodes):
            node.ask(["CLUSTER", "SETSLOT", slot, "NODE", target.id])
        epoch = target.ask(["CLUSTER", "INFO"]).split("my_epoch:")[1].split()[0]
        wait("all know its new epoch", lambda: all(
            re.search(rf"^{target.id} .* {epoch} connected", node.ask(["CLUSTER", "NODES"]), re.M)
            for node in self.nodes))


def follows(scene, cluster):
    first, second, third, replica, _ = cluster.nodes
    write_all_forms(cluster.client())
    for node in (first, second, third):
        node.ask(["FUNCTION", "LOAD", LIBRARY.format("shared")])
    has("a cluster is copied once", scene.distkv(f"import {cluster.url(second)} --into once"), "3 shards")
    scene.is_equal("it is equal", cluster.client(), "once")
    expect("with its functions", connect(scene.node.resp).ask(["FCALL", "shared", "0"]) == ":7")

    copies = stat(second, "sync_full") + 1
    third.ask("CONFIG SET repl-diskless-sync-delay 7".split())  # Longer than the others' repl-timeout.
    with under_load(cluster.client(), SEED, TAGGED):
        importer = cluster.follow(replica, "live")
        third.ask("CONFIG SET repl-diskless-sync-delay 0".split())
        expect("no shard hangs up while another is copied", "tries again" not in importer.said())
        for _ in range(2):
            cluster.await_importer(importer)
            importer.kill()
            importer = cluster.follow(replica, "live")
        replica.ask(["CLUSTER", "FAILOVER"])
        hear(importer, f"of 127.0.0.1:{replica.port}.")
        cluster.await_importer(importer)
        expect("after kills and a failover it goes on where it was", stat(second, "sync_full") == copies)
    cluster.await_replica(first)
    replica.ask(["SHUTDOWN", "NOSAVE"])  # It returns when the last bytes have gone to all replicas.
    cluster.nodes.remove(replica)
    first.ask(["CLUSTER", "FAILOVER", "TAKEOVER"])
    wait("it finds the new master without the node that it was given",
         lambda: "slave0:" in first.ask(["INFO", "replication"]))
    with under_load(cluster.client(), SEED + 1, TAGGED):
        cluster.await_importer(importer)
    cluster.ends_equal("it is equal", "live")
    must(stat(second, "sync_full") == copies, f"it has copied again: {importer.said()}")


def starts_over(scene, cluster):
    first, second, third, _ = cluster.nodes
    client = cluster.client()
    client.ask("SET a gone".split())  # It is on the third shard.
    importer = cluster.follow(first, "again")
    importer.send_signal(signal.SIGSTOP)
    for words in ("CLIENT KILL TYPE replica", "DEL a", "DEBUG CHANGE-REPL-ID"):
        third.ask(words.split())
    importer.send_signal(signal.SIGCONT)
    hear(importer, f"{third.port} cannot go on where the import was")
    wait("it has copied again", lambda: importer.said().count("It has compared all keys") == 2)
    second.ask(["FLUSHALL"])
    hear(importer, f"{second.port} was flushed")
    cluster.ends_equal("only what one shard has deleted or flushed is gone", "again")


def refuses_resharding(scene, cluster):
    first, _, third, spare = cluster.nodes
    spare.ask("CONFIG SET cluster-allow-replica-migration no".split())
    empty = next(slot for slot in map(str, range(16383, 0, -1))
                 if third.ask(["CLUSTER", "COUNTKEYSINSLOT", slot]) == ":0")
    importer = cluster.follow(first, "moved")
    for source, target in ((third, spare), (spare, third)):
        target.ask(["CLUSTER", "SETSLOT", empty, "IMPORTING", source.id])
        cluster.end_migration(empty, target)
        expect("an empty slot that moves stops the import", importer.wait(PATIENCE) == 1)
    has("though no command tells of it", importer.said(), "cannot follow a resharding")
    for key, target in (("a", first), ("d", spare)):  # No command of the second reaches the import.
        cluster.client().ask(["SET", key, "moves", "EX", "9000"])
        importer = cluster.follow(first, "moved")
        slot = cluster.begin_migration(key, third, target)
        expect("the import stops", importer.wait(PATIENCE) == 1)
        has("and says why", importer.said(), "cannot follow a resharding")
        has("none begins", scene.distkv(f"import {cluster.url(first)} --into none"), f"slot {slot} of")
        cluster.end_migration(slot, target)
    has("afterwards it begins anew", cluster.follow(first, "moved").said(), "4 shards")
    cluster.ends_equal("the moved keys are there", "moved")


def keeps_up_with_a_queue(scene):
    """The lists are in two partitions, and each write waits for a second region."""
    def lag():
        return json.loads(scene.distkv("import status --json"))["lag_ms"]

    scene.distkv("keyspace create queue partitions=4 regions=us-east,eu-west,asia-pac")
    wait("it is protected", lambda: '"protected"' in http(scene.node.http, "/v1/keyspaces/queue")[1])
    port, redis = scene.redis()
    redis.ask(["LPUSH", "a", *map(str, range(-2000, 1))])
    importer = scene.follow(port, "queue")
    worker = scene.start("redis-cli", "-p", port, "-r", 600, "-i", 0.01, "EVAL", JOB, 0,
                         stdout=subprocess.DEVNULL)
    lags = []
    while worker.poll() is None:
        lags.append(lag())
    expect(f"with 100 jobs a second its lag is {max(lags)} ms at most", max(lags) < 4000)
    importer.send_signal(signal.SIGSTOP)
    ask_all(redis, [["EVAL", JOB, "0"]] * 2000)
    redis.ask("BLPOP nothing 5".split())
    importer.send_signal(signal.SIGCONT)
    hear(importer, "s behind its source")
    began = time.monotonic()
    hear(importer, "has caught up")
    ask_all(redis, [["EVAL", JOB, "0"]] * 2000)
    has("it finishes", scene.distkv("import finish"), "equals its source")
    took = time.monotonic() - began
    expect(f"two backlogs of 2,000 jobs take {took:.0f} s", took < 40)
    scene.is_equal("it is equal", redis, "queue")


if __name__ == "__main__":
    with contextlib.ExitStack() as running:
        staged = Scene(running)
        shards = Cluster(staged)
        for part in (follows, starts_over, refuses_resharding):
            part(staged, shards)
        running.enter_context(planet := Planet())
        staged.node = types.SimpleNamespace(
            **{name: int(planet.nodes[0][name].split(":")[-1]) for name in ("http", "resp")})
        keeps_up_with_a_queue(staged)
