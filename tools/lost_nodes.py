#!/usr/bin/env python3
"""Tests real nodes that are lost for good, or come back with an empty disk. Arguments name the
cases to run; without any, all run side by side. Exit code 1 on failure.
"""
import concurrent.futures
import contextlib
import json
import pathlib
import shutil
import sys
import tempfile
import time
import urllib.error
import urllib.request

from real_nodes import Node, Redis, distkv, expect, free_ports, wait

REGIONS = ("us-east", "eu-west", "asia-pac")


def get(node, path):
    """Returns the status and the body; 0 if the node does not answer."""
    try:
        with urllib.request.urlopen(f"http://{at(node)}{path}", timeout=10) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError:
        return 0, ""


def at(node):
    return f"127.0.0.1:{node.http}"


def status(node):
    return json.loads(get(node, "/v1/cluster")[1])


def voters(node):
    return {each["node"] for each in status(node)["nodes"] if each["directory_voter"]}


def protection(node):
    return json.loads(get(node, "/v1/keyspaces")[1])["keyspaces"][0].get("protection")


def edit(node, old, new):
    node.config.write_text(node.config.read_text().replace(old, new))


def empty_disk(node):
    node.kill()
    shutil.rmtree(node.config.parent / f"data{node.number}")


@contextlib.contextmanager
def planet(per_region):
    """Three regions with a protected keyspace, whose home is the founder's region."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="distkv-lost-"))
    nodes = []
    ports = free_ports(9 * per_region)
    try:
        for i in range(3 * per_region):
            node = Node(i + 1, folder, folder / f"data{i + 1}", ports[3 * i:3 * i + 3],
                        [at(founder) for founder in nodes[:1]], region=REGIONS[i // per_region])
            edit(node, "partitions = 16", "partitions = 2")
            node.start()
            nodes.append(node)
            node.wait_until_ready()
        distkv(at(nodes[0]),
               f"keyspace set default regions={','.join(REGIONS)} acknowledge=semi-sync")
        wait("the cluster has formed",
             lambda: status(nodes[0])["changes_in_all"] == 0 and protection(nodes[0]) == "protected"
             and len(voters(nodes[0])) == min(len(nodes), 5))
        expect("a write is taken", Redis(nodes[0].resp).ask(["SET", "greeting", "hello"]) == "+OK")
        yield nodes
    except BaseException:
        print(f"logs and data: {folder}")
        raise
    finally:
        for node in nodes:
            node.kill()
    shutil.rmtree(folder)


def expect_refusal(founder):
    founder.log.write_text("")
    founder.start()
    wait("the founder ends or serves",
         lambda: founder.process.poll() is not None or founder.is_ready())
    expect("it founds no second cluster", founder.process.poll() == 1)
    expect("it says what to do", "distkv cluster remove 1 --dead" in founder.log.read_text())


def expect_own_copy(new, others):
    """Waits until the cluster is whole. Then the new node must answer without the others."""
    wait("the region's copy is rebuilt",
         lambda: status(new)["healthy"] and get(new, "/v1/bdbs/1/availability?extend_check=lag"
                                                "&availability_lag_tolerance_ms=1000")[0] == 200)
    for node in others:
        node.kill()
    expect("the region has the key",
           get(new, "/v1/kv/default/greeting?level=eventual") == (200, "hello"))


def region_dies_in_turn():
    with planet(3) as nodes:
        asked = nodes[0]
        for node in sorted(nodes[3:6], key=lambda node: node.number not in voters(asked)):
            node.kill()
            time.sleep(0.5)  # This gap is the fault.
        living = {1, 2, 3, 7, 8, 9}
        wait("living nodes replace a dead voter",
             lambda: len(voters(asked)) == 5 and len(voters(asked) & living) == 4)
        expect("the region is available", get(asked, "/v1/bdbs/1/availability")[0] == 200)
        expect("no recovery is advised", "recover" not in status(asked)["verdict"])
        nodes[0].kill()  # Most likely it leads the directory.
        distkv(at(nodes[8]), "keyspace set default history=1h")
        expect("writes go on after one more death",
               Redis(nodes[8].resp).ask(["SET", "greeting", "again"]) == "+OK")


def founder_loses_its_disk():
    with planet(1) as (founder, *others):
        empty_disk(founder)
        expect_refusal(founder)
        distkv(at(others[0]), "cluster remove 1 --dead")
        time.sleep(6)  # Calls that were begun before the removal are given up after 5 s.
        expect_refusal(founder)
        edit(founder, "join = []", f'join = ["{at(others[0])}"]')
        founder.start()
        founder.wait_until_ready()
        expect_own_copy(founder, others)


def founder_loses_its_disk_while_all_are_down():
    with planet(1) as (founder, *others):
        for node in others:
            node.kill()
        empty_disk(founder)
        founder.start()
        founder.wait_until_ready()  # Nothing tells this from a first start.
        for node in others:
            node.start()
        said = lambda: founder.log.read_text().count("second_cluster_not_served")
        wait("the second cluster stops serving", lambda: said() == 1)
        expect("it is not healthy", not founder.is_ready())
        founder.kill()
        founder.start()
        wait("it says so again after a restart", lambda: said() == 2)
        expect("the first cluster serves",
               Redis(others[0].resp).ask(["GET", "greeting"]) == "hello")


def member_loses_its_disk():
    with planet(1) as (founder, member, third):
        empty_disk(member)
        member.start()
        wait("status says what has happened",
             lambda: "empty disk at the address of node 2" in status(founder)["verdict"])
        distkv(at(founder), "cluster remove 2 --dead")
        expect_own_copy(member, [founder, third])


CASES = {case.__name__: case for case in (
    region_dies_in_turn, founder_loses_its_disk, founder_loses_its_disk_while_all_are_down,
    member_loses_its_disk)}


def main():
    names = sys.argv[1:] or list(CASES)
    if not set(names) <= set(CASES):
        sys.exit(f"the cases are: {' '.join(CASES)}")
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        failures = {name: pool.submit(CASES[name]) for name in names}
    failures = {name: run.exception() for name, run in failures.items() if run.exception()}
    for name in names:
        print(f"{name}: {f'FAILED: {failures[name]}' if name in failures else 'passed'}")
    sys.exit(1 if failures else 0)


if __name__ == "__main__":
    main()
