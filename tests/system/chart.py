#!/usr/bin/python3
"""Tries the Helm chart while clients write, and checks after each scenario that no acknowledged write is
lost. `./dev kubernetes` runs this in the Kubernetes of kubernetes.sh. Each scenario can run alone."""
import argparse
import base64
import collections
import contextlib
import http.client
import json
import pathlib
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time

import redis
import yaml

from real_nodes import ROOT, expect, must

PATIENCE = 600  # Seconds. It is only against a hang: Kubernetes shares the cores with all nodes.
NAMESPACE = "test"
PASSWORD = "a password, with 'quotes'"
VALUES = {"image": "registry.example.com/distkv:1",
          "resources": {"requests": {"cpu": "50m", "memory": "256Mi"}, "limits": {"cpu": 1, "memory": "1Gi"}},
          "settings": {"cluster": {"partitions": 8}, "disk": {"reserve": 64 << 20}},
          "monitoring": {"secret": "prometheus"}}


def call(*words, given=None, may_fail=False):
    done = subprocess.run(list(map(str, words)), input=given, text=True, capture_output=True, check=False)
    must(may_fail or done.returncode == 0, f"{' '.join(done.args)}:\n{done.stdout}{done.stderr}")
    return done.stdout + (done.stderr if may_fail else "")


def kubectl(words, **how):
    return call("kubectl", "--namespace", NAMESPACE, *words.split(), **how)


def get(what):
    return json.loads(kubectl(f"get {what} --output json"))


def create(*objects):
    kubectl("apply --filename -", given=yaml.dump_all(objects))


def helm(words, **how):
    return call("helm", "--namespace", NAMESPACE, "--timeout", f"{PATIENCE}s", *words.split(), **how)


def wait(what, is_so):
    due = time.monotonic() + PATIENCE
    while not is_so():
        must(time.monotonic() < due, f"not within {PATIENCE} s: {what}")
        time.sleep(1)
    print(f"ok: {what}", flush=True)


class Region:
    """A release of the chart."""

    def __init__(self, name, **values):
        self.name, self.values = name, VALUES | {"replicas": 3} | values
        self.host = f"{name}.{NAMESPACE}.svc.cluster.local"

    def apply(self, may_fail=False, **changes):
        said = helm(f"upgrade --install {self.name} {ROOT}/charts/distkv --values -",
                    given=json.dumps(self.values | changes), may_fail=may_fail)
        if not may_fail:
            self.values |= changes
            self.wait_for_pods()
        return said

    def pods(self):
        selector = f"app.kubernetes.io/instance={self.name},app.kubernetes.io/component=node"
        return {pod["metadata"]["name"]: pod for pod in get(f"pods --selector {selector}")["items"]}

    def pod_ids(self):
        return {pod["metadata"]["uid"] for pod in self.pods().values()}

    def wait_for_pods(self):
        def is_ready(pod):
            return "deletionTimestamp" not in pod["metadata"] and any(
                each["ready"] and pod["spec"]["containers"][0]["image"] == self.values["image"]
                for each in pod["status"].get("containerStatuses", []))
        count = self.values["replicas"]
        wait(f"{self.name} has {count} ready pods",
             lambda: list(map(is_ready, self.pods().values())) == [True] * count)

    def distkv(self, words, **how):
        return call("env", f"DISTKV_AT=https://{self.host}:8009", "DISTKV_CA=ca.pem",
                    "DISTKV_PASSWORD_FILE=password", "distkv", *words.split(), **how)

    def status(self):
        with contextlib.suppress(ValueError):
            return json.loads(self.distkv("cluster status --json", may_fail=True).partition("\n")[0])
        return {}

    def settle(self, count):
        """Waits until the cluster is healthy with so many nodes. Returns their numbers, by their pods."""
        status = {}

        def is_settled():
            nonlocal status
            status = self.status()
            return (status.get("healthy") and not status["changes_in_all"] and
                    [(each["state"], each["replicas"] > 0) for each in status["nodes"]] ==
                    [("active", True)] * count and
                    json.loads(self.distkv("cluster rebalance --dry-run --json"))["replicas"] == [])
        wait(f"the cluster is healthy, and {count} nodes have their share", is_settled)
        return {each["peer"].partition(".")[0]: each["node"] for each in status["nodes"]}

    def has_signers(self, *pods):
        nodes = {each["node"]: each["peer"].partition(".")[0] for each in self.status().get("nodes", [])}
        said = json.loads(self.distkv("secrets status --json"))
        return {nodes.get(each["node"]) for each in said["nodes"] if each["signs"]} == set(pods)

    def client(self):
        return redis.Redis(self.host, password=PASSWORD, ssl=True, ssl_ca_certs="ca.pem",
                           ssl_check_hostname=True, socket_timeout=40, socket_connect_timeout=2)


