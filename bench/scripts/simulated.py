#!/usr/bin/env python3
"""Simulates fleets of several sizes, and rewrites a table of docs/reference/measurements.md.

    simulated.py 100 500 2000

Each fleet starts at once, rests, sees one member leave, replaces a tenth of its members each
minute while tags change, and loses a zone with a third of its hosts. Hosts are at least 1 ms apart.
A run fails if a living member is marked FAIL, or if any list is wrong after a phase.
Time and memory grow with the square of the size.
"""
import argparse
import json
import pathlib
import resource
import subprocess
import sys
import tempfile
import typing

import published
from bench_runs import BUILD, Failure, Figures
from bench_table import short, table

REST_S, LEAVE_S, CHURN_S = 40, 60, 70  # when these phases begin
SETTLE_S = 30
TAGGERS = 5  # members that each change a tag once per TAGGERS seconds


def phases(nodes: int, churn_end_s: int) -> list[str]:
    """The scenario of each phase. A phase ends one second after its expectations."""
    def until(end_s: int) -> str:
        return f"at {end_s - 1}s expect listed; expect no false failures"

    def repeat(from_s: int, period_ms: int) -> str:
        return f"at {from_s}s every {period_ms}ms until {churn_end_s - 1}s"

    tags = (f"{repeat(CHURN_S + i, 2000 * TAGGERS)} command {i % TAGGERS * nodes // TAGGERS} "
            f"tag turn {i}" for i in range(2 * TAGGERS))
    return [f"nodes {nodes}; fleet 1m; timeout 3s; at 0s slow all by 850us; {until(LEAVE_S)}",
            f"at {LEAVE_S}s leave {nodes - 1}; {until(CHURN_S)}",
            f"at {CHURN_S}s measure; {repeat(CHURN_S, 600000 // nodes)} replace 1 nodes; "
            f"{'; '.join(tags)}; {until(churn_end_s + SETTLE_S)}",
            f"at {churn_end_s + SETTLE_S}s unplug zone 1; {until(churn_end_s + 2 * SETTLE_S)}"]


def run_phases(scenarios: list[str]) -> list[typing.Any]:
    """The simulator's report after each phase."""
    first, *rest = scenarios
    with tempfile.TemporaryDirectory(prefix="hearsay-simulated-") as folder:
        subprocess.run([BUILD / "hearsay-sim", "--quiet", "--in-turn", "--json", f"{folder}/run",
                        "--story", first, *(word for text in rest for word in ("--then", text))],
                       check=True)
        return [json.loads(path.read_text()) for path in sorted(pathlib.Path(folder).iterdir())]


def peak_memory_gb() -> float:
    return resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss * 1024 / 1e9


def simulate(nodes: int, minutes: int) -> Figures:
    churn_end_s = CHURN_S + 60 * minutes
    start, leave, churn, zone = run_phases(phases(nodes, churn_end_s))

    def traffic(from_s: int, to_s: int) -> float:
        sent: int = sum(row[2] for row in zone["samples"] if from_s < row[0] / 1000 <= to_s)
        return sent / 1000 / nodes / (to_s - from_s)

    return {"The fleet has formed, s": start["last_news_ms"] / 1000,
            "A member has left, s": leave["last_news_ms"] / 1000 - LEAVE_S,
            "A change under churn (p99), s": churn["changes_p99_ms"] / 1000,
            "A join under churn (p99), s": churn["joins_p99_ms"] / 1000,
            "A zone has failed, s": zone["last_news_ms"] / 1000 - churn_end_s - SETTLE_S,
            "At rest, kB/s": traffic(REST_S, LEAVE_S),
            "During replacements, kB/s": traffic(CHURN_S, churn_end_s),
            # The peak of all runs so far, which is this run's because the sizes ascend.
            "The simulator's memory, GB": peak_memory_gb()}


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("sizes", type=int, nargs="+", metavar="MEMBERS")
    p.add_argument("--minutes", type=int, default=1, help="of replacements (1)")
    p.add_argument("--page", type=pathlib.Path, default=published.MEASUREMENTS)
    options = p.parse_args()
    if min(options.sizes) < 12 or options.minutes < 1:
        p.error("use at least 12 members and one minute")
    published.split(options.page, "simulated-fleets")
    results = {}
    for nodes in sorted(options.sizes):
        results[nodes] = simulate(nodes, options.minutes)
        print(f"{nodes} members: {results[nodes]}", flush=True)
    published.write_table(options.page, "simulated-fleets", table(
        ["", *(f"{nodes:,} members" for nodes in results)],
        ([title, *(short(figures[title]) for figures in results.values())]
         for title in results[min(results)])))


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"simulated.py: {error}")
