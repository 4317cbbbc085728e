#!/usr/bin/env python3
"""The disks of a home region fail under real servers with default settings. Exit code 1 on failure.

    tests/system/bad_disks.py old [NODES]     the home starts on an older copy of its data folders
    tests/system/bad_disks.py hang [NODES]    its file system is frozen; needs root and xfsprogs
    tests/system/bad_disks.py full [NODES]    it shares a file system with its standby, which fills up;
                                       needs the same
    tests/system/bad_disks.py stopped [NODES] its store gets no space, although the disk has some;
                                       needs root

NODES is the number of nodes in each of three regions; 1 if left out.
"""
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from real_nodes import TOOLS, Redis, expect, found_with_partitions, http, must, says, start_regions, wait

TAKES_OVER_WITHIN = 15  # Seconds.
KEYS = [f"key{number}" for number in range(21)]


def write_all(node, value):
    client = Redis(node.resp)
    client.send(*(["SET", key, value] for key in KEYS))
    return all([client.read() == "+OK" for _ in KEYS])


def read_all(node, level):
    client = Redis(node.resp)
    client.ask(["CONSISTENCY", level])
    return set(client.ask(["MGET", *KEYS])[1:])


def old(_stack, disk, home, far):
    for node in home:
        node.process.send_signal(signal.SIGSTOP)
    shutil.copytree(disk, disk.with_name("backup"))
    for node in home:
        node.process.send_signal(signal.SIGCONT)
    must(write_all(far, "after the backup"), "a write failed")
    for node in home:
        node.kill()
    disk.rename(disk.with_name("overwritten"))
    disk.with_name("backup").rename(disk)
    for node in home:
        node.start()
    expect("no acknowledged write vanishes", read_all(far, "strong") == {"after the backup"})
    expect("writes go on", write_all(far, "after the restore"))
    for node in (home[0], far):
        node.wait_until_ready()
        wait(f"{node.region} has them", lambda: read_all(node, "eventual") == {"after the restore"})
    # A home that took seconds to start was replaced for its silence, and is no home any more.
    report = says(far.http, "failover report")
    expect("the node says why", "silence" in report or (
        "old disk" in report and any("older copy" in node.log.read_text() for node in home)))


def expect_takeover(home, far, trouble):
    began = time.monotonic()
    wait("writes go on", lambda: write_all(far, "later"))
    took = time.monotonic() - began
    expect(f"writes go on after {took:.1f} s", took < TAKES_OVER_WITHIN)
    status, said = http(home[0].http, "/health")
    expect("the node says that it is unhealthy", status == 503 and trouble in said)
    expect("and that its region is", http(home[0].http, "/v1/bdbs/1/availability")[0] == 503)
    expect("status says why", trouble in says(far.http, "cluster status"))
    expect("the report says why", "cannot write" in says(far.http, "failover report"))


def expect_return(home, far):
    wait("status is healthy again", lambda: "Healthy" in says(far.http, "cluster status"))
    wait("the region catches up", lambda: read_all(home[0], "eventual") == {"later"})


def hang(stack, disk, home, far):
    subprocess.run(["fsfreeze", "--freeze", disk], check=True)
    thaw = stack.enter_context(contextlib.ExitStack())
    thaw.callback(subprocess.run, ["fsfreeze", "--unfreeze", disk], check=True)
    expect_takeover(home, far, "hangs")
    thaw.close()
    expect_return(home, far)


def stopped(stack, disk, home, far):
    uncover = stack.enter_context(contextlib.ExitStack())
    for store in [current.parent for current in disk.rglob("CURRENT")]:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4k", "tmpfs", store], check=True)
        uncover.callback(subprocess.run, ["umount", "--lazy", store], check=True)
    client = Redis(far.resp)

    def have_stopped():  # The error comes with the first flush, so fill the memtables.
        if all("store_takes_nothing" in node.log.read_text() for node in home):
            return True
        client.send(*(["SET", f"large {key}", os.urandom(100_000).hex()] for key in KEYS))
        return False

    wait("the stores stop", have_stopped)
    wait("the nodes notice", lambda: all(http(node.http, "/health")[0] == 503 for node in home))
    expect_takeover(home, far, "hangs")
    uncover.close()
    expect_return(home, far)


def full(_stack, disk, home, far):
    with open(disk / "filler", "wb") as filler:
        os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(disk).free - (8 << 20))
    wait("the nodes notice", lambda: all(http(node.http, "/health")[0] == 503 for node in home))
    expect_takeover(home, far, "too little disk space")
    (disk / "filler").unlink()
    expect_return(home, far)


def main():
    cases = {case.__name__: case for case in (old, hang, full, stopped)}
    must(sys.argv[1:2] and sys.argv[1] in cases, __doc__)
    each = int(sys.argv[2]) if sys.argv[2:] else 1
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # A frozen disk must be thawed.
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        disk = folder / "disk" / "mnt"
        if sys.argv[1] in ("hang", "full"):
            subprocess.run([TOOLS / "powercut.sh", "up", disk.parent, "4096"], check=True)
            stack.callback(subprocess.run, [TOOLS / "powercut.sh", "down", disk.parent], check=True)
        disk.mkdir(parents=True, exist_ok=True)
        if each > 1:
            found_with_partitions()
        nodes = start_regions(stack, folder, each, home_disk=disk,
                              regions_on_it=2 if sys.argv[1] == "full" else 1)
        must(write_all(nodes[-1], "first"), "a write failed")
        cases[sys.argv[1]](stack, disk, nodes[:each], nodes[-1])


if __name__ == "__main__":
    main()
