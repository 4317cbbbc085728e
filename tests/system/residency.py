#!/usr/bin/env python3
"""Searches all that reaches a region outside a pin for a marker. Exit code 1 on failure.

Three real nodes speak TLS through taps, which decrypt and record their frames. A keyspace is first
in all regions, and is then pinned to two. The search covers the frames from and to the third node,
its files, all logs and metrics, and a backup there. It looks into what zstd has compressed. LZ4
needs no help: it keeps the first copy of a random text in each block as it is. The same search must
find a marker that is not pinned.
"""
import contextlib
import ctypes
import json
import pathlib
import re
import secrets
import select
import socket
import ssl
import subprocess
import tempfile
import threading
import time

from real_nodes import PROGRAM, REGIONS, Node, Redis, expect, free_ports, http, run, says, wait

OUTSIDE = 3
ZSTD = ctypes.CDLL("libzstd.so.1")
ZSTD.ZSTD_findFrameCompressedSize.restype = ZSTD.ZSTD_decompress.restype = ctypes.c_ssize_t
ROOM = ctypes.create_string_buffer(64 << 20)


def has(marker, data):
    for frame in re.finditer(re.escape(b"\x28\xb5\x2f\xfd"), data):
        rest = data[frame.start():frame.start() + (8 << 20)]
        size = max(0, ZSTD.ZSTD_findFrameCompressedSize(rest, ctypes.c_size_t(len(rest))))
        made = ZSTD.ZSTD_decompress(ROOM, ctypes.c_size_t(len(ROOM)), rest, ctypes.c_size_t(size))
        if marker.encode() in ctypes.string_at(ROOM, max(0, made)):
            return True
    return marker.encode() in data


def files_with(marker, folder):
    found = []
    for file in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):  # The node runs.
            found += [file.name] if has(marker, file.read_bytes()) else []
    return found


class Taps:
    """Stands before the peer port of each node, with a certificate that is good for all."""

    def __init__(self, certificates):
        key, request, pem = (certificates / f"tap.{suffix}" for suffix in ("key", "csr", "pem"))
        subprocess.run(["openssl", "req", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=tap", "-addext",
                        "subjectAltName=DNS:node-1,DNS:node-2,DNS:node-3", "-keyout", key,
                        "-out", request], check=True, capture_output=True)
        subprocess.run(["openssl", "x509", "-req", "-in", request, "-copy_extensions", "copy", "-CA",
                        certificates / "ca.pem", "-CAkey", certificates / "ca.key", "-out", pem],
                       check=True, capture_output=True)
        self.answering = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.calling = ssl.create_default_context(cafile=certificates / "ca.pem")
        self.calling.check_hostname = False
        for context in (self.answering, self.calling):
            context.load_cert_chain(pem, key)
        self.cut = set()  # The two nodes between which no frame passes.
        self.streams = []  # Each direction of each connection of the node outside.

    def before(self, node, port):
        listener = socket.create_server(("127.0.0.1", port))

        def accept():
            while True:
                threading.Thread(target=self.relay, args=(listener.accept()[0], node), daemon=True).start()
        threading.Thread(target=accept, daemon=True).start()

    def relay(self, link, node):
        with contextlib.suppress(OSError, ValueError), contextlib.ExitStack() as stack:
            caller = stack.enter_context(self.answering.wrap_socket(link, server_side=True))
            callee = stack.enter_context(
                self.calling.wrap_socket(socket.create_connection(("127.0.0.1", node.peer))))
            for end in (caller, callee):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            hello = caller.recv(1 << 16)
            ends = {node.number, hello[hello.index(b"DKVP") + 13]}
            callee.sendall(hello)
            heard = {caller: bytearray(), callee: bytearray()}
            self.streams += heard.values() if OUTSIDE in ends else []
            while ends != self.cut:
                for end in select.select([caller, callee], [], [], 0.1)[0]:
                    if not (piece := end.recv(1 << 16)):  # One whole TLS record.
                        return
                    heard[end] += piece
                    (callee if end is caller else caller).sendall(piece)

    def saw(self, marker):
        return any(has(marker, bytes(stream)) for stream in list(self.streams))


def start(stack, folder):
    certificates = folder / "certs"
    run(PROGRAM, "cert", "create", "--out", certificates)
    taps, nodes = Taps(certificates), []
    for number, region in enumerate(REGIONS, 1):
        run(PROGRAM, "cert", "node", "--out", certificates, "--name", f"node-{number}")
        *ports, tap = free_ports(4)
        node = Node(number, folder, folder / f"data{number}", ports,
                    [f"127.0.0.1:{first.http}" for first in nodes[:1]], region=region,
                    more=f'[advertise]\npeer = "127.0.0.1:{tap}"\n[tls]\nca = "{certificates}/ca.pem"\n'
                         f'certificate = "{certificates}/node-{number}.pem"\n'
                         f'key = "{certificates}/node-{number}.key"\n')
        taps.before(node, tap)
        node.start()
        stack.callback(node.kill)
        node.wait_until_ready()
        nodes.append(node)
    wait("all three vote", lambda: all(
        '"voters_settled":true' in http(node.http, "/v1/regions/us-east/failover")[1] for node in nodes))
    return taps, nodes


