"""Which pages the site has, in which order, and where their links lead.

Each page keeps the path that it has in the source tree, so a link between two pages needs no change.
"""
import functools
import html
import os
import pathlib
import re
import shutil
import urllib.parse

import dialect

CONTENTS = "docs/README.md"
PAGES = ("README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "docs/**/*.md",
         "examples/**/README.md")
LEFT_OUT = ("docs/plan.md",)
IMAGES = (".png", ".svg", ".jpg", ".gif", ".webp")
# Code comes first, since what looks like a link inside it is none.
LINK = re.compile(r"(?P<ticks>`+).+?(?P=ticks)"
                  r"|(?P<mark>!?)\[(?P<text>(?:[^][]|\[[^][]*\])*)\]\((?P<target>[^()\s]+)\)", re.DOTALL)


def title_of(page):
    heading = re.search(r"(?m)^# (.*)", page.read_text())
    return heading[1].replace("`", "") if heading else page.stem


class Pages:
    def __init__(self, root):
        self.root, self.mistakes = root, []
        self.pages = {page for pattern in PAGES for page in root.glob(pattern)}
        self.pages -= {root / name for name in LEFT_OUT}
        self.images = set()
        self.made = {}  # The text of pages that stand for a linked file or folder.
        self.unlisted = set(self.pages)
        self.navigation = self.read_contents()
        self.mistakes += [f"{self.name(page)}: {CONTENTS} does not list it" for page in sorted(self.unlisted)]

    def name(self, path):
        return str(path.relative_to(self.root))

    def pages_in(self, folder):
        return sorted(page for page in self.pages if folder in page.parents and page != folder / "README.md")

    def stand_in(self, path):
        """Returns what shows this file or folder on the site, or None if nothing does."""
        if path.is_dir():
            index = path / "README.md"
            if index not in self.pages:
                if not (pages := self.pages_in(path)):
                    return None
                self.made[index] = f"# {path.name.capitalize()}\n\n" + "".join(
                    f"- [{title_of(page)}]({page.relative_to(path)})\n" for page in pages)
            return index
        if path.suffix == ".md":
            return path if path in self.pages else None
        if path.suffix in IMAGES:
            self.images.add(path)
            return path
        if path.name.startswith("."):  # MkDocs leaves these out.
            return None
        # A browser would download most source files instead of showing them.
        page = path.with_name(path.name + ".md")
        self.made[page] = (f"# {path.name}\n\nThis is the file `{self.name(path)}`.\n\n"
                           f"`````{path.suffix[1:]}\n{path.read_text(errors='replace').rstrip()}\n`````\n")
        return page

    def find(self, page, target):
        """Returns the file or folder that a link names, or None if the source tree has no such thing."""
        path = (page.parent / urllib.parse.unquote(target.partition("#")[0])).resolve()
        return path if path.exists() and path.is_relative_to(self.root) else None

    def relink(self, page, link):
        if link["ticks"] or re.match(r"#|[a-z]+:", link["target"]):
            return link[0]
        text = LINK.sub(functools.partial(self.relink, page), link["text"])  # It may be an image.
        if not (path := self.find(page, link["target"])):
            self.mistakes.append(f"{self.name(page)}: there is no {link['target']}")
            return text
        if not (shown := self.stand_in(path)):
            return text
        anchor = "" if shown in self.made else "".join(link["target"].partition("#")[1:])
        return f"{link['mark']}[{text}]({os.path.relpath(shown, page.parent)}{anchor})"

    def entry(self, page):
        self.unlisted.discard(page)
        return {title_of(page): self.name(page)}

    def entries(self, link):
        """A link to a folder lists all its pages. So does one to its README.md whose text ends in a slash."""
        path = link["target"] and self.find(self.root / CONTENTS, link["target"])
        if not path or not (shown := self.stand_in(path)) or shown in self.images:
            return []
        if path.is_dir() or link["text"].endswith("/"):
            self.unlisted.discard(shown)
            pages = [{"Overview": self.name(shown)}, *map(self.entry, self.pages_in(shown.parent))]
            return [{shown.parent.name.capitalize(): pages}]
        if shown in self.made:
            return [{path.name: self.name(shown)}]
        return [self.entry(shown)] if shown in self.unlisted else []

    def read_contents(self):
        """`##` begins a section and `###` a group in it. The first link of a table's row is an entry.

        All links above the first section make the section Home.
        """
        home = section = group = [self.entry(self.root / "README.md"), self.entry(self.root / CONTENTS)]
        navigation = [{"Home": home}]
        for line in (self.root / CONTENTS).read_text().splitlines():
            if heading := re.match(r"## ([^:]+)", line):
                section = group = []
                navigation.append({heading[1]: section})
            elif heading := re.match(r"### ([^:]+)", line):
                group = []
                section.append({heading[1]: group})
            elif section is home or line.startswith("|"):
                links = [link for link in LINK.finditer(line) if link["target"]]
                for link in links if section is home else links[:1]:
                    group += self.entries(link)
        return navigation

    def write(self, folder):
        """Fills the folder with all that MkDocs is to read."""
        def place(path):
            copy = folder / self.name(path)
            copy.parent.mkdir(parents=True, exist_ok=True)
            return copy

        for page in sorted(self.pages):
            relink = functools.partial(LINK.sub, functools.partial(self.relink, page))
            place(page).write_text(dialect.translate(page.read_text(), relink))
        for page, text in self.made.items():
            place(page).write_text(text)
        for image in self.images:
            shutil.copy(image, place(image))


def broken_links(site):
    """Looks at the finished pages, since only they know their anchors, and links of every notation."""
    articles = {page: re.search(r"(?s)<article.*</article>", page.read_text())[0]
                for page in site.rglob("*.html")}
    anchors = {page: re.findall(r'<[^<>]* (?:id|name)="([^"]+)"', text) for page, text in articles.items()}
    mistakes = []
    for page, text in sorted(articles.items()):
        name = re.sub(r"index\.md$", "README.md", str(page.relative_to(site).with_suffix(".md")))
        for kind, target in re.findall(r'<[^<>]* (href|src)="([^"]+)"', text):
            url = urllib.parse.urlsplit(urllib.parse.unquote(html.unescape(target)))
            path = pathlib.Path(os.path.normpath(page.parent / url.path)) if url.path else page
            if url.scheme or url.netloc:
                if kind == "src":
                    mistakes.append(f"{name}: {target} would be loaded from another host")
            elif not path.is_file():
                mistakes.append(f"{name}: there is no {target}")
            elif url.fragment and url.fragment not in anchors.get(path, ()):
                mistakes.append(f"{name}: there is no heading for {target.replace('.html#', '.md#')}")
    return mistakes
