#!/usr/bin/python3
"""Follows pages of the documentation as a reader would, and compares the answers with what they show.

    tests/system/try_page.py PAGE...

The pages run one after the other in one shell, in a new folder, with build/distkv in the PATH. The first
difference ends the run, with exit code 1. docs/internals/writing.md describes what a page may contain.
This is Debian's Python, because the pages use its redis-py.
"""
import code
import contextlib
import dataclasses
import io
import os
import pathlib
import pty
import re
import select
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import traceback

ROOT = pathlib.Path(__file__).resolve().parents[2]
PATIENCE = int(os.environ.get("PAGE_PATIENCE", 120))  # Seconds for one command.
EVENTUALLY = PATIENCE // 2  # Seconds in which an answer that the page calls eventual must come.
BLOCK = re.compile(r"^<!-- test:(?P<hidden>.*?)-->$"
                   r"|^(?P<eventually> *<!-- eventually -->\n)?(?P<indent> *)(?P<fence>```+)(?P<kind>\w*)"
                   r'(?: title="(?P<file>[^"]+)")?[^`\n]*\n(?P<text>.*?)^ *(?P=fence) *$',
                   re.MULTILINE | re.DOTALL)
PLACEHOLDER = r"<[a-z][a-z0-9_-]*>"
NUMBER = r"-?\d+(?:[.,]\d+)*(?: ?(?:[µum]?s|[kMG]?B|[KMG]iB)\b)?"
REDIS_PROMPT = r"127\.0\.0\.1:(\d+)(?:\[\d+\])?(?:\(TX\))?> "
PROMPTS = {"console": rf"\$ |{REDIS_PROMPT}", "pycon": ">>> "}
IN_BODY = re.compile(r"(?s):\n .*[^\n]\Z")  # Of a loop or a function of Python.
PRELUDE = """
set -euo pipefail
# planet [OPTION...] starts `distkv dev`, and waits until its regions follow. Pages may share one planet.
planet() {
    [[ ! -e planet.ready ]] || return 0
    distkv dev --ready-file planet.ready "$@" >planet.log 2>&1 &
    until [[ -e planet.ready ]]; do kill -0 $!; sleep 0.1; done
    until distkv keyspace describe default | grep 'protection *protected' &&
          distkv region status --json | grep '"region":"asia-pac","state":"following"'; do sleep 0.2; done
    while distkv region status | grep -F '?'; do sleep 0.2; done  # A round trip is not measured yet.
} &>/dev/null
"""


class Mistake(Exception):
    pass


@dataclasses.dataclass
class Step:
    """One command of a page, with the answer that the page shows for it."""
    line: int
    prompt: str
    command: str
    shown: list = dataclasses.field(default_factory=list)

    @property
    def exit_code(self):
        told = re.search(r"# exit code (\d+)$", self.command, re.MULTILINE)
        return int(told[1]) if told else 0


def steps_of(text, first_line, prompts):
    steps, ends_with = [], None
    for number, line in enumerate(text.splitlines(), first_line):
        last = steps[-1] if steps else None
        if ends_with:  # Inside a here-document.
            last.command += "\n" + line
            ends_with = None if line == ends_with else ends_with
        elif prompt := re.match(prompts, line):
            steps.append(Step(number, prompt[0], line[prompt.end():]))
            document = prompt[0] == "$ " and re.search(r"(?<!<)<<'?(\w+)", line)
            ends_with = document[1] if document else None
        elif last is None:
            raise Mistake(f"line {number}: the block must begin with a prompt")
        elif last.prompt == "$ " and not last.shown and last.command.endswith(("\\", "|")):
            last.command += "\n" + line
        elif last.prompt == ">>> " and not last.shown and line.startswith("... "):
            last.command += "\n" + line[4:]
        elif last.prompt == ">>> " and not last.shown and line == "..." and IN_BODY.search(last.command):
            last.command += "\n"  # Python's prompt at the end of a loop must not stand for any answer.
        else:
            last.shown.append(line)
    return steps


def plain_lines(lines):
    """The width of a table's columns depends on what varies, so spaces and empty lines do not count."""
    return [" ".join(line.split()) for line in lines if line.strip()]


