#!/usr/bin/python3
"""Plays the scenarios of `distkv scenario`, and shows that their checks can fail.

    tests/system/scenarios.py           the short ones in the simulator, and files with mistakes
    tests/system/scenarios.py seeds     all of them, with several seeds
    tests/system/scenarios.py dev       all of them on a planet of `distkv dev`
    tests/system/scenarios.py planet    `distkv dev` builds the planet of a file, with its bad disks
    tests/system/scenarios.py bugs      they catch planted bugs; PROGRAM names the build with those
"""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

from real_nodes import PROGRAM, ROOT, Planet, expect, http, run, says, wait

FILE = """
places = ["virginia", "dublin", "lab@-33.9,18.4", "1.3,103.8"]
for = "20s"
[[keyspace]]
name = "orders"
[[load]]
keyspace = "orders"
[[fault]]
at = "2s"
fault = "cut"
regions = ["lab"]
"""
LINK = '[[link]]\nbetween = ["virginia", "dublin"]\nround_trip = "400ms"\n'
MISTAKES = [
    ("[[load]]", LINK.replace("400", "40") + "[[load]]", "link 1: round_trip: light in fibre needs 55ms"),
    ("[[load]]", LINK + LINK + "[[load]]", "link 2: these places have a round trip already"),
    ("[[load]]", LINK.replace(', "dublin"', "") + "[[load]]", "between: name two places"),
    ("virginia", "virgina", "places: unknown place 'virgina'"),
    ("dublin", "us-east", "'us-east' is named twice"),
    ("-33.9", "-133.9", "latitude goes from -90 to 90"),
    ('"20s"', '"20"', "for: '20' is not a duration"),
    ("[[load]]", "[[laod]]", "did you mean 'load'?"),
    ("[[load]]", "[load]", "write [[load]]"),
    ("[[load]]", 'settings = ["histroy=1h"]\n[[load]]', "keyspace 1: unknown setting 'histroy'"),
    ("[[fault]]", 'level = "storng"\n[[fault]]', "load 1: unknown level 'storng'; did you mean"),
    ("[[fault]]", "clients = 0\n[[fault]]", "clients: use 1 to 100"),
    ('keyspace = "orders"', 'keyspace = "carts"', "there is no keyspace 'carts'"),
    ('"2s"', '"21s"', "fault 1: at: "),
    ('"cut"', '"skew"', "slow and skew need a time"),
    ('["lab"]', '["mars"]', "unknown place 'mars'"),
    ('["lab"]', "[]", "cut takes one or two"),
    ('"cut"', "cut", ".toml:10: "),
    ("[[load]]", "[" + "a." * 30000 + "a]", "1,000 dots"),
]
BUGS = [  # A planted bug, the scenario that catches it, and the check that fails.
    ("commands_forget_idempotency", "prime-day", "The books of every region"),
    ("partition_needs_no_permission", "partition", "scenario-async in us-east"),
    ("partition_acknowledges_alone", "split-brain", "the card is charged once"),
    ("active_sells_anothers_rights", "split-brain", "together not too many"),
    ("clock_never_corrected", "clock-jump", "no second holder"),
]


def play(*words):
    done = subprocess.run([PROGRAM, "scenario", "run", *map(str, words), "--json"], check=False,
                          text=True, stdout=subprocess.PIPE)
    return done.returncode, json.loads(done.stdout)


def texts(told, kind):
    return [line["text"] for line in told.get("lines", []) if line["kind"] == kind]


def passes(*words):
    code, told = play(*words)
    expect(f"{' '.join(map(str, words))} passes {texts(told, 'failed') or told.get('error', '')}",
           code == 0 and told["state"] == "passed" and texts(told, "passed"))
    return told


def play_file(text):
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        file.write(text)
        file.flush()
        return play(file.name)


def matrix_is_that_of_the_page(told):
    """Each row that `partition` has asserted stands in docs/operate/availability.md."""
    page = (ROOT / "docs/operate/availability.md").read_text()
    columns = re.search(r"\| client in \| (.*) \|", page)[1].replace(", ", "-").split(" | ")
    rows = 0
    for line in told["lines"]:
        if line["kind"] == "fault":
            fault = "home cut off" if "us-east" in line["text"] else "far region cut off"
        elif row := re.fullmatch(r"scenario-(\S+) in (\S+): (.*)", line["text"]):
            cells = {name: part.split(":")[0] for part in row[3].split("; ")
                     for name in part.split()[1:]}
            table = page.lower().split(f"## {row[1]}")[1].split("##")[0]
            rows += f"| {fault} | {row[2]} | {' | '.join(map(cells.get, columns))} |" in table
    expect("partition asserts 12 rows of the page", rows == 12)


def checks_can_fail():
    expect("a file passes", play_file(FILE)[0] == 0)
    code, told = play_file(FILE.replace("[[fault]]", 'wait_max = "5s"\n[[fault]]'))
    expect("clients that are cut off wait too long",
           code == 1 and "no client waited over" in texts(told, "failed")[0])
    code, told = play_file(FILE.replace('["lab"]', '["virginia"]').replace(
        "[[load]]", 'settings = ["acknowledge=async", "failover=always"]\n[[load]]'))
    failed = texts(told, "failed")
    expect("both judges notice writes that a failover has lost",
           code == 1 and told["state"] == "failed" and len(failed) == 2
           and "was promised" in failed[0] and "every region has all" in failed[1])


