#!/usr/bin/env python3
"""Tests the measured metrics, the policy for messages faster than light and `distkv debug bundle`
on real processes. Exit code 1 on failure.
"""
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import tarfile
import tempfile
import unittest.mock

from real_nodes import (PROGRAM, Node, Planet, Redis, distkv, expect, free_ports, http, must, run,
                        says, wait)

SECRET = "ZEBRA"  # In every key, value, password and client name.
PUBLIC = "giraffe"  # The name of a keyspace.


def port_of(address):
    return int(address.split(":")[1])


def metric(port, series):
    found = re.search(rf"^distkv_{re.escape(series)} (\S+)$", http(port, "/metrics")[1], re.M)
    return float(found[1]) if found else -1


def answers(client, line):
    return client.ask(line.split())


def bundle(port, file, *login):
    """Returns the files of a new bundle, by name."""
    subprocess.run([PROGRAM, "debug", "bundle", "--out", file, "--at", f"127.0.0.1:{port}", *login],
                   check=True, stdin=subprocess.DEVNULL)
    with tarfile.open(file) as tar:
        return {each.name.removeprefix("distkv-debug/"): tar.extractfile(each).read().decode()
                for each in tar}


def having(files, marker):
    return [name for name, text in files.items() if marker.lower() in text.lower()]


def check_creation(at, clients):
    distkv(at, f"keyspace create {PUBLIC}-near regions=us-east partitions=1")
    expect("every node knows a keyspace once it is created", all(
        answers(client, f"SELECT {PUBLIC}-near") == "+OK" for client in reversed(clients)))


def check_links(at, tokyo):
    def links():
        return json.loads(http(port_of(at), "/v1/regions")[1])["round_trips"]
    wait("all links are measured", lambda: all("p99_ms" in x and "route_factor" in x for x in links()))
    expect("no link is faster than light", all(
        x["floor_ms"] < x["p50_ms"] <= x["p99_ms"] and x["route_factor"] > 1 for x in links()))
    expect("the program shows them", re.search(
        r"us-east to asia-pac( +[\d.]+ms){3} +[\d.]+\n", says(port_of(at), "region status")))
    light = metric(tokyo, 'round_trip_floor_seconds{from="asia-pac",to="us-east"}')
    expect("so do the metrics", 0 < light < metric(
        tokyo, 'round_trip_seconds{from="asia-pac",to="us-east",node="1",percentile="50"}'))
    return light


def check_cut(at, ports, clients, light):
    def staleness(keyspace, percentile=99):
        return metric(ports[2], f'staleness_seconds{{keyspace="{keyspace}",from="us-east",'
                                f'to="asia-pac",percentile="{percentile}"}}')

    def conflicts():
        return [metric(port, f'active_conflicts_total{{keyspace="{PUBLIC}"}}') for port in ports]

    distkv(at, f"keyspace create {PUBLIC} mode=active partitions=1")
    for name in ("default", PUBLIC):
        wait(f"{name} is staler than light", lambda: light / 2 < staleness(name, 50) < float("inf"))
    before = {name: staleness(name) for name in ("default", PUBLIC)}
    for client in clients:
        answers(client, f"SELECT {PUBLIC}")
    distkv(at, "planet cut asia-pac")
    for number in (0, 2):
        for key in ("a", "b", "c", f"own{number}"):
            must(answers(clients[number], f"SET {SECRET}{key} {SECRET}{number}") == "+OK", "SET")
    for name, old in before.items():
        wait(f"a cut makes {name} staler", lambda: staleness(name) > old + 1)
    expect("nothing has conflicted yet", conflicts() == [0, 0, 0])
    distkv(at, "planet heal")
    wait("each region has counted the conflicts", lambda: min(conflicts()) >= 3)
    expect("there are three, as in the list", conflicts() == [3, 3, 3] and len(json.loads(
        http(ports[0], f"/v1/conflicts?keyspace={PUBLIC}")[1])["conflicts"]) == 3)


