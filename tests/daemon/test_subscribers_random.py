#!/usr/bin/env python3
# test: group=waiting load=100 jobs=nightly,asan,tsan
"""Random subscribers and publishers on real sockets.

Every prompt client stays connected, and gets each message once per subscription and in order. A
slow client gets a prefix of its messages. Memory stays within its bound, and returns to zero.
HS_SEED is the first seed, and HS_SEEDS their number. HS_CLIENTS is the highest number of clients.
"""
import collections
import fnmatch
import os
import random
import re
import resource
import selectors
import socket
import ssl

import lib
from lib import certs
from lib.daemon import Node, free_port
from lib.resp import encode

FIRST_SEED, SEEDS = int(os.environ.get("HS_SEED", 1)), int(os.environ.get("HS_SEEDS", 4))
CLIENTS = int(os.environ.get("HS_CLIENTS", 300))
MIB = 1 << 20
SIZES = (0, 5, 100, 200, 1000, 3000, 40_000, 300_000, 1_046_300)
PATTERNS = ("*[0-9]", "c*", "c1*", "c?", "c[02468]", "none*")
FILLER = random.Random(0).randbytes(2 * MIB)
ROUNDS = 8
REPLY = re.compile(rb":\d+\r\n")
PUSH = re.compile(rb"([*>])(?:3\r\n\$[78]\r\ns?message|4\r\n\$8\r\npmessage\r\n\$\d+\r\n(\S+))"
                  rb"\r\n\$\d+\r\n(\S+)\r\n\$(\d+)\r\n")
WOULD_BLOCK = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)


