#!/usr/bin/env python3
# test: group=alone jobs=rest,asan-nightly,tsan-nightly
# may skip: a sanitizer allows no library before its own
"""The wall clock of a running node jumps: nobody is suspected for it, views stay
equal, and the times it shows and saves stay times."""

import time
import unittest

import lib
from lib import daemon
from lib.daemon import Node, Preload

TIMEOUT_S = 2  # a link is made anew when its peer is late by half of it
YEAR_S = 365 * 86400


@unittest.skipIf(lib.SANITIZED, "a sanitizer allows no library before its own")
class Jumps(lib.Case):
    def setUp(self):
        self.clock = Preload("clock_jump")
        self.addCleanup(self.clock.close)
        self.nodes = [Node("--cluster-node-timeout", TIMEOUT_S * 1000, **popen)
                      for popen in ({"env": self.clock.env}, {}, {})]
        for node, slots in zip(self.nodes, ((0, 5460), (5461, 10922), (10923, 16383))):
            self.keep(node)
            node.start()
            self.assertEqual(node.call("CLUSTER", "ADDSLOTSRANGE", *slots), "OK")
        daemon.meet(self.nodes, self.all_well)

    def lines(self):
        return [line.split() for n in self.nodes
                for line in n.call("CLUSTER", "NODES").splitlines()]

    def all_well(self):
        return len(self.lines()) == 9 and all(
            f[7] == "connected" and "fail" not in f[2] and "handshake" not in f[2]
            for f in self.lines()) and all(
            "cluster_state:ok" in n.call("CLUSTER", "INFO") for n in self.nodes)

    def none_fails(self):
        """A link may be made anew meanwhile, where a process got no time for a second."""
        return not any("fail" in f[2] for f in self.lines()) and all(
            "cluster_state:ok" in n.call("CLUSTER", "INFO") for n in self.nodes)

    def counted(self, key):
        return [line for n in self.nodes for line in n.call("INFO", "everything").splitlines()
                if line.startswith(key + ":")]

    def test_nobody_is_suspected_however_far_it_jumps(self):
        suspicions = self.counted("core_pfail")
        for offset_s in (3600, -3600, 40 * YEAR_S, 60 - int(time.time())):
            self.clock.tell(offset_s)
            now = int(self.nodes[0].call("TIME")[0])
            self.assertAlmostEqual(now, time.time() + offset_s, delta=60)
            for _ in lib.during(1.5 * TIMEOUT_S, pause_s=0.1):
                self.assertTrue(self.none_fails(), f"{offset_s}: {self.lines()}")
        self.assertEqual(self.counted("core_pfail"), suspicions)
        for node in self.nodes[1:]:  # what the one with the wrong clock told them is bounded
            for f in map(str.split, node.call("CLUSTER", "NODES").splitlines()):
                self.assertLess(int(f[5]) / 1000, time.time() + TIMEOUT_S + 1)
        self.assertEqual(self.nodes[0].stop(), 0)
        self.nodes[0].start()
        self.wait(self.all_well, what="it comes back from what it saved")


if __name__ == "__main__":
    lib.main()
