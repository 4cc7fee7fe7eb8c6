#!/usr/bin/env python3
# test: group=waiting load=30 jobs=quick,asan-nightly,tsan-nightly
"""The guarantee of PUBLISH and the bound on clients' memory, with real processes."""

import contextlib
import re
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import lib
from lib.daemon import Node
from lib.resp import encode

PATIENCE_S = 90
LARGE = 1000 * 1000


def counter(node, name):
    return int(node.call("INFO", "hearsay").split(f"{name}:")[1].split()[0])


class Subscriber(threading.Thread):
    """Collects the numbers of messages, and the +missed events."""

    def __init__(self, sock):
        super().__init__(daemon=True)
        self.numbers, self.missed, self.file = [], [], sock.makefile("rb")
        sock.sendall(encode(b"SUBSCRIBE", b"c", b"__hearsay__:+missed"))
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


class StreamsCase(lib.Case):
    patience_s = PATIENCE_S

    def node(self, *args):
        return self.keep(Node("--enable-debug-command", "local", *args)).start()

    def connect(self, node):
        sock = socket.create_connection(("127.0.0.1", node.port), timeout=PATIENCE_S)
        self.addCleanup(sock.close)
        return sock

    def publish(self, node, numbers, size=0, channel=b"c"):
        sock = self.connect(node)
        for number in numbers:
            sock.sendall(encode(b"PUBLISH", channel, b"#%08d" % number + b"." * size))
            self.assertEqual(sock.recv(100)[:1], b":")


class Guarantee(StreamsCase):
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
        self.nodes[2].pause()
        self.publish(self.nodes[0], range(48), LARGE)
        self.nodes[2].resume()
        self.wait(lambda: len(stalled.numbers) + sum(n for _, n in stalled.missed) == 48)
        self.assertEqual({node for node, _ in stalled.missed},
                         {self.nodes[0].call("CLUSTER", "MYID")})
        self.assertEqual(stalled.numbers, sorted(set(stalled.numbers)))
        self.assertEqual(stalled.numbers[-1], 47)

    def test_a_loss_is_reported_after_all_other_nodes_have_restarted_at_once(self):
        self.nodes[2].call("DEBUG", "DROP-CLUSTER-PACKET-FILTER", -2)
        self.publish(self.nodes[0], range(10))
        for node in self.nodes[:2]:
            self.assertEqual(node.stop(), 0)
        for node in self.nodes[:2]:
            node.start()
        self.nodes[2].call("DEBUG", "DROP-CLUSTER-PACKET-FILTER", -1)
        self.nodes[2].call("DEBUG", "CLUSTERLINK", "KILL", "ALL", "ALL")
        self.wait(lambda: self.subscribers[1].missed)
        self.assertEqual(self.subscribers[1].missed, [(self.nodes[0].call("CLUSTER", "MYID"), 10)])


class ClientMemory(StreamsCase):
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
            sock.sendall(encode(b"SUBSCRIBE", b"%d" % k))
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

    def test_many_pipelining_publishers_wait_in_their_sockets(self):
        def pipeline(sock):
            sock.sendall(encode(b"PUBLISH", b"c", b"." * 60000) * 3)
            with sock.makefile("rb") as replies:
                return replies.read(12)

        node = self.node("--maxmemory-clients", "24mb", "--reactors", 1)
        socks = [self.connect(node) for _ in range(400)]
        self.connect(node).sendall(b"DEBUG SLEEP 1\r\n")
        with ThreadPoolExecutor(len(socks)) as pool:
            self.assertEqual(set(pool.map(pipeline, socks)), {b":0\r\n" * 3})

    def upload(self, node, sent):
        """Sends a part of a large PUBLISH. Returns the socket and the rest."""
        sock, data = self.connect(node), encode(b"PUBLISH", b"c", b"." * LARGE)
        sock.sendall(data[:sent])
        return sock, data[sent:]

    def test_stalled_uploads_do_not_block_a_large_publish(self):
        node = self.node("--reactors", 1)
        uploads = [self.upload(node, 600000) for _ in range(30)]
        self.publish(node, range(3), LARGE)
        for sock, rest in uploads:
            sock.sendall(rest)
            self.assertEqual(sock.recv(100), b":0\r\n")

    def test_a_stalled_upload_is_closed_when_memory_is_nearly_full(self):
        node = self.node("--maxmemory-clients", "8mb", "--reactors", 1)
        for n in range(1, 7):
            self.upload(node, 980000)
            self.wait(lambda: counter(node, "net_client_bytes_now") >= n * 980000)
        sock, rest = self.upload(node, 500000)

        def trickle():
            with contextlib.suppress(OSError):
                sock.send(rest[:1])
            return counter(node, "net_clients_evicted") == 1
        self.wait(trickle)


if __name__ == "__main__":
    lib.main()
