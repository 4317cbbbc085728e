#!/usr/bin/env python3
"""Backs up real nodes, restores them, and compares. Arguments name the cases to run, in order.
SEED chooses where runs are killed. Exit code 1 on failure.
"""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import select
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

from real_nodes import (PROGRAM, ROOT, Redis, distkv, expect, free_ports, http, is_free, must, run,
                        start_nodes, start_regions, wait)

ACCOUNTS = 20
READ = {"+string": ["GET"], "+hash": ["HGETALL"], "+set": ["SMEMBERS"], "+list": ["LRANGE", "0", "-1"],
        "+zset": ["ZRANGE", "0", "-1", "WITHSCORES"], "+stream": ["XRANGE", "-", "+"]}
RANDOM = random.Random(int(os.environ.get("SEED", "1")))


def at(node):
    return f"127.0.0.1:{node.http}"


def start(words, node=None):
    return subprocess.Popen([PROGRAM, *words.split(), "--json", *(["--at", at(node)] if node else [])],
                            text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)


def finish(process):
    """Returns the answer, with what was said beside it as "notes"."""
    out, err = process.communicate()
    return {**json.loads(out), "notes": err}


def tried(words, node=None):
    return finish(start(words, node))


def done(words, node=None):
    answer = tried(words, node)
    must("error" not in answer, f"{words}: {answer}")
    return answer


def connect(node, keyspace):
    client = Redis(node.resp, patience=60)
    wait(f"{keyspace} is selected", lambda: client.ask(["SELECT", keyspace]) == "+OK")
    return client


def ask_all(client, commands):
    answers = []
    for first in range(0, len(commands), 200):
        client.send(*commands[first:first + 200])
        answers += [client.read() for _ in commands[first:first + 200]]
    errors = [each for each in answers if isinstance(each, str) and each.startswith("-")]
    must(not errors, f"a command has failed: {errors[:1]}")
    return answers


def dump(node, keyspace):
    """Returns the type, the expiry and the value of each key."""
    client = connect(node, keyspace)
    keys = sorted(set(client.ask(["KEYS", "*"])[1:]))
    types = ask_all(client, [["TYPE", key] for key in keys])
    expiries = ask_all(client, [["PEXPIRETIME", key] for key in keys])
    reads = [["PFCOUNT"] if key.endswith("visitors") else READ[kind] for key, kind in zip(keys, types)]
    values = ask_all(client, [[name, key, *more] for key, (name, *more) in zip(keys, reads)])
    unordered = {"+set": sorted, "+hash": lambda value: sorted(zip(value[1::2], value[2::2]))}
    return {key: (kind, expiry, unordered.get(kind, lambda same: same)(value))
            for key, kind, expiry, value in zip(keys, types, expiries, values)}


def expect_same(what, one, other):
    for key in {*one, *other}:
        must(one.get(key) == other.get(key), f"{what}: {key}: {one.get(key)!r:.200}, {other.get(key)!r:.200}")
    expect(f"{what}: {len(one)} keys are equal", one)


def noise(size):
    return "v" + RANDOM.randbytes(size - 1).decode("latin-1")


def write_all_types(client, prefix):
    ask_all(client, [line.replace("@", prefix).split() for line in """
        SET @plain hello,SET @brief hello EX 5000,INCRBY @counter 7,INCRBYFLOAT @float 1.5,
        HSET @hash z 1 a 2,HINCRBY @hash n 3,EXPIRE @hash 6000,SADD @set a b c,SREM @set b,
        RPUSH @list a b c,LPUSH @list z,LINSERT @list BEFORE b x,ZADD @zset 1.5 a -inf b,
        ZINCRBY @zset 2 a,PFADD @visitors a b c,SETBIT @bits 100 1,GEOADD @places 13.4 52.5 berlin,
        XADD @stream * f v,XADD @stream * f w,SET @gone 1,DEL @gone,SET @changes 1,DEL @changes,
        SADD @changes 1,SET @stays 1 EX 100,PERSIST @stays""".split(",")])


def transfer(node, stop, acknowledged):
    """Moves money between partitions. Each transfer also writes its number to a list."""
    client = connect(node, "shop")
    for number in range(1, 1_000_000):
        payer, payee = random.sample(range(ACCOUNTS), 2)
        client.send(["MULTI"], ["DECRBY", f"account:{payer}", "7"], ["INCRBY", f"account:{payee}", "7"],
                    ["RPUSH", "log", str(number)], ["INCR", "transfers"],
                    ["HSET", "large", f"field:{number * 7 % 30_000}", str(number)], ["EXEC"])
        if isinstance([client.read() for _ in range(7)][-1], list):
            acknowledged.append(str(number))
        if stop.is_set():
            return


