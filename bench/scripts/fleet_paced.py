"""The cost of single messages against their rate, among encrypted nodes of three programs.

Every node has a subscriber. Messages have random times. A flood instead keeps a window of pipelined
messages in flight. Each round starts new clusters, so no flood affects a later round.
"""
import argparse
import collections
import contextlib
import functools
import pathlib
import random
import select
import socket
import statistics
import time
import typing

import bench_runs
from bench_runs import Figures, Node, version_of
from crowd import PORT, Failed, host
from fleet_hop import form_fleet
from fleet_nats import Members, Nats, Subscriber, receive
from rounds import alternate, cpu_us, scratch

RATES, FLOOD = (20, 100, 300, 1000, 3000, 10000), 0
PAYLOAD, WINDOW = 200, 1000
CPU, P50, P99 = "CPU per message and node, µs", "p50, ms", "p99, ms"


def row(rate: int, measure: str) -> str:
    return f"{rate:,} per second: {measure}" if rate != FLOOD else f"Flood: {measure}"


class Cluster(typing.NamedTuple):
    protocol: type[Members]
    addresses: list[tuple[str, int]]
    pids: list[int]

    def connect(self, i: int, request: bytes = b"") -> socket.socket:
        s = socket.create_connection(self.addresses[i], 30)
        s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        s.sendall(self.protocol.HELLO + request)
        return s


class Stream:
    """One publisher, and the subscribers of all nodes."""

    def __init__(self, stack: contextlib.ExitStack, cluster: Cluster) -> None:
        self.command, self.sent = cluster.protocol.PUBLISH, 0
        self.publisher = stack.enter_context(cluster.connect(0))
        self.subscribers = {stack.enter_context(cluster.connect(i, cluster.protocol.SUBSCRIBE)):
                            Subscriber() for i in range(len(cluster.pids))}

    def publish(self, n: int) -> None:
        self.publisher.sendall(b"".join(self.command % (PAYLOAD, (b"<0:%08d>" % m).ljust(PAYLOAD))
                                        for m in range(self.sent, self.sent + n)))
        self.sent += n

    def count_in_flight(self, wait_s: float) -> int:
        for s in select.select([self.publisher, *self.subscribers], [], [], max(wait_s, 0))[0]:
            data = receive(s)
            if s is not self.publisher:
                self.subscribers[s].take(data)
        return self.sent - min(s.counts[0] for s in self.subscribers.values())

    def run(self, rate: int, seconds: float) -> list[float]:
        """Returns each message's time from its plan to its last subscriber."""
        draw, due, times = random.Random(rate), time.monotonic(), []
        planned: collections.deque[float] = collections.deque()
        end = due + seconds
        while due < end or planned:
            now = time.monotonic()
            if rate == FLOOD and (due := now) < end and len(planned) <= WINDOW // 2:
                self.publish(WINDOW // 2)
                planned += [now] * (WINDOW // 2)
            while rate != FLOOD and due < min(now, end):
                self.publish(1)
                planned.append(due)
                due += draw.expovariate(rate)
            if now > end + 30:
                raise Failed("messages were lost")
            left = self.count_in_flight(due - time.monotonic() if rate and due < end else 0.01)
            times += [time.monotonic() - planned.popleft() for _ in range(len(planned) - left)]
        return times


def local(nodes: list[Node]) -> Cluster:
    return Cluster(Members, [("127.0.0.1", n.port) for n in nodes], [n.pid for n in nodes])


def form_hearsay(stack: contextlib.ExitStack, options: argparse.Namespace,
                 folder: pathlib.Path, linger_ms: int = 0) -> Cluster:
    return local(form_fleet(stack, options.nodes, "--cluster-key-file", str(folder / "key"),
                            "--broadcast-linger", str(linger_ms)))


def form_nats(stack: contextlib.ExitStack, options: argparse.Namespace,
              folder: pathlib.Path) -> Cluster:
    nats = Nats(options, folder)
    stack.enter_context(nats)
    for i in range(options.nodes):
        nats.start(i)
    nats.settle()
    return Cluster(Nats, [(host(i), PORT) for i in range(options.nodes)],
                   [p.pid for p in nats.processes.values()])


def form_valkey(stack: contextlib.ExitStack, options: argparse.Namespace,
                folder: pathlib.Path) -> Cluster:
    valkey = bench_runs.peer_server(options.valkey)
    return local(bench_runs.form(stack, valkey, options.nodes,
                                 bench_runs.encryption(valkey, folder)))


def run_round(form: typing.Callable[..., Cluster], options: argparse.Namespace) -> Figures:
    figures: Figures = {}
    seconds = 0.2 if options.tiny else 2
    with contextlib.ExitStack() as stack:
        cluster = form(stack, options, stack.enter_context(scratch()))
        stream = Stream(stack, cluster)
        time.sleep(1 if options.tiny else 5)  # for the subscriptions and the cluster to settle
        stream.run(100, 0.1)  # the first message builds the tree
        time.sleep(seconds / 2)
        before_us = cpu_us(cluster.pids)
        time.sleep(seconds)
        idle_us = cpu_us(cluster.pids) - before_us
        for rate in *RATES, FLOOD:
            before_us = cpu_us(cluster.pids)
            times = sorted(stream.run(rate, seconds))
            used_us = cpu_us(cluster.pids) - before_us - idle_us
            figures[row(rate, CPU)] = used_us / len(times) / len(cluster.pids)
            figures[row(rate, P50)] = statistics.median(times) * 1000
            figures[row(rate, P99)] = times[len(times) * 99 // 100] * 1000
    return figures | {row(FLOOD, "messages per second"): len(times) / seconds}


def measure(options: argparse.Namespace) -> str:
    forms = {f"hearsay, {options.nodes} members": form_hearsay,
             f"NATS {version_of(options.nats)}": form_nats,
             bench_runs.peer_server(options.valkey).name: form_valkey,
             "hearsay with `broadcast-linger 5`": functools.partial(form_hearsay, linger_ms=5)}
    return alternate({name: functools.partial(run_round, form, options)
                      for name, form in forms.items()}, options.rounds)
