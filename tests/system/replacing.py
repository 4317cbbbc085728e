#!/usr/bin/python3
"""Replaces all secrets of three real regions under load, and then tries the whole disk of a removed node.

Each way in is first shown to work for the thief, so that its failure afterwards means something. One region
is away during the replacement, and its driver is killed in the middle. Then the only signer dies for good.
With `--from PROGRAM` the cluster is founded by release 1.0 and upgraded first. Exit code 1 on failure.

It runs on Debian's Python, which has redis-py.
"""
import base64
import contextlib
import hashlib
import http.client
import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import threading
import time

import redis

from real_nodes import PATIENCE, PROGRAM, expect, free_ports, must, run, wait

PLACES = ("us-east", "us-east", "us-east", "us-east", "eu-west", "asia-pac")


class Member:
    """A node that other machines could reach, and that therefore has TLS and a password."""

    def __init__(self, cluster, region, more=""):
        self.cluster, self.number = cluster, len(cluster.nodes) + 1
        self.data, self.log, self.config = (cluster.folder / f"node{self.number}{end}"
                                            for end in ("", ".log", ".toml"))
        self.tls, self.process = self.data / "tls", None
        self.peer, self.resp, self.http = free_ports(3)
        ports = 'peer = "{0}:{1}"\nresp = "{0}:{2}"\nhttp = "{0}:{3}"\n'
        self.config.write_text(
            f'[node]\ndata = "{self.data}"\nregion = "{region}"\n[disk]\nreserve = "64MiB"\n'
            f"[listen]\n{ports.format('0.0.0.0', self.peer, self.resp, self.http)}"
            f"[advertise]\n{ports.format('127.0.0.1', self.peer, self.resp, self.http)}"
            f'[client_tls]\nverify = "optional"\n[cluster]\npartitions = 4\n{more}')
        cluster.nodes.append(self)
        cluster.stack.callback(self.kill)

    def start(self, program=PROGRAM):
        with open(self.log, "w") as log:
            self.process = subprocess.Popen([program, "server", "--config", self.config], stderr=log)
        return self

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def logs(self, text):
        wait(f"node {self.number} says {text}",
             lambda: self.process.poll() is not None or text in self.log.read_text())
        must(text in self.log.read_text(), f"node {self.number} has ended:\n{self.log.read_text()[-2000:]}")
        return self

    def files(self):
        return {name: (self.data / name).read_text() for name in ("secret", "signing.key", "tls/ca.pem")} | {
            "key": (self.tls / "node.pem").read_text().split("-----BEGIN")[-1]}