def links_and_disks_count():
    """One client in Virginia writes to a home in Dublin."""
    def longest_wait(more):
        _, told = play_file('places = ["dublin", "virginia"]\nfor = "8s"\n'
                            'keyspace = [{name = "a", settings = ["regions=dublin"]}]\n'
                            'load = [{keyspace = "a", from = ["virginia"], write_percent = 100}]\n' + more)
        expect("nothing is lost", told["state"] == "passed")
        number, unit = re.search(r"longest wait was (\S+) (m?s)", texts(told, "passed")[0]).groups()
        return float(number) / (1000 if unit == "ms" else 1)

    expect("a write takes the round trip of the file", longest_wait("") < 0.4 <= longest_wait(LINK) < 0.9)
    for fault in ("disk-full", "disk-hang"):
        faults = f'{{at = "1s", fault = "{fault}", regions = ["dublin"]}}, {{at = "4s", fault = "heal"}}'
        expect(f"{fault} stops writes until it is healed", 2 < longest_wait(f"fault = [{faults}]") < 6)


def own_planet(folder):
    file, data = folder / "mine.toml", folder / "data"
    file.write_text(FILE.replace('"20s"', '"4s"').replace('"cut"', '"disk-hang"') + LINK)
    with Planet(file, "--data", data) as at:
        port = int(at.split(":")[1])

        def has_trip(ends, least, most):
            trips = json.loads(http(port, "/v1/regions")[1])["round_trips"]
            return any({each["from"], each["to"]} == ends and least <= (each["ms"] or 0) < most
                       for each in trips)

        def regions_with(trouble):
            nodes = json.loads(http(port, "/v1/cluster")[1])["nodes"]
            return [each["region"] for each in nodes if each[trouble]]

        wait("the nodes measure the link of the file", lambda: has_trip({"us-east", "eu-west"}, 400, 480))
        wait("another follows from its distance", lambda: has_trip({"lab", "place-4"}, 230, 330))
        passes(file, "--dev", "--at", at)
        expect("a built-in one is refused", "need three regions" in says(port, "scenario run shop --dev"))
        for fault, trouble in (("disk-full", "disk_is_full"), ("disk-hang", "disk_hangs")):
            says(port, f"planet {fault} lab")
            wait(f"the cluster notices {fault}", lambda: regions_with(trouble) == ["lab"])
            expect("the region can die meanwhile", "lab is dead" in says(port, "planet kill lab"))
            says(port, "planet revive lab")
            wait("its disk is still bad", lambda: regions_with(trouble) == ["lab"])
            says(port, "planet heal")
            wait("its disk is well", lambda: not regions_with(trouble))
    expect("other places cannot use its data", "another planet" in run(PROGRAM, "dev", "--data", data))
    file.write_text('places = ["paris", "london"]')
    with Planet(file) as at:
        expect("two places are enough", "paris" in run(PROGRAM, "region", "status", "--at", at).lower())


def mistakes_are_named():
    for right, wrong, message in MISTAKES:
        code, told = play_file(FILE.replace(right, wrong))
        expect(f"refused: {told.get('error')}", code == 2 and message in told["error"])
    expect("a misspelt name", "did you mean 'prime-day'?" in run(PROGRAM, "scenario", "run", "primeday"))


def on_dev(names):
    with Planet() as at:
        port = int(at.split(":")[1])

        def state():
            return json.loads(http(port, "/v1/dev/scenarios")[1])["run"]

        expect("a new planet has no run", state() is None)
        with subprocess.Popen([PROGRAM, "scenario", "run", "pacific-cut", "--dev", "--at", at],
                              stdout=subprocess.DEVNULL) as follower:
            wait("the cable is cut", lambda: "cut off" in says(port, "planet status"))
            says(port, "scenario stop")
            expect("a stop heals the planet", state()["state"] == "stopped"
                   and "no faults" in says(port, "planet status"))
            expect("a stopped run has not passed", follower.wait() == 1)
        for name in names:
            if name != "shop":  # It never ends there.
                passes(name, "--dev", "--at", at)


def main():
    names = [each["name"] for each in json.loads(run(PROGRAM, "scenario", "list", "--json"))["scenarios"]]
    if sys.argv[1:] == ["dev"]:
        on_dev(names)
    elif sys.argv[1:] == ["planet"]:
        with tempfile.TemporaryDirectory() as folder:
            own_planet(pathlib.Path(folder))
    elif sys.argv[1:] == ["bugs"]:
        for bug, name, check in BUGS:
            os.environ["DISTKV_MUTANT"] = bug
            code, told = play(name)
            expect(f"{name} catches {bug}", code == 1 and check in " ".join(texts(told, "failed")))
    elif sys.argv[1:] == ["seeds"]:
        for name in names:
            for seed in range(1, 2 if name == "pacific-cut" else 6):
                passes(name, "--seed", seed)
    else:
        for name in ("shop", "prime-day", "clock-jump", "split-brain", "rollout"):
            passes(name)
        matrix_is_that_of_the_page(passes("partition"))
        checks_can_fail()
        links_and_disks_count()
        mistakes_are_named()


if __name__ == "__main__":
    main()
