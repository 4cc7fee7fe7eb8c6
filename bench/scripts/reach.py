#!/usr/bin/env python3
"""Simulates a broadcast in fleets, and rewrites a table of docs/reference/measurements.md.

    reach.py 100 1000 5000

One member publishes 100 messages in a fleet at rest. A second run publishes 300 messages at 1,000
per second, which share frames. In a third run, ten members share that rate, so that all relays are
busy. Hosts are at least 1 ms apart. A run fails if a member misses a message.
Time and memory grow with the square of the size.
"""
import argparse
import json
import pathlib
import subprocess
import sys
import tempfile

import published
from bench_runs import BUILD, Failure, Figures
from bench_table import short, table

ROWS = {"Time to the last member, p50, ms": "reach_p50_ms",
        "Time to the last member, p99, ms": "reach_p99_ms",
        "Hops to a member, mean": "hops_mean", "Hops to the deepest member": "hops_max",
        "Copies per message and member": "copies",
        "At 1,000 per second: added time, p50, ms": "added_ms",
        "The same rate from ten publishers: added time, p50, ms": "shared_ms"}


def simulate(nodes: int, *loads: str) -> list[Figures]:
    """All loads continue from one fleet. Earlier messages build the trees, and are not measured."""
    with tempfile.TemporaryDirectory(prefix="hearsay-reach-") as folder:
        subprocess.run([BUILD / "hearsay-sim", "--quiet", "--json", f"{folder}/run", "--story",
                        f"nodes {nodes}; fleet 1h; timeout 3s; linger 5ms; "
                        "at 0s slow all by 850us; at 30s expect listed; "
                        f"publish 1 from {nodes // 2}; for 31s",
                        *(word for load in loads for word in (
                            "--then", f"{load}; at 41s expect complete to all"))], check=True)
        return [json.loads(path.read_text())
                for path in sorted(pathlib.Path(folder).iterdir())][-len(loads):]


def measure(nodes: int) -> Figures:
    one, ten = f"publish 1 from {nodes // 2}", "publish 1 from 1-10"
    lone, busy, shared = simulate(
        nodes, f"at 35s measure; every 50ms until 39950ms {one}",
        f"at 35s measure; every 1ms until 35299ms {one}",
        f"at 32s every 1s until 34500ms {ten}; at 35s every 10ms until 35499ms {ten}; "
        "at 35200ms measure")
    return lone | {"added_ms": busy["reach_p50_ms"] - lone["reach_p50_ms"],
                   "shared_ms": shared["reach_p50_ms"] - lone["reach_p50_ms"]}


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("sizes", type=int, nargs="+", metavar="MEMBERS")
    p.add_argument("--page", type=pathlib.Path, default=published.MEASUREMENTS)
    options = p.parse_args()
    if min(options.sizes) < 12:
        p.error("use at least 12 members")
    published.split(options.page, "simulated-reach")
    results = {nodes: measure(nodes) for nodes in sorted(options.sizes)}
    text = table(["", *(f"{nodes:,} simulated members" for nodes in results)],
                 ([title, *(short(figures[name]) for figures in results.values())]
                  for title, name in ROWS.items()))
    print(text)
    published.write_table(options.page, "simulated-reach", text)


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"reach.py: {error}")
