#!/usr/bin/env python3
"""Tests monitoring/ and docs/operate/monitoring.md with real nodes and a real Prometheus.
`prometheus` and `promtool` must be in the PATH. Exit code 1 on failure.
"""
import contextlib
import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import urllib.parse

from real_nodes import (PROGRAM, ROOT, Planet, Redis, distkv, expect, free_ports, http, must,
                        run, start_process, wait)

FILES = ROOT / "monitoring"
GUIDE = "docs/operate/monitoring.md"
PAGE = (ROOT / GUIDE).read_text()


class Prometheus:
    """Runs with these settings and with alerts.yml, until the ExitStack ends."""

    def __init__(self, stack, folder, settings):
        (folder / "prometheus.yml").write_text(settings)
        shutil.copy(FILES / "alerts.yml", folder)
        self.port, = free_ports(1)
        process = subprocess.Popen(
            ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=samples",
             f"--web.listen-address=127.0.0.1:{self.port}", "--log.level=error"], cwd=folder)
        stack.callback(process.wait)
        stack.callback(process.kill)
        wait("Prometheus is ready", lambda: http(self.port, "/-/ready")[0] == 200)

    def get(self, path):
        status, body = http(self.port, f"/api/v1/{path}")
        must(status == 200, f"{urllib.parse.unquote(path)}: {body}")
        return json.loads(body)["data"]

    def values(self, query):
        series = self.get(f"query?query={urllib.parse.quote(query)}")["result"]
        return [each["value"][1] for each in series if each["value"][1] != "NaN"]

    def rules(self):
        return self.get("rules")["groups"][0]["rules"]

    def expect_alerts(self, when, wanted, ignore=None):
        """Waits for a new evaluation in which just these alerts are pending or firing."""
        old = {rule["lastEvaluation"] for rule in self.rules()}
        shown = None

        def are_active():
            nonlocal shown
            rules = [rule for rule in self.rules() if rule["name"] != ignore]
            active = sorted(alert["annotations"]["summary"]
                            for rule in rules for alert in rule["alerts"])
            if active != shown:
                print(f"    active: {(shown := active)}", flush=True)
            return active == sorted(wanted) and all(
                rule["health"] == "ok" and rule["lastEvaluation"] not in old for rule in rules)
        wait(f"the alerts {when} are {wanted}", are_active)
        print(f"ok: {len(wanted)} alerts {when}", flush=True)


def port_of(address):
    return address.split(":")[1]


def promtool(*words, given=None):
    subprocess.run(["promtool", *words], input=given, text=True, check=True)


def start_secured(stack, folder):
    """One node with TLS and a password, and a Prometheus with the guide's settings."""
    peer, resp, port = free_ports(3)
    (folder / "node.toml").write_text(
        f'[node]\ndata = "{folder}/data"\n[disk]\nreserve = "64MiB"\n'
        f'[listen]\npeer = "127.0.0.1:{peer}"\nresp = "127.0.0.1:{resp}"\nhttp = "0.0.0.0:{port}"\n'
        f'[advertise]\nhttp = "127.0.0.1:{port}"\n')
    start_process(stack, folder / "node.log", "server", "--config", folder / "node.toml")
    ca = folder / "data" / "tls" / "ca.pem"
    wait("the node with TLS is ready", lambda: '"ready"' in run(
        "curl", "-s", "--cacert", ca, f"https://127.0.0.1:{port}/health"))
    said = run(PROGRAM, "cli", "--at", f"rediss://127.0.0.1:{resp}", "--ca", ca, "--password-file",
               folder / "data" / "password", *re.search(r"^ACL SETUSER .*", PAGE, re.M)[0].split())
    must(said == "OK\n", f"the guide's user is refused: {said}")
    (folder / "password").write_text("PASSWORD\n")
    shutil.copy(ca, folder)
    settings = re.search(r"```yaml\n(.*?)```", PAGE, re.S)[1]
    settings = settings.replace("10.0.1.1:8009", f"127.0.0.1:{port}")
    return Prometheus(stack, folder, re.sub(r".*:8009.*\n", "", settings))


def check_runbooks(rules, at):
    cases = (FILES / "alerts_test.yml").read_text()
    sections = dict(re.findall(r"^### (\w+)\n(.*?)(?=^#)", PAGE, re.M | re.S))
    expect("the guide has a section for each alert", set(sections) == {r["name"] for r in rules})
    for rule in rules:
        name, runbook = rule["name"], rule["annotations"]["runbook"]
        must(rule["labels"]["severity"] in ("warning", "critical"), f"{name}: unknown severity")
        must(runbook == f"{GUIDE}#{name.lower()}", f"{name}: {runbook} is not its section")
        must(re.search(rf"alertname: {name}\n.*\n +exp_alerts:\n", cases), f"{name}: no case fires")
        must(f"{{alertname: {name}, eval_time" in cases, f"{name}: no case is silent")
        program, words = re.search(r"First\s+run\s+`(\S+) (.*?)`", sections[name]).groups()
        if program == "distkv":
            distkv(at, words)
    print("ok: each alert has a severity, a runbook whose command works, and both cases")