def use(node, keyspace, marker):
    """Returns the answers to commands that put the marker into keys, values and a message."""
    client = Redis(node.resp)
    client.ask(["SELECT", keyspace])
    client.send(*(["SET", f"{marker}:{i % 4}", f"{marker} " * 40] for i in range(400)))
    answers = [client.read() for _ in range(400)]
    return answers + [client.ask(words.split()) for words in (
        f"MGET {marker}:0 {marker}:1", f"HSET {marker}:hash town {marker}", f"PUBLISH news {marker}",
        f"RENAME {marker}:2 {marker}:other", f"EXPLAIN GET {marker}:0", "SCAN 0", "KEYS *")]


def main(stack, folder):
    taps, nodes = start(stack, folder)
    home, standby, far = nodes
    old, new, free = (secrets.token_hex(12) for _ in range(3))
    for name in ("people", "goods"):
        expect(f"{name} is made", "is created" in says(
            home.http, f"keyspace create {name} partitions=4 journal=1h"))
    use(far, "people", old)
    far.process.terminate()  # So the keys are in the store's files too.
    far.process.wait()
    far.start()
    far.wait_until_ready()
    expect("the search finds the frames of a keyspace that is not pinned", taps.saw(old))
    expect("and its log and tables", {".sst", ".log"} <= {
        pathlib.Path(name).suffix for name in files_with(old, far.data)})

    said = says(home.http, "keyspace set people regions=us-east,eu-west allow=us-east,eu-west --yes")
    expect("the pin is confirmed", "has allow us-east, eu-west now" in said)
    expect("no file outside has its old keys", files_with(old, far.data) == [])
    expect("an index is made", "by_town" in says(
        home.http, "index create by_town --from people --field town"))
    for node in (home, standby):
        expect(f"{node.region} serves it", not any(
            str(answer).startswith("-") for answer in use(node, "people", new)))
    expect("the node outside redirects", all(
        "PINNED" in str(answer) for answer in use(far, "people", new)))
    shown = "".join(says(far.http, words) for words in (
        "hot", "txn list", "orphans list", "residency people", "index query by_town",
        f"trace {new}:0 --keyspace people", "feed --keyspace people --from snapshot --limit 1"))
    shown = shown.replace(f"Could not read {new}:0: PINNED", "")  # It repeats its own argument.

    taps.cut = {1, 2}
    time.sleep(3)  # Then the link counts as silent, and calls take detours.
    client = Redis(standby.resp, patience=60)  # The write takes the node's whole timeout, 30 s.
    client.ask(["SELECT", "people"])
    client.ask(["SET", f"{new}:detour", new])
    expect("other keyspaces take the detour", http(standby.http, f"/v1/kv/goods/{free}", b"1")[0] == 201)
    taps.cut = set()
    wait("all is protected again", lambda: all(each["protection"] == "protected" for each in json.loads(
        http(home.http, "/v1/keyspaces")[1])["keyspaces"]))

    backups = folder / "backups"
    expect("a backup must say where it is", "say with --region" in says(
        home.http, f"backup run {backups} --keyspace people"))
    expect("one outside leaves the keyspace out", "people is left out" in says(
        home.http, f"backup run {backups} --region asia-pac --skip-pinned"))
    expect("one inside takes it", "people is backed up" in says(
        home.http, f"backup run {folder / 'inside'} --keyspace people --region eu-west"))
    expect("the search finds it there", files_with(new, folder / "inside") != [])

    shown += "".join(http(node.http, "/metrics")[1] + node.log.read_text() for node in nodes)
    expect("the marker that is not pinned is in frames, files and the backup",
           taps.saw(free) and files_with(free, far.data) and files_with(free, backups))
    expect("no frame outside has a pinned key", not taps.saw(new))
    for marker in (old, new):
        expect("no file or backup outside has one", not files_with(marker, far.data) and
               not files_with(marker, backups))
    lines = [line for line in shown.splitlines() if old in line or new in line]
    expect(f"no log, metric or tool outside shows one: {lines}", not lines)
    expect("a node outside has the regions inside compared", re.search(
        r"people +4 +equal +us-east,eu-west\n", says(far.http, "region compare --keyspace people")))
    ledger = json.loads(says(far.http, "residency people --json"))["nodes"]
    expect("the ledger says the same", ledger[2]["replicas"] == 0 and not any(
        line["calls"] for node in ledger for line in node["lines"]
        if "asia-pac" in (node["region"], line["region"])))
    far.process.terminate()
    far.process.wait()
    far.start()
    far.wait_until_ready()
    kept = json.loads(says(far.http, "residency people --json"))["nodes"][-1]
    expect("its refusals survive a restart", kept == ledger[2] and kept["lines"])


if __name__ == "__main__":
    with contextlib.ExitStack() as whole:
        main(whole, pathlib.Path(whole.enter_context(tempfile.TemporaryDirectory())))
