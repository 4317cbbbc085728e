#!/usr/bin/env python3
"""Runs each command and route in each kind of keyspace, and in each way of sending it.

    tests/system/pairs.py [COMMAND...] [settings]

A feature that works by itself can still fail where it meets another. So the answer must be the same
everywhere, and so must the keys afterwards. Or else the pair is refused, changes nothing, and has a row in
tests/pairs/refusals.txt. The server lists its own commands and routes, so a new one cannot be forgotten.
"""
import base64
import collections
import concurrent.futures
import contextlib
import fnmatch
import hashlib
import http.client
import itertools
import json
import pathlib
import re
import shlex
import sys
import tempfile
import urllib.parse

from real_nodes import ROOT, Redis, distkv, must, settle, start_regions, wait

# A kind is the keyspace that clients select, the prefix of their keys, and the verbs that make it.
Kind = collections.namedtuple("Kind", "keyspace prefix verbs")
WITH_JOURNAL = "partitions=4 journal=1h"
WITH_PAST = f"{WITH_JOURNAL} history=1h"
KINDS = {
    "plain": Kind("plain", "", [f"create plain {WITH_PAST} audit=on"]),
    "db0": Kind("default", "", ["set default partitions=4 --wait"]),  # It has split.
    "db1": Kind("db1", "", []),
    "global": Kind("global", "", [f"create global {WITH_PAST} mode=global database=17"]),
    "active": Kind("active", "", [f"create active {WITH_JOURNAL} mode=active idempotency=regional"]),
    "active-siblings": Kind("siblings", "", [f"create siblings {WITH_JOURNAL} mode=active merge=siblings"]),
    "active-changed": Kind("became", "", [f"create became {WITH_JOURNAL} idempotency=regional",
                                          "set became mode=active --yes"]),
    "changed": Kind("was", "", ["create was partitions=4 mode=active", "set was mode=primary --yes"]),
    "parent": Kind("parent", "", [f"create parent {WITH_PAST}"]),
    "child": Kind("child", "c:", [f"create child {WITH_PAST} parent=parent prefix=c:"]),
    "child-by-parent": Kind("parent", "c:", []),
    "pinned": Kind("pinned", "", [f"create pinned {WITH_PAST} allow=us-east,eu-west"]),
    "evicting": Kind("cache", "", [f"create cache {WITH_PAST} level=strong maxmemory=1gb "
                                   "maxmemory-policy=allkeys-lfu"]),
}
# Most keyspaces are selected by name. These are reached as a URL would reach them.
ENTRANCES = {"db1": "SELECT 1", "global": "SELECT 17", "pinned": "AUTH owner any"}
WAYS = ("alone", "pipelined", "multi", "script", "begin", "http")
VALUES = {"string": "INCRBY $ 10", "expiring": "SET $ v EXAT 4000000000", "hash": "HSET $ a 1 b 2",
          "list": "RPUSH $ a b c", "set": "SADD $ a b", "zset": "ZADD $ 1 a 2 b", "sketch": "PFADD $ a b",
          "places": "GEOADD $ 13 38 a 15 37 b", "stream": "XADD $ * f v", "new": "EXISTS $"}
LIBRARY = ["FUNCTION", "LOAD", "REPLACE", """#!lua name=pairs
    redis.register_function('sum', function(sum, event) return (sum or 0) + event.data end)
    redis.register_function{function_name='get', flags={'no-writes'},
                            callback=function(keys) return redis.call('get', keys[1]) end}"""]
SHOW_KEY = """local key, type = KEYS[1], redis.call('type', KEYS[1]).ok
    local read = ({string={'get'}, hash={'hmget', 'a', 'b'}, list={'lrange', 0, -1}, set={'smembers'},
                   zset={'zrange', 0, -1, 'withscores'}, stream={'xlen'}})[type] or {'exists'}
    return {type, math.min(0, redis.call('pttl', key)), redis.pcall(read[1], key, unpack(read, 2))}"""
