#!/usr/bin/env python3
"""Deletes keys by a pattern in three real regions with several reactors. One deletion meets a clock
that is set back, and another the death of the home. Each must delete all old keys, and none that was written
after it began. Exit code 1 on failure.
"""
import contextlib
import json
import os
import pathlib
import pty
import re
import subprocess
import tempfile
import time

from real_nodes import PROGRAM, Redis, distkv, expect, http, must, says, start_regions, wait

KEYS = 2000


def connect(node):
    client = Redis(node.resp, patience=60)
    wait(f"{node.region} knows the keyspace", lambda: client.ask(["SELECT", "shop"]) == "+OK")
    client.ask(["CONSISTENCY", "strong"])
    return client


def write(client, prefix, numbers):
    """Returns the names of the keys, all of which a second region has by then."""
    keys = {f"{prefix}{number}" for number in numbers}
    client.send(*(["SET", key, "v"] for key in keys))
    answers = {client.read() for _ in keys}
    must(answers == {"+OK"}, f"a write has failed: {answers}")
    return keys


def keys_of(client, prefix):
    return set(client.ask(["KEYS", prefix + "*"])[1:])


def delete_page(client, prefix, cursor):
    """Returns the next cursor. It repeats the call where the guide says so."""
    said = []

    def is_answered():
        said[:] = [client.ask(["DELMATCH", prefix + "*", cursor, "DELETE", "COUNT", "200"])]
        must(isinstance(said[0], list) or said[0].startswith(("-TRYAGAIN", "-UNKNOWN")), said[0])
        return isinstance(said[0], list)

    wait("a page is deleted", is_answered)
    return said[0][2]


def delete_rest(client, prefix, cursor):
    while cursor != "0":
        cursor = delete_page(client, prefix, cursor)


def answer_at_terminal(node, prefix, answer):
    keyboard, terminal = pty.openpty()
    os.write(keyboard, answer + b"\n")
    words = [PROGRAM, "keyspace", "delete-keys", "shop", prefix + "*", "--at", f"127.0.0.1:{node.http}"]
    code = subprocess.run(words, stdin=terminal, stdout=terminal, stderr=terminal, timeout=60,
                          check=False).returncode
    shown = os.read(keyboard, 65536).decode()
    os.close(keyboard)
    os.close(terminal)
    must("would delete 3 keys" in shown and "Continue?" in shown, f"it did not ask: {shown}")
    return code


def question_and_audit(home):
    client = connect(home)
    keys = write(client, "asked:", range(3))

    def audited():
        entries = json.loads(http(home.http, "/v1/audit")[1])["entries"]
        return [entry["object"] for entry in entries if entry["what"] == "delmatch"]

    must(answer_at_terminal(home, "asked:", b"no") != 0, "the answer no is a success")
    expect("no deletes nothing, and is not audited", keys_of(client, "asked:") == keys and not audited())
    must(answer_at_terminal(home, "asked:", b"yes") == 0, "the deletion has failed")
    expect("yes deletes the keys", not keys_of(client, "asked:"))
    expect("the metric counts them",
           "\ndistkv_delmatch_deleted_keys_total 3\n" in http(home.http, "/metrics")[1])
    expect("one entry of the audit log names the keyspace and the pattern",
           re.fullmatch(r"in shop up to \d+: asked:\*", "\n".join(audited())))

    write(client, "asked:", range(3))
    start = delete_page(client, "other:", "0").split("@")[1]
    delete_rest(client, "asked:", f"0@{start}")
    expect("a cursor that was made by hand is audited too",
           not keys_of(client, "asked:") and f"in shop up to {start}: asked:*" in audited())


def pace_and_backup(home, folder):
    client = connect(home)
    write(client, "paced:", range(KEYS))
    kept = write(client, "kept:", range(5))
    (folder / "key").write_text(os.urandom(32).hex())
    place = f"{folder}/backups --key-file {folder}/key --keyspace shop"
    distkv(f"127.0.0.1:{home.http}", f"backup run {place}")

    # The pace is a lower bound for the time, so a busy machine cannot fail this.
    began = time.monotonic()
    said = says(home.http, "keyspace delete-keys shop paced:* --yes --rate 400")
    took = time.monotonic() - began
    expect(f"400 keys a second take their time ({took:.1f} s)", "Deleted 2,000 keys" in said and took > 4.5)

    expect("the next backup is incremental", "incremental" in says(home.http, f"backup run {place}"))
    distkv(f"127.0.0.1:{home.http}", f"restore {place} --as restored")
    must(client.ask(["SELECT", "restored"]) == "+OK", "nothing was restored")
    expect("its restore lacks the deleted keys, and has the others", keys_of(client, "") == kept)


def slow_clock(home, other):
    """By the wall clock of the home, the new keys are older than those that have to go."""
    client = connect(home)
    write(client, "clock:", range(KEYS))
    home.have("skewclock", -5000)
    deleter = connect(other)
    cursor = delete_page(deleter, "clock:", "0")
    fresh = write(connect(home), "clock:", range(KEYS - 100, KEYS + 100))
    delete_rest(deleter, "clock:", cursor)
    home.have("skewclock", 0)
    expect("a clock that is set back changes nothing", keys_of(client, "clock:") == fresh)


def failover(home, first, second):
    client = connect(home)
    write(client, "cart:", range(KEYS))
    deleter = connect(first)
    cursor = delete_page(deleter, "cart:", "0")
    fresh = write(client, "cart:", range(100))
    for _ in range(4):
        cursor = delete_page(deleter, "cart:", cursor)
    must(len(fresh) < len(keys_of(client, "cart:")) < KEYS, "the deletion is not half done")

    home.kill()
    client = connect(second)
    cursor = delete_page(client, "cart:", cursor)
    # Any partition may still be without a leader, and a SET may be repeated.
    for key in (f"cart:{number}" for number in range(KEYS - 50, KEYS + 50)):
        wait("the new home takes writes", lambda key=key: client.ask(["SET", key, "v"]) == "+OK")
        fresh.add(key)
    delete_rest(client, "cart:", cursor)
    expect("the cursor goes on at another node after a failover, and spares what either home has written",
           keys_of(client, "cart:") == fresh)


def main():
    os.environ["DISTKV_NODE_REACTORS"] = "2"
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        home, first, second = start_regions(stack, folder, 1, faults=("clock",))
        distkv(f"127.0.0.1:{home.http}", "keyspace create shop partitions=4 journal=1h --wait")
        wait("shop has a standby", lambda: "protected" in says(home.http, "keyspace describe shop"))
        question_and_audit(home)
        pace_and_backup(home, folder)
        slow_clock(home, first)
        failover(home, first, second)


if __name__ == "__main__":
    main()
