#!/usr/bin/env python3
"""Prints the manual page distkv(1), made of the program's own help for each of its verbs.

Usage: tools/package/manual.py PROGRAM DATE
"""
import subprocess
import sys
import textwrap

COLUMNS = 72  # With the page's indentation, it fits a terminal of 80.

ENDING = r""".SH EXIT STATUS
0 means that all is well. 1 means a refusal, a violation or damage.
2 means a mistake in the command line, or in a file that it names.
.SH FILES
.TP
.I /etc/distkv/node.toml
The settings of the node that distkv.service runs. Each one is explained there.
.TP
.I /etc/default/distkv
Environment variables that override those settings.
.TP
.I /var/lib/distkv
The node's data.
.SH SEE ALSO
.BR redis\-cli (1),
and the guides in
.IR /usr/share/doc/distkv ."""


def ask(program, *words):
    return subprocess.run([program, *words], check=True, capture_output=True, text=True).stdout


def escaped(text):
    text = text.replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq").replace("`", r"\(ga")
    return r"\&" + "".join(each if each.isascii() else f"\\[u{ord(each):04X}]" for each in text)


def print_help(program, verb):
    print(".nf")
    for line in ask(program, "help", *verb).splitlines():
        # A long line goes on below its last column, unless that leaves too little room.
        column = line.rfind("  ") + 2 if "  " in line else 0
        indent = " " * min(column, 30)
        for part in textwrap.wrap(line, COLUMNS, subsequent_indent=indent, break_on_hyphens=False) or [""]:
            print(escaped(part))
    print(".fi")


def print_verbs(program, parent):
    for line in ask(program, "complete", *parent, "").splitlines():
        verb = [*parent, line.split("\t")[0]]
        print(f".SS distkv {' '.join(verb)}")
        print_help(program, verb)
        print_verbs(program, verb)


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    _, program, date = sys.argv
    print(f'.TH DISTKV 1 {date} "{ask(program, "--version").strip()}"')
    print(".SH NAME\ndistkv \\- geo\\-distributed key\\-value database\n.SH DESCRIPTION")
    print_help(program, [])
    print(".SH VERBS")
    print_verbs(program, [])
    print(ENDING)


if __name__ == "__main__":
    main()