# These end the node or stop a region, whatever the keyspace. Other tests have them.
LEFT_OUT = {"shutdown", "pauseRegion", "resumeRegion", "runFailover"}
CARRIED = {"token": "token", "txn": "id", "context": "context"}  # From the answer of a route to later ones.
CLIENTS = 24
LASTING = ["home", "regions", "allow", "mode"]  # These move data, so they come last, and are not taken back.

# The tags a to d are in four partitions. A command on several keys runs with one tag, and with several.
Case = collections.namedtuple("Case", "name options commands keys tags")
Result = collections.namedtuple("Result", "refusal answer keys")
NUMBERS = itertools.count()
VARYING = re.compile(r"(c:)?\{[a-d]\}\d+|\b[12]\d{12,}(-\d+)?|20\d\d-\d\d-\d\dT[\w:.+]+"
                     r'|(?<="lag_ms")[:, "]+\d+')


def lines_of(name):
    lines = re.sub(r"\n +", " ", (ROOT / "tests" / "pairs" / name).read_text()).splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def cases_for(client):
    cases = []
    for line in lines_of("commands.txt"):
        options, line = re.fullmatch(r"((?:\w+: )*)(.*)", line).groups()
        *before, (names, *words) = (shlex.split(part.replace(r"\n", "\n")) for part in line.split(" ; "))
        keys = list(dict.fromkeys(re.findall(r"\$[a-z]\w*", line)))
        layouts = ["aaaa", "abcd"] if keys[1:] and "serial:" not in options else ["aaaa"]
        cases += [Case(name.lower(), options, [*before, [*name.split("|"), *words]], keys, tags)
                  for name in names.split(",") for tags in layouts]
    for row in client.ask(["COMMAND"])[1:]:
        for _, name, arity, *_ in row[-1][1:] or [row]:
            if name not in LEFT_OUT and all(case.name != name for case in cases):
                must(abs(int(arity[1:])) <= len(name.split("|")), f"tests/pairs/commands.txt lacks {name}")
                cases.append(Case(name, "shape:", [name.split("|")], [], ""))
    return cases


def refusal_in(answer):
    return answer[1:] if isinstance(answer, str) and re.match("-[A-Z]", answer) else None


def leaves(answer):
    answer = list(answer.items()) if isinstance(answer, dict) else answer
    return sum(map(leaves, answer), []) if isinstance(answer, (list, tuple)) else [answer]


def comparable(answer, options=""):
    """Takes out what may vary: the names of keys, and the times and ids that come from a clock."""
    if "shape:" in options:
        return type(answer).__name__
    texts = map(str, leaves(answer)) if "sorted:" in options else [json.dumps(answer)]
    return " ".join(sorted(VARYING.sub("", text) for text in texts))


def ask_http(node, method, path, body=None):
    """Returns the JSON or the text of the answer, or a problem in the form of a RESP error."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.http, timeout=60)) as link:
        link.request(method, path, body if body is None or isinstance(body, bytes) else json.dumps(body))
        said = link.getresponse()
        text = said.read().decode("latin-1")
    answer = json.loads(text) if "json" in said.getheader("content-type", "") else text
    return answer if said.status < 400 else f"-HTTP {said.status} {answer['detail']}"


def connect(stack, node, kind):
    client = Redis(node.resp, patience=60)
    stack.callback(client.socket.close)
    said = client.ask(ENTRANCES.get(kind.keyspace, f"SELECT {kind.keyspace}").split())
    must(said == "+OK", said)
    return client


def send(client, way, words, keys, neighbour):
    """Returns the command's answer, or the error that its way has given instead."""
    if way == "pipelined":
        client.send(["SET", neighbour, "1"], ["DEL", neighbour], words, ["GET", neighbour])
        return [client.read() for _ in range(3)][-1]
    if way == "script":
        keys = keys or [neighbour]
        return client.ask(["EVAL", "return redis.pcall(unpack(ARGV))", str(len(keys)), *keys, *words])
    if way != "alone" and refusal_in(begun := client.ask([way])):
        return begun
    answer = client.ask(words)
    if answer == "+QUEUED":
        answer = client.ask(["EXEC"])
        return answer if refusal_in(answer) else answer[1]
    if way == "begin" and keys and not refusal_in(answer) and refusal_in(ended := client.ask(["COMMIT"])):
        return ended
    return answer


