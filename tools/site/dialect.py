"""Translates the Markdown of forges, in which the pages are written, into that of MkDocs."""
import html
import pathlib
import re
import sys
import textwrap

import pygments
import pygments.formatters
import pygments.lexers

# The site must tell commands from answers exactly as the tests do.
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests/system"))
from try_page import PROMPTS, steps_of  # noqa: E402

# One pattern for all three, because each may hold the marks of the others.
NOT_PROSE = re.compile(r"^(?P<indent> *)(?P<fence>```+)(?P<info>[^`\n]*)\n(?P<code>.*?)^ *(?P=fence)$"
                       r"|(?P<span>(?P<ticks>`+)[^`](?:(?!\n\n).)*?(?P=ticks))"
                       r"|^<!--(?:(?!-->).)*-->\n|<!--.*?-->", re.MULTILINE | re.DOTALL)
ITEM = re.compile(r" *(?:[-*+]|(?P<number>\d+)\.) +")
BLOCK = "\0"  # Stands for a block of code while the prose around it is translated.


def translate(page, relink):
    """`relink` gets the text without its comments and blocks of code, and returns it with other links."""
    blocks, tabs = [], {}

    def set_aside(found):
        if not found["fence"]:
            return found["span"] or ""
        blocks.append(fenced(found))
        return f"{found['indent']}{BLOCK}{len(blocks) - 1}"

    def put_back(found):
        number = int(found["number"])
        block = blocks[number]
        if found["next"] and block.startswith("```console") and blocks[number + 1].startswith("```pycon"):
            tabs.update({number: "Shell", number + 1: "Python"})
        if number in tabs:  # The mark ! begins a new set of tabs.
            mark = "!" if tabs[number] == "Shell" else ""
            block = f'==={mark} "{tabs[number]}"\n\n{textwrap.indent(block, "    ")}'
        return textwrap.indent(block, found["indent"])

    text = "\n".join(laid_out(relink(NOT_PROSE.sub(set_aside, page)).splitlines())) + "\n"
    return re.sub(rf"(?P<indent> *){BLOCK}(?P<number>\d+)(?=(?P<next>\s*{BLOCK})?)", put_back, text)


def fenced(block):
    """MkDocs shows a block as prose if it has an unknown option, or if `session` cannot read it."""
    kind, title = re.match(r'(\S*)( title="[^"]*")?', block["info"]).groups("")
    code = re.sub(rf"(?m)^{block['indent']}", "", block["code"])
    if kind in PROMPTS and not re.match(PROMPTS[kind], code):
        kind = "text"
    return f"{block['fence']}{kind}{title}\n{code}{block['fence']}"


def laid_out(lines):
    """MkDocs wants an empty line between things of different kinds, and four spaces for a list's level."""
    margins, before = [], "empty"  # The columns in which the text of the open items begins.
    for line in lines:
        text, item = line.lstrip(), ITEM.match(line)
        outer = [margin for margin in margins if margin <= len(line) - len(text)]
        if text and before in ("empty", "heading") and line.startswith("    ", max(outer, default=0)):
            yield "    " * len(outer) + line[max(outer, default=0):]  # Code that is marked by its indent.
            continue
        if item and before == "text" and not margins and item["number"] not in (None, "1"):
            item = None  # A sentence was wrapped before a number.
        kind = ("empty" if not text else "item" if item else "heading" if re.match("#+ ", text) else
                {"|": "row", BLOCK: "code"}.get(text[0], "text"))
        goes_on = kind == "text" and before in ("text", "item")
        if not (goes_on or kind == before == "row" or (item and margins and before in ("text", "item"))):
            yield ""
        if text and not goes_on:
            margins = outer
        if kind == "row":  # A forge drops this backslash even in code.
            text = re.sub(r"`[^`]*`", lambda code: code[0].replace(r"\|", "|"), text)
        elif kind == "text":
            text = re.sub(r"^(\d+)\. ", r"\1\\. ", re.sub("^#", r"\\#", text))
        if text:
            yield ("" if goes_on else "    " * len(margins)) + text
        if item:
            margins.append(item.end())
        before = kind


def anchor(heading, separator):
    """The anchor that a forge gives to a heading."""
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", separator)


def session(source, language, *_, **__):
    """Formats commands with their answers. The style sheet keeps prompts and answers from being copied."""
    lexer = pygments.lexers.get_lexer_by_name("python" if language == "pycon" else "text")
    lines = []
    for step in steps_of(source, 1, PROMPTS[language]):
        command = pygments.highlight(step.command, lexer, pygments.formatters.HtmlFormatter(nowrap=True))
        if language == "pycon":
            command = command.rstrip("\n").replace("\n", '\n<span class="prompt">... </span>') + "\n"
        answer = html.escape("".join(line + "\n" for line in step.shown))
        lines.append(f'<span class="prompt">{html.escape(step.prompt)}</span>'
                     f'<span class="command">{command}</span><span class="answer">{answer}</span>')
    return f'<div class="highlight session"><pre><code>{"".join(lines)}</code></pre></div>'


def diagram(source, *_, **__):
    """Not of the class `mermaid`, for which the theme would load a script from another host.

    In an attribute, the source is not found by the search.
    """
    return f'<div class="diagram" data-source="{html.escape(source)}"></div>'
