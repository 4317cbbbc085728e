#!/usr/bin/env python3
"""Checks /openapi.json against a planet of `distkv dev`: every answer fits its schema. With `client`, a
client that is generated from it must compile and work instead. The programs are in tests/clients/openapi.

    npm ci --prefix tests/clients && tests/system/openapi.py [client]
"""
import pathlib
import shutil
import subprocess
import sys
import tempfile
import urllib.request

from real_nodes import PATIENCE, ROOT, Planet

CLIENTS = ROOT / "tests/clients"
TOOLS = CLIENTS / "node_modules/.bin"


def run(folder, *words):
    subprocess.run(words, cwd=folder, check=True, timeout=2 * PATIENCE)


def use_generated_client(at, folder):
    urllib.request.urlretrieve(f"http://{at}/openapi.json", folder / "openapi.json")
    (folder / "node_modules").symlink_to(CLIENTS / "node_modules")
    (folder / "package.json").write_text('{"type": "module"}')
    shutil.copy(CLIENTS / "openapi/use_client.ts", folder)
    run(folder, TOOLS / "oazapfts", "openapi.json", "distkv.ts")
    run(folder, TOOLS / "tsc", "--strict", "--module", "nodenext", "--target", "esnext",
        "--skipLibCheck", "use_client.ts")
    run(folder, "node", "-e", f"import('./use_client.js').then((it) => it.main('http://{at}'))")


if __name__ == "__main__":
    with Planet() as planet, tempfile.TemporaryDirectory() as scratch:
        if sys.argv[1:] == ["client"]:
            use_generated_client(planet, pathlib.Path(scratch))
        else:
            run(CLIENTS, "node", "openapi/conformance.js", planet)
