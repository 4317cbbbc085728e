#!/usr/bin/env python3
"""A tenant floods a real node. With maxrequests it gets just that rate, over all reactors and ports,
and another tenant is served as before. Exit code 1 on failure.
"""
import contextlib
import http.client as http_client
import json
import pathlib
import socket
import tempfile
import threading
import time

from real_nodes import Node, Redis, expect, free_ports, http, must, wait

RATE = 200
SECONDS = 3
FLOODERS = 12
SPIN = "for i = 1, 50000 do end return 1"
LOGIN = {"Authorization": "Basic Zmxvb2Q6eA=="}  # flood:x


def client_of(port, user):
    client = Redis(port)
    must(client.ask(["AUTH", user, "x"]) == "+OK", f"{user} cannot log in")
    return client


class Flooder(threading.Thread):
    """Sends pipelines of transactions, reads and scripts until stop(), and checks their order."""

    def __init__(self, port, key):
        super().__init__(daemon=True)
        self.client, self.key, self.answered, self.wrong = client_of(port, "flood"), key, 0, None

    def run(self):
        key = self.key
        one = [["MULTI"], ["INCR", key], ["INCR", key], ["EXEC"], ["GET", key]]
        one += [["EVAL", SPIN, "0"]] * 95
        with contextlib.suppress(OSError):
            for count in range(2, 1 << 30, 2):
                self.client.send(*one)
                for wanted in ["+OK", "+QUEUED", "+QUEUED", ["*", f":{count - 1}", f":{count}"], str(count),
                               *[":1"] * 95]:
                    if (said := self.client.read()) != wanted:
                        self.wrong = said and f"{said} instead of {wanted}"
                        return
                    self.answered += 1

    def stop(self):
        self.client.socket.shutdown(socket.SHUT_RDWR)
        self.join()
        must(not self.wrong, self.wrong)


def measure(node, name, flooders=FLOODERS):
    """Returns the other tenant's median latency, and the commands and the seconds of the flood."""
    other = client_of(node.resp, "other")
    flood = [Flooder((node.resp, node.cluster)[i % 2], f"{name}{i}") for i in range(flooders)]
    began = time.monotonic()
    for each in flood:
        each.start()
    took = []
    while (asked := time.monotonic()) < began + SECONDS:
        must(other.ask(["GET", "mine"]) == "value", "the other tenant has an error")
        took.append(time.monotonic() - asked)
        time.sleep(0.002)
    answered, lasted = sum(each.answered for each in flood), time.monotonic() - began
    for each in flood:
        each.stop()
    took.sort()
    print(f"{name}: the flood got {answered / lasted:.0f} commands a second; the other tenant's GET took "
          f"{took[len(took) // 2] * 1000:.2f} ms, p99 {took[len(took) * 99 // 100] * 1000:.2f} ms")
    return took[len(took) // 2], answered, lasted


def check_http(node, admin):
    connection = http_client.HTTPConnection("127.0.0.1", node.http)

    def ask(method, path, body=None):
        connection.request(method, path, body, LOGIN)
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read().decode()

    admin.ask("ACL SETUSER flood maxrequests=2".split())
    batch = json.dumps({"commands": [["INCR", "batch"]] * 100})
    expect("a batch runs whole", ask("POST", "/v1/commands/default", batch)[0] == 200)
    status, headers, body = ask("PUT", "/v1/kv/default/refused", "1")
    expect("each of its commands has counted", status == 429 and 2 < int(headers["Retry-After"]) <= 50)
    expect("the refusal names the limit, and keeps the connection", "maxrequests" in body and connection.sock)
    expect("another batch is refused", ask("POST", "/v1/commands/default", batch)[0] == 429)
    expect("/health is not limited", ask("GET", "/health")[0] == 200)
    tenant = client_of(node.resp, "flood")
    tenant.send(["SET", "refused", "1"], ["SET", "behind", "1"])
    expect("RESP shares that debt", "maxrequests" in tenant.read() and tenant.read() == "")
    expect("what was refused has not happened",
           admin.ask("MGET refused behind batch".split()) == ["*", "$-1", "$-1", "100"])
    expect("the metrics count it",
           'distkv_user_requests_limited_total{user="flood",outcome="refused"} 3\n'
           in http(node.http, "/metrics")[1])
    admin.ask("ACL SETUSER flood maxrequests=0".split())
    expect("0 lifts the limit", ask("PUT", "/v1/kv/default/refused", "1")[0] < 300)


def start(stack, folder, number):
    node = Node(number, folder, folder / f"data{number}", free_ports(4), [])
    stack.callback(lambda: node.process and node.kill())
    return node


def main(stack, folder):
    node = start(stack, folder, 1)
    node.set_reactors(3)
    node.start()
    node.wait_until_ready()
    admin = Redis(node.resp)
    for user in ("flood", "other"):
        admin.ask(f"ACL SETUSER {user} on nopass ~* +@all".split())
    wait("the node takes writes", lambda: admin.ask(["SET", "mine", "value"]) == "+OK")
    measure(node, "alone", flooders=0)
    admin.ask(f"ACL SETUSER flood maxrequests={RATE}".split())
    expect("ACL GETUSER and LIST show the rule", all(
        f"maxrequests={RATE}" in str(admin.ask(words.split())) for words in ("ACL GETUSER flood", "ACL LIST")))
    limited, answered, lasted = measure(node, "limited")
    expect("the flood gets its rate, and no more", RATE * lasted / 2 < answered <= RATE * (lasted + 1))
    admin.ask("ACL SETUSER flood maxrequests=0".split())
    starved, _, _ = measure(node, "unlimited")
    expect("only the flood without a limit starves the other tenant", starved > 5 * limited)
    check_http(node, admin)

    old = start(stack, folder, 2)
    old.config.write_text(old.config.read_text().replace("[cluster]\n", "[cluster]\nfeature_level_max = 1\n"))
    old.start()
    old.wait_until_ready()
    expect("the rule needs feature level 2",
           "feature level 2" in Redis(old.resp).ask("ACL SETUSER flood maxrequests=1".split()))


if __name__ == "__main__":
    with contextlib.ExitStack() as ending:
        main(ending, pathlib.Path(ending.enter_context(tempfile.TemporaryDirectory())))
