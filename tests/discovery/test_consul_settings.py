#!/usr/bin/env python3
# test: group=waiting load=50 jobs=rest,asan-nightly
"""What Consul supplies by itself, the empty store, the TTL of answers, zones and weights."""
import json
import re
import signal
import subprocess
import time

import lib
from lib.consul_case import ConsulCase
from lib.daemon import run
from lib.discovery_case import answers, ctl, dig, host, status

API = "consul.service.hearsay"
ALLOW = "--bus-allow", "192.0.2.0/24", "127.0.0.0/8"


class Supplies(ConsulCase):
    def test_a_member_announces_its_api_only_if_that_listens_on_its_address(self):
        for address in ("192.0.2.1", "192.0.2.2", "172.17.0.1"):
            subprocess.run(["ip", "address", "replace", address, "dev", "lo"], check=True)
        local = self.agent(1, "--cluster-announce-ip", "192.0.2.2", "--bind", host(1), "192.0.2.2",
                           "--consul-bind", host(1), "172.17.0.1", *ALLOW)
        self.ready(local)
        self.assertEqual(local.api.get("catalog/services"), {})
        self.assertEqual(answers(local, API), [host(1)])
        self.assertEqual(status(local, "-b", "172.17.0.1", API), "NXDOMAIN")
        open_member = self.agent(2, "--cluster-announce-ip", "192.0.2.1", "--bind", host(2),
                                 "192.0.2.1", "--consul-bind", host(2), "192.0.2.1", *ALLOW)
        self.becomes(lambda: answers(local, API), ["192.0.2.1"])
        self.assertEqual(answers(local, API, "SRV")[0].split()[2], "8500")
        open_member.api.register(Name="consul", Port=8300)
        self.becomes(lambda: [x.split()[2] for x in answers(local, API, "SRV")], ["8300"])
        open_member.api.put("service/deregister/consul")
        self.becomes(lambda: [x.split()[2] for x in answers(local, API, "SRV")], ["8500"])
        open_member.stop(signal.SIGUSR2)
        self.assertNotIn("consul", self.registrations(open_member).read_text())

    def test_the_loss_of_the_last_announced_api_is_no_outage(self):
        for address in ("192.0.2.1", "192.0.2.2"):
            subprocess.run(["ip", "address", "replace", address, "dev", "lo"], check=True)
        local = self.agent(1, "--cluster-announce-ip", "192.0.2.2", "--bind", host(1), "192.0.2.2",
                           *ALLOW)
        open_member = self.agent(2, "--cluster-announce-ip", "192.0.2.1", "--bind", host(2),
                                 "192.0.2.1", "--consul-bind", host(2), "192.0.2.1", *ALLOW)
        self.becomes(lambda: answers(local, API), ["192.0.2.1"])
        open_member.api.register(Name="web", Port=80)
        self.becomes(lambda: answers(local, "web.service.hearsay"), ["192.0.2.1"])

        def outages():
            return set(re.findall(r"service (\S+) has no", str(local.call("HEARSAY", "STATUS"))))

        open_member.api.put("check/register", {"Name": "disk", "TTL": "10m"})
        self.becomes(outages, {"web"})
        open_member.api.put("check/deregister/disk")
        self.becomes(outages, set())
        open_member.stop()
        self.becomes(outages, {"web"})

    def test_each_address_is_tagged_with_its_family(self):
        node = self.agent(1)
        self.ready(node)
        own = {"Address": "192.0.2.7", "Port": 1}
        for address, given, expected in (
                ("10.0.0.1", {"wan_ipv4": own},
                 {"lan_ipv4": {"Address": "10.0.0.1", "Port": 80}, "wan_ipv4": own}),
                ("fd00::1", {}, dict.fromkeys(("lan_ipv6", "wan_ipv6"),
                                              {"Address": "fd00::1", "Port": 80})),
                ("db.example", {}, None), ("", {}, None)):
            node.api.register(Name="web", Port=80, Address=address, TaggedAddresses=given)
            entry, = node.api.get("health/service/web")
            self.assertEqual(entry["Service"].get("TaggedAddresses"), expected)
        self.assertEqual(entry["Node"]["TaggedAddresses"],
                         dict.fromkeys(("lan", "lan_ipv4", "wan", "wan_ipv4"), host(1)))


