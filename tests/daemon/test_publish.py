#!/usr/bin/env python3
# test: group=waiting load=35 jobs=quick,asan,tsan-nightly
"""Bursts and long transactions: publishers wait, and every message is answered."""

import time

import lib
from lib import resp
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


class Transactions(lib.Case):
    def publish(self, node, messages):
        """The replies to the queued commands, and to EXEC."""
        with node.client() as client:
            client.send(b"".join([resp.encode("MULTI"),
                                  *(resp.encode("PUBLISH", "c", m) for m in messages),
                                  resp.encode("EXEC")]))
            replies = [resp.read_plain(client.file) for _ in range(len(messages) + 2)]
        return replies[1:-1], replies[-1]

    def test_a_long_transaction_arrives_in_order(self):
        node = self.keep(Node()).start()
        messages = [str(i).ljust(100) for i in range(20000)]
        with node.client() as subscriber:
            subscriber.call("SUBSCRIBE", "c")
            self.assertEqual(self.publish(node, messages)[1], [1] * len(messages))
            self.assertEqual([subscriber.read()[2] for _ in messages], messages)

    def test_a_transaction_beyond_the_clients_memory_fails_and_frees_that_memory(self):
        node = self.keep(Node("--maxmemory-clients", "8mb")).start()
        for _ in range(2):
            queued, result = self.publish(node, ["x" * 100000] * 70)
            self.assertRegex("".join(q for q in queued if q != "QUEUED"), "^OOM.*maxmemory-clients")
            self.assertIn("EXECABORT", result)
            self.assertEqual(self.publish(node, ["x" * 100000] * 50)[1], [0] * 50)


if __name__ == "__main__":
    lib.main()
