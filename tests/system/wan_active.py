#!/usr/bin/env python3
"""An active keyspace on the planet of wan_planet.py, with default settings. All links between regions
are cut for ten minutes, under load. Meanwhile one of the three nodes of us-east is killed and started
again, and so is the only node of asia-pac. Every region must go on writing. The judge then checks:

  - converged: all regions read the same;
  - explained: counters add up, members are where they were put, and each acknowledged value shows,
    was knowingly replaced, or is a logged loser;
  - levels: a session that changes regions reads its writes and never goes back, or hears LAGGING;
  - escrow: no more is sold than was granted, and in the end all of it can be sold;
  - clean: a quiet minute after FLUSHDB, no store has a row of the deleted keys.

    tests/system/wan_active.py [--cut 10m] [--rate N] [--seed N] [--keep]

Needs what wan_planet.py needs.
"""
import argparse
import collections
import os
import random
import sys
import time

from real_nodes import Redis, enter_network
from wan_planet import RECOVERS_WITHIN, REGIONS, RESP, Client, Planet, Violation, run, seconds

KEYSPACE, PARTITIONS = "carts", 4
CONNECTED_FOR = 15  # Seconds of load before the cut, and after it.
QUIET_FOR = 60
NAMES = 200  # Of each kind, shared by all regions.
ABSENT = "$-1"
REFUSALS = ("-TRYAGAIN", "-CLUSTERDOWN", "-LAGGING", "-SOLDOUT")  # Nothing has happened.
SWAP_FIELD = ("local old = redis.call('HGET', KEYS[1], ARGV[1]) "
              "redis.call('HSET', KEYS[1], ARGV[1], ARGV[2]) return old")


def connect(host, node):
    """A socket stays in the network in which it was made."""
    enter_network(host.name)
    link = Redis(RESP, node.host, 60)
    if link.ask(["SELECT", KEYSPACE]) != "+OK":
        raise OSError(f"node {node.number} does not serve the keyspace")
    return link


def ask_all(link, commands, at_once=200):
    for at in range(0, len(commands), at_once):
        link.send(*commands[at:at + at_once])
        yield from (link.read() for _ in commands[at:at + at_once])


class ActiveClient(Client):
    """Keeps its own records. A *place* is a key, or a key and a field."""

    def __init__(self, *arguments, rate):
        super().__init__(*arguments)
        self.rests_for = 1 / rate
        self.added = collections.Counter()  # Place -> the acknowledged increments or sales.
        self.doubts = collections.Counter()  # Place -> the writes with an unknown outcome.

    def take_turn(self):
        self.enough.wait(self.rests_for)
        if not self.seen:
            self.seen["keyspace"] = self.ask("SELECT", KEYSPACE)
        return self.act()

    def attempt(self, *words):
        said = self.ask(*words)
        if said.startswith("-") and not said.startswith((*REFUSALS, "-UNKNOWN")):
            raise Violation(f"{self.name} asked {self.asks} and was told {said!r}")
        return said

    def write(self, place, *words):
        """Returns the answer, or None if the write was not acknowledged."""
        self.doubts[place] += 1
        self.said = self.attempt(*words)
        self.doubts[place] -= not self.said.startswith("-UNKNOWN")
        return None if self.said.startswith("-") else self.said

    def count(self, place):
        """Increments a counter, which must be above what this session has seen of it."""
        said = self.write(place, "INCRBY" if len(place) == 1 else "HINCRBY", *place, "1")
        if said:
            self.added[place] += 1
            self.note(place, int(said[1:]), self.seen.get(place, 0) + 1)
        return said

    def note(self, place, value, least):
        if value < least:
            raise Violation(f"{self.name} saw {place} at {value}; its session needs {least}")
        self.seen[place] = value


class Shopper(ActiveClient):
    """Writes the same keys as the shoppers of all other regions."""

    def __init__(self, *arguments, rate):
        super().__init__(*arguments, rate=rate)
        self.made = 0
        self.values, self.replaced = {}, set()  # The first: acknowledged value -> its place.
        self.members = {}  # (key, member) -> whether it is in the set; None if that is unknown.

    def act(self):
        self.made += 1
        value, number = f"{self.name}:{self.made}", self.chance.randrange(NAMES)
        kind = self.chance.choice((self.add, self.swap, self.fill))
        in_hash = self.chance.random() < 0.5 and kind != self.fill
        return kind((f"{kind.__name__}s:{number % 10}", str(number)) if in_hash else
                    (f"{kind.__name__}:{number}",), value)

    def add(self, place, _):
        return self.count(place)

    def swap(self, place, value):
        words = ("SET", *place, value, "GET") if len(place) == 1 else ("EVAL", SWAP_FIELD, "1", *place, value)
        if old := self.write(place, *words):
            self.values[value] = place
            self.replaced.add(old)
        return old

    def fill(self, place, value):
        """Adds a new member, or removes one of its own."""
        own = [each for each, is_in in self.members.items() if is_in]
        removes = own and self.chance.random() < 0.4
        member = self.chance.choice(own) if removes else (*place, value)
        self.members[member] = None
        said = self.write(member, "SREM" if removes else "SADD", *member)
        if said not in (None, ":1"):
            raise Violation(f"{self.name} asked {self.asks} and was told {said!r}")
        if said:
            self.members[member] = not removes
        return said