class Cluster:
    def __init__(self, stack, program):
        self.stack, self.nodes = stack, []
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.ca = self.folder / "ca.pem"
        self.at = Member(self, PLACES[0]).start(program).logs(" ready ")
        self.password = (self.at.data / "password").read_text().strip()
        shutil.copy(self.at.tls / "ca.pem", self.ca)
        for region in PLACES[1:]:
            self.add(region, self.token()).start(program).logs(" ready ")
        self.at = self.nodes[1]

    def words(self, words):
        (self.folder / "password").write_text(self.password)
        return [PROGRAM, *map(str, words), "--at", f"https://127.0.0.1:{self.at.http}", "--ca", self.ca,
                "--password-file", self.folder / "password"]

    def says(self, *words):
        return run(*self.words(words))

    def does(self, *words):
        done = subprocess.run(self.words(words), text=True, capture_output=True, check=False)
        must(done.returncode == 0, f"{words} has failed: {done.stdout}{done.stderr}")
        return done.stdout

    def token(self):
        return self.call("POST", "/v1/cluster/tokens", {"seconds": 600})[1]["token"]

    def add(self, region, token):
        return Member(self, region, f'join = ["127.0.0.1:{self.at.http}"]\ntoken = "{token}"\n')

    def secrets(self):
        return self.call("GET", "/v1/secrets")[1]

    def verdict(self):
        return self.call("GET", "/v1/cluster")[1]["verdict"]

    def connect(self, certificate=None, at=None):
        context = ssl.create_default_context(cafile=self.ca)
        if certificate:
            context.load_cert_chain(*certificate)
        link = http.client.HTTPSConnection("localhost", (at or self.at).http, context=context,
                                           timeout=PATIENCE)
        link.connect()
        return link

    def call(self, method, path, body=None, login=None, certificate=None, at=None):
        """Returns the status and the JSON, or 0 and the reason why there was no answer."""
        basic = "Basic " + base64.b64encode(f"default:{self.password}".encode()).decode()
        headers = {} if certificate else {"Authorization": login or basic}
        try:
            link = self.connect(certificate, at)
            link.request(method, path, body and json.dumps(body),
                         headers | {"Content-Type": "application/json"})
            answer = link.getresponse()
            return answer.status, json.loads(answer.read() or "null")
        except OSError as error:
            return 0, str(error)

    def redis(self, node, certificate=None, user="app"):
        login = ({"ssl_certfile": certificate[0], "ssl_keyfile": certificate[1]} if certificate
                 else {"username": user, "password": "secret"})
        return redis.Redis("localhost", node.resp, ssl=True, ssl_ca_certs=self.ca, ssl_check_hostname=True,
                           socket_timeout=PATIENCE, decode_responses=True, **login)

    def within(self, keyspace, *words):
        return self.redis(self.at).pipeline(transaction=False).execute_command(
            "SELECT", keyspace).execute_command(*words).execute()[1]

    def acl(self, *words):
        redis.Redis("localhost", self.at.resp, ssl=True, ssl_ca_certs=self.ca,
                    password=self.password).execute_command("ACL", "SETUSER", *words)


class Load(threading.Thread):
    """Counts, and connects anew all the time. It takes its session from one node to the other."""

    def __init__(self, cluster, nodes):
        super().__init__(daemon=True)
        self.cluster, self.nodes, self.key = cluster, nodes, f"count:{nodes[0].number}"
        self.count, self.refusals, self.failures, self.ends = 0, 0, [], threading.Event()
        self.slowest = 0
        self.start()

    def run(self):
        token = None
        while not self.ends.is_set():
            self.nodes.reverse()
            try:
                with contextlib.closing(self.cluster.redis(self.nodes[0])) as client:
                    if token:
                        client.execute_command("SESSION", token)
                    for _ in range(200):
                        began = time.monotonic()
                        self.count, expected = client.incr(self.key), self.count + 1
                        self.slowest = max(self.slowest, time.monotonic() - began)
                        if self.count != expected:
                            self.failures.append(f"{self.count} instead of {expected}")
                    token = client.execute_command("SESSION")
            except (redis.RedisError, OSError) as error:
                self.refusals += 1
                self.failures += [] if str(error).startswith("TRYAGAIN") else [repr(error)]

    def end(self):
        self.ends.set()
        self.join()
        print(f"the slowest write took {self.slowest:.2f} s")
        expect(f"{self.count} writes, {self.refusals} refusals, no failure: {self.failures[:3]}",
               self.count > 100 and not self.failures)


def fails(call):
    try:
        call()
    except (redis.RedisError, OSError):
        return True
    return False


def signed(key, cluster_id, purpose, body):
    """A token, as src/data/access/tokens.h describes it."""
    def digest(kind, text):
        return hashlib.blake2b(struct.pack("<QB", cluster_id, kind) + text, digest_size=16, key=key).digest()
    body = body(digest)
    return base64.urlsafe_b64encode(bytes([purpose]) + body + digest(purpose, body)).decode().rstrip("=")


