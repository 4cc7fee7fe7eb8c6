#!/usr/bin/env python3
# test: group=waiting load=40 jobs=quick,asan-nightly,tsan-nightly
"""What the shipped rule of logrotate and the unit's ExecReload do to a running node."""
import pathlib
import re
import signal
import subprocess

import lib
from lib.daemon import HEARSAYD, run
from lib.fleet_case import FleetCase

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"


class Signals(FleetCase):
    def setUp(self):
        self.home = self.directory()
        self.file = self.home / "node.conf"

    def member(self, text):
        self.file.write_text("fleet one\n" + text)
        return self.node(program=(HEARSAYD, self.file))

    def stand_in(self, traps):
        """A process with the name hearsayd that catches only these signals."""
        program = self.directory() / "hearsayd"
        program.symlink_to("/bin/sh")
        process = self.spawn(program, "-c", f"{traps}; echo; read line", stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE)
        process.stdout.readline()
        return process

    def rotate(self, *processes):
        """Runs the rule's script for this user, and only for these processes."""
        rule = (DEPLOY / "logrotate.conf").read_text()
        script = re.search(r"(?s)\n +postrotate\n(.*)endscript", rule)[1]
        for old, new in (("id -u hearsay", "id -u"), (
                "/proc/[0-9]*/status", " ".join(f"/proc/{p.pid}/status" for p in processes))):
            self.assertIn(old, script)
            script = script.replace(old, new)
        subprocess.run(["sh", "-c", script], check=True)

    def reload(self, process):
        unit = (DEPLOY / "systemd/hearsayd.service.in").read_text()
        words = re.search(r"(?m)^ExecReload=/usr/bin/hearsayd (.*)", unit)[1]
        code, out, err = run(*words.replace("$MAINPID", str(process.pid)).split())
        return code, out + err

    def test_a_rotation_reopens_the_log_and_applies_no_edit(self):
        log = self.home / "node.log"
        node = self.member(f"logfile {log}\n")
        node.process = node.spawn()
        self.wait(lambda: log.exists() and "Ready to accept" in log.read_text())
        self.file.write_text(self.file.read_text() + "timeout 77\n")
        log.rename(self.home / "node.log.1")
        self.rotate(node.process)
        self.wait(log.exists)
        self.assertEqual(node.stop(), 0)
        self.assertIn("bye", log.read_text())
        self.assertNotIn("Reloaded", log.read_text())

    def test_a_rotation_ends_neither_an_older_nor_a_starting_process(self):
        older, starting = self.stand_in("trap : USR2; trap 'exit 7' HUP"), self.stand_in(":")
        self.rotate(older, starting)
        self.assertEqual(older.wait(30), 7)
        starting.terminate()
        self.assertEqual(starting.wait(30), -signal.SIGTERM)

    def test_the_units_reload_has_the_nodes_outcome(self):
        node = self.member("").start()
        for text, code, said, timeout in (
                ("fleet one\ntimeout 70\n", 0, "^$", "70"),
                ("fleet one\ntimeout soon\n", 1, r"node\.conf:2: ", "70"),
                ("", 1, "has no directive", "70"),
                ("fleet two\ntimeout 80\n", 1, "'fleet' has changed", "70"),
                ("fleet one\ntimeout 80\nfleet-reap-after 5\n", 0, "restart: fleet-reap", "80")):
            self.file.write_text(text)
            outcome = self.reload(node.process)
            self.assertEqual(outcome[0], code, outcome)
            self.assertRegex(outcome[1], said)
            self.assertEqual(node.call("CONFIG", "GET", "timeout")[1], timeout)

    def test_the_units_reload_signals_an_older_process(self):
        older = self.stand_in("trap 'exit 7' HUP")
        code, said = self.reload(older)
        self.assertEqual((code, older.wait(30)), (2, 7))
        self.assertIn("reports no outcome", said)

    def test_a_reload_signals_no_other_program(self):
        other = self.spawn("sleep", "60")
        code, said = self.reload(other)
        self.assertEqual((code, other.poll()), (2, None))
        self.assertIn("is not a running hearsayd", said)
        for pid in "0", "-1", "":
            self.assertEqual(run("--reload", pid)[0], 1)


if __name__ == "__main__":
    lib.main()
