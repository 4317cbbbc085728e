#!/usr/bin/env python3
"""A node with several reactors is one server to its clients (decision 57). Exit code 1 on failure."""
import contextlib
import itertools
import pathlib
import re
import socket
import tempfile

from real_nodes import Node, Redis, distkv, expect, free_ports, http, wait

REACTORS = 4
KEYS = [f"key:{n}" for n in range(500)]


def start(node, reactors):
    node.set_reactors(reactors)
    node.start()


def restart(node, reactors):
    node.kill()
    start(node, reactors)
    node.wait_until_ready()


def is_refused(node, reactors, words):
    node.kill()
    start(node, reactors)
    return node.process.wait(30) != 0 and words in node.log.read_text()


def say(client, line):
    return client.ask(line.split())


def metric(node, name):
    return sorted(map(int, re.findall(rf"^{name}\b\S* (\d+)$", http(node.http, "/metrics")[1], re.M)))


def has_all_keys(node):
    return Redis(node.resp).ask(["MGET", *KEYS])[1:] == KEYS


def check_connections(node, clients):
    one, two, three, four = clients
    ids = [say(client, "CLIENT ID")[1:] for client in clients]
    expect("clients are dealt out in turn", metric(node, "distkv_reactor_clients") == [1] * REACTORS)
    expect("CLIENT LIST has all", sorted(re.findall(r"id=(\d+)", say(one, "CLIENT LIST"))) == sorted(ids))
    *_, (_, listed) = (say(two, line) for line in ("MULTI", "CLIENT LIST", "EXEC"))
    expect("also in MULTI", listed.count("id=") == 4)
    two.send(["BLPOP", "queue", "0"])
    wait("INFO counts the blocked client", lambda: "blocked_clients:1" in say(one, "INFO clients"))
    expect("CLIENT UNBLOCK finds it", say(one, f"CLIENT UNBLOCK {ids[1]}") == ":1" and two.read() == "*-1")
    two.send(["BLPOP", "queue", "0"])
    expect("a push wakes it", say(one, "RPUSH queue job") == ":1" and two.read()[2] == "job")
    say(one, "CLIENT PAUSE 60000 WRITE")
    expect("a pause holds everywhere", "paused_actions:write" in say(two, "INFO clients"))
    say(three, "CLIENT UNPAUSE")
    say(three, "SUBSCRIBE __redis__:invalidate")
    expect("PUBLISH counts subscribers", say(one, "PUBLISH __redis__:invalidate hello") == ":1")
    expect("and reaches them", three.read()[3] == "hello")
    say(two, f"CLIENT TRACKING ON REDIRECT {ids[2]}")
    say(two, "GET tracked")
    say(one, "SET tracked 1")
    expect("invalidations are redirected", three.read()[3] == ["*", "tracked"])
    say(four, "MONITOR")
    say(one, "ECHO watched")
    expect("MONITOR sees all", '"watched"' in four.read())
    expect("CLIENT KILL reaches all", say(one, "CLIENT KILL SKIPME yes") == ":3" and three.read() == "")
    wait("the subscriber is forgotten", lambda: say(one, "PUBSUB CHANNELS") == ["*"])


def await_blocked(client, count):
    wait(f"{count} clients are blocked", lambda: f"blocked_clients:{count}\r" in say(client, "INFO clients"))