def whole_scan(client, words, page):
    *_, cursor, keys = page
    rest = [] if cursor == "0" else whole_scan(client, words, client.ask([words[0], cursor, *words[2:]]))
    return [key for key in keys if key != "*"] + rest


def make_conflict(stack, nodes, kind, key):
    """Two regions race for a field of the hash, until "lost" loses. Returns the id of that conflict."""
    path = f"/v1/conflicts?keyspace={kind.keyspace}&key={urllib.parse.quote(key)}"
    clients, known = [connect(stack, node, kind) for node in nodes[:2]], set()
    for attempt in map(str, range(100)):
        for client, value in zip(clients, ("lost", "won")):
            client.send(["HSET", key, "a", value, value, attempt])
        for client in clients:
            client.read()
        wait("both regions have both writes", lambda: all(
            client.ask(["HMGET", key, "lost", "won"])[1:] == [attempt] * 2 for client in clients))
        for row in ask_http(nodes[0], "GET", path)["conflicts"]:
            if row["id"] not in known and row["loser"]["value"]["text"] == "lost":
                return row["id"]
            known.add(row["id"])
    return must(False, f"no writes of {key} have conflicted")


def run_command(nodes, case, kind, way, conflicts_left=3):
    node, number = nodes[0], next(NUMBERS)
    named = {key: f"{kind.prefix}{{{tag}}}{number}{key[1:]}" for key, tag in zip(case.keys, case.tags)}
    keys = list(named.values())
    named["$INDEX"] = f"{kind.keyspace}-index"
    shows = [["EVAL_RO", SHOW_KEY, "1", key] for key in keys]
    with contextlib.ExitStack() as stack:
        client = connect(stack, node, kind)
        if "serial:" in case.options:
            client.ask(["FLUSHDB"] if keys else LIBRARY)
        client.send(*(VALUES[key.strip("$2")].replace("$", named[key]).split() for key in case.keys))
        made = [client.read() for _ in keys]
        must(not any(map(refusal_in, made)), f"{kind.keyspace} does not take the keys of {case.name}: {made}")
        for words in case.commands[:-1]:
            said = leaves(client.ask([named.get(word, word) for word in words]))[-1].removeprefix(":")
            named.setdefault(f"${words[0]}", said)
            named.update({"$_": said, "$#": hashlib.sha256(said.encode("latin-1")).hexdigest()})
        if "$CONFLICT" in case.commands[-1] and "mode=active" in "".join(kind.verbs[-1:]):
            named["$CONFLICT"] = make_conflict(stack, nodes, kind, keys[0])
        words = [named.get(word, word) for word in case.commands[-1]]
        before = [client.ask(show) for show in shows]
        if way == "http":
            encoded = [{"$base64": base64.b64encode(word.encode("latin-1")).decode()} for word in words]
            answer = ask_http(node, "POST", f"/v1/commands/{kind.keyspace}", {"command": encoded})
            answer = answer if refusal_in(answer) else answer["result"]
        else:
            answer = send(client, way, words, keys, f"{kind.prefix}{{a}}{number}neighbour")
        if keys and (way == "pipelined" or refusal_in(answer)):  # The connection is not at rest.
            client = connect(stack, node, kind)
        if case.name == "scan" and not refusal_in(answer):
            answer = whole_scan(client, words, answer)
        after = [client.ask(show) for show in shows]
    if refusal := refusal_in(answer):
        # A missing key shares its version with others, so another client's deletion can be a conflict.
        if way == "begin" and refusal.startswith("CONFLICT") and after == before and conflicts_left:
            return run_command(nodes, case, kind, way, conflicts_left - 1)
        return Result(refusal if after == before else f"it was refused, but has changed {before}", None, None)
    return Result(None, comparable(answer, case.options), comparable(after))


