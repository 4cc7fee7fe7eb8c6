#!/usr/bin/env python3
# test: group=waiting load=25 jobs=rest,asan-nightly,tsan-nightly
"""`status` reports closed ports and slow links between hosts."""
import re
import threading

import lib
from lib.diagnosis_case import PROHIBITED, Hosts, as_map, ctl, firewall, page, problems
from lib.fleet_case import my_id
from lib.network import LossySwitch
from lib.systemd import Unit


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


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=2)
