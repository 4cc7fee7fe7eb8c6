"""Single small messages among real, encrypted nodes, with a subscriber on every node.

Two fleets and a cluster of Valkey run side by side, and get their messages in turn.
"""
import argparse
import contextlib
import functools
import pathlib
import tempfile
import time

import bench_runs
from bench_runs import CORES, HEARSAYD, Figures, Node, Server, activity, call, field
from rounds import alternate


def form_fleet(stack: contextlib.ExitStack, size: int, *options: str) -> list[Node]:
    def start(*words: str) -> Node:
        return stack.enter_context(
            bench_runs.started(HEARSAYD, 3000, CORES, ["--fleet", "hop", *options, *words]))

    seed = start()
    nodes = [seed, *(start("--join", f"127.0.0.1:{seed.port}") for _ in range(size - 1))]
    bench_runs.until(lambda: all(field(call(node.port, "CLUSTER INFO"), "cluster_known_nodes")
                                 == size for node in nodes), "the fleet to form", pause_s=0.25)
    return nodes


def run_round(options: argparse.Namespace, server: Server, nodes: list[Node]) -> Figures:
    def publish(messages: int) -> Figures:
        return bench_runs.broadcast(server, nodes[1], options.log, (
            f"--publishers 1 --subscribers {len(nodes)} --rate 20 --payload 100 "
            f"--messages {messages}"))

    messages, idle_s = (10, 0.5) if options.tiny else (200, 3)
    publish(5)  # the first message builds the tree
    time.sleep(idle_s / 3)
    rested_at, _, rested_ms = activity(nodes)
    time.sleep(idle_s)
    began, _, began_ms = activity(nodes)
    run = publish(messages)
    ended, _, ended_ms = activity(nodes)
    idle_ms = (began_ms - rested_ms) / (began - rested_at) * (ended - began)
    return {"p50 time to reach all nodes, ms": run["reach_all_p50_us"] / 1000,
            "CPU per message and node, µs":
                1000 * (ended_ms - began_ms - idle_ms) / messages / len(nodes)}


def measure(options: argparse.Namespace) -> str:
    valkey, size = bench_runs.peer_server(options.valkey), options.nodes
    with contextlib.ExitStack() as stack:
        def encryption(server: Server) -> list[str]:
            folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="hearsay-hop-"))
            return bench_runs.encryption(server, pathlib.Path(folder))

        clusters = {
            f"hearsay, {size:,} members":
                (HEARSAYD, form_fleet(stack, size, *encryption(HEARSAYD))),
            "With `inline-reactor`": (HEARSAYD, form_fleet(
                stack, size, *encryption(HEARSAYD), "--inline-reactor", "yes")),
            valkey.name: (valkey, bench_runs.form(stack, valkey, size, encryption(valkey)))}
        time.sleep(1 if options.tiny else 10)
        text = alternate({name: functools.partial(run_round, options, *cluster)
                          for name, cluster in clusters.items()}, options.rounds, has_ratio=False)
    return text