class Seller(ActiveClient):
    place = ("seats",)

    def act(self):
        if self.write(self.place, "BCOUNTER", "DECRBY", *self.place, "1"):
            self.added[self.place] += 1
        return self.said.startswith((":", "-SOLDOUT"))


class Traveller(ActiveClient):
    """Takes its token to any region. There it reads its own counter and a shared one, and adds to
    both."""

    def __init__(self, level, planet):
        super().__init__(f"traveller-{level}", planet.hosts[-1], planet.nodes[-1:], planet.book,
                         planet.options.seed, rate=2)
        self.level, self.planet, self.token, self.region = level, planet, None, None
        self.moves = self.refusals = 0

    def lose_link(self):
        self.link = None  # Its session goes on.

    def take_turn(self):
        self.enough.wait(self.rests_for)
        self.node = self.chance.choice(self.planet.nodes)
        self.link = connect(self.planet.host_in(self.node.region), self.node)
        self.attempt("CONSISTENCY", self.level)
        if self.token:
            self.attempt("SESSION", self.token)
        before = dict(self.seen)
        try:
            answered = all(map(self.visit, [(self.name,), ("travellers",)]))
            self.token = self.attempt("SESSION")
        except OSError:
            self.seen = before  # The token does not cover more.
            raise
        if answered:
            self.moves += self.node.region != self.region
            self.region = self.node.region
        return answered

    def visit(self, place):
        said = self.attempt("WITH", self.level, "ONLAG", "fail", "GET", *place)
        if said.startswith("-"):
            self.refusals += said.startswith("-LAGGING")
            return False
        self.note(place, 0 if said == ABSENT else int(said), self.seen.get(place, 0))
        return self.count(place)


