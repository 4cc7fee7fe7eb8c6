#!/usr/bin/env python3
# test: group=waiting load=10 jobs=quick,asan-nightly,tsan-nightly
# may skip: a sanitizer has memory and a thread of its own
"""What a member of a small, quiet cluster costs: it sleeps but for heartbeats, and has memory
of its own only for the nodes there are, whatever it is prepared for."""

import os
import re
import statistics
import time
import unittest

import lib
from lib.daemon import Node, meet, refuse_no_iowait

NODES = 4
WATCHED_S = 5
WAKES_MAX = 8  # a second, of all its threads: each sends and gets a PING and a PONG in that time
OWN_MB_MAX = 6
REACTORS = 16  # far more than the tasks that other tests can have waiting for a disk


def sleeps(node: Node) -> int:
    """How often its threads went to sleep by themselves, ever."""
    tasks, total = f"/proc/{node.process.pid}/task", 0
    for tid in os.listdir(tasks):
        with open(f"{tasks}/{tid}/status", encoding="utf-8") as f:
            found = re.search(r"^voluntary_ctxt_switches:\s*(\d+)", f.read(), re.M)
            total += int(found[1]) if found else 0
    return total


def has_saved_all(node: Node) -> bool:
    """Whether nodes.conf is final. A save sleeps many times, so none may be left to measure."""
    with open(os.path.join(node.dir, "nodes.conf"), encoding="utf-8") as f:
        text = f.read()
    epochs = sorted(int(line.split()[6]) for line in text.splitlines() if "@" in line)
    return (epochs == list(range(1, NODES + 1)) and "0-16383" in text and
            f"currentEpoch {NODES} " in text)


def own_mb(node: Node) -> float:
    with open(f"/proc/{node.process.pid}/smaps_rollup", encoding="utf-8") as f:
        found = re.search(r"^Private_Dirty:\s*(\d+)", f.read(), re.M)
    return int(found[1]) / 1024 if found else 0.0


def waiting_for_io() -> int:
    """The fewest tasks of the whole machine in I/O wait, over a second."""
    samples = []
    for _ in range(20):
        with open("/proc/stat", encoding="utf-8") as f:
            samples.append(int(f.read().split("procs_blocked")[1].split()[0]))
        time.sleep(0.05)
    return min(samples)


class Neighbour(lib.Case):
    def test_sleeping_reactors_do_not_count_as_waiting_for_io(self) -> None:
        for kernel in (None, refuse_no_iowait):
            with self.subTest(is_before_6_15=kernel is not None):
                before = waiting_for_io()
                node = Node("--reactors", REACTORS, "--cluster-nodes-max", 64, "--maxclients", 64,
                            preexec_fn=kernel)
                self.keep(node)
                self.assertEqual(node.start().call("ping"), "PONG")
                self.assertLess(waiting_for_io() - before, REACTORS / 2)
                self.assertIn("net_submit_errors:0", node.call("info", "everything"))
                self.assertEqual(node.stop(), 0)


@unittest.skipIf(lib.SANITIZED, "a sanitizer has memory and a thread of its own")
class Idle(lib.Case):
    def setUp(self) -> None:
        self.nodes = [Node("--cluster-node-timeout", 15000) for _ in range(NODES)]
        for epoch, node in enumerate(self.nodes, 1):
            self.keep(node)
            # Equal epochs would collide, and cause saves, whenever two nodes first ping each other.
            self.assertEqual(node.start().call("cluster", "set-config-epoch", epoch), "OK")
        self.assertEqual(self.nodes[0].call("cluster", "addslotsrange", 0, 16383), "OK")
        meet(self.nodes, lambda: all(
            "cluster_state:ok" in n.call("cluster", "info") and has_saved_all(n)
            for n in self.nodes))
        time.sleep(2)  # the last news

    def test_a_quiet_member_sleeps(self) -> None:
        """A periodic wake-up shows in every second, so the median second is judged."""
        rates = []
        for _ in range(WATCHED_S):
            before, since = sum(map(sleeps, self.nodes)), time.monotonic()
            time.sleep(1)
            wakes = sum(map(sleeps, self.nodes)) - before
            rates.append(wakes / NODES / (time.monotonic() - since))
        self.assertLess(statistics.median(rates), WAKES_MAX, rates)

    def test_a_small_cluster_pays_for_the_nodes_it_has(self) -> None:
        own = [own_mb(n) for n in self.nodes]
        self.assertLess(max(own), OWN_MB_MAX, own)


if __name__ == "__main__":
    lib.main()
