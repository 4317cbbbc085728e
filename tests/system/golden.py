#!/usr/bin/env python3
"""The program reads the data directories and backups in tests/golden. Exit code 1 on failure.

    tests/system/golden.py               checks each folder there
    tests/system/golden.py --make NAME   adds one, with this program; never replace that of a release

A folder has a data directory, an encrypted backup, and the answers that its program gave. Half of the
writes are in the store and the full backup. The rest are only in the log and the incremental backup.
"""
import contextlib
import json
import pathlib
import shlex
import sys
import tarfile
import tempfile

from real_nodes import ROOT, Node, Redis, distkv, expect, free_ports, must, wait

GOLDEN = ROOT / "tests" / "golden"
IN_2100 = 4_102_444_800
KEYSPACES = {"shop": "partitions=2 journal=30d audit=on", "carts": "partitions=1 mode=active regions=local",
             "likes": "partitions=1 mode=active regions=local journal=30d idempotency=regional",
             "small": "partitions=1 journal=30d database=16", "growing": "partitions=auto"}
# What the operator does after the writes of each half. Feature level 2 has added all of it.
ORDERS = {"1": ("keyspace set small partitions=2 --wait", "keyspace rename small large",
                "index create by_b --from likes --match hash* --field b", "cluster heal --after 1h"),
          "2": ("keyspace set large partitions=4 --wait",)}
# Each line has writes, and then the read that shows them. @ stands for the half.
ANYWHERE = f"""
SET text@ first; APPEND text@ second; GET text@
SET lives@ long EXAT {IN_2100}; EXPIRETIME lives@
SET gone@ soon; DEL gone@; EXISTS gone@
INCRBY count@ 7; GET count@
HSET hash@ a 1 b 2; HDEL hash@ a; HGETALL hash@
SADD set@ x y; SMISMEMBER set@ x y z
ZADD scores@ 1.5 ada -2 bob; ZRANGE scores@ 0 -1 WITHSCORES
RPUSH list@ a b c; LPOP list@; LRANGE list@ 0 -1
PFADD visitors@ a b c; PFCOUNT visitors@
"""
PRIMARY = f"""
HSET fields@ a 1; HEXPIREAT fields@ {IN_2100} FIELDS 1 a; HEXPIRETIME fields@ FIELDS 1 a
XADD stream@ 1-1 item tea; XRANGE stream@ - +
XGROUP CREATE stream@ packers 0; XREADGROUP GROUP packers ada STREAMS stream@ >; XPENDING stream@ packers
GEOADD places@ 8.68 50.11 frankfurt; GEOHASH places@ frankfurt
MULTI; SET {{a}}@ 1; SET {{b}}@ 2; EXEC; MGET {{a}}@ {{b}}@
EAPPEND account@ 0 open-1 opened Ada; EREAD account@ 1
RESERVATION STOCK seats@ 5; RESERVE seats@ order 3; RESERVATION COMMIT seats@ order; RESERVATION AUDIT seats@
ACL SETUSER user@ on >secret ~text* +get; ACL DRYRUN user@ GET text
"""
# Feature level 2 has added a user's own keyspace, level and rate, the time at which a consumer last took an
# entry, and long answers in the log. In an active keyspace, it has added lives and idempotency keys.
PRIMARY_AT_LEVEL_2 = f"""
ACL SETUSER app@ on >secret keyspace=shop level=strong maxrequests=100 ~* +get; ACL GETUSER app@
XREADGROUP GROUP packers bob STREAMS stream@ >; XINFO STREAM stream@ FULL
RPUSH long@ {"x" * 5000} short; LPOP long@; LRANGE long@ 0 -1
"""
ACTIVE_AT_LEVEL_2 = f"""
SET again@ 1 EXAT {IN_2100}; DEL again@; INCR again@; EXPIRETIME again@
IDEMPOTENT {{once@}}key INCR {{once@}}; IDEMPOTENT {{once@}}key INCR {{once@}}; GET {{once@}}
"""
SCRIPTS = (("shop", ANYWHERE + PRIMARY + PRIMARY_AT_LEVEL_2), ("carts", ANYWHERE),
           ("likes", ANYWHERE + ACTIVE_AT_LEVEL_2), ("16", ANYWHERE), ("growing", ANYWHERE))


