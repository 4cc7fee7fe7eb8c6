# test: group=waiting load=20 jobs=rest
"""--tune touches nothing that its file names, and leaves nothing behind."""
import json
import pathlib
import re
import shlex
import signal
import socket
import subprocess

import lib
from tuning import BRIEF, TuneCase


class Tune(TuneCase):
    def listener(self):
        return self.enterContext(socket.create_server(("127.0.0.1", 0)))

    def test_a_run_leaves_the_fleet_the_state_and_the_services_of_the_file_alone(self):
        home = self.directory()
        (home / "nodes.conf").write_text("the real state")
        (home / "script").write_text(f"#!/bin/sh\ntouch {home}/ran\n")
        (home / "script").chmod(0o755)
        sockets = [self.listener() for _ in range(4)]
        seed, service, port, bus = (s.getsockname()[1] for s in sockets)
        (home / "more.conf").write_text(f"join 127.0.0.1:{seed}\ncluster-node-timeout 2500\n")
        before = {path: path.read_bytes() for path in home.iterdir()}
        run, text = self.answer(
            f"port {port}\ncluster-port {bus}\ndir {home}\ncluster-config-file nodes.conf\n"
            f"include {home}/more.conf\nservice web {service} tcp tag=a\nlogfile {home}/log\n"
            f"pidfile {home}/pid\nunixsocket {home}/socket\nnotification-script {home}/script\n"
            f"cluster-key-file {home}/absent.key\nrequirepass hunter2\ndaemonize yes\n",
            *BRIEF, "--churn", 0, "--queries", 20)
        self.assertEqual({path: path.read_bytes() for path in home.iterdir()}, before)
        for s in sockets:
            s.setblocking(False)
            self.assertRaises(BlockingIOError, s.accept)
        self.assertEqual(run["target_flags"]["cluster-node-timeout"], "2500")
        self.assertNotIn(str(home), run["target_flags"]["cluster-key-file"])
        self.assertEqual((run["lines"], run["rounds"], len(run["variants"])), ([], 2, 1))
        self.assertIn("with 1 instances each", text)
        self.assertRegex(text, "not measured +the checks .*unixsocket.*notification-script")
        self.assertRegex(text, r"(?s)round 2 of 2.*\nquery p99, ms +[\d.]+ \([\d.]+\)\n.*Answer: ")
        self.assertNotIn("hunter2", text + json.dumps(run))

    def test_explain_prints_a_command_for_the_same_load(self):
        path = self.directory() / "a fleet's.conf"
        path.write_text("fleet prod\ndns-port 8600\nconsul-port 8500\n")
        load = ("--nodes 20 --zones 2 --services 2 --instance-tags 1 --service-size 5 "
                "--host-services 2 --churn 0.5 --queries 7 --watchers 3 --rate 9 --payload 99 "
                "--publishers 2 --subscribers 4")
        text = subprocess.check_output([lib.HEARSAYD, path, "--explain", *load.split()], text=True)
        words = shlex.split(re.search("^  (hearsay-bench --tune.*)", text, re.M)[1])
        self.assertEqual(words[2:], [str(path), *load.split()])
        done = self.finish(self.begin(path.read_text(), *words[3:], "--budget", "2s"), 2)
        self.assertIn("20 members in 2 zones, with 4 instances each", done)
        self.assertIn("rounds did not fit into the --budget", done)
        self.assertNotIn("ignores", done)

    def test_explain_prints_a_command_that_the_tool_takes(self):
        path = self.directory() / "prod.conf"
        path.write_text("fleet prod\nconsul-port 8500\n")
        for load in ("--services 100", "--services 64 --watchers 1", "--services 0 --watchers 1",
                     "--host-services 200", "--rate 1 --payload 8 --subscribers 1"):
            with self.subTest(load):
                text = subprocess.check_output(
                    [lib.HEARSAYD, path, "--explain", "--nodes", "20", *load.split()], text=True)
                self.assertIn("the nearest load", text)
                words = shlex.split(re.search("^  (hearsay-bench --tune.*)", text, re.M)[1])
                done = self.finish(self.begin(path.read_text(), *words[3:], "--budget", "1s"), 2)
                self.assertIn("did not fit into the --budget", done)

    def test_the_warnings_of_the_file_are_shown(self):
        done = self.finish(self.begin("fleet prod\nbogus 1\n", "--nodes", 20, "--budget", "1s"), 2)
        self.assertRegex(done, "warning +.*prod.conf:2: .*bogus")

    def test_a_bad_file_or_option_is_named(self):
        for lines, options, words in (
                ("fleet prod\nmaxclients many\n", (), r"prod.conf:2: .*maxclients"),
                ("fleet prod\ninline-reactor yes\nreactors 2\n", (), "prod.conf:2: inline-reactor"),
                ("fleet prod\n" + "".join(f"service s{i} {i} none\n" for i in range(1, 66)), (),
                 "has 65 instances"),
                ("port 7000\n", (), "has no line 'fleet NAME'"),
                ("\0", (), "not a text file"),
                ("fleet prod\ncluster-nodes-max 10\n", (), "cluster-nodes-max of 10 is too small"),
                ("", ("--tune", "/absent.conf"), "cannot read /absent.conf: No such file"),
                ("", ("--tune", "/"), "no regular file"),
                ("", ("--target", "127.0.0.1:7380"), "starts its own target"),
                ("", ("--mode", "check"), "no other mode"),
                ("", ("--ramp", "rate"), "steady load"),
                ("", ("--rounds", 1), "at least 2 --rounds")):
            with self.subTest(words):
                self.assertRegex(self.finish(self.begin(lines, *options), 2), words)

    def test_a_signal_ends_the_member_at_once(self):
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGKILL:
            tool = self.begin("fleet prod\n", "--nodes", 20, "--duration", "1min")
            children = pathlib.Path(f"/proc/{tool.pid}/task/{tool.pid}/children")
            lib.wait_until(lambda: len(children.read_text().split()) == 2, 30)
            tool.send_signal(number)
            if number != signal.SIGKILL:
                self.assertIn("interrupted. The member is stopped", self.finish(tool, -number))
            lib.wait_until(lambda: not self.processes(), 10)


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=2)
