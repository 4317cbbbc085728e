#!/usr/bin/env python3
"""Tests real nodes with certificates. One is killed and comes back, and one gets a new certificate
while it runs. Strangers must be refused, with the reason logged on both sides. Exit code 1 on
failure.
"""
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import time

from real_nodes import PROGRAM, Node, Redis, free_ports, must

PATIENCE = 60  # Seconds.


def run(*words, fails=False):
    done = subprocess.run([PROGRAM, *map(str, words)], check=False, text=True, capture_output=True)
    must((done.returncode != 0) == fails, f"{words} ended with {done.returncode}: {done.stderr}")
    return done.stdout + done.stderr


class Cluster:
    def __init__(self, folder):
        self.folder, self.nodes = folder, []
        self.certificates = folder / "certs"
        run("cert", "create", "--out", self.certificates)
        run("cert", "create", "--out", folder / "others")

    def node(self, authority="certs"):
        """Adds a node with a certificate of that authority, or without one if there is none."""
        number = len(self.nodes) + 1
        joins = [f"127.0.0.1:{self.nodes[0].http}"] if self.nodes else []
        node = Node(number, self.folder, self.folder / f"data{number}", free_ports(3), joins)
        self.nodes.append(node)
        node.plain = node.config.read_text()
        if authority:
            certificates = self.folder / authority
            run("cert", "node", "--out", certificates, "--name", f"node-{number}")
            node.config.write_text(f'{node.plain}[tls]\nca = "{certificates}/ca.pem"\n'
                                   f'certificate = "{certificates}/node-{number}.pem"\n'
                                   f'key = "{certificates}/node-{number}.key"\n')
        node.start()
        return node


def wait_for(node, *texts):
    """Waits until the node's log has a line with all the texts."""
    due = time.monotonic() + PATIENCE
    while not any(all(text in line for text in texts) for line in node.log.read_text().splitlines()):
        must(time.monotonic() < due, f"node {node.number} never said {texts}: {node.log}")
        time.sleep(0.1)


def check_files(certificates):
    for file in certificates.iterdir():
        must(file.stat().st_mode & 0o777 == 0o600, f"others can read {file}")
    before = {file: file.read_bytes() for file in certificates.iterdir()}
    must("exists already" in run("cert", "create", "--out", certificates, fails=True), "replaced")
    must("exists already" in run("cert", "node", "--out", certificates, "--name", "node-1", fails=True),
         "replaced")
    must(before == {file: file.read_bytes() for file in certificates.iterdir()}, "a file was changed")


def check_port(node, certificates):
    """Checks that Python's TLS client can connect with a certificate, and cannot without one."""
    for name in ("node-1", None):
        context = ssl.create_default_context(cafile=certificates / "ca.pem")
        context.check_hostname = False
        if name:
            context.load_cert_chain(certificates / f"{name}.pem", certificates / f"{name}.key")
        with socket.create_connection(("127.0.0.1", node.peer), timeout=3) as link:
            try:
                with context.wrap_socket(link) as secure:
                    secure.recv(1)
                    opened = False  # It hung up.
            except TimeoutError:
                opened = True  # It waits for a hello.
            except (ssl.SSLError, ConnectionError):
                opened = False
        must(opened == bool(name), f"with the certificate {name} the port opened: {opened}")


def check_life(cluster):
    one, two, _ = cluster.nodes
    must(Redis(one.resp).ask(["SET", "greeting", "hello"]) == "+OK", "a write failed")
    two.kill()
    must(Redis(one.resp).ask(["SET", "greeting", "hello again"]) == "+OK", "a write failed without node 2")
    two.start()
    two.wait_until_ready()
    must(Redis(two.resp).ask(["GET", "greeting"]) == "hello again", "node 2 lacks what it missed")
    for suffix in ("pem", "key"):
        (cluster.certificates / f"node-2.{suffix}").unlink()
    run("cert", "node", "--out", cluster.certificates, "--name", "node-2", "--days", "90")
    two.process.send_signal(signal.SIGHUP)
    wait_for(two, "certificates_reloaded")
    must("peer_disconnected" not in two.log.read_text(), "new certificates cost connections")


def check_strangers(cluster):
    one, _, three = cluster.nodes
    plain = cluster.node(authority=None)
    must(plain.process.wait(PATIENCE) != 0, "a node without a certificate has joined")
    wait_for(plain, "nodes of this cluster speak TLS")
    cluster.nodes.pop()
    shutil.rmtree(cluster.folder / "data4", ignore_errors=True)
    foreign = cluster.node(authority="others")
    wait_for(foreign, "peer_refused", "the peer's certificate is refused")
    wait_for(one, "stranger_refused", "unknown CA")
    must(not foreign.is_ready(), "a node of another authority serves")
    foreign.kill()

    three.process.terminate()
    three.process.wait(PATIENCE)
    with_certificate = three.config.read_text()
    three.config.write_text(three.plain)
    three.start()
    wait_for(three, "the peer speaks TLS, and this node does not")
    wait_for(one, "the peer does not use TLS")
    three.kill()
    three.config.write_text(with_certificate)
    three.start()
    three.wait_until_ready()
    must(Redis(three.resp).ask(["GET", "greeting"]) == "hello again", "node 3 lacks a key")


def main():
    folder = pathlib.Path(tempfile.mkdtemp(prefix="distkv-tls-"))
    cluster = Cluster(folder)
    try:
        for _ in range(3):
            cluster.node().wait_until_ready()
        run("cluster", "rebalance", "--at", f"127.0.0.1:{cluster.nodes[0].http}")
        check_files(cluster.certificates)
        check_port(cluster.nodes[0], cluster.certificates)
        check_life(cluster)
        check_strangers(cluster)
    except BaseException:
        print(f"logs and data: {folder}")
        raise
    finally:
        for node in cluster.nodes:
            if node.process and node.process.poll() is None:
                node.kill()
    shutil.rmtree(folder)
    print("nodes with certificates serve, and strangers are refused")


if __name__ == "__main__":
    main()