def start(stack, folder, data):
    node = Node(1, folder, data, free_ports(3), [])
    node.config.write_text(node.config.read_text().replace("[cluster]\n", "[cluster]\npartitions = 2\n"))
    node.set_reactors(2)
    node.start()
    stack.callback(node.kill)
    node.wait_until_ready()
    return node


def client_in(node, keyspace):
    client = Redis(node.resp)
    wait(f"{keyspace} is there", lambda: client.ask(["SELECT", keyspace]) == "+OK")
    return client


def write_half(node, half, scripts=(("shop", ANYWHERE + PRIMARY), ("carts", ANYWHERE))):
    """Yields the keyspace, the words and the answer of each read."""
    for keyspace, lines in scripts:
        client = client_in(node, keyspace)
        for line in filter(None, lines.replace("@", half).splitlines()):
            for words in line.split("; "):
                said = client.ask(shlex.split(words))
                must(said[0] != "-", f"{words}: {said}")
            yield [keyspace, words, said]


def make(stack, folder, into):
    node = start(stack, folder, folder / "data")
    at = f"127.0.0.1:{node.http}"
    (folder / "key").write_text("0123456789abcdef" * 4)
    back_up = f"backup run {folder}/backup --key-file {folder}/key"
    for name, settings in KEYSPACES.items():
        distkv(at, f"keyspace create {name} {settings}")
    answers = list(write_half(node, "1", SCRIPTS))
    for words in (*ORDERS["1"], back_up):
        distkv(at, words)
    node.stop_and_count()
    node.start()
    node.wait_until_ready()
    answers += write_half(node, "2", SCRIPTS)
    for words in (*ORDERS["2"], back_up):
        distkv(at, words)
    node.kill()
    into.mkdir(parents=True)
    with tarfile.open(into / "files.tar.xz", "w:xz") as archive:
        for name in ("data", "backup", "key"):
            archive.add(folder / name, name, filter=lambda file: None if "/LOG" in file.name else file)
    (into / "answers.jsonl").write_text("".join(json.dumps(each) + "\n" for each in answers))


def check_answers(node, answers, what):
    clients = {keyspace: client_in(node, keyspace) for keyspace, _, _ in answers}
    for keyspace, words, wanted in answers:
        said = clients[keyspace].ask(shlex.split(words))
        must(said == wanted, f"{what}: {words} in {keyspace} says {said}, not {wanted}")
    expect(f"{what} gives {len(answers)} answers as before, and takes writes",
           all(client.ask(["INCR", "count1"]) == ":8" for client in clients.values()))


def check(stack, folder, golden):
    with tarfile.open(golden / "files.tar.xz") as archive:
        archive.extractall(folder)
    answers = [json.loads(line) for line in (golden / "answers.jsonl").read_text().splitlines()]
    check_answers(start(stack, folder, folder / "data"), answers, f"the data directory of {golden.name}")
    empty = start(stack, folder, folder / "empty")
    distkv(f"127.0.0.1:{empty.http}", f"restore {folder}/backup --key-file {folder}/key")
    check_answers(empty, answers, f"the backup of {golden.name}")


def main():
    must(len(sys.argv) == 1 or len(sys.argv) == 3 and sys.argv[1] == "--make", __doc__)
    jobs = [(make, GOLDEN / sys.argv[2])] if sys.argv[1:] else [(check, each) for each in GOLDEN.iterdir()]
    for job, golden in jobs:
        with contextlib.ExitStack() as stack:
            job(stack, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), golden)


if __name__ == "__main__":
    main()
