#!/usr/bin/env python3
# test: group=waiting load=25 jobs=rest,asan-nightly,tsan-nightly
"""What a member tells its clients while it is outside its fleet, or may have lost messages."""
import signal
import subprocess
import urllib.error
import urllib.request

import lib
from lib.consul_case import CONSUL_PORT
from lib.discovery_case import WEB, DiscoveryCase, answers, ctl, hosts, metric, status
from lib.fleet_case import events, my_id

MISSED, CUT_OFF, CUT_OFF_OVER = (f"__hearsay__:{e}" for e in ("+missed", "+cut-off", "-cut-off"))
UNJOINED = "has not joined its fleet"


class Standing(DiscoveryCase):
    def subscriber(self, node, channel):
        client = self.enterContext(node.client())
        client.call("SUBSCRIBE", channel)
        return client

    def test_a_leave_ends_publishing_and_subscribing(self):
        first, second = self.member(1), self.member(2)
        self.settle([first, second])
        subscriber, listener = self.subscriber(second, "news"), self.subscriber(second, MISSED)
        self.assertEqual(ctl(second, "leave").returncode, 0)
        self.assertTrue(subscriber.at_eof())
        with second.client() as client:
            client.send(b"PUBLISH news 1\r\nPUBLISH news 2\r\nSUBSCRIBE news\r\n")
            for _ in range(3):
                self.assertIn("has left its fleet", str(client.read()))
        self.assertIn("pong", str(listener.call("PING")))
        second.call("CLUSTER", "MEET", first.address, first.port)
        self.settle([first, second])
        self.assertEqual(second.call("PUBLISH", "news", "back"), 0)

    def test_a_reset_ends_publishing_only_on_a_member_with_seeds(self):
        nodes = [self.member(1), self.member(2)]
        self.settle(nodes)
        for node in nodes:
            self.assertEqual(node.call("CLUSTER", "RESET", "HARD"), "OK")
        self.assertEqual(nodes[0].call("PUBLISH", "news", "x"), 0)
        self.assertIn("has left its fleet", ctl(nodes[1], "publish", "news", "x").stderr)

    def test_an_unjoined_member_answers_only_for_its_own_services(self):
        self.member(1, "--service", "web", 80, "none")
        stranger = self.member(2, "--fleet", "other", "--service", "db", 80, "none",
                               "--service-hold-time", "1s")
        self.assertIn(UNJOINED, ctl(stranger, "publish", "news", "x").stderr)
        self.assertNotIn("publishers-wait", str(stranger.call("HEARSAY", "STATUS")))
        self.assertIn(UNJOINED, str(stranger.call("PUBLISH", "news", "x")))
        self.becomes(lambda: answers(stranger, "db.service.hearsay"), hosts(2))
        self.assertEqual(status(stranger, WEB), "SERVFAIL")
        with stranger.client() as client:
            self.assertEqual(len(client.call("HEARSAY", "SERVICES", "db")), 1)
            for name in "web", "*":
                self.assertIn("member list", client.text("HEARSAY", "SERVICES", name))
        self.assertEqual(ctl(stranger, "services", "web").returncode, 1)

    def key(self):
        path = self.directory() / "key"
        path.touch(0o600)
        path.write_bytes(subprocess.check_output([lib.CTL, "keygen"]))
        return "--cluster-key-file", path

    def test_a_member_keeps_publishing_beside_a_stale_seed_and_across_an_upgrade(self):
        key = self.key()
        seed, member = self.member(1, *key), self.member(2, *key)
        self.settle([seed, member])
        seed.stop()
        self.member(1, *self.key())
        member.stop(signal.SIGUSR2)
        member.start()
        for _ in lib.during(12):
            self.assertEqual(member.call("PUBLISH", "news", "x"), 0)

    def test_the_last_survivor_is_unjoined_until_the_remedy_is_followed(self):
        first, second = self.member(1), self.member(2)
        self.settle([first, second])
        second.stop(signal.SIGKILL)
        first.stop()
        first.start()
        self.assertIn(UNJOINED, str(first.call("PUBLISH", "news", "x")))
        self.assertEqual(status(first, WEB), "SERVFAIL")
        self.wait(lambda: "CLUSTER RESET" in ctl(first, "status").stdout)
        self.assertEqual(first.call("CLUSTER", "RESET"), "OK")
        first.stop()
        first.start()
        self.assertEqual(first.call("PUBLISH", "news", "x"), 0)
        self.assertEqual(status(first, WEB), "NXDOMAIN")

    def test_answer_awaits_the_restart_of_a_member_that_has_left(self):
        first, second = self.member(1), self.member(2)
        self.settle([first, second])
        answer = self.spawn(lib.CTL, "-h", second.address, "-p", second.port, "answer", "q", "--",
                            "true", stderr=subprocess.PIPE, text=True)
        self.assertIn("subscribed", answer.stderr.readline())
        self.assertEqual(ctl(second, "leave").returncode, 0)
        self.assertIn("waiting", answer.stderr.readline())
        self.wait(lambda: "errorstat_ERR" in second.call("INFO", "errorstats"))
        second.stop()
        second.start()
        self.assertIn("subscribed", answer.stderr.readline())

    def test_a_crashed_publisher_is_a_possible_loss_and_fires_no_alert(self):
        nodes = first, _, publisher = [self.member(i) for i in (1, 2, 3)]
        self.settle(nodes)
        listener = self.subscriber(first, MISSED)
        expected = ["message", MISSED, f"node={my_id(publisher)} n=0"]
        self.assertEqual(ctl(publisher, "ask", "news", "x").returncode, 0)
        publisher.stop(signal.SIGKILL)
        self.assertEqual(listener.read(), expected)
        publisher.start()
        self.assertEqual(listener.read(), expected)
        self.settle(nodes)
        self.assertEqual(metric(first, "hearsay_core_mesh_relays_dropped_total"), 0)
        self.wait(lambda: ctl(first, "status").returncode == 0)

    def test_a_member_that_is_cut_off_says_so_and_still_publishes(self):
        def read(query=""):
            url = f"http://{first.address}:{CONSUL_PORT}/v1/catalog/nodes{query}"
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as reply:
                return [reply.headers[f"X-Consul-{key}"] for key in ("KnownLeader", "LastContact")]

        first = self.member(1, "--consul-port", CONSUL_PORT, "--consul-bind", hosts(1)[0])
        others = [self.member(i) for i in (2, 3)]
        self.settle([first, *others])
        self.assertEqual(read("?consistent"), ["true", "0"])
        early, end = self.subscriber(first, CUT_OFF), self.subscriber(first, CUT_OFF_OVER)
        expected = ["message", CUT_OFF, f"node={my_id(first)}"]
        for node in others:
            node.pause()
        self.assertEqual(early.read(), expected)
        self.assertEqual(self.subscriber(first, CUT_OFF).read(), expected)
        self.assertEqual(first.call("PUBLISH", "news", "x"), 0)
        has_leader, silent_ms = read()
        self.assertEqual((has_leader, 1000 < int(silent_ms) < 120000), ("false", True))
        self.assertRaises(urllib.error.HTTPError, read, "?consistent")
        for node in others:
            node.resume()
        self.assertEqual(end.read()[1], CUT_OFF_OVER)
        self.assertEqual(read("?consistent"), ["true", "0"])
        self.assertIn("+missed", events(first))


if __name__ == "__main__":
    lib.main(needs_namespace=True, side_by_side=2)
