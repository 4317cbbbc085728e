"""Remembers on which sources each step of `./dev test` has passed, so that `--deep` need not repeat it.

The record of a pass is an empty file. Its name has a digest of the files that the step reads, as they
were in the working tree, whether committed or not. tools/steps.txt says which files those are. The deep
test takes hours, so the records lie outside of the tree, and any clone on this machine can go on with it.
"""
import functools
import hashlib
import os
import pathlib
import subprocess

RECORDS = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "distkv/passed")
DEEP_PASSED = pathlib.Path("build/deep-passed")
NO_CODE = ("charts/", "clients/", "docs/", "examples/", "monitoring/", "tests/",
           "tools/bench/", "tools/compose/", "tools/faults/", "tools/package/", "tools/site/")
# Whether a step that reads `code`, `tests` or `all` reads a path. The table of steps only says when a
# step runs, so it counts for none.
READS = {
    "code": lambda path: not path.endswith(".md") and not path.startswith(NO_CODE),
    "tests": lambda path: not path.endswith(".md"),
    "all": lambda path: True,
}
UNIT_TESTS = ("_test.cc", "_test.h")  # They are no part of the program.
TABLE = "tools/steps.txt"


def git(*words):
    return subprocess.run(["git", *words], check=True, stdout=subprocess.PIPE, text=True).stdout


@functools.cache
def is_clone():
    """A tree from an archive can be tested too, but nothing is remembered there."""
    return subprocess.run(["git", "rev-parse", "HEAD"], check=False, capture_output=True).returncode == 0


class Sources:
    """The working tree at one moment."""

    def __init__(self):
        listed = git("ls-files", "-z", "--cached", "--others", "--exclude-standard") if is_clone() else ""
        paths = listed.split("\0")
        self.files = {path: f"{os.access(path, os.X_OK)} {hashlib.sha256(file.read_bytes()).hexdigest()}"
                      for path in sorted(paths) if path != TABLE and (file := pathlib.Path(path)).is_file()}
        # These variables choose other seeds, settings or programs, and so make it another test.
        self.settings = sorted(item for item in os.environ.items()
                               if item[0].startswith(("DISTKV_", "GTEST_", "PROGRAM")))

    def record(self, step):
        kind, *also = step.reads
        read = [item for item in self.files.items() if READS[kind](item[0]) or item[0] in also]
        if set(step.needs) - {"npm"} == {"release"}:
            read = [item for item in read if not item[0].endswith(UNIT_TESTS)]
        return RECORDS / step.name / hashlib.sha256(repr([read, self.settings]).encode()).hexdigest()

    def have_passed(self, step):
        return is_clone() and self.record(step).exists()


def forget(step, sources):
    sources.record(step).unlink(missing_ok=True)


def remember(step, before):
    """`before` are the sources from before the build. If they have changed since, the pass proves nothing."""
    record = before.record(step)
    if Sources().record(step) == record:
        record.parent.mkdir(parents=True, exist_ok=True)
        record.touch()


def conclude(deep_steps):
    """Writes build/deep-passed if all the steps have passed. Returns what to tell about the deep test."""
    if not is_clone():
        return "git knows no commit here, so build/deep-passed is not written"
    sources, commit = Sources(), git("rev-parse", "HEAD")
    is_committed = not git("status", "--porcelain")
    if left := [step for step in deep_steps if not sources.have_passed(step)]:
        if is_committed and DEEP_PASSED.exists() and DEEP_PASSED.read_text() == commit:
            DEEP_PASSED.unlink()  # A step has failed since.
        parts = " ".join(dict.fromkeys(step.part for step in left))
        return f"{len(left)} steps of the deep test have not passed on these sources, in the parts: {parts}"
    if not is_committed:
        return "the deep test has passed; commit, and ./dev test --deep writes build/deep-passed at once"
    DEEP_PASSED.parent.mkdir(exist_ok=True)
    DEEP_PASSED.write_text(commit)
    return f"the deep test has passed on {commit[:8]}: build/deep-passed is written"
