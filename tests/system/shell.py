#!/usr/bin/env python3
"""Uses `distkv cli` and the login of all verbs as people and scripts do: through a real terminal,
pipes and TLS, on a planet whose ports the shell has to find."""
import contextlib
import fcntl
import json
import os
import pathlib
import pty
import re
import select
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import termios
import threading
import time

from real_nodes import PATIENCE, PROGRAM, Planet, Redis, expect, wait

PASSWORD = "pä ss@word"
IN_URL = "p%C3%A4%20ss%40word"
ESCAPES = re.compile(r"\x1b\[[0-9;?]*[A-Za-z@]|[\r\a]")


class Terminal:
    """The program at a terminal of 100 columns."""

    def __init__(self, *words):
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 100, 0, 0))
            os.execve(PROGRAM, [PROGRAM, *words], {**os.environ, "TERM": "xterm", "LC_ALL": "C"})
        self.all = b""
        self.seen = 0

    def shows(self, pattern):
        """Waits for the pattern, in what has appeared since the last one."""
        due = time.monotonic() + PATIENCE
        while True:
            text = ESCAPES.sub("", self.all.decode(errors="replace"))
            if found := re.compile(pattern).search(text, self.seen):
                self.seen = found.end()
                return self
            try:
                is_ready = select.select([self.fd], [], [], max(due - time.monotonic(), 0))[0]
                piece = os.read(self.fd, 1 << 16) if is_ready else b""
            except OSError:
                piece = b""
            if not piece:
                sys.exit(f"the terminal does not show {pattern!r} at the end of:\n{text[-1500:]}")
            self.all += piece

    def press(self, keys):
        os.write(self.fd, keys.encode())
        return self

    def at(self, prompt):
        """Waits for the prompt, and until the editor has taken the terminal."""
        self.shows(f"(^|\n){re.escape(prompt)}> ")
        wait("the editor reads", lambda: not termios.tcgetattr(self.fd)[3] & termios.ICANON)
        return self

    def ask(self, line, pattern, prompt="us-east"):
        return self.press(line + "\r").shows(pattern).at(prompt)

    def ends(self):
        """Returns the exit code. The terminal must be as it was."""
        code = os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])
        modes = termios.ECHO | termios.ICANON | termios.ISIG
        expect("the terminal is restored", termios.tcgetattr(self.fd)[3] & modes == modes)
        os.close(self.fd)
        return code


class Relay:
    """Stands before a port. It can speak TLS, and break its connections."""

    def __init__(self, port, tls=None):
        self.to, self.tls = port, tls
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.sockets = []
        self.drops_reply = False
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            client = self.listener.accept()[0]
            self.sockets.append(client)
            threading.Thread(target=self.carry, args=(client,), daemon=True).start()

    def carry(self, client):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.to)) as server:
            with self.tls.wrap_socket(client, server_side=True) if self.tls else client as client:
                while True:
                    source = select.select([client, server], [], [])[0][0]
                    piece = source.recv(1 << 16)
                    if source is server and self.drops_reply:
                        self.drops_reply = False
                        return
                    if not piece:
                        return
                    (client if source is server else server).sendall(piece)

    def cut(self):
        self.sockets[-1].shutdown(socket.SHUT_RDWR)


def run(*words, stdin=b"", **variables):
    done = subprocess.run([PROGRAM, *words], input=stdin, capture_output=True, check=False,
                          timeout=PATIENCE, env={**os.environ, **variables})
    return done.returncode, done.stdout, done.stderr.decode()


def fails(why, *words, **variables):
    code, _, said = run(*words, **variables)
    expect(f"{why}: {said.strip()}", code == 1 and why in said and "ss@word" not in said and
           IN_URL not in said)


def port_of(address):
    return int(address.rpartition(":")[2])


