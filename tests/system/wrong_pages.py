#!/usr/bin/env python3
"""Shows that try_page.py can fail. It must pass each right page, and name the line of each wrong one.

The pages need no DistKV. For the prompt of redis-cli, one starts a Redis of its own.
"""
import pathlib
import socket
import subprocess
import sys
import tempfile

CHECKER = pathlib.Path(__file__).with_name("try_page.py")


def block(kind, *lines):
    return "\n".join([f"```{kind}", *lines, "```\n"])


def console(*lines):
    return block("console", *lines)


def pycon(*lines):
    return block("pycon", *lines)


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


PORT = free_port()
# Debian's Redis is this program of redis-tools under another name.
REDIS = (f"<!-- test: (exec -a redis-server redis-check-rdb --port {PORT} --bind 127.0.0.1) &\n"
         f"until redis-cli -p {PORT} ping; do kill -0 $!; sleep 0.05; done -->\n")
AT, IN_MULTI = f"127.0.0.1:{PORT}> ", f"127.0.0.1:{PORT}(TX)> "
FINE, WRONG = console("$ echo one", "one"), console("$ echo one", "two")
COUNTS = console("$ echo >>calls; wc -l <calls", "3")
LOOP = ">>> for n in 1, 2:", "...     print(n)", "..."

RIGHT = {
    "an answer": FINE,
    "other spaces": console(r"$ printf 'a    b\n\nc\n'", "a b", "c"),
    "lines that are left out": console("$ seq 5", "1", "...", "5"),
    "words that are left out": console("$ echo one two three", "one ... three"),
    "a number that varies": console("$ echo took 1.5 s", "took ~147 ms"),
    "a placeholder": console("$ echo id 7", "id <id>", "$ expr <id> + 1", "8", "$ echo 7", "<id>"),
    "a failure that is shown": console("$ echo refused; false  # exit code 1", "refused"),
    "a command of two lines": console("$ echo one \\", "  two", "one two"),
    "a here-document": console("$ cat <<END", "$ one", "END", "... one"),
    "a file": block('toml title="node.toml"', "a = 1") + console("$ cat node.toml", "a = 1"),
    "a hidden command": "<!-- test: word=one -->\n" + console("$ echo $word", "one"),
    "an answer that comes eventually": "<!-- eventually -->\n" + COUNTS,
    "a block that is only quoted": f"````markdown\n{WRONG}````\n{FINE}",
    "Python": pycon(*LOOP, "1", "2", ">>> n", "2"),
    "a module of the page": block('python title="one.py"', "n = 1") + pycon(">>> import one; one.n", "1"),
    "an exception that is shown": pycon(">>> 1 / 0", "Traceback (most recent call last):", "...",
                                        "ZeroDivisionError: division by zero"),
    "one connection": REDIS + console(AT + "multi", "OK", IN_MULTI + "incr n", "QUEUED",
                                      IN_MULTI + "exec", "1) (integer) 1"),
}

# The page, the line that must be named, and what must be said about it.
DIFFERS, FAILED, OTHER_CODE = "but the answer is", "it failed", "the exit code is"
WRONG_PAGES = {
    "a wrong answer": (FINE + WRONG, 6, DIFFERS),
    "a part of the answer": (console("$ echo 10", "1"), 2, DIFFERS),
    "an extra line": (console("$ seq 2", "1"), 2, DIFFERS),
    "a missing line": (console("$ seq 1", "1", "2"), 2, DIFFERS),
    "an answer that is not shown": (console("$ echo one"), 2, DIFFERS),
    "a wrong line after some that are left out": (console("$ seq 5", "...", "4"), 2, DIFFERS),
    "a word for a number": (console("$ echo took long", "took ~147 ms"), 2, DIFFERS),
    "a placeholder with another value": (console("$ echo 7", "<id>", "$ echo 8", "<id>"), 4, DIFFERS),
    "a placeholder with two values at once": (console("$ echo 7 8", "<id> <id>"), 2, DIFFERS),
    "an answer that comes only eventually": (COUNTS, 2, DIFFERS),
    "a silent failure": (console("$ false"), 2, OTHER_CODE),
    "a failure with the right answer": (console("$ echo one; false", "one"), 2, OTHER_CODE),
    "a success that should have failed": (console("$ true  # exit code 1"), 2, OTHER_CODE),
    "a failing hidden command": (FINE + "<!-- test:\nfalse\ntrue\n-->\n", 5, FAILED),
    "a hidden condition that does not hold": (FINE + "<!-- test: false && true -->\n", 5, FAILED),
    "a hidden command that should have failed": (FINE + "<!-- test: ! true -->\n", 5, FAILED),
    "a failing sh block": (block("sh", "false | cat", "true"), 2, FAILED),
    "a wrong answer of Python": (pycon(">>> 1 + 1", "3"), 2, DIFFERS),
    "an extra line of a loop": (pycon(*LOOP, "2"), 2, DIFFERS),
    "an exception that is left out": (pycon(">>> 1 / 0", "..."), 2, FAILED),
    "a wrong answer of Redis": (REDIS + console(AT + "incr n", "(integer) 2"), 4, DIFFERS),
    "an error of Redis that is left out": (REDIS + console(AT + "incr", "..."), 4, FAILED),
    "a wrong prompt": (REDIS + console(AT + "multi", "OK", AT + "incr n", "QUEUED"), 6, "the prompt is"),
    "a wrong answer after a block with options": (FINE + block("replay --trace") + WRONG, 8, DIFFERS),
    "a wrong answer in a list": (FINE + "- Try:\n  " + WRONG.replace("\n", "\n  "), 7, DIFFERS),
    "a block without a prompt": (console("echo one"), 2, "must begin with a prompt"),
    "a page without commands": (block("text", "$ echo one"), 2, "has no commands"),
}


def follow(text):
    with tempfile.NamedTemporaryFile("w", suffix=".md") as page:
        print(text, file=page, flush=True)
        return subprocess.run([CHECKER, page.name], capture_output=True, text=True)


def judge(name, holds, run):
    print(f"ok: {name}" if holds else f"MISJUDGED: {name}\n{run.stdout}{run.stderr}", flush=True)
    return holds


def main():
    verdicts = []
    for name, text in RIGHT.items():
        run = follow(text)
        verdicts.append(judge(f"passes {name}", run.returncode == 0, run))
    for name, (text, line, complaint) in WRONG_PAGES.items():
        run = follow(text)
        is_named = f".md:{line}: " in run.stderr and complaint in run.stderr
        verdicts.append(judge(f"refuses {name}", run.returncode == 1 and is_named, run))
    sys.exit(0 if all(verdicts) else 1)


if __name__ == "__main__":
    main()
