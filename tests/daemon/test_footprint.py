#!/usr/bin/env python3
# test: group=waiting load=40 jobs=quick
"""The memory that a host charges a member: sockets, huge pages and strict overcommit."""
import pathlib
import re
import resource
import subprocess

import lib
from lib.daemon import Node, free_port, with_limit
from lib.launcher import StartFailed

KIB = 1024


def status(pid, name):
    return int(re.search(rf"{name}:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1])


def socket_bytes(port):
    """The kernel's memory for each connection of this port, also after its close."""
    text = subprocess.check_output(["ss", "-Htnm", f"sport = :{port}"], text=True)
    return [int(r) + int(w) for r, w in re.findall(r"skmem:\(r(\d+),\S*,w(\d+)", text)]


class Footprint(lib.Case):
    def member(self, *args, **more):
        return self.keep(Node("--fleet", "one", *args, **more))

    def test_a_stalled_subscriber_lags_in_the_node_and_its_close_frees_the_socket(self):
        node = self.member().start()
        for _ in range(10):
            self.enterContext(node.client()).call("SUBSCRIBE", "c")
        for _ in range(50):
            self.assertEqual(node.call("PUBLISH", "c", "x" * 100_000), 10)
        self.assertTrue(0 < max(socket_bytes(node.port)) <= 200 * KIB, socket_bytes(node.port))
        self.assertEqual(node.call("CLIENT", "KILL", "TYPE", "pubsub"), 10)
        self.wait(lambda: sum(socket_bytes(node.port)) == 0, 20)

    def test_strict_overcommit_charges_an_idle_member_at_most_256_mib(self):
        node = self.member("--dns-port", free_port(), "--metrics-port", free_port()).start()
        self.assertLess(status(node.process.pid, "VmData"), 256 * KIB)

    def test_a_member_refuses_huge_pages_but_its_script_does_not(self):
        script, seen = (self.directory() / name for name in ("script", "seen"))
        script.write_text(f"#!/bin/sh\ngrep THP_enabled /proc/self/status >>{seen}\n")
        script.chmod(0o700)
        node = self.member("--notification-script", script).start()
        other = self.member("--join", f"127.0.0.1:{node.port}").start()
        self.wait(lambda: len(node.call("HEARSAY", "MEMBERS")) == 2)
        other.kill()
        self.wait(lambda: seen.exists() and seen.read_text())
        self.assertEqual(int(seen.read_text().split()[1]), status("self", "THP_enabled"))
        self.wait(lambda: status(node.process.pid, "THP_enabled") == 0)

    def test_a_member_without_memory_for_its_join_thread_exits_with_the_cause(self):
        """RLIMIT_DATA counts what strict overcommit charges. The join thread starts last."""
        needed, errors = status(self.member().start().process.pid, "VmData"), []
        for kib in range(needed - 12 * KIB, needed, KIB // 2):
            node = self.member(preexec_fn=with_limit(resource.RLIMIT_DATA, kib * KIB))
            node.awaits_founding = False
            try:
                node.start().kill()
            except StartFailed as error:
                errors.append(str(error))
        self.assertIn("Cannot start the thread 'join'", "".join(errors))


if __name__ == "__main__":
    lib.main()
