#!/usr/bin/env python3
"""build_progress.py FOLDER [TARGET...]: runs Ninja there, and shows its progress in one line.

Ninja counts files, but one unit compiles in a second and another in a minute. So this weighs each unit by
the size of its sources, and estimates the time left from the speed so far. It does so in a first build,
where it is clear that every missing object must be made. Otherwise it shows Ninja's count.
"""
import os
import pathlib
import queue
import re
import subprocess
import sys
import threading
import time

# What compiling costs on a core of 2 GHz, in seconds. Only the first estimates depend on the scale.
SECONDS_FOR_A_UNIT = 2
SECONDS_FOR_A_PRECOMPILED_HEADER = 10
SECONDS_FOR_A_KILOBYTE = {"optimised": 0.2, "unoptimised": 0.08}
TRUST_IN_SCALE = 60  # The scale counts as much as so many seconds of measured work.
SPEAK_EVERY = 30  # Seconds between lines, where the output is no terminal.

STATUS = "\x01%f/%t\x01"  # How Ninja begins the line for a finished command.
COMPILE = re.compile(r" -o (\S+) -c (\S+)$")


def cost_of(command, source):
    if "c++-header" in command:
        return SECONDS_FOR_A_PRECOMPILED_HEADER
    files = [source, *re.findall(r'^#include "(/.*\.cc)"$', source.read_text(), re.MULTILINE)]
    way = "unoptimised" if " -O0 " in command else "optimised"
    files = filter(os.path.exists, files)  # Ninja has yet to notice a file that was moved or deleted.
    return SECONDS_FOR_A_UNIT + SECONDS_FOR_A_KILOBYTE[way] * sum(map(os.path.getsize, files)) / 1000


def objects_of(folder, targets):
    """Returns the cost of each object that the targets need."""
    commands = subprocess.run(["ninja", "-C", folder, "-t", "commands", *targets], text=True,
                              capture_output=True, check=False).stdout
    return {found[1]: cost_of(command, source) for command in commands.splitlines()
            if (found := COMPILE.search(command)) and (source := folder / found[2]).exists()}


class Progress:
    def __init__(self, folder, costs):
        self.made_before = {path for path in costs if (folder / path).exists()}
        self.left = {path: cost for path, cost in costs.items() if path not in self.made_before}
        self.name, self.whole = folder.name, sum(self.left.values())
        self.count = ""
        self.began = self.spoke = self.advanced = time.monotonic()

    def finished(self, count, description):
        self.count = count
        path = description.rpartition(" ")[2]
        if path in self.made_before:
            self.left.clear()  # Sources have changed, so the missing objects are only a part of the work.
        elif self.left.pop(path, None):
            self.advanced = time.monotonic()

    def text(self):
        taken = "%d:%02d" % divmod(time.monotonic() - self.began, 60)
        if not self.left or self.whole < TRUST_IN_SCALE:
            return f"building {self.name}: {self.count or 0} steps after {taken}"
        done = self.whole - sum(self.left.values())
        cores = len(os.sched_getaffinity(0))
        pace = (self.advanced - self.began + TRUST_IN_SCALE / cores) / (done + TRUST_IN_SCALE)
        minutes = round(((self.whole - done) * pace - (time.monotonic() - self.advanced)) / 60)
        left = f"about {minutes} minutes" if minutes > 1 else "about a minute"
        return f"building {self.name}: {done / self.whole:.0%} after {taken}, {left} left"

    def show(self):
        if sys.stdout.isatty():
            print("\r\033[K" + self.text(), end="", flush=True)
        elif time.monotonic() >= self.spoke + SPEAK_EVERY:
            self.spoke = time.monotonic()
            print(self.text(), flush=True)


def say(text):
    print(("\r\033[K" if sys.stdout.isatty() else "") + text, end="", flush=True)


def lines_of(process):
    """Yields the lines of its output, and an empty text for each second in which none comes."""
    lines = queue.SimpleQueue()

    def read():
        for line in process.stdout:
            lines.put(line)
        lines.put(None)

    threading.Thread(target=read, daemon=True).start()
    while True:
        try:
            if (line := lines.get(timeout=1)) is None:
                return
            yield line
        except queue.Empty:
            yield ""


def main():
    folder, targets = pathlib.Path(sys.argv[1]), sys.argv[2:]
    progress = Progress(folder, objects_of(folder, targets))
    # Ninja would start two more compilers than there are cores, which only crowds the caches.
    command = ["ninja", f"-j{len(os.sched_getaffinity(0))}", *targets]
    with subprocess.Popen(command, cwd=folder, env=os.environ | {"NINJA_STATUS": STATUS}, text=True,
                          errors="replace", stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as ninja:
        for line in lines_of(ninja):
            if line.startswith(STATUS[0]):
                progress.finished(*line.rstrip("\n").split(STATUS[0], 2)[1:])
            elif line and line != "ninja: no work to do.\n":
                say(line)
            progress.show()
    taken = time.monotonic() - progress.began
    has_taken_long = ninja.returncode == 0 and taken > 2
    say(f"built {folder.name} in {taken // 60:.0f}:{taken % 60 // 1:02.0f}\n" if has_taken_long else "")
    return ninja.returncode


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
