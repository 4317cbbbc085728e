"""Clients with many writes in flight, for the tools that kill nodes and cut their power.

Three kinds of pipeline take turns, and each write has a number of its own:
- The keys share a hash tag, and so a log entry. Half of them get their number by INCRBY. That
  reveals a write that happened twice, and an answer that was meant for another write.
- Plain SETs make new keys in all partitions.
- Plain SETs overwrite those keys at once, while the old rows are still on their way to the store.
No key is written after that, so no later write hides a loss.
"""
import collections
import random
import threading

from real_nodes import Redis, enter_network

DEPTH = 32
READ_AT_ONCE = 1024
ABSENT = "$-1"
REFUSALS = ("-TRYAGAIN", "-OOM", "-CLUSTERDOWN")


class Pipeline(threading.Thread):
    """Writes to any of the nodes until it is judged. `network` names its network namespace."""

    def __init__(self, name, nodes, network=None):
        super().__init__(name=name, daemon=True)
        self.nodes, self.network = nodes, network
        self.enough = threading.Event()
        self.answers = []  # By the number of the write; "": none came.
        self.found = {}  # By key: the value at the end.
        self.start()

    def command(self, number):
        pipeline = number // DEPTH
        if pipeline % 3 == 0:
            verb = "INCRBY" if number % 2 else "SET"
            return [verb, f"{{{self.name}:{pipeline}}}{number}", str(number)]
        return ["SET", f"{self.name}:{pipeline // 3}:{number % DEPTH}", str(number)]

    def connect(self):
        node = random.choice(self.nodes)
        return Redis(node.resp, node.host)

    def run(self):
        if self.network:
            enter_network(self.network)
        while not self.enough.is_set():
            try:
                link = self.connect()
                while not self.enough.wait(random.uniform(0, 0.005)):
                    self.write(link)
            except OSError:
                self.enough.wait(0.1)
        self.read_back(self.connect())

    def write(self, link):
        numbers = range(len(self.answers), len(self.answers) + DEPTH)
        self.answers += [""] * DEPTH
        link.send(*map(self.command, numbers))
        for number in numbers:
            self.answers[number] = link.read()
            if not self.answers[number]:
                raise OSError("the node has gone")

    def read_back(self, link):
        link.ask(["CONSISTENCY", "strong"])
        keys = list(self.writes_by_key())
        while some := keys[len(self.found):len(self.found) + READ_AT_ONCE]:
            link.send(*(["GET", key] for key in some))
            said = [link.read() for _ in some]
            if not any(each.startswith((*REFUSALS, "-UNKNOWN")) for each in said):
                self.found.update(zip(some, said))

    def writes_by_key(self):
        writes = collections.defaultdict(list)
        for number, answer in enumerate(self.answers):
            verb, key, value = self.command(number)
            writes[key].append((verb, value, answer))
        return writes

    def violations(self):
        for key, writes in self.writes_by_key().items():
            if key not in self.found:
                yield f"{self.name} could not read its keys again"
                return
            if self.found[key] not in values_after(writes):
                yield f"{key} had the writes and answers {writes}, and {self.found[key]!r} is there"


def values_after(writes):
    """Returns what a key may hold. A write in doubt may happen at any later time."""
    acknowledged, in_doubt = ABSENT, []
    for verb, value, answer in writes:
        if answer == ("+OK" if verb == "SET" else f":{value}"):
            acknowledged = value
        elif answer == "" or answer.startswith("-UNKNOWN"):
            in_doubt.append(value)
        elif not answer.startswith(REFUSALS):
            return []
    return [acknowledged, *in_doubt]


def have_written_enough(pipelines):
    """Whether a fault would now have acknowledged writes to lose."""
    return count_acknowledged(pipelines) >= 10 * DEPTH


def count_acknowledged(pipelines):
    return sum(answer.startswith(("+", ":")) for each in pipelines for answer in each.answers)


def judge_pipelines(pipelines):
    """Stops the pipelines and returns what is wrong. Call it when all nodes have recovered."""
    for each in pipelines:
        each.enough.set()
    for each in pipelines:
        each.join(60)
    wrong = [violation for each in pipelines for violation in each.violations()]
    answers = [answer for each in pipelines for answer in each.answers]
    acknowledged = count_acknowledged(pipelines)
    print(f"pipelines of {DEPTH}: {acknowledged} writes acknowledged, {len(answers) - acknowledged} "
          f"refused or in doubt, {len(wrong)} violations", flush=True)
    if not have_written_enough(pipelines):
        wrong.append("the pipelines wrote too little to say anything")
    return "; ".join(wrong[:3])
