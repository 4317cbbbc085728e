#!/usr/bin/python3
"""Tests real nodes that other machines could reach: TLS for stock clients and for hostile ones, the
first password, new certificates, joining by token, and the router. Exit code 1 on failure.

It runs on Debian's Python, which has redis-py.
"""
import contextlib
import json
import pathlib
import re
import resource
import signal
import socket
import ssl
import subprocess
import tempfile
import time

import redis

from real_nodes import PATIENCE, PROGRAM, Redis, expect, free_ports, run, start_process, wait


class Server:
    """A node that listens on all addresses, unless `listen` names one."""

    def __init__(self, stack, folder, name):
        self.stack, self.process = stack, None
        self.data, self.log, self.config = (folder / f"{name}{end}" for end in ("", ".log", ".toml"))
        self.ca = self.data / "tls" / "ca.pem"
        self.peer, self.resp, self.http = free_ports(3)

    def start(self, more="", listen="0.0.0.0"):
        ports = 'peer = "{0}:{1}"\nresp = "{0}:{2}"\nhttp = "{0}:{3}"\n'
        self.config.write_text(
            f'[node]\ndata = "{self.data}"\n[disk]\nreserve = "64MiB"\n'
            f"[listen]\n{ports.format(listen, self.peer, self.resp, self.http)}"
            f"[advertise]\n{ports.format('127.0.0.1', self.peer, self.resp, self.http)}"
            f"[cluster]\npartitions = 2\n{more}")
        self.process = start_process(self.stack, self.log, "server", "--config", self.config)
        return self

    def logs(self, text):
        wait(f"{self.log.name} says {text}", lambda: (
            self.process.poll() is not None or text in self.log.read_text()))
        expect(f"{self.log.name} says: {text}", text in self.log.read_text() or print(self.log.read_text()))
        return self

    def refuses(self, text):
        expect("it does not start", self.process.wait(PATIENCE) != 0)
        self.logs(text)

    def stop(self):
        self.process.terminate()
        self.process.wait(PATIENCE)

    def memory(self):
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(r"VmRSS:\s+(\d+)", status)[1]) >> 10

    def redis(self, password, ca=None, **more):
        return redis.Redis.from_url(f"rediss://{password and f'default:{password}@'}localhost:{self.resp}",
                                    ssl_ca_certs=ca or self.ca, ssl_check_hostname=True,
                                    socket_timeout=PATIENCE, **more)

    def curl(self, path, password, *more, ca=None):
        return run("curl", "-sS", "--cacert", ca or self.ca, "-u", f"default:{password}", *more,
                   f"https://127.0.0.1:{self.http}{path}")


def fails(call):
    try:
        call()
    except (redis.RedisError, OSError) as error:
        return str(error)
    return ""


def first_start(one):
    one.start('[client_tls]\nverify = "optional"\n').logs(" ready ").logs(str(one.data / "password"))
    password = (one.data / "password").read_text().strip()
    files = [one.data / "password", one.data / "secret", *(one.data / "tls").iterdir()]
    expect("only the owner reads the secrets", all(f.stat().st_mode & 0o777 == 0o600 for f in files))
    large = bytes(range(256)) * 20_000
    client = one.redis(password)
    expect("rediss:// carries 5 MB", client.set("large", large) and client.get("large") == large)
    client.set("greeting", "hello")
    for version in (["--tls-max", "1.2"], ["--tlsv1.3"]):
        expect(f"https:// with {version}", one.curl("/v1/kv/default/greeting", password, *version) == "hello")
    expect("a plain Redis client is told", "rediss://" in Redis(one.resp).ask(["AUTH", password]))
    expect("a plain HTTP client is told", "https://" in run("curl", f"http://127.0.0.1:{one.http}/health"))
    return password


