#!/usr/bin/python3
"""Runs ordinary programs on two builds of hearsayd in alternating rounds, and prints one table.

The exit code is 1 if the second build has a changed outcome, or a figure that is worse in every
round. The machine should be idle.
"""
import argparse
import importlib
import json
import os
import subprocess
import sys
import traceback

import judge
import lib
from stage import PROGRAMS, Stage

ROUND_S = 180
FAILED = "failed to finish"

for module in "messaging", "clients", "discovery", "events":
    importlib.import_module(module)


def play(name):
    """Runs in a process and a network namespace of its own."""
    lib.alone()
    stage = Stage()
    try:
        PROGRAMS[name](stage)
        stage.costs()
        stage.fault(FAILED, 0)
    except (AssertionError, OSError, lib.resp.Error):
        traceback.print_exc()
        stage.fault(FAILED, 1)
    finally:
        stage.doCleanups()
    print(json.dumps(stage.results))


def round_of(name, hearsayd):
    try:
        return json.loads(subprocess.check_output(
            [sys.executable, __file__, "--play", name], timeout=ROUND_S,
            env={**os.environ, "HS_HEARSAYD": hearsayd}))
    except subprocess.TimeoutExpired:
        return {FAILED: (judge.FAULT, 0, 1)}


def compare(name, builds, rounds_n):
    results = [], []
    for round_n in range(rounds_n):
        for side in (0, 1) if round_n % 2 == 0 else (1, 0):
            results[side].append(round_of(name, builds[side]))
    if all(r[FAILED][2] for side in results for r in side):
        sys.exit(f"The program {name} runs on neither build (above).")
    return [row for row in judge.rows(name, *results)
            if (row.measure, row.verdict) != (FAILED, judge.SAME)]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("baseline", help="the path of a hearsayd")
    parser.add_argument("build", help="the path of another hearsayd")
    parser.add_argument("names", nargs="*", help="parts of the programs' names; default: all")
    parser.add_argument("--rounds", type=int, default=3, choices=range(3, 100), metavar="N")
    args = parser.parse_intermixed_args()
    builds = [os.path.abspath(path) for path in (args.baseline, args.build)]
    names = [n for n in PROGRAMS if not args.names or any(part in n for part in args.names)]
    if not names or not all(os.access(path, os.X_OK) for path in builds):
        parser.error("needs two executable files, and names among " + ", ".join(PROGRAMS))
    versions = [subprocess.check_output([path, "--version"], text=True).split()[1]
                for path in builds]
    line, worse = "  {:<34} {:<32} {:<32} {}".format, set()
    print(line("", *versions, "verdict"))
    for name in names:
        print(name, flush=True)
        for row in compare(name, builds, args.rounds):
            print(line(*row[1:]), flush=True)
            worse |= {name} if row.verdict == judge.WORSE else set()
    print(f"{len(names) - len(worse)} passed, {len(worse)} failed", *sorted(worse))
    return bool(worse)


if __name__ == "__main__":
    sys.exit(play(sys.argv[2]) if sys.argv[1:2] == ["--play"] else main())