def check_errors_and_levels(port, client):
    def mixed():
        return metric(port, 'writes_after_weaker_reads_total{keyspace="default",read="eventual"}')

    answers(client, "SELECT default")
    for line in (f"SET {SECRET} {SECRET}", f"LPUSH {SECRET} {SECRET}", "CONFIG RESETSTAT"):
        answers(client, line)
    client.ask(["EVAL", f"return redis.error_reply('{SECRET} {SECRET}')", "0"])
    expect("errors count by code, and a script's own as other", [1, 1, 0] == [
        metric(port, f'resp_errors_total{{code="{code}"}}') for code in ("WRONGTYPE", "other", "OOM")])

    for count, lines in ((-1, "GET k, SET k v"),
                         (-1, "WITH eventual GET k, WITH strong GET k, SET k v"),
                         (1, "WITH eventual GET k, SET k v, SET k v"),
                         (2, "CONSISTENCY eventual, GET k, MULTI, SET k v, EXEC")):
        for line in lines.split(","):
            answers(client, line)
        must(mixed() == count, f"{mixed()} mixed flows after {lines}")
    expect("lint finds nothing in silence", "0 findings" in says(port, "advise lint --seconds 1"))

    def lint_finds_them():
        with subprocess.Popen([PROGRAM, "advise", "lint", "--seconds", "1", "--at",
                               f"127.0.0.1:{port}"], stdout=subprocess.PIPE, text=True) as lint:
            while lint.poll() is None:
                answers(client, "GET k")
                answers(client, "SET k v")
            return "default: mixed levels in one flow" in lint.stdout.read()
    wait("lint finds mixed levels", lint_finds_them)


def check_bundle(at, client, folder):
    port = port_of(at)
    (folder / "merge.lua").write_text(f"function merge(key, values) return '{SECRET}' end")
    distkv(at, f"keyspace set {PUBLIC} merge=lua:{folder}/merge.lua")
    distkv(at, f"keyspace create child parent={PUBLIC}-near prefix={SECRET}: partitions=1")
    distkv(at, f"keyspace create tagged tags={SECRET}/eu-west partitions=2")
    for line in ("CONFIG SET slowlog-log-slower-than 0", f"CLIENT SETNAME {SECRET}",
                 f"ACL SETUSER watcher on >{SECRET} +admin|monitor", f"AUTH watcher {SECRET}x",
                 f"{SECRET} {SECRET}", f"INCR {SECRET}"):
        answers(client, line)
    http(port, f"/v1/kv/default/{SECRET}", SECRET.encode(), {"Authorization": f"Bearer {SECRET}"})

    def is_hot():
        client.send(*[["GET", SECRET]] * 1000)
        for _ in range(1000):
            client.read()
        return SECRET in http(port, "/v1/hot")[1]
    wait("the key is hot", is_hot)
    expect("the server has the marker to give away", SECRET in str(answers(client, "SLOWLOG GET"))
           and http(port, "/v1/keyspaces")[1].count(SECRET) == 2
           and SECRET in http(port, f"/v1/conflicts?keyspace={PUBLIC}")[1])

    files = bundle(port, folder / "all.tar")
    expect("the bundle is complete", "Nothing is missing" in files["summary.txt"])
    expect("the search finds a keyspace's name", {
        "cluster/keyspaces.json", "cluster/lag.json", "node-3/metrics.txt", "node-2/directory.txt",
        "node-1/cluster.json"} <= set(having(files, PUBLIC)))
    expect(f"it finds no secret: {having(files, SECRET)}", not having(files, SECRET))
    expect("a bundle replaces no file", "exists already" in says(
        port, f"debug bundle --out {folder}/all.tar"))

    (folder / "password").write_text(SECRET)
    files = bundle(port, folder / "less.tar", "--user", "watcher", "--password-file", folder / "password")
    expect("a monitor gets the metrics, but no log", "node-1/metrics.txt" in files
           and "node-1/log.txt" not in files and "node-1 refused /v1/debug" in files["summary.txt"])