class Thief:
    """Has a copy of a node's disk."""

    def __init__(self, cluster, node):
        self.cluster, self.disk = cluster, cluster.folder / "stolen"
        shutil.copytree(node.data, self.disk)
        self.tls = self.disk / "tls"
        run(PROGRAM, "cert", "client", "default", "--out", self.tls)
        run(PROGRAM, "cert", "node", "--name", "node-3", "--out", self.tls)
        self.user = (self.tls / "default.pem", self.tls / "default.key")
        self.id = int(re.search(r"cluster (\d+)", (self.disk / "identity").read_text())[1])

    def is_peer(self, node, certificate, key):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.load_cert_chain(self.tls / certificate, self.tls / key)
        with socket.create_connection(("127.0.0.1", node.peer), timeout=PATIENCE) as link:
            try:
                with context.wrap_socket(link) as secure:
                    secure.settimeout(3)
                    secure.recv(1)
            except TimeoutError:
                return True  # It waits for a hello.
            except (ssl.SSLError, ConnectionError):
                pass
        return False

    def ways_in(self, node):
        """Returns the names of those that work at this node."""
        users = (self.disk / "users").read_bytes()
        key = re.search(rb"access:key.([0-9a-f]{64})", users, re.S)[1]
        expires = struct.pack("<Q", int((time.time() + 600) * 1e6) << 12)
        login = signed(key, self.id, 2, lambda digest: b"\7default" + expires + b"\20" + digest(
            4, b"proof certificate" + (re.findall(rb"access:revocations.(\d+)", users, re.S) or [b""])[0]))
        secret = (self.disk / "secret").read_text().strip()
        token = signed(secret.encode(), 0, 3, lambda _: b"%d" % ((time.time() + 600) * 1e9))
        request = {"token": token, "incarnation": "ab" * 16,
                   "request": {"node": 99, "public_key": "", "hosts": []}}
        password = base64.b64encode(b"default:" + (self.disk / "password").read_bytes().strip()).decode()

        def status(*words, **more):
            return self.cluster.call(*words, at=node, **more)[0]
        return {name for name, works in {
            "its certificate": self.is_peer(node, "node.pem", "node.pem"),
            "a forged node": self.is_peer(node, "node-3.pem", "node-3.key"),
            "a forged user": status("GET", "/v1/cluster/tokens", certificate=self.user) == 200,
            "a forged login token": status("GET", "/v1/cluster/tokens", login=f"Bearer {login}") == 200,
            "a forged join token": status("POST", "/v1/cluster/certify", request) != 403,
            "the secret": status("POST", "/v1/cluster/meet",
                                 {"cluster": str(self.id), "secret": secret, "seats": []}) == 200,
            "the password": status("GET", "/v1/cluster/tokens", login=f"Basic {password}") == 200,
        }.items() if works}


def upgrade(cluster):
    for node in cluster.nodes:
        node.process.terminate()
        node.process.wait(PATIENCE)
        node.start().logs(" ready ")
    wait("status knows that all have the key", lambda: "Every node holds the key" in cluster.verdict())
    expect("a replacement asks who shall sign", "--signers" in cluster.says("secrets", "replace"))
    cluster.does("secrets", "signers", 1)


def check_tokens(cluster):
    token = cluster.token()
    used = cluster.add("eu-west", token).start().logs(" ready ")
    for why in ("has admitted as many nodes", "has been revoked"):
        refused = cluster.add("eu-west", token).start().logs(why)
        shutil.rmtree(refused.data)
        cluster.nodes.pop()
        token = cluster.token()
        listed = json.loads(cluster.does("secrets", "tokens", "--json"))["tokens"][-1]
        expect(f"a token that {why} admits none, and the next is listed", listed["used"] == 0)
        cluster.does("secrets", "revoke-token", listed["id"])
    cluster.does("cluster", "drain", used.number)
    cluster.does("cluster", "remove", used.number)
    used.logs("removed_from_the_cluster").kill()


