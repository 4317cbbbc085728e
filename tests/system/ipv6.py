#!/usr/bin/python3
"""Tests real nodes on IPv6: two on loopback, and a cluster from `distkv init`. That one has TLS and
a password. The program's clients use it, and recover it after the loss of its majority.

It adds addresses, so run it under `unshare --net --map-root-user`. Exit code 1 on failure.
It runs on Debian's Python, which has redis-py.
"""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import tempfile

import redis

from real_nodes import PROGRAM, Redis, expect, run, start_process, wait

REGIONS = {"us-east": ("fd00::1", "fd00::2"), "eu-west": ("fd00::3", "fd00::4")}
HOSTS = [host for hosts in REGIONS.values() for host in hosts]


def distkv(*words):
    return run(PROGRAM, *words)


def expect_in(what, text, said):
    expect(what if text in said else f"{what}: {said}", text in said)


def start_on_loopback(stack, folder):
    for number, join in ((1, []), (2, ["[::1]:9021"])):
        config, log = folder / f"{number}.toml", folder / f"{number}.log"
        config.write_text(
            f'[node]\ndata = "{folder}/{number}"\n[disk]\nreserve = "64MiB"\n[listen]\n'
            f'peer = "[::1]:90{number + 3}0"\nresp = "[::1]:903{number}"\nhttp = "[::1]:902{number}"\n'
            f"[cluster]\npartitions = 2\nreplication = 2\njoin = {json.dumps(join)}\n")
        start_process(stack, log, "server", "--config", config)


def use_loopback(folder):
    wait("the second node is ready", lambda: " ready " in (folder / "2.log").read_text())
    expect("[::1] is open and plain", Redis(9031, "::1").ask(["SET", "greeting", "hello"]) == "+OK")
    second = ("--at", "http://[::1]:9022")
    expect_in("the other node reads", "hello", distkv("cli", *second, "get", "greeting"))
    wait("they hear each other", lambda: "Healthy: 2" in distkv("cluster", "status", *second))


def at(host, port):
    """The machines share a network stack here, so each adds its number to the usual ports."""
    return f"[{host}]:{port + 10 * HOSTS.index(host)}"


def start_machine(stack, folder, host):
    its = folder / "cluster" / host
    text = (its / "node.toml").read_text()
    text = text.replace("/etc/distkv", str(its)).replace("/var/lib/distkv", str(its / "data"))
    for table, address in (("[listen]\n", "::"), ("[advertise]\n", host)):
        text = text.replace(table, f'{table}cluster = "[{address}]:7000"\n')
    text = re.sub(r"\[(fd00::\d)\]:(\d+)", lambda found: at(found[1], int(found[2])), text)
    text = re.sub(r"\[::\]:(\d+)", lambda found: at(host, int(found[1])).replace(host, "::"), text)
    text = text.replace("[cluster]\n", "[cluster]\npartitions = 2\nreplication = 2\n")
    (its / "node.toml").write_text(text + '[disk]\nreserve = "64MiB"\n')
    log = folder / f"{host}.log"
    process = start_process(stack, log, "server", "--config", its / "node.toml")
    wait(f"{host} is ready", lambda: " ready " in log.read_text())
    return process