def locked(one):
    expect("no password, no data", fails(lambda: one.redis("").get("greeting")))
    expect("nor with a wrong one", "hello" not in one.curl("/v1/kv/default/greeting", "wrong"))
    tls = one.data / "tls"
    run(PROGRAM, "cert", "client", "default", "--out", tls)
    user = one.redis("", ssl_certfile=tls / "default.pem", ssl_keyfile=tls / "default.key")
    expect("a certificate names a user", user.get("greeting") == b"hello")
    run(PROGRAM, "cert", "client", "ghost", "--out", tls)
    ghost = subprocess.run([PROGRAM, "keyspace", "list", "--at", f"https://localhost:{one.http}",
                            "--ca", one.ca, "--cert", tls / "ghost.pem", "--key", tls / "ghost.key"],
                           stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
    expect("one that names no user is told so", "names a user that is unknown" in ghost.stderr)
    run("openssl", "req", "-x509", "-new", "-key", tls / "default.key", "-CA", one.ca,
        "-CAkey", tls / "ca.key", "-subj", "/CN=default/CN=other", "-out", tls / "two.pem",
        "-addext", "extendedKeyUsage=clientAuth")
    user = one.redis("", ssl_certfile=tls / "two.pem", ssl_keyfile=tls / "default.key")
    expect("one with two names does not", "Authentication required" in fails(user.ping))
    expect("a node's does not", "alert" in fails(one.redis("", ssl_certfile=tls / "node.pem").ping))


def hostile_handshakes(one, password):
    """Each client announces the longest hello that TLS allows, sends a part of it, and stalls."""
    hello = b"\x01\x02\x00\x00" + bytes(16380)
    attack = b"\x16\x03\x01\x40\x00" + hello + (b"\x16\x03\x01\x40\x00" + bytes(16384)) * 2
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    served, sizes = one.redis(password), [one.memory()]
    served.ping()
    with contextlib.ExitStack() as stack:
        for _ in range(4):
            for _ in range(300):
                stack.enter_context(socket.create_connection(("127.0.0.1", one.resp))).sendall(attack)
            began = time.monotonic()
            expect("a new client is served behind them", one.redis(password).ping())
            sizes.append(one.memory())
            print(f"after {time.monotonic() - began:.1f} s; MiB: {sizes}")
        expect("1,200 stalled handshakes hold what 256 do",
               sizes[-1] - sizes[0] < 80 and sizes[-1] - sizes[1] < 16 and served.ping())


def joining(one, two, stranger, password):
    def add(node, at):
        said = run(PROGRAM, "cluster", "add", "--region", "local", "--host", "127.0.0.1", "--ca", at.ca,
                   "--at", f"https://127.0.0.1:{at.http}", "--password-file", at.data / "password")
        expect("a new node verifies clients as the others do",
               ('verify = "optional"' in said) == (at is one))
        return f'join = ["127.0.0.1:{node.http}"]\n', re.search(r'^token = "(.*)"$', said, re.M)[1]

    join, token = add(one, one)
    two.start(join).refuses("needs the cluster.token")
    two.start(f'{join}token = "{token}"\n', listen="127.0.0.1").refuses("this node does not")
    foreign = add(one, stranger)[1]
    two.start(f'{join}token = "{foreign}"\n').logs("the server's certificate is refused").stop()
    forged = token.split(".")[0] + "." + foreign.split(".")[1]
    two.start(f'{join}token = "{forged}"\n').refuses("belongs to another cluster")
    ask = {"token": "", "incarnation": "ab" * 16, "region": "local", "rack": "", "weight": 1, "software": "1",
           "feature_level": 1, "peer": "a:1", "resp": "", "http": "", "cluster": "", "tls": True,
           "needs_authority": True, "reactors": 1}
    expect("the node asks for the token too",
           "cluster.token is missing" in one.curl("/v1/cluster/join", password, "--json", json.dumps(ask)))
    two.start(f'{join}token = "{token}"\n').logs(" ready ")
    expect("the new node serves", two.redis(password, one.ca).get("greeting") == b"hello")
    return token


def routed(stack, folder, one, stranger, password):
    """The nearest node has another authority. The other one asks its clients for certificates."""
    certs, log, port = folder / "router", folder / "router.log", free_ports(1)[0]
    renew = (PROGRAM, "cert", "node", "--out", certs, "--name", "web", "--host", "127.0.0.1")
    run(PROGRAM, "cert", "create", "--out", certs)
    run(*renew)
    router = start_process(
        stack, log, "router", "--listen", f"0.0.0.0:{port}", "--listen-cert", certs / "web.pem",
        "--listen-key", certs / "web.key", "--ca", one.ca, f"us-east=https://127.0.0.1:{stranger.http}",
        f"eu-west=https://localhost:{one.http}", f"asia-pac=https://127.0.0.2:{one.http}")

    def ask(path, *more):
        return run("curl", "-sS", "--cacert", certs / "ca.pem", *more, f"https://127.0.0.1:{port}{path}")

    for why in ("us-east.*certificate is refused", "asia-pac.*IP address mismatch"):
        wait(f"the router logs {why}", lambda why=why: re.search(why, log.read_text()))
    key, login = "/v1/kv/default/routed", ("-u", f"default:{password}")
    ask(key, *login, "-X", "PUT", "-d", "through")
    expect("the router writes and reads", ask(key, *login) == one.curl(key, password) == "through")
    expect("it lends no rights", '"status":401' in ask(key))
    expect("it tells a plain client", "https://" in run("curl", f"http://127.0.0.1:{port}/health"))
    for ending in ("pem", "key"):
        (certs / f"web.{ending}").unlink()
    router.send_signal(signal.SIGHUP)
    wait("it misses the files", lambda: "certificates_not_reloaded" in log.read_text())
    expect("it keeps the old certificate", ask(key, *login) == "through")
    run(*renew)
    router.send_signal(signal.SIGHUP)
    wait("it reads the files", lambda: "certificates_reloaded" in log.read_text())
    expect("it shows the new one",
           ssl.get_server_certificate(("127.0.0.1", port)) == (certs / "web.pem").read_text())
    router.terminate()
    expect("it stops", router.wait(PATIENCE) == 0)

    start_process(stack, log, "router", "--listen", f"127.0.0.1:{port}", "--ca", one.ca,
                  f"us-east=127.0.0.1:{stranger.http}")
    wait("it refuses its only node", lambda: "certificate is refused" in log.read_text())
    said = run("curl", "-s", "-X", "PUT", "-d", "x", f"http://127.0.0.1:{port}{key}")
    expect(f"a write that was never sent is not unknown: {said}",
           "certificate is refused" in said and "unknown-outcome" not in said)


def own_certificate(one, two, folder, password):
    """Both nodes move to other ports. They must meet, though clients see another authority now."""
    certs = folder / "public"
    run(PROGRAM, "cert", "create", "--out", certs)
    renew = (PROGRAM, "cert", "node", "--out", certs, "--name", "web", "--host", "localhost", "--host",
             "127.0.0.1", "--days")
    run(*renew, 3)
    for node in (one, two):
        node.stop()
        node.peer = free_ports(1)[0]
    own = f'[client_tls]\ncertificate = "{certs}/web.pem"\nkey = "{certs}/web.key"\n'
    one.start(own)
    two.start(f'join = ["127.0.0.1:{one.http}"]\n{own}').logs(" ready ")
    one.logs(" ready ").logs("certificate_expires")
    client = one.redis(password, certs / "ca.pem")
    expect("clients trust the other authority", client.get("greeting") == b"hello")

    def get(path):
        return one.curl(path, password, ca=certs / "ca.pem")

    def days_left():
        expiry = re.search(r"^distkv_certificate_expiry_timestamp_seconds (\d+)", get("/metrics"), re.M)
        return round((int(expiry[1]) - time.time()) / 86400)

    wait("nodes ask each other over HTTP", lambda: len(re.findall(r'"reads":\d', get("/v1/traffic"))) == 2)
    for path in ("/health", "/v1/cluster"):
        expect(f"{path} warns", "expires within 3 days" in get(path))
    expect("the metric has the expiry", days_left() == 3)
    connection = client.client_id()
    for ending in ("pem", "key"):
        (certs / f"web.{ending}").unlink()
    one.process.send_signal(signal.SIGHUP)
    one.logs("certificates_not_reloaded")
    run(PROGRAM, "cert", "client", "web", "--out", certs)
    one.process.send_signal(signal.SIGHUP)
    one.logs("is not valid for servers")
    for ending in ("pem", "key"):
        (certs / f"web.{ending}").unlink()
    run(*renew, 90)
    one.process.send_signal(signal.SIGHUP)
    one.logs("certificates_reloaded")
    expect("the warning is gone", days_left() == 90 and "expires within" not in get("/health"))
    expect("new clients see the new certificate", ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate(
        ("127.0.0.1", one.resp))) == ssl.PEM_cert_to_DER_cert((certs / "web.pem").read_text()))
    expect("old connections go on", client.client_id() == connection)