def scripts(http):
    expect("it finds the planet", run("cli", "set", "k", "[1, 2]") == (0, b"OK\n", ""))
    expect("a value stays as it is", run("cli", "get", "k")[1] == b"[1, 2]\n")
    expect("an option behind the command is a value", run("cli", "echo", "--json")[1] == b"--json\n")
    for level, region in (("strong", "us-east"), ("eventual", "asia-pac")):
        said = json.loads(run("cli", "--json", "--region", "tokyo", "--level", level, "get", "k")[1])
        expect(f"{region} answers at level {level}",
               said["certificate"]["region"] == region and said["ms"] > 0)
    said = run("cli", "--json", "--region", "eu-west", "hello", DISTKV_AT=http)[1]
    expect("a node's HTTP port leads to the region's node",
           json.loads(said)["reply"]["availability_zone"] == "eu-west")
    code, out, said = run("cli", stdin=b'set a "\\xff"\n\nget a\nincr a\nset a 2\n')
    expect("a pipe stops at its first error", (code, out) == (1, b"OK\n\xff\n") and "line 4" in said)
    expect("and sends no more", run("cli", "get", "a")[1] == b"\xff\n")
    lines = b"incr n\nmulti\nincr n\nexec\neval 'return redis.call(\"incr\", KEYS[1])' 1 n\n" \
            b"unsubscribe a b\nblpop none 0.01\nhello 2\nwith strong get n\n"
    said = [json.loads(line) for line in run("cli", "--json", stdin=lines)[1].splitlines()]
    replies = [each["reply"] for each in said if "reply" in each]
    expect(f"certificates change no reply: {replies}",
           replies[:6] == [1, "OK", "QUEUED", [2], 3, None] and replies[7:] == ["3"])
    fails("no region 'atlantis'", "cli", "--region", "atlantis", "ping")
    fails("is a node running there?", "cli", "--at", "127.0.0.1:1", "ping")
    fails("no port for Redis clients", "cli", "--at", http, "ping")


def person(redis, home):
    shell = Terminal("cli").at("us-east")
    shell.ask("set city Zürich", r"OK\n-- [0-9.]+.s from us-east, node 1")
    shell.press("hgeta\t").shows("HGETALL key: ").press("\x03").at("us-east")
    shell.press("client set\t").shows("setinfo +setname").press("\x03").at("us-east")
    shell.press("set city nowhere\x03").shows(r"\^C").at("us-east")
    shell.ask("ge\tr\t\x17get city", '"Zürich"')
    shell.ask("\x1b[A", '"Zürich"')
    shell.ask(r'echo "\x1b]0;title\x07"', re.escape(r'"\x1b]0;title\x07"' + "\n--"))
    shell.ask("help hset", "HSET key field value")
    shell.ask("region asia-pac", "OK", "asia-pac")
    shell.ask("with eventual get city", "from asia-pac, node 3, [a-z]+, at most", "asia-pac")
    shell.ask("region us-east", "OK")
    print("ok: it completes, hints, remembers, and says who answered")

    shell.ask("client setname mine", "OK")
    shell.press("subscribe news\r").shows("Listening")
    redis.ask(["publish", "news", "extra"])
    shell.shows('"extra"').press("\x03").at("us-east").ask("get city", '"Zürich"')
    expect("Control-C ends a subscription, not the connection", b"Connected again" not in shell.all)
    shell.press("blpop jobs 0\r")
    wait("it blocks", lambda: "blocked_clients:1" in redis.ask(["info", "clients"]))
    shell.press("\x03").shows("interrupted\n").shows("Connected again").at("us-east")
    redis.ask(["rpush", "jobs", "one"])
    shell.ask("blpop jobs 0", '"one"').ask("client getname", '"mine"')
    print("ok: an interrupted BLPOP takes nothing")

    for line in ("auth default hush", "hello 3 auth default hush", "acl setuser bob >hush",
                 "auht hush", "session hush"):
        shell.press(line + "\r").at("us-east")
    expect("no value reaches the terminal as a command", b"\x1b]" not in shell.all)
    expect("Control-D ends it", shell.press("\x04").shows("\n").ends() == 0)
    history = home / ".distkv_history"
    expect("the history is private, and has no secret",
           history.stat().st_mode & 0o77 == 0 and "hush" not in history.read_text())
    shell = Terminal("cli").at("us-east").press("\x1b[A").shows("client getname")
    expect("the next shell has it", shell.press("\x15quit\r").ends() == 0)


def broken_connections(redis, port):
    relay = Relay(port)
    shell = Terminal("cli", "--at", f"127.0.0.1:{relay.port}", "--level", "eventual").at("us-east")
    shell.ask("consistency write quorum", "OK").ask("select default", "OK", "us-east/default")
    relay.drops_reply = True
    shell.ask("incr once", "may have been executed, and is not sent again\nConnected again",
              "us-east/default")
    shell.ask("consistency", '"eventual write quorum"', "us-east/default")
    expect("a write without an answer is not sent again", redis.ask(["get", "once"]) == "1")
    for first in ("multi", "watch once"):
        shell.ask(first, "OK", "us-east/default" + (" (multi)" if first == "multi" else ""))
        relay.cut()
        shell.ask("incr once", "Lost: the transaction.*\n.*not sent", "us-east/default (lost)")
        shell.ask("exec", "none of it was executed", "us-east/default")
    shell.ask("begin", "OK", "us-east/default").ask("incr begun", r"\(integer\) 1", "us-east/default")
    relay.cut()
    shell.ask("incr once", "Lost: the transaction.*\n.*not sent", "us-east/default (lost)")
    shell.ask("commit", "none of it was executed", "us-east/default")
    relay.cut()
    shell.ask("incr once", r"Connected again(.*\n)+\(integer\) 2", "us-east/default")
    expect("the rest of a lost transaction is not sent", shell.press("exit\r").ends() == 0)