def relay(stack, node, after, act):
    """Returns an address that leads to the node's HTTP port. When that many bytes have come back, it calls
    `act` before it passes on more. A backup is over too soon to be caught by watching its files."""
    passed = 0

    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            nonlocal passed
            with socket.create_connection(("127.0.0.1", node.http)) as far, contextlib.suppress(OSError):
                other = {far: self.request, self.request: far}
                while piece := (side := select.select(other, [], [])[0][0]).recv(1 << 16):
                    earlier, passed = passed, passed + len(piece) * (side is far)
                    if earlier < after <= passed:
                        act()
                    other[side].sendall(piece)

    server = stack.enter_context(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    stack.callback(server.shutdown)
    return f"127.0.0.1:{server.server_address[1]}"


def under_load(stack, folder):
    nodes, (small,) = start_nodes(stack, 3), start_nodes(stack, 1)
    distkv(at(nodes[0]), "keyspace create shop partitions=8 journal=1h")
    client = connect(nodes[0], "shop")
    write_all_types(client, "base:")
    ask_all(client, [["SET", "base:huge", noise(16 << 20)], ["SEQUENCE", "invoices"],
                     ["LOCK", "early", "900000"], ["RESERVATION", "STOCK", "seats", "5"],
                     ["XGROUP", "CREATE", "base:stream", "workers", "0"],
                     ["XREADGROUP", "GROUP", "workers", "ada", "COUNT", "1", "STREAMS", "base:stream", ">"],
                     *(["SET", f"account:{i}", "100"] for i in range(ACCOUNTS)),
                     *(f"HSET large {' '.join(f'field:{j} {j:040}' for j in range(i, i + 1000))}".split()
                       for i in range(0, 30_000, 1000))])
    stop, acknowledged = threading.Event(), []
    pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor())
    load = pool.submit(transfer, nodes[0], stop, acknowledged)
    stack.callback(stop.set)
    wait("the load runs", lambda: len(acknowledged) > 20)
    before = list(acknowledged)
    way = relay(stack, nodes[0], after=1 << 20, act=nodes[2].kill)
    first = done(f"backup run {folder} --keyspace shop --at {way}")["keyspaces"][0]
    expect("a node dies during the backup", nodes[2].process.poll() is not None)
    count = len(acknowledged)
    wait("the load goes on", lambda: len(acknowledged) > count + 20)
    write_all_types(client, "journal:")
    ask_all(client, [["SET", "journal:huge", noise(16 << 20)], ["SEQUENCE", "invoices"],
                     ["LOCK", "late", "900000"], ["RESERVE", "seats", "order", "2"],
                     ["IDEMPOTENT", "once", "INCR", "paid"],
                     ["RENAME", "base:list", "renamed"], ["LTRIM", "renamed", "1", "-2"],
                     ["XREADGROUP", "GROUP", "workers", "bob", "STREAMS", "base:stream", ">"]])
    stop.set()
    load.result()
    second = done(f"backup run {folder} --keyspace shop", nodes[1])["keyspaces"][0]
    expect("the second run is incremental, at another node", first["full"] and not second["full"])

    done(f"backup verify {folder} --deep")
    notes = done(f"restore {folder} --as early --moment {first['until']}", small)["notes"]
    expect("a restore says that sequences go back", "given out again" in notes)
    early = {key: value for key, (_, _, value) in dump(small, "early").items()}
    expect("the moment has all that was acknowledged before", set(before) <= set(early["log"]))
    expect("it has nothing later", acknowledged[-1] not in early["log"] and "journal:plain" not in early)
    expect("it has only whole transactions", int(early["transfers"]) == len(early["log"]) - 1 and
           sum(int(early[f"account:{i}"]) for i in range(ACCOUNTS)) == 100 * ACCOUNTS)
    done(f"restore {folder}", small)
    expect_same("restored into a cluster of one node", dump(nodes[0], "shop"), dump(small, "shop"))
    expect("the sequence repeats no number",
           int(connect(small, "shop").ask(["SEQUENCE", "invoices"])[1:]) > 2)
    hidden = [["XPENDING", "base:stream", "workers"], ["XINFO", "GROUPS", "base:stream"],
              ["LOCK", "early", "1"], ["LOCK", "late", "1"], ["RESERVATION", "AUDIT", "seats"],
              ["IDEMPOTENT", "once", "INCR", "paid"], ["GET", "paid"]]
    expect("consumer groups, locks, reservations and idempotency keys go on",
           ask_all(client, hidden) == ask_all(connect(small, "shop"), hidden))


def changing_mode(stack, folder):
    home, _, far = start_regions(stack, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), 1)
    distkv(at(home), "keyspace create carts partitions=1 mode=active")
    ask_all(connect(home, "carts"), [["SADD", "cart", "tea"]])
    far.kill()
    http(home.http, "/v1/keyspaces/carts/mode?forced=true", b'{"mode":"primary"}')
    # The only partition is still active, so the backup follows the journal of one region.
    expect("a change of mode that waits for a dead region prevents no backup of one moment",
           "no single moment" not in done(f"backup run {folder} --keyspace carts", home)["notes"])
    done(f"restore {folder} --as copy", home)
    expect_same("its restore", dump(home, "carts"), dump(home, "copy"))


def killed_once(words, node, longest):
    """Returns whether it was killed before it had ended."""
    process = start(words, node)
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(RANDOM.uniform(0, longest))
    process.kill()
    said = process.communicate()
    must(process.returncode in (0, -9) or "before" in said[0], f"{words}: {said}")
    return process.returncode == -9


def timed(words, node):
    began = time.monotonic()
    done(words, node)
    return time.monotonic() - began


def killed(stack, folder):
    """The keyspace has no journal at first, so each run lends it one."""
    node, = start_nodes(stack, 1)
    distkv(at(node), "keyspace create shop partitions=4")
    client = connect(node, "shop")
    ask_all(client, [["SET", f"key:{i}", noise(10_000)] for i in range(1500)])
    backup = f"backup run {folder} --keyspace shop --keep 0s"
    took = timed(backup, node)
    for journal in ("0s", "1h"):
        distkv(at(node), f"keyspace set shop journal={journal}")
        kills = 0
        while kills < 6:
            ask_all(client, [["SET", f"key:{RANDOM.randrange(1500)}", noise(10_000)], ["RPUSH", "log", "x"]])
            kills += killed_once(backup + RANDOM.choice(["", " --full"]), node, took)
            done(f"backup verify {folder}")
        done(backup, node)
        expect(f"killed runs leave sound backups, and journal={journal}",
               done("keyspace describe shop", node)["journal"] == journal)
    expect("what they have left is pruned",
           sum(done(f"backup verify {folder}")[count] for count in ("files", "backups")) ==
           len(list(folder.glob("keyspaces/shop/*"))))  # Each backup has a receipt.
    took = timed(f"restore {folder} --as whole", node)
    kills = sum(killed_once(f"restore {folder} --as copy", node, took / 2) for _ in range(6))
    answer = tried(f"restore {folder} --as copy", node)
    expect("a killed restore goes on", kills > 0 and "before" in answer.get("error", "before"))
    expect_same("after killed restores", dump(node, "shop"), dump(node, "copy"))

    expect("a restore overwrites nothing", "is not empty" in tried(f"restore {folder}", node)["error"])
    victim = sorted(folder.glob("keyspaces/shop/*.data"))[-1]
    victim.write_bytes(victim.read_bytes()[:-1])
    expect("a damaged backup changes nothing",
           "is damaged" in tried(f"restore {folder} --as bad", node)["error"] and
           "error" in tried("keyspace describe bad", node))
    done(f"backup run {folder} --keyspace shop --full", node)
    done(f"restore {folder} --as mended", node)
    expect_same("a new base replaces the damaged backup", dump(node, "shop"), dump(node, "mended"))
    sorted(folder.glob("keyspaces/shop/*.data"))[-1].unlink()
    expect("a lost file begins a new base", "is missing" in done(backup, node)["notes"])
    distkv(at(node), "keyspace set shop journal=0s")
    wait("the journal is off", lambda: client.ask(["FEED", "FROM", "now"])[0] == "-")
    ask_all(client, [["SET", "in the gap", "1"]])
    distkv(at(node), "keyspace set shop journal=1h")
    expect("so does a gap in the journal", "needs a new base" in done(backup, node)["notes"])


