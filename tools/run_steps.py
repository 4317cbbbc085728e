#!/usr/bin/env python3
"""Runs the steps of `./dev test` side by side. It reads their table (tools/steps.sh) from stdin.

A step starts when the steps that it needs have passed and its lane has room:

    cores   computes on all cores: one at a time, at the lowest priority
    quick   computes on one core, for seconds: one at a time, beside the others
    waits   runs real processes, which mostly wait: several at a time, each in a network namespace
            of its own so that their ports do not clash; one at a time where there are no namespaces
    fetch   needs the machine's network

Each step leaves its output in build/log/NAME.txt. It may write `passed failed skipped` to the file
$COUNTS, and a message for people to $NOTE.
"""
import dataclasses
import os
import pathlib
import signal
import subprocess
import sys
import time

SUPERVISE = pathlib.Path(__file__).with_name("supervise.py")
LOGS = pathlib.Path("build/log").resolve()
WAITS_AT_ONCE = 2 * len(os.sched_getaffinity(0))
SPEAK_EVERY = 60  # Seconds between signs of life, where the output is no terminal.
TAIL_LINES = 60


@dataclasses.dataclass
class Step:
    name: str
    lane: str
    what: str
    needs: list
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
            self.say(f"broken: {' '.join(step.name for step in broken)} (logs in build/log)")
        self.say(f"{clock(self.began)} in all, CPU {minutes(sum(step.cpu for step in self.steps))}, "
                 f"{self.totals[2]} skipped")
        self.say(f"{self.totals[0]} passed, {self.totals[1]} failed")
        return not broken


def main():
    rows = [[field.strip() for field in line.split("|")] for line in sys.stdin]
    run = Run([Step(name, lane, what, needs.split()) for name, lane, what, needs in rows])
    LOGS.mkdir(parents=True, exist_ok=True)
    for step in run.steps:
        for ending in ("txt", "count", "note"):
            step.file(ending).unlink(missing_ok=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        return 0 if run.all() else 1
    except KeyboardInterrupt:
        return 130
    finally:
        for step in run.running():
            step.process.terminate()


if __name__ == "__main__":
    sys.exit(main())
