# test: group=waiting load=75 jobs=nightly,asan-nightly,tsan-nightly
"""Fleets on hosts that have two IPv4 addresses and an IPv6 address each.

Host i is a network namespace with 10.0.0.i, 10.0.0.(100 + i) and fd00::i. Members get the README's
flags, so they choose their own addresses. Every test has its own hosts, so tests run side by side.
"""
import pathlib
import socket
import subprocess
import tempfile
import time

import lib
from lib.discovery_case import CTL, DNS_PORT, HTTP_PORT, WEB_PORT, DiscoveryCase, Member, Web
from lib.fleet_case import members
from lib.network import Switch, ip

BUS_PORT = 16379
SEEDS = "10.0.0.1 10.0.0.2"
SIDE_BY_SIDE = 5  # tests, with up to five members each


def first(*numbers):
    return sorted(f"10.0.0.{i}" for i in numbers)


class Hosts(DiscoveryCase):
    def setUp(self):
        lib.own_mounts()
        folder = tempfile.TemporaryDirectory(prefix="hearsay-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.key = self.folder / "fleet.key"
        self.key.touch(0o600)
        self.key.write_bytes(subprocess.check_output([CTL, "keygen"]))
        switch = Switch()
        self.addCleanup(switch.close)
        self.hosts, self.webs = {i: switch.host() for i in range(1, 6)}, {}
        for i, host in self.hosts.items():
            ip(f"address add 10.0.0.{100 + i}/24 dev eth0",
               f"address add fd00::{i}/64 dev eth0 nodad", inside=host.inside)
            host.run("sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/eth0/promote_secondaries")
            with host.entered():
                self.webs[i] = Web("0.0.0.0")
            self.addCleanup(self.webs[i].stop)

    def start(self, i, *args, seeds=SEEDS):
        node = Member(self.hosts[i], "--fleet", "prod", "--cluster-key-file", self.key,
                      "--join", seeds, "--service", "web", WEB_PORT, "/", "--dns-port", DNS_PORT,
                      "--metrics-port", HTTP_PORT, *args)
        self.keep(node)
        return node.start()

    def fleet(self, *numbers, seeds=SEEDS):
        nodes = [self.start(i, seeds=seeds) for i in numbers]
        self.all_answer(nodes, first(*numbers))
        return nodes

    def all_answer(self, nodes, addresses):
        for node in nodes:
            self.becomes(node.dns, sorted(addresses))

    def mount(self, *words):
        subprocess.run(["mount", *map(str, words)], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", words[-1]], check=True)

    def nft(self, i, hook, rule):
        self.hosts[i].run("nft", "-f", "-",
                          text=f"table inet test {{\nchain test {{\ntype {hook};\n{rule}\n}}\n}}\n")

    def test_the_address_is_the_announced_one_then_the_bound_one_then_the_routed_one(self):
        nodes = [self.start(1), self.start(2),
                 self.start(3, "--bind", "fd00::3 10.0.0.103 127.0.0.1"),
                 self.start(4, "--bind", "10.0.0.4 10.0.0.104 127.0.0.1",
                            "--cluster-announce-ip", "10.0.0.104"),
                 self.start(5, seeds="fd00::1")]
        ipv4 = [*first(1, 2), "10.0.0.103", "10.0.0.104"]
        for node in nodes:
            self.becomes(node.addresses, sorted([*ipv4, "fd00::5"]))
        self.all_answer(nodes, ipv4)

    def test_outgoing_connections_follow_bind(self):
        self.nft(3, "filter hook output priority 0", f"ip saddr 10.0.0.3 tcp dport {BUS_PORT} drop")
        nodes = [self.start(1), self.start(2), self.start(3, "--bind", "10.0.0.103 127.0.0.1")]
        self.all_answer(nodes, [*first(1, 2), "10.0.0.103"])

    def test_a_seed_name_with_both_families_gives_ipv4_addresses(self):
        names = self.folder / "hosts"
        names.write_text("fd00::1 seeds\nfd00::2 seeds\n10.0.0.1 seeds\n10.0.0.2 seeds\n")
        self.mount("--bind", names, "/etc/hosts")
        for node in self.fleet(1, 2, 3, 4, seeds="seeds"):
            self.assertEqual(node.addresses(), first(1, 2, 3, 4))
            self.assertEqual(node.dns("AAAA"), [])

    def test_a_virtual_seed_address_never_enters_a_list(self):
        nodes = []
        for i in (1, 2, 3):
            self.nft(i, "nat hook output priority -100",
                     f"ip daddr 10.0.0.200 tcp dport {BUS_PORT} dnat ip to 10.0.0.1")
            nodes.append(self.start(i, seeds="10.0.0.200"))

        def views():
            seen = [[node.addresses(), node.dns()] for node in nodes]
            self.assertNotIn("10.0.0.200", str(seen))
            return seen
        self.wait(lambda: views() == [[first(1, 2, 3)] * 2] * 3)

    def test_the_route_to_a_dead_or_local_seed_gives_no_address(self):
        for i in (1, 2, 3):
            ip("address add 10.0.0.200/32 dev lo", f"address add 192.168.9.{i}/24 dev lo",
               f"route add 10.9.0.0/24 dev eth0 src 192.168.9.{i}", inside=self.hosts[i].inside)
        nodes = [self.start(i, seeds=f"{seed} 10.0.0.1")
                 for i, seed in ((1, "10.0.0.200"), (2, "10.0.0.200"), (3, "10.9.0.1"))]
        self.all_answer(nodes, first(1, 2, 3))

    def test_members_take_ipv6_if_only_ipv6_connects(self):
        for i in (1, 2, 3):
            self.nft(i, "filter hook input priority 0",
                     f"meta nfproto ipv4 tcp dport {BUS_PORT} drop")
        for node in [self.start(i, seeds="fd00::1 10.0.0.1") for i in (1, 2, 3)]:
            self.becomes(node.addresses, ["fd00::1", "fd00::2", "fd00::3"])

    def test_a_member_that_joins_over_ipv6_keeps_a_working_ipv4_address(self):
        nodes = [self.start(1, "--bind", "10.0.0.1 fd00::1 127.0.0.1", seeds="10.0.0.1"),
                 self.start(2, seeds="fd00::1 10.0.0.3")]
        self.becomes(nodes[0].addresses, first(1, 2))
        # Twice the time that IPv4 gets to connect.
        for _ in lib.during(12, pause_s=0.2):
            self.assertNotIn("fd00::2", nodes[0].addresses())

    def test_the_address_ignores_a_new_route_and_returns_to_its_host(self):
        nodes = self.fleet(1, 2, 3)
        inside = self.hosts[3].inside
        ip("route replace 10.0.0.0/24 dev eth0 src 10.0.0.103", inside=inside)
        nodes.append(self.start(4, seeds="10.0.0.103"))
        self.all_answer(nodes, first(1, 2, 3, 4))
        ip("address delete 10.0.0.3/24 dev eth0", inside=inside)
        self.all_answer(nodes, [*first(1, 2, 4), "10.0.0.103"])
        back_at = time.monotonic()
        ip("address add 10.0.0.3/24 dev eth0", inside=inside)
        self.all_answer(nodes, first(1, 2, 3, 4))
        self.assertGreater(time.monotonic() - back_at, 10)

    def test_temporary_and_floating_addresses_are_not_announced(self):
        self.hosts[2].run("sysctl", "net.ipv6.conf.eth0.use_tempaddr=2")
        ip("address change fd00::2/64 dev eth0 mngtmpaddr nodad", inside=self.hosts[2].inside)
        ip("address delete fd00::3/64 dev eth0", "address add fd00::3:3/64 dev eth0 nodad",
           "address add fd00::33/64 dev eth0 nodad", inside=self.hosts[3].inside)
        self.wait(lambda: self.hosts[2].run("ip", "address", "show", "temporary", "-tentative")
                  .count("temporary"))
        for node in [self.start(i, seeds="fd00::1") for i in (1, 2, 3)]:
            self.becomes(node.addresses, ["fd00::1", "fd00::2", "fd00::3:3"])
            self.assertNotIn("fd00::33", node.read_log())

    def test_nonlocal_bind_hides_no_lost_address(self):
        self.hosts[2].run("sysctl", "net.ipv6.ip_nonlocal_bind=1")
        nodes = [self.start(i, seeds="fd00::1") for i in (1, 2)]
        self.becomes(nodes[0].addresses, ["fd00::1", "fd00::2"])
        ip("address add fd00::22/64 dev eth0 nodad", "address delete fd00::2/64 dev eth0",
           inside=self.hosts[2].inside)
        self.becomes(nodes[0].addresses, ["fd00::1", "fd00::22"])

    def drop_large_packets(self, i, size):
        for host in self.hosts.values():
            ip("link set eth0 gso_max_segs 1", inside=host.inside)
        self.nft(i, "filter hook input priority 0", f"ip daddr 10.0.0.{i} ip length > {size} drop")

    def test_members_join_through_a_tunnel_that_drops_large_packets(self):
        for i in (1, 3):
            self.drop_large_packets(i, 1280)
        self.fleet(1, 3)

    def test_a_failed_join_names_the_mtu_if_only_small_packets_arrive(self):
        self.drop_large_packets(1, 200)
        for i in (1, 3):  # without a key, whose handshakes take 10 s to fail
            node = Member(self.hosts[i], "--fleet", "prod", "--join", "10.0.0.1",
                          "--bus-allow", "private")
            self.keep(node)
            node.start()
        self.wait(lambda: "MTU" in node.read_log(), 60)

    def test_members_find_the_successors_of_all_seeds_before_those_found_a_list(self):
        self.replace_seed(stops_first=True)

    def test_members_find_a_new_seed_while_the_old_seed_still_runs(self):
        self.replace_seed(stops_first=False)

    def replace_seed(self, stops_first):
        names = self.folder / "hosts"
        names.write_text("10.0.0.1 seeds\n")
        self.mount("--bind", names, "/etc/hosts")
        began_at = time.monotonic()
        seed, *others = self.fleet(1, 2, 3, seeds="seeds")
        time.sleep(max(0, began_at + 17 - time.monotonic()))  # the pauses have reached 20 s
        if stops_first:
            seed.stop()
        names.write_text("10.0.0.4 seeds\n")
        successor = self.start(4, seeds="seeds")
        self.wait(lambda: successor.dns() != "SERVFAIL")
        self.assertLessEqual(set(first(2, 3)), set(successor.dns()))
        seed.stop()
        self.all_answer([*others, successor], first(2, 3, 4))

    def test_a_seed_does_not_wait_for_another_seed_that_refuses_connections(self):
        """The deadline of all_answer() is a fifth of service-hold-time."""
        self.fleet(1)

    def test_a_host_that_has_lost_its_addresses_never_takes_loopback(self):
        nodes = self.fleet(1, 3, seeds="10.0.0.1 127.0.0.1")
        ip("address flush dev eth0", inside=self.hosts[3].inside)
        # Several rounds of `join`, which chooses the address.
        for _ in lib.during(8, pause_s=0.2):
            self.assertEqual(sorted(m["ip"] for m in members(nodes[1])), first(1, 3))
        ip("address add 10.0.0.33/24 dev eth0", inside=self.hosts[3].inside)
        self.all_answer(nodes, first(1, 33))

    def test_a_default_check_goes_only_to_an_address_of_the_host(self):
        """Host 4 has the announced address and both services, and host 3 has neither."""
        self.webs[3].stop()
        with self.hosts[4].entered():
            other = socket.create_server(("10.0.0.4", 9000))
        self.addCleanup(other.close)
        node = self.start(3, "--cluster-announce-ip", "10.0.0.4", "--service", "other", 9000,
                          seeds="127.0.0.1")

        def errors():
            reply = node.call("HEARSAY", "SERVICES")
            rows = reply if isinstance(reply, list) else []
            return [dict(zip(row[::2], row[1::2]))["error"] for row in rows]
        self.wait(lambda: len(found := errors()) == 2 and all(found), 60)
        self.assertEqual(node.dns(), [])
        other.setblocking(False)
        self.assertRaises(BlockingIOError, other.accept)

    def test_a_node_whose_seeds_are_all_its_own_addresses_founds_a_list(self):
        self.all_answer([self.start(1, seeds="10.0.0.1 10.0.0.101 fd00::1")], first(1))

    def test_a_node_that_gets_no_list_refuses_to_answer(self):
        nodes = self.fleet(1, 2, 3)
        self.nft(4, "filter hook output priority 0", f"tcp dport {BUS_PORT} drop")
        self.nft(5, "filter hook input priority 0", f"tcp dport {BUS_PORT} drop")
        cut_off, unreachable = self.start(4), self.start(5)
        # Twice the time after which a lone node founds a list.
        for _ in lib.during(10, pause_s=0.2):
            self.assertEqual(cut_off.dns(), "SERVFAIL")
            if (answer := unreachable.dns()) != "SERVFAIL":
                self.assertLessEqual(set(first(1, 2, 3)), set(answer))
        unreachable.stop()
        self.hosts[4].run("nft", "flush", "ruleset")
        self.all_answer([*nodes, cut_off], first(1, 2, 3, 4))

    def test_a_restart_after_scale_in_waits_for_no_member_that_has_left(self):
        """The deadline of all_answer() is a fifth of service-hold-time."""
        nodes = self.fleet(1, 2, 3, 4, 5)
        for node in nodes[2:]:
            node.stop()
        for node in nodes[:2]:
            self.becomes(lambda n=node: [m["state"] for m in members(n)].count("left"), 3)
        for node in nodes[:2]:
            node.stop()
        self.all_answer([node.start() for node in nodes[:2]], first(1, 2))

    def test_check_results_and_drains_spread_from_a_full_disk(self):
        disk = self.folder / "disk"
        disk.mkdir()
        self.mount("-t", "tmpfs", "-o", "size=256k", "tmpfs", disk)
        nodes = [self.start(1), self.start(2), full := self.start(3, "--dir", disk)]
        self.all_answer(nodes, first(1, 2, 3))
        with self.assertRaises(OSError):
            (disk / "filler").write_bytes(bytes(1 << 20))
        full.call("HEARSAY", "TAG", "SET", "note", "unsaved")
        self.wait(lambda: "No space left" in full.read_log())
        self.webs[3].stop()
        self.all_answer(nodes, first(1, 2))
        with self.hosts[3].entered():
            self.addCleanup(Web("0.0.0.0").stop)
        self.all_answer(nodes, first(1, 2, 3))
        subprocess.run([*self.hosts[3].inside, CTL, "drain"], capture_output=True, check=False)
        self.all_answer(nodes, first(1, 2))


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=SIDE_BY_SIDE)
