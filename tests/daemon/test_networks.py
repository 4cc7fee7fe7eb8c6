#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan-nightly,tsan-nightly
"""bus-allow and client-allow keep the hosts of other networks out."""
import itertools
import subprocess
import tempfile
import urllib.error

import lib
from lib import certs
from lib.consul_case import CONSUL_PORT
from lib.discovery_case import DNS_PORT, HTTP_PORT, WEB, DiscoveryCase, Member, get
from lib.fleet_case import my_id, states
from lib.network import Switch, ip

OURS, THEIRS = "10.0.0.0/24", "192.168.77.0/24"


class Networks(DiscoveryCase):
    def hosts(self, *addresses):
        """Each host reaches the others directly, also across subnets."""
        switch = self.enterContext(Switch())
        hosts = [switch.host(address) for address in addresses]
        for host in hosts:
            ip("route add default dev eth0", inside=host.inside)
        return hosts

    def start(self, host, *args):
        return self.keep(Member(host, "--fleet", "prod", "--service", "web", 80, "none",
                                "--dns-port", DNS_PORT, "--cluster-node-timeout", 2000,
                                "--reactors", 1, *args)).start()


class BusAllow(Networks):
    def test_a_fleet_member_without_a_key_does_not_start_and_prints_the_line_to_add(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        for more, code in (((), 1), (("--check-config",), 1),
                           (("--explain", "--nodes", "50"), 0),
                           (("--check-config", "--bus-allow", "auto"), 1),
                           (("--check-config", "--bind", "127.0.0.1", "10.0.0.1"), 1),
                           (("--check-config", "--bind", "127.0.0.1", "-::1"), 0),
                           (("--check-config", "--bus-allow", "private"), 0)):
            done = subprocess.run([lib.HEARSAYD, "--fleet", "prod", "--dir", folder, *more],
                                  capture_output=True, text=True, check=False, timeout=60)
            self.assertEqual((done.returncode, "'bus-allow private'" in done.stderr),
                             (code, code == 1), (more, done.stderr))

    def test_each_node_that_can_use_a_key_says_whom_it_admits(self):
        folder = self.directory()
        (folder / "key").touch(0o600)
        (folder / "key").write_bytes(subprocess.check_output([lib.CTL, "keygen"]))
        authority = certs.Authority(folder / "authority")
        crt, key = authority.sign("node")
        tls = ("--tls-port", "7001", "--tls-cluster", "yes", "--tls-cert-file", crt,
               "--tls-key-file", key, "--tls-ca-cert-file", authority.crt)
        roles = {"fleet": ("--fleet", "prod"), "cluster-name": ("--cluster-name", "shop"),
                 "monitor": ("--guard", "yes", "--monitor", "127.0.0.1:7000"),
                 "agent-for": ("--agent-for", "7000"), "member guard": ("--guard", "yes"),
                 "node among servers": ()}
        choices = ((), ("--cluster-key-file", folder / "key"), tls, ("--bus-allow", "private"),
                   ("--bus-allow", ""), ("--bind", "127.0.0.1"))
        for (role, words), choice in itertools.product(roles.items(), choices):
            done = subprocess.run(
                [lib.HEARSAYD, "--dir", folder, *words, *choice, "--check-config"],
                capture_output=True, text=True, check=False, timeout=60)
            is_open = not choice and f"--{role}" in words
            is_unusable = role == "member guard" and "--cluster-key-file" in choice
            self.assertEqual((done.returncode, f"{role}: without a key" in done.stderr),
                             (is_open or is_unusable, is_open), (role, choice, done.stderr))

    def test_a_running_member_cannot_drop_its_list(self):
        node = self.start(self.hosts("10.0.0.1")[0], "--bus-allow", OURS)
        self.assertIn("without a key", str(node.call("CONFIG", "SET", "bus-allow", "auto")))
        self.assertEqual(node.call("CONFIG", "GET", "bus-allow")[1], OURS)

    def test_a_change_cuts_off_a_member_in_both_directions_until_it_is_undone(self):
        hosts = self.hosts("10.0.0.1", "10.0.0.2", "10.0.0.3", "192.168.77.4")
        *ours, stranger = nodes = [
            self.start(h, "--bus-allow", "private", "--join", "10.0.0.1") for h in hosts]
        self.settle(nodes)
        for node in ours:
            node.call("CONFIG", "SET", "bus-allow", OURS)
        for node in ours:
            self.becomes(lambda n=node: states(n)[my_id(stranger)], "fail")
        self.becomes(ours[1].dns, [h.address for h in hosts[:3]])
        self.wait(lambda: any("Did not connect to the cluster bus at 192.168.77.4" in n.read_log()
                              for n in ours))
        self.assertEqual(stranger.place.run("ss", "-Htn", "state", "established",
                                            "sport", ":16379"), "")
        self.assertEqual([states(n)[my_id(stranger)] for n in ours], ["fail"] * 3)
        for node in ours:
            node.call("CONFIG", "SET", "bus-allow", f"{OURS} {THEIRS}")
        self.settle(nodes)

    def test_an_excluded_seed_is_not_asked(self):
        near, far = self.hosts("10.0.0.1", "192.168.77.4")
        seed = self.start(far, "--bus-allow", "private")
        node = self.start(near, "--bus-allow", OURS, "--join", far.address)
        self.wait(lambda: "this node's 'bus-allow' does not include" in node.read_log())
        self.assertEqual(list(states(seed)), [my_id(seed)])

    def test_members_of_one_host_need_no_entry(self):
        host, = self.hosts("203.0.113.1")
        flags = ("--bus-allow", OURS, "--join", host.address, "--cluster-announce-ip", host.address)
        first = self.start(host, *flags)
        second = Member(host, "--fleet", "prod", "--port", 6380, *flags)
        second.port = 6380
        self.settle([first, self.keep(second).start()])


class ClientAllow(Networks):
    def answers(self, client, server):
        """What each port of the server says to the client."""
        def http(port, path):
            try:
                return get(f"http://{server.address}:{port}/{path}") and 200
            except urllib.error.HTTPError as error:
                error.close()
                return error.code

        def dns(*words):
            reply = client.run("dig", f"@{server.address}", "-p", str(DNS_PORT), WEB, *words)
            return reply.partition("status: ")[2].partition(",")[0]

        with client.entered():
            return {"client": client.run("redis-cli", "-h", server.address, "ping").split()[0],
                    "udp": dns(), "tcp": dns("+tcp"), "metrics": http(HTTP_PORT, "metrics"),
                    "page": http(HTTP_PORT, "api/services"), "probe": http(HTTP_PORT, "readyz"),
                    "consul": http(CONSUL_PORT, "v1/catalog/services")}

    def test_every_port_refuses_a_public_address(self):
        server, near, far = self.hosts("10.0.0.1", "10.0.0.2", "203.0.113.9")
        node = self.start(server, "--bus-allow", "private", "--client-allow", "private",
                          "--protected-mode", "no", "--dns-bind", "0.0.0.0",
                          "--metrics-port", HTTP_PORT, "--metrics-bind", "0.0.0.0",
                          "--consul-port", CONSUL_PORT, "--consul-bind", "0.0.0.0")
        served = {"client": "PONG", "udp": "NOERROR", "tcp": "NOERROR", "metrics": 200,
                  "page": 200, "probe": 200, "consul": 200}
        self.becomes(lambda: self.answers(near, server), served)
        self.assertEqual(self.answers(far, server), {
            "client": "DENIED", "udp": "REFUSED", "tcp": "REFUSED", "metrics": 403, "page": 403,
            "probe": 200, "consul": 403})
        self.assertEqual(node.call("PING"), "PONG")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