def archived(stack, folder):
    """A stream is archived and recalled by programs that are killed, and moves to another keyspace."""
    node, = start_nodes(stack, 1)
    distkv(at(node), "keyspace create shop journal=1h")
    client = connect(node, "shop")
    appends = [["EAPPEND", "s", "ANY", *(word for i in range(first, first + 500)
                                         for word in (str(i), "paid", noise(300)))]
               for first in range(0, 20_000, 500)]
    versions = ask_all(client, appends)
    whole = dump(node, "shop")
    (folder / "key").write_text(os.urandom(32).hex())
    place = f"{folder} --key-file {folder / 'key'} --keyspace"
    archive, recall = f"stream archive s --force --backup {place}", f"stream recall s --backup {place}"
    expect("a place without a backup gets no events",
           "no finished backup" in tried(f"{archive} shop", node)["error"])
    done(f"backup run {place} shop", node)
    expect("nor one with another key",
           "key" in tried(f"stream archive s --force --backup {folder} --keyspace shop", node)["error"])
    ask_all(client, ["ACL SETUSER app on >pw ~* +@all -@admin +admin|keyspace".split()])
    (folder / "secret").write_text("pw")
    expect("it needs the right", "epack" in tried(
        f"{archive} shop --user app --password-file {folder / 'secret'}", node)["error"])
    took = timed(f"{archive} shop --until 10000", node)
    kills = 0
    while kills < 12:
        kills += killed_once(f"{RANDOM.choice([archive, recall])} shop", node, took)
    expect("killed runs go on", done(f"{archive} shop", node)["archived"] == 20_000 and
           ask_all(client, [["XLEN", "s"]]) == [":0"])
    code, _, said = exported(node, "--keyspace shop")
    expect("an export says what it lacks, and fails", code == 1 and "lacks its archived" in said)
    expect("repeats get their first answers", ask_all(client, appends) == versions)
    done(f"backup run {place} shop", node)
    done(f"restore {place} shop --as by_journal", node)
    done(f"backup run {place} shop --full --keep 0s", node)
    done(f"restore {place} shop --as by_base", node)
    done(f"backup verify {place} shop --deep")
    for keyspace in ("by_journal", "by_base"):
        expect("a restore knows what is archived", done(f"{recall} {keyspace}", node)["events"] == 20_000)
        expect_same("recalled after pruning", whole, dump(node, keyspace))
    last = folder / "events" / f"{client.ask(['EPACK', 's', '0'])[4]}.pack"
    last.write_bytes(last.read_bytes()[:-1])
    expect("a damaged pack is named", last.name in tried(f"{recall} shop", node)["error"] and
           last.name in tried(f"backup verify {place} shop")["notes"])
    last.unlink()
    expect("so is a missing one", last.name in tried(f"{archive} shop", node)["error"] and
           last.name in tried(f"backup verify {place} shop")["notes"])


def settings_of(node, keyspace):
    words = json.loads(http(node.http, f"/v1/keyspaces/{keyspace}/settings")[1])["settings"]
    return {word for word in words if not word.startswith(("home=", "regions="))}


def whole_cluster(stack, folder):
    """Three regions with an active keyspace go into one node, whose operator has a password."""
    nodes, (small,) = start_regions(stack, folder, 1), start_nodes(stack, 1)
    merge, secret, place = folder / "merge.lua", folder / "secret", folder / "place"
    merge.write_text("function merge(key, values) return values[1] end")
    distkv(at(nodes[0]), f"keyspace create carts partitions=2 mode=active merge=lua:{merge}")
    distkv(at(nodes[0]), "keyspace create risky partitions=2 regions=asia-pac,eu-west journal=1h "
                         "acknowledge=async failover=manual")
    distkv(at(nodes[0]), "keyspace set default history=1h maxmemory=1gb")
    for keyspace in ("default", "carts", "1"):
        write_all_types(connect(nodes[0], keyspace), keyspace)
    ask_all(connect(nodes[0], "carts"), [["FLAG", "ENABLE", "open"], ["BCOUNTER", "INCRBY", "seats", "10"],
                                         ["BCOUNTER", "DECRBY", "seats", "3"]])
    ask_all(connect(nodes[0], "default"), [
        ["FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('seven', function() return 7 end)"],
        "ACL SETUSER ada on >pw ~* +get".split(), "ACL SETUSER ops on >old ~* +@all".split(),
        "ACL SETUSER saver on >pw %R~* +admin|keyspace +admin|cluster +admin|monitor".split()])
    secret.write_text("pw")
    backup = f"backup run {place} --user saver --password-file {secret}"
    expect("the users need a right of their own", "+acl|list" in tried(backup, nodes[0])["error"])
    ask_all(connect(nodes[0], "default"), ["ACL SETUSER saver +acl|list".split()])
    notes = done(backup, nodes[0])["notes"]
    expect("an active keyspace is copied", "of no single moment" in notes and "its conflict log" in notes)
    done(f"backup verify {place} --deep")

    ask_all(connect(small, "default"), ["ACL SETUSER ops on >pw ~* +@all".split(),
                                        "ACL SETUSER deputy on >pw ~* +@all -acl".split()])
    restore = f"restore {place} --password-file {secret} --user"
    expect("no user is made without that right", "+acl|setuser" in tried(f"{restore} deputy", small)["error"])
    notes = done(f"{restore} ops", small)["notes"]
    expect("it says what differs", "user ops stays" in notes and "risky does without regions" in notes)
    expect("it may be run again", "stays as it is" in done(f"{restore} ops", small)["notes"])
    copy = connect(small, "carts")
    expect("flags and escrow counters are there",
           ask_all(copy, [["FLAG", "GET", "open"], ["BCOUNTER", "GET", "seats"]]) == [":1", ":7"])
    for node in (nodes[0], small):
        ask_all(connect(node, "carts"), [["DEL", "open"]])
    for keyspace in ("default", "carts", "1"):
        expect_same(keyspace, dump(nodes[0], keyspace), dump(small, keyspace))
    for keyspace in ("default", "carts"):
        one, other = settings_of(nodes[0], keyspace), settings_of(small, keyspace)
        expect(f"{keyspace} has its settings {one ^ other or ''}", one == other)
    expect("functions and users are there",
           ask_all(copy, [["FCALL", "seven", "0"], ["AUTH", "ada", "pw"]]) == [":7", "+OK"])

    backup = f"backup run {place} --keyspace risky"
    distkv(at(nodes[0]), "region pause eu-west --keyspace risky")
    ask_all(connect(nodes[2], "risky"), [["SET", "lost", "1"]])
    done(backup, nodes[2])
    nodes[2].kill()
    distkv(at(nodes[0]), "region resume eu-west --keyspace risky")
    wait("the home is silent", lambda: '"forced"' in http(nodes[1].http, "/v1/regions/asia-pac/failover")[1])
    distkv(at(nodes[1]), "failover run asia-pac --keyspace risky")
    ask_all(connect(nodes[1], "risky"), [["SET", "after", "1"]])
    expect("a failover with loss begins a new base",
           "its region may have lost" in done(backup, nodes[1])["notes"])
    done(f"restore {place} --keyspace risky --as survivor", small)
    expect("which lacks the lost write", list(dump(small, "survivor")) == ["after"])


