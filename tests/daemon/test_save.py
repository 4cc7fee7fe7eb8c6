#!/usr/bin/env python3
# test: group=waiting load=25 jobs=quick,asan-nightly,tsan-nightly
# may skip: a sanitizer allows no library before its own
"""A node that dies at any step of a save comes back as itself, and knows of no older an epoch
than it has told; one whose directory can no longer be written goes on, and saves later."""

import errno
import os
import signal
import unittest

import lib
from lib import daemon
from lib.daemon import Node, Preload

PATIENCE_S = 30
STEPS = ("open", "write", "fsync", "rename", "open of the directory", "fsync of the directory")


@unittest.skipIf(lib.SANITIZED, "a sanitizer allows no library before its own")
class Saves(lib.Case):
    def setUp(self):
        self.disk = Preload("save_fault")
        self.addCleanup(self.disk.close)
        self.node = self.start(env=self.disk.env)
        self.id = self.node.call("cluster", "myid")

    def start(self, **popen):
        return self.keep(Node("--cluster-ping-interval", 50, **popen)).start()

    def epoch(self, nodes):
        """That of the node, in a file or as somebody sees it; 0 for none."""
        return sum(int(line.split()[6]) for line in nodes.splitlines() if self.id in line[:40])

    def let_it_be_second_to(self, other):
        """The other one has the latest epoch, and the node has to take a later one to pass it."""
        self.wait(lambda: self.epoch(other.call("cluster", "nodes")) ==
                  self.epoch(self.node.call("cluster", "nodes")),
                  what="the other one knows its epoch")
        other.call("cluster", "bumpepoch")
        latest = next(line for line in other.call("cluster", "info").splitlines()
                      if line.startswith("cluster_current_epoch:"))
        self.wait(lambda: latest in self.node.call("cluster", "info").splitlines(),
                  what="it knows the other one's")

    def test_killed_at_any_step_it_comes_back_with_all_it_has_told(self):
        node, other = self.node, self.start()
        daemon.meet([node, other], lambda: self.id in other.call("cluster", "nodes"))
        for number, step in enumerate(STEPS, start=1):
            self.let_it_be_second_to(other)
            self.disk.tell(number)
            self.assertRegex(node.call("cluster", "bumpepoch"), "BUMPED")
            self.assertEqual(node.process.wait(PATIENCE_S), -signal.SIGKILL, step)
            told, kept = self.epoch(other.call("cluster", "nodes")), self.epoch(node.conf())
            self.assertGreaterEqual(kept, told, f"killed before {step}")
            self.disk.tell(0)
            killed = node.process.pid
            node.start()
            self.assertEqual(node.call("cluster", "myid"), self.id)
            self.assertEqual(self.epoch(node.call("cluster", "nodes")), kept)
            self.assertFalse(os.path.exists(f"{node.dir}/nodes.conf.tmp-{killed}"), step)
        self.let_it_be_second_to(other)
        self.disk.tell(len(STEPS) + 1)
        self.assertRegex(node.call("cluster", "bumpepoch"), "BUMPED")
        self.let_it_be_second_to(other)  # there is no other step
        self.assertEqual(node.stop(), 0)

    def test_a_directory_that_becomes_read_only_is_said_once_and_saved_to_later(self):
        """As a file system does when its disk has errors."""
        node = self.node
        self.disk.tell(-errno.EROFS)
        self.assertEqual(node.call("cluster", "addslotsrange", 0, 16383), "OK")
        self.wait(lambda: "hearsay_save_failures:2" in node.call("info", "persistence"),
                  what="it tries again")
        self.assertIn("hearsay_save_error:open: Read-only file system\r",
                      node.call("info", "persistence"))
        self.assertIn("cluster_slots_assigned:16384", node.call("cluster", "info"))
        self.assertNotIn("0-16383", node.conf())
        self.disk.tell(0)
        self.wait(lambda: "again." in node.read_log(), what="it saves")
        self.assertIn("0-16383", node.conf())
        self.assertEqual(node.read_log().count("Cannot save nodes.conf (open:"), 1)
        self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    lib.main()
