#!/usr/bin/env python3
# test: group=waiting load=15 jobs=quick,asan-nightly,tsan
"""With inline-reactor, the owner's thread does the network I/O."""

import os

import lib
from lib import resp
from lib.daemon import Node, meet, run

INLINE = ("--inline-reactor", "yes")


def thread_names(node):
    tasks, names = f"/proc/{node.process.pid}/task", []
    for tid in os.listdir(tasks):
        with open(f"{tasks}/{tid}/comm", encoding="utf-8") as f:
            names.append(f.read().strip())
    return names


class Inline(lib.Case):
    def test_it_has_no_reactor_thread_and_exchanges_messages_with_a_threaded_node(self):
        inline = self.keep(Node(*INLINE)).start()
        threaded = self.keep(Node("--reactors", 1, "--inline-reactor", "no")).start()
        self.assertNotIn("reactor-0", thread_names(inline))
        self.assertIn("reactor-0", thread_names(threaded))
        self.assertIn("Reactors 1 (inline)", inline.read_log())
        nodes = [inline, threaded]
        meet(nodes, lambda: all(n.call("CLUSTER", "NODES").count(" connected") == 2 and
                                "handshake" not in n.call("CLUSTER", "NODES") for n in nodes))
        for publisher, receiver in (nodes, nodes[::-1]):
            with receiver.client() as subscriber:
                subscriber.send(resp.encode("SUBSCRIBE", "news"))
                resp.read_plain(subscriber.file)
                publisher.call("PUBLISH", "news", "hello")
                self.assertEqual(resp.read_plain(subscriber.file), ["message", "news", "hello"])

    def test_a_stop_closes_the_clients_and_saves_the_state(self):
        node = self.keep(Node(*INLINE, "--io-backend", "epoll")).start()
        with node.connect() as client:
            client.sendall(b"CLUSTER ADDSLOTS 77\r\n")
            self.assertEqual(client.recv(100), b"+OK\r\n")
            self.assertEqual(node.stop(), 0)
            self.assertEqual(client.recv(100), b"")
        self.assertIn("connected 77", node.conf())
        self.assertIn("ready to exit", node.read_log())

    def test_several_reactors_are_refused(self):
        for name in ("reactors", "io-threads"):
            code, _, error = run(*INLINE, f"--{name}", "2")
            self.assertEqual(code, 1)
            self.assertIn(f"inline-reactor yes runs one reactor, but {name} is 2", error)


if __name__ == "__main__":
    lib.main()
