#!/usr/bin/env python3
# test: group=alone jobs=rest,asan-nightly,tsan-nightly
"""A node, or one thread of it, stands still for longer than the node timeout. It
is replaced or suspected meanwhile, accuses nobody afterwards, and finds back."""

import re
import resource
import socket
import time
import unittest

import lib
from lib import resp
from lib.daemon import Node, StoppedThread, meet

TIMEOUT_S = 2  # a link is made anew when its peer is late by half of it
STILL_S = 2.5 * TIMEOUT_S
PATIENCE_S = 30


def allow_many_files():
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    return most


def flags_of(node):
    """id -> flags, as this node sees them."""
    return {f[0]: f[2] for f in map(str.split, node.call("cluster", "nodes").splitlines())}


def info(node, section):
    return dict(line.split(":", 1) for line in node.call("INFO", section).splitlines()
                if ":" in line)


class Stall(lib.Case):
    def setUp(self):
        self.nodes = [Node("--reactors", 2, "--cluster-node-timeout", TIMEOUT_S * 1000)
                      for _ in range(3)]
        for node in self.nodes:
            self.keep(node)
            node.start()
            node.id = node.call("cluster", "myid")
        slots = ((0, 5460), (5461, 10922), (10923, 16383))
        for epoch, (node, (a, b)) in enumerate(zip(self.nodes, slots), start=1):
            self.assertEqual(node.call("cluster", "addslotsrange", a, b), "OK")
            # Epochs that collide are mended in any order; the first has the lowest here.
            self.assertEqual(node.call("cluster", "set-config-epoch", epoch), "OK")
        meet(self.nodes, self.all_well)
        self.wait(lambda: {epoch_of(n) for n in self.nodes} == {3}, what="all know the epochs")

    def all_well(self):
        return all("cluster_state:ok" in n.call("cluster", "info") and len(flags_of(n)) == 3 and
                   not any("fail" in f or "handshake" in f for f in flags_of(n).values()) and
                   "disconnected" not in n.call("cluster", "nodes") for n in self.nodes)

    def held_for_failed(self, node):
        me = node.id
        return all("fail" in flags_of(n)[me] and "fail?" not in flags_of(n)[me]
                   for n in self.nodes if n is not node)

    def assert_accuses_nobody(self, node, before):
        """None of the others was ever suspected by it, nor held for failed by anybody."""
        self.wait(self.all_well, what="all is well again")
        self.assertEqual(info(node, "hearsay")["core_pfail"], before, node.read_log())
        for other in self.nodes:
            for third in self.nodes:
                if third is not node:
                    self.assertNotIn(f"Marking node {third.id}", other.read_log())

    def waits_for_all(self, node):
        """Has it asked each of the others something that was not answered? It is told to
        ask soon, and what it is told has its view made anew."""
        self.assertEqual(node.call("config", "set", "cluster-ping-interval", 100), "OK")
        lines = [line.split() for line in node.call("cluster", "nodes").splitlines()]
        return all(int(f[4]) > 0 for f in lines if f[0] != node.id)

    def test_a_stopped_process_accuses_nobody_when_it_goes_on(self):
        """Not even those whose answers are overdue by then, as they came while it stood still."""
        node, *others = self.nodes
        before = info(node, "hearsay")["core_pfail"]
        for other in others:
            other.pause()
        try:
            self.wait(lambda: self.waits_for_all(node), what="it has asked both")
            node.pause()
        finally:
            for other in others:
                other.resume()
        try:
            self.wait(lambda: self.held_for_failed(node), what="the others fail it")
        finally:
            with StoppedThread(node, "reactor-0"):  # the owner looks before they are read
                node.resume()
                time.sleep(0.1)
        self.assert_accuses_nobody(node, before)
        self.assertNotEqual(info(node, "hearsay")["core_resumed"], "0")

    def test_an_owner_that_stands_still_is_failed_and_finds_back(self):
        node = self.nodes[0]
        before = info(node, "hearsay")["core_pfail"]
        with StoppedThread(node, "owner"):
            self.wait(lambda: self.held_for_failed(node), what="the others fail it")
            self.assertEqual(node.call("PING"), "PONG")  # the reactors go on
            self.assertIn(node.id, node.call("cluster", "nodes"))
        self.assert_accuses_nobody(node, before)

    def stall_reactor(self, reactor):
        """One stall per test, because a node counts two stalls without a tick between as one."""
        node = self.nodes[0]
        before = info(node, "hearsay")["core_pfail"]
        resumed = int(info(node, "hearsay")["core_resumed"])
        clients = [socket.create_connection(("127.0.0.1", node.port), timeout=PATIENCE_S)
                   for _ in range(16)]
        with StoppedThread(node, reactor):
            for c in clients:
                c.sendall(b"PING\r\n" * 1000)
            time.sleep(STILL_S)
        for c in clients:
            with c, c.makefile("rb") as f:
                self.assertEqual({resp.read_plain(f) for _ in range(1000)}, {"PONG"})
        self.assert_accuses_nobody(node, before)
        self.assertGreater(int(info(node, "hearsay")["core_resumed"]), resumed)

    def test_a_reactor_that_stands_still_accuses_nobody_and_loses_nothing_clients_asked(self):
        self.stall_reactor("reactor-0")

    def test_a_stall_of_the_second_reactor_is_as_harmless(self):
        self.stall_reactor("reactor-1")

    def test_without_its_store_a_node_answers_and_what_must_be_saved_waits(self):
        node = self.nodes[0]
        with StoppedThread(node, "store"):
            with socket.create_connection(("127.0.0.1", node.port),
                                          timeout=PATIENCE_S) as s:
                s.sendall(b"CLUSTER BUMPEPOCH\r\n")
                time.sleep(STILL_S)
                self.assertEqual(node.call("PING"), "PONG")
                for n in self.nodes:
                    self.assertFalse(any("fail" in f for f in flags_of(n).values()))
                before = {epoch_of(n) for n in self.nodes[1:]}
                self.assertEqual(before, {3})  # nobody was told of what is not on disk
        self.wait(self.all_well, what="all is well again")
        self.wait(lambda: {epoch_of(n) for n in self.nodes} == {4}, what="all know the new epoch")