class Settings(ConsulCase):
    def test_the_store_is_empty_only_on_request(self):
        node = self.agent(1)
        code, _, text = node.api.call("GET", "kv/config/web")
        self.assertEqual((code, "'consul-kv empty'" in text), (501, True))
        self.assertEqual(node.call("CONFIG", "SET", "consul-kv", "empty"), "OK")
        for path in ("config/web", "config/?recurse", "?keys", "a?raw"):
            code, headers, text = node.api.call("GET", "kv/" + path)
            self.assertEqual((code, headers["X-Consul-Index"], text), (404, "1", ""))
        began = time.monotonic()
        self.assertEqual(node.api.call("GET", "kv/a?index=1&wait=300ms")[0], 404)
        self.assertGreaterEqual(time.monotonic() - began, 0.3)
        self.assertEqual(node.api.call("PUT", "kv/a", "1")[0], 501)

    def test_only_answers_with_records_get_the_ttl(self):
        def ttls(*words):
            text = dig(host(1), "+noall", "+answer", "+authority", "+additional", *words)
            return [line.split()[1] for line in text.splitlines()]

        node = self.member(1, "--service", "web 80 none")
        self.resolves(node, 1)
        self.assertEqual(ttls("web.service.hearsay"), ["0"])
        self.assertEqual(node.call("CONFIG", "SET", "dns-ttl", "1m"), "OK")
        self.assertEqual(ttls("web.service.hearsay", "SRV"), ["60", "60"])
        self.assertEqual(ttls("none.service.hearsay"), ["0"])

    def test_bad_values_are_refused(self):
        for words, text in ((("--dns-ttl", "2d"), "86400"), (("--consul-kv", "yes"), "empty"),
                            *((("--service", f"web 80 weight={n}"), "from 1 to 65535")
                              for n in ("0", "65536", "x", "")),
                            (("--service", "web 80 cert=a"), "need an https://"),
                            (("--service", "web 80 https://a key=a"), "key= needs cert=")):
            code, _, error = run(*words, "--check-config")
            self.assertEqual((code, text in error), (1, True), error)

    def test_zones_and_weights_are_shown_and_zones_select(self):
        def listed(command, *words):
            reply = json.loads(ctl(first, command, "--json", *words).stdout)
            return reply.get("members", reply.get("instances", reply.get("services")))

        first = self.member(1, "--availability-zone", "a", "--service", "web 80 none weight=2560")
        self.member(2, "--availability-zone", "b", "--service", "web 80 none")
        self.resolves(first, 1, 2)
        self.assertEqual([x.split()[1] for x in answers(first, "web.service.hearsay", "SRV")],
                         ["1", "2560"])
        self.assertEqual([(x["zone"], x["weight"]) for x in listed("services")],
                         [("a", 2560), ("b", 1)])
        self.assertEqual([x["member"] for x in listed("services", "--zone", "b")], ["m2"])
        self.assertEqual(listed("services", "--zone", "a", "--summary")[0]["instances"], 1)
        self.assertEqual([(x["name"], x["zone"]) for x in listed("members", "--zone", "a")],
                         [("m1", "a")])
        self.assertRegex(ctl(first, "services").stdout, r"ZONE +WEIGHT\n.* a +2560\n.* b *\n")
        self.assertRegex(ctl(first, "members").stdout, r"ZONE\n.* a\n.* b\n")
        self.assertEqual(ctl(first, "services", "--zone", "c").stdout, "No instance matches\n")


if __name__ == "__main__":
    lib.main(needs_namespace=True)