def use(stack, folder):
    first, last = HOSTS[0], HOSTS[-1]
    resp = f"rediss://{at(first, 6379)}"
    expect_in("cli writes", "OK", distkv("cli", "--at", resp, "set", "greeting", "hello"))
    expect_in("cli finds a region's node through HTTP", "hello",
              distkv("cli", "--region", "us-east", "--level", "strong", "get", "greeting"))
    expect_in("cli needs the password", "needs a password",
              run("env", "-u", "DISTKV_PASSWORD_FILE", PROGRAM, "cli", "--at", resp, "get", "greeting"))
    expect_in("a certificate names no other machine", "IP address mismatch",
              distkv("cli", "--at", resp.replace(first, last), "get", "greeting"))
    expect_in("but it names loopback", "hello",
              distkv("cli", "--at", resp.replace(first, "::1"), "get", "greeting"))

    password = (folder / "cluster" / "password").read_text().strip()
    stock = redis.RedisCluster(first, 7000, password=password, ssl=True, ssl_ca_certs=os.environ["DISTKV_CA"])
    expect("a stock client of Redis Cluster finds the leader", stock.get("greeting") == b"hello")

    def writes_heard(host):
        stats = distkv("cli", "--at", f"rediss://{at(host, 6379)}", "info", "commandstats")
        return sum(map(int, re.findall(r"cmdstat_set:calls=(\d+)", stats)))

    before = sum(map(writes_heard, REGIONS["us-east"]))
    load = subprocess.run([PROGRAM, "bench", "kv", "--endpoints", f"rediss://{at(last, 6379)}", "--cluster",
                           "--workload", "set", "--clients", "2", "--for", "1s", "--strict"], check=False)
    expect("bench --cluster logs in at the leaders", load.returncode == 0
           and sum(map(writes_heard, REGIONS["us-east"])) > before and writes_heard(last) == 0)

    start_process(stack, folder / "router.log", "router", "--listen", "[::1]:9100",
                  *(f"{region}=https://{at(hosts[0], 8009)}" for region, hosts in REGIONS.items()))
    wait("the router listens", lambda: run("curl", "-sf", "http://[::1]:9100/health"))
    expect_in("the router reads", "hello", run("curl", "-s", "-u", f"default:{password}",
                                               "http://[::1]:9100/v1/kv/default/greeting?level=strong"))


def recover(lost):
    for process in lost:
        process.kill()
    wait("there is a plan", lambda: "--confirm " in distkv("cluster", "recover"))
    plan = distkv("cluster", "recover")
    expect(f"both survivors are found:\n{plan}", plan.count("survives") == 2)
    command = re.search(r"^  distkv (cluster recover .*)$", plan, re.M)[1].replace("'", "").split()
    expect_in("a recovery needs the password", "needs a password",
              run("env", "-u", "DISTKV_PASSWORD_FILE", PROGRAM, *command))
    expect_in("the printed command recovers", "The cluster is recovered", distkv(*command))
    for host in REGIONS["eu-west"]:
        resp = f"rediss://{at(host, 6379)}"
        expect_in("a survivor has the data", "hello", distkv("cli", "--at", resp, "get", "greeting"))
        expect_in("it takes writes", "OK", distkv("cli", "--at", resp, "set", "recovered", "yes"))
        expect_in("it is still locked", "needs a password",
                  run("env", "-u", "DISTKV_PASSWORD_FILE", PROGRAM, "cli", "--at", resp, "get", "greeting"))


def main():
    subprocess.run("ip link set lo up".split(), check=True)
    for host in HOSTS:
        subprocess.run(f"ip address add {host} dev lo nodad".split(), check=True)
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        start_on_loopback(stack, folder)
        out = folder / "cluster"
        expect_in("init names the first machine", "DISTKV_AT=https://[fd00::1]:8009", distkv(
            "init", "--out", out, *(f"{region}={','.join(hosts)}" for region, hosts in REGIONS.items())))
        os.environ.update(DISTKV_AT=f"https://{at(HOSTS[2], 8009)}", DISTKV_CA=str(out / "ca.pem"),
                          DISTKV_PASSWORD_FILE=str(out / "password"))
        nodes = [start_machine(stack, folder, host) for host in HOSTS]
        use_loopback(folder)
        wait("it is protected", lambda: re.search(
            "protection +protected", distkv("keyspace", "describe", "default")))
        wait("it is healthy", lambda: "Healthy: 4 nodes up." in distkv("cluster", "status"))
        use(stack, folder)
        recover(nodes[:2])


if __name__ == "__main__":
    main()
