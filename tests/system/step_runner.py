#!/usr/bin/env python3
"""Tries tools/run_steps.py in a made-up repository. It decides which steps need not run again, and
whether the deep test has passed, so a mistake in it would let an untested commit look tested.
"""
import contextlib
import os
import pathlib
import re
import subprocess
import tempfile

from real_nodes import ROOT, expect

TABLE = """[deep first]
build   | cores | a build |       |
compute | cores | a swarm | build | code
page    | quick | a page  |       | all
[deep second]
server  | quick | a real process | build | tests
[other]
orphan  | quick | leaves a busy process behind | | code
"""
# A file `build/STEP.does` makes that step do something more.
DEV = """#!/bin/sh
echo "$3" >>build/ran
[ ! -e "build/$3.does" ] || . "build/$3.does"
"""
LEAVES_AN_ORPHAN = """mkfifo build/busy
python3 -c 'import os, signal, time
while time.process_time() < 1: pass
with open("build/busy", "w") as pipe: print(os.getpid(), file=pipe)
signal.pause()' &
cat build/busy >build/orphan
"""
PASSED = pathlib.Path("build/deep-passed")


def write(path, text):
    pathlib.Path(path).parent.mkdir(exist_ok=True)
    pathlib.Path(path).write_text(text)


def commit():
    subprocess.run("git add . && git -c user.name=test -c user.email=test commit -qm change", shell=True,
                   check=True)
    return subprocess.check_output(["git", "rev-parse", "HEAD"], text=True)


def run(words, code=0):
    """Returns the steps that have run, in the order of the alphabet, and what was printed."""
    write("build/ran", "")
    done = subprocess.run([ROOT / "tools/run_steps.py", *words.split()], text=True, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    expect(f"{words} ends with {code}", done.returncode == code or print(done.stdout))
    return " ".join(sorted(set(pathlib.Path("build/ran").read_text().split()))), done.stdout


def parts_add_up():
    first = commit()
    expect("a part runs alone", run("--deep first")[0] == "build compute page" and not PASSED.exists())
    write("build/server.does", "exit 1")
    expect("only the rest runs", run("--deep", code=1)[0] == "build server" and not PASSED.exists())
    write("build/server.does", "")
    expect("the failed step completes the test",
           run("--only server")[0] == "build server" and PASSED.read_text() == first)
    expect("nothing is left", run("--deep")[0] == "")
    write("build/page.does", "exit 1")
    expect("a later failure takes the pass back", run("--only page", code=1) and not PASSED.exists())
    write("build/page.does", "")


def changes_count():
    run("--deep")
    before = PASSED.read_text()
    for path, steps in (("docs/new.md", "page"), ("tests/new.py", "build page server"),
                        ("src/new.cc", "build compute page server")):
        write(path, "new")
        expect(f"{path} runs: {steps}", run("--deep")[0] == steps)
    expect("a tree with changes vouches for no commit", PASSED.read_text() == before)
    second = commit()
    expect("its commit needs no step", run("--deep")[0] == "" and PASSED.read_text() == second)
    write("build/build.does", "echo edited >src/new.cc")
    run("--only compute")
    write("build/build.does", "")
    write("src/new.cc", "new")
    expect("a pass during an edit does not count", run("--deep")[0] == "build compute")


def clones_share_passes():
    subprocess.run(["git", "clone", "-q", ".", "build/clone"], check=True)
    with contextlib.chdir("build/clone"):
        expect("a clone of tested sources needs no step", run("--deep")[0] == "" and PASSED.exists())
        write("src/new.cc", "other")
        expect("its own change does", run("--deep")[0] == "build compute page server")
    expect("that takes no pass from the first clone", run("--deep")[0] == "")


def unit_tests_are_no_part_of_the_program():
    write("tools/steps.txt", TABLE + "[deep third]\nrelease | cores | a build | |\n"
                                     "swarm | cores | only the program | release | code\n")
    run("--deep")
    write("src/new_test.cc", "new")
    expect("a unit test runs no step of the program alone", run("--deep")[0] == "build compute page server")
    write("src/new.cc", "newer")
    expect("its source does", "swarm" in run("--deep")[0])


def orphans_count_and_end():
    write("build/orphan.does", LEAVES_AN_ORPHAN)
    expect("the CPU time of an orphan counts", re.search(r"CPU +0m0[1-9]s", run("other")[1]))
    pid = pathlib.Path("build/orphan").read_text().strip()
    expect("it has ended", not pathlib.Path("/proc", pid).exists())


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        os.environ["XDG_CACHE_HOME"] = f"{folder}/build/cache"
        subprocess.run(["git", "init", "-q"], check=True)
        write(".gitignore", "build\n")
        write("tools/steps.txt", TABLE)
        write("dev", DEV)
        os.chmod("dev", 0o755)
        parts_add_up()
        changes_count()
        clones_share_passes()
        unit_tests_are_no_part_of_the_program()
        orphans_count_and_end()
        expect("a misspelt step is named", "did you mean server?" in run("--only sever", code=1)[1])
