#!/usr/bin/env python3
# test: group=waiting load=30 jobs=rest,asan
"""Names, tags and metadata stay text in every interface, and every node name resolves."""
import json
import re
import subprocess

import lib
from lib.consul_case import ConsulCase
from lib.daemon import run
from lib.discovery_case import CTL, HTTP_PORT, answers, ctl, get, host, status

PREFIX = "__meta_hearsay_"


class Texts(ConsulCase):
    def test_every_node_name_of_the_api_resolves_to_its_host(self):
        names = ["twin.example", "twin.example", "", "a" * 60, "a" * 60, "b" * 64, "c..d", "e"]
        nodes = [self.agent(i, "--name", name) for i, name in enumerate(names, 1)]
        self.settle(nodes)
        node = nodes[0]
        self.ready(node)
        found = {entry["Address"]: entry["Node"] for entry in node.api.get("catalog/nodes")}
        self.assertEqual(len(found), len(names))
        self.assertEqual(found[host(8)], "e")
        for address, name in found.items():
            self.assertEqual(answers(node, f"{name.upper()}.node.hearsay"), [address], name)
        twin = found[host(2)]
        self.assertEqual(status(node, twin.partition(".")[2] + ".node.hearsay"), "NOERROR")
        self.assertEqual(status(node, twin[1:] + ".node.hearsay"), "NXDOMAIN")

    def test_a_name_or_zone_that_is_no_text_stops_the_start(self):
        for option in "--name", "--availability-zone":
            for text in "m\udcfcnchen", "a\u009bb", "a\u202eb":
                code, _, err = run("--check-config", option, text, errors="replace")
                self.assertEqual(code, 1, (option, text))
                self.assertIn(option[2:], err)

    def test_the_advice_for_a_service_that_looks_like_an_option_works(self):
        node = self.agent(1)
        self.ready(node)
        node.api.register(Name="--watch", Check={"TTL": "1h"})
        advice = self.wait(lambda: re.search(r"'hearsayctl .*?(services .*?)'",
                                             ctl(node, "status").stdout))
        self.assertIn("--watch", ctl(node, *advice[1].split()).stdout)

    def test_keys_and_tags_stay_apart_in_the_labels_for_prometheus(self):
        node = self.agent(1)
        self.ready(node)
        node.api.register(Name="web", Tags=["a,prod,b", "c"], Meta={"a-b": "1", "a_b": "2"})
        [(_, (_, labels))] = json.loads(get(f"http://{host(1)}:{HTTP_PORT}/api/prometheus-sd"),
                                        object_pairs_hook=list)
        self.assertEqual(
            [(key.removeprefix(PREFIX), value) for key, value in labels if "meta_a" in key[2:]],
            [("exact_meta_a_2db", "1"), ("exact_meta_a_5fb", "2"), ("meta_a_b", "2")])
        self.assertIn((PREFIX + "service_tags", ",a%2Cprod%2Cb,c,"), labels)
        self.assertIn('"a,prod,b",c', ctl(node, "services", "web").stdout)

    def test_no_command_makes_the_rewritten_file_unreadable(self):
        key = subprocess.check_output([CTL, "keygen"], text=True).strip()
        file = self.directory() / "fleet.conf"
        file.write_text("maxclients 100\n")
        node = self.member(1, file=[file])
        self.assertIn("secret key", node.call("CONFIG", "SET", "name", key))
        self.assertEqual(node.call("ACL", "SETUSER", "a\u00a0b"), "OK")
        self.assertEqual(node.call("CONFIG", "REWRITE"), "OK")
        self.assertEqual(run(file, "--check-config")[0], 0)
        written = file.read_text()
        self.assertEqual(node.call("ACL", "SETUSER", "u", *(f"&{i}" for i in range(300))), "OK")
        self.assertIn("256 words", node.call("CONFIG", "REWRITE"))
        self.assertEqual(file.read_text(), written)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
