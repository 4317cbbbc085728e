#!/usr/bin/env python3
"""Writes a page with charts of the benchmarks that have run in this tree. `./dev bench` calls it.

    tools/bench/report.py [FOLDER]    The default is build/bench; docs/benchmarks is the published one.

Each benchmark appends its rows to build/bench/NAME.jsonl. The last row of each name counts.
"""
import ast
import html
import json
import math
import os
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
RESULTS = HERE.parents[1] / "build" / "bench"
LEFT, WIDTH, LINE = 380, 480, 22  # Pixels.
RATIOS = (0.1, 0.2, 0.5, 1, 2, 5, 10)


def x_of(ratio):
    return round(LEFT + WIDTH * (1 + math.log10(min(max(ratio, 0.1), 10))) / 2)


def text(x, y, words, anchor="middle"):
    return f'<text x="{x}" y="{y}" text-anchor="{anchor}">{html.escape(words)}</text>'


def chart(rows):
    """Bars from 1, on a logarithmic scale: half as fast looks as large as twice as fast."""
    bottom = LINE * (len(rows) + 2) + 4
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {LEFT + WIDTH + 20} {bottom + 6}" '
             'font-family="sans-serif" font-size="13"><rect width="100%" height="100%" fill="white"/>',
             text(x_of(1), 16, "times as fast as the yardstick;  | wanted;  ○ the bare loop")]
    for ratio in RATIOS:
        parts += [text(x_of(ratio), 38, str(ratio)), f'<path d="M{x_of(ratio)} 44V{bottom}" stroke="#ddd"/>']
    for place, row in enumerate(rows):
        y = LINE * (place + 2) + 6
        left, right = sorted((x_of(1), x_of(row["ratio"])))
        parts += [text(LEFT - 52, y + 12, row["what"], "end"),
                  text(LEFT - 8, y + 12, f"{row['ratio']:.2f}", "end"),
                  f'<rect x="{left}" y="{y}" width="{max(right - left, 1)}" height="15" '
                  f'fill="{"#2b7bba" if row["ratio"] >= 1 else "#e08a2e"}"/>']
        if row["target"]:
            parts.append(f'<path d="M{x_of(row["target"])} {y - 2}v19" stroke="black" stroke-width="2"/>')
        if "bare" in row:
            parts.append(f'<circle cx="{x_of(row["bare"]["ratio"])}" cy="{y + 7}" r="4" fill="white" '
                         'stroke="black"/>')
    return "\n".join([*parts, "</svg>\n"])


def table(head, lines):
    return ["| " + " | ".join(map(str, cells)) + " |" for cells in (head, ["---"] * len(head), *lines)] + [""]


def rates(rows):
    def rate(side):
        return f"{side['per_second']:,.0f}" if side else ""

    return table(["work", "ratio", "wanted", "DistKV, a second", "yardstick", "bare loop", "other peers"], (
        [row["what"], ("**{:.2f}**" if row["ratio"] < row["target"] else "{:.2f}").format(row["ratio"]),
         round(row["target"], 2) or "", *(rate(row.get(side)) for side in ("ours", "theirs", "bare")),
         "; ".join(f"{name}: {each:,}" for name, each in row.get("peers", {}).items())] for row in rows))


def times(rows):
    return table(["work", "milliseconds", "wanted", "Redis"], (
        [row["what"],
         ("**{:,}**" if row["ms"] > (row["target_ms"] or math.inf) else "{:,}").format(row["ms"]),
         row["target_ms"] or "", row["theirs_ms"] or ""] for row in rows))


def main():
    folder = pathlib.Path(sys.argv[1]) if sys.argv[1:] else RESULTS
    folder.mkdir(parents=True, exist_ok=True)
    lines = ["# Benchmarks", "",
             f"`./dev bench` wrote this page. Servers and clients shared {os.cpu_count()} "
             "cores. Bold figures miss their target.", ""]
    for file in sorted(RESULTS.glob("*.jsonl")):
        rows = {row["what"]: row for row in map(json.loads, file.read_text().splitlines())}.values()
        source = ast.parse((HERE / f"bench_{file.stem}.py").read_text())
        title, _, *method = ast.get_docstring(source).split("\n\n")
        how = "".join(method[:1]).split("Exit code")[0].strip().replace("of N", "of several")
        days = " and ".join(sorted({row["day"] for row in rows}))
        lines += [f"## {title.split(': what')[0]}", how, "",
                  f"`./dev bench {file.stem}`, on {days}.", ""]
        if with_ratio := [row for row in rows if "ratio" in row]:
            (folder / f"{file.stem}.svg").write_text(chart(with_ratio))
            lines += [f"![The ratios of the table below]({file.stem}.svg)", "", *rates(with_ratio)]
        if with_time := [row for row in rows if "ms" in row]:
            lines += times(with_time)
        if figures := [row for row in rows if "figure" in row]:
            lines += table(["what", "measured", "wanted"], (
                [row["what"], f"**{row['figure']}**" if row.get("misses") else row["figure"],
                 row.get("wanted", "")] for row in figures))
    (folder / "README.md").write_text("\n".join(lines))
    print(f"the page is {folder / 'README.md'}")


if __name__ == "__main__":
    main()
