#!/usr/bin/env python3
"""Runs the steps of tools/steps.txt side by side, one part after the other. `./dev test` starts it.

    run_steps.py PART...           all steps of these parts
    run_steps.py --deep [PART...]  the steps of the deep test that have not passed on these sources
    run_steps.py --only STEP...    these steps
    run_steps.py --list            the parts and their steps

Each step leaves its output in build/log/NAME.txt. It may write `passed failed skipped` to the file
$COUNTS, and a message for people to $NOTE.
"""
import dataclasses
import difflib
import itertools
import os
import pathlib
import signal
import subprocess
import sys
import time

import passed_steps

SUPERVISE = pathlib.Path(__file__).with_name("supervise.py")
LOGS = pathlib.Path("build/log").resolve()
WAITS_AT_ONCE = 3 * len(os.sched_getaffinity(0))
SPEAK_EVERY = 60  # Seconds between signs of life, where the output is no terminal.
TAIL_LINES = 60


@dataclasses.dataclass
class Step:
    part: str
    is_deep: bool  # Whether the deep test includes it.
    name: str
    lane: str
    what: str
    needs: list
    reads: list  # Empty for a step that makes what others need.
    process: subprocess.Popen = None
    began: float = 0
    cpu: float = 0  # Seconds, of all its processes.
    passed: bool = None  # None until it has ended.

    def has_ended(self):
        pid, status, used = os.wait4(self.process.pid, os.WNOHANG)
        if pid:
            self.process.returncode = os.waitstatus_to_exitcode(status)
            self.cpu = used.ru_utime + used.ru_stime
        return pid != 0

    def file(self, ending):
        return LOGS / f"{self.name}.{ending}"

    def lines(self, ending):
        file = self.file(ending)
        return file.read_text(errors="replace").splitlines() if file.exists() else []


def minutes(seconds):
    return "%dm%02ds" % divmod(round(seconds), 60)


def clock(since):
    return minutes(time.monotonic() - since)


def own_network():
    """Returns the words that run a command in a new network namespace; none if that is refused."""
    words = ["unshare", "--net", "bash", "-c", 'ip link set lo up && exec "$@"', "bash"]
    if os.geteuid() != 0:  # The user becomes root only to make the namespace.
        words[1:1] = ["--map-root-user"]
        words += ["unshare", f"--map-user={os.geteuid()}", f"--map-group={os.getegid()}"]
    tried = subprocess.run([*words, "true"], capture_output=True, check=False)
    return words if tried.returncode == 0 else []


class Run:
    def __init__(self, steps):
        self.steps = steps
        self.sources = passed_steps.Sources()
        self.prefix = {"cores": ["nice", "-n", "19"], "quick": [], "waits": own_network(), "fetch": []}
        self.room = {"cores": 1, "quick": 1, "waits": WAITS_AT_ONCE if self.prefix["waits"] else 1,
                     "fetch": 1}
        self.totals = [0, 0, 0]
        self.began = self.spoke = time.monotonic()

    def running(self):
        return [step for step in self.steps if step.process and step.passed is None]

    def say(self, text):
        print(("\r\033[K" if sys.stdout.isatty() else "") + text, flush=True)
        self.spoke = time.monotonic()

    def report(self, step, outcome):
        ended = sum(each.passed is not None for each in self.steps)
        self.say(f"[{ended:2}/{len(self.steps)}] {step.what:52} {outcome}".rstrip())

    def start_what_can(self):
        for step in self.steps:
            if step.process or step.passed is not None:
                continue
            needed = [other for other in self.steps if other.name in step.needs]
            if broken := [other.name for other in needed if other.passed is False]:
                step.passed = False
                self.totals[1] += 1
                self.report(step, f"not run: needs {broken[0]}")
            elif (all(other.passed for other in needed) and
                  sum(other.lane == step.lane for other in self.running()) < self.room[step.lane]):
                self.start(step)

    def start(self, step):
        step.began = time.monotonic()
        if step.reads:
            passed_steps.forget(step, self.sources)
        with open(step.file("txt"), "wb") as log:
            step.process = subprocess.Popen(
                [SUPERVISE, *self.prefix[step.lane], "./dev", "test", "--step", step.name],
                env=os.environ | {"COUNTS": str(step.file("count")), "NOTE": str(step.file("note"))},
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)

    def finish(self, step):
        told = step.lines("count")
        # A step that reports no counts is one test.
        counts = list(map(int, told[0].split())) if told else [int(step.process.returncode == 0), 0, 0]
        if step.process.returncode != 0:
            counts[1] = max(counts[1], 1)
        step.passed = counts[1] == 0
        if step.passed and step.reads:
            passed_steps.remember(step, self.sources)
        self.totals = [a + b for a, b in zip(self.totals, counts)]
        counted = f"{counts[0]} passed, {counts[1]} failed" if told else ""
        counted += f", {counts[2]} skipped" if counts[2] else ""
        self.report(step, f"{'ok' if step.passed else 'FAILED':6} {clock(step.began):>6}, "
                          f"CPU {minutes(step.cpu):>6}  {counted}")
        more = step.lines("note")
        if not step.passed:
            more += [*step.lines("txt")[-TAIL_LINES:], f"exit code {step.process.returncode}"]
        for line in more:
            self.say(f"        {line}")

    def show_progress(self):
        running = self.running()
        last = [line for step in running if step.lane == "cores" for line in step.lines("txt")[-1:]]
        text = f"        {clock(self.began)}  {', '.join(step.name for step in running)}  {''.join(last)}"
        if sys.stdout.isatty():
            print("\r\033[K" + text[:os.get_terminal_size().columns - 1], end="", flush=True)
        elif time.monotonic() - self.spoke >= SPEAK_EVERY:
            self.say(text[:120])

    def all(self):
        while any(step.passed is None for step in self.steps):
            self.start_what_can()
            time.sleep(0.2)
            for step in self.running():
                if step.has_ended():
                    self.finish(step)
            self.show_progress()
        self.say("")
        broken = [step for step in self.steps if not step.passed]
        # The failed cases come once more, because often only the end of the output is kept.
        for step in broken:
            for line in [line for line in step.lines("txt") if line.startswith("failed: ")][:10]:
                self.say(line)
        if broken:
            self.say(f"broken (logs in build/log); run again with: ./dev test --only "
                     f"{' '.join(step.name for step in broken)}")
        self.say(f"{clock(self.began)} in all, CPU {minutes(sum(step.cpu for step in self.steps))}, "
                 f"{self.totals[2]} skipped")
        self.say(f"{self.totals[0]} passed, {self.totals[1]} failed")
        return not broken