def match(shown, said, known):
    """Returns the values of the new placeholders, or None if the answer is not the one that is shown."""
    pattern, names = "", []
    for line in plain_lines(shown):
        if line == "...":
            pattern += r"(?:.*\n)*?"
            continue
        for place, part in enumerate(re.split(rf"({PLACEHOLDER}|~{NUMBER}|\.\.\.)", line)):
            if place % 2 == 0 or part in known:
                pattern += re.escape(known.get(part, part))
            elif part == "...":
                pattern += ".*?"
            elif part.startswith("~"):
                pattern += NUMBER
            elif part in names:
                pattern += rf"(?P=value{names.index(part)})"
            else:
                pattern += rf"(?P<value{len(names)}>\S+?)"
                names.append(part)
        pattern += r"\n"
    found = re.fullmatch(pattern, "".join(line + "\n" for line in plain_lines(said.splitlines())))
    return found and dict(zip(names, found.groups()))


class Terminal:
    """A program that writes to a terminal, since many answer in another form if they write to a pipe."""

    def __init__(self, words, reads_it, **more):
        self.screen, device = pty.openpty()
        self.process = subprocess.Popen(words, stdin=device if reads_it else subprocess.PIPE, stdout=device,
                                        stderr=device, process_group=0, **more)
        os.close(device)

    def read_until(self, ending):
        """Returns what a person sees before the ending, and the ending's match."""
        seen, deadline = b"", time.monotonic() + PATIENCE
        while not (found := re.search(ending, text := seen.decode(errors="replace"))):
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise Mistake(f"{'no answer came' if self.process.poll() is None else 'it failed'}\n{text}")
            if select.select([self.screen], [], [], 0.1)[0]:
                with contextlib.suppress(OSError):  # The program has ended.
                    seen += os.read(self.screen, 1 << 16)
        text = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", text[:found.start()])
        return "\n".join(line.rstrip("\r").rpartition("\r")[2] for line in text.split("\n")), found

    def end(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


class Reader(contextlib.ExitStack):
    """What a reader has open: a shell, a redis-cli for each port, and a Python interpreter."""

    def __init__(self):
        super().__init__()
        self.known, self.clients, self.python = {}, {}, code.InteractiveInterpreter()
        self.script = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()), "commands")
        self.log = os.dup(sys.stdout.fileno())
        self.shell = Terminal(["bash"], reads_it=False, pass_fds=[self.log])
        self.callback(self.shell.end)
        self.in_shell(PRELUDE, "source {}")

    def in_shell(self, commands, how):
        self.script.write_text(commands + "\n")
        line = f"code=0; {how.format(f'{self.script} </dev/null')}; printf '\\036%d\\036' $code\n"
        os.write(self.shell.process.stdin.fileno(), line.encode())
        said, ending = self.shell.read_until("\036(\\d+)\036")
        return said, int(ending[1])

    def must_succeed(self, commands):
        # `set -e` overlooks the failure of `a && b` and of `! a`. That of the last command is seen here.
        self.in_shell(f"set -x\n{commands}\n{{ code=$?; set +x; }} 2>/dev/null\nreturn $code",
                      f"source {{}} >&{self.log} 2>&1 {self.log}>&-")  # A daemon must not keep it open.

    def connect(self, words):
        client = Terminal(words, reads_it=True)
        self.callback(client.end)
        said, prompt = client.read_until(REDIS_PROMPT + "$")
        if replaced := self.clients.get(prompt[1]):
            replaced.end()
        self.clients[prompt[1]], client.prompt = client, prompt[0]
        return said

    def in_redis(self, prompt, command):
        port = re.match(REDIS_PROMPT, prompt)[1]
        if port not in self.clients:
            self.connect(["redis-cli", "-p", port])
        client = self.clients[port]
        if client.prompt != prompt:
            raise Mistake(f"the prompt is {client.prompt}")
        os.write(client.screen, command.encode() + b"\n")
        said, prompt = client.read_until(REDIS_PROMPT + "$")
        client.prompt = prompt[0]
        # The terminal repeats the command, and redis-cli says how long a slow one took.
        return re.sub(r"(?m)^\(\d+\.\d\ds\)$", "", said.partition("\n")[2])

    def in_python(self, command):
        with contextlib.redirect_stdout(io.StringIO()) as said:
            try:
                exec(compile(command + "\n\n", "the page", "single"), self.python.locals)
            except Exception as error:
                print("Traceback (most recent call last):", *traceback.format_exception_only(error), sep="\n")
        return said.getvalue()

    def filled_in(self, commands):
        return re.sub(PLACEHOLDER, lambda name: self.known.get(name[0], name[0]), commands)

    def answer(self, step, opens_client):
        """Returns what the command says, and its exit code. Only a shell has one that is not 0."""
        command = self.filled_in(step.command)
        print(step.prompt + command, flush=True)
        if opens_client:
            return self.connect(shlex.split(command)), 0
        if step.prompt == "$ ":  # As in the reader's shell, only the last command of a pipeline counts.
            return self.in_shell(command, f"set +o pipefail; source {{}} {self.log}>&- || code=$?\n"
                                          "set -o pipefail")
        said = self.in_python(command) if step.prompt == ">>> " else self.in_redis(step.prompt, command)
        if re.search(r"(?m)^(\(error\) |Traceback \()", said) and not set(plain_lines(step.shown)) - {"..."}:
            raise Mistake(f"it failed, and the page shows no error\n{said}")
        return said, 0

    def follow(self, steps, patience):
        for step, after in zip(steps, [*steps[1:], None]):
            self.line, deadline = step.line, time.monotonic() + patience
            # A redis-cli that has only options opens the connection of the prompts that follow.
            opens_client = (after and re.match(REDIS_PROMPT, after.prompt) and not step.shown
                            and step.command.startswith("redis-cli "))
            while True:
                said, exit_code = self.answer(step, opens_client)
                if (values := match(step.shown, said, self.known)) is None:
                    difference = "\n".join(["the page shows", *step.shown, "but the answer is", said])
                elif exit_code != step.exit_code:
                    difference = f"the exit code is {exit_code}, but the page says {step.exit_code}\n{said}"
                else:
                    break
                if time.monotonic() >= deadline:
                    raise Mistake(difference)
                time.sleep(0.2)
            print(said.rstrip(), flush=True)
            self.known |= values

    def read(self, page):
        text, has_commands = page.read_text(), False
        self.line, self.known = 1, {}
        for block in BLOCK.finditer(text):
            self.line = text.count("\n", 0, block.start("text" if block["hidden"] is None else 0)) + 1
            content = block["hidden"] or re.sub(f"(?m)^{block['indent']}", "", block["text"] or "")
            if block["file"]:
                pathlib.Path(block["file"]).write_text(content)
            elif block["hidden"] or block["kind"] == "sh":
                self.must_succeed(self.filled_in(content))
            elif block["kind"] in PROMPTS:
                steps = steps_of(content, self.line, PROMPTS[block["kind"]])
                self.follow(steps, EVENTUALLY if block["eventually"] else 0)
            has_commands |= block["kind"] in ("sh", "console", "pycon")
        if not has_commands:
            raise Mistake("the page has no commands")


def main():
    pages = [pathlib.Path(name).resolve() for name in sys.argv[1:]]
    if not pages:
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("the time is up"))
    os.environ |= {"PATH": f"{ROOT}/build:{os.environ['PATH']}", "SOURCE": str(ROOT), "TERM": "dumb",
                   "NO_COLOR": "1", "REDISCLI_HISTFILE": os.devnull}
    sys.path[0] = ""  # Like an interactive Python, that of a page finds modules in the current folder.
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder), Reader() as reader:
        for page in pages:
            try:
                reader.read(page)
            except Mistake as mistake:
                for log in pathlib.Path().glob("*.log"):
                    last_lines = log.read_text(errors="replace").splitlines()[-5:]
                    print(f"== {log}", *last_lines, sep="\n", flush=True)
                sys.exit(f"{page}:{reader.line}: {mistake}")


if __name__ == "__main__":
    main()
