"""One member with a key relays the broadcasts of emulated members to five children."""
import argparse
import functools
import pathlib

import bench_runs
from bench_runs import CORES, HEARSAYD, Failure, Figures
from rounds import alternate, scratch

FLOOD, PACED = 100_000_000, 1000  # messages per second; the send window limits the flood


def relay(options: argparse.Namespace, key: pathlib.Path, rate: int, payload: int) -> Figures:
    secure = ("--cluster-key-file", str(key))
    with bench_runs.started(HEARSAYD, 3000, CORES[:1], ["--fleet", "bench", *secure]) as node:
        run = bench_runs.run_tool(HEARSAYD, [
            "--mode", "fleet", "--target", f"127.0.0.1:{node.port}", "--peers", str(options.nodes),
            *secure, "--queries", "0", "--rate", str(rate), "--payload", str(payload),
            "--warmup", "500ms", "--duration", "300ms" if options.tiny else "2s"],
            CORES[1:] or CORES, options.log)
    if run["wrong_answers"] > 0 or run["relayed"] == 0:
        raise Failure(f"messages were lost or out of order; see {options.log}")
    return run


def run_round(options: argparse.Namespace, key: pathlib.Path) -> Figures:
    figures = {}
    for payload in 1000, 100:
        run = relay(options, key, FLOOD, payload)
        figures[f"Flood of {payload:,} B: messages per second"] = run["rate_per_s"]
        figures[f"Flood of {payload:,} B: CPU per message, µs"] = run["cpu_per_message_us"]
    run, title = relay(options, key, PACED, 1000), f"{PACED:,} messages of 1,000 B per second"
    return figures | {f"{title}: CPU per message, µs": run["cpu_per_message_us"],
                      f"{title}: p99 time to a child, ms": run["relay_p99_us"] / 1000}


def measure(options: argparse.Namespace) -> str:
    with scratch() as folder:
        run = functools.partial(run_round, options, folder / "key")
        return alternate({f"{options.nodes:,} emulated members": run}, options.rounds)