def check_logins(cluster):
    one, other = (f"Bearer {cluster.call('POST', '/v1/login')[1]['token']}" for _ in range(2))
    waiting, body = cluster.connect(), b'{"seconds":600}'
    waiting.putrequest("POST", "/v1/cluster/tokens")
    for field in (("Authorization", one), ("Content-Length", len(body)), ("Expect", "100-continue")):
        waiting.putheader(*field)
    waiting.endheaders()
    expect("a request is admitted", b" 100 " in waiting.sock.recv(100))
    expect("logging out", cluster.call("POST", "/v1/logout", login=one)[0] == 204)
    waiting.send(body)
    late = waiting.getresponse()
    expect(f"that request then changes nothing: {late.read()}", late.status == 403)
    far = cluster.nodes[4]
    wait("it ends the token everywhere",
         lambda: cluster.call("GET", "/v1/cluster", login=one, at=far)[0] == 401)
    expect("and no other", cluster.call("GET", "/v1/cluster", login=other, at=far)[0] == 200)
    tls = cluster.nodes[0].tls
    run(PROGRAM, "cert", "client", "app", "--out", tls)
    certificate = (tls / "app.pem", tls / "app.key")
    token = "Bearer " + cluster.call("POST", "/v1/login", certificate=certificate)[1]["token"]
    client = cluster.redis(far, certificate).connection_pool.get_connection("ping")

    def ping():
        client.send_command("PING")
        client.read_response()
    expect("a certificate and its token work",
           not fails(ping) and cluster.call("GET", "/v1/keyspaces", login=token)[0] == 200)
    parked = cluster.redis(far, certificate).connection_pool.get_connection("blpop")
    parked.send_packed_command(parked.pack_commands([("BLPOP", "jobs", 0), ("SET", "planted", 1)]))
    wait("a command waits", lambda: cluster.redis(far).info("clients")["blocked_clients"] == 1)
    racer = cluster.connect(certificate)
    cluster.does("secrets", "revoke", certificate[0])
    expect("it cannot fetch a last token",
           fails(lambda: (racer.request("POST", "/v1/login"), racer.getresponse())))
    wait("a revocation ends the open connection", lambda: fails(ping))
    expect("and new ones, and the token", fails(cluster.redis(far, certificate).ping)
           and cluster.call("GET", "/v1/keyspaces", login=token)[0] == 401)
    expect("but not the user", cluster.redis(far).ping())
    cluster.redis(far).rpush("jobs", "one")
    expect("commands that have waited do not run", fails(parked.read_response)
           and cluster.redis(far).llen("jobs") == 1 and cluster.redis(far).get("planted") is None)
    expect("a member's is kept",
           "the cluster needs it" in cluster.says("secrets", "revoke", far.tls / "node.pem"))


def remove_founder(cluster):
    founder = cluster.nodes[0]
    expect("only the founder has the authority's key",
           [node.number for node in cluster.nodes if (node.tls / "ca.key").exists()] == [1])
    cluster.does("cluster", "drain", 1)
    expect("the last signer stays", "distkv secrets signers" in cluster.says("cluster", "remove", 1))
    thief = Thief(cluster, founder)
    ways = thief.ways_in(cluster.at)
    expect(f"its disk opens all: {ways}", len(ways) == 7)
    cluster.does("secrets", "signers", 2)
    cluster.does("cluster", "remove", 1)
    expect("status warns", "removed nodes know" in cluster.verdict() and "password" in cluster.verdict())
    wait("its certificate is revoked", lambda: "its certificate" not in thief.ways_in(cluster.at))
    founder.kill()
    founder.start().logs("removed_from_the_cluster").kill()
    return thief


