#!/usr/bin/env python3
# test: group=waiting load=25 jobs=rest
"""tests/lib does what no other test would miss: it adds no flags, reports faults, and fails."""
import os
import pathlib
import subprocess
import sys
import textwrap
import time

import lib
from lib import launcher


class Launcher(lib.Case):
    def server(self, *args):
        server = self.keep(lib.Server())
        server.args = list(args)
        return server

    def test_the_command_line_is_exactly_the_fixtures(self):
        server = self.server(lib.HEARSAYD)
        server.args += ["--port", server.port, "--dir", server.dir, "--bind", "127.0.0.1"]
        line = pathlib.Path(f"/proc/{server.start().process.pid}/cmdline").read_text()
        self.assertEqual(line.split("\0")[:-1], list(map(str, server.args)))

    def test_a_start_that_fails_has_the_status_and_the_output(self):
        with self.assertRaisesRegex(launcher.StartFailed, "ended with 7: no luck"):
            self.server("sh", "-c", "echo no luck >&2; exit 7").start()

    def test_a_report_of_a_sanitizer_fails_the_test(self):
        server = lib.Server()
        server.args = ["echo", "ERROR: LeakSanitizer: detected memory leaks"]
        server.start(wait=False).process.wait()
        with self.assertRaisesRegex(AssertionError, "LeakSanitizer"):
            server.close()
        self.assertFalse(server.dir.exists())


class Waits(lib.Case):
    def test_a_wait_returns_the_value_or_fails_after_its_deadline(self):
        self.assertEqual(lib.wait_until(iter([0, None, 5]).__next__, 30), 5)
        began = time.monotonic()
        with self.assertRaisesRegex(lib.TimedOut, r"KeyError\('k'\).*pigs fly"):
            lib.wait_until(lambda: {}["k"], 0.1, lambda: "pigs fly", tolerated=(KeyError,))
        self.assertGreaterEqual(time.monotonic() - began, 0.1)
        self.assertRaises(KeyError, lib.wait_until, lambda: {}["k"], 30)

    def test_a_repeated_order_waits_for_its_time(self):
        done = []
        at_once = lib.every(3600, lambda: done.append("at once"))
        later = lib.every(3600, lambda: done.append("later"), first_s=3600)
        for order in at_once, later, at_once:
            order()
        self.assertEqual(done, ["at once"])


class Files(lib.Case):
    def run_file(self, body, main="lib.main()", is_denied=False, **env):
        """The exit status and the output of a test file whose only test has this body."""
        home = self.directory()
        (home / "lib").symlink_to(lib.ROOT / "tests/lib")
        (home / "file.py").write_text(textwrap.dedent(f"""
            import os, lib
            class One(lib.Case):
                def test_one(self): {body}
            """) + main)
        if is_denied:
            (home / "unshare").symlink_to("/bin/false")
        done = subprocess.run([sys.executable, home / "file.py"], text=True, timeout=60,
                              env={**os.environ, "PATH": f"{home}:{os.environ['PATH']}", **env},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        return done.returncode, done.stdout

    def test_a_failed_test_fails_its_file(self):
        for main in "lib.main()", "lib.main(side_by_side=2)":
            self.assertEqual(self.run_file("pass", main)[0], 0)
            self.assertEqual(self.run_file("self.fail()", main)[0], 1)

    def test_a_file_that_runs_no_test_fails(self):
        status, output = self.run_file("pass", HS_FEW="1")
        self.assertEqual((status, output.splitlines()[-1]), (1, "FAILED: no test has run"))

    def test_a_test_whose_body_would_not_run_fails_its_file(self):
        for text in ("    async def test_b(self): assert False\nlib.main()",
                     "    def test_b(self): assert False; yield\nlib.main()",
                     "    def test_b(self): assert False\n    def test_b(self): pass\nlib.main()",
                     "def test_b(): assert False\nlib.main()",
                     "class Plain:\n    def test_b(self): assert False\nlib.main()",
                     "lib.main()\nclass Late(lib.Case):\n    def test_b(self): assert False"):
            with self.subTest(text):
                status, output = self.run_file("pass", text)
                self.assertEqual(status, 1)
                self.assertRegex(output, r"file\.py:\d: test_b would never run")

    def test_a_file_has_its_own_network_if_this_file_has_one(self):
        ours = os.readlink("/proc/self/ns/net")
        _, output = self.run_file("print(os.readlink('/proc/self/ns/net'))")
        self.assertIn("net:[", output)
        self.assertEqual(ours not in output, lib.is_alone())

    def test_without_namespaces_a_file_that_needs_one_is_skipped(self):
        self.assertEqual(self.run_file("pass", "lib.main(needs_namespace=True)", is_denied=True),
                         (77, "skipped: needs a network namespace\n"))

    def test_without_namespaces_two_files_get_no_port_in_common(self):
        port = lib.free_port()
        status, output = self.run_file(
            f"lib.ports.PORTS = range({port}, {port + 1}); lib.free_port()", is_denied=True)
        self.assertEqual(status, 1)
        self.assertIn("no free port", output)


if __name__ == "__main__":
    lib.main()
