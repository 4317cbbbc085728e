#!/usr/bin/env python3
"""Data directories of each format that there has ever been: every later version must open them.

    golden.py make NAME    one of the present format; once, when a format is new
    golden.py open         each of them, on a copy: are the answers still the same?

A directory is NAME.tar.xz, and NAME.json has questions and what was answered when it was made. It
is that of a node that was stopped, so its store has files, and then killed after more writes, so
its log has what the store has not.
"""
import json
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "system"))
from real_nodes import PROGRAM, Node, Redis, free_ports  # noqa: E402

FOR_EVER = "4102444800000"  # The year 2100, in milliseconds.
FIRST = [
    ["SET", "text", "hello"], ["SET", "binary \x00\xff\r\n", "\x00\x01\xfe\xff"],
    ["SET", "long", "x" * 100_000], ["SET", "empty", ""], ["SET", "", "of the empty key"],
    ["SET", "expires", "late", "PXAT", FOR_EVER], ["SET", "gone", "1"], ["INCRBY", "count", "41"],
    ["MSET", *(word for i in range(300) for word in (f"key:{i}", f"value {i}"))],
]
THEN = [
    ["SET", "text", "hello again"], ["INCR", "count"], ["DEL", "gone", "key:7"],
    ["APPEND", "long", "y"], ["SET", "only in the log", "1"],
]
QUESTIONS = [
    ["GET", "text"], ["GET", "binary \x00\xff\r\n"], ["STRLEN", "long"], ["GETRANGE", "long", "-2", "-1"],
    ["GET", "empty"], ["EXISTS", "empty"], ["GET", ""], ["PEXPIRETIME", "expires"], ["GET", "expires"],
    ["EXISTS", "gone"], ["GET", "count"], ["DBSIZE"], ["GET", "only in the log"],
    *(["GET", f"key:{i}"] for i in range(0, 300, 7)),
]


def start(folder):
    node = Node(1, folder, folder / "data", free_ports(3), [])
    node.start()
    node.wait_until_ready()
    return node


def make(name):
    with tempfile.TemporaryDirectory() as text:
        folder = pathlib.Path(text)
        for commands, end in ((FIRST, "terminate"), (THEN, "kill")):
            node = start(folder)
            client = Redis(node.resp)
            said = [client.ask(words) for words in commands]
            assert not any(each.startswith("-") for each in said), said
            answers = [[words, client.ask(words)] for words in QUESTIONS]
            getattr(node.process, end)()
            node.process.wait()
        subprocess.run(["tar", "--sparse", "--owner=0", "--group=0", "-cJf", HERE / f"{name}.tar.xz",
                        "-C", folder, "data"], check=True)
    (HERE / f"{name}.json").write_text("[\n" + ",\n".join(map(json.dumps, answers)) + "\n]\n")


def is_whole(data):
    """What those say who look inside while no node runs."""
    said = [subprocess.run([PROGRAM, part, "verify", data / part], stdout=subprocess.PIPE, text=True,
                           check=False) for part in ("log", "store")]
    print("".join(each.stdout for each in said if each.returncode != 0), end="")
    return all(each.returncode == 0 for each in said)


def open_one(archive):
    with tempfile.TemporaryDirectory() as text:
        folder = pathlib.Path(text)
        subprocess.run(["tar", "-xJf", archive, "-C", folder], check=True)
        answers = json.loads(archive.with_suffix("").with_suffix(".json").read_text())
        wrong = 0 if is_whole(folder / "data") else 1
        for _ in range(2):  # And once more what this version has made of it.
            node = start(folder)
            client = Redis(node.resp)
            for words, expected in answers:
                if (said := client.ask(words)) != expected:
                    print(f"{archive.name}: {words} is {said!r}, and was {expected!r}")
                    wrong += 1
            assert client.ask(["SET", "written by a later version", "1"]) == "+OK"
            assert client.ask(["DEL", "written by a later version"]) == ":1"
            node.process.terminate()
            wrong += node.process.wait(30) != 0
        return wrong == 0


def main():
    match sys.argv[1:]:
        case ["make", name]:
            make(name)
            return 0
        case ["open"]:
            archives = sorted(HERE.glob("*.tar.xz"))
            opened = [open_one(archive) for archive in archives]
            print(f"{sum(opened)} of {len(archives)} data directories open and say what they said")
            return 0 if archives and all(opened) else 1
    sys.exit(__doc__)


if __name__ == "__main__":
    sys.exit(main())
