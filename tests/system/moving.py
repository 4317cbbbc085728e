#!/usr/bin/env python3
"""Moves data from a real Redis into a real node, and out again.

    tests/system/moving.py [SERVER [SEED]]     SERVER is redis-server, or another such program
    tests/system/moving.py failover            an import follows while the home region dies
    tests/system/moving.py memory              the peak memory of an import of 2 GB and of 200 MB
"""
import contextlib
import os
import pathlib
import random
import re
import select
import signal
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import urllib.request

from real_nodes import (PATIENCE, PROGRAM, distkv, expect, found_with_partitions, free_ports, http, is_free,
                        must, says, start_nodes, start_regions, wait)
from redis_data import (GRAMMARS, Grammar, connect, differences, under_load, write_all_forms,
                        write_at_random)

SERVER = (sys.argv[1:] or ["redis-server"])[0]
SEED = int((sys.argv[2:] or [1])[0])
if "/" in SERVER:  # It is not Debian's, and has newer commands.
    GRAMMARS["newer"] = Grammar(f"newer/{pathlib.Path(SERVER).name}")
    GRAMMARS["fields"] = Grammar("newer/field-lifetimes")
RIGHTS = "~* +@read +info +select +time +function|list +cluster|nodes +psync +replconf"  # Those of the guide.
TICK = """local time = redis.call('time') local now = time[1] * 1000 + math.floor(time[2] / 1000)
local gap = now - (redis.call('getset', 'tick', now) or now)
redis.call('set', 'gap', math.max(gap, redis.call('get', 'gap') or 0))"""
# The large value puts PERSIST into a later batch.
LATE_PERSIST = """redis.call('set', 'saved', 'just in time', 'px', 300)
    redis.call('set', 'between', string.rep('x', 2^21)) redis.call('persist', 'saved')"""
LIBRARY = "#!lua name={0}\nredis.register_function('{0}', function() return 7 end)"


class Scene:
    """The node that is asked, and the processes around it."""

    def __init__(self, stack, has_regions=False):
        self.stack = stack
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        found_with_partitions()
        self.nodes = start_regions(stack, self.folder, 1) if has_regions else start_nodes(stack, 1)
        self.node = self.nodes[-1]

    def start(self, *words, **more):
        process = self.stack.enter_context(subprocess.Popen(list(map(str, words)), **more))
        self.stack.callback(process.kill)
        return process

    def redis(self, *more, program=SERVER):
        [port] = free_ports(1)
        self.start(program, "--port", port, "--bind", "127.0.0.1", "--save", "", "--dir", self.folder,
                   "--dbfilename", f"{port}.rdb", "--repl-diskless-sync-delay", 0,
                   "--repl-backlog-size", "16mb", *more, stdout=subprocess.DEVNULL)
        wait("Redis listens", lambda: not is_free(port))
        return port, connect(port)

    def distkv(self, words):
        return says(self.node.http, words)

    def begin(self, words, **more):
        """Starts `distkv WORDS`. Its `said()` returns its messages so far."""
        log = pathlib.Path(tempfile.mkstemp(dir=self.folder)[1])
        with open(log, "w") as file:
            process = self.start(PROGRAM, *words.split(), "--at", f"127.0.0.1:{self.node.http}",
                                 **{"stdout": file, "stderr": file, **more})
        process.said = log.read_text
        return process

    def follow(self, port, keyspace):
        connect(port).ask(f"ACL SETUSER mover on >secret {RIGHTS}".split())
        importer = self.begin(f"import redis://mover:secret@127.0.0.1:{port} --into {keyspace} --follow")
        hear(importer, "It has compared all keys")
        return importer

    def is_equal(self, what, redis, keyspace):
        found = differences(redis, connect(self.node.resp, keyspace))
        expect("\n".join([what, *found[:5]]), not found)


def hear(process, text):
    wait(text, lambda: text in process.said() or process.poll() is not None)
    must(text in process.said(), f"it has not said '{text}': {process.said()}")


def has(what, said, text):
    expect(what if text in said else f"{what}: {said}", text in said)


def stat(redis, name):
    return int(redis.ask(["INFO", "stats"]).split(f"\n{name}:")[1].split()[0])


def await_importer(redis, importer):
    """Waits for the writes so far. Each WAIT would ask for the latest ones, and race with a load."""
    def offset(pattern):
        return max(map(int, re.findall(pattern, redis.ask(["INFO", "replication"]))), default=-1)

    redis.ask(["INCR", "marks"])
    goal = offset(r"master_repl_offset:(\d+)")
    wait("the importer has all", lambda: importer.poll() or offset(r"online,offset=(\d+)") >= goal)
    must(importer.poll() is None, importer.said())