def exported(node, words):
    """Returns the exit code, the commands and the messages."""
    ran = subprocess.run([PROGRAM, "export", *words.split(), "--at", at(node)],
                         capture_output=True, check=False)
    return ran.returncode, ran.stdout.decode("latin-1"), ran.stderr.decode()


def only_region(node):
    return json.loads(http(node.http, "/v1/regions")[1])["regions"][0]["name"]


def set_mode(node, keyspace, mode):
    distkv(at(node), f"keyspace set {keyspace} mode={mode} --yes")


def older_cluster(stack, folder):
    """A cluster at feature level 1 knows no partitions=auto. The restore gives up that, and no more."""
    def regions(name):
        (folder / name).mkdir()
        return start_regions(stack, folder / name, 1)[0]

    node = regions("new")
    distkv(at(node), "keyspace create shop regions=eu-west,us-east --wait")
    done(f"backup run {folder / 'place'} --keyspace shop", node)
    os.environ["DISTKV_CLUSTER_FEATURE_LEVEL_MAX"] = "1"
    old = regions("old")
    del os.environ["DISTKV_CLUSTER_FEATURE_LEVEL_MAX"]
    notes = done(f"restore {folder / 'place'}", old)["notes"]
    expect("it says what differs", notes.count("does without") == 1 and "without partitions=auto" in notes)
    expect("the regions stay", done("keyspace describe shop", old)["regions"] == ["eu-west", "us-east"])


def omitted(stack, folder):
    """One key has siblings that are too large for a backup."""
    (node,), (new,) = start_nodes(stack, 1), start_nodes(stack, 1)
    distkv(at(node),
           f"keyspace create carts partitions=2 mode=active merge=siblings regions={only_region(node)}")
    client = connect(node, "carts")
    for key, values in {"bid": ["70", "50"], "huge": ["a" * (5 << 20), "b" * (5 << 20)]}.items():
        context = client.ask(["SIBLINGS", "GET", key])[-1]
        ask_all(client, [["SIBLINGS", "SET", key, value, context] for value in values])
    ask_all(client, [["SET", "plain", "1"], ["BCOUNTER", "INCRBY", "seats", "9"], ["FLAG", "ENABLE", "open"]])
    expect("a run names what it omits", 'lacks key "huge"' in tried(f"backup run {folder}", node)["error"])
    expect("and counts as no backup", client.ask(["LASTSAVE"]) == ":0")
    expect("verify names it too", '"huge"' in done(f"backup verify {folder} --deep")["notes"])
    notes = done(f"restore {folder}", new)["notes"]
    expect("a restore says what it lacks and forgets", '"huge"' in notes and "forget all sales" in notes)
    bid, *rest = ask_all(connect(new, "carts"),
                         [["SIBLINGS", "GET", "bid"], ["DBSIZE"], ["BCOUNTER", "GET", "seats"]])
    expect("all else is saved", "70" in str(bid) and "50" in str(bid) and rest == [":3", ":9"])
    code, commands, said = exported(node, "--keyspace carts")
    expect("an export names what Redis cannot hold, and goes on",
           code == 1 and "plain" in commands and all(f'"{key}"' in said for key in ("bid", "huge", "open")))

    distkv(at(node), "keyspace set carts merge=last-writer")
    set_mode(node, "carts", "primary")
    distkv(at(node), "keyspace set carts journal=1h")
    backup = f"backup run {folder} --keyspace carts"
    expect("a later run does not hide the gap",
           all('siblings of key "huge"' in tried(backup, node)["error"] for _ in range(2)))
    ask_all(client, [["DEL", "huge"]])
    done(backup, node)
    distkv(at(node), "keyspace create twin partitions=2 journal=1h")
    done(f"backup run {folder} --keyspace twin", node)
    done(f"restore {folder} --keyspace carts --as twin", node)
    expect("restored siblings can be replaced", ask_all(connect(node, "twin"), [
        ["APPEND", "bid", "0"], ["GET", "bid"], ["DEL", "bid"], ["EXISTS", "bid"]
    ]) == [":3", "500", ":1", ":0"])
    done(f"backup run {folder} --keyspace twin", node)
    done(f"restore {folder} --keyspace twin", new)
    ask_all(connect(new, "twin"), [["FLUSHDB"]])
    distkv(at(new), f"keyspace set twin journal=0s regions={only_region(new)}")
    set_mode(new, "twin", "active")
    expect("an escrow counter outlasts primary keyspaces",
           connect(new, "twin").ask(["BCOUNTER", "DECRBY", "seats", "9"]) == ":0")

    for mode in ("primary", "active"):
        if mode == "primary":
            set_mode(new, "twin", mode)
        else:
            done(f"backup run {folder} --keyspace twin --take-over", new)
        ask_all(connect(new, "twin"), [["FLUSHDB"]])
        done(f"restore {folder} --keyspace twin", new)
        distkv(at(new), "keyspace set twin journal=0s")
        set_mode(new, "twin", "active")
        expect(f"a restore undoes FLUSHDB in mode {mode}, and keeps the sales", ask_all(
            connect(new, "twin"), [["GET", "plain"], ["BCOUNTER", "GET", "seats"]]) == ["1", ":0"])


