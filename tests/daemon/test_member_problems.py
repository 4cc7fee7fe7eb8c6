#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan-nightly,tsan-nightly
"""`status` and `why` report the faults of single members of a fleet."""
import signal
import time

import lib
from lib.diagnosis_case import Hosts, ctl, firewall, problems
from lib.fleet_case import my_id, states
from lib.network import LossySwitch


class OtherMembers(Hosts):
    def test_a_failing_instance_is_named_beside_many_failed_members(self):
        nodes = self.fleet("a" * 14)
        for service in "web 8080 none", "web 8080 tcp":
            node = self.start(self.switch.host(), "--service", service)
        self.wait(lambda: "1 of 2 instances" in problems(nodes[0]).get("instance-fails", ""))
        self.assertIn("10.0.0.16:6379", problems(nodes[0])["instance-fails"])
        self.assertEqual(ctl(nodes[0], "status").returncode, 0)
        for lost in nodes[7:]:
            lost.process.kill()
        self.wait(lambda: "more problems" in ctl(nodes[0], "status").stdout)
        self.assertIn("fails its checks", ctl(nodes[0], "status").stdout)
        node.call("HEARSAY", "DRAIN")
        self.wait(lambda: "instance-fails" not in problems(nodes[0]))

    def test_hosts_with_one_name_are_named_if_most_have_their_own(self):
        nodes = self.fleet("aaaaa")
        self.assertNotIn("name-shared", problems(nodes[0]))
        for node, name in zip(nodes, "abcdd"):
            node.call("CONFIG", "SET", "name", f"web-{name}")
        self.wait(lambda: "both named web-d" in problems(nodes[0]).get("name-shared", ""))
        nodes[4].call("CONFIG", "SET", "name", "web-e")
        self.wait(lambda: "name-shared" not in problems(nodes[0]))

    def test_a_bus_allow_that_excludes_a_member_is_named(self):
        node, *_ = self.fleet("aaaaa")
        self.assertNotIn("members-excluded", problems(node))
        node.call("CONFIG", "SET", "bus-allow", "10.0.0.0/30 10.0.0.4/32")
        self.wait(lambda: "such as 10.0.0.5:" in problems(node).get("members-excluded", ""))

    def test_a_member_names_its_own_repeated_pauses(self):
        first, *_, pausing = nodes = self.fleet("aaaa")
        pausing_id = my_id(pausing)
        for _ in range(2):
            self.assertNotIn("process-pauses", problems(pausing))
            pausing.process.send_signal(signal.SIGSTOP)
            self.wait(lambda: "fail" in states(first).values())
            time.sleep(1.5)  # the verdict can precede the node timeout
            pausing.process.send_signal(signal.SIGCONT)
            self.wait(lambda: "fail" not in states(first).values())
        self.wait(lambda: "process-pauses" in problems(pausing))
        self.assertEqual(["process-pauses" in problems(node) for node in nodes], [0, 0, 0, 1])
        last_report = "last reported that the process keeps pausing (process-pauses)"
        self.wait(lambda: last_report in ctl(first, "why", pausing_id).stdout, 60)
        pausing.process.kill()
        self.wait(lambda: states(first)[pausing_id] == "fail")
        self.assertIn(last_report, ctl(first, "why", pausing_id).stdout)

    def test_a_member_names_its_own_flapping_link(self):
        first, *_, flapping = nodes = self.fleet("aaaa")
        for _ in range(3):
            self.assertNotIn("contact-flaps", problems(flapping))
            firewall(flapping.place, "drop")
            self.wait(lambda: "fail" in states(first).values())
            time.sleep(3)  # the member's own health falls later than the verdict
            firewall(flapping.place, "accept")
            self.wait(lambda: "fail" not in states(first).values())
            time.sleep(3)  # a shorter recovery would belong to the same outage
        self.wait(lambda: "contact-flaps" in problems(flapping))
        self.assertEqual(["contact-flaps" in problems(node) for node in nodes], [0, 0, 0, 1])

    def test_inbound_loss_is_found_on_busy_links(self):
        *others, lossy = self.fleet("aaaa")
        firewall(lossy.place, "numgen random mod 4 == 0 drop")
        publish = lib.every(0.02, lambda: [n.call("PUBLISH", "c", "x") for n in (*others, lossy)])
        self.wait(lambda: (publish(), "host-lossy" in problems(lossy))[1], 60)
        self.assertNotIn("host-lossy", problems(others[0]))

    def test_a_full_client_port_and_long_round_trips_travel(self):
        first, full, _ = nodes = self.fleet("aaa", LossySwitch(0.2, 0, 0))
        for node in nodes:
            node.call("CONFIG", "SET", "cluster-node-timeout", 1500)

        def is_reported():
            ctl(full, "status")
            text = ctl(first, "status").stdout
            return "(clients-refused) on 1 member" in text and "(host-latency) on 3 members" in text

        with full.client() as holder:
            holder.call("CONFIG", "SET", "maxclients", 1)
            self.wait(is_reported, 60)
            self.assertIn("+problem code=clients-refused severity=advice",
                          holder.call("HEARSAY", "EVENTS", "LAST", 4096))


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=2)
