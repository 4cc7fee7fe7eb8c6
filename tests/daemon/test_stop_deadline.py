#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan-nightly,tsan-nightly
# may skip: a sanitizer allows no library before its own
"""A stop ends by one deadline, which fits into the time that its supervisors and peers allow."""
import datetime
import os
import pathlib
import re
import signal
import time
import unittest

import lib
from lib.daemon import WALL, Preload, StoppedThread
from lib.fleet_case import FleetCase, join

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"
KUBERNETES_GRACE_S = 30  # without terminationGracePeriodSeconds
MARGIN_S = 5
SHORTEST_S = 4  # the deadline with the grace of restarting_node()
STALL_S = 1.5  # of the test, on a busy host

# By default, ThreadSanitizer sleeps for a second at the exit, which the deadline would cut short.
os.environ["TSAN_OPTIONS"] = os.environ.get("TSAN_OPTIONS", "") + ":atexit_sleep_ms=0"


def number(pattern, path, default=None):
    found = re.search(pattern, (DEPLOY / path).read_text())
    return default if found is None else int(found[1])


class Numbers(FleetCase):
    def deadline_s(self, how, *args):
        node = self.node("--fleet", "stop", *args).start()
        self.grace_s = int(node.call("CONFIG", "GET", "fleet-restart-grace")[1]) / 1000
        self.assertEqual(node.stop(how), 0)
        return int(re.search(r"This stop ends within (\d+) ms", node.read_log())[1]) / 1000

    def test_the_deadline_fits_into_the_unit_and_the_chart(self):
        longest_s = self.deadline_s(signal.SIGTERM)
        self.assertEqual(self.deadline_s(signal.SIGUSR2, "--fleet-restart-grace", 60000), longest_s)
        allowed = [number(r"TimeoutStopSec=(\d+)", "systemd/hearsayd.service.in")]
        for kind, hand_over_s in (("daemonset", 0), ("statefulset", number(
                r"handOverSeconds: (\d+)", "kubernetes/chart/values.yaml"))):
            template = f"kubernetes/chart/templates/{kind}.yaml"
            allowed.append(
                number(r"terminationGracePeriodSeconds: (\d+)", template, KUBERNETES_GRACE_S)
                - number(r'\[sleep, "(\d+)"\]', template) - hand_over_s)
        self.assertLessEqual(longest_s + MARGIN_S, min(allowed))

    def test_the_deadline_of_a_restart_leaves_a_part_of_the_grace(self):
        self.assertEqual(self.deadline_s(signal.SIGUSR2), self.grace_s * 4 / 5)
        for grace_ms in 5000, 100:
            self.assertEqual(self.deadline_s(signal.SIGUSR2, "--fleet-restart-grace", grace_ms),
                             SHORTEST_S)


class Saves(FleetCase):
    def test_a_stop_saves_the_position_of_the_stream(self):
        node, _ = self.cluster(2, "--cluster-name", "stop")
        node.call("CLUSTER", "SAVECONFIG")
        for _ in range(7):
            node.call("PUBLISH", "c", "m")
        self.assertEqual(node.stop(), 0)
        self.assertRegex(node.conf(), r"hearsayStream \d+,7,")


class Stops(FleetCase):
    inline, reactor_thread, late_step = "no", "reactor-0", "sending the clients' backlogs"

    def restarting_node(self, *args, **more):
        return self.node("--fleet", "stop", "--fleet-restart-grace", 5000,
                         "--inline-reactor", self.inline, *args, **more)

    def stall_a_subscriber(self, node):
        self.enterContext(node.client()).call("SUBSCRIBE", "c")
        for _ in range(10):  # more than the kernel takes
            node.call("PUBLISH", "c", "x" * 900_000)

    def restart_beside(self, node, hung_thread):
        """Returns the exit code, once the process has ended in time."""
        hold = StoppedThread(node, hung_thread)
        hold.__enter__()
        if hung_thread == "store":
            node.call("HEARSAY", "TAG", "SET", "unsaved", "yes")
        began = time.monotonic()
        node.process.send_signal(signal.SIGUSR2)
        self.wait(lambda: os.waitpid(hold.tid, WALL | os.WNOHANG)[0])  # the exit ends that thread
        self.assertLess(time.monotonic() - began, SHORTEST_S + STALL_S)
        return node.reap()

    def test_a_hung_reactor_ends_the_stop_at_the_deadline(self):
        node = self.restarting_node().start()
        self.assertEqual(self.restart_beside(node, self.reactor_thread), 3)
        self.assertIn(f"deadline of 4000 ms while {self.late_step}", node.read_log())

    @unittest.skipIf(lib.SANITIZED, "a sanitizer allows no library before its own")
    def test_a_hung_disk_a_blocked_log_and_a_stalled_client_together(self):
        disk = Preload("slow_log")
        self.addCleanup(disk.close)
        node = self.restarting_node("--logfile", "slow.log", env=disk.env)
        log = pathlib.Path(node.dir, "slow.log")
        node.read_log = lambda: log.read_text() if log.exists() else ""
        self.stall_a_subscriber(node.start())
        disk.tell(10**9)
        self.assertEqual(self.restart_beside(node, "store"), 0)

    def test_a_silent_peer_and_a_stalled_client_leave_time_for_the_checkpoint(self):
        settings = ("--cluster-node-timeout", 60000, "--fleet-restart-grace", 10000)
        peer = self.restarting_node(*settings).start()
        node = self.restarting_node(*settings, *join(peer)).start()
        self.settle([peer, node])
        self.wait(lambda: isinstance(node.call("HEARSAY", "SERVICES"), list))
        self.stall_a_subscriber(node)
        peer.pause()
        self.addCleanup(peer.resume)
        self.assertEqual(node.stop(signal.SIGUSR2), 0)
        log = node.read_log()
        self.assertNotIn("has reached its deadline", log)
        given_up = datetime.datetime.strptime(re.search(r":M (.+?) # 1 client\(s\) lose", log)[1],
                                              "%d %b %Y %H:%M:%S.%f")
        saved = pathlib.Path(node.dir, "nodes.conf.checkpoint").stat()
        self.assertLess(saved.st_mtime, given_up.timestamp() - 0.05)
        self.assertIn("Restored the previous process's view", node.start().read_log())


class InlineStops(Stops):
    inline, reactor_thread, late_step = "yes", "owner", "stopping the owner"


if __name__ == "__main__":
    lib.main(side_by_side=2)
