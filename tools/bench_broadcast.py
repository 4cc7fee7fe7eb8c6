"""Measures what PUBLISH costs a whole cluster of real servers, for bench.py.

Subscribers check that each message arrives once and in its publisher's order.
"""
import contextlib
import pathlib
import selectors
import socket
import time

import bench_runs
from bench_runs import CORES, HEARSAYD, SLOTS, Failure, Figures, Node, Server, call, field

PUBLISHERS, SUBSCRIBERS = 4, 3
WINDOW = 250  # messages by which a publisher may lead the slowest subscriber
SIZES = (1000, 100)
TIMED_PER_S = 10
SILENCE_S = 30


def encode(*words: bytes) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


def connect(stack: contextlib.ExitStack, node: Node) -> socket.socket:
    return stack.enter_context(socket.create_connection(("127.0.0.1", node.port), SILENCE_S))


def subscribe(stack: contextlib.ExitStack, node: Node) -> socket.socket:
    client = connect(stack, node)
    client.sendall(encode(b"SUBSCRIBE", b"bench"))
    client.recv(4096)
    return client


def loopback_bytes() -> int:
    lines = pathlib.Path("/proc/net/dev").read_text().splitlines()
    return next(int(line.split(":")[1].split()[0]) for line in lines if "lo:" in line)


def sent_by(node: Node) -> float:
    return field(call(node.port, "CLUSTER INFO"), "cluster_stats_messages_publish_sent")


class Flood:
    """Pipelined publishers, and the subscribers that pace them."""

    def __init__(self, publishers: list[socket.socket], subscribers: list[socket.socket],
                 size: int) -> None:
        self.publishers, self.size, self.client_bytes = publishers, size, 0
        self.sent = [0] * len(publishers)
        self.received = {client: [0] * len(publishers) for client in subscribers}
        self.unread = {client: b"" for client in subscribers}

    def behind(self, k: int) -> int:
        return min(counts[k] for counts in self.received.values())

    def publish(self, each: int) -> None:
        for k, client in enumerate(self.publishers):
            first, end = self.sent[k], min(each, self.behind(k) + WINDOW)
            if end > first and (end == each or end - first >= WINDOW // 2):
                data = b"".join(encode(b"PUBLISH", b"bench", (b"%d%09d" % (k, i)).ljust(self.size))
                                for i in range(first, end))
                client.sendall(data)
                self.sent[k] = end
                self.client_bytes += len(data)

    def read(self, client: socket.socket) -> None:
        data = client.recv(1 << 20)
        if not data:
            raise Failure("a server closed a client's connection")
        self.client_bytes += len(data)
        if client not in self.received:
            return
        data, counts = self.unread[client] + data, self.received[client]
        length = len(encode(b"message", b"bench", bytes(self.size)))
        whole = len(data) - len(data) % length
        self.unread[client] = data[whole:]
        for at in range(length - self.size - 2, whole, length):
            k, number = int(data[at:at + 1]), int(data[at + 1:at + 10])
            if number != counts[k]:
                raise Failure(f"message {number} arrived in place of message {counts[k]}")
            counts[k] += 1

    def run(self, each: int) -> None:
        with selectors.DefaultSelector() as ready:
            for client in (*self.publishers, *self.received):
                ready.register(client, selectors.EVENT_READ, client)
            while any(self.behind(k) < each for k in range(len(self.publishers))):
                self.publish(each)
                events = ready.select(SILENCE_S)
                if not events:
                    raise Failure("published messages were lost")
                for key, _ in events:
                    self.read(key.data)


def flood(nodes: list[Node], size: int, messages: int, drain_s: float) -> Figures:
    """The cost per message and receiving node. Each size has its own, new publishers."""
    first = SIZES.index(size) * PUBLISHERS % (len(nodes) - PUBLISHERS)
    publishers, each = nodes[first:first + PUBLISHERS], messages // PUBLISHERS
    with contextlib.ExitStack() as stack:
        load = Flood([connect(stack, node) for node in publishers],
                     [subscribe(stack, node) for node in nodes[-SUBSCRIBERS:]], size)
        cpu_ms = bench_runs.activity(nodes)[2]
        wire = loopback_bytes()
        load.run(each)
        time.sleep(drain_s)  # for the nodes without a subscriber, and for fresh statistics
        wire = loopback_bytes() - wire - load.client_bytes
        cpu_ms = bench_runs.activity(nodes)[2] - cpu_ms
    receipts = each * PUBLISHERS * (len(nodes) - 1)
    return {f"cpu_us_{size}": 1000 * cpu_ms / receipts, f"copies_{size}": wire / receipts / size}


def slowest_ms(nodes: list[Node], messages: int) -> float:
    """The 99th percentile of the time until all nodes have delivered a message."""
    message, times = encode(b"message", b"bench", b"x"), []
    with contextlib.ExitStack() as stack:
        subscribers = [subscribe(stack, node) for node in nodes]
        for _ in range(messages):
            began = time.monotonic()
            call(nodes[0].port, "PUBLISH bench x")
            if any(client.recv(4096) != message for client in subscribers):
                raise Failure("a subscriber got another message than the published one")
            times.append(time.monotonic() - began)
            time.sleep(max(1 / TIMED_PER_S - times[-1], 0))
    return 1000 * sorted(times)[(len(times) - 1) * 99 // 100]


def measure(server: Server, size: int, messages: int, settle_s: float) -> Figures:
    """Starts a cluster of `size` masters, and floods it with each message size."""
    options = ("--reactors", "1") if server == HEARSAYD else ("--maxclients", str(4 * size + 200))
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(bench_runs.started(server, 15000, CORES, options))
                 for _ in range(size)]
        bench_runs.form(nodes)
        for node in nodes:
            bench_runs.until(
                lambda: field(call(node.port, "CLUSTER INFO"), "cluster_slots_ok") == SLOTS,
                "the cluster to form")
            bench_runs.until(lambda: " disconnected" not in call(node.port, "CLUSTER NODES"),
                             "the links to open")
        time.sleep(settle_s)
        figures: Figures = {}
        for length in SIZES:
            figures.update(flood(nodes, length, messages, min(settle_s, 1 + size / 500)))
        # With several publishers, a node's count would include what it relays for the others.
        timed, sent = max(messages // 200, 2), sent_by(nodes[0])
        figures["slowest_ms"] = slowest_ms(nodes, timed)
        time.sleep(min(settle_s, 2))  # for fresh statistics
        figures["sent"] = (sent_by(nodes[0]) - sent) / timed
    return figures
