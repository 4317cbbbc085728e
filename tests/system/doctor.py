#!/usr/bin/env python3
"""Makes each check of `distkv doctor` fail and pass on real nodes, and `distkv cluster status` exit
with each of its codes. Exit code 1 on failure.
"""
import contextlib
import json
import os
import pathlib
import resource
import signal
import subprocess
import tempfile

from real_nodes import PROGRAM, Node, Redis, expect, free_ports, http, run, wait

CHECKS = {"status", "nodes", "regions", "backups", "clocks", "certificates", "insecure", "password",
          "copies", "racks", "disks", "files"}


class Clinic:
    def __init__(self, stack, folder):
        self.stack, self.folder, self.nodes, self.have_failed = stack, folder, [], set()

    def certify(self, number, days):
        for old in (self.folder / "certs").glob(f"node-{number}.*"):
            old.unlink()
        run(PROGRAM, "cert", "node", "--out", self.folder / "certs", "--name", f"node-{number}",
            "--days", days)

    def add(self):
        number, certs = len(self.nodes) + 1, self.folder / "certs"
        self.certify(number, 90)
        node = Node(number, self.folder, self.folder / f"data{number}", free_ports(3),
                    [f"127.0.0.1:{first.http}" for first in self.nodes[:1]], faults=("clock",),
                    more=f'[limits]\nconnections = 100\n[tls]\nca = "{certs}/ca.pem"\n'
                    f'certificate = "{certs}/node-{number}.pem"\nkey = "{certs}/node-{number}.key"\n')
        node.config.write_text(node.config.read_text().replace("[node]", f'[node]\nrack = "r{number}"'))
        self.nodes.append(node)
        node.start()
        self.stack.callback(node.kill)
        node.wait_until_ready()
        return node

    def ask(self, *words):
        return subprocess.run([PROGRAM, *words, "--at", f"127.0.0.1:{self.nodes[0].http}"], text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, check=False)

    def finds(self, status_code, **wanted):
        """Waits until just these checks fail, with these words, and the status has that exit code."""
        last = None

        def is_so():
            nonlocal last
            done = self.ask("doctor", "--json")
            said = json.loads(done.stdout)
            found = {each["check"]: " ".join(each["problems"]) for each in said.get("checks", [])
                     if each["problems"] and each["remedy"]}
            now = found, done.returncode, said.get("passed"), self.ask("cluster", "status").returncode
            if now != last:
                print(f"    {(last := now)}", flush=True)
            return (found.keys() == wanted.keys() and all(wanted[name] in found[name] for name in found)
                    and now[1:] == (3 if wanted else 0, not wanted, status_code))
        wait(f"doctor finds {wanted}, and the status exits with {status_code}", is_so)
        print(f"ok: doctor finds {sorted(wanted)}; the status exits with {status_code}", flush=True)
        self.have_failed |= wanted.keys()

    def back_up(self, *more):
        wait("a backup is made",
             lambda: self.ask("backup", "run", self.folder / "saved", *more).returncode == 0)


def change(node, old, new):
    node.config.write_text(node.config.read_text().replace(old, new))
    node.process.send_signal(signal.SIGHUP)


def restart(node):
    node.kill()
    node.start()


def main(stack, folder):
    run(PROGRAM, "cert", "create", "--out", folder / "certs")
    clinic = Clinic(stack, folder)
    first = clinic.add()
    new = {"status": "needs 3 replicas", "racks": "needs three", "backups": "never",
           "password": "needs no password"}
    clinic.finds(3, regions="only copy", **new)
    second = clinic.add()
    clinic.finds(3, regions="local has two nodes", **new)
    third = clinic.add()
    clinic.back_up()
    Redis(first.resp).ask("ACL SETUSER default resetpass >secret".split())
    wait("without a login, neither verb can ask", lambda: all(
        clinic.ask(*verb).returncode == 1 for verb in (["doctor"], ["cluster", "status"])))
    os.environ["DISTKV_PASSWORD"] = "secret"
    clinic.finds(0)
    expect("an unknown check cannot be skipped", clinic.ask("doctor", "--skip", "bakups").returncode == 2)

    operator = Redis(first.resp)
    operator.ask(["AUTH", "secret"])
    operator.ask("ACL SETUSER guest on nopass".split())
    clinic.finds(0, password="1 user with nopass")
    operator.ask("ACL DELUSER guest".split())
    clinic.ask("keyspace", "create", "scratch", "replication=1", "--wait")
    clinic.finds(0, copies="'scratch' has replication=1", backups="never")
    clinic.ask("keyspace", "drop", "scratch", "--yes")

    clinic.back_up("--every", "1s")
    clinic.finds(3, status="'default' is overdue", backups="ago")
    expect("/health does not mind that", all(http(node.http, "/health")[0] == 200 for node in clinic.nodes))
    clinic.back_up("--every", "never")
    clinic.finds(0, backups="no other is planned")
    clinic.back_up("--every", "24h")

    clinic.certify(1, 5)
    first.process.send_signal(signal.SIGHUP)
    second.have("skewclock", 300)
    _, most = resource.prlimit(third.process.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(third.process.pid, resource.RLIMIT_NOFILE, (1024, most))
    clinic.finds(0, status="TLS certificate", certificates="Node 1 has a certificate that expires within",
                 clocks="nodes 1 and 2", files="Node 3 may open 1024")
    clinic.certify(1, 90)
    first.process.send_signal(signal.SIGHUP)
    second.have("skewclock", 0)
    change(third, "insecure = false", "insecure = true")
    change(third, '"r3"', '"r2"')
    restart(third)
    clinic.finds(0, insecure="Node 3", racks="local")
    change(third, '"r2"', '"r3"')
    change(third, "insecure = true", "insecure = false")
    restart(third)
    clinic.finds(0)

    third.kill()
    clinic.finds(3, status="Node 3 is silent", nodes="Node 3 did not answer")
    change(second, 'reserve = "64MiB"', 'reserve = "60TiB"')
    clinic.finds(4, status="disk", nodes="Node 3", disks="node 2 is down to disk.reserve")
    change(second, 'reserve = "60TiB"', 'reserve = "64MiB"')
    third.start()
    clinic.finds(0)
    expect("each check has failed, and passed", clinic.have_failed == CHECKS
           == {each["check"] for each in json.loads(clinic.ask("doctor", "--json").stdout)["checks"]})

    second.kill()
    third.kill()
    wait("without a majority, the status exits with 4",
         lambda: clinic.ask("cluster", "status").returncode == 4)
    first.kill()
    expect("a dead node cannot be asked", clinic.ask("cluster", "status").returncode == 1)


if __name__ == "__main__":
    with contextlib.ExitStack() as ending:
        main(ending, pathlib.Path(ending.enter_context(tempfile.TemporaryDirectory())))
