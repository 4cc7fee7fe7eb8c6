#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan,tsan-nightly
# may skip: this user may not have a mount namespace
"""The handshakes of a member that is short of CPU time, and what the operator sees of that."""
import contextlib
import json
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import tempfile
import time
import urllib.request

import lib
from lib.daemon import HEARSAYD, with_mounts
from lib.fleet_case import CTL, FleetCase, ctl, join

GROUPS = "openssl_conf=a\n[a]\nssl_conf=b\n[b]\nsystem_default=c\n[c]\nGroups={}\n"


def client_hello():
    """The first message of a client that has no key, and whose handshake therefore fails."""
    out = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), out, False, "x").do_handshake()
    return out.read()


def counter(node, name):
    return int(re.search(rf"{name}:(\d+)", node.call("INFO", "everything"))[1])


class Overload(FleetCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.key = self.home / "key"
        self.key.write_bytes(subprocess.check_output([CTL, "keygen"]))
        self.flags = ("--fleet", "one", "--cluster-key-file", self.key)

    def greet(self, node, n):
        """Leaves n first messages in the kernel of a stopped process."""
        hello = client_hello()
        node.process.send_signal(signal.SIGSTOP)
        peers = [self.enterContext(socket.create_connection((node.host, node.port + 10000), 20))
                 for _ in range(n)]
        for peer in peers:
            peer.sendall(hello)
        return peers

    def test_the_log_the_metrics_and_the_status_show_a_stall_and_its_end(self):
        port = lib.free_port()
        node = self.node(*self.flags, "--metrics-port", port,
                         "--cluster-node-timeout", 8000).start()
        node.process.send_signal(signal.SIGSTOP)
        time.sleep(4)  # a quarter of the node timeout, after a timer that is up to 1.5 s away
        node.process.send_signal(signal.SIGCONT)
        self.wait(lambda: "Load:     stalled" in ctl(node, "status").stdout)
        self.wait(lambda: json.loads(ctl(node, "--json", "status").stdout)["load_state"] == "slow")
        with urllib.request.urlopen(f"http://{node.host}:{port}/metrics", timeout=20) as reply:
            states = re.findall(r'hearsay_load_state{state="(\w+)"} (\d)', reply.read().decode())
        self.assertEqual(dict(states),
                         {"normal": "0", "contended": "0", "slow": "1", "stalled": "0"})
        self.assertEqual(node.log_tail(100).count("Load state: stalled."), 1)

    def test_a_peer_that_has_gone_costs_no_handshake(self):
        node = self.node(*self.flags).start()
        *gone, waiting = self.greet(node, 101)
        for peer in gone:
            peer.close()
        node.process.send_signal(signal.SIGCONT)
        self.assertEqual(waiting.recv(1), b"\x15")  # an alert
        self.wait(lambda: counter(node, "net_closed") >= 101)
        self.assertLess(counter(node, "net_tls_failed"), 50)

    def test_more_first_messages_than_receive_buffers_are_all_answered(self):
        nodes = [self.node(*self.flags, "--cluster-nodes-max", 1000).start()]
        nodes.append(self.node(*self.flags, *join(nodes[0])).start())
        self.settle(nodes)
        peers = self.greet(nodes[0], 200)
        nodes[0].process.send_signal(signal.SIGCONT)
        self.assertEqual({peer.recv(1) for peer in peers}, {b"\x15"})
        self.settle(nodes)

    def test_a_peer_cannot_renew_its_time_with_parts_of_a_message(self):
        node = self.node(*self.flags).start()
        peer = self.enterContext(socket.create_connection((node.host, node.port + 10000), 20))
        began = time.monotonic()
        with self.assertRaises(OSError):
            for byte in client_hello()[:60]:
                peer.sendall(bytes([byte]))
                time.sleep(0.25)
        self.assertGreaterEqual(time.monotonic() - began, 10)
        self.assertEqual(counter(node, "net_tls_slow"), 1)

    def explain(self, group, *flags):
        (self.home / "openssl.cnf").write_text(GROUPS.format(group))
        text = subprocess.check_output([HEARSAYD, "--explain", "--nodes", "100", *flags], text=True,
                                       env={"OPENSSL_CONF": str(self.home / "openssl.cnf")})
        self.assertEqual("Add service checks" in text, "--fleet" in flags)
        handshake = re.search(r"a handshake takes +([\d.]+) ms", text)
        return (int(re.search(r"at least (\d+) millicores", text)[1]),
                float(handshake[1]) if handshake else 0)

    def test_explain_adds_one_handshake_per_second_to_the_limit(self):
        plain, none = self.explain("X25519", "--fleet", "one")
        _, cheap = self.explain("X25519", *self.flags)
        limit, expensive = self.explain("P-521", *self.flags)
        self.assertEqual(none, 0)
        self.assertGreater(expensive, cheap)
        self.assertAlmostEqual(limit, plain + expensive, delta=1.15)

    def test_explain_counts_the_handshakes_of_a_cluster_with_slots(self):
        flags = ("--cluster-key-file", self.key, "--cluster-node-timeout", "4000")
        for mesh, per_second in ("auto", 2.5), ("full", 99):
            limit, ms = self.explain("P-521", *flags, "--cluster-mesh", mesh)
            self.assertAlmostEqual(limit, 4.5 + per_second * (0.3 + ms), delta=1 + per_second / 20)

    def test_status_names_a_limit_that_throttles(self):
        """The files of the group are replaced, so the test needs no cgroup of its own."""
        for folder in self.home / "cgroup", self.home / "cgroup/cpu":
            folder.mkdir()
        (self.home / "cgroup/cpu.max").write_text("1000 200000\n")
        (self.home / "cgroup/cpu/cpu.cfs_quota_us").write_text("1000\n")
        (self.home / "cgroup/cpu/cpu.cfs_period_us").write_text("200000\n")
        program = with_mounts(f"mount --bind {self.home}/cgroup /sys/fs/cgroup")
        if program is None:
            self.skipTest("this user may not have a mount namespace")
        node = self.node(*self.flags, program=program).start()
        self.assertNotIn("millicores", ctl(node, "status").stdout)
        seconds = 0

        def is_named():
            nonlocal seconds
            seconds += 1
            (self.home / "cgroup/cpu.stat").write_text(f"throttled_usec {seconds}000000\n")
            (self.home / "cgroup/cpu/cpu.stat").write_text(f"throttled_time {seconds}000000000\n")
            return "a limit of 5 millicores" in " ".join(ctl(node, "status").stdout.split())
        self.wait(is_named, 40)
        self.assertIn("--explain", ctl(node, "status").stdout)
        self.assertIn("cpu-throttled", ctl(node, "--json", "status").stdout)
        others = [self.node(*self.flags, *join(node)).start() for _ in range(7)]
        self.settle([node, *others])
        for other in others:
            other.kill()
        self.wait(lambda: "more problems" in ctl(node, "status").stdout, 40)
        self.wait(is_named, 40)


if __name__ == "__main__":
    lib.main()
