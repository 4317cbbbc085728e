#!/usr/bin/env python3
"""Prints `passed failed skipped` from a report of ctest and the folder of gtest's JSON files.

Each case of a gtest program counts as one test, and so does any other ctest. A program that dies
counts as a failure, because its JSON is missing or does not show the crash. Each failure is also
named in one line on stderr. A program without cases counts as a failure too, unless a third argument
says --may-be-empty. Then at least one of the programs must have had a case.
"""
import json
import pathlib
import re
import sys
import xml.etree.ElementTree as xml


def cases(report):
    """(passed, failed, skipped) of one gtest program."""
    passed = failed = skipped = 0
    for suite in report["testsuites"]:
        for case in suite["testsuite"]:
            if "failures" in case:
                failed += 1
            elif case.get("result") == "COMPLETED":
                passed += 1
            else:
                skipped += 1
    return passed, failed, skipped


def failures(report):
    """One line for each failed case of a gtest program, with the start of its first complaint."""
    for suite in report["testsuites"]:
        for case in suite["testsuite"]:
            if "failures" in case:
                why = " ".join(case["failures"][0]["failure"].split())
                yield f"failed: {suite['name']}.{case['name']}: {why[:400]}"


def main():
    folder = pathlib.Path(sys.argv[2])
    may_be_empty = sys.argv[3:] == ["--may-be-empty"]
    totals = [0, 0, 0]
    for test in xml.parse(sys.argv[1]).getroot().iter("testcase"):
        ran_well = test.get("status") == "run"
        report = folder / f"{test.get('name')}.json"
        if report.exists():
            told = json.loads(report.read_text())
            report.unlink()  # Or the next run would count it for a program that dies.
            counted = list(cases(told))
            for line in failures(told):
                print(line, file=sys.stderr)
            if not ran_well and counted[1] == 0 or sum(counted) == 0 and not may_be_empty:
                counted[1] += 1
        else:
            counted = [1, 0, 0] if ran_well else [0, 1, 0]
            if not ran_well:
                said = test.findtext("system-out", "").splitlines()
                last = [line for line in said if re.match(r"\[ RUN|SUMMARY|.*CHECK", line)][-2:]
                print(f"failed: {test.get('name')} died:", *last, file=sys.stderr)
        totals = [a + b for a, b in zip(totals, counted)]
    totals[1] += sum(totals) == 0
    print(*totals)


if __name__ == "__main__":
    main()