def check_line(node):
    writer, *waiters = (Redis(node.resp) for _ in range(REACTORS + 1))
    # Waiters that wake together race, and all wake when the node begins to listen to their partition.
    waiters[0].send("XREAD BLOCK 0 STREAMS {line} $".split())
    await_blocked(writer, 1)
    say(writer, "XADD {line} * it listens")
    waiters[0].read()
    say(writer, "DEL {line}")
    left, served = set(), set()
    for number, pair in enumerate(itertools.permutations(waiters, 2)):
        key = f"{{line}}{number}"
        for count, waiter in enumerate(pair):
            waiter.send(["BLPOP", key, "0"])
            await_blocked(writer, count + 1)
        left |= {say(writer, f"RPUSH {key} {job}") and say(writer, f"LLEN {key}") for job in "ab"}
        served.add("".join(waiter.read()[2] for waiter in pair))
    expect("waiters come before the writer's next command", left == {":0"})
    expect("and in their order, whatever their reactors", served == {"ab"})
    body = '{"command":["BLPOP","line",0]}'
    with socket.create_connection(("127.0.0.1", node.http)) as caller:
        caller.sendall(f"POST /v1/commands/default HTTP/1.1\r\nHost: 127.0.0.1:{node.http}\r\n"
                       f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        await_blocked(writer, 1)
        caller.shutdown(socket.SHUT_WR)
        caller.settimeout(20)  # Less than the request's own timeout.
        expect("an HTTP client that hangs up leaves the line", b'"result":null' in caller.recv(10000))


def check_order(node):
    writer, subscriber, reader = (Redis(node.resp) for _ in range(3))
    say(subscriber, "SUBSCRIBE written")
    early = 0
    for key in (f"job:{n}" for n in range(200)):
        writer.send(["SET", key, "1"], ["PUBLISH", "written", key])
        early += say(reader, f"EXISTS {subscriber.read()[3]}") != ":1"
        writer.send(["HSET", f"{key}:fields", "f", "1"], ["LPUSH", "jobs", f"{key}:fields"])
        early += say(reader, f"EXISTS {say(reader, 'BRPOP jobs 0')[2]}") != ":1"
        _ = [writer.read() for _ in range(4)]
    expect(f"a pipeline keeps its order; {early} keys were missing", early == 0)
    purge = "for _, key in ipairs(redis.call('keys', 'job:*')) do redis.call('del', key) end"
    writer.ask(["EVAL", purge, "0"])
    expect("a script lists the keys of all partitions", say(reader, "KEYS job:*") == ["*"])


def check_shared_state(clients):
    def all_say(line):
        return [say(client, line) for client in clients]
    one = clients[0]
    sha = one.ask(["SCRIPT", "LOAD", "return 7"])
    expect("all know a script", set(all_say(f"EVALSHA {sha} 0")) == {":7"})
    expect("INFO sums the calls", "cmdstat_evalsha:calls=4," in say(one, "INFO commandstats"))
    say(one, "SCRIPT FLUSH")
    expect("and all forget it", all_say(f"SCRIPT EXISTS {sha}") == [["*", ":0"]] * REACTORS)
    say(one, "CONFIG SET slowlog-log-slower-than 0")
    say(clients[1], "ECHO slow")
    wait("there is one slow log", lambda: "'slow'" in str(say(one, "SLOWLOG GET 100")))
    say(one, "CONFIG SET slowlog-max-len 3")
    all_say("PING")
    ids = [int(entry[1][1:]) for entry in say(one, "SLOWLOG GET -1")[1:]]
    expect("with one limit", len(ids) == 3 and say(one, "SLOWLOG LEN") == ":3")
    expect("and the newest first", ids == sorted(set(ids), reverse=True))
    all_say("CONSISTENCY none")
    expect("there is one table at the level none", all_say("INCR n") == [":1", ":2", ":3", ":4"])
    all_say("RESET")
    say(one, "ACL SETUSER app on >secret ~* +@all maxconnections=2")
    expect("a user's limit holds for the node", all_say("AUTH app secret").count("+OK") == 2)
    wait("there is one ACL LOG", lambda: "maxconnections" in str(say(one, "ACL LOG")))


def check_counts(stack, folder, node):
    expect("a single node refuses fewer reactors", is_refused(node, 2, "node.reactors cannot be 2"))
    (node.data / "reactor-2").rename(folder / "away")
    expect("a missing folder stops the start", is_refused(node, REACTORS, "reactor-2/ of the data directory"))
    (folder / "away").rename(node.data / "reactor-2")
    (node.data / "reactor-1" / "log").rename(folder / "away")
    expect("so does a missing log", is_refused(node, REACTORS, "reactor-1/log is missing"))
    (node.data / "reactor-1" / "log").mkdir()
    node.start()
    wait("an emptied log is noticed", lambda: "only_replica_is_missing" in node.log.read_text())
    expect("its partitions are not founded again", not node.is_ready())
    node.kill()
    (folder / "away").rename(node.data / "reactor-1" / "log")
    restart(node, 5)
    expect("a new reactor is empty", has_all_keys(node) and metric(node, "distkv_reactor_replicas")[0] == 0)
    other = Node(2, folder, folder / "data2", free_ports(3), [f"127.0.0.1:{node.http}"])
    start(other, 3)
    stack.callback(other.kill)
    other.wait_until_ready()
    expect("a node with another count serves all keys", has_all_keys(other))
    wait("the first node has saved its peer", lambda: "seat 2 " in (node.data / "identity").read_text())
    restart(node, 2)
    wait("replicas leave the surplus reactors", lambda: "surplus_reactors_are_empty" in node.log.read_text())
    distkv(f"127.0.0.1:{node.http}", "cluster rebalance")
    restart(node, 2)
    expect("the node runs fewer", "reactors:2" in say(Redis(node.resp), "INFO server") and has_all_keys(node))
    clients = [Redis(node.resp) for _ in range(2)]
    next(each for each in clients if int(say(each, "CLIENT ID")[1:]) % 2).send(["SHUTDOWN"])
    expect("any reactor stops the node", node.process.wait(30) == 0)


def main():
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        node = Node(1, folder, folder / "data1", free_ports(3), [])
        # With one replica of each partition, a second node is enough to move them to.
        node.config.write_text(
            node.config.read_text().replace("[cluster]\n", "[cluster]\nreplication = 1\npartitions = 16\n"))
        start(node, REACTORS)
        stack.callback(node.kill)
        node.wait_until_ready()
        check_connections(node, [Redis(node.resp) for _ in range(REACTORS)])
        check_line(node)
        check_order(node)
        check_shared_state([Redis(node.resp) for _ in range(REACTORS)])
        Redis(node.resp).ask(["MSET", *(word for key in KEYS for word in (key, key))])
        expect("metrics are those of the node", metric(node, "distkv_keys") == [len(KEYS) + 1])
        check_counts(stack, folder, node)


if __name__ == "__main__":
    main()