class Client:
    """Checks its input against `expected`, which has a queue of messages for each publisher."""

    def __init__(self, sock, protocol, commands):
        self.sock, self.protocol, self.commands = sock, protocol, commands
        self.expected = collections.defaultdict(collections.deque)
        self.input, self.output, self.matched = bytearray(), bytearray(), set()
        self.owed, self.is_closed = 0, False
        hello = [("HELLO", 3)] * (protocol == 3)
        sock.sendall(b"".join(encode(*words) for words in (*hello, *commands, ("PING", "ready"))))
        greeting = b""
        while not greeting.endswith(b"ready\r\n"):
            more = sock.recv(MIB)
            assert more, greeting
            greeting += more
        sock.setblocking(False)

    def subscriptions(self, channel):
        """The patterns that match, and None for the channel itself."""
        return {name.encode() if verb == "PSUBSCRIBE" else None for verb, name in self.commands
                if fnmatch.fnmatchcase(channel, name)
                and (verb == "SSUBSCRIBE") == ("s" in channel)}

    def write(self):
        try:
            del self.output[:self.sock.send(self.output[:MIB])]
        except WOULD_BLOCK:
            pass

    def read(self):
        try:
            while more := self.sock.recv(MIB // 8):
                self.input += more
            self.is_closed = True
        except WOULD_BLOCK:
            pass
        except (ConnectionError, ssl.SSLError):
            self.is_closed = True
        at = 0
        while end := self.take(at):
            at = end
        del self.input[:at]

    def take(self, at):
        """Returns the end of the item that starts there, or None if the item is incomplete."""
        if reply := REPLY.match(self.input, at):
            self.owed -= 1
            return reply.end()
        push = PUSH.match(self.input, at)
        assert push or len(self.input) - at < 100, self.input[at:at + 100]
        if not push or (end := push.end() + int(push[4]) + 2) > len(self.input):
            return None
        queue = self.expected[self.input[push.end()]]
        channel, payload, subscriptions = queue[0]
        assert push[1] == (b">" if self.protocol == 3 else b"*")
        assert push[3] == channel and self.input[push.end():end] == payload + b"\r\n"
        assert push[2] in subscriptions - self.matched
        self.matched.add(push[2])
        if self.matched == subscriptions:
            self.matched.clear()
            queue.popleft()
            self.owed -= 1
        return end


class RandomSubscribers(lib.Case):
    patience_s = 60

    def start_node(self, seed):
        draw = self.draw
        authority = certs.Authority(self.directory() / "ca")
        files = certs.directives(authority, authority.sign("node"))
        self.tls, self.tls_port = authority.context(), free_port()
        self.tls_share = draw.choice((0, 0.1, 1))
        self.reactors = (8, 1, 15, draw.randint(2, 64))[seed % 4]
        self.limit = draw.choice((8, 8, 40)) * MIB
        self.node = self.keep(Node(
            "--reactors", self.reactors, "--io-backend", draw.choice(("auto", "epoll")),
            "--maxmemory-clients", self.limit, "--cluster-nodes-max", 100,
            "--tls-port", self.tls_port, "--tls-auth-clients", "no",
            *(word for name, path in files.items() for word in (f"--{name}", path)))).start()
        self.node.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        self.wait(lambda: "cluster_state:ok" in self.node.call("CLUSTER", "INFO"))

    def connect(self, commands, buffer):
        sock, is_tls = socket.socket(), self.draw.random() < self.tls_share
        sock.settimeout(self.patience_s)
        if buffer:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer)
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)  # a small send buffer
        sock.connect(("127.0.0.1", self.tls_port if is_tls else self.node.port))
        sock = self.enterContext(self.tls.wrap_socket(sock) if is_tls else sock)
        return Client(sock, self.draw.choice((2, 3)), commands)

    def subscriber(self, *own):
        draw = self.draw
        channels = draw.sample(self.channels, min(draw.choice((0, 1, 1, 8)), len(self.channels)))
        patterns = draw.sample(PATTERNS, draw.choice((0, 0, 0, 1, 3)))
        return self.connect(
            [("SSUBSCRIBE" if "s" in name else "SUBSCRIBE", name) for name in (*channels, *own)]
            + [("PSUBSCRIBE", pattern) for pattern in patterns],
            16384 if own else draw.choice((0, 65536)))

    def counter(self, name):
        return int(re.search(rf"\b{name}:(\d+)", self.node.call("INFO", "hearsay"))[1])

    def burst(self, publishers, audiences, channels, sizes):
        """Queues what the prompt clients can read within a fraction of a second."""
        draw, room, work = self.draw, self.limit // 4, 30 * MIB
        while True:
            channel = draw.choice(channels)
            number, size = draw.randrange(len(publishers)), draw.choice(sizes)
            for _ in range(draw.choice((1, 1, 10, 300))):
                if room < 0 or work < 0:
                    return
                start = draw.randrange(MIB)
                payload = bytes([number]) + FILLER[start:start + size]
                publishers[number].output += encode("SPUBLISH" if "s" in channel else "PUBLISH",
                                                    channel, payload)
                publishers[number].owed += 1
                room -= size + 1000
                for client, subscriptions in audiences[channel]:
                    client.expected[number].append((channel.encode(), payload, subscriptions))
                    client.owed += 1
                    work -= (size + 4000) * len(subscriptions) * (client not in self.slow)

    def serve(self, clients):
        """Runs until each client has all that it is owed, or is closed."""
        def turn():
            for client in writers:
                client.write()
            for key, _ in selector.select(0.01):
                key.data.read()
                if key.data.is_closed or key.data.owed == 0:
                    selector.unregister(key.fileobj)
            self.peak = max(self.peak, self.counter("net_client_bytes_now"))
            return not selector.get_map()

        writers = [client for client in clients if client.output]
        with selectors.DefaultSelector() as selector:
            for client in clients:
                if client.owed and not client.is_closed:
                    selector.register(client.sock, selectors.EVENT_READ, client)
            lib.wait_until(turn, self.patience_s, self.node.log_tail, pause_s=0)

    def run_seed(self, seed):
        draw = self.draw = random.Random(seed)
        self.peak = 0
        self.start_node(seed)
        self.channels = [f"{draw.choice('cccs')}{i}" for i in range(draw.choice((1, 4, 100)))]
        prompt = [self.subscriber() for _ in range(max(2, CLIENTS // (50, 1, 5)[seed % 3]))]
        slow = [self.subscriber("x") for _ in range(draw.choice((0, 2, 20)))]
        self.slow = set(slow)
        prompt.append(self.connect([], 0))
        publishers = [c for c in prompt if c.protocol == 3 or not c.commands]
        publishers = publishers[:draw.choice((1, 4, 250))]
        audiences = {name: [(c, found) for c in prompt + slow if (found := c.subscriptions(name))]
                     for name in (*self.channels, "x")}
        for _ in range(ROUNDS):
            self.burst(publishers, audiences, [*audiences], draw.sample(SIZES, draw.randint(1, 3)))
            self.serve(prompt)
            self.assertFalse(any(client.is_closed for client in prompt), self.node.log_tail())
            for client in slow[::2]:  # the others never read
                client.read()
        for _ in range(5 if slow else 0):  # more than the limit, mostly for the slow clients
            self.burst(publishers, audiences, ["x"], SIZES[-3:])
            self.serve(prompt)
        self.serve(slow)
        self.wait(lambda: self.counter("net_client_bytes_now") < 4096)
        for client in prompt:
            client.read()
            self.assertEqual((client.owed, client.input, client.is_closed), (0, b"", False))
        self.assertLess(self.peak, self.limit + 4 * MIB)
        self.assertEqual(self.counter("owner_publishes_lost"), 0)
        print(f"seed {seed}: {len(prompt)} prompt clients, {self.reactors} reactors, a peak of "
              f"{self.peak >> 20} of {self.limit >> 20} MiB, "
              f"{sum(c.is_closed for c in slow)} of {len(slow)} slow clients closed", flush=True)
        self.assertEqual(self.node.stop(), 0)


for each in range(FIRST_SEED, FIRST_SEED + SEEDS):
    setattr(RandomSubscribers, f"test_seed_{each}", lambda self, seed=each: self.run_seed(seed))

if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, resource.getrlimit(resource.RLIMIT_NOFILE)[1:] * 2)
    lib.main()