class Crowd(lib.Case):
    """More than a reactor's ring has room for. Linux 6.18 hands over a few at a time, so that
    none is kept back here; tests/net/net_overflow.c has a ring small enough for that."""
    CLIENTS_N = 4500

    @unittest.skipIf(allow_many_files() < 4 * CLIENTS_N, "needs 18,000 descriptors")
    def test_thousands_that_ask_while_a_reactor_stands_still_are_all_answered(self):
        node = self.keep(Node("--reactors", 1, "--inline-reactor", "no").start())
        clients = [socket.create_connection(("127.0.0.1", node.port), timeout=PATIENCE_S)
                   for _ in range(self.CLIENTS_N)]
        with StoppedThread(node, "reactor-0"):
            for c in clients:
                c.sendall(b"PING\r\n")
        for c in clients:
            with c:
                self.assertEqual(c.recv(100), b"+PONG\r\n")


class Busy(lib.Case):
    """Clients that ask for seconds of work at once. What was done is counted, not timed."""
    CLIENTS_N, COMMANDS_N = 40, 50
    # A client's slice is a time, so the count depends on the machine unless one command outlasts
    # the slice. This command takes 1.3 ms on a 2.6 GHz Xeon, and a slice is 1 ms.
    COMMAND = b"COMMAND INFO" + b" cluster" * 100 + b"\r\n"
    DONE_S = 150  # half a minute of CPU under a sanitizer

    def test_clients_that_pipeline_much_leave_others_their_turn(self):
        node = self.keep(Node("--reactors", 1, "--inline-reactor", "no").start())
        busy = [socket.create_connection(("127.0.0.1", node.port), timeout=self.DONE_S)
                for _ in range(self.CLIENTS_N)]
        with socket.create_connection(("127.0.0.1", node.port), timeout=self.DONE_S) as s, \
                s.makefile("rb") as replies:
            with StoppedThread(node, "reactor-0"):
                for c in busy:
                    c.sendall(b"CLIENT REPLY OFF\r\n" + self.COMMAND * self.COMMANDS_N +
                              b"CLIENT REPLY ON\r\n")
                s.sendall(b"INFO commandstats\r\n")
            stats = resp.read_plain(replies)
        done = re.search(r"cmdstat_command\|info:calls=(\d+)", stats)
        self.assertLess(int(done[1]) if done else 0, self.CLIENTS_N * self.COMMANDS_N / 10)
        for c in busy:
            with c:
                self.assertEqual(c.recv(100), b"+OK\r\n")
        self.assertIn(f"cmdstat_command|info:calls={self.CLIENTS_N * self.COMMANDS_N},",
                      node.call("INFO", "commandstats"))


def epoch_of(node):
    for line in node.call("cluster", "info").splitlines():
        if line.startswith("cluster_current_epoch:"):
            return int(line.split(":")[1])
    raise LookupError("cluster_current_epoch")


if __name__ == "__main__":
    lib.main(side_by_side=2)