def start_neighbours(stack, folder):
    """Three regions that lie 100 m apart, so that this machine is not faster than light."""
    nodes, token = [], ""
    for number in (1, 2, 3):
        node = Node(number, folder, folder / f"data{number}", free_ports(3),
                    [f"127.0.0.1:{first.http}" for first in nodes[:1]], faults=["clock"],
                    region=f"r{number}", more='[log]\nlevel = "debug"\n')
        with unittest.mock.patch.dict(os.environ, DISTKV_NODE_PLACE=f"50.00{number},8",
                                      DISTKV_CLUSTER_TOKEN=token, DISTKV_CLUSTER_PARTITIONS="2"):
            node.start()
        stack.callback(node.kill)
        node.wait_until_ready()
        nodes.append(node)
        token = token or json.loads(run(
            "curl", "-s", "-d", '{"seconds":600,"uses":2}',
            f"127.0.0.1:{node.http}/v1/cluster/tokens"))["token"]
    return nodes, token


def check_light(home, wrong):
    client = Redis(wrong.resp)
    wrong.have("skewclock", 5000)
    wait("the clock is proven wrong", lambda: metric(home.http, "clocks_off") == 1 and metric(
        home.http, 'sooner_than_light_total{node="3",proven="yes"}') > 0)
    wait("its clients write by default", lambda: answers(client, "SET k 1") == "+OK")

    home.config.write_text(home.config.read_text() + "[clock]\nrefuse_faster_than_light = true\n")
    home.process.send_signal(signal.SIGHUP)
    wait("the status tells of the refusal", lambda: "its writes are refused on node 1" in json.loads(
        http(home.http, "/v1/cluster")[1])["verdict"])
    status, body = http(wrong.http, "/v1/kv/default/k", b"2", {"X-DistKV-Timeout": "2s"})
    expect(f"the policy refuses its write: {body}", status == 503 and "faster than light" in body
           and metric(home.http, "light_refusals_total") > 0)
    expect("it has not happened, and reads go on", answers(client, "WITH strong GET k") == "1")
    wrong.have("skewclock", 0)
    wait("the repair ends the refusal", lambda: metric(home.http, "light_refused_nodes") == 0)
    expect("its clients write again", answers(client, "SET k 3") == "+OK")


def check_logs(nodes, token, folder):
    first, second, third = nodes
    second.config.write_text(second.config.read_text() + f"{SECRET} = 1\n")
    second.process.send_signal(signal.SIGHUP)
    wait("an error in the log has the marker", lambda: re.search(
        f"settings_not_reloaded.*{SECRET}", second.log.read_text()))
    third.kill()
    files = bundle(first.http, folder / "two.tar")
    expect("a dead node is named", "node-3 did not answer" in files["summary.txt"])
    expect("the others give their logs and settings",
           "settings_not_reloaded why=(withheld)" in files["node-2/log.txt"]
           and " faster_than_light node=3 why=" in files["node-1/log.txt"]
           and 'cluster.token = "(withheld)"' in files["node-2/settings.txt"]
           and "refuse_faster_than_light = true" in files["node-1/settings.txt"])
    expect("but no secret, and no line at the level debug",
           not having(files, SECRET) + having(files, token) + having(files, ".0 debug "))


def main(folder):
    planet = Planet()
    with planet as at:
        ports = [port_of(node["http"]) for node in planet.nodes]
        clients = [Redis(port_of(node["resp"])) for node in planet.nodes]
        check_creation(at, clients)
        check_errors_and_levels(ports[0], clients[0])
        check_cut(at, ports, clients, check_links(at, ports[2]))
        answers(clients[0], "SELECT default")
        check_bundle(at, clients[0], folder)
    with contextlib.ExitStack() as stack:
        nodes, token = start_neighbours(stack, folder)
        check_light(nodes[0], nodes[2])
        check_logs(nodes, token, folder)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        main(pathlib.Path(temporary))
