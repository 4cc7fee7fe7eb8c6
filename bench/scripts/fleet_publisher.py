"""The rate at which one node publishes among emulated peers, beside Valkey. Neither encrypts."""
import argparse
import functools

import bench_runs
from bench_runs import HEARSAYD, Failure, Figures, Load, Server
from rounds import alternate


def publish(options: argparse.Namespace, server: Server, peers: int) -> float:
    """Messages per second that reach every peer to which the server must send them.

    Backpressure delays hearsayd's replies until its neighbours have the messages. Valkey replies at
    once, so only its deliveries count.
    """
    words = ("--peer-type", "hearsayd") if server == HEARSAYD else ("--light",)
    run = bench_runs.measure(server, Load("publish", peers, (
        *words, "--payload", "1000", "--warmup", "1s",
        "--duration", "300ms" if options.tiny else "2s")), options.log)
    if run["wrong_answers"] > 0:
        raise Failure(f"{server.name} sent wrong replies; see {options.log}")
    return run["replies_per_s"] if server == HEARSAYD else run["rate_per_s"] / peers


def run_round(options: argparse.Namespace, server: Server) -> Figures:
    return {f"Messages of 1,000 B per second, {peers:,} emulated peers":
            publish(options, server, peers) for peers in options.sizes}


def measure(options: argparse.Namespace) -> str:
    """The table has no ratio, which would compare a few sends with thousands."""
    return alternate({server.name: functools.partial(run_round, options, server)
                      for server in (HEARSAYD, bench_runs.peer_server(options.valkey))},
                     options.rounds, has_ratio=False)
