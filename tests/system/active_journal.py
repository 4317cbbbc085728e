#!/usr/bin/env python3
"""The journals of an active keyspace, in three regions of real nodes. All regions write the same keys, while
first all links are cut and healed, and then those of one region. The judge checks:

  - each region's feed, replayed, equals that region: in a cut, where the regions differ, and in the end;
  - an index equals its source;
  - a backup is incremental, and a restore to a moment equals what its region showed then;
  - a request that two regions have run with one idempotency key is logged, and no other.

    tests/system/active_journal.py [--seed N] [--keep]

Needs what wan_planet.py needs.
"""
import argparse
import contextlib
import datetime
import json
import random
import subprocess
import sys
import threading
import time

from real_nodes import PROGRAM, expect, must, wait
from wan_active import KEYSPACE, Active, ActiveClient, ask_all
from wan_planet import HTTP, REGIONS, run

SAVED = "asia-pac"  # The region whose journal the backup follows.
HOUR_MS = 3_600_000
# A key mostly gets the writes of its own row, in which $ is the key and # a small number.
WRITES = {"string": ["SET $ v#", "APPEND $ #", "SET $ # PX 700"], "counter": ["INCRBY $ #", "SET $ #"],
          "hash": ["HSET $ age # f# v#", "HINCRBY $ age #", "HDEL $ age f#"], "sketch": ["PFADD $ #"],
          "set": ["SADD $ # #", "SREM $ #"], "zset": ["ZADD $ # #", "ZINCRBY $ # #", "ZREM $ #"],
          "list": ["RPUSH $ # #", "LPUSH $ #", "LPOP $"], "stream": ["XADD $ * f #", "XTRIM $ MAXLEN #"],
          "any": ["DEL $", "PEXPIRE $ 700", f"PEXPIRE $ {HOUR_MS}", "PERSIST $"]}
READS = {"string": "GET $", "hash": "HGETALL $", "set": "SMEMBERS $", "zset": "ZRANGE $ 0 -1 WITHSCORES",
         "list": "LRANGE $ 0 -1", "stream": "XRANGE $ - +", "none": "GET $"}


def as_map(reply):
    must(isinstance(reply, list), f"a map was due, not {reply}")
    return dict(zip(reply[1::2], reply[2::2]))


def lasting(state):
    """Leaves out the keys that may expire between two reads."""
    return {key: held for key, held in state.items() if not 0 < held[1] < (time.time() + 600) * 1000}


def dump(link):
    """Returns the type, the expiry and the content of each key."""
    state, keys = {}, link.ask(["KEYS", "*"])[1:]
    kinds, expiries = ([said[1:] for said in ask_all(link, [[command, key] for key in keys])]
                       for command in ("TYPE", "PEXPIRETIME"))
    reads = [READS[kind].replace("$", key).split() for key, kind in zip(keys, kinds)]
    for key, kind, expiry, said in zip(keys, kinds, expiries, list(ask_all(link, reads))):
        if kind != "none" and expiry != "-2":
            content = (said if isinstance(said, str) else said[1:] if kind == "list" else
                       {name: [value] for name, value in as_map(said).items()} if kind in ("hash", "zset")
                       else {entry[1]: entry[2][1:] for entry in said[1:]} if kind == "stream" else
                       dict.fromkeys(said[1:], []))
            state[key] = kind, max(0, int(expiry)), content
    return lasting(state)


def expect_same(what, found, truth):
    for key in sorted({*found, *truth}):
        must(found.get(key) == truth.get(key),
             f"wrong: {what}; {key} is {found.get(key)!s:.300}, not {truth.get(key)!s:.300}")
    expect(f"{what}, in {len(truth)} keys", len(truth) > 20)


class Writer(ActiveClient):
    def __init__(self, *arguments):
        super().__init__(*arguments, rate=50)
        self.turn = threading.Lock()

    def act(self):
        pick, kinds = self.chance.choice, list(WRITES)[:-1]
        own = pick(kinds)
        words = pick(WRITES[pick([own] * 15 + ["any"] * 4 + [pick(kinds)])])
        words = "".join(pick("123456789") if letter == "#" else letter for letter in words)
        with self.turn:  # Some commands fail, because they meet another type.
            return not self.ask(*words.replace("$", f"{own}:{pick(range(10))}").split()).startswith("-")


