#!/usr/bin/env python3
"""Remeasures the tables of the manual on this machine: `tools/dev bench all`.

Each table's script rewrites its table once all rounds have succeeded. After a failure, the other
tables are still measured. The page's statement of the machine, the README's figures and pictures
then follow from the tables. The machine should be idle, and `scaling` needs root.
"""
import argparse
import concurrent.futures
import subprocess
import sys
import time
import typing

import derived
import picture_paced
import picture_scaling
import published
from bench_runs import BUILD, ROOT, Failure

LOGS = BUILD / "bench-all"
LANES = 2  # simulations run in virtual time, so they can share the machine


class Table(typing.NamedTuple):
    minutes: int  # roughly, on two cores of 2 GHz
    command: tuple[str, ...]


def script(minutes: int, name: str, *words: object) -> Table:
    return Table(minutes, (sys.executable, str(ROOT / "bench/scripts" / name), *map(str, words)))


TABLES = {
    **{name: script(minutes, "fleets.py", name) for name, minutes in (
        ("dns", 1), ("restart", 1), ("relay", 4), ("nats", 2), ("hop", 3),
        ("sizes", 6), ("serf", 6), ("paced", 5), ("subscribers", 2),
        ("changes", 7))},
    "thousand": script(4, "fleets.py", "thousand", "--rounds", 1),
    "scaling": script(6, "scaling.py"),
    "backends": script(4, "backends.py"),
    "servers": script(19, "bench.py", "report"),
    **{name: script(minutes, "transcribe.py", name) for name, minutes in (
        ("agents", 1), ("guards", 9), ("consul", 9))},
    "simulated-clusters": script(3, "scale.py", "sim", 100, 300, 1000),
    "simulated-fleets": script(4, "simulated.py", 100, 500, 2000),
    "simulated-publishers": script(10, "publishers.py", 100, 500, 5000),
    "simulated-reach": script(6, "reach.py", 100, 1000, 5000)}


def listing() -> str:
    total = sum(table.minutes / (LANES if published.is_simulated(name) else 1)
                for name, table in TABLES.items())
    return "\n".join([*(f"{name:<20}{table.minutes:>3} min" for name, table in TABLES.items()),
                      f"All tables take about {total:.0f} min, with {LANES} simulations at once."])


def measure(name: str) -> bool:
    began, log = time.monotonic(), LOGS / f"{name}.log"
    print(f"{name}: started, about {TABLES[name].minutes} min", flush=True)
    with log.open("w") as out:
        status = subprocess.call(TABLES[name].command, cwd=ROOT, stdin=subprocess.DEVNULL,
                                 stdout=out, stderr=out)
    print(f"{name}: {'FAILED' if status else 'rewritten'} after "
          f"{(time.monotonic() - began) / 60:.1f} min; the output is in {log}", flush=True)
    return status == 0


def measure_all(names: list[str]) -> list[str]:
    """Returns the tables that have failed."""
    LOGS.mkdir(exist_ok=True)
    failed = [name for name in names if not published.is_simulated(name) and not measure(name)]
    simulated = list(filter(published.is_simulated, names))
    with concurrent.futures.ThreadPoolExecutor(LANES) as pool:
        failed += [name for name, is_done in zip(simulated, pool.map(measure, simulated))
                   if not is_done]
    print(f"{len(names) - len(failed)} rewritten, {len(failed)} failed", flush=True)
    if failed:
        print(f"To resume: tools/dev bench all {' '.join(failed)}", flush=True)
    return failed


def main() -> None:
    p = argparse.ArgumentParser(prog="tools/dev bench all", description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("tables", nargs="*", metavar="TABLE", help="only these tables")
    p.add_argument("--list", action="store_true", help="print the tables and their durations")
    p.add_argument("--derived", action="store_true",
                   help="measure nothing, and only rewrite what follows from the tables")
    options = p.parse_args()
    for name in options.tables:
        if name not in TABLES:
            p.error(f"there is no table '{name}'; there are {' '.join(TABLES)}")
    if options.list:
        print(listing())
        return
    try:
        failed = [] if options.derived else measure_all(options.tables or list(TABLES))
    finally:
        derived.rewrite()
        picture_scaling.draw(published.MEASUREMENTS)
        picture_paced.draw()
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"remeasure.py: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
