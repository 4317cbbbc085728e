"""What the examples share: a client that survives the loss of its region, a load, and a verdict."""
import argparse
import concurrent.futures
import json
import os
import random
import sys
import threading
import time
import urllib.error
import urllib.request

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

AT = os.environ.get("DISTKV_AT", "localhost:8009")  # The HTTP port of `./dev run`, or of any node.
PATIENCE = 120  # Seconds until a client gives up.


class Client(redis.commands.CoreCommands):
    """Has the commands of redis-py, and repeats each one until it has a definite answer.

    After TRYAGAIN nothing has happened. After UNKNOWN or a lost connection the command may have
    run. So send only what is safe to repeat: reads, writes with an id, or IDEMPOTENT.
    """

    def __init__(self, keyspace, region, name=None, level=None):
        self.keyspace, self.name, self.level = keyspace, name, level
        self.nodes = sorted(nodes(), key=lambda node: node["region"] != region)
        self.link, self.moves = None, 0

    def call(self, *words, **options):
        return self.insist(lambda link: link.execute_command(*words, **options))

    execute_command = call

    def insist(self, attempt):
        """Returns attempt(connection). After a failure it starts over, on a new connection."""
        due = time.monotonic() + PATIENCE
        while True:
            try:
                self.link = self.link or self.connect()
                return attempt(self.link)
            except redis.RedisError as error:
                if time.monotonic() > due:
                    raise
                if not is_passing(error):
                    if not isinstance(error, (redis.ConnectionError, redis.TimeoutError)):
                        raise
                    self.move()
            self.link = None
            time.sleep(random.uniform(0.1, 0.5))

    def move(self):
        self.moves += 1
        self.nodes.append(self.nodes.pop(0))
        say(f"a client leaves {self.nodes[-1]['region']} for {self.nodes[0]['region']}")

    def connect(self):
        host, port = self.nodes[0]["resp"].rsplit(":", 1)
        # The timeout is longer than a failover. redis-py itself must not reconnect or retry.
        link = redis.Redis(host, int(port), db=self.keyspace, client_name=self.name,
                           decode_responses=True, socket_timeout=15, retry=Retry(NoBackoff(), 0),
                           single_connection_client=True)
        if self.level:
            link.execute_command("CONSISTENCY", *self.level.split())
        return link


def is_passing(error):
    """redis-py turns the word LOADING into a class, and in newer versions TRYAGAIN too."""
    return (str(error).startswith(("TRYAGAIN", "UNKNOWN", "LAGGING", "Function not found"))
            or "there is no reducer" in str(error)
            or isinstance(error, (redis.BusyLoadingError, redis.exceptions.TryAgainError)))


def fields(reply):
    """Turns a map of DistKV, which redis-py hands over as a flat list, into a dict."""
    return dict(zip(reply[::2], reply[1::2]))


def admin(path, body=None, at=AT):
    """Sends a GET to the HTTP API, or a POST if there is a body."""
    url = f"http://{at}{path}"
    try:
        with urllib.request.urlopen(url, body and json.dumps(body).encode(), PATIENCE) as answer:
            return json.load(answer)
    except urllib.error.HTTPError as error:
        sys.exit(f"{url}: {error.read().decode()}")
    except OSError as error:
        sys.exit(f"{url}: {error}; start a planet with ./dev run, or set DISTKV_AT to HOST:PORT")


def nodes():
    return admin("/v1/cluster")["nodes"]


def regions():
    """Returns the regions that are up."""
    return list(dict.fromkeys(node["region"] for node in nodes() if node["up"]))


def create(kind, name, **settings):
    """Creates one of the "keyspaces" or "views", unless an earlier run has done so."""
    if name not in [each["name"] for each in admin("/v1/keyspaces")["keyspaces"]]:
        admin(f"/v1/{kind}", {"name": name, **settings})


def merged_copies(keyspace):
    """Returns a client in each region of an active keyspace, whose reads show all writes so far."""
    due = time.monotonic() + PATIENCE
    while down := {node["region"] for node in nodes()} - set(regions()):
        if time.monotonic() > due:
            sys.exit("cannot check without all regions; try `distkv planet heal`")
        say(f"waiting for {', '.join(down)}, which may have writes that the others lack")
        time.sleep(2)
    time.sleep(1)  # A read at this level has all that any region acknowledged a second ago.
    return [Client(keyspace, region, level="bounded 1s") for region in regions()]


def seconds(description):
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--seconds", type=int, default=5,
                        help="how long the load runs (default: 5); Ctrl-C ends it earlier")
    return parser.parse_args().seconds


def load(workers, duration, what):
    """Runs each generator in a thread, a few steps a second. Counts the steps that yield True."""
    stop, counts = threading.Event(), [0] * len(workers)

    def work(number):
        for has_succeeded in workers[number]:
            counts[number] += has_succeeded
            if stop.wait(random.uniform(0.1, 0.3)):
                return

    with concurrent.futures.ThreadPoolExecutor(len(workers)) as pool:
        running = [pool.submit(work, number) for number in range(len(workers))]
        try:
            for second in range(1, duration + 1):
                if concurrent.futures.wait(running, 1, "FIRST_EXCEPTION").done:
                    break
                say(f"{second:3} s: {sum(counts)} {what}, {len(workers)} clients")
        except KeyboardInterrupt:
            pass
        stop.set()
    for each in running:
        each.result()
    if not any(counts):
        sys.exit(f"there are no {what} to check; give the load more --seconds")


def judge(promises):
    """Takes each promise, and whether it was kept. Ends the program with the verdict."""
    for promise, is_kept in promises.items():
        say(f"{'kept' if is_kept else 'BROKEN'}: {promise}")
    sys.exit(0 if all(promises.values()) else 1)


def say(line):
    print(f"{line}\n", end="", flush=True)  # One write, so that threads do not mix their lines.