def routes_of(node):
    """Returns the operations that name a keyspace, with their examples, in the order of routes.txt."""
    found = {}
    for path, methods in ask_http(node, "GET", "/openapi.json")["paths"].items():
        for method, operation in methods.items():
            target = path.replace("keyspaces/{name}", "keyspaces/{keyspace}") if method == "get" else path
            if ("keyspace", "query") in ((it["name"], it["in"]) for it in operation.get("parameters", [])):
                target += "?keyspace={keyspace}"
            content = operation.get("requestBody", {}).get("content", {})
            body = content.get("application/json", {}).get("example")
            if "{keyspace}" in target and operation["operationId"] not in LEFT_OUT:
                found[operation["operationId"]] = method.upper(), target, json.dumps(body) if body else ""
    listed = [(line.split(None, 1) + [""])[:2] for line in lines_of("routes.txt")]
    listed += [(name, "") for name in found if name not in dict(listed)]
    return [(name, *found[name], given) for name, given in listed]


def run_routes(node, routes, kind):
    """A route's arguments are the members of earlier answers, or else the name of a key."""
    results, known = [], {"token": 1, "txn": "none", "context": ""}
    stem = f"{kind.prefix}{{a}}{next(NUMBERS)}"
    for name, method, target, example, given in routes:
        key = stem + ("events" if "/streams/" in target else "key")
        known["name"] = f"{kind.keyspace}-index" if re.search("/(views|indexes)/", target) else key
        known["id"] = stem + str(len(results)) if name == "reserve" else known.get("id", key)
        known.update(keyspace=kind.keyspace, reducer="sum", region="us-east", note="import")
        path = re.sub(r"{(\w+)}", lambda at: urllib.parse.quote(str(known.get(at[1], key))), target)
        given = re.sub(r"\$(\w+)", lambda at: str(known.get(at[1], key)), given)
        query, body = (given, example) if given.startswith("?") else ("", given or example)
        body = body.encode().decode("unicode_escape").encode("latin-1")
        answer = ask_http(node, method, path + query, body or None)
        if isinstance(answer, dict):
            known.update({name: answer[member] for name, member in CARRIED.items() if member in answer})
            known.update(*answer.get("copies", [])[:1])
        is_exact = isinstance(answer, dict) and {"result", "results"} & set(answer) or "/v1/kv/" in target
        results.append(Result(refusal_in(answer), comparable(answer, "" if is_exact else "shape:"), None))
    return results


def settings_of(node):
    """Returns the name of each route that changes a setting, with the setting and its example."""
    puts = [methods["put"] for methods in ask_http(node, "GET", "/openapi.json")["paths"].values()
            if methods.get("put", {}).get("operationId", "").startswith("setKeyspace")]
    found = [(put["operationId"], *put["requestBody"]["content"]["application/json"]["example"].popitem())
             for put in puts]
    return sorted(found, key=lambda row: LASTING.index(row[1]) if row[1] in LASTING else -1)


def run_setting(node, setting, example, kind):
    """A change must show, and it must be possible to take it back. Neither may harm a key."""
    path = f"/v1/keyspaces/{kind.keyspace}"
    key = "/v1/kv/" + urllib.parse.quote(f"{kind.keyspace}/{kind.prefix}{{a}}{next(NUMBERS)}")

    def change(value):
        return refusal_in(ask_http(node, "PUT", f"{path}/{setting}?forced=true", {setting: value}))

    def shown():
        return ask_http(node, "GET", path)[setting]
    must(not refusal_in(said := ask_http(node, "PUT", key, b"kept")), said)
    before = shown()
    if refusal := change(example):
        return Result(refusal if shown() == before else "it was refused, but has changed", None, None)
    wait(f"{kind.keyspace} has its {setting}", lambda: setting != "home" or shown() == example)
    after = shown()
    refusal = None if setting in LASTING else change(before)
    return Result(refusal, comparable(after), comparable(ask_http(node, "GET", key)))


