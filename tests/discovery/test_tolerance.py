#!/usr/bin/env python3
# test: group=waiting load=15 jobs=rest,asan-nightly
"""With fleet-tolerate-failed, a routine loss is a notice and no problem."""
import json
import signal

import lib
from lib.discovery_case import HTTP_PORT, DiscoveryCase, ctl, get, metric

WEB = ("--service", "web", 80, "none")


def codes(node):
    report = json.loads(ctl(node, "--json", "status").stdout)
    return sorted(problem["code"] for problem in report["problems"])


class Tolerance(DiscoveryCase):
    def fleet(self, *services):
        """Returns the last member, which tolerates one loss, and the other members."""
        options = ("--cluster-node-timeout", 2000, "--fleet-tolerate-failed", "20%")
        nodes = [self.member(i, *options, *service) for i, service in enumerate(services, 1)]
        self.resolves(nodes[-1], *(i for i, s in enumerate(services, 1) if s == WEB))
        self.becomes(lambda: metric(nodes[-1], "hearsay_fleet_tolerate_failed"), 1)
        self.becomes(lambda: codes(nodes[-1]), [])
        return nodes[-1], nodes[:-1]

    def test_a_lost_seed_is_a_notice_and_a_second_loss_is_a_problem(self):
        node, others = self.fleet(*[WEB] * 5)
        others[0].process.send_signal(signal.SIGSTOP)
        self.addCleanup(others[0].process.kill)

        def has_failed():
            status = ctl(node, "status")
            self.assertEqual(status.returncode, 0, status.stdout)
            return "Notice:   node m1 at 127.0.1.1:7000 is marked FAIL" in status.stdout

        self.wait(has_failed)
        self.assertIn("healthy (1 member is down or unreachable; fleet-tolerate-failed allows 1)",
                      ctl(node, "status").stdout)
        self.assertEqual(get(f"http://{node.address}:{HTTP_PORT}/readyz"), "ok, 5 nodes known\n")
        others[1].stop(signal.SIGKILL)
        self.becomes(lambda: codes(node), ["node-down"] * 2)
        self.assertEqual(ctl(node, "status").returncode, 1)
        for value, status in ("2", 0), ("39.99%", 1), ("40%", 0), ("0", 1):
            self.assertEqual(node.call("CONFIG", "SET", "fleet-tolerate-failed", value), "OK")
            self.assertEqual(node.call("CONFIG", "GET", "fleet-tolerate-failed")[1], value)
            self.becomes(lambda: ctl(node, "status").returncode, status)

    def test_the_loss_of_a_services_last_instance_is_a_problem(self):
        node, others = self.fleet(WEB, ("--service", "db", 81, "none"), WEB, WEB, WEB)
        others[1].stop(signal.SIGKILL)
        self.becomes(lambda: codes(node), ["node-down", "service-down"])
        self.assertEqual(ctl(node, "status").returncode, 1)

    def test_a_service_that_is_down_elsewhere_ends_no_tolerance(self):
        node, others = self.fleet(WEB, ("--service", "db", 81, "none"), WEB, WEB, WEB)
        self.assertEqual(ctl(others[1], "drain").returncode, 0)
        others[0].stop(signal.SIGKILL)
        self.becomes(lambda: codes(node), ["member-tolerated", "service-down"])


if __name__ == "__main__":
    lib.main(needs_namespace=True)
