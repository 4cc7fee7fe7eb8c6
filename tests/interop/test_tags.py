#!/usr/bin/env python3
# test: group=waiting load=50 jobs=quick,asan-nightly
"""Tags and the rule for FAIL without slots do not affect a server that knows neither."""
import lib
from lib.interop import harness
from lib.interop import process

LARGEST = ("k", "é" * 255)


def tags_of(observer, node):
    members = [dict(zip(m[::2], m[1::2])) for m in observer.call("HEARSAY", "MEMBERS")]
    return next((m["tags"] for m in members if m["id"] == node.id), None)


class Tags(harness.InteropCase):
    def start(self, kind, **options):
        node = kind(f"n{len(self.owned_nodes)}", harness.CALM_MS, **options)
        self.owned_nodes.append(node)
        return node.start()

    def wait(self, condition, what):
        harness.wait_until(condition, 60, what, self.owned_nodes)

    def mixed(self, hearsayds_n):
        nodes = [self.start(process.Redis)]
        nodes += [self.start(process.Hearsay) for _ in range(hearsayds_n)]
        for node in nodes[1:]:
            node.call("HEARSAY", "TAG", "SET", *LARGEST)
            node.call("CLUSTER", "MEET", "127.0.0.1", nodes[0].port)
        self.wait(lambda: all(set(x.view()) == {y.id for y in nodes} and x.connected()
                              for x in nodes), "all know each other")
        return nodes

    def test_tags_pass_a_server_by(self):
        server, a, b = self.mixed(2)
        self.wait(lambda: tags_of(a, b) == list(LARGEST), "the tags arrive")
        self.assertEqual(tags_of(a, server), [])
        self.assertNotRegex(server.read_log(), "(?i)extension|invalid packet")

    def test_a_server_takes_over_the_file_of_a_tagged_node(self):
        _, a, b = self.mixed(2)
        self.wait(lambda: tags_of(a, b) == list(LARGEST), "the tags arrive")
        b.stop()
        self.assertIn("hearsayTags", b.nodes_conf.read_text())
        successor = self.start(process.Redis, directory=b.dir, port=b.port)
        self.assertEqual(successor.id, b.id)
        self.wait(lambda: tags_of(a, b) == [], "the tags are cleared")

    def test_a_server_gets_no_verdict_of_members_without_slots(self):
        server, *ours, killed = self.mixed(4)
        killed.kill()
        self.wait(lambda: all("fail" in x.view()[killed.id].flags for x in ours), "FAIL")
        self.assertNotIn("cluster_stats_messages_fail_received", server.info())


if __name__ == "__main__":
    lib.main()
