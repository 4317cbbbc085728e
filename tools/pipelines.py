"""Clients with many writes in flight, for the tools that kill nodes and cut their power.

A pipeline's keys share a hash tag, so that its writes can share a log entry. Each key is written
once, so no later write hides a loss. Each key gets a number of its own, half of them by INCRBY.
That reveals a write that happened twice, and an answer that was meant for another write.
"""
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
        self.found = []  # By the number of the write: the value at the end.
        self.start()

    def key(self, number):
        return f"{{{self.name}:{number // DEPTH}}}{number}"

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
        link.send(*(["INCRBY" if n % 2 else "SET", self.key(n), str(n)] for n in numbers))
        for number in numbers:
            self.answers[number] = link.read()
            if not self.answers[number]:
                raise OSError("the node has gone")

    def read_back(self, link):
        link.ask(["CONSISTENCY", "strong"])
        while numbers := range(len(self.found), len(self.answers))[:READ_AT_ONCE]:
            link.send(*(["GET", self.key(number)] for number in numbers))
            said = [link.read() for _ in numbers]
            if not any(each.startswith((*REFUSALS, "-UNKNOWN")) for each in said):
                self.found += said

    def violations(self):
        if len(self.found) < len(self.answers):
            yield f"{self.name} could not read its keys again"
        for number, (answer, found) in enumerate(zip(self.answers, self.found)):
            if answer == (f":{number}" if number % 2 else "+OK"):
                right = [str(number)]
            elif answer.startswith(REFUSALS):
                right = [ABSENT]
            elif answer == "" or answer.startswith("-UNKNOWN"):
                right = [str(number), ABSENT]
            else:
                right = []
            if found not in right:
                yield f"the write of {self.key(number)} was told {answer!r}, and {found!r} is there"


def judge_pipelines(pipelines):
    """Stops the pipelines and returns what is wrong. Call it when all nodes have recovered."""
    for each in pipelines:
        each.enough.set()
    for each in pipelines:
        each.join(60)
    wrong = [violation for each in pipelines for violation in each.violations()]
    answers = [answer for each in pipelines for answer in each.answers]
    acknowledged = sum(answer.startswith(("+", ":")) for answer in answers)
    print(f"pipelines of {DEPTH}: {acknowledged} writes acknowledged, {len(answers) - acknowledged} "
          f"refused or in doubt, {len(wrong)} violations", flush=True)
    if acknowledged < 10 * DEPTH:
        wrong.append("the pipelines wrote too little to say anything")
    return "; ".join(wrong[:3])
