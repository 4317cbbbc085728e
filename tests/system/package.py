#!/usr/bin/env python3
"""Checks the units and the lists of libraries of the packages in build/package. Exit code 1 on failure.

A system call that a unit forbids only fails, which may go unnoticed. So this traces a node through its life,
and compares what it calls with what its unit allows.
"""
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import tarfile
import tempfile

from real_nodes import PROGRAM, ROOT, Node, Redis, distkv, expect, free_ports, must, wait

UNITS = ROOT / "tools/package/debian"
EXPOSURE_MAX = 29  # In tenths.
# A node that stops at each of these misses its deadlines. So they are not traced, but taken for used.
FREQUENT = ("read", "write", "readv", "writev", "pread64", "pwrite64", "recvfrom", "sendto", "sendmsg",
            "futex", "epoll_wait", "epoll_pwait2", "epoll_ctl", "fdatasync", "clock_gettime", "madvise")


def output(*words):
    return subprocess.check_output(list(map(str, words)), text=True)


def settings(unit, name):
    return re.findall(rf"(?m)^{name}=(.*)", unit.read_text())


def calls_in(names):
    calls = {name for name in names if not name.startswith("@")}
    for group in set(names) - calls:
        listed = output("systemd-analyze", "syscall-filter", group)
        calls |= calls_in(re.findall(r"(?m)^ +([@\w-]+)$", listed))
    return calls


def check_trace(unit, trace, signs):
    allowed = set()
    for line in settings(unit, "SystemCallFilter"):
        named = calls_in(line.lstrip("~").split())
        allowed = allowed - named if line.startswith("~") else allowed | named
    text = trace.read_text()
    used = set(re.findall(r"(?m)^\d+ +(\w+)\(", text)) | set(FREQUENT)
    must(signs <= used, f"the trace lacks {signs - used}")
    expect(f"{unit.name} allows all {len(used)} calls", not used - allowed or print(used - allowed))
    families = set(re.findall(r"socket(?:pair)?\((AF_\w+)", text))
    expect(f"it allows {sorted(families)}",
           families <= set(settings(unit, "RestrictAddressFamilies")[0].split()))
    expect("no memory is writable code", not re.search(r"PROT_WRITE\|PROT_EXEC|mprotect\(.*PROT_EXEC", text))


def trace_a_life(stack, folder):
    """A node with TLS joins by a name, takes a load and a script, is backed up, reloads, and stops."""
    def traced(name):
        return ["strace", "--follow-forks", "--seccomp-bpf", f"--trace=!?{',?'.join(FREQUENT)}",
                "--output", folder / name]
    output(PROGRAM, "cert", "create", "--out", folder)
    tls = f'[tls]\nca = "{folder}/ca.pem"\nca_key = "{folder}/ca.key"\n[memory]\nlimit = "512MiB"\n'
    first = Node(1, folder, folder / "first", free_ports(3), [], more=tls)
    node = Node(2, folder, folder / "second", free_ports(3), [f"localhost:{first.http}"], more=tls,
                enter=traced("node"))
    for each in (first, node):
        each.start()
        stack.callback(each.kill)
        each.wait_until_ready()
    pid = int(pathlib.Path(f"/proc/{node.process.pid}/task/{node.process.pid}/children").read_text())
    stack.callback(lambda: node.process.poll() is None and os.kill(pid, signal.SIGKILL))
    distkv(f"127.0.0.1:{first.http}", "keyspace set default replication=2 --yes --wait")
    output("redis-benchmark", "-p", node.resp, *"-q -t set,get -n 1000 -r 1000 -d 10000 -c 8".split())
    must(Redis(node.resp).ask(["EVAL", "return cjson.encode({1})", "0"]) == "[1]", "a script fails")
    output(*traced("backup"), PROGRAM, "backup", "run", folder / "place", "--at", f"localhost:{node.http}")
    os.kill(pid, signal.SIGHUP)
    wait("it reloads", lambda: "certificates_reloaded" in node.log.read_text())
    os.kill(pid, signal.SIGTERM)
    must(node.process.wait() == 0, "the node did not stop well")
    must(list(node.data.rglob("*.sst")), "its store has written no table")


def check_libraries():
    (deb,), (tarball,) = (list((ROOT / "build/package").glob(name)) for name in ("*.deb", "*.tar.gz"))
    with tarfile.open(tarball) as files:
        listed = files.extractfile(f"{files.getnames()[0]}/share/doc/distkv/libraries.txt").read().decode()
    field = output("dpkg-deb", "--field", deb, "Static-Built-Using")
    link = output("ninja", "-C", ROOT / "build/release", "-t", "commands", "-s", "bin/distkv")
    archives = set(re.findall(r"/usr/lib/\S+\.a\b", link))
    must(archives, "the program links no archive")
    for archive in sorted(archives):
        package = output("dpkg-query", "--search", archive).partition(": ")[0]
        source, version = output("dpkg-query", "-Wf", "${source:Package} ${source:Version}", package).split()
        expect(f"both packages list {source} {version}",
               f"{source} (= {version})" in field and f"{source} {version} static" in listed)
    expect("the tarball lists its OpenSSL", re.search(r"(?m)^openssl \S+ bundled$", listed))


def main():
    units = UNITS / "distkv.service", UNITS / "distkv.distkv-backup.service"
    for unit in units:
        said = output("systemd-analyze", "security", "--offline=true", f"--threshold={EXPOSURE_MAX}", unit)
        print(said.splitlines()[-1])
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        trace_a_life(stack, folder)
        check_trace(units[0], folder / "node", {"fsync", "clock_adjtime", "accept4"})
        check_trace(units[1], folder / "backup", {"connect"})
    check_libraries()


if __name__ == "__main__":
    main()
