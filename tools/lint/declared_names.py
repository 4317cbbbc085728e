"""Finds the names that a source file declares, for the rules against using one name twice.

The files of a module are compiled as one translation unit, so their unnamed namespaces become one. The
compiler refuses two constants of one name there. But it takes two functions for overloads, and then a call
may silently reach the function of another file.
"""
import re

# clang-format puts each declaration at namespace level at the start of a line.
DECLARED = re.compile(
    r"""^(?!\ |using\b|namespace\b|\#)(?:template\ *<.*>\ *)?(?:
          (?:struct|class|enum\ class|enum|union)\ (\w+)
        | [\w:<>,&*\[\]\ ]*?[\ &*>](\w+)\ ?[({=;[]
    )""",
    re.MULTILINE | re.VERBOSE,
)
USING = re.compile(r"^(using (?!namespace)(?:[\w:]*::)?|# *define )(\w+).*", re.MULTILINE)
CONSTANT = re.compile(r"^constexpr .*?(\w+) ?[={]", re.MULTILINE)  # a file's own, wherever it stands
# A block of one line gets no comment at its end.
UNNAMED = re.compile(r"^namespace \{\n(?:[^\n]*\n\}$|.*?^\}  // namespace$)", re.MULTILINE | re.DOTALL)
# A definition, which may name its bases, outside of any other type or function.
SCOPE_OR_TYPE = re.compile(r"^(?:namespace ([\w:]+) \{|(\})  // namespace|"
                           r"(?:struct|class|enum class) ([\w:]+)(?: final)?(?: :[^;\n]*)? \{)", re.MULTILINE)


def shared_types(file):
    """Yields the full name of each type that the file defines outside of its unnamed namespaces."""
    scopes = []
    for opens, closes, name in SCOPE_OR_TYPE.findall(UNNAMED.sub("", file.text)):
        if name:
            yield "::".join([*scopes, name])
        scopes = scopes[:-1] if closes else [*scopes, opens] if opens else scopes


def private_names(file):
    """Returns what each name stands for. Two files may name the same thing by the same `using`."""
    names = {found[2]: found[0] for found in USING.finditer(file.text)}
    names |= dict.fromkeys(CONSTANT.findall(file.code), file.key)
    for own in UNNAMED.finditer(file.text):
        for found in DECLARED.finditer(file.code, own.start(), own.end()):
            names |= {word: file.key for word in found.groups() if word}
    return names
