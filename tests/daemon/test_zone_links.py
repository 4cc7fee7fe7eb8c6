#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan-nightly,tsan-nightly
# may skip: the kernel refuses BBR
"""Links between hosts: BBR between zones, a lossy path, and a tunnel that drops large packets."""
import errno
import re
import socket

import seccomp

import lib
from lib.discovery_case import Member
from lib.fleet_case import FleetCase
from lib.network import LossySwitch, Switch, ip

REMEDY = "net.ipv4.tcp_allowed_congestion_control"


def refuse_bbr():
    rules = seccomp.SyscallFilter(seccomp.ALLOW)
    rules.add_rule(seccomp.ERRNO(errno.EPERM), "setsockopt",
                   seccomp.Arg(1, seccomp.EQ, socket.IPPROTO_TCP),
                   seccomp.Arg(2, seccomp.EQ, socket.TCP_CONGESTION))
    rules.load()


def connections(node, peer):
    return node.place.run("ss", "-HtinO", "state", "established", "dst", peer.place.address)


def algorithms(node, peer):
    return set(re.findall(r"\b(bbr|cubic|reno) ", connections(node, peer)))


def counter(node, name):
    return int(re.search(rf"{name}:(\d+)", node.call("INFO", "everything"))[1])


def drop(host, match):
    host.run("nft", "-f", "-", text="table ip loss { chain input { "
             f"type filter hook input priority 0; {match} drop; }}; }}")


class Links(FleetCase):
    def start(self, switch, zones, *args, **popen):
        self.addCleanup(switch.close)
        nodes = [self.keep(Member(switch.host(), "--availability-zone", zone, "--reactors", 1,
                                  "--protected-mode", "no", *args)) for zone in zones]
        switch.start()
        for node in nodes:
            node.popen.update(popen)
            node.start()
        return nodes

    def fleet(self, switch, zones, *args, **popen):
        nodes = self.start(switch, zones, "--fleet", "prod", "--join", "10.0.0.1",
                           "--bus-allow", "private", *args, **popen)
        self.settle(nodes)
        return nodes

    def need_bbr(self):
        with socket.socket() as probe:
            try:
                probe.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"bbr")
            except OSError:
                self.skipTest("the kernel refuses BBR")

    def spoil_connections(self, node, far):
        """Later connections lose nothing."""
        for own, peer in re.findall(r"\.1\]?:(\d+) +\S+\.2\]?:(\d+)", connections(node, far)):
            drop(far.place, f"tcp sport {own} tcp dport {peer} numgen inc mod 25 == 0")

    def stream(self, node):
        """A function that publishes 400 kB/s while it is called."""
        return lib.every(0.05, lambda: node.call("PUBLISH", "c", "x" * 20000))

    def test_the_directive_gives_bbr_only_to_links_between_zones(self):
        self.need_bbr()
        node, near, far = self.fleet(Switch(), "aab", "--zone-link-bbr", "yes")
        self.wait(lambda: algorithms(node, far) == algorithms(far, node) == {"bbr"})
        self.wait(lambda: algorithms(node, near) == {"cubic"})
        self.assertNotIn(REMEDY, node.read_log())

    def test_a_link_uses_bbr_only_while_it_loses_packets(self):
        self.need_bbr()
        node, far = self.fleet(LossySwitch(0.04, 0, 0), "ab")
        publish = self.stream(node)
        for _ in lib.during(3):
            publish()
        self.assertEqual(algorithms(node, far), {"cubic"})
        drop(far.place, "ip protocol tcp numgen inc mod 50 == 0")
        self.wait(lambda: publish() or "bbr" in algorithms(node, far))
        far.place.run("nft", "delete", "table", "ip", "loss")
        self.wait(lambda: publish() or algorithms(node, far) == {"cubic"})

    def test_the_directive_leaves_a_lossy_link_alone(self):
        node, far = self.fleet(LossySwitch(0.03, 0, 0), "ab", "--zone-link-bbr", "no")
        self.spoil_connections(node, far)
        publish = self.stream(node)
        for _ in lib.during(9):  # two periods of the comparison
            publish()
        self.assertEqual(algorithms(node, far), {"cubic"})
        self.assertEqual(counter(node, "net_links_without_bbr"), 0)
        self.assertEqual(counter(node, "net_links_lossy"), 0)

    def test_without_bbr_a_lossy_connection_is_replaced_and_no_message_is_lost(self):
        node, far = self.fleet(LossySwitch(0.03, 0, 0), "ab", preexec_fn=refuse_bbr)
        sent = []

        def publish():
            sent.append(str(len(sent)).ljust(20000))
            node.call("PUBLISH", "c", sent[-1])

        with far.client() as subscriber:
            subscriber.call("SUBSCRIBE", "c")
            self.spoil_connections(node, far)
            publish_steadily = lib.every(0.05, publish)
            self.wait(lambda: publish_steadily() or counter(node, "net_links_lossy") > 0)
            for message in sent:
                self.assertEqual(subscriber.read(), ["message", "c", message])
        self.assertIn("Replacing the link to 10.0.0.2", node.read_log())
        self.assertEqual(node.read_log().count(REMEDY), 1)
        self.assertGreater(counter(node, "net_links_without_bbr"), 0)

    def test_a_cluster_with_slots_forms_through_a_tunnel_that_drops_large_packets(self):
        first, second = nodes = self.start(Switch(), "ab")
        for node in nodes:
            ip("link set eth0 gso_max_segs 1", inside=node.inside)
            drop(node.place, "iifname eth0 ip length > 1280")
        first.call("CLUSTER", "ADDSLOTSRANGE", 0, 8191)
        second.call("CLUSTER", "ADDSLOTSRANGE", 8192, 16383)
        first.call("CLUSTER", "MEET", second.place.address, second.port)
        self.wait(lambda: all("cluster_state:ok" in n.call("CLUSTER", "INFO") for n in nodes))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