class Active(Planet):
    def host_in(self, region):
        return next(host for host in self.hosts[-len(REGIONS):] if host.region == region)

    def link_to(self, region):
        """For the main thread, which does not return from that network."""
        return connect(self.host_in(region), next(node for node in self.nodes if node.region == region))

    def all_of(self, kind):
        return [client for client in self.clients if isinstance(client, kind)]

    def total(self, record):
        return sum((getattr(client, record) for client in self.clients), collections.Counter())

    def start(self):
        super().start()
        self.ask_program("keyspace", "create", KEYSPACE, "mode=active", f"partitions={PARTITIONS}")
        self.ask_program("cluster", "rebalance")
        # The sellers want more than this during the cut, so each region uses up its rights.
        self.granted = self.options.cut + 4 * CONNECTED_FOR
        said = self.link_to("us-east").ask(["BCOUNTER", "INCRBY", *Seller.place, str(self.granted)])
        if said != f":{self.granted}":
            raise Violation(f"the grant was answered {said!r}")

    def start_clients(self):
        self.began = time.monotonic()
        for region in REGIONS:
            near = [node for node in self.nodes if node.region == region]
            for kind, rate in (Shopper, self.options.rate), (Shopper, self.options.rate), (Seller, 1):
                name = f"{region}-{kind.__name__.lower()}-{len(self.clients)}"
                self.clients.append(kind(name, self.host_in(region), near, self.book, self.options.seed,
                                         rate=rate))
        self.clients += [Traveller(level, self) for level in ("session", "causal")]
        for client in self.clients:
            client.start()

    def let_run(self, duration):
        due = time.monotonic() + duration
        while time.monotonic() < due:
            if self.book.violations:
                raise Violation("; ".join(self.book.violations))
            time.sleep(0.2)

    def torment(self):
        self.start_clients()
        self.let_run(CONNECTED_FOR)
        self.say(f"cut all links for {self.options.cut} s")
        for region in REGIONS:
            self.cut_off(region)
        for region in "us-east", "asia-pac":
            self.let_run(self.options.cut / 4)
            victim = self.chance.choice([node for node in self.nodes if node.region == region])
            self.say(f"kill node {victim.number} in {region}, and start it again")
            victim.kill()
            victim.start()
        self.let_run(self.options.cut / 2)
        for each in self.all_of(Shopper):
            if (pause := max(each.pause, time.monotonic() - each.answered)) > RECOVERS_WITHIN:
                raise Violation(f"{each.name} could not write for {pause:.0f} s")
        self.say("heal")
        self.wan("heal")
        self.let_run(CONNECTED_FOR)

    # ---- The verdict

    def judge(self):
        self.stop_clients()
        for each in self.all_of(Traveller):
            if each.moves < 3 or each.refusals == 0:
                raise Violation(f"{each.name} moved {each.moves} times, and was refused {each.refusals} "
                                "times: too few to say anything")
        links = [self.link_to(region) for region in REGIONS]
        truth = self.check_converged(links)
        self.check_sums(truth)
        self.check_values(truth, links)
        self.check_escrow(links)
        self.check_clean(links[0])

    def explain(self, client):
        """Its last question says enough."""

    def check_converged(self, links):
        shoppers = self.all_of(Shopper)
        places = {*self.total("added"), *(place for each in shoppers for place in each.values.values())}
        questions = {place: ["GET" if len(place) == 1 else "HGET", *place]
                     for place in places - {Seller.place}}
        questions |= {member: ["SISMEMBER", *member] for each in shoppers for member in each.members}
        questions["size"] = ["DBSIZE"]
        due = time.monotonic() + RECOVERS_WITHIN
        while True:
            found = [dict(zip(questions, ask_all(link, list(questions.values())))) for link in links]
            wrong = [place for place in questions if len({each[place] for each in found}) > 1]
            if not wrong:
                self.say(f"converged: all regions read the same in {len(questions)} places")
                return found[0]
            if time.monotonic() > due:
                raise Violation(f"the regions differ in {len(wrong)} places; {wrong[0]} is "
                                f"{[each[wrong[0]] for each in found]}")
            time.sleep(1)

    def check_sums(self, truth):
        added, doubts = self.total("added"), self.total("doubts")
        del added[Seller.place]
        for place, least in added.items():
            if truth[place] not in map(str, range(least, least + doubts[place] + 1)):
                raise Violation(f"{place} is {truth[place]}; {least} increments were acknowledged, and "
                                f"{doubts[place]} are in doubt")
        for each in self.all_of(Shopper):
            for member, is_in in each.members.items():
                if is_in is not None and truth[member] != f":{is_in:d}":
                    raise Violation(f"{member} was {'added' if is_in else 'removed'}, to no effect")
        self.say(f"explained: {added.total()} increments add up, and all members are right")

    @staticmethod
    def losers_at(link):
        cursor = None
        while cursor != "0":
            _, cursor, (_, *rows) = link.ask(["CONFLICTS", "LIST", *(["FROM", cursor] if cursor else [])])
            yield from (dict(zip(row[1::2], row[2::2]))["loser"] for row in rows)

    def check_values(self, truth, links):
        """A write in doubt may have replaced one value, without telling which."""
        shoppers, doubts = self.all_of(Shopper), self.total("doubts")
        replaced = {value for each in shoppers for value in each.replaced}
        losers = {value for link in links for value in self.losers_at(link)}
        fates = collections.Counter()
        for value, place in (pair for each in shoppers for pair in each.values.items()):
            fate = ("show" if truth[place] == value else "were replaced" if value in replaced else
                    "are logged losers" if value in losers else "met a write in doubt")
            fates[fate] += 1
            doubts[place] -= fate == "met a write in doubt"
            if doubts[place] < 0:
                raise Violation(f"{value} was written to {place}, and is gone without a trace")
        if not fates["are logged losers"]:
            raise Violation("no value has lost a conflict, so the run says nothing")
        self.say("explained: " + ", ".join(f"{count} values {fate}" for fate, count in fates.items()))

    def check_escrow(self, links):
        sold, doubts = self.total("added")[Seller.place], self.total("doubts")[Seller.place]
        while sold <= self.granted:
            said = links[0].ask(["BCOUNTER", "DECRBY", *Seller.place, "1"])
            if not said.startswith(":"):
                break
            sold += 1
        if not self.granted - doubts <= sold <= self.granted or not said.startswith("-SOLDOUT"):
            raise Violation(f"{sold} of {self.granted} seats were sold, and {doubts} are in doubt")
        self.say(f"escrow: {sold} of {self.granted} seats were sold, and {doubts} sales are in doubt")

    def check_clean(self, link):
        """The escrow counter stays, and each partition's logs of losers and of late merges."""
        if (said := link.ask(["FLUSHDB"])) != "+OK":
            raise Violation(f"FLUSHDB was answered {said!r}")
        time.sleep(QUIET_FOR)
        for node in self.nodes:
            left = node.stop_and_count()
            if left["keys"] > 1 + 2 * PARTITIONS or left["versions"] != left["cells"]:
                raise Violation(f"node {node.number} still has {left}")
        self.say("clean: the stores have only the conflict logs and the escrow counter")

    def report(self):
        for each in self.all_of(Shopper):
            print(f"  {each.name}: at most {each.pause:.1f} s without an answer")
        for each in self.all_of(Traveller):
            print(f"  {each.name}: changed regions {each.moves} times, heard LAGGING {each.refusals} times")
        print("  " + ", ".join(f"{what}: {count}" for what, count in sorted(self.book.counts.items())))


def parse():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cut", type=seconds, default=600, metavar="TIME", help="how long; default 10m")
    parser.add_argument("--rate", type=float, default=10, metavar="N",
                        help="writes a second of each of the six shoppers, at most")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--keep", action="store_true", help="keep the logs though all was well")
    options = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("hosts with a network of their own need root; sudo would be right")
    return options


if __name__ == "__main__":
    sys.exit(run(Active, parse()))
