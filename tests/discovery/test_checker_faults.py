#!/usr/bin/env python3
# test: group=waiting load=20 jobs=rest,asan-nightly,tsan-nightly
"""A probe that has sent nothing is no evidence against a service, for a short time."""
import pathlib
import socket
import struct
import tempfile
import threading
import time

import lib
from lib.discovery_case import HEARSAYD, DiscoveryCase, Member, instances
from lib.network import Switch

NOERROR, SERVFAIL, NXDOMAIN, SILENCE = 0, 2, 3, None


class CheckerFaults(DiscoveryCase):
    def setUp(self):
        self.host = self.enterContext(Switch()).host()
        self.rcode = NOERROR

    def bind(self, port, kind=socket.SOCK_STREAM):
        with self.host.entered():
            sock = self.enterContext(socket.socket(socket.AF_INET, kind))
        sock.bind(("0.0.0.0", port))
        return sock

    def resolve(self, server):
        while True:
            query, peer = server.recvfrom(512)
            end, rcode = query.index(0, 12) + 5, self.rcode
            if rcode is SILENCE:
                continue
            records = query[end - 3] == 1 and rcode == NOERROR
            server.sendto(query[:2] + struct.pack(">5H", 0x8180 | rcode, 1, records, 0, 0) +
                          query[12:end] +
                          struct.pack(">3HIH4B", 0xc00c, 1, 1, 0, 4, 10, 0, 0, 1) * records, peer)

    def start(self, address):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "resolv.conf").write_text("nameserver 127.0.0.1\noptions timeout:2 attempts:1\n")
        (folder / "nsswitch.conf").write_text("hosts: dns\n")
        threading.Thread(target=self.resolve, args=(self.bind(53, socket.SOCK_DGRAM),),
                         daemon=True).start()
        self.service = self.bind(80)
        self.service.listen(4096)
        node = self.keep(Member(self.host, "--fleet", "prod", "--bus-allow", "private", "--service",
                                f"web 80 address={address} interval=100ms timeout=500ms"))
        mounts = f'for f in {folder}/*; do mount --bind $f /etc/${{f##*/}}; done; exec "$@"'
        node.program = ("unshare", "-m", "sh", "-ec", mounts, "sh", HEARSAYD)
        node.start()
        self.becomes(lambda: instances(node), {"web:80": "passing"})
        return node

    def test_a_lack_of_ports_keeps_the_instance(self):
        node = self.start("10.0.0.1")
        with node.client() as client:
            self.bind(61000)
            self.host.run("sh", "-c", "echo 61000 61000 >/proc/sys/net/ipv4/ip_local_port_range")
            self.wait(lambda: "lacks ports" in node.read_log())
            time.sleep(1)  # ten further probes
            self.assertEqual(instances(client), {"web:80": "passing"})
            self.assertIn("probes-unsent", str(client.call("HEARSAY", "STATUS")))

    def test_the_last_address_is_probed_while_the_resolver_fails(self):
        node = self.start("web.test")
        for self.rcode in SERVFAIL, SILENCE:
            time.sleep(3)  # longer than the resolver's timeout
            self.assertEqual(instances(node), {"web:80": "passing"})
        self.service.close()
        self.wait(lambda: "refused" in instances(node)["web:80"])

    def test_a_temporary_error_that_lasts_fails_the_check_until_the_resolver_answers(self):
        node = self.start("web.test")
        self.rcode = SERVFAIL
        self.becomes(lambda: instances(node), {"web:80": "the host name does not resolve"})
        self.rcode = NOERROR
        self.becomes(lambda: instances(node), {"web:80": "passing"})

    def test_a_deleted_name_fails_the_check(self):
        node = self.start("web.test")
        self.rcode = NXDOMAIN
        self.becomes(lambda: instances(node), {"web:80": "the host name does not resolve"})


if __name__ == "__main__":
    lib.main(needs_namespace=True)
