#!/usr/bin/env python3
"""hearsayctl in a fleet: watch, forget and the tables."""
import json
import pathlib
import signal
import subprocess
import tempfile

from discovery_case import PORT, ROOT, DiscoveryCase, ctl, ctl_command, host, hosts, main

SERVES = ("--service", "web", 80, "none")


class Terminal(DiscoveryCase):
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
        node = self.node("--fleet", "prod", address="10.0.0.1", port=PORT).start()
        self.assertIn("protected mode", ctl(node, "members").stderr)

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
    main()
