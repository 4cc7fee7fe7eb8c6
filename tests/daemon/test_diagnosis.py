#!/usr/bin/env python3
# test: group=waiting load=30 jobs=rest,asan-nightly,tsan-nightly
"""`why` and `status` name the cause of a fault between hosts."""
import json
import re
import signal
import subprocess
import threading
import time

import lib
from lib.discovery_case import HTTP_PORT, DiscoveryCase, Member, get
from lib.fleet_case import CTL, my_id, states
from lib.network import LossySwitch, Switch, ip
from lib.systemd import Unit

PROHIBITED = "reject with icmpx type admin-prohibited"


def as_map(pairs):
    return dict(zip(pairs[::2], pairs[1::2]))


def ctl(node, *words):
    return subprocess.run([*node.inside, CTL, *words], capture_output=True, text=True, timeout=60,
                          check=False)


def problems(node):
    health = as_map(as_map(node.call("HEARSAY", "STATUS"))["health"])
    return {p["code"]: p["evidence"] for p in map(as_map, health["problems"])}


def page(node, path):
    with node.place.entered():
        return get(f"http://127.0.0.1:{HTTP_PORT}/{path}")


def firewall(host, rule, hook="input"):
    host.run("nft", "-f", "-", text="flush ruleset\ntable inet test { chain rules { "
             f"type filter hook {hook} priority 0; {hook[0]}ifname eth0 {rule}; }}; }}")


class Hosts(DiscoveryCase):
    ipv6 = False

    def start(self, host, *args):
        return self.keep(Member(host, "--fleet", "prod", "--metrics-port", HTTP_PORT,
                                "--bus-allow", "private",
                                "--join", "[fd00::1]" if self.ipv6 else "10.0.0.1", *args)).start()

    def fleet(self, zones, switch=None):
        self.switch = switch or Switch(self.ipv6)
        self.addCleanup(self.switch.close)
        hosts = [self.switch.host() for _ in zones]
        self.switch.start()
        nodes = [self.start(h, "--availability-zone", zone) for h, zone in zip(hosts, zones)]
        self.settle(nodes)
        return nodes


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


class Conditions(Hosts):
    def test_a_flood_of_questions_makes_one_test(self):
        node, peer = self.fleet("aa")
        peer_id = my_id(peer)
        firewall(peer.place, "tcp flags syn drop")
        with node.client() as client:
            replies = [as_map(client.call("HEARSAY", "WHY", peer_id, "TEST")) for _ in range(200)]
        self.assertEqual(replies[0]["testing"], 1)
        self.assertLess(len(node.place.run("ss", "-Htn", "state", "syn-sent").splitlines()), 3)
        node.process.terminate()
        self.assertEqual(node.process.wait(20), 0)

    def test_a_closed_bus_port_is_a_problem_but_the_member_stays_ready(self):
        old = self.fleet("aa")
        host = self.switch.host()
        firewall(host, f"tcp dport 16379 {PROHIBITED}")
        node = self.start(host)
        self.wait(lambda: "16379 at 10.0.0.3" in problems(node).get("bus-unreached", ""))
        self.assertEqual(ctl(node, "status").returncode, 1)
        self.assertIn("ok, but degraded: other members cannot connect", page(node, "readyz"))
        self.assertNotIn("bus-unreached", "".join(n.read_log() for n in old))
        firewall(host, "accept")
        self.assertEqual(ctl(old[0], "why", my_id(node)).returncode, 0)
        self.wait(lambda: "bus-unreached" not in problems(node))

    def test_a_firewall_that_closes_later_is_reported_on_every_member(self):
        closed, first, mute, *_ = self.fleet("aabbb")  # the seed has accepted connections
        firewall(closed.place, "tcp dport 16379 tcp flags syn drop")
        firewall(mute.place, "tcp flags & (syn | ack) == syn drop", "output")
        for code, host in ("bus-unreached", 1), ("dials-fail", 3):
            report = re.compile(rf"\({code}\) on 1 member: \S+ at 10\.0\.0\.{host}:")
            self.wait(lambda report=report: report.search(ctl(first, "status").stdout), 120)
        self.assertEqual(list(problems(first)), ["member-problem"])
        self.assertIn("bus-unreached", problems(closed))
        self.assertEqual(len(first.call("HEARSAY", "MEMBERS", "STATE", "ok")), 5)
        firewall(mute.place, "accept")
        self.wait(lambda: "dials-fail" not in problems(mute))

    def test_systemd_shows_the_reason_of_status(self):
        node = self.node("--fleet", "prod", "--join", "127.0.0.1:1")
        unit = Unit(node)
        self.addCleanup(unit.close)
        node.start()
        self.wait(lambda: any(problems(node).get("not-joined", "?") in fields.get("STATUS", "")
                              for fields in unit.said))
        self.assertFalse(unit.is_ready())

    def test_a_peer_that_bus_allow_refuses_is_named(self):
        node, = self.fleet("a")
        node.call("CONFIG", "SET", "bus-allow", "10.9.0.0/16")
        self.start(self.switch.host())
        self.wait(lambda: "from 10.0.0.2" in problems(node).get("bus-denied", ""))

    def test_the_lag_of_a_thin_stream_is_a_problem(self):
        node, far = self.fleet("ab", LossySwitch(0.01, 0, 0))
        firewall(far.place, "ip length > 500 limit rate over 6 kbytes/second drop")
        publish = lib.every(0.1, lambda: node.call("PUBLISH", "c", "x" * 1000))
        self.wait(lambda: (publish(), "in zone b" in problems(node).get("deliveries-lag", ""))[1])

    def test_a_held_publisher_names_the_lossy_zone(self):
        """A publisher would outrun a single slow member."""
        node, *far = self.fleet("abb", LossySwitch(0.02, 0, 0))
        for member in far:  # a link's backlog of about 200 kB must last over a second
            firewall(member.place, "ip length > 500 limit rate over 120 kbytes/second drop")
        stop = threading.Event()

        def publish():
            with node.client() as client:
                while not stop.is_set():
                    client.call("PUBLISH", "c", "x" * 20000)

        publisher = threading.Thread(target=publish)
        publisher.start()
        try:
            for code in "publishers-wait", "deliveries-lag":
                self.wait(lambda: ":6379 in zone b" in problems(node).get(code, ""))
            link = max(map(as_map, node.call("HEARSAY", "LINKS")),
                       key=lambda link: float(link["retransmitted-percent"] or 0))
            self.assertGreater(float(link["tcp-rtt-ms"]), 39)
            self.assertGreater(float(link["retransmitted-percent"]), 0)
            self.assertIn(link["congestion-control"], ("bbr", "cubic"))
            self.assertIn('hearsay_link_unsent_bytes{zone="b",', page(node, "metrics"))
            self.assertIn('"retransmitted_percent"', page(node, "api/cluster"))
        finally:
            stop.set()
            for member in far:
                firewall(member.place, "accept")
            publisher.join()
        self.becomes(lambda: problems(node), {})
        self.assertNotIn("+one-way", node.read_log())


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
