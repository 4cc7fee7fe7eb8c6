#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan-nightly,tsan-nightly
"""hearsayctl in a fleet: watch, forget and the tables."""
import json
import os
import pathlib
import pty
import re
import signal
import subprocess
import tempfile
import termios
import time

import lib
from lib.consul_case import ConsulCase
from lib import ROOT
from lib.discovery_case import PORT, api, ctl, ctl_command, host, hosts

SERVES = ("--service", "web", 80, "none")
CHANNEL = "__hearsay__:service:web"


class Terminal(ConsulCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.log = self.home / "runs"
        self.log.touch()

    def watch(self, node, script, *options):
        return self.spawn(*ctl_command(node, *options, "watch", "web", "--", "sh", "-c", script),
                          cwd=self.home, stderr=subprocess.PIPE, text=True)

    def runs(self):
        return [[instance["address"] for instance in json.loads(line)]
                for line in self.log.read_text().split("\n")[:-1]]

    def test_watch_survives_a_restart_and_never_passes_a_short_list(self):
        seed = self.member(1, *SERVES, "--tag", "a=$(touch injected)'")
        node = self.member(2, "--requirepass", "secret")
        self.resolves(node, 1)
        watch = self.watch(node, "cat >> runs", "-a", "secret")
        self.becomes(self.runs, [hosts(1)])
        node.stop(signal.SIGKILL)
        self.assertIn("waiting for", watch.stderr.readline())
        self.member(3, *SERVES)
        self.resolves(seed, 1, 3)
        node.start()
        self.becomes(self.runs, [hosts(1), hosts(1, 3)])
        self.assertEqual(list(self.home.iterdir()), [self.log])
        for words in (["-a", "wrong", "watch", "web", "true"], ["watch", "web", "true"],
                      ["-a", "secret", "watch", "web", "./missing"], ["watch", "a.b", "true"]):
            self.assertEqual(ctl(node, *words).returncode, 2, words)

    def test_changes_during_a_run_are_merged_and_a_failed_run_is_repeated(self):
        seed = self.member(1)
        self.watch(seed, "cat >> runs; until [ -e go ]; do sleep 0.05; done; "
                         "[ $(wc -l < runs) != 2 ]")
        self.becomes(self.runs, [[]])
        for i in 2, 3:
            self.member(i, *SERVES)
            self.resolves(seed, *range(2, i + 1))
        (self.home / "go").touch()
        self.becomes(self.runs, [[], hosts(2, 3), hosts(2, 3)])

    def test_watch_sleeps_until_its_service_changes(self):
        node = self.agent(1)
        self.watch(node, "cat >> runs")
        self.becomes(lambda: node.call("PUBSUB", "NUMSUB", CHANNEL)[1], 1)
        began = time.monotonic()
        for i in range(5):  # a change of tags has no event
            node.api.register(Name="web", Port=80, Tags=[f"v{i}"])
            self.wait(lambda i=i: f'"v{i}"' in self.log.read_text())
        self.assertLess(time.monotonic() - began, 8, "without a message, each change takes 2 s")
        node.call("CONFIG", "RESETSTAT")
        began = time.monotonic()
        for i in range(10):
            node.api.register(Name="db", Port=80, Tags=[f"v{i}"])
            time.sleep(0.1)
        calls = re.findall(r"hearsay\|services:calls=(\d+)", node.call("INFO", "commandstats"))
        self.assertLessEqual(sum(map(int, calls)), 2 + (time.monotonic() - began) / 2)

    def test_watch_needs_no_right_to_subscribe(self):
        node = self.agent(1)
        self.assertEqual(node.call("ACL", "SETUSER", "w", "on", ">p", "+hearsay|services"), "OK")
        self.watch(node, "cat >> runs", "--user", "w", "-a", "p")
        self.wait(lambda: node.call("ACL", "LOG"))
        node.api.register(Name="web", Port=80)
        self.becomes(self.runs, [[], hosts(1)])

    def test_no_view_speaks_of_slots_and_forget_removes_a_failed_member(self):
        seed, other, lost = [self.member(i, *SERVES, "--tag", 'a=x" b="y') for i in (1, 2, 3)]
        self.settle([seed, other, lost])
        self.assertIn("is running", ctl(seed, "forget", "m3").stderr)
        lost.stop(signal.SIGKILL)
        self.wait(lambda: seed.call("HEARSAY", "MEMBERS", "STATE", "fail"))
        self.resolves(seed, 1, 2)
        for words in "status", "members", "services", "why m1", "why m3", "events --last=99":
            output = ctl(seed, *words.split()).stdout
            self.assertRegex(output, "m[13]")
            self.assertNotRegex(output.lower(), "slot|master|epoch")
        self.assertIn(r'a="x\" b=\"y"', ctl(seed, "members").stdout)
        self.assertEqual(ctl(seed, "forget", "m3").returncode, 0)
        self.becomes(lambda: len(other.call("HEARSAY", "MEMBERS")), 2)

    def test_status_shows_a_drain_and_brackets_an_ipv6_address(self):
        node = self.node("--fleet", "prod", "--cluster-announce-ip", "::1", address="::1",
                         port=PORT).start()
        self.assertNotIn("drained", ctl(node, "status").stdout)
        node.call("HEARSAY", "DRAIN")
        self.assertRegex(ctl(node, "status").stdout, rf"(?s)is drained.* \[::1\]:{PORT} ")

    def test_members_names_protected_mode(self):
        subprocess.run(["ip", "address", "add", "10.0.0.1/32", "dev", "lo"], check=True)
        node = self.node("--fleet", "prod", "--bus-allow", "private", address="10.0.0.1",
                         port=PORT).start()
        for words in ["members"], ["-a", "unused", "members"]:
            self.assertRegex(ctl(node, *words).stderr, "^.{,80}protected mode.{,130}$")

    def test_an_operator_finds_the_instance_that_dns_lacks(self):
        node, other = self.agent(1), self.member(2, "--service", "db", 1, "none")
        for i, tag in enumerate(("blue", "blue", "green", "green")):
            node.api.register(Name="web", ID=f"web-{i}", Address=host(10 + i), Port=80, Tags=[tag],
                              Check={"TTL": "1h", "Status": "passing"})
        self.resolves(other, 10, 11, 12, 13)
        self.watch(other, "cat >> runs", "--tag", "BLUE")
        self.becomes(self.runs, [hosts(10, 11)])
        node.api.put("service/maintenance/web-2?enable=true")
        node.api.put("check/fail/service:web-1")
        self.resolves(other, 10, 13)
        self.becomes(self.runs, [hosts(10, 11), hosts(10)])

        def rows(*words):
            return [line.split() for line in ctl(other, "services", *words).stdout.splitlines()[1:]]

        self.assertEqual(rows("--summary"), [["db", "1", "1", "0", "0", "0"],
                                             ["web", "4", "2", "1", "1", "0"]])
        self.assertEqual([row[-3:] for row in rows("web", "--state", "failing")],
                         [["web-1", "blue", "check-fails"]])
        self.assertEqual([row[-1] for row in rows("--tag", "green")], ["maintenance", "green"])
        blue = api(other, "services?tag=blue")
        self.assertEqual([(row["instance"], row["reason"]) for row in blue],
                         [("web-0", "ready"), ("web-1", "check-fails")])
        self.assertEqual(json.loads(ctl(other, "--json", "services", "--summary", "--tag", "blue",
                                        "--state", "passing").stdout)["services"],
                         [dict(service="web", instances=1, passing=1, failing=0, drained=0,
                               down=0)])
        self.assertEqual(ctl(other, "services", "--tag", "red").stdout, "No instance matches\n")
        self.assertIn("passing, failing", ctl(other, "services", "--state", "ok").stderr)
        self.wait(lambda: any(" state=failing " in line
                              and line.endswith(f" instance=web-1 instance_address={host(11)}")
                              for line in other.call("HEARSAY", "EVENTS", "LAST", 99).splitlines()))
        self.assertIn(f"Instance: web-1 at {host(11)}, port 80", node.read_log())
        self.assertIn("Fleet:    prod, as the member m2", ctl(other, "status").stdout)

    def test_the_verdict_stays_on_a_short_terminal(self):
        node = self.member(1)
        self.wait(lambda: ctl(node, "status").returncode == 0)
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        termios.tcsetwinsize(terminal, (6, 40))
        self.spawn(*ctl_command(node, "status", "--watch", "--interval", "1h"), stdout=terminal,
                   env={**os.environ, "TERM": "xterm", "NO_COLOR": "1"})
        text = ""
        while "more lines" not in text:
            text += os.read(screen, 4096).decode()
        lines = text.rpartition("\033[2J")[2].split("\r\n")
        self.assertIn("healthy", lines[1])
        self.assertLessEqual(sum((len(line) + 39) // 40 or 1 for line in lines), 6, lines)

    def test_the_example_consumer_follows_tags(self):
        node = self.member(1, "--tag", "service=web", "--tag", "port=80")
        self.member(2)
        self.spawn(ROOT / "docs/guides/discovery/endpoints.py", host(2), PORT, "web", self.log)
        self.becomes(self.log.read_text, f"{host(1)}:80\n")
        node.call("HEARSAY", "TAG", "DEL", "service")
        self.becomes(self.log.read_text, "")
        node.call("HEARSAY", "TAG", "SET", "service", "web")
        self.becomes(self.log.read_text, f"{host(1)}:80\n")
        node.stop()
        self.becomes(self.log.read_text, "")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