def copies_once(scene):
    port, redis = scene.redis()
    write_all_forms(redis)
    write_at_random(redis, random.Random(SEED), 200)
    redis.ask(["FUNCTION", "LOAD", LIBRARY.format("of_file")])
    connect(port, "3").ask(["SET", "other", "database"])
    redis.ask(["SAVE"])
    good, bad = scene.folder / f"{port}.rdb", scene.folder / "bad.rdb"
    rdb = good.read_bytes()
    has("another database is refused", scene.distkv(f"import {good} --into file"), "in database 3")
    for what, damaged, error in (
            ("a changed byte", rdb.replace(b"redis-bits", b"redis-bats"), "checksum is wrong"),
            ("a file without a checksum", rdb[:-8] + bytes(8), "add --no-checksum"),
            ("half a file", rdb[:len(rdb) // 2], "ends too early"),
            ("an unknown type", rdb[:-9] + b"\x63\x01k" + rdb[-9:], "key 'k': it has type 99")):
        bad.write_bytes(damaged)
        has(f"{what} is refused", scene.distkv(f"import {bad} --into file --db 0"), error)
    expect("nothing has changed", "file" not in scene.distkv("keyspace list"))
    has("a file is imported", scene.distkv(f"import {good} --into file --db 0"), "Left out: 1 ")
    scene.is_equal("it is equal", redis, "file")
    expect("with its functions", connect(scene.node.resp).ask(["FCALL", "of_file", "0"]) == ":7")
    has("keys are not overwritten", scene.distkv(f"import {good} --into file --db 3"), "has keys")
    has("a server's database is imported",
        scene.distkv(f"import redis://127.0.0.1:{port}/3 --into third"), "copied 1 key.")
    redis.ask("ACL SETUSER plain on >secret ~* +@all -psync -sync -replconf".split())
    url = f"redis://plain:secret@127.0.0.1:{port}/0"
    has("--follow needs PSYNC", scene.distkv(f"import {url} --into scan --follow"), "needs PSYNC")
    has("others can do without", scene.distkv(f"import {url} --into scan"), "key by key")
    scene.is_equal("it is equal", redis, "scan")


def lacks_a_checksum(scene):
    port, redis = scene.redis("--rdbchecksum", "no")
    for words in ("SET k v", "SAVE"):
        redis.ask(words.split())
    has("a file without a checksum is taken on request",
        scene.distkv(f"import {scene.folder}/{port}.rdb --into unchecked --no-checksum"), "copied 1 key.")
    importer = scene.begin(f"import redis://127.0.0.1:{port} --into fresh")
    expect("such a server is imported", importer.wait(PATIENCE) == 0)
    has("with a warning", importer.said(), "rdbchecksum no")


def follows(scene):
    port, redis = scene.redis()
    write_all_forms(redis)
    with under_load(connect(port), SEED):
        importer = scene.follow(port, "live")
        has("clients are refused", connect(scene.node.resp, "live").ask(["GET", "k"]), "LOADING")
        redis.ask("CLIENT KILL TYPE replica".split())
        hear(importer, "It goes on at offset")
        await_importer(redis, importer)
        importer.kill()
        importer = scene.follow(port, "live")
        expect("after a cut and a kill it goes on where it was",
               (stat(redis, "sync_full"), stat(redis, "sync_partial_ok")) == (1, 2))
        # `finish` cannot see a writer that pauses for half a second, as a busy thread of ours may.
        ticker = scene.start("redis-cli", "-p", port, "-r", -1, "-i", 0.01, "EVAL", TICK, 0,
                             stdout=subprocess.DEVNULL)
        wait("the ticker runs", lambda: redis.ask(["EXISTS", "tick"]) == ":1")
        said = scene.distkv("import finish")
        ticker.kill()
        has(f"it does not finish under writes that pause for {redis.ask(['GET', 'gap'])} ms at most",
            said, "still being written")
    importer.send_signal(signal.SIGSTOP)
    redis.ask(["EVAL", LATE_PERSIST, "0"])
    must(redis.ask(["PTTL", "saved"]) == ":-1", "Redis has not kept the key")
    here = connect(scene.node.resp)
    here.ask("SET twin 1 PX 400".split())
    wait("the key's time has passed", lambda: here.ask(["EXISTS", "twin"]) == ":0")
    importer.send_signal(signal.SIGCONT)
    redis.ask(["FUNCTION", "LOAD", LIBRARY.format("late")])
    redis.ask(["RESTORE", "restored", "90000", redis.ask(["DUMP", "log"])])
    has("it finishes", scene.distkv("import finish"), "equals its source")
    expect("the importer ends", importer.wait(PATIENCE) == 0)
    scene.is_equal("it is equal, also after a late PERSIST", redis, "live")
    expect("with its functions", here.ask(["FCALL", "late", "0"]) == ":7")


def starts_over(scene):
    port, redis = scene.redis("--repl-diskless-sync", "no", "--enable-debug-command", "yes")
    redis.ask("MSET gone 1 kept 2 changed 3".split())
    scene.follow(port, "again").kill()
    redis.ask(["DEL", "gone"])
    redis.ask(["DEBUG", "CHANGE-REPL-ID"])
    importer = scene.follow(port, "again")
    expect("it copies again, from the source's disk", stat(redis, "sync_full") == 2)
    for write, key in (("'del', 'kept'", "kept"), ("'incr', 'changed'", "changed")):
        await_importer(redis, importer)
        importer.kill()
        redis.ask(["EVAL", f"redis.set_repl(redis.REPL_NONE) redis.call({write})", "0"])
        hear(scene.begin(f"import redis://127.0.0.1:{port} --into again --follow"),
             f"key '{key}' differs")
        has("a difference stops it", scene.distkv("import finish"), "has stopped")
        importer = scene.follow(port, "again")
    redis.ask(["SWAPDB", "0", "1"])
    hear(importer, "has run SWAPDB")
    redis.ask(["SWAPDB", "0", "1"])
    importer = scene.follow(port, "again")
    for words in ("FLUSHDB", "SET new 1"):
        redis.ask(words.split())
    has("it finishes", scene.distkv("import finish --into again"), "equals its source")
    scene.is_equal("what was deleted or flushed is gone", redis, "again")


def claims_only_what_is_equal(scene):
    port, redis = scene.redis()
    redis.ask("MSET a 1 b 2".split())
    connect(port, "1").ask("SET other 1".split())
    url = f"redis://127.0.0.1:{port}"
    scene.distkv("keyspace create cache maxmemory=1mb maxmemory-policy=allkeys-lru")
    has("a keyspace that evicts is refused", scene.distkv(f"import {url}/0 --into cache"), "may evict")
    scene.distkv("keyspace drop cache --yes")

    first = scene.begin(f"import {url}/0 --into twice --follow")
    hear(first, "It has compared all keys")
    has("a second import is refused", scene.distkv(f"import {url}/1 --into twice"), "another import runs")
    first.send_signal(signal.SIGSTOP)
    second = scene.begin(f"import {url}/1 --into twice --follow")
    hear(second, "It has compared all keys")
    for words in ("FLUSHDB", "MSET a 1 b 2"):  # The first would empty the keyspace.
        redis.ask(words.split())
    first.send_signal(signal.SIGCONT)
    first.wait(PATIENCE)
    expect("one that was replaced ends", first.said().endswith("so this one ends\n"))
    expect("and leaves the keys of its successor",
           '"keys":1,' in http(scene.node.http, "/v1/keyspaces/twice")[1] and second.poll() is None)
    second.kill()

    replica_port, replica = scene.redis("--replicaof", "127.0.0.1", port)
    wait("the replica follows", lambda: "link_status:up" in replica.ask(["INFO", "replication"]))
    importer = scene.begin(f"import redis://127.0.0.1:{replica_port}/0 --into twice --follow")
    hear(importer, "It has compared all keys")
    redis.ask("ACL SETUSER default -psync -sync".split())
    redis.ask("CLIENT KILL TYPE replica".split())
    wait("the replica is cut off", lambda: "link_status:down" in replica.ask(["INFO", "replication"]))
    has("nor does one of a stale replica", scene.distkv("import finish --into twice"), "lost its master")
    # It tries PSYNC and SYNC in turn. After a SYNC it has no offset, so no import can follow it.
    redis.ask("ACL SETUSER default +psync".split())
    wait("the replica follows", lambda: "link_status:up" in replica.ask(["INFO", "replication"]))
    has("it finishes", scene.distkv("import finish --into twice"), "equals its source")


def is_emptied_at_its_end(scene):
    """The request of a replaced import empties the keyspace just before its successor opens it."""
    port, redis = scene.redis()
    redis.ask("SET k v".split())
    late = [urllib.request.Request(f"http://127.0.0.1:{scene.node.http}/v1/copies/emptied", method="DELETE")]

    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            with socket.create_connection(("127.0.0.1", scene.node.http)) as far:
                other = {far: self.request, self.request: far}
                while piece := (side := select.select(other, [], [])[0][0]).recv(1 << 16):
                    if late and side is not far and b"/emptied/access" in piece:
                        urllib.request.urlopen(late.pop(), timeout=PATIENCE).close()
                    other[side].sendall(piece)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as relay:
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        said = says(relay.server_address[1], f"import redis://127.0.0.1:{port} --into emptied")
        relay.shutdown()
    has("an import that was emptied at its end fails", said, "was emptied by another import")
    has("and clients are refused", connect(scene.node.resp, "emptied").ask(["GET", "k"]), "LOADING")
    scene.distkv("keyspace drop emptied --yes")


def meets_changes_of_its_keyspace(scene):
    port, redis = scene.redis()
    redis.ask("MSET a 1 old:b 2".split())
    importer = scene.follow(port, "family")
    has("a split is said to wait for it", scene.distkv("keyspace set family partitions=2"),
        "held up: it needs access=readwrite, which an import")
    has("a child cannot hide imported keys",
        scene.distkv("keyspace create hider parent=family prefix=old: partitions=1"), "has keys")
    scene.distkv("keyspace create kid parent=family prefix=kid: partitions=1 --wait")
    must(connect(scene.node.resp, "kid").ask("SET kid:1 x".split()) == "+OK", "the child takes no write")
    has("it does not finish while a child has keys", scene.distkv("import finish --into family"),
        "the child 'kid' has keys")
    scene.distkv("keyspace drop kid --yes")
    has("it finishes without that child", scene.distkv("import finish --into family"), "equals its source")
    expect("the importer ends", importer.wait(PATIENCE) == 0)
    scene.is_equal("it is equal", redis, "family")

    scene.distkv("keyspace create kin partitions=1")
    scene.distkv("keyspace create heir parent=kin prefix=heir: partitions=1 --wait")
    connect(scene.node.resp, "heir").ask("SET heir:1 x".split())
    has("it does not begin while a child has keys",
        scene.distkv(f"import redis://127.0.0.1:{port} --into kin --follow"), "the child 'heir' has keys")


def ignores_a_cached_count(scene):
    port, redis = scene.redis()
    for words in ("PFADD early a b", "PFCOUNT early"):
        redis.ask(words.split())
    scene.follow(port, "counted")
    for words in ("PFADD late a b", "PFCOUNT late", "PFADD late c", "APPEND early x", "APPEND late x"):
        redis.ask(words.split())
    has("APPEND to a counted HyperLogLog does not stop it", scene.distkv("import finish --into counted"),
        "equals its source")
    here = connect(scene.node.resp, "counted")
    expect("all but the count is equal", all(
        here.ask(["GETRANGE", key, "16", "-1"]) == redis.ask(["GETRANGE", key, "16", "-1"])
        for key in ("early", "late")))


def uses_tls(scene):
    [tls_port] = free_ports(1)
    key, certificate = scene.folder / "key.pem", scene.folder / "certificate.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=redis",
                    "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate],
                   check=True, capture_output=True)
    _, redis = scene.redis("--tls-port", tls_port, "--tls-cert-file", certificate,
                           "--tls-key-file", key, "--tls-auth-clients", "no")
    redis.ask("SET k v".split())
    redis.ask("CONFIG SET requirepass secret".split())
    (scene.folder / "password").write_text("secret\n")
    words = f"import rediss://127.0.0.1:{tls_port} --into tls"
    has("an unknown authority is refused", scene.distkv(words), "certificate")
    words += f" --source-ca {certificate}"
    has("the source wants its password", scene.distkv(words), "NOAUTH")
    has("it logs in over TLS", scene.distkv(f"{words} --source-password-file {scene.folder}/password"),
        "copied 1 key.")


def exports(scene):
    def export(words, port):
        exporter = scene.begin(f"export --keyspace file {words}", stdout=subprocess.PIPE)
        pipe = scene.start("redis-cli", "-p", port, "--pipe", stdin=exporter.stdout, text=True,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return exporter, lambda: pipe.communicate(timeout=PATIENCE)[0] + exporter.said()

    port, redis = scene.redis()
    has("Redis takes an export", export("", port)[1](), "errors: 0")
    scene.is_equal("it is equal", redis, "file")
    has("--follow needs a journal", scene.distkv("export --keyspace file --follow"), "journal=1h")
    scene.distkv("keyspace set file journal=1h")
    here = connect(scene.node.resp, "file")
    for flushes in (False, True):
        redis.ask(["FLUSHDB"])
        with under_load(connect(scene.node.resp, "file"), SEED):
            exporter, outcome = export("--follow", port)
            hear(exporter, "It has written all keys")
            if flushes:
                here.ask(["FLUSHDB"])
            write_at_random(here, random.Random(SEED + 1), 30)
        scene.distkv("keyspace set file access=readonly")
        has("it ends when the keyspace is read-only", outcome(), "errors: 0")
        scene.is_equal("Redis is equal" + ", also after FLUSHDB" * flushes, redis, "file")
        scene.distkv("keyspace set file access=readwrite")


def fails_over(scene):
    """The home region dies twice: with a standby, and then with writes that no other region has."""
    east, west, asia = scene.nodes
    at = f"127.0.0.1:{asia.http}"

    def has_home(keyspace, region):
        return f'"home":"{region}"' in http(asia.http, f"/v1/keyspaces/{keyspace}")[1]

    def ends_equal(keyspace):
        await_importer(redis, importer)
        has("it finishes", scene.distkv(f"import finish --into {keyspace}"), "equals its source")
        scene.is_equal("it is equal", redis, keyspace)

    port, redis = scene.redis(program="redis-server")
    write_all_forms(redis)
    distkv(at, "keyspace create safe partitions=4 regions=us-east,eu-west,asia-pac")
    wait("it is protected", lambda: '"protected"' in http(asia.http, "/v1/keyspaces/safe")[1])
    with under_load(connect(port), SEED):
        importer = scene.follow(port, "safe")
        wait("status names the keyspace", lambda: "'safe' takes no writes" in scene.distkv("cluster status"))
        has("so does its health check", http(asia.http, "/v1/bdbs/2/availability")[1], "it is closed")
        east.kill()
        wait("the home has moved", lambda: has_home("safe", "eu-west") or has_home("safe", "asia-pac"))
        await_importer(redis, importer)
    expect("it goes on through a failover, without a new copy", stat(redis, "sync_full") == 1)
    ends_equal("safe")

    east.start()
    east.wait_until_ready()
    distkv(at, "keyspace create risky partitions=4 regions=eu-west,asia-pac "
               "acknowledge=async failover=manual")
    wait("both have it", lambda: http(asia.http, "/v1/bdbs/3/availability?extend_check=lag")[0] == 200)
    with under_load(connect(port), SEED + 1):
        importer = scene.follow(port, "risky")
        distkv(at, "region pause asia-pac --keyspace risky")
        for _ in range(3):
            await_importer(redis, importer)
        west.kill()
        wait("it is resumed",
             lambda: "error" not in scene.distkv("region resume asia-pac --keyspace risky --json"))
        wait("the home is silent", lambda: '"forced"' in http(asia.http, "/v1/regions/eu-west/failover")[1])
        distkv(at, "failover run eu-west --keyspace risky")
        expect("a failover with loss stops it", importer.wait(PATIENCE) == 1)
        has("it says why", importer.said(), "a failover has lost writes")
        has("and what to do", importer.said(), "run it again")
        importer = scene.follow(port, "risky")
    ends_equal("risky")
    scene.distkv("keyspace create likes mode=active partitions=1 regions=us-east,asia-pac journal=1h")
    has("no export follows an active keyspace", scene.distkv("export --keyspace likes --follow"),
        "mode=primary")


def peak_of_import(scene, megabytes):
    """A tenth of the data is one list. Returns the importer's peak in MiB."""
    port, redis = scene.redis("--enable-debug-command", "yes", "--rdbcompression", "no",
                              program="redis-server")
    redis.ask(["DEBUG", "POPULATE", str(megabytes * 90), "key", "10000"])
    for _ in range(megabytes // 10):
        redis.ask(["RPUSH", "list", *["x" * 10_000] * 100])
    importer = scene.begin(f"import redis://127.0.0.1:{port} --into mb{megabytes} --follow")
    while "It has compared all keys" not in importer.said():
        with contextlib.suppress(subprocess.TimeoutExpired):
            must(importer.wait(1) is None, importer.said())
    has("it finishes", scene.distkv("import finish"), "equals its source")
    redis.ask(["FLUSHALL"])
    return os.wait4(importer.pid, 0)[2].ru_maxrss / 1024


if __name__ == "__main__":
    with contextlib.ExitStack() as running:
        staged = Scene(running, has_regions=SERVER == "failover")
        if SERVER == "failover":
            fails_over(staged)
        elif SERVER == "memory":
            small, large = peak_of_import(staged, 200), peak_of_import(staged, 2000)
            expect(f"2 GB take {large:.0f} MiB, and 200 MB {small:.0f}", large < 1.25 * small)
        else:
            for part in (copies_once, lacks_a_checksum, follows, starts_over, claims_only_what_is_equal,
                         is_emptied_at_its_end, meets_changes_of_its_keyspace, ignores_a_cached_count,
                         uses_tls, exports):
                part(staged)
