#!/usr/bin/python3
"""Plays scenarios against three regions of node processes, which demand TLS and a password.

The script for faults passes its words to this test, which kills and starts the nodes. The built-in
scenarios also need cut links, so with a script they play against a planet of `distkv dev`.
"""
import contextlib
import json
import os
import pathlib
import pty
import re
import signal
import subprocess
import tempfile
import threading

from real_nodes import PROGRAM, Node, Planet, expect, free_ports, run, wait

REGIONS = ("paris", "london", "basement")  # The built-in scenarios are told with other names.
SCRIPT = """#!/bin/sh
echo "$@" >asked
echo "this is not JSON"
exit "$(cat answered)"
"""
PLANET_SCRIPT = f"""#!/bin/sh
[ "$1" != crash ] || set -- kill "$(sed -n "s/^$2 //p" regions)"
exec {PROGRAM} planet "$@"
"""
FILE = """
for = "8s"
keyspace = [{name = "shop", settings = ["home=paris"]}]
load = [{keyspace = "shop", write_percent = 50}, {keyspace = "shop", level = "strong"}]
fault = [{at = "1s", fault = "kill", regions = ["paris"]}]
"""


def start_cluster(stack):
    folder, nodes = pathlib.Path.cwd(), []
    pathlib.Path("password").write_text("a secret")
    run(PROGRAM, "cert", "create", "--out", "certs")
    os.environ.update(DISTKV_CA="certs/ca.pem", DISTKV_PASSWORD_FILE="password")
    for number, region in enumerate(REGIONS, 1):
        run(PROGRAM, "cert", "node", "--out", "certs", "--name", f"node-{number}", "--host", "127.0.0.1")
        node = Node(number, folder, folder / f"data{number}", free_ports(3),
                    [f"127.0.0.1:{first.http}" for first in nodes[:1]], region=region,
                    more=f'[client_tls]\nalways = true\n[tls]\nca = "{folder}/certs/ca.pem"\n'
                         f'certificate = "{folder}/certs/node-{number}.pem"\n'
                         f'key = "{folder}/certs/node-{number}.key"\n')
        secret = f'password_file = "{folder}/password"'
        if nodes:
            added = run(PROGRAM, "cluster", "add", "--region", region, "--host", "127.0.0.1")
            secret = re.search(r'token = ".*"', added)[0]
        node.config.write_text(node.config.read_text().replace("[cluster]\n", f"[cluster]\n{secret}\n"))
        node.set_reactors(1)
        node.start()
        stack.callback(node.kill)
        nodes.append(node)
        os.environ["DISTKV_AT"] = f"https://127.0.0.1:{node.http}"
        wait(f"{region} has joined", lambda: is_whole(len(nodes)))
    return nodes


def ask(*words):
    return json.loads(run(PROGRAM, *words, "--json"))


def is_whole(count=len(REGIONS)):
    nodes = ask("cluster", "status").get("nodes", [])
    return [(each["state"], each["up"]) for each in nodes] == [("active", True)] * count


def keyspaces():
    """Returns what a scenario must leave as it is."""
    return [(each["id"], each["name"], each["state"], sorted(each["regions"]), each["paused"])
            for each in ask("keyspace", "list")["keyspaces"]]


class Faults:
    """Carries out what the script is asked for. It refuses all but kill, crash and heal."""

    def __init__(self, nodes):
        self.nodes, self.calls = nodes, []
        os.mkfifo("asked")
        os.mkfifo("answered")
        pathlib.Path("faults.sh").write_text(SCRIPT)
        os.chmod("faults.sh", 0o700)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            call = pathlib.Path("asked").read_text().strip()
            self.calls.append(call)
            fault, *names = call.split()
            for node in self.nodes:
                if fault in ("kill", "crash") and names[0] in (node.region, str(node.number)):
                    node.kill()
                elif fault == "heal" and node.process.poll() is not None:
                    node.start()
            pathlib.Path("answered").write_text("0" if fault in ("kill", "crash", "heal") else "3")

    def taken(self):
        calls, self.calls = self.calls, []
        return calls


def start(*words):
    return subprocess.Popen([PROGRAM, "scenario", "run", *words, "--cluster", "--json"], text=True,
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)


def finish(player):
    """Returns the exit code, the JSON, and the texts of the time line by their kind."""
    told = json.loads(player.communicate()[0])
    texts = {kind: " | ".join(line["text"] for line in told.get("lines", []) if line["kind"] == kind)
             for kind in ("note", "fault", "passed", "failed")}
    return player.returncode, told, texts


def answer_at_a_terminal(answer):
    ours, theirs = pty.openpty()
    os.write(ours, answer)
    done = subprocess.run([PROGRAM, "scenario", "run", "short.toml", "--cluster"], check=False,
                          stdin=theirs, stderr=theirs, stdout=subprocess.DEVNULL)
    expect("it asks", b"Continue? [y/N]" in os.read(ours, 4096))
    return done.returncode


def nothing_begins_unasked(faults):
    pathlib.Path("wrong").write_text("another secret")
    for words, message in ((["--faults", "faults.sh"], "strike all keyspaces and their clients; add --yes"),
                           (["--yes", "--password-file", "wrong"], "the password is wrong"),
                           (["--yes", "--faults", "password"], "name a file that is executable")):
        code, told, _ = finish(start("short.toml", *words))
        expect(f"refused: {told.get('error')}", code != 0 and message in told["error"])
    expect("the script has not run", not faults.taken())
    expect("a person says no, and then yes", list(map(answer_at_a_terminal, (b"n\n", b"y\n"))) == [1, 0])


