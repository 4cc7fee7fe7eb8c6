#!/usr/bin/env python3
# test: group=waiting load=25 jobs=nightly,asan,tsan-nightly
"""After a planned restart, a member answers and alerts as it would have without the restart."""
import os
import pathlib
import signal
import subprocess
import urllib.error

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import (HTTP_PORT, WEB, WEB_PORT, answers, ctl, get, host, hosts, metric,
                                status)
from lib.fleet_case import events, members

PASSING = 'hearsay_service_passing_instances{name="%s"}'


class Checkpoint(ConsulCase):
    def setUp(self):
        super().setUp()
        self.others = [self.agent(i) for i in (1, 2)]
        for node in self.others:  # a tag needs definitions, which are no part of a record
            node.api.register(Name="web", Port=WEB_PORT, Tags=[node.address])
        self.third = self.agent(3, "--fleet-restart-grace", "2min")
        self.file = pathlib.Path(self.third.dir, "nodes.conf.checkpoint")
        self.resolves(self.third, 1, 2)

    def start(self):
        self.third.start()
        self.wait(lambda: status(self.third, WEB) != "SERVFAIL")

    def test_members_that_crash_unseen_do_not_get_a_long_grace(self):
        self.third.stop(signal.SIGUSR2)
        for node in self.others:
            node.kill()
        self.start()
        self.resolves(self.third)

    def test_a_suspicion_from_the_downtime_keeps_its_age(self):
        witness, lost = self.others
        timeout_s = int(witness.call("CONFIG", "GET", "cluster-node-timeout")[1]) / 1000
        self.third.stop(signal.SIGUSR2)
        lost.pause()
        self.resolves(witness, 1)
        for _ in lib.during(3 * timeout_s, pause_s=0.5):
            self.assertEqual(answers(witness, WEB), hosts(1))
        self.start()
        self.assertEqual(answers(self.third, WEB), hosts(1))
        lost.resume()

    def test_a_member_that_reaches_nobody_answers_but_is_not_ready(self):
        self.third.stop(signal.SIGUSR2)
        whole = self.file.read_bytes()
        for node in self.others:
            node.pause()
        self.start()
        self.assertEqual(answers(self.third, WEB), hosts(1, 2))
        self.assertEqual({"+node", "+service"} & set(events(self.third)), set())
        with self.assertRaisesRegex(urllib.error.HTTPError, "503"):
            get(f"http://{host(3)}:{HTTP_PORT}/readyz")
        self.becomes(self.file.read_bytes, b"")
        for damaged in whole[:9], whole[:-1], whole.replace(b"web", b"wed"):
            self.third.kill()
            self.file.write_bytes(damaged)
            self.assertEqual(status(self.third.start(), WEB), "SERVFAIL")
            self.assertIn("is damaged", self.third.read_log())
        for node in self.others:
            node.resume()
        self.resolves(self.third, 1, 2)

    def test_alerts_outlast_a_restart_and_begin_during_one(self):
        for node, name in zip(self.others, ("early", "late")):
            node.api.register(Name=name, Port=80, Check={"TTL": "1h", "Status": "passing"})
            self.becomes(lambda n=name: metric(self.third, PASSING % n), 1)
        witness = self.agent(4, seed=2)
        self.others[0].api.put("check/fail/service:early")
        self.becomes(lambda: metric(self.third, PASSING % "early"), 0)
        self.others[0].stop()
        self.resolves(self.third, 2)
        self.third.api.call("PUT", "agent/service/register", {"Name": "bad", "Port": 70000})
        self.wait(lambda: "refused to register" in ctl(self.third, "status").stdout)
        self.wait(lambda: len(members(self.third)) == 4)
        self.third.stop(signal.SIGUSR2)
        self.others[1].api.put("check/fail/service:late")
        self.becomes(lambda: metric(witness, PASSING % "late"), 0)
        self.others[1].stop()
        self.start()
        self.assertEqual(metric(self.third, PASSING % "early"), 0)
        self.becomes(lambda: metric(self.third, PASSING % "late"), 0)
        self.assertEqual(metric(self.third, PASSING % "web"), 0)
        self.assertIn("refused to register", ctl(self.third, "status").stdout)

    def test_an_alert_ends_if_its_service_is_removed_during_a_restart(self):
        node = self.agent(4)
        node.api.register(Name="db", Port=80, Check={"TTL": "1h", "Status": "passing"})
        node.api.put("check/fail/service:db")
        self.becomes(lambda: metric(self.third, PASSING % "db"), 0)
        node.stop()
        self.wait(lambda: "has left without a drain" in ctl(self.third, "status").stdout)
        self.third.stop(signal.SIGUSR2)
        node.start()
        self.resolves(node, 1, 2)
        node.api.put("service/deregister/db")
        self.becomes(lambda: metric(self.others[0], PASSING % "db"), None)
        node.stop()
        self.start()
        self.becomes(lambda: metric(self.third, PASSING % "db"), None)

    def test_without_a_valid_file_a_member_waits_for_peers_that_may_be_restarting(self):
        for node in self.third, *self.others:
            node.stop(signal.SIGUSR2)
        self.file.write_text("damaged")
        self.third.start()
        self.agent(4, seed=3)
        for _ in lib.during(7, pause_s=0.5):  # longer than a new fleet waits
            self.assertEqual(status(self.third, WEB), "SERVFAIL")
        self.becomes(lambda: status(self.third, WEB), "NXDOMAIN")

    def test_a_restart_goes_on_without_its_file(self):
        os.mkdir(f"{self.file}.tmp")
        self.assertEqual(self.third.stop(signal.SIGUSR2), 0)
        self.assertIn("Cannot save the checkpoint", self.third.read_log())
        self.start()
        self.assertEqual(answers(self.third, WEB), hosts(1, 2))


class WrongKey(ConsulCase):
    def test_half_of_a_fleet_does_not_become_ready_by_itself(self):
        key = self.directory() / "key"
        key.touch(mode=0o600)
        right, wrong = (subprocess.check_output([lib.CTL, "keygen"]) for _ in range(2))
        key.write_bytes(right)
        nodes = [self.agent(i, "--cluster-key-file", key) for i in (1, 2, 3, 4)]
        for node in nodes:
            node.api.register(Name="web", Port=WEB_PORT)
        for node in nodes:
            self.resolves(node, 1, 2, 3, 4)

        def restart_half(text):
            key.write_bytes(text)
            for node in nodes[2:]:
                node.stop(signal.SIGUSR2)
            for node in nodes[2:]:
                node.start()

        readyz = f"http://{host(3)}:{HTTP_PORT}/readyz"
        restart_half(wrong)
        for _ in lib.during(12, pause_s=0.5):
            with self.assertRaisesRegex(urllib.error.HTTPError, "503"):
                get(readyz)
        restart_half(right)
        lib.wait_until(lambda: get(readyz), 30, tolerated=(urllib.error.HTTPError,))


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=2)
