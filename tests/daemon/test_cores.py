#!/usr/bin/env python3
# test: group=waiting load=100 jobs=rest,asan-nightly,tsan-nightly
# may skip: a sanitizer allows no library before its own
# may skip: this user may not have a mount namespace
"""Hosts with many cores: the number of reactors, their clients, and their load."""
import re
import subprocess
import unittest
import urllib.request

import lib
from lib import certs
from lib.daemon import Node, Preload, free_port, has_io_uring, with_mounts
from lib.fleet_case import ctl

SKIP_PRELOAD = unittest.skipIf(lib.SANITIZED, "a sanitizer allows no library before its own")


class Cores(lib.Case):
    def node(self, *args, **more):
        self.metrics_port = free_port()
        return self.keep(Node("--metrics-port", self.metrics_port, *args, **more)).start()

    def series(self, pattern):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.metrics_port}/metrics") as page:
            return [float(n) for n in re.findall(pattern + r"\} (\S+)", page.read().decode())]

    def test_clients_spread_one_by_one_and_in_a_wave(self):
        def clients():
            return self.series(r'reactor_connections\{reactor="\d+",kind="client"')

        authority = certs.Authority(self.directory() / "ca")
        pair = authority.sign("node")
        flags = [word for name, path in certs.directives(authority, pair).items()
                 for word in (f"--{name}", path)]
        for backend in "auto", "epoll":
            port = free_port()
            node = self.node("--reactors", 8, "--io-backend", backend, "--tls-port", port, *flags)
            for _ in range(16):
                self.enterContext(node.client()).call("PING")
                self.enterContext(authority.context(pair).wrap_socket(lib.resp.connect(port)))
            self.wait(lambda: clients() == [4] * 8)
            node.pause()
            for _ in range(80):
                self.enterContext(node.connect())
            node.resume()
            self.wait(lambda: clients() == [14] * 8)

    def large_host(self, rings):
        preload = Preload("large_host")
        self.addCleanup(preload.close)
        return dict(preload.env, HS_RINGS=str(rings))

    @SKIP_PRELOAD
    def test_the_number_of_reactors_respects_a_cpu_limit(self):
        groups = self.directory()
        (groups / "cpu").mkdir()
        program = with_mounts(f"mount --bind {groups} /sys/fs/cgroup")
        if program is None:
            self.skipTest("this user may not have a mount namespace")
        for quota, reactors in (-1, 15), (50, 1), (400, 3), (450, 4), (6400, 15):
            (groups / "cpu.max").write_text(f"{quota} 100\n")
            (groups / "cpu/cpu.cfs_quota_us").write_text(f"{quota}\n")
            (groups / "cpu/cpu.cfs_period_us").write_text("100\n")
            node = self.node("--inline-reactor", "no", program=program, env=self.large_host(100))
            self.assertIn(f"Reactors {reactors},", node.read_log())

    @SKIP_PRELOAD
    @unittest.skipUnless(has_io_uring(), "needs io_uring")
    def test_all_reactors_use_epoll_if_their_rings_exceed_the_locked_memory(self):
        for rings in 0, 5:
            node = self.node("--reactors", 8, "--io-backend", "auto", env=self.large_host(rings))
            self.assertRegex(node.read_log(), "epoll .*locked memory.*LimitMEMLOCK")
            for _ in range(8):
                info = self.enterContext(node.client()).call("INFO", "everything")
                self.assertIn("io_backend:epoll", info)
            self.assertEqual(node.stop(), 0)
        with self.assertRaisesRegex(AssertionError, "could not start its io_uring"):
            self.node("--reactors", 8, "--io-backend", "io_uring", env=self.large_host(5))

    def test_status_names_a_saturated_reactor(self):
        node = self.node("--reactors", 2)
        self.assertNotIn("saturated", ctl(node, "status").stdout)
        self.spawn("redis-benchmark", "-p", node.port, "-c", 1, "-P", 10000, "-n", 10**7,
                   "COMMAND", "LIST", "FILTERBY", "PATTERN", "*none*", stdout=subprocess.DEVNULL)
        lib.wait_until(lambda: "reactor-saturated" in str(node.call("HEARSAY", "STATUS")), 60,
                       "a reactor is saturated", pause_s=0.5)
        busy = self.series(r'reactor_busy_seconds_total\{reactor="\d+"')
        self.assertGreater(max(busy), 8)
        self.assertRegex(" ".join(ctl(node, "status").stdout.split()),
                         f"[Rr]eactor-{busy.index(max(busy))} is busy.* 1 of 2.*more connections")


if __name__ == "__main__":
    lib.main()