class Judge:
    """Compares the results of one case, and looks up each refusal."""

    def __init__(self):
        self.rows = [[cell.strip() for cell in line.split(" | ")] for line in lines_of("refusals.txt")]
        must(all(len(row) == 5 and all(row) for row in self.rows), "a refusal has five columns")
        self.unused = set(range(len(self.rows)))
        self.faults = collections.defaultdict(list)
        self.counts = collections.Counter()

    def is_listed(self, pair, refusal):
        def matches(patterns, name):
            return any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns.split())
        rows = {at for at, row in enumerate(self.rows) if row[3] in refusal and all(map(matches, row, pair))}
        self.unused -= rows
        return rows

    def add(self, name, results):
        """`results` is by kind and way. The first one that is not refused sets the standard."""
        first = {}
        for (kind, way), (refusal, answer, keys) in results.items():
            self.counts["refused" if refusal else "answered"] += 1
            if refusal:
                fault = VARYING.sub("", refusal)
            elif answer != (wanted := first.setdefault(way == "http", answer)):  # JSON has other types.
                fault = f"it answers {answer:.200}, not {wanted:.200}"
            else:
                wanted = first.setdefault("keys", keys)
                fault = keys != wanted and f"it leaves {keys}, not {wanted}"
            if fault and not self.is_listed((name, kind, way), fault):
                self.faults[fault].append((name, kind, way))


def main(only):
    with contextlib.ExitStack() as stack:
        nodes = start_regions(stack, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), 1,
                              more="[clock]\nerror_ms = 1\n")
        node, judge = nodes[0], Judge()
        for verb in (verb for kind in KINDS.values() for verb in kind.verbs):
            distkv(f"127.0.0.1:{node.http}", f"keyspace {verb}")
        owner = "ACL SETUSER owner on nopass keyspace=pinned allkeyspaces ~* &* +@all"
        must((said := Redis(node.resp).ask(owner.split())) == "+OK", said)
        indexed = {kind.keyspace for kind in KINDS.values() if WITH_JOURNAL in "".join(kind.verbs)}
        for name in indexed:
            index = {"name": f"{name}-index", "from": name, "partitions": 1, "match": "indexed:*"}
            must(not refusal_in(said := ask_http(node, "POST", "/v1/views", index)), said)
        settle(nodes)
        wait("all keyspaces are ready", lambda: ask_http(node, "GET", "/v1/cluster")["healthy"])
        cases = [case for case in cases_for(Redis(node.resp)) if not only or case.name in only]
        pairs = list(itertools.product(KINDS, WAYS))
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(CLIENTS))
        for each, is_serial in (map, True), (pool.map, False):
            for case in (case for case in cases if ("serial:" in case.options) == is_serial):
                results = each(lambda pair: run_command(nodes, case, KINDS[pair[0]], pair[1]), pairs)
                judge.add(case.name + "/spread" * (case.tags == "abcd"), dict(zip(pairs, results)))
            Redis(node.resp).ask(LIBRARY)
        routes = routes_of(node)
        by_kind = pool.map(lambda kind: run_routes(node, routes, kind), KINDS.values())
        for (name, *_), *results in zip(routes, *by_kind):
            judge.add(name, {(kind, "route"): result for kind, result in zip(KINDS, results)})
        for name in indexed:  # An index would get the pin of its source, and has other regions.
            ask_http(node, "DELETE", f"/v1/views/{name}-index")
        own = {name: kind for name, kind in KINDS.items() if name != "child-by-parent"}
        for name, setting, example in settings_of(node):
            if not only or "settings" in only:
                each = map if setting == "database" else pool.map  # Two cannot have one number at once.
                results = each(lambda kind: run_setting(node, setting, example, kind), own.values())
                judge.add(name, {(kind, "route"): result for kind, result in zip(own, results)})
        must(all(each.process.poll() is None for each in nodes), "a node has ended")
    for fault, where in judge.faults.items():
        print(" | ".join(" ".join(dict.fromkeys(column)) for column in zip(*where)), "|", fault)
    for at in () if only else sorted(judge.unused):
        print("no pair is refused so any more:", " | ".join(judge.rows[at]))
    print(f"{len(cases)} cases and {len(routes)} routes in {len(KINDS)} kinds: {dict(judge.counts)}")
    sys.exit(bool(judge.faults or judge.unused and not only))


if __name__ == "__main__":
    main(sys.argv[1:])
