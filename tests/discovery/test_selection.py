#!/usr/bin/env python3
# test: group=waiting load=15 jobs=nightly,asan,tsan-nightly
"""Every consumer gets the same selection: the reserve, zones, and the names that lead to them."""
import json
import signal
import socket
import subprocess

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import DNS_PORT, WEB, answers, api, ctl_command, dig, host, hosts, status
from test_dns import QUERY

SERVES = ("--service", "web", 80, "none")


class Selection(ConsulCase):
    def test_a_zone_is_preferred_while_it_has_enough_instances(self):
        node = self.agent(1, "--availability-zone", "b", "--service-prefer-zone", "yes")
        for i in 2, 3:
            self.member(i, *SERVES, "--availability-zone", "a")
        local = self.member(4, *SERVES, "--availability-zone", "b")
        watch = self.spawn(*ctl_command(node, "watch", "web", "--", "cat"),
                           stdout=subprocess.PIPE, text=True)

        def watch_gets(*numbers):
            self.wait(lambda: [instance["address"] for instance in
                               json.loads(watch.stdout.readline())] == hosts(*numbers))

        self.ready(node)
        self.becomes(lambda: len(node.api.get("health/service/web?passing")), 3)
        self.resolves(node, 4)
        watch_gets(4)
        self.assertEqual([entry["Node"]["Address"] for entry in
                          node.api.get("health/service/web?near=_agent")], [host(4), *hosts(2, 3)])
        self.assertEqual([row["state"] for row in api(node, "services")], ["passing"] * 3)
        local.call("HEARSAY", "DRAIN")
        self.resolves(node, 2, 3)
        watch_gets(2, 3)
        local.call("HEARSAY", "UNDRAIN")
        self.resolves(node, 2, 3, 4)
        watch_gets(2, 3, 4)
        watch_gets(4)
        self.resolves(node, 4)
        node.call("CONFIG", "SET", "service-prefer-zone", "no")
        self.resolves(node, 2, 3, 4)
        watch_gets(2, 3, 4)

    def test_a_held_down_primary_is_found_by_its_tag_and_by_its_name(self):
        fast = ("--cluster-node-timeout", 1500, "--fleet-hold-down", 120)
        node = self.agent(1, *fast, *SERVES, "tag=replica")
        self.member(2, *fast)
        self.member(3, *fast)
        primary = self.member(4, *fast, *SERVES, "tag=primary", "--service", "solo", 1, "none")
        self.resolves(node, 1, 4)

        def state():
            return [m[m.index("state") + 1] for m in node.call("HEARSAY", "MEMBERS") if "m4" in m]

        for afterwards in "ok", "pfail":
            primary.process.send_signal(signal.SIGSTOP)
            try:
                self.becomes(state, ["fail"])
            finally:
                primary.process.send_signal(signal.SIGCONT)
            self.becomes(state, [afterwards])
        self.assertEqual(answers(node, WEB), hosts(1))
        self.assertEqual(answers(node, f"primary.{WEB}"), hosts(4))
        target = answers(node, f"primary.{WEB}", "SRV")[0].split()[-1]
        self.assertEqual(answers(node, target), hosts(4))
        self.assertEqual(node.api.health("web", "?passing&tag=primary"), {"web": ["passing"] * 2})
        self.assertEqual({c["CheckID"]: c["Status"] for c in node.api.get("health/node/m4")},
                         {"serfHealth": "passing", "service:solo": "passing",
                          "service:web": "critical"})

    def test_names_that_consul_answers(self):
        node = self.agent(1)
        node.api.register(Name="node_exporter", Port=9100, Tags=["v1.2"])
        node.api.register(Name="db", Port=5432, Address="m1.node.hearsay")
        node.api.register(Name="loop", Port=1, Address="loop.service.hearsay")
        self.becomes(lambda: answers(node, "db.service.hearsay"), [host(1), "m1.node.hearsay."])
        self.becomes(lambda: dig(host(1), "loop.service.hearsay").count("CNAME"), 5)
        for name in "node_exporter.service", "v1.2.node_exporter.service.prod":
            self.assertEqual(answers(node, f"{name}.hearsay"), hosts(1))
        for name in "_node_exporter._tcp", "_node_exporter._tcp.prod":
            self.assertIn(" 9100 ", answers(node, f"{name}.hearsay", "SRV")[0])
        target = answers(node, "node_exporter.service.prod.hearsay", "SRV")[0].split()[-1]
        self.assertRegex(target, r"\.node\.prod\.hearsay\.$")
        self.assertEqual(answers(node, target), hosts(1))
        for parent in "2.node_exporter.service.hearsay", "_tcp.hearsay":
            self.assertRegex(dig(host(1), parent), r"(?s)NOERROR.*ANSWER: 0,")
        for name in "1.2.node_exporter.service", "v1.node_exporter.service", "_none._tcp":
            self.assertEqual(status(node, f"{name}.hearsay"), "NXDOMAIN")

    def test_a_query_that_has_waited_through_a_pause_is_answered(self):
        node = self.member(1, *SERVES)
        self.resolves(node, 1)
        client = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        client.settimeout(6)  # a snapshot is stale after 5 s
        node.process.send_signal(signal.SIGSTOP)
        try:
            self.assertRaises(TimeoutError, client.recv, 512)
            client.sendto(QUERY, (host(1), DNS_PORT))
        finally:
            node.process.send_signal(signal.SIGCONT)
        self.assertEqual(client.recv(512)[-4:], socket.inet_aton(host(1)))

    def test_a_host_that_returns_without_its_file_replaces_its_instances(self):
        node = self.agent(1)
        self.member(2)
        old = self.member(3, *SERVES)
        self.resolves(node, 3)
        old.stop(signal.SIGKILL)
        self.becomes(lambda: node.api.health("web"), {"web": ["critical", "passing"]})
        self.member(3, "--service", "web", 81, "none")
        self.becomes(lambda: [e["ServicePort"] for e in node.api.get("catalog/service/web")], [81])


if __name__ == "__main__":
    lib.main(needs_namespace=True)
