#!/usr/bin/env python3
# test: group=waiting load=15 jobs=quick,asan-nightly,tsan-nightly
# may skip: a sanitizer allows no library before its own
"""A log that hangs, on a disk or at a terminal, holds up no node; and one that is only slow loses
no line of a start, a stop or a crash."""

import os
import re
import signal
import unittest

import lib
from lib.daemon import HEARSAYD, Node, Preload, run

PATIENCE_S = 60
MANY = 300  # with LONG more than terminal and queue hold together
LONG = "x" * 500
FOR_EVER_MS, SLOW_MS = 10**9, 100


def read(path: str) -> str:
    with open(path, encoding="utf-8") as f:
        return f.read()


class Slow(lib.Case):
    patience_s = PATIENCE_S

    def assert_lives(self, node: Node) -> None:
        """While its log takes nothing its reactor logs much, its owner a little, and both go on."""
        for _ in range(MANY):
            self.assertEqual(node.call("DEBUG", "LOG", LONG), "OK")
        self.assertEqual(node.call("cluster", "addslotsrange", 0, 16383), "OK")
        self.wait(lambda: "cluster_state:ok" in str(node.call("cluster", "info")), what="its state")
        self.assertEqual(node.call("PING"), "PONG")

    def assert_told(self, node: Node) -> None:
        """Once the log takes lines again it has them, or says how many are lost."""
        def known() -> int:
            log = node.read_log()
            return log.count(f"DEBUG LOG: {LONG}") + sum(
                int(n) for n in re.findall(r"# (\d+) log lines were dropped", log))
        self.wait(lambda: known() >= MANY, what="what was lost")
        self.assertIn("log lines were dropped", node.read_log())


class Terminal(Slow):
    def test_a_terminal_that_nobody_reads_holds_up_no_node(self) -> None:
        reader, terminal = os.openpty()
        self.addCleanup(os.close, reader)
        os.set_blocking(reader, False)
        node = Node("--enable-debug-command", "yes",
                    program=("sh", "-c", 'tty=$1; shift; exec "$@" >"$tty"', "sh",
                             os.ttyname(terminal), HEARSAYD))
        self.keep(node)
        said = []

        def read_terminal() -> str:
            try:
                while True:
                    said.append(os.read(reader, 65536))
            except OSError:  # no more yet, or no more ever
                return b"".join(said).decode()
        node.read_log = read_terminal
        node.start()
        self.assert_lives(node)
        self.assert_told(node)
        self.assertEqual(node.stop(), 0)
        self.assertIn("bye bye", read_terminal())
        os.close(terminal)


@unittest.skipIf(lib.SANITIZED, "a sanitizer allows no library before its own")
class SlowDisk(Slow):
    def setUp(self) -> None:
        self.disk = Preload("slow_log")
        self.addCleanup(self.disk.close)
        self.node = Node("--logfile", "slow.log", "--enable-debug-command", "yes",
                         env=self.disk.env)
        self.keep(self.node)
        self.path = os.path.join(self.node.dir, "slow.log")
        self.node.read_log = lambda: read(self.path) if os.path.exists(self.path) else ""

    def test_a_disk_that_hangs_holds_up_no_node_and_no_stop(self) -> None:
        self.node.start()
        self.disk.tell(FOR_EVER_MS)
        self.assert_lives(self.node)
        self.disk.tell(0)
        self.assert_told(self.node)
        self.disk.tell(FOR_EVER_MS)
        self.assertEqual(self.node.stop(), 0)

    def test_a_crash_leaves_its_last_lines(self) -> None:
        for how, code in ((signal.SIGSEGV, -signal.SIGSEGV), (signal.SIGABRT, 3)):
            self.node.start()
            self.disk.tell(SLOW_MS)
            self.assertEqual(self.node.call("DEBUG", "LOG", f"before {how}"), "OK")
            self.assertEqual(self.node.stop(how), code)
            self.assertIn(f"before {how}", self.node.read_log())
            self.disk.tell(0)
            os.remove(self.path)

    def test_who_starts_a_daemon_finds_its_start_in_the_log(self) -> None:
        pidfile = os.path.join(self.node.dir, "pid")
        self.disk.tell(SLOW_MS)
        code, _, err = run(*self.node.args, "--daemonize", "yes", "--pidfile", pidfile,
                           env=self.disk.env)
        self.assertEqual((code, err), (0, ""))
        self.assertIn("Ready to accept connections", self.node.read_log())
        self.disk.tell(0)
        os.kill(int(read(pidfile)), signal.SIGTERM)
        self.wait(lambda: not os.path.exists(pidfile), what="it ends")


if __name__ == "__main__":
    lib.main()
