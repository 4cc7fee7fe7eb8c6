# test: group=waiting load=50 jobs=quick,asan-nightly,tsan-nightly
"""Listings of more than 1,024 members or instances, which the renderers write."""
import json
import socket

import lib
from large_fleet import LargeFleetCase
from lib.consul_case import CONSUL_PORT
from lib.discovery_case import HTTP_PORT, api, ctl, metric
from lib.resp import encode

PEERS = 1200
LOAD = ("--warmup", "600s", "--duration", "100ms")


def read_all(s):
    return b"".join(iter(lambda: s.recv(1 << 20), b""))


class Listings(LargeFleetCase):
    def test_long_listings_of_a_changing_fleet(self):
        node = self.large_fleet(PEERS, 2, *LOAD, node_timeout="30s")
        for check in (self.replies_keep_their_order, self.limits_are_named,
                      self.every_list_has_a_new_instance, self.a_blocking_query_sees_a_change,
                      self.a_stalled_reader_gives_way, self.clients_may_leave_at_any_time):
            with self.subTest(check.__name__):
                check(node)
        node.load.kill()
        self.assertEqual(node.stop(), 0)

    def test_a_member_without_instances_writes_consul_lists_while_its_reactor_is_busy(self):
        """Both threads read the snapshot, so each needs a reader of its own."""
        node = self.large_fleet(PEERS, 2, *LOAD, node_timeout="30s",
                                args=("--consul-register", "no"))
        with node.client() as client:
            for turn in range(20):
                client.send(encode("HEARSAY", "STATUS", "MYSELF") * 100)
                self.assertEqual(node.api.get(f"catalog/services?node-meta=turn:{turn}"), {})
                for _ in range(100):
                    client.read()

    def replies_keep_their_order(self, node):
        commands = ("HEARSAY SERVICES", "HEARSAY MEMBERS", "HEARSAY STATUS", "HEARSAY LINKS")
        listings = b"".join(encode(*command.split()) + encode("ECHO", f"<{i}>")
                            for i, command in enumerate(commands))
        skipped = encode("CLIENT", "REPLY", "SKIP") + encode("HEARSAY", "MEMBERS")
        for data, start in ((skipped + listings, b"*"),
                            (encode("MULTI") + listings + encode("EXEC"), b"+OK")):
            with socket.create_connection((node.address, node.port), timeout=60) as s:
                s.sendall(data + encode("QUIT"))
                text = read_all(s)
            self.assertTrue(text.startswith(start) and text.endswith(b"<3>\r\n+OK\r\n"))
            for i, mark in enumerate((b"service_tags", b"hostname", b"events-newest", b"one-way")):
                reply, text = text.split(b"<%d>" % i)
                self.assertIn(mark, reply)
                self.assertGreater(len(reply), 50 * PEERS)
                self.assertEqual(b"hostname" in reply, i == 1, commands[i])

    def limits_are_named(self, node):
        node.call("CONFIG", "SET", "maxmemory-clients", "100kb")
        self.assertGreater(len(node.call("HEARSAY", "MEMBERS")), 1024)
        node.call("CONFIG", "SET", "maxmemory-clients", "40mb",
                  "client-output-buffer-limit", "normal 100kb 0 0")
        refused = ctl(node, "services")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("limit of 102400 bytes. Raise client-output-buffer-limit", refused.stderr)
        node.call("CONFIG", "SET", "client-output-buffer-limit", "normal 0 0 0")
        self.becomes(lambda: metric(node, "hearsay_admin_replies_refused_total"), 1)

    def every_list_has_a_new_instance(self, node):
        for i in range(3):
            name = f"fresh-{i}"
            node.api.register(Name=name, Port=80, Tags=[name], Check={"TTL": "1h"})
            self.assertEqual(node.api.get("catalog/services")[name], [name])
            self.assertIn(name, [c["ServiceID"] for c in node.api.get("health/state/any")])
            self.assertIn(name, [row[1] for row in node.call("HEARSAY", "SERVICES")])
            self.assertEqual([row["instance"] for row in api(node, f"services?tag={name}")], [name])
            self.assertIn(name, json.dumps(api(node, "prometheus-sd")))
            self.assertIn(name, json.dumps(api(node, "cluster")))
        self.assertGreater(len(node.api.get("catalog/nodes")), 1024)

    def a_blocking_query_sees_a_change(self, node):
        index, _ = node.api.indexed("health/state/any")
        for _ in range(3):
            later, checks = node.api.indexed(f"health/state/any?index={index}&wait=5m")
            self.assertGreater(later, index)
            self.assertGreater(len(checks), 1024)
            index = later

    def a_stalled_reader_gives_way(self, node):
        """Up to 37 replies of 1 MiB fit. The others must keep memory short for over 10 s."""
        self.stalled_reader(node.address, node.port, 60 * encode("HEARSAY", "SERVICES"))
        self.wait(lambda: metric(node, "hearsay_admin_readers_cut_total") == 1)
        self.assertGreater(len(node.call("HEARSAY", "SERVICES")), 1024)

    def clients_may_leave_at_any_time(self, node):
        """The member's clean exit, after the test, shows that the stalled readers are released."""
        for port, data in ((node.port, encode("HEARSAY", "SERVICES")),
                           (HTTP_PORT, b"GET /api/services HTTP/1.0\r\n\r\n"),
                           (CONSUL_PORT, b"GET /v1/health/state/any HTTP/1.0\r\n\r\n")):
            readers = [self.stalled_reader(node.address, port, data) for _ in range(12)]
            for reader in readers[:4]:
                reader.close()
            for reader in readers[4:]:
                self.assertIn(reader.recv(1), (b"*", b"H"))
            for reader in readers[4:8]:
                reader.close()
        self.assertGreater(self.instances_n(node), 1024)


if __name__ == "__main__":
    lib.main(needs_namespace=True)
