"""Random writes of all types, and all that a server holds, for tests that move data."""
import codecs
import contextlib
import random
import re
import threading

from real_nodes import ROOT, Redis

FAMILIES = "bits geo hashes hyperloglogs keys lists sets sorted_sets stream_groups streams strings"
LEFT_OUT = re.compile("|".join([
    r"^(B[LRZ]|MULTI|EXEC|FLUSH|WATCH|SELECT)|BLOCK",  # They wait, or need other commands.
    r"^SORT.*\*|STOREDIST",  # The first stops an import by design; the second rounds as it likes.
    r"ENTRIES(ADDED|READ) 9223|^LSET \S+ -?9223",  # They overflow in some servers.
    r"OVERFLOW FAIL",  # Redis 8.8 may grow the key, and does not tell its replicas.
    r"^XDELEX.*DELREF",  # Nor does it tell them if that only removes pending ids whose entries have gone.
]), re.I)


class Grammar:
    """A file of src/front/resp/testdata/redis. resp/grammar_test.h explains the form."""

    def __init__(self, family):
        self.words, self.lines = {}, []
        for name in ("common", family):
            for line in (ROOT / f"src/front/resp/testdata/redis/{name}.txt").read_text().split("\n"):
                if found := re.fullmatch(r"<([\w ]+)> =(.*)", line):
                    self.words.setdefault(found[1], []).extend(map(str.strip, found[2].split("|")))
                elif line and not line.startswith("#"):
                    self.lines.append(re.sub(r"^[a-z ]+: ", "", line))

    def spell(self, text, rng):
        def one(found):
            if times := re.fullmatch(r"(\d+) times (.*)", found[1]):
                return " ".join(self.spell(times[2], rng) for _ in range(int(times[1])))
            if ends := re.fullmatch(r"(-?\d+)\.\.(-?\d+)", found[1]):
                return str(rng.randint(int(ends[1]), int(ends[2])))
            return self.spell(rng.choice(self.words[found[1]]), rng)
        return re.sub(r"<((?:[^<>]|<[^<>]*>)+)>", one, text)

    def draw(self, rng, prefix):
        while LEFT_OUT.search(line := self.spell(rng.choice(self.lines), rng)):
            pass
        return [codecs.decode(word.strip('"'), "unicode_escape").replace("{t}", prefix)
                for word in re.findall(r'"(?:[^"\\]|\\.)*"|\S+', line)]


GRAMMARS = {family: Grammar(family) for family in FAMILIES.split()}


def connect(port, database="0"):
    client = Redis(port)
    client.ask(["SELECT", database])
    return client


def ask_all(client, commands):
    client.send(*commands)
    return [client.read() for _ in commands]


def write_at_random(client, rng, rounds, form="{}{}:"):
    for _ in range(rounds):
        family = rng.choice(list(GRAMMARS))
        prefix = form.format(family, rng.randrange(4))
        ask_all(client, [GRAMMARS[family].draw(rng, prefix) for _ in range(40)])


@contextlib.contextmanager
def under_load(client, seed, form="{}{}:"):
    """It writes some thousand commands a second, and a counter that shows any loss."""
    stops, rng = threading.Event(), random.Random(seed)

    def write():
        while not stops.wait(0.01):
            write_at_random(client, rng, 1, form)
            client.ask(["INCR", "rounds"])
    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield
    finally:
        stops.set()
        thread.join()


def write_all_forms(client):
    """Each type, small and large, with all widths of numbers."""
    numbers = [str(sign * 2 ** bits) for bits in (0, 6, 11, 14, 22, 30, 62) for sign in (1, -1)]
    texts = [*numbers, "", "a" * 70, "b" * 5000, "\xff\x00\r\n"]
    many = [f"member{i}" for i in range(5000)]
    commands = [["SET", f"string{i}", text] for i, text in enumerate([*texts, "c" * 300_000])]
    for name, items in (("small", numbers), ("tiny", numbers[:8]), ("odd", texts), ("large", many)):
        commands += [["RPUSH", f"list:{name}", *items], ["SADD", f"set:{name}", *items],
                     ["HSET", f"hash:{name}", *items, *reversed(items)],
                     ["ZADD", f"zset:{name}", "-inf", "low", "inf", "high",
                      *(word for i, item in enumerate(items) for word in (str(i / 10), item))],
                     ["PFADD", f"hll:{name}", *items], ["EXPIRE", f"hash:{name}", "9000"]]
        if "fields" in GRAMMARS:
            commands += [["HEXPIRE", f"hash:{name}", str(8000 + i), "FIELDS", "1", items[i]] for i in (0, 2)]
    commands += [["XADD", "log", f"{i}-1", f"field{i % 7 // 6}", str(i)] for i in range(1, 1500)]
    commands += map(str.split, [
        "SADD set:words a b", "XGROUP CREATE log readers 0", "XGROUP CREATE log idle $",
        "XREADGROUP GROUP readers ann COUNT 9 STREAMS log >", "XDEL log 5-1 1499-1",
        "XREADGROUP GROUP readers bob COUNT 900 STREAMS log >", "XTRIM log MINID 3",
        "XADD emptied MAXLEN 0 7-7 a b", "XGROUP CREATE unused readers 0 MKSTREAM"])
    failed = [said for said in ask_all(client, commands) if str(said).startswith("-")]
    assert not failed, failed


def pairs(reply):
    return dict(zip(reply[1::2], reply[2::2]))


def stream_in(reply):
    """Leaves out what Redis does not tell its replicas."""
    info = pairs(reply)
    groups = {group["name"]: (group["last-delivered-id"], [each[1:3] for each in group["pending"][1:]])
              for group in map(pairs, info["groups"][1:])}
    return [info[name] for name in ("entries", "last-generated-id", "max-deleted-entry-id",
                                    "entries-added")], groups


READS = {"+string": ("GET", str), "+list": ("LRANGE 0 -1", list), "+set": ("SMEMBERS", sorted),
         "+hash": ("HGETALL", pairs), "+stream": ("XINFO FULL COUNT 0", stream_in),
         "+zset": ("ZRANGE 0 -1 WITHSCORES", lambda got: (got[1::2], list(map(float, got[2::2]))))}


def contents(client):
    """Reads all keys with ordinary commands. A HyperLogLog is its count."""
    keys = client.ask(["KEYS", "*"])[1:]
    kinds = ask_all(client, [["TYPE", key] for key in keys])
    reads = [READS[kind][0].split() for kind in kinds]
    values = ask_all(client, [[name, *["STREAM"] * (name == "XINFO"), key, *rest]
                              for key, (name, *rest) in zip(keys, reads)])
    ends = ask_all(client, [["PEXPIRETIME", key] for key in keys])
    for i, key in enumerate(keys):
        if "fields" in GRAMMARS and kinds[i] == "+hash":
            names = sorted(pairs(values[i]))
            ends[i] = ends[i], client.ask(["HPEXPIRETIME", key, "FIELDS", str(len(names)), *names])
    return {key: (kind, end, client.ask(["PFCOUNT", key])
                  if str(value).startswith(("HYLL", "-WRONGTYPE")) else READS[kind][1](value))
            for key, kind, value, end in zip(keys, kinds, values, ends)}


def differences(one, other):
    one, other = contents(one), contents(other)
    return [f"{key!r}: {str(one.get(key))[:600]} against {str(other.get(key))[:600]}"
            for key in sorted(one.keys() | other.keys()) if one.get(key) != other.get(key)]
