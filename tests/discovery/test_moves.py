#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""Fleet members whose hosts gain networks, are reinstalled, or have very many addresses.

Host i is a network namespace with 10.0.0.i. Every test has its own hosts.
"""
import pathlib
import time

import lib
from lib.discovery_case import DNS_PORT, WEB, DiscoveryCase, Member
from lib.network import Switch, ip


def unproven(node):
    """The evidence of the problem address-unproven, or ""."""
    def as_map(pairs):
        return dict(zip(pairs[::2], pairs[1::2]))
    health = as_map(as_map(node.call("HEARSAY", "STATUS"))["health"])
    return "".join(p["evidence"] for p in map(as_map, health["problems"])
                   if p["code"] == "address-unproven")


class Moves(DiscoveryCase):
    def setUp(self):
        switch = self.enterContext(Switch())
        self.hosts = {i: switch.host() for i in range(1, 4)}

    def start(self, i, *args, seeds="10.0.0.1"):
        return self.keep(Member(self.hosts[i], "--fleet", "prod", "--join", seeds,
                                "--bus-allow", "private", *args)).start()

    def ip(self, i, *commands):
        ip(*commands, inside=self.hosts[i].inside)

    def nft(self, i, hook, rule):
        self.hosts[i].run("nft", "-f", "-",
                          text=f"table ip test {{\nchain test {{\ntype {hook};\n{rule}\n}}\n}}\n")

    def test_a_member_takes_a_translated_uplink_only_once_a_member_can_connect_there(self):
        """The seed is 10.0.0.201, and sees the uplink's connections as from 10.0.0.103."""
        self.ip(1, "address add 10.0.0.201/24 dev eth0")
        seed, node = self.start(1), self.start(3, seeds="10.0.0.201")
        self.becomes(seed.addresses, ["10.0.0.1", "10.0.0.3"])
        self.nft(3, "nat hook postrouting priority 100", "ip saddr 172.20.0.3 snat to 10.0.0.103")
        self.ip(3, "address add 10.0.0.103/24 dev eth0", "address add 172.20.0.3/24 dev eth0",
                "route add 10.0.0.201/32 dev eth0 src 172.20.0.3")
        self.wait(lambda: "stays at 10.0.0.3, because its preferred address 172.20.0.3 is "
                          "unproven: other members have tried" in unproven(node), 60)
        self.assertNotIn("172.20.0.3", seed.read_log() + str(seed.addresses()))
        self.ip(1, "route add 172.20.0.0/24 dev eth0")
        self.becomes(seed.addresses, ["10.0.0.1", "172.20.0.3"])
        self.becomes(lambda: unproven(node), "")

    def test_a_single_address_inside_an_older_network_is_announced_from_the_start(self):
        self.ip(3, "address flush dev eth0", "link add lan up type bridge",
                "address add 10.200.0.3/8 dev lan")
        seed = self.start(1)
        time.sleep(0.02)  # the kernel dates addresses in hundredths of a second
        self.ip(3, "address add 10.0.0.3/32 dev eth0", "route add 10.0.0.0/24 dev eth0")
        node = self.start(3)
        self.wait(lambda: "10.200.0.3 is unproven" in unproven(node), 60)
        self.assertEqual(seed.addresses(), ["10.0.0.1", "10.0.0.3"])
        self.assertNotIn("10.200.0.3", seed.read_log() + node.read_log())

    def test_an_older_address_behind_a_firewall_gives_way_to_the_source_address(self):
        self.ip(3, "address add 10.0.0.103/24 dev eth0",
                "route replace 10.0.0.0/24 dev eth0 src 10.0.0.103")
        self.nft(3, "filter hook input priority 0", "ip daddr 10.0.0.3 drop")
        seed = self.start(1)
        self.start(3)
        self.becomes(seed.addresses, ["10.0.0.1", "10.0.0.103"])

    def test_a_member_that_starts_on_an_outbound_only_uplink_moves_to_a_reachable_address(self):
        self.ip(1, "address add 10.0.0.201/24 dev eth0")
        self.nft(3, "nat hook postrouting priority 100", "ip saddr 172.20.0.3 snat to 10.0.0.103")
        self.ip(3, "address add 10.0.0.103/24 dev eth0", "address add 172.20.0.3/24 dev eth0",
                *(f"route add 10.0.0.{i}/32 dev eth0 src 172.20.0.3" for i in (1, 201)))
        seed, node = self.start(1), self.start(3, seeds="10.0.0.201")
        self.becomes(seed.addresses, ["10.0.0.1", "10.0.0.3"])
        self.wait(lambda: "stays at 10.0.0.3" in unproven(node), 60)

    def test_a_new_address_of_the_member_ends_the_results_of_its_probes(self):
        """The service is the client port. A probe of 10.0.0.13 hangs."""
        self.nft(3, "filter hook input priority 0", "ip daddr 10.0.0.13 tcp dport 6379 drop")
        seed = self.start(1, "--dns-port", DNS_PORT)
        self.start(3, "--service", "web", 6379, "tcp", "interval=1h", "timeout=10m")
        self.becomes(seed.dns, ["10.0.0.3"])
        for address, answer in ("10.0.0.13", []), ("10.0.0.33", ["10.0.0.33"]):
            self.ip(3, "address flush dev eth0", f"address add {address}/24 dev eth0")
            self.becomes(seed.addresses, ["10.0.0.1", address])
            self.becomes(seed.dns, answer)

    def test_many_ipv4_addresses_hide_no_ipv6_address(self):
        self.ip(1, "address add fd00::1/64 dev eth0 nodad")
        self.ip(3, "address add fd00::3/64 dev eth0 nodad",
                "address add fd00::33/64 dev eth0 nodad",
                *(f"address add 10.96.{k // 250}.{k % 250}/32 dev lo" for k in range(1600)))
        seed, node = self.start(1, seeds="fd00::1"), self.start(3, seeds="fd00::1")
        self.becomes(seed.addresses, ["fd00::1", "fd00::3"])
        self.assertNotIn("fd00::33", node.read_log())

    def test_a_reinstalled_host_that_reaches_no_seed_is_admitted_when_a_member_dials_it(self):
        seed, other, node = (self.start(i) for i in (1, 2, 3))
        self.becomes(other.addresses, ["10.0.0.1", "10.0.0.2", "10.0.0.3"])
        seed.stop()
        node.kill()
        pathlib.Path(node.dir, "nodes.conf").unlink()
        node.start()
        for member in node, other:
            self.becomes(member.addresses, ["10.0.0.2", "10.0.0.3"])

    def test_dns_answers_a_query_from_a_global_address_to_a_link_local_address(self):
        self.ip(1, "address add fd00::1/64 dev eth0 nodad", "address add fe80::1/64 dev eth0 nodad")
        self.ip(2, "address add fd00::2/64 dev eth0 nodad")
        node = self.start(1, "--service", "web", 80, "none", "--dns-port", DNS_PORT,
                          "--dns-bind", "0.0.0.0 ::")
        self.becomes(node.dns, ["10.0.0.1"])
        self.assertEqual(self.hosts[2].run("dig", "+short", "-p", str(DNS_PORT), "-b", "fd00::2",
                                           "@fe80::1%eth0", WEB), "10.0.0.1\n")


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=6)