def replace_under_load(cluster, thief):
    members, away = cluster.nodes[1:6], cluster.nodes[5]
    backups, anchor = cluster.folder / "backups", cluster.folder / "anchor"
    cluster.does("keyspace", "create", "shop", "partitions=1", "journal=1d", "audit=on", "--wait")
    cluster.within("shop", "SET", "before", 1)
    cursor = json.loads(cluster.does("feed", "--keyspace", "shop", "--from", "-1h", "--limit", 1,
                                     "--json"))["cursor"]
    cluster.does("audit", "anchor", "shop", anchor)
    cluster.does("backup", "run", backups, "--keyspace", "shop")
    session = cluster.redis(cluster.at).execute_command("SESSION")
    login = "Bearer " + cluster.call("POST", "/v1/login")[1]["token"]
    feed = cluster.connect()
    feed.request("GET", "/v1/feeds/shop", headers={"Authorization": login, "Accept": "text/event-stream"})
    feed = feed.getresponse()
    expect("a feed is open", feed.status == 200)
    before = [node.files() for node in members]
    inside = cluster.redis(members[3], thief.user).connection_pool.get_connection("ping")
    away.kill()
    wait("the cluster goes on without a region",
         lambda: not fails(lambda: cluster.redis(cluster.at).set("a", 1)))
    loads = [Load(cluster, [members[0], members[3]]), Load(cluster, [members[1], members[2]])]

    said = cluster.says("secrets", "replace", "--signers", 3, 5)
    expect("it waits for the users' new certificates", "on node 3" in said and "--clients-ready" in said)
    if "ca.pem" in said:  # Only for an authority of release 1.0.
        cluster.ca.write_text(cluster.does("secrets", "authority"))
    run(PROGRAM, "cert", "client", "app", "--out", members[1].tls)
    watcher = subprocess.Popen(cluster.words(["secrets", "replace", "--clients-ready"]))
    wait("it goes on", lambda: cluster.secrets()["step"] != "trusting")
    watcher.kill()
    watcher.wait()
    wait("it needs no watcher", lambda: cluster.secrets()["step"] == "done")
    expect("status names the region that was away",
           re.search(r"6 +old; it is away", cluster.does("secrets", "status")))
    expect("and so does the verdict", "still have old secrets: 6" in cluster.verdict())
    for load in loads:
        load.end()
    cluster.does("secrets", "signers", 3)
    members[1].kill()
    away.start()
    wait("it hears of it", lambda: "secrets_not_current" in away.log.read_text())
    expect("without a signer it keeps its certificate, but lets no thief in",
           thief.ways_in(away) == {"the password"})
    members[1].start().logs(" ready ")
    cluster.does("secrets", "signers", 3, 5)
    wait("it catches up", lambda: all(each["current"] for each in cluster.secrets()["nodes"]))

    expect("each node has new secrets", all(
        old[name] != text for old, node in zip(before, members) for name, text in node.files().items()))
    wait("only the signers have the authority's key",
         lambda: [node.number for node in members if (node.tls / "ca.key").exists()] == [3, 5])
    expect("the thief's connection has ended",
           fails(lambda: (inside.send_command("PING"), inside.read_response())))
    cluster.acl("default", "resetpass", ">" + cluster.password)  # That changes nothing.
    expect("only the password is left, and status says so", thief.ways_in(cluster.at) == {"the password"}
           and "removed node 1" in cluster.verdict() and "secrets replace" not in cluster.verdict())
    cluster.acl("default", "resetpass", ">sesame")
    cluster.password = "sesame"
    wait("status has no more warnings", lambda: cluster.secrets()["warnings"] == [])
    for node in members:
        expect(f"the removed disk opens nothing at node {node.number}", thief.ways_in(node) == set())
    expect("a new certificate of a user works",
           cluster.redis(away, (members[1].tls / "app.pem", members[1].tls / "app.key")).ping())
    expect("an old login token has ended", cluster.call("GET", "/v1/cluster", login=login)[0] == 401)
    expect("an old session token is valid",
           not fails(lambda: cluster.redis(away).execute_command("SESSION", session)))
    cluster.within("shop", "SET", "after", 2)
    expect("but the old token's feed has ended", b"after" not in feed.read())
    expect("an old cursor is valid",
           "after" in cluster.does("feed", "--keyspace", "shop", "--from", cursor, "--limit", 1))
    verified = json.loads(cluster.does("audit", "verify", "shop", "--anchor", anchor, "--json"))
    expect(f"and an anchor: {verified}", verified["verdict"] == "intact" and verified["changes"] == 2)
    cluster.does("restore", backups, "--keyspace", "shop", "--as", "again")
    expect("and a backup", cluster.within("again", "GET", "before") == "1")


