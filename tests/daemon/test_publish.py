#!/usr/bin/env python3
# test: group=waiting load=35 jobs=quick,asan,tsan-nightly
"""A burst exceeds a reactor's rings: publishers wait, and every message is answered."""

import time

import lib
from lib.daemon import Node

CLIENTS, MESSAGES, ROUNDS = 256, 64, 5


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


class Burst(lib.Case):
    def burst(self, *flags, wakes_reactor):
        """Returns the node after all clients have published during stalls of its owner."""
        node = self.keep(Node("--reactors", 1, "--enable-debug-command", "local", *flags))
        node.start()
        clients = [node.connect() for _ in range(CLIENTS + 3)]
        for sock in clients:
            self.addCleanup(sock.close)
        subscriber, operator, awake = clients.pop(), clients.pop(), clients.pop()
        subscriber.sendall(b"SUBSCRIBE other\r\n")
        subscriber.recv(100)
        for _ in range(ROUNDS):
            operator.sendall(b"DEBUG SLEEP 0.3\r\n")
            time.sleep(0.02)
            for sock in clients:
                sock.sendall(b"PUBLISH a b\r\n" * MESSAGES)
            for _ in lib.during(0.35 if wakes_reactor else 0):
                awake.sendall(b"PING\r\n")
                awake.recv(100)
            for sock in clients:
                self.assertEqual(answers(sock, MESSAGES), b":0\r\n" * MESSAGES)
            self.assertEqual(answers(operator, 1), b"+OK\r\n")
        return node

    def test_publishers_wait_for_a_sleeping_reactor(self):
        # The owner wakes the reactor only after its iteration, so the burst piles up in the ring.
        node = self.burst("--inline-reactor", "no", wakes_reactor=False)
        self.assertGreater(counter(node, "held"), 0)
        self.assertEqual(counter(node, "lost"), 0)

    def test_the_smallest_rings_lose_nothing(self):
        # Only a reactor that runs beside the owner can fill the return ring. The scheduler decides
        # that, so check_owner_batch.c proves the ring's limit.
        node = self.burst("--cluster-nodes-max", 16, "--maxclients", 300, wakes_reactor=True)
        self.assertEqual(counter(node, "lost"), 0)


if __name__ == "__main__":
    lib.main()
