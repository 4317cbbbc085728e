#!/usr/bin/env python3
"""Runs clang-tidy on each touched file, or with --all [MODULE...] on the product or some of its modules.

Touched files are read as the lint preset has them: alone and without precompiled headers. So a file
that does not include what it uses is reported. A header without a source file gets a generated one.

--all reads the files as the release compiles them, a module together, which takes a fraction of
the time. It skips the tests, which would double the time. It also skips the checks of style and a few
others, which take three quarters of the rest.

A file that passed is not checked again, in any clone on this machine, until one of its inputs
changes.
"""
import concurrent.futures
import functools
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
UNITS = ROOT / "build/lint-units"
TIDY = "clang-tidy-22"
KEPT_FOR = 30 * 24 * 3600  # Seconds since a verdict was last used.


def run(*command, cwd=None):
    return subprocess.run(command, capture_output=True, text=True, check=False, cwd=cwd)


class Passed:
    """A cache of clean verdicts. Each is an empty file, named after all inputs of clang-tidy."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(parents=True, exist_ok=True)
        self.program = run(TIDY, "--version").stdout + (ROOT / ".clang-tidy").read_text()
        self.digest_of = functools.cache(lambda file: hashlib.sha256(file.read_bytes()).digest())

    def stamp(self, question, entry):
        """Returns the path that exists if this clang-tidy command has passed on this entry."""
        command = re.sub(r" -o \S+| -c(?= )", "", entry["command"])
        read = run(*shlex.split(command), "-M", cwd=entry["directory"]).stdout
        digest = hashlib.sha256("\0".join([self.program, *question, entry["command"], read]).encode())
        for name in read.partition(":")[2].replace("\\\n", " ").split():
            digest.update(self.digest_of(pathlib.Path(entry["directory"], name)))
        return self.folder / digest.hexdigest()

    def forget_old(self):
        for stamp in self.folder.iterdir():
            if stamp.stat().st_mtime < time.time() - KEPT_FOR:
                stamp.unlink(missing_ok=True)


def lint(passed, left_out, entry):
    """Returns clang-tidy's complaints, if any."""
    question = [TIDY, "-p", str(entry["directory"]), "--quiet", f"--config-file={ROOT}/.clang-tidy",
                "--experimental-custom-checks",
                "--checks=" + ",".join("-" + check for check in left_out),
                r"--header-filter=.*/src/.*\.(h|cc)$", str(entry["file"])]
    stamp = passed.stamp(question, entry)
    if not stamp.exists():
        answer = run(*question)
        if answer.returncode != 0:
            return answer.stdout or answer.stderr
    stamp.touch()
    return ""


def touched():
    out = subprocess.run(["git", "status", "--porcelain", "-uall", "--", "src"], check=True,
                         capture_output=True, text=True).stdout
    names = {line[3:].split(" -> ")[-1] for line in out.splitlines()}
    for name in [name for name in names if name.endswith(".h")]:
        module = next(folder for folder in pathlib.Path(name).parents
                      if (folder / "CMakeLists.txt").exists())
        header = pathlib.Path(name).relative_to(module)
        names |= {name.removesuffix(".h") + ".cc", f"build/lint/{module}/alone/{header}.cc"}
    return {ROOT / name for name in names}


def units_of(modules):
    """Returns how the preset dev compiles these modules, or all, without what only a real build has."""
    entries = []
    for entry in json.loads(pathlib.Path("build/dev/compile_commands.json").read_text()):
        file = pathlib.Path(entry["file"])
        is_main = file.name == "distkv_main.cc"
        is_unit = re.search(r"optimised(_throwing)?\.\d+$", file.parent.name)
        if (is_main or is_unit) and (not modules or (file.parent.name if is_main else file.stem) in modules):
            command = re.sub(r" -Xclang -include(-pch)? -Xclang \S+| -f(no-)?sanitize\S+| -mllvm \S+", "",
                             entry["command"])
            entries.append(entry | {"command": command, "directory": str(UNITS)})
    UNITS.mkdir(exist_ok=True)
    (UNITS / "compile_commands.json").write_text(json.dumps(entries))
    return entries


def touched_files():
    files = touched()
    return [entry for entry in json.loads(pathlib.Path("build/lint/compile_commands.json").read_text())
            if pathlib.Path(entry["file"]) in files]


def main():
    os.environ.pop("LIBRARY_PATH", None)
    os.chdir(ROOT)
    # These make no sense for files which compile together.
    left_out = ["bugprone-suspicious-include"]
    if "--all" in sys.argv:
        entries = units_of(sys.argv[2:])
        # These are the slowest checks.
        left_out += ["performance-unnecessary-value-param", "bugprone-stringview-nullptr",
                     "bugprone-standalone-empty", "bugprone-multiple-statement-macro",
                     "readability-*", "modernize-*", "misc-unused-using-decls"]
    else:
        entries = touched_files()
    # The cache is in ccache's folder, so the two are kept and cleared together.
    passed = Passed(run("ccache", "--get-config", "cache_dir").stdout.strip() + "/clang-tidy")
    broken = 0
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        complaints = pool.map(functools.partial(lint, passed, left_out), entries)
        for number, (entry, complaint) in enumerate(zip(entries, complaints), 1):
            print(f"[{number}/{len(entries)}] {os.path.relpath(entry['file'])}", flush=True)
            if complaint:
                broken += 1
                print(complaint)
    passed.forget_old()
    print(f"clang-tidy: {len(entries)} files, {broken} with complaints")
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