class Load(contextlib.AbstractContextManager):
    """Clients of the regions' Services. Each writes new keys, and raises a counter of its own."""
    CLIENTS = 6

    def __init__(self, name, regions):
        self.name, self.is_over, self.keys, self.errors = name, threading.Event(), [], collections.Counter()
        self.raised, self.tried = [0] * self.CLIENTS, [0] * self.CLIENTS
        self.longest_pause = 0
        self.threads = [threading.Thread(target=self.write, args=(n, regions[n % len(regions)]), daemon=True)
                        for n in range(self.CLIENTS)]
        for thread in self.threads:
            thread.start()

    def __exit__(self, *_):
        self.is_over.set()

    def write(self, n, region):
        client, last = region.client(), time.monotonic()
        while not self.is_over.wait(0.1):
            self.tried[n] += 1
            key = f"{self.name}:{n}:{self.tried[n]}"
            try:
                client.set(key, key * 10)
                self.keys.append(key)
                client.incr(f"{self.name}:{n}")
                self.raised[n] += 1
                self.longest_pause, last = max(self.longest_pause, time.monotonic() - last), time.monotonic()
            except (redis.RedisError, OSError) as error:
                is_answer = isinstance(error, (redis.ResponseError, redis.AuthenticationError))
                self.errors[str(error).split()[0] if is_answer else "connection"] += 1
                client.connection_pool.disconnect()  # The Service may have a better node.
                self.is_over.wait(0.2)

    def goes_on(self):
        before = list(self.raised)
        wait("each client writes", lambda: all(now > then + 20 for now, then in zip(self.raised, before)))

    def end(self):
        self.goes_on()
        self.is_over.set()
        for thread in self.threads:
            thread.join()
        print(f"{len(self.keys)} keys were acknowledged; the longest pause of a client was "
              f"{self.longest_pause:.1f} s; errors: {dict(self.errors)}", flush=True)
        expect("clients got no unexpected error", self.errors.keys() <= {"connection", "TRYAGAIN", "UNKNOWN"})

    def lost(self, region):
        client, lost = region.client(), []
        for first in range(0, len(self.keys), 500):
            keys = self.keys[first:first + 500]
            values = client.execute_command("WITH", "strong", "MGET", *keys)
            lost += [key for key, value in zip(keys, values) if value != key.encode() * 10]
        for n in range(self.CLIENTS):
            count = int(client.execute_command("WITH", "strong", "GET", f"{self.name}:{n}") or 0)
            lost += [] if self.raised[n] <= count <= self.tried[n] else [f"{self.name}:{n} is {count}"]
        return lost


def make_secret(name, files):
    create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": files})


