#!/usr/bin/env python3
# test: group=waiting load=25 jobs=rest,asan-nightly,tsan-nightly
"""What the other members see of a restart, and what the next process remembers."""
import json
import pathlib
import signal

import lib
from lib.discovery_case import (WEB, WEB_PORT, DiscoveryCase, answers, ctl, hosts, instances,
                                metric)
from lib.fleet_case import events, members

PASSING = 'hearsay_service_passing_instances{name="web"}'


def seen(node, name):
    return next((m["state"], m.get("restarting")) for m in members(node) if m["name"] == name)


class Restart(DiscoveryCase):
    def pair(self, *args, check=("/",)):
        self.first, self.server = self.member(1), self.web(2)
        self.second = self.member(2, "--service", "web", WEB_PORT, *check, *args)
        self.resolves(self.first, 2)

    def assert_listed(self, seconds):
        for _ in lib.during(seconds):
            self.assertEqual(answers(self.first, WEB), hosts(2))

    def test_a_planned_restart_changes_no_answer(self):
        self.pair("--fleet-restart-grace", "2min", check=("/slow", "timeout=20s"))
        self.assertEqual(self.second.stop(signal.SIGUSR2), 0)
        self.becomes(lambda: seen(self.first, "m2"), ("ok", 1))
        self.assertEqual(metric(self.first, "hearsay_fleet_restarting_members"), 1)
        self.assertRegex(ctl(self.first, "members").stdout, r"m2 .* ok +restarting")
        self.assert_listed(2)
        self.second.start()
        self.assert_listed(2)
        self.becomes(lambda: seen(self.first, "m2"), ("ok", None))
        self.assertEqual({"+left", "+fail", "+pfail"} & set(events(self.first)), set())

    def test_a_check_of_the_client_port_does_not_fail_during_the_stop(self):
        first, second = self.member(1), self.member(2)
        self.assertEqual(second.stop(), 0)
        second.start("--service", "web", second.port, "fall=1", "--service-check-interval", 100,
                     "--fleet-restart-grace", "2min")
        self.resolves(first, 2)
        first.pause()  # the stop waits for this member
        self.assertEqual(second.stop(signal.SIGUSR2), 0)
        first.resume()
        self.becomes(lambda: seen(first, "m2"), ("ok", 1))
        self.assertNotIn("is failing", second.read_log())
        self.assertEqual(answers(first, WEB), hosts(2))

    def test_a_member_that_does_not_return_fails(self):
        self.pair("--fleet-restart-grace", "1s")
        self.second.stop(signal.SIGUSR2)
        self.becomes(lambda: seen(self.first, "m2"), ("fail", None))
        self.assertEqual((answers(self.first, WEB), ctl(self.first, "status").returncode), ([], 1))

    def test_only_sigterm_follows_restart_on_terminate(self):
        self.pair("--fleet-restart-on-terminate", "yes", "--fleet-restart-grace", "2min")
        with self.second.connect() as connection:
            connection.sendall(b"SHUTDOWN\r\n")
            self.second.reap()
        self.becomes(lambda: seen(self.first, "m2"), ("left", None))
        self.second.start("--fleet-restart-grace", "3s")
        self.resolves(self.first, 2)
        self.second.stop()
        self.becomes(lambda: seen(self.first, "m2"), ("left", None))
        self.assertIn("has not returned", self.first.read_log())
        report = json.loads(ctl(self.first, "--json", "status").stdout)
        self.assertEqual([problem["code"] for problem in report["problems"]], ["service-down"])

    def test_a_member_that_has_left_announces_no_restart(self):
        self.pair("--fleet-restart-grace", "2min")
        self.assertEqual(ctl(self.second, "leave", "--yes").returncode, 0)
        self.second.stop(signal.SIGUSR2)
        self.assertEqual(seen(self.first, "m2"), ("left", None))

    def test_a_result_outlasts_a_crash_but_neither_a_reboot_nor_a_leave(self):
        self.server = self.web(2)
        node = self.member(2, "--service", "web", WEB_PORT, "/", "timeout=50s",
                           "--fleet-restart-grace", "2min", seed=2)
        file = pathlib.Path(node.dir, "nodes.conf.results")
        self.wait(lambda: file.exists() and file.read_text())
        node.kill()
        words = file.read_text().split(" ")
        node.args[node.args.index("/")] = "/hang"  # the same target, whose probe now never ends

        def state_after_start(change=lambda: None):
            file.write_text(" ".join(words))
            change()
            node.start()
            state = self.wait(lambda: instances(node))["web:8080"]
            node.kill()
            return state == "passing"

        def edit(place, text):
            return lambda: file.write_text(" ".join([*words[:place], text, *words[place + 1:]]))

        self.assertTrue(state_after_start())
        node.start().stop(signal.SIGUSR2)
        self.assertEqual(file.read_text().split(" ")[:5], words[:5], "no probe, so no newer time")
        self.assertFalse(state_after_start(edit(2, "1")), "another boot")
        self.assertFalse(state_after_start(lambda: node.start().stop()), "a leave")

    def test_an_outage_outlasts_the_leave_of_its_last_member(self):
        self.pair()
        self.server.stop()
        self.becomes(lambda: metric(self.first, PASSING), 0)
        self.second.stop()
        self.becomes(lambda: seen(self.first, "m2"), ("left", None))
        self.wait(lambda: "has left without a drain" in ctl(self.first, "status").stdout)
        self.assertEqual(metric(self.first, PASSING), 0)
        self.assertEqual(ctl(self.first, "status").returncode, 1)
        self.web(3)
        third = self.member(3, "--service", "web", WEB_PORT, "/")
        self.resolves(self.first, 3)
        third.stop()
        self.becomes(lambda: metric(self.first, PASSING), 0)
        third.start()
        self.resolves(self.first, 3)
        self.assertEqual(ctl(third, "drain").returncode, 0)
        third.stop()
        self.becomes(lambda: metric(self.first, PASSING), None)
        self.assertEqual(ctl(self.first, "status").returncode, 0)

    def test_a_subscriber_from_before_the_join_learns_of_skipped_messages(self):
        first = self.member(1)
        self.settle([first, self.member(2)])
        first.call("PUBLISH", "news", "before the third member starts")
        third = self.member(3, seed=3)
        with third.client() as client:
            client.call("SUBSCRIBE", "__hearsay__:+missed")
            first.call("PUBLISH", "news", "while the third member is alone")
            third.call("CLUSTER", "MEET", first.address, first.port)
            self.wait(lambda: "+missed" in events(third))

    def test_status_names_a_member_without_a_zone(self):
        nodes = [self.member(i, "--availability-zone", zone) for i, zone in enumerate("ab", 1)]
        self.settle([*nodes, self.member(3)])
        self.wait(lambda: "1 member has no zone" in ctl(nodes[0], "status").stdout)
        self.assertEqual(ctl(nodes[0], "status").returncode, 0)


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=2)