def opened_later(node):
    node.start(listen="127.0.0.1").logs(" ready ")
    expect("loopback is open and plain", Redis(node.resp).ask(["SET", "greeting", "hello"]) == "+OK")
    node.stop()
    node.start().refuses("has no password")
    node.start(listen="127.0.0.1").logs(" ready ")
    expect("it gets a password", Redis(node.resp).ask(["ACL", "SETUSER", "default", ">sesame"]) == "+OK")
    wait("the node notes that", lambda: "locked" in (node.data / "identity").read_text())
    node.stop()
    node.start().logs(" ready ")
    expect("now it has TLS, its password and its data",
           node.redis("sesame").get("greeting") == b"hello" and fails(lambda: node.redis("").get("greeting")))


def given_authority(folder, one, two, three):
    """Two nodes leave loopback together. Then a third joins, though clients need certificates."""
    certs = folder / "certs"
    join = f'join = ["127.0.0.1:{one.http}"]\n'
    one.start(listen="127.0.0.1").logs(" ready ")
    two.start(join, listen="127.0.0.1").logs(" ready ")
    Redis(one.resp).ask(["ACL", "SETUSER", "default", ">sesame"])
    for node in (one, two):
        wait("it is locked", lambda node=node: "locked" in (node.data / "identity").read_text())
    for node in (one, two):
        node.stop()
    two.start().refuses("its cluster has no authority")
    for words in (["create"], ["client", "default"], ["node", "--name", "any", "--host", "localhost"]):
        run(PROGRAM, "cert", *words, "--out", certs)
    tls = f'[client_tls]\nverify = "required"\n[tls]\nca = "{certs}/ca.pem"\n'
    for node in (one, two):
        node.start(f'{tls}ca_key = "{certs}/ca.key"\n')
    for node in (one, two):
        node.logs(" ready ")
    expect("a password is not enough", fails(one.redis("sesame").ping))
    said = one.curl("/v1/cluster/tokens", "sesame", "--json", '{"seconds":600}',
                    "--cert", certs / "default.pem", "--key", certs / "default.key")
    join += f'token = "{json.loads(said)["token"]}"\n'
    three.start(join).logs("it requires a client certificate").stop()
    three.start(f'{join}{tls}certificate = "{certs}/any.pem"\nkey = "{certs}/any.key"\n').logs(" ready ")
    expect("a node with its own certificate gets no key", not (three.data / "tls").exists())


def main():
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        one, two, stranger, late = (Server(stack, folder, name) for name in ("one", "two", "other", "late"))
        stranger.start()
        password = first_start(one)
        hostile_handshakes(one, password)
        token = joining(one, two, stranger.logs(" ready "), password)
        logs = one.log.read_text() + two.log.read_text()
        secrets = (password, token.split(".")[1], (one.data / "secret").read_text().strip(), "PRIVATE KEY")
        expect("no secret is in a log", not any(secret in logs for secret in secrets))
        locked(one)
        routed(stack, folder, one, stranger, password)
        own_certificate(one, two, folder, password)
        opened_later(late)
        given_authority(folder, *(Server(stack, folder, name) for name in ("three", "four", "five")))


if __name__ == "__main__":
    main()