def prepare():
    """Makes what an operator makes before the first install."""
    kubectl(f"create namespace {NAMESPACE}")
    kubectl(f"label namespace {NAMESPACE} pod-security.kubernetes.io/enforce=restricted")
    call("distkv", "cert", "create", "--out", ".")
    pathlib.Path("password").write_text(PASSWORD)
    make_secret("distkv", {"password": PASSWORD, "ca.pem": pathlib.Path("ca.pem").read_text()})
    make_authority_secret()
    make_secret("prometheus", {"username": "prometheus", "password": "only metrics"})
    # No Prometheus Operator runs here, so these kinds are only stored.
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    create(*({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
              "metadata": {"name": f"{kind.lower()}s.monitoring.coreos.com"},
              "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced",
                       "names": {"kind": kind, "plural": f"{kind.lower()}s"},
                       "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}}
             for kind in ("PodMonitor", "PrometheusRule")))
    kubectl("wait --for condition=Established customresourcedefinitions --all")


def make_authority_secret():
    make_secret("distkv-authority", {"ca.key": pathlib.Path("ca.key").read_text()})


def volume_of(claim):
    return pathlib.Path(get(f"pv {get(f'pvc {claim}')['spec']['volumeName']}")["spec"]["local"]["path"])


def scenario_install(home, _):
    """the new cluster has its racks, limits and disruption budget; only pod 0 is given the key"""
    status = home.status()
    expect("zones are racks", {each["rack"] for each in status["nodes"]} == {"zone-a"})
    expect("a node takes three quarters of its container's memory",
           status["memory"]["limit_bytes"] == 768 << 20)
    expect("only pod 0 is given the authority's key",
           [kubectl(f"exec {pod} -- ls /secrets/authority") for pod in home.pods()] == ["ca.key\n", "", ""])
    expect("two nodes hold it", home.has_signers("us-east-0", "us-east-1"))
    wait("one pod may be disrupted", lambda: get(f"pdb {home.name}")["status"]["disruptionsAllowed"] == 1)
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction"}
    said = [kubectl(f"create --raw /api/v1/namespaces/{NAMESPACE}/pods/{pod}/eviction --filename -",
                    given=json.dumps(eviction | {"metadata": {"name": pod}}), may_fail=True)
            for pod in ("us-east-1", "us-east-2")]
    expect("one eviction is granted, and a second is not",
           "Success" in said[0] and "disruption budget" in said[1])
    home.wait_for_pods()


def scenario_scale(home, load):
    """from three nodes to five and back, by an upgrade and by a rollback; two are refused"""
    three, pods = home.settle(3), home.pod_ids()
    for way_back in ("upgrade", "rollback"):  # In the second round, pods return that had been removed.
        home.apply(replicas=5)
        home.settle(5)
        load.goes_on()
        if way_back == "upgrade":
            helm(f"upgrade {home.name} {ROOT}/charts/distkv --reuse-values --set replicas=3")
        else:
            helm(f"rollback {home.name}")
        home.values["replicas"] = 3
        # A node that the hook had only stopped would be silent here, and its partitions short of a replica.
        wait(f"after the {way_back}, two nodes are removed", lambda: len(home.status().get("nodes", [])) == 3)
        home.wait_for_pods()
        expect("the first three nodes stay", home.settle(3) == three)
        wait("the volumes of the others are gone",
             lambda: not {"data-us-east-3", "data-us-east-4"} & set(kubectl("get pvc").split()))
    expect("two nodes are refused", "UPGRADE FAILED" in home.apply(replicas=2, may_fail=True))
    expect("the job says why", "needs 3 replicas" in kubectl(f"logs job/{home.name}-drain"))
    expect("no node stays draining", home.settle(3) == three)
    expect("scaling has restarted no pod", home.pod_ids() == pods)
    home.apply()


@contextlib.contextmanager
def restart_without_drain(home):
    nodes, pods = home.settle(3), home.pod_ids()
    yield
    home.wait_for_pods()
    expect("all pods are new", not home.pod_ids() & pods)
    expect("their nodes are the same", home.settle(3) == nodes)
    logs = [kubectl(f"logs {pod}") for pod in nodes]
    expect("no replica was moved", all(" ready " in log and "replica_created" not in log for log in logs))


def scenario_upgrade(home, _):
    """a rolling upgrade to another image, without the Secret of the authority's key"""
    kubectl("delete secret distkv-authority")
    with restart_without_drain(home):
        home.apply(image="registry.example.com/distkv:2")
    make_authority_secret()


def scenario_all_pods(home, load):
    """all pods are deleted at once, in good order and then by force"""
    for how in ("", "--force --grace-period 0"):
        with restart_without_drain(home):
            kubectl(f"delete pods {' '.join(home.pods())} {how}")
        load.goes_on()


def scenario_empty_volume(home, load):
    """pod 0 loses its volume, while the others run and while they are down"""
    cluster = home.status()["cluster"]["id"]
    for others_are_down in (False, True):
        before = home.settle(3)
        kubectl("delete pvc data-us-east-0 --wait=false")
        if others_are_down:
            # With volumes that cannot be mounted, their pods do not start.
            volumes = [volume_of(f"data-us-east-{pod}") for pod in (1, 2)]
            for volume in volumes:
                volume.rename(f"{volume}.away")
            # Left to itself, kubectl may wait for the end of a pod's successor, which has the same name.
            kubectl("delete pods us-east-1 us-east-2 --wait=false")
            wait("the others are down", lambda: all(
                "ContainerCreating" in kubectl(f"get pod us-east-{pod}", may_fail=True) for pod in (1, 2)))
        kubectl("delete pod us-east-0")
        if others_are_down:
            wait("pod 0 has the key, and founds no second cluster", lambda: kubectl(
                "logs us-east-0", may_fail=True).count("pod 1 has not said that its volume is empty") > 2)
            for volume in volumes:
                pathlib.Path(f"{volume}.away").rename(volume)
        home.wait_for_pods()
        after = home.settle(3)
        expect("pod 0 is a new node, and its former one is removed",
               after.pop("us-east-0") > max(before.values()) and after.items() < before.items())
        wait("it holds the authority's key again", lambda: home.has_signers("us-east-0", "us-east-1"))
        expect("it is in the same cluster",
               cluster in kubectl("exec us-east-0 -- distkv cluster status --json"))
        load.goes_on()


def scenario_backup(home, load):
    """the CronJob makes an encrypted backup, which can be restored"""
    create({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})
    pathlib.Path("backup.key").write_text("5e" * 32)
    make_secret("backup", {"backup.key": "5e" * 32})
    key = load.keys[-1]
    home.apply(backup={"schedule": "* * * * *", "claim": "backups", "keySecret": "backup"})
    wait("a scheduled backup succeeds",
         lambda: "lastSuccessfulTime" in get(f"cronjob {home.name}-backup")["status"])
    home.apply(backup={})
    home.distkv(f"restore {volume_of('backups')}/distkv --key-file backup.key --keyspace default --as copy")
    expect("it has what was written before", key * 10 in home.distkv(f"cli --keyspace copy get {key}"))
    home.distkv("keyspace drop copy --yes")


def scenario_monitoring(home, _):
    """each pod can be scraped as the PodMonitor says, and the rules are those of monitoring/alerts.yml"""
    home.apply(monitoring=VALUES["monitoring"] | {"rules": True})
    expect("the rules are the project's", get(f"prometheusrule {home.name}")["spec"] ==
           yaml.safe_load((ROOT / "monitoring/alerts.yml").read_text()))
    monitor = get(f"podmonitor {home.name}")["spec"]
    endpoint, = monitor["podMetricsEndpoints"]

    def secret(where):
        return base64.b64decode(get(f"secret {where['name']}")["data"][where["key"]])

    def ask(pod, path):
        port, = (each["containerPort"] for each in pod["spec"]["containers"][0]["ports"]
                 if each["name"] == endpoint["port"])
        tls = ssl.create_default_context(cadata=secret(endpoint["tlsConfig"]["ca"]["secret"]).decode())
        login = b":".join(secret(endpoint["basicAuth"][part]) for part in ("username", "password"))
        connection = http.client.HTTPConnection(pod["status"]["podIP"], port)
        connection.sock = tls.wrap_socket(socket.create_connection((connection.host, port), PATIENCE),
                                          server_hostname=endpoint["tlsConfig"]["serverName"])
        connection.request("GET", path, headers={"Authorization": b"Basic " + base64.b64encode(login)})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()

    selector = ",".join(map("=".join, monitor["selector"]["matchLabels"].items()))
    pods = get(f"pods --selector {selector}")["items"]
    expect("three pods give their metrics",
           ["distkv_memory_limit_bytes" in ask(pod, endpoint["path"])[1] for pod in pods] == [True] * 3)
    expect("that user can read no key", ask(pods[0], "/v1/kv/default/any")[0] == 403)


def scenario_regions(home, load):
    """three releases are three regions; that of the home is deleted, and installed again"""
    others = [Region(name, join=[f"{home.host}:8009"], signers=signers)
              for name, signers in (("eu-west", 1), ("asia-pac", 0))]
    for region in others:
        region.apply()
    home.apply(join=[f"{region.host}:8009" for region in others])
    nodes = home.settle(9)
    expect("each region has its signers", home.has_signers("us-east-0", "us-east-1", "eu-west-0"))
    wait("the cluster would survive the loss of its home", lambda: all(
        sign in home.distkv("failover plan us-east --json")
        for sign in ('"keeps_majority":true', '"voters_settled":true')) and
        '"protection":"protected"' in home.distkv("keyspace describe default --json"))
    with Load("abroad", others) as abroad:
        abroad.goes_on()
        helm(f"uninstall {home.name}")
        wait("its pods are gone", lambda: not home.pods())
        abroad.end()
    expect("the other regions have all that was acknowledged",
           not any(each.lost(region) for each in (load, abroad) for region in others))
    home.apply()
    expect("the region returns with its nodes", home.settle(9) == nodes)


def scenario_guide():
    """docs/operate/kubernetes.md, to the letter"""
    subprocess.run(["env", f"PAGE_PATIENCE={PATIENCE}", ROOT / "tests/system/try_page.py",
                    ROOT / "docs/operate/kubernetes.md"], check=True)


def run(names):
    prepare()
    home, loads = Region("us-east"), []
    home.apply()
    home.settle(3)
    for name in names:
        print(f"== {name}", flush=True)
        began = time.monotonic()
        with Load(name, [home]) as load:
            load.goes_on()
            SCENARIOS[name](home, load)
            load.end()
        loads.append(load)
        lost = [key for each in loads for key in each.lost(home)]
        must(not lost, f"{len(lost)} acknowledged writes are lost, such as {lost[:5]}")
        print(f"ok: no acknowledged write is lost ({time.monotonic() - began:.0f} s)", flush=True)
    home.client().delete(load.keys[0])
    expect("the check notices a key that is missing", load.lost(home) == load.keys[:1])


def show_pods():
    print(call("kubectl", "get", "pods", "--all-namespaces", may_fail=True))
    for pod in kubectl("get pods --output name", may_fail=True).split():
        print(f"-- {pod}\n{kubectl(f'logs {pod} --tail 12', may_fail=True)}", flush=True)


SCENARIOS = {name.removeprefix("scenario_"): scenario for name, scenario in list(globals().items())
             if name.startswith("scenario_")}


def main():
    parser = argparse.ArgumentParser(
        prog="./dev kubernetes", formatter_class=argparse.RawDescriptionHelpFormatter,
        description="\n".join(f"{name:14}{scenario.__doc__}" for name, scenario in SCENARIOS.items()))
    parser.add_argument("scenario", nargs="*", help="by default all")
    parser.add_argument("--only-parse", action="store_true", help=argparse.SUPPRESS)
    asked = parser.parse_args()
    for name in set(asked.scenario) - SCENARIOS.keys():
        parser.error(f"no scenario is called {name}; there are {', '.join(SCENARIOS)}")
    if asked.only_parse:
        return
    names = [name for name in SCENARIOS if name in (asked.scenario or SCENARIOS)]
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        try:
            if "guide" in names:
                names.remove("guide")
                scenario_guide()
            if names:
                run(names)
        except BaseException:
            show_pods()
            raise


if __name__ == "__main__":
    sys.exit(main())
