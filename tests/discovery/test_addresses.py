#!/usr/bin/env python3
# test: group=waiting load=40 jobs=rest,asan-nightly,tsan-nightly
"""Names with many addresses, and hosts that share an IPv6 subnet."""
import socket
import subprocess

import lib
from lib import resp
from lib.consul_case import ConsulCase
from lib.discovery_case import PORT, WEB_PORT, host
from lib.network import ip


def dead(n):
    """Addresses that refuse connections, and that resolvers sort before those of host()."""
    return [f"127.0.0.{2 + i}" for i in range(n)]


class Addresses(ConsulCase):
    patience_s = 40

    def set_names(self, **names):
        lib.own_mounts()
        file = self.directory() / "hosts"
        file.write_text("".join(f"{a} {name}\n" for name, all_ in names.items() for a in all_))
        subprocess.run(["mount", "--bind", file, "/etc/hosts"], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", "/etc/hosts"], check=True)

    def test_a_long_name_hides_no_other_name(self):
        self.set_names(east=dead(200), west=[host(1)])
        seeds = "--join", f"east:{PORT}", f"west:{PORT}"
        self.settle([self.member(1), self.member(2, *seeds, seed=2)])

    def test_one_family_of_a_name_does_not_hide_the_other(self):
        self.set_names(seeds=[*dead(200), "::1"])
        self.settle([self.node("--cluster-name", "one", address="::1", port=PORT).start(),
                     self.node("--cluster-name", "one", "--join", f"seeds:{PORT}",
                               "--bind", "127.0.0.1 ::1").start()])

    def test_the_addresses_of_one_name_take_turns(self):
        self.set_names(seeds=[*dead(130), host(1)])
        self.settle([self.member(1), self.member(2, "--join", f"seeds:{PORT}", seed=2)])

    def test_a_monitor_tries_every_address_of_a_name(self):
        self.set_names(servers=[*dead(9), host(1)])
        server = self.node("--protected-mode", "no", address=host(1), port=PORT).start()
        server.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        monitor = self.node("--monitor", f"servers:{PORT}").start()
        self.wait(lambda: "following a cluster of 1 nodes" in monitor.read_log())

    def test_a_check_tries_every_address_of_a_name(self):
        self.set_names(backend=[*dead(100), host(1)])
        self.web(1)
        node = self.agent(1)
        self.ready(node)
        node.api.register(Name="web", Check={"TCP": f"backend:{WEB_PORT}", "Interval": "1s"})
        self.wait(lambda: node.api.health("web") == {"web": ["passing", "passing"]})

    def test_each_host_of_an_ipv6_subnet_has_its_own_limit(self):
        ip(*(f"address add fd00::{i}/64 dev lo nodad" for i in (1, 2, 3)))
        node = self.node("--maxclients-per-address", 1, "--protected-mode", "no",
                         address="fd00::1").start()

        def is_served(source):
            client = self.enterContext(socket.create_connection(
                (node.address, node.port), 30, source_address=(source, 0)))
            try:
                client.sendall(resp.encode("PING"))
                return client.recv(100) == b"+PONG\r\n"
            except ConnectionError:
                return False
        self.assertEqual([is_served(f"fd00::{i}") for i in (2, 3, 3)], [True, True, False])


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=6)
