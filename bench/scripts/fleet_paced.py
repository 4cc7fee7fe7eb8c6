"""The cost of single messages against their rate, among encrypted nodes of three programs.

The clusters run side by side, with a subscriber on every node, and get each load in turn. Messages
have random times. A flood instead keeps a window of pipelined messages in flight.
"""
import argparse
import collections
import contextlib
import functools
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


def run_round(cluster: Cluster, seconds: float) -> Figures:
    figures: Figures = {}
    with contextlib.ExitStack() as stack:
        stream = Stream(stack, cluster)
        time.sleep(1)  # for NATS to spread the subscriptions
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
    def local(nodes: list[Node]) -> Cluster:
        return Cluster(Members, [("127.0.0.1", n.port) for n in nodes], [n.pid for n in nodes])

    valkey, size = bench_runs.peer_server(options.valkey), options.nodes
    with contextlib.ExitStack() as stack:
        folders = [stack.enter_context(scratch()) for _ in range(2)]
        key = ("--cluster-key-file", str(folders[0] / "key"))
        nats = Nats(options, folders[0])
        stack.enter_context(nats)
        for i in range(size):
            nats.start(i)
        nats.settle()
        clusters = {
            f"hearsay, {size} members": local(form_fleet(stack, size, *key)),
            f"NATS {version_of(options.nats)}": Cluster(
                Nats, [(host(i), PORT) for i in range(size)],
                [p.pid for p in nats.processes.values()]),
            valkey.name: local(bench_runs.form(stack, valkey, size,
                                               bench_runs.encryption(valkey, folders[1])))}
        time.sleep(1 if options.tiny else 8)
        text = alternate({name: functools.partial(run_round, cluster, 0.2 if options.tiny else 2)
                          for name, cluster in clusters.items()}, options.rounds)
    return text
