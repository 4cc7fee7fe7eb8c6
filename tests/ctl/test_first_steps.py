#!/usr/bin/env python3
# test: group=waiting load=10 jobs=quick
"""What a new user tries on a first fleet: a message, and the settings of another product."""
import json

import lib
from lib.fleet_case import FleetCase, ctl


class FirstSteps(FleetCase):
    def test_a_published_message_reaches_the_subscribers_of_all_members(self):
        nodes = self.cluster(2, "--fleet", "test")
        inboxes = [self.enterContext(node.client()) for node in nodes]
        for inbox in inboxes:
            inbox.call("SUBSCRIBE", "news")
        done = ctl(nodes[0], "publish", "news", "hello, world")
        self.assertEqual((done.returncode, done.stdout),
                         (0, "Published. 'hearsayctl ask' also confirms that the members have a "
                             "message.\n"))
        done = ctl(nodes[0], "--json", "publish", "news", "--", "-1")
        self.assertEqual(json.loads(done.stdout), {"ok": True, "subscribers": 1})
        for inbox in inboxes:
            self.assertEqual([inbox.read()[2] for _ in range(2)], ["hello, world", "-1"])
        done = ctl(nodes[0], "publish", "__hearsay__:+missed", "forged")
        self.assertEqual(done.returncode, 1)
        self.assertIn("are for events", done.stderr)
        self.assertEqual(ctl(nodes[0], "publish", "news").returncode, 2)

    def ignored(self, node):
        problems = json.loads(ctl(node, "--json", "status").stdout)["problems"]
        return [p["evidence"] + p["remedy"] for p in problems if p["code"] == "setting-ignored"]

    def test_status_names_an_ignored_setting_until_the_member_has_company(self):
        node = self.node("--fleet", "test", "--retry-join", "127.0.0.1:1", "--gossip-key", "abc")
        node.start()
        seeds, key = self.ignored(node)
        self.assertRegex(seeds, "'retry-join' is not a directive.*'join HOST:PORT'")
        self.assertRegex(key, "'gossip-key' is not a directive.*'cluster-key-file FILE'")
        self.assertIn("retry-join", ctl(node, "status").stdout)
        other = self.node("--fleet", "test", "--join", f"127.0.0.1:{node.port}").start()
        self.settle([node, other])
        self.assertEqual((self.ignored(node), self.ignored(other)), ([key], []))


if __name__ == "__main__":
    lib.main()
