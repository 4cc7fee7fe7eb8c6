#!/usr/bin/env python3
# test: group=waiting load=20 jobs=quick,asan
"""A filtered list of instances equals the matching part of the whole list.

The filters skip most services without a look at their instances, which must change no reply.
"""
import collections
import random

import lib
from lib.consul_case import ConsulCase
from lib.discovery_case import api, host
from lib.fleet_case import my_id

TAGS = ["v1", "V1", "v2", "a.v1", "blue", "green", "canary"]


def listed(node, *words: str) -> list[dict]:
    return [dict(zip(row[::2], row[1::2])) for row in node.call("HEARSAY", "SERVICES", *words)]


def has(instance: dict, tags: list[str]) -> bool:
    return {tag.lower() for tag in tags} <= {tag.lower() for tag in instance["service_tags"]}


class Filters(ConsulCase):
    def compare_tags(self, node, tags: list[str]) -> int:
        words = [word for tag in tags for word in ("TAG", tag)]
        wanted = [i for i in listed(node) if has(i, tags)]
        self.assertEqual(listed(node, "*", *words), wanted)
        self.assertEqual(listed(node, "s1", *words), [i for i in wanted if i["service"] == "s1"])
        summary = listed(node, "*", *words, "SUMMARY")
        self.assertEqual({s["service"]: s["instances"] for s in summary},
                         collections.Counter(i["service"] for i in wanted))
        self.assertEqual(api(node, "services?" + "&".join(f"tag={tag}" for tag in tags)),
                         [i for i in api(node, "services") if has(i, tags)])
        return len(wanted)

    def compare_member(self, node, name: str) -> int:
        wanted = [i for i in listed(node)
                  if name.lower() in (i["member"], i["address"]) or i["id"].startswith(name)]
        self.assertEqual(listed(node, "*", "MEMBER", name), wanted)
        self.assertEqual(listed(node, "*", "MEMBER", name, "TAG", "v1"),
                         [i for i in wanted if has(i, ["v1"])])
        return len(wanted)

    def test_filters_select_from_the_whole_list(self) -> None:
        """The second round replaces every instance. Two members have the name m2."""
        prng = random.Random(1)
        nodes = [self.agent(1), self.agent(2), self.agent(3, "--name", "m2")]
        self.ready(*nodes)
        for port in 1000, 2000:
            for node in nodes:
                for k in range(8):
                    node.api.register(Name=f"s{prng.randrange(12)}", ID=f"i{k}", Port=port + k,
                                      Tags=prng.sample(TAGS, prng.choice([0, 1, 2, 7])))
            self.becomes(lambda p=port: sum(i["port"] >= p for i in listed(nodes[0])), 24)
            found = [self.compare_tags(nodes[0], tags) for tags in (
                *([tag] for tag in TAGS), ["BLUE", "v2"], TAGS, [*TAGS, "none"], ["none"])]
            self.assertEqual([n > 0 for n in found], [True] * 9 + [False] * 2)
            self.assertEqual([self.compare_member(nodes[0], name) for name in (
                "M1", "m2", host(3), my_id(nodes[1])[:8])], [8, 16, 8, 8])
        self.assertEqual(listed(nodes[0], "*", "MEMBER", f"{host(3)}:{nodes[2].port}"),
                         listed(nodes[0], "*", "MEMBER", host(3)))
        for name in "*", "s1":
            self.assertIn("no member has",
                          nodes[0].call("HEARSAY", "SERVICES", name, "MEMBER", "x"))


if __name__ == "__main__":
    lib.main(needs_namespace=True)