class Replay:
    """A consumer of a feed, as docs/guide/feeds.md describes one."""

    def __init__(self, link):
        self.link, self.cursor, self.mark, self.keys, self.events = link, "snapshot", None, {}, set()

    def read(self):
        """Applies one page. Returns its mark in seconds, or 0."""
        said = self.link.ask(["FEED", "FROM", self.cursor, "COUNT", "5000"])
        if str(said).startswith("-TRYAGAIN"):
            return 0
        page = as_map(said)
        self.cursor, self.mark = page["cursor"], page["mark"]
        for change in map(as_map, page["changes"][1:]):
            self.events.add(change["event"])
            _, _, content = self.keys.pop(change["key"], (None, 0, {}))
            content = {} if change["whole"] == ":1" else content
            for _, name, values in change["elements"][1:]:
                content.pop(name, None) if values == "$-1" else content.update({name: values[1:]})
            if change["type"] != "none":
                expiry = int(change["expires_ms"][1:]) if change["expires_ms"] != "$-1" else 0
                value = content if change["value"] == "$-1" else change["value"]
                self.keys[change["key"]] = change["type"], expiry, value
        return self.mark != "$-1" and datetime.datetime.fromisoformat(self.mark.split("+")[0]).timestamp()

    def state(self):
        return lasting({key: (kind, expiry, [held[name][0] for name in sorted(held)] if kind == "list" else
                              held.copy() if isinstance(held, dict) else held)
                        for key, (kind, expiry, held) in self.keys.items()})


