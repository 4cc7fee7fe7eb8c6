#!/usr/bin/env python3
# test: group=alone jobs=rest,asan,tsan-nightly
# may skip: a sanitizer needs the whole address space
"""A machine without memory or descriptors: a start says what is missing and ends
with 2; a running node goes on with what it has, says so, and recovers."""

import contextlib
import os
import resource
import select
import socket
import time
import unittest

import lib
from lib import daemon
from lib import resp
from lib.daemon import Node, with_limit

PATIENCE_S = 30
ENOUGH_MB = 576  # of address space for two reactors; they need between 528 and 544 MB
SIZES = "--cluster-nodes-max", 7400, "--maxclients", 5000  # the defaults follow `ulimit -Hn`


class Starts(lib.Case):
    @unittest.skipIf(lib.SANITIZED, "a sanitizer needs the whole address space")
    def test_whatever_the_limit_a_start_succeeds_or_says_what_is_missing(self):
        refused = 0
        for megabytes in (32, 40, 48, 56, 64, 96, 128, 160, 192, 256,
                          *range(296, 344, 8), 360, 384, 512, ENOUGH_MB):
            node = Node("--reactors", 2, *SIZES, preexec_fn=with_limit(
                resource.RLIMIT_AS, megabytes << 20))
            try:
                node.start()
            except RuntimeError as e:
                refused += 1
                self.assertLess(megabytes, ENOUGH_MB, e)
                self.assertRegex(str(e), r"^ended with 2: ", f"{megabytes} MB")
                self.assertRegex(str(e), r"(?i)memory|thread|load", f"{megabytes} MB")
            else:
                self.assertEqual(node.call("PING"), "PONG")
                self.assertEqual(node.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383), "OK")
                self.assertEqual(node.stop(), 0, node.read_log())
            finally:
                node.close()
        self.assertGreater(refused, 0)


class Running(lib.Case):
    def pair(self):
        nodes = [Node() for _ in range(2)]
        for node in nodes:
            self.keep(node)
            node.start()
        daemon.meet(nodes, lambda: all(map(connected, nodes)))
        return nodes

    def send_until_refused(self, hoard, node, size):
        """A refusal that is slow to come still ends it."""
        answers = select.poll()

        def is_refused():
            s = send_half_a_request(hoard, node, size)
            if s is None:
                return True
            answers.register(s, select.POLLIN)
            return answers.poll(20)
        lib.wait_until(is_refused, PATIENCE_S, f"{size} bytes are too much", pause_s=0)

    @unittest.skipIf(lib.SANITIZED, "a sanitizer needs the whole address space")
    def test_without_memory_it_keeps_its_links_refuses_clients_and_recovers(self):
        a, b = self.pair()
        had = resource.prlimit(a.process.pid, resource.RLIMIT_AS)
        resource.prlimit(a.process.pid, resource.RLIMIT_AS, (address_space(a.process.pid), had[1]))
        with contextlib.ExitStack() as hoard:
            for size in (8 << 20 >> i for i in range(12)):  # until 4 KiB are too much
                self.send_until_refused(hoard, a, size)
            time.sleep(3)  # longer than the node timeout
            self.assertNotIn("fail", b.call("cluster", "nodes"))
        self.wait(lambda: answers(a), what="memory that clients had is there for others")
        self.assertNotIn("fail", a.call("cluster", "nodes"))
        self.assertEqual(a.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383), "OK")
        self.wait(lambda: "0-16383" in a.conf(), what="the slots are saved")
        self.assertEqual(a.stop(), 0)

    def test_without_descriptors_it_keeps_its_links_and_recovers(self):
        a, b = self.pair()
        known = socket.create_connection(("127.0.0.1", a.port), timeout=PATIENCE_S)
        self.addCleanup(known.close)
        self.assertEqual(ask(known, "PING"), "PONG")
        had = resource.prlimit(a.process.pid, resource.RLIMIT_NOFILE)
        free = first_free(a.process.pid)
        resource.prlimit(a.process.pid, resource.RLIMIT_NOFILE, (free, had[1]))
        try:
            self.assertEqual(ask(known, "CLUSTER ADDSLOTSRANGE 0 16383"), "OK")
            self.wait(lambda: value(known, "hearsay_save_failures") > 0, what="a save is refused")
            time.sleep(3)  # longer than the node timeout
            self.assertNotIn("fail", ask(known, "CLUSTER NODES"))
            self.assertNotIn("fail", b.call("cluster", "nodes"))
        finally:
            resource.prlimit(a.process.pid, resource.RLIMIT_NOFILE, had)
        self.assertEqual(a.call("PING"), "PONG")
        self.wait(lambda: "0-16383" in a.conf(), what="the slots are saved")
        self.assertIn("Too many open files", a.read_log())
        self.assertLess(len(a.read_log().splitlines()), 60, a.read_log())

    def test_strangers_on_the_bus_leave_descriptors_for_the_disk(self):
        """They take every place that reactors have for links, from many addresses."""
        limits = (256, min(4096, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
        node = Node("--reactors", 8, "--cluster-nodes-max", 16, "--maxclients", 50, preexec_fn=(
            lambda: resource.setrlimit(resource.RLIMIT_NOFILE, limits)))
        self.keep(node)
        node.start()
        with contextlib.ExitStack() as strangers:
            for i in range(480):
                strangers.enter_context(socket.create_connection(
                    ("127.0.0.1", node.port + 10000), PATIENCE_S, (f"127.0.0.{2 + i % 12}", 0)))
            self.wait(lambda: len(os.listdir(f"/proc/{node.process.pid}/fd")) > 250,
                      what="they are in")
            self.assertEqual(node.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383), "OK")
            self.assertEqual(node.call("CLUSTER", "SAVECONFIG"), "OK")
        self.assertNotIn("Too many open files", node.read_log())


def address_space(pid):
    with open(f"/proc/{pid}/statm", encoding="utf-8") as f:
        return int(f.read().split()[0]) * resource.getpagesize()


def send_half_a_request(hoard, node, n):
    """The node has to keep these n bytes as long as the connection lasts; if it cannot it says
    so, or has closed it already: None."""
    s = hoard.enter_context(socket.create_connection(("127.0.0.1", node.port), PATIENCE_S))
    try:
        s.sendall(b"*2\r\n$4\r\nECHO\r\n$%d\r\n" % (n + 1) + b"x" * n)
        return s
    except ConnectionError:
        return None


def answers(node):
    try:
        return node.call("PING") == "PONG"
    except ConnectionError:
        return False


def first_free(pid):
    """The lowest descriptor that is not in use all the time: a save under way, or a
    connection that is about to be closed, has one that the next save could take."""
    lasting = None
    for _ in range(20):
        used = {int(fd) for fd in os.listdir(f"/proc/{pid}/fd")}
        lasting = used if lasting is None else lasting & used
        time.sleep(0.05)
    return next(fd for fd in range(len(lasting) + 1) if fd not in lasting)


def connected(node):
    lines = node.call("cluster", "nodes").splitlines()
    return len(lines) == 2 and all("disconnected" not in x and "handshake" not in x for x in lines)


def ask(sock, line):
    sock.sendall(line.encode() + b"\r\n")
    with sock.makefile("rb") as f:
        return resp.read_plain(f)


def value(sock, key):
    for line in ask(sock, "INFO everything").splitlines():
        if line.startswith(key + ":"):
            return int(line.split(":")[1])
    raise LookupError(key)


if __name__ == "__main__":
    lib.main()
