"""The deliveries of one node to its own subscribers, beside Valkey. Neither encrypts."""
import argparse
import functools

import bench_runs
from bench_runs import CORES, HEARSAYD, Failure, Figures, Server
from rounds import alternate


def deliveries_per_s(options: argparse.Namespace, server: Server, subscribers_n: int) -> float:
    flags = ["--fleet", "bench"] if server == HEARSAYD else ["--cluster-enabled", "no"]
    with bench_runs.started(server, 15000, CORES[:1], flags) as node:
        run = bench_runs.run_tool(server, [
            "--mode", "subscribers", "--target", f"127.0.0.1:{node.port}",
            "--subscribers", str(subscribers_n), "--publishers", "4", "--payload", "100",
            "--window", "64", "--warmup", "1s", "--duration", "300ms" if options.tiny else "4s"],
            CORES[-1:], options.log)
    if run["wrong_answers"] > 0 or run["rate_per_s"] == 0:
        raise Failure(f"{server.name} did not serve every subscriber; see {options.log}")
    return run["rate_per_s"]


def run_round(options: argparse.Namespace, server: Server) -> Figures:
    return {f"Deliveries per second, {n:,} subscribers": deliveries_per_s(options, server, n)
            for n in options.sizes}


def measure(options: argparse.Namespace) -> str:
    return alternate({server.name: functools.partial(run_round, options, server)
                      for server in (HEARSAYD, bench_runs.peer_server(options.valkey))},
                     options.rounds)