def lose_the_signer(cluster):
    """Nothing vouches for the new authority then, so a node that was away needs its operator."""
    signer, away = cluster.nodes[2], cluster.nodes[5]
    cluster.does("secrets", "signers", 3)
    signer.kill()
    joiner = cluster.add("us-east", cluster.token()).start().logs("no node that holds the key")
    wait("it is removed", lambda: "removed" in cluster.says("cluster", "remove", 3, "--dead"))
    joiner.kill()
    cluster.does("cluster", "remove", joiner.number, "--dead")
    wait("the voters are settled",
         lambda: cluster.call("GET", "/v1/regions/us-east/failover")[1]["voters_settled"])
    away.kill()
    expect("a replacement asks who shall sign", "--signers" in cluster.says("secrets", "replace"))
    expect("and for a new ca.pem", "ca.pem" in cluster.says("secrets", "replace", "--signers", 2))
    cluster.ca.write_text(cluster.does("secrets", "authority"))
    expect("the node that is away is told how",
           "append" in cluster.says("secrets", "replace", "--clients-ready"))
    away.start().logs("append")
    with open(away.tls / "ca.pem", "a") as file:
        file.write(cluster.does("secrets", "authority"))
    away.kill()
    away.start().logs(" ready ")
    wait("it catches up", lambda: all(each["current"] for each in cluster.secrets()["nodes"]))
    cluster.add("us-east", cluster.token()).start().logs(" ready ")


def reset_password(cluster):
    data = cluster.nodes[4].data
    old = cluster.password
    expect("a wrong user is told the right ones",
           " app " in run(PROGRAM, "reset-password", "root", "--data", data))
    cluster.password = subprocess.check_output([PROGRAM, "reset-password", "--data", data], text=True).strip()
    wait("the new password works", lambda: cluster.call("GET", "/v1/cluster")[0] == 200)
    login = "Basic " + base64.b64encode(f"default:{old}".encode()).decode()
    expect("the old one does not", cluster.call("GET", "/v1/cluster", login=login)[0] == 401)
    audit = json.dumps(cluster.call("GET", "/v1/audit", at=cluster.nodes[4])[1])
    expect("the audit log has it", "reset-password" in audit and cluster.password not in audit)
    if os.geteuid() == 0:
        names = re.findall(r"@(distkv-[0-9a-f]{32})", pathlib.Path("/proc/net/unix").read_text())
        attack = ("import socket\nlink = socket.socket(socket.AF_UNIX)\n"
                  f"link.connect('\\0{names[0]}')\nprint('connected')\n"
                  "link.sendall(b'default')\nlink.shutdown(socket.SHUT_WR)\nprint(link.recv(999))")
        said = subprocess.run([sys.executable, "-c", attack], user=65534, capture_output=True, text=True,
                              cwd="/")
        expect("another system user gets nothing",
               "connected" in said.stdout and "password" not in said.stdout
               and cluster.call("GET", "/v1/cluster")[0] == 200)


def main():
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, sys.argv[2] if sys.argv[1:2] == ["--from"] else PROGRAM)
        try:
            if sys.argv[1:]:
                upgrade(cluster)
            cluster.acl("app", "on", ">secret", "~*", "+@all")
            cluster.does("cluster", "rebalance")
            check_tokens(cluster)
            check_logins(cluster)
            replace_under_load(cluster, remove_founder(cluster))
            lose_the_signer(cluster)
            reset_password(cluster)
        except BaseException:
            for node in cluster.nodes:
                lines = [line for line in node.log.read_text().splitlines()
                         if not re.search(" info |certificate revoked", line)]
                print(f"---- node {node.number}", *lines[-5:], sep="\n")
            raise


if __name__ == "__main__":
    main()
