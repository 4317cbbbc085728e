#!/usr/bin/env python3
"""together.py MAX FILE...: sorts source files into groups that compile as one translation unit.

Prints one group per line. Headers are then read once per group instead of once per file, which cuts
a clean build to a third. No two files of a group may declare the same name in their unnamed
namespaces.
"""
import re
import sys

import cpp_text

# clang-format puts each declaration at namespace level at the start of a line.
DECLARED = re.compile(
    r"""^(?!\ |using\b)(?:template\ *<.*>\ *)?(?:
          (?:struct|class|enum\ class|enum|union)\ (\w+)
        | [\w:<>,&*\[\]\ ]*?[\ &*>](\w+)\ ?[({=;[]
    )""",
    re.MULTILINE | re.VERBOSE,
)
USING = re.compile(r"^(using (?!namespace)(?:[\w:]*::)?|# *define )(\w+).*", re.MULTILINE)
CONSTANT = re.compile(r"^constexpr .*?(\w+) ?[={]", re.MULTILINE)  # a file's own, wherever it stands
# A block of one line gets no comment at its end.
UNNAMED = re.compile(r"^namespace \{\n(?:[^\n]*\n\}$|.*?^\}  // namespace$)", re.MULTILINE | re.DOTALL)


class File:
    def __init__(self, name):
        with open(name, encoding="utf-8") as file:
            text = file.read()
        self.name = name
        # Name -> what it stands for. Two files may name the same thing by the same `using`.
        self.declared = {found[2]: found[0] for found in USING.finditer(text)}
        self.declared |= dict.fromkeys(CONSTANT.findall(text), name)
        for own in UNNAMED.findall(text):
            for found in DECLARED.finditer(cpp_text.without_comments_and_literals(own)):
                self.declared |= {word: name for word in found.groups() if word}

    def clashes_with(self, other):
        return any(other.declared.get(word, meant) != meant for word, meant in self.declared.items())


def grouped(files, most):
    groups = []
    for file in files:
        for group in groups:
            if len(group) < most and not any(file.clashes_with(other) for other in group):
                group.append(file)
                break
        else:
            groups.append([file])
    return groups


if __name__ == "__main__":
    for together in grouped([File(name) for name in sys.argv[2:]], int(sys.argv[1])):
        print(" ".join(file.name for file in together))
