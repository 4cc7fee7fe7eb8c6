#!/usr/bin/env python3
"""Measures throughput against the number of reactors, and rewrites the manual's table and picture.

R reactors need 2R + 1 real cores, of which the load tool gets R. A smaller machine gives each
thread of the node a slow core instead: a CPU quota, which needs a writable cgroup. Slow cores show
serial work and imbalance, but neither cache traffic between cores nor latency.
"""
import argparse
import contextlib
import os
import pathlib
import resource
import signal
import statistics
import subprocess
import sys
import typing

import bench_runs
import picture_scaling
import published
import slow_cores
from bench_runs import BUILD, CORES, HEARSAYD, Failure, Figures
from bench_table import short, spread, table
from rounds import count_of, scratch

SHARE_MAX = 0.1  # of a core; one core of the load tool then saturates eight reactors
FILL = 0.9  # of the node's real cores, which all quotas together may use
SATURATED = 0.85  # of a core, for a thread of the load tool
Runs = dict[int, list[Figures]]  # the rounds of one load, by the number of reactors


class Load(typing.NamedTuple):
    title: str
    unit: str
    tool: str
    node: str = ""
    warmup: str = "500ms"


LOADS = {
    "ping": Load("PING flood, {peers:,} peers", "PINGs",
                 "--mode flood --peers {peers} --links 256 --window 8 --threads {threads}"),
    "mesh": Load("PUBLISH to 200 Valkey peers", "deliveries",
                 "--mode publish --peers 200 --light --window 64 --threads {threads}",
                 warmup="2500ms"),  # a slow reactor needs this long to reach its steady rate
    "relay": Load("Encrypted relay, 1,000 B", "messages",
                  "--mode fleet --peers {peers} --cluster-key-file {key} --queries 0 "
                  "--publishers 4 --payload 1000 --rate 100000000",
                  "--fleet bench --cluster-key-file {key}"),
    "fanout": Load("1,000 subscribers of one channel", "deliveries",
                   "--mode subscribers --subscribers 1000 --payload 100 --threads {threads}",
                   "--fleet bench --bind 127.0.0.1"),
    "rooms": Load("64 subscribers, a channel each", "deliveries",
                  "--mode subscribers --subscribers 64 --channels 64 --publishers 16 "
                  "--payload 100 --threads {threads}", "--fleet bench --bind 127.0.0.1")}


class Layout(typing.NamedTuple):
    node: typing.Sequence[int]
    tool: typing.Sequence[int]
    share: float | None  # of a core, for each thread of the node
    text: str