def damaged_stream(stack, _folder):
    """A fill brings a stream with an element of no known kind."""
    def sized(text):
        return bytes([len(text)]) + text

    node, = start_nodes(stack, 1)
    distkv(at(node), "keyspace create logs partitions=1 access=closed")
    # The layouts are those of model/journal.h and commands/copies/fill.h.
    stream = 11
    change = bytes(9) + sized(b"bad") + bytes([0, 0, stream, 1, 0, 1])
    change += sized(b"?") + b"\1" + sized(b"?") + bytes(5)
    fill = bytes([1, 1, 0, 1, 1, 1, 3]) + sized(b"writepiece") + sized(b"bad") + sized(change)
    urllib.request.urlopen(f"http://{at(node)}/v1/copies/logs", fill, timeout=40).close()
    distkv(at(node), "keyspace set logs access=readwrite")
    ask_all(connect(node, "logs"), [["XADD", f"good{n}", "*", "a", "b"] for n in range(20)])
    code, commands, said = exported(node, "--keyspace logs")
    expect("an export names a damaged stream", code == 1 and 'Key "bad" is left out' in said)
    expect("and has all others", commands.count("XSETID") == 20 and "20 keys" in said)


def second_place(stack, folder):
    node, = start_nodes(stack, 1)
    distkv(at(node), "keyspace create shop partitions=1 journal=1h")
    ask_all(connect(node, "shop"), [["EAPPEND", "s", "ANY", str(i), "paid", "5"] for i in range(6)])
    first, second = (f"{folder / name} --keyspace shop" for name in ("first", "second"))
    for place in (first, second):
        done(f"backup run {place}", node)
    for until in (2, 4, 6):
        done(f"stream archive s --force --until {until} --backup {first}", node)
    expect("each run to a second place names the events that it lacks", all(
        'archived events of "s"' in tried(f"backup run {second}", node).get("error", "") for _ in range(2)))
    done(f"backup run {second} --events-from {folder / 'first'}", node)
    done(f"restore {second} --as copy", node)
    expect("it can copy them",
           done(f"stream recall s --backup {folder / 'second'} --keyspace copy", node)["events"] == 6)


def shared_place(stack, folder):
    (one,), (other,) = start_nodes(stack, 1), start_nodes(stack, 1)
    backup = f"backup run {folder} --keep 0s"
    done(backup, one)
    files = set(folder.rglob("*"))
    expect("a second cluster is refused, and changes no file",
           "another cluster" in tried(backup, other).get("error", "") and files == set(folder.rglob("*")))
    done(f"{backup} --take-over", other)
    done(backup, other)
    expect("after it has taken over, the first is refused", "another cluster" in tried(backup, one)["error"])
    max(folder.glob("cluster/*.manifest")).unlink()
    expect("a restore notices a lost manifest",
           "manifest is gone" in tried(f"restore {folder}", one)["error"])


def start_family(node):
    distkv(at(node), "keyspace create shop partitions=2 journal=1h")
    distkv(at(node), "keyspace create items parent=shop prefix=item: partitions=2 journal=1h")
    distkv(at(node),
           f"keyspace create eu parent=shop prefix=eu: partitions=2 journal=1h allow={only_region(node)}")
    client = connect(node, "shop")
    ask_all(client, [["MSET", "note", "hello", "item:tea", "3", "eu:anna", "Berlin"]])
    return client


def children(stack, folder):
    node, = start_nodes(stack, 1)
    client = start_family(node)
    for script in ("redis.call('keys', '*')",
                   "redis.call('get', 'a'), redis.call('get', 'b'), redis.call('dbsize')"):
        expect("a script gets no list that lacks the children",
               "with children" in client.ask(["EVAL", f"return {{{script}}}", "0"]))
    whole = dump(node, "shop")
    backup = f"backup run {folder} --keyspace shop --region {only_region(node)}"
    done(backup, node)
    ask_all(client, [["FLUSHDB"]])
    done(f"restore {folder}", node)
    expect_same("a parent's backup undoes FLUSHDB", whole, dump(node, "shop"))
    expect("verify covers the children", done(f"backup verify {folder} --keyspace shop")["backups"] == 3)
    distkv(at(node), "keyspace rename items goods")
    ask_all(client := connect(node, "shop"), [["FLUSHDB"]])
    done(f"restore {folder} --keyspace shop", node)
    expect_same("also for a child that has been renamed", whole, dump(node, "shop"))
    distkv(at(node), "keyspace rename goods items")
    client = connect(node, "shop")
    before = done(backup, node)["keyspaces"][0]["until"]
    distkv(at(node), "keyspace drop items --yes")
    expect("a child alone is not given to whatever has its parent's name",
           "create items parent=shop" in tried(f"restore {folder} --keyspace items", node)["error"])
    distkv(at(node), "keyspace create late parent=shop prefix=late: partitions=1")
    ask_all(client, [["SET", "late:news", "1"], ["SET", "item:rice", "2"]])
    done(backup, node)
    done(f"restore {folder} --keyspace shop --as then --moment {before}", node)
    expect_same("a moment has the children of its time", whole, dump(node, "then"))
    expect("they keep their pins", f"allow={only_region(node)}" in settings_of(node, "then.eu"))
    distkv(at(node), f"keyspace set shop journal=0s regions={only_region(node)}")
    set_mode(node, "shop", "active")
    distkv(at(node), "keyspace set shop merge=siblings")
    done(backup, node)
    done(f"restore {folder} --keyspace shop --as now", node)
    expect_same("an active parent gets its children", dump(node, "shop"), dump(node, "now"))
    one, other = settings_of(node, "shop"), settings_of(node, "now")
    expect(f"and its settings {one ^ other or ''}", one == other)


