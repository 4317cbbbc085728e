#!/usr/bin/env python3
"""Cuts off the home of `distkv dev` while it acknowledges writes, so that a failover loses them.
The requests that wait through the failover must be told. Exit code 1 on failure.
"""
import json
import urllib.request

from real_nodes import Planet, Redis, distkv, expect, must, says, wait


def port_of(endpoint):
    return int(endpoint.rsplit(":", 1)[1])


def connect(planet, region, keyspace, token=None):
    endpoint = next(node["resp"] for node in planet.nodes if node["region"] == region)
    client = Redis(port_of(endpoint), patience=40)
    wait(f"{region} knows {keyspace}", lambda: client.ask(["SELECT", keyspace]) == "+OK")
    client.ask(["CONSISTENCY", "strong"])
    must(token is None or client.ask(["SESSION", token]) == "+OK", "the token is refused")
    return client


def prepare(planet, keyspace):
    """Returns a connection to the home, once all regions have a=old."""
    client = connect(planet, "us-east", keyspace)
    wait(f"{keyspace} takes writes", lambda: client.ask(["SET", "a", "old"]) == "+OK")
    for region in ("eu-west", "asia-pac"):
        far = connect(planet, region, keyspace)
        read = ["WITH", "bounded", "1s", "ONLAG", "fail", "GET", "a"]
        wait(f"{region} has the key", lambda: far.ask(read) == "old")
    return client


def main():
    planet = Planet()
    with planet as at:
        distkv(at, "keyspace create notes partitions=4 acknowledge=async failover=always")
        distkv(at, "keyspace create bank partitions=1")
        notes, bank = prepare(planet, "notes"), prepare(planet, "bank")
        wait("bank has a standby", lambda: "protected" in says(port_of(at), "keyspace describe bank"))
        careful = connect(planet, "asia-pac", "bank")
        must(careful.ask(["SET", "b", "safe"]) == "+OK", "a protected write fails")

        cut = json.dumps({"fault": "cut", "regions": ["us-east"]}).encode()
        urllib.request.urlopen(urllib.request.Request(
            f"http://{at}/v1/dev/faults", cut, {"Content-Type": "application/json"})).close()
        must(bank.ask(["WITH", "WRITE", "quorum", "SET", "a", "new"]) == "+OK", "the cut came too early")
        must(notes.ask(["SET", "a", "new"]) == "+OK", "the cut came too early")

        waiting = []
        for keyspace, writer in (("notes", notes), ("bank", bank)):
            reader, appender = (connect(planet, "asia-pac", keyspace, writer.ask(["SESSION"]))
                                for _ in range(2))
            reader.send(["GET", "a"])
            appender.send(["APPEND", "a", "+"])
            waiting.append((keyspace, reader, appender))
        careful.send(["APPEND", "b", "+"])

        for keyspace, reader, appender in waiting:
            said = reader.read()
            expect(f"{keyspace}: the waiting GET hears LOST ({said[:20]})", said.startswith("-LOST"))
            said = appender.read()
            if said.startswith("-UNKNOWN"):  # An attempt went to the old home, and had no answer.
                said = appender.ask(["GET", "a"])
            expect(f"{keyspace}: so does the waiting APPEND ({said[:20]})", said.startswith("-LOST"))
            expect(f"{keyspace}: the sessions go on, and nothing was appended",
                   [one.ask(["GET", "a"]) for one in (reader, appender)] == ["old", "old"])
        expect("a session with protected writes is not told",
               (careful.read(), careful.ask(["GET", "b"])) == (":5", "safe+"))
        tokyo = next(node["http"] for node in planet.nodes if node["region"] == "asia-pac")
        report = says(port_of(tokyo), "failover report")
        row = next(line for line in report.splitlines() if " bank " in line)
        expect("the report names writes at the level quorum", "level quorum" in row)


if __name__ == "__main__":
    main()
