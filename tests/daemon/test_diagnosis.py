#!/usr/bin/env python3
# test: group=waiting load=15 jobs=rest,asan-nightly,tsan-nightly
"""`why` names the cause of a fault between hosts."""
import json
import signal

import lib
from lib.diagnosis_case import PROHIBITED, Hosts, ctl, firewall, page, problems
from lib.fleet_case import my_id, states
from lib.network import LossySwitch, ip


class Causes(Hosts):
    def expect(self, cause):
        """A result stays fresh for a second, so the first reply may describe the last fault."""
        def found():
            return json.loads(ctl(self.asked, "--json", "why", self.id).stdout)["cause"]
        self.becomes(found, cause)

    def test_each_fault_has_its_own_cause(self):
        self.asked, other, lost = self.fleet("aaa")
        self.id, address = my_id(lost), lost.place.address
        self.expect("none")
        lost.process.send_signal(signal.SIGSTOP)
        self.expect("hung")
        self.wait(lambda: states(self.asked)[self.id] == "fail")
        firewall(lost.place, "meta l4proto tcp drop")
        self.expect("dropped")
        firewall(lost.place, f"meta l4proto tcp {PROHIBITED}")
        self.expect("rejected")
        ip(f"route add unreachable {address}", inside=self.asked.inside)
        self.expect("no-route")
        ip(f"route del unreachable {address}", inside=self.asked.inside)
        lost.process.kill()
        firewall(lost.place, "accept")
        self.expect("refused")
        self.assertIn("Remedy:          Start the process", ctl(self.asked, "why", self.id).stdout)
        self.wait(lambda: 'hearsay_link_failing_peers{zone="a",error="Connection refused"} 1'
                  in page(self.asked, "metrics") + page(other, "metrics"))  # one of them redials
        self.switch.unplug(lost.place)
        ip("neigh flush all", inside=self.asked.inside)
        self.expect("no-host")


class SlowPath(Hosts):
    def test_a_long_round_trip_is_not_taken_for_a_wrong_mtu(self):
        node, far = self.fleet("aa", LossySwitch(0.3, 0, 0))
        far_id = my_id(far)
        firewall(far.place, "ip length > 100 drop")  # as a full queue drops the large packets
        self.wait(lambda: states(node)[far_id] != "ok")
        self.assertRegex(ctl(node, "why", far_id).stdout, r"slow-path\n.*a round trip takes \d+ ms")


class CausesWithIpv6(Causes):
    ipv6 = True

    def test_services_finds_a_member_by_each_form_of_its_address(self):
        self.fleet("a")
        node = self.start(self.switch.host(), "--service", "web 80 none")
        self.wait(lambda: "web" in ctl(node, "services", "--member", "fd00::2").stdout)
        for address in "fd00::2:6379", "[fd00::2]:6379":
            self.assertIn("web", ctl(node, "services", "--member", address).stdout)
        self.assertIn("no member", ctl(node, "services", "--member", "[fd00::2]:1").stderr)


class KnownCauses(Hosts):
    """Each fault stops inbound connections, as a firewall would."""
    ipv6 = True

    def test_the_remedy_names_the_directive_and_not_the_firewall(self):
        self.fleet("aa")
        hosts = [self.switch.host() for _ in range(2)]
        ip("address add fd00::104/64 dev eth0 nodad", inside=hosts[1].inside)
        causes = {
            "announces fd00::3, but does not listen there": ("--bind", "0.0.0.0"),
            "announces fd00::104, but does not listen there":
                ("--bind", "fd00::4 127.0.0.1", "--cluster-announce-ip", "fd00::104")}
        nodes = [self.start(host, *flags) for host, flags in zip(hosts, causes.values())]
        for node, cause in zip(nodes, causes):
            self.wait(lambda n=node: "bus-unreached" in problems(n))
            self.assertIn(cause, ctl(node, "status").stdout)
            self.assertNotIn("firewall", ctl(node, "status").stdout)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
