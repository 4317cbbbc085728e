"""What the examples share: a client that survives the loss of its region, a load, and a verdict."""
import argparse
import base64
import concurrent.futures
import json
import os
import random
import signal
import ssl
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

PATIENCE = 120  # Seconds until a client gives up.

# These variables mean what they mean to the program `distkv`: see docs/reference/cli.md.
AT = os.environ.get("DISTKV_AT") or "localhost:8009"  # The HTTP port of `./dev run`, or of any node.
CA = os.environ.get("DISTKV_CA") or None  # Without it, TLS trusts the system's authorities.
URL = urllib.parse.urlsplit(AT if "://" in AT else f"{'https' if CA else 'http'}://{AT}")
USER = urllib.parse.unquote(URL.username or "") or os.environ.get("DISTKV_USER") or "default"
CHECK_LOGIN = "check DISTKV_USER, and DISTKV_PASSWORD_FILE or DISTKV_PASSWORD"
CHECK_CERTIFICATE = "DISTKV_CA must name the node's authority, and its certificate this host"


def given_password():
    if URL.password is not None:
        return urllib.parse.unquote(URL.password)
    if not (path := os.environ.get("DISTKV_PASSWORD_FILE")):
        return os.environ.get("DISTKV_PASSWORD", "")
    try:
        with open(path, encoding="utf-8") as file:
            return file.readline().rstrip("\n")
    except OSError as error:
        sys.exit(f"cannot read DISTKV_PASSWORD_FILE: {error}")


def given_tls():
    try:
        return ssl.create_default_context(cafile=CA) if URL.scheme == "https" else None
    except OSError as error:
        sys.exit(f"cannot read DISTKV_CA, {CA}: {error}")


PASSWORD, TLS = given_password(), given_tls()
LOGIN = {"username": USER, "password": PASSWORD} if PASSWORD or USER != "default" else {}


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
                if reason := refusal(error):
                    sys.exit(f"{self.nodes[0]['resp']}: {reason}")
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
        # Version 4.3 checks the host name in a certificate only if it is asked to.
        link = redis.Redis(host, int(port), db=self.keyspace, client_name=self.name,
                           decode_responses=True, socket_timeout=15, retry=Retry(NoBackoff(), 0),
                           single_connection_client=True, **LOGIN,
                           ssl=bool(TLS), ssl_ca_certs=CA, ssl_check_hostname=True)
        if self.level:
            link.execute_command("CONSISTENCY", *self.level.split())
        return link


def refusal(error):
    """Explains a wrong password or certificate, which redis-py may report as a ConnectionError."""
    if isinstance(error, redis.AuthenticationError) or str(error).startswith("WRONGPASS"):
        return f"cannot log in as {USER} ({error}); {CHECK_LOGIN}"
    if isinstance(error.__context__, ssl.SSLCertVerificationError):
        return f"the certificate is refused ({error.__context__.verify_message}); {CHECK_CERTIFICATE}"
    return None


def is_passing(error):
    """redis-py turns the word LOADING into a class, and in newer versions TRYAGAIN too."""
    return (str(error).startswith(("TRYAGAIN", "UNKNOWN", "LAGGING", "Function not found"))
            or "there is no reducer" in str(error)
            or isinstance(error, (redis.BusyLoadingError, redis.exceptions.TryAgainError)))


def fields(reply):
    """Turns a map of DistKV, which redis-py hands over as a flat list, into a dict."""
    return dict(zip(reply[::2], reply[1::2]))


def admin(path, body=None):
    """Sends a GET to the HTTP API, or a POST if there is a body."""
    url = f"{URL.scheme}://{URL.netloc.rpartition('@')[2]}{path}"
    request = urllib.request.Request(url, body and json.dumps(body).encode())
    if LOGIN:
        credentials = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
        request.add_unredirected_header("Authorization", f"Basic {credentials}")
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE, context=TLS) as answer:
            return json.load(answer)
    except urllib.error.HTTPError as error:
        if error.code == 401:
            sys.exit(f"{url}: cannot log in as {USER}; {CHECK_LOGIN}")
        sys.exit(f"{url}: {error.read().decode()}")
    except OSError as error:
        cause = getattr(error, "reason", error)
        if isinstance(cause, ssl.SSLCertVerificationError):
            sys.exit(f"{url}: the certificate is refused ({cause.verify_message}); {CHECK_CERTIFICATE}")
        if isinstance(cause, ssl.SSLError):
            sys.exit(f"{url}: {cause}; if the node has no TLS, set DISTKV_AT to http://HOST:PORT")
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

    # A KeyboardInterrupt could leave `wait` while that holds a worker's lock, and then the worker
    # would never end. So the first Ctrl-C only sets `stop`.
    usual = signal.signal(signal.SIGINT, lambda *_: stop.set())
    with concurrent.futures.ThreadPoolExecutor(len(workers)) as pool:
        running = [pool.submit(work, number) for number in range(len(workers))]
        for second in range(1, duration + 1):
            if concurrent.futures.wait(running, 1, "FIRST_EXCEPTION").done or stop.is_set():
                break
            say(f"{second:3} s: {sum(counts)} {what}, {len(workers)} clients")
        signal.signal(signal.SIGINT, usual)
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