class Journals(Active):
    regions = dict.fromkeys(REGIONS, 1)

    def program(self, words):
        at = f"{next(node for node in self.nodes if node.region == SAVED).host}:{HTTP}"
        done = subprocess.run([PROGRAM, *words.split(), "--json", "--at", at], stdout=subprocess.PIPE)
        must(done.returncode == 0, f"distkv {words}: {done.stdout}")
        return json.loads(done.stdout)

    def back_up(self):
        return self.program(f"backup run {self.folder}/backups --keyspace {KEYSPACE}")["keyspaces"][0]

    def ask(self, region, *commands):
        said = list(ask_all(self.links[region], [command.split() for command in commands]))
        must(not any(str(each).startswith("-") for each in said), f"{region} answers {said}")
        return said

    def follow(self, seconds):
        due = time.monotonic() + seconds
        while time.monotonic() < due:
            for replay in self.replays.values():
                replay.read()
            self.let_run(0.1)

    def compare(self, when):
        """Holds the writers, and compares each feed with its region. Returns what the regions show."""
        def is_at_rest():
            states.update({region: dump(link) for region, link in self.links.items()})
            now = time.time()
            self.moments[when] = int(now * 1000), states[SAVED]
            for region, replay in self.replays.items():
                wait(f"the feed of {region} reaches the present", lambda: replay.read() > now)
            return all(dump(link) == states[region] for region, link in self.links.items())
        states = {}
        with contextlib.ExitStack() as stack:
            for writer in self.clients:
                stack.enter_context(writer.turn)
            wait("no region merges any more", is_at_rest)
        for region, replay in self.replays.items():
            expect_same(f"{when}, the feed of {region} equals its region", replay.state(), states[region])
        return states.values()

    def torment(self):
        self.began, self.moments = time.monotonic(), {}
        self.ask_program("keyspace", "set", KEYSPACE, "journal=1h", "idempotency=regional", "--wait")
        self.links = {region: self.link_to(region) for region in REGIONS}
        self.replays = {region: Replay(self.link_to(region)) for region in REGIONS}
        for region, node in zip(REGIONS, self.nodes):
            self.clients.append(Writer(region, self.host_in(region), [node], self.book, self.options.seed))
            self.clients[-1].start()
        self.program(f"index create by_age --from {KEYSPACE} --match hash:* --field age")
        self.ask("us-east", *(f"SADD {key} " + " ".join(map(str, range(3000))) for key in ("big", "torn")))
        self.follow(2)
        self.back_up()
        self.ask("us-east", "IDEMPOTENT {once}1 INCR {once}", "HSET lease a 1 b 2", "PEXPIRE lease 4000",
                 "HSET idle a 1", "PEXPIRE idle 4000")
        for region in REGIONS:
            wait(f"{region} has those", lambda: ":-" not in "".join(
                self.ask(region, "PTTL idle", "PTTL lease")) and self.ask(region, "EXISTS {once}") == [":1"])
        for region in REGIONS:
            self.cut_off(region)
        self.ask("us-east", f"PEXPIRE lease {HOUR_MS}", f"PEXPIRE idle {HOUR_MS}", "DEL big", "SET shape 1")
        self.ask("eu-west", "SADD big " + " ".join(f"new{n}" for n in range(1500)), "SET torn string")
        self.ask(SAVED, "SADD torn new", "RPUSH shape a b")
        for region in "eu-west", SAVED:
            self.ask(region, "IDEMPOTENT {once}1 INCR {once}", "IDEMPOTENT {twice}1 INCR {twice}")
        self.follow(5)
        self.ask(SAVED, "HSET lease c 3")
        us, eu, asia = self.compare("in the cut")
        expect("the regions differ then", us != eu != asia != us and "idle" in us and "idle" not in asia)
        saved = self.replays[SAVED]
        for when, cut in ("after the cut", None), ("in the second cut", "eu-west"), ("after that", None):
            self.cut_off(cut) if cut else self.wan("heal")
            self.follow(5)
            wait("the feed has a mark", saved.read)
            self.moments[f"under load {when}"] = saved.mark, saved.state()

    def judge(self):
        self.stop_clients()
        wait("the regions agree, and the expiry is undone", lambda: all(
            dump(link) == dump(self.links[SAVED]) and link.ask(["HLEN", "lease"]) == ":3"
            for link in self.links.values()))
        self.replays[SAVED].link = self.link_to("us-east")  # A cursor works through any node.
        end, *_ = self.compare("in the end")
        expect("the large set has only what its deletion had not seen, and the renewed key is back",
               len(end["big"][2]) == 1500 and "idle" in end)
        expect("all feeds have shown merges", all("merge" in each.events for each in self.replays.values()))
        ages = sorted((int(content["age"][0]), key) for key, (kind, _, content) in end.items()
                      if key.startswith("hash:") and kind == "hash" and "age" in content)
        wait(f"the index has {ages}", lambda: ages == [
            (int(row["term"]), row["key"]) for row in
            self.program(f"index query by_age --keyspace {KEYSPACE}")["keys"]])
        expect(f"the index equals its source, in {len(ages)} keys", ages)
        for key, value, rules in ("{once}", "1", []), ("{twice}", "2", ["ran-twice"]):
            rows = self.program(f"conflicts list {key}1 --keyspace {KEYSPACE}")["conflicts"]
            expect(f"{key} is {value}, with the conflicts {rules}",
                   end[key][2] == value and [row["rule"] for row in rows] == rules)
        expect("the second backup is incremental", not self.back_up()["full"])
        for number, when in enumerate(("in the cut", "under load after the cut")):  # Each takes seconds.
            moment, state = self.moments[when]
            self.program(f"restore {self.folder}/backups --as copy{number} --moment {moment}")
            must(self.links[SAVED].ask(["SELECT", f"copy{number}"]) == "+OK", "the copy is missing")
            expect_same(f"a restore equals what {SAVED} showed {when}", dump(self.links[SAVED]), state)

    def report(self):
        print("  " + ", ".join(f"{what}: {count}" for what, count in sorted(self.book.counts.items())))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--keep", action="store_true", help="keep the logs though all was well")
    sys.exit(run(Journals, parser.parse_args(namespace=argparse.Namespace(cut=0))))
