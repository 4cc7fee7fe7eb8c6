#!/usr/bin/env python3
"""Simulates a fleet that loses one of its three zones, and rewrites a table of the manual.

    lost_zone.py 5000

A run fails if a living member is marked FAIL, or if any list is wrong before or after the loss.
"""
import argparse
import pathlib
import subprocess
import sys

import published
from bench_runs import Failure
from bench_table import short, table
from simulated import peak_memory_gb, run_phases

TABLE = "simulated-zone"
LOSS_S, END_S = 60, 90  # the simulator's first phase lasts 60 s


def measure(nodes: int) -> str:
    start, loss = run_phases([
        f"nodes {nodes}; fleet 1h; timeout 3s; zones 3; distance 1ms; "
        f"at {LOSS_S - 1}s expect listed; expect no false failures",
        f"at {LOSS_S}s unplug az 1; at {END_S}s expect listed; expect no false failures"])
    return table(["", f"{nodes:,} members"], [
        ["The fleet has formed, s", short(start["last_news_ms"] / 1000)],
        ["Every survivor knows of the loss, s", short(loss["last_news_ms"] / 1000 - LOSS_S)],
        ["The simulator's memory, GB", short(peak_memory_gb())]])


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("members", type=int)
    p.add_argument("--page", type=pathlib.Path, default=published.MEASUREMENTS)
    options = p.parse_args()
    if options.members < 12:
        p.error("use at least 12 members")
    published.split(options.page, TABLE)
    text = measure(options.members)
    print(text)
    published.write_table(options.page, TABLE, text)


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"lost_zone.py: {error}")
