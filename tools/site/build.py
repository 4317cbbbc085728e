#!/usr/bin/python3
"""Builds the documents as a site with search, in build/site. The site loads nothing from other hosts.

A broken link fails the build, and so does a page that docs/README.md does not list.
This is Debian's Python, because MkDocs and its theme are Debian's.
"""
import argparse
import base64
import contextlib
import functools
import hashlib
import http.server
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile

import mkdocs.commands.build
import mkdocs.config

from pages import Pages, broken_links

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
PORT = 8000
MERMAID = "mermaid@13.0.0"  # `npm view mermaid@VERSION dist.integrity` prints the hash of another version.
MERMAID_HASH = ("sha512-0Uk8PJOpT+swi1Pl+tuja0rpeBFNpC8KXNQwFqyBvggxR3ywmM6fA4JJDSJCTjFvPHSjlly7"
                "dsuedjHZR4GGIQ==")


def fetch_mermaid():
    """Returns the script that draws diagrams. `npm install` would fetch a hundred packages that it holds."""
    script = ROOT / "build" / f"{MERMAID}.min.js"
    if script.exists():
        return script
    script.parent.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=script.parent) as folder:
        if subprocess.run(["npm", "pack", MERMAID, "--prefer-offline", "--loglevel=error"], cwd=folder,
                          stdout=subprocess.DEVNULL).returncode != 0:
            sys.exit(f"npm could not fetch {MERMAID}; the first build of the site needs the network")
        [package] = pathlib.Path(folder).iterdir()
        found = "sha512-" + base64.b64encode(hashlib.sha512(package.read_bytes()).digest()).decode()
        if found != MERMAID_HASH:
            sys.exit(f"{MERMAID} is not the package that we know: its hash is {found}")
        part = pathlib.Path(folder, "part")  # An interrupted build must not leave half a script.
        with tarfile.open(package) as archive:
            part.write_bytes(archive.extractfile("package/dist/mermaid.min.js").read())
        return part.rename(script)


def rank_by_name(index_file):
    """Tags count most in the search. So "failover" first finds failover.md, whose title lacks that word."""
    index = json.loads(index_file.read_text())
    for entry in index["docs"]:
        if page := re.fullmatch(r"docs/(?:\w+/)?(?!index)([a-z-]+)\.html", entry["location"]):
            entry["tags"] = [page[1]]
    index_file.write_text(json.dumps(index))


def build(source, site):
    """Returns the mistakes of the pages."""
    pages = Pages(source)
    with tempfile.TemporaryDirectory() as folder:
        pages.write(pathlib.Path(folder))
        mkdocs.commands.build.build(mkdocs.config.load_config(
            str(HERE / "mkdocs.yml"), docs_dir=folder, site_dir=str(site), nav=pages.navigation))
    rank_by_name(site / "search/search_index.json")
    shutil.copy(fetch_mermaid(), site / "assets/mermaid.min.js")
    return pages.mistakes + broken_links(site)


def serve(site):
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=site)
    with http.server.ThreadingHTTPServer(("127.0.0.1", PORT), handler) as server:
        print(f"It is at http://localhost:{PORT}, until you press Ctrl-C.", flush=True)
        with contextlib.suppress(KeyboardInterrupt):
            server.serve_forever()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--serve", action="store_true", help=f"then serve it at localhost:{PORT}")
    parser.add_argument("--source", metavar="DIR", type=pathlib.Path, default=ROOT,
                        help="build the pages of another tree, in its build/site")
    options = parser.parse_args()
    site = options.source.resolve() / "build/site"
    if mistakes := build(options.source.resolve(), site):
        sys.exit("\n".join(mistakes))
    print(f"The site is in {site}.")
    if options.serve:
        serve(site)


if __name__ == "__main__":
    main()
