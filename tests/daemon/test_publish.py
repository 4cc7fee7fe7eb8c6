#!/usr/bin/env python3
"""More is published at once than a reactor has room to give back: publishers wait,
all are answered, and the node goes on."""

import socket
import time
import unittest

from daemon import Node

CLIENTS, MESSAGES, ROUNDS = 256, 64, 10
PATIENCE_S = 30


def connect(node):
    sock = socket.create_connection(("127.0.0.1", node.port), timeout=PATIENCE_S)
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return sock


def answers(sock, n):
    """Reads n replies of a line each."""
    got = b""
    while got.count(b"\n") < n:
        part = sock.recv(65536)
        if not part:
            raise AssertionError("the connection was closed")
        got += part
    return got


def counter(node, name):
    return int(node.call("INFO", "hearsay").split(f"owner_publishes_{name}:")[1].split()[0])


class Burst(unittest.TestCase):
    def test_all_publish_while_the_owner_stands_still(self):
        # As small as a node's tables get, so that the bound is near.
        node = Node("--reactors", 1, "--cluster-nodes-max", 16, "--maxclients", 300,
                    "--enable-debug-command", "local")
        self.addCleanup(node.close)
        node.start()
        clients = [connect(node) for _ in range(CLIENTS + 3)]
        for sock in clients:
            self.addCleanup(sock.close)
        subscriber, operator, awake = clients.pop(), clients.pop(), clients.pop()
        subscriber.sendall(b"SUBSCRIBE other\r\n")
        subscriber.recv(100)
        # A burst reaches the bound only if owner and reactor run at the same moment.
        rounds, deadline = 0, time.monotonic() + PATIENCE_S
        while rounds < ROUNDS or (counter(node, "held") == 0 and time.monotonic() < deadline):
            rounds += 1
            operator.sendall(b"DEBUG SLEEP 0.3\r\n")
            time.sleep(0.02)
            for sock in clients:
                sock.sendall(b"PUBLISH a b\r\n" * MESSAGES)
            end = time.monotonic() + 0.35
            while time.monotonic() < end:  # a reactor that is awake gives back at once
                awake.sendall(b"PING\r\n")
                awake.recv(100)
            for sock in clients:
                self.assertEqual(answers(sock, MESSAGES), b":0\r\n" * MESSAGES)
            self.assertEqual(answers(operator, 1), b"+OK\r\n")
        self.assertGreater(counter(node, "held"), 0)
        self.assertEqual(counter(node, "lost"), 0)


if __name__ == "__main__":
    unittest.main()
