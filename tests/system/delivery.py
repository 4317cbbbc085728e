#!/usr/bin/env python3
"""An idempotent XADD that a consumer group reads takes effect once and in order. Real nodes with
default settings serve it, and their home region is killed while both clients work.
"""
import concurrent.futures
import contextlib
import itertools
import pathlib
import tempfile
import time

from real_nodes import PATIENCE, Redis, expect, must, start_regions, wait

MESSAGES = 300
READ = "XREADGROUP GROUP workers me COUNT 1 STREAMS orders"


class Client:
    """It begins at the home, and moves to the next node whenever it gets no clear answer."""

    def __init__(self, nodes):
        self.nodes, self.link, self.failures = itertools.cycle(nodes), None, 0

    def insist(self, *lines):
        """Returns the answer to the last command."""
        due = time.monotonic() + PATIENCE
        while True:
            said = ""
            with contextlib.suppress(OSError):
                self.link = self.link or Redis(next(self.nodes).resp)
                self.link.send(*map(str.split, lines))
                said = [self.link.read() for _ in lines][-1]
            if said and said[0] != "-":
                return said
            must(time.monotonic() < due and not said.startswith("-ERR"), f"{lines}: {said}")
            self.link, self.failures = None, self.failures + 1


def produce(client):
    """Sends each message a second time much later, as if its answer had been lost."""
    return [client.insist(f"IDEMPOTENT m{number} XADD orders * n {number}")
            for number in 2 * list(range(MESSAGES))]


def consume(client, done):
    """Takes its pending messages first, and acknowledges each together with its effect."""
    while len(done) < MESSAGES:
        client.insist(f"{READ} >")
        _, (_, _, (_, *pending)) = client.insist(f"{READ} 0")
        for _, entry, (_, _, number) in pending:
            client.insist("MULTI", f"RPUSH effects {number}", f"XACK orders workers {entry}",
                          f"IDEMPOTENT {entry} EXEC")
            done.append(number)


def main(stack):
    nodes = start_regions(stack, pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), 1)
    producer, consumer, done = Client(nodes), Client(nodes), []
    consumer.insist("XGROUP CREATE orders workers 0 MKSTREAM")
    pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor())
    produced, consumed = pool.submit(produce, producer), pool.submit(consume, consumer, done)
    wait("messages are delivered", lambda: len(done) >= 10)
    nodes[0].kill()
    ids = produced.result()
    consumed.result()
    expect("both clients were at work when the home died", producer.failures and consumer.failures)
    expect("each repeat got the id of its first XADD", ids[:MESSAGES] == ids[MESSAGES:])
    expect("the stream has each message once, and none is pending",
           consumer.insist("XLEN orders") == f":{MESSAGES}" and
           consumer.insist("XPENDING orders workers")[1] == ":0")
    expect("each took effect once, in order",
           consumer.insist("LRANGE effects 0 -1")[1:] == list(map(str, range(MESSAGES))))


if __name__ == "__main__":
    with contextlib.ExitStack() as running:
        main(running)
