#!/usr/bin/python3
"""Users on real nodes in three regions: they reach every node, a revocation ends open connections
far away, and a node that restarts without the others still knows them."""
import base64
import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import redis

from real_nodes import PROGRAM, expect, found_with_partitions, http, start_regions, wait


def client(node, user=None, password=None):
    return redis.Redis(port=node.resp, username=user, password=password, single_connection_client=True)


def says(node, user, password, *command):
    """Returns the reply, or the text of the error."""
    try:
        return client(node, user, password).execute_command(*command)
    except redis.RedisError as error:
        return f"{type(error).__name__}: {error}"


def basic(pair):
    return {"Authorization": "Basic " + base64.b64encode(pair.encode()).decode()}


class KnowsOtherUsers(BaseHTTPRequestHandler):
    """Stands for a node that is alive, and no longer knows the caller."""
    def do_GET(self):
        self.send_error(503 if self.path == "/health" else 401)


def cut_off_administrator(stack, folder, far, other):
    """For all that `far` knows, the others have deleted this administrator."""
    def cluster(*words):
        return subprocess.run([PROGRAM, "cluster", *words, "--at", f"127.0.0.1:{far.http}", "--password-file",
                               folder / "password"], capture_output=True, text=True, check=False)

    (folder / "password").write_text("root-secret")
    added = cluster("add", "--region", "local", "--host", "127.0.0.1")
    expect("it makes no join token", not added.stdout and
           "cannot reach the leader of the metadata group" in added.stderr)
    server = stack.enter_context(HTTPServer(("127.0.0.1", other.http), KnowsOtherUsers))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    stack.callback(server.shutdown)
    planned = cluster("recover")
    expect("a node that refuses the login is not lost", not planned.stdout and "1 is alive" in planned.stderr)


def main(stack):
    folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
    found_with_partitions()
    home, near, far = start_regions(stack, folder, 1)
    admin = client(home)
    admin.execute_command("ACL", "SETUSER", "app", "on", ">app-secret", "~app:*", "&*", "+@all", "-@admin")
    admin.execute_command("ACL", "SETUSER", "gone", "on", ">gone-secret", "+@all")
    admin.execute_command("ACL", "SETUSER", "default", ">root-secret")
    wait("the far region is locked", lambda: http(far.http, "/stats")[0] == 401)
    expect("a user writes far from the home", says(far, "app", "app-secret", "SET", "app:a", "1") is True)
    admin.set("other", "1")
    expect("a script obeys its caller at the home, far away",
           "No permissions" in says(far, "app", "app-secret", "EVAL", "return redis.call('get', 'other')", 0))
    traffic = json.loads(http(far.http, "/v1/traffic", headers=basic("default:root-secret"))[1])
    expect("a node asks the others in its caller's name",
           [node["reads"] is not None for node in traffic["nodes"]] == [True] * 3)

    for number in range(8):
        admin.set(f"app:large{number}", "v" * 100_000)
    admin.execute_command("ACL", "SETUSER", "app", "maxreply=300kb")
    expect("the reply of many partitions has a limit",
           "maxreply" in says(home, "app", "app-secret", "MGET", *(f"app:large{n}" for n in range(8))))

    connection = redis.Connection(port=far.resp, username="gone", password="gone-secret", socket_timeout=30)
    connection.connect()
    before = (folder / "data3" / "users").read_bytes()
    admin.execute_command("ACL", "DELUSER", "gone")
    try:
        connection.read_response()
    except redis.ConnectionError:
        print("ok: a deleted user's connection is closed in another region")
    wait("the far node has saved the users", lambda: (folder / "data3" / "users").read_bytes() != before
         and b"gone" not in (folder / "data3" / "users").read_bytes())

    for node in home, near, far:
        node.kill()
    far.start()
    wait("the far node listens", lambda: http(far.http, "/health")[0] != 0)
    expect("alone after a restart, it lets an operator in", says(far, None, "root-secret", "PING") is True)
    expect("and no stranger", "AuthenticationError" in says(far, None, None, "PING"))
    expect("and no deleted user", "invalid username" in says(far, "gone", "gone-secret", "PING"))
    cut_off_administrator(stack, folder, far, home)

    audit = [json.loads(line) for line in (folder / "data1" / "audit.log").read_text().splitlines()]
    expect("the audit log has the acts", any(entry["object"] == "default >***" for entry in audit))
    files = [*folder.glob("*.log"), *folder.glob("data?/audit.log"), *folder.glob("data?/users")]
    expect("no file has a password", not any(b"-secret" in file.read_bytes() for file in files))
    pathlib.Path(os.environ.get("COUNTS", "/dev/null")).write_text("1 0 0\n")


if __name__ == "__main__":
    with contextlib.ExitStack() as exits:
        main(exits)