def layout_for(reactors: int, cores: typing.Sequence[int], kind: str) -> Layout:
    """The cores for all runs with up to this many reactors."""
    if kind != "slow" and len(cores) >= 2 * reactors + 1:
        return Layout(cores[:reactors + 1], cores[reactors + 1:2 * reactors + 1], None,
                      "Real cores: one for each thread")
    node, tool = cores[:len(cores) // 2] or cores, cores[len(cores) // 2:][:reactors]
    if kind == "real":
        return Layout(node, tool, None, f"Real cores: all threads share {len(node)}")
    share = min(SHARE_MAX, FILL * len(node) / (reactors + 1))
    return Layout(node, tool, share, f"Slow cores: each thread has {100 * share:.2g} % of a core")


def measure(load: Load, reactors: int, layout: Layout, options: argparse.Namespace) -> Figures:
    with contextlib.ExitStack() as stack:
        values = {"key": stack.enter_context(scratch()) / "key", "peers": options.peers,
                  "threads": len(layout.tool)}
        node_words, tool_words = ([word.format(**values) for word in line.split()]
                                  for line in (load.node, load.tool))
        node = stack.enter_context(bench_runs.started(
            HEARSAYD, 15000, layout.node, ["--reactors", str(reactors), *node_words]))
        bench_runs.until(lambda: {"owner", f"reactor-{reactors - 1}"} <= thread_names(node.pid),
                         "the threads of hearsayd")
        if layout.share is not None:
            stack.enter_context(slow_cores.limited(node.pid, layout.share, slow_cores.own_group()))
        run = bench_runs.run_tool(HEARSAYD, [
            "--target", f"127.0.0.1:{node.port}", "--target-pid", str(node.pid), *tool_words,
            "--warmup", load.warmup, "--duration", f"{options.seconds * 1000:.0f}ms"],
            layout.tool, options.log)
    if run["wrong_answers"] > 0 or run["rate_per_s"] == 0:
        raise Failure(f"a run with {reactors} reactors failed; see {options.log}")
    return run


def thread_names(pid: int) -> set[str]:
    names = set()
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(OSError):
            names.add(pathlib.Path(f"/proc/{pid}/task/{thread}/comm").read_text().strip())
    return names


def rates(rounds: list[Figures]) -> list[float]:
    return [run["rate_per_s"] for run in rounds]


def text_of(results: dict[Load, Runs], layout: Layout, options: argparse.Namespace) -> str:
    rows, notes = [], []
    for load, runs in results.items():
        fewest, most = runs[min(runs)], runs[max(runs)]
        rows.append([f"{load.title}: {load.unit} per second",
                     *(short(statistics.median(rates(rounds))) for rounds in runs.values()),
                     spread([b / a for a, b in zip(rates(fewest), rates(most))]),
                     spread(list(map(bench_runs.owner_ceiling, most)))])
        if any(run["own_busiest_thread"] > SATURATED for run in most):
            notes.append(f"- {load.title}: the load tool was saturated.")
    others = statistics.mean(run["others_cpu_cores"] for runs in results.values()
                             for rounds in runs.values() for run in rounds)
    if others >= bench_runs.BUSY_CORES:
        notes.append(f"- Other processes used {short(others)} cores on average.")
    head = [count_of(options.rounds), *(f"{n} reactor{'s' * (n > 1)}" for n in options.reactors),
            "Gain", "Owner's ceiling"]
    return "\n".join([table(head, rows), "", f"- {layout.text}.", *notes])


def counts(text: str) -> list[int]:
    return sorted({int(word) for word in text.split(",")})


def parse_options() -> argparse.Namespace:
    p = argparse.ArgumentParser(prog="tools/dev bench scaling", description=__doc__,
                                formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("peers", type=int, nargs="?", default=1000, help="of ping and relay (1000)")
    p.add_argument("--load", action="append", choices=LOADS,
                   help="measure only this load, and leave the manual unchanged")
    p.add_argument("--reactors", type=counts, default="1,2,4,8", help="(%(default)s)")
    p.add_argument("--rounds", type=int, default=3, help="(3)")
    p.add_argument("--seconds", type=float, default=2, help="of one measurement (2)")
    p.add_argument("--cores", choices=("auto", "real", "slow"), default="auto")
    p.add_argument("--page", type=pathlib.Path, default=published.MEASUREMENTS)
    p.add_argument("--log", type=pathlib.Path, default=BUILD / "bench-scaling.log")
    options = p.parse_args()
    if options.rounds < 1 or options.seconds < 0.1 or options.reactors[0] < 1:
        p.error("use at least one round, one reactor and 0.1 seconds")
    return options


def main() -> None:
    options = parse_options()
    published.split(options.page, "scaling")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    options.log.write_text("")
    layout = layout_for(options.reactors[-1], CORES, options.cores)
    print(f"{published.machine()}. {layout.text}.", flush=True)
    results: dict[Load, Runs] = {}
    for k in range(options.rounds):
        for name in options.load or LOADS:
            load = LOADS[name]._replace(title=LOADS[name].title.format(peers=options.peers))
            for reactors in options.reactors:
                run = measure(load, reactors, layout, options)
                results.setdefault(load, {}).setdefault(reactors, []).append(run)
                print(f"Round {k + 1}, {name}, reactors {reactors}: {run['rate_per_s']:,.0f}/s, "
                      f"{run['cpu_us_each']:.2f} us each, of which the owner has "
                      f"{run['owner_share']:.0%}", flush=True)
    text = text_of(results, layout, options)
    print(text)
    if not options.load:
        published.write_table(options.page, "scaling", text)
        picture_scaling.draw(options.page)


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"scaling.py: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