def read_table():
    steps = []
    for line in pathlib.Path(passed_steps.TABLE).read_text().splitlines():
        if line.startswith("["):
            *kind, part = line[1:line.index("]")].split()
        elif line and not line.startswith("#"):
            name, lane, what, needs, reads = map(str.strip, line.split("|"))
            steps.append(Step(part, kind == ["deep"], name, lane, what, needs.split(), reads.split()))
    return steps


def with_needs(table, wanted):
    """Adds what the steps need. Those are builds, which know best whether they are up to date."""
    names = {step.name for step in wanted}
    for _ in table:  # No chain of needs is longer.
        names |= {name for step in table if step.name in names for name in step.needs}
    return [dataclasses.replace(step) for step in table if step.name in names]


def must_know(kind, names, known):
    for name in names:
        if name not in known:
            close = "".join(f"; did you mean {word}?" for word in difflib.get_close_matches(name, known, 1))
            sys.exit(f"./dev: there is no {kind} called {name}{close} (./dev test --steps lists them)")


def choose(table, words):
    """Returns the steps that the arguments ask for, in a list for each run."""
    if words[0] == "--only":
        must_know("step", words[1:] or ["''"], [step.name for step in table])
        return [[step for step in table if step.name in words]]
    if words[0] != "--deep":
        return [[step for step in table if step.part == part] for part in words]
    parts = list(dict.fromkeys(step.part for step in table if step.is_deep))
    must_know("part of the deep test", words[1:], parts)
    sources = passed_steps.Sources()
    asked = [step for step in table if step.part in (words[1:] or parts) and step.reads]
    left = [step for step in asked if not sources.have_passed(step)]
    if len(left) < len(asked):
        print(f"{len(asked) - len(left)} of {len(asked)} steps have passed on these sources before")
    return [steps for part in parts if (steps := [step for step in left if step.part == part])]


def run_together(steps):
    LOGS.mkdir(parents=True, exist_ok=True)
    for step in steps:
        for ending in ("txt", "count", "note"):
            step.file(ending).unlink(missing_ok=True)
    run = Run(steps)
    try:
        return run.all()
    finally:
        for step in run.running():
            step.process.terminate()


def list_steps(table):
    sources = passed_steps.Sources()
    for part, steps in itertools.groupby(table, lambda step: step.part):
        print(f"part {part}:")
        for step in steps:
            passed = "has passed on these sources" if step.reads and sources.have_passed(step) else ""
            print(f"  {step.name:16} {step.what:52} {passed}".rstrip())


def main():
    table, words = read_table(), sys.argv[1:]
    if not words:
        sys.exit(__doc__)
    if words == ["--list"]:
        return list_steps(table)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    runs, broken = choose(table, words), []
    for wanted in runs:
        if words[0] == "--deep":
            print(f"== part {wanted[0].part}", flush=True)
        if not run_together(with_needs(table, wanted)):
            broken.append(wanted[0].part)
    verdict = passed_steps.conclude([step for step in table if step.is_deep and step.reads])
    if words[0] in ("--deep", "--only"):
        print(verdict)
    return 1 if broken else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
