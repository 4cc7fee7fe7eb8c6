"""One member with a key relays the broadcasts of emulated members to five children."""
import argparse
import functools
import pathlib

import bench_runs
from bench_runs import CORES, HEARSAYD, Failure, Figures
from rounds import alternate, scratch

FLOOD = 100_000_000  # messages per second; the send window limits the flood
STEADY, PUBLISHERS = ("--rate", "5000", "--payload", "200"), (1, 30, 1000)


def relay(options: argparse.Namespace, flags: list[str], *load: str) -> Figures:
    """The member and the load tool both get the flags."""
    with bench_runs.started(HEARSAYD, 3000, CORES[:1], ["--fleet", "bench", *flags]) as node:
        run = bench_runs.run_tool(HEARSAYD, [
            "--mode", "fleet", "--target", f"127.0.0.1:{node.port}", "--peers", str(options.nodes),
            *flags, "--queries", "0", *load,
            "--warmup", "500ms", "--duration", "300ms" if options.tiny else "2s"],
            CORES[1:] or CORES, options.log)
    if run["wrong_answers"] > 0 or run["relayed"] == 0:
        raise Failure(f"messages were lost or out of order; see {options.log}")
    return run


def run_round(options: argparse.Namespace, key: pathlib.Path, linger_ms: int) -> Figures:
    figures = {}
    flags = ["--cluster-key-file", str(key), "--broadcast-linger", str(linger_ms)]
    for payload in 1000, 100:
        run = relay(options, flags, "--rate", str(FLOOD), "--payload", str(payload))
        figures[f"Flood of {payload:,} B: messages per second"] = run["rate_per_s"]
        figures[f"Flood of {payload:,} B: CPU per message, µs"] = run["cpu_per_message_us"]
    for n in sorted({min(n, options.nodes) for n in PUBLISHERS}):
        load = (*STEADY, "--publishers", str(n))
        run, title = relay(options, flags, *load), f"Steady, from {n:,}"
        figures[f"{title}: CPU, % of a core"] = run["cpu_per_message_us"] * run["rate_per_s"] / 1e4
        figures[f"{title}: p99 time to a child, ms"] = run["relay_p99_us"] / 1000
    return figures


def measure(options: argparse.Namespace) -> str:
    with scratch() as folder:
        run = functools.partial(run_round, options, folder / "key")
        return alternate({f"{options.nodes:,} emulated members": functools.partial(run, 0),
                          "With `broadcast-linger 5`": functools.partial(run, 5)},
                         options.rounds, has_ratio=False)