def check_dashboard(prometheus, client):
    dashboard = json.loads((FILES / "dashboard.json").read_text())
    job = dashboard["templating"]["list"][1]
    metric, label = re.fullmatch(r"label_values\((\w+), (\w+)\)", job["query"]).groups()

    def choices():
        return prometheus.get(f"label/{label}/values?match[]={metric}")
    wait("the dashboard finds the cluster", choices)
    queries = [target["expr"].replace("$job", choices()[0]).replace("$__rate_interval", "1m")
               for panel in dashboard["panels"] for target in panel["targets"]]

    def has_value(query):
        for line in ("WITH eventual GET a", "SET a b", "INCR a"):  # Mixed levels, and an error.
            client.ask(line.split())
        return prometheus.values(query)
    for query in queries:
        wait(f"{query} has a value", lambda: has_value(query))
    print(f"ok: all {len(queries)} queries of the dashboard have values")


def check_disasters(prometheus, at, addresses):
    down = []

    def kill(region):
        distkv(at, f"planet kill {region}")
        down.append(f"Node {addresses.pop(region)} does not answer.")
        down.append(f"No node of {region} answers.")

    def default():
        status, body = http(port_of(at), "/v1/keyspaces/default")
        return json.loads(body) if status == 200 else {}

    kill("us-east")
    wait("default has failed over", lambda: (
        (now := default()).get("protection") == "protected" and now["home"] != "us-east"))
    prometheus.expect_alerts("after a failover", down)

    home = default()["home"]
    standby, = set(addresses) - {home}
    distkv(at, f"region pause {standby} --keyspace default")
    prometheus.expect_alerts(
        "without a standby", [*down, "Keyspace default may not survive the loss of a region."],
        ignore="DistKVRpoHigh")  # It joins them after 30 s.

    kill(home)
    prometheus.expect_alerts(
        "without a majority", [*down, "Keyspace default has partitions without a leader."])
    # Until now no node had a series for a status of 500 or more.
    status, _ = http(port_of(addresses[standby]), "/v1/kv/default/key", b"1",
                     {"X-DistKV-Timeout": "1s"})
    expect("a write gets 503 now", status == 503)


def check_names(rules, *servers):
    """A rule with a wrong name or label would be silent for ever, and pass its unit test."""
    selectors = {f'{{__name__=~"{name}(_count)?"}}' for name in re.findall(r"`(distkv_\w+)`", PAGE)}
    queries = " ".join(rule["query"] for rule in rules)
    for name, label, choices in re.findall(r'(distkv_\w+)(?:{(\w+)=~?"(.*?)"})?', queries):
        selectors |= {f'{name}{{{label}=~"{choice}"}}' if label else name
                      for choice in choices.split("|")}
    for selector in sorted(selectors):
        wait(f"a node has exported {selector}", lambda: any(
            server.values(f"count_over_time({selector}[1h])") for server in servers))
    print(f"ok: the nodes export all {len(selectors)} series that the rules and the guide name")


def main(stack, folder):
    promtool("check", "rules", FILES / "alerts.yml")
    promtool("test", "rules", FILES / "alerts_test.yml")
    (folder / "secured").mkdir()
    secured = start_secured(stack, folder / "secured")

    planet = Planet()
    at = stack.enter_context(planet)
    settings = (FILES / "prometheus.yml").read_text()
    for port, node in enumerate(planet.nodes, 8010):
        settings = settings.replace(f"127.0.0.1:{port}", node["http"])
    prometheus = Prometheus(stack, folder, settings)
    distkv(at, "keyspace create cache regions=asia-pac partitions=1")  # Its RPO is +Inf.
    distkv(at, "keyspace create carts mode=active partitions=1")
    load = start_process(stack, folder / "load.log", "bench", "kv", "--rate", "20", "--for", "1h",
                         "--clients", "4", "--endpoints", planet.nodes[0]["resp"])
    wait("all nodes are scraped", lambda: prometheus.values("sum(up)") == ["3"])
    check_dashboard(prometheus, Redis(int(port_of(planet.nodes[0]["resp"]))))
    prometheus.expect_alerts("on a healthy planet", [])
    check_runbooks(prometheus.rules(), at)
    load.kill()  # A write that a fault interrupts may or may not raise DistKVWritesUnknown.
    for node in planet.nodes:
        promtool("check", "metrics", given=http(port_of(node["http"]), "/metrics")[1])
    print("ok: promtool has no complaint about the metrics")

    distkv(at, "keyspace drop cache --yes")
    distkv(at, "keyspace drop carts --yes")
    check_disasters(prometheus, at, {node["region"]: node["http"] for node in planet.nodes})
    wait("the guide's settings scrape a node with TLS", lambda: secured.values("up") == ["1"])
    check_names(prometheus.rules(), prometheus, secured)


if __name__ == "__main__":
    with contextlib.ExitStack() as stack:
        main(stack, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())))