def later_child(stack, folder):
    node, = start_nodes(stack, 1)
    distkv(at(node), "keyspace create shop partitions=2")
    ask_all(client := connect(node, "shop"), [["SET", "eu:anna", "Berlin"]])
    done(f"backup run {folder} --keyspace shop", node)
    ask_all(client, [["FLUSHDB"]])
    distkv(at(node), "keyspace create eu parent=shop prefix=eu: partitions=1")
    expect("a restore names the key that a later child would take",
           '"eu:anna", which a prefix' in tried(f"restore {folder}", node)["error"])
    expect("and leaves the parent open", client.ask(["SET", "note", "hello"]) == "+OK")


def renamed(stack, folder):
    """Names change after the backup of the whole cluster. Then only those keyspaces are saved."""
    (node,), (new,) = start_nodes(stack, 1), start_nodes(stack, 1)
    for name, user in ("a", "alice"), ("b", "bob"):
        distkv(at(node), f"keyspace create {name} journal=1h")
        ask_all(connect(node, name), [["SET", "secret", user],
                                      f"ACL SETUSER {user} on >pw keyspace={name} ~* +get".split()])
    for parent in "p", "q":
        distkv(at(node), f"keyspace create {parent} journal=1h")
        distkv(at(node), f"keyspace create {parent}-eu parent={parent} prefix=eu: journal=1h")
        ask_all(connect(node, parent), [["MSET", "x", "1", "eu:x", "2"]])
    done(f"backup run {folder}", node)
    for names in "a old", "b a", "p-eu europe", "q r":
        distkv(at(node), f"keyspace rename {names}")
    distkv(at(node), "keyspace create late")
    for name in "old", "a", "p", "r", "late":
        done(f"backup run {folder} --keyspace {name}", node)
    notes = done(f"restore {folder}", new)["notes"]
    for user in "alice", "bob":
        client = Redis(new.resp)
        expect(f"{user} reads only what {user} has written",
               [client.ask(["AUTH", user, "pw"]), client.ask(["GET", "secret"])] == ["+OK", user])
    expect("the restore names only what it leaves out",
           notes.count("left out") == 1 and "--keyspace late --as" in notes)
    expect_same("a renamed child comes once", dump(node, "p"), dump(new, "p"))
    expect_same("a renamed parent has its child", dump(node, "r"), dump(new, "q"))


def start_tenants(stack, place):
    """Alice has `a` and its child `a-eu`, and Bob has `b` and `b-eu`. The cluster is backed up."""
    node, = start_nodes(stack, 1)
    for name, user in ("a", "alice"), ("b", "bob"):
        distkv(at(node), f"keyspace create {name} journal=1h")
        distkv(at(node), f"keyspace create {name}-eu parent={name} prefix=eu: journal=1h")
        ask_all(connect(node, name), [
            ["MSET", "who", user, "eu:who", user],
            f"ACL SETUSER {user} on >pw keyspace={name} keyspaces={name},{name}-eu ~* +get".split()])
    done(f"backup run {place}", node)
    return node


def swap(node, one, other):
    for names in f"{one} spare", f"{other} {one}", f"spare {other}":
        distkv(at(node), f"keyspace rename {names}")


def restore_tenants(stack, place, lacking=None):
    """Restores the cluster into a new one. It must fail exactly if a keyspace is `lacking`."""
    node, = start_nodes(stack, 1)
    error = tried(f"restore {place}", node).get("error", "")
    for user, other in ("alice", "bob"), ("bob", "alice"):
        client = Redis(node.resp)
        client.ask(["AUTH", user, "pw"])
        read = [client.ask(["GET", key]) for key in ("who", "eu:who")]
        expect(f"{user} reads no key of {other}", other not in read)
        if not lacking:
            expect(f"{user} has both keys", read == [user, user])
    expect(f"the restore names what it lacks: {error or 'nothing'}",
           lacking in error if lacking else not error)
    return node


def swapped_children(stack, folder):
    node = start_tenants(stack, folder)
    swap(node, "a-eu", "b-eu")
    done(f"backup run {folder} --keyspace a", node)
    new = restore_tenants(stack, folder)
    expect("a child has the name that the users know", dump(new, "a-eu")["eu:who"][2] == "alice")


def swapped_families(stack, folder):
    """The children's last backups lie under each other's names. Then a name passes to a new child."""
    node = start_tenants(stack, folder)
    swap(node, "a", "b")
    swap(node, "a-eu", "b-eu")
    done(f"backup run {folder} --no-children", node)
    restore_tenants(stack, folder)
    distkv(at(node), "keyspace drop a-eu --yes")
    distkv(at(node), f"keyspace create a-eu parent=a prefix=eu: allow={only_region(node)}")
    expect("the run lacks the pinned child", "error" in tried(f"backup run {folder}", node))
    restore_tenants(stack, folder, lacking="child a-eu")


def swapped_after_take_over(stack, folder):
    start_tenants(stack, folder)
    node = restore_tenants(stack, folder)
    swap(node, "a", "b")
    done(f"backup run {folder} --keyspace a --take-over", node)
    restore_tenants(stack, folder)
    distkv(at(node), "keyspace set b access=closed")
    expect("the run lacks a keyspace", "error" in tried(f"backup run {folder} --take-over", node))
    restore_tenants(stack, folder, lacking="had the name b")


