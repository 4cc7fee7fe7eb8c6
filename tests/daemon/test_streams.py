#!/usr/bin/env python3
"""The guarantee of PUBLISH and the bound on clients' memory, with real processes."""

import re
import signal
import socket
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from daemon import Node

PATIENCE_S = 90
LARGE = 1000 * 1000


def command(*words):
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


def counter(node, name):
    return int(node.call("INFO", "hearsay").split(f"{name}:")[1].split()[0])


class Subscriber(threading.Thread):
    """Collects the numbers of messages, and the +missed events."""

    def __init__(self, sock):
        super().__init__(daemon=True)
        self.numbers, self.missed, self.file = [], [], sock.makefile("rb")
        sock.sendall(command(b"SUBSCRIBE", b"c", b"__hearsay__:+missed"))
        while self.file.readline() not in (b":2\r\n", b""):
            pass
        self.start()

    def run(self):
        with self.file:
            for line in self.file:
                if line.startswith(b"#"):
                    self.numbers.append(int(line[1:9]))
                elif event := re.search(rb"node=(\S+) n=(\d+)", line):
                    self.missed.append((event[1].decode(), int(event[2])))


class Case(unittest.TestCase):
    def wait(self, condition):
        end = time.monotonic() + PATIENCE_S
        while not condition():
            self.assertLess(time.monotonic(), end)
            time.sleep(0.05)

    def node(self, *args):
        node = Node("--enable-debug-command", "local", *args)
        self.addCleanup(node.close)
        return node.start()

    def connect(self, node):
        sock = socket.create_connection(("127.0.0.1", node.port), timeout=PATIENCE_S)
        self.addCleanup(sock.close)
        return sock

    def publish(self, node, numbers, size=0, channel=b"c"):
        sock = self.connect(node)
        for number in numbers:
            sock.sendall(command(b"PUBLISH", channel, b"#%08d" % number + b"." * size))
            self.assertEqual(sock.recv(100)[:1], b":")


class Guarantee(Case):
    def setUp(self):
        self.nodes = [self.node("--reactors", n) for n in (1, 2, 1)]
        bus = re.search(r"@(\d+)", self.nodes[0].call("CLUSTER", "NODES"))[1]
        for node in self.nodes[1:]:
            node.call("CLUSTER", "MEET", "127.0.0.1", self.nodes[0].port, bus)
        self.wait(lambda: all(len(re.findall("master.* connected", n.call("CLUSTER", "NODES"))) == 3
                              for n in self.nodes))
        self.subscribers = [Subscriber(self.connect(node)) for node in self.nodes[1:]]

    def test_reset_links_and_a_clean_stop_lose_nothing(self):
        for first in range(0, 100, 20):
            self.nodes[0].call("DEBUG", "CLUSTERLINK", "KILL", "ALL", "ALL")
            self.publish(self.nodes[0], range(first, first + 20), 20000)
        self.assertEqual(self.nodes[0].stop(), 0)
        for subscriber in self.subscribers:
            self.wait(lambda: len(subscriber.numbers) >= 100)
            self.assertEqual(subscriber.numbers, list(range(100)))

    def test_a_stalled_node_reports_exactly_what_it_has_missed(self):
        stalled = self.subscribers[1]
        self.nodes[2].process.send_signal(signal.SIGSTOP)
        self.publish(self.nodes[0], range(48), LARGE)
        self.nodes[2].process.send_signal(signal.SIGCONT)
        self.wait(lambda: len(stalled.numbers) + sum(n for _, n in stalled.missed) == 48)
        self.assertEqual({node for node, _ in stalled.missed},
                         {self.nodes[0].call("CLUSTER", "MYID")})
        self.assertEqual(stalled.numbers, sorted(set(stalled.numbers)))
        self.assertEqual(stalled.numbers[-1], 47)


class ClientMemory(Case):
    def test_an_oversized_argument_is_refused_from_its_length(self):
        node = self.node()
        node.call("CONFIG", "SET", "client-query-buffer-limit", "1mb", "maxmemory-clients", "5%")
        self.publish(node, [0], LARGE)
        sock = self.connect(node)
        sock.sendall(b"*2\r\n$4\r\nECHO\r\n$1048577\r\n")
        self.assertIn(b"client-query-buffer-limit", sock.recv(200))

    def test_subscribers_that_do_not_read_are_evicted_and_a_reader_stays(self):
        node = self.node("--maxmemory-clients", "8mb", "--reactors", 2)
        reader = Subscriber(self.connect(node))
        for k in range(3):
            sock = self.connect(node)
            sock.sendall(command(b"SUBSCRIBE", b"%d" % k))
            sock.recv(100)
            self.publish(node, range(250), LARGE // 10, b"%d" % k)
            self.publish(node, [k])
        self.wait(lambda: reader.numbers == [0, 1, 2])
        self.assertEqual(counter(node, "net_clients_evicted"), 3)
        self.wait(lambda: counter(node, "net_client_bytes_now") < 100000)

    def test_subscribers_share_one_copy_of_a_large_message(self):
        node = self.node("--maxmemory-clients", "8mb", "--reactors", 1)
        readers = [Subscriber(self.connect(node)) for _ in range(30)]
        self.publish(node, [7], LARGE)
        self.wait(lambda: all(reader.numbers == [7] for reader in readers))

    def test_large_publishers_wait_instead_of_being_evicted(self):
        node = self.node("--reactors", 1)
        self.connect(node).sendall(b"DEBUG SLEEP 1\r\n")
        with ThreadPoolExecutor(80) as pool:
            list(pool.map(lambda k: self.publish(node, [k], LARGE), range(80)))
        self.assertEqual(counter(node, "net_clients_evicted"), 0)


if __name__ == "__main__":
    unittest.main()
