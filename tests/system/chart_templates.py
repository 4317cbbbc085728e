#!/usr/bin/python3
"""Lints and renders the Helm chart, with values that `./dev kubernetes` does not run. Needs helm."""
import json
import subprocess

import yaml

from real_nodes import ROOT, expect


def helm(verb, values):
    return subprocess.run(["helm", *verb.split(), ROOT / "charts/distkv", "--values", "-"], check=False,
                          input=json.dumps({"image": "distkv:1"} | values), text=True, capture_output=True)


def render(**values):
    """Returns the objects by their kinds and names."""
    for verb in ("lint --strict", "template tokyo"):
        done = helm(verb, values)
        expect(f"helm {verb} with {list(values)}", done.returncode == 0 or print(done.stdout, done.stderr))
    objects = filter(None, yaml.safe_load_all(done.stdout))
    return {(each["kind"], each["metadata"]["name"]): each for each in objects}


def main():
    nodes = "StatefulSet", "tokyo"
    plain = render()
    expect("more nodes and regions restart no pod", plain[nodes]["spec"]["template"] ==
           render(replicas=5, join=["paris:8009"])[nodes]["spec"]["template"])

    full = render(backup={"schedule": "@hourly", "bucket": "s3://acme/db", "environmentSecret": "s3"},
                  monitoring={"secret": "prometheus", "rules": True, "labels": {"team": "data"}},
                  service={"type": "LoadBalancer", "host": "db.example.com"}, storage={"className": "fast"},
                  tolerations=[{"operator": "Exists"}],
                  settings={"disk": {"reserve": 1 << 32}, "client": {"networks": ["a", "b"]},
                            "log": {"level": "warn"}})
    expect("backups and monitors are there only when asked for",
           {kind for kind, _ in full.keys() - plain.keys()} == {"CronJob", "PodMonitor", "PrometheusRule"})
    variables = {each["name"]: each.get("value")
                 for each in full[nodes]["spec"]["template"]["spec"]["containers"][0]["env"]}
    expect("settings become variables", variables.items() >= {
        "DISTKV_DISK_RESERVE": "4294967296", "DISTKV_CLIENT_NETWORKS": "a,b", "DISTKV_LOG_LEVEL": "warn",
        "DISTKV_ADVERTISE_RESP": "db.example.com:6379"}.items())
    backup, = full["CronJob", "tokyo-backup"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"]
    expect("a bucket gets its keys",
           backup["args"][0] == "s3://acme/db" and backup["envFrom"] == [{"secretRef": {"name": "s3"}}])

    for values, sign in (({"image": ""}, "set `image`"), ({"replicas": 0}, "replicas"),
                         ({"replicaCount": 3}, "replicaCount"), ({"join": ["https://paris"]}, "join"),
                         ({"backup": {"schedule": "@hourly"}}, "needs a place")):
        done = helm("template tokyo", values)
        expect(f"{values} is refused", done.returncode != 0 and sign in done.stderr)


if __name__ == "__main__":
    main()
