#!/usr/bin/env python3
# test: group=waiting load=100 jobs=rest,asan-nightly,tsan-nightly
# may skip: nobody installs these programs
"""What is installed below a directory is all there, and runs from there."""

import functools
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import lib
from lib import daemon

BUILD = str(lib.BUILD)


class Install(lib.Case):
    @unittest.skipUnless(os.path.isdir(BUILD + "/deploy"), "nobody installs these programs")
    def test_nothing_is_outside_the_prefix_and_a_node_runs_from_it(self) -> None:
        with tempfile.TemporaryDirectory(prefix="hearsay-") as prefix:
            done = subprocess.run(["cmake", "--install", BUILD, "--prefix", prefix], text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
            self.assertEqual(done.returncode, 0, done.stdout)
            placed = [line.split(": ", 1)[1] for line in done.stdout.splitlines()
                      if line.startswith(("-- Installing: ", "-- Up-to-date: "))]
            self.assertGreater(len(placed), 20)
            self.assertEqual([path for path in placed if not path.startswith(prefix + "/")], [])
            program, conf = prefix + "/bin/hearsayd", prefix + "/etc/hearsay/hearsay.conf"
            with open(prefix + "/lib/systemd/system/hearsayd.service", encoding="utf-8") as f:
                self.assertIn(f"ExecStart={program} {conf} ", f.read())
            node = self.keep(daemon.Node(program=(program, conf)))
            self.assertIn(f"configuration {conf}", node.start().read_log())

    @unittest.skipUnless(os.path.isdir(BUILD + "/deploy"), "nobody installs these programs")
    def test_a_second_install_and_an_uninstall_keep_the_configuration(self) -> None:
        for is_staged in (False, True):
            with self.subTest(is_staged=is_staged), tempfile.TemporaryDirectory() as root:
                prefix, destdir = ("/opt/hearsay", root) if is_staged else (root, "")
                etc = pathlib.Path(destdir + prefix, "etc")
                install = functools.partial(
                    subprocess.run, ["cmake", "--install", BUILD, "--prefix", prefix], check=True,
                    env=dict(os.environ, DESTDIR=destdir), capture_output=True)
                install()
                self.assertNotIn(prefix + "/etc/",
                                 pathlib.Path(BUILD, "install_manifest.txt").read_text())
                edited = [etc / "hearsay/guard.conf", etc / "logrotate.d/hearsay"]
                for path in edited:
                    path.write_text("edited")
                (etc / "hearsay/hearsay.conf").chmod(0o600)
                (etc / "hearsay/agent.conf").unlink()
                (etc / "hearsay/agent.conf").symlink_to("not-mounted-yet")
                install()
                self.assertEqual([path.read_text() for path in edited], ["edited"] * 2)
                self.assertEqual((etc / "hearsay/hearsay.conf").stat().st_mode & 0o777, 0o600)
                self.assertEqual(os.readlink(etc / "hearsay/agent.conf"), "not-mounted-yet")

    @unittest.skipUnless(shutil.which("make"), "plain CMake needs make")
    def test_tools_dev_takes_over_a_build_directory_of_plain_cmake(self) -> None:
        root = pathlib.Path(__file__).resolve().parents[2]
        with tempfile.TemporaryDirectory(prefix="hearsay-") as build:
            script = ('cmake -B "$1" -G "Unix Makefiles" -DBUILD_TESTING=OFF\n'
                      '. tools/dev.d/common.sh; . tools/dev.d/build.sh\n'
                      'configure "$1"; JOBS=1 compile "$1" hs_resp')
            done = subprocess.run(["bash", "-ec", script, "bash", build], cwd=root, text=True,
                                  capture_output=True, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertTrue(os.path.exists(build + "/CTestTestfile.cmake"))


if __name__ == "__main__":
    lib.main()
