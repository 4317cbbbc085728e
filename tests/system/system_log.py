#!/usr/bin/env python3
"""Sends the audit log of real nodes to a real journald and a real rsyslogd. It mounts over /run and
/var/log, so it moves itself into a mount namespace. Exit code 1 on failure.
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

from real_nodes import Node, Redis, expect, free_ports, http, wait

FORGED = 'x"}\nDISTKV_USER=root\nMESSAGE=forged\r\n<86>sshd: forged\0\x1b[2J\xff'
FLOOD = 2500  # Acts of about 1 KB: more than a node and a socket keep together.


def launch(stack, *words):
    process = subprocess.Popen(words, stderr=subprocess.DEVNULL)
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process


def start_node(stack, folder, number, settings):
    node = Node(number, folder, folder / f"data{number}", free_ports(3), [], more="[audit]\n" + settings)
    node.set_reactors(2)
    node.start()
    stack.callback(node.kill)
    node.wait_until_ready()
    return node


def act_and_forge(node, entries):
    """`entries` returns the JSON of all that the receiver has."""
    client = Redis(node.resp)
    client.ask("ACL SETUSER eve on >hunter2 +get".split())
    client.ask(["AUTH", FORGED, "guess"])
    client.ask("AUTH eve hunter2".split())
    client.ask(["GET", FORGED])
    wait("the refusal has arrived", lambda: any(each["what"] == "key" for each in entries()))
    expect("acts, logins and refusals arrive", {"act", "login", "refusal"} == {e["kind"] for e in entries()})
    refusal, = (each for each in entries() if each["what"] == "key")
    expect("a client's text stays in its field", refusal["user"] == "eve" and "sshd" in refusal["object"])
    expect("no password arrives", "hunter2" not in str(entries()))


def check_journal(stack, folder):
    def records():
        said = subprocess.run(["journalctl", "-q", "--all", "-o", "json", "_TRANSPORT=journal", "_COMM=distkv"],
                              capture_output=True, check=False).stdout
        return [json.loads(line) for line in said.splitlines()]

    node = start_node(stack, folder, 1, 'forward = "journal"\n')
    Redis(node.resp).ask("ACL SETUSER early on".split())
    wait("the node says that the journal is away", lambda: "audit_not_forwarded" in node.log.read_text())
    launch(stack, "/usr/lib/systemd/systemd-journald")
    wait("an entry has waited for the journal", lambda: "early" in str(records()))
    act_and_forge(node, lambda: [json.loads(each["MESSAGE"]) for each in records()])
    expect("no field is forged", all(
        each["SYSLOG_IDENTIFIER"] == "distkv-audit" and each["DISTKV_USER"] in ("default", "eve", "")
        and each["PRIORITY"] == ("4" if each["DISTKV_KIND"] == "refusal" else "6") for each in records()))


def check_syslog(stack, folder):
    out, rsyslogd = folder / "syslog", pathlib.Path(shutil.which("rsyslogd"))
    out.touch()
    (folder / "rsyslog.conf").write_text(
        'global(parser.escapeControlCharactersOnReceive="off")\n'  # The node must not rely on that.
        f'module(load="imuxsock" SysSock.Name="{folder}/log")\n'
        'template(name="plain" type="string" string="%syslogfacility-text% %syslogtag%%msg%\\n")\n'
        f'if $programname != "rsyslogd" then action(type="omfile" file="{out}" template="plain")\n')
    modules, = rsyslogd.parents[1].glob("lib/*/rsyslog")
    receiver = launch(stack, "env", f"LD_LIBRARY_PATH={modules.parent}", rsyslogd, "-n", "-iNONE",
                      "-M", f"{modules}/", "-f", folder / "rsyslog.conf")

    def entries():
        lines = out.read_text().split("\n")[:-1]
        return [json.loads(re.fullmatch(r"authpriv distkv-audit: (\{.*\})", line)[1]) for line in lines]

    node = start_node(stack, folder, 2, f'forward = "syslog"\nsocket = "{folder}/log"\n')
    act_and_forge(node, entries)

    client = Redis(node.resp)
    receiver.send_signal(signal.SIGSTOP)
    client.send(*[["CLIENT", "KILL", *["USER", "flood" * 12] * 16]] * FLOOD)
    expect("a receiver that hangs holds up no request", all(client.read() for _ in range(FLOOD)))

    def metric(name):
        return int(re.search(rf"^{name} (\d+)", http(node.http, "/metrics")[1], re.M)[1])
    wait("the first reactor has all acts", lambda: metric('distkv_audit_total{kind="act"}') == FLOOD + 1)
    dropped = metric("distkv_audit_not_forwarded_total")
    receiver.send_signal(signal.SIGCONT)
    wait("each act has arrived, or is counted",
         lambda: sum("flood" in each["object"] for each in entries()) == FLOOD - dropped)
    client.ask("ACL SETUSER late on".split())
    wait("later entries arrive", lambda: "late" in entries()[-1]["object"])
    expect(f"the receiver is told of the {dropped} that were dropped",
           sum(each.get("left_out", 0) for each in entries()) == dropped > 0)


if __name__ == "__main__":
    if sys.argv[1:] != ["--inside"]:
        os.execvp("unshare", ["unshare", "--map-root-user", "--mount", __file__, "--inside"])
    for place in ("/run", "/var/log"):
        subprocess.run(["mount", "-t", "tmpfs", "none", place], check=True)
    with contextlib.ExitStack() as ending:
        home = pathlib.Path(ending.enter_context(tempfile.TemporaryDirectory()))
        (home / "id").write_text("1" * 32 + "\n")  # A container's may be empty.
        subprocess.run(["mount", "--bind", home / "id", "/etc/machine-id"], check=True)
        check_journal(ending, home)
        check_syslog(ending, home)
