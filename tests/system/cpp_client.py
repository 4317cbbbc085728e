#!/usr/bin/env python3
"""Builds the C++ client, and runs its tests against a node with TLS and a password."""
import contextlib
import os
import pathlib
import subprocess
import tempfile

from real_nodes import ROOT, free_ports, start_process, wait


def build(target):
    """Tests and benchmarks see the tree at different paths, so each configures anew."""
    folder = ROOT / "build/client"
    for words in (["-S", ROOT / "clients/cpp", "-B", folder, "--fresh", "-GNinja", "-DDISTKV_CLIENT_TESTS=ON",
                   "-DCMAKE_BUILD_TYPE=Release"],
                  ["--build", folder, "--target", target]):
        subprocess.run(["cmake", *words], check=True, stdout=2)
    return folder / target


def main():
    tests = build("client_test")
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        resp, http, peer = free_ports(3)
        (folder / "node.toml").write_text(f"""
            [node]
            data = "{folder}/data"
            [listen]
            resp = "0.0.0.0:{resp}"
            http = "127.0.0.1:{http}"
            peer = "127.0.0.1:{peer}"
            [advertise]
            resp = "localhost:{resp}"
            """)
        start_process(stack, folder / "log", "server", "--config", folder / "node.toml")
        authority = folder / "data/tls/ca.pem"
        wait("the node serves", lambda: 0 == subprocess.call(
            ["curl", "-sf", "--cacert", authority, f"https://localhost:{http}/health"]))
        subprocess.run([tests], check=True, env={
            **os.environ, "PORT": str(resp), "CA": authority,
            "PASSWORD": (folder / "data/password").read_text().strip()})


if __name__ == "__main__":
    main()