def logins(redis, port, http, home):
    secret = PASSWORD.encode().decode("latin-1")
    redis.ask(["acl", "setuser", "ann", "on", f">{secret}", "~ann:*", "+get", "+acl|whoami"])
    redis.ask(["acl", "setuser", "default", f">{secret}"])
    wait("the planet is locked", lambda: run("cli", "ping")[0] == 1)
    (home / "password").write_text(PASSWORD + "\n")
    status = ("cluster", "status", "--at")
    for verb in ((*status, http), ("cli", "ping")):
        fails("needs a password", *verb)
        fails("the password is wrong", *verb, DISTKV_PASSWORD="ss@word")
        expect("a password opens it", run(*verb, DISTKV_PASSWORD_FILE=str(home / "password"))[0] == 0)
        asked = Terminal(*verb).shows("Password for default: ").press(PASSWORD + "\r")
        asked.shows("PONG|Cluster ")
        expect("a terminal asks, without echo", asked.ends() == 0 and b"ss@word" not in asked.all)
    asked = Terminal("cli").shows("Password for default: ").press("\x03").shows("needs a password")
    expect("Control-C gives none", asked.ends() == 1)
    fails("--user names another user", *status, f"http://ann:{IN_URL}@{http}")

    relay = Relay(port)
    shell = Terminal("cli", "--at", f"redis://:{IN_URL}@127.0.0.1:{relay.port}").at("us-east")
    shell.ask(f'auth ann "{PASSWORD}"', "OK").ask("get ann:1", "nil.*\n.* from ").ask("get k", "NOPERM")
    relay.cut()
    shell.ask("acl whoami", '"ann"')
    expect("a new connection has the latest user", shell.press("quit\r").ends() == 0)


def over_tls(port, http, home):
    for authority in ("ours", "other"):
        run("cert", "create", "--out", home / authority)
    run("cert", "node", "--out", home / "ours", "--name", "localhost")
    ca, cert, key = (home / "ours" / name for name in ("ca.pem", "localhost.pem", "localhost.key"))
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(cert, key)
    tls.load_verify_locations(ca)
    resp = f"rediss://:{IN_URL}@localhost:{Relay(port, tls).port}"
    https = f"https://:{IN_URL}@localhost:{Relay(port_of(http), tls).port}"
    for words in (lambda *more: ("cli", *more, "ping"), lambda *more: ("region", "status", *more)):
        url = resp if words()[0] == "cli" else https
        tls.verify_mode = ssl.CERT_NONE
        expect("TLS works", run(*words("--at", url, "--ca", ca))[0] == 0)
        fails("--ca FILE must be", *words("--at", url))
        fails("--ca FILE must be", *words("--at", url, "--ca", home / "other" / "ca.pem"))
        fails("mismatch", *words("--at", url.replace("localhost", "127.0.0.1"), "--ca", ca))
        fails("https:// or rediss://", *words("--at", url.replace("s://", "://")))
        tls.verify_mode = ssl.CERT_REQUIRED
        fails("localhost:", *words("--at", url, "--ca", ca))
        expect("it shows a certificate",
               run(*words("--at", url, "--ca", ca, "--cert", cert, "--key", key))[0] == 0)
    tls.verify_mode = ssl.CERT_NONE
    code, _, said = run("bench", "kv", "--endpoints", resp, "--ca", ca, "--for", "1s", "--clients",
                        "2", "--workload", "get", "--strict")
    expect(f"the load logs in over TLS {said}", code == 0)


def server_ignores_login_variables(home):
    (home / "node.toml").write_text("")
    names = ("DISTKV_AT", "DISTKV_CA", "DISTKV_USER", "DISTKV_PASSWORD", "DISTKV_PASSWORD_FILE")
    said = run("server", "--config", home / "node.toml", DISTKV_OTHER="x", **dict.fromkeys(names, "x"))[2]
    expect("a node refuses unknown variables, but not those of a login",
           "DISTKV_OTHER" in said and not any(name in said for name in names))


def main():
    planet = Planet()
    with tempfile.TemporaryDirectory() as folder, planet as http:
        os.environ["HOME"] = folder
        home, port = pathlib.Path(folder), port_of(planet.nodes[0]["resp"])
        redis = Redis(port)
        scripts(http)
        person(redis, home)
        broken_connections(redis, port)
        logins(redis, port, http, home)
        over_tls(port, http, home)
        server_ignores_login_variables(home)


if __name__ == "__main__":
    main()