def swapped_and_pruned(stack, folder):
    node = start_tenants(stack, folder)
    swap(node, "a", "b")
    done(f"backup run {folder} --keyspace a --keep 0s", node)
    restore_tenants(stack, folder)
    done(f"backup run {folder} --keyspace b", node)
    done(f"backup prune {folder} --keep 0s")
    restore_tenants(stack, folder)
    expect("no base stays without need", len(list(folder.glob("keyspaces/[ab]/*.manifest"))) == 2)


def child_elsewhere(stack, folder):
    """The place of the parent is outside the pin of a child."""
    (node,), (new,) = start_nodes(stack, 1), start_nodes(stack, 1)
    start_family(node)
    outside, inside = folder / "outside", folder / "inside"
    runs = [tried(f"backup run {outside} --region mars {which}", node) for which in ("--keyspace shop", "")]
    restored = tried(f"restore {outside}", new)
    client = connect(new, "shop")
    expect("the restored parent refuses the child's keys",
           "LOADING" in client.ask(["SET", "eu:ben", "Paris"]))
    expect("the runs name the child, and fail", all("eu: it is pinned" in run["error"] for run in runs))
    expect("the place has none of its files", not (outside / "keyspaces" / "eu").exists())
    expect("the restore names it, and has the rest",
           "child eu" in restored["error"] and client.ask(["GET", "item:tea"]) == "3")
    done(f"backup run {outside} --keyspace shop --no-children", node)
    distkv(at(node), f"keyspace create people partitions=1 allow={only_region(node)}")
    of_all = f"backup run {outside} --region mars --no-children"
    expect("so does a run that lacks another pinned keyspace",
           "people: it is pinned" in tried(of_all, node).get("error", ""))
    done(f"{of_all} --skip-pinned", node)
    done(f"backup run {inside} --keyspace eu --region {only_region(node)}", node)
    done(f"restore {inside}", new)
    expect_same("the child comes from its own place", dump(node, "shop"), dump(new, "shop"))


def exported_children(stack, folder):
    node, = start_nodes(stack, 1)
    client = start_family(node)
    code, commands, said = exported(node, "--keyspace shop")
    expect("an export has the children, and names the pinned one",
           code == 1 and "item:tea" in commands and "eu:anna" not in commands and
           "Child eu is left out" in said)
    code, commands, _ = exported(node, "--keyspace shop --no-children")
    expect("or has the parent alone", code == 0 and "note" in commands and "item:tea" not in commands)
    out = folder / "commands"
    following = subprocess.Popen([PROGRAM, "export", "--keyspace", "shop", "--follow", "--at", at(node),
                                  "--region", only_region(node)], stdout=stack.enter_context(out.open("w")))
    stack.callback(following.kill)
    wait("it has all keys", lambda: all(key in out.read_text() for key in ("note", "item:tea", "eu:anna")))
    ask_all(connect(node, "items"), [["FLUSHDB"]])
    ask_all(client, [["SET", "item:rice", "2"]])
    for keyspace in ("shop", "items", "eu"):
        distkv(at(node), f"keyspace set {keyspace} access=readonly")
    must(following.wait(60) == 0, "the export has failed")
    commands = out.read_text().rpartition("FLUSHDB")[2]
    expect("it follows them, and a flush of one writes all again",
           "item:tea" not in commands and all(key in commands for key in ("note", "item:rice", "eu:anna")))


