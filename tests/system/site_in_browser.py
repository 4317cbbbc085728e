#!/usr/bin/env python3
"""Builds the site of the documents, and uses it in Chromium as a reader does. Wrong pages must not build.

    tests/system/site_in_browser.py [--pictures DIR]    the pictures show each page that has a diagram
"""
import argparse
import contextlib
import functools
import http.server
import json
import pathlib
import subprocess
import tempfile
import threading

from browser import SIZES, Browser, count, every, is_shown, says
from real_nodes import must

ROOT = pathlib.Path(__file__).resolve().parents[2]
CONTENTS = "# All pages\n## Guide\n| page |\n|---|\n| [a](a.md) |\n"
# What forges and MkDocs read differently, and all that the build adds.
SAMPLE = """# A sample
Some [text](#reads--writes), [a file](../main.cc) and [a folder](../src):
- outer
  - inner
## Reads & writes
| command |
|---|
| `a\\|b` |

<!-- test: echo unseen -->
```console
$ redis-cli -p 7001
127.0.0.1:7001> get greeting
"hello"
```
<!-- eventually -->
```pycon
>>> r.get("greeting")
b'hello'
```
"""
MISTAKES = {
    "[b](b.md)": "docs/a.md: there is no b.md",
    "![b](b.png)": "docs/a.md: there is no b.png",
    "[b](../src/b.cc)": "docs/a.md: there is no ../src/b.cc",
    "[b](#b)": "docs/a.md: there is no heading for #b",
    "[b](../README.md#b)": "docs/a.md: there is no heading for ../index.md#b",
    "![b](https://example.org/b.png)": "docs/a.md: https://example.org/b.png would be loaded from another",
}


def build(source):
    return subprocess.run([ROOT / "tools/site/build.py", "--source", source], capture_output=True, text=True)


@contextlib.contextmanager
def tree(more):
    files = {"README.md": "# Home\n", "docs/README.md": CONTENTS, "docs/a.md": SAMPLE, "main.cc": "int i;\n",
             "src/a.cc": ""} | more
    with tempfile.TemporaryDirectory() as folder:
        for name, text in files.items():
            pathlib.Path(folder, name).parent.mkdir(exist_ok=True)
            pathlib.Path(folder, name).write_text(text)
        yield pathlib.Path(folder)


def refuse_wrong_pages():
    cases = [({"docs/a.md": f"# A\n{link}\n"}, complaint) for link, complaint in MISTAKES.items()]
    for files, complaint in [*cases, ({"docs/b.md": "# B\n"}, "docs/b.md: docs/README.md does not list it")]:
        with tree(files) as source:
            run = build(source)
        must(run.returncode == 1 and complaint in run.stderr, f"not refused: {files}\n{run.stderr}")
        print(f"ok: {complaint}", flush=True)


class QuietFiles(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class Reader(Browser):
    """A browser with a server of the site."""

    def __init__(self, source):
        run = build(source)
        must(run.returncode == 0, run.stderr)
        self.site, self.requests = source / "build/site", set()
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0),
                                                      functools.partial(QuietFiles, directory=self.site))
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.home = f"http://127.0.0.1:{self.server.server_port}/"
        super().__init__()
        self.tell("Network.enable")

    def hear(self):
        message = super().hear()
        if message.get("method") == "Network.requestWillBeSent":
            self.requests.add(message["params"]["request"]["url"])
        return message

    def open(self, name):
        self.tell("Page.navigate", url=f"{self.home}{name}")
        self.until(f"{name} loads", f"location.pathname === '/{name}' && document.readyState === 'complete'")

    def has_stayed_at_home(self):
        must(self.home + "index.html" in self.requests, "no requests were recorded")
        abroad = [url for url in self.requests if not url.startswith((self.home, "data:"))]
        must(not abroad, f"requests have left the host: {abroad}")
        self.has_no_complaints("none")


def read_the_sample(reader):
    reader.show("desk", "light")
    reader.open("index.html")
    reader.click(".md-tabs a", "Guide")
    reader.wait("the list is nested, and the table is one", says("li li", "^inner$"), says("td", r"^a\|b$"))
    must(not any("unseen" in file.read_text() or "eventually" in file.read_text()
                 for file in (reader.site / "docs/a.html", reader.site / "search/search_index.json")),
         "a comment has reached the site")
    visible = f"{every('.command')}.filter((it) => it.checkVisibility()).map((it) => it.innerText).join('')"
    shell = json.dumps("redis-cli -p 7001\nget greeting\n")
    reader.wait("the first tab shows the shell", f"{visible} === {shell}")
    reader.value("addEventListener('copy', () => window.copied = document.activeElement.value)")
    reader.until("there is a button to copy", is_shown(".md-clipboard"))
    reader.tell("Runtime.evaluate", expression=f"{every('.md-clipboard')}[0].click()", userGesture=True)
    reader.wait("only the commands are copied", f"window.copied === {shell}")
    reader.click(".tabbed-labels label", "Python")
    reader.wait("the second tab shows Python", f"{visible}.startsWith('r.get')")
    reader.click("article a", "a file")
    reader.wait("a linked file is shown", says("article code", "int i;"))


def search(reader):
    reader.show("desk", "light")
    reader.open("index.html")
    # While its worker is busy, the theme keeps only the last message for it. So a key that comes
    # before the worker has started can push out the index.
    reader.until("the search is ready", says(".md-search-result__meta", "Type to start searching"))
    reader.value("document.querySelector('.md-search__input').focus()")
    reader.tell("Input.insertText", text="failove")
    reader.press("r")
    reader.click(".md-search-result__item:first-child > a[href*='/failover.html']")
    reader.wait("the search's first result is the page of that name",
                "location.pathname.endsWith('/failover.html') && document.readyState === 'complete'")
    reader.click("[for=__palette_2]")
    reader.wait("the page becomes dark", count("body[data-md-color-scheme=slate]", 1))


def look_at_each_page(reader, pictures):
    # Each page would spend seconds on the index of its search, so that request is held back.
    reader.tell("Fetch.enable", patterns=[{"urlPattern": "*/search_index.json"}])
    reader.show("phone", "dark")
    diagrams = 0
    for page in sorted(reader.site.rglob("*.html")):
        name = page.relative_to(reader.site)
        reader.open(name)
        reader.until(f"{name} has drawn its diagrams", count(".diagram:not(.failed, :has(svg.dark))", 0))
        errors = reader.value(f"{every('.diagram.failed')}.map((it) => it.innerText).join()")
        must(not errors, f"{name}: {errors}")
        must(reader.value("document.documentElement.scrollWidth") <= SIZES["phone"][0],
             f"{name} scrolls sideways on a phone")
        drawn = reader.value(f"{every('.diagram > svg')}.filter((it) => it.checkVisibility()).length")
        must(drawn == page.read_text().count('class="diagram"'), f"{name} shows {drawn} diagrams")
        diagrams += drawn
        if drawn and pictures:
            reader.picture(pictures / name.with_suffix(".png"))
    must(diagrams > 0, "the site has no diagram")
    print(f"ok: {diagrams} diagrams are drawn, and each page fits a phone", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--pictures", metavar="DIR", type=pathlib.Path)
    options = parser.parse_args()
    refuse_wrong_pages()
    with tree({}) as source, Reader(source) as reader:
        read_the_sample(reader)
        reader.has_stayed_at_home()
    with Reader(ROOT) as reader:
        search(reader)
        look_at_each_page(reader, options.pictures)
        reader.has_stayed_at_home()


if __name__ == "__main__":
    main()