def only_the_load(name):
    code, told, texts = finish(start(name, "--yes"))
    expect(f"{name} passes without a script, and says so {texts['failed']}{told.get('error', '')}",
           code == 0 and told["load_only"] and "only the load" in texts["note"] and texts["passed"]
           and not texts["fault"])


def with_a_script(faults):
    code, told, texts = finish(start("mine.toml", "--yes", "--faults", "faults.sh"))
    expect(f"the home dies, and nothing is lost {texts['failed']}",
           code == 0 and not told["load_only"] and "acknowledged writes, once" in texts["passed"])
    expect("the script has killed and healed", faults.taken() == ["heal", "kill paris", "heal", "heal"])
    wait("all nodes are back", is_whole)
    picky = FILE.replace("= 50", '= 50, wait_max = "1s"')
    pathlib.Path("picky.toml").write_text(f"places = {json.dumps(REGIONS)}{picky}")
    code, _, texts = finish(start("picky.toml", "--yes", "--faults", "faults.sh"))
    expect("a check notices the real failover", code == 1 and "no client waited over" in texts["failed"])
    faults.taken()
    wait("all nodes are back", is_whole)
    pathlib.Path("skew.toml").write_text(FILE.replace('"kill"', '"skew", by = "-2s"'))
    code, _, texts = finish(start("skew.toml", "--yes", "--faults", "faults.sh"))
    expect("a script that fails ends the run", code == 1 and "skew` ended with exit code 3" in texts["failed"]
           and faults.taken() == ["heal", "skew paris -2s", "heal"])


def interrupted(faults, nodes):
    pathlib.Path("long.toml").write_text(FILE.replace('"8s"', '"10m"'))
    player = start("long.toml", "--yes", "--faults", "faults.sh")
    wait("the home is dead", lambda: nodes[0].process.poll() is not None)
    player.send_signal(signal.SIGINT)
    code, told, texts = finish(player)
    expect("Ctrl-C stops it, heals and drops", code == 1 and told["state"] == "stopped"
           and faults.taken() == ["heal", "kill paris", "heal"] and "keyspace drop" in texts["note"])
    wait("all nodes are back", is_whole)


def cut_short():
    """Returns with a keyspace left over."""
    pathlib.Path("hangs.sh").write_text(
        "#!/bin/sh\n[ ! -e healed ] || { touch hangs; exec sleep 100; }\ntouch healed\n")
    os.chmod("hangs.sh", 0o700)
    player = start("long.toml", "--yes", "--faults", "hangs.sh")
    wait("the script hangs", pathlib.Path("hangs").exists)
    player.send_signal(signal.SIGINT)
    player.send_signal(signal.SIGTERM)
    code, told, _ = finish(player)
    expect("a second signal says what is left",
           code == 1 and keyspaces()[-1][1].endswith(told["error"].split()[-1]))


def built_in_ones_with_faults():
    pathlib.Path("three.toml").write_text('places = ["paris", "london", "basement@47.4,8.5"]')
    pathlib.Path("planet.sh").write_text(PLANET_SCRIPT)
    os.chmod("planet.sh", 0o700)
    with Planet("three.toml") as at:
        os.environ["DISTKV_AT"] = at
        pathlib.Path("regions").write_text("".join(
            f"{each['node']} {each['region']}\n" for each in ask("cluster", "status")["nodes"]))
        before = keyspaces()
        for name in ("split-brain", "prime-day"):
            wait("all nodes are back", is_whole)
            code, told, texts = finish(start(name, "--yes", "--faults", "planet.sh"))
            expect(f"{name} passes with a script {texts['failed']}{told.get('error', '')}",
                   code == 0 and texts["fault"] and "is Virginia" in texts["note"])
        expect("they leave no fault", not ask("planet", "status")["faults"])
        # The cluster itself drops the list of a keyspace's lost writes, a moment after the keyspace.
        wait("they leave no keyspace", lambda: keyspaces() == before)


def main():
    with contextlib.ExitStack() as stack:
        os.chdir(stack.enter_context(tempfile.TemporaryDirectory()))
        built_in_ones_with_faults()
        nodes = start_cluster(stack)
        faults = Faults(nodes)
        pathlib.Path("mine.toml").write_text(FILE)
        pathlib.Path("short.toml").write_text(FILE.replace('"8s"', '"1s"'))
        shell = [PROGRAM, "cli", "--at", f"rediss://127.0.0.1:{nodes[2].resp}", "--keyspace", "scenario-shop"]
        run(PROGRAM, "keyspace", "create", "scenario-shop", "--wait")
        run(*shell, "set", "count:0", "a user's")
        before = keyspaces()
        nothing_begins_unasked(faults)
        for name in ["mine.toml", *(each["name"] for each in ask("scenario", "list")["scenarios"])]:
            only_the_load(name)
        with_a_script(faults)
        interrupted(faults, nodes)
        expect("the keyspaces are those from before", keyspaces() == before)
        expect("a user's keyspace of the same name has its key", "a user's" in run(*shell, "get", "count:0"))
        cut_short()
        nodes[0].kill()
        wait("a node is missed", lambda: not is_whole())
        expect("a cluster that lacks a node is refused",
               "node 1 is down" in finish(start("short.toml", "--yes"))[1]["error"])


if __name__ == "__main__":
    main()