def start_seaweed(stack, folder):
    """Returns its ports for HTTP and HTTPS. It checks signatures."""
    tool = ROOT / "build" / "s3" / "tool"
    if not (tool / "bin" / "weed").exists():
        subprocess.run(["micromamba", "create", "-q", "-y", "-p", tool, "-c", "conda-forge", "seaweedfs"],
                       check=True)
    (folder / "s3.json").write_text(json.dumps({"identities": [{
        "name": "test", "credentials": [{"accessKey": "id", "secretKey": "se/cr+et"}],
        "actions": ["Admin"]}]}))
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-addext",
        "subjectAltName=DNS:localhost", "-keyout", folder / "s3.key", "-out", folder / "s3.crt")
    # By default its ports for gRPC are 10,000 higher, where outgoing connections may hold them.
    master, volume, filer, plain, tls, *grpc = free_ports(9)
    server = subprocess.Popen(
        [tool / "bin" / "weed", "server", f"-dir={folder}", "-ip=127.0.0.1", "-master.telemetry=false",
         "-master.volumeSizeLimitMB=100", "-volume.minFreeSpace=0", f"-master.port={master}",
         f"-volume.port={volume}", f"-filer.port={filer}", "-s3", f"-s3.port={plain}",
         f"-s3.port.https={tls}", "-s3.port.iceberg=0", "-s3.config=s3.json", "-s3.cert.file=s3.crt",
         "-s3.key.file=s3.key",
         *(f"-{name}.port.grpc={port}" for name, port in zip(("master", "volume", "filer", "s3"), grpc))],
        cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    stack.callback(server.wait)
    stack.callback(server.kill)
    wait("seaweedfs listens", lambda: not is_free(plain) and not is_free(tls))
    return plain, tls


def pinned(stack, folder):
    """A parent and its pinned child go into a new cluster, while a client tries the child's prefix."""
    with contextlib.ExitStack() as first:
        (folder / "old").mkdir()
        node, *_ = start_regions(first, folder / "old", 1)
        distkv(at(node), "keyspace create shop partitions=2")
        distkv(at(node), "keyspace create eu parent=shop prefix=eu: allow=eu-west,us-east partitions=2")
        ask_all(connect(node, "shop"), [["SET", "eu:anna", "Berlin"], ["SET", "note", "hello"]])
        done(f"backup run {folder / 'place'} --region us-east", node)
    node, *_ = start_regions(stack, folder, 1)
    restoring = start(f"restore {folder / 'place'}", node)
    client = connect(node, "shop")
    while client.ask(["SET", "eu:ben", "Paris"]) != "+OK":  # Without a pause: the gap was short.
        must(restoring.poll() in (None, 0), "the restore has failed")
    must("error" not in (answer := finish(restoring)), f"the restore has failed: {answer}")
    expect("the child has both keys", set(dump(node, "eu")) == {"eu:anna", "eu:ben"})
    distkv(at(node), "keyspace create wide partitions=2 allow=us-east,asia-pac")
    expect("a wider pin is refused", "pin it within" in
           tried(f"restore {folder / 'place'} --keyspace eu --as wide", node).get("error", ""))


def pinned_later(stack, folder):
    """Each keyspace is pinned after the moment that is restored."""
    (node,), (new,) = start_nodes(stack, 1), start_nodes(stack, 1)
    region = only_region(node)

    def expect_pin(what, name, where):
        done(f"restore {folder} --keyspace {name} --as {name}-then --moment {moments[name]}", where)
        expect(f"a restore keeps the pin that {what} knows",
               f"allow={region}" in settings_of(where, f"{name}-then"))

    moments = {}
    for name in "living", "saved", "skipped":
        distkv(at(node), f"keyspace create {name} partitions=1")
        moments[name] = done(f"backup run {folder} --keyspace {name}", node)["keyspaces"][0]["until"]
        distkv(at(node), f"keyspace set {name} regions={region} allow={region} --yes")
    distkv(at(node), "keyspace rename living renamed")
    expect_pin("the cluster", "living", node)
    done(f"backup run {folder} --keyspace saved --region {region}", node)
    expect_pin("a later backup", "saved", new)
    done(f"backup run {folder} --skip-pinned", node)
    expect_pin("the backup of the cluster", "skipped", new)


def s3(stack, folder):
    plain, tls = start_seaweed(stack, folder)

    def put(path):
        return run("curl", "-sSf", "-X", "PUT", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", "id:se/cr+et",
                   f"http://localhost:{plain}/{path}") == ""

    wait("the bucket is made", lambda: put("acme"))
    must(put("acme/a/b/keyspaces/shop/[0001-1100]"), "the bucket takes no files")  # Lists get a second page.
    node, = start_nodes(stack, 1)
    distkv(at(node), "keyspace create shop partitions=4 journal=1h")
    client = connect(node, "shop")
    ask_all(client, [["SET", "huge", noise(16 << 20)]])
    (folder / "key").write_text(os.urandom(32).hex())
    place = f"s3://acme/a/b --key-file {folder / 'key'}"
    os.environ.update(AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="wrong", AWS_REGION="eu-west-1",
                      AWS_ENDPOINT_URL=f"http://localhost:{plain}", AWS_SESSION_TOKEN="", AWS_CA_BUNDLE="")
    expect("a wrong secret is named", "SignatureDoesNotMatch" in tried(f"backup run {place}", node)["error"])
    os.environ.update(AWS_SECRET_ACCESS_KEY="se/cr+et")
    done(f"backup run {place}", node)
    os.environ.update(AWS_ENDPOINT_URL=f"https://localhost:{tls}")
    expect("an unknown certificate is refused", "certificate" in tried(f"backup list {place}")["error"])
    os.environ.update(AWS_CA_BUNDLE=str(folder / "s3.crt"))
    write_all_types(client, "")
    expect("the next run is incremental",
           not done(f"backup run {place} --keyspace shop", node)["keyspaces"][0]["full"])
    os.environ.update(AWS_CA_BUNDLE="", SSL_CERT_FILE=str(folder / "s3.crt"))  # For the system's.
    done(f"restore {place} --keyspace shop --as copy", node)
    expect_same("restored from S3", dump(node, "shop"), dump(node, "copy"))
    done(f"backup run {place} --keyspace shop --full", node)
    before = done(f"backup verify {place} --keyspace shop")["backups"]
    done(f"backup prune {place} --keep 0s")
    expect("the old base is pruned",
           (before, done(f"backup verify {place} --keyspace shop")["backups"]) == (2, 1))


def peak_of(words, node):
    """Returns the MB that it had in memory at most. getrusage() would count this process too."""
    process, peak, began = start(words, node), 0, time.monotonic()
    while process.poll() is None:
        status = pathlib.Path(f"/proc/{process.pid}/status").read_text().partition("VmHWM:")[2].split()
        peak = int(status[0]) >> 10 if status else peak
        time.sleep(0.02)
    must("error" not in (answer := finish(process)), f"{words}: {answer}")
    print(f"{words.split(' /')[0]}: {peak} MB at most, {time.monotonic() - began:.0f} s", flush=True)
    return peak


def memory(stack, folder):
    node, = start_nodes(stack, 1)
    peaks = []
    for megabytes in (200, 2000):
        name = f"of{megabytes}"
        distkv(at(node), f"keyspace create {name} partitions=8")
        client = connect(node, name)
        for thousand in range(megabytes // 10):
            ask_all(client, [["SET", f"{thousand}:{i}", noise(10_000)] for i in range(1000)])
        saving = peak_of(f"backup run {folder} --keyspace {name}", node)
        distkv(at(node), f"keyspace drop {name} --yes")
        peaks.append((saving, peak_of(f"restore {folder} --keyspace {name} --as copy{megabytes}", node)))
        expect(f"{megabytes} MB are back",
               connect(node, f"copy{megabytes}").ask(["DBSIZE"]) == f":{megabytes * 100}")
    expect("ten times the data take no more memory",
           all(large <= small * 1.25 for small, large in zip(*peaks)))


CASES = {case.__name__: case for case in (
    under_load, killed, archived, whole_cluster, older_cluster, omitted, children, renamed, child_elsewhere,
    swapped_children, swapped_families, swapped_after_take_over, swapped_and_pruned,
    exported_children, damaged_stream, second_place, shared_place, changing_mode, pinned, pinned_later,
    later_child, s3, memory)}


def main():
    if not sys.argv[1:] or not set(sys.argv[1:]) <= set(CASES):
        sys.exit(f"the cases are: {' '.join(CASES)}")
    for name in sys.argv[1:]:
        with contextlib.ExitStack() as stack:
            CASES[name](stack, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())))
        print(f"{name}: passed", flush=True)


if __name__ == "__main__":
    main()
