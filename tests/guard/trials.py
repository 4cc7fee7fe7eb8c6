#!/usr/bin/env python3
"""Runs the tests of this folder against each server in turn, and prints a table.

    trials.py [--side-by-side N] [--without-guards] [--folder DIR] [--percent N]
              [--grace MS] [SERVER...] [WORD...]

SERVER is a redis-server or valkey-server (default: Debian's). With WORDs, only the tests whose
file or name contains one are run. Each test's output is in build/trials. HS_GUARD_MODE=member
runs the guards as cluster members. --percent runs a sample, which depends on the date and the
server. --grace sets guard-restart-grace in the tests that need no particular value.
"""
import argparse
import collections
import concurrent.futures
import math
import os
import pathlib
import random
import re
import subprocess
import sys
import time
import typing

HERE = pathlib.Path(__file__).resolve().parent
OUT = HERE.parents[1] / "build" / "trials"


class Outcome(typing.NamedTuple):
    verdict: str  # passed, FAILED, or n/a for a test about other server versions
    seconds: float
    told: typing.List[str]  # the lines with its figures


def tests(folder: pathlib.Path,
          words: typing.Sequence[str]) -> typing.List[typing.Tuple[pathlib.Path, str]]:
    """(file, Class.test) of each, found by their text: importing one would need its servers."""
    found = []
    for path in sorted(folder.glob("test_*.py")):
        case = ""
        for line in path.read_text().splitlines():
            if match := re.match(r"class (\w+)\(", line):
                case = match[1]
            elif match := re.match(r"    def (test_\w+)\(", line):
                found.append((path, f"{case}.{match[1]}"))
    return [(path, name) for path, name in found
            if not words or any(word in f"{path.stem} {name}" for word in words)]


def run(path: pathlib.Path, name: str, server: str, version: str, guards: bool) -> Outcome:
    begun = time.monotonic()
    mode = os.environ.get("HS_GUARD_MODE", "monitor") if guards else "alone"
    grace = f"-grace-{os.environ['HS_GUARD_GRACE']}" if "HS_GUARD_GRACE" in os.environ else ""
    log = OUT / f"{version}-{mode}{grace}-{name}.log"
    env = {**os.environ, "HS_REDIS_SERVER": server, "HS_GUARDS": str(int(guards))}
    with open(log, "w", encoding="utf-8") as out:
        status = subprocess.run([sys.executable, str(path), name], stdin=subprocess.DEVNULL,
                                stdout=out, stderr=out, env=env, check=False).returncode
    text = log.read_text(errors="replace")
    told = re.findall(r"^  = (.*)", text, re.M)
    verdict = "FAILED" if status else "n/a" if "OK (skipped=" in text else "passed"
    if verdict == "n/a" and "skipped 'another version: " not in text:
        verdict = "FAILED"
        told += re.findall(r"skipped ['\"].*", text)
    return Outcome(verdict, time.monotonic() - begun, [line.strip() for line in told])


def version_of(server: str) -> str:
    said = subprocess.run([server, "--version"], check=True, text=True, capture_output=True).stdout
    number = re.search(r"\bv=(\d+\.\d+)", said)
    return ("valkey-" if "alkey" in said else "redis-") + (number[1] if number else "unknown")


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0])
    parser.add_argument("--side-by-side", type=int, default=4, metavar="N")
    parser.add_argument("--without-guards", action="store_true")
    parser.add_argument("--folder", type=pathlib.Path, default=HERE, metavar="DIR")
    parser.add_argument("--percent", type=int, default=100, metavar="N")
    parser.add_argument("--grace", type=int, metavar="MS")
    parser.add_argument("words", nargs="*", metavar="SERVER or WORD")
    wanted = parser.parse_intermixed_args()
    if wanted.grace is not None:
        os.environ["HS_GUARD_GRACE"] = str(wanted.grace)
    servers = [w for w in wanted.words if "/" in w] or ["/usr/bin/redis-server"]
    chosen = tests(wanted.folder, [w for w in wanted.words if "/" not in w])
    if not chosen:
        parser.error("no test has such a name")
    OUT.mkdir(parents=True, exist_ok=True)
    counts: typing.Counter[str] = collections.Counter()
    for server in servers:
        version = version_of(server)
        print(f"== {version}{' without guards' if wanted.without_guards else ''}", flush=True)
        size = min(math.ceil(len(chosen) * wanted.percent / 100), len(chosen))
        sample = sorted(random.Random(version + time.strftime("%F")).sample(chosen, size))
        with concurrent.futures.ThreadPoolExecutor(wanted.side_by_side) as pool:
            guards = not wanted.without_guards
            running = {pool.submit(run, path, name, server, version, guards): name
                       for path, name in sample}
            for done in concurrent.futures.as_completed(running):
                outcome, name = done.result(), running[done].split(".")[1]
                counts[outcome.verdict] += 1
                print(f"{outcome.verdict:6} {outcome.seconds:4.0f} s ",
                      name.removeprefix("test_").replace("_", " "), flush=True)
                for line in outcome.told:
                    print(f"{'':15}{line}", flush=True)
    print(f"{counts['passed']} passed, {counts['FAILED']} failed, {counts['n/a']} skipped")
    return int(counts["FAILED"] > 0)


if __name__ == "__main__":
    sys.exit(main())
