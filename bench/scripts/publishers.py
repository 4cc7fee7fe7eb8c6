#!/usr/bin/env python3
"""Simulates fleets with many publishers, and rewrites a table of docs/reference/measurements.md.

    publishers.py 100 1000 5000

Each fleet has three zones, and carries 250 messages per second from 1, from 100 and from all of its
members. Each figure leaves out the traffic of the same fleet at rest. A run fails if a member
misses a message. The simulator holds every stream for every member, which limits the publishers.
"""
import argparse
import json
import pathlib
import subprocess
import sys
import tempfile
import typing

import published
from bench_runs import BUILD, Failure
from bench_table import short, table

RATE, GROUPS = 250, 50  # messages per second; the publishers of one group publish at the same time
FORMED_MS, MEASURED_MS, END_MS = 35000, 50000, 53000
STREAMS_MAX = 1250000  # in all members together: about 2.3 GB
HEADS = ["Members", "Publishers", "Messages", "Frames per message and member",
         "kB between zones per message", "Time to the last member, p50, ms"]


class Load(typing.NamedTuple):
    publishers: int
    earlier_rounds: int  # in which each publisher has published before the measurement
    rounds: int


def turns(load: Load) -> list[str]:
    groups, period_us = min(load.publishers, GROUPS), load.publishers * 1000000 // RATE
    steps = []
    for g in range(groups):
        at_us = MEASURED_MS * 1000 + g * period_us // groups
        steps.append((at_us - load.earlier_rounds * period_us,
                      f"every {period_us}us until {at_us + (load.rounds - 1) * period_us + 1}us "
                      f"publish 1 from {g * load.publishers // groups}-"
                      f"{(g + 1) * load.publishers // groups - 1}"))
    return [f"at {at_us}us {step}" for at_us, step in steps]


def loads(nodes: int) -> list[Load]:
    counts = sorted({1, min(100, nodes), min(nodes, STREAMS_MAX // nodes)})
    return [Load(min(100, nodes // 2), 0, 1),
            *(Load(n, max(3, 100 // n), max(1, 500 // n)) for n in counts)]


def simulate(nodes: int) -> list[list[str]]:
    """All runs continue from one fleet. Its first message tells the members about each other."""
    end_ms = END_MS + max(load.publishers for load in loads(nodes)) * 1000 // RATE
    ending = f"at {MEASURED_MS}ms measure; at {end_ms}ms expect complete to all"
    stories = [ending, *(f"at {MEASURED_MS}ms measure; {'; '.join(turns(load))}; "
                         f"at {end_ms}ms expect complete to all" for load in loads(nodes))]
    with tempfile.TemporaryDirectory(prefix="hearsay-publishers-") as folder:
        subprocess.run([BUILD / "hearsay-sim", "--quiet", "--json", f"{folder}/run", "--story",
                        f"nodes {nodes}; fleet 1h; timeout 3s; zones 3; linger 0ms; "
                        f"at 0s slow all by 850us; at 30s expect listed; "
                        f"publish 1 from {nodes - 1}; for {FORMED_MS}ms",
                        *(word for story in stories for word in ("--then", story))], check=True)
        idle, *runs = [json.loads(path.read_text())
                       for path in sorted(pathlib.Path(folder).iterdir())][-len(stories):]

    def frames(run: typing.Any) -> int:
        return sum(row[1] for row in run["samples"] if row[0] > MEASURED_MS)

    rows = []
    for load, run in zip(loads(nodes), runs):
        messages = load.publishers * load.rounds
        rows.append([f"{nodes:,}", f"{load.publishers:,}",
                     "later" if load.earlier_rounds else "first",
                     short((frames(run) - frames(idle)) / messages / nodes),
                     short((run["zone_bytes"] - idle["zone_bytes"]) / messages / 1000),
                     short(run["reach_p50_ms"])])
    return rows


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("sizes", type=int, nargs="+", metavar="MEMBERS")
    p.add_argument("--page", type=pathlib.Path, default=published.MEASUREMENTS)
    options = p.parse_args()
    if min(options.sizes) < 24 or max(options.sizes) > 8192:
        p.error("use 24 to 8192 members")
    published.split(options.page, "simulated-publishers")
    text = table(HEADS, [row for nodes in sorted(options.sizes) for row in simulate(nodes)])
    print(text)
    published.write_table(options.page, "simulated-publishers", text)


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"publishers.py: {error}")
