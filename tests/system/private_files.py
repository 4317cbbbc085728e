#!/usr/bin/env python3
"""Only a node's own user may read its data, whatever the umask, and whatever rights an earlier version has
given. Exit code 1 on failure."""
import contextlib
import os
import pathlib
import tempfile

from real_nodes import PROGRAM, Node, Redis, expect, free_ports, must, run


def modes(folder):
    return {(path.is_dir(), path.stat().st_mode & 0o777) for path in [folder, *folder.rglob("*")]
            if not path.is_symlink()}


def write_and_stop(node):
    node.start()
    node.wait_until_ready()
    must(Redis(node.resp).ask(["SET", "greeting", "hello"]) == "+OK", "the node takes no write")
    node.stop_and_count()


def main():
    os.umask(0)
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        node = Node(1, folder, folder / "data", free_ports(3), [])
        node.set_reactors(2)
        stack.callback(node.kill)
        private = {(True, 0o700), (False, 0o600)}
        write_and_stop(node)
        expect("the store has written tables", list(node.data.rglob("*.sst")))
        expect("new files are private", modes(node.data) == private)

        for path in [node.data, *node.data.rglob("*")]:
            path.chmod(0o755 if path.is_dir() else 0o644)
        (node.data / "link").symlink_to(node.config)
        write_and_stop(node)
        expect("old files become private", modes(node.data) == private)
        expect("a link is not followed", node.config.stat().st_mode & 0o777 == 0o666)

        other = folder / "other"
        (other / "photos").mkdir(parents=True)
        said = run(PROGRAM, "server", "--config", Node(2, folder, other, free_ports(3), []).config)
        expect("a folder that is no node's stays as it is",
               "empty" in said and modes(other) == {(True, 0o777)})


if __name__ == "__main__":
    main()
