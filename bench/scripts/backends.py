#!/usr/bin/env python3
"""Compares a node's CPU time with io_uring and with epoll, and rewrites the manual's table.

The node has one core, and the load tool has another. The back ends alternate within each round.
"""
import argparse
import pathlib
import resource
import statistics
import subprocess
import sys

import bench_runs
import published
from bench_runs import BUILD, CORES, HEARSAYD, Failure
from bench_table import spread, table, with_range
from rounds import count_of

TABLE = "backends"
OLD_KERNEL = BUILD / "libold_kernel.so"
# By title: the flags of the load tool, and those of the node.
LOADS = {
    "PING flood, 1,000 peers": ("--mode flood --peers 1000", ""),
    "PUBLISH to 200 Redis peers": ("--mode publish --peers 200", ""),
    "2,000 subscribers of one channel": (
        "--mode subscribers --subscribers 2000 --payload 100 --window 1", "--fleet bench"),
    "64 publishers without pipelining": (
        "--mode subscribers --subscribers 64 --channels 64 --publishers 64 --payload 100 "
        "--window 1", "--fleet bench")}
# By title: the back end, and a library to preload.
PATHS = {"epoll": ("epoll", ""), "io_uring": ("io_uring", ""),
         "io_uring as on Linux 6.1": ("io_uring", str(OLD_KERNEL))}


def cpu_us(load: str, path: str, options: argparse.Namespace) -> float:
    (tool, flags), (backend, preload) = LOADS[load], PATHS[path]
    with bench_runs.started(HEARSAYD, 15000, CORES[:1], ["--io-backend", backend, *flags.split()],
                            {"LD_PRELOAD": preload}) as node:
        run = bench_runs.run_tool(HEARSAYD, [
            "--target", f"127.0.0.1:{node.port}", "--target-pid", str(node.pid), *tool.split(),
            "--warmup", "500ms", "--duration", f"{options.seconds * 1000:.0f}ms"],
            CORES[-1:], options.log)
    if run["wrong_answers"] > 0 or run["rate_per_s"] == 0:
        raise Failure(f"'{load}' failed with {path}; see {options.log}")
    return float(run["cpu_us_each"])


def row(load: str, options: argparse.Namespace) -> list[str]:
    rounds = [[cpu_us(load, path, options) for path in PATHS] for _ in range(options.rounds)]
    cells = [load, spread([times[0] for times in rounds])]
    for k in range(1, len(PATHS)):  # two digits would hide a difference of 4 %
        ratios = [times[k] / times[0] for times in rounds]
        figures = statistics.median(ratios), min(ratios), max(ratios)
        cells.append(with_range(*(f"{figure:.2f}" for figure in figures)))
    return cells


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("--rounds", type=int, default=5, help="(5)")
    p.add_argument("--seconds", type=float, default=2, help="of one measurement (2)")
    p.add_argument("--page", type=pathlib.Path, default=published.MEASUREMENTS)
    p.add_argument("--log", type=pathlib.Path, default=BUILD / "bench-backends.log")
    options = p.parse_args()
    if options.rounds < 1 or options.seconds < 0.1:
        p.error("use at least one round and 0.1 seconds")
    published.split(options.page, TABLE)
    if not OLD_KERNEL.exists():
        raise Failure(f"{OLD_KERNEL} is missing; run tools/dev build")
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    options.log.write_text("")
    head = [count_of(options.rounds), "epoll, µs", *(f"{path}, ratio" for path in list(PATHS)[1:])]
    text = table(head, [row(load, options) for load in LOADS])
    print(text)
    published.write_table(options.page, TABLE, text)


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"backends.py: {error}")
