"""An encrypted broadcast with a subscriber on every node, in a fleet and among NATS servers.

One driver floods both. Every subscriber must get each publisher's messages once and in order.
"""
import argparse
import contextlib
import re
import selectors
import socket
import subprocess
import time

from bench_runs import Figures, field, version_of
from churn import Fleet
from crowd import PORT, Failed, host
from rounds import alternate, cpu_us, scratch

PUBLISHERS, WINDOW, PAYLOAD = 4, 250, 1000
ROUTE_PORT = 6222
POOLED_SINCE, POOLED_ROUTES = (2, 10), 4  # the default pool of three, and the system's route
STAMP, STAMP_LEN = re.compile(rb"<(\d):(\d{8})>"), 12  # a publisher and a serial number


class Subscriber:
    def __init__(self) -> None:
        self.counts, self.tail = [0] * PUBLISHERS, b""

    def take(self, data: bytes) -> None:
        data = self.tail + data
        for publisher, serial in STAMP.findall(data):
            if int(serial) != self.counts[int(publisher)]:
                raise Failed("a message was lost, repeated or out of order")
            self.counts[int(publisher)] += 1
        self.tail = data[1 - STAMP_LEN:]


class Members(Fleet):
    HELLO, SUBSCRIBE = b"", b"SUBSCRIBE news\r\n"
    PUBLISH = b"*3\r\n$7\r\nPUBLISH\r\n$4\r\nnews\r\n$%d\r\n%s\r\n"

    def connect(self, i: int, request: bytes = b"") -> socket.socket:
        """Returns once the server has handled the request."""
        s, replies = socket.create_connection((host(i), PORT), 30), b""
        s.sendall(self.HELLO + request + b"PING\r\n")
        while b"pong" not in replies.lower():
            replies += receive(s)
        return s

    def publish(self, publishers: list[socket.socket], sent: list[int], got: list[int]) -> None:
        """Refills each window that is half empty."""
        for k, s in enumerate(publishers):
            if sent[k] - got[k] <= WINDOW // 2:
                end = min(got[k] + WINDOW, self.options.each)
                s.sendall(b"".join(self.PUBLISH % (PAYLOAD, (b"<%d:%08d>" % (k, m)).ljust(PAYLOAD))
                                   for m in range(sent[k], end)))
                sent[k] = end

    def flood(self) -> Figures:
        pids, each = [p.pid for p in self.processes.values()], self.options.each
        with contextlib.ExitStack() as stack:
            ready = stack.enter_context(selectors.DefaultSelector())
            subscribers = [Subscriber() for _ in range(self.n)]
            publishers = [self.connect(k * self.n // PUBLISHERS) for k in range(PUBLISHERS)]
            for i, subscriber in enumerate(subscribers):
                ready.register(stack.enter_context(self.connect(i, self.SUBSCRIBE)),
                               selectors.EVENT_READ, subscriber)
            for s in publishers:
                ready.register(stack.enter_context(s), selectors.EVENT_READ)
            time.sleep(1)  # for NATS to spread the subscriptions
            sent, got = [0] * PUBLISHERS, [0] * PUBLISHERS
            began, before_us = time.monotonic(), cpu_us(pids)
            while min(got) < each:
                self.publish(publishers, sent, got)
                events = ready.select(30)
                if not events:
                    raise Failed("messages were lost")
                for key, _ in events:
                    data = receive(key.fileobj)
                    if key.data is not None:
                        key.data.take(data)
                got = [min(counts) for counts in zip(*(s.counts for s in subscribers))]
            seconds = time.monotonic() - began
            time.sleep(0.5)  # for acknowledgements
            cost_us = (cpu_us(pids) - before_us) / sum(got) / self.n
        with open(f"/proc/{pids[1]}/status") as status:
            return {"CPU per message and node, µs": cost_us,
                    "Messages per second": sum(got) / seconds,
                    "Resident memory of a node, MiB": field(status.read(), "VmRSS") / 1024}


class Nats(Members):
    HELLO, SUBSCRIBE = b'CONNECT {"verbose":false}\r\n', b"SUB news 1\r\n"
    PUBLISH = b"PUB news %d\r\n%s\r\n"

    def start(self, i: int) -> None:
        cert, key, conf = (self.folder / name for name in ("cert.pem", "key.pem", f"{i}.conf"))
        if not cert.exists():
            subprocess.run(["openssl", "req", "-x509", "-nodes", "-subj", "/CN=bench", "-newkey",
                            "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", cert, "-keyout",
                            key, "-addext",
                            "subjectAltName=" + ",".join(f"IP:{host(k)}" for k in range(self.n))],
                           check=True, capture_output=True)
        routes = ", ".join(f'"nats://{host(k)}:{ROUTE_PORT}"' for k in range(i))
        conf.write_text(f"""listen: "{host(i)}:{PORT}"
            cluster {{
                name: bench
                listen: "{host(i)}:{ROUTE_PORT}"
                no_advertise: true
                routes: [{routes}]
                tls {{ cert_file: "{cert}", key_file: "{key}", ca_file: "{cert}", timeout: 30 }}
            }}""")
        self.spawn(i, [self.options.nats, "--config", str(conf)])
        self.wait(lambda: self.answers(i), "nats-server starts")

    def answers(self, i: int) -> bool:
        with self.connect(i):
            return True

    def settle(self) -> None:
        """Waits until every server has its routes to each other server."""
        def count_routes() -> int:
            return subprocess.check_output(
                ["ss", "-Htn", "state", "established", f"dport = :{ROUTE_PORT}"]).count(b"\n")

        version = tuple(map(int, version_of(self.options.nats).split(".")))
        routes = self.n * (self.n - 1) // 2 * (POOLED_ROUTES if version >= POOLED_SINCE else 1)
        self.wait(lambda: count_routes() == routes, "the routes are up")


def receive(s: object) -> bytes:
    assert isinstance(s, socket.socket)
    data = s.recv(1 << 20)
    if not data:
        raise Failed("a server closed a connection")
    return data


def measure(options: argparse.Namespace) -> str:
    def run(kind: type[Members]) -> Figures:
        with scratch() as folder, kind(options, folder) as cluster:
            for i in range(cluster.n):
                cluster.start(i)
            cluster.settle()
            time.sleep(1 if options.tiny else 5)
            return cluster.flood()

    options.each = 300 if options.tiny else 3000
    return alternate({f"hearsay, {options.nodes:,} members": lambda: run(Members),
                      f"NATS {version_of(options.nats)}": lambda: run(Nats)}, options.rounds)
