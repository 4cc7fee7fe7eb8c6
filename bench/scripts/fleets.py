#!/usr/bin/env python3
"""Measures fleets in alternating rounds, and rewrites a table of docs/reference/performance.md.

    fleets.py serf [MEMBERS]     real members beside Serf agents (100); needs serf and nft
    fleets.py sizes [PEERS...]   one member with a key among emulated members (1000 16000)

Each cell has the median and the range of the rounds. The last column divides the first by the
second column, round by round.
"""
import argparse
import json
import pathlib
import subprocess
import sys
import tempfile
import time
import typing

import bench_runs
from bench_runs import BUILD, CORES, HEARSAYD, ROOT, Failure, Figures
from bench_table import spread, table
from churn import SEEDS, Fleet
from crowd import Failed, call, enter_namespaces, host

DNS_PORT = 8600
LOAD = ("--churn", "100", "--queries", "1000")
Run = typing.Callable[[], Figures]


class Members(Fleet):
    """What the comparison needs beyond churn.py."""

    def count_living(self, i: int) -> int:
        return len(call(i, "HEARSAY", "MEMBERS", "STATE", "ok"))

    def lose_a_host(self) -> float:
        """Seconds until a member no longer lists a host whose packets vanish."""
        i = max(set(self.processes) - set(self.sample))
        rules = (f"table ip lost {{ chain in {{ type filter hook input priority 0; "
                 f"ip saddr {host(i)} drop; ip daddr {host(i)} drop; }}; }}")
        subprocess.run(["nft", rules], check=True)
        began = time.monotonic()
        try:
            self.wait(lambda: self.count_living(self.sample[0]) < self.n, "the loss is noticed")
            return time.monotonic() - began
        finally:
            subprocess.run(["nft", "delete table ip lost"], check=True)

    def compare(self) -> Figures:
        for i in range(self.n):
            self.start(i)
        self.settle()
        time.sleep(self.options.calm)
        idle_s, idle = self.measure(lambda: time.sleep(self.options.calm))
        busy_s, busy = self.measure(self.replace_members)
        self.settle()
        each = [(total - rest / idle_s * busy_s) / self.options.changes
                for rest, total in zip(idle, busy)]
        return {"Idle CPU, ms/s": idle[0] / idle_s, "Idle traffic, kB/s": idle[1] / idle_s,
                "CPU per replacement, ms": each[0], "Traffic per replacement, kB": each[1],
                "A lost host is detected, s": self.lose_a_host()}


class Agents(Members):
    def start(self, i: int) -> None:
        seeds = [f"-retry-join={host(seed)}:7946" for seed in range(SEEDS) if seed != i]
        self.spawn(i, [self.options.serf, "agent", f"-node=n{i}-{time.monotonic_ns()}",
                       f"-bind={host(i)}:7946", f"-rpc-addr={host(i)}:7373", "-tag=service=web",
                       f"-snapshot={self.folder}/{i}/snapshot", "-retry-interval=1s", *seeds])

    def id_of(self, i: int) -> str:
        return str(i)

    def count_living(self, i: int) -> int:
        text = subprocess.check_output([self.options.serf, "members", "-format=json",
                                        "-status=alive", f"-rpc-addr={host(i)}:7373"],
                                       stderr=subprocess.DEVNULL, timeout=60)
        return len(json.loads(text)["members"] or [])

    def settle(self) -> None:
        self.wait_each(self.sample, lambda i: self.count_living(i) == self.n,
                       "the lists are true", 300)


def real_run(kind: typing.Type[Members], options: argparse.Namespace) -> Run:
    def run() -> Figures:
        with tempfile.TemporaryDirectory(prefix="hearsay-fleets-") as scratch:
            fleet = kind(options, pathlib.Path(scratch))
            try:
                return fleet.compare()
            finally:
                fleet.end()
    return run


