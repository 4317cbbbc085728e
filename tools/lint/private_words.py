"""The house rule that a user never needs the glossary: no page or message has a private word of ours.

It knows only the words that cannot mean something else here. A reviewer must still look for
those that can, such as cell, cut, driver and directory. docs/internals/writing.md lists them all.
"""
import re

from cpp_text import LITERAL, blank

# A word is no prose if it is part of a name, a path or a call, or stands alone in quotes: the fields
# of release 1.0 keep their names.
PRIVATE = re.compile(
    r"""(?<![\w/.$-])(?!(?<=[`"'])\w+\\?[`"'])
    (?:(?i:stamp(?:s|ed|ing)?|branch(?:es)?|(?:reign|tenure|convoy|errand|scout|stand-in)s?)|GUARDED)
    (?![\w/(]|\.\w)""", re.VERBOSE)
# What users read, and the places among it that are for those who work on DistKV.
PAGES = ["README.md", "CHANGELOG.md", "docs/**/*.md", "docs/examples/*", "console/*.html", "monitoring/*"]
FOR_CONTRIBUTORS = ("docs/internals/", "docs/decisions/", "docs/glossary.md", "docs/mission.md",
                    "docs/plan.md", "src/lab/", "src/ground/base/mutant.cc", "src/ground/world/marks.h")
# A failed CHECK speaks to us, about the code.
CHECK = re.compile(r"\b(?:CHECK\w*|static_assert)\(.*?\);$", re.DOTALL | re.MULTILINE)
SCRIPT_LITERAL = re.compile(r"//[^\n]*|'(?:\\.|[^'\\\n])*'|`[^`]*`")


def prose_in(code, literal):
    """Yields (offset, text) of the string literals that have several words."""
    for hit in literal.finditer(code):
        if not hit[0].startswith("/") and " " in hit[0]:
            yield hit.start(), re.sub(r"\$\{.*?\}|\\n", blank, hit[0])


def texts_for_users(root, files):
    """Yields (path, its content, [(offset, text)] of the parts that a user may see)."""
    for path in sorted(path for pattern in PAGES for path in root.glob(pattern) if path.is_file()):
        yield path, (page := path.read_text()), [(0, page)]
    for path in sorted(root.glob("console/*.js")):
        yield path, (script := path.read_text()), prose_in(script, SCRIPT_LITERAL)
    for file in files:
        if not file.is_test:
            yield file.path, file.text, prose_in(CHECK.sub(blank, file.text), LITERAL)


def check_private_words(root, files):
    for path, content, parts in texts_for_users(root, files):
        if str(path.relative_to(root)).startswith(FOR_CONTRIBUTORS):
            continue
        for offset, text in parts:
            for hit in PRIVATE.finditer(text):
                number = content.count("\n", 0, offset + hit.start()) + 1
                yield (f"{path}:{number}: users do not know the word `{hit[0]}`: "
                       "docs/internals/writing.md says what to write")
