#!/usr/bin/env python3
"""Repeats a program that prints its figures, and rewrites a table of the manual from the output.

    transcribe.py consul   tests/consul/benchmark.py and watch_benchmark.py; needs consul on PATH
    transcribe.py guards   tests/guard/figures.py, with Redis and Valkey
    transcribe.py agents   tests/hosts/figures.py, with Redis and Valkey
"""
import argparse
import functools
import json
import os
import pathlib
import re
import subprocess
import sys
import typing

import published
from bench_runs import ROOT, VALKEY, Failure, Figures, peer_server, version_of
from bench_table import spread, table
from rounds import alternate, count_of

CONSUL_ROWS = {
    "From a deregistration to another member's blocking query, median of 15, ms": "change_p50_ms",
    "The same after `kill -9` of all seeds or servers, ms": "without_servers_ms",
    "CPU per `health/service` reply of 100 instances, µs": "reply_cpu_us",
    "CPU per uncached reply, µs": "first_reply_cpu_us",
    "CPU of the idle agent, ms/s": "idle_cpu_ms_per_s",
    "The same with 4,000 waiting queries, ms/s": "waiting_cpu_ms_per_s",
    "Private memory per waiting query, KiB": "waiting_kib_each",
    "Changing catalog: from a change to its watcher, median, ms": "lag_p50_ms",
    "The same, p99, ms": "lag_p99_ms",
    "Changing catalog: CPU of all processes, with watchers, ms/s": "watched_cpu_ms_per_s",
    "The same without watchers, ms/s": "unwatched_cpu_ms_per_s",
    "The difference, which the watchers cost, ms/s": "watchers_cpu_ms_per_s"}


def output(program: str, *words: str, **variables: str) -> str:
    done = subprocess.run([sys.executable, str(ROOT / program), *words], text=True, check=False,
                          stdout=subprocess.PIPE, env=os.environ | variables)
    print(done.stdout, end="", flush=True)
    done.check_returncode()
    return done.stdout


def number_after(label: str, text: str) -> float:
    found = re.search(rf"{re.escape(label)} *([\d.]+)", text)
    if found is None:
        raise Failure(f"the output has no figure after '{label}'")
    return float(found[1])


def consul(options: argparse.Namespace) -> str:
    def cell(server: str, key: str) -> str:
        """A query that fails has a status instead of a time, or null after a timeout."""
        values = [run[key] for run in runs if run["server"] == server and key in run]
        if all(isinstance(value, (int, float)) for value in values):
            return spread(values)
        return ", ".join(dict.fromkeys("timeout" if v is None else str(v) for v in values))

    runs = [json.loads(line) for program in ("benchmark.py", "watch_benchmark.py")
            for line in output(f"tests/consul/{program}", "Benchmark.test_rounds",
                               HS_ROUNDS=str(options.rounds)).splitlines()]
    return table([count_of(options.rounds), "hearsayd", f"Consul {version_of('consul')}"],
                 ([title, cell("hearsayd", key), cell("consul", key)]
                  for title, key in CONSUL_ROWS.items()))


def guards(server: str) -> Figures:
    def run(figure: str, runs: int, **variables: str) -> str:
        return output("tests/guard/figures.py", figure, HS_REDIS_SERVER=server, HS_RUNS=str(runs),
                      **variables)

    def median(figure: str, runs: int, **variables: str) -> float:
        return number_after("median", run(figure, runs, **variables))

    guarded = run("killed", 10)
    return {"Without guards, s": median("killed", 1, HS_GUARDS="0"),
            "Three guards, median of ten, s": number_after("median", guarded),
            "Three guards, worst of ten, s": number_after("worst", guarded),
            "With a grace of 0, median of five, s": median("killed", 5, HS_GUARD_GRACE="0"),
            "With persistence, one run, s": median("durable", 1),
            "With persistence and a grace of 0, median of five, s":
                median("durable", 5, HS_GUARD_GRACE="0")}


def agents(server: str) -> Figures:
    text = output("tests/hosts/figures.py", "power", HS_REDIS_SERVER=server, HS_RUNS="1")
    return {"Time without writes, s": number_after("median", text)}


def for_servers(run: typing.Callable[[str], Figures], options: argparse.Namespace) -> str:
    servers = map(peer_server, options.peer or ("redis-server", VALKEY))
    return alternate({server.name: functools.partial(run, server.program) for server in servers},
                     options.rounds, has_ratio=False)


TABLES: dict[str, typing.Callable[[argparse.Namespace], str]] = {
    "consul": consul, "guards": functools.partial(for_servers, guards),
    "agents": functools.partial(for_servers, agents)}


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("table", choices=TABLES)
    p.add_argument("--rounds", type=int, default=3)
    p.add_argument("--peer", action="append", metavar="PROGRAM", help="a server for guards or "
                   "agents (default: redis-server, and Valkey 9.1 in peers/)")
    p.add_argument("--page", type=pathlib.Path, default=published.MEASUREMENTS)
    options = p.parse_args()
    if options.rounds < 1:
        p.error("use at least one round")
    published.split(options.page, options.table)
    text = TABLES[options.table](options)
    print(text)
    published.write_table(options.page, options.table, text)


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"transcribe.py: {error}")