def emulated_run(peers: int, options: argparse.Namespace) -> Run:
    def measure(key: pathlib.Path, *words: str) -> Figures:
        keyed = ["--cluster-key-file", str(key)]
        with bench_runs.started(HEARSAYD, 3000, CORES, [
                "--fleet", "bench", "--dns-port", str(DNS_PORT), *keyed]) as node:
            figures = bench_runs.run_tool(
                HEARSAYD, ["--mode", "fleet", "--target", f"127.0.0.1:{node.port}", "--peers",
                           str(peers), *keyed, *words, *options.brief], CORES, options.log)
        if figures["wrong_answers"] > 0:
            raise Failure(f"the target gave wrong replies; see {options.log}")
        return figures

    def run() -> Figures:
        with tempfile.NamedTemporaryFile() as file:
            key = pathlib.Path(file.name)
            key.write_bytes(subprocess.check_output([BUILD / "hearsayctl", "keygen"]))
            busy = measure(key, *LOAD)
            crash = measure(key, *LOAD, "--kill", "33", "--warmup", "0")
        return {"CPU per change, µs": busy["cpu_per_change_us"],
                "CPU, % of a core": 100 * busy["cpu_cores"],
                "Resident memory, MiB": busy["target_rss_kb"] / 1024,
                "From a change to DNS, p99, ms": busy["visible_p99_ms"],
                "A new member has the list, s": busy["joined_s"],
                "Slowest heartbeat while a third fail, ms": crash["heartbeat_max_ms"]}
    return run


def alternate(runs: dict[str, Run], rounds_n: int) -> str:
    results: dict[str, list[Figures]] = {name: [] for name in runs}
    for k in range(rounds_n):
        for name, run in runs.items():
            results[name].append(run())
            print(f"Round {k + 1}, {name}: {results[name][-1]}", flush=True)
    first, second = list(results.values())[:2]
    return table([f"{rounds_n} round{'s' * (rounds_n > 1)}", *runs, "ratio"], (
        [title, *(spread([r[title] for r in column]) for column in results.values()),
         spread([a[title] / b[title] for a, b in zip(first, second) if b[title] > 0])]
        for title in first[0]))


def write_page(page: pathlib.Path, name: str, text: str) -> None:
    begin, end = f"<!-- {name} -->", f"<!-- end {name} -->"
    head, _, rest = page.read_text().partition(begin)
    page.write_text(f"{head}{begin}\n\n{text}\n\n{end}{rest.partition(end)[2]}")


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("verb", choices=("serf", "sizes"))
    p.add_argument("sizes", type=int, nargs="*", metavar="N")
    p.add_argument("--serf", default="serf", metavar="PROGRAM")
    p.add_argument("--rounds", type=int, default=3)
    p.add_argument("--page", type=pathlib.Path, default=ROOT / "docs/reference/performance.md")
    p.add_argument("--log", type=pathlib.Path, default=BUILD / "bench-fleets.log")
    p.add_argument("--tiny", action="store_true", help="use short runs, to test this program")
    p.set_defaults(build=BUILD, key=False, args="", reserve=1)
    options = p.parse_intermixed_args()
    options.changes, options.pause, options.calm = (1, 1, 1) if options.tiny else (10, 4, 20)
    options.brief = ("--warmup", "0", "--duration", "2s") if options.tiny else ()
    options.nodes = options.sizes[0] if options.sizes else 100
    lacks_a_size = options.verb == "sizes" and len(set(options.sizes)) == 1
    if options.rounds < 1 or options.nodes < 12 or lacks_a_size:
        p.error("use at least one round, 12 members, and two sizes")
    enter_namespaces()
    if options.verb == "serf":
        runs = {f"hearsay, {options.nodes:,} members": real_run(Members, options),
                "Serf": real_run(Agents, options)}
    else:
        runs = {f"{n:,} members": emulated_run(n, options)
                for n in sorted(options.sizes or (1000, 16000), reverse=True)}
    text = alternate(runs, options.rounds)
    print(text)
    write_page(options.page, options.verb, text)


if __name__ == "__main__":
    try:
        main()
    except (Failed, Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"fleets.py: {error}")
