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

from real_nodes import Redis, distkv, expect, found_with_partitions, http, start_regions, wait


def at(node):
    return f"127.0.0.1:{node.http}"


def status(node):
    """Returns nothing while a new node does not know its cluster."""
    code, body = http(node.http, "/v1/cluster")
    return json.loads(body) if code == 200 else {}


def voters(node):
    return {each["node"] for each in status(node)["nodes"] if each["directory_voter"]}


def edit(node, old, new):
    node.config.write_text(node.config.read_text().replace(old, new))


def empty_disk(node):
    node.kill()
    shutil.rmtree(node.config.parent / f"data{node.number}")


@contextlib.contextmanager
def planet(per_region):
    folder = pathlib.Path(tempfile.mkdtemp(prefix="distkv-lost-"))
    try:
        with contextlib.ExitStack() as stack:
            found_with_partitions()
            nodes = start_regions(stack, folder, per_region)
            expect("a write is taken", Redis(nodes[0].resp).ask(["SET", "greeting", "hello"]) == "+OK")
            yield nodes
    except BaseException:
        print(f"logs and data: {folder}")
        raise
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
    check = "/v1/bdbs/1/availability?extend_check=lag&availability_lag_tolerance_ms=1000"
    wait("the region's copy is rebuilt",
         lambda: status(new).get("healthy") and http(new.http, check)[0] == 200)
    for node in others:
        node.kill()
    expect("the region has the key",
           http(new.http, "/v1/kv/default/greeting?level=eventual") == (200, "hello"))


def region_dies_in_turn():
    with planet(3) as nodes:
        asked = nodes[0]
        for node in sorted(nodes[3:6], key=lambda node: node.number not in voters(asked)):
            node.kill()
            time.sleep(0.5)  # This gap is the fault.
        living = {1, 2, 3, 7, 8, 9}
        # The leader shows the new voters first. Until the others have them, the old ones count too.
        wait("living nodes replace a dead voter",
             lambda: all(len(each) == 5 and len(each & living) == 4
                         for each in (voters(node) for node in nodes if node.number in living)))
        expect("the region is available", http(asked.http, "/v1/bdbs/1/availability")[0] == 200)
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

        def said():
            return founder.log.read_text().count("second_cluster_not_served")

        wait("the second cluster stops serving", lambda: said() == 1)
        expect("it is not healthy", not founder.is_ready())
        founder.kill()
        founder.start()
        wait("it says so again after a restart", lambda: said() == 2)
        others[0].wait_until_ready()  # The other one may have been the caller.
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
