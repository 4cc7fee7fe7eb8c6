#!/usr/bin/env python3
# test: group=waiting load=50 jobs=nightly,asan-nightly,tsan-nightly
"""DNS answers for instances whose address is a host name."""
import signal
import socket
import struct
import threading
import time

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import DNS_PORT, HEARSAYD, answers, dig, host, metric, status

DB, ALIAS = "db.service.hearsay", "db.cloud.test."
TYPES = {1: socket.AF_INET, 28: socket.AF_INET6}


def question(name):
    labels = b"".join(bytes([len(x)]) + x.encode() for x in f"{name}.".split("."))
    return struct.pack(">6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack(">2H", 1, 1)


class Resolver:
    """Gives every name the same addresses."""

    def __init__(self, udp):
        self.udp, self.asked, self.is_silent = udp, set(), False
        self.addresses = ["192.0.2.9", "2001:db8::9"]
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    def stop(self):
        self.udp.sendto(b"", self.udp.getsockname())
        self.thread.join()

    def serve(self):
        while (got := self.udp.recvfrom(512))[0]:
            query, end = got[0], got[0].index(0, 12) + 5
            self.asked.add(query[12:end - 5])
            family = TYPES[query[end - 3]]
            found = [socket.inet_pton(family, address) for address in self.addresses
                     if (":" in address) == (family == socket.AF_INET6)]
            if not self.is_silent:
                flags = 0x8180 if self.addresses else 0x8183
                records = (b"\xc0\x0c" + query[end - 4:end] + struct.pack(">IH", 5, len(x)) + x
                           for x in found)
                self.udp.sendto(query[:2] + struct.pack(">5H", flags, 1, len(found), 0, 0)
                                + query[12:end] + b"".join(records), got[1])


class HostNames(ConsulCase):
    def setUp(self):
        udp = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        udp.bind(("127.0.0.1", 53))
        self.resolver, folder = Resolver(udp), self.folder()
        self.addCleanup(self.resolver.stop)
        (folder / "resolv.conf").write_text("nameserver 127.0.0.1\noptions timeout:4 attempts:1\n")
        (folder / "nsswitch.conf").write_text("hosts: dns\n")
        self.own = self.agent(1)
        self.own.stop()
        mounts = f'for f in {folder}/*; do mount --bind $f /etc/${{f##*/}}; done; exec "$@"'
        self.own.program = ("unshare", "-m", "sh", "-ec", mounts, "sh", HEARSAYD)
        self.own.start()
        self.ready(self.own)
        self.own.api.register(Name="db", Address=ALIAS[:-1], Port=5432)

    def test_the_first_answer_has_the_addresses_and_later_answers_follow_a_failover(self):
        self.assertEqual(self.resolver.asked, set())
        self.assertEqual(answers(self.own, DB), ["192.0.2.9", ALIAS])
        self.assertEqual(answers(self.own, DB, "AAAA"), ["2001:db8::9", ALIAS])
        self.assertRegex(dig(host(1), DB, "SRV"), rf"ADDITIONAL SECTION:\n(.*\n)?{ALIAS}\s.*2\.9\n")
        self.resolver.addresses = ["192.0.2.10"]
        self.becomes(lambda: answers(self.own, DB), ["192.0.2.10", ALIAS])
        self.resolver.addresses = []
        self.becomes(lambda: answers(self.own, DB), [ALIAS])
        self.assertGreater(metric(self.own, "hearsay_dns_unresolved_total"), 0)

    def test_only_registered_names_outside_the_zone_are_looked_up(self):
        self.own.api.register(Name="inner", Address=DB)
        self.assertEqual(answers(self.own, "inner.service.hearsay", "+tcp"),
                         ["192.0.2.9", ALIAS, DB + "."])
        for name in (ALIAS, "other.cloud.test"):
            self.assertEqual(status(self.own, name), "REFUSED")
        self.assertEqual(self.resolver.asked, {b"\2db\5cloud\4test"})

    def test_a_silent_resolver_delays_no_other_query_and_no_stop(self):
        self.resolver.is_silent = True
        for i in range(30):
            self.own.api.register(Name=f"db{i}", Address=f"db{i}.cloud.test")
        udp = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        udp.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 20)
        udp.settimeout(30)
        udp.connect((host(1), DNS_PORT))
        for i in range(100):
            udp.send(question(f"db{i % 30}.service.hearsay"))
        udp.send(question("m1.node.hearsay"))
        self.assertEqual(udp.recv(512)[-4:], socket.inet_aton(host(1)))
        for _ in range(100):
            self.assertTrue(udp.recv(512).endswith(b"\5cloud\4test\0"))
        udp.send(question(DB))
        self.wait(lambda: b"\2db\5cloud\4test" in self.resolver.asked)
        self.assertEqual(self.own.stop(signal.SIGTERM), 0)
        self.assertTrue(udp.recv(512).endswith(b"\2db\5cloud\4test\0"))

    def test_the_last_addresses_stand_in_without_a_wait(self):
        self.assertEqual(answers(self.own, DB), ["192.0.2.9", ALIAS])
        self.resolver.is_silent = True
        for _ in lib.during(7, 0.2):
            began = time.monotonic()
            self.assertEqual(answers(self.own, DB), ["192.0.2.9", ALIAS])
            self.assertLess(time.monotonic() - began, 1.5)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
