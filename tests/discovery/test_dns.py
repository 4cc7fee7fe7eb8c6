#!/usr/bin/env python3
# test: group=waiting load=25 jobs=quick,asan,tsan-nightly
"""The DNS server, as dig and bad clients see it."""
import re
import select
import signal
import socket
import struct

import lib
from lib.discovery_case import (DNS_PORT, WEB, DiscoveryCase, answers, dig, host, hosts, instances,
                                metric, status)

HEADER = struct.pack(">6H", 7, 0, 1, 0, 0, 0)
QUERY = HEADER + b"\3web\7service\7hearsay\0\0\1\0\1"
FRAMED = struct.pack(">H", len(QUERY)) + QUERY
SERVES = ("--service", "web", 80, "none")


class Dns(DiscoveryCase):
    def test_names_types_and_codes(self):
        node = self.member(1, *SERVES, "--service", "web", 81, "none", "--service", "db", 1)
        self.member(2, *SERVES, "--name", "Web-2.example.org")
        self.resolves(node, 1, 2)
        for name in "WEB.Service.Hearsay", "_web._tcp.service.hearsay":
            records = [line.split() for line in answers(node, "+tcp", name, "SRV")]
            self.assertEqual(sorted((*answers(node, r[3]), r[2]) for r in records),
                             [(host(1), "80"), (host(1), "81"), (host(2), "80")])
        self.assertEqual(answers(node, "web-2.example.org.node.hearsay"), hosts(2))
        self.assertRegex(dig(host(1), "wEb.service.hearsay"), r"(?s)flags: qr aa rd;.*;wEb\.")
        for query in (f"{WEB} AAAA", f"{WEB} TXT", "db.service.hearsay", "service.hearsay",
                      "_tcp.service.hearsay", "org.node.hearsay", "m1.node.hearsay SRV"):
            self.assertRegex(dig(host(1), *query.split()), r"(?s)NOERROR.*ANSWER: 0,.*\sSOA\s")
        for query, code in {
                "x.service.hearsay": "NXDOMAIN", f"x.{WEB}": "NXDOMAIN",
                "rg.node.hearsay": "NXDOMAIN", r"web\.service.hearsay": "NXDOMAIN",
                "example": "REFUSED", "nothearsay": "REFUSED", ". NS": "REFUSED",
                f"{WEB} CH": "REFUSED", f"{WEB} +opcode=update": "NOTIMP",
                f"{WEB} +edns=1 +noednsnegotiation": "BADVERS"}.items():
            self.assertEqual(status(node, *query.split()), code, query)

    def test_queries_that_the_kernel_drops_are_counted_and_reported(self):
        node = self.member(1, *SERVES)
        self.assertNotIn("dns-overflow", str(node.call("HEARSAY", "STATUS")))
        node.pause()
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            for _ in range(20000):
                client.sendto(QUERY, (host(1), DNS_PORT))
        node.resume()
        dropped = metric(node, "hearsay_dns_overflowed_total")
        self.assertGreater(dropped, 10000)
        warning = rf"dns-overflow.*dropped {dropped:.0f} DNS queries.*buffer of \d+ bytes"
        self.assertRegex(str(node.call("HEARSAY", "STATUS")), warning)
        node.stop(signal.SIGUSR2)
        self.assertRegex(str(node.start().call("HEARSAY", "STATUS")), warning)

    def test_the_apex_names_this_node_and_errors_keep_edns(self):
        node = self.member(1)
        own = node.call("CLUSTER", "MYID")[:12] + ".node.hearsay."
        self.becomes(lambda: answers(node, "hearsay", "NS"), [own])
        self.assertEqual(answers(node, own), hosts(1))
        self.assertEqual(answers(node, "hearsay", "SOA"),
                         [f"{own} hostmaster.hearsay. 1 3600 600 86400 0"])
        for option, code in ("+opcode=update", "NOTIMP"), ("+header-only", "FORMERR"):
            self.assertRegex(dig(host(1), "hearsay", option), f"(?s){code}.*EDNS: version: 0")

    def test_ipv6_another_domain_and_wildcard_addresses(self):
        node = self.member(1, *SERVES, "--cluster-announce-ip", "::1",
                           "--dns-domain", "Dc.Example.", "--dns-bind", "0.0.0.0", "::")
        self.becomes(lambda: answers(node, "web.service.dc.example", "AAAA"), ["::1"])
        self.assertIn("AAAA", dig("::1", "web.service.dc.example", "SRV"))
        self.assertEqual(answers(node, "web.service.dc.example", "A"), [])
        self.assertEqual(status(node, WEB), "REFUSED")

    def test_the_default_is_loopback(self):
        self.node("--dns-port", DNS_PORT).start()
        self.assertIn("NOERROR", dig("127.0.0.1", "hearsay", "SOA"))
        self.assertIn("refused", dig(host(1), "hearsay", "SOA"))

    def test_additional_records_are_dropped_before_answers(self):
        node = self.member(1, *(f"--service=web {port} none" for port in range(1, 17)))
        self.becomes(lambda: list(instances(node).values()), ["passing"] * 16)
        for option, limit, expected in [("+noedns", 512, (" tc", "10", "0")),
                                        ("+bufsize=767", 767, (" tc", "15", "1")),
                                        ("+bufsize=768", 768, (None, "16", "1")),
                                        ("+bufsize=802", 802, (None, "16", "2"))]:
            reply = dig(host(1), "+ignore", option, WEB, "SRV")
            self.assertEqual(re.search(r"aa( tc)? .*ANSWER: (\d+).*AL: (\d+)", reply).groups(),
                             expected)
            self.assertLessEqual(int(reply.split()[-1]), limit)
        self.assertEqual(len(answers(node, "+noedns", WEB, "SRV")), 16)  # repeated over TCP
        self.assertEqual(metric(node, "hearsay_dns_truncated_total"), 3)

    def test_bad_messages_get_formerr_or_nothing_and_are_counted(self):
        node = self.member(1)
        malformed = [HEADER, QUERY[:-1], HEADER + b"\xc0\x0c\0\1\0\1", QUERY + bytes(9000),
                     QUERY[:5] + b"\2" + QUERY[6:] + QUERY[12:]]
        with socket.socket(type=socket.SOCK_DGRAM) as udp:
            udp.settimeout(30)
            for message in [b"", HEADER[:11], b"\0\7\x80" + QUERY[3:], *malformed]:
                udp.sendto(message, (host(1), DNS_PORT))
            self.assertEqual({udp.recv(9000) for _ in malformed}, {b"\0\7\x80\1" + bytes(8)})
        tcp = self.connect()
        tcp.sendall(b"\xff\xff")
        self.assertEqual(tcp.recv(100), b"")
        self.assertEqual(metric(node, 'hearsay_dns_replies_total{code="formerr"}'), len(malformed))
        self.assertEqual(metric(node, "hearsay_dns_dropped_total"), 4)

    def connect(self):
        return self.enterContext(socket.create_connection((host(1), DNS_PORT), 30))

    def test_slow_tcp_clients_block_nobody_and_are_closed(self):
        node = self.member(1, *SERVES)
        self.resolves(node, 1)
        slow = []
        for _ in range(200):
            slow.append(self.connect())
            slow[-1].sendall(FRAMED[:5])
        self.connect().send(FRAMED * 8000, socket.MSG_DONTWAIT)  # never reads its replies
        pipelined = self.connect()
        pipelined.sendall(FRAMED * 3)
        pipelined.shutdown(socket.SHUT_WR)
        self.assertEqual(pipelined.makefile("rb").read().count(socket.inet_aton(host(1))), 3)
        self.assertEqual(answers(node, WEB), hosts(1))
        self.wait(lambda: len(select.select(slow, [], [], 0)[0]) == len(slow))
        self.assertGreaterEqual(metric(node, "hearsay_dns_clients_evicted_total"), 200)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
